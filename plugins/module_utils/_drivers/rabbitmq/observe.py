# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds RabbitMQ's member table from each node's status and from follow-up queries about the whole cluster.

The follow-up queries go only to members that have already responded, so the run waits for a frozen member only once.
"""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace

from ..._erldist.errors import HANDSHAKE, PORT
from ..._io.net import open_tcp_socket, resolve_host
from ..._model.errors import PortForwardError, UnreachableError
from ..._model.findings import Code
from ..._model.member_table import MemberTable
from ..._model.observation import Observation, Unreachable
from ..._model.options import Topology
from ..base import ConnectionPhase
from ..common.polling import poll_until
from . import messages
from .cluster_queries import HOST_TIMEOUT, ClusterQueries
from .clusters import NodesGroupedByCluster, Views, forms_majority_with_peers, has_quorum, mutually_listed_peers
from .releases import FOR_JOINS, FOR_REMOVALS, ReleaseCheck
from .replies import RUNNING, Definition, RabbitNodeStatus, ReplicaStatus
from .settings import measure_room
from .table_builder import DepartingMember, build_member_table, find_change_blocker

_WITNESSES = 2
"""The number of members that must confirm that a node is down."""
_BRIEF_ALARM = 10.0
"""Seconds for which an alarm may block publishers without being a fault. RabbitMQ slows down a burst in that way."""


class ClusterObserver:
    """Reads the current state of a RabbitMQ cluster.

    ``layout``: the nodes of the last observation, grouped into clusters; None if RabbitMQ was not running on any node.
    """

    def __init__(self, queries: ClusterQueries, topology: Topology, phases: Sequence[ConnectionPhase]) -> None:
        self.layout: NodesGroupedByCluster | None = None
        self.releases = ReleaseCheck(queries.find_missing_functions)
        self._queries = queries
        self._has_lasting_alarm = False
        self._port = topology.driver_config["port"]
        self._epmd_port: int = topology.driver_config["epmd_port"]
        self._silent_is_dead = topology.policy.silent_is_dead
        names = [phase.name for phase in phases]
        self._phases_before_handshake = frozenset(names[: names.index(HANDSHAKE)])

    async def add_member_table(
        self,
        views: Views,
        failures: Mapping[str, Unreachable],
        desired: frozenset[str],
        terminating: frozenset[str] = frozenset(),
    ) -> Observation:
        """Build the member table, and return the observation that contains it.

        :param views: the status of each Erlang node that responded, whether RabbitMQ runs on it or not.
        :param failures: why the other nodes did not respond.
        """
        inactive = {name: view for name, view in views.items() if view.state != RUNNING}
        running = {name: view for name, view in views.items() if name not in inactive}
        unreachable = {
            **failures,
            **{
                name: Unreachable(messages.why_rabbitmq_is_not_running(view, running.values()), Code.NOT_RUNNING)
                for name, view in inactive.items()
            },
        }
        if not running:
            self.layout = None
            return Observation({}, unreachable)
        proved = await asyncio.gather(*(self._check_member_quorum(view, running) for view in running.values()))
        self.layout = layout = await self._add_cluster_definitions(
            NodesGroupedByCluster(dict(zip(running, proved, strict=True)))
        )
        forgotten = layout.forgotten_nodes.union(
            name for name, view in inactive.items() if _has_stale_member_list(view, layout.reference_node_status)
        )
        unreachable.update(dict.fromkeys(forgotten, Unreachable(messages.FORGOTTEN, Code.FOREIGN_NODE)))
        self._has_lasting_alarm = await self._does_alarm_last(layout)

        # A member that was not read, such as one outside policy.scope, may still run replicas.
        unread = layout.reference_node_status.members - views.keys() - failures.keys()
        hosts = unread | _members_reachable_from_reference_node(layout)
        leaving = sorted((layout.reference_node_status.members - desired) | layout.wiped_members)
        departing = asyncio.gather(
            *(self._assess_departing_member(name, layout, hosts, unreachable) for name in leaving)
        )
        found, replicas = await asyncio.gather(
            departing, self._read_replica_status(layout, hosts, desired, terminating)
        )
        table = build_member_table(
            layout, desired, dict(zip(leaving, found, strict=False)), replicas, forgotten, self._has_lasting_alarm
        )
        table = await self._refuse_unsupported_steps(table, layout, desired)
        return Observation(_mark_non_members_down(layout), unreachable, table)

    async def _does_alarm_last(self, layout: NodesGroupedByCluster) -> bool:
        """Return True if the cluster has an alarm that does not end soon. Each alarm is waited for only once."""
        member = next((view for view in layout.statuses_of_confirmed_members.values() if view.alarms), None)
        if not member or self._has_lasting_alarm:
            return bool(member)
        try:
            return not await poll_until(lambda: self._queries.is_free_of_alarms(member), _BRIEF_ALARM, 0.5)
        except UnreachableError:
            return True

    async def _refuse_unsupported_steps(
        self, table: MemberTable, layout: NodesGroupedByCluster, desired: frozenset[str]
    ) -> MemberTable:
        joining, leaving = table.joinable | table.driver_data.needs_replicas, table.by_name.keys() - desired
        views = [layout.responding[name] for name in sorted(layout.running_member_names | joining)]
        if joining and (refusal := await self.releases.find_obstacle(views, FOR_JOINS)):
            unjoinable = {**dict.fromkeys(joining, refusal), **table.unjoinable}
            table = replace(table, joinable=frozenset(), unjoinable=unjoinable)
        if leaving and (refusal := await self.releases.find_obstacle(views, FOR_REMOVALS)):
            table = replace(table, unremovable={**dict.fromkeys(leaving, refusal), **table.unremovable})
        return table

    async def _check_member_quorum(self, view: RabbitNodeStatus, views: Views) -> RabbitNodeStatus:
        """Check a member's quorum by making it call its peers, unless too few peers respond to the driver."""
        peers = mutually_listed_peers(view, views)
        if not peers or not forms_majority_with_peers(view, peers):
            return view
        try:
            return await self._queries.probe_reachable_peers(view, peers)
        except UnreachableError:
            return replace(view, reached=frozenset())

    async def _add_cluster_definitions(self, layout: NodesGroupedByCluster) -> NodesGroupedByCluster:
        """Read each cluster's definitions (users, policies and so on) if a decision depends on them.

        They are needed to choose between two clusters, and to check that a standalone node loses nothing by joining.
        """
        views = layout.statuses_of_responding_nodes.values()
        clusters = {(view.cluster_id, view.members): view for view in views if view.peers}
        if len(clusters) < 2 and not any(view.data or view.definitions for view in views):
            return layout
        known = dict(zip(clusters, await asyncio.gather(*map(self._read_definitions, clusters.values())), strict=True))
        return NodesGroupedByCluster(
            {
                name: replace(view, definitions=known.get((view.cluster_id, view.members), view.definitions))
                for name, view in layout.responding.items()
            }
        )

    async def _read_definitions(self, member: RabbitNodeStatus) -> frozenset[Definition] | None:
        try:
            return await self._queries.read_definitions(member)
        except UnreachableError:
            return None

    async def _read_replica_status(
        self, layout: NodesGroupedByCluster, hosts: frozenset[str], desired: frozenset[str], terminating: frozenset[str]
    ) -> ReplicaStatus:
        """Query the state of the replicas of quorum queues and streams.

        The query is skipped for a standalone node whose queues are all idle, because no other node has replicas.
        """
        if not layout.reference_node_status.peers and not layout.reference_node_status.data:
            return ReplicaStatus()
        try:
            return await self._queries.read_replica_status(
                layout.reference_node_status,
                hosts,
                desired & layout.running_member_names,
                desired.intersection(layout.statuses_of_non_members),
                list(measure_room(layout.statuses_of_confirmed_members)),
                layout.drained_members | terminating,
                desired & layout.reference_node_status.members,
                layout.running_member_names - desired,
            )
        except UnreachableError as error:
            return ReplicaStatus(error=error.reason)

    async def _assess_departing_member(
        self, name: str, layout: NodesGroupedByCluster, hosts: frozenset[str], unreachable: Mapping[str, Unreachable]
    ) -> DepartingMember:
        witnesses = [view for view in layout.statuses_of_confirmed_members.values() if name in view.peers]
        if not witnesses:
            return DepartingMember("no other member responds")
        try:
            # While there is a blocker, nothing is removed and the query may hang.
            is_blocked = find_change_blocker(layout) is not None
            only = (
                ()
                if is_blocked
                else await self._queries.find_queues_at_risk(witnesses[0], hosts, name, name in layout.wiped_members)
            )
        except UnreachableError as error:
            return DepartingMember(f"the queues that depend on the node could not be determined: {error.reason}", None)
        if name in layout.responding:
            return DepartingMember(messages.RUNS_OUTSIDE, only)
        for witness in witnesses:
            if name in witness.connected_peers:
                return DepartingMember(f"{witness.observer} lists it as running", only)
        why = unreachable.get(name)
        if not why:
            return DepartingMember("it was not queried", only)
        if await self._may_node_be_hanging(name, why):
            # A hanging node still accepts connections, and would find itself forgotten when it resumes.
            return DepartingMember(f"its process still exists: {why.reason}", only)
        doubt = await self._why_death_is_unconfirmed(name, why, witnesses)
        return DepartingMember(doubt, only, bool(doubt))

    async def _why_death_is_unconfirmed(
        self, name: str, why: Unreachable, witnesses: Sequence[RabbitNodeStatus]
    ) -> str:
        """Return why a member without a sign of life does not count as dead, or an empty string if it does."""
        is_gone = why.is_down and why.phase in (PORT, PortForwardError.phase)
        if self._silent_is_dead or (is_gone and why.phase == PortForwardError.phase):
            return ""
        if not is_gone:
            return messages.describe_unconfirmed(why.reason)
        if len(witnesses) < _WITNESSES:
            return messages.describe_unconfirmed(
                f"{_WITNESSES} members must probe the node's host, and only {len(witnesses)} is running"
            )
        for witness in witnesses[:_WITNESSES]:
            if not await self._peer_confirms_node_down(witness, name):
                return messages.describe_unconfirmed(
                    f"{witness.observer} probed the node's host and got no clear response"
                )
        return ""

    async def _may_node_be_hanging(self, name: str, why: Unreachable) -> bool:
        """Return True if an unresponsive node may be frozen rather than stopped.

        A node that has been frozen for a long time accepts no more connections. Such a node may still be running if the
        port mapper (epmd) lists it, or if its host responds on the epmd port.
        """
        if why.silent or why.phase not in self._phases_before_handshake:
            return True
        if why.is_down or why.phase != PORT:
            return False
        return not self._port or await _is_host_up(name.partition("@")[2], self._epmd_port)

    async def _peer_confirms_node_down(self, witness: RabbitNodeStatus, name: str) -> bool:
        try:
            return await self._queries.is_node_gone(witness, name)
        except UnreachableError:
            return False


