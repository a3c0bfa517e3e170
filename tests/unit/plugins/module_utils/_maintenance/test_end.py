# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks before a maintenance ends, which lets the next member stop."""

import os
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.readiness import ServerProcess
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.replaceable import ReplaceableMemberRules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.maintenance import process_identity
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.nodes import find_successors

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.paths import blocked_path

from .scenes import Servers, TimedScene, findings, mesh_scene
from .test_maintenance import NAMES, A, B, C, D, E, codes, members


def test_member_that_is_back_for_only_one_poll_stays_in_maintenance(scene):
    scene.begin(A)
    scene.driver.drained.clear()
    scene.after(0.3, scene.driver.down.add, A)
    scene.after(1.0, scene.driver.down.clear)
    scene.after(1.5, scene.driver.down.add, A)
    result = scene.end(A)
    assert (codes(result), scene.recorded, "stays in maintenance" in result["msg"]) == (["changing"], [A], True)


def test_healthy_member_is_back_after_two_polls_and_check_mode_needs_one(scene):
    assert (scene.end(A, wait_timeout=0)["waited"], scene.end(A, check_mode=True)["waited"]) == (0.7, 0.1)


def test_check_mode_reports_a_member_that_is_not_back(scene):
    scene.driver.down = {A}
    assert codes(scene.end(A, check_mode=True)) == ["changing"]
    assert "stays in maintenance" not in scene.end(A, wait_timeout=0)["msg"]


def test_member_that_cannot_be_resumed_stays_in_maintenance(scene):
    scene.begin(A)
    scene.driver.undo_problem = "timed out"
    assert ("timed out" in scene.end(A)["msg"], scene.recorded) == (True, [A])
    assert (findings(scene.end(A, force=True, wait_timeout=6)), scene.recorded) == (["forced"], [])


def test_forced_end_resumes_the_member_and_waits_for_that_to_show(scene):
    scene.begin(A)
    assert findings(scene.end(A, force=True)) == []
    scene.begin(A, holder=process_identity(os.getpid()))
    scene.end(A, force=True, wait_timeout=6)
    assert (scene.recorded, scene.driver.drained) == ([], set())


@pytest.mark.parametrize("blocker", [None, Refusal("there is no leader", Reason.NO_QUORUM)])
def test_lost_quorum_is_reported_with_the_member_that_is_not_back(scene, blocker):
    scene.driver.down, scene.driver.table = {A, D, E}, {"blocker": blocker}
    assert codes(scene.end(A, wait_timeout=0)) == ["changing", "no_quorum"]
    assert codes(scene.end(B, wait_timeout=0)) == (["changing"] if blocker else [])


def test_without_a_record_only_the_drained_neighbours_are_resumed(scene):
    scene.share_machine(A, B, C)
    scene.driver.drained = {A, B}
    assert (members(scene.end(A)), scene.driver.drained) == ([A, B], set())
    scene.begin(A)
    scene.driver.drained.add(B)
    assert (members(scene.end(A)), scene.driver.drained) == ([A], {B})


@pytest.mark.parametrize(
    ("leader", "options", "seconds"),
    [
        (A, {"leader_first": True, "wait_timeout": 9}, 3),
        (A, {"leader_first": True, "wait_timeout": 1.5}, 2),
        (A, {"leader_first": True, "force": True}, 1),
        (B, {"leader_first": True}, 1),
        (A, {}, 1),
    ],
)
def test_leader_that_restarted_first_waits_for_its_followers(scene, leader, options, seconds):
    scene.driver.table, scene.driver.readiness = {"leader": leader}, {"lag_causes": {C: "it is behind"}}
    scene.after(3, scene.driver.readiness.clear)
    assert round(scene.end(A, **options)["waited"]) == seconds


@pytest.mark.parametrize(
    ("had_vote", "fails_over", "is_back"), [(True, False, False), (False, False, True), (True, True, True)]
)
def test_member_must_get_its_vote_back_unless_a_replica_has_taken_over(scene, had_vote, fails_over, is_back):
    scene.driver.table, scene.driver.entries = {"fails_over": fails_over}, {A: {"voter": had_vote}}
    scene.begin(A)
    scene.driver.entries = {A: {"voter": False}}
    scene.begin(A)
    scene.end(A)
    assert scene.recorded == ([] if is_back else [A])


def test_member_that_was_removed_meanwhile_is_not_back(scene):
    scene.begin(A)
    scene.driver.drained.clear()
    scene.driver.members.remove(A)
    scene.driver.table = {"joinable": frozenset({A})}
    assert (codes(scene.end(A, wait_timeout=0)), scene.recorded) == (["changing"], [A])


