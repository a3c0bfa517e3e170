# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the peer lists of Erlang nodes in a cluster whose membership is defined only by the nodes' connections."""

import asyncio
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any, cast

from ..._erldist.calls import RemoteCall
from ..._erldist.connection import NodeConnection
from ..._erldist.errors import BadRpc, ConnectionLost
from ..._model.errors import UnreachableError
from ..._model.findings import NO_ANSWER_CODES, Code
from ..._model.nodes import Node
from ..._model.observation import Observation, Unreachable, View
from ..._model.options import Topology
from ..._model.outcomes import Failed
from ..beam.members import BeamMembers
from ..beam.opener import ConnectionOpener
from .booting import BootingNode, is_booting
from .mfa import CustomFunction
from .peer_query import ClusterKernelSettings, PeersAndSettingsQuery
from .silence import PEER_TIMEOUT, PeerPings
lazy from ..beam.paths import explain_failed_link
lazy from .fence import FencedNodeOpener
lazy from .link_status import HAS_HORDE, READ_UPTIME, build_call_to_report_lost_links
lazy from .retries import NodeRetries

_NONE: frozenset[str] = frozenset()
_RECONNECT_TIMEOUT = 0.5
_REOPEN_TIMEOUT = 2.0
_LAST_ATTEMPT_TIMEOUT = 1.0
"""Seconds for the last query of a host that has not replied, before a member connects to its node."""
_MEMBER_TEST_INTERVAL = 10.0
"""Seconds after which a member tests again whether it can reach a node that the driver cannot reach."""
_BOOT_INTERVAL = 5.0
"""Seconds after which a loop reads a booting node again, because no open connection reports on that node."""
_MAX_RELAYS = 3
_SLOW_FAILURES = (Code.CONNECT_TIMEOUT, Code.NO_ROUTE, Code.UNRESPONSIVE)
_CODES_BEFORE_START = NO_ANSWER_CODES - {Code.UNRESPONSIVE}
_PROOFS_OF_NO_PATH = (Code.CONNECT_TIMEOUT, Code.NO_ROUTE, Code.PORT_CLOSED)
"""The failures of a member's test after which no connect is tried. The test may be wrong about the later stages."""


