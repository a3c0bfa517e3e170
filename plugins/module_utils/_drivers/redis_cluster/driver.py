# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The driver ``redis_cluster``, for Redis 7 and 8 and Valkey 8 and 9 in cluster mode."""

import asyncio
import time
from collections.abc import Callable, Collection, Mapping, Sequence, Set
from dataclasses import replace

from ..._model.findings import Code, Finding, Refusal, findings_with_code
from ..._model.harm import DataLoss
from ..._model.member_table import DEAD, MemberTable
from ..._model.nodes import Node
from ..._model.observation import Observation, Unreachable
from ..._model.options import Topology
from ..._model.outcomes import Done, Failed, Outcome, Pending, Unknown
from ..._model.plan import PRUNE, Action, Stage
from ..._model.readiness import HandBack, ReplicationState, ServerProcess
from ..._model.reasons import Reason
from ..base import ConnectionPhase, OutcomeCallback
from ..common.polling import poll_until
from ..tables.member_lists import ClusterSnapshot, Member, PortsAndHostsForMatching
from ..tables.peer_links import PeerLinks
from ..tables.table_driver import ClusterReading, MembershipChange, RetryableRefusal, TableDriver
from .bus_links import read_bus_links
from .changes import ClusterChanger
from .clones import find_clones
from .connection import ANSWER, CONNECTION, GOSSIP, CommandRefusedError, NotConnectedError
from .hand_back import plan_hand_back
from .lost_configuration import describe_lost_configurations
from .maintenance import build_maintenance_readiness
from .misdirected import find_cut_off_members, find_misdirection, find_waiting_replicas, why_reconnect_would_lose_keys
from .newcomers import is_half_joined
from .nodes import NodeEndpoint, RedisNodes
from .operations import RedisOperation
from .options import node_client_port
from .repairs import plan_repairs
from .replication import LinkReader
from .replies import NodeReport
from .rules import ShardedRules
from .shard_servers import get_layout
from .slot_mover import SlotMover
from .table_builder import TableBuilder, merge_member_lists
from .wrong_ports import explain_wrong_port

_POLL = 0.1
_SYNC = 20.0
"""Seconds to wait for new replicas to copy their data. A primary starts to send the data after 5 s."""
_NEED_AN_OPERATOR = (Reason.DATA, Reason.MIN_NODES, Reason.MIN_TOLERANCE, Reason.OTHER_VERSION)
_CLEAR_BY_GOSSIP = (Reason.UNSTEADY, Reason.PARTITIONED, Reason.NO_ANSWER)


