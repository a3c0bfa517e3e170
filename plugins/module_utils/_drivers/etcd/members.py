# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reaches and reads single members of etcd."""

from __future__ import annotations

import asyncio
import contextlib
import errno
import os
from dataclasses import replace
from typing import NamedTuple, Optional, Sequence

from ..._model.addresses import same_text
from ..._model.endpoints import HTTPS
from ..._model.errors import UnreachableError
from ..._model.nodes import Node
from ..._model.options import Topology
from ..common.member_lists import Member, NodePorts, host_of, places_in, ports_in
from ..common.tls_config import tls_of
from .gateway import UNAVAILABLE, Access, Gateway, NoAnswer, NotConnected, Refused
from .ports import CLIENT_PORT, client_port_of, ports_of
from .replies import Alarm, alarms_in, connected_in, list_in, status_in
from .table_builder import MemberStatus, peer_url_of

_POLL = 0.25
_COMMIT = 1.5
"""Seconds for a request to pass through the log. One that was on its way to a leader that died never does."""
_NO_PEER_PORT = "{}: list the node as a dictionary with name and peer_port, and do not set driver_config.peer_port"


class Place(NamedTuple):
    """Where a node is queried. ``hint``: the port to try if ``port`` refuses the connection."""

    host: str
    port: int
    is_https: bool
    hint: Optional[int]


class EtcdMembers:
    """The connections to the members of an etcd cluster. ``seconds``: the timeout of one request."""

    def __init__(self, topology: Topology) -> None:
        config = topology.driver_config
        self.seconds: float = config["timeout"]
        self._config = config
        # A YAML block and ansible-vault end a value with a line end.
        password = config["password"] and config["password"].rstrip("\r\n")
        self._access = self._https = Access(tls_of(config), config["username"], password)
        self._gateways: dict[tuple[Place, int], Gateway] = {}
        self._hinted_ports: dict[Place, int] = {}

    def place_of(self, node: Node) -> Place:
        port = client_port_of(node, self._config)
        has_hint = node.port_is_hint and node.port != port and not self._config["client_port"]
        return Place(
            host_of(node), port, node.scheme == HTTPS or bool(self._access.tls), node.port if has_hint else None
        )

    def gateway(self, node: Node) -> Gateway:
        """Return the gateway at which a node responded last, or else the one that is tried first."""
        place = self.place_of(node)
        return self._gateway(place, self._hinted_ports.get(place, place.port))

    def another_gateway(self, node: Node) -> Gateway:
        """Return a separate gateway to a member, for a long reply."""
        known = self.gateway(node)
        return Gateway(known.host, known.port, known.access)

    def ports(self, node: Node, members: Sequence[Member]) -> NodePorts:
        return ports_of(node, self.gateway(node).port, self._config, members)

    def peer_url(self, node: Node, members: Sequence[Member]) -> str:
        """Return the peer URL of a new member.

        :raises ValueError: its peer port is unknown, or is in use on its host.
        """
        host, ports = host_of(node), self.ports(node, members)
        if not ports.peer:
            raise ValueError(_NO_PEER_PORT.format("its peer port cannot be derived from the ports of the members"))
        in_use = places_in(url for member in members for url in (*member.peers, *member.clients))
        if ports.client and (same_text(host), ports.peer) in in_use:
            problem = f"its peer port would be {ports.peer}, which a member on its host uses"
            raise ValueError(_NO_PEER_PORT.format(problem))
        return peer_url_of(members, host, ports.peer)

    def own_nodes(self, member: Member, desired: Sequence[Node]) -> list[Node]:
        """Return where a member may respond. Its client URL may point to a proxy."""
        if not member.clients or not member.hosts:
            return []
        usual = () if all(node.known_port for node in desired) else (CLIENT_PORT,)
        ports = [self._config["client_port"]] if self._config["client_port"] else {*ports_in(member.clients), *usual}
        scheme = HTTPS if any(node.scheme == HTTPS for node in desired) else None
        return [Node(member.name, member.hosts[0], port=port, scheme=scheme) for port in sorted(ports)]

    async def read(self, node: Node) -> MemberStatus:
        """Read a node's status. If it refuses the default port, try the port that its source reports.

        :raises UnreachableError: it gave no status.
        """
        place = self.place_of(node)
        self._hinted_ports.pop(place, None)
        try:
            return await self._status_with_retry(self._gateway(place, place.port))
        except NotConnected as error:
            if not place.hint or not error.reason.endswith(os.strerror(errno.ECONNREFUSED)):
                raise
            gateway = self._gateway(place, place.hint)
            with contextlib.suppress(UnreachableError):
                # The port may belong to another program, which must not get the password.
                if not self._access.username or "\netcd_server_" in await gateway.metrics(self.seconds):
                    status = await self._status_with_retry(gateway)
                    self._hinted_ports[place] = place.hint
                    return status
            raise

    async def connections(self, node: Node) -> Optional[frozenset[str]]:
        """Return the ids of a member's connected peers, or None if its metrics cannot be read."""
        try:
            return connected_in(await self.gateway(node).metrics(self.seconds))
        except UnreachableError:
            return None

    def close(self) -> None:
        for gateway in self._gateways.values():
            gateway.close()
        self._gateways.clear()

    def _gateway(self, place: Place, port: int) -> Gateway:
        """Each place has its own gateways, because places are read concurrently."""
        if place.is_https and not self._https.tls:
            self._https = replace(self._access, tls=tls_of({"tls": {}}))
        access = self._https if place.is_https else self._access
        return self._gateways.setdefault((place, port), Gateway(place.host, port, access))

    async def _status_with_retry(self, gateway: Gateway) -> MemberStatus:
        """Read a member's status, retrying while it is unavailable, as it is during an election."""
        deadline = asyncio.get_running_loop().time() + self.seconds
        while True:
            try:
                return await self._read_status(gateway)
            except Refused as refused:
                if refused.code != UNAVAILABLE or asyncio.get_running_loop().time() > deadline:
                    raise NoAnswer(f"etcd on {gateway} refuses to say who is in the cluster: {refused}") from None
            await asyncio.sleep(_POLL)

    async def _read_status(self, gateway: Gateway) -> MemberStatus:
        alarms: Optional[frozenset[Alarm]] = None
        members: tuple[Member, ...] = ()
        try:
            status = status_in(await gateway.call("maintenance/status", self.seconds))
            if not status.learner:
                # What has passed through the log before is on its list.
                alarms = await self._alarms(gateway) if status.leader else None
                members = list_in(await gateway.call("cluster/member/list", self.seconds))
        except (ValueError, KeyError) as error:
            raise NoAnswer(f"what answers on {gateway} is not etcd: {error}") from None
        return MemberStatus(
            status.member,
            members,
            proven=alarms is not None,
            cluster=status.cluster,
            leader=status.leader,
            details=status.details,
            alarms=alarms or frozenset(),
        )

    async def _alarms(self, gateway: Gateway) -> Optional[frozenset[Alarm]]:
        """Read the alarms, to prove that the member's own list is not stale.

        This request needs a quorum, changes nothing and needs no permissions (3.4.23).

        :returns: None if the request does not pass through the log.
        """
        try:
            return alarms_in(await gateway.call("maintenance/alarm", min(self.seconds, _COMMIT), action="GET"))
        except (UnreachableError, Refused):
            return None
