# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Members of etcd: read, and replaced, beside what this takes by hand."""

from __future__ import annotations

import http.client
import subprocess
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from tempfile import TemporaryDirectory

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import topology_of
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.etcd import CLIENT_PORT, Member, Members, etcds
from tests.harness.waiting import wait_until

_ASKED = (("maintenance/status", b"{}"), ("maintenance/alarm", b'{"action":"GET"}'), ("cluster/member/list", b"{}"))


def _topology(members: Sequence[Member]) -> dict[str, object]:
    return {
        "topology": "kv",
        "strategy": "static",
        "config": {"nodes": [member.node for member in members]},
        "driver": "etcd",
        "policy": {"absent_for": 0, "confirmation_interval": 0, "max_prune": "100%"},
    }


def _ask(member: Member) -> None:
    connection = http.client.HTTPConnection(member.address, CLIENT_PORT, timeout=10)
    for what, body in _ASKED:
        connection.request("POST", f"/v3/{what}", body)
        connection.getresponse().read()
    connection.close()


def _replace(members: Members, memory: Path) -> None:
    newcomer = members.newcomer()
    topology = topology_of(_topology([*members[:-1], newcomer]))
    converge(topology, False, 5, state=open_state(topology, str(memory)))
    _start(newcomer, members)
    converge(topology, False, 5, state=open_state(topology, str(memory)))


def _replace_by_hand(members: Members, _memory: Path) -> None:
    first, dead = members[0], members[-1]
    newcomer = members.newcomer()
    listed = _etcdctl(first, "list").splitlines()
    number = next(line.split(",")[0] for line in listed if f" {dead.name}," in line)
    _etcdctl(first, "remove", number)
    added = _etcdctl(first, "add", newcomer.name, "--learner", f"--peer-urls={newcomer.peer_url}")
    _start(newcomer, members)
    # It is refused until the newcomer is in sync.
    wait_until(lambda: bool(_etcdctl(first, "promote", added.split()[1])), 30, "etcd to promote the newcomer")


def _etcdctl(member: Member, *command: str) -> str:
    """What it prints; nothing if etcd refuses the change."""
    endpoint = f"--endpoints={member.address}:{CLIENT_PORT}"
    done = subprocess.run(["etcdctl", endpoint, "member", *command], capture_output=True, text=True, check=False)
    return done.stdout


def _hand_over(members: Members) -> None:
    """Have the first member lead: an election takes longer than all the rest, and comes by chance."""
    first = members[0].call("maintenance/status")["header"]["member_id"]
    for leader in members:
        if leader.leads() and leader is not members[0]:
            leader.call("maintenance/transfer-leadership", targetID=first)
    wait_until(members[0].leads, 10, "the first member to lead")


def _start(newcomer: Member, members: Members) -> None:
    members[-1] = newcomer
    newcomer.start(joins=members)
    wait_until(newcomer.is_healthy, 30, newcomer.name)


def findings(quick: bool) -> Iterator[Finding]:
    with etcds(5) as members, ThreadPoolExecutor(5) as pool:
        topology = topology_of(_topology(members))
        rivals = {
            "membership_info": lambda: inspect(topology),
            "as many bare requests, side by side": lambda: list(pool.map(_ask, members)),
        }
        read = time_alternately(rivals, 1 if quick else 20)
    yield Finding("Read etcd's members", 5, read, goals={"as many bare requests, side by side": 1.5})
    ways = {"membership": _replace, "etcdctl: remove, add, start, promote": _replace_by_hand}
    seconds: dict[str, list[float]] = {name: [] for name in ways}
    with etcds(3) as members, TemporaryDirectory() as memory:
        for _run in range(1 if quick else 5):
            for name, replace in ways.items():
                members[0].wait_for_changes()
                _hand_over(members)
                members[-1].kill()
                start = time.perf_counter()
                replace(members, Path(memory))
                seconds[name].append(time.perf_counter() - start)
    yield Finding("Replace a dead member of etcd", 3, seconds, goals={list(ways)[1]: 1.5})
