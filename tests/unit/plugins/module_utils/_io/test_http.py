# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The time limits of HTTP requests, against a port on loopback that never responds."""

import asyncio
import http.client
import socket
import threading
from contextlib import closing

import pytest
import urllib3
from ansible_collections.selfheal.cluster.plugins.module_utils._io.http import HttpChannel

TIMEOUT = 60.0


@pytest.fixture(params=["run", "run_async"])
def run(request):
    return HttpChannel.run if request.param == "run" else lambda *more: asyncio.run(HttpChannel.run_async(*more))


def test_channel_passes_on_results_and_exceptions_until_it_is_closed(run) -> None:
    with closing(HttpChannel()) as channel:
        with pytest.raises(KeyError, match="gone"):
            run(channel, TIMEOUT, lambda: {}["gone"])
        assert run(channel, TIMEOUT, lambda: 7) == 7
    with pytest.raises(TimeoutError):
        run(channel, TIMEOUT, lambda: 7)


@pytest.mark.parametrize("connects_late", [False, True])
@pytest.mark.parametrize("kind", [http.client.HTTPConnection, urllib3.HTTPConnectionPool, urllib3.HTTPSConnectionPool])
def test_closing_after_a_timeout_ends_the_request_or_handshake(run, kind, connects_late: bool) -> None:
    closed = threading.Event()

    def request() -> None:
        if connects_late:
            closed.wait(TIMEOUT)
        if kind is http.client.HTTPConnection:
            channel.connect(client)
            client.request("GET", "/")
            client.getresponse()
        else:
            channel.adopt_pool(client)
            client.request("GET", "/", retries=False)

    with socket.create_server(("127.0.0.1", 0)) as listener, closing(HttpChannel()) as channel:
        listener.settimeout(TIMEOUT)
        client, thread = kind(*listener.getsockname()), channel.run(TIMEOUT, threading.current_thread)
        with pytest.raises(TimeoutError):
            run(channel, 0.01, request)
        if connects_late:
            channel.close()
            closed.set()
        with listener.accept()[0] as server:
            assert bool(server.recv(1)) != connects_late, "a closed channel sends nothing"
            channel.close()
            thread.join(TIMEOUT)
            assert not thread.is_alive()
