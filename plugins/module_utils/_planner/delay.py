# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether a member has been unlisted for long enough, and otherwise says when it can be pruned.

A delay needs several polls, and no cached answer is a poll. So a completed delay also shows that no cache has repeated
one wrong answer. Without a delay, ``policy.confirmations`` polls show that, and they may come from several runs.
"""

from math import ceil

from .._model.findings import Refusal
from .._model.observation import Observation
from .._model.policy import AbsenceEvidence, Policy
from .._model.reasons import Reason
from .absence import MIN_INTERVALS
from .evidence import MIN_QUERY_GAP

_NEEDS_STATE = (
    "removing a member from a member table requires a state directory. Give the topology a name, or set the option "
    "memory to a directory"
)
_KEEP_STATE = "To keep one, give the task a name in the option topology, or set memory to a directory"


def refuse_until_due(name: str, observation: Observation, policy: Policy, absence: AbsenceEvidence) -> Refusal | None:
    """Return a refusal unless the member's absence has lasted long enough."""
    if observation.member_table and not absence.clock:
        # Without stored state, a later run would also not know about a removal whose outcome is unknown.
        return Refusal(absence.state_problem or _NEEDS_STATE, Reason.NO_MEMORY)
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
        return Refusal(absence.stale, Reason.UNCONFIRMED)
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
        return Refusal(absence.restarted[listed_as], Reason.NOT_YET)
    entry = observation.member_table.by_name.get(name) if observation.member_table else None
    state = "lost" if entry and entry.lost else "missing"  # the source may still list the node of a lost member
    since = (
        f"{state} since {absence.clock(absence.elapsed[listed_as])}" if listed_as in absence.elapsed else "not listed"
    )
    since += " and stopped later" if has_stopped else ""
    wait = max(remaining, polls * absence.cached_for)
    gap, polls, wait = ceil(wait / polls), polls + first, wait + first * absence.cached_for
    due = absence.clock(min(absence.last_poll_age, absence.cached_for) - wait)
    how = f"{polls} more runs at least {gap} s apart" if polls > 1 else f"1 more run, in {gap} s or later"
    return Refusal(f"{since}, can be pruned at {due}, after {how}", Reason.NOT_YET)


def _count_missing_polls(name: str, policy: Policy, absence: AbsenceEvidence) -> int:
    return 0 if absence.omissions is None else max(0, policy.confirmations - absence.omissions.get(name, 0))


def _refuse_without_timers(missing: float, needed: float, absence: AbsenceEvidence) -> Refusal | None:
    if absence.no_timers:
        detail = f"policy.absent_for requires {needed:.0f} s of absence, which cannot be counted: {absence.no_timers}"
        return Refusal(detail, Reason.NO_MEMORY)
    detail = (
        f"the member has been absent for {missing:.0f} s of the {needed:.0f} s that policy.absent_for requires. This "
        f"run keeps no state, so the absence timer restarts with each run. {_KEEP_STATE}. A loop also works, if its "
        "duration covers policy.absent_for and at least four discoveries. If every answer of the source lists all "
        "nodes, set policy.absent_for: 0"
    )
    return None if absence.clock else Refusal(detail, Reason.NOT_YET)


def _refuse_without_stored_polls(absence: AbsenceEvidence) -> Refusal | None:
    cached = "the repeated DNS answer may come from a cache, so only a later answer can confirm the removal"
    one_answer = "To trust one answer, set policy.confirmations: 1"
    if absence.no_timers:
        return Refusal(f"{cached}, and none can be counted: {absence.no_timers}. {one_answer}", Reason.NO_MEMORY)
    detail = f"{cached}. This run keeps no state for the next run. {_KEEP_STATE}. {one_answer}"
    return None if absence.clock else Refusal(detail, Reason.NOT_YET)
