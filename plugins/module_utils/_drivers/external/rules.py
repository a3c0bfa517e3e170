# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of a voting cluster, narrowed by what the program can do and by which voters hold current data. No I/O."""

from __future__ import annotations

from dataclasses import replace
from typing import AbstractSet, Iterator, Optional

from ..._model.member_table import MemberEntry, MemberTable, quorum_size
from ..._model.names import abbreviate_names
from ..._model.nodes import Discovery
from ..._model.observation import Observation
from ..._model.plan import CONNECT, Action
from ..._model.readiness import FORCE, ReplicationState, StopRisk
from ..._model.reasons import BaseOperation, Operation, Reason
from ..._rules.base import ReasonToRefuse, refuse_connect
from ..._rules.tables.voting import VotingRules
from .protocol import ADD, HAND_OVER, PROMOTE, REMOVE, SETTLE
from .table_builder import current_voters, facts_of, survives_voter_without_data


class ExternalRules(VotingRules):
    joining_role = "learner"

    def is_timed_out_change_over(self, called_member: str, observation: Observation) -> bool:
        """Return False: a server may still hold the request although its member list looks final."""
        return False

    def may_settle_change(self, called_member: str, observation: Observation) -> bool:
        table = observation.member_table
        is_offered = table is not None and SETTLE in facts_of(table).operations
        return is_offered and super().is_timed_out_change_over(called_member, observation)

    def next_operation_for_node(self, verb: str, node: str, table: Optional[MemberTable]) -> BaseOperation:
        operation = super().next_operation_for_node(verb, node, table)
        has_learners = table is not None and PROMOTE in facts_of(table).operations
        return Operation.JOIN if operation == Operation.ADD_LEARNER and not has_learners else operation

    def plan_additions(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> Iterator[Action]:
        table = observation.member_table
        for action in super().plan_additions(discovery, observation, wanted, staying):
            obstacle = _why_unsupported(ADD, table) if table and action.node in table.missing else None
            yield refuse_connect(action.node, *obstacle) if obstacle else action

    def _why_additions_are_blocked(
        self, observation: Observation, staying: AbstractSet[str]
    ) -> Optional[ReasonToRefuse]:
        obstacle, table = super()._why_additions_are_blocked(observation, staying), observation.member_table
        if obstacle or not table or PROMOTE in facts_of(table).operations:
            return obstacle
        behind = facts_of(table).behind.intersection(entry.name for entry in table.voters)
        detail = f"a new member may vote before it has data, so it waits until {abbreviate_names(behind)} has caught up"
        if behind:
            return ReasonToRefuse(Reason.CHANGING, detail)
        if survives_voter_without_data(
            replace(table, entries=tuple(one for one in table.entries if one.name in staying))
        ):
            return None
        return ReasonToRefuse(
            Reason.NO_QUORUM,
            "without the operation promote, a new member may vote at once, and the quorum would be lost if it then "
            "failed to join. Add this node by hand, or extend the program",
        )

    def why_member_may_not_be_removed(self, name: str, observation: Observation) -> Optional[ReasonToRefuse]:
        table = observation.member_table
        if not table or name not in table.by_name:
            return None
        if name in table.unremovable:
            return ReasonToRefuse(*table.unremovable[name])
        return (
            _why_unsupported(REMOVE, table)
            or super().why_member_may_not_be_removed(name, observation)
            or self._why_too_few_voters_would_be_current(table.by_name[name], table)
        )

    def _why_too_few_voters_would_be_current(self, entry: MemberEntry, table: MemberTable) -> Optional[ReasonToRefuse]:
        voters, left = len(table.voters) - 1, len(current_voters(table) - {entry.name})
        tolerance = left - quorum_size(voters)
        if not entry.voter or tolerance >= min(self.min_tolerance, max(0, table.failure_tolerance)):
            return None
        needed = "a quorum" if tolerance < 0 else "policy.min_tolerance"
        return ReasonToRefuse(
            Reason.NO_QUORUM if tolerance < 0 else Reason.MIN_TOLERANCE,
            f"without this member, {left} of {voters} voters would hold current data, which is too few for {needed}. "
            "Wait until the others have caught up, or add a member first",
        )

    def _why_running_member_must_stay(
        self, entry: MemberEntry, leaving: frozenset[str], table: MemberTable
    ) -> Optional[ReasonToRefuse]:
        if entry.voter and table.foreign_nodes:
            detail = f"{min(table.foreign_nodes)} may be its replacement. The member stays while that node cannot join"
            return ReasonToRefuse(Reason.CHANGING, detail)
        obstacle = super()._why_running_member_must_stay(entry, leaving, table)
        if not obstacle and entry.name == table.leader and HAND_OVER not in facts_of(table).operations:
            detail = "the member is the leader, and the program has no hand_over. Restart it, so that another one leads"
            return ReasonToRefuse(Reason.UNSUPPORTED, detail)
        return obstacle

    def _why_action_must_be_cancelled(self, action: Action, observation: Observation) -> Optional[ReasonToRefuse]:
        table = observation.member_table
        if table and action.kind == CONNECT:
            entry = table.by_name.get(action.node)
            is_ready = action.node in (table.running_member_names if entry else table.missing)
            if not is_ready or action.node in table.unjoinable:
                return ReasonToRefuse(Reason.CHANGING, "the node's state has changed since the plan was made")
        return super()._why_action_must_be_cancelled(action, observation)

    def build_readiness(self, table: MemberTable) -> ReplicationState:
        """Return what the gate for restarts checks beyond the votes."""
        facts, current = facts_of(table), current_voters(table)
        voters = frozenset(entry.name for entry in table.voters)
        risks = [StopRisk(name, detail, reason) for name, (reason, detail) in table.unremovable.items()]
        risks += [risk for name in sorted(voters) for risk in self._find_stop_risks({name}, table)]
        leaders = frozenset({table.leader} if table.leader and current - {table.leader} else ())
        if HAND_OVER not in facts.operations:
            risks += [
                StopRisk(one, f"the program has no hand_over, so stopping {one} causes an election") for one in leaders
            ]
        return ReplicationState(
            active=leaders if HAND_OVER in facts.operations else frozenset(),
            lag_causes=dict.fromkeys(facts.behind, "the member has not reached the leader's position"),
            risks=tuple(risks),
            joint_risks=lambda names: (*self._find_stop_risks(names, table), _warn_of_joint_stop(names)),
        )

    def _find_stop_risks(self, names: AbstractSet[str], table: MemberTable) -> Iterator[StopRisk]:
        """Yield a risk if enough voters would run without these members, but too few of them hold current data."""
        running = {entry.name for entry in table.running_voters}
        left, needed = current_voters(table) - names, table.quorum + self.min_tolerance
        if running & names and not table.blocker and len(left) < needed <= len(running - names):
            stale = running - names - left
            is_lasting = len(left | (stale & facts_of(table).behind)) < needed
            advice = f"Add a voter that holds data, or set {FORCE}" if is_lasting else "This clears when that changes"
            yield StopRisk(
                min(names),
                f"without {abbreviate_names(names)}, {len(left)} of the voters would hold current data, and {needed} "
                f"must. There is no current data on {abbreviate_names(stale)}. {advice}",
                Reason.NO_QUORUM if len(left) < table.quorum else Reason.MIN_TOLERANCE,
                is_lasting,
            )


def _warn_of_joint_stop(names: AbstractSet[str]) -> StopRisk:
    return StopRisk(
        min(names),
        f"only the quorum was checked for {abbreviate_names(names)} together. The program checks further needs, such "
        "as write concerns, for each member alone",
    )


def _why_unsupported(operation: str, table: MemberTable) -> Optional[ReasonToRefuse]:
    if operation in facts_of(table).operations:
        return None
    detail = f"the program does not list {operation} in operations. Take this step by hand, or extend the program"
    return ReasonToRefuse(Reason.UNSUPPORTED, detail)
