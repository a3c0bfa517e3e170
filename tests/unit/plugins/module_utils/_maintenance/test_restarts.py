# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The end of a maintenance waits for a restart after a change, and brings the member back during a pause."""

from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.readiness import ServerProcess

from tests.harness.simulation.cluster import Cluster

from .scenes import findings, mesh_scene
from .test_maintenance import NAMES, A, B, C, D, E, codes

CHANGED = {"tasks_changed": True}


@pytest.fixture
def run_ids(scene):
    scene.driver.run_ids.update(dict.fromkeys(NAMES, "1"))
    return scene.driver.run_ids


def is_waiting(result):
    return "has not restarted. If they need no restart" in result.get("msg", "")


def test_member_stays_drained_until_its_late_restart(scene, run_ids):
    scene.begin(A)
    assert is_waiting(scene.end(A, **CHANGED))
    assert (scene.recorded, scene.driver.drained) == ([A], {A})
    scene.after(20, run_ids.update, {A: "2"})
    result = scene.end(A, wait_timeout=60, **CHANGED)
    assert (result["operations"], result["waited"] > 20, findings(result)) == (["undo_hand_over", "clear"], True, [])


@pytest.mark.parametrize("options", [{}, *({**CHANGED, key: True} for key in ("force", "check_mode"))])
def test_no_restart_is_awaited_without_a_change_or_with_force(scene, run_ids, options):
    scene.begin(A)
    assert scene.end(A, **options)["operations"] == ["undo_hand_over", "clear"]


@pytest.mark.parametrize("is_at_begin", [True, False])
def test_reload_is_declared_in_either_call(scene, run_ids, is_at_begin):
    scene.begin(A, expect_restart=not is_at_begin)
    result = scene.end(A, expect_restart=is_at_begin, **CHANGED)
    assert (scene.recorded, findings(result)) == ([], [])


def test_unreadable_process_is_not_a_restart(scene, run_ids):
    scene.begin(A)
    del run_ids[A]
    assert "does not show whether it has restarted" in scene.end(A, **CHANGED)["msg"]
    scene.driver.down = {A}
    assert "does not respond" in scene.end(A, **CHANGED)["msg"]


@pytest.mark.parametrize("reads", [(None, "1"), ("1", None)])
def test_one_failed_read_of_the_process_costs_no_protection(tmp_path, reads):
    scene = mesh_scene(tmp_path)
    scene.driver.read_process = AsyncMock(side_effect=map(ServerProcess, reads))
    scene.begin(A)
    scene.driver.read_process = AsyncMock(return_value=ServerProcess("1"))
    assert is_waiting(scene.end(A, **CHANGED))


def test_member_that_was_down_only_has_to_return(scene):
    scene.driver.down = {A}
    scene.begin(A)
    scene.driver.down = set()
    assert (findings(scene.end(A, **CHANGED)), scene.recorded) == ([], [])


@pytest.mark.parametrize("is_seen_down", [True, False])
def test_member_without_a_process_is_confirmed_only_if_it_was_seen_down(scene, is_seen_down):
    scene.begin(A)
    scene.driver.down = {A} if is_seen_down else set()
    scene.after(1, scene.driver.down.clear)
    result = scene.end(A, **CHANGED)
    assert (scene.recorded, findings(result)) == ([], [] if is_seen_down else ["stop_risk"])


def test_member_without_a_process_gets_no_warning_without_a_change(scene):
    scene.begin(A)
    scene.begin(A, holder="next run")
    assert findings(scene.end(A, holder="next run")) == []


def test_node_without_a_process_has_restarted_if_it_has_a_new_name(tmp_path):
    scene = mesh_scene(tmp_path)
    scene.begin(A)
    scene.listed = ["new@a", *NAMES[1:]]
    scene.driver = type(scene.driver)(Cluster(scene.listed))
    result = scene.end(A, **CHANGED)
    assert (result["node"], codes(result), findings(result)) == ("new@a", [], [])


def test_check_mode_keeps_the_stored_process(scene, run_ids):
    scene.begin(A)
    run_ids[A] = "2"
    scene.begin(A, check_mode=True)
    assert codes(scene.end(A, **CHANGED)) == []


def test_restart_is_awaited_from_the_recorded_member_although_its_host_now_matches_another(scene, run_ids):
    scene.begin("host", machines={"host": ["10.9.9.9", A]})
    assert is_waiting(scene.end("host", machines={"host": ["10.9.9.9", B]}, **CHANGED))


