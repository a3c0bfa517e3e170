# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Several pods of one schedule, on real Erlang and etcd clusters."""

import asyncio
import json

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop import run_loop
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.timing import LoopTiming
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import Hold
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge
from ansible_collections.selfheal.cluster.plugins.module_utils._results import history
from ansible_collections.selfheal.cluster.plugins.module_utils._state.config_maps import lease
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.erlang.beam import BASENAME, COOKIE, beams, is_whole, join, wait_whole
from tests.harness.etcd import etcds, hex_ids

AT_ONCE = {"absent_for": 0, "confirmation_interval": 0.1, "prune_live": True, "max_prune": "100%", "scope": ["*"]}


class Pods:
    """Runs one round of a pod's loop at a time. The pod counts as running until it leaves, or its entry expires."""

    def __init__(self, memory, monkeypatch):
        self.memory, self._monkeypatch, self.waits = memory, monkeypatch, []
        monkeypatch.setenv("SELFHEAL_CLUSTER_SCHEDULE", "selfheal")
        monkeypatch.setenv("SELFHEAL_CLUSTER_INTERVAL", "60")

    def open(self, pod, topology, lock_timeout=0):
        self._monkeypatch.setenv("SELFHEAL_CLUSTER_POD_NAME", pod)
        return open_state(topology, self.memory, lock_timeout, converges=True, loops=True)

    def run(self, pod, topology, lock_timeout=0, on_wait=tuple):
        def emit(event):
            if event["event"] == "waiting":
                self.waits.append(event["reason"])
                on_wait()

        return run_loop(topology, 5, False, LoopTiming(0.01), emit, self.open(pod, topology, lock_timeout)).values


@pytest.fixture
def pods(memory, monkeypatch):
    return Pods(memory, monkeypatch)


@pytest.fixture
def dead_holder(pods, monkeypatch):
    """Return a function that takes the lock and never renews it. The lease outlasts a test on a busy machine."""
    monkeypatch.setattr(lease, "RENEWAL_INTERVAL", 3600)
    monkeypatch.setattr(lease, "DURATION", 3600)

    def take(topology):
        state = pods.open("dead", topology)
        assert asyncio.run(state.lock.acquire(0)) is None
        return state

    return take


def mesh(nodes, source=None, **policy):
    source = source or {"strategy": "static", "config": {"nodes": [one.name for one in nodes]}}
    driver = {"cookie": COOKIE, "port": nodes[0].port}
    return parse_topology({"topology": "chat", **source, "driver_config": driver, "policy": {**AT_ONCE, **policy}})


def table(members):
    source = {"strategy": "static", "config": {"nodes": [one.node for one in members]}}
    return parse_topology({"topology": "kv", **source, "driver": "etcd", "policy": {**AT_ONCE, "drain": True}})


def refusals(result):
    return [one["reason"] for one in result["refused"]]


def test_loop_only_connects_while_the_holder_of_the_lock_is_stalled(pods, relay, dead_holder):
    with beams(5) as (first, second, fenced, unlisted, new):
        pods.run("a", mesh([first, second, fenced, unlisted], fence=True))
        assert refusals(pods.run("a", mesh([first, second, unlisted], fence=True))) == []
        assert not fenced.peers()
        topology = mesh([first, second, fenced, new], fence=True)
        holder = dead_holder(topology)
        assert not pods.run("a", topology)["changed"]

        def stall_and_pause():
            relay.ahead = 16
            holder.pause.set_or_clear_pause(Pause(holder.store.clock().wall + 600))

        assert "paused" in refusals(pods.run("a", topology, 60, stall_and_pause))
        assert [one.endswith("holds the lock of this topology") for one in pods.waits] == [True]
        holder.pause.set_or_clear_pause(None)
        assert not converge(topology, False, 5, state=open_state(topology, pods.memory)).values["changed"]
        holder.store.update(lambda state: state.holds.append(Hold("connect", (new.name,), None, "links", 0.0)))
        assert "held" in refusals(pods.run("a", topology, 60))
        assert not new.peers()

        holder.store.update(lambda state: state.holds.clear())
        assert not pods.run("a", topology, 60)["pruned"]
        assert "connected without it" in pods.waits[-1]
        wait_whole([first, second, unlisted, new])
        assert not fenced.peers()

        holder.lock.release()
        pods.run("a", topology)
        pods.run("a", topology)
        wait_whole([first, second, fenced, new])


def test_two_revisions_neither_remove_a_member_nor_add_one_back(pods, relay, dead_holder):
    with etcds(3) as members:
        members[0].wait_for_changes()
        old, new = table(members), table(members[:2])
        pods.run("old-a", old)
        for _round in range(2):  # a stalled rollout
            (refusal,) = (one for one in pods.run("new-a", new)["findings"] if one["code"] == "superseded")
            assert "old-a" in refusal["message"]
            relay.ahead += 310
            assert pods.run("old-a", old)["verdict"] == "whole"
        assert len(hex_ids(members[0])) == 3

        assert "within 7 minutes if one of them is lost" in refusal["message"]
        relay.ahead += 7 * 60 + 2
        pods.run("new-a", new)
        assert len(hex_ids(members[0])) == 2

        members[2].kill()
        assert refusals(pods.run("old-b", old)) == ["superseded"]  # the rollout is undone
        pods.open("new-a", new).replicas.leave()
        holder = dead_holder(old)
        relay.ahead += 16
        assert not pods.run("old-b", old)["changed"]
        holder.lock.release()
        members[0].wait_for_changes()
        pods.run("old-b", old)
        assert len(hex_ids(members[0])) == 3


