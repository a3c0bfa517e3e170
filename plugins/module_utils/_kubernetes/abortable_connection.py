# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A TCP connection that another thread can abort.

A thread that is blocked in a read notices neither an interrupt nor a deadline, so another thread has to shut down its
socket.
"""

from __future__ import annotations

import contextlib
import socket
import threading
import time
from typing import Any, Callable, Optional

KEEPALIVE = {"TCP_KEEPIDLE": 30, "TCP_KEEPINTVL": 10, "TCP_KEEPCNT": 3}
"""TCP keepalive settings that detect a dead peer within a minute and stop middleboxes from dropping idle connections.
"""


class AbortableConnection:
    """A connection to the API server that another thread can abort. It holds one socket at a time."""

    def __init__(self, on_limit: Callable[[float], None] = lambda _seconds: None) -> None:
        """Create the connection without a socket.

        :param on_limit: called with a number of seconds whenever the time limit is set. It must abort the connection
            after that time, and cancel any earlier timer.
        """
        self._on_limit = on_limit
        self._deadline: Optional[float] = None
        self._lock = threading.Lock()
        self._handle: Optional[socket.socket] = None
        self._is_aborted = False

    def set_time_limit(self, seconds: float) -> None:
        """Set the connection's time limit to ``seconds`` from now."""
        self._deadline = time.monotonic() + seconds
        self._on_limit(seconds)

    @property
    def is_past_deadline(self) -> bool:
        return self._deadline is not None and time.monotonic() >= self._deadline

    def track_pool_connections(self, pool: Any) -> None:
        """Make every connection that a urllib3 pool opens from now on abortable."""
        owner = self

        class SocketTrackingConnection(pool.ConnectionCls):  # type: ignore[misc]
            def _new_conn(self) -> socket.socket:
                # Not ``connect``, which returns only after the proxy and TLS handshakes.
                sock: socket.socket = super()._new_conn()
                owner.track_socket(sock)
                return sock

        pool.ConnectionCls = SocketTrackingConnection

    def track_socket(self, sock: socket.socket) -> None:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in KEEPALIVE.items():
            if hasattr(socket, option):
                sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, option), value)
        with self._lock:
            self._close_socket()
            # TLS detaches the original socket; a duplicate stays valid until it is closed here.
            self._handle = sock.dup()
            if self._is_aborted:
                self._shut_down_socket()

    def abort(self) -> None:
        """Shut down the current socket and any opened later. A blocked read returns at once with EOF."""
        with self._lock:
            self._is_aborted = True
            self._shut_down_socket()

    def close(self) -> None:
        """Close the duplicate socket that :meth:`abort` uses. Call this after the last request."""
        with self._lock:
            self._close_socket()

    def _shut_down_socket(self) -> None:
        if self._handle:
            with contextlib.suppress(OSError):  # the peer closed it first
                self._handle.shutdown(socket.SHUT_RDWR)

    def _close_socket(self) -> None:
        if self._handle:
            self._handle.close()
            self._handle = None
