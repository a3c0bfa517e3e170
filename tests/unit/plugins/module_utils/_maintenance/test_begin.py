# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks before a member may stop, and what a call leaves behind if the member may not."""

import os

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import RunContext
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import ClusterError, PermanentError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.readiness import StopRisk
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.maintenance import process_identity
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState

from tests.harness.simulation.cluster import Cluster

from .scenes import TimedScene, findings, mesh_scene
from .test_maintenance import NAMES, A, B, C, D, E, codes

ELSEWHERE = "1:1@another-controller/0"


def test_member_may_not_stop_while_another_run_holds_the_lock(scene):
    lock = scene.lock()
    assert (codes(scene.begin(A)), scene.recorded, scene.driver.hand_overs) == (["changing"], [], [])
    assert codes(scene.begin(A, check_mode=True)) == []
    scene.driver.down = {D, E}
    assert codes(scene.begin(A, wait_timeout=0)) == ["no_quorum"]
    lock.release()


def test_cluster_is_checked_again_after_another_run_has_held_the_lock(scene):
    scene.after(0.2, scene.driver.down.update, {D, E})
    scene.after(0.3, scene.lock().release)
    assert (codes(scene.begin(A)), scene.driver.hand_overs) == (["no_quorum"], [])


def test_second_read_decides_if_the_driver_needs_one(scene):
    scene.driver.needs_second_read = True
    scene.after(0.15, scene.driver.down.update, {D, E})
    assert (codes(scene.begin(A)), scene.driver.hand_overs) == (["no_quorum"], [])


def test_member_may_not_stop_while_a_change_may_still_take_effect(scene):
    scene.runs.open_state().table.store_pending_change("prune", D, E)
    scene.driver.entries, scene.driver.down = {E: {"state": "silent"}}, {E}
    assert codes(scene.begin(A, wait_timeout=0)) == [Reason.UNKNOWN]


def test_member_of_a_known_fork_may_not_stop(scene):
    scene.driver.table, scene.driver.down = {"fork_peer": E}, {E}
    scene.end(A)
    scene.driver.table = {}
    assert codes(scene.begin(A, wait_timeout=0)) == ["partitioned"]


def test_hand_over_that_works_needs_no_waiting_time(scene):
    result = scene.begin(A, wait_timeout=0)
    assert (result["node"], codes(result), findings(result), scene.driver.drained) == (A, [], [], {A})
    assert result["until"] == "2027-01-15T09:00:00Z"


def test_member_may_not_stop_until_the_cluster_confirms_its_hand_over(scene):
    scene.driver.readiness = {"active": frozenset(NAMES)}
    assert (codes(scene.begin(A)), scene.recorded) == (["changing"], [])


@pytest.mark.parametrize(("error", "is_repeated"), [(ClusterError, True), (PermanentError, False)])
def test_failed_hand_over_is_repeated_unless_the_driver_forbids_it(scene, error, is_repeated):
    scene.share_machine(A, B)
    scene.driver.errors = {B: error("no successor")}
    assert "no successor" in scene.begin(A)["msg"]
    assert (scene.driver.hand_overs.count(B) > 1, scene.recorded, scene.driver.drained) == (is_repeated, [], set())


@pytest.mark.parametrize(("leader_first", "hand_overs"), [(False, [A]), (True, [])])
def test_leader_that_must_restart_first_keeps_its_role_only_on_request(scene, leader_first, hand_overs):
    scene.driver.readiness = {"restart_first": frozenset({A})}
    assert (codes(scene.begin(A, leader_first=leader_first)), scene.driver.hand_overs) == ([], hand_overs)


def test_member_that_could_not_return_is_refused_at_once(scene):
    scene.driver.readiness = {"risks": (StopRisk.of(A, "its peers have moved", Reason.CANNOT_RETURN),)}
    scene.driver.down = {D, E}
    result = scene.begin(A)
    assert (codes(result), result["waited"] < 1) == (["no_quorum", "cannot_return"], True)


def test_cost_of_a_stop_is_reported_only_if_the_member_may_stop(scene):
    scene.driver.readiness, scene.driver.down = {"risks": (StopRisk.of(A, "clients reconnect"),)}, {D, E}
    assert findings(scene.begin(A, wait_timeout=0)) == []
    scene.driver.down = set()
    assert findings(scene.begin(A)) == ["stop_risk"]


