# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of a voting cluster, narrowed by what the program can do and by which voters hold current data. No I/O."""

from collections.abc import Iterator, Set
from dataclasses import replace
from functools import partial

from ..._model.findings import Refusal
from ..._model.member_table import RUNS, MemberEntry, MemberTable
from ..._model.names import abbreviate_names
from ..._model.nodes import Discovery
from ..._model.observation import Observation
from ..._model.plan import CONNECT, Action
from ..._model.readiness import FORCE, ReplicationState, StopRisk
from ..._model.reasons import BaseOperation, Operation, Reason
from ..._rules.base import refuse_connect_for
from ..._rules.tables.voting import VotingRules
from .protocol import ADD, HAND_OVER, PROMOTE, REMOVE, SETTLE
from .table_builder import (
    count_spare_copies,
    current_voters,
    describe_target_position,
    facts_of,
    survives_voter_without_data,
)


class ExternalRules(VotingRules):
    joining_role = "learner"

    def is_timed_out_change_over(self, called_member: str, observation: Observation) -> bool:
        """Return False: a server may still hold the request although its member list looks final."""
        return False

    def may_settle_change(self, called_member: str, observation: Observation) -> bool:
        table = observation.member_table
        is_offered = table is not None and SETTLE in facts_of(table).operations
        return is_offered and super().is_timed_out_change_over(called_member, observation)

    def next_operation_for_node(self, verb: str, node: str, table: MemberTable | None) -> BaseOperation:
        operation = super().next_operation_for_node(verb, node, table)
        has_learners = table is not None and PROMOTE in facts_of(table).operations
        return Operation.JOIN if operation == Operation.ADD_LEARNER and not has_learners else operation

    def plan_additions(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> Iterator[Action]:
        table = observation.member_table
        for action in super().plan_additions(discovery, observation, wanted, staying):
            obstacle = _why_unsupported(ADD, table) if table and action.node in table.missing else None
            yield refuse_connect_for(action.node, obstacle) if obstacle else action

    def _why_additions_are_blocked(self, observation: Observation, staying: Set[str]) -> Refusal | None:
        table = observation.member_table
        if table and not table.has_votes:  # a new member cannot raise a quorum
            return self.why_all_removals_are_blocked(observation)
        obstacle = super()._why_additions_are_blocked(observation, staying)
        if obstacle or not table or PROMOTE in facts_of(table).operations:
            return obstacle
        behind = facts_of(table).behind.intersection(entry.name for entry in table.voters)
        detail = f"a new member may vote before it has data, so it waits until {abbreviate_names(behind)} has caught up"
        if behind:
            return Refusal(detail, Reason.CHANGING)
        if survives_voter_without_data(
            replace(table, entries=tuple(one for one in table.entries if one.name in staying))
        ):
            return None
        return Refusal(
            "without the operation promote, a new member may vote at once, and the quorum would be lost if it then "
            "failed to join. Add this node by hand, or extend the program",
            Reason.NO_QUORUM,
        )

    def why_member_may_not_be_removed(self, name: str, observation: Observation) -> Refusal | None:
        table = observation.member_table
        if not table or name not in table.by_name:
            return None
        if name in table.unremovable:
            return table.unremovable[name]
        return (
            _why_unsupported(REMOVE, table)
            or super().why_member_may_not_be_removed(name, observation)
            or _why_program_needs_member(name, table)
            or self._why_too_few_would_be_current(table.by_name[name], table)
        )

    def _why_too_few_would_be_current(self, entry: MemberEntry, table: MemberTable) -> Refusal | None:
        facts = facts_of(table)
        if facts.min_copies:
            counts, tolerance = entry.name in facts.current, count_spare_copies(table, {entry.name})
            left, needed, reason = f"{len(facts.current) - 1} of the members", "the program", Reason.LAST_COPY
        else:
            current = len(current_voters(table) - {entry.name})
            counts, tolerance = entry.voter, current - table.quorum_after_change(-entry.weight)
            left, needed, reason = f"{current} of {len(table.voters) - 1} voters", "a quorum", Reason.NO_QUORUM
        if not counts or tolerance >= min(self.min_tolerance, max(0, table.failure_tolerance)):
            return None
        if tolerance >= 0:
            needed, reason = "policy.min_tolerance", Reason.MIN_TOLERANCE
        detail = f"without this member, {left} would hold current data, which is too few for {needed}"
        return Refusal(f"{detail}. Wait until the others have caught up, or add a member first", reason)

    def _why_running_member_must_stay(
        self, entry: MemberEntry, leaving: frozenset[str], table: MemberTable
    ) -> Refusal | None:
        if entry.voter and table.foreign_nodes:
            detail = f"{min(table.foreign_nodes)} may be its replacement. The member stays while that node cannot join"
            return Refusal(detail, Reason.CHANGING)
        # A listed node that has yet to start looks like a member that has left the list, and only those have no weight.
        absent = [one.name for one in table.entries if not one.weight]
        if entry.voter and absent and self.drain:
            detail = f"{min(absent)} may be its replacement. The member stays until that node is in the member list"
            return Refusal(detail, Reason.CHANGING)
        obstacle = super()._why_running_member_must_stay(entry, leaving, table)
        if not obstacle and entry.name == table.leader and HAND_OVER not in facts_of(table).operations:
            detail = "the member is the leader, and the program has no hand_over. Restart it, so that another one leads"
            return Refusal(detail, Reason.UNSUPPORTED)
        return obstacle

    def _why_action_must_be_cancelled(self, action: Action, observation: Observation) -> Refusal | None:
        table = observation.member_table
        if table and action.kind == CONNECT:
            entry = table.by_name.get(action.node)
            is_ready = action.node in (table.running_member_names if entry else table.missing)
            if not is_ready or action.node in table.unjoinable:
                return Refusal("the node's state has changed since the plan was made", Reason.CHANGING)
        return super()._why_action_must_be_cancelled(action, observation)

    def build_readiness(self, table: MemberTable) -> ReplicationState:
        """Return what the gate for restarts checks beyond the votes."""
        facts, current = facts_of(table), current_voters(table)
        risks = [StopRisk.of(name, why.cause, why.code) for name, why in table.unremovable.items()]
        if facts.blocked:
            risks += [StopRisk.of(name, facts.blocked, Reason.BLOCKED) for name in table.by_name]
        risks += [
            StopRisk.of(name, f"{name} does not respond, but {sign}", Reason.NO_ANSWER)
            for name, sign in facts.signs_of_life.items()
        ]
        maybe_running = frozenset(risk.member for risk in risks)
        risks += [risk for name in sorted(table.by_name) for risk in self._find_stop_risks({name}, table)]
        risks += [
            StopRisk.of(name, f"{name} would not rejoin after a restart: {why}", Reason.CANNOT_RETURN)
            for name, why in facts.cannot_return.items()
        ]
        risks += [StopRisk.of(name, f"stopping {name}: {warning}") for name, warning in facts.warnings.items()]
        leaders = frozenset({table.leader} if table.leader and current - {table.leader} else ())
        if HAND_OVER not in facts.operations:
            risks += [
                StopRisk.of(one, f"the program has no hand_over, so stopping {one} causes an election")
                for one in leaders
            ]
        return ReplicationState(
            facts.groups,
            active=leaders if HAND_OVER in facts.operations else frozenset(),
            lag_causes=dict.fromkeys(facts.behind, f"the member has not reached {describe_target_position(table)}"),
            cut_off_causes={
                one.name: table.blocker.cause if table.blocker and table.is_partitioned else one.peer_problem
                for one in table.entries
            },
            risks=tuple(risks),
            joint_risks=partial(self._find_joint_risks, table),
            maybe_running=maybe_running,
            restart_first=frozenset(name for name, one in table.details.items() if one.extra.get("restart_first")),
        )

    def _find_joint_risks(self, table: MemberTable, names: Set[str]) -> Iterator[StopRisk]:
        yield from self._find_stop_risks(names, table)
        if not (facts_of(table).min_copies or facts_of(table).groups):
            yield _describe_joint_stop(names, facts_of(table).max_failures)

    def _find_stop_risks(self, names: Set[str], table: MemberTable) -> Iterator[StopRisk]:
        """Yield a risk if too few members with current data would be left without these members."""
        min_copies = facts_of(table).min_copies
        if table.blocker or count_spare_copies(table, names) >= self.min_tolerance:
            return
        if min_copies:
            yield from self._describe_too_few_copies(names, min_copies, table)
        else:
            yield from self._describe_too_few_current_voters(names, table)

    def _describe_too_few_copies(self, names: Set[str], minimum: int, table: MemberTable) -> Iterator[StopRisk]:
        facts, needed = facts_of(table), minimum + self.min_tolerance
        if names <= facts.without_data:
            return
        left, others = facts.current - names, table.by_name.keys() - facts.without_data - names
        is_lasting = len(others) < needed
        if not is_lasting:
            advice = f"Down or behind: {abbreviate_names(others - left)}"
        elif len(others) >= minimum:
            advice = "Add members, or lower policy.min_tolerance"
        else:
            advice = f"Add a member that holds data, or set {FORCE} to accept the outage"
        yield StopRisk.of(
            min(names),
            f"without {abbreviate_names(names)}, {len(left)} of the members would hold current data, and {needed} "
            f"must. {advice}",
            Reason.LAST_COPY if len(left) < minimum else Reason.MIN_TOLERANCE,
            is_lasting,
        )

    def _describe_too_few_current_voters(self, names: Set[str], table: MemberTable) -> Iterator[StopRisk]:
        """Yield a risk unless too few voters would even run, which the common rules report."""
        running = {entry.name for entry in table.running_voters}
        if not running & names or table.count_spare_voters(running - names) < self.min_tolerance:
            return
        left = current_voters(table) - names
        stale = running - names - left
        catching_up = stale & facts_of(table).behind
        is_lasting = table.count_spare_voters(left | catching_up) < self.min_tolerance
        loses_quorum = table.count_spare_voters(left) < 0
        is_unavoidable = loses_quorum and not catching_up and len(running) == len(table.voters)
        detail = (
            f"without {abbreviate_names(names)}, {table.count_votes(left)} of the voters would hold current data, and "
            f"{table.quorum + self.min_tolerance} must. There is no current data on {abbreviate_names(stale)}"
        )
        if not is_unavoidable:
            unhealthy = catching_up | {entry.name for entry in table.voters if entry.state != RUNS} - names
            advice = f"Down or behind: {abbreviate_names(unhealthy)}" if unhealthy else "Add a voter that holds data"
            detail = f"{detail}. {advice if is_lasting else 'This clears when that changes'}"
        reason = Reason.NO_QUORUM if loses_quorum else Reason.MIN_TOLERANCE
        yield StopRisk.of(min(names), detail, reason, is_lasting, loses_majority=is_unavoidable)


def _why_program_needs_member(name: str, table: MemberTable) -> Refusal | None:
    """Return why the program's rules for stops also forbid the removal of a member."""
    facts = facts_of(table)
    if facts.blocked and name in table.running_member_names:
        return Refusal(facts.blocked, Reason.BLOCKED)
    groups = [one.name for one in facts.groups if name in one.current and len(one.current) <= one.required]
    if groups:
        detail = f"without this member, too few replicas of {abbreviate_names(groups)} would be left. Add one first"
        return Refusal(detail, Reason.LAST_COPY)
    entry = table.by_name[name]
    if entry.lost and entry.state != RUNS:
        return None
    groups = [one.name for one in facts.groups if name in one.replicas and not one.current]
    if groups:
        detail = f"no other member has a current replica of {abbreviate_names(groups)}. Restore one first"
    elif name in facts.warnings:
        detail = f"a removal would make the cost of its stop permanent: {facts.warnings[name]}. Resolve that first"
    else:
        return None
    return Refusal(". ".join(filter(None, (detail, entry.to_remove))), Reason.LAST_COPY)


def _describe_joint_stop(names: Set[str], max_failures: int | None) -> StopRisk:
    cause = (
        f"only the quorum was checked for {abbreviate_names(names)} together. The program checks further needs, such "
        "as write concerns, for each member alone"
    )
    if max_failures is None or len(names) <= max_failures:
        return StopRisk.of(min(names), cause)
    cause += f". Stop at most {max_failures} at a time, or writes may end"
    return StopRisk.of(min(names), cause, loses=tuple(f"together:{name}" for name in sorted(names)))


def _why_unsupported(operation: str, table: MemberTable) -> Refusal | None:
    if operation in facts_of(table).operations:
        return None
    detail = f"the program does not list {operation} in operations. Take this step by hand, or extend the program"
    return Refusal(detail, Reason.UNSUPPORTED)
