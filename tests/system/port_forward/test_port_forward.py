# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The port-forward protocol, and failures of the API server and the pod.

Uses the double; the first test checks it against the kubernetes client's own port-forward.
test_converge_port_forward.py uses real nodes.
"""

import asyncio
import contextlib
import errno
import gc
import hashlib
import os
import socket
from typing import Any

import kubernetes
import pytest
import yaml
from aiohttp import web
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.pods import Pod
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.port_forward import ApiServer, PortForward
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node

from tests.harness.clock import within
from tests.harness.docs.code_blocks import guide
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.kubernetes.port_forward import (
    UNLISTED_NODE,
    config,
    echo_hello,
    failure,
    unreachable_reason,
    with_port_forward,
)
from tests.harness.loopback import free_port
from tests.harness.messages import mentions
from tests.harness.waiting import wait_until


def open_files() -> int:
    gc.collect()
    return len(os.listdir("/proc/self/fd"))


@pytest.mark.long
def test_fake_api_server_supports_port_forward_from_the_official_kubernetes_client(
    api: KubeDouble, echo: tuple[str, int]
) -> None:
    configuration = kubernetes.client.Configuration(host=api.url)
    configuration.ssl_ca_cert = str(api.ca_cert)
    configuration.api_key = {"authorization": f"Bearer {api.token}"}
    closed = free_port(echo[0])
    with kubernetes.client.ApiClient(configuration) as client:
        call = kubernetes.client.CoreV1Api(client).connect_get_namespaced_pod_portforward
        forward = kubernetes.stream.portforward(call, "chat-0", api.namespace, ports=f"{echo[1]},{closed}")
        sock = forward.socket(echo[1])
        sock.setblocking(True)
        sock.sendall(b"hello")
        assert sock.recv(100) == b"hello"
        refused = forward.socket(closed)
        refused.setblocking(True)
        assert refused.recv(100) == b""
        assert "connection refused" in forward.error(closed)
        sock.close()


def test_port_forward_passes_data_intact_and_leaks_no_file_descriptor(api: KubeDouble, echo: tuple[str, int]) -> None:
    data = os.urandom(1 << 16) * 64

    async def back_and_forth(forward: PortForward) -> bytes:
        loop = asyncio.get_running_loop()
        sending = asyncio.ensure_future(loop.sock_sendall(forward.socket, data))
        received = bytearray()
        while len(received) < len(data):
            received += await loop.sock_recv(forward.socket, 1 << 16)
        await sending
        return bytes(received)

    before = open_files()
    assert hashlib.sha256(with_port_forward(api, echo[1], back_and_forth)).digest() == hashlib.sha256(data).digest()
    wait_until(lambda: not api.forwards, 30, "the end of the port-forward")
    wait_until(lambda: open_files() <= before, 30, "closed files")


@pytest.mark.long
def test_many_port_forwards_work_concurrently(api: KubeDouble, echo: tuple[str, int]) -> None:
    async def main() -> list[bytes]:
        deadline = asyncio.get_running_loop().time() + 60
        server = await ApiServer.open(config(api), deadline)
        pod = Pod(api.namespace, "chat-0")
        opening = (PortForward.open(server, pod, echo[1], deadline) for _forward in range(64))
        forwards = await asyncio.gather(*opening)
        answers = await asyncio.gather(*map(echo_hello, forwards))
        for forward in forwards:
            forward.socket.close()
        await asyncio.wait([forward.task for forward in forwards])
        return answers

    assert asyncio.run(main()) == [b"hello"] * 64
    wait_until(lambda: not api.forwards, 30, "the end of all port-forwards")


def test_port_forward_returns_eof_when_the_pod_closes_the_connection(api: KubeDouble) -> None:
    near, far = socket.socketpair()
    api.forward("chat-0", lambda _port: far)

    async def until_the_end(forward: PortForward) -> bytes:
        near.sendall(b"bye")
        near.close()
        loop = asyncio.get_running_loop()
        received = b""
        while data := await loop.sock_recv(forward.socket, 100):
            received += data
        assert forward.problem is None
        return received

    assert with_port_forward(api, 4369, until_the_end) == b"bye"


def test_pod_that_stops_reading_does_not_block_closing(api: KubeDouble) -> None:
    """Buffered data is bounded, and closing does not wait for it to be sent."""
    near, far = socket.socketpair()
    api.forward("chat-0", lambda _port: far)

    async def fill(forward: PortForward) -> int:
        loop = asyncio.get_running_loop()
        sent = 0
        with contextlib.suppress(asyncio.TimeoutError):
            while sent < 1 << 28:
                await asyncio.wait_for(loop.sock_sendall(forward.socket, bytes(1 << 20)), 1)
                sent += 1 << 20
        return sent

    with near, within(2, work=2):
        assert with_port_forward(api, 4369, fill) < 1 << 26


def test_closed_port_is_reported_as_connection_refused(api: KubeDouble, echo: tuple[str, int]) -> None:
    port = free_port(echo[0])
    for found, closed in ((failure(api).finding, 4369), (failure(api, port=port).finding, port)):
        assert (found.code, found.evidence) == ("port_closed", (f"127.0.0.1:{closed} of pod 'prod/chat-0'",))


def test_error_names_the_pod_if_the_forwarded_port_is_not_an_erlang_node(
    api: KubeDouble, echo: tuple[str, int]
) -> None:
    assert "of pod 'prod/chat-0'" in unreachable_reason(api, port=echo[1])


def test_kubelet_error_is_reported(api: KubeDouble) -> None:
    def connect(_port: int) -> socket.socket:
        raise OSError(errno.ETIMEDOUT, "Connection timed out")

    api.forward("chat-0", connect)
    assert "error forwarding port 9100 to pod chat-0" in unreachable_reason(api, port=9100)


@pytest.mark.parametrize(
    ("code", "message", "advice"),
    [
        (401, "", "401: Unauthorized; the token (config.api_key"),
        (404, 'pods "chat-0" not found', '404: pods "chat-0" not found; the pod may have been deleted'),
        (500, "error dialing backend: no route", "500: error dialing backend: no route"),
        (429, "", "429: Too many requests, please try again later."),
    ],
)
def test_http_error_from_a_port_forward_is_reported_with_advice(
    api: KubeDouble, code: int, message: str, advice: str
) -> None:
    api.fail(code, message, on="/portforward")
    assert f"port-forward to pod 'prod/chat-0': {api.url} answered {advice}" in unreachable_reason(api)


def test_http_404_marks_a_node_as_down_only_if_its_pod_is_not_found(api: KubeDouble) -> None:
    node = Node("chat@10.1.0.9", attributes={"pod_name": "chat-9", "namespace": "prod"})
    error = failure(api, node)
    assert error.reason.endswith('answered 404: pods "chat-9" not found; the pod may have been deleted')
    assert error.is_down
    api.fail(404, "the server could not find the requested resource", on="/portforward")
    assert not failure(api, node).is_down


def documented_rules(role: str) -> list[dict[str, Any]]:
    objects = [item for block in guide("kubernetes_rbac") for item in yaml.safe_load_all(block.text)]
    (found,) = [item for item in objects if item["kind"] == "Role" and item["metadata"]["name"] == role]
    return list(found["rules"])


def test_documented_rbac_rules_are_sufficient_and_minimal(api: KubeDouble) -> None:
    rules = documented_rules("selfheal-reach")
    refused = "connection refused at 127.0.0.1:4369 of pod 'prod/chat-0' (epmd)"
    api.restrict(rules)
    assert (unreachable_reason(api), unreachable_reason(api, UNLISTED_NODE)) == (refused, refused)
    for rule in rules:
        for verb in rule["verbs"]:
            lesser = {**rule, "verbs": [other for other in rule["verbs"] if other != verb]}
            api.restrict([lesser if other is rule else other for other in rules])
            reason = unreachable_reason(api, UNLISTED_NODE)
            assert f'cannot {verb} resource "{rule["resources"][0]}"' in reason
            assert "must allow the verb" in reason
            assert f"'{verb}'" in reason
            assert f"'{rule['resources'][0]}'" in reason


@pytest.mark.parametrize("body", [b"<html>Sign in</html>", b""])
@pytest.mark.parametrize("code", [200, 403, 502])
def test_html_error_page_is_reported_as_not_a_kubernetes_response(api: KubeDouble, code: int, body: bytes) -> None:
    api.answer(body, code=code, content_type="text/html", on="/portforward")
    assert f"answered {code}: (not a Kubernetes API response: 'text/html" in unreachable_reason(api)


@pytest.mark.parametrize("scheme", ["https", "wss"])
def test_a_redirect_is_not_followed(api: KubeDouble, scheme: str) -> None:
    with kube_api() as elsewhere:
        location = elsewhere.url.replace("https", scheme) + "/"

        async def redirect(_request: web.BaseRequest) -> web.StreamResponse:
            return web.Response(status=307, headers={"Location": location})

        api.add_fault(redirect, {"on": "/portforward"})
        assert f"port-forward to pod 'prod/chat-0': {api.url} answered 307: (not a Kubernetes" in unreachable_reason(
            api
        )
        assert elsewhere.requests == []


def websocket(*messages: bytes | str, protocols: tuple[str, ...] = ("v4.channel.k8s.io",)) -> Any:
    async def answer(request: web.BaseRequest) -> web.StreamResponse:
        socket = web.WebSocketResponse(protocols=protocols)
        await socket.prepare(request)
        for message in messages:
            await (socket.send_str(message) if isinstance(message, str) else socket.send_bytes(message))
        if len(messages) == 1:
            await socket.receive()
        await socket.close()
        return socket

    return answer


@pytest.mark.parametrize(
    "messages",
    [
        (),
        (b"\x00", b"\x01"),
        (b"\x00\x11\x12", b"\x01"),
        (b"\x01\x11\x11", b"\x00\x11\x11"),
        ("hello", "you"),
        (b"", b""),
    ],
)
def test_websocket_with_another_protocol_is_reported(api: KubeDouble, messages: tuple[bytes | str, ...]) -> None:
    api.add_fault(websocket(*messages), {"on": "/portforward"})
    assert mentions(unreachable_reason(api), "not a port-forward", "proxy")


@pytest.mark.parametrize("message", ["text", b"", b"\x02more", b"\xff"])
def test_invalid_port_forward_message_is_reported(api: KubeDouble, message: bytes | str) -> None:
    api.add_fault(websocket(b"\x00\x11\x11", b"\x01\x11\x11", message), {"on": "/portforward"})
    assert failure(api).finding.facts["error"] == "the port-forward sent an invalid message"


def test_kubelet_error_is_sanitized_and_shortened(api: KubeDouble) -> None:
    error = b"\x01\x1b[31mred\n\xff" + b"x" * 100_000
    api.add_fault(websocket(b"\x00\x11\x11", b"\x01\x11\x11", error), {"on": "/portforward"})
    reason = unreachable_reason(api)
    assert "[31mred" in reason
    assert reason.isprintable()
    assert len(reason) < 600


def test_oversized_message_closes_the_port_forward(api: KubeDouble) -> None:
    api.add_fault(websocket(b"\x00\x11\x11", b"\x01\x11\x11", b"\x00" * (2 << 20)), {"on": "/portforward"})
    assert "is not epmd" in unreachable_reason(api)


def test_hanging_websocket_handshake_times_out(api: KubeDouble) -> None:
    api.hang(on="/portforward")
    with within(1):
        assert unreachable_reason(api, timeout=1).endswith(f"{api.url} did not respond in time")


def test_port_forward_times_out_if_the_server_omits_an_initial_channel_header(api: KubeDouble) -> None:
    api.add_fault(websocket(b"\x00\x11\x11"), {"on": "/portforward"})
    with within(5):
        assert mentions(unreachable_reason(api, timeout=5), f"{api.url} opened", "no data")


def test_unresponsive_pod_port_times_out(api: KubeDouble) -> None:
    near, far = socket.socketpair()
    api.forward("chat-0", lambda _port: far)
    with near:
        reason = unreachable_reason(api, port=9100, timeout=5)
    assert mentions(reason, "sent no data", "the handshake")
    assert "of pod 'prod/chat-0'" in reason