def test_restart_that_a_hand_over_causes_is_awaited(scene):
    scene.share_machine(A, B)
    scene.driver.run_ids = {A: "first", B: "first"}
    scene.after(1, scene.driver.run_ids.pop, A)
    scene.after(6, scene.driver.run_ids.update, {A: "second"})
    result = scene.begin(A, wait_timeout=60)
    assert ([one["run_id"] for one in result["members"]], result["waited"] < 7) == (["second", "first"], True)


def test_member_that_stays_away_after_its_hand_overs_keeps_its_first_run_id(scene):
    scene.driver.run_ids, scene.driver.errors = {A: "first"}, {A: ClusterError("busy")}
    scene.after(0.3, scene.driver.run_ids.clear)
    scene.after(0.3, scene.driver.errors.clear)
    result = scene.begin(A)
    assert (result["members"][0]["run_id"], result["waited"] < 4) == ("first", True)


def test_failed_call_keeps_the_maintenance_that_an_earlier_call_began(scene):
    scene.begin(A)
    scene.driver.down = {D, E}
    assert "stays in maintenance" in scene.begin(A, wait_timeout=0)["msg"]
    scene.driver.down, scene.driver.problem = set(), "a client is stuck"
    assert "stays in maintenance" in scene.begin(A, wait_timeout=0)["msg"]
    assert (scene.recorded, scene.driver.drained) == ([A], {A})


def test_member_stays_in_maintenance_if_its_drain_cannot_be_undone(scene):
    scene.driver.problem, scene.driver.undo_problem = "a client is stuck", "timed out"
    assert "could not be undone" in scene.begin(A)["msg"]
    assert scene.recorded == [A]


def test_failed_call_reports_a_role_that_has_moved(scene):
    scene.driver.readiness = {"drained": frozenset()}
    scene.after(1, scene.driver.down.update, {D, E})
    result = scene.begin(A)
    assert (result["operations"], f"{A} handed over its work" in result["msg"]) == (["hand_over"], True)
    assert "Nothing was changed" in scene.begin(B, wait_timeout=0)["msg"]


@pytest.mark.parametrize(("job", "cause"), [("", "no state directory"), ("awx-1", "this job's container")])
def test_maintenance_that_other_runs_cannot_see_is_a_warning(scene, job, cause):
    scene.runs.open_state = lambda: TopologyState(scene.runs.topology, context=RunContext(job))
    result = scene.begin(A)
    assert (result["operations"], cause in result["warnings"][0]) == (["hand_over"], True)


def test_only_a_real_call_stores_the_cluster_to_which_the_member_must_return(scene):
    for cluster, check_mode, expected in (("first", True, []), ("second", False, []), ("first", False, ["stop_risk"])):
        scene.driver.table = {"cluster_id": cluster}
        assert findings(scene.begin(A, check_mode=check_mode)) == expected


def test_maintenance_never_replaces_the_stored_cluster(scene, tmp_path):
    tolerant = TimedScene(tmp_path, allow_new_cluster=True)
    scene.driver.table, tolerant.driver.table = {"cluster_id": "first"}, {"cluster_id": "second"}
    scene.begin(A)
    tolerant.begin(A)
    assert findings(scene.begin(A)) == []


@pytest.mark.parametrize("answer", [Discovery.failed(["SERVFAIL"]), Discovery.complete([])])
def test_last_list_is_used_if_the_source_fails_during_a_call(tmp_path, answer):
    async def discover():
        return answers.pop() if answers else answer

    scene = mesh_scene(tmp_path, min_nodes=4)
    answers, scene.discover, scene.cluster.unreachable = [Discovery.complete([*map(Node, NAMES)])], discover, {E}
    scene.after(2.5, scene.cluster.unreachable.clear)
    assert (codes(scene.begin(A)), scene.recorded) == ([], [A])


@pytest.mark.parametrize(
    ("is_remote", "first", "second", "expected"),
    [
        (True, ELSEWHERE, {}, ["maintenance"]),
        (True, ELSEWHERE, {"force": True}, ["maintenance"]),
        (True, ELSEWHERE, {"take_over": True}, []),
        (True, ELSEWHERE, {"holder": ELSEWHERE}, []),
        (False, ELSEWHERE, {}, []),
        (True, "", {"holder": "play"}, []),
    ],
)
def test_maintenance_of_another_controller_is_not_shared(scene, monkeypatch, is_remote, first, second, expected):
    monkeypatch.setattr(StateFiles, "is_remote", is_remote)
    scene.begin(A, holder=first)
    assert codes(scene.begin(A, wait_timeout=0, **second)) == expected


