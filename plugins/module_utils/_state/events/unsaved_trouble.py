# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delivers trouble while the state cannot be written, as on a full disk.

A loop keeps that trouble in its memory, and single runs keep it in the state's reserve. There, ``backlog`` has the
undelivered events, and ``announced`` has the ID of each event of this outage, with the ID of its trouble.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from hashlib import sha256
from typing import Any, NamedTuple

from ..._model.roster import Roster
from ..._model.trouble import BEGAN, Troubles
from ..document.clock import format_utc, now
from ..document.records import Backlog
from ..document.schema import State
from ..storage.backend import StateError
from ..storage.store import StateStore
from .backlog import new_event, with_events
from .event_queue import EventQueue
from .schedule_health import is_overdue


class UnsavedTrouble(NamedTuple):
    """The trouble events that cannot be taken from the state, and the members as they were last stored."""

    events: Sequence[Mapping[str, Any]] = ()
    roster: Roster = {}


class UnsavedTroubleQueue(EventQueue):
    """A queue that no other run sees. The loop stores the same events once it can.

    ``trouble``: the loop's thread replaces this after each run.
    ``delivered``: the IDs of the trouble events that the hook has had, from either queue.
    """

    def __init__(self, holder: str, timeout: float) -> None:
        super().__init__(StateStore("", None, now, lambda _finding: None), holder, timeout)
        self.trouble = UnsavedTrouble()
        self.delivered: set[str] = set()

    def _update(self, change: Callable[[State], None]) -> None:
        state, (events, roster) = self._store.state, self.trouble
        waiting = tuple(one for one in events if one["id"] not in self.delivered)
        state.backlog, state.roster = (state.backlog or Backlog(""))._replace(events=waiting), dict(roster)
        change(state)


class SingleRunQueue(EventQueue):
    """The queue of a run that is not a loop. If the state cannot be written, its events come from the reserve."""

    def _update(self, change: Callable[[State], None]) -> None:
        def change_reserve(reserved: State) -> None:
            state = replace(self._store.state, backlog=reserved.backlog, hook_attempts=reserved.hook_attempts)
            state.troubles = reserved.troubles
            change(state)
            reserved.backlog, reserved.hook_attempts = state.backlog, state.hook_attempts

        if self._store.reserve and self._store.reserve.read():
            try:
                self._store.reserve.update(change_reserve)
                return
            except StateError:
                pass  # the file system may have become read-only
        try:
            super()._update(change)
        except StateError as error:
            if not (event := _build_last_resort(self._store, str(error))):
                raise
            change(replace(self._store.state, backlog=Backlog("", (event,)), hook_attempts={}))


def reserve_trouble(store: StateStore, troubles: Troubles, events: Sequence[Mapping[str, Any]]) -> int:
    """Keep the timers for the next run, and the events for the hook. Return how many events may be waiting."""

    def change(reserved: State) -> None:
        new = [one for one in events if one["id"] not in reserved.announced]
        reserved.troubles, reserved.backlog = troubles, with_events(reserved.backlog or Backlog(""), new)
        reserved.announced = {**reserved.announced, **{one["id"]: one["trouble"] for one in new}}

    try:
        backlog = store.reserve.update(change).backlog if store.reserve else None
    except StateError:
        backlog = None
    return len(backlog.events) if backlog else 1  # the queue decides on the last resort


def _build_last_resort(store: StateStore, problem: str) -> Mapping[str, Any] | None:
    """Return the event of a schedule that has long been unable to write anything. Each run sends the same event."""
    state, clock = store.state, store.clock()
    if not (state.scheduled is not None and state.saved and store.context.is_scheduled and is_overdue(store)):
        return None
    text = (
        f"since {format_utc(state.saved.wall)}: {problem}. Until that is fixed, no other trouble is reported. Run "
        "selfheal.cluster.status to see the cluster"
    )
    event_id = sha256(f"{state.topology} {state.saved.wall}".encode()).hexdigest()[:16]
    return {**new_event(BEGAN, None, text, clock.wall), "id": event_id, "trouble": event_id, "nodes": []}