def test_restart_of_the_named_member_is_enough_on_a_shared_machine(scene, run_ids):
    scene.share_machine(A, B)
    scene.begin(A)
    run_ids[A] = "2"
    assert (codes(scene.end(A, **CHANGED)), scene.recorded) == ([], [])


@pytest.mark.parametrize("is_machine", [True, False])
def test_other_member_of_the_machine_must_restart_only_with_the_unit_machine(scene, run_ids, is_machine):
    scene.share_machine(A, B)
    options = {"is_machine": is_machine, "machines": {"host": ["10.9.9.9", B]}}
    scene.begin("host", **options)
    assert scene.recorded == [A, B]
    run_ids[A] = "2"
    assert is_waiting(scene.end("host", **options, **CHANGED))
    run_ids.update({A: "1", B: "2"})
    scene.begin("host", **options, holder="next run")
    assert is_waiting(scene.end("host", **options, holder="next run")) == is_machine


@pytest.mark.parametrize(
    ("abandoned", "options", "waits"),
    [
        (None, {"holder": "first"}, False),
        (None, {"holder": "first", **CHANGED}, True),
        (None, {"holder": "second"}, True),
        (True, {"holder": "second"}, True),
        (False, {"holder": "second"}, False),
    ],
)
def test_renewed_maintenance_waits_for_what_earlier_tasks_may_have_scheduled(scene, run_ids, abandoned, options, waits):
    scene.begin(A, holder="first")
    if abandoned is not None:
        scene.runs.open_state().maintenance.abandon_records("first", abandoned)
    scene.begin(A, **options)
    assert is_waiting(scene.end(A, holder=options["holder"])) == waits


def test_restart_stays_due_while_the_process_cannot_be_read(scene, run_ids):
    scene.begin(A)
    del run_ids[A]
    scene.begin(A, **CHANGED)
    run_ids[A] = "1"
    assert is_waiting(scene.end(A))


def test_restart_between_two_runs_counts_for_the_first_run_only(scene, run_ids):
    scene.begin(A)
    run_ids[A] = "2"
    scene.begin(A, **CHANGED)
    assert is_waiting(scene.end(A, **CHANGED))
    assert "clear" in scene.end(A)["operations"]


def test_process_from_the_play_serves_if_there_is_no_record(scene, run_ids):
    assert is_waiting(scene.end(A, run_ids={A: "1"}, **CHANGED))
    assert codes(scene.end(A, run_ids={A: "0"}, **CHANGED)) == codes(scene.end(A, **CHANGED)) == []


def paused(scene):
    scene.runs.topology = replace(scene.runs.topology, paused_until=2e9)
    return scene


@pytest.mark.parametrize("has_record", [True, False])
def test_pause_lets_only_the_member_in_maintenance_return(tmp_path, has_record):
    scene = paused(mesh_scene(tmp_path, Cluster(NAMES, transitive=False)))
    scene.cluster.isolate(E)
    if has_record:
        scene.begin(A, force=True)
    scene.cluster.isolate(A)
    assert codes(scene.end(A, run_ids={} if has_record else {A: None})) == []
    assert (scene.cluster.peers(A), scene.cluster.peers(E)) == ({B, C, D}, set())


@pytest.mark.parametrize("name", [A, B])
def test_one_of_two_nodes_returns_during_a_pause(tmp_path, name):
    scene = paused(mesh_scene(tmp_path, Cluster([A, B])))
    scene.listed = [A, B]
    scene.begin(name)
    scene.cluster.isolate(name)
    assert (codes(scene.end(name)), scene.cluster.peers(A)) == ([], {B})


def test_returning_node_is_linked_to_every_listed_node_without_a_pause(tmp_path):
    scene = mesh_scene(tmp_path, Cluster(NAMES, transitive=False))
    scene.begin(A)
    scene.cluster.isolate(A)
    scene.cluster.isolate(E)
    assert (codes(scene.end(A)), scene.cluster.peers(A)) == ([], {B, C, D, E})


def test_pause_holds_for_a_machine_with_a_node_that_was_not_in_maintenance(tmp_path):
    scene = paused(mesh_scene(tmp_path))
    scene.begin(A)
    scene.share_machine(A, B)
    scene.cluster.isolate(B)
    assert "paused_until" in scene.end(A, is_machine=True)["msg"]