class ErlangMembers(BeamMembers):
    """A client that queries and calls the nodes of an Erlang cluster whose membership is defined by connections.

    ``fencing``: builds the calls that keep removed nodes out of the cluster; None if ``policy.fence`` is off.
    ``pings``: what the members reported, in the last observation, about the linked nodes that gave no peer list.
    ``views``: the last observation's views. ``pruned``: the members that were made to leave since.
    ``working_paths``: the directions between two nodes that have passed a test since.
    ``leaving``: the nodes that are being made to drop their links, which therefore can carry no relayed call.
    ``logged_in``: the nodes that have accepted a new connection from the driver in this round.

    :param list_nodes: the custom function that lists peers, if any.
    """

    def __init__(self, topology: Topology, list_nodes: CustomFunction | None) -> None:
        self.fencing = FencedNodeOpener(topology) if topology.policy.fence else None
        self.mesh = ClusterKernelSettings()
        query = partial(PeersAndSettingsQuery, self.mesh, topology.driver_config, list_nodes)
        super().__init__(topology.driver_config, self.fencing or ConnectionOpener(topology), query)
        self.pings = PeerPings(self._try_call, _NONE)
        self.views: Mapping[str, View] = {}
        self.pruned: set[str] = set()
        self.working_paths: set[tuple[str, str]] = set()
        self.leaving: set[str] = set()
        self.logged_in: set[str] = set()
        self._boot_timer: asyncio.TimerHandle | None = None
        self._earlier_failures: Mapping[str, Unreachable] = {}
        self._has_own_links, self._has_own_connect = list_nodes is None, topology.connect is None
        self._uptimes: Mapping[str, float] = {}
        self._retries: NodeRetries | None = None
        self._may_skip = False
        self._skipped: frozenset[str] = frozenset()
        self._member_tests: dict[str, tuple[float, Failed | None]] = {}
        self._last_attempts: dict[str, asyncio.Future[None]] = {}

    @property
    def links_spread(self) -> bool:
        """Whether ``global`` links a new node to all peers that the members list."""
        return self._has_own_links and self.mesh.global_mesh and not self.mesh.by_hand

    def watch(self, changed: asyncio.Event) -> None:
        self._retries = NodeRetries(self._query_beside_rounds, changed)

    def skip_no_node(self) -> None:
        self._may_skip = False

    async def observe(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], retry_unreachable: bool
    ) -> Observation:
        """Read the nodes' peer lists and, if a node may have to join, what decides when and through which member."""
        self.pings, self._earlier_failures = PeerPings(self._try_call, self.pings.silent), self._unreachable
        self.leaving = set()
        if retry_unreachable:
            self.logged_in = set()
        observation = await super().observe(desired, in_scope, retry_unreachable)
        views, silent = observation.views, _NONE
        unread = observation.members.intersection(observation.unreachable) - self._desired.keys()
        if unread:  # such a node probably runs the same libraries as its peers
            views = await self._with_fragile_libraries(views)
        if retry_unreachable and not self._has_own_connect and _lacks_links(observation):
            self._uptimes = await self._read_uptimes(list(views))  # they show which nodes are new
        if self._has_own_links and self.mesh.global_mesh and _lacks_links(observation):
            if self._has_own_connect and retry_unreachable and any(view.peers for view in views.values()):
                self._uptimes = await self._read_uptimes(list(views))
            views = await self.pings.check_links(views)
            silent = frozenset(self.pings.silent)
        self.views, self.pruned, self.working_paths, self._last_attempts = views, set(), set(), {}
        return replace(
            observation,
            views=views,
            silent_members=silent,
            uptimes=self._uptimes,
            known_members=self.known_members,
            skipped=self._skipped,
        )

    def is_booting(self, name: str) -> bool:
        return self._get_booting(name) is not None

    def keep_away_from(self, names: Iterable[str]) -> None:
        """Disconnect from the given nodes that are booting, before another node gives them their first link."""
        for booting in filter(None, map(self._get_booting, names)):
            booting.keep_away()

    async def call_to_link(self, name: str, call: RemoteCall, extra: float = 0.0) -> Any:
        """Make a call that opens links, as ``call_member`` does. A lone, booting node makes it without the driver."""
        booting = self._get_booting(name)
        if not booting or booting.peers:
            return await self.call_member(name, call, extra)
        answer = await booting.call_detached(call, self.timeout + extra)
        if isinstance(answer, BadRpc):
            raise answer
        return answer

    async def find_answering_peers(self, names: Collection[str]) -> set[str]:
        """Return the given nodes that respond to a member's ping now."""
        pings = PeerPings(self._try_call, _NONE)
        await pings.ping(names, self.views)
        return pings.answering

    async def why_member_cannot_reach(self, member: str, name: str) -> Failed | None:
        """Return why a member cannot reach a node that the driver cannot reach, or None if it may be able to."""
        if name in self._member_tests:
            return self._member_tests[name][1]
        why = self.why_unreachable(name)
        if self._retries and why and why.code in (Code.NOT_RUNNING, Code.CONNECTION_LOST):
            return Failed.from_finding(why)  # the node has stopped, and the retries have a member test it
        return await self._test_from_member(member, name)

    async def has_come_up(self, name: str, may_query: bool) -> bool:
        """Return True if a node gave no answer in the last observation, and responds now."""
        why = self.why_unreachable(name)
        if name in self.views or not why:
            return False
        if may_query and why.code in _CODES_BEFORE_START and name not in self._last_attempts:
            self._last_attempts[name] = asyncio.ensure_future(self._query_once_more(self._desired[name], why))
        if name in self._last_attempts:  # several members may be about to connect to the node
            await self._last_attempts[name]
        return self.is_responding(name)

    async def _query_once_more(self, node: Node, why: Unreachable) -> None:
        if self.is_responding(node.name):
            return
        if self._retries:
            self._retries.stop(node.name)
        timeout = _LAST_ATTEMPT_TIMEOUT if why.code in _SLOW_FAILURES else None
        with suppress(UnreachableError, asyncio.TimeoutError):
            await asyncio.wait_for(self.read_peer_list_closing_on_error(node), timeout)
        if self._retries and not self.is_responding(node.name):
            self._retries.start(node, why)

    async def read_incarnations(self, nodes: Sequence[Node]) -> Mapping[str, str]:
        async def read(node: Node) -> str | None:
            try:
                connection = await self._opener.open(self._fill_in_node_address_and_port(node), ())
            except UnreachableError as error:
                is_gone = error.finding.code in (Code.PORT_CLOSED, Code.NOT_RUNNING, Code.WRONG_IDENTITY)
                return None if is_gone else ""
            connection.close()
            is_removed = self.fencing and node.name in self.fencing.fenced
            return None if is_removed else str(connection.creation)

        found = zip(nodes, await asyncio.gather(*map(read, nodes)), strict=False)
        return {node.name: one for node, one in found if one is not None}

    def mark_unreachable(self, name: str, error: UnreachableError) -> None:
        super().mark_unreachable(name, error)
        if self._retries and name in self._desired:
            self._retries.start(self._desired[name], self._unreachable[name])

    async def close(self) -> None:
        if self._retries:
            self._retries.stop_all()
        if self._boot_timer:
            self._boot_timer.cancel()
        await super().close()

    async def _read_first_views(self, desired: Sequence[Node], names: frozenset[str]) -> dict[str, View]:
        """In a loop, skip the nodes that did not respond before, unless they respond to a member."""
        retries, may_skip, self._may_skip, self._skipped = self._retries, self._may_skip, True, frozenset()
        if not (retries and may_skip):
            self._member_tests = {}
            if retries:
                retries.stop_all()
            return await self.read_views(desired, names)
        await self.prepare_peer_list_queries((), names)
        unconnected = [node for node in desired if not self._is_watched(node.name)]
        self._unreachable = dict(await retries.find_unreachable(unconnected))
        skipped = frozenset(self._unreachable)
        self._member_tests = {name: test for name, test in self._member_tests.items() if name in skipped}
        views = await self.read_views(desired, names)
        failing = skipped.union(self._earlier_failures.keys() - names)
        linked = _NONE.union(*(failing & view.peers for view in views.values()))
        await self.pings.ping(linked, views)
        running = self.pings.answering if self._has_own_links else linked
        self._unreachable.update((name, self._earlier_failures[name]) for name in linked - names - running)
        # Without views the round is about to fail, but another timeout would only delay the next one.
        awaited = running if views else {name for name in skipped if self._unreachable[name].code not in _SLOW_FAILURES}
        needed = [node for node in desired if node.name in awaited]
        for node in needed:
            retries.stop(node.name)
            del self._unreachable[node.name]
        self._skipped = (skipped | linked) - awaited
        return {**views, **await self.read_views(needed, names)}

    async def _read_undesired_views(self, names: Sequence[str], desired: frozenset[str]) -> dict[str, View]:
        return await self._with_fragile_libraries(await super()._read_undesired_views(names, desired))

    async def _with_fragile_libraries(self, views: Mapping[str, View]) -> dict[str, View]:
        answers = await asyncio.gather(*(self._try_call(name, HAS_HORDE) for name in views))
        return {
            name: replace(view, fragile="Horde") if answer == "true" else view
            for (name, view), answer in zip(views.items(), answers, strict=True)
        }

    async def _read_peer_list_or_mark_unreachable(self, node: Node) -> View | None:
        """In a loop, do not wait for a node that has closed its connection. Its address is often gone with it."""
        read = super()._read_peer_list_or_mark_unreachable(node)
        if not self._retries or node.name not in self._connections or self.is_responding(node.name):
            return await read
        try:
            return await asyncio.wait_for(read, _RECONNECT_TIMEOUT)
        except TimeoutError:
            self.mark_unreachable(node.name, ConnectionLost.at(node.name, "erlang.closed"))
            return None

    async def _read_view(self, node: Node, slots: asyncio.Semaphore) -> View:
        booting = self._get_booting(node.name)
        if booting and await booting.has_booted(self.timeout):
            booting.close()
        is_new = not self.is_responding(node.name)
        view = await super()._read_view(node, slots)
        connection = self._connections.get(node.name)
        if is_new and connection:
            self.logged_in.add(node.name)
            # A single run is connected to a linked node only briefly, and saves the call.
            if (self._retries or not view.peers) and await is_booting(connection, self.timeout):
                stand_in = BootingNode(connection, partial(self._reopen, node), self._find_relays)
                self._connections[node.name] = cast(NodeConnection, stand_in)
        if booting := self._get_booting(node.name):
            booting.record_peers(view.peers)
            self._watch_booting_node(booting)
        elif self._retries and connection and not self._is_watched(node.name):
            await connection.call_all([build_call_to_report_lost_links(connection.pid)], self.timeout)
            connection.on_change = self._retries.changed.set
        return view

    def _get_booting(self, name: str) -> BootingNode | None:
        connection: object = self._connections.get(name)
        return connection if isinstance(connection, BootingNode) and not connection.closed else None

    def _watch_booting_node(self, booting: BootingNode) -> None:
        if self._retries:
            booting.on_change = self._retries.changed.set
            if self._boot_timer:
                self._boot_timer.cancel()
            self._boot_timer = asyncio.get_running_loop().call_later(_BOOT_INTERVAL, booting.on_change)

    async def _reopen(self, node: Node) -> NodeConnection:
        """Connect to a booting node again. If its host is gone, a loop leaves the wait to the retries."""
        opening = self._opener.open(self._fill_in_node_address_and_port(node), ())
        try:
            return await asyncio.wait_for(opening, _REOPEN_TIMEOUT if self._retries else None)
        except TimeoutError:
            raise ConnectionLost.at(node.name, "erlang.stopped_in_boot") from None

    def _find_relays(self, booting: BootingNode) -> Sequence[NodeConnection]:
        """Return the members that are most likely to be linked to a booting node, and to stay so."""
        if booting.name in self.leaving:
            return ()
        names = [name for name in self.views if self.is_responding(name) and not self.is_booting(name)]
        staying = sorted(
            (name for name in names if name not in self.leaving),
            key=lambda name: (name not in booting.peers, -len(self.views[name].peers)),
        )
        return [self._connections[name] for name in staying[:_MAX_RELAYS]]

    def _is_watched(self, name: str) -> bool:
        """Return True if a node has responded on a connection that is still open."""
        is_open = self.is_responding(name)
        return is_open and self._retries is not None and self._connections[name].on_change == self._retries.changed.set

    async def _query_beside_rounds(self, node: Node) -> Unreachable | None:
        """Query a node. If that fails, also have a member test it, so that no round has to wait for that test."""
        try:
            await self.read_peer_list_closing_on_error(node)
        except UnreachableError as error:
            why = Unreachable.from_error(error)
        else:
            self._member_tests.pop(node.name, None)
            return None
        now = asyncio.get_running_loop().time()
        tested_at, failure = self._member_tests.get(node.name, (None, None))
        member = next(filter(self._is_watched, self._desired), None)
        if member and not why.silent and (tested_at is None or now > tested_at + _MEMBER_TEST_INTERVAL):
            failure = await self._test_from_member(member, node.name)
            self._member_tests[node.name] = now, failure
        return replace(why, is_down=True) if failure else why

    async def _test_from_member(self, member: str, name: str) -> Failed | None:
        failure = await explain_failed_link(self, member, name)
        return failure if failure and failure.code in _PROOFS_OF_NO_PATH else None

    async def _read_uptimes(self, names: Sequence[str]) -> Mapping[str, float]:
        answers = await asyncio.gather(*(self._try_call(name, READ_UPTIME) for name in names))
        return {name: seconds for name, seconds in zip(names, answers, strict=True) if isinstance(seconds, int)}

    async def _try_call(self, name: str, call: RemoteCall) -> Any:
        with suppress(UnreachableError, BadRpc):
            return await self.call_member(name, call, PEER_TIMEOUT)
        return None


def _lacks_links(observation: Observation) -> bool:
    """Return True if two of the nodes that responded have no working link."""
    views = observation.views
    return not observation.is_full_mesh and any(len(views.keys() - one.established_peers) > 1 for one in views.values())
