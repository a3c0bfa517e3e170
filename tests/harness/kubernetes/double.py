# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Kubernetes API for tests: a double over real HTTPS, or the real cluster that TEST_KUBECONFIG names.

    with kube_api() as api:                                   # the double
        api.add_pod("chat-0", "10.1.0.1", labels={"app": "chat"})
        api.add_slice("chat-abc", [api.endpoint("10.1.0.1", "chat-0")], service="chat")
        config = {"node_basename": "chat", "namespace": api.namespace, **api.auth}
        api.kubeconfig(tmp_path / "config")                   # alternatively, for config.kubeconfig
        api.terminate_pod("chat-0")                           # objects can change at any time
        api.fail(403)                                         # every list, until api.heal()
        api.fail(500, page=2, times=1)                        # the second page, once
        assert len(api.requests) == 2                         # requests of the client under test, in order
        assert api.watches == 1                               # how many watches are open now
        api.end_watches()                                     # and break_off_watches, freeze_watches, send_to_watches

    with any_kube_api() as api:                               # the real cluster if there is one, else the double

Both have the same methods to add, change and remove objects, by default in ``api.namespace``. A real cluster gets a
temporary namespace, which is deleted at the end. Only the double has faults, watch controls, ``requests`` and ``load``.
Do not use loopback or link-local addresses: a real API server rejects such endpoints.
"""

import asyncio
import contextlib
import os
import tempfile
import uuid
from collections.abc import Awaitable, Callable, Generator, Mapping, Sequence
from pathlib import Path
from typing import Any

import kubernetes
from aiohttp import web
from kubernetes.client import ApiClient, Configuration

from tests.harness.certificates import CertificateAuthority
from tests.harness.kubernetes.api import KubeApi
from tests.harness.kubernetes.kubeconfig import write_kubeconfig
from tests.harness.kubernetes.kubelet import Connect
from tests.harness.kubernetes.rbac import Role
from tests.harness.kubernetes.server import Answer, Fault, KubeServer, Request, status
from tests.harness.kubernetes.watches import Watches

TOKEN = "token-of-the-tests-0123456789"
REASONS = {401: "Unauthorized", 403: "Forbidden", 404: "NotFound", 410: "Expired", 429: "TooManyRequests"}


class KubeDouble(KubeApi):
    """A fake Kubernetes API server with fault injection.

    ``requests`` lists the requests received, except the harness's own. ``authority`` is the CA that signed its
    certificate.
    """

    def __init__(self, server: KubeServer, authority: CertificateAuthority, client: ApiClient) -> None:
        self.url = client.configuration.host
        self.authority = authority
        self.ca_cert = ca_cert = authority.certificate
        self.client_certificate: str | None = client.configuration.cert_file
        self.token: str = server.token
        self._server = server
        super().__init__("prod", {"host": self.url, "api_key": self.token, "ca_cert": str(ca_cert)}, client)

    @property
    def requests(self) -> list[Request]:
        return self._server.requests

    @property
    def faulted(self) -> list[Request]:
        """The requests that were answered with a fault."""
        return self._server.faulted

    def accept_only_token(self, token: str) -> None:
        """Accept only this token from now on."""
        self._server.token = token

    def load(self, objects: list[dict[str, Any]]) -> None:
        """Add many objects at once, bypassing HTTP (see ``tests.harness.kubernetes.objects``)."""
        self._server.load(objects)

    def kubeconfig(self, path: Path, *, namespace: str | None = None, user: Mapping[str, Any] | None = None) -> str:
        """Write a kubeconfig with the one context ``tests``, and return its path."""
        write_kubeconfig(path, self.url, self.ca_cert, user or {"token": self.token}, namespace)
        return str(path)

    def forward(self, pod: str, connect: Connect, *, namespace: str | None = None) -> None:
        """Route port-forwards for this pod to ``connect`` (see ``tests.harness.kubernetes.kubelet``)."""
        self._server.networks[namespace or self.namespace, pod] = connect

    @property
    def forwards(self) -> int:
        """How many port-forwards are open."""
        return self._server.forwards

    @property
    def watches(self) -> int:
        """How many watches are open."""
        return len(self._server.watches.open)

    def end_watches(self) -> None:
        """End all watches cleanly after their pending events, as at their timeout or at server shutdown."""

        def end(watches: Watches) -> None:
            for watch in watches.open:
                watch.is_ending = True
                watch.woken.set()

        self._server.with_watches(end)

    def break_off_watches(self) -> None:
        """Abort the connections of all watches mid-stream."""

        def abort(watches: Watches) -> None:
            for watch in watches.open:
                if watch.transport:
                    watch.transport.abort()

        self._server.with_watches(abort)

    def freeze_watches(self) -> None:
        """Stop all watches from sending anything, even their end, until :meth:`heal` is called."""
        self._server.with_watches(lambda watches: setattr(watches, "frozen", True))

    def send_to_watches(self, data: bytes) -> None:
        """Send raw bytes on all open watches."""

        def send(watches: Watches) -> None:
            for watch in watches.open:
                watch.raw_lines.append(data)
                watch.woken.set()

        self._server.with_watches(send)

    def bookmark(self) -> None:
        """Send a bookmark on all watches that allow bookmarks."""

        def bookmark(watches: Watches) -> None:
            for watch in watches.open:
                watch.bookmark()

        self._server.with_watches(bookmark)

    def compact(self) -> None:
        """Discard the change history, so that a watch from an earlier version gets 410."""
        self._server.with_watches(lambda watches: watches.journal.compact())

    def serve(self, control: Callable[[web.BaseRequest], Awaitable[web.StreamResponse | None]] | None) -> None:
        """Install a handler that may answer requests first; None removes it."""
        self._server.control = control

    def restrict(self, rules: Sequence[Mapping[str, Any]] | None) -> None:
        """Allow only what a Role with these rules in ``namespace`` allows; None allows everything."""
        self._server.role = None if rules is None else Role(self.namespace, rules)

    # Faults. ``where`` limits a fault to: namespace, on (a path suffix such as "/chat-0/portforward"), page (a page
    # number, from 1), watch (True for watches only, False for other requests), times (a number of requests).

    def fail(self, code: int, message: str = "", *, headers: Mapping[str, str] | None = None, **where: Any) -> None:
        """Respond with an HTTP error in the API server's format."""
        reason = REASONS.get(code, "InternalError")

        async def answer(request: web.BaseRequest) -> web.StreamResponse:
            return status(code, reason, message or _message(code, request), headers)

        self.add_fault(answer, where)

    def answer(self, body: bytes, *, code: int = 200, content_type: str = "application/json", **where: Any) -> None:
        """Respond with this raw body."""

        async def answer(_request: web.BaseRequest) -> web.StreamResponse:
            return web.Response(body=body, status=code, content_type=content_type)

        self.add_fault(answer, where)

    def hang(self, **where: Any) -> None:
        """Accept requests and never respond."""

        async def answer(_request: web.BaseRequest) -> web.StreamResponse:
            await self._server.stopping.wait()
            return web.Response()

        self.add_fault(answer, where)

    def drip(self, **where: Any) -> None:
        """Respond one byte at a time, fast enough to avoid a read timeout, and never finish."""

        async def answer(request: web.BaseRequest) -> web.StreamResponse:
            response = web.StreamResponse(headers={"Content-Type": "application/json"})
            await response.prepare(request)
            with contextlib.suppress(ConnectionError):
                while not self._server.stopping.is_set():
                    await response.write(b" ")
                    await asyncio.sleep(0.05)
            return response

        self.add_fault(answer, where)

    def hang_up(self, **where: Any) -> None:
        """Close the connection in the middle of the body."""

        async def answer(request: web.BaseRequest) -> web.StreamResponse:
            response = web.StreamResponse(headers={"Content-Type": "application/json", "Content-Length": "1000"})
            await response.prepare(request)
            await response.write(b'{"kind": "PodList", "items": []')
            if request.transport:
                request.transport.abort()
            return response

        self.add_fault(answer, where)

    def heal(self) -> None:
        self._server.faults.clear()
        self._server.with_watches(lambda watches: setattr(watches, "frozen", False))

    def add_fault(self, answer: Answer, where: Mapping[str, Any]) -> None:
        """Respond to matching requests with a custom handler."""
        self._server.faults.append(Fault(answer, **where))


