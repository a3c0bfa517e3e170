# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Members of RabbitMQ: read beside as many plain nodes, and joined beside the bare calls that this takes."""

import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.erlang.beam import COOKIE, Beam, beams, join
from tests.harness.erlang.rabbitmq import Rabbit, cluster, rabbits


def _topology(nodes: Sequence[Beam], driver: str) -> Topology:
    return parse_topology(
        {
            "topology": driver,
            "strategy": "static",
            "config": {"nodes": [{"name": node.name, "address": node.address} for node in nodes]},
            "driver": driver,
            "driver_config": {"cookie": COOKIE, "port": nodes[0].port},
        }
    )


def _by_calls(nodes: Sequence[Rabbit], _memory: Path) -> None:
    for node in nodes[1:]:
        node.join(nodes[0])


def _by_us(nodes: Sequence[Rabbit], memory: Path) -> None:
    topology = _topology(nodes, "rabbitmq")
    result = converge(topology, False, 5, state=open_state(topology, str(memory))).values
    assert result["verdict"] == "whole", result


def findings(quick: bool) -> Iterator[Finding]:
    with rabbits(5) as members, beams(5) as plain, TemporaryDirectory() as memory:
        cluster(members)
        join(plain)
        ours, theirs = _topology(members, "rabbitmq"), _topology(plain, "erlang")
        runs = 1 if quick else 20
        read = time_alternately(
            {"rabbitmq": lambda: inspect_cluster(ours), "erlang, on plain nodes": lambda: inspect_cluster(theirs)}, runs
        )
        known = [open_state(topology, memory) for topology in (ours, theirs)]
        healthy = time_alternately(
            {
                "rabbitmq": lambda: converge(ours, False, 5, state=known[0]),
                "erlang, on plain nodes": lambda: converge(theirs, False, 5, state=known[1]),
            },
            runs,
        )
    yield Finding("Read RabbitMQ's members", 5, read, goals={"erlang, on plain nodes": 5.5})
    yield Finding("Find nothing to do in RabbitMQ", 5, healthy, goals={"erlang, on plain nodes": 3.7})
    ways = {"membership": _by_us, "stop, join and start by calls": _by_calls}
    seconds: dict[str, list[float]] = {name: [] for name in ways}
    for _run in range(1 if quick else 3):
        for name, form in ways.items():
            with rabbits(3) as nodes, TemporaryDirectory() as home:
                start = time.perf_counter()
                form(nodes, Path(home))
                seconds[name].append(time.perf_counter() - start)
    yield Finding("Join fresh nodes of RabbitMQ", 3, seconds, goals={list(ways)[1]: 1.3})
