# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What only the Kubernetes back end has to deal with: outages, clocks, leases, damage and the cost of requests."""

import asyncio
import json
import random
import shutil
import time
from types import SimpleNamespace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._io.request_guard import RequestBlockedError
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import CONTEXT_VARIABLE
from ansible_collections.selfheal.cluster.plugins.module_utils._io.sharing import share_instances
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import DataRevision, MemberTable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.absence import NodeListSnapshot
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.config_maps import lease
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.places.copying import (
    copy_state,
    find_state_to_copy,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.places.location import locate_state
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import Stage

from tests.harness.kubernetes.relay import relay_to
from tests.harness.paths import ROOT
from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import RunsWithMemory, pruned, refusals
from tests.harness.waiting import wait_until

FIVE = [f"app@10.0.0.{number}" for number in range(1, 6)]
NAME = "selfheal-state-chat"
FIXTURES = ROOT / "tests/unit/compatibility"
FIXTURE_TIME = json.loads(next(FIXTURES.glob("state-v1/chat-*/state.json")).read_text())["saved"]["time"]


def five(memory, policy=frozendict(), **options):
    return RunsWithMemory(memory, Cluster(frozenset(FIVE)), policy={"prune_live": True, **policy}, **options)


def test_healthy_fleet_makes_one_list_request_and_writes_every_five_minutes(memory, relay):
    fleet = [five(memory, topology=f"chat{number}") for number in range(10)]

    def run_fleet():
        relay.requests.clear()
        with share_instances():
            assert {runs.converge(FIVE)["verdict"] for runs in fleet} == {"whole"}
        return [method for method, _path in relay.requests]

    run_fleet()
    for expected in (["GET"], ["GET"], ["GET", *["PUT"] * 10], ["GET"]):
        relay.ahead += 110
        assert run_fleet() == expected


def test_growing_revision_is_written_only_with_another_change(memory, relay):
    state = five(memory).open_state()

    def is_written(*revision):
        relay.requests.clear()
        seen = Observation({}, member_table=MemberTable("etcd", (), revision=DataRevision("c", *revision)))
        state.recorder.record_observation(Discovery.complete([]), seen, VotingRules(reversible=False), Stage.FINAL)
        return any(method != "GET" for method, _path in relay.requests)

    assert [is_written(5), is_written(6), is_written(7), is_written(1, True)] == [True, False, False, True]
    assert five(memory).open_state().store.state.data_revision == ("c", 7, True)


def test_run_only_connects_a_mesh_while_the_api_is_down(memory, relay):
    runs = RunsWithMemory(memory, Cluster(frozenset(FIVE[1:]), {FIVE[0]}), policy={"prune_live": True})
    runs.cluster.complete(frozenset(FIVE[1:]))
    relay.is_down = True
    result = runs.converge(FIVE[:4])
    assert (refusals(result), result["removable"]) == ({FIVE[4]: "no_memory"}, [])
    assert result["connected"]
    assert "connection lost" in " ".join(runs.warnings)


def test_timers_restart_after_an_outage(memory, relay):
    runs = five(memory, policy={"absent_for": 570})
    for _minute in range(9):
        runs.converge(FIVE[:4])
        relay.ahead += 60
    relay.ahead += 1200
    for _minute in range(10):
        assert refusals(runs.converge(FIVE[:4])) == {FIVE[4]: "not_yet"}
        relay.ahead += 60
    assert pruned(runs.converge(FIVE[:4])) == [FIVE[4]]


def test_hourly_schedule_removes_a_member(memory, relay):
    runs, removed = five(memory, policy={"absent_for": 600}), []
    for listed in (FIVE, FIVE, *[FIVE[:4]] * 5):
        removed += pruned(runs.converge(listed))
        relay.ahead += 3600
    assert removed == [FIVE[4]]


def test_wrong_clock_of_a_controller_ends_no_timer_and_no_pause(memory, monkeypatch):
    runs = five(memory, policy={"absent_for": 600})
    state, real = runs.open_state(), time.time
    state.pause.set_or_clear_pause(Pause(state.store.clock().wall + 600))
    for hours in range(6):
        monkeypatch.setattr(time, "time", lambda hours=hours: real() + 3600 * hours)
        result = runs.converge(FIVE[:4])
        assert refusals(result) == {FIVE[4]: "not_yet"}
        assert result["memory"]["paused"]


def test_changed_scope_restarts_the_timers_and_keeps_the_pause(memory, relay):
    runs = five(memory, policy={"absent_for": 600})
    since = runs.converge(FIVE[:4])["memory"]["missing"][FIVE[4]]
    state = runs.open_state()
    state.pause.set_or_clear_pause(Pause(state.store.clock().wall + 600))
    relay.ahead += 60
    changed = five(memory, policy={"absent_for": 600, "scope": ["*"]}).converge(FIVE[:4])["memory"]
    assert changed["paused"]
    assert changed["missing"][FIVE[4]] > since


@pytest.mark.parametrize(
    ("patch", "cause"),
    [
        ({"data": {"state.json": "{"}}, "is damaged"),
        ({"data": {"lock.json": "{"}}, "is damaged"),
        ({"immutable": True}, "its ConfigMap is immutable"),
    ],
)
def test_damaged_object_is_reported_with_the_command_that_resets_it(api, memory, patch, cause):
    runs = five(memory)
    runs.converge(FIVE)
    api.write("PATCH", "configmaps", None, NAME, patch)
    if "state.json" not in patch.get("data", {}):
        assert refusals(runs.converge(FIVE[:4])) == {FIVE[4]: "no_memory"}
    else:
        with pytest.raises(RoundAborted, match="so nothing was changed"):
            runs.converge(FIVE[:4])
    assert cause in " ".join(runs.warnings)
    assert f"kubectl --namespace {api.namespace} delete configmap {NAME}" in " ".join(runs.warnings)
    api.write("DELETE", "configmaps", None, NAME)
    assert pruned(runs.converge(FIVE[:4])) == [FIVE[4]]


def test_foreign_object_and_missing_namespace_are_reported(api, memory):
    api.write("POST", "configmaps", None, body={"metadata": {"name": NAME}, "data": {"a": "b"}})
    for where, cause in ((memory, "was not created by"), ("kubernetes://absent", 'namespaces "absent" not found')):
        runs = five(where)
        assert refusals(runs.converge(FIVE[:4])) == {FIVE[4]: "no_memory"}
        assert cause in " ".join(runs.warnings)
    assert api.write("GET", "configmaps", None, NAME)["data"] == {"a": "b"}


def test_full_quota_is_not_reported_as_a_missing_permission(api, memory):
    api.write("POST", "resourcequotas", None, body={"metadata": {"name": "few"}, "spec": {"hard": {"configmaps": "0"}}})
    trial = "POST", f"/api/v1/namespaces/{api.namespace}/configmaps?dryRun=All", b'{"metadata": {"name": "trial"}}'
    wait_until(lambda: b"exceeded quota" in api.send(*trial).data, 120, "the quota")
    runs = five(memory)
    assert refusals(runs.converge(FIVE[:4])) == {FIVE[4]: "no_memory"}
    assert "exceeded quota: few" in " ".join(runs.warnings)
    assert "RBAC" not in " ".join(runs.warnings)


@pytest.mark.parametrize(
    "variables",
    [
        pytest.param({"SELFHEAL_CLUSTER_TRIAL": "true"}, id="host"),
        pytest.param(
            {
                "SELFHEAL_CLUSTER_TRIAL": "true",
                "SELFHEAL_CLUSTER_SCHEDULE": "a",
                "KUBERNETES_SERVICE_HOST": "127.0.0.1",
            },
            id="pod",
        ),
        pytest.param({"JOB_ID": "1", "AWX_HOST": "awx", CONTEXT_VARIABLE: '{"launch": {"is_trial": true}}'}, id="AWX"),
    ],
)
def test_trial_writes_nothing_and_finds_out_whether_runs_can_write(api, memory, monkeypatch, variables):
    def try_project(**options):
        runs = five(memory, **options)
        with monkeypatch.context() as patched:
            for name, value in variables.items():
                patched.setenv(name, value)
            return runs.inspect(FIVE[:3])["memory"]["lasts"], " ".join(runs.open_state().problems)

    five(memory).converge(FIVE)
    before = api.write("GET", "configmaps", None, NAME)
    assert try_project() == try_project(topology="new") == (True, "")
    assert api.write("GET", "configmaps", None, NAME) == before
    assert api.send("GET", f"/api/v1/namespaces/{api.namespace}/configmaps/selfheal-state-new", b"").status == 404

    api.write("POST", "resourcequotas", None, body={"metadata": {"name": "few"}, "spec": {"hard": {"configmaps": "0"}}})
    wait_until(lambda: "exceeded quota" in try_project(topology="new")[1], 60, "the quota")
    assert try_project() == (True, "")


def test_holder_that_has_slept_sends_nothing_until_other_runs_see_its_lease_again(memory, relay, monkeypatch):
    monkeypatch.setattr(lease, "RENEWAL_INTERVAL", 3600)
    monkeypatch.setattr(lease, "_read_clocks", lambda: (time.monotonic(), time.time() + relay.ahead))
    runs = five(memory)
    lock = runs.open_state().lock
    assert asyncio.run(lock.acquire(0)) is None
    relay.ahead = 600  # the monotonic clock stops during a sleep
    for _renewal in range(2):  # the first is based on the server's time before the sleep
        assert runs.open_state().lock.describe_current_holder() is None
        with pytest.raises(RequestBlockedError):
            lock.check_still_held()
        lock.renew()
    lock.check_still_held()
    assert runs.open_state().lock.describe_current_holder()
    lock.release()


def test_state_of_a_thousand_changing_members_fits_in_the_object(api, memory):
    runs = five(memory)
    state = runs.open_state()
    names = [f"app@app-{number}.app-headless.production.svc.cluster.local" for number in range(1400)]
    found = [frozenset(names[start : start + 1000]) for start in range(400)]

    def fill(stored):
        stored.nodes, stored.members = dict.fromkeys(names[:1000], "10.100.100.100"), names[:1000]
        stored.polls.lists = [NodeListSnapshot(0.0, one) for one in found * 2]

    state.store.update(fill, synced=True)
    events = [{"event": "joined", "node": name, "reason": "x" * 200} for name in names]
    state.run_log.record_run("whole", names[:1000], events, {})
    assert state.problems == []
    later = runs.open_state()
    assert (len(later.store.state.nodes), later.store.state.polls.nodes_in_last_poll) == (1000, found[-1])
    assert later.run_log.read_recent_changes()[-1]["node"] == names[-1]


@pytest.mark.parametrize("seed", range(5))
def test_two_controllers_never_change_at_once_and_lose_no_pause_or_intent(memory, relay, monkeypatch, seed):
    rng, runs, clocks = random.Random(seed), five(memory), lease._read_clocks
    monkeypatch.setattr(lease, "RENEWAL_INTERVAL", 3600)
    monkeypatch.setattr(lease, "_read_clocks", lambda: tuple(one + relay.ahead for one in clocks()))
    states, holding = [runs.open_state(), runs.open_state()], set()
    pause, intent, changes = None, None, 0

    def may_send(who):
        try:
            states[who].lock.check_still_held()
        except RequestBlockedError:
            return False
        return who in holding

    for step in range(120):
        who = rng.randrange(2)
        state = states[who]
        state.store.retry_backend()
        relay.is_down = rng.random() < 0.1
        action = rng.choice(("lock", "lock", "intent", "intent", "clear", "renew", "freeze", "pause", "end"))
        try:
            if action == "lock" and asyncio.run(state.lock.acquire(0)) is None:
                holding.add(who)
            elif action == "intent" and who in holding:
                state.table.store_pending_change("prune", f"kv{step}", "kv1")
                intent, changes = (f"kv{step}", changes + 1) if state.location else (intent, changes)
                assert not (state.location and may_send(1 - who))
            elif action == "clear" and who in holding:
                state.table.clear_pending_change()
                intent = None if state.location else intent
            elif action == "renew" and who in holding:
                state.lock.renew()
            elif action == "freeze":
                relay.ahead += rng.choice((10, 25, 50))
            elif action == "pause":
                state.pause.set_or_clear_pause(Pause(4e9, str(step)))
                pause = str(step)
            elif action == "end":
                state.lock.release()
                holding.discard(who)
        except StateError:
            pass
        relay.is_down = False
        assert not (may_send(0) and may_send(1))
        stored = runs.open_state().store.state
        assert (stored.pause and stored.pause.why, stored.intent and stored.intent.node) == (pause, intent), step
    assert changes


def assert_has_the_state_of_the_fixture(memory):
    chat = open_state(parse_topology({"topology": "chat", "strategy": "static", "config": {"nodes": []}}), memory)
    assert chat.problems == []
    assert "(upgrade, paused by ops)" in chat.pause.pause_message()
    assert chat.prune_budget.recently_pruned_nodes() == {"app@10.0.0.4"}
    assert [one["node"] for one in chat.run_log.read_recent_changes()] == ["app@10.0.0.4"]


def test_directory_of_version_1_is_copied_once(memory, relay, tmp_path, monkeypatch):
    shutil.copytree(FIXTURES / "state-v1", tmp_path / "old")
    relay.ahead = FIXTURE_TIME - time.time()
    monkeypatch.setattr(time, "time", lambda: FIXTURE_TIME)
    for name in ("chat", "kv"):
        topology = parse_topology({"topology": name, "strategy": "static", "config": {"nodes": []}})
        source = find_state_to_copy(str(tmp_path / "old"), topology)
        results = [
            copy_state(source, locate_state(memory, topology).backend, topology, check)
            for check in (True, False, False)
        ]
        assert results == [True, True, False]
    assert_has_the_state_of_the_fixture(memory)
    kv = open_state(topology, memory).table
    assert (kv.has_pending_change, kv.added_members, kv.source_names_by_member_id) == (True, {"b2"}, {"a1": "10.0.0.1"})


def test_object_of_format_1_opens_whole(api, memory, relay):
    api.write("POST", "configmaps", None, body=json.loads((FIXTURES / "config-map-v1.json").read_text()))
    relay.ahead = FIXTURE_TIME - time.time()
    assert_has_the_state_of_the_fixture(memory)
    assert five(memory).open_state().lock.describe_current_holder().startswith("process 7 on control")


@pytest.mark.parametrize("is_same_cluster", [False, True])
def test_swap_of_sources_in_two_clusters_obeys_the_pause_that_stays_behind(api, memory, relay, is_same_cluster):
    def open_with(*relays):
        config = {"node_basename": "app", "selector": "app=chat", "namespace": api.namespace}
        first, other = ({"strategy": "kubernetes", "config": {**config, "host": one.url}} for one in relays)
        return open_state(parse_topology({"topology": "chat", **first, "extra_sources": [other]}), memory)

    # Another namespace stands in for the second cluster.
    other = SimpleNamespace(send=lambda verb, path, body: api.send(verb, path.replace(api.namespace, "default"), body))
    with relay_to(api if is_same_cluster else other) as second:
        assert open_with(second, relay).problems == []
        open_with(relay, second).pause.set_or_clear_pause(Pause(time.time() + 3600, "upgrade"))
        swapped = open_with(second, relay)
        swapped.pause.read_other_states(Discovery.complete([]), Observation({}))
        assert (bool(swapped.pause.pause_message()), swapped.problems) == (True, [])
        second.is_down = True
        restored = open_with(relay, second)
        assert (bool(restored.pause.pause_message()), restored.problems) == (True, [])
