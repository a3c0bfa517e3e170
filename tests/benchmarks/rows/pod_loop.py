# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks the pod of a loop, as the role ``schedule`` installs it by default. It needs root.

The API server is real, and stores the state and the Events. Each topology has a round every minute. One cluster has
real Erlang nodes, and the others are simulated. The metrics are scraped; the probes' own CPU time is not counted.
"""

import json
import os
import time
import urllib.request
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests.benchmarks import memory_of
from tests.benchmarks.findings import Finding
from tests.benchmarks.loop import QUIET_SECONDS, link_event_times, record_link_events
from tests.harness.ansible.background import descendants_of, stat_of
from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import BASENAME, COOKIE, Beam, beams, is_whole
from tests.harness.erlang.simulated import address, simulated
from tests.harness.http_service import running
from tests.harness.kubernetes import objects
from tests.harness.kubernetes.double import RealCluster, any_kube_api
from tests.harness.kubernetes.loop_pod import running_loop
from tests.harness.loopback import free_port, loopback_addresses
from tests.harness.receiver import POST, Receiver
from tests.harness.schedule.kubernetes import Schedule, connection
from tests.harness.waiting import wait_until

_MEMBERS = 5
_SCRAPE_SECONDS = 30
_CHANGE_INTERVAL = 2.0
_POD, _LOOPS = "all processes of the pod", "the loop process"


def findings(quick: bool) -> Iterator[Finding]:
    yield from measure_pods(quick, 1)
    yield next(measure_pods(quick, 3, ", three sources"))
    yield _measure_hooks(3 if quick else 100)


def _measure_hooks(count: int) -> Finding:
    """Let each topology have an event at the same moment, and sample the pod's memory until all are delivered."""
    with TemporaryDirectory() as home, any_kube_api() as api, simulated() as port, running(Receiver()) as receiver:
        options = {"secrets": {"COOKIE": COOKIE}, "kubernetes_namespace": api.namespace}
        schedule = Schedule(Ansible(Path(home)), loop=True, **options)
        post = {**POST, "vars": {"webhook_url": receiver.url}, "when": "converge_event.event == 'member_joined'"}
        Path(home, "event.yml").write_text(json.dumps([post]))
        clusters = {f"chat-{one}": range(one * _MEMBERS, (one + 1) * _MEMBERS) for one in range(count)}
        schedule.topologies(
            {
                name: {**create_topology(api, name, list(map(address, members[1:])), port), "on_event": "event.yml"}
                for name, members in clusters.items()
            }
        )
        schedule.run(**connection(api)).ok()
        samples = []

        def sample_until_delivered() -> bool:
            with suppress(OSError, StopIteration):  # a process has just ended
                samples.append(sum(map(_proportional_memory, descendants_of(loop.process.pid))) / 1024)
            return len(receiver.events) >= count

        with running_loop(api, Path(home, "pod")) as loop:
            loop.until(lambda: loop.probe("readiness") is None, 300, "a ready pod")
            for name, members in clusters.items():
                api.add_pod(f"{name}-new", address(members[0]), labels={"app": name})
            loop.until(sample_until_delivered, 900, "all events")
    return Finding("A loop's pod: peak memory with hooks", count, {_POD: [max(samples)]}, unit="MB", at_most=512)