def _has_stale_member_list(inactive: RabbitNodeStatus, main: RabbitNodeStatus) -> bool:
    """Return True if a stopped or booting node was removed from the cluster, but still lists members of it.

    The removal is trusted only if the cluster has a quorum.
    """
    was_forgotten = has_quorum(main) and main.peers and inactive.observer not in main.members
    return bool(was_forgotten and inactive.state in ("stopped", "booting") and inactive.peers & main.members)


def _members_reachable_from_reference_node(layout: NodesGroupedByCluster) -> frozenset[str]:
    main = layout.reference_node_status
    return layout.running_member_names if main.reached is None else main.reached | {main.observer}


def _mark_non_members_down(layout: NodesGroupedByCluster) -> Views:
    """Return each node's status, with members that have left the cluster but still run marked as down.

    An example is a member that lost its disk and now runs alone under its old name.
    """
    return {
        name: replace(view, down=view.down | view.peers.intersection(layout.statuses_of_non_members))
        if name in layout.nodes_claiming_membership
        else view
        for name, view in layout.statuses_of_responding_nodes.items()
    }


async def _is_host_up(host: str, port: int) -> bool:
    """Return True if a host accepts or refuses a connection. A host that is down does neither."""
    deadline = asyncio.get_running_loop().time() + HOST_TIMEOUT
    try:
        for address in await resolve_host(host, deadline, UnreachableError):
            (await open_tcp_socket(address, port, deadline)).close()
            return True
    except ConnectionRefusedError:
        return True
    except OSError, UnreachableError:
        pass
    return False
