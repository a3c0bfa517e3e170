# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Limits the time and the size of HTTP requests, whether ``http.client`` or urllib3 sends them.

A socket timeout does not limit a DNS lookup, a handshake, or a server that trickles bytes, and a blocked read notices
no interrupt. Requests therefore run in a thread, and a caller that stops waiting shuts down their socket.
"""

import asyncio
import contextlib
import http.client
import socket
import threading
from collections.abc import Callable
from concurrent.futures import Future, wait
from typing import Any

from .threads import WorkerThread

KEEPALIVE = {"TCP_KEEPIDLE": 30, "TCP_KEEPINTVL": 10, "TCP_KEEPCNT": 3}
"""Settings that detect a dead peer within a minute and stop middleboxes from dropping idle connections."""
_CHUNK_BYTES = 1024 * 1024


class HttpChannel:
    """The thread and the socket of one HTTP connection. Its owner must close it, also after a timeout.

    ``resources``: what the thread closes at its end.
    """

    def __init__(self) -> None:
        self.resources = contextlib.ExitStack()
        self._worker = WorkerThread()
        self._lock = threading.RLock()
        self._socket: socket.socket | None = None
        self._closed: Future[None] | None = None

    def run[T](self, seconds: float, work: Callable[[], T]) -> T:
        """Run ``work`` in the channel's thread and return its result, or raise TimeoutError after ``seconds``."""
        future = self._submit(work)
        wait([future], seconds)
        return _result_or_timeout(future)

    async def run_async[T](self, seconds: float | None, work: Callable[[], T]) -> T:
        """Like :meth:`run`, without blocking the event loop. None means no time limit."""
        future = self._submit(work)
        await _wait_async(future, seconds)
        return _result_or_timeout(future)

    def connect(self, client: http.client.HTTPConnection) -> None:
        """Open a connection that is closed with the channel. Call this in the channel's thread."""
        self.resources.callback(client.close)
        client.auto_open = 0  # a new socket would escape the channel, and the caller's check of the certificate
        client.connect()
        self._track_socket(client.sock)

    def adopt_pool(self, pool: Any) -> None:
        """Take over an unused urllib3 pool, which is then closed with the channel."""
        track_socket = self._track_socket

        class TrackedConnection(pool.ConnectionCls):  # type: ignore[misc]
            def __setattr__(self, name: str, value: Any) -> None:
                # ``connect`` returns only after the proxy and TLS handshakes, but sets ``sock`` before them.
                if name == "sock" and value and not self.sock:
                    track_socket(_duplicate_with_keepalive(value))
                super().__setattr__(name, value)

        pool.ConnectionCls = TrackedConnection
        self.resources.callback(pool.close)

    def close(self) -> None:
        """Interrupt the request in progress, if any. The thread then closes the connection and ends."""
        with self._lock:
            if not self._closed:
                self._shut_down_socket()
                self._closed = self._worker.submit(self._close_connection)
                self._worker.stop()

    async def close_and_wait(self, seconds: float) -> None:
        """Close the channel, and wait at most ``seconds`` for its thread to finish."""
        self.close()
        if self._closed:
            await _wait_async(self._closed, seconds)

    def _submit[T](self, work: Callable[[], T]) -> Future[T]:
        with self._lock:
            if self._closed:
                raise TimeoutError  # the work would never run
            return self._worker.submit(work)

    def _track_socket(self, sock: socket.socket) -> None:
        with self._lock:
            if self._socket:
                self._socket.close()
            self._socket = sock
            if self._closed:
                self._shut_down_socket()

    def _shut_down_socket(self) -> None:
        if self._socket:
            with contextlib.suppress(OSError):  # it is already closed
                socket.socket.shutdown(self._socket, socket.SHUT_RDWR)  # an SSLSocket's own method would drop its TLS

    def _close_connection(self) -> None:
        self.resources.close()
        if self._socket:
            self._socket.close()


def read_body(response: Any, limit: int) -> bytes:
    """Read the body of a response. Of a body that is larger than ``limit``, return the first ``limit + 1`` bytes.

    :raises http.client.IncompleteRead: the body is shorter than its Content-Length.
    """
    chunks, left = [], limit + 1
    while left and (chunk := response.read(min(_CHUNK_BYTES, left))):
        chunks.append(chunk)
        left -= len(chunk)
    if left and isinstance(response, http.client.HTTPResponse) and response.length:
        raise http.client.IncompleteRead(b"", response.length)
    return b"".join(chunks)


def _duplicate_with_keepalive(sock: socket.socket) -> socket.socket:
    """Turn on TCP keepalive, and return a duplicate that stays valid when TLS detaches the original socket."""
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option, value in KEEPALIVE.items():
        if hasattr(socket, option):
            sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, option), value)
    return socket.fromfd(sock.fileno(), sock.family, sock.type)


def _result_or_timeout[T](future: Future[T]) -> T:
    if not future.done():
        raise TimeoutError
    return future.result()


async def _wait_async(future: Future[Any], seconds: float | None) -> None:
    loop, over = asyncio.get_running_loop(), asyncio.Event()

    def notify_loop(_future: object) -> None:
        with contextlib.suppress(RuntimeError):  # the loop has been closed meanwhile
            loop.call_soon_threadsafe(over.set)

    future.add_done_callback(notify_loop)
    timer = None if seconds is None else loop.call_later(seconds, over.set)
    try:
        await over.wait()
    finally:
        if timer:
            timer.cancel()
