# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A connection to a single Redis node, which does not follow redirects or retry commands.

It speaks RESP2, the default of every server. redis-py has no public way to return an error reply unchanged.
"""

import asyncio
import ssl
from collections.abc import Sequence
from typing import Any, NamedTuple

from ..._io.net import (
    build_connect_error,
    open_tcp_socket,
    reply_by,
    resolve_host,
    split_deadline_among_addresses,
)
from ..._io.request_guard import check_request_allowed
from ..._io.text import make_printable
from ..._io.tls import TlsSettings, describe_host_mismatch
from ..._io.tls_failures import build_tls_error, find_tls_cause
from ..._model.endpoints import Endpoint
from ..._model.errors import ClusterError, UnreachableError
from ..._model.findings import Code

CONNECTION, ANSWER = "connection", "answer"
"""The phases in which a query of a node can fail: while connecting, or while waiting for the reply."""
GOSSIP = 30.0
"""Seconds to wait for gossip to spread a change, which takes up to half of cluster-node-timeout (default: 15 s)."""
BUS_OFFSET = 10000
"""The default offset from a node's client port to its cluster bus port."""
_MAX_ERROR_LENGTH = 300
_MAX_LINE_LENGTH = 2**16
_MAX_DEPTH = 32

type Command = Sequence[str | bytes | int]


class NotConnectedError(UnreachableError):
    """The connection to the node could not be made, so the command was not sent."""

    default_code = Code.UNREACHABLE
    phase = CONNECTION


class NoReplyError(UnreachableError):
    """The node did not reply to a command, so it is unknown whether the command ran."""

    phase = ANSWER


class CommandRefusedError(ClusterError):
    """A node answered a command with an error. ``code`` is the first word of the error, such as NOPERM."""

    def __init__(self, message: str, code: str = "") -> None:
        super().__init__(message)
        self.code = code


class ConnectionSettings(NamedTuple):
    """The timeout, TLS settings and login for all nodes of a cluster. ``timeout`` is in seconds."""

    timeout: float
    tls: TlsSettings | None = None
    username: str | None = None
    password: str | None = None

    @property
    def credentials(self) -> tuple[str, ...]:
        """The user name and password for the login; empty if the nodes need no login."""
        return (self.username or "default", self.password or "") if self.username or self.password else ()


class _ErrorReply(NamedTuple):
    text: str


class _Streams(NamedTuple):
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter


