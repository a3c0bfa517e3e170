# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of the Erlang distribution client against real nodes."""

import asyncio
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist import epmd as client_epmd
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist import handshake
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.calls import RemoteCall
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.connection import NodeConnection
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.decoder import MAX_BYTES
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import (
    BadRpc,
    CallTimeout,
    ConnectionLost,
    CookieRejected,
    EpmdUnreachable,
    HandshakeRefused,
    NameInUse,
    NodeUnreachable,
    NotRegistered,
    ProtocolError,
    WrongNode,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.terms import (
    Atom,
    ExportFun,
    ImproperList,
    MapAsPairs,
    OpaqueTerm,
    Pid,
    Ref,
    charlist,
)

from tests.harness.erlang.beam import COOKIE, Beam, beam, beams, epmd
from tests.harness.erlang.calls import connect, rpc, with_connection
from tests.harness.findings import raises_finding
from tests.harness.loopback import free_port

OWN_NAME = "selfheal-test@127.0.0.1"


@pytest.fixture(scope="module")
def node() -> Iterator[Beam]:
    """A node on a fixed port, without epmd."""
    with beams(1) as (one,):
        yield one


@pytest.fixture(scope="module")
def epmd_port() -> Iterator[int]:
    with epmd() as port:
        yield port


@pytest.fixture(scope="module")
def registered(epmd_port: int) -> Iterator[Beam]:
    with beam("registered@127.0.0.1", "127.0.0.1", port=None, epmd_port=epmd_port) as one:
        yield one


def call(node: Beam, module: str, function: str, *args: Any, **options: Any) -> Any:
    return with_connection(node, lambda connection: rpc(connection, module, function, args, 20), **options)


async def until(condition: Callable[[], bool], timeout: float) -> None:
    deadline = asyncio.get_running_loop().time() + timeout
    while not condition():
        assert asyncio.get_running_loop().time() < deadline
        await asyncio.sleep(0.02)


class TestConnecting:
    def test_client_connects_to_a_fixed_port_without_epmd(self, node: Beam) -> None:
        assert call(node, "erlang", "node") == node.name

    def test_client_connects_through_epmd_on_a_custom_port(self, registered: Beam, epmd_port: int) -> None:
        assert call(registered, "erlang", "node", epmd_port=epmd_port) == registered.name

    def test_client_connects_to_a_node_with_a_short_name(self, epmd_port: int) -> None:
        with beam("short@localhost", "127.0.0.1", port=None, epmd_port=epmd_port, short=True) as short:
            assert call(short, "erlang", "node", epmd_port=epmd_port) == "short@localhost"

    def test_address_overrides_the_host_in_the_node_name(self, epmd_port: int) -> None:
        with beam("far@name.invalid", "127.0.0.1", port=None, epmd_port=epmd_port) as far:
            name = call(far, "erlang", "node", address="127.0.0.1", epmd_port=epmd_port)
            assert name == "far@name.invalid"

    def test_client_connects_to_an_erlang_node_over_ipv6(self) -> None:
        with beam("six@::1", "::1", port=free_port("::1")) as six:
            assert call(six, "erlang", "node") == "six@::1"
            with raises_finding(CookieRejected, "erlang.wrong_cookie", f"[::1]:{six.port}"):
                call(six, "erlang", "node", cookie="wrong")

    def test_epmd_lists_registered_nodes_with_their_ports(self, registered: Beam, epmd_port: int) -> None:
        found = dict(asyncio.run(client_epmd.list_registered_nodes("localhost", epmd_port, 20)))
        assert call(registered, "erlang", "node", port=found["registered"]) == registered.name


class TestHiddenNode:
    def test_driver_connects_as_a_hidden_node(self, node: Beam) -> None:
        async def work(connection: NodeConnection) -> tuple[Any, ...]:
            kinds = ["visible", "hidden", "connected"]
            return tuple([await rpc(connection, "erlang", "nodes", [Atom(kind)], 20) for kind in kinds])

        async def run() -> None:
            connection = await connect(node)
            visible, hidden, connected = await work(connection)
            assert visible == []
            assert connection.own_name in hidden
            assert connection.own_name in connected
            connection.close()

        asyncio.run(run())
        assert node.ups() == []

    def test_repeated_connections_add_one_atom_for_each_name(self, node: Beam, monkeypatch) -> None:
        monkeypatch.setattr(handshake, "_OWN_NAMES", 5)

        async def atoms() -> int:
            connection = await connect(node)
            try:
                return int(await rpc(connection, "erlang", "system_info", [Atom("atom_count")], 20))
            finally:
                connection.close()
                await until_forgotten(connection.own_name)

        async def until_forgotten(name: str) -> None:
            await until(lambda: name not in node.names("nodes(hidden)"), 20)

        async def run() -> list[int]:
            await atoms()
            return [await atoms() for _time in range(50)]

        counts = asyncio.run(run())
        assert counts[-1] - counts[0] < 5

    def test_client_uses_its_configured_node_name_and_fails_if_the_name_is_in_use(self, node: Beam) -> None:
        async def run() -> None:
            first = await connect(node, own_name=OWN_NAME)
            assert first.own_name == OWN_NAME
            assert OWN_NAME in await rpc(first, "erlang", "nodes", [Atom("hidden")], 20)
            with pytest.raises(NameInUse, match="driver_config.node_name"):
                await connect(node, own_name=OWN_NAME)
            assert await rpc(first, "erlang", "node", [], 20) == node.name
            first.close()
            await until(lambda: OWN_NAME not in node.names("nodes(hidden)"), 20)
            again = await connect(node, own_name=OWN_NAME)
            assert await rpc(again, "erlang", "node", [], 20) == node.name
            again.close()

        asyncio.run(run())


class TestCalling:
    def test_every_term_survives_a_round_trip_through_a_node(self, node: Beam) -> None:
        app = Atom("app@x")
        terms = [
            *(
                Atom("ok"),
                Atom("ä€"),
                Atom("€" * 255),
                0,
                255,
                -1,
                2**31,
                -(2**63),
                2**70,
                1 << 4000,
                0.5,
                -1e300,
                b"",
                b"b",
            ),
            *((), (1,), (7,) * 300, [], [1, 2], charlist("h€"), list(range(256)) * 300, {Atom("k"): {1: []}}),
            *(ImproperList((1, 2), 3), OpaqueTerm(bytes.fromhex("4D0000000103A0")), MapAsPairs((([1], 2), ([2], 3)))),
            *(ExportFun(Atom("a"), Atom("b"), 2), Pid(app, 1, 2, 3), Ref(app, 5, (1, 2, 3))),
        ]
        assert call(node, "lists", "reverse", list(reversed(terms))) == terms

    def test_funs_and_ports_from_a_node_can_be_sent_back(self, node: Beam) -> None:
        async def work(connection: NodeConnection) -> list[Any]:
            fun = await rpc(connection, "erl_eval", "new_bindings", [], 20)
            assert fun == {} or fun == []
            (port, *_more) = await rpc(connection, "erlang", "ports", [], 20)
            made = await rpc(connection, "shell_default", "module_info", [], 20)
            assert made
            tokens = (await rpc(connection, "erl_scan", "string", [charlist("fun(X) -> X + 1 end.")], 20))[1]
            parsed = (await rpc(connection, "erl_parse", "parse_exprs", [tokens], 20))[1]
            _value, succ, _bindings = await rpc(connection, "erl_eval", "exprs", [parsed, []], 20)
            return [
                await rpc(connection, "lists", "map", [succ, [1, 2]], 20),
                await rpc(connection, "erlang", "is_port", [port], 20),
            ]

        assert with_connection(node, work) == [[2, 3], "true"]

    def test_batch_returns_a_result_or_an_error_for_each_call(self, node: Beam) -> None:
        apply = ExportFun(Atom("erlang"), Atom("apply"), 3)
        composed = RemoteCall(
            "lists",
            "zipwith3",
            [apply, [Atom("erlang"), Atom("erlang")], [Atom("node"), Atom("is_alive")], [[], []]],
        )
        synced = RemoteCall("gen_server", "call", [Atom("global_name_server"), Atom("get_synced")])
        missing = RemoteCall("erlang", "nosuch", [])

        answers = with_connection(node, lambda connection: connection.call_all([composed, missing, synced], 20))
        assert answers[0] == [node.name, "true"]
        assert isinstance(answers[1], BadRpc)
        assert answers[2] == []

    def test_concurrent_calls_each_get_their_own_result(self, node: Beam) -> None:
        async def work(connection: NodeConnection) -> list[Any]:
            return await asyncio.gather(*(rpc(connection, "erlang", "abs", [-number], 20) for number in range(50)))

        assert with_connection(node, work) == list(range(50))

    def test_large_rpc_result_is_received_completely(self, node: Beam) -> None:
        assert call(node, "binary", "copy", b"x", 5_000_000) == b"x" * 5_000_000
        assert call(node, "lists", "seq", 1, 500_000) == list(range(1, 500_001))

    def test_rpc_result_above_the_size_limits_is_a_protocol_error(self, node: Beam) -> None:
        with pytest.raises(ProtocolError, match=f"the limit is {MAX_BYTES}"):
            call(node, "binary", "copy", b"x", MAX_BYTES)
        with pytest.raises(ProtocolError, match="more terms"):
            call(node, "lists", "seq", 1, 1_000_001)

    @pytest.mark.parametrize(
        ("mfa", "text"),
        [
            (("erlang", "nosuch", b"secret"), r"erlang:nosuch/1 failed on .*: erlang:nosuch/1 is not exported"),
            (("nosuch", "nosuch"), r"nosuch:nosuch/0 is not exported"),
            (
                ("lists", "map", ExportFun(Atom("a"), Atom("b"), 1), [b"secret"]),
                r"lists:map/2 .*: a:b/1 is not exported",
            ),
            (("erlang", "atom_to_list", b"secret"), "badarg$"),
            (("gen_server", "call", Atom("nosuch"), b"secret"), "noproc$"),
            (("erlang", "error", (Atom("oops"), b"secret")), "oops$"),
        ],
    )
    def test_failed_call_reports_the_error_class_and_hides_arguments(
        self, node: Beam, mfa: tuple[Any, ...], text: str
    ) -> None:
        with pytest.raises(BadRpc, match=text) as caught:
            call(node, *mfa)
        assert node.name in str(caught.value)
        assert "secret" not in str(caught.value)

    def test_rpc_returns_a_thrown_erlang_value_as_its_result(self, node: Beam) -> None:
        assert call(node, "erlang", "throw", 1) == 1

    def test_late_reply_to_a_timed_out_call_does_not_affect_later_calls(self, node: Beam) -> None:
        reply_when_opened = "receive open -> receive {'$gen_call', From, _} -> gen_server:reply(From, late) end end"
        node.eval(f"register(gate, spawn(fun() -> {reply_when_opened} end))")

        async def work(connection: NodeConnection) -> tuple[Any, Any]:
            with pytest.raises(CallTimeout, match="gen_server:call/3 within 0.05 s"):
                await rpc(connection, "gen_server", "call", [Atom("gate"), Atom("wait"), Atom("infinity")], 0.05)
            first = await rpc(connection, "erlang", "node", [], 20)
            await rpc(connection, "erlang", "send_after", [100, Atom("gate"), Atom("open")], 20)
            await rpc(connection, "timer", "sleep", [1000], 20)  # the late answer comes while this one waits
            return first, await rpc(connection, "erlang", "node", [], 20)

        assert with_connection(node, work) == (node.name, node.name)


class TestConnectionErrors:
    def test_wrong_cookie_is_reported_with_the_node_and_the_option(self, node: Beam) -> None:
        with raises_finding(CookieRejected, "erlang.wrong_cookie", f"{node.address}:{node.port}") as caught:
            call(node, "erlang", "node", cookie="a-wrong-cookie")
        assert "a-wrong-cookie" not in caught.value.reason
        assert not caught.value.silent

    def test_node_that_is_not_registered_with_epmd_is_reported(self, registered: Beam, epmd_port: int) -> None:
        with raises_finding(NotRegistered, "erlang.not_running", f"127.0.0.1:{epmd_port}"):
            asyncio.run(NodeConnection.open("absent@127.0.0.1", cookie=COOKIE, epmd_port=epmd_port, timeout=20))

    def test_missing_epmd_is_reported(self) -> None:
        port = free_port("127.0.0.1")
        with raises_finding(EpmdUnreachable, "stages.port_closed", f"127.0.0.1:{port}", service="epmd"):
            asyncio.run(NodeConnection.open("a@127.0.0.1", cookie=COOKIE, epmd_port=port, timeout=20))
        with raises_finding(EpmdUnreachable, "stages.port_closed"):
            asyncio.run(client_epmd.list_registered_nodes("localhost", port, 20))

    def test_closed_distribution_port_is_reported(self) -> None:
        port = free_port("127.0.0.1")
        with raises_finding(NodeUnreachable, "stages.port_closed", f"127.0.0.1:{port}"):
            asyncio.run(NodeConnection.open("a@127.0.0.1", cookie=COOKIE, port=port, timeout=20))

    @pytest.mark.long
    @pytest.mark.isolated
    def test_connecting_to_a_node_with_an_invalid_host_name_fails(self, subtests: pytest.Subtests) -> None:
        """The cases share one test, because each isolated test starts another pytest."""
        for host in ("x" * 64 + ".invalid", "a\0b", "1:2:3"):
            for port, kind in ((None, EpmdUnreachable), (1, NodeUnreachable)):
                with subtests.test(host=repr(host), port=port), raises_finding(kind, "stages.name_not_resolved"):
                    asyncio.run(NodeConnection.open(f"a@{host}", cookie=COOKIE, port=port, timeout=20))

    @pytest.mark.parametrize("name", ["app", "@host", "app@", ""])
    def test_invalid_node_name_is_reported(self, name: str) -> None:
        with raises_finding(NodeUnreachable, "erlang.invalid_name"):
            asyncio.run(NodeConnection.open(name, cookie=COOKIE, timeout=20))

    def test_node_with_an_unexpected_name_is_reported(self, node: Beam) -> None:
        with raises_finding(WrongNode, "erlang.other_name", node.name):
            asyncio.run(NodeConnection.open("other@host", node.address, port=node.port, cookie=COOKIE, timeout=20))

    def test_handshake_is_refused_if_the_client_is_not_on_the_allow_list_of_the_node(self) -> None:
        with beams(1) as (node,):
            node.eval("net_kernel:allow(['friend@127.0.0.1'])")
            with raises_finding(HandshakeRefused, "erlang.not_allowed", own_host="127.0.0.1"):
                call(node, "erlang", "node")
            assert call(node, "erlang", "node", own_name="friend@127.0.0.1") == node.name
            node.eval("net_kernel:allow(['127.0.0.1'])")  # as the error advises
            assert call(node, "erlang", "node") == node.name

    def test_call_fails_when_the_node_dies(self) -> None:
        with beams(1) as (node,):

            async def work(connection: NodeConnection) -> None:
                waiting = asyncio.ensure_future(rpc(connection, "timer", "sleep", [60_000], 60))
                assert await rpc(connection, "erlang", "node", [], 20) == node.name
                node.kill()
                with raises_finding(ConnectionLost, "erlang.closed"):
                    await waiting
                assert connection.closed
                with pytest.raises(ConnectionLost):
                    await rpc(connection, "erlang", "node", [], 20)

            with_connection(node, work)

    def test_closing_the_connection_fails_pending_calls(self, node: Beam) -> None:
        async def work(connection: NodeConnection) -> None:
            waiting = asyncio.ensure_future(rpc(connection, "timer", "sleep", [60_000], 60))
            await asyncio.sleep(0)
            connection.close()
            connection.close()
            with pytest.raises(ConnectionLost, match="closed by the driver"):
                await waiting

        with_connection(node, work)


class TestTimeouts:
    def test_connection_to_a_frozen_node_is_accepted_and_then_times_out(self) -> None:
        with beams(1) as (node,):

            async def call_until_late(connection: NodeConnection) -> None:
                while True:
                    await rpc(connection, "erlang", "node", [], 2)

            async def work(connection: NodeConnection) -> None:
                node.freeze()
                with pytest.raises(CallTimeout):  # its threads stop one after the other
                    await call_until_late(connection)
                with pytest.raises(
                    CallTimeout, match="sent no data and did not answer erlang:node/0 within 2 s"
                ) as caught:
                    await rpc(connection, "erlang", "node", [], 2)
                assert caught.value.silent
                with pytest.raises(CallTimeout, match="sent no data.* the handshake.* 2 s") as caught:
                    await connect(node, timeout=2)
                assert caught.value.silent
                node.thaw()
                assert await rpc(connection, "erlang", "node", [], 20) == node.name

            with_connection(node, work)

    def test_client_keeps_its_connection_open_by_answering_erlang_net_ticks(
        self, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        with beams(1, arguments=("-kernel", "net_ticktime", "2")) as (node,):

            async def run() -> None:
                answering, mute = await connect(node), await connect(node)
                monkeypatch.setattr(mute, "_send_keepalive_tick", lambda: None)
                await until(lambda: mute.closed, 30)
                assert not answering.closed
                assert await rpc(answering, "erlang", "node", [], 20) == node.name
                answering.close()

            asyncio.run(run())

    def test_hanging_resolver_does_not_exceed_the_timeout(self, monkeypatch: pytest.MonkeyPatch) -> None:
        import socket
        import threading

        release = threading.Event()
        monkeypatch.setattr(socket, "getaddrinfo", lambda *_args, **_options: release.wait(60) and [])
        try:
            with raises_finding(EpmdUnreachable, "stages.dns_timeout", "some.host"):
                asyncio.run(NodeConnection.open("a@some.host", cookie=COOKIE, timeout=0.2))
        finally:
            release.set()
