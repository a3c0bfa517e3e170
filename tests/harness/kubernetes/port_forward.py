# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers that open port-forwards to a pod of the Kubernetes double, or return why that fails.

with echoing() as echo, api_with_a_pod() as server, forwarding(server, echo) as api:
    unreachable_reason(api, timeout=1)
"""

import asyncio
import contextlib
import errno
import socket
import socketserver
import threading
from collections.abc import Awaitable, Callable, Generator
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.forwarded_transport import (
    PortForwardTransport,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.pods import Pod
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.port_forward import ApiServer, PortForward
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node

from tests.harness.erlang.beam import COOKIE
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.kubernetes.kubelet import on_loopback
from tests.harness.loopback import loopback_addresses
from tests.harness.waiting import wait_until

NODE = Node("chat@10.1.0.1", "10.1.0.1", attributes={"pod_name": "chat-0", "namespace": "prod"})
UNLISTED_NODE = Node("chat@10.1.0.1")
TIMEOUT = 20.0
EPMD = 4369


class _Echo(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        while data := self.request.recv(65536):
            self.request.sendall(data)


@contextlib.contextmanager
def echoing() -> Generator[tuple[str, int]]:
    """Run an echo server that stands in for the pod's process, and yield its address and port."""
    address = loopback_addresses(1)[0]
    with socketserver.ThreadingTCPServer((address, 0), _Echo) as server:
        server.socket.listen(128)  # a test opens 64 connections at once
        server.daemon_threads = True
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield address, server.server_address[1]
        finally:
            server.shutdown()
            thread.join()


@contextlib.contextmanager
def api_with_a_pod() -> Generator[KubeDouble]:
    with kube_api() as api:
        api.add_pod("chat-0", "10.1.0.1")
        yield api


@contextlib.contextmanager
def forwarding(server: KubeDouble, echo: tuple[str, int]) -> Generator[KubeDouble]:
    """Route the pod's port-forwards to the echo server, and reset the double afterwards."""

    def connect(port: int) -> socket.socket:
        if port == EPMD:  # a real epmd on this machine may listen on all addresses
            raise ConnectionRefusedError(errno.ECONNREFUSED, "Connection refused")
        return on_loopback(echo[0])(port)

    server.forward("chat-0", connect)
    try:
        yield server
    finally:
        server.heal()
        server.restrict(None)
        server.requests.clear()
    wait_until(lambda: not server.forwards, 30, "the end of all port-forwards")


def config(api: KubeDouble, **more: Any) -> dict[str, Any]:
    given = {"node_basename": "chat", **api.auth, **more}
    if "namespaces" not in given:
        given.setdefault("namespace", api.namespace)
    return dict(parse_source({"topology": "t", "strategy": "kubernetes", "config": given}).config)


def make_transport(api: KubeDouble, **more: Any) -> PortForwardTransport:
    source = parse_source({"topology": "t", "strategy": "kubernetes", "config": config(api, **more)})
    return PortForwardTransport(source)


def unreachable_reason(api: KubeDouble, node: Node = NODE, **more: Any) -> str:
    """Try to connect to a node through a port-forward, and return why it is unreachable."""
    return failure(api, node, **more).reason


def failure(
    api: KubeDouble, node: Node = NODE, *, timeout: float = TIMEOUT, port: int | None = None, **more: Any
) -> UnreachableError:
    """Return the UnreachableError for a node, after checking that no task is left and the token is not shown."""

    async def attempt() -> UnreachableError:
        transport = make_transport(api, **more)
        try:
            with pytest.raises(UnreachableError) as raised:
                await transport.open(node, timeout=timeout, cookie=COOKIE, port=port)
        finally:
            await transport.close()
        assert len(asyncio.all_tasks()) == 1
        return raised.value

    error = asyncio.run(attempt())
    assert api.token
    assert api.token not in error.reason
    return error


def with_port_forward[T](
    api: KubeDouble,
    port: int,
    work: Callable[[PortForward], Awaitable[T]],
    *,
    server_config: dict[str, Any] | None = None,
) -> T:
    """Open a port-forward, run ``work`` with it, and close it."""

    async def main() -> T:
        deadline = asyncio.get_running_loop().time() + TIMEOUT
        server = await ApiServer.open(server_config or config(api), deadline)
        forward = await PortForward.open(server, Pod(api.namespace, "chat-0"), port, deadline)
        try:
            return await work(forward)
        finally:
            forward.socket.close()
            await asyncio.wait([forward.task])

    return asyncio.run(main())


async def echo_hello(forward: PortForward) -> bytes:
    loop = asyncio.get_running_loop()
    await loop.sock_sendall(forward.socket, b"hello")
    return await loop.sock_recv(forward.socket, 100)