class NodeConnection:
    """The connection to one Redis node. ``peer_ip``: the IP address to which the connection was last opened.

    :param names: further host names to accept in the node's certificate, besides ``host``.
    """

    def __init__(self, host: str, port: int, access: ConnectionSettings, names: Sequence[str] = ()) -> None:
        self.host = host
        self.port = port
        self.peer_ip = ""
        self._access = access
        self._names = names
        self._streams: _Streams | None = None
        self._has_answered = False
        self._in_use = asyncio.Lock()

    def __str__(self) -> str:
        return Endpoint(self.host, self.port).host_and_port

    @property
    def is_open(self) -> bool:
        return self._streams is not None

    async def open(self) -> None:
        """Connect and log in.

        :raises UnreachableError: the node cannot be reached.
        :raises CommandRefusedError: the node rejects the login.
        """
        self.close()
        deadline = asyncio.get_running_loop().time() + self._access.timeout
        failures: list[NotConnectedError] = []
        for address, until in split_deadline_among_addresses(
            await resolve_host(self.host, deadline, NotConnectedError), deadline
        ):
            try:
                sock = await open_tcp_socket(address, self.port, until)
            except OSError as error:
                failures.append(build_connect_error(NotConnectedError, str(self), error))
                failures[-1].refused = isinstance(error, ConnectionRefusedError)
                continue
            self._streams = await self._open_streams(sock, deadline)
            self.peer_ip, self._has_answered = address.ip, False
            if self._access.credentials:
                await self.call("AUTH", *self._access.credentials)
            return
        raise failures[-1]

    async def call(self, *command: str | bytes | int) -> Any:
        """Run one command and return its reply."""
        return (await self.run_pipeline([command]))[0]

    async def run_status_commands(self, commands: Sequence[Command], timeout: float | None = None) -> None:
        """Run commands that reply with a status such as OK, and check each status."""
        self.check_statuses(await self.run_pipeline(commands, timeout))

    def check_statuses(self, replies: Sequence[Any]) -> None:
        """Close the connection and raise ``NoReplyError`` unless each reply is a status such as OK."""
        for reply in replies:
            if not (isinstance(reply, bytes) and reply.startswith((b"OK", b"NOKEY", b"BUMPED", b"STILL"))):
                self.close()
                raise self._build_protocol_error()

    async def run_pipeline(self, commands: Sequence[Command], timeout: float | None = None) -> list[Any]:
        """Send several commands in one pipeline, and return their replies.

        :raises UnreachableError: the connection is closed, or has just failed.
        :raises CommandRefusedError: a command failed. The commands after it were still run.
        """
        return raise_first_refusal(await self.try_pipeline(commands, timeout))

    async def try_pipeline(self, commands: Sequence[Command], timeout: float | None = None) -> list[Any]:
        """Like :meth:`run_pipeline`, but return a ``CommandRefusedError`` as the reply of each command that failed."""
        seconds = timeout or self._access.timeout
        async with self._in_use:
            if not self._streams:
                raise NotConnectedError(evidence=f"the connection to {self} was lost", code=Code.CONNECTION_LOST)
            check_request_allowed()
            try:
                async with reply_by(asyncio.get_running_loop().time() + seconds):
                    replies = await _send_and_read_replies(self._streams, commands)
            except BaseException as error:
                self.close()
                if not isinstance(error, Exception):
                    raise
                raise await self._explain_no_reply(error, seconds) from None
        self._has_answered = True
        return [
            self._build_command_error(command, reply.text) if isinstance(reply, _ErrorReply) else reply
            for command, reply in zip(commands, replies, strict=False)
        ]

    def close(self) -> None:
        if self._streams:
            self._streams.writer.transport.abort()
        self._streams = None

    async def _open_streams(self, sock: Any, deadline: float) -> _Streams:
        """Start TLS if it is configured, and return the streams for the socket."""
        tls = self._access.tls
        options: dict[str, Any] = {"ssl": tls.context, "server_hostname": self.host} if tls else {}
        try:
            async with reply_by(deadline):
                reader, writer = await asyncio.open_connection(sock=sock, **options)
        except (OSError, ValueError) as error:
            sock.close()
            if tls and isinstance(error, ssl.SSLError):
                raise build_tls_error(NotConnectedError, str(self), error, tls) from None
            what = "timed out" if isinstance(error, TimeoutError) else "failed"
            advice = (
                "Check that the port is the node's tls-port. If the node does not use TLS, remove driver_config.tls"
            )
            raise NotConnectedError(
                evidence=f"the TLS handshake with {self} {what}",
                remedy=advice + self._wrong_port_hint,
                code=Code.TLS_FAILED,
            ) from None
        if tls and tls.check_hostname:
            mismatch = describe_host_mismatch(writer.get_extra_info("peercert"), (self.host, *self._names))
            if mismatch:
                writer.transport.abort()
                raise NotConnectedError(evidence=f"{self}: {mismatch}", code=Code.TLS_FAILED)
        return _Streams(reader, writer)

    @property
    def _wrong_port_hint(self) -> str:
        if self.port <= BUS_OFFSET:
            return ""
        return f". If {self.port} is the cluster bus port, use the client port, usually {self.port - BUS_OFFSET}"

    async def _explain_no_reply(self, error: Exception, seconds: float) -> NoReplyError:
        if isinstance(error, TimeoutError):
            return NoReplyError(
                evidence=f"{self} did not respond within {seconds:g} s", code=Code.UNRESPONSIVE, silent=True
            )
        if not isinstance(error, (OSError, asyncio.IncompleteReadError)):
            return self._build_protocol_error()
        if self._has_answered:
            return NoReplyError(evidence=f"{self} closed the connection", code=Code.CONNECTION_LOST)
        tls = self._access.tls
        if tls and isinstance(error, ssl.SSLError) and "ALERT" in str(error):
            return build_tls_error(NoReplyError, str(self), error, tls)
        found = await find_tls_cause(NoReplyError, str(self), self.host, (self.peer_ip, self.port), tls)
        return found or NoReplyError(
            evidence=f"{self} closed the connection without a reply{self._wrong_port_hint}", code=Code.CONNECTION_LOST
        )

    def _build_protocol_error(self) -> NoReplyError:
        return NoReplyError(evidence=f"{self} sent a reply that is not a valid Redis reply", code=Code.WRONG_PROTOCOL)

    def _build_command_error(self, command: Command, error: str) -> CommandRefusedError:
        code = error.partition(" ")[0]
        name = " ".join(map(str, command[: 2 if command[0] in ("CLUSTER", "CLIENT", "FUNCTION") else 1]))
        if code == "NOAUTH":
            return CommandRefusedError(f"{self} requires a password: set driver_config.password", code)
        if code == "WRONGPASS":
            return CommandRefusedError(
                f"{self} rejected the login: check driver_config.username and driver_config.password", code
            )
        # An error may quote the arguments of its command, and may cut a password short.
        error = error.partition(", with args beginning with")[0]
        if self._access.password:
            error = error.replace(self._access.password, "********")
        advice = (
            ". See docs/docsite/rst/redis_cluster.rst for the ACL permissions that the driver needs"
            if "NOPERM" in error
            else ""
        )
        return CommandRefusedError(
            f"{self} refused {name}: {make_printable(error[:_MAX_ERROR_LENGTH]).rstrip('.')}{advice}", code
        )


