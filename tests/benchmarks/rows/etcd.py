# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Times reading and replacing etcd members, compared with bare requests and with etcdctl."""

import http.client
import subprocess
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from tempfile import TemporaryDirectory

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.etcd import CLIENT_PORT, Member, Members, etcds
from tests.harness.waiting import wait_until

_REQUESTS = (("maintenance/status", b"{}"), ("maintenance/alarm", b'{"action":"GET"}'), ("cluster/member/list", b"{}"))


def _topology(members: Sequence[Member]) -> dict[str, object]:
    return {
        "topology": "kv",
        "strategy": "static",
        "config": {"nodes": [member.node for member in members]},
        "driver": "etcd",
        "policy": {"absent_for": 0, "confirmation_interval": 0, "max_prune": "100%"},
    }


def _send_bare_requests(member: Member, with_metrics: bool) -> None:
    """Send the requests that the driver sends to one member. It reads the metrics of two members."""
    connection = http.client.HTTPConnection(member.address, CLIENT_PORT, timeout=10)
    for what, body in _REQUESTS:
        connection.request("POST", f"/v3/{what}", body)
        connection.getresponse().read()
    for path in ("/debug/vars", "/metrics") if with_metrics else ("/debug/vars",):
        connection.request("GET", path)
        connection.getresponse().read()
    connection.close()


def _replace(members: Members, state_directory: Path) -> None:
    newcomer = members.newcomer()
    topology = parse_topology(_topology([*members[:-1], newcomer]))
    converge(topology, False, 5, state=open_state(topology, str(state_directory)))
    _start(newcomer, members)
    converge(topology, False, 5, state=open_state(topology, str(state_directory)))


def _replace_by_hand(members: Members, _state_directory: Path) -> None:
    first, dead = members[0], members[-1]
    newcomer = members.newcomer()
    listed = _etcdctl(first, "list").splitlines()
    number = next(line.split(",")[0] for line in listed if f" {dead.name}," in line)
    _etcdctl(first, "remove", number)
    added = _etcdctl(first, "add", newcomer.name, "--learner", f"--peer-urls={newcomer.peer_url}")
    _start(newcomer, members)
    # etcd refuses the promotion until the newcomer has caught up.
    wait_until(lambda: bool(_etcdctl(first, "promote", added.split()[1])), 30, "etcd to promote the newcomer")


def _etcdctl(member: Member, *command: str) -> str:
    """Return the output of ``etcdctl member``, which is empty if etcd refuses the change."""
    endpoint = f"--endpoints={member.address}:{CLIENT_PORT}"
    done = subprocess.run(["etcdctl", endpoint, "member", *command], capture_output=True, text=True, check=False)
    return done.stdout


def _make_first_member_leader(members: Members) -> None:
    """Make the first member the leader. Killing a leader would add an election, which outweighs everything else."""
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
        topology = parse_topology(_topology(members))
        lowest_ids = sorted(members, key=lambda member: int(member.id, 16))[:2]
        with_metrics = [member in lowest_ids for member in members]
        contenders = {
            "membership_info": lambda: inspect_cluster(topology),
            "as many bare requests, side by side": lambda: list(pool.map(_send_bare_requests, members, with_metrics)),
        }
        read = time_alternately(contenders, 1 if quick else 20)
    yield Finding("Read etcd's members", 5, read, goals={"as many bare requests, side by side": 2.0})
    methods = {"membership": _replace, "etcdctl: remove, add, start, promote": _replace_by_hand}
    seconds: dict[str, list[float]] = {name: [] for name in methods}
    with etcds(3) as members, TemporaryDirectory() as state_directory:
        for _run in range(1 if quick else 5):
            for name, replace in methods.items():
                members[0].wait_for_changes()
                _make_first_member_leader(members)
                members[-1].kill()
                start = time.perf_counter()
                replace(members, Path(state_directory))
                seconds[name].append(time.perf_counter() - start)
    yield Finding("Replace a dead member of etcd", 3, seconds, goals={list(methods)[1]: 2.6})
