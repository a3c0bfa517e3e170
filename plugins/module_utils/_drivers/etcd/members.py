# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries the members of etcd, each at its own address."""

from __future__ import annotations

import asyncio
from typing import Collection, Mapping, Optional, Sequence

from ..._io.net import addresses_of
from ..._model.errors import UnreachableError
from ..._model.member_table import DEAD, UNSTARTED, MemberTable
from ..._model.nodes import TERMINATING, Node
from ..._model.observation import Observation, Unreachable, View
from ..._model.options import Topology
from ..common.tls_config import tls_of
from .gateway import UNAVAILABLE, Access, Gateway, NoAnswer, NotConnected, Refused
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
_HAS_PORT = "{} has a port: let the source give the host alone, and the port be that of driver_config.client_port"
_SAME = "it is {}, by its id or its address: let the source list each server once, with strategy dns by config.types"


class EtcdMembers:
    """The members of an etcd cluster. ``seconds``: the timeout of one request."""

    def __init__(self, topology: Topology) -> None:
        config = topology.driver_config
        self.seconds: float = config["timeout"]
        self._port: int = config["client_port"]
        self._peer_port: int = config["peer_port"]
        # A YAML block and ansible-vault end a value with a line end.
        password = config["password"] and config["password"].rstrip("\r\n")
        self._access = Access(tls_of(config), config["username"], password)
        self._gateways: dict[tuple[str, int], Gateway] = {}
        self._gateway_by_name: dict[str, Gateway] = {}
        self._lost = frozenset(number.strip().lower() for number in config["lost"] or ())
        self.members: Sequence[Listed] = ()

    def peer_url(self, node: Node) -> str:
        return peer_url_of(self.members, host_of(node), self._peer_port)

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
        return Gateway(known.host, known.port, self._access)

    async def observe(self, desired: Sequence[Node]) -> Observation:
        """Query the desired nodes, then the other members, then the running members about the unresponsive ones."""
        with_port = {
            node.name: Unreachable(_HAS_PORT.format(node.address or node.name), hopeless=True)
            for node in desired
            if _has_port(node)
        }
        gateways = {
            node.name: self._gateway(host_of(node), self._port) for node in desired if node.name not in with_port
        }
        reports, unreachable = await self._query_all(gateways)
        unreachable.update(with_port)
        main = main_list(list(reports.values()))
        if not main:
            return Observation({}, {**unreachable, **dict.fromkeys(reports, Unreachable(_no_list(reports)))})
        strangers = {name: one for name, one in reports.items() if is_foreign(one, main)}
        reports = {name: one for name, one in reports.items() if name not in strangers}
        answered = {one.status.member for one in reports.values()}
        others = await self._others([member for member in main.members if member.id not in answered], main)
        gateways.update((str(number), gateway) for number, (gateway, _report) in others.items())
        silent = {node.name: host_of(node) for node in desired if node.name not in reports}
        snapshot = ClusterSnapshot(
            reports,
            {number: one for number, (_gateway, one) in others.items()},
            strangers,
            *await self._resolve_unresponsive(silent, main),
            connected=await self._connections(reports, gateways, others.keys(), main),
            lost=self._lost,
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
        return Observation(views, {**unreachable, **strange, **twice, **with_port}, table)

    def close(self) -> None:
        for gateway in self._gateways.values():
            gateway.close()
        self._gateways.clear()

    def _gateway(self, host: str, port: int) -> Gateway:
        return self._gateways.setdefault((host, port), Gateway(host, port, self._access))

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

    async def _others(self, members: Sequence[Listed], main: MemberStatus) -> dict[int, tuple[Gateway, MemberStatus]]:
        """Query members at their own addresses, and return those that respond with the expected id."""
        asked = {str(member.id): gateway for member in members if (gateway := self._own_gateway(member))}
        reports, _unreachable = await self._query_all(asked)
        return {
            int(key): (asked[key], one)
            for key, one in reports.items()
            if one.status.member == int(key) and not is_foreign(one, main)
        }

    def _own_gateway(self, member: Listed) -> Optional[Gateway]:
        host = next(iter(member.hosts), None) if member.clients else None
        return self._gateway(host, self._port) if host else None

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


def host_of(node: Node) -> str:
    """Return the node's address, or the part of its name after the last ``@``, without a port."""
    place = node.address or node.name.rpartition("@")[2]
    return place.rpartition(":")[0] if _has_port(node) else place


def _has_port(node: Node) -> bool:
    host, _colon, port = (node.address or node.name).rpartition(":")
    return port.isdigit() and host != "" and ":" not in host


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
