# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests how events are stored, and how they wait for the hook ``on_event``."""

import json
import subprocess

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.events import backlog
from ansible_collections.selfheal.cluster.plugins.module_utils._state.events.backlog import name_holder
from ansible_collections.selfheal.cluster.plugins.module_utils._state.events.event_log import News
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.hooked_runs import HookedRuns

A, B, C, D = NODES = [f"app@10.0.0.{number}" for number in range(1, 5)]


@pytest.fixture
def runs(tmp_path):
    made = HookedRuns(tmp_path, Cluster(NODES), policy={"prune_live": True})
    assert made.converge(NODES)["events"] == []
    return made


def test_run_by_hand_without_the_hook_leaves_its_events_to_the_schedule(runs):
    runs.has_hook, runs.copy = False, "laptop"
    runs.converge([A, B, C])
    assert runs.waiting(("member_", "left")) == [("member_left", D, "person"), ("left", D, "person")]
    assert [(one["event"], one["by"]) for one in runs.inspect([A, B, C])["history"]] == [("left", "person")]


def test_hook_that_is_removed_and_added_again_gets_no_history(runs):
    runs.stop(D)
    runs.has_hook = False
    assert [one["event"] for one in runs.stop(C)["events"]] == ["events_dropped", "member_left"]
    runs.has_hook = True
    assert runs.stop()["waiting_events"] == 0


def test_state_that_has_lost_its_events_replays_nothing_and_reports_the_loss(runs):
    runs.stop(D)
    file, new = runs.folder / "state.json", ("roster", "roster_owner", "announced", "backlog")
    file.write_text(json.dumps({key: one for key, one in json.loads(file.read_text()).items() if key not in new}))
    result = runs.stop()
    assert ([one["event"] for one in result["events"]], result["waiting_events"]) == (["events_dropped"], 1)
    event = runs.queue().advance().event
    assert (event["event"], event["missed"], event["members"]) == ("events_dropped", 1, [A, B, C])
    assert runs.stop()["events"] == []


def test_only_the_schedule_ends_its_own_failure(runs):
    runs.fail()
    runs.fail()
    runs.copy = "laptop"
    runs.stop()
    assert runs.waiting() == [("run_failed", None, "schedule")]
    runs.copy = "schedule"
    runs.stop()
    assert runs.waiting()[1:] == [("run_recovered", None, "schedule")]


def test_broken_schedule_beside_a_working_one_has_one_event(runs):
    for _run in range(3):
        runs.copy = "broken schedule"
        runs.fail()
        runs.copy = "schedule"
        runs.stop()
    assert runs.waiting("") == [("run_failed", None, "schedule")]


def test_hook_that_is_added_after_a_failed_first_run_has_lost_nothing(tmp_path):
    runs = HookedRuns(tmp_path, Cluster(NODES))
    runs.has_hook = False
    runs.fail()
    runs.has_hook = True
    assert [one["event"] for one in runs.stop()["events"]] == ["run_recovered"]


def test_lasting_refusal_has_one_event_even_across_a_failed_run(runs):
    for _run in range(2):
        runs.converge([A])
        runs.fail()
    assert [node for _event, node, _by in runs.waiting("prune_refused")] == [B, C, D]


def test_another_projects_cluster_of_the_same_name_causes_no_events(runs):
    others = ["app@10.1.0.1", "app@10.1.0.2"]
    runs.cluster, runs.copy = Cluster(others), "staging"
    assert runs.converge(others)["events"] == []


def test_slow_controller_does_not_undo_what_another_has_stored_since(runs, monkeypatch):
    observe = SimulatedDriver.observe

    async def observe_before_a_departure(*arguments):
        found = await observe(*arguments)
        runs.open_state().store.update(lambda state: state.roster.pop(D, None))
        return found

    monkeypatch.setattr(SimulatedDriver, "observe", observe_before_a_departure)
    assert runs.converge(NODES)["events"] == []
    assert D not in runs.open_state().store.state.roster


def test_loop_stores_a_failure_from_an_outage_of_the_state_afterwards(runs):
    state = runs.open_state()
    state.store.stop_using_backend(StateError("the API is down"))
    assert state.events.record_failure("the API is down") == []
    state.store.start_round()
    state.events.note_outcome("")
    state.events.record(News())
    assert [one[0] for one in runs.waiting()] == ["run_failed", "run_recovered"]


@pytest.mark.parametrize("has_hook", [False, True])
def test_run_with_nothing_to_do_writes_only_its_poll_and_its_summary(runs, monkeypatch, has_hook):
    runs.has_hook, writes, update = has_hook, [], StateFiles.update
    runs.stop()
    monkeypatch.setattr(StateFiles, "update", lambda *arguments: writes.append(1) or update(*arguments))
    runs.stop()
    assert len(writes) == 2
    assert not (runs.folder / "changes.jsonl").exists()


def test_lease_keeps_other_controllers_out_until_it_ends_or_its_process_has(runs):
    runs.stop(C, D)
    first = runs.queue().advance().event
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        local = runs.queue(name_holder(process.pid))
        runs.clock.advance(89)
        assert local.advance(ignores_pause=True) == (None, 1, "")
        runs.clock.advance(1)
        assert local.advance().event == first
        assert not runs.queue().advance().event
    assert runs.queue().advance().event == first
    assert runs.queue().advance(first["id"]).event["node"] == D
    local.advance(first["id"], takes_next=False)  # a late confirmation
    assert runs.waiting() == [("member_left", D, None)]


def test_event_that_always_fails_is_dropped_after_an_hour_unless_it_blocks_nothing(runs):
    runs.stop(C, D)
    queue, began, pauses = runs.queue(), runs.clock().wall, []
    while (delivery := queue.advance()).event["node"] == C:
        queue.record_failure()
        pauses.append(queue.advance().wait)
        runs.clock.advance(pauses[-1])
    assert (pauses[:7], max(pauses)) == ([2, 4, 8, 16, 32, 60, 60], 60)
    assert 3600 <= runs.clock().wall - began <= 3660
    assert (delivery.event["missed"], delivery.event["members"]) == (1, [A, B])
    assert runs.inspect([A, B])["history"][-1]["reason"] == delivery.warning
    for _attempt in range(20):
        queue.record_failure()
        runs.clock.advance(60)
        assert queue.advance().event == delivery.event


def test_full_backlog_drops_its_oldest_event_and_says_so(runs, monkeypatch):
    monkeypatch.setattr(backlog, "MAX_EVENTS", 2)
    assert "events_dropped" not in str(runs.stop(C, D))
    assert "events_dropped" in [one["code"] for one in runs.stop(B)["findings"]]
    event = runs.queue().advance().event
    assert (event["node"], event["missed"]) == (D, 1)
    assert runs.queue().advance(event["id"]).event["missed"] == 0
