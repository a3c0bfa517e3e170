# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether a member has been unlisted for long enough, and otherwise says when it can be pruned.

A delay needs several polls, and no cached answer is a poll. So a completed delay also shows that no cache has repeated
one wrong answer. Without a delay, ``policy.confirmations`` polls show that, and they may come from several runs.
"""

from math import ceil

from .._model.findings import Refusal
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.policy import AbsenceEvidence, Policy
from .absence import MIN_INTERVALS
from .evidence import MIN_QUERY_GAP

_refuse = Refusal.from_template

_RUN_TIME = 5.0
"""The seconds by which a scheduled run may be late, or may take to reach its prune."""


def refuse_until_due(
    name: str, discovery: Discovery, observation: Observation, policy: Policy, absence: AbsenceEvidence
) -> Refusal | None:
    """Return a refusal unless the member's absence has lasted long enough."""
    if observation.member_table and not absence.clock:
        # Without stored state, a later run would also not know about a removal whose outcome is unknown.
        problem = absence.state_problem
        return _refuse("planner.no_memory.unusable", problem=problem) if problem else _refuse("planner.no_memory")
    if policy.remove is not None:
        return None
    is_running = name in observation.responding_or_linked_nodes
    needed = policy.absent_for_live if is_running else policy.absent_for
    listed_as = observation.name_in_source(name, absence.known)
    missing = absence.seconds_absent(listed_as)
    # A member that ran until recently may only be rebooting.
    has_stopped = not is_running and absence.stopped.get(listed_as, missing) < missing
    missing = absence.stopped[listed_as] if has_stopped else missing
    if absence.stale:
        return absence.stale
    if missing < needed:
        refusal = _refuse_without_timers(missing, needed, absence)
        remaining = needed - missing
        polls = max(1, ceil(round(remaining * MIN_INTERVALS / max(policy.absent_for_live, remaining), 6)))
        first = int(bool(absence.cached_for and listed_as not in absence.missing))  # the poll that starts the timer
    elif not needed and (polls := _count_missing_polls(listed_as, policy, absence)):
        refusal, remaining, first = _refuse_without_stored_polls(absence), MIN_QUERY_GAP, 0
    else:
        return None
    if refusal or not absence.clock:
        return refusal
    if listed_as in absence.restarted:
        return absence.restarted[listed_as]
    wait = max(remaining, polls * absence.cached_for)
    gap, polls, wait = ceil(wait / polls), polls + first, wait + first * absence.cached_for
    refusal = _refuse(
        "planner.not_yet",
        source="DNS" if discovery.answers and not discovery.listings else "the source",
        since=round(absence.clock(absence.elapsed[listed_as])) if listed_as in absence.elapsed else None,
        has_stopped=has_stopped,
        is_mesh=not observation.member_table,
        due=ceil(absence.clock(min(absence.last_poll_age, absence.cached_for) - wait)),
        runs=polls,
        gap=gap,
        minutes=ceil(max(gap, needed / MIN_INTERVALS) / 60),  # unlike the gap, it is the same in each run
        has_schedule=bool(absence.interval),
    )
    if observation.member_table:  # its rules may still refuse, so there is no promise
        entry = observation.member_table.by_name.get(name)
        return _refuse("planner.not_yet.lost", **refusal.facts) if entry and entry.lost else refusal
    if not absence.interval:
        return refusal
    # A run counts as a poll once the cache has expired, and a long gap between polls counts only in part.
    step = (absence.cached_for // absence.interval + 1) * (absence.interval + _RUN_TIME)
    counted = max(policy.absent_for_live, needed) / MIN_INTERVALS
    if not needed or absence.interval > max(counted, absence.cached_for):
        latest = polls * step
    else:
        latest = remaining * max(1.0, step / counted) + (1 + first) * step
    return _refuse("planner.not_yet.scheduled", by=ceil(absence.clock(-latest)), **refusal.facts)


def _count_missing_polls(name: str, policy: Policy, absence: AbsenceEvidence) -> int:
    return 0 if absence.omissions is None else max(0, policy.confirmations - absence.omissions.get(name, 0))


def _refuse_without_timers(missing: float, needed: float, absence: AbsenceEvidence) -> Refusal | None:
    if absence.no_timers:
        return _refuse("planner.no_memory.delay", needed=needed, problem=absence.no_timers)
    return None if absence.clock else _refuse("planner.not_yet.no_state", missing=missing, needed=needed)


def _refuse_without_stored_polls(absence: AbsenceEvidence) -> Refusal | None:
    if absence.no_timers:
        return _refuse("planner.no_memory.cached", problem=absence.no_timers)
    return None if absence.clock else _refuse("planner.not_yet.cached")
