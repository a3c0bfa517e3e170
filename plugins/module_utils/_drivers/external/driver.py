# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The external driver, which manages any quorum system through a program of the user's."""

import asyncio
from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence, Set
from dataclasses import replace
from typing import Any

from ..._model.errors import ClusterError, PermanentError, UnreachableError
from ..._model.findings import Code, Finding, Refusal
from ..._model.member_table import RUNS, UNSTARTED, MemberEntry, MemberTable
from ..._model.nodes import Node, node_host
from ..._model.observation import Observation, Unreachable
from ..._model.options import Topology
from ..._model.outcomes import Done, Failed, Outcome, Pending, Unknown
from ..._model.plan import PRUNE
from ..._model.readiness import ReplicationState, ServerProcess
from ..._model.reasons import Reason
from ..._rules.tables.voting import choose_request_target
from ..base import ConnectionPhase
from ..common.polling import poll_until
from ..tables.member_lists import PortsAndHostsForMatching
from ..tables.table_driver import (
    ClusterReading,
    MembershipChange,
    RetryableRefusal,
    TableDriver,
    explain_unusable_report,
)
from .inference import find_non_voter_hosts, match_members_without_address
from .program import PROGRAM_PHASE, Program, ProgramError
from .protocol import ADD, DONE, FAILED, HAND_OVER, PROMOTE, READ, REMOVE, RETRY, SETTLE, UNKNOWN, Json
from .rules import ExternalRules
from .table_builder import (
    Report,
    Snapshot,
    annotate_table,
    choose_report,
    current_voters,
    describe_contradiction,
    facts_of,
    find_lagging_reports,
    find_other_parts,
    find_outsiders,
    group_by_cluster_name,
    leading_report,
    parse_report,
    position_to_reach,
    quote_problems,
    with_shared_facts,
)

_POLL_SECONDS = 0.5
_CONFIRM_TIMEOUT = 20.0
"""Seconds for a change to appear in a confirmed member list."""
_CATCH_UP_TIMEOUT = 30.0
"""Seconds for which a run waits for a new member to catch up."""
_MAX_HAND_OVER_CRASHES = 3
"""After so many crashes, timeouts or bad replies in a row, a hand-over is not tried again."""


class _NotDoneError(ClusterError):
    """The program reports an outcome other than ``done``."""

    def __init__(self, outcome: str, message: str) -> None:
        super().__init__(message)
        self.outcome = outcome


