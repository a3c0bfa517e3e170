# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One HTTP or HTTPS connection to an etcd member, with a deadline on each request."""

from __future__ import annotations

import asyncio
import contextlib
import http.client
import queue
import select
import socket
import ssl
import threading
from typing import Any, Callable, Mapping, Optional, Sequence, TypeVar

from ..._io.request_guard import check_request_allowed
from ..._io.tls import TlsSettings, describe_host_mismatch
from ..._model.endpoints import Endpoint
from ..._model.errors import UnreachableError

T = TypeVar("T")

CONNECTION, ANSWER = "connection", "answer"
"""The phases in which a request can fail: while connecting, or while waiting for the reply."""
_MAX_BYTES = 16 * 1024 * 1024
_IDLE_TIMEOUT = 30.0
"""Seconds without any data after which a streamed reply counts as interrupted."""


class NotConnectedError(UnreachableError):
    """No connection was made, so the request was not sent."""

    phase = CONNECTION


class PortRefusedError(NotConnectedError):
    """The connection was refused: the host is up, but nothing listens on the port."""

    refused = True


class NoReplyError(UnreachableError):
    """The request got no valid reply, so its outcome is unknown."""

    phase = ANSWER


class ClosedWithoutReplyError(NoReplyError):
    """The port accepted the connection and closed it without an HTTP reply, as a TLS port or a gRPC-only port does."""


class WorkerThread:
    """A daemon thread that runs jobs in order. It is reused, because starting a thread costs as much as a request."""

    def __init__(self) -> None:
        self._jobs: queue.SimpleQueue[Optional[Callable[[], None]]] = queue.SimpleQueue()
        threading.Thread(target=self._run_jobs, daemon=True).start()

    def submit_job(self, job: Optional[Callable[[], None]]) -> None:
        """Queue a job for the worker thread. Passing None ends the thread."""
        self._jobs.put(job)

    def _run_jobs(self) -> None:
        for job in iter(self._jobs.get, None):
            job()


