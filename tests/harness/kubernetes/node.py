# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stands in for the scheduler and the kubelet of a real control plane. It needs root, and a network namespace.

No image is pulled. A schedule's pod runs as in ``pod.py``. Any other pod runs its command with this machine's programs,
in network and PID namespaces of its own. The node serves port-forwards and logs to the API server. A ready pod is not
probed again, and a failed startup probe fails the test.
"""

import asyncio
import base64
import itertools
import os
import ssl
import subprocess
from collections.abc import Generator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from aiohttp import web

from tests.harness.certificates import CertificateAuthority
from tests.harness.erlang.hosts import Host, Namespace
from tests.harness.isolation import assert_isolated
from tests.harness.kubernetes.double import RealCluster
from tests.harness.kubernetes.kubelet import Connect, pod_network, port_forward
from tests.harness.kubernetes.pod import Container, container, expand
from tests.harness.processes import killing

_NAME, _ADDRESS, _PORT = "node", "10.64.255.1", 10250
CONTAINED = (
    *("unshare", "--pid", "--mount", "--fork", "--kill-child"),
    *("sh", "-ec", 'mount -t tmpfs shm /dev/shm; exec "$@"', "sh"),
)
"""The prefix that gives a command its own /dev/shm, and ends its descendants with it."""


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
    schedule: Container | None = None
    startup_probe: subprocess.Popen[bytes] | None = None
    ready_since: str | None = None
    has_ended: bool = False

    def start(self, command: list[str]) -> subprocess.Popen[bytes]:
        """Start a command in the pod's network. It ends with the pod."""
        whole = [*self.host.prefix, *CONTAINED, *command]
        process = subprocess.Popen(whole, env=self.environment, stdin=subprocess.DEVNULL)
        return self.stack.enter_context(killing(process))

    def passes_probes(self, main: dict[str, Any]) -> bool:
        if self.schedule:
            return "readinessProbe" not in main or self.schedule.probe("readiness") is None
        if self.startup_probe:
            if self.startup_probe.poll() is None:
                return False
            assert self.startup_probe.returncode == 0, "the startup probe failed"
        return "readinessProbe" not in main or self.start(probe_command(main, "readiness")).wait() == 0


def probe_command(main: dict[str, Any], kind: str) -> list[str]:
    """Expand a probe's command as a kubelet does, for which a variable with ``valueFrom`` is empty."""
    values = {variable["name"]: variable.get("value", "") for variable in main["env"]}
    return [expand(word, values) for word in main[f"{kind}Probe"]["exec"]["command"]]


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
                is_schedule = any(one["name"] == "converge" for one in manifest["spec"]["containers"])
                (self._start_schedule if is_schedule else self._start_server)(pod, manifest)
            elif not self._pods[name].has_ended:
                self._api.request("PATCH", f"{path}/status", {"status": self._status(self._pods[name], manifest)})

    def _start_server(self, pod: _Pod, manifest: dict[str, Any]) -> None:
        pod.host = Host(self._router, 0, next(self._numbers), 4)
        pod.stack.callback(pod.host.close)
        pod.connect = pod.stack.enter_context(pod_network(pod.host.prefix))
        (main,) = manifest["spec"]["containers"]
        pod.environment = {"PATH": os.environ["PATH"], "HOME": str(pod.directory)}
        for variable in main["env"]:
            if "value" in variable:
                pod.environment[variable["name"]] = variable["value"]
            elif secret := variable["valueFrom"].get("secretKeyRef"):
                data = self._api.write("GET", "secrets", manifest["metadata"]["namespace"], secret["name"])["data"]
                pod.environment[variable["name"]] = base64.b64decode(data[secret["key"]]).decode()
            else:
                assert variable["valueFrom"]["fieldRef"]["fieldPath"] == "status.podIP"
                pod.environment[variable["name"]] = pod.host.address
        pod.process = pod.start(main["command"])
        if "startupProbe" in main:
            pod.startup_probe = pod.start(probe_command(main, "startup"))

    def _start_schedule(self, pod: _Pod, manifest: dict[str, Any]) -> None:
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
        running = container(spec, objects, access, namespace, pod.directory, manifest["metadata"])
        pod.schedule = pod.stack.enter_context(running)
        pod.process = pod.schedule.process

    def _status(self, pod: _Pod, manifest: dict[str, Any]) -> dict[str, Any]:
        code = pod.process.poll()
        pod.has_ended = code is not None
        (main,) = manifest["spec"]["containers"]
        status = {"phase": "Running" if code is None else "Failed" if code else "Succeeded"}
        if pod.host:
            status |= {"podIP": pod.host.address, "podIPs": [{"ip": pod.host.address}]}
        if pod.has_ended:
            pod.ready_since = None
        elif not pod.ready_since and pod.passes_probes(main):
            pod.ready_since = _now()
        ready = {"type": "Ready", "status": str(bool(pod.ready_since)), "lastTransitionTime": pod.ready_since}
        return {**status, "conditions": [ready]}


def _now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


@contextmanager
def node(api: RealCluster, directory: Path) -> Generator[None]:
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