class ExternalDriver(TableDriver[Report]):
    system = "external"
    needs_second_read = True
    phases = (
        ConnectionPhase(PROGRAM_PHASE, "check the program with selfheal.cluster.external_check", "extending.rst"),
        ConnectionPhase("answer", "check that the server runs, and that the program can log in to it", "extending.rst"),
    )

    _rules: ExternalRules

    def __init__(self, topology: Topology) -> None:
        policy, config = topology.policy, topology.driver_config
        rules = ExternalRules(reversible=False, min_tolerance=policy.min_tolerance, drain=policy.drain)
        super().__init__(rules, config["timeout"], frozenset(config["lost"] or ()), choose_report)
        self._program, self._topology = Program(config), topology
        self._max_lag, self._port = config["max_lag"], config["port"]
        self._rejected: dict[str, Refusal] = {}
        self._failed_successors: Counter[str] = Counter()
        self._hand_over_crashes = 0

    def start_run(self) -> None:
        super().start_run()
        self._rejected.clear()

    @property
    def _source(self) -> Json:
        nodes = list(map(self._program.describe_node, self.desired.values()))
        return {"topology": self._topology.name, "nodes": nodes, "accept_loss": self._topology.policy.accept_loss}

    async def read_member(self, node: Node) -> Report:
        reply = await self._program.call(READ, node, **self._source)
        if "error" in reply:
            code = Code.PORT_CLOSED if reply.get("refused") else Code.UNREACHABLE
            error = UnreachableError(reply["error"] or "the program reports an error without a message", code=code)
            error.refused = reply.get("refused", False)
            raise error
        return parse_report(reply)

    def node_connection_id(self, node: Node) -> Hashable:
        return node_host(node), self._program.describe_node(node)["port"]

    async def read_nodes(
        self, desired: Sequence[Node], find_others: Callable[[Mapping[str, Report]], Iterable[tuple[str, Node]]]
    ) -> tuple[dict[str, Report], dict[str, Unreachable], list[tuple[str, Node, Report | Unreachable]]]:
        reports, failures, others = await super().read_nodes(desired, find_others)
        regroup = group_by_cluster_name(reports.values())
        others = [(key, node, regroup(one) if isinstance(one, Report) else one) for key, node, one in others]
        return {name: regroup(one) for name, one in reports.items()}, failures, others

    async def read_cluster(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> ClusterReading[Report]:
        """Read the cluster, and do not report a listed arbiter as unreachable while the members see it running."""
        reading = await super().read_cluster(desired, in_scope)
        observation, table = reading.observation, reading.observation.member_table
        arbiters = table.running_member_names.difference(reading.responding) if table else frozenset()
        unreachable = {name: why for name, why in observation.unreachable.items() if name not in arbiters}
        return replace(reading, observation=replace(observation, unreachable=unreachable))

    def explain_unusable_reports(self, reports: Mapping[str, Report]) -> Mapping[str, Finding]:
        """Add the program's problems, and do not speak of votes if the system may have none."""
        names, found = {one.id: name for name, one in reports.items()}, {}
        for name, report in reports.items():
            why = explain_unusable_report(report, reports)
            if why.code == Code.NO_MEMBER_LIST and report.id and not report.members and "min_copies" in report.reply:
                remedy = "Keep its data, and bring back the other members"
                if report.leader:
                    remedy = (
                        f"Keep its data. Bring back its primary {names.get(report.leader, report.leader)} with the "
                        "primary's own data. Or make sure that the primary has stopped, keep a copy of its data, and "
                        "promote the most advanced replica, which loses the writes that only the primary has"
                    )
                why = replace(why, cause="the node responds, but no node reports a member list", remedy=remedy)
            elif why.code == Code.FOREIGN_NODE:
                why = replace(why, cause=f"{why.cause}, and this node is in {report.cluster}")
            found[name] = replace(why, cause=why.cause + quote_problems(report))
        return found

    async def complete_snapshot(self, snapshot: Snapshot) -> Snapshot:
        """Read each member that seems to be behind again, because the members were not read at the same instant."""
        hosts = {name: find_non_voter_hosts(node, snapshot.main.members) for name, node in self.desired.items()}
        ports = {
            name: PortsAndHostsForMatching(one.client or self._port, one.peer, hosts=hosts.get(name, frozenset()))
            for name, one in snapshot.ports.items()
        }
        silent = (one for one in snapshot.main.members if one.id not in snapshot.responding_reports)
        known_as = match_members_without_address(silent, self.desired.keys() - snapshot.reports.keys(), self.listed_as)
        snapshot = replace(with_shared_facts(snapshot), ports=ports, known_as=known_as)
        target, is_split = position_to_reach(snapshot), bool(find_other_parts(snapshot))
        if target is None or (describe_contradiction(snapshot) and not is_split):
            return snapshot
        if not is_split:
            snapshot = await self._discount_positions_read_later(snapshot, target)
        lagging = [one for one in find_lagging_reports(snapshot) if one.proven and one.position is not None]
        reached = await asyncio.gather(*(self._reaches(target, snapshot.endpoints[one.id], one) for one in lagging))
        return snapshot.with_reports(
            {one.id: replace(one, position=target) for one, has in zip(lagging, reached, strict=True) if has}
        )

    async def _discount_positions_read_later(self, snapshot: Snapshot, target: int) -> Snapshot:
        """Keep a node that copies the data before it joins from looking ahead of the cluster, as a fork's peer does."""
        lead, outsiders = leading_report(snapshot), find_outsiders(snapshot)
        copying = {
            name: one
            for name, one in snapshot.foreign_nodes.items()
            if (one.blank or name in outsiders) and one.cluster == lead.cluster and (one.position or 0) > target
        }
        highest = max((one.position or 0 for one in copying.values()), default=None)
        if highest is None or not await self._reaches(highest, snapshot.endpoints[lead.id], lead):
            return snapshot
        level = {name: replace(one, position=target) for name, one in copying.items()}
        return replace(snapshot, foreign_nodes={**snapshot.foreign_nodes, **level})

    async def _reaches(self, target: int, node: Node, earlier: Report) -> bool:
        async def has_reached() -> bool:
            now = await self._read_node(node)
            if not isinstance(now, Report) or (now.cluster, now.id) != (earlier.reply["cluster"], earlier.id):
                return False
            return now.position is not None and now.position >= target

        return await poll_until(has_reached, self._max_lag, _POLL_SECONDS)

    def annotate_member_table(self, table: MemberTable, snapshot: Snapshot) -> MemberTable:
        table = annotate_table(table, snapshot)
        return replace(table, unjoinable={**self._rejected, **table.unjoinable})

    async def apply_change(self, step: MembershipChange) -> Outcome:
        name = step.action.node
        if not step.member:
            own_id = self._responding[name][1].reply.get("id") if name in self._responding else None
            try:
                await self._request(ADD, step.via, {**self._program.describe_node(step.node), "id": own_id})
            except _NotDoneError as error:
                if error.outcome == FAILED:  # the node must not hold up the nodes after it
                    self._rejected[name] = Refusal(str(error), Reason.UNSUPPORTED)
                raise
        elif step.action.kind != PRUNE:
            await self._request(PROMOTE, step.via, self._describe_member(name))
        elif self.table and self.table.leader == name:
            await self.hand_over(name, {one for one in self.table.by_name if one not in self.desired})
            if not await self._wait_for(lambda table: table.leader != name, _CONFIRM_TIMEOUT):
                return Failed("the member stays, because no other member has taken over as the leader. Run again")
            return Pending("the next round removes the member", "it has handed over its leadership", is_change=True)
        else:
            await self._request(REMOVE, step.via, self._describe_member(name))
        return Done()

    def classify_change_error(self, error: Exception) -> Failed | RetryableRefusal | Unknown:
        outcome = error.outcome if isinstance(error, _NotDoneError) else None
        if outcome == RETRY:
            return RetryableRefusal(str(error))
        return Failed(str(error)) if outcome == FAILED else Unknown(str(error))

    async def verify_change(self, step: MembershipChange) -> Outcome | None:
        """Wait until a confirmed member list shows the change, and until a new member has caught up."""
        before = {one.id for one in step.members}

        def find_entry(table: MemberTable) -> MemberEntry | None:
            wanted = {step.member.id} if step.member else {one.id for one in self._members} - before
            return next((one for one in table.entries if one.id in wanted), None)

        def shows_change(table: MemberTable) -> bool:
            entry = find_entry(table)
            return not entry if step.action.kind == PRUNE else bool(entry and (entry.voter or not step.member))

        def is_wait_over(table: MemberTable) -> bool:
            entry = find_entry(table)
            waiting = facts_of(table).behind.union(table.unjoinable)
            return not entry or entry.state == UNSTARTED or (entry.state == RUNS and entry.name not in waiting)

        is_shown = await self._wait_for(shows_change, _CONFIRM_TIMEOUT)
        voters = {one.id for one in self._members if one.voter}
        harmed = [one.name for one in step.members if one.voter and one != step.member and one.id not in voters]
        if voters and harmed:
            return Unknown(f"{harmed[0]} is no longer a voter, which was not requested. Check the program")
        if not is_shown:
            addresses = {one.id: one.clients[0] for one in self._members if one.clients}
            for one in step.members:
                if one.clients and one.id in addresses and addresses[one.id] != one.clients[0]:
                    return Unknown(
                        f"member {one.id} has moved from {one.clients[0]} to {addresses[one.id]}, so the two servers "
                        "seem to have the same id. Keep the data of the first, and give the second another id"
                    )
            return Unknown("the program reports the change as done, but no confirmed member list shows it")
        if step.member:
            return None
        if not (self.table and is_wait_over(self.table)):
            await self._wait_for(is_wait_over, _CATCH_UP_TIMEOUT)
        added = find_entry(self.table) if self.table else None
        if added and not added.awaits_vote and added.state == RUNS:
            return None
        return Pending("the new member must run and catch up", "the node is in the member list", is_change=True)

    async def settle_change(self, called_member: str) -> None:
        entries = self.table.entries if self.table else ()
        called = next((one.name for one in entries if called_member in (one.id, one.name)), None)
        via = self._responding[str(choose_request_target(self.table, ""))][0]
        await self._request(
            SETTLE, via, self._describe_member(called) if called and called in self._responding else None
        )

    async def read_readiness(self, observation: Observation) -> ReplicationState:
        table = observation.member_table
        return self._rules.build_readiness(table) if table else ReplicationState()

    async def read_process(self, member: str) -> ServerProcess:
        reply = self._responding[member][1].reply if member in self._responding else {}
        return ServerProcess(reply.get("run_id"), reply.get("version"), reply.get("pending_restart"))

    async def hand_over(self, member: str, stopping: Set[str]) -> None:
        """Offer the leadership to each member that has caught up, until the program accepts one."""
        table = self.table
        others = current_voters(table) - {member} if table else frozenset()
        if not (table and others and member in self._responding):
            return
        names = sorted(others - stopping or others, key=lambda name: (self._failed_successors[name], name))
        via, candidates = self._responding[member][0], [table.by_name[name].id for name in names]
        for index, name in enumerate(names):
            try:
                await self._request(HAND_OVER, via, self._describe_member(name), candidates=candidates[index:])
            except ProgramError as error:
                self._failed_successors[name] += 1
                self._hand_over_crashes += 1
                if self._hand_over_crashes >= _MAX_HAND_OVER_CRASHES:
                    raise PermanentError(
                        f"{error}. The program failed {self._hand_over_crashes} times in a row"
                    ) from None
                raise
            except _NotDoneError as error:
                self._failed_successors[name] += 1
                self._hand_over_crashes = 0
                if error.outcome == UNKNOWN or name == names[-1]:
                    raise
            else:
                self._hand_over_crashes = 0
                return

    def _describe_member(self, name: str) -> Json:
        member = next(one for one in self._members if self.table and one.id == self.table.by_name[name].id)
        node = self.last_responding_endpoint(name) or next(iter(self.endpoints_from_member_list(member, ())), None)
        if not node:
            return {"name": name, "host": None, "port": None, "attributes": {}, "id": member.id}
        return {**self._program.describe_node(node), "id": member.id}

    async def _request(self, operation: str, via: Node, member: Json | None, **fields: Any) -> None:
        """Have the program perform an operation on the member list that was last read.

        :raises ClusterError: the operation is not known to be done.
        """
        table = self.table
        basis: dict[str, Any] = (
            {"cluster": table.cluster_id, "list_version": facts_of(table).list_version} if table else {}
        )
        via_id = next((report.id for node, report in self._responding.values() if node == via), None)
        reply = await self._program.call(operation, via, via_id, member=member, **self._source, **basis, **fields)
        if reply["outcome"] != DONE:
            message = f"{self._program.label} ({operation}): {reply.get('message') or reply['outcome']}"
            if operation == HAND_OVER and reply["outcome"] == FAILED and reply.get("permanent"):
                raise PermanentError(message)
            raise _NotDoneError(reply["outcome"], message)

    async def _wait_for(self, holds: Callable[[MemberTable], bool], seconds: float) -> bool:
        """Observe the cluster until a confirmed member table meets the condition. Return False on a timeout."""

        async def is_met() -> bool:
            table = (await self.observe(tuple(self.desired.values()), lambda _name: True)).member_table
            return table is not None and not table.blocker and holds(table)

        return await poll_until(is_met, seconds, _POLL_SECONDS)
