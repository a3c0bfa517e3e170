# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures how fast a watching loop heals a cluster.

    python -m tests.benchmarks.loop heal [--nodes 5 50] [--tries 10]

It measures the time from a change in the source to the first and to the last link change, on the clock of the node
that joins or leaves. The collection makes the first link and Erlang makes the rest. The confirmation interval is 0.
"""

import argparse
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Generator
from contextlib import contextmanager
from pathlib import Path

from tests.harness.ansible.background import Run, run
from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import BASENAME, COOKIE, Beam, beams, is_whole
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.waiting import wait_until

_ONE_DAY = 86400
_CHANGE_INTERVAL = 2.4
"""Seconds between two changes. A loop starts about one round a second, and a prune is followed by another round."""
QUIET_SECONDS = 0.5
"""Seconds after a change in which the benchmark does not query the nodes, which would slow down what it measures."""
_CLOCK = """register(clock, spawn(fun() -> net_kernel:monitor_nodes(true), (fun Loop(Seen) ->
    receive
        {nodeup, _} -> Loop([{up, erlang:system_time(microsecond)} | Seen]);
        {nodedown, _} -> Loop([{down, erlang:system_time(microsecond)} | Seen]);
        {take, From} -> From ! {clock, lists:reverse(Seen)}, Loop([])
    end end)([]) end))"""
_TAKE = """clock ! {take, self()}, receive {clock, Seen} -> {text, lists:join(" ",
    [integer_to_list(Time) || {Kind, Time} <- Seen, Kind =:= %s])} end"""


@contextmanager
def looping(count: int, interval: float) -> Generator[tuple[KubeDouble, list[Beam], Run]]:
    """Start ``count + 1`` nodes and a loop that watches the source. The source omits the last node."""
    with tempfile.TemporaryDirectory() as home, kube_api() as api, beams(count + 1) as nodes:
        options = {
            "topology": "chat",
            "strategy": "kubernetes",
            "config": {"namespace": api.namespace, "node_basename": BASENAME, **api.auth},
            "driver_config": {"cookie": COOKIE, "port": nodes[0].port},
            "policy": {"confirmation_interval": 0, "absent_for": 0},
            "duration": _ONE_DAY,
            "interval": interval,
            "watch": True,
        }
        api.add_slice("chat-1", _endpoints(api, nodes[:-1]), service="chat")
        with run(Ansible(Path(home)), options) as running:
            wait_until(lambda: api.watches == 1 and is_whole(nodes[:-1]), 120, "the first mesh")
            yield api, nodes, running


def _endpoints(api: KubeDouble, nodes: list[Beam]) -> list[dict[str, object]]:
    return [api.endpoint(node.address, f"chat-{number}") for number, node in enumerate(nodes)]


def heal(count: int, tries: int) -> None:
    with looping(count, _ONE_DAY) as (api, nodes, _running):
        found = reactions(api, nodes, tries)
    for what, seconds in found.items():
        print(
            f"{count:4} nodes  {what:28} median {statistics.median(seconds):6.3f} s"
            f"   {min(seconds):.3f} to {max(seconds):.3f} s   of {len(seconds)}",
            flush=True,
        )


def reactions(api: KubeDouble, nodes: list[Beam], tries: int) -> dict[str, list[float]]:
    """Add the last node to the slice ``chat-1`` and remove it, ``tries`` times. Return the reaction times."""
    *staying, other = nodes
    record_link_events(other)
    found: dict[str, list[float]] = {}
    for _try in range(tries):
        for change, kind, members, done in (
            ("join", "up", nodes, lambda: is_whole(nodes)),
            ("prune", "down", staying, lambda: not other.peers() and is_whole(staying)),
        ):
            time.sleep(_CHANGE_INTERVAL)
            first, last = _measure_change(api, members, other, kind, done)
            found.setdefault(f"{change}: first link", []).append(first)
            found.setdefault(f"{change}: all links", []).append(last)
    return found


def _measure_change(
    api: KubeDouble, members: list[Beam], other: Beam, kind: str, done: Callable[[], bool]
) -> tuple[float, float]:
    link_event_times(other, kind)
    before = time.time()
    api.set_slice("chat-1", _endpoints(api, members))
    time.sleep(QUIET_SECONDS)
    wait_until(done, 120, f"the {kind} of {other.name}")
    times = link_event_times(other, kind)
    return times[0] - before, times[-1] - before


def record_link_events(node: Beam) -> None:
    node.eval(" ".join(_CLOCK.split()))


def link_event_times(node: Beam, kind: str) -> list[float]:
    """Return the times at which the node's links went up or down since the last call."""
    return [int(text) / 1e6 for text in node.eval(" ".join((_TAKE % kind).split())).split()]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    commands = parser.add_subparsers(dest="command", required=True)
    healing = commands.add_parser("heal")
    healing.add_argument("--nodes", type=int, nargs="+", default=[5, 50])
    healing.add_argument("--tries", type=int, default=10)
    arguments = parser.parse_args()
    for count in arguments.nodes:
        heal(count, arguments.tries)
    return 0


if __name__ == "__main__":
    sys.exit(main())
