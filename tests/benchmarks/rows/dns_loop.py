# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks a loop with a DNS source: how soon a new node is fully meshed, and what 100 idle topologies cost.

The baseline does what Phoenix's dns_cluster does: each node resolves the name at its start and every 5 s, and connects.
The benchmark runs in a network namespace of its own, in which a firewall drops the packets to the dead addresses.
"""

import random
import statistics
import time
from collections.abc import Generator, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import yaml

from tests.benchmarks import memory_of
from tests.benchmarks.commands import Commands
from tests.benchmarks.findings import Finding
from tests.benchmarks.loop import link_event_times, record_link_events
from tests.benchmarks.rows.fleet_loop import cpu_usage
from tests.harness.ansible.background import Run, run_playbook
from tests.harness.ansible.command import Ansible
from tests.harness.dns.cache import unbound
from tests.harness.dns.nameserver import TTL, Nameserver, nameserver
from tests.harness.erlang.beam import BASENAME, COOKIE, Beam, beams, is_whole
from tests.harness.erlang.simulated import address, simulated
from tests.harness.firewall import dropping
from tests.harness.loopback import free_port, loopback_addresses
from tests.harness.paths import ROOT
from tests.harness.waiting import wait_until

_MEMBERS = 5
_OURS, _THEIRS = "chat.example.test", "other.example.test"
_LOOP, _BASELINE = "the loop", "as dns_cluster does"
_SCHEDULE = yaml.safe_load((ROOT / "roles/schedule/defaults/main.yml").read_text())
_DNS_CLUSTER = """spawn(fun Poll() ->
    Found = inet_res:lookup("%s", in, a, [{nameservers, [{{%s}, %d}]}]),
    Nodes = [list_to_atom("app@" ++ inet:ntoa(Address)) || Address <- Found] -- [node() | nodes()],
    [receive {'DOWN', Ref, _, _, _} -> ok end
     || {_, Ref} <- [spawn_monitor(net_kernel, connect_node, [Node]) || Node <- Nodes]],
    timer:sleep(5000), Poll() end)"""


def findings(quick: bool) -> Iterator[Finding]:
    tries = 2 if quick else 20
    for dead, sources, label in ((0, 1, ""), (10, 1, ", ten dead addresses"), (0, 3, ", three sources")):
        seconds = _compare_joins(loopback_addresses(dead), tries, sources)
        yield Finding(f"Mesh a new node from DNS{label}", _MEMBERS, seconds, at_most=1.0)
        slowest = {name: [statistics.quantiles(one, n=20, method="inclusive")[-1]] for name, one in seconds.items()}
        yield Finding(f"Mesh a new node from DNS{label}: p95", _MEMBERS, slowest, at_most=2.5)
    fresh, known = map(list, zip(*(_join_beside_silent_member() for _try in range(1 if quick else 5)), strict=True))
    yield Finding("Link a new node, member known to be silent", _MEMBERS, {_LOOP: known}, at_most=3.0)
    yield Finding("Link a new node, member just fallen silent", _MEMBERS, {_LOOP: fresh}, at_most=8.0)
    if not quick:
        yield Finding(f"Mesh a new node behind a DNS cache, TTL {TTL} s", _MEMBERS, {_LOOP: _join_behind_cache(5)})
    yield from _measure_fleet(3 if quick else 100, quick)


def _compare_joins(dead: Sequence[str], tries: int, sources: int) -> dict[str, list[float]]:
    """Time the joins. The new node appears in the last source, and each other source lists one of the members."""
    with (
        nameserver() as server,
        beams(_MEMBERS + 1) as ours,
        beams(_MEMBERS + 1) as theirs,
        dropping([("127.0.0.0/8", one) for one in dead]),
    ):
        resolve = " ".join((_DNS_CLUSTER % (_THEIRS, server.address.replace(".", ","), server.port)).split())
        for query, nodes in ((_OURS, ours), (_THEIRS, theirs)):
            server.set_addresses(query, [*dead, *(node.address for node in nodes[:-1])])
        for node in theirs[:-1]:
            node.eval(resolve)
        queries = [f"part-{number}.example.test" for number in range(1, sources)]
        for query, node in zip(queries, ours, strict=False):
            server.set_addresses(query, [node.address])
        first, *others = (dns_topology(query, server.spec, ours[0].port) for query in (*queries, _OURS))
        extra = [{"strategy": "dns", "config": one["config"]} for one in others]
        with looping({"chat": {**first, "extra_sources": extra}}):
            wait_until(lambda: is_whole(ours[:-1]) and is_whole(theirs[:-1]), 120, "the first meshes")
            time.sleep(10 if dead else 0)  # the first round waits for every address
            pairs = [
                (_time_join(server, _OURS, ours, dead), _time_join(server, _THEIRS, theirs, dead, resolve))
                for _try in range(tries)
            ]
    return dict(zip((_LOOP, _BASELINE), map(list, zip(*pairs, strict=True)), strict=True))


def _join_beside_silent_member() -> list[float]:
    """Freeze a member and list two nodes in turn. Return the seconds until each is linked to all that respond."""
    with nameserver() as server, beams(_MEMBERS + 2) as nodes:
        server.set_addresses(_OURS, [node.address for node in nodes[:_MEMBERS]])
        with looping({"chat": dns_topology(_OURS, server.spec, nodes[0].port)}):
            wait_until(lambda: is_whole(nodes[:_MEMBERS]), 120, "the first mesh")

            def time_join(index: int) -> float:
                record_link_events(nodes[index])
                time.sleep(random.uniform(1, 2))  # noqa: S311
                nodes[0].freeze()
                server.set_addresses(_OURS, [node.address for node in nodes[: index + 1]])
                listed = time.time()
                wait_until(lambda: len(nodes[index].peers()) == index - 1, 120, "the join")
                return link_event_times(nodes[index], "up")[-1] - listed

            return [time_join(_MEMBERS), time_join(_MEMBERS + 1)]


def _join_behind_cache(tries: int) -> list[float]:
    with nameserver() as server, beams(_MEMBERS + 1) as nodes, _cache_of(server) as cache:
        server.set_addresses(_OURS, [node.address for node in nodes[:-1]])
        with looping({"chat": dns_topology(_OURS, cache, nodes[0].port)}):
            wait_until(lambda: is_whole(nodes[:-1]), 120, "the first mesh")
            return [_time_join(server, _OURS, nodes, period=TTL) for _try in range(tries)]


def _measure_fleet(count: int, quick: bool) -> Iterator[Finding]:
    with nameserver() as server, beams(_MEMBERS + 1) as nodes, simulated() as port:
        server.set_addresses(_OURS, [node.address for node in nodes[:-1]])
        topologies = {"chat": dns_topology(_OURS, server.spec, nodes[0].port)}
        for number in range(1, count):
            query = f"chat-{number}.example.test"
            server.set_addresses(query, [address(number * _MEMBERS + member) for member in range(_MEMBERS)])
            topologies[f"chat-{number}"] = dns_topology(query, server.spec, port)
        with looping(topologies) as running:
            wait_until(lambda: is_whole(nodes[:-1]), 120, "the first mesh")
            time.sleep(0 if quick else 20)  # for the first round of the other topologies
            share = cpu_usage({_LOOP: running.worker}, 1 if quick else 2 * _SCHEDULE["schedule_interval"])
            memory = memory_of(running.worker) / 1024
            seconds = [_time_join(server, _OURS, nodes, period=count / 4) for _try in range(1 if quick else 5)]
    yield Finding("Poll a DNS fleet: mesh a new node", count, {_LOOP: seconds})
    yield Finding("Poll a DNS fleet: memory", count, {_LOOP: [memory]}, unit="MB", at_most=110)
    yield Finding("Poll a DNS fleet: idle CPU", count, share, unit="‰", at_most=52)


def _time_join(
    server: Nameserver, query: str, nodes: Sequence[Beam], dead: Sequence[str] = (), boot: str = "", period: float = 1
) -> float:
    """List the last node, and return the seconds until it has all its links. Then unlist and restart it.

    :param boot: what the node's application does at its start, which is the moment at which the node is listed.
    :param period: the seconds between two fresh answers of the source. The node is listed at a random point of them.
    """
    *members, new = nodes
    record_link_events(new)
    time.sleep(random.uniform(0, period))  # noqa: S311
    server.set_addresses(query, [*dead, *(node.address for node in nodes)])
    listed = time.time()
    if boot:
        new.eval(boot)
    wait_until(lambda: is_whole(nodes), 120, f"the join of {new.name}")
    seconds = link_event_times(new, "up")[-1] - listed
    server.set_addresses(query, [*dead, *(node.address for node in members)])
    time.sleep(TTL + 2 if period == TTL else 0)  # until the cache, which counts whole seconds, has dropped the address
    new.restart()
    new.wait_ready()
    time.sleep(2)  # for the round that the restart has started
    assert not new.peers()
    return seconds


def dns_topology(query: str, server: str, port: int | None) -> dict[str, Any]:
    return {
        "strategy": "dns",
        "config": {"query": query, "node_basename": BASENAME, "nameservers": [server]},
        "driver_config": {"cookie": COOKIE, "port": port},
        "duration": _SCHEDULE["schedule_loop_duration"],
        "interval": _SCHEDULE["schedule_interval"],
    }


@contextmanager
def looping(topologies: dict[str, Any]) -> Generator[Run]:
    with TemporaryDirectory() as directory:
        file = {"plugin": "selfheal.cluster.nodes", "discover": False, "topologies": topologies}
        inventory = Commands(Path(directory)).write("app.cluster.yml", file)
        with run_playbook(Ansible(Path(directory)), "selfheal.cluster.converge", "-i", str(inventory)) as running:
            assert running.shows("started"), running.output
            running.descendants()  # only the processes that were seen are stopped at the end
            yield running


@contextmanager
def _cache_of(server: Nameserver) -> Generator[str]:
    """Run Unbound in front of the server, and yield its address and port."""
    port = free_port(server.address)
    with TemporaryDirectory() as directory, unbound(server.address, port, server.port, Path(directory)):
        yield f"{server.address}:{port}"
