# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The connection to a Redis node, against a server on loopback that sends given bytes."""

import asyncio
import socket
import time
from unittest.mock import AsyncMock, Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.connection import (
    CommandRefusedError,
    ConnectionSettings,
    NodeConnection,
    NoReplyError,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.nodes import (
    RedisNodes,
    _check_for_pause,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.slot_survey import slot_of_key
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node

from .test_redis_cluster import Fake, report_of

MEASURE = ("MEMORY", "USAGE", b"key")


def run(scenario) -> None:
    """Run ``scenario`` with an open connection and the server's end of it."""

    async def main() -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            connection = NodeConnection(*listener.getsockname(), ConnectionSettings(timeout=30))
            await connection.open()
            with listener.accept()[0] as server:
                server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                try:
                    await scenario(connection, server)
                finally:
                    connection.close()

    asyncio.run(main())


def test_missing_reply_times_out_and_closes_the_connection() -> None:
    async def scenario(connection, server) -> None:
        server.sendall(b":1\r\n:2")
        with pytest.raises(NoReplyError, match=r"did not respond within 0\.05 s") as caught:
            await connection.try_pipeline([MEASURE] * 2, 0.05)
        assert (caught.value.silent, connection.is_open) == (True, False)

    run(scenario)


def test_reply_that_arrives_while_the_event_loop_is_held_up_is_accepted() -> None:
    async def scenario(connection, server) -> None:
        call = asyncio.ensure_future(connection.try_pipeline([MEASURE], 0.05))
        await asyncio.sleep(0)
        server.sendall(b":1\r\n")
        time.sleep(0.1)
        assert await call == [1]
        await asyncio.sleep(0.01)
        assert connection.is_open

    run(scenario)


def test_cancelled_call_closes_the_connection() -> None:
    async def scenario(connection, _server) -> None:
        call = asyncio.ensure_future(connection.call(*MEASURE))
        await asyncio.sleep(0)
        call.cancel()
        await asyncio.wait([call])
        assert (call.cancelled(), connection.is_open) == (True, False)

    run(scenario)


@pytest.mark.parametrize("piece", [1, 7, 1000])
def test_replies_are_read_however_they_are_split(piece: int) -> None:
    data = b":72\r\n$-1\r\n-ASK 1 \xff\r\n+OK\r\n"

    async def scenario(connection, server) -> None:
        call = asyncio.ensure_future(connection.try_pipeline([MEASURE] * 4))
        for start in range(0, len(data), piece):
            server.sendall(data[start : start + piece])
            await asyncio.sleep(0.001)
        size, nil, error, status = await call
        assert (size, nil, error.code, status) == (72, None, "ASK", b"OK")
        keys = b"*2\r\n$4\r\na\r\nb\r\n$1\r\nc\r\n"
        call = asyncio.ensure_future(connection.call("CLUSTER", "GETKEYSINSLOT", 1, 2))
        for start in range(0, len(keys), piece):
            server.sendall(keys[start : start + piece])
            await asyncio.sleep(0.001)
        assert await call == [b"a\r\nb", b"c"]

    run(scenario)


def test_nested_empty_and_large_replies_are_read() -> None:
    large = b"\r\n" * 100_000
    data = b"*5\r\n*2\r\n:-1\r\n$0\r\n\r\n*0\r\n*-1\r\n$-1\r\n$200000\r\n%b\r\n" % large

    async def scenario(connection, server) -> None:
        reply, _sent = await asyncio.gather(connection.call("INFO"), asyncio.to_thread(server.sendall, data))
        assert reply == [[-1, b""], [], None, None, large]

    run(scenario)


@pytest.mark.parametrize(
    ("data", "problem"),
    [
        *((data, "closed the connection") for data in (b":7", b"$3\r\nab", b"*2\r\n:1\r\n")),
        *((data, "not a valid") for data in (b"$-2\r\n", b"*x\r\n", b"HTTP/1.1\r\n", b"*1\r\n" * 5000)),
        *((data, "not a valid") for data in (b":x\r\n", b"\r\n", b":1\r\n:2\r\n", b":1\r\n:", b"+" * 70_000)),
    ],
    ids=lambda value: repr(value[:10]),
)
def test_truncated_or_invalid_reply_is_reported_and_closes_the_connection(data: bytes, problem: str) -> None:
    async def scenario(connection, server) -> None:
        def send() -> None:
            server.sendall(data)
            server.shutdown(socket.SHUT_WR)

        sending = asyncio.ensure_future(asyncio.to_thread(send))
        with pytest.raises(NoReplyError, match=problem):
            await connection.call(*MEASURE)
        await asyncio.wait([sending])
        assert not connection.is_open

    run(scenario)


def test_server_that_answers_while_it_loads_its_files_is_not_running(monkeypatch):
    async def answer(_self, _commands):
        return [b"redis_version:7.2.4\r\nserver_mode:cluster\r\nloading:1\r\nrole:master", b"", b"", [], []]

    monkeypatch.setattr(NodeConnection, "is_open", True)
    monkeypatch.setattr(NodeConnection, "try_pipeline", answer)
    nodes = RedisNodes({**dict.fromkeys(("password", "username", "tls", "port")), "timeout": 1})

    with pytest.raises(NoReplyError, match="is loading its data"):
        asyncio.run(nodes.read_node_report(Node("10.0.0.1")))


@pytest.mark.parametrize(
    ("error", "holds_writes", "is_unchecked"),
    [
        pytest.param(None, False, False, id="no pause"),
        pytest.param(NoReplyError(evidence="timeout", silent=True), True, False, id="a pause"),
        pytest.param(NoReplyError(evidence="closed"), False, True, id="the connection is lost"),
        pytest.param(CommandRefusedError("refused", "NOPERM"), False, True, id="no permission"),
        pytest.param(CommandRefusedError("refused", "ERR"), False, True, id="a renamed command"),
        pytest.param(CommandRefusedError("refused", "MOVED"), False, False, id="the slot has just moved"),
    ],
)
@pytest.mark.parametrize("is_open", [False, True])
def test_pause_is_ruled_out_only_by_an_answer_to_the_probe(error, holds_writes, is_unchecked, is_open):
    connection = Mock(is_open=is_open, open=AsyncMock(), call=AsyncMock(side_effect=[error or 0, b"cluster_state:ok"]))
    report = asyncio.run(_check_for_pause(report_of(2, {2: Fake("7000-7099")}), connection))
    assert (report.holds_writes, bool(report.why_writes_are_unchecked)) == (holds_writes, is_unchecked)
    assert slot_of_key(connection.call.call_args_list[0].args[1]) in range(7000, 7100)
    assert connection.open.call_count == holds_writes + (not is_open)


@pytest.mark.parametrize("node", [Fake(), Fake("0-99", info={"paused_timeout_milliseconds": "0"})])
def test_node_without_slots_or_with_its_own_report_of_a_pause_is_not_probed(node):
    report = report_of(1, {1: node})
    assert asyncio.run(_check_for_pause(report, None)) is report
