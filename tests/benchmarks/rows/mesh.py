# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks connecting isolated nodes into a full mesh against ``lists:foreach`` on one of the nodes."""

import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from tests.benchmarks.findings import Finding
from tests.harness.erlang.beam import Beam, beams
from tests.harness.erlang.clusters import heal
from tests.harness.waiting import wait_until

_CLOCK = """register(clock, spawn(fun() -> net_kernel:monitor_nodes(true), (fun Loop(Last) ->
    receive
        {nodeup, _} -> Loop(erlang:system_time(microsecond));
        {nodedown, _} -> Loop(Last);
        {take, From} -> From ! {clock, Last}, Loop(Last)
    end end)(0) end))"""
_TAKE = "clock ! {take, self()}, receive {clock, Last} -> {length(nodes()), Last} end"
_ISOLATE = "[erlang:disconnect_node(N) || N <- nodes()]"
_TIMEOUT = 300
MODES: dict[str, dict[str, Any]] = {"default": {}, "connect_all=false": {"connect_all": False}}


def connect_with_collection(nodes: Sequence[Beam]) -> None:
    result = heal(nodes, driver_config={"timeout": 60})
    assert not result["unreachable_nodes"], result["unreachable_nodes"]


def connect_from_hub(nodes: Sequence[Beam]) -> None:
    """Connect all nodes from the first node. With ``connect_all`` off, make every node connect to all others."""
    everyone = ", ".join(f"'{node.name}'" for node in nodes)
    connect_all = "lists:foreach(fun net_kernel:connect_node/1, Everyone)"
    if not nodes[0].synchronises:
        arguments = "[fun net_kernel:connect_node/1, Everyone]"
        connect_all = f"lists:foreach(fun(N) -> erpc:cast(N, lists, foreach, {arguments}) end, Everyone)"
    nodes[0].eval(f"Everyone = [{everyone}], {connect_all}", _TIMEOUT)


def time_full_mesh(way: Callable[[Sequence[Beam]], None], nodes: Sequence[Beam]) -> float:
    """Isolate the nodes, connect them with ``way``, and return the seconds until the last link was up."""
    isolate(nodes)
    start = time.time()
    way(nodes)
    last = {}

    def full() -> bool:
        for node in nodes:
            if node.name not in last:
                peers, microseconds = node.eval(_TAKE).strip("{}").split(",")
                if int(peers) < len(nodes) - 1:
                    return False
                last[node.name] = int(microseconds) / 1e6
        return True

    wait_until(full, _TIMEOUT, f"the mesh after {way.__name__}")
    return max(last.values()) - start


def isolate(nodes: Sequence[Beam]) -> None:
    def alone() -> bool:
        linked = [node for node in nodes if node.eval("length(nodes())") != "0"]
        for node in linked:
            node.eval(_ISOLATE)
        return not linked

    wait_until(alone, _TIMEOUT, "isolated nodes")


def findings(quick: bool) -> Iterator[Finding]:
    ways = {"membership": connect_with_collection, "lists:foreach on one node": connect_from_hub}
    for mode, options in MODES.items():
        for count in [5] if quick else [10, 50, 200]:
            with beams(count, **options) as nodes:
                for node in nodes:
                    node.eval(" ".join(_CLOCK.split()))
                values: dict[str, list[float]] = {name: [] for name in ways}
                for _run in range(1 if quick else 5 if count < 200 else 3):
                    for name, way in ways.items():
                        values[name].append(time_full_mesh(way, nodes))
            goals = {} if count < 50 else {"lists:foreach on one node": 1.25}
            yield Finding(f"Connect isolated nodes, {mode}", count, values, goals=goals)