def raise_first_refusal(replies: list[Any]) -> list[Any]:
    """Return the replies of a pipeline, unless one of them is a ``CommandRefusedError``."""
    for reply in replies:
        if isinstance(reply, CommandRefusedError):
            raise reply
    return replies


async def _send_and_read_replies(streams: _Streams, commands: Sequence[Command]) -> list[Any]:
    if commands:
        streams.writer.write(_pack_commands(commands))
        await streams.writer.drain()
    return await _read_replies(streams.reader, len(commands))


async def _read_replies(stream: asyncio.StreamReader, count: int) -> list[Any]:
    """Read replies of any type. They are parsed in chunks, because a call to the stream for each line is slow."""
    replies: list[Any] = []
    arrays = [(replies, count)]  # the unfinished arrays, with their sizes
    data, start = b"", 0
    while arrays:
        items, wanted = arrays[-1]
        if len(items) == wanted:
            arrays.pop()
            continue
        end = data.find(b"\r\n", start)
        if end < 0:
            if len(data) - start > _MAX_LINE_LENGTH:
                raise ValueError("a reply is too long")
            if not (more := await stream.read(_MAX_LINE_LENGTH)):
                raise ConnectionResetError
            data, start = data[start:] + more, 0
            continue
        line, start = data[start:end], end + 2
        kind, size = line[:1], line[1:]
        if kind == b"$" and size.isdigit():
            end = start + int(size)
            if len(data) < end + 2:
                data += await stream.readexactly(end + 2 - len(data))
            items.append(data[start:end])
            start = end + 2
        elif kind == b"*" and size.isdigit() and len(arrays) < _MAX_DEPTH:
            items.append([])
            arrays.append((items[-1], int(size)))
        else:
            items.append(_parse_one_line_reply(line))
    if start < len(data):
        raise ValueError("there are more replies than commands")
    return replies


def _parse_one_line_reply(line: bytes) -> int | bytes | _ErrorReply | None:
    kind = line[:1]
    if kind == b":":
        return int(line[1:])
    if kind == b"+":
        return line[1:]
    if kind == b"-":
        return _ErrorReply(line[1:].decode(errors="replace"))
    if line in (b"$-1", b"*-1"):
        return None
    raise ValueError("a reply is not an integer, a status, an error or nil")


def _pack_commands(commands: Sequence[Command]) -> bytes:
    """Encode commands as RESP arrays."""
    parts = []
    for command in commands:
        parts.append(b"*%d\r\n" % len(command))
        for argument in command:
            data = argument if isinstance(argument, bytes) else str(argument).encode()
            parts.append(b"$%d\r\n%b\r\n" % (len(data), data))
    return b"".join(parts)
