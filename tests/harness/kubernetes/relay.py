# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A relay in front of a real API server. It records the requests, and can fail or move the server's clock."""

import contextlib
import threading
from collections.abc import Callable, Generator
from email.utils import formatdate, parsedate_to_datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from tests.harness.kubernetes.double import RealCluster


class Relay:
    """``ahead``: the seconds to add to the server's clock. ``is_down``: whether requests get no response.

    ``loses_response``: receives the body of a request that took effect, and returns True to drop its response.
    """

    def __init__(self) -> None:
        self.url = ""
        self.ahead = 0.0
        self.is_down = False
        self.loses_response: Callable[[bytes], bool] = lambda _body: False
        self.requests: list[tuple[str, str]] = []

    @property
    def writes(self) -> list[str]:
        return [path for method, path in self.requests if method != "GET"]


@contextlib.contextmanager
def relay_to(cluster: RealCluster, address: str = "127.0.0.1") -> Generator[Relay]:
    relay = Relay()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def forward(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
            if relay.is_down:
                self.close_connection = True
                return
            relay.requests.append((self.command, self.path))
            response = cluster.send(self.command, self.path, body or None)
            if response.status < 300 and relay.loses_response(body):
                self.close_connection = True
                return
            self.send_response_only(response.status)
            date = parsedate_to_datetime(response.headers["Date"]).timestamp() + relay.ahead
            self.send_header("Date", formatdate(date, usegmt=True))
            self.send_header("Content-Length", str(len(response.data)))
            self.end_headers()
            self.wfile.write(response.data)

        do_GET = do_POST = do_PUT = forward  # noqa: N815

    with ThreadingHTTPServer((address, 0), Handler) as server:
        relay.url = f"http://{address}:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield relay
        finally:
            server.shutdown()
