# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks how soon a loop links a mesh again after a partition of three minutes.

The meshes share one loop, and their partitions end at different moments of its interval. The benchmark runs in a
network namespace of its own, in which a firewall drops the packets between the two halves of each mesh.
"""

import statistics
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

from tests.benchmarks.findings import Finding
from tests.benchmarks.rows.dns_loop import dns_topology, looping
from tests.harness.dns.nameserver import nameserver
from tests.harness.erlang.beam import Beam, beams, is_whole, join, wait_whole
from tests.harness.erlang.clusters import connect_from_own_address
from tests.harness.firewall import both_ways, dropping
from tests.harness.waiting import wait_until

_SIZE = 4


def findings(quick: bool) -> Iterator[Finding]:
    count, shortest, ticktime = (2, 10, "4") if quick else (20, 180, "60")
    with nameserver() as server, beams(count * _SIZE, arguments=("-kernel", "net_ticktime", ticktime)) as nodes:
        connect_from_own_address(nodes)
        meshes = {f"chat{number}": nodes[number::count] for number in range(count)}
        for name, mesh in meshes.items():
            join(mesh)
            server.set_addresses(f"{name}.example.test", [node.address for node in mesh])
        topologies = {name: dns_topology(f"{name}.example.test", server.spec, nodes[0].port) for name in meshes}
        with looping(topologies), ThreadPoolExecutor(count) as pool:
            durations = [shortest + 3.1 * number for number in range(count)]
            seconds = list(pool.map(_time_healing, meshes, meshes.values(), durations))
    yield Finding("Mesh again after a partition", _SIZE, {"the loop": seconds})
    p95 = statistics.quantiles(seconds, n=20, method="inclusive")[-1]
    yield Finding("Mesh again after a partition: p95", _SIZE, {"the loop": [p95]}, at_most=10)


def _time_healing(name: str, mesh: Sequence[Beam], duration: float) -> float:
    cut = [pair for one in mesh[:2] for pair in both_ways(one.address, [other.address for other in mesh[2:]])]
    with dropping(cut, cuts_connections=True, table=name):
        time.sleep(duration)
        wait_until(lambda: not is_whole(mesh, steady=False), 60, "the loss of the links")
    healed = time.monotonic()
    wait_whole(mesh, 120, steady=False)
    return time.monotonic() - healed
