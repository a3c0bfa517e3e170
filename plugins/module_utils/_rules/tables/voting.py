# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules for a cluster that keeps one member table and changes it by a majority vote.

One change is made at a time, and only while a majority of the voters runs and agrees. Dead members are removed first,
because each of them raises the quorum without voting. Then new nodes join one by one, without a vote until they have
caught up. A running voter is removed last, and only if the other voters keep their quorum.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass
from typing import ClassVar

from ..._model.findings import Refusal
from ..._model.member_table import DEAD, RUNS, SILENT, UNSTARTED, MemberEntry, MemberTable
from ..._model.nodes import Discovery
from ..._model.observation import Observation
from ..._model.plan import CONNECT, KEEP, PRUNE, Action, Stage
from ..._model.reasons import BaseOperation, Operation, Reason
from ..base import Rules, refuse_connect, refuse_connect_for, refuse_prune_for

_NO_REQUEST_IN_FLIGHT = frozenset({RUNS, DEAD})
"""The states in which a member cannot still forward an earlier request to the leader."""


@dataclass(frozen=True)
class VotingRules(Rules):
    """The membership rules of a quorum-based cluster. ``min_tolerance`` and ``drain`` come from ``policy``."""

    guarded: ClassVar[bool] = True
    keeps_table: ClassVar[bool] = True
    joining_role: ClassVar[str] = "non-voter"
    """The word in messages for a member that awaits its vote."""

    by_link: frozenset[str] = frozenset()
    min_tolerance: int = 0
    drain: bool = False

    def is_timed_out_change_over(self, called_member: str, observation: Observation) -> bool:
        """Return True if an unanswered membership change request to ``called_member`` can no longer take effect.

        The cluster must have committed a later request. ``called_member`` must also be running, dead or removed,
        because a frozen member could still wake up and forward the change.
        """
        table = observation.member_table
        if not table or table.blocker:
            return False
        entry = next((one for one in table.entries if called_member in (one.id, one.name)), None)
        return not entry or entry.state in _NO_REQUEST_IN_FLIGHT

    def plan_additions(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> Iterator[Action]:
        table = observation.member_table
        members = table.by_name if table else {}
        for member in members.values():
            if member.peer_problem and member.name in staying:
                yield self.plan_for_cut_off_member(member, observation, wanted)
        obstacle = self._why_additions_are_blocked(observation, staying)
        joining = next((one.name for one in members.values() if one.awaits_vote and one.name in staying), None)
        for node in sorted(wanted):
            entry, unreachable = members.get(node), observation.unreachable.get(node)
            if unreachable and (unreachable.answers_as or unreachable.is_down):
                continue  # it is a member under another name, or no member could reach it
            if table and node in table.foreign_nodes:
                yield refuse_connect(node, Reason.OTHER_CLUSTER, table.foreign_nodes[node].reason)
            elif table and node in table.unjoinable:
                yield refuse_connect_for(node, table.unjoinable[node])
            elif entry and entry.state == UNSTARTED:
                yield refuse_connect(node, Reason.AWAITING_START, entry.start_instructions)
            elif entry and (not entry.awaits_vote or entry.state != RUNS or entry.peer_problem):
                continue
            elif obstacle:
                yield refuse_connect_for(node, obstacle)
            elif not entry and joining:
                yield refuse_connect(node, Reason.CHANGING, self._describe_pending_promotion(joining))
            else:
                joining = node
                why = f"it is a {self.joining_role}" if entry else "it is not a member"
                yield Action(CONNECT, node, Reason.MISSING, choose_request_target(table, node), detail=why)

    def plan_for_cut_off_member(self, entry: MemberEntry, observation: Observation, wanted: frozenset[str]) -> Action:
        """Return the repair of a member that responds but that its peers cannot reach, or else a refusal."""
        return refuse_connect(entry.name, Reason.NO_ANSWER, entry.peer_problem)._replace(operation=Operation.JOIN)

    def _describe_pending_promotion(self, name: str) -> str:
        return f"one change is made at a time, and {self.joining_role} {name} must first be promoted or removed"

    def why_all_removals_are_blocked(self, observation: Observation) -> Refusal | None:
        table = observation.member_table
        if not table:
            return Refusal("no member returned a member list", Reason.NO_QUORUM)
        if table.blocker:
            return table.blocker
        for entry in table.voters:
            if entry.state == UNSTARTED:
                problem = f"voting member {entry.name} has never started, which blocks all other changes"
                return Refusal(
                    _append_removal_advice(f"{problem}: {entry.start_instructions}", entry), Reason.UNSTARTED
                )
        return None

    def _why_additions_are_blocked(self, observation: Observation, staying: Set[str]) -> Refusal | None:
        """Return why no node may be added or promoted now, or None.

        :param staying: the members that the plan does not remove before its additions.
        """
        obstacle, table = self.why_all_removals_are_blocked(observation), observation.member_table
        for entry in table.voters if table and not obstacle else ():
            if entry.name in staying and (entry.state != RUNS or entry.peer_problem):
                return Refusal(_describe_blocking_voter(entry), Reason.CHANGING)
        return obstacle

    def why_member_may_not_be_removed(self, name: str, observation: Observation) -> Refusal | None:
        """Refuse to remove a member that may still be running, or may be a discovered node under another name."""
        entry = _table_entry(name, observation)
        if not entry:
            return None
        if entry.state == UNSTARTED and not (entry.added_by_run and not entry.voter):
            detail = f"someone else may have added this member (id {entry.id}), and may be about to start it"
            return Refusal(_append_removal_advice(detail, entry), Reason.UNSTARTED)
        if entry.may_be:
            detail = (
                f"this member may be the same as the listed node {entry.may_be}, which is unreachable or cannot be "
                "identified. The member stays until that node is repaired or is no longer listed"
            )
            return Refusal(
                detail if entry.state == RUNS else _append_removal_advice(detail, entry), Reason.UNIDENTIFIED
            )
        if entry.state == SILENT:
            return Refusal(f"the member does not respond, but is not considered dead: {entry.why}", Reason.NO_ANSWER)
        return None

    def plan_removals(
        self, name: str, leaving: frozenset[str], observation: Observation, detail: str
    ) -> Iterator[Action]:
        table, entry = observation.member_table, _table_entry(name, observation)
        if not table or not entry:
            return
        obstacle = self._why_running_member_must_stay(entry, leaving, table) if entry.state == RUNS else None
        if obstacle:
            yield refuse_prune_for(name, obstacle)
        else:
            yield Action(PRUNE, name, Reason.NOT_DESIRED, choose_request_target(table, name), detail=detail)

    def _why_running_member_must_stay(
        self, entry: MemberEntry, leaving: frozenset[str], table: MemberTable
    ) -> Refusal | None:
        """Return the reason, if any, why a running member may not be removed yet."""
        if not self.drain:
            return Refusal(
                "the member is running: stop it, or allow runs to drain and remove it with policy.drain", Reason.DRAIN
            )
        leaving_entries = [one for one in table.entries if one.name in leaving]
        first = min(leaving_entries, key=lambda one: _removal_sort_key(one, table), default=entry)
        if first != entry:
            return Refusal(f"members are removed one at a time, and {first.name} is removed first", Reason.CHANGING)
        if not entry.voter:
            return None  # a non-voter does not count towards the quorum, and may keep other nodes from being added
        if table.missing:
            return Refusal(
                f"this member will be removed only after the new node {min(table.missing)} has been added",
                Reason.CHANGING,
            )
        for other in table.entries:
            if other.awaits_vote:
                return Refusal(self._describe_pending_promotion(other.name), Reason.CHANGING)
            if other.peer_problem and other.state == RUNS and not entry.peer_problem:
                return Refusal(
                    f"this member will be removed once the other members can reach {other.name}", Reason.CHANGING
                )
        voters, running = len(table.voters) - 1, len(table.running_voters) - 1
        tolerance = running - table.quorum_after_change(-entry.weight)
        if tolerance < 0:
            detail = f"without this member, only {running} of {voters} voters would run, which is not a quorum"
            return Refusal(f"{detail}: start or remove the unreachable voters first", Reason.NO_QUORUM)
        if tolerance < min(self.min_tolerance, table.failure_tolerance):
            detail = (
                f"without this member, the cluster would tolerate {tolerance} failures, but policy.min_tolerance "
                f"requires {self.min_tolerance}"
            )
            return Refusal(f"{detail}: add a member first, or lower policy.min_tolerance", Reason.MIN_TOLERANCE)
        return None

    def label_actions_with_operations(self, actions: Iterable[Action], observation: Observation) -> Iterator[Action]:
        for action in actions:
            if action.kind == KEEP or action.operation:
                yield action
            else:
                verb = action.refused or action.kind
                yield action._replace(
                    operation=self.next_operation_for_node(verb, action.node, observation.member_table)
                )

    def next_operation_for_node(self, verb: str, node: str, table: MemberTable | None) -> BaseOperation:
        """Return the next member table operation needed to add or remove this node. ``verb`` is connect or prune."""
        if verb == PRUNE:
            return Operation.REMOVE
        return Operation.PROMOTE if table and node in table.by_name else Operation.ADD_LEARNER

    def is_action_outdated(self, action: Action, table: MemberTable | None) -> bool:
        """Return True if the cluster has changed, and the node now needs a different operation than was planned."""
        return action.operation != self.next_operation_for_node(action.kind, action.node, table)

    def group_into_stages(self, actions: Sequence[Action]) -> tuple[Stage, ...]:
        """Put each action into a stage of its own, so that changes run one at a time, removals first."""
        prunes = [(action,) for action in actions if action.kind == PRUNE]
        return (*prunes, *((action,) for action in actions if action.kind == CONNECT))

    def find_actions_to_cancel(self, stage: Stage, observation: Observation) -> Mapping[Action, Refusal]:
        """Return the planned actions that are no longer allowed, given the newest observation of the cluster."""
        found = {action: self._why_action_must_be_cancelled(action, observation) for action in stage}
        return {action: obstacle for action, obstacle in found.items() if obstacle}

    def _why_action_must_be_cancelled(self, action: Action, observation: Observation) -> Refusal | None:
        if action.kind == CONNECT:
            return self._why_additions_are_blocked(observation, observation.members)
        entry = _table_entry(action.node, observation)
        # A running member is only ever removed in the first stage, so this one was dead when the plan was made.
        if entry and entry.state == RUNS:
            return Refusal("the member is responding again", Reason.PRUNE_LIVE)
        return self.why_all_removals_are_blocked(observation) or self.why_member_may_not_be_removed(
            action.node, observation
        )


def _table_entry(name: str, observation: Observation) -> MemberEntry | None:
    return observation.member_table.by_name.get(name) if observation.member_table else None


def _removal_sort_key(entry: MemberEntry, table: MemberTable) -> tuple[bool, bool, bool, bool, str]:
    """Order members for removal: stopped members first, then non-voters, then voters that their peers cannot reach.

    The leader is last, because writes stall while the leader changes.
    """
    return entry.state == RUNS, entry.voter, not entry.peer_problem, entry.name == table.leader, entry.name


def _describe_blocking_voter(entry: MemberEntry) -> str:
    problem = "cannot be reached by the other members" if entry.peer_problem else "does not respond"
    return (
        f"voting member {entry.name} {problem}. No member is added or promoted until that is fixed or this voter is "
        "removed"
    )


def _append_removal_advice(detail: str, entry: MemberEntry) -> str:
    return f"{detail}. {entry.to_remove}" if entry.to_remove else detail


def choose_request_target(table: MemberTable | None, node: str) -> str | None:
    """Choose the member that receives the request to change ``node``: the leader, or else another running voter."""
    if not table:
        return None
    running = [entry.name for entry in table.running_voters if entry.name != node]
    return table.leader if table.leader in running else next(iter(running), None)
