# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of the Erlang distribution client against fake peers that violate the protocol."""

import asyncio
import contextlib
import itertools
import ssl
import struct
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.tls_config import load_tls
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist import epmd as client_epmd
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.connection import NodeConnection
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import (
    CallTimeout,
    ConnectionLost,
    CookieRejected,
    EpmdUnreachable,
    NodeUnreachable,
    ProtocolError,
    TlsFailed,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._io.tls import TlsSettings

from tests.harness.certificates import CertificateAuthority
from tests.harness.erlang.beam import COOKIE
from tests.harness.findings import raises_finding

type Serve = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


def open_at_fake(
    serve: Serve,
    *,
    as_epmd: bool = False,
    timeout: float = 20,
    tls: TlsSettings | None = None,
    server_tls: ssl.SSLContext | None = None,
) -> None:
    """Start a fake node or epmd that runs ``serve``, and open a connection to it."""

    async def run() -> None:
        async def connected(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with contextlib.suppress(ConnectionError, asyncio.CancelledError):
                await serve(reader, writer)
            writer.close()

        server = await asyncio.start_server(connected, "127.0.0.1", 0, ssl=server_tls)
        port = server.sockets[0].getsockname()[1]
        target = {"epmd_port": port} if as_epmd else {"port": port}
        try:
            connection = await NodeConnection.open("app@127.0.0.1", cookie=COOKIE, timeout=timeout, tls=tls, **target)
            connection.close()
        finally:
            server.close()

    asyncio.run(run())


def sends(*answers: bytes) -> Serve:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.read(100)
        for answer in answers:
            writer.write(answer)
            await writer.drain()

    return serve


def sends_slowly(beginning: bytes) -> Serve:
    """Return a server that sends one byte every 20 ms, forever."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        for byte in itertools.chain(beginning, itertools.repeat(120)):
            writer.write(bytes((byte,)))
            await writer.drain()
            await asyncio.sleep(0.02)

    return serve


async def never_replies(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    while await reader.read(100):
        pass


@pytest.mark.parametrize("answer", [b"HTTP/1.1 400 Bad Request\r\n\r\n", b"\xff" * 70_000, b"\x00\x00", b"\x00\x01s"])
def test_invalid_handshake_data_is_reported(answer: bytes) -> None:
    with pytest.raises(ProtocolError, match="127.0.0.1:"):
        open_at_fake(sends(answer))


def test_peer_that_closes_during_the_handshake_is_reported() -> None:
    with pytest.raises(ConnectionLost, match="during the handshake"):
        open_at_fake(sends())


def test_slow_peer_cannot_extend_the_handshake_timeout() -> None:
    with pytest.raises(CallTimeout, match="did not finish the handshake within 2 s") as caught:
        open_at_fake(sends_slowly(b"\x0f\xff"), timeout=2)
    assert not caught.value.silent
    with pytest.raises(CallTimeout) as caught:
        open_at_fake(never_replies, timeout=1)
    assert caught.value.silent


def test_cancelled_connect_closes_its_socket() -> None:
    async def run() -> None:
        taken, left = asyncio.Event(), asyncio.Event()

        async def connected(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            taken.set()
            await never_replies(reader, writer)
            left.set()
            writer.close()

        server = await asyncio.start_server(connected, "127.0.0.1", 0)
        port = server.sockets[0].getsockname()[1]
        opening = asyncio.ensure_future(NodeConnection.open("a@127.0.0.1", cookie=COOKIE, port=port, timeout=60))
        await taken.wait()
        opening.cancel()
        with pytest.raises(asyncio.CancelledError):
            await opening
        await asyncio.wait_for(left.wait(), 20)
        server.close()

    asyncio.run(run())


@pytest.mark.parametrize(
    "answer",
    [
        b"HTTP/1.1 400 Bad Request\r\n\r\n",
        b"\x77\x00\x00",
        b"\x77\x00" + b"\xff" * 5000,
        b"\x77\x00\x11\x11\x4d\x00\x00\x06\x00\x05\x00\x05other\x00\x00",
        b"\x77\x00\x00\x00\x4d\x00\x00\x06\x00\x05\x00\x03app\x00\x00",
        b"",
    ],
)
def test_invalid_epmd_response_is_reported(answer: bytes) -> None:
    with pytest.raises(ProtocolError, match="is not epmd"):
        open_at_fake(sends(answer), as_epmd=True)


def test_unresponsive_epmd_times_out() -> None:
    with raises_finding(EpmdUnreachable, "erlang.epmd_silent") as caught:
        open_at_fake(never_replies, as_epmd=True, timeout=1)
    assert caught.value.silent
    with pytest.raises(EpmdUnreachable) as caught:
        open_at_fake(sends_slowly(b"\x77\x00"), as_epmd=True, timeout=2)
    assert not caught.value.silent


@pytest.mark.parametrize(
    "answer",
    [b"", b"\x00\x00", b"\x00\x00\x11\x11name a at port 1", b"\x00\x00\x11\x11hello\n", b"\xff" * 2_000_000],
)
def test_truncated_epmd_name_list_is_an_error(answer: bytes) -> None:
    async def run() -> None:
        async def connected(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with contextlib.suppress(ConnectionError):
                await sends(answer)(reader, writer)
            writer.close()

        server = await asyncio.start_server(connected, "127.0.0.1", 0)
        try:
            await client_epmd.list_registered_nodes("127.0.0.1", server.sockets[0].getsockname()[1], 20)
        finally:
            server.close()

    with pytest.raises(ProtocolError):
        asyncio.run(run())


class TestTls:
    ALERT = b"\x15\x03\x03\x00\x02\x02"

    @pytest.fixture
    def tls(self) -> TlsSettings | None:
        return load_tls({"tls": {"validate_certs": False}})

    @pytest.fixture
    def server_context(self, tmp_path: Path) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(CertificateAuthority(tmp_path).issue("127.0.0.1"))
        return context

    @pytest.mark.parametrize(
        ("answer", "template", "facts"),
        [
            (b"HTTP/1.1 400 Bad Request\r\n\r\n", "tls_unused", {}),
            (b"\x00\x03sok", "tls_unused", {}),
            (b"\xff" * 70_000, "tls_unused", {}),
            (ALERT + b"\x46", "tls_refused", {"alert": "protocol version", "may_need_certificate": False}),
            (ALERT + b"\x28", "tls_refused", {"alert": "handshake failure", "may_need_certificate": True}),
            (ALERT + b"\x30", "client_certificate_missing", {"alert": "unknown ca"}),
            (b"\x16\x03\x03\x00\x04\x0e\x00\x00\x00", "tls_error", {}),
        ],
    )
    def test_invalid_tls_data_or_alert_is_reported(
        self, tls: TlsSettings, answer: bytes, template: str, facts: dict[str, object]
    ) -> None:
        with raises_finding(TlsFailed, f"stages.{template}", **facts) as caught:
            open_at_fake(sends(answer), tls=tls)
        assert not caught.value.silent

    def test_peer_that_closes_during_the_tls_handshake_is_reported(self, tls: TlsSettings) -> None:
        with pytest.raises(ConnectionLost, match="during the TLS handshake"):
            open_at_fake(sends(), tls=tls)

    def test_slow_peer_cannot_extend_the_tls_handshake_timeout(self, tls: TlsSettings) -> None:
        with pytest.raises(CallTimeout, match="did not finish the TLS handshake within 2 s") as caught:
            open_at_fake(sends_slowly(b"\x16\x03\x03\x40\x00"), timeout=2, tls=tls)
        assert not caught.value.silent
        with pytest.raises(CallTimeout) as caught:
            open_at_fake(never_replies, timeout=1, tls=tls)
        assert caught.value.silent

    @pytest.mark.parametrize("answer", [b"HTTP/1.1 400 Bad Request\r\n\r\n", b"\x00\x00\x00\x00", b"\xff" * 70_000])
    def test_invalid_handshake_data_inside_tls_is_reported(
        self, tls: TlsSettings, server_context: ssl.SSLContext, answer: bytes
    ) -> None:
        with pytest.raises(ProtocolError, match="127.0.0.1:"):
            open_at_fake(sends(answer), tls=tls, server_tls=server_context)

    def test_peer_that_closes_after_the_tls_handshake_is_reported(
        self, tls: TlsSettings, server_context: ssl.SSLContext
    ) -> None:
        with raises_finding(ConnectionLost, "erlang.closed", in_handshake=True):
            open_at_fake(sends(), tls=tls, server_tls=server_context)

    def test_slow_peer_inside_tls_cannot_extend_the_timeout(
        self, tls: TlsSettings, server_context: ssl.SSLContext
    ) -> None:
        with pytest.raises(CallTimeout, match="did not finish the handshake within 2 s") as caught:
            open_at_fake(sends_slowly(b"\x00\x00\x0f\xff"), timeout=2, tls=tls, server_tls=server_context)
        assert not caught.value.silent

    def test_invalid_tls_server_name_is_reported(self, tls: TlsSettings) -> None:
        opening = NodeConnection.open(f"app@{'x' * 64}.net", "127.0.0.1", cookie=COOKIE, port=1, timeout=20, tls=tls)
        with pytest.raises(TlsFailed, match="not a valid TLS server name"):
            asyncio.run(opening)


@pytest.mark.parametrize(
    ("then", "error"), [("exits", NodeUnreachable), ("rejects", CookieRejected), ("hangs", CookieRejected)]
)
def test_closed_login_is_a_rejected_cookie_unless_the_node_has_exited(then: str, error: type[Exception]) -> None:
    logins = []
    name = b"app@127.0.0.1"
    challenge = b"N" + struct.pack(">QIIH", 0x0D07DF7FBD, 1, 1, len(name)) + name

    async def run() -> None:
        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            if then == "hangs" and logins:
                await reader.read()
            elif await reader.read(100):
                logins.append(writer)
                writer.write(b"".join(struct.pack(">H", len(frame)) + frame for frame in (b"sok", challenge)))
                await reader.read(100)
            if then == "exits":
                server.close()
            writer.close()

        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        with contextlib.closing(server):
            await NodeConnection.open(name.decode(), cookie=COOKIE, port=server.sockets[0].getsockname()[1], timeout=3)

    with pytest.raises(error):
        asyncio.run(run())
