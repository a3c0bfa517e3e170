# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the peer lists of Erlang nodes and makes remote calls on them, over connections that stay open."""

import asyncio
from collections.abc import Callable, Mapping, Sequence, Set
from typing import Any, NamedTuple

from ..._erldist.calls import RemoteCall
from ..._erldist.connection import NodeConnection
from ..._erldist.errors import HANDSHAKE, BadRpc, ConnectionLost
from ..._erldist.terms import Atom
from ..._model.errors import UnreachableError
from ..._model.findings import Code
from ..._model.nodes import Node
from ..._model.observation import Observation, Unreachable, View
from ..base import NOT_QUERIED, max_undesired_members_to_query
from .opener import ConnectionOpener, connection_phases
from .query import PeerListQuery
lazy from ..._model.readiness import ServerProcess
lazy from ..common.polling import poll_until_stable

_SLOT_TIMEOUT = 0.25
"""Seconds after which a connection attempt stops counting towards ``parallel``, so dead hosts do not block others."""
_REMOVAL_TIMEOUT = 5.0
"""Seconds to wait for all members to stop listing a removed node."""
WATCH_SECONDS = 1.0
"""Seconds to keep checking that a removed node stays out. A node that reconnects itself takes under a second."""


class BeamMembers:
    """A client that queries and calls the Erlang nodes of one cluster. Shared by all Erlang-based drivers.

    :param config: the driver's options.
    :param query_for: takes the names of the desired nodes, and builds the query that reads a member's peers.
    """

    def __init__(
        self,
        config: Mapping[str, Any],
        opener: ConnectionOpener,
        query_for: Callable[[frozenset[str]], PeerListQuery],
    ) -> None:
        self.phases = connection_phases(config)
        self.timeout: float = config["timeout"]
        self.uses_tls = opener.uses_tls
        self.last_listed: Mapping[str, Node] = {}
        self.known_members: frozenset[str] = frozenset()
        self._parallel: int = config["parallel"]
        self._opener = opener
        self._query_for = query_for
        self._query = query_for(frozenset())
        self._desired: dict[str, Node] = {}
        self._common_port: int | None = None
        self._slots: asyncio.Semaphore | None = None
        self._connections: dict[str, NodeConnection] = {}
        self._unreachable: dict[str, Unreachable] = {}

    async def observe(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], retry_unreachable: bool
    ) -> Observation:
        """Read the desired nodes' peer lists concurrently, then query each other peer for which ``in_scope`` is true.

        :param retry_unreachable: also query nodes that were unreachable before.
        """
        names = self.set_desired_nodes(desired)
        if retry_unreachable:
            self._unreachable = {}
            self.clear_cache()
        views = await (self._read_first_views if retry_unreachable else self.read_views)(desired, names)
        observation = self._build_observation(views, names)
        undesired = sorted(filter(in_scope, observation.members - names))
        relevant = names.union(undesired)
        if undesired:
            limit = max_undesired_members_to_query(len(desired))
            self._unreachable.update((name, NOT_QUERIED) for name in undesired[limit:])
            views = await self._read_undesired_views(undesired[:limit], names)
            observation = self._build_observation({**observation.views, **views}, relevant)
        if retry_unreachable:
            self.close_connections_except(relevant)
        return observation

    async def _read_undesired_views(self, names: Sequence[str], desired: frozenset[str]) -> dict[str, View]:
        """Query unlisted members. One whose host name does not resolve here is tried where the source last had it."""
        views = await self.read_views([Node(name) for name in names], desired)
        unresolved = [
            self.last_listed[name]
            for name in self.last_listed.keys() & names
            if name in self._unreachable and self._unreachable[name].code == Code.NAME_NOT_RESOLVED
        ]
        for node in unresolved:
            del self._unreachable[node.name]
        return {**views, **await self.read_views(unresolved, desired)} if unresolved else views

    async def _read_first_views(self, desired: Sequence[Node], names: frozenset[str]) -> dict[str, View]:
        """Read the desired nodes at the start of a round."""
        return await self.read_views(desired, names)

    async def read_views(self, nodes: Sequence[Node], desired: frozenset[str]) -> dict[str, View]:
        """Query the nodes, and return the peer list of each node that responds."""
        to_query = [node for node in nodes if node.name not in self._unreachable]
        await self.prepare_peer_list_queries(to_query, desired)
        results = await asyncio.gather(*map(self._read_peer_list_or_mark_unreachable, to_query))
        return {view.observer: view for view in results if view}

    def set_desired_nodes(self, desired: Sequence[Node]) -> frozenset[str]:
        """Store the desired nodes, so that their addresses can later be found by name, and return their names."""
        self._desired = {node.name: node for node in desired}
        ports = {node.port for node in desired}
        self._common_port = ports.pop() if len(ports) == 1 else None
        return frozenset(self._desired)

    def clear_cache(self) -> None:
        """Discard the transport's cached data, such as Kubernetes credentials, which may have expired."""
        self._opener.transport.clear_cache()

    def close_connections_except(self, names: Set[str]) -> None:
        """Close the connections to all nodes that are not in ``names``."""
        for name in self._connections.keys() - names:
            self._connections.pop(name).close()

    async def prepare_peer_list_queries(self, nodes: Sequence[Node], desired: frozenset[str]) -> None:
        """Prepare to read the nodes' peer lists concurrently: build the query, and look up the nodes' ports in epmd."""
        if self._query.desired != desired:
            self._query = self._query_for(desired)
        await self._opener.look_up_ports([node for node in nodes if not self.is_responding(node.name)])
        self._slots = asyncio.Semaphore(self._parallel)

    async def read_peer_list_closing_on_error(self, node: Node) -> View:
        """Return one node's peer list. If the query fails, close the connection to the node.

        :raises UnreachableError: the node returned no peer list.
        """
        try:
            return await self._read_view(node, self._slots or asyncio.Semaphore(1))
        except UnreachableError:
            lost = self._connections.pop(node.name, None)
            if lost:
                lost.close()
            raise

    async def try_read_peer_list(self, node: Node) -> View:
        """Return one node's peer list, without recording the node as unreachable if the query fails.

        :raises UnreachableError: the node returned no peer list.
        """
        return await self._read_view(node, asyncio.Semaphore(1))

    async def call_member(self, name: str, call: RemoteCall, extra: float = 0.0) -> Any:
        """Make one remote call on a connected member.

        :param extra: seconds added to the driver's timeout, for a call that may take a long time.
        :raises UnreachableError: the member no longer responds.
        :raises BadRpc: the call failed on the member.
        """
        connection = self._connections.get(name)
        if not connection:
            raise ConnectionLost.at(name, "erlang.not_connected")
        (answer,) = await connection.call_all([call], self.timeout + extra)
        if isinstance(answer, BadRpc):
            raise answer
        return answer

    async def read_process(self, name: str) -> ServerProcess:
        """Return the number that a node draws at each start, and the name and version of its release."""
        try:
            creation = await self.call_member(name, RemoteCall("erlang", "system_info", [Atom("creation")]))
            if creation in range(4):  # a custom epmd module may repeat its number, so add the second of the start
                offset = await self.call_member(name, RemoteCall("erlang", "time_offset", [Atom("second")]))
                creation = f"{creation}.{offset}"
            script = await self.call_member(name, RemoteCall("init", "script_id", []))
            release = " ".join("".join(map(chr, part)) for part in script)
        except UnreachableError, BadRpc, TypeError, ValueError, OverflowError:
            return ServerProcess()
        return ServerProcess(str(creation), release)

    def is_responding(self, name: str) -> bool:
        connection = self._connections.get(name)
        return connection is not None and not connection.closed

    def mark_unreachable(self, name: str, error: UnreachableError) -> None:
        """Record that a node has stopped responding, so that it is not queried again in this round."""
        self._unreachable[name] = Unreachable.from_error(error)
        if name in self._connections:
            self._connections.pop(name).close()

    def why_unreachable(self, name: str) -> Unreachable | None:
        """Return why the last query of a node failed, or None if it succeeded or was never made."""
        return self._unreachable.get(name)

    async def close(self) -> None:
        for connection in self._connections.values():
            connection.close()
        self._connections.clear()
        await self._opener.transport.close()

    def _build_observation(self, views: Mapping[str, View], relevant: Set[str]) -> Observation:
        return Observation(
            views,
            {name: why for name, why in self._unreachable.items() if name in relevant},
            incarnations={name: str(one.creation) for name, one in self._connections.items() if name in views},
        )

    async def _read_peer_list_or_mark_unreachable(self, node: Node) -> View | None:
        try:
            return await self.read_peer_list_closing_on_error(node)
        except UnreachableError as error:
            self.mark_unreachable(node.name, error)
            return None

    async def _read_view(self, node: Node, slots: asyncio.Semaphore) -> View:
        query = self._query
        if self.is_responding(node.name):
            connection = self._connections[node.name]
            return await query.build_view(connection, await connection.call_all(query.calls, self.timeout))
        connection = self._connections[node.name] = await self._open_connection(node, query.calls, slots)
        try:
            answers = await connection.results_of_calls_sent_with_handshake(self.timeout)
        except ConnectionLost:
            # A member drops a connection that it has just acknowledged if another run has drawn the same name.
            connection = self._connections[node.name] = await self._open_connection(node, query.calls, slots)
            answers = await connection.results_of_calls_sent_with_handshake(self.timeout)
        return await query.build_view(connection, answers)

    def _fill_in_node_address_and_port(self, node: Node) -> Node:
        """Fill in the address and port of a node that has only a name.

        A desired node gets the values from discovery. For any other node the port is guessed: if all desired nodes use
        the same port, that port is used.
        """
        if node.address or node.port:
            return node
        return self._desired.get(node.name) or node._replace(port=self._common_port, port_is_hint=True)

    async def _open_connection(
        self, node: Node, calls: Sequence[RemoteCall], slots: asyncio.Semaphore
    ) -> NodeConnection:
        await slots.acquire()

        def release_concurrency_slot() -> None:
            if not timer.cancelled():
                timer.cancel()
                slots.release()

        timer = asyncio.get_running_loop().call_later(_SLOT_TIMEOUT, release_concurrency_slot)
        try:
            return await self._opener.open(self._fill_in_node_address_and_port(node), calls)
        except UnreachableError as error:
            error.phase = error.phase or HANDSHAKE
            raise
        finally:
            release_concurrency_slot()


class RemovalResult(NamedTuple):
    """The result of checking whether removed nodes have disappeared from the remaining members' lists.

    ``listed``: the removed nodes that a remaining member still lists. If no member responded, all removed nodes count
        as still listed.
    ``answered``: whether any remaining member responded.
    """

    listed: frozenset[str]
    answered: bool

    def why_removal_failed[T](self, why: T) -> T | str:
        return why if self.answered else "no remaining member responds, so it is unknown whether the node was removed"


async def watch_removal(
    members: BeamMembers, gone: frozenset[str], staying: Sequence[Node], watch_seconds: float = WATCH_SECONDS
) -> RemovalResult:
    """Poll the remaining members until none lists a removed node, then watch ``watch_seconds`` for a node's return."""
    names = frozenset(node.name for node in staying)
    removal = RemovalResult(gone, False)

    async def are_all_removed() -> bool:
        nonlocal removal
        views = await members.read_views(staying, names)
        peers = frozenset().union(*(view.peers for view in views.values()))
        answered = bool(views) or not staying
        removal = RemovalResult(gone & peers if answered else gone, answered)
        return not removal.listed

    await poll_until_stable(are_all_removed, _REMOVAL_TIMEOUT, watch_seconds)
    return removal
