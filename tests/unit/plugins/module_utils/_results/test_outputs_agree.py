# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes in a result match the simulated cluster, and every other output matches the nodes.

Set NODE_SEEDS to try more seeds.
"""

import asyncio
import os
import random
import re
from collections import Counter
from contextlib import suppress
from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import (
    NOT_READY,
    READY,
    TERMINATING,
    Discovery,
    Node,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.counts import count_nodes
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    info_result,
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import MaintenanceRecord, Pause
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.metrics import format_metrics
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import format_report_table
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.report.output import read_report
from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.etcd import SimulatedEtcd
from tests.harness.simulation.runs import Runs

SEEDS = int(os.environ.get("NODE_SEEDS", "30"))
FAULTY = {"apart", "unreachable", "down", "unusable"}
STATE_OF_FATE = {
    "fine": "member",
    "unready": "member",
    "split": "apart",
    "crashed": "down",
    "lost": "unreachable",
    "lost long ago": "down",
    "frozen": "unreachable",
    "wrong cookie": "unusable",
    "starting": "joining",
    "terminating": "leaving",
    "terminated": "leaving",
    "retired": "leaving",
    "in maintenance": "maintenance",
    "guest": "guest",
    "protected": "kept",
}
FAILURE_OF_FATE = {
    **dict.fromkeys(("crashed", "starting", "terminated", "in maintenance"), Code.NOT_RUNNING),
    **dict.fromkeys(("lost", "lost long ago"), Code.CONNECT_TIMEOUT),
    "frozen": Code.UNRESPONSIVE,
    "wrong cookie": Code.LOGIN_FAILED,
}
UNLISTED = ("retired", "guest", "protected")
IN_SOURCE = {"unready": NOT_READY, "starting": NOT_READY, "terminating": TERMINATING, "terminated": TERMINATING}


class Mesh:
    """A mesh that one run has seen healthy. Then each node has met its fate, and most of them are fine."""

    def __init__(self, seed, place):
        rng = random.Random(seed)
        fates = rng.choices(list(STATE_OF_FATE), k=rng.randint(0, 3))
        fates += ["fine"] * (len(fates) + rng.randint(1, 2))
        rng.shuffle(fates)
        self.fates = {f"app@10.0.0.{number}": fate for number, fate in enumerate(fates, 1)}
        self.source = rng.choice(["complete"] * 6 + ["partial", "failed"])
        self.is_paused, self.mode = rng.random() < 0.2, rng.choice(["inspect", "check", "apply"])
        founders = [name for name, fate in self.fates.items() if fate not in ("guest", "starting")]
        self.cluster = Cluster(founders, transitive=rng.random() < 0.7)
        policy = {"protect": self.select("protected"), "absent_for": rng.choice((0, 300)), "max_prune": "100%"}
        self.runs = Runs(place, self.cluster, policy=policy)
        self.runs.converge(replace(Discovery.complete(list(map(Node, founders))), is_generated=True))
        self.runs.clock.advance(60)
        self._break_nodes()
        state, until = self.runs.open_state(), self.runs.clock().wall + 900
        state.maintenance.replace_records(
            [], [MaintenanceRecord(until, name=one) for one in self.select("in maintenance")]
        )
        state.pause.set_or_clear_pause(Pause(until) if self.is_paused else None)

    def select(self, *fates):
        return [name for name, fate in self.fates.items() if fate in fates]

    def _break_nodes(self):
        cluster = self.cluster
        cluster.alive.update(self.select("guest"))
        cluster.complete(cluster.alive)
        cluster.failures = {
            name: Unreachable("no answer", FAILURE_OF_FATE[fate])
            for name, fate in self.fates.items()
            if fate in FAILURE_OF_FATE
        }
        cluster.unreachable = set(cluster.failures)
        for name in self.select("split", "crashed", "lost long ago", "terminated", "in maintenance"):
            cluster.isolate(name)
            if self.fates[name] != "split":
                cluster.alive.remove(name)
        cluster.complete(self.select("split"))

    def find_linked(self):
        return self.cluster.island(self.select("fine")[0])

    def run(self):
        nodes = [
            Node(name, state=IN_SOURCE.get(fate, READY)) for name, fate in self.fates.items() if fate not in UNLISTED
        ]
        discovery = {
            "complete": Discovery.complete(nodes),
            "partial": Discovery.partial(nodes, ["a list was cut off"]),
            "failed": Discovery.failed(["the source is down"]),
        }[self.source]

        async def poll(_attempt, _delay):
            return replace(discovery, is_generated=True)

        record = RunRecord("chat", False, self.mode == "check")
        reconciler = Reconciler(self.runs.topology, SimulatedDriver(self.cluster), record, poll, self.runs.open_state())
        with suppress(RoundAborted):
            asyncio.run(reconciler.inspect() if self.mode == "inspect" else reconciler.converge(record.check_mode, 5))
        return info_result(record) if self.mode == "inspect" else membership_result(record)


def check_mesh(seed, place, _monkeypatch):
    mesh = Mesh(seed, place)
    before = mesh.find_linked()
    result = mesh.run()
    after, nodes = mesh.find_linked(), {one["name"]: one for one in result["nodes"]}
    check_outputs_agree(result)
    if mesh.source == "failed":
        assert result["verdict"] == "discovery_failed"
        assert all(one["listed"] is None and one["state"] != "down" and not one["action"] for one in nodes.values())
        assert {name for name, one in nodes.items() if one["state"] == "member"} <= set().union(*result["islands"])
        return
    expected = {name: STATE_OF_FATE[fate] for name, fate in mesh.fates.items()}
    expected |= dict.fromkeys(after - before, "member") | dict.fromkeys(before - after, "removed")
    if mesh.source == "partial":  # nothing shows that a node has left the source
        expected |= dict.fromkeys(mesh.select("retired"), "member")
    assert {name: one["state"] for name, one in nodes.items()} == expected, mesh.fates
    assert {name for name, one in nodes.items() if one["member"]} == after
    assert {name for name, one in nodes.items() if not one["listed"]} == set(mesh.select(*UNLISTED))
    actions = {name: one["action"] for name, one in nodes.items() if one["action"]}
    if mesh.mode == "apply":
        assert actions == dict.fromkeys(after - before, "connect") | dict.fromkeys(before - after, "prune")
    elif mesh.is_paused:
        assert not actions
    else:
        assert actions.keys().isdisjoint(mesh.select("fine", "unready", "guest", "protected"))
    is_retiring = any(expected[name] == "leaving" for name in mesh.select("retired"))
    is_short = not {*FAULTY, "maintenance"}.isdisjoint(expected.values())
    if is_short or is_retiring or mesh.source == "partial":
        assert result["verdict"] != "whole"
    elif not mesh.select("starting"):  # without a lasting timer, many starting nodes are a change
        assert result["verdict"] == "whole"
    assert (result["verdict"] == "split") == ("apart" in expected.values())
    if is_retiring and mesh.mode == "check":
        assert result["diff"]["before"] != result["diff"]["after"]


def check_table(seed, place, monkeypatch):
    cluster = SimulatedEtcd(seed, place, monkeypatch)
    cluster.run()
    cluster.inject_random_faults()
    result = cluster.run()
    check_outputs_agree(result)
    nodes = {one["name"]: one for one in result["nodes"]}
    assert {name for name, one in nodes.items() if one["listed"]} == {server.host for server in cluster.listed}
    is_readable = cluster.has_quorum() and cluster.lists_a_member()
    for server in cluster.listed:
        member, state = cluster.members.get(server.member_id), nodes[server.host]["state"]
        if not server.is_running:
            assert state == "down" or (state == "unreachable" and server.is_gone and not is_readable), server
        elif is_readable:
            assert state == ("apart" if server.is_cut_off else "joining" if member.is_learner else "member"), server
        else:
            assert state != "down", server
    assert result["verdict"] != "whole" or cluster.is_whole()


def check_outputs_agree(result):
    nodes = result["nodes"]
    states = Counter(one["state"] for one in nodes)
    listed = [one for one in nodes if one["listed"]]
    assert all((one["problem"] is None) == (one["state"] in ("member", "kept", "removed")) for one in nodes)
    assert result["desired"] == [one["name"] for one in listed]
    assert result["missing"] == [one["name"] for one in listed if one["state"] not in ("member", "leaving")]
    assert set(result["extra"]) <= {one["name"] for one in nodes if one["state"] in ("leaving", "guest", "kept")}
    assert not any(one["state"] == "member" for one in nodes if one["name"] in result["unreachable_nodes"])
    explained = {name for one in result["findings"] for name in one["nodes"]}
    assert all(one["name"] in explained for one in listed if one["state"] in FAULTY)
    if not FAULTY.isdisjoint(states):
        assert (result["verdict"] != "whole", result["converged"]) == (True, False)
    connected, expected = count_nodes(nodes)
    assert connected < expected or not result["missing"]
    if "diff" in result:
        check_diff(result)
    report = parse_result("chat", result)
    check_terminal(result, report)
    metrics = format_metrics([report])
    assert {state: int(count) for state, count in re.findall(r'_nodes\{.*state="(\w+)"} (\d+)', metrics)} == states
    assert f'_converged{{topology="chat"}} {result["converged"]:d}' in metrics
    assert re.findall(r'verdict="(\w+)"} 1', metrics) == [result["verdict"]]
    assert set(re.findall(r'node_down\{.*node="(.*)"} 1', metrics)) == set(result["unreachable_nodes"])


def check_terminal(result, report):
    printed = read_report("\n".join(line.text for line in format_report_table([report])), "chat")
    assert printed.verdict == result["verdict"].replace("_", " ")
    if result["verdict"] != "discovery_failed":
        states = [one["state"] for one in result["nodes"] if one["listed"] is not False]
        expected = len(states) - sum(map(states.count, ("leaving", "guest", "kept")))
        assert printed.nodes == f"{states.count('member')}/{expected}"
        for state in FAULTY - {"unusable"}:
            assert bool(re.search(rf"\b(is|are) {state}\b", printed.note)) == any(
                one["state"] == state for one in result["nodes"]
            ), printed


def check_diff(result):
    after = dict(re.findall(r"^(\S+): (\w+)", result["diff"]["after"], re.MULTILINE))
    is_prediction = any(step["state"] == "planned" for step in result["steps"])
    for one in result["nodes"]:
        if one["state"] == "removed" or (is_prediction and one["action"] == "prune"):
            assert one["name"] not in after
        elif is_prediction and one["action"] and one["state"] == "apart":
            assert after[one["name"]] == "member"
        else:
            assert after[one["name"]] == one["state"]
    if result["verdict"] == "whole" and not result["changed"]:
        assert result["diff"]["before"] == result["diff"]["after"]


@pytest.mark.parametrize(("check", "seeds"), [(check_mesh, SEEDS), (check_table, SEEDS // 5)], ids=["mesh", "table"])
def test_outputs_agree_with_the_cluster_and_with_each_other(check, seeds, tmp_path, monkeypatch) -> None:
    failures = []
    for seed in range(seeds):
        try:
            check(seed, tmp_path / str(seed), monkeypatch)
        except AssertionError as error:
            failures.append(f"seed {seed}: {error}")
    assert not failures, "\n".join(failures)
