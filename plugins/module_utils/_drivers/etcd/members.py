# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The members of etcd, each asked by its own address."""

from __future__ import annotations

import asyncio
from typing import Collection, Mapping, Optional, Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.tls import tls_of
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.answers import (
    Alarm,
    Listed,
    alarms_in,
    connected_in,
    list_in,
    status_in,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.gateway import (
    UNAVAILABLE,
    Access,
    Gateway,
    NoAnswer,
    NotConnected,
    Refused,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.table import (
    Said,
    World,
    is_stranger,
    main_list,
    names_of,
    other_names,
    peer_url_of,
    table_of,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._io.net import addresses_of
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import DEAD, UNSTARTED, MemberTable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import TERMINATING, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology

_POLL = 0.25
_COMMIT = 1.5
"""Seconds for a request to pass through the log. One that was on its way to a leader that died never does."""
_HAS_PORT = "{} has a port: let the source give the host alone, and the port be that of driver_config.client_port"
_SAME = "it is {}, by its id or its address: let the source list each server once, with strategy dns by config.types"


class EtcdMembers:
    """``seconds``: the time-out of one request."""

    def __init__(self, topology: Topology) -> None:
        config = topology.driver_config
        self.seconds: float = config["timeout"]
        self._port: int = config["client_port"]
        self._peer_port: int = config["peer_port"]
        # A YAML block and ansible-vault end a value with a line end.
        password = config["password"] and config["password"].rstrip("\r\n")
        self._access = Access(tls_of(config), config["username"], password)
        self._gateways: dict[tuple[str, int], Gateway] = {}
        self._places: dict[str, Gateway] = {}
        self._lost = frozenset(number.strip().lower() for number in config["lost"] or ())
        self.members: Sequence[Listed] = ()

    def peer_url(self, node: Node) -> str:
        return peer_url_of(self.members, host_of(node), self._peer_port)

    def gateway(self, name: str) -> Gateway:
        """That of a member that has answered.

        :raises NotConnected: it has not, the last time.
        """
        if name not in self._places:
            raise NotConnected(f"{name} gives no answer any more")
        return self._places[name]

    def another_gateway(self, name: str) -> Gateway:
        """One more to the same member, for a long answer."""
        known = self.gateway(name)
        return Gateway(known.host, known.port, self._access)

    async def observe(self, desired: Sequence[Node]) -> Observation:
        """Ask all desired nodes at once, then the other members, and those that run about those that are silent."""
        with_port = {
            node.name: Unreachable(_HAS_PORT.format(node.address or node.name), hopeless=True)
            for node in desired
            if _has_port(node)
        }
        places = {node.name: self._gateway(host_of(node), self._port) for node in desired if node.name not in with_port}
        said, unreachable = await self._ask(places)
        unreachable.update(with_port)
        main = main_list(list(said.values()))
        if not main:
            return Observation({}, {**unreachable, **dict.fromkeys(said, Unreachable(_no_list(said)))})
        strangers = {name: one for name, one in said.items() if is_stranger(one, main)}
        said = {name: one for name, one in said.items() if name not in strangers}
        answered = {one.status.member for one in said.values()}
        others = await self._others([member for member in main.members if member.id not in answered], main)
        places.update((str(number), gateway) for number, (gateway, _said) in others.items())
        silent = {node.name: host_of(node) for node in desired if node.name not in said}
        world = World(
            said,
            {number: one for number, (_gateway, one) in others.items()},
            strangers,
            *await self._places_of(silent, main),
            connected=await self._connections(said, places, others.keys(), main),
            lost=self._lost,
        )
        table = table_of(world, main, {node.name for node in desired if node.state != TERMINATING})
        names = names_of(world, main.members)
        self.members = main.members
        self._places = {**places, **{names[number]: gateway for number, (gateway, _said) in others.items()}}
        voters = {names[one.status.member]: one for one in (*said.values(), *world.others.values()) if one.members}
        views = {name: _view(name, one, names, table) for name, one in voters.items()}
        strange = {name: Unreachable(why) for name, why in table.strangers.items()}
        twice = {
            name: Unreachable(_SAME.format(other), answers_as=other)
            for name, other in other_names(world, main.members, names).items()
        }
        return Observation(views, {**unreachable, **strange, **twice, **with_port}, table)

    def close(self) -> None:
        for gateway in self._gateways.values():
            gateway.close()
        self._gateways.clear()

    def _gateway(self, host: str, port: int) -> Gateway:
        return self._gateways.setdefault((host, port), Gateway(host, port, self._access))

    async def _ask(self, places: Mapping[str, Gateway]) -> tuple[dict[str, Said], dict[str, Unreachable]]:
        asked = set(places.values())
        answers = dict(zip(asked, await asyncio.gather(*map(self._said, asked), return_exceptions=True)))
        said, unreachable = {}, {}
        for name, gateway in places.items():
            answer = answers[gateway]
            if isinstance(answer, UnreachableError):
                unreachable[name] = Unreachable(answer.reason, answer.silent, phase=answer.phase)
            elif isinstance(answer, BaseException):
                raise answer
            else:
                said[name] = answer
        return said, unreachable

    async def _said(self, gateway: Gateway) -> Said:
        """What a member says. While a leader is elected, members refuse what they answer a moment later."""
        deadline = asyncio.get_running_loop().time() + self.seconds
        while True:
            try:
                return await self._says(gateway)
            except Refused as refused:
                if refused.code != UNAVAILABLE or asyncio.get_running_loop().time() > deadline:
                    raise NoAnswer(f"etcd on {gateway} refuses to say who is in the cluster: {refused}") from None
            await asyncio.sleep(_POLL)

    async def _says(self, gateway: Gateway) -> Said:
        try:
            status = status_in(await gateway.call("maintenance/status", self.seconds))
            if status.learner:
                return Said(status, (), False)
            # What has passed through the log before is on its list.
            alarms = await self._alarms(gateway) if status.leader is not None else None
            members = list_in(await gateway.call("cluster/member/list", self.seconds))
        except (ValueError, KeyError) as error:
            raise NoAnswer(f"what answers on {gateway} is not etcd: {error}") from None
        return Said(status, members, alarms is not None, alarms or frozenset())

    async def _alarms(self, gateway: Gateway) -> Optional[frozenset[Alarm]]:
        """The list of a member is its own, and may be old. A request that needs most voters proves that it is not; this
        one changes nothing and needs no rights (3.4.23).

        :returns: None if it does not pass through the log.
        """
        try:
            return alarms_in(await gateway.call("maintenance/alarm", min(self.seconds, _COMMIT), action="GET"))
        except (UnreachableError, Refused):
            return None

    async def _others(self, members: Sequence[Listed], main: Said) -> dict[int, tuple[Gateway, Said]]:
        """Those of the members that answer at an address of their own."""
        asked = {str(member.id): gateway for member in members if (gateway := self._own_gateway(member))}
        said, _unreachable = await self._ask(asked)
        return {
            int(key): (asked[key], one)
            for key, one in said.items()
            if one.status.member == int(key) and not is_stranger(one, main)
        }

    def _own_gateway(self, member: Listed) -> Optional[Gateway]:
        host = next(iter(member.hosts), None) if member.clients else None
        return self._gateway(host, self._port) if host else None

    async def _places_of(
        self, silent: Mapping[str, str], main: Said
    ) -> tuple[dict[str, frozenset[str]], dict[str, frozenset[str]]]:
        """
        :param silent: nodes -> the host of each.
        :returns: the ``silent`` and the ``addresses`` of :class:`World`; none if there is nobody to find.
        """
        if not silent:
            return {}, {}
        hosts = list({*silent.values(), *(host for member in main.members for host in member.hosts)})
        found = dict(zip(hosts, await self._resolved(hosts)))
        return {name: found[host] | {host} for name, host in silent.items()}, found

    async def _connections(
        self, said: Mapping[str, Said], places: Mapping[str, Gateway], others: Collection[int], main: Said
    ) -> dict[int, frozenset[int]]:
        """To whom each member is connected, if there is a silent one. Who is connected to nobody knows nothing of
        others."""
        asked = {one.status.member: places[name] for name, one in said.items()}
        asked.update((number, places[str(number)]) for number in others)
        if asked.keys() >= {member.id for member in main.members}:
            return {}
        texts = await asyncio.gather(*(one.metrics(self.seconds) for one in asked.values()), return_exceptions=True)
        known = {number: connected_in(text) for number, text in zip(asked, texts) if isinstance(text, str)}
        return {number: connected for number, connected in known.items() if connected}

    async def _resolved(self, hosts: Sequence[str]) -> list[frozenset[str]]:
        """The addresses of each host, none where its name has none."""

        async def one(host: str) -> frozenset[str]:
            deadline = asyncio.get_running_loop().time() + self.seconds
            try:
                return frozenset(address.ip for address in await addresses_of(host, deadline, UnreachableError))
            except UnreachableError:
                return frozenset()

        return list(await asyncio.gather(*map(one, hosts)))


def host_of(node: Node) -> str:
    """Where the node is reached: its address, or what its name has after the last ``@``, without a port."""
    place = node.address or node.name.rpartition("@")[2]
    return place.rpartition(":")[0] if _has_port(node) else place


def _has_port(node: Node) -> bool:
    host, _colon, port = (node.address or node.name).rpartition(":")
    return port.isdigit() and host != "" and ":" not in host


def _view(name: str, said: Said, names: Mapping[int, str], table: MemberTable) -> View:
    """What a voter lists. Who has no vote is in no island yet."""
    listed = {names.get(member.id, member.hex) for member in said.members}
    down = {entry.name for entry in table.entries if entry.state in (DEAD, UNSTARTED) or not entry.voter}
    return View(name, frozenset(listed) - {name}, down=frozenset(listed & down) - {name})


def _no_list(said: Mapping[str, Said]) -> str:
    clusters = {one.status.cluster for one in said.values()}
    if len(clusters) > 1:
        return "these nodes are in different clusters of the same size, so none of them is the one to join"
    return "it answers as a member that has no vote yet, and no voter answers"
