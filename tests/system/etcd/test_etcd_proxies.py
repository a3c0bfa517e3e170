# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""New etcd nodes whose client port already accepts connections."""

import socket
import socketserver
import ssl
import threading
from collections.abc import Generator, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import pytest

from tests.harness.certificates import CertificateAuthority
from tests.harness.etcd import Member, Members, etcds, peer_urls
from tests.harness.etcd_runs import heal, operations, refusals, warnings
from tests.harness.loopback import is_listening
from tests.harness.processes import start_server
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long

type Cluster = tuple[Members, dict[str, Any]]


@pytest.fixture(params=[False, True], ids=["plain", "TLS"])
def cluster(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Cluster]:
    """Give one member, and the ``driver_config`` for it."""
    authority = CertificateAuthority(tmp_path) if request.param else None
    tls = authority and {"ca_cert": str(authority.certificate), "client_cert": str(authority.issue("us"))}
    with etcds(1, authority) as members:
        yield members, {"timeout": 30, "tls": tls}


def start_grpc_proxy(node: Member, member: Member, tls: dict[str, str] | None) -> None:
    """Start a proxy that serves clients without TLS, as the process of ``node``."""
    flags = {"endpoints": member.url, "listen-addr": node.endpoint, "data-dir": node.directory}
    if tls:
        own = member.client_certificate  # etcd 3.5 refuses a common name here
        flags |= {"cacert": tls["ca_cert"], "cert": own, "key": own}
    command = ["etcd", "grpc-proxy", "start", *(f"--{name}={value}" for name, value in flags.items())]
    node.process = start_server(command)
    wait_until(lambda: is_listening(node.address, node.port), 60, "the proxy")


@contextmanager
def replying(node: Member, reply: bytes, tls: ssl.SSLContext | None = None) -> Generator[None]:
    """Send this reply to each connection to the node's client port, and close the connection."""

    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            with suppress(OSError):
                self.request.recv(4096)
                self.request.sendall(reply)
                self.request.shutdown(socket.SHUT_WR)
                self.rfile.read()

    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address = daemon_threads = True

    with Server((node.address, node.port), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        try:
            yield
        finally:
            server.shutdown()


def test_grpc_proxy_is_not_added_and_delays_no_other_node(cluster: Cluster) -> None:
    members, config = cluster
    (first,), proxy, newcomer = members, members.newcomer(), members.newcomer()
    start_grpc_proxy(proxy, first, config["tls"])
    for check in (True, False):
        result = heal([first, proxy], check=check, driver_config=config)
        assert (result["changed"], refusals(result)) == (False, {proxy.name: "unsupported"})
        assert "delete the node from the source" in warnings(result)
    assert heal([first], driver_config=config)["verdict"] == "whole"

    proxy.kill()
    assert operations(heal([first, proxy], check=True, driver_config=config)["steps"]) == ["add_learner"]

    start_grpc_proxy(proxy, first, config["tls"])
    heal(members.made, driver_config=config)
    assert peer_urls(first) == {first.peer_url, newcomer.peer_url}


def test_port_that_is_forwarded_to_a_stopped_etcd_keeps_no_node_out(cluster: Cluster) -> None:
    members, config = cluster
    for reply, is_added in [
        (b"", True),
        (b"HTTP/1.0 503 Service Unavailable\r\n\r\nno healthy upstream", True),
        (b"HTTP/1.0 200 OK\r\n\r\nWelcome", False),
        (b"SSH-2.0-OpenSSH\r\n", False),
    ]:
        node = members.newcomer()
        with replying(node, reply):
            result = heal([*members, node], check=True, driver_config=config)
        assert result["changed"] is is_added, (reply, warnings(result))


@pytest.mark.parametrize("cluster", [True], indirect=True)
def test_proxy_that_ends_tls_for_a_stopped_etcd_keeps_no_node_out(cluster: Cluster) -> None:
    members, config = cluster
    for reply, is_added in [(b"", True), (b"HTTP/1.0 200 OK\r\n\r\nWelcome", False)]:
        node, tls = members.newcomer(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(str(node.certificate))
        with replying(node, reply, tls):
            result = heal([*members, node], check=True, driver_config=config)
        assert result["changed"] is is_added, (reply, warnings(result))
