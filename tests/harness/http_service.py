# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A base class for fake HTTP services on real sockets, with injectable faults.

class Clock(HttpService):
    def respond(self, handler: Handler) -> None:
        handler.answer(200, b"noon")

with running(Clock()) as clock:
    clock.url                                             # "http://127.0.0.1:40080"
    clock.requests                                        # path and headers of each
    clock.fault = status(500)                             # instead of the true answer, until it is None
"""

import threading
from collections.abc import Callable, Generator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

TEXT = "text/plain; charset=utf-8"
_LONG = 2048


class Handler(BaseHTTPRequestHandler):
    """Handles one request. Long responses use chunked encoding, as on most servers."""

    protocol_version = "HTTP/1.1"
    server: HttpService

    def do_GET(self) -> None:
        self.server.requests.append((self.path, dict(self.headers)))
        if self.server.fault is None:
            self.server.respond(self)
        else:
            self.close_connection = True
            self.server.fault(self)

    do_POST = do_PATCH = do_DELETE = do_GET

    def answer(self, code: int, body: bytes, content_type: str = TEXT, **headers: str) -> None:
        """Send a response. In the names of ``headers``, an underscore stands for a hyphen."""
        self.send_response(code)
        self.send_header("Content-Type", content_type)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        if len(body) <= _LONG:
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
            return
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for start in range(0, len(body), _LONG):
            self._chunk(body[start : start + _LONG])
        self._chunk(b"")

    def _chunk(self, data: bytes) -> None:
        self.wfile.write(f"{len(data):x}\r\n".encode() + data + b"\r\n")

    def log_message(self, *args: Any) -> None:
        pass


type Fault = Callable[[Handler], None]


class HttpService(ThreadingHTTPServer):
    """An HTTP server on a free port. Subclasses implement :meth:`respond`."""

    daemon_threads = False

    def __init__(self, address: str = "127.0.0.1") -> None:
        super().__init__((address, 0), Handler)
        self.url = f"http://{address}:{self.server_address[1]}"
        self.fault: Fault | None = None
        self.requests: list[tuple[str, dict[str, str]]] = []
        self.stopping = threading.Event()

    def respond(self, handler: Handler) -> None:
        raise NotImplementedError

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Ignore errors: tests expect clients to disconnect before the response is complete."""


@contextmanager
def running[S: HttpService](server: S) -> Generator[S]:
    thread = threading.Thread(target=server.serve_forever, args=(0.05,))
    thread.start()
    try:
        yield server
    finally:
        server.stopping.set()
        server.shutdown()
        server.server_close()
        thread.join()


def status(code: int, body: bytes = b"", content_type: str = TEXT, **headers: str) -> Fault:
    return lambda handler: handler.answer(code, body, content_type, **headers)


def raw(data: bytes) -> Fault:
    """Return a fault that sends these raw bytes and closes the connection."""
    return lambda handler: _write(handler, data)


def silence(handler: Handler) -> None:
    handler.server.stopping.wait(30)


def dripping(data: bytes, every: float) -> Fault:
    """Return a fault that sends the data one byte at a time, ``every`` seconds apart."""

    def drip(handler: Handler) -> None:
        for number in range(len(data)):
            _write(handler, data[number : number + 1])
            if handler.server.stopping.wait(every):
                return

    return drip


def endless(handler: Handler) -> None:
    """Send a JSON response that never ends."""
    handler.send_response(200)
    handler.end_headers()
    while not handler.server.stopping.is_set():
        _write(handler, b'{"a":' * 65536)


def _write(handler: Handler, data: bytes) -> None:
    handler.wfile.write(data)
    handler.wfile.flush()