def test_new_member_joins_a_table_while_the_old_revision_runs(pods):
    with etcds(1) as members:
        old = table(members)
        pods.run("old-a", old)
        pods.run("new-a", table([members[0], members.newcomer()]))
        assert not pods.run("old-a", old)["changed"]
        assert len(hex_ids(members[0])) == 2


def test_no_other_run_removes_a_node_that_only_the_new_revision_lists(pods, monkeypatch):
    with beams(3) as nodes:
        old = mesh(nodes[:2])
        other = mesh(nodes, {"topology": "other", "strategy": "static", "config": {"nodes": [nodes[0].name]}})
        pods.run("old-a", old)
        pods.run("new-a", mesh(nodes))
        monkeypatch.delenv("SELFHEAL_CLUSTER_SCHEDULE")
        for topology in (old, other):
            assert not converge(topology, False, 5, state=open_state(topology, pods.memory)).values["pruned"]
        assert is_whole(nodes)


def test_pods_of_one_replica_set_disagree_about_the_list_of_an_edited_program(pods, monkeypatch, tmp_path):
    def run(pod, files, listed):
        monkeypatch.setenv("SELFHEAL_CLUSTER_FILES", files)
        (tmp_path / "list").write_text(json.dumps([one.name for one in listed]))
        source = {"strategy": "command", "config": {"argv": ["cat", str(tmp_path / "list")]}}
        return pods.run(pod, mesh(nodes, source, prune_unauthoritative=True))

    with beams(3) as nodes:
        run("loop-a", "1", nodes)
        assert refusals(run("loop-b", "2", nodes[:2])) == ["superseded"]
        assert run("loop-b", "1", nodes[:2])["pruned"]


def test_connect_without_the_lock_brings_in_no_unlisted_peer(pods, relay, dead_holder):
    with beams(5) as nodes:
        pods.run("a", mesh(nodes[:3]))
        join(nodes[3:])
        topology = mesh(nodes[:4], confirmations=1, prune_unauthoritative=True)
        dead_holder(topology)
        relay.ahead = 16
        assert not pods.run("a", topology, 60)["changed"]


def test_pods_disagree_about_a_live_source_only_if_their_queries_differ(pods, api):
    def select(selector):
        config = {"lookup": "pods", "selector": selector, "node_basename": BASENAME, "namespace": api.namespace}
        return mesh(nodes, {"strategy": "kubernetes", "config": {**config, **api.auth}})

    with beams(4) as nodes:
        join(nodes)
        for number, node in enumerate(nodes):
            api.add_pod(f"chat-{number}", node.address, labels={"app": "chat", "number": str(number)})
        every, fewer = select("app=chat"), select("app=chat,number!=2")
        pods.run("old-a", every)
        api.remove_pod("chat-3")
        assert pods.run("new-a", every)["pruned"], "the other pod has only yet to see the change"

        assert refusals(pods.run("new-a", fewer)) == ["superseded"]
        assert is_whole(nodes[:3])
        pods.open("old-a", every).replicas.leave()
        assert pods.run("new-a", fewer)["pruned"]

        pods.open("new-a", fewer).replicas.leave()
        assert pods.run("old-b", every)["verdict"] == "whole", "the return to the old selector is deliberate"
        assert is_whole(nodes[:3])


@pytest.mark.long
def test_each_occurrence_of_an_event_is_reported_by_one_pod_and_idle_pods_write_nothing(pods, relay):
    with beams(1) as nodes:
        topology = mesh(nodes)
        for _round in range(2):
            relay.requests.clear()
            pods.run("a", topology)
            pods.run("b", topology)
    assert relay.writes == []
    assert [pods.open(pod, topology).replicas.reaction_delay > 0 for pod in "ab"] == [False, True]

    def claim(pod, *keys):
        return pods.open(pod, topology).replicas.claim_reports(keys)

    assert (claim("a", "lost"), claim("b", "lost", "back")) == ([True], [False, True])
    assert (claim("b", "lost"), claim("a", "lost")) == ([True], [False])
    relay.ahead += 200
    assert claim("a", "back") == [True]


@pytest.mark.long
@pytest.mark.parametrize("boot_seconds", [600, 0])
def test_unready_pod_that_is_down_has_events_only_after_its_time_to_boot(pods, api, monkeypatch, boot_seconds):
    monkeypatch.setattr(history, "_BOOT_SECONDS", boot_seconds)
    config = {"lookup": "pods", "selector": "app=chat", "node_basename": BASENAME, "include_not_ready": True}
    with beams(2) as (running, booting):
        booting.kill()
        source = {"strategy": "kubernetes", "config": {**config, "namespace": api.namespace, **api.auth}}
        for node in (running, booting):
            api.add_pod(f"chat-{node.address}", node.address, labels={"app": "chat"}, ready=node is running)
            result = pods.run("a", mesh([running], source))
    assert result["verdict"] == "not_whole"
    assert {one["event"] for one in result["events"]} == (
        set() if boot_seconds else {"connect_failed", "verdict_changed"}
    )


@pytest.mark.long
def test_history_shows_a_removal_once_although_the_other_pod_saw_it_first(pods, relay):
    topology = parse_topology({"topology": "kv", "strategy": "static", "config": {"nodes": []}, "driver": "etcd"})
    other = pods.open("b", topology)
    other.run_log.append_events(other.events.build_event("member_left", node, "", False) for node in "xy")
    relay.ahead = 5
    log = pods.open("a", topology).run_log
    log.record_run(None, [], [{"event": "left", "node": "x", "reason": ""}], {})
    assert {(one["event"], one["node"]) for one in log.read_recent_events()} == {("member_left", "y"), ("left", "x")}
