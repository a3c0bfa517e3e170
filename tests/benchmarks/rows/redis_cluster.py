# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Redis Cluster: draining a primary beside the server's own tools, and reading 30 nodes beside the bare commands."""

import json
import multiprocessing
import re
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.nodes import READS
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster

from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.erlang.clusters import run_once
from tests.harness.redis_cluster import LIVE, Cluster, RedisNode, Writer, redis_cluster

_KEYS = 100_000
"""The keys in the slots that are drained."""
_BARE = "as many bare commands, side by side"
_REBALANCE = "redis-cli --cluster rebalance"


def _run(topology: str, state: str) -> float:
    """Drain in a process that does not share the client's interpreter lock. Return its peak of memory in MB."""
    result = run_once(parse_topology(json.loads(topology)), memory=state)
    assert result["pruned"], result["warnings"]
    # getrusage would include the peak of the parent process, which holds all keys.
    return int(re.findall(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())[0]) / 1000


def _new_controller() -> ProcessPoolExecutor:
    return ProcessPoolExecutor(1, multiprocessing.get_context("spawn"))


def _import_driver() -> None:
    """Do nothing: to call this function, a new process has to import this module and the driver."""


def _drain(controller: ProcessPoolExecutor, cluster: Cluster) -> float:
    topology = json.dumps(cluster.topology(cluster[1:], {**LIVE, "confirmation_interval": 0}, min_primaries=2))
    return controller.submit(_run, topology, str(cluster.home / "state")).result()


def _rebalance(cluster: Cluster, *options: str) -> None:
    command = ["redis-cli", "--cluster", "rebalance", cluster[1].name, "--cluster-weight", f"{cluster[0].id}=0"]
    subprocess.run([*command, *options], stdout=subprocess.DEVNULL, check=False)


def _measure(drain: Callable[[Cluster], Any], keys: int) -> tuple[float, float]:
    """Return the seconds of one drain, and the 99th percentile of a client's latency in milliseconds."""
    with redis_cluster(replicas=0, keys=0) as cluster:
        cluster.fill(3 * keys, size=100)
        with Writer(cluster, interval=0.001) as writer:
            start = time.perf_counter()
            drain(cluster)
            seconds = time.perf_counter() - start
        assert (cluster[0].slots, cluster.missing(writer.written)) == ([], [])
    return seconds, 1000 * statistics.quantiles(writer.latencies, n=100)[-1]


def _drains(controller: ProcessPoolExecutor, quick: bool) -> Iterator[Finding]:
    keys = _KEYS // 100 if quick else _KEYS
    ways: dict[str, Callable[[Cluster], Any]] = {"membership": partial(_drain, controller)}
    ways[_REBALANCE] = _rebalance
    ways["the same with --cluster-pipeline 1000"] = lambda one: _rebalance(one, "--cluster-pipeline", "1000")
    runs = [{name: _measure(drain, keys) for name, drain in ways.items()} for _run in range(1 if quick else 3)]
    seconds, latencies = ({name: [run[name][column] for run in runs] for name in ways} for column in (0, 1))
    yield Finding("Drain 5,461 slots of Redis", keys, seconds, goals={_REBALANCE: 0.75})
    yield Finding("Drain 5,461 slots of Redis: a client's p99 latency", keys, latencies, unit="ms")
    for count in (keys,) if quick else (keys // 10, keys):
        with redis_cluster(replicas=0, keys=3 * count) as cluster, _new_controller() as fresh:
            peak = _drain(fresh, cluster)
        yield Finding("Drain 5,461 slots of Redis: peak memory", count, {"membership": [peak]}, unit="MB")


def _default_node_timeout(node: Any) -> None:
    node.options["cluster-node-timeout"] = 15000


def _bare_reads(node: RedisNode) -> list[Any]:
    counts = [("CLUSTER", "COUNTKEYSINSLOT", slot) for slot in node.slots]
    return [*READS, ("MULTI",), ("DBSIZE",), *counts, ("EXEC",)] if counts else list(READS)


def findings(quick: bool) -> Iterator[Finding]:
    primaries = 3 if quick else 15
    with redis_cluster(primaries, configure=_default_node_timeout) as cluster, ThreadPoolExecutor(30) as pool:
        topology = parse_topology(cluster.topology(cluster))
        commands = list(map(_bare_reads, cluster))
        rivals = {
            "membership_info": lambda: inspect_cluster(topology),
            _BARE: lambda: list(pool.map(RedisNode.pipeline, cluster, commands)),
        }
        read = time_alternately(rivals, 1 if quick else 20)
    yield Finding("Read the nodes of a Redis Cluster", 2 * primaries, read, goals={_BARE: 1.8})
    with _new_controller() as controller:
        controller.submit(_import_driver).result()
        yield from _drains(controller, quick)