class Connection:
    """An HTTP connection to an etcd member, opened on demand and kept open.

    It carries one request at a time, in its own thread.

    :param names: further host names to accept in the member's certificate, besides ``host``.
    """

    def __init__(self, host: str, port: int, tls: Optional[TlsSettings], names: Sequence[str] = ()) -> None:
        self.host = host
        self.port = port
        self.names = names
        self._tls = tls
        self._http: Optional[http.client.HTTPConnection] = None
        self._worker: Optional[WorkerThread] = None

    async def request(
        self, path: str, body: Optional[bytes], headers: Mapping[str, str], seconds: float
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
        """Close the connection, interrupt any request in progress, and stop the worker thread."""
        client, worker, self._http, self._worker = self._http, self._worker, None, None
        sock = client and client.sock
        if sock:
            with contextlib.suppress(OSError):
                socket.socket.shutdown(sock, socket.SHUT_RDWR)  # an SSLSocket's own method would also drop its TLS
        if client and worker:
            worker.submit_job(client.close)
            worker.submit_job(None)

    async def _send_and_receive(
        self, work: Callable[[http.client.HTTPConnection], T], seconds: float, idle: float
    ) -> T:
        deadline = asyncio.get_running_loop().time() + seconds
        is_connected = bool(self._http and self._http.sock and not _is_closed_by_peer(self._http.sock))
        try:
            if not self._http or not is_connected:
                # A separate step, so that it is certain whether the request may have been sent.
                client = self._create_http_client(idle)
                await self._run_in_thread(lambda: self._connect(client), deadline)
                is_connected = True
            else:
                client = self._http
            check_request_allowed()
            return await self._run_in_thread(lambda: self._run_and_convert_errors(work, client, idle), deadline)
        except BaseException as error:
            self.close()  # a late reply must not be taken for the reply to the next request
            if isinstance(error, socket.timeout):
                kind = NoReplyError if is_connected else NotConnectedError
                raise kind(f"no reply from {self} within {seconds:g} s", silent=is_connected) from None
            raise

    def _create_http_client(self, timeout: float) -> http.client.HTTPConnection:
        self.close()
        if self._tls:
            self._http = http.client.HTTPSConnection(self.host, self.port, timeout=timeout, context=self._tls.context)
        else:
            self._http = http.client.HTTPConnection(self.host, self.port, timeout=timeout)
        self._http.auto_open = 0  # only _connect checks the certificate
        self._worker = WorkerThread()
        return self._http

    async def _run_in_thread(self, function: Callable[[], T], deadline: float) -> T:
        """Run a function in the connection's thread.

        :raises socket.timeout: the deadline passed first.
        """
        loop = asyncio.get_running_loop()
        future: asyncio.Future[T] = loop.create_future()

        def resolve_future(setter: Callable[[Any], None], value: object) -> None:
            if not future.done():
                setter(value)

        def run_and_resolve_future() -> None:
            outcome: tuple[Callable[[Any], None], object]
            try:
                outcome = future.set_result, function()
            except Exception as error:
                outcome = future.set_exception, error
            with contextlib.suppress(RuntimeError):  # the loop has been closed meanwhile
                loop.call_soon_threadsafe(resolve_future, *outcome)

        if self._worker:
            self._worker.submit_job(run_and_resolve_future)
        timer = loop.call_at(deadline, resolve_future, future.set_exception, socket.timeout())
        try:
            return await future
        finally:
            timer.cancel()

    def _connect(self, client: http.client.HTTPConnection) -> None:
        try:
            client.connect()
        except socket.timeout:
            raise
        except (OSError, UnicodeError) as error:
            kind = PortRefusedError if isinstance(error, ConnectionRefusedError) else NotConnectedError
            raise kind(f"{self}: {_describe_error(error)}") from None
        if self._tls and self._tls.check_hostname and isinstance(client.sock, ssl.SSLSocket):
            mismatch = describe_host_mismatch(client.sock.getpeercert(), (self.host, *self.names))
            if mismatch:
                raise NotConnectedError(f"{self}: {mismatch}")

    def _run_and_convert_errors(
        self, work: Callable[[http.client.HTTPConnection], T], client: http.client.HTTPConnection, timeout: float
    ) -> T:
        """Run a network operation, and convert socket and HTTP errors into this module's exceptions."""
        sock = client.sock
        try:
            if sock:
                sock.settimeout(timeout)
            return work(client)
        except socket.timeout:
            raise
        except (OSError, http.client.HTTPException) as error:
            alert = _read_tls_alert(sock)
            if alert or not _is_closed_without_reply(error):
                raise NoReplyError(f"the request to {self} failed: {_describe_error(alert or error)}") from None
            tls = "" if self._tls else "If the member serves https, set driver_config.tls. "
            raise ClosedWithoutReplyError(
                f"{self} closed the connection without an HTTP reply. {tls}If etcd runs with "
                "--listen-client-http-urls, set driver_config.client_port to the port of that URL"
            ) from None

    def _read_reply(
        self, client: http.client.HTTPConnection, path: str, body: Optional[bytes], headers: Mapping[str, str]
    ) -> tuple[int, bytes]:
        client.request("GET" if body is None else "POST", path, body, headers)
        with client.getresponse() as response:
            content = response.read(_MAX_BYTES + 1)
            if len(content) > _MAX_BYTES:
                raise NoReplyError(f"the reply of {self} is larger than {_MAX_BYTES >> 20} MiB")
            if response.length:
                raise NoReplyError(f"the request to {self} failed: the reply is truncated")
            return response.status, content

    def __str__(self) -> str:
        return Endpoint(self.host, self.port).host_and_port


def _is_closed_by_peer(sock: socket.socket) -> bool:
    """Return True if the member has closed an idle connection, for example because it was restarted."""
    poll = select.poll()
    poll.register(sock, select.POLLIN)
    return bool(poll.poll(0))


def _read_tls_alert(sock: Optional[socket.socket]) -> Optional[ssl.SSLError]:
    """Read the TLS alert with which a member rejects the client certificate. In TLS 1.3 it follows the handshake."""
    if isinstance(sock, ssl.SSLSocket):
        try:
            sock.recv(1)
        except ssl.SSLEOFError:
            pass
        except ssl.SSLError as alert:
            return alert
        except (OSError, ValueError):
            pass
    return None


def _is_closed_without_reply(error: Exception) -> bool:
    """Return True if the server closed the connection, after sending nothing or only an HTTP/2 frame."""
    is_frame = isinstance(error, http.client.BadStatusLine) and error.args[0].startswith("\0")
    return is_frame or isinstance(error, (ConnectionResetError, BrokenPipeError, ssl.SSLEOFError))


def _describe_error(error: Exception) -> str:
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"the server's certificate is not accepted: {error.verify_message} (driver_config.tls)"
    if isinstance(error, ssl.SSLError):
        return f"TLS failed: {(error.reason or str(error)).lower().replace('_', ' ')} (driver_config.tls)"
    if isinstance(error, http.client.HTTPException):
        return "it does not speak HTTP"
    return getattr(error, "strerror", None) or str(error) or type(error).__name__