class RedisClusterDriver(TableDriver[NodeReport]):
    system = "Redis Cluster"
    needs_leader = False
    phases = (
        ConnectionPhase(
            CONNECTION,
            "check that Redis is running on the node and listening on the configured port",
            "redis_cluster.rst",
        ),
        ConnectionPhase(
            ANSWER, "check the user name and password, and read the Redis log on the node", "redis_cluster.rst"
        ),
    )

    _rules: ShardedRules

    def __init__(self, topology: Topology) -> None:
        policy, config = topology.policy, topology.driver_config
        rules = ShardedRules(
            reversible=False,
            min_tolerance=policy.min_tolerance,
            drain=policy.drain,
            accept_loss=policy.accept_loss,
            replicas=config["replicas"],
            rebalance=config["rebalance"],
            create=config["create"],
            accept_eviction=config["accept_eviction"],
            min_primaries=config["min_primaries"],
        )
        super().__init__(rules, config["timeout"], choose_report=merge_member_lists)
        self._config = config
        self._nodes = RedisNodes(config)
        self._next_failover: dict[str, float] = {}
        self._mover = SlotMover(self._nodes.access)
        self._losses: list[DataLoss] = []
        self._has_changed = False
        self._planned_on: MemberTable | None = None

    def start_run(self) -> None:
        super().start_run()
        self._mover = SlotMover(self._nodes.access)
        self._planned_on = None

    async def read_member(self, node: Node) -> NodeReport:
        return await self._nodes.read_node_report(node)

    async def apply_change(self, step: MembershipChange) -> Outcome:
        """Lock the cluster, read its state again, and continue the change if it is still safe."""
        if self._mover.failure:
            return Failed(self._mover.failure)
        obstacle = await self._lock_cluster() or await self._wait_until_action_is_allowed(step.action)
        if obstacle and obstacle.code in _NEED_AN_OPERATOR:
            return Failed(obstacle.cause)
        if obstacle or not self.table:
            return Pending(obstacle.cause if obstacle else "no member responds")
        self._has_changed = True
        return await self._perform_step(step.action, self.table)

    def classify_change_error(self, error: Exception) -> Failed | RetryableRefusal | Unknown:
        if isinstance(error, CommandRefusedError) and error.code == "LOADING":
            return RetryableRefusal(str(error))  # a drained primary turns into a replica at once
        if isinstance(error, NotConnectedError):
            return Failed(error.reason, Code(error.finding.code))
        return Failed(str(error)) if isinstance(error, CommandRefusedError) else Unknown(str(error))

    def node_connection_id(self, node: Node) -> NodeEndpoint:
        return self._nodes.node_connection_id(node)

    def endpoints_from_member_list(self, member: Member, desired: Sequence[Node]) -> Sequence[Node]:
        """Also try the listed nodes' TLS port, because Redis 7.0 with tls-cluster no announces only its plain port."""
        announced = super().endpoints_from_member_list(member, desired)
        ports = {node_client_port(node, self._config) for node in desired}
        if not self._nodes.access.tls or len(ports) != 1:
            return announced
        return [*announced, *(node._replace(port=min(ports)) for node in announced if node.port not in ports)]

    async def complete_snapshot(self, snapshot: ClusterSnapshot[NodeReport]) -> ClusterSnapshot[NodeReport]:
        clones = find_clones({**snapshot.reports, **snapshot.foreign_nodes})
        inside = {name: report for name, report in snapshot.reports.items() if name not in clones}
        endpoints = {**snapshot.endpoints, **{report.id: self.desired[name] for name, report in inside.items()}}
        snapshot = replace(snapshot, reports=inside, endpoints=endpoints if clones else snapshot.endpoints)
        everyone = [*snapshot.responding_reports.values(), *snapshot.foreign_nodes.values()]
        links = LinkReader(snapshot.responding, everyone, self.read_member, self._nodes.connection_to_node)
        ports = {
            name: PortsAndHostsForMatching(node_client_port(node, self._config), None)
            for name, node in self.desired.items()
        }
        outside = {
            name: replace(report, blank=True) if is_half_joined(report, snapshot.main.member_ids) else report
            for name, report in snapshot.foreign_nodes.items()
        }
        replicas = await links.complete_reports()
        checks = (self._nodes.check_keys_and_writes(*one) for one in snapshot.responding.values())
        completed = snapshot.with_reports({**{one.id: one for one in await asyncio.gather(*checks)}, **replicas})
        return replace(completed, ports=ports, foreign_nodes={**outside, **clones})

    def read_peer_links(self, snapshot: ClusterSnapshot[NodeReport]) -> PeerLinks | None:
        return read_bus_links(snapshot, bool(self._nodes.access.tls))

    def annotate_member_table(self, table: MemberTable, snapshot: ClusterSnapshot[NodeReport]) -> MemberTable:
        table = TableBuilder(snapshot, self.desired, self._rules).build_table(table)
        return replace(table, notes=table.notes + findings_with_code(Code.CHECK_SKIPPED, *self._mover.warnings))

    async def explain_failed_query(
        self, node: Node, why: Unreachable, reports: Mapping[str, NodeReport]
    ) -> Unreachable:
        return explain_wrong_port(why, self._nodes.connection_to_node(node), reports.values())

    def explain_unusable_reports(self, reports: Mapping[str, NodeReport]) -> Mapping[str, Finding]:
        return describe_lost_configurations(reports, sorted(self.desired.keys() - reports.keys()))

    async def read_cluster(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool]
    ) -> ClusterReading[NodeReport]:
        reading = await super().read_cluster(desired, in_scope)
        self._nodes.close_connections_except(node for node, _report in reading.responding.values())
        if reading.observation.member_table:
            return reading
        # Servers that have all lost their nodes.conf do answer. They lack a majority, because each is alone.
        unreachable = {
            name: replace(why, lacks_quorum=why.code == Code.CONFIGURATION_LOST)
            for name, why in reading.observation.unreachable.items()
        }
        return replace(reading, observation=replace(reading.observation, unreachable=unreachable))

    async def perform(self, stage: Stage, desired: Sequence[Node], report: OutcomeCallback) -> None:
        self._planned_on = self._planned_on or self.table
        try:
            for action in stage:
                try:
                    await super().perform((action,), desired, report)
                finally:
                    self._losses += self._mover.end_step(action)
        finally:
            await self._nodes.unlock_cluster()

    def take_losses(self) -> Sequence[DataLoss]:
        losses, self._losses = self._losses, []
        return losses

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        """Wait until gossip has spread the last change and new replicas are in sync, then observe the cluster."""

        async def is_cluster_settled() -> bool:
            table = (await self.observe(desired, in_scope)).member_table
            shards = get_layout(table) if table else None
            if not table or not shards or shards.resharding or shards.interrupted:
                return True
            if table.blocker and why_reconnect_would_lose_keys(shards):  # a primary is left out
                return True
            running = table.running_member_names - find_waiting_replicas(shards)
            replicas = [name for name in running if shards.members[name].primary in running]
            return not shards.unsettled and all(
                shards.members[name].is_synced or find_misdirection(shards, name) for name in replicas
            )

        self._planned_on = None
        if self._has_changed:
            self._has_changed = False
            await poll_until(is_cluster_settled, _SYNC, 2 * _POLL)
        return await super().settle(desired, in_scope, done)

    async def read_readiness(self, observation: Observation) -> ReplicationState:
        return build_maintenance_readiness(observation.member_table) if observation.member_table else ReplicationState()

    async def read_process(self, member: str) -> ServerProcess:
        report = self._responding[member][1] if member in self._responding else None
        return ServerProcess(report.info.get("run_id"), report.details.version) if report else ServerProcess()

    async def hand_over(self, member: str, stopping: Set[str]) -> None:
        """Fail over to a replica. The primary pauses writes until the replica has caught up, so no write is lost."""
        heir = get_layout(self.table).heir_outside(member, stopping) if self.table else None
        if not self.table or not heir:
            raise CommandRefusedError(f"{member} has no replica that is in sync")
        if time.monotonic() < self._next_failover.get(member, 0.0):
            raise CommandRefusedError(
                f"the failover to {heir} did not complete, and the next attempt waits twice cluster-node-timeout. "
                "Redis 7 cannot repeat a shard's failover sooner. See the replica's log for other reasons"
            )
        if too_early := await self._why_failover_is_too_early(heir, self.table):
            raise CommandRefusedError(too_early)
        try:
            obstacle = await self._lock_cluster()
            if obstacle:
                raise CommandRefusedError(obstacle.cause)
            outcome = await self._create_cluster_changer(self.table).fail_over(heir)
            if isinstance(outcome, Done) and len(get_layout(self.table).replicas_of_primary(member)) > 1:
                await poll_until(lambda: self._reattach_replicas_of(member), GOSSIP, 2 * _POLL)
        finally:
            await self._nodes.unlock_cluster()
        if not isinstance(outcome, Done):
            # Each attempt blocks the primary's writes. After a recent failover, the primaries refuse to vote, or the
            # replica reuses its old election and is demoted again.
            self._next_failover[member] = time.monotonic() + 2 * get_layout(self.table).servers[member].node_timeout
            raise CommandRefusedError(outcome.reason)

    async def _why_failover_is_too_early(self, replica: str, table: MemberTable) -> str | None:
        if not await self._nodes.may_reuse_election(self._responding[replica][0], get_layout(table).servers[replica]):
            return None
        return (
            f"{replica} may have been elected recently, and a second failover so soon can lose writes. It can take "
            "over once it has been a replica for four times cluster-node-timeout"
        )

    def plan_hand_back(self, former_voters: Collection[str]) -> HandBack:
        return plan_hand_back(get_layout(self.table), former_voters) if self.table else HandBack()

    async def close(self) -> None:
        self._nodes.close_connections_except(())

    async def _reattach_replicas_of(self, former_primary: str) -> bool:
        """Point a former primary's replicas at its successor where that is safe. Return True if none was left.

        On Redis 8, a replica keeps following the former primary if that node is the first to report the failover.
        """
        table = (await self.observe(list(self.desired.values()), lambda _name: True)).member_table
        if not table:
            return False
        left = table.running_member_names.intersection(get_layout(table).replicas_of_primary(former_primary))
        for action in plan_repairs(table):
            if action.operation == RedisOperation.REPLICATE and action.node in left:
                await self._perform_step(action, table)
        return not left

    async def _lock_cluster(self) -> Refusal | None:
        members = self.table.running_member_names if self.table else ()
        holder = await self._nodes.lock_cluster(
            node
            for name, (node, report) in self._responding.items()
            if name in members and not report.own_cluster_nodes_line.primary
        )
        return (
            Refusal(f"another controller, at {holder}, is changing this cluster", Reason.CHANGING) if holder else None
        )

    async def _wait_until_action_is_allowed(self, action: Action) -> Refusal | None:
        """Poll the cluster until the action is safe. Return the obstacle if it is permanent or the wait times out."""
        now = asyncio.get_running_loop().time
        deadline = now() + GOSSIP
        while True:
            observation = await self.observe(list(self.desired.values()), lambda _name: True)
            obstacle = self._rules.why_step_is_unsafe(action, observation)
            if action.kind == PRUNE and _member_id_and_is_dead(self.table, action.node) != _member_id_and_is_dead(
                self._planned_on, action.node
            ):
                return Refusal(
                    f"the id or state of {action.node} has changed since its removal was planned", Reason.CHANGING
                )
            if not obstacle or obstacle.code not in _CLEAR_BY_GOSSIP or now() > deadline:
                return obstacle
            await asyncio.sleep(_POLL)

    def _create_cluster_changer(self, table: MemberTable) -> ClusterChanger:
        return ClusterChanger(self._nodes, self._rules, table, self._responding, self._mover)

    async def _perform_step(self, action: Action, table: MemberTable) -> Outcome:
        changes, name, interrupted = self._create_cluster_changer(table), action.node, get_layout(table).interrupted
        if action.kind == PRUNE:
            return await changes.remove_member(name)
        if action.operation == RedisOperation.MEET and action.reason == Reason.REPAIR:
            peer = not find_cut_off_members(get_layout(table)) and get_layout(table).find_peer_with_newer_address(name)
            return await (changes.correct_own_address(name, peer) if peer else changes.reconnect_members())
        if action.operation == RedisOperation.MEET:
            outcome = await changes.join_empty_node(name)
            if get_layout(table).is_half_joined(name):  # the change is verified with the node's new id
                await self.observe(list(self.desired.values()), lambda _name: True)
            return outcome
        if action.operation == RedisOperation.FAILOVER and action.reason != Reason.REPAIR:
            too_early = await self._why_failover_is_too_early(name, table)
            return Pending(too_early) if too_early else await changes.fail_over(name)
        if action.operation == RedisOperation.FAILOVER:
            return await changes.fail_over(name, "FORCE" if table.can_commit_changes else "TAKEOVER")
        if action.operation == RedisOperation.REPLICATE:
            return await changes.make_replica(name, str(action.observer))
        if action.operation == RedisOperation.ADD_SLOTS:
            return await changes.add_slots()
        return await (changes.finish_migration(interrupted) if interrupted else changes.rebalance_slots(name))


def _member_id_and_is_dead(table: MemberTable | None, name: str) -> tuple[str, bool] | None:
    """Return a member's id and whether it is dead, or None if the table has no member of this name.

    If either value has changed since planning, the member's removal must not go ahead.
    """
    entry = table.by_name.get(name) if table else None
    return (entry.id, entry.state == DEAD) if entry else None
