# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rule for the times of the runs."""

from dataclasses import replace

from ..._io.version import COLLECTION_VERSION
from ..._planner.absence import seconds_counted_as_absent
from ..document.restores import is_unusual_gap
from ..document.schema import State
from .readings import SourceReading

_KEPT_GAPS, _KEPT_SCHEDULE_GAPS = 5, 3


def record_run(state: State, reading: SourceReading) -> State:
    """Record the run's time, and restart the absence timers if the stored polls do not lead up to this one."""
    run, now = reading.run, reading.now.seconds
    if state.ran is None:
        state = replace(state, began=now, job=run.job, never_read=True)
    elif not reading.attempt:
        gap = max(0.0, now - state.ran)
        if run.is_remote and _may_hide_runs(gap, state, run.policy.absent_for_live):
            state = state.without_timers()
        # Without timers most runs write nothing, so the gap is only an upper limit of their interval.
        is_exact = state.has_running_timers or state.polls.last is None
        state = replace(state, gaps=[*state.gaps, gap][-_KEPT_GAPS:] if is_exact else [gap])
    if state.source not in ("", run.source):
        state = state.without_timers()
    state = replace(state, source=run.source, ran=now)
    return with_scheduled_run(state, now, run.interval, run.is_first_round) if run.is_scheduled else state


def with_scheduled_run(state: State, now: float, interval: float | None, is_first_round: bool = False) -> State:
    """Return the state with a sign of life of its schedule. Without an installed ``interval``, that is measured."""
    gaps = state.schedule_gaps or []
    if interval is not None:
        gaps = [interval]
    elif state.scheduled is not None and (is_first_round or (gaps and now - state.scheduled > max(gaps))):
        gaps = [*gaps, max(0.0, now - state.scheduled)][-_KEPT_SCHEDULE_GAPS:]
    return replace(state, scheduled=now, schedule_gaps=gaps, schedule_version=COLLECTION_VERSION)


def _may_hide_runs(gap: float, state: State, period: float) -> bool:
    """Return True if the gap since the last stored run is much longer than usual, while absences are being counted."""
    is_counting = bool(period) and state.has_running_timers
    return is_counting and is_unusual_gap(gap, state) and seconds_counted_as_absent(gap, period) < gap
