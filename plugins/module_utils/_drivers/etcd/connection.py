# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One HTTP or HTTPS connection to an etcd member, with a deadline on each request."""

import asyncio
import contextlib
import http.client
import select
import socket
import ssl
from collections.abc import Callable, Mapping, Sequence

from ..._io.http import HttpChannel, read_body
from ..._io.net import build_connect_error, resolve_host
from ..._io.request_guard import check_request_allowed
from ..._io.tls import TlsSettings, describe_host_mismatch
from ..._io.tls_failures import build_tls_error, find_tls_cause
from ..._model.endpoints import Endpoint
from ..._model.errors import UnreachableError
from ..._model.findings import Code

CONNECTION, ANSWER = "connection", "answer"
"""The phases in which a request can fail: while connecting, or while waiting for the reply."""
_MAX_BYTES = 16 * 1024 * 1024
_IDLE_TIMEOUT = 30.0
"""Seconds without any data after which a streamed reply counts as interrupted."""
_RESOLVE_TIMEOUT = 1.0
"""Seconds for the lookup that shows whether a connection timed out in DNS."""


class NotConnectedError(UnreachableError):
    """No connection was made, so the request was not sent."""

    default_code = Code.UNREACHABLE
    phase = CONNECTION


class PortRefusedError(NotConnectedError):
    """The connection was refused: the host is up, but nothing listens on the port."""

    refused = True


class NoReplyError(UnreachableError):
    """The request got no valid reply, so its outcome is unknown."""

    phase = ANSWER


class ClosedWithoutReplyError(NoReplyError):
    """The port accepted the connection and closed it without an HTTP reply, as a TLS port or a gRPC-only port does."""

    default_code = Code.WRONG_PROTOCOL


