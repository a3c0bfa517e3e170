# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks a loop with two pods: what each needs, and how long a join takes when one dies. It needs root."""

import json
import os
import random
import signal
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks.findings import Finding
from tests.benchmarks.loop import QUIET_SECONDS, link_event_times, record_link_events
from tests.benchmarks.rows.pod_loop import create_topology, measure_pods
from tests.harness.ansible.background import descendants_of
from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import COOKIE, beams, is_whole
from tests.harness.kubernetes.double import RealCluster, any_kube_api
from tests.harness.kubernetes.loop_pod import running_loop
from tests.harness.schedule.kubernetes import Schedule, connection
from tests.harness.waiting import wait_until

_WORK, _OTHER = "Mesh a new node after one of two loops was killed", "the other loop"


def findings(quick: bool) -> Iterator[Finding]:
    seconds = list(_measure_joins(1 if quick else 7))
    yield Finding(_WORK, len(seconds), {_OTHER: seconds}, at_most=1)
    yield Finding(f"{_WORK}: longest", len(seconds), {_OTHER: [max(seconds)]}, at_most=25)
    yield from measure_pods(quick, 1, ", two replicas", 2)


def _measure_joins(tries: int) -> Iterator[float]:
    """Kill a pod within a second after a node was listed, and time the next node. The last one dies with the lock."""
    with TemporaryDirectory() as home, any_kube_api() as api, beams(2 + 2 * tries) as nodes, ExitStack() as stack:
        options = {"secrets": {"COOKIE": COOKIE}, "kubernetes_namespace": api.namespace, "kubernetes_replicas": 2}
        schedule = Schedule(Ansible(Path(home)), loop=True, **options)
        schedule.topologies({"chat": create_topology(api, "chat", [one.address for one in nodes[:2]], nodes[0].port)})
        schedule.run(**connection(api)).ok()
        pods = [stack.enter_context(running_loop(api, Path(home, "0"), "loop-0"))]
        for size in range(4, len(nodes) + 1, 2):
            earlier, node = nodes[size - 2 : size]
            pods.append(stack.enter_context(running_loop(api, Path(home, str(size)), f"loop-{size}")))
            wait_until(lambda: not (any(one.probe("readiness") for one in pods) or _holder(api)), 300, "two idle pods")
            by_process = {pid: one for one in pods for pid in descendants_of(one.process.pid)}
            record_link_events(node)
            api.add_pod(f"earlier-{size}", earlier.address, labels={"app": "chat"})
            if size == len(nodes):
                victim = by_process[_kill_holder(api)]
            else:
                time.sleep(random.random())
                victim = random.choice(pods)
            victim.kill()
            pods.remove(victim)
            before = time.time()
            api.add_pod(f"new-{size}", node.address, labels={"app": "chat"})
            time.sleep(QUIET_SECONDS)
            wait_until(lambda size=size: is_whole(nodes[:size]), 120, f"{node.name} to join")
            yield link_event_times(node, "up")[-1] - before


def _holder(api: RealCluster) -> int | None:
    lock = json.loads(api.write("GET", "configmaps", None, "selfheal-state-chat")["data"]["lock.json"])
    return int(lock["holder"].split()[1]) if lock["until"] > time.time() else None


def _kill_holder(api: RealCluster) -> int:
    deadline = time.monotonic() + 60
    while not (pid := _holder(api)):
        assert time.monotonic() < deadline, "no loop was seen with the lock"
    os.kill(pid, signal.SIGKILL)
    return pid
