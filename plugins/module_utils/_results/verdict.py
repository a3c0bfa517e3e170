# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Computes the verdict: a one-word summary of a cluster's health, shown in every result and report."""

from collections.abc import Collection

from .._model.nodes import FAILED, Discovery
from .._model.observation import Observation
from .._model.plan import KEEP, Plan
from .._model.reasons import NodeState, Reason, Verdict
from .nodes import NodeRecord

_IN_PROGRESS = frozenset({Reason.AWAITING_START, Reason.UNKNOWN})
"""The refusal reasons that clear when a change in progress finishes."""
_CLEAR_WITH_TIME = frozenset({Reason.NOT_YET, Reason.UNCONFIRMED})


def find_verdicts(
    nodes: Collection[NodeRecord],
    discovery: Discovery | None,
    observation: Observation,
    plan: Plan | None,
    under_way: bool = False,
    has_failed: bool = False,
) -> tuple[Verdict, ...]:
    """Return all health verdicts that apply, highest priority first, or none if the cluster was not observed.

    :param nodes: the records. The other arguments supply only the facts about the whole cluster.
    :param plan: the actions still outstanding after the run, or None if no plan was made.
    :param under_way: whether an action of the run is pending or has an unknown outcome.
    :param has_failed: whether an action of the last round failed, so that the change is not progressing.
    """
    if discovery and discovery.status == FAILED:
        return (Verdict.DISCOVERY_FAILED,)
    if not discovery or not plan:
        return ()
    answered = bool(observation.peer_lists)
    is_locked_out = not answered and any(why.lacks_quorum for why in observation.unreachable.values())
    has_fault = discovery.is_faulty or any(one.is_faulty for one in nodes) or _has_voter_down(observation)
    is_changing = _is_change_in_progress(plan, observation) or (
        not has_fault and (_is_only_draining(plan) or (plan.converged and _are_most_outside_untimed(nodes)))
    )
    holds = {
        Verdict.NO_NODE_ANSWERS: bool(discovery.nodes and observation.unreachable) and not (answered or is_locked_out),
        Verdict.EMPTY: not discovery.nodes,
        Verdict.PARTITIONED: answered and _is_partitioned(observation, plan),
        Verdict.NO_QUORUM: is_locked_out or (answered and _lacks_quorum(observation)),
        Verdict.SPLIT: answered and _is_split(nodes),
        Verdict.CHANGING: under_way or (is_changing and not has_failed),
        Verdict.NOT_WHOLE: has_fault or not plan.converged,
    }
    return tuple(word for word in Verdict if holds.get(word)) or (Verdict.WHOLE,)


def _is_partitioned(observation: Observation, plan: Plan) -> bool:
    """Return True if members report a partition, or their member lists disagree."""
    if observation.partitioned_database_nodes or (observation.member_table and observation.member_table.is_partitioned):
        return True
    return any(table.partitions for table in observation.embedded_database_reports.values()) or any(
        action.reason == Reason.PARTITIONED for action in plan.refusals
    )


def _lacks_quorum(observation: Observation) -> bool:
    return observation.member_table is not None and not observation.member_table.can_commit_changes


def _has_voter_down(observation: Observation) -> bool:
    """Return True if any voting member is down, including a member that is protected from pruning or not ready."""
    table = observation.member_table
    return table is not None and len(table.running_voters) < len(table.voters)


def _is_change_in_progress(plan: Plan, observation: Observation) -> bool:
    """Return True if a membership change is in progress, or the plan is waiting for a change that needs no operator."""
    if observation.is_synchronising or (observation.member_table and observation.member_table.in_progress):
        return True
    reasons = {action.reason for action in plan.refusals}
    progresses = bool(plan.connects or plan.prunes or reasons & _CLEAR_WITH_TIME)
    return bool(reasons & _IN_PROGRESS) or (Reason.CHANGING in reasons and progresses)


def _is_only_draining(plan: Plan) -> bool:
    """Return True if all that is left to do is to wait for running members that have left the source."""
    outstanding = [action for action in plan.actions if action.kind != KEEP]
    return bool(outstanding) and not plan.blockers and all(action.is_draining for action in outstanding)


def _are_most_outside_untimed(nodes: Collection[NodeRecord]) -> bool:
    """Return True if most listed nodes are no members, and no timer can show whether they have only just started."""
    listed = [one for one in nodes if one.listed]
    is_untimed = any(one.outsider and not one.outsider.is_exact for one in listed if one.state == NodeState.JOINING)
    return is_untimed and 2 * sum(bool(one.outsider or not one.member) for one in listed) > len(listed)


def _is_split(nodes: Collection[NodeRecord]) -> bool:
    """Return True if the ready nodes form several disconnected groups. Other nodes may not have joined yet."""
    return len({one.island for one in nodes if one.is_ready} - {None}) > 1
