# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks one process that watches many topologies in Kubernetes: reaction time, memory and idle CPU.

The process writes its health files and serves metrics, as in a pod. The readiness probe and a scrape run meanwhile.
"""

import os
import subprocess
import threading
import time
import urllib.request
from collections.abc import Generator, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests.benchmarks import memory_of
from tests.benchmarks.commands import Commands
from tests.benchmarks.findings import Finding
from tests.benchmarks.loop import reactions
from tests.harness.ansible.background import run_playbook, stat_of
from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import BASENAME, COOKIE, Beam, beams, is_whole
from tests.harness.erlang.simulated import address, simulated
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.loopback import free_port, loopback_addresses
from tests.harness.paths import ROOT
from tests.harness.waiting import wait_until

_MEMBERS = 5
_ONE_DAY = 86400
_PROBE_SECONDS = 10
"""The period of the readiness probe. Prometheus usually scrapes less often."""
_LOOPS, _ANSIBLE = "the loop process", "the ansible-playbook process"


def findings(quick: bool) -> Iterator[Finding]:
    count = 3 if quick else 100
    with TemporaryDirectory() as directory, kube_api() as api, beams(_MEMBERS + 1) as nodes, simulated() as port:
        topologies = {
            f"chat-{number}": _topology(api, number, nodes[:-1] if number == 1 else [], port)
            for number in range(1, count + 1)
        }
        file = {"plugin": "selfheal.cluster.nodes", "discover": False, "topologies": topologies}
        inventory = Commands(Path(directory)).write("fleet.cluster.yml", file)
        (host,) = loopback_addresses(1)
        pod = {
            "SELFHEAL_CLUSTER_HEALTH": f"{directory}/health",
            "SELFHEAL_CLUSTER_METRICS": f"{host}:{free_port(host)}",
        }
        with (
            run_playbook(Ansible(Path(directory), **pod), "selfheal.cluster.converge", "-i", str(inventory)) as running,
            _probed_and_scraped(pod, count),
        ):
            wait_until(lambda: api.watches > 0 and is_whole(nodes[:-1]), 120, "the first mesh")
            seconds = reactions(api, nodes, 1 if quick else 10)
            processes = {_LOOPS: running.worker, _ANSIBLE: running.process.pid}
            shares = cpu_usage(processes, 1 if quick else 60)
            memory = {name: [memory_of(pid) / 1024] for name, pid in processes.items()}
    yield Finding("Watch a fleet: connect a new node", count, {"first link": seconds["join: first link"]}, at_most=0.1)
    yield Finding("Watch a fleet: mesh a new node", count, {"all links": seconds["join: all links"]})
    yield Finding("Watch a fleet: memory", count, {_LOOPS: memory[_LOOPS]}, unit="MB", at_most=140)
    yield Finding("Watch a fleet: memory of Ansible", count, {_ANSIBLE: memory[_ANSIBLE]}, unit="MB")
    yield Finding("Watch a fleet: idle CPU", count, {_LOOPS: shares[_LOOPS]}, unit="‰", at_most=10)
    yield Finding("Watch a fleet: idle CPU of Ansible", count, {_ANSIBLE: shares[_ANSIBLE]}, unit="‰")


@contextmanager
def _probed_and_scraped(environment: dict[str, str], count: int) -> Generator[None]:
    """Wait until the loop is ready, and then keep checking its readiness and its metrics."""
    stopped = threading.Event()

    def is_ready() -> bool:
        probe = ["sh", str(ROOT / "roles/schedule/files/kubernetes/ready.sh")]
        return not subprocess.run(probe, env={**os.environ, **environment}, capture_output=True, check=False).returncode

    def check_until_stopped() -> None:
        while True:
            assert is_ready()
            url = f"http://{environment['SELFHEAL_CLUSTER_METRICS']}/metrics"
            with urllib.request.urlopen(url, timeout=30) as response:
                assert response.read().count(b"selfheal_cluster_failed{") == count
            if stopped.wait(_PROBE_SECONDS):
                return

    files = Path(environment["SELFHEAL_CLUSTER_HEALTH"], "loops")
    wait_until(lambda: files.exists() and is_ready(), 120, "the loop to be ready")
    with ThreadPoolExecutor(1) as threads:
        checking = threads.submit(check_until_stopped)
        try:
            yield
        finally:
            stopped.set()
        checking.result()


def _topology(api: KubeDouble, number: int, nodes: Sequence[Beam], port: int) -> dict[str, Any]:
    """Add an EndpointSlice for ``nodes`` (or for simulated nodes if empty), and return its topology."""
    name = f"chat-{number}"
    own = range(number * _MEMBERS, (number + 1) * _MEMBERS)
    addresses = [node.address for node in nodes] or [address(member) for member in own]
    api.add_slice(name, [api.endpoint(one) for one in addresses], service=name, labels={"app": name})
    return {
        "strategy": "kubernetes",
        "config": {"namespace": api.namespace, "node_basename": BASENAME, "selector": f"app={name}", **api.auth},
        "driver_config": {"cookie": COOKIE, "port": nodes[0].port if nodes else port},
        "policy": {"confirmation_interval": 0, "absent_for": 0},
        "duration": _ONE_DAY,
        "interval": _ONE_DAY,
        "watch": True,
    }


def cpu_usage(processes: dict[str, int], seconds: float) -> dict[str, list[float]]:
    """Return each process's CPU use over ``seconds``, in thousandths of a core."""
    before = {name: _cpu_seconds(pid) for name, pid in processes.items()}
    time.sleep(seconds)
    return {name: [(_cpu_seconds(pid) - before[name]) / seconds * 1000] for name, pid in processes.items()}


def _cpu_seconds(pid: int) -> float:
    """Return the CPU seconds that a process has used so far (proc_pid_stat(5))."""
    return sum(map(int, stat_of(pid)[11:13])) / os.sysconf("SC_CLK_TCK")