class ShardRules(ReplaceableMemberRules):
    def plan_return_of_empty_node(self, name, planned, table, why):
        if name in table.joinable:
            return [Action(CONNECT, name, Reason.MISSING, B)], "it is empty"
        return [], "" if table.by_name[name].role == "replica" else "it has no shard"


class Shards(Servers):
    """A cluster in which an empty node with a new ID can take a member's place."""

    def __init__(self):
        super().__init__(ShardRules(reversible=False))
        self.table, self.readiness = {"fails_over": True}, {"active": frozenset()}

    async def perform(self, stage, desired, report):
        del self.table["joinable"]
        report(stage[0], Done())


def test_member_that_returns_empty_is_added_again(tmp_path):
    scene = TimedScene(tmp_path, Shards())
    assert codes(scene.end(A)) == []
    scene.begin(A)
    scene.driver.table["joinable"] = frozenset({A})
    assert scene.end(A)["operations"] == ["connect", "clear"]


def test_node_with_a_new_id_must_take_over_the_work_of_the_member_that_it_replaces(tmp_path):
    scene, old = TimedScene(tmp_path, Shards()), "app@old"
    scene.begin(A)
    scene.driver.members.add(old)
    scene.driver.entries, scene.driver.down = {A: {"id": "new"}, old: {"id": f"id-{A}"}}, {old}
    scene.begin(A)
    assert "it has no shard" in scene.end(A)["msg"]
    scene.driver.entries[A]["role"] = "replica"
    assert scene.end(A)["operations"] == ["clear"]
    assert find_successors(scene.runs.open_state().store.state, [Node(A)])[f"id-{A}"] == A


def test_record_follows_a_member_that_was_added_again_under_a_new_id(scene):
    scene.begin(A)
    scene.driver.entries = {A: {"id": "new"}}
    scene.begin(A)
    assert scene.runs.open_state().maintenance.unexpired_records()[A].id == "new"


def test_only_the_returning_node_is_connected(tmp_path):
    scene = mesh_scene(tmp_path, Cluster([B, C, D], [A], [E]))
    assert (findings(scene.end(E, leader_first=True)), scene.cluster.island(E)) == ([], {B, C, D, E})


def test_node_is_not_back_while_one_of_its_links_cannot_be_made(tmp_path):
    scene = mesh_scene(tmp_path, Cluster(NAMES, transitive=False))
    scene.cluster.cut(A, B)
    scene.driver.failing_connects = 100
    assert "lacks links to other nodes: the hub froze" in scene.end(A)["msg"]


def test_node_that_is_down_does_not_keep_another_in_maintenance(tmp_path):
    scene = mesh_scene(tmp_path, Cluster(NAMES[:4], transitive=False))
    assert (codes(scene.end(A)), codes(scene.end(E)), scene.driver.started_actions) == ([], ["changing"], [])


def test_node_is_not_connected_while_another_run_holds_the_lock_or_from_an_outdated_plan(tmp_path):
    scene = mesh_scene(tmp_path, Cluster(NAMES[1:], [A]))
    lock = scene.lock()
    assert codes(scene.end(A)) == ["changing"]
    scene.after(0.1, scene.cluster.complete, NAMES)
    scene.after(0.2, lock.release)
    assert (codes(scene.end(A)), scene.driver.started_actions) == ([], [])


def test_mesh_that_completes_itself_is_not_torn_by_a_rejoin(tmp_path):
    class Completing(SimulatedDriver):
        async def settle(self, desired, in_scope, done):
            if not done(await self.observe(desired, in_scope)):
                self.cluster.complete(NAMES)
                assert done(await self.observe(desired, in_scope))
            return await self.observe(desired, in_scope)

    scene = mesh_scene(tmp_path, Cluster(NAMES[1:], [A, B]), Completing)
    assert (codes(scene.end(A)), scene.driver.started_actions) == ([], [])


def test_node_that_cannot_reach_a_member_is_not_connected(tmp_path):
    class Firewalled(SimulatedDriver):
        tests_paths = True

        async def find_broken_paths(self, pairs):
            return [blocked_path(A, E)]

    scene = mesh_scene(tmp_path, Cluster(NAMES[1:], [A]), Firewalled)
    assert ("cannot reach" in scene.end(A)["msg"], scene.driver.started_actions) == (True, [])


def test_node_that_the_mesh_keeps_dropping_is_not_connected_at_every_poll(tmp_path):
    scene = mesh_scene(tmp_path, Cluster(NAMES[1:], [A]))
    scene.cluster.connect = lambda _one, _other: True
    assert codes(scene.end(A)) == ["changing"]
    assert 1 <= len(scene.driver.started_actions) <= 3


