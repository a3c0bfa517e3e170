# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects to individual etcd members and reads their status."""

import asyncio
import contextlib
import re
from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from ..._model.endpoints import HTTPS
from ..._model.errors import UnreachableError
from ..._model.findings import Code
from ..._model.nodes import Node, node_host
from ..._model.options import Topology
from ..common.tls_config import load_tls
from ..tables.member_lists import Member, hosts_in_urls, ports_in_urls
from .connection import ClosedWithoutReplyError, Connection, NoReplyError, PortRefusedError
from .gateway import UNAVAILABLE, AccessSettings, EtcdRefusedError, Gateway, LoginRefusedError
from .member_urls import GrpcAndHttpPorts, node_host_name
from .ports import CLIENT_PORT, is_loopback_host, node_client_port
from .replies import Alarm, MemberStatus, Status, id_to_decimal, parse_alarms, parse_connected_peers, parse_member_list
from .settings import QUOTA, MemberSettings, parse_command_line, parse_quota, parse_quota_metric

_START_TIME = re.compile(r"^process_start_time_seconds (\S{1,32})$", re.MULTILINE)
_SNAPSHOT_CALLS = re.compile(r'^grpc_server_(started|handled)_total\{.*method="Snapshot".*\} (\d{1,9})$', re.MULTILINE)
_SNAPSHOT_SENDS = re.compile(r"^etcd_network_snapshot_send_inflights_total\{.*\} [1-9]", re.MULTILINE)
_POLL_SECONDS = 0.25
_NO_BACKEND = (502, 503, 504)
"""The HTTP statuses of a reverse proxy whose server does not run."""
_COMMIT = 1.5
"""Seconds to wait for a request to be committed. If the leader dies after receiving it, the request is lost."""


class MemberEndpoint(NamedTuple):
    """The host and port at which an etcd node is queried.

    ``hint``: a second port to try if ``port`` refuses the connection.
    ``names``: further host names to accept in the node's certificate, besides ``host``.
    """

    host: str
    port: int
    is_https: bool
    hint: int | None
    names: tuple[str, ...] = ()


