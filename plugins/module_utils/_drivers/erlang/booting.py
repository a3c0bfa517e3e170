# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the driver's hidden node out of the sight of a node whose applications are still starting.

Some libraries, such as Cachex's Jump and Mod routers, read ``nodes(connected)`` once at their start, and keep the
result for good. An application that waits for its first link starts them just when the driver would be connected.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress

from ..._erldist.calls import CallResult, RemoteCall
from ..._erldist.connection import NodeConnection
from ..._erldist.encoder import EncodedTerm
from ..._erldist.errors import BadRpc, ConnectionLost
from ..._erldist.terms import Atom
from ..._model.errors import UnreachableError
from ..beam.forms import eval_script_call
from .silence import PEER_TIMEOUT

QUIET_SECONDS = 3.0
"""Seconds after a node's first link in which the driver does not connect to it, even if no peer can relay a call."""
_IDLE_SECONDS = 0.1
"""Seconds after which an unused direct connection is closed."""
_POLL_SECONDS = 0.02
_NO_LINK = "selfheal_no_link"

# A release reports its progress to init. With mix, or application:start/1, only the application controller knows.
# An application that has not started after five minutes probably never returns from its start function.
_READ_BOOT = eval_script_call(
    """
Uptime = erlang:convert_time_unit(erlang:monotonic_time() - erlang:system_info(start_time), native, second),
IsStarting = fun() ->
    try proplists:get_value(starting, gen_server:call(application_controller, info, 250), []) =/= []
    catch _:_ -> false
    end
end,
IsBooting = Uptime < 300 andalso case init:get_status() of
    {stopping, _} -> false;
    {starting, Progress} when Progress =/= started -> true;
    _ -> IsStarting()
end,
{IsBooting, erlang:system_info(creation)}
""",
    {},
)
# The check comes first, because rpc would open a link.
_RELAY = f"""
{{call, Module, Function, Arguments, _}} = Request,
case lists:member(Node, nodes()) andalso {{linked, rpc:call(Node, Module, Function, Arguments, Milliseconds)}} of
    {{linked, Result}} when Result =/= {{badrpc, nodedown}}, Result =/= {{badrpc, timeout}} -> Result;
    _ -> {_NO_LINK}
end
"""
_START_DETACHED = """
{call, Module, Function, Arguments, _} = Request,
spawn(fun() ->
    net_kernel:monitor_nodes(true, [{node_type, hidden}]),
    lists:member(Driver, nodes(hidden)) andalso receive {nodedown, Driver, _} -> true after 1000 -> false end,
    Result = rpc:call(node(), Module, Function, Arguments),
    receive collect -> exit({result, Result}) after 60000 -> ok end
end)
"""
_COLLECT = """
Monitor = monitor(process, Process),
Process ! collect,
receive {'DOWN', Monitor, _, _, {result, Result}} -> Result; {'DOWN', Monitor, _, _, _} -> {badrpc, noproc} end
"""
_HAS_LINK = "lists:member(Node, nodes())"


async def is_booting(connection: NodeConnection, timeout: float) -> bool:
    (answer,) = await connection.call_all([_READ_BOOT], timeout)
    return isinstance(answer, tuple) and answer[:1] == ("true",)