def measure_pods(quick: bool, sources: int, label: str = "", replicas: int = 1) -> Iterator[Finding]:
    """Run the pods, and measure the first. Each further source of the real cluster lists one of its members."""
    count, tries, scrapes = (3, 1, 1) if quick else (100, 5, 4)
    (host,) = loopback_addresses(1)
    port = free_port(host)
    listen = {"name": "SELFHEAL_CLUSTER_METRICS", "value": f"{host}:{port}"}
    with TemporaryDirectory() as home, any_kube_api() as api, beams(_MEMBERS + tries) as nodes, simulated() as others:
        schedule = Schedule(
            Ansible(Path(home)),
            loop=True,
            secrets={"COOKIE": COOKIE},
            kubernetes_namespace=api.namespace,
            kubernetes_metrics_port=port,
            kubernetes_pod_spec={"containers": [{"name": "converge", "env": [listen]}]},
        )
        members = [one.address for one in nodes[:_MEMBERS]]
        parts = [create_topology(api, f"part-{number}", [members.pop()], nodes[0].port) for number in range(1, sources)]
        extra = [{"strategy": "kubernetes", "config": one["config"]} for one in parts]
        topologies = {"chat-0": {**create_topology(api, "chat-0", members, nodes[0].port), "extra_sources": extra}}
        for number in range(1, count):
            addresses = [address(member) for member in range(number * _MEMBERS, (number + 1) * _MEMBERS)]
            topologies[f"chat-{number}"] = create_topology(api, f"chat-{number}", addresses, others)
        schedule.topologies(topologies)
        schedule.run(**connection(api)).ok()
        with ExitStack() as stack:
            pods = [stack.enter_context(running_loop(api, Path(home, one), f"loop-{one}")) for one in "ab"[:replicas]]
            loop = pods[0]
            loop.until(
                lambda: is_whole(nodes[:_MEMBERS]) and not any(one.probe("readiness") for one in pods),
                300,
                "ready pods",
            )
            links = [_seconds_to_first_link(api, nodes[: size + 1]) for size in range(_MEMBERS, len(nodes))]
            processes = [loop.process.pid, *descendants_of(loop.process.pid)]
            runner = processes[-1]  # the innermost process
            lasting = [pid for pid in processes if pid == loop.process.pid or not _is_sleep(pid)]
            groups = {_POD: lasting, _LOOPS: [runner]}
            before, start = {name: _cpu_seconds(pids) for name, pids in groups.items()}, time.monotonic()
            for _scrape in range(scrapes):
                with urllib.request.urlopen(f"http://{host}:{port}/metrics", timeout=30) as response:
                    assert response.read().count(b'verdict="whole"} 1') == count
                time.sleep(1 if quick else _SCRAPE_SECONDS)
            seconds = time.monotonic() - start
            cpu = {name: [(_cpu_seconds(pids) - before[name]) / seconds * 1000] for name, pids in groups.items()}
            own, total = memory_of(runner) / 1024, sum(map(_proportional_memory, lasting)) / 1024
    yield Finding(f"A loop's pod: first link of a new pod{label}", count, {_LOOPS: links}, at_most=0.19)
    yield Finding(f"A loop's pod: memory of the loop process{label}", count, {_LOOPS: [own]}, unit="MB", at_most=145)
    yield Finding(f"A loop's pod: memory of all processes{label}", count, {_POD: [total]}, unit="MB")
    yield Finding(f"A loop's pod: CPU{label}", count, {_POD: cpu[_POD]}, unit="‰", at_most=66)
    yield Finding(f"A loop's pod: CPU of the loop process{label}", count, {_LOOPS: cpu[_LOOPS]}, unit="‰")


def create_topology(api: RealCluster, name: str, addresses: Sequence[str], port: int) -> dict[str, Any]:
    """Create the pods of a cluster, and return its topology. A real EndpointSlice rejects loopback addresses."""
    for number, one in enumerate(addresses):
        api.add_pod(f"{name}-{number}", one, labels={"app": name})
    return {
        "strategy": "kubernetes",
        "config": {"lookup": "pods", "selector": f"app={name}", "node_basename": BASENAME},
        "driver_config": {"cookie_file": "/run/selfheal/secrets/COOKIE", "port": port},
    }


def _seconds_to_first_link(api: RealCluster, members: Sequence[Beam]) -> float:
    """Add a pod for the last node. The time starts with the request that gives the pod its address."""
    name, node = f"chat-0-{len(members) - 1}", members[-1]
    record_link_events(node)
    pod = objects.pod(name, node.address, namespace=api.namespace, labels={"app": "chat-0"})
    api.write("POST", "pods", None, body=pod)
    time.sleep(_CHANGE_INTERVAL)
    before = time.time()
    api.write("PATCH", "pods", None, f"{name}/status", {"status": pod["status"]})
    time.sleep(QUIET_SECONDS)
    wait_until(lambda: is_whole(members), 120, f"{node.name} to join")
    return link_event_times(node, "up")[0] - before


def _is_sleep(pid: int) -> bool:
    """Return True for the short-lived child of the container's script, whose CPU time its parent inherits."""
    try:
        return Path(f"/proc/{pid}/comm").read_text() == "sleep\n"
    except OSError:
        return True


def _cpu_seconds(pids: Sequence[int]) -> float:
    """Return the CPU time of these processes and of their finished children (proc_pid_stat(5))."""
    return sum(int(ticks) for pid in pids for ticks in stat_of(pid)[11:15]) / os.sysconf("SC_CLK_TCK")


def _proportional_memory(pid: int) -> int:
    """Return a process's memory in kB, with its share of each page that it shares (proc_pid_smaps(5))."""
    lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("Pss:"))