class EtcdMembers:
    """The connections to the members of an etcd cluster.

    ``seconds``: the timeout of one request.
    ``desired_count``: the number of nodes that the source lists.
    """

    def __init__(self, topology: Topology) -> None:
        config = topology.driver_config
        self.seconds: float = config["timeout"]
        self.desired_count = 0
        self._config = config
        # A YAML block and ansible-vault both end a value with a newline.
        password = config["password"] and config["password"].rstrip("\r\n")
        self._access = self._https = AccessSettings(load_tls(config), config["username"], password)
        self._gateways: dict[tuple[MemberEndpoint, int], Gateway] = {}
        self._hinted_ports: dict[MemberEndpoint, int] = {}

    def node_connection_id(self, node: Node) -> MemberEndpoint:
        port = node_client_port(node, self._config)
        has_hint = node.port_is_hint and node.port != port and not self._config["client_port"]
        is_https = node.scheme == HTTPS or bool(self._access.tls)
        name = node_host_name(node) if is_https else None
        return MemberEndpoint(node_host(node), port, is_https, node.port if has_hint else None, (name,) if name else ())

    def gateway_for_node(self, node: Node) -> Gateway:
        """Return the gateway client for a node. It uses the port on which the node last responded, if there is one."""
        place = self.node_connection_id(node)
        return self._get_or_create_gateway(place, self._hinted_ports.get(place, place.port))

    def endpoints_from_member_list(self, member: Member, desired: Sequence[Node]) -> list[Node]:
        """Return the endpoints at which to query a member, on the hosts of both its peer URL and its client URLs.

        Both are needed, because a client URL may point to a proxy and the peer host may not serve clients.
        """
        if not member.clients or not member.hosts:
            return []
        usual = () if all(node.known_port for node in desired) else (CLIENT_PORT,)
        ports = (
            [self._config["client_port"]] if self._config["client_port"] else {*ports_in_urls(member.clients), *usual}
        )
        scheme = HTTPS if any(node.scheme == HTTPS for node in desired) else None
        first = member.hosts[0]
        # A client URL on localhost would lead to this host, not to the member's.
        hosts = [
            first,
            *(one for one in hosts_in_urls(member.clients) if is_loopback_host(first) or not is_loopback_host(one)),
        ]
        return [Node(member.name, host, port=port, scheme=scheme) for host in hosts for port in sorted(ports)]

    async def read_member_status(self, node: Node) -> MemberStatus:
        """Read a node's status. If the default port refuses the connection, try the port from discovery.

        :raises UnreachableError: the node returned no status.
        """
        place = self.node_connection_id(node)
        self._hinted_ports.pop(place, None)
        try:
            return await self._read_status_with_retry(self._get_or_create_gateway(place, place.port))
        except PortRefusedError:
            if not place.hint:
                raise
            gateway = self._get_or_create_gateway(place, place.hint)
            with contextlib.suppress(UnreachableError):
                # The port may belong to another program, which must not get the password.
                if not self._access.username or await gateway.read_metrics(self.seconds):
                    status = await self._read_status_with_retry(gateway)
                    self._hinted_ports[place] = place.hint
                    return status
            raise

    async def read_connected_peer_ids(self, gateway: Gateway) -> frozenset[str] | None:
        """Return the ids of a member's connected peers, or None if its metrics cannot be read."""
        metrics = await self._try_read_metrics(gateway)
        return parse_connected_peers(metrics) if metrics else None

    async def read_revision(self, node: Node) -> int | None:
        """Return a member's revision linearizably, or None. Unlike a range request, this needs no access to a key."""
        gateway = self.gateway_for_node(node)
        with contextlib.suppress(UnreachableError, EtcdRefusedError, ValueError, KeyError):
            if await self._read_alarms(gateway) is not None:
                return (await gateway.read_status(self.seconds)).revision
        return None

    async def transfer_leadership(self, leader: Node, successor_id: str) -> None:
        """Make another voter the leader. etcd replies once that voter leads."""
        target = id_to_decimal(successor_id)
        await self.gateway_for_node(leader).call("maintenance/transfer-leadership", self.seconds, targetID=target)

    async def read_start_time(self, node: Node) -> str | None:
        """Return when a member's process started, or None if its metrics cannot be read."""
        return _parse_start_time(await self._try_read_metrics(self.gateway_for_node(node))) or None

    async def is_sending_snapshot(self, node: Node) -> bool:
        """Return True if a member's metrics show that it streams a snapshot to a client or to another member."""
        metrics = await self._try_read_metrics(self.gateway_for_node(node)) or ""
        calls = sum(int(count) * (1 if step == "started" else -1) for step, count in _SNAPSHOT_CALLS.findall(metrics))
        return calls > 0 or bool(_SNAPSHOT_SENDS.search(metrics))

    async def detect_separate_grpc_port(self, node: Node, member: Member) -> GrpcAndHttpPorts | None:
        """Return a member's gRPC port and HTTP port, if its advertised client port serves only gRPC."""
        gateway, is_https = self.gateway_for_node(node), self.node_connection_id(node).is_https
        advertised = ports_in_urls(url for url in member.clients if url.startswith("https:") == is_https)
        if advertised and gateway.port not in advertised:
            with (
                contextlib.closing(gateway.copy_with_new_connection(min(advertised))) as probe,
                contextlib.suppress(UnreachableError),
            ):
                try:
                    await probe.read_metrics(self.seconds)
                except ClosedWithoutReplyError:
                    return GrpcAndHttpPorts(gateway.port, probe.port)
        return None

    async def is_client_port_taken(self, node: Node) -> bool:
        """Return True if a server answers on a node's client port. The requests carry no password.

        A port that is forwarded to a stopped etcd, as by Docker or a sidecar, accepts connections and is not taken.
        """
        place = self.node_connection_id(node)
        for tls in (self._https.tls, None) if place.is_https else (None,):
            with contextlib.closing(Connection(place.host, place.port, tls, place.names)) as probe:
                try:
                    status, _body = await probe.request("/version", None, {}, self.seconds)
                except UnreachableError as error:
                    if isinstance(error, ClosedWithoutReplyError):  # a proxy may end TLS for a stopped etcd
                        return error.finding.code == Code.TLS_FAILED
                    if error.finding.code == Code.WRONG_PROTOCOL:
                        return True
                else:
                    return status not in _NO_BACKEND
        return False

    def close(self) -> None:
        for gateway in self._gateways.values():
            gateway.close()
        self._gateways.clear()

    def _get_or_create_gateway(self, place: MemberEndpoint, port: int) -> Gateway:
        """Return the gateway client for one port of an endpoint, and create it on first use.

        Each endpoint has its own clients, because endpoints are read concurrently.
        """
        if (place, port) not in self._gateways:
            if place.is_https and not self._https.tls:
                self._https = replace(self._access, tls=load_tls({"tls": {}}))
            access = self._https if place.is_https else self._access
            self._gateways[place, port] = Gateway(place.host, port, access, place.names)
        return self._gateways[place, port]

    async def _read_status_with_retry(self, gateway: Gateway) -> MemberStatus:
        """Read a member's status, and retry while the member is unavailable, as it is during an election."""
        deadline = asyncio.get_running_loop().time() + self.seconds
        while True:
            try:
                return await self._read_status(gateway)
            except EtcdRefusedError as refused:
                if refused.code != UNAVAILABLE or asyncio.get_running_loop().time() > deadline:
                    code = Code.LOGIN_FAILED if isinstance(refused, LoginRefusedError) else Code.REQUEST_REFUSED
                    raise NoReplyError(
                        evidence=f"etcd at {gateway} refused the request: {refused}", code=code
                    ) from None
            await asyncio.sleep(_POLL_SECONDS)

    async def _read_status(self, gateway: Gateway) -> MemberStatus:
        alarms: frozenset[Alarm] | None = None
        members: tuple[Member, ...] = ()
        try:
            status = await gateway.read_status(self.seconds)
            if not status.learner:
                # The alarms come first, so that the list has every change that was committed before them.
                alarms = await self._read_alarms(gateway) if status.leader else None
                members = parse_member_list(await gateway.call("cluster/member/list", self.seconds))
        except (ValueError, KeyError) as error:
            raise NoReplyError(evidence=f"the reply from {gateway} is not a valid etcd reply: {error}") from None
        if alarms is not None:
            # Older releases need a token only for changes. Check mode has to report a wrong password too.
            await gateway.log_in(self.seconds)
        settings = await self._read_settings(gateway, status)
        reports_peers = _should_read_peer_metrics(status, members)
        # Metrics are expensive, so they are read for the quota alone only while a member may be joining.
        is_steady = len(members) >= self.desired_count and all(one.voter for one in members) and not status.learner
        # With more nodes than members, two nodes may report one id. Their start times show if they are one server.
        needs_metrics = reports_peers or 0 < len(members) < self.desired_count or not (settings.quota or is_steady)
        metrics = await self._try_read_metrics(gateway) if needs_metrics else None
        return MemberStatus(
            status.member,
            members,
            proven=alarms is not None,
            cluster=status.cluster,
            leader=status.leader,
            connected=parse_connected_peers(metrics) if metrics and reports_peers else None,
            details=status.details,
            peer_ip=gateway.peer_ip,
            run_id=_parse_start_time(metrics) if _are_metrics_of(status.member, metrics) else "",
            applied_index=status.applied_index,
            revision=status.revision,
            alarms=alarms or frozenset(),
            settings=settings._replace(quota=settings.quota or parse_quota_metric(metrics or "")),
        )

    async def _read_settings(self, gateway: Gateway, status: Status) -> MemberSettings:
        """Return the settings in a member's status and on its command line."""
        try:
            line = parse_command_line(await gateway.read_variables(self.seconds), status.member)
        except UnreachableError:
            line = None
        quota = status.settings.quota or parse_quota(line and line.flags.get(QUOTA))
        return status.settings._replace(quota=quota, command_line=line)

    async def _try_read_metrics(self, gateway: Gateway) -> str | None:
        try:
            return await gateway.read_metrics(self.seconds)
        except UnreachableError:
            return None

    async def _read_alarms(self, gateway: Gateway) -> frozenset[Alarm] | None:
        """Read etcd's alarms, which also proves that the member has a quorum and a current member list.

        The request changes nothing, but it goes through the Raft log and so succeeds only with a quorum.

        :returns: the alarms, or None if the request was not committed.
        """
        try:
            return parse_alarms(await gateway.call("maintenance/alarm", min(self.seconds, _COMMIT), action="GET"))
        except UnreachableError, EtcdRefusedError:
            return None


def _are_metrics_of(member_id: str, metrics: str | None) -> bool:
    """Return True if the metrics are this member's. A proxy may send each request to another member."""
    return f'\netcd_server_id{{server_id="{member_id}"}}' in (metrics or "")


def _parse_start_time(metrics: str | None) -> str:
    found = _START_TIME.search(metrics or "")
    return found[1] if found else ""


def _should_read_peer_metrics(status: Status, members: Sequence[Member]) -> bool:
    """Return True if this member's metrics should be read to find out which peers are unreachable.

    Metrics are expensive, so only the first two voters are read. If one of the two is cut off, the other reports that.
    """
    return len(members) > 1 and status.member in [member.id for member in members if member.voter][:2]
