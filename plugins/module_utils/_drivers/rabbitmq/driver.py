# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The RabbitMQ driver, which adds and removes brokers and protects the last replica of each queue.

The driver connects to all members as a hidden Erlang node. It uses neither the command line tools nor HTTP.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence, Set
from dataclasses import dataclass, replace
from functools import partial
from typing import cast

from ..._erldist.errors import BadRpc
from ..._model.errors import ClusterError, UnreachableError
from ..._model.findings import Code, findings_with_code
from ..._model.harm import BrokenPath
from ..._model.nodes import TERMINATING, Node
from ..._model.observation import Observation, Unreachable, View
from ..._model.options import Topology
from ..._model.outcomes import Failed, Outcome, Unknown
from ..._model.readiness import ReplicationState, ServerProcess
from ..base import NOT_QUERIED, max_undesired_members_to_query
from ..beam.members import BeamMembers
from ..beam.opener import ConnectionOpener
from ..beam.paths import find_broken_paths
from ..tables.member_lists import Member, MemberReport
from ..tables.stop_risks import find_pod_address_risk
from ..tables.table_driver import BaseTableDriver, ClusterReading, MembershipChange
from .changes import MembershipChanger
from .cluster_queries import ClusterQueries
from .maintenance import drain_node, read_readiness, read_run_id, revive_node
from .observe import ClusterObserver
from .releases import FOR_MAINTENANCE
from .replies import RUNNING, RabbitNodeStatus
from .rules import RabbitRules
from .script_parts import describe_script_failure
from .view import RabbitStatusQuery


@dataclass(frozen=True)
class RabbitReport(MemberReport):
    """One RabbitMQ node's report about itself and its cluster. The node name serves as the member id."""

    view: RabbitNodeStatus = RabbitNodeStatus("", frozenset())  # noqa: RUF009 - it is immutable


class RabbitDriver(BaseTableDriver[RabbitReport]):
    needs_last_addresses = True

    def __init__(self, topology: Topology) -> None:
        policy, config = topology.policy, topology.driver_config
        rules = RabbitRules(
            reversible=False, min_tolerance=policy.min_tolerance, drain=policy.drain, accept_loss=policy.accept_loss
        )
        super().__init__(rules, config["timeout"])
        self._beam = BeamMembers(config, ConnectionOpener(topology), partial(RabbitStatusQuery, config["timeout"]))
        self.phases = self._beam.phases
        queries = ClusterQueries(self._beam, config)
        self._observer = ClusterObserver(queries, topology, self.phases)
        self._changes = MembershipChanger(self._beam, queries, config["grow"], rules.accepts_data_loss)

    def start_run(self) -> None:
        super().start_run()
        self._changes.warnings = []

    @property
    def _staying(self) -> frozenset[str]:
        return frozenset(name for name, node in self.desired.items() if node.state != TERMINATING)

    @property
    def tests_paths(self) -> bool:
        return True

    async def find_broken_paths(self, pairs: Iterable[tuple[str, str]]) -> Sequence[BrokenPath]:
        return await find_broken_paths(self._beam, pairs)

    async def read_member(self, node: Node) -> RabbitReport:
        view = cast(RabbitNodeStatus, await self._read_view(node))
        members = sorted(view.members) if view.state == RUNNING else ()
        return RabbitReport(node.name, tuple(Member(name, name) for name in members), view=view)

    async def _read_view(self, node: Node) -> View:
        """Query a node. An unlisted member whose host name does not resolve is tried where the source last had it.

        That address may be stale, so it can show that the member runs or hangs, but never that the member is down.
        """
        try:
            return await self._beam.read_peer_list_closing_on_error(node)
        except UnreachableError as error:
            if node.name not in self.last_listed or error.finding.code != Code.NAME_NOT_RESOLVED:
                raise
            try:
                view = await self._beam.read_peer_list_closing_on_error(self.last_listed[node.name])
            except UnreachableError as second:
                raise (second if second.silent else error) from None
            if view.peers.isdisjoint(self.desired):  # another node with the same name
                raise
            return view

    async def apply_change(self, step: MembershipChange) -> Outcome:
        layout = self._observer.layout
        if not layout:
            return Failed("no member responds")
        return await self._changes.perform_action(step.action, layout, self._staying)

    def classify_change_error(self, error: Exception) -> Failed | Unknown:
        return Failed(describe_script_failure(error)) if isinstance(error, BadRpc) else Unknown(str(error))

    def node_connection_id(self, node: Node) -> str:
        return node.name

    async def read_cluster(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool]
    ) -> ClusterReading[RabbitReport]:
        """Read the desired nodes and the in-scope members that they list, and build the member table."""
        names, limit = self._beam.set_desired_nodes(desired), max_undesired_members_to_query(len(desired))

        def find_undesired(reports: Mapping[str, RabbitReport]) -> list[tuple[str, Node]]:
            listed = frozenset().union(*(report.member_ids for report in reports.values()))
            return [(name, Node(name)) for name in sorted(listed - names) if in_scope(name)]

        await self._beam.prepare_peer_list_queries([node for node in desired if not self.has_timed_out(node)], names)
        reports, failures, others = await self.read_nodes(desired, lambda found: find_undesired(found)[:limit])
        failures.update((name, NOT_QUERIED) for name, _node in find_undesired(reports)[limit:])
        failures.update((name, one) for name, _node, one in others if isinstance(one, Unreachable))
        reports.update((name, one) for name, _node, one in others if not isinstance(one, Unreachable))
        self._beam.close_connections_except(reports.keys())
        views = {name: report.view for name, report in reports.items()}
        observation = await self._observer.add_member_table(views, failures, names, names - self._staying)
        if table := observation.member_table:
            notes = (*table.notes, *findings_with_code(Code.CLUSTER_RISK, *self._changes.warnings))
            observation = replace(observation, member_table=replace(table, notes=notes))
        entries = table.entries if table else ()
        responding = {name: (self.desired.get(name, Node(name)), reports[name]) for name in observation.views}
        return ClusterReading(observation, [Member(entry.id, entry.name) for entry in entries], responding)

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        self._beam.clear_cache()
        return await super().observe(desired, in_scope)

    async def read_readiness(self, observation: Observation) -> ReplicationState:
        readiness = await read_readiness(self._beam, observation)
        remedy = "Use a StatefulSet, and host names in the nodes' names"
        nodes = (node for name, node in self.desired.items() if name in observation.views)
        risks = (risk for node in nodes for risk in find_pod_address_risk(node, [node.name.partition("@")[2]], remedy))
        return replace(readiness, risks=(*readiness.risks, *risks))

    async def read_process(self, member: str) -> ServerProcess:
        version = self.table.details[member].version if self.table and member in self.table.details else None
        return ServerProcess(await read_run_id(self._beam, member), version)

    async def hand_over(self, member: str, stopping: Set[str]) -> None:
        views = self._observer.layout.statuses_of_confirmed_members.values() if self._observer.layout else ()
        if refusal := await self._observer.releases.find_obstacle(views, FOR_MAINTENANCE):
            raise ClusterError(refusal.cause)
        await drain_node(self._beam, member)

    async def undo_hand_over(self, member: str) -> None:
        await revive_node(self._beam, member)

    async def close(self) -> None:
        await self._beam.close()
