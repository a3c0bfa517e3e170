# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks pod discovery in one namespace against a raw GET with json.loads, and against k8s_info."""

import json
import os
import subprocess
import sys
from collections.abc import Generator, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests.benchmarks import wait_until_idle
from tests.benchmarks.api import NAMESPACE, Api, api, path_of, pods
from tests.benchmarks.commands import Commands
from tests.benchmarks.discover_pods import discovered
from tests.benchmarks.findings import Finding, time_alternately
from tests.benchmarks.raw_get import get
from tests.harness.kubernetes.double import any_kube_api

LOOKUPS = {"endpoint_slices": "endpointslices", "pods": "pods"}
_RAW, _K8S_INFO = "raw GET + json.loads", "kubernetes.core.k8s_info"
_FASTER = 6.3 if "TEST_KUBECONFIG" in os.environ else 5


def raw(auth: Mapping[str, Any], lookup: str, count: int) -> None:
    assert get(auth, path_of(LOOKUPS[lookup])) == count


def ours(auth: Mapping[str, Any], lookup: str, count: int) -> None:
    assert discovered(auth, NAMESPACE, lookup) == count


WAYS = {"strategy kubernetes": ours, _RAW: raw}


def peak_of(way: str, auth: Mapping[str, Any], lookup: str) -> float:
    """Return the peak memory in MB of a process with minimal imports that runs one discovery."""
    if way == _RAW:
        program, arguments = "raw_get", [dict(auth), path_of(LOOKUPS[lookup])]
    else:
        program, arguments = "discover_pods", [dict(auth), NAMESPACE, lookup]
    command = [sys.executable, "-m", f"tests.benchmarks.{program}", json.dumps(arguments)]
    return int(subprocess.run(command, capture_output=True, text=True, check=True).stdout) / 1024


@contextmanager
def _cluster(count: int, server: Api) -> Generator[tuple[str, Mapping[str, Any]]]:
    """Yield the namespace and connection options for ``count`` pods: in TEST_KUBECONFIG's cluster, or the stub."""
    if "TEST_KUBECONFIG" not in os.environ:
        yield NAMESPACE, server.auth
        return
    with any_kube_api() as cluster:
        for pod in pods(count):
            # The server writes these fields itself, or they would make it delete the pod as an orphan.
            for part, key in (("metadata", "managedFields"), ("metadata", "ownerReferences"), ("spec", "nodeName")):
                del pod[part][key]
            pod["metadata"]["namespace"] = cluster.namespace
            cluster.write("POST", "pods", None, body=pod)
            cluster.write("PATCH", "pods", None, f"{pod['metadata']['name']}/status", {"status": pod["status"]})
        yield cluster.namespace, cluster.auth


def findings(quick: bool) -> Iterator[Finding]:
    runs = 1 if quick else 7
    for count in [100] if quick else [500, 1000, 5000]:
        largest = count == 5000
        with api(count) as server, TemporaryDirectory() as home:
            for lookup in LOOKUPS:
                ways = {name: partial(way, server.auth, lookup, count) for name, way in WAYS.items()}
                goals = {_RAW: 1.5 if lookup == "pods" else 1.9} if largest else {}
                time_goals = goals if lookup == "pods" else {}
                yield Finding(f"Discover {lookup}", count, time_alternately(ways, runs), goals=time_goals)
                memory = {name: [peak_of(name, server.auth, lookup) for _run in range(min(runs, 3))] for name in WAYS}
                yield Finding(f"Discover {lookup}: peak memory", count, memory, unit="MB", goals=goals)
            commands = Commands(Path(home))
            with _cluster(count, server) as (namespace, auth):
                plays = _plays(commands, namespace, auth)
                run = ("ansible-playbook", "-i", commands.inventory("one"))
                if not quick:
                    wait_until_idle()
                seconds = time_alternately(
                    {name: partial(commands.run, *run, play) for name, play in plays.items()}, runs
                )
                peaks = {name: [commands.peak(*run, play)] for name, play in plays.items()}
            goals = {_K8S_INFO: 1 / _FASTER} if largest else {}
            yield Finding("Discover pods through Ansible", count, seconds, goals=goals)
            goals = {_K8S_INFO: 1 / 4} if largest else {}
            yield Finding("Discover pods through Ansible: peak memory", count, peaks, unit="MB", goals=goals)


def _plays(commands: Commands, namespace: str, auth: Mapping[str, Any]) -> dict[str, Path]:
    tasks: dict[str, dict[str, Any]] = {
        "nodes_info": {
            "selfheal.cluster.nodes_info": {
                "topology": "chat",
                "strategy": "kubernetes",
                "config": {"namespace": namespace, "lookup": "pods", "node_basename": "chat", **auth},
            }
        },
        _K8S_INFO: {"kubernetes.core.k8s_info": {"kind": "Pod", "namespace": namespace, **auth}},
    }
    return {name: commands.playbook(name, task) for name, task in tasks.items()}