def test_connect_that_costs_links_fails_the_call_and_is_not_repeated(tmp_path):
    scene = mesh_scene(tmp_path, Cluster(NAMES[1:], [A]))
    scene.after(0.2, lambda: scene.cluster.links.clear())
    result = scene.end(A)
    assert ("did harm" in result["msg"], result["waited"] < 1) == (True, True)
    assert (codes(scene.end(A)), len(scene.driver.started_actions)) == (["changing"], 1)


def test_lost_links_with_another_possible_cause_are_a_warning(tmp_path):
    scene = mesh_scene(tmp_path, Cluster(NAMES[1:], [A]))
    scene.after(0.2, scene.cluster.isolate, E)
    assert findings(scene.end(A)) == ["harm_suspected"]


def test_call_that_connects_nothing_leaves_the_harm_of_other_runs_to_converge(tmp_path):
    scene = mesh_scene(tmp_path, Cluster(NAMES[1:], [A]))
    scene.converge()
    scene.cluster.isolate(E)
    assert findings(scene.end(B, check_mode=True)) == []


def test_unlisted_node_is_not_disconnected_and_its_removal_is_no_obstacle(tmp_path):
    scene = mesh_scene(tmp_path, confirmations=1)
    scene.listed = NAMES[1:]
    scene.cluster.unsync(A, B)
    assert "does not list" not in scene.end(A, check_mode=True)["msg"]
    scene.cluster.unsynced.clear()
    assert (codes(scene.end(A)), scene.driver.started_actions) == ([], [])


def test_linked_node_is_back_although_a_pause_blocks_one_of_its_links(tmp_path):
    scene = mesh_scene(tmp_path, Cluster(NAMES, transitive=False))
    scene.cluster.cut(A, B)
    scene.runs.topology = replace(scene.runs.topology, paused_until=2e9)
    assert codes(scene.end(A)) == codes(scene.end(B)) == []


def test_member_keeps_its_place_while_no_member_table_can_be_read(tmp_path):
    scene = TimedScene(tmp_path, Shards())
    scene.begin(A)
    scene.driver.observe = AsyncMock(return_value=Observation({}))
    assert (codes(scene.end(A)), scene.recorded) == (["changing"], [A])


def test_machine_ends_its_maintenance_although_one_of_its_members_had_none(scene):
    scene.begin(A)
    scene.share_machine(A, B)
    assert (members(scene.end(A, is_machine=True)), scene.recorded) == ([A, B], [])


def test_version_is_reported_even_without_a_run_id(scene):
    scene.driver.read_process = AsyncMock(return_value=ServerProcess(version="4.1"))
    assert scene.end(A)["members"][0]["version"] == "4.1"


def test_node_is_connected_and_back_although_another_member_is_silent(tmp_path):
    class WithSilentMember(SimulatedDriver):
        async def observe(self, desired, in_scope):
            return replace(await super().observe(desired, in_scope), silent_members=frozenset({E}))

    scene = mesh_scene(tmp_path, Cluster([B, C, D], [A]), WithSilentMember)
    assert (codes(scene.end(A)), scene.cluster.peers(A)) == ([], {B, C, D})


@pytest.mark.parametrize("is_mesh", [True, False])
def test_member_is_back_only_when_the_source_calls_it_ready(tmp_path, is_mesh):
    scene = mesh_scene(tmp_path) if is_mesh else TimedScene(tmp_path)
    scene.begin(A)
    scene.states = {A: "not_ready"}
    scene.begin(A)  # as a resumed run does
    assert ("does not call it ready" in scene.end(A)["msg"], scene.recorded) == (True, [A])
    assert "msg" not in scene.end(A, check_mode=True)
    scene.after(20, scene.states.clear)
    assert (scene.end(A, wait_timeout=60)["waited"] >= 20, scene.recorded) == (True, [])


def test_readiness_is_not_awaited_for_a_standby_or_for_another_member(scene):
    scene.states = {A: "not_ready"}
    for name in (A, B):
        scene.begin(name)
        assert ("msg" in scene.end(name), scene.recorded) == (False, [])


def test_active_member_may_return_as_a_standby(scene):
    scene.states = dict.fromkeys(set(NAMES) - {A}, "not_ready")
    scene.begin(A)
    scene.states = dict.fromkeys(set(NAMES) - {B}, "not_ready")
    assert ("msg" in scene.end(A), scene.recorded) == (False, [])