class Connection:
    """An HTTP connection to an etcd member, opened on demand and kept open.

    It carries one request at a time, in its own thread.

    :param names: further host names to accept in the member's certificate, besides ``host``.
    """

    def __init__(self, host: str, port: int, tls: TlsSettings | None, names: Sequence[str] = ()) -> None:
        self.host = host
        self.port = port
        self.names = names
        self.peer_ip = ""  # the IP address to which the connection was last opened
        self._tls = tls
        self._has_answered = False
        self._open: tuple[HttpChannel, http.client.HTTPConnection] | None = None

    async def request(
        self, path: str, body: bytes | None, headers: Mapping[str, str], seconds: float
    ) -> tuple[int, bytes]:
        """Send a POST request, or a GET request if there is no body. Return the status and the body of the reply.

        :raises UnreachableError: the connection failed, or there was no valid reply.
        """
        return await self._send_and_receive(
            lambda client: self._read_reply(client, path, body, headers), seconds, seconds
        )

    async def post_and_stream_lines(
        self, path: str, headers: Mapping[str, str], seconds: float, take: Callable[[bytes], None]
    ) -> None:
        """Send a POST request, and pass each line of the reply to the callback ``take``, in a worker thread."""

        def read_lines(client: http.client.HTTPConnection) -> None:
            client.request("POST", path, b"{}", headers)
            with client.getresponse() as response:
                while line := response.readline(_MAX_BYTES):
                    take(line)

        with contextlib.closing(self):
            await self._send_and_receive(read_lines, seconds, _IDLE_TIMEOUT)

    def close(self) -> None:
        """Close the connection, and interrupt any request in progress."""
        if self._open:
            self._open[0].close()
        self._open = None

    async def _send_and_receive[T](
        self, work: Callable[[http.client.HTTPConnection], T], seconds: float, idle: float
    ) -> T:
        now = asyncio.get_running_loop().time
        deadline = now() + seconds
        if self._open and _is_closed(self._open[1].sock):
            self.close()
        is_connected = bool(self._open)
        channel, client = self._open = self._open or self._create_client(idle)
        try:
            if not is_connected:
                # A separate step, so that it is certain whether the request may have been sent.
                await channel.run_async(seconds, lambda: self._connect(channel, client))
                is_connected = True
            check_request_allowed()
            return await channel.run_async(deadline - now(), lambda: self._run_and_convert_errors(work, client, idle))
        except BaseException as error:
            is_accepted = client.sock is not None
            self.close()  # a late reply must not be taken for the reply to the next request
            if isinstance(error, TimeoutError):
                raise await self._explain_timeout(seconds, is_accepted, is_connected) from None
            if isinstance(error, ClosedWithoutReplyError) and self.peer_ip and not self._has_answered:
                address = self.peer_ip, self.port
                found = await find_tls_cause(ClosedWithoutReplyError, str(self), self.host, address, self._tls)
                raise found or error from None
            raise

    async def _explain_timeout(self, seconds: float, is_accepted: bool, is_connected: bool) -> UnreachableError:
        """Return the error for the stage that timed out: the name, the port, the TLS handshake or the reply."""
        if is_connected:
            evidence = f"no reply from {self} within {seconds:g} s"
            return NoReplyError(evidence=evidence, code=Code.UNRESPONSIVE, silent=True)
        if is_accepted:
            evidence = f"{self} accepted the connection, and did not finish the TLS handshake within {seconds:g} s"
            return NotConnectedError(evidence=evidence, code=Code.UNRESPONSIVE)
        try:
            await resolve_host(self.host, asyncio.get_running_loop().time() + _RESOLVE_TIMEOUT, NotConnectedError)
        except NotConnectedError as error:
            return error
        return build_connect_error(NotConnectedError, str(self), TimeoutError())

    def _create_client(self, timeout: float) -> tuple[HttpChannel, http.client.HTTPConnection]:
        client = (
            http.client.HTTPSConnection(self.host, self.port, timeout=timeout, context=self._tls.context)
            if self._tls
            else http.client.HTTPConnection(self.host, self.port, timeout=timeout)
        )
        return HttpChannel(), client

    def _connect(self, channel: HttpChannel, client: http.client.HTTPConnection) -> None:
        self._has_answered = False
        try:
            channel.connect(client)
            self.peer_ip = client.sock.getpeername()[0] if client.sock else ""
        except TimeoutError:
            raise
        except (OSError, UnicodeError) as error:
            if self._tls and isinstance(error, ssl.SSLError):
                raise build_tls_error(NotConnectedError, str(self), error, self._tls) from None
            if self._tls and isinstance(error, ConnectionResetError):
                raise build_tls_error(NotConnectedError, str(self), ssl.SSLEOFError("EOF"), self._tls) from None
            kind = PortRefusedError if isinstance(error, ConnectionRefusedError) else NotConnectedError
            raise build_connect_error(kind, str(self), error) from None
        if self._tls and self._tls.check_hostname and isinstance(client.sock, ssl.SSLSocket):
            mismatch = describe_host_mismatch(client.sock.getpeercert(), (self.host, *self.names))
            if mismatch:
                raise NotConnectedError(evidence=f"{self}: {mismatch}", code=Code.TLS_FAILED)

    def _run_and_convert_errors[T](
        self, work: Callable[[http.client.HTTPConnection], T], client: http.client.HTTPConnection, timeout: float
    ) -> T:
        """Run a network operation, and convert socket and HTTP errors into this module's exceptions."""
        sock = client.sock
        try:
            if sock:
                sock.settimeout(timeout)
            return work(client)
        except TimeoutError:
            raise
        except (OSError, http.client.HTTPException) as error:
            raise self._explain_request_error(_read_tls_alert(sock) or error) from None

    def _explain_request_error(self, error: Exception) -> NoReplyError:
        if _is_closed_without_reply(error):
            evidence = f"{self} closed the connection without an HTTP reply"
            if self._has_answered:
                return ClosedWithoutReplyError(evidence=evidence, code=Code.CONNECTION_LOST)
            remedy = (
                "If etcd runs with --listen-client-http-urls, set driver_config.client_port to the port of that URL"
            )
            return ClosedWithoutReplyError(evidence=evidence, remedy=remedy)
        if self._tls and isinstance(error, ssl.SSLError):
            return build_tls_error(NoReplyError, str(self), error, self._tls)
        is_lost = isinstance(error, (OSError, http.client.IncompleteRead))
        return NoReplyError(
            evidence=f"the request to {self} failed: {_describe_error(error)}",
            code=Code.CONNECTION_LOST if is_lost else Code.WRONG_PROTOCOL,
        )

    def _read_reply(
        self, client: http.client.HTTPConnection, path: str, body: bytes | None, headers: Mapping[str, str]
    ) -> tuple[int, bytes]:
        client.request("GET" if body is None else "POST", path, body, headers)
        with client.getresponse() as response:
            self._has_answered = True
            content = read_body(response, _MAX_BYTES)
            if len(content) > _MAX_BYTES:
                raise NoReplyError(evidence=f"the reply of {self} is larger than {_MAX_BYTES >> 20} MiB")
            return response.status, content

    def __str__(self) -> str:
        return Endpoint(self.host, self.port).host_and_port


def _is_closed(sock: socket.socket | None) -> bool:
    """Return True if the member has closed an idle connection, for example because it was restarted."""
    if not sock:
        return True
    poll = select.poll()
    poll.register(sock, select.POLLIN)
    return bool(poll.poll(0))


def _read_tls_alert(sock: socket.socket | None) -> ssl.SSLError | None:
    """Read the TLS alert with which a member rejects the client certificate. In TLS 1.3 it follows the handshake."""
    if isinstance(sock, ssl.SSLSocket):
        try:
            sock.recv(1)
        except ssl.SSLEOFError:
            pass
        except ssl.SSLError as alert:
            return alert
        except OSError, ValueError:
            pass
    return None


def _is_closed_without_reply(error: Exception) -> bool:
    """Return True if the server closed the connection, after sending nothing or only an HTTP/2 frame."""
    is_frame = isinstance(error, http.client.BadStatusLine) and error.args[0].startswith("\0")
    return is_frame or isinstance(error, (ConnectionResetError, BrokenPipeError, ssl.SSLEOFError))


def _describe_error(error: Exception) -> str:
    if isinstance(error, http.client.HTTPException):
        return "the reply is truncated" if isinstance(error, http.client.IncompleteRead) else "it does not speak HTTP"
    return getattr(error, "strerror", None) or str(error) or type(error).__name__
