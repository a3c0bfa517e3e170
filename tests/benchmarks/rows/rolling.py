# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rolling restarts of servers that are killed as in a reboot, while a client writes.

The baseline is a play with ``serial: 1`` and a wait for the port. The gate's cost for a member or a machine is the time
in both calls of ``maintenance``.
"""

import json
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks.findings import Finding
from tests.harness.ansible.command import Ansible, Run
from tests.harness.etcd import Member, etcds
from tests.harness.loopback import loopback_addresses
from tests.harness.redis_cluster import Writer, redis_cluster, two_on_each_machine, wait_healthy
from tests.harness.rolling import etcd_numbers, etcd_writer, parse_table, service_hosts

_OURS, _BASELINE = "the playbook rolling", "serial: 1 and wait_for"
_RESTART = {"ansible.builtin.systemd_service": {"name": "etcd", "state": "restarted"}}
_WAIT = {"ansible.builtin.wait_for": {"host": "{{ node_address }}", "port": 2379}}
_DOWNTIME = 2.0
"""Seconds between the kill and the start. A member that is back within the election timeout would hide the election."""


def _reboot(member: Member) -> None:
    """Return once the member is healthy, so that all the time in the gate is the gate's own."""
    member.kill()
    time.sleep(_DOWNTIME)
    member.start()
    member.wait_until_healthy()


def _gate_seconds(run: Run) -> float:
    """Return the longest time that the two waits took for one member."""
    rows = parse_table(run.stdout).values()
    return max(sum(float(row[wait].split()[0]) for wait in ("WAIT TO STOP", "WAIT TO RETURN")) for row in rows)


def findings(quick: bool) -> Iterator[Finding]:
    yield from _etcd_findings(1 if quick else 5)
    yield from _redis_findings(1 if quick else 3)


def _redis_findings(runs: int) -> Iterator[Finding]:
    """Reboot three machines, each with a primary and the replica of another primary."""
    unserved: dict[str, list[float]] = {_OURS: [], _BASELINE: []}
    gates, addresses, slots = [], loopback_addresses(3), []

    def reboot(address: str) -> None:
        nodes = [node for node in cluster if node.address == address]
        slots.extend(slot for node in nodes for slot in node.slots)
        for node in nodes:
            node.kill()
        time.sleep(_DOWNTIME)
        for node in nodes:
            node.start()
        wait_healthy(cluster)

    with redis_cluster(configure=two_on_each_machine(addresses)) as cluster, TemporaryDirectory() as directory:
        home = Path(directory)
        ansible = Ansible(home)
        topology = {key: value for key, value in cluster.topology(cluster).items() if key != "topology"}
        inventory = {"plugin": "selfheal.cluster.nodes", "topologies": {"cache": topology}}
        (home / "app.cluster.yml").write_text(json.dumps(inventory))
        (home / "hosts").write_text("\n".join(["[redis]", *addresses]))
        (home / "restart.yml").write_text(json.dumps([{**_RESTART, "delegate_to": "{{ rolling_node.host }}"}]))
        options = ("-e", "rolling_tasks=restart.yml rolling_unit=machine")
        contestants = {
            _OURS: partial(ansible.playbook, "selfheal.cluster.rolling", *options),
            _BASELINE: partial(
                ansible.playbook, [{"hosts": "redis", "serial": 1, "gather_facts": False, "tasks": [_RESTART]}]
            ),
        }
        with service_hosts(home, {address: partial(reboot, address) for address in addresses}) as restarted:
            for _run in range(runs):
                for name, roll in contestants.items():
                    restarted.clear()
                    slots.clear()
                    with Writer(cluster, interval=0.05):
                        run = roll("-i", "hosts", "-i", "app.cluster.yml").ok()
                    assert sorted(restarted) == sorted(addresses)
                    unserved[name].append(len(set(slots)))
                    gates += [_gate_seconds(run)] if name == _OURS else []
    yield Finding("Reboot Redis machines: slots left unserved", 6, unserved, "slots", at_most=0)
    yield Finding("Reboot Redis machines: time in the gate for one machine", 6, {_OURS: gates}, at_most=2.0)


def _etcd_findings(runs: int) -> Iterator[Finding]:
    gaps: dict[str, list[float]] = {_OURS: [], _BASELINE: []}
    gates = []
    with etcds(3) as members, TemporaryDirectory() as directory:
        home = Path(directory)
        ansible = Ansible(home)
        topology = {"strategy": "static", "config": {"nodes": [member.node for member in members]}, "driver": "etcd"}
        inventory = {"plugin": "selfheal.cluster.nodes", "topologies": {"kv": topology}}
        (home / "app.cluster.yml").write_text(json.dumps(inventory))
        (home / "restart.yml").write_text(json.dumps([{**_RESTART, "delegate_to": "{{ rolling_node.host }}"}]))
        play = [{"hosts": "cluster_kv", "serial": 1, "gather_facts": False, "tasks": [_RESTART, _WAIT]}]
        contestants = {
            _OURS: partial(ansible.playbook, "selfheal.cluster.rolling", "-e", "rolling_tasks=restart.yml"),
            _BASELINE: partial(ansible.playbook, play),
        }
        with service_hosts(home, {f"kv.{one.name}": partial(_reboot, one) for one in members}) as restarted:
            for _run in range(runs):
                for name, roll in contestants.items():
                    restarted.clear()
                    with etcd_writer(members) as writer:
                        run = roll("-i", "app.cluster.yml").ok()
                    assert len(set(restarted)) == len(members)
                    assert writer.acknowledged.keys() <= etcd_numbers(members[0])
                    gaps[name].append(writer.longest_gap)
                    gates += [_gate_seconds(run)] if name == _OURS else []
    yield Finding("Restart etcd: longest gap between writes", 3, gaps, goals={_BASELINE: 1 / 20})
    yield Finding("Restart etcd: time in the gate for one member", 3, {_OURS: gates}, at_most=2.0)