class BootingNode:
    """Stands in for the connection to a booting node. A peer relays the calls, or else a brief connection makes them.

    ``peers``: the node's links at the last read.

    :param reopen: opens a direct connection.
    :param find_relays: returns the connections to the members that may relay a call.
    """

    pid = None

    def __init__(
        self,
        connection: NodeConnection,
        reopen: Callable[[], Awaitable[NodeConnection]],
        find_relays: Callable[[BootingNode], Sequence[NodeConnection]],
    ) -> None:
        self.name, self.own_name, self.creation = connection.name, connection.own_name, connection.creation
        self.on_change: Callable[[], object] = bool
        self.closed = False
        self.peers: frozenset[str] = frozenset()
        self._direct, self._reopen, self._find_relays = connection, reopen, find_relays
        self._relay: NodeConnection | None = None
        self._loop = asyncio.get_running_loop()
        self._opening = asyncio.Lock()
        self._direct_calls = 0
        self._idle_timer = self._loop.call_later(_IDLE_SECONDS, self._close_if_idle)
        self._booted_at = self._loop.time()
        self._quiet_until = 0.0

    def record_peers(self, peers: frozenset[str]) -> None:
        self.peers = peers
        if peers:
            self._close_if_idle()

    async def has_booted(self, timeout: float) -> bool:
        """Return True if the node's applications have been running for some seconds."""
        (answer,) = await self.call_all([_READ_BOOT], timeout)
        if isinstance(answer, tuple) and len(answer) == 2:
            self.creation = answer[1]  # a relay would hide a restart
            if answer[0] == "true":
                self._booted_at = self._loop.time()
        return self._loop.time() > max(self._booted_at + QUIET_SECONDS, self._quiet_until)

    def keep_away(self) -> None:
        """Disconnect, if the node is about to get its first link."""
        if not self.peers:
            self._quiet_until = self._loop.time() + QUIET_SECONDS
            self._close_if_idle()

    async def call_detached(self, call: RemoteCall, timeout: float) -> CallResult:
        """Have the node make a call once the driver has disconnected, and return the result."""
        direct = await self._open_directly()
        bindings = {"Request": EncodedTerm(call.encoded), "Driver": Atom(direct.own_name)}
        (process,) = await self._call_directly([eval_script_call(_START_DETACHED, bindings)], timeout)
        if isinstance(process, BadRpc):
            return process
        self.keep_away()
        (result,) = await self.call_all([eval_script_call(_COLLECT, {"Process": process})], timeout)
        return result

    async def call_all(self, calls: Sequence[RemoteCall], timeout: float) -> list[CallResult]:
        """Make the calls as :meth:`NodeConnection.call_all` does."""
        while not self.closed and (self._direct.closed or self._is_quiet):
            if answers := await self._call_through_peer(calls, timeout):
                return answers
            if not self._is_quiet:
                break
            await asyncio.sleep(_POLL_SECONDS)
        return await self._call_directly(calls, timeout)

    def close(self) -> None:
        self.closed = True
        self._idle_timer.cancel()
        self._direct.close()

    @property
    def _is_quiet(self) -> bool:
        return self._loop.time() < self._quiet_until

    async def _call_through_peer(self, calls: Sequence[RemoteCall], timeout: float) -> list[CallResult] | None:
        """Return the results, or None if no peer can make the calls."""
        relays = self._find_relays(self)
        if self._relay not in relays:
            linked = await asyncio.gather(*map(self._is_linked_to, relays))
            self._relay = next((relay for relay, is_linked in zip(relays, linked, strict=True) if is_linked), None)
        if self._relay:
            bindings = {"Node": Atom(self.name), "Milliseconds": int(timeout * 1000)}
            relayed = [eval_script_call(_RELAY, {**bindings, "Request": EncodedTerm(one.encoded)}) for one in calls]
            with suppress(UnreachableError):
                answers = await self._relay.call_all(relayed, timeout + PEER_TIMEOUT)
                if _NO_LINK not in answers:
                    return answers
        self._relay = None
        return None

    async def _is_linked_to(self, relay: NodeConnection) -> bool:
        with suppress(UnreachableError):
            call = eval_script_call(_HAS_LINK, {"Node": Atom(self.name)})
            return await relay.call_all([call], PEER_TIMEOUT) == ["true"]
        return False

    async def _call_directly(self, calls: Sequence[RemoteCall], timeout: float) -> list[CallResult]:
        self._direct_calls += 1
        try:
            return await (await self._open_directly()).call_all(calls, timeout)
        finally:
            self._direct_calls -= 1
            self._idle_timer.cancel()
            self._idle_timer = self._loop.call_later(0 if self._is_quiet else _IDLE_SECONDS, self._close_if_idle)

    async def _open_directly(self) -> NodeConnection:
        async with self._opening:
            if self._direct.closed and not self.closed:
                try:
                    self._direct = await self._reopen()
                except UnreachableError:
                    self.close()
                    raise
                self.own_name, self.creation = self._direct.own_name, self._direct.creation
            if self.closed:
                self._direct.close()
                raise ConnectionLost.at(self.name, "erlang.not_connected")
            return self._direct

    def _close_if_idle(self) -> None:
        if not self._direct_calls:
            self._direct.close()
