# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries the members of etcd, each at its own address."""

from __future__ import annotations

import asyncio
import errno
import os
from dataclasses import replace
from typing import Collection, Mapping, Optional, Sequence

from ..._io.net import addresses_of
from ..._model.addresses import same_text
from ..._model.endpoints import HTTPS
from ..._model.errors import UnreachableError
from ..._model.member_table import DEAD, UNSTARTED, MemberTable
from ..._model.nodes import TERMINATING, Node
from ..._model.observation import Observation, Unreachable, View
from ..._model.options import Topology
from ..common.tls_config import tls_of
from .gateway import UNAVAILABLE, Access, Gateway, NoAnswer, NotConnected, Refused
from .ports import CLIENT_PORT, NodePorts, client_port_of, host_of, places_in, ports_in, ports_of
from .replies import Alarm, Listed, alarms_in, connected_in, list_in, status_in
from .table_builder import (
    ClusterSnapshot,
    MemberStatus,
    is_foreign,
    main_list,
    names_of,
    other_names,
    peer_url_of,
    table_of,
)

_POLL = 0.25
_COMMIT = 1.5
"""Seconds for a request to pass through the log. One that was on its way to a leader that died never does."""
_NO_PEER_PORT = "{}: list the node as a dictionary with name and peer_port, and do not set driver_config.peer_port"
_SAME = "it is {}, by its id or its address: let the source list each server once, with strategy dns by config.types"