def test_maintenance_of_a_play_that_has_ended_on_this_controller_is_continued(scene, monkeypatch):
    monkeypatch.setattr(StateFiles, "is_remote", True)
    scene.begin(A, holder=process_identity(os.getpid()).replace(":", ":1"))
    assert codes(scene.begin(A)) == []


def test_member_may_not_stop_while_a_shared_state_cannot_be_read(scene, monkeypatch):
    def fail(*_arguments):
        raise StateError("the API is down")

    monkeypatch.setattr(StateFiles, "is_remote", True)
    monkeypatch.setattr(StateFiles, "read", fail)
    assert (codes(scene.begin(A, force=True, wait_timeout=0)), scene.driver.hand_overs) == (["maintenance"], [])


def test_hosts_that_move_in_step_share_the_maintenance_of_their_machine(scene):
    scene.share_machine(A, B)
    scene.begin(A, holder="play")
    assert codes(scene.begin(B, holder="play", batch=[B, A])) == []
    assert (codes(scene.end(A, holder="play")), scene.recorded) == ([], [])


@pytest.mark.parametrize(("first", "second"), [("", ""), ("another play", "play")])
def test_batch_waits_for_a_maintenance_that_is_not_its_own(scene, first, second):
    scene.begin(A, holder=first)
    assert scene.begin(B, holder=second, batch=[B])["waited"] >= 3


@pytest.mark.parametrize(("min_nodes", "force", "expected"), [(3, True, []), (5, False, ["min_nodes"])])
def test_batch_of_a_mesh_is_not_blamed_if_it_is_forced_or_not_the_cause(tmp_path, min_nodes, force, expected):
    assert codes(mesh_scene(tmp_path, min_nodes=min_nodes).begin(A, batch=[A, B, C], force=force)) == expected


def test_force_does_not_override_the_maintenance_of_another_member(scene):
    scene.begin(A)
    assert (codes(scene.begin(B, force=True)), scene.recorded) == (["maintenance"], [A])


def test_maintenance_without_a_play_is_renewed_under_any_name_of_the_member(scene):
    scene.begin("a")
    assert codes(scene.begin(A)) == []


def test_members_of_one_machine_hand_over_in_one_operation(scene):
    scene.share_machine(A, B)
    assert scene.begin(A)["operations"] == ["record", "hand_over"]


def test_member_that_is_alone_on_its_machine_gets_no_warning_about_neighbours(tmp_path):
    assert findings(mesh_scene(tmp_path, min_nodes=5).begin(A, force=True)) == ["forced"]


def test_running_member_waits_for_its_whole_machine_even_if_another_of_its_members_is_down(tmp_path):
    scene = mesh_scene(tmp_path, min_nodes=2)
    scene.share_machine(A, B)
    scene.begin(A)
    scene.share_machine(A, B, C)
    scene.driver.cluster = Cluster([A, C, D])
    assert codes(scene.begin(A)) == ["min_nodes"]


def test_neighbour_of_a_member_that_is_down_is_left_out_if_the_batch_could_not_stop_with_it(tmp_path):
    scene = mesh_scene(tmp_path, Cluster(NAMES[1:]), min_nodes=3)
    scene.share_machine(A, B)
    assert (findings(scene.begin(A, batch=[A, C])), scene.recorded) == (["stop_risk"], [A])


@pytest.mark.parametrize(
    ("risk", "policy", "options", "is_refused"),
    [
        pytest.param({"is_lasting": True}, {}, {}, True, id="lasting"),
        pytest.param({}, {}, {}, False, id="it may clear"),
        pytest.param({"is_lasting": True}, {"accept_loss": ["queue:*"]}, {}, False, id="accepted"),
        pytest.param({"is_lasting": True}, {}, {"later": [C]}, False, id="skipped"),
        pytest.param({"is_lasting": True}, {}, {"force": True}, False, id="forced"),
        pytest.param({"is_lasting": True}, {}, {"check_mode": True}, False, id="check mode goes on to that member"),
    ],
)
def test_refusal_that_cannot_clear_stops_rolling_before_its_first_member(tmp_path, risk, policy, options, is_refused):
    scene = TimedScene(tmp_path, **policy)
    scene.driver.readiness = {"risks": (StopRisk.of(B, "a queue is lost", loses=("queue:a",), **risk),)}
    message = scene.begin(A, **{"later": [C, B], **options}).get("msg", "")
    assert (f"{B} may not stop: a queue is lost" in message, message.endswith(f"skip={B}")) == (is_refused,) * 2
    assert not (is_refused and scene.recorded)