class RealCluster(KubeApi):
    """The cluster of TEST_KUBECONFIG."""

    own_requests = {}

    def __init__(self, kubeconfig: str) -> None:
        client = kubernetes.config.new_client_from_config(kubeconfig, persist_config=False)
        super().__init__("", {"kubeconfig": kubeconfig}, client)

    @contextlib.contextmanager
    def another_namespace(self) -> Generator[str]:
        name = f"selfheal-test-{uuid.uuid4().hex[:8]}"
        self.request("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
        # Pods are rejected until the namespace has a default service account. Create it rather than wait for the
        # controller.
        with contextlib.suppress(AssertionError):
            self.write("POST", "serviceaccounts", name, body={"metadata": {"name": "default"}})
        try:
            yield name
        finally:
            for item in self.write("GET", "pods", name)["items"]:
                self.write("PATCH", "pods", name, item["metadata"]["name"], {"metadata": {"finalizers": None}})
            self.request("DELETE", f"/api/v1/namespaces/{name}")

    def as_account(self, namespace: str, name: str) -> dict[str, Any]:
        """Return the ``config`` options to connect as this service account."""
        token = self.write("POST", "serviceaccounts", namespace, f"{name}/token", {"spec": {}})["status"]["token"]
        there = self._client.configuration
        return {"host": there.host, "ca_cert": there.ssl_ca_cert, "api_key": token}

    def add_pod(self, name: str, ip: str | None = None, *, namespace: str | None = None, **more: Any) -> None:
        more.pop("node", None)  # a pod on a Node that does not exist would be garbage-collected
        super().add_pod(name, ip, namespace=namespace, **more)


@contextlib.contextmanager
def kube_api(
    host: str = "127.0.0.1",
    token: str = TOKEN,
    *,
    tls: bool = True,
    client_certificate: bool = False,
    authority: Callable[[Path], CertificateAuthority] = CertificateAuthority,
) -> Generator[KubeDouble]:
    """Run the double on a free port of ``host``.

    :param tls: False serves plain HTTP, like ``kubectl proxy``.
    :param client_certificate: require a client certificate, such as the double's ``client_certificate``.
    :param authority: creates the CA that signs the server's certificate, given a directory.
    """
    with tempfile.TemporaryDirectory(prefix="kube-api-") as directory:
        signer = authority(Path(directory))
        certificate = signer.issue("client") if client_certificate else None
        client_ca = signer.certificate if client_certificate else None
        server = KubeServer(host, signer.issue(host, "localhost") if tls else None, token, client_ca)
        server.start()
        try:
            configuration = Configuration(
                host=f"{'https' if tls else 'http'}://{f'[{host}]' if ':' in host else host}:{server.port}"
            )
            configuration.ssl_ca_cert = str(signer.certificate)
            configuration.api_key = {"authorization": f"Bearer {token}"}
            configuration.cert_file = str(certificate) if certificate else None
            with ApiClient(configuration) as client:
                client.rest_client.pool_manager.connection_pool_kw["ssl_context"] = signer.trusting()
                yield KubeDouble(server, signer, client)
        finally:
            server.stop()


@contextlib.contextmanager
def any_kube_api() -> Generator[KubeApi]:
    """Provide the real cluster in the environment variable TEST_KUBECONFIG if it is set, otherwise the double."""
    kubeconfig = os.environ.get("TEST_KUBECONFIG")
    with _real_kube_api(kubeconfig) if kubeconfig else kube_api() as api:
        yield api


@contextlib.contextmanager
def _real_kube_api(kubeconfig: str) -> Generator[RealCluster]:
    cluster = RealCluster(kubeconfig)
    with cluster.another_namespace() as cluster.namespace:
        yield cluster


def _message(code: int, request: web.BaseRequest) -> str:
    messages: dict[int, Callable[[str, str], str]] = {
        401: lambda namespace, plural: "Unauthorized",
        403: lambda namespace, plural: (
            f'{plural} is forbidden: User "system:serviceaccount:tests:tests" cannot list resource "{plural}" '
            f'in API group "" in the namespace "{namespace}"'
        ),
        410: lambda namespace, plural: "The provided continue parameter is too old to display a consistent list result",
        429: lambda namespace, plural: "Too many requests, please try again later.",
    }
    namespace, plural = request.path.split("/")[-2:]
    message = messages.get(code)
    return message(namespace, plural) if message else "Internal error occurred: the test said so"
