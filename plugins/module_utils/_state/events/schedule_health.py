# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores how the scheduled runs end, so that other runs can report a schedule that fails or has stopped."""

import os
from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager
from dataclasses import replace

from ..._io.text import truncate
from ..._model.errors import ClusterError, RunInterrupted
from ..._model.findings import Finding
from ..document.records import ScheduleFailure
from ..document.schema import State
from ..places.known_schedules import has_missed_runs
from ..storage.store import StateStore
from ..transitions.runs import with_scheduled_run

INTERVAL_VARIABLE = "SELFHEAL_CLUSTER_INTERVAL"
"""The role ``schedule`` sets this to the seconds between two runs. Without it, the interval is measured."""
_DAY = 86400.0
_DAYS_UNTIL_FORGOTTEN = 30
_MAX_CAUSE_LENGTH = 600


def read_installed_interval() -> float | None:
    interval = os.environ.get(INTERVAL_VARIABLE, "")
    return float(interval) if interval.isdecimal() else None


def has_schedule(state: State, now: float) -> bool:
    """Return True if a schedule uses the state, and its next run is at most a day late."""
    return state.scheduled is not None and now - state.scheduled < _DAY + max(state.schedule_gaps or (), default=0.0)


def is_overdue(store: StateStore) -> bool:
    return has_missed_runs(store.state, store.clock().seconds, store.write_delay)


class ScheduleHealth:
    """The outcome of the scheduled runs. ``mask_secrets`` is applied to a cause before it is stored."""

    def __init__(self, store: StateStore, is_scheduled: bool) -> None:
        self.mask_secrets: Callable[[str], str] = str
        self._store = store
        self._is_scheduled = is_scheduled

    @contextmanager
    def recording_failure(self, is_loop: bool = False) -> Generator[None]:
        """Store an error as the schedule's failure.

        A signal is not a failure of a loop. It is one of a single run, which gets a signal when it takes too long.
        """
        try:
            yield
        except ClusterError as error:
            if not (is_loop and isinstance(error, RunInterrupted)):
                self.record_outcome(str(error))
            raise

    def record_outcome(self, cause: str) -> None:
        """Store why this run has failed or was blocked, if it is a scheduled run. An empty cause means success."""
        if not self._is_scheduled or not (cause or self._store.state.schedule_failure):
            return
        now, cause = self._store.clock(), truncate(" ".join(self.mask_secrets(cause).split()), _MAX_CAUSE_LENGTH)

        def with_outcome(state: State) -> State:
            since = state.schedule_failure.since if state.schedule_failure else now.seconds
            state = replace(state, schedule_failure=ScheduleFailure(since, cause) if cause else None)
            return with_scheduled_run(state, now.seconds, read_installed_interval())

        self._store.replace_state(with_outcome, now)

    def describe_trouble(self) -> Iterator[Finding]:
        """Yield what keeps the schedule from healing the cluster, unless this is one of its own runs."""
        state, now = self._store.state, self._store.clock()
        if self._is_scheduled or state.scheduled is None:
            return
        silence = now.seconds - state.scheduled
        if silence > _DAYS_UNTIL_FORGOTTEN * _DAY:
            return
        if is_overdue(self._store):
            since = now.to_unix_time(state.scheduled)
            yield Finding.from_template(
                "state.schedule_overdue", since=since, until=since + _DAYS_UNTIL_FORGOTTEN * _DAY
            )
        if failure := state.schedule_failure:
            since = now.to_unix_time(failure.since)
            yield Finding.from_template("state.schedule_failing", since=since, failure=failure.cause.rstrip("."))

    def find_interval(self) -> float:
        """Return the longest recent interval of the schedule, or 0 if no schedule works."""
        state = self._store.state
        is_working = state.schedule_gaps and not (state.schedule_failure or is_overdue(self._store))
        return max(state.schedule_gaps or ()) if is_working else 0.0
