# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd driver: adds, promotes, updates and removes members through etcd's JSON gateway."""

import asyncio
import contextlib
from collections.abc import Callable, Mapping, Sequence, Set
from dataclasses import replace
from itertools import compress

from ..._io.net import resolve_hosts
from ..._model.errors import UnreachableError
from ..._model.findings import Code, Finding, Refusal
from ..._model.member_table import DEAD, UNSTARTED, DataRevision, MemberEntry, MemberTable
from ..._model.nodes import Node, node_host
from ..._model.observation import Observation, Unreachable
from ..._model.options import Topology
from ..._model.outcomes import Failed, Outcome, Pending, Unknown
from ..._model.plan import Stage
from ..._model.readiness import ReplicationState, ServerProcess, StopRisk
from ..._model.reasons import Operation, Reason
from ..base import ConnectionPhase, OutcomeCallback
from ..tables.member_lists import Member, PortsAndHostsForMatching
from ..tables.peer_links import PeerLinks
from ..tables.stop_risks import find_pod_address_risk, risk_of_running_copy
from ..tables.table_driver import ClusterReading, MembershipChange, RetryableRefusal, TableDriver
from .backup import BackupOptions, save_snapshot
from .changes import add_learner, classify_error, promote_learner, remove_member, transfer_leadership, update_peer_urls
from .connection import ANSWER, CONNECTION
from .divergence import block_after_data_loss, mark_diverged_members, read_highest_revision
from .foreign_nodes import (
    advise_on_isolated_member,
    advise_on_lost_data,
    advise_on_waiting_node,
    describe_founded_cluster,
    find_cluster_that_added,
)
from .gateway import EtcdRefusedError
from .links import assume_links, read_member_links
from .member_urls import GrpcAndHttpPorts, MemberUrlGuesser
from .members import EtcdMembers, MemberEndpoint
from .operations import EtcdOperation
from .peer_ports import PeerPorts
from .replies import MemberStatus, Snapshot
from .risks import SettingsRisks
from .rules import EtcdRules, choose_next_leader, new_peer_urls
from .table_builder import annotate_table

_CATCH_UP_SECONDS = 30.0
"""Seconds for which a run waits for a learner to catch up. A learner with little data takes 0.2 s."""
_SNAPSHOT_MAX_AGE = 600.0
"""Seconds after which a snapshot is too old, so that a long-running loop saves a new one before the next change."""
_PORT_TAKEN = Refusal(
    "another server answers on the node's client port, so a new member could not start there. If that server is a "
    "proxy, such as etcd grpc-proxy, delete the node from the source. Otherwise correct the port, or stop that server",
    Reason.UNSUPPORTED,
)


