# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTTP server from which Prometheus scrapes a loop. It serves ``/metrics`` and ``/readyz``, and nothing else.

The server reads only the health files, in threads of its own, so no client can delay a loop.
"""

import io
import socket
import threading
import time
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from typing import Any

from .._report.metrics import format_samples
from .health_files import HealthFiles

_MAX_CONNECTIONS = 16
_MAX_REQUEST_BYTES = 16384
_TIMEOUT = 10.0
_LAST_REPLY_SECONDS = 1.0
_TEXT = "text/plain; version=0.0.4; charset=utf-8"


class MetricsServer(ThreadingTCPServer):
    """A listening server. If there are too many connections, it closes the oldest, so slow clients block no scrape.

    :param address: ``HOST:PORT``, or ``:PORT`` for all IPv4 and IPv6 addresses.
    :raises OSError: the address cannot be used.
    :raises ValueError: the port is not a number.
    """

    allow_reuse_address = daemon_threads = True
    allow_reuse_port = True  # during a renewal, the old run serves until the new one listens
    request_queue_size = 2 * _MAX_CONNECTIONS

    def __init__(self, address: str, files: HealthFiles) -> None:
        self.files = files
        self._connections: list[socket.socket] = []
        host, _colon, port = address.rpartition(":")
        host = host.strip("[]")
        if ":" in host or (not host and socket.has_dualstack_ipv6()):
            self.address_family = socket.AF_INET6
        super().__init__((host, int(port)), _Handler)

    def server_bind(self) -> None:
        if self.address_family == socket.AF_INET6:
            self.socket.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
        super().server_bind()

    def start(self) -> None:
        """Serve in the background until :meth:`finish`."""
        self.socket.setblocking(False)
        threading.Thread(target=self.serve_forever, args=(_TIMEOUT,), daemon=True).start()

    def finish(self) -> None:
        """Stop listening, and answer the clients that have connected. The process's exit would reset them."""
        with suppress(OSError):
            while True:
                self.process_request(*self.get_request())
        with suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)  # this also wakes the serving thread
        self.shutdown()
        end = time.monotonic() + _LAST_REPLY_SECONDS
        while time.monotonic() < end and any(one.fileno() >= 0 for one in self._connections):
            time.sleep(0.02)

    def process_request(self, request: Any, client_address: Any) -> None:
        self._connections = [*(one for one in self._connections if one.fileno() >= 0), request]
        if len(self._connections) > _MAX_CONNECTIONS:
            with suppress(OSError):
                self._connections.pop(0).shutdown(socket.SHUT_RDWR)
        super().process_request(request, client_address)

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Ignore a client that has disconnected."""


class _Handler(BaseHTTPRequestHandler):
    server: MetricsServer
    timeout = _TIMEOUT

    def handle(self) -> None:
        head = line = self.rfile.readline(_MAX_REQUEST_BYTES)
        while line.strip() and len(head) < _MAX_REQUEST_BYTES:  # the base class would accept 6 MB of headers
            line = self.rfile.readline(_MAX_REQUEST_BYTES)
            head += line
        self.rfile.close()
        self.rfile = io.BytesIO(head)
        super().handle()

    def do_GET(self) -> None:
        path, files = self.path.partition("?")[0], self.server.files
        if path == "/metrics":
            self._respond(HTTPStatus.OK, format_samples(files.read_samples()))
        elif path != "/readyz":
            self._respond(HTTPStatus.NOT_FOUND, "Only /metrics and /readyz exist\n")
        elif files.is_ready():
            self._respond(HTTPStatus.OK, "ready\n")
        else:
            self._respond(HTTPStatus.SERVICE_UNAVAILABLE, "not ready\n")

    def version_string(self) -> str:
        return "selfheal.cluster"

    def log_message(self, *_arguments: Any) -> None:
        """Log nothing, because the pod's log is for the events of the loops."""

    def _respond(self, status: HTTPStatus, text: str) -> None:
        body = text.encode(errors="backslashreplace")
        self.send_response(status)
        self.send_header("Content-Type", _TEXT)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