class EtcdMembers:
    """The members of an etcd cluster. ``seconds``: the timeout of one request."""

    def __init__(self, topology: Topology) -> None:
        config = topology.driver_config
        self.seconds: float = config["timeout"]
        self._config = config
        self._ports: dict[str, NodePorts] = {}
        # A YAML block and ansible-vault end a value with a line end.
        password = config["password"] and config["password"].rstrip("\r\n")
        self._access = self._https = Access(tls_of(config), config["username"], password)
        self._gateways: dict[tuple[str, int, bool], Gateway] = {}
        self._gateway_by_name: dict[str, Gateway] = {}
        self._lost = frozenset(number.strip().lower() for number in config["lost"] or ())
        self.members: Sequence[Listed] = ()

    def ports(self, node: Node) -> NodePorts:
        """Return the ports of a node, as of the last observation."""
        return self._ports.get(node.name) or ports_of(node, client_port_of(node, self._config), self._config, ())

    def peer_url(self, node: Node) -> str:
        """Return the peer URL of a new member.

        :raises ValueError: its peer port is unknown, or is in use on its host.
        """
        host, port = host_of(node), self.ports(node).peer
        if not port:
            raise ValueError(_NO_PEER_PORT.format("its peer port cannot be derived from the ports of the members"))
        in_use = places_in(url for member in self.members for url in (*member.peers, *member.clients))
        if self.ports(node).client and (same_text(host), port) in in_use:
            raise ValueError(_NO_PEER_PORT.format(f"its peer port would be {port}, which a member on its host uses"))
        return peer_url_of(self.members, host, port)

    def gateway(self, name: str) -> Gateway:
        """Return the gateway of a member.

        :raises NotConnected: the member did not respond in the last observation.
        """
        if name not in self._gateway_by_name:
            raise NotConnected(f"{name} gives no answer any more")
        return self._gateway_by_name[name]

    def another_gateway(self, name: str) -> Gateway:
        """Return a separate gateway to a member, for a long reply."""
        known = self.gateway(name)
        return Gateway(known.host, known.port, known.access)

    async def observe(self, desired: Sequence[Node]) -> Observation:
        """Query the desired nodes, then the other members, then the running members about the unresponsive ones."""
        gateways = {node.name: self._gateway_of(node, client_port_of(node, self._config)) for node in desired}
        reports, unreachable = await self._query_all(gateways)
        for name, (gateway, report) in (await self._at_hinted_ports(desired, unreachable)).items():
            gateways[name], reports[name] = gateway, report
            del unreachable[name]
        main = main_list(list(reports.values()))
        if not main:
            return Observation({}, {**unreachable, **dict.fromkeys(reports, Unreachable(_no_list(reports)))})
        strangers = {name: one for name, one in reports.items() if is_foreign(one, main)}
        reports = {name: one for name, one in reports.items() if name not in strangers}
        answered = {one.status.member for one in reports.values()}
        others = await self._others([member for member in main.members if member.id not in answered], main, desired)
        gateways.update((str(number), gateway) for number, (gateway, _report) in others.items())
        silent = {node.name: host_of(node) for node in desired if node.name not in reports}
        self._ports = {
            node.name: ports_of(node, gateways[node.name].port, self._config, main.members) for node in desired
        }
        snapshot = ClusterSnapshot(
            reports,
            {number: one for number, (_gateway, one) in others.items()},
            strangers,
            *await self._resolve_unresponsive(silent, main),
            connected=await self._connections(reports, gateways, others.keys(), main),
            lost=self._lost,
            ports=self._ports,
        )
        table = table_of(snapshot, main, {node.name for node in desired if node.state != TERMINATING})
        names = names_of(snapshot, main.members)
        self.members = main.members
        self._gateway_by_name = {
            **gateways,
            **{names[number]: gateway for number, (gateway, _report) in others.items()},
        }
        voters = {
            names[one.status.member]: one for one in (*reports.values(), *snapshot.others.values()) if one.members
        }
        views = {name: _view(name, one, names, table) for name, one in voters.items()}
        strange = {name: Unreachable(why) for name, why in table.strangers.items()}
        twice = {
            name: Unreachable(_SAME.format(other), answers_as=other)
            for name, other in other_names(snapshot, main.members, names).items()
        }
        return Observation(views, {**unreachable, **strange, **twice}, table)

    def close(self) -> None:
        for gateway in self._gateways.values():
            gateway.close()
        self._gateways.clear()

    def _gateway_of(self, node: Node, port: int) -> Gateway:
        return self._gateway(host_of(node), port, node.scheme == HTTPS)

    def _gateway(self, host: str, port: int, is_https: bool) -> Gateway:
        if is_https and not self._https.tls:
            self._https = replace(self._access, tls=tls_of({"tls": {}}))
        access = self._https if is_https else self._access
        return self._gateways.setdefault((host, port, bool(access.tls)), Gateway(host, port, access))

    async def _at_hinted_ports(
        self, desired: Sequence[Node], unreachable: Mapping[str, Unreachable]
    ) -> dict[str, tuple[Gateway, MemberStatus]]:
        """Query the nodes that refuse connections on the default port at the port that their source reports."""
        asked = {
            node.name: self._gateway_of(node, node.port)
            for node in desired
            if node.port and node.port_is_hint and node.port != CLIENT_PORT and not self._config["client_port"]
            if node.name in unreachable and unreachable[node.name].reason.endswith(os.strerror(errno.ECONNREFUSED))
        }
        if self._access.username:
            # The port may belong to another program, which must not get the password.
            texts = await asyncio.gather(*(one.metrics(self.seconds) for one in asked.values()), return_exceptions=True)
            asked = {name: asked[name] for name, text in zip(asked, texts) if "\netcd_server_" in str(text)}
        reports, _unreachable = await self._query_all(asked)
        return {name: (asked[name], report) for name, report in reports.items()}

    async def _query_all(
        self, gateways: Mapping[str, Gateway]
    ) -> tuple[dict[str, MemberStatus], dict[str, Unreachable]]:
        asked = set(gateways.values())
        answers = dict(zip(asked, await asyncio.gather(*map(self._status_with_retry, asked), return_exceptions=True)))
        reports, unreachable = {}, {}
        for name, gateway in gateways.items():
            answer = answers[gateway]
            if isinstance(answer, UnreachableError):
                unreachable[name] = Unreachable(answer.reason, answer.silent, phase=answer.phase)
            elif isinstance(answer, BaseException):
                raise answer
            else:
                reports[name] = answer
        return reports, unreachable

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
        try:
            status = status_in(await gateway.call("maintenance/status", self.seconds))
            if status.learner:
                return MemberStatus(status, (), False)
            # What has passed through the log before is on its list.
            alarms = await self._alarms(gateway) if status.leader is not None else None
            members = list_in(await gateway.call("cluster/member/list", self.seconds))
        except (ValueError, KeyError) as error:
            raise NoAnswer(f"what answers on {gateway} is not etcd: {error}") from None
        return MemberStatus(status, members, alarms is not None, alarms or frozenset())

    async def _alarms(self, gateway: Gateway) -> Optional[frozenset[Alarm]]:
        """Read the alarms, to prove that the member's own list is not stale.

        This request needs a quorum, changes nothing and needs no permissions (3.4.23).

        :returns: None if the request does not pass through the log.
        """
        try:
            return alarms_in(await gateway.call("maintenance/alarm", min(self.seconds, _COMMIT), action="GET"))
        except (UnreachableError, Refused):
            return None

    async def _others(
        self, members: Sequence[Listed], main: MemberStatus, desired: Sequence[Node]
    ) -> dict[int, tuple[Gateway, MemberStatus]]:
        """Query members at their own addresses, and return those that respond with the expected id."""
        asked = {f"{member.id} {one}": one for member in members for one in self._own_gateways(member, desired)}
        reports, _unreachable = await self._query_all(asked)
        return {
            one.status.member: (asked[key], one)
            for key, one in reports.items()
            if key.startswith(f"{one.status.member} ") and not is_foreign(one, main)
        }

    def _own_gateways(self, member: Listed, desired: Sequence[Node]) -> list[Gateway]:
        """Return the gateways at which a started member may respond. Its client URL may be that of a proxy."""
        if not member.clients or not member.hosts:
            return []
        usual = () if all(node.known_port for node in desired) else (CLIENT_PORT,)
        ports = [self._config["client_port"]] if self._config["client_port"] else {*ports_in(member.clients), *usual}
        is_https = any(node.scheme == HTTPS for node in desired)
        return [self._gateway(member.hosts[0], port, is_https) for port in sorted(ports)]

    async def _resolve_unresponsive(
        self, silent: Mapping[str, str], main: MemberStatus
    ) -> tuple[dict[str, frozenset[str]], dict[str, frozenset[str]]]:
        """Resolve hosts, so that unresponsive nodes can be matched with members.

        :param silent: the host of each unresponsive node.
        :returns: ``silent`` and ``addresses`` of :class:`ClusterSnapshot`, both empty if all nodes responded.
        """
        if not silent:
            return {}, {}
        hosts = list({*silent.values(), *(host for member in main.members for host in member.hosts)})
        found = dict(zip(hosts, await self._resolved(hosts)))
        return {name: found[host] | {host} for name, host in silent.items()}, found

    async def _connections(
        self,
        reports: Mapping[str, MemberStatus],
        gateways: Mapping[str, Gateway],
        others: Collection[int],
        main: MemberStatus,
    ) -> dict[int, frozenset[int]]:
        """Read each member's peer connections if any member is unresponsive. An isolated member proves nothing."""
        asked = {one.status.member: gateways[name] for name, one in reports.items()}
        asked.update((number, gateways[str(number)]) for number in others)
        if asked.keys() >= {member.id for member in main.members}:
            return {}
        texts = await asyncio.gather(*(one.metrics(self.seconds) for one in asked.values()), return_exceptions=True)
        known = {number: connected_in(text) for number, text in zip(asked, texts) if isinstance(text, str)}
        return {number: connected for number, connected in known.items() if connected}

    async def _resolved(self, hosts: Sequence[str]) -> list[frozenset[str]]:
        """Return the addresses of each host, empty if its name does not resolve."""

        async def one(host: str) -> frozenset[str]:
            deadline = asyncio.get_running_loop().time() + self.seconds
            try:
                return frozenset(address.ip for address in await addresses_of(host, deadline, UnreachableError))
            except UnreachableError:
                return frozenset()

        return list(await asyncio.gather(*map(one, hosts)))


def _view(name: str, report: MemberStatus, names: Mapping[int, str], table: MemberTable) -> View:
    """Build the view of a voter. A learner counts as down, since it is in no island yet."""
    listed = {names.get(member.id, member.hex) for member in report.members}
    down = {entry.name for entry in table.entries if entry.state in (DEAD, UNSTARTED) or not entry.voter}
    return View(name, frozenset(listed) - {name}, down=frozenset(listed & down) - {name})


def _no_list(reports: Mapping[str, MemberStatus]) -> str:
    clusters = {one.status.cluster for one in reports.values()}
    if len(clusters) > 1:
        return "these nodes are in different clusters of the same size, so none of them is the one to join"
    return "it answers as a member that has no vote yet, and no voter answers"