class EtcdDriver(TableDriver[MemberStatus]):
    system = "etcd"
    phases = (
        ConnectionPhase(
            CONNECTION, "check that etcd is running on the node and listening on the client port", "etcd.rst"
        ),
        ConnectionPhase(ANSWER, "read etcd's log on the node", "etcd.rst"),
    )

    def __init__(self, topology: Topology) -> None:
        policy, config = topology.policy, topology.driver_config
        rules = EtcdRules(reversible=False, min_tolerance=policy.min_tolerance, drain=policy.drain)
        super().__init__(rules, config["timeout"], {f"{int(member_id, 16):x}" for member_id in config["lost"] or ()})
        self._etcd = EtcdMembers(topology)
        self._peer_ports = PeerPorts(config)
        self._topology = topology.name
        self._layout = MemberUrlGuesser(config)
        self._http_ports: dict[Member, GrpcAndHttpPorts | None] = {}
        self._awaited_learners: set[str] = set()
        self._stop_risks: tuple[StopRisk, ...] = ()
        folder = config["backup"]
        self._backup = BackupOptions(folder, config["backup_keep"], config["backup_timeout"]) if folder else None
        self._saved_at: float | None = None
        self.preparation = f"save a snapshot in {folder}" if folder else ""

    def start_run(self) -> None:
        super().start_run()
        self._http_ports.clear()
        self._peer_ports.clear()
        self._awaited_learners.clear()

    async def read_member(self, node: Node) -> MemberStatus:
        self._etcd.desired_count = len(self.desired)
        return await self._etcd.read_member_status(node)

    async def apply_change(self, step: MembershipChange) -> Outcome:
        if not step.member:
            return await add_learner(self._etcd, step, self._layout)
        if step.action.operation == Operation.PROMOTE:
            wait = 0.0 if step.member.id in self._awaited_learners else _CATCH_UP_SECONDS
            self._awaited_learners.add(step.member.id)
            return await promote_learner(self._etcd, step, step.member, wait)
        if step.action.operation == EtcdOperation.UPDATE_PEER_URL:
            urls = new_peer_urls(self.table, step.action.node)
            if not urls:
                return Pending("the member's peer URLs or state have changed since the update was planned")
            return await update_peer_urls(self._etcd, step, step.member, urls)
        successor = choose_next_leader(self.table) if self.table and self.table.leader == step.action.node else None
        if successor:
            failure = await transfer_leadership(self._etcd, step, successor)
            if failure:
                return failure
        return await remove_member(self._etcd, step, step.member)

    def classify_change_error(self, error: Exception) -> Failed | RetryableRefusal | Unknown:
        return classify_error(error)

    def node_connection_id(self, node: Node) -> MemberEndpoint:
        return self._etcd.node_connection_id(node)

    async def complete_snapshot(self, snapshot: Snapshot) -> Snapshot:
        reports = mark_diverged_members(self._etcd.read_revision, snapshot.responding, self._known(snapshot).number)
        snapshot = snapshot.with_reports(await reports)
        if not snapshot.is_fully_connected:
            gateways = [self._etcd.gateway_for_node(node) for node, _report in snapshot.responding.values()]
            found = zip(
                snapshot.responding,
                await asyncio.gather(*map(self._etcd.read_connected_peer_ids, gateways)),
                strict=True,
            )
            snapshot = replace(snapshot, connected={one: peers for one, peers in found if peers is not None})
        return replace(snapshot, ports=await self._expected_ports_and_hosts(snapshot))

    def _known(self, snapshot: Snapshot) -> DataRevision:
        known, cluster = self.known_revision, snapshot.main.cluster
        return known if known and known.cluster == cluster else DataRevision(cluster, 0)

    async def _expected_ports_and_hosts(self, snapshot: Snapshot) -> Mapping[str, PortsAndHostsForMatching]:
        """Return the ports and hosts expected in each desired node's URLs, which are used to match it to a member.

        The values follow the pattern of the existing members' URLs. That pattern is also stored, for later use in
        advice and in adding members.
        """
        members = {member.id: member for member in snapshot.main.members}
        examples = [
            (self.desired[name], members[report.id])
            for name, report in sorted(snapshot.reports.items())
            if report.id not in snapshot.isolated_member_ids
        ]
        staying = [
            one for one in members.values() if one.id not in snapshot.lost or one.id in snapshot.responding_reports
        ]
        voters = [report.settings for report in snapshot.responding_reports.values() if members[report.id].voter]
        self._layout = MemberUrlGuesser(self._layout.config, staying, examples, snapshot.addresses, voters=voters)
        if examples and not (
            self.desired.keys() == snapshot.reports.keys() and members.keys() == snapshot.responding_reports.keys()
        ):
            node, member = examples[0]
            if member not in self._http_ports:
                self._http_ports[member] = await self._etcd.detect_separate_grpc_port(node, member)
            self._layout = replace(self._layout, http_port=self._http_ports[member])
        return {
            node.name: self._layout.expected_ports_and_hosts(node, self._etcd.gateway_for_node(node).port)
            for node in self.desired.values()
        }

    def endpoints_from_member_list(self, member: Member, desired: Sequence[Node]) -> Sequence[Node]:
        return self._etcd.endpoints_from_member_list(member, desired)

    def read_peer_links(self, snapshot: Snapshot) -> PeerLinks | None:
        return read_member_links(snapshot)

    def annotate_member_table(self, table: MemberTable, snapshot: Snapshot) -> MemberTable:
        self._stop_risks = tuple(SettingsRisks(table, snapshot, self._layout.config).stop_risks())
        table = replace(table, revision=read_highest_revision(snapshot, self._known(snapshot)))
        return annotate_table(table, snapshot, self._layout, self.desired)

    async def explain_failed_query(
        self, node: Node, why: Unreachable, reports: Mapping[str, MemberStatus]
    ) -> Unreachable:
        place = self.node_connection_id(node)
        members = (member for report in reports.values() for member in report.members)
        return await self._peer_ports.explain_wrong_port(why, place.host, place.port, members)

    def explain_unusable_reports(self, reports: Mapping[str, MemberStatus]) -> Mapping[str, Finding]:
        adders = {name: find_cluster_that_added(one, reports.values()) for name, one in reports.items()}
        return {
            name: describe_founded_cluster(reports[name].cluster, one.cluster, reports[name].revision)
            for name, one in adders.items()
            if one
        }

    async def read_cluster(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool]
    ) -> ClusterReading[MemberStatus]:
        """Also find out from their peer ports why nodes serve no clients."""
        reading = await self._refuse_taken_ports(await super().read_cluster(desired, in_scope))
        table, unreachable = reading.observation.member_table, dict(reading.observation.unreachable)
        silent = [node for node in desired if node.name in unreachable and self.has_timed_out(node)]
        if silent and not table:
            unreachable.update(await self._explain_waiting_nodes(silent, unreachable))
            return replace(reading, observation=replace(reading.observation, unreachable=unreachable))
        if not (table and silent and reading.responding):
            return reading
        cluster = next(iter(reading.responding.values()))[1].cluster
        found = await asyncio.gather(
            *(
                self._peer_ports.explain_silent_newcomer(unreachable[node.name], urls, cluster)
                for node in silent
                for urls in [self._peer_urls_of_newcomer(node, table, reading.members)]
            )
        )
        unreachable.update(zip((node.name for node in silent), found, strict=True))
        for entry, member in zip(table.entries, reading.members, strict=False):
            why = unreachable.get(entry.name)
            if why and why.code == Code.UNRESPONSIVE and member.started:
                unreachable[entry.name] = await self._explain_waiting_member(why, member, table, entry, cluster)
        founders = {name for name, why in unreachable.items() if why.code == Code.FOUNDED_CLUSTER}
        first = "the node has founded a cluster of its own. Stop it, move its data directory away, and "
        entries = tuple(
            one._replace(start_instructions=first + one.start_instructions)
            if one.name in founders and one.state == UNSTARTED
            else one
            for one in table.entries
        )
        # A new member starts with an empty data directory, and such a node may have the only copy of the data.
        survivors = {
            node.name: Refusal(why.reason, Reason.OTHER_CLUSTER)
            for node, why in zip(silent, found, strict=True)
            if why.code == Code.FOREIGN_NODE
        }
        table = replace(table, entries=entries, unjoinable={**table.unjoinable, **survivors})
        return replace(reading, observation=replace(reading.observation, unreachable=unreachable, member_table=table))

    async def _refuse_taken_ports(self, reading: ClusterReading[MemberStatus]) -> ClusterReading[MemberStatus]:
        """Refuse the new nodes on which etcd cannot start. As a learner, such a node would block every addition."""
        table, unreachable = reading.observation.member_table, reading.observation.unreachable
        if not table:
            return reading
        names = [
            name
            for name, why in unreachable.items()
            if name in table.missing and not why.silent and (why.phase == ANSWER or why.code == Code.TLS_FAILED)
        ]
        are_taken = await asyncio.gather(*(self._etcd.is_client_port_taken(self.desired[name]) for name in names))
        refused = {name: _PORT_TAKEN for name, is_taken in zip(names, are_taken, strict=True) if is_taken}
        table = replace(table, unjoinable={**table.unjoinable, **refused})
        return replace(reading, observation=replace(reading.observation, member_table=table))

    async def _explain_waiting_member(
        self, why: Unreachable, member: Member, table: MemberTable, entry: MemberEntry, cluster: str
    ) -> Unreachable:
        """Explain why a member accepts connections and does not reply."""
        link = next((one for one in table.broken_links if one.nodes == (entry.name,)), None)
        if link:
            return replace(why, remedy=advise_on_waiting_node(link))
        if entry.state != DEAD and table.can_commit_changes:
            return why
        found = await self._peer_ports.find_other_cluster(member.peers, cluster)
        if found:
            # The options to start the node with follow the removal of its old entry.
            remedy = f"{found.remedy}. This cluster still lists the node. {advise_on_lost_data(member.id)}"
            return Unreachable.from_finding(found, remedy=remedy, silent=why.silent, phase=why.phase)
        return replace(why, remedy=advise_on_isolated_member(member)) if entry.state == DEAD else why

    async def _explain_waiting_nodes(
        self, nodes: Sequence[Node], unreachable: Mapping[str, Unreachable]
    ) -> dict[str, Unreachable]:
        """Explain why nodes accept connections and do not reply, when no node has returned a member list."""
        waiting = [node for node in nodes if unreachable[node.name].code == Code.UNRESPONSIVE]
        addresses = await resolve_hosts(map(node_host, waiting), self.timeout)
        links = await self._link_tester.explain(assume_links(waiting, self._layout.config, addresses), addresses)
        link = next(iter(links), None)
        return {one.name: replace(unreachable[one.name], remedy=advise_on_waiting_node(link, True)) for one in waiting}

    def _peer_urls_of_newcomer(self, node: Node, table: MemberTable, members: Sequence[Member]) -> tuple[str, ...]:
        """Return the peer URLs of a node that has never run as a member, or none for any other node."""
        entry = table.by_name.get(node.name)
        if entry and entry.state == UNSTARTED:
            return next(one.peers for one in members if one.id == entry.id)
        with contextlib.suppress(ValueError):
            return self._layout.peer_urls(node) if node.name in table.missing else ()
        return ()

    async def perform(self, stage: Stage, desired: Sequence[Node], report: OutcomeCallback) -> None:
        via = self.last_responding_endpoint(str(stage[0].observer))
        held_back = await self._save_snapshot_if_due(via, desired) if via else None
        if held_back:
            for action in stage:
                report(action, held_back)
        else:
            await super().perform(stage, desired, report)

    async def read_readiness(self, observation: Observation) -> ReplicationState:
        """Report no lag: a voter counts as running only if it has just applied a request through the Raft log."""
        table = observation.member_table
        if not table:
            return ReplicationState()
        loss = block_after_data_loss(table)
        return ReplicationState(
            active=frozenset({table.leader} if table.leader and choose_next_leader(table) else ()),
            risks=(*self._stop_risks, *await self._find_member_risks(table)),
            start_risks=tuple(
                StopRisk.of(name, loss.cause, Reason.NEW_CLUSTER) for name in observation.unreachable if loss
            ),
        )

    async def _find_member_risks(self, table: MemberTable) -> list[StopRisk]:
        nodes = {name: node for name, (node, _status) in self._responding.items()}
        sending = await asyncio.gather(*map(self._etcd.is_sending_snapshot, nodes.values()))
        risks = list(map(risk_of_running_copy, compress(nodes, sending)))
        remedy = "Give it a DNS name as its peer URL, or set driver_config.update_peer_urls: true"
        for entry in table.entries if not self._layout.config["update_peer_urls"] else ():
            if entry.name in self.desired:
                risks += find_pod_address_risk(self.desired[entry.name], entry.hosts, remedy)
        return risks

    async def read_process(self, member: str) -> ServerProcess:
        if member not in self._responding:
            return ServerProcess()
        node, status = self._responding[member]
        return ServerProcess(await self._etcd.read_start_time(node), status.details.version)

    async def hand_over(self, member: str, stopping: Set[str]) -> None:
        node = self.last_responding_endpoint(member)
        successor = choose_next_leader(self.table, stopping) if self.table else None
        if node and successor:
            await self._etcd.transfer_leadership(node, successor.id)

    async def close(self) -> None:
        self._etcd.close()

    async def _save_snapshot_if_due(self, via: Node, desired: Sequence[Node]) -> Outcome | None:
        """Save a snapshot if a backup is configured and there is no recent snapshot.

        :returns: None if the changes may proceed, or else the outcome to report for every action.
        """
        now = asyncio.get_running_loop().time()
        if not self._backup or (self._saved_at is not None and now - self._saved_at < _SNAPSHOT_MAX_AGE):
            return None
        try:
            await save_snapshot(
                self._etcd.gateway_for_node(via).copy_with_new_connection(), self._topology, self._backup
            )
        except (OSError, ValueError, UnreachableError, EtcdRefusedError) as error:
            return Failed(f"the snapshot could not be saved (driver_config.backup), so nothing is changed: {error}")
        self._saved_at = now
        before = self.table
        await self.observe(desired, lambda _name: True)
        return None if before == self.table else Pending("the cluster changed while the snapshot was being saved")
