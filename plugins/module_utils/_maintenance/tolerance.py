# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ends a rolling restart: hands work back if it is badly placed, and warns if the cluster is less safe than before."""

from .._model.findings import Code, Finding, Refusal
from .._model.reasons import Reason
from .._state.storage.backend import StateError
from .poll import ClusterPoll
from .request import ClusterBefore
from .session import Session
from .waiting import POLL_SECONDS

_SETTLE = 30.0
"""Seconds for which a loss may clear although no replica is behind. Patroni, for one, must choose a new standby."""
_WAITING = "the cluster has not recovered yet"
_TOO_EARLY = "a member that was not restarted cannot be elected again yet"
_SUBJECT = "the cluster tolerates fewer failures than before the rolling run"


async def restore_tolerance(session: Session, poll: ClusterPoll, before: ClusterBefore) -> None:
    """Wait for the replicas, and hand back each member's work at most once. A remaining loss is only a warning."""
    tried: set[tuple[str, str]] = set()
    failure: str | None = None
    lagged_at = 0.0
    while True:
        table, plan = poll.observation.member_table, session.driver.plan_hand_back(before.voters)
        tolerance = table.failure_tolerance if table else -1
        if tolerance >= before.tolerance and not plan.problem:
            # A resumed run compares with what the failed run has left, so a risk may remain without a loss.
            session.outcome.findings += [one for one in (table.notes if table else ()) if one.code == Code.CLUSTER_RISK]
            return
        if failure or plan.move in tried:
            break
        is_early = session.waiter.elapsed < plan.delay
        must_wait = is_early or _is_catching_up(poll)
        lagged_at = session.waiter.elapsed if must_wait else lagged_at
        may_settle = (plan.move or not plan.problem) and session.waiter.elapsed < lagged_at + _SETTLE
        reasons = [Refusal(_TOO_EARLY if is_early else _describe_cause(poll), Reason.CHANGING)]
        if plan.move and not is_early and (failure := await _hand_back(session, before, plan.move)) is not None:
            tried.add(plan.move)
        elif not ((must_wait or may_settle) and await session.waiter.wait_for_next_poll(_WAITING, reasons)):
            break
        poll = await session.reader.read()
    numbers = f" ({max(0, tolerance)} instead of {before.tolerance})" if max(0, tolerance) < before.tolerance else ""
    text = plan.problem or f"{_describe_cause(poll)}. Run selfheal.cluster.status, and follow its advice"
    if plan.problem and (obstacle := _TOO_EARLY if session.waiter.elapsed < plan.delay else _find_obstacle(poll)):
        text = f"{text}, but only once this has cleared: {obstacle.rstrip('.')}"
    attempt = f". The run's own attempt failed: {failure}" if failure else ""
    session.outcome.findings.append(Finding(f"{_SUBJECT}{numbers}: {text}{attempt}", Code.CLUSTER_RISK))


async def _hand_back(session: Session, before: ClusterBefore, move: tuple[str, str]) -> str | None:
    """Make a move, and return its error message or an empty string. Return None if the move has to wait."""
    try:
        if await session.state.lock.acquire(POLL_SECONDS):
            return None
        poll = await session.reader.read()
        if session.driver.plan_hand_back(before.voters).move != move or _find_obstacle(poll):
            return None
        giver, taker = move
        others = poll.rules.members - {taker}
        return await session.call_driver("hand_over", lambda name: session.driver.hand_over(name, others), giver)
    except StateError as error:
        return str(error)
    finally:
        session.state.lock.release()


def _find_obstacle(poll: ClusterPoll) -> str:
    """Return why neither the run nor a person should hand work back now, or an empty string."""
    table = poll.observation.member_table
    if not table:
        return "no member returned a member list"
    if table.blocker:
        return table.blocker.cause
    return f"{min(poll.records)} is in maintenance" if poll.records else poll.readiness.problem


def _is_catching_up(poll: ClusterPoll) -> bool:
    responding = poll.rules.members.intersection(poll.observation.peer_lists)
    return any(map(poll.rules.why_member_has_not_recovered, responding))


def _describe_cause(poll: ClusterPoll) -> str:
    table = poll.observation.member_table
    lags = {name: poll.rules.why_member_has_not_recovered(name) for name in sorted(poll.rules.members)}
    causes = [one.reason for one in table.faults] if table else []
    causes += [f"{name}: {why}" for name, why in lags.items() if why]
    return causes[0].rstrip(".") if causes else "no member is down or behind, but roles or replicas have changed"
