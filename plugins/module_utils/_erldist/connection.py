# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A connection to one Erlang node over the distribution protocol."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Any, cast

from .._io.net import (
    Address,
    Dial,
    build_connect_error,
    open_tcp_socket,
    parse_ip_literal,
    reply_by,
    resolve_host,
    split_deadline_among_addresses,
)
from .._io.request_guard import check_request_allowed
from .._model.errors import UnreachableError
from .._model.findings import Code
from . import epmd
from .calls import CallBatch, CallResult, PendingCalls, RemoteCall
from .decoder import MAX_BYTES
from .errors import (
    CallTimeout,
    ConnectionLost,
    CookieRejected,
    EpmdUnreachable,
    NameInUse,
    NodeUnreachable,
    ProtocolError,
    TlsFailed,
)
from .handshake import Handshake, draw_own_names
from .terms import Pid, TermError
lazy from .._io.tls import TlsSettings
lazy from .tls_session import TlsStream

_TLS_ALERT = b"\x15\x03"
_AMQP = b"AMQP"
_TICK = b"\x00\x00\x00\x00"
_NAMES_TO_TRY = 5


class NodeConnection(asyncio.Protocol):
    """A connection to one Erlang node, created with :meth:`open`.

    ``name`` is the member's node name. ``own_name`` is our node name, which the member lists among its hidden nodes.
    ``on_change`` is called when the member sends a notice to :attr:`pid`, or when the open connection is lost.
    """

    def __init__(
        self,
        name: str,
        where: str,
        cookie: str,
        own_name: str,
        first: Sequence[RemoteCall],
        tls: TlsStream | None,
    ) -> None:
        self.name = name
        self.own_name = own_name
        self.on_change: Callable[[], object] = bool
        self._where = where
        self._loop = asyncio.get_running_loop()
        self._tls = tls
        self._handshake = Handshake(name, where, cookie, own_name, length_bytes=4 if tls else 2)
        self._ready: asyncio.Future[None] = self._loop.create_future()
        self._calls: PendingCalls | None = None
        self._first_batch = CallBatch(first, self._loop.create_future())
        self._after_handshake: PendingCalls | None = None
        self._transport: asyncio.Transport | None = None
        self._buffer = bytearray()
        self._bytes_received = 0
        self._close_reason: UnreachableError | None = None

    @classmethod
    async def open(
        cls,
        name: str,
        address: str | None = None,
        *,
        cookie: str,
        others: Sequence[str] = (),
        port: int | None = None,
        epmd_port: int = 4369,
        own_name: str | None = None,
        first: Sequence[RemoteCall] = (),
        dial: Dial = open_tcp_socket,
        tls: TlsSettings | None = None,
        timeout: float,
    ) -> NodeConnection:
        """Connect to a member as a hidden node.

        :param name: the member's full node name. Its host is the part after the first ``@``, unless ``address`` is set.
        :param address: an IP address or a host name.
        :param others: more IP addresses of the member, tried after ``address``. Invalid entries are ignored.
        :param port: the distribution port. If None, it is looked up in epmd.
        :param own_name: our node name. If None, a name is drawn at random, and another one if that name is taken.
        :param first: remote calls to send during the handshake, with the challenge reply. The member is not
            authenticated at that point, so they must not contain a secret.
            :meth:`results_of_calls_sent_with_handshake` returns their results after authentication.
        :param dial: the function that opens a socket to a port of the member.
        :param tls: the TLS settings, or None for plain TCP. The connection to epmd never uses TLS.
        :param timeout: seconds for the whole operation, including name resolution.
        :raises UnreachableError: the member cannot be reached. The subclass identifies the cause.
        """
        deadline = asyncio.get_running_loop().time() + timeout
        short_name, at, host = name.partition("@")
        if not (short_name and at and host):
            raise NodeUnreachable.at(repr(name), "erlang.invalid_name")
        addresses = await resolve_host(address or host, deadline, EpmdUnreachable if port is None else NodeUnreachable)
        addresses = (
            list(dict.fromkeys([*addresses, *filter(None, map(parse_ip_literal, others))])) if others else addresses
        )
        failures: list[UnreachableError] = []

        async def connect(target: Address, member_port: int, deadline: float, own: str) -> NodeConnection:
            where = target.format_with_port(member_port)
            connection = cls(name, where, cookie, own, first, TlsStream(tls, host, where) if tls else None)
            await connection._connect(dial, target, member_port, deadline, timeout, is_host_up=not port)
            return connection

        for target, address_deadline in split_deadline_among_addresses(addresses, deadline):
            try:
                member_port = port or await epmd.look_up_port(name, target, epmd_port, address_deadline, dial)
                connect_as = partial(connect, target, member_port, address_deadline)
                return await (connect_as(own_name) if own_name else _connect_under_free_name(connect_as))
            except (EpmdUnreachable, NodeUnreachable) as error:
                failures.append(error)
            except CookieRejected:
                await _check_still_listening(dial, target, member_port, address_deadline)
                raise
        raise failures[-1]

    @property
    def creation(self) -> int:
        """The number that the member drew when it started."""
        return self._handshake.peer_creation

    @property
    def pid(self) -> Pid | None:
        """The process ID under which the member knows us, once the handshake is done."""
        return self._calls.pid if self._calls else None

    async def _connect(
        self, dial: Dial, target: Address, port: int, deadline: float, timeout: float, is_host_up: bool
    ) -> None:
        try:
            sock = await dial(target, port, deadline)
        except OSError as error:
            failure = build_connect_error(NodeUnreachable, self._where, error, is_host_up=is_host_up)
            failure.is_down = failure.finding.code == Code.PORT_CLOSED
            raise failure from None
        try:
            await self._loop.create_connection(lambda: self, sock=sock)
            async with reply_by(deadline):
                await self._ready
        except TimeoutError:
            self._abort_with_error(self._handshake_timeout_error(timeout))
            raise cast(UnreachableError, self._close_reason) from None
        except BaseException:
            self.close()
            raise

    @property
    def closed(self) -> bool:
        """True if the connection was closed by either side, or was lost."""
        return self._close_reason is not None

    def close(self) -> None:
        """Close the connection and fail all pending calls. Safe to call twice."""
        # A template would make every healthy run compile the messages.
        self._abort_with_error(ConnectionLost(evidence=f"the connection to {self._where} was closed by the driver"))

    async def call_all(self, calls: Sequence[RemoteCall], timeout: float) -> list[CallResult]:
        """Send several calls in one write and wait for all results. The member runs them concurrently.

        Any number of batches can be pending at once. As with ``rpc``, a value that a function throws is its result.

        :param timeout: seconds for the whole batch.
        :returns: the results in the order of the calls. The result of a failed call is a BadRpc, which is not raised.
        :raises UnreachableError: the connection was lost, or the batch timed out.
        """
        if self._close_reason or not self._calls or not self._transport:
            raise (self._close_reason or ConnectionLost.at(self._where, "erlang.not_connected")).with_traceback(None)
        if not calls:
            return []
        check_request_allowed()
        batch = CallBatch(calls, self._loop.create_future())
        self._send(self._calls.register_pending_calls_and_encode(batch))
        return await self._wait_for_results(batch, self._calls, timeout)

    async def results_of_calls_sent_with_handshake(self, timeout: float) -> list[CallResult]:
        """Return the results of the calls that were sent with the handshake; see :meth:`call_all`."""
        if not self._calls:
            raise ConnectionLost.at(self._where, "erlang.not_connected")
        return await self._wait_for_results(self._first_batch, self._calls, timeout) if self._first_batch.calls else []

    async def _wait_for_results(self, batch: CallBatch, calls: PendingCalls, timeout: float) -> list[CallResult]:
        received_before = self._bytes_received
        try:
            async with reply_by(self._loop.time() + timeout):
                return list(await batch.future)
        except TimeoutError:
            texts = ", ".join(call.text for call in batch.calls)
            raise self._timeout_error(f"answer {texts}", timeout, received_before) from None
        finally:
            if not batch.has_all_replies:
                calls.abandon_batch(batch)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        if self._close_reason:
            self._transport.abort()
        else:
            self._transport.write(self._tls.start() if self._tls else self._handshake.start())

    def connection_lost(self, exc: Exception | None) -> None:
        if self.closed:
            return
        if self._calls:
            self.on_change()
            self._abort_with_error(ConnectionLost.at(self._where, "erlang.closed"))
        elif self._tls and not self._tls.open:
            self._abort_with_error(ConnectionLost.at(self._where, "stages.tls_closed"))
        else:
            self._abort_with_error(self._handshake.error_for_early_close())

    def eof_received(self) -> None:
        self.connection_lost(None)  # by default, asyncio would wait until the write buffer is flushed

    def data_received(self, data: bytes) -> None:
        self._bytes_received += len(data)
        if not self._tls:
            self._handle_data(data)
            return
        self._handle_data(self._decrypt(self._tls, data))
        if self._tls.ended:
            self.connection_lost(None)  # the member may be waiting for us to close first

    def _handle_data(self, data: bytes) -> None:
        self._buffer += data
        try:
            while not self._close_reason and (frame := self._next_frame()) is not None:
                self._handle_frame(frame)
        except UnreachableError as error:
            self._abort_with_error(error)
        except TermError as error:
            self._abort_with_error(ProtocolError.at(self._where, "erlang.invalid_message", error=str(error)))

    def _decrypt(self, tls: TlsStream, data: bytes) -> bytes:
        """Decrypt received bytes and advance the TLS handshake. On a TLS error, fail the connection and return b''."""
        was_open = tls.open
        try:
            data = tls.process_received_bytes(data)
            if tls.open and not was_open:
                self._send(self._handshake.start())
        except TlsFailed as error:
            self._send_pending_tls_output(tls)
            self._abort_with_error(error)
            return b""
        self._send_pending_tls_output(tls)
        return data

    def _send_pending_tls_output(self, tls: TlsStream) -> None:
        if self._transport:
            self._transport.write(tls.pending_output())

    def _next_frame(self) -> bytes | None:
        """Remove the first frame from the received bytes and return it, or return None if it is incomplete."""
        header, limit = (4, MAX_BYTES) if self._calls else (self._handshake.length_bytes, Handshake.MAX_FRAME)
        size = int.from_bytes(self._buffer[:header], "big")
        if size > limit and len(self._buffer) >= header:
            if not self._tls and not self._calls and self._buffer.startswith(_TLS_ALERT):
                raise TlsFailed.at(self._where, "stages.tls_required")
            if self._buffer.startswith(_AMQP):
                raise ProtocolError.at(self._where, "erlang.amqp_port")
            raise ProtocolError.at(self._where, "erlang.message_too_long", size=size, limit=limit)
        if len(self._buffer) < header + size:
            return None
        frame = bytes(self._buffer[header : header + size])
        del self._buffer[: header + size]
        return frame

    def _handle_frame(self, frame: bytes) -> None:
        if self._calls:
            if frame:
                self._calls.deliver_reply(frame, self.on_change)
            else:
                self._send_keepalive_tick()
            return
        reply = self._handshake.handle_frame(frame)
        if reply:
            self._after_handshake = PendingCalls(self.own_name, self._handshake.creation, self.name)
            self._send(reply + self._after_handshake.register_pending_calls_and_encode(self._first_batch))
        if self._handshake.done:
            self._calls = self._after_handshake
            if not self._ready.done():
                self._ready.set_result(None)

    def _send_keepalive_tick(self) -> None:
        # One pending tick is enough: a peer that sends ticks and reads nothing must not fill our memory.
        if self._transport and not self._transport.get_write_buffer_size():
            self._send(_TICK)

    def _send(self, data: bytes) -> None:
        if data and self._transport and not self._transport.is_closing():
            self._transport.write(self._tls.encrypt(data) if self._tls else data)

    def _handshake_timeout_error(self, timeout: float) -> CallTimeout:
        if self._tls and not self._tls.open:
            return self._timeout_error("finish the TLS handshake", timeout, 0, may_lack_tls=True)
        return self._timeout_error("finish the handshake", timeout, 0)

    def _timeout_error(self, task: str, timeout: float, received_before: int, **facts: bool) -> CallTimeout:
        silent = self._bytes_received == received_before
        error = CallTimeout.at(self._where, "erlang.timeout", task=task, seconds=timeout, is_silent=silent, **facts)
        error.silent = silent
        return error

    def _abort_with_error(self, error: UnreachableError) -> None:
        """Abort the connection and fail all pending calls. Every error and every close goes through this method."""
        if self._close_reason:
            return
        self._close_reason = error
        self._buffer = bytearray()
        waiting: list[asyncio.Future[Any]] = [self._ready]
        if self._calls:
            waiting += [batch.future for batch in self._calls.waiting_batches()]
        for future in waiting:
            if not future.done():
                future.set_exception(error)
                future.exception()  # marks it as retrieved, in case no task awaits the future
        if self._transport:
            self._transport.abort()


async def _connect_under_free_name(connect_as: Callable[[str], Awaitable[NodeConnection]]) -> NodeConnection:
    """Connect under a random name. Try other names if another run has drawn the same one.

    If both handshakes overlap, the member may just close the connection, as it does for a wrong cookie. So that failure
    is reported only if it happens twice.
    """
    names = draw_own_names(_NAMES_TO_TRY)
    closed: UnreachableError | None = None
    while True:
        try:
            return await connect_as(names.pop(0))
        except NameInUse:
            if not names:
                raise
        except (CookieRejected, ConnectionLost) as error:
            if closed or not names or error.finding.code == Code.TLS_FAILED:
                raise
            closed = error
        except CallTimeout as error:
            raise closed or error from None  # the first handshake may have used up the time


async def _check_still_listening(dial: Dial, target: Address, port: int, deadline: float) -> None:
    """Raise ConnectionLost if a node has exited. Both an exit and a rejected cookie just close the connection."""
    try:
        (await dial(target, port, deadline)).close()
    except ConnectionRefusedError:
        raise ConnectionLost.at(target.format_with_port(port), "erlang.stopped") from None
    except OSError, UnreachableError:
        return
