# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stands in for the scheduler and the kubelet of a real control plane. It needs root, and a network namespace.

No image is pulled. A Job's pod runs as in ``pod.py``. Any other pod runs its command with this machine's programs, in
network and PID namespaces of its own. The node serves port-forwards and logs to the API server.
"""

from __future__ import annotations

import asyncio
import base64
import itertools
import os
import ssl
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from datetime import datetime, timezone
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from aiohttp import web

from tests.harness.certificates import CertificateAuthority
from tests.harness.erlang.hosts import Host, Namespace
from tests.harness.isolation import assert_isolated
from tests.harness.kubernetes.double import RealCluster
from tests.harness.kubernetes.kubelet import Connect, pod_network, port_forward
from tests.harness.kubernetes.pod import container

_NAME, _ADDRESS, _PORT = "node", "10.64.255.1", 10250


class _OwnNamespace(Namespace):
    def __init__(self) -> None:
        self.prefix = []


@dataclass
class _Pod:
    directory: Path
    stack: ExitStack = field(default_factory=ExitStack)
    process: subprocess.Popen[Any] | None = None
    host: Host | None = None
    connect: Connect | None = None
    environment: dict[str, str] = field(default_factory=dict)
    has_ended: bool = False


class _Node:
    def __init__(self, api: RealCluster, directory: Path) -> None:
        self.is_running = True
        self._api, self._directory = api, directory
        self._pods: dict[str, _Pod] = {}
        self._router, self._numbers = _OwnNamespace(), itertools.count(1)

    async def run(self) -> None:
        self._router.set(ipv4__ip_forward=1)
        self._router.ip(4, f"address add {_ADDRESS} dev lo")
        application = web.Application()
        application.router.add_route("*", "/portForward/{namespace}/{pod}", self._forward)
        application.router.add_get("/containerLogs/{namespace}/{pod}/{container}", self._logs)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(CertificateAuthority(self._directory).issue(_ADDRESS))
        runner = web.AppRunner(application)
        await runner.setup()
        await web.TCPSite(runner, _ADDRESS, _PORT, ssl_context=context).start()
        self._api.request("POST", "/api/v1/nodes", {"metadata": {"name": _NAME}})
        try:
            while self.is_running:
                await asyncio.to_thread(self._synchronise)
                await asyncio.sleep(1)
        finally:
            for pod in self._pods.values():
                pod.stack.close()
            await runner.cleanup()

    async def _forward(self, request: web.Request) -> web.StreamResponse:
        name = request.match_info["pod"]
        renamed = request.clone(rel_url=request.rel_url.with_query(ports=request.query["port"]))
        return await port_forward(renamed, self._pods[name].connect, name)

    async def _logs(self, request: web.Request) -> web.Response:
        return web.Response(text=(self._pods[request.match_info["pod"]].directory / "output").read_text())

    def _synchronise(self) -> None:
        ready = {"type": "Ready", "status": "True", "lastHeartbeatTime": _now()}
        status = {"conditions": [ready], "addresses": [{"type": "InternalIP", "address": _ADDRESS}]}
        status["daemonEndpoints"] = {"kubeletEndpoint": {"Port": _PORT}}
        self._api.request("PATCH", f"/api/v1/nodes/{_NAME}/status", {"status": status})
        for manifest in self._api.request("GET", "/api/v1/pods")["items"]:
            metadata = manifest["metadata"]
            name, path = metadata["name"], f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}"
            if "deletionTimestamp" in metadata:
                self._pods.pop(name, _Pod(Path())).stack.close()
                with suppress(AssertionError):  # it is gone already
                    self._api.request("DELETE", f"{path}?gracePeriodSeconds=0")
            elif name not in self._pods:
                self._api.request("POST", f"{path}/binding", {"metadata": {"name": name}, "target": {"name": _NAME}})
                pod = self._pods[name] = _Pod(self._directory / f"pod{next(self._numbers)}")
                pod.directory.mkdir()
                (self._start_job if manifest["spec"]["restartPolicy"] == "Never" else self._start_server)(pod, manifest)
            elif not self._pods[name].has_ended:
                self._api.request("PATCH", f"{path}/status", {"status": self._status(self._pods[name], manifest)})

    def _start_server(self, pod: _Pod, manifest: dict[str, Any]) -> None:
        pod.host = Host(self._router, 0, next(self._numbers), 4)
        pod.stack.callback(pod.host.close)
        pod.connect = pod.stack.enter_context(pod_network(pod.host.prefix))
        (main,) = manifest["spec"]["containers"]
        pod.environment = {"PATH": os.environ["PATH"], "HOME": str(pod.directory)}
        for variable in main["env"]:
            secret = variable["valueFrom"].get("secretKeyRef")
            if secret:
                data = self._api.write("GET", "secrets", manifest["metadata"]["namespace"], secret["name"])["data"]
                pod.environment[variable["name"]] = base64.b64decode(data[secret["key"]]).decode()
            else:
                assert variable["valueFrom"]["fieldRef"]["fieldPath"] == "status.podIP"
                pod.environment[variable["name"]] = pod.host.address
        command = [*pod.host.prefix, "unshare", "--pid", "--fork", "--kill-child", *main["command"]]
        pod.process = subprocess.Popen(command, env=pod.environment, stdin=subprocess.DEVNULL)
        pod.stack.callback(pod.process.wait)
        pod.stack.callback(pod.process.kill)

    def _start_job(self, pod: _Pod, manifest: dict[str, Any]) -> None:
        namespace, spec = manifest["metadata"]["namespace"], manifest["spec"]
        account = self._api.as_account(namespace, spec["serviceAccountName"])
        access = SimpleNamespace(url=account["host"], token=account["api_key"], ca_cert=Path(account["ca_cert"]))
        objects = {
            (kind, one["metadata"]["name"]): one
            for kind in ("ConfigMap", "Secret")
            for one in self._api.write("GET", f"{kind.lower()}s", namespace)["items"]
        }
        # container() mounts the service account itself.
        spec["volumes"] = [volume for volume in spec["volumes"] if not volume["name"].startswith("kube-api-access")]
        pod.process = pod.stack.enter_context(container(spec, objects, access, namespace, pod.directory)).process

    def _status(self, pod: _Pod, manifest: dict[str, Any]) -> dict[str, Any]:
        code = pod.process.poll()
        pod.has_ended, is_ready = code is not None, code is None
        (main,) = manifest["spec"]["containers"]
        status = {"phase": "Running" if code is None else "Failed" if code else "Succeeded"}
        if pod.host:
            probe = [*pod.host.prefix, *main["readinessProbe"]["exec"]["command"]]
            was_ready = {"type": "Ready", "status": "True"}.items() <= manifest["status"]["conditions"][0].items()
            is_ready = is_ready and (
                was_ready or not subprocess.run(probe, env=pod.environment, check=False).returncode
            )
            status |= {"podIP": pod.host.address, "podIPs": [{"ip": pod.host.address}]}
        return {**status, "conditions": [{"type": "Ready", "status": str(is_ready)}]}


def _now() -> str:
    return datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


@contextmanager
def node(api: RealCluster, directory: Path) -> Iterator[None]:
    """Run the pods of the cluster until the context ends. An error of the node is raised then."""
    assert_isolated()
    running = _Node(api, directory)
    with ThreadPoolExecutor(1) as threads:
        result = threads.submit(asyncio.run, running.run())
        try:
            yield
        finally:
            running.is_running = False
            result.result()
