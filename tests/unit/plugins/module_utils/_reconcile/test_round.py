# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of a round: order the steps, finish an earlier change, and verify each step."""

import asyncio
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    SILENT,
    MemberEntry,
    first_blocker,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Failed, Pending, Unknown
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import MaintenanceRecord, Replica
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import ProjectCopy

from tests.harness.simulation.runs import pruned, refusals

from .scenes import FOUR, THREE, A, C, D, Database, Mesh, Scene, Table, X, Y, findings


def test_healthy_cluster_costs_one_poll_and_one_observation(tmp_path):
    scene = Scene(tmp_path, Table(THREE))
    scene.driver.needs_second_read = True
    result = scene.converge(THREE)
    assert (scene.polls, scene.seconds, findings(result), result["overrides"]) == ([0], 0.1, [], [])


@pytest.mark.parametrize(
    ("is_loop", "max_rounds", "first"), [(True, 5, (CONNECT, X)), (True, 1, (PRUNE, D)), (False, 5, (PRUNE, D))]
)
def test_loop_joins_a_node_before_it_confirms_a_removal(tmp_path, is_loop, max_rounds, first):
    scene = Scene(tmp_path, Mesh(FOUR, [X]))
    scene.converge([*THREE, X], max_rounds=max_rounds, changed=asyncio.Event() if is_loop else None)
    assert (scene.steps[0], scene.cluster.island(A)) == (first, {*THREE, X})


@pytest.mark.parametrize(("obstacle", "rounds"), [("firewall", 2), ("failure", 2), ("down", 1)])
def test_node_that_cannot_join_does_not_keep_a_loop_from_removing_a_member(tmp_path, obstacle, rounds):
    scene = Scene(tmp_path, Mesh(FOUR, [] if obstacle == "down" else [X]))
    scene.driver.firewalled, scene.driver.failing_connects = {X} if obstacle == "firewall" else set(), 9
    result = scene.converge([*THREE, X], changed=asyncio.Event())
    assert (pruned(result), result["rounds"]) == ([D], rounds)


@pytest.mark.parametrize("confirmations", [1, 2])
def test_skipped_node_is_queried_before_a_removal_because_it_may_be_that_member(tmp_path, confirmations):
    scene = Scene(tmp_path, Mesh(FOUR, [Y]), confirmations=confirmations)
    driver, alias = scene.driver, {"unreachable": {X: Unreachable("it has another name", answers_as=D)}}
    driver.fields = {"skipped": frozenset({X})}
    driver.skip_no_node = lambda: setattr(driver, "fields", alias)
    scene.inspect([*FOUR, X])
    assert driver.fields != alias, "without a removal, no round waits for the node"
    assert refusals(scene.converge([*THREE, X, Y], changed=asyncio.Event()))[D] == "other_name"


def test_node_that_has_yet_to_respond_is_left_to_the_next_round(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE))
    scene.driver.fields = {"skipped": frozenset({X}), "unreachable": {X: Unreachable("not yet", Code.NOT_QUERIED)}}
    scene.converge([*THREE, X], max_rounds=1)
    assert scene.left.is_postponed


@pytest.mark.parametrize(
    ("confirmations", "needs_second_read", "removed"), [(1, True, []), (2, False, []), (1, False, [D])]
)
def test_member_that_runs_again_in_a_second_observation_stays(tmp_path, confirmations, needs_second_read, removed):
    scene = Scene(tmp_path, Table(THREE, [D]), confirmations=confirmations)
    scene.driver.needs_second_read = needs_second_read
    scene.after(0.15, scene.driver.states.update, {D: RUNS})
    assert pruned(scene.converge(THREE, check=True)) == removed


def test_mesh_that_completes_itself_is_not_torn_by_a_rejoin(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR))
    scene.cluster.cut(C, D)
    scene.after(0.5, scene.cluster.complete, FOUR)
    assert (scene.converge(FOUR)["verdict"], scene.steps, scene.seconds) == ("whole", [], 1)


def test_removal_waits_until_the_members_have_synchronised(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR))
    scene.cluster.unsync(C, D)
    scene.after(0.5, scene.cluster.unsynced.clear)
    assert (pruned(scene.converge(THREE)), scene.steps) == ([D], [(PRUNE, D)])


def test_run_fails_if_no_node_responds_or_if_the_policy_needs_every_node(tmp_path):
    with pytest.raises(RoundAborted, match="none of the 3 desired nodes answered"):
        Scene(tmp_path, Mesh()).converge(THREE)
    scene = Scene(tmp_path, Mesh(THREE), on_unreachable="fail")
    assert scene.converge(THREE)["verdict"] == "whole"
    with pytest.raises(RoundAborted, match="on_unreachable"):
        scene.converge(FOUR)


@pytest.mark.parametrize("check", [False, True])
def test_removal_does_not_rely_on_a_cached_list_of_the_other_topologies(tmp_path, monkeypatch, check):
    list_states, scene = StateFiles.list_states, Scene(tmp_path, Mesh(FOUR))
    monkeypatch.setattr(StateFiles, "list_states", lambda files, exact: list_states(files, exact) if exact else ())
    Scene(tmp_path, scene.driver, {"topology": "other"}).converge(FOUR)
    assert (refusals(scene.converge(THREE, check=check)), scene.steps) == ({D: "claimed"}, [])


def test_only_a_real_run_accepts_a_new_cluster(tmp_path):
    scene = Scene(tmp_path, Table(THREE))
    tolerant = Scene(tmp_path, scene.driver, allow_new_cluster=True)
    scene.driver.fields = {"cluster_id": "first"}
    scene.converge(THREE)
    scene.driver.fields = {"cluster_id": "second"}
    tolerant.converge(THREE, check=True)
    assert refusals(scene.converge(FOUR)) == {D: "new_cluster"}
    tolerant.converge(THREE)
    scene.converge(FOUR)
    assert scene.steps == [(CONNECT, D)]


def test_no_member_of_a_known_fork_is_removed_or_may_stop(tmp_path):
    scene = Scene(tmp_path, Table(THREE, [D]))
    scene.driver.fields = {"fork_peer": X}
    scene.inspect([*FOUR, X])
    scene.driver.fields = {}
    assert (refusals(scene.converge([*THREE, X]))[D], scene.steps) == ("partitioned", [])
    assert "partitioned" in str(scene.inspect([*THREE, X])["ok_to_stop"][A])


def test_change_with_an_unknown_outcome_ends_the_run_and_stays_stored(tmp_path):
    scene = Scene(tmp_path, Table(FOUR, [X, Y]), max_prune="100%")
    scene.driver.outcomes = {X: Unknown("timed out")}
    assert (scene.converge(FOUR)["rounds"], scene.steps) == (1, [(PRUNE, X)])
    scene.converge(FOUR, check=True)
    assert scene.open_state().table.has_pending_change


def test_change_that_is_over_is_forgotten_by_a_run_without_steps(tmp_path):
    scene = Scene(tmp_path, Table(THREE))
    scene.open_state().table.store_pending_change(PRUNE, D, A)
    scene.converge(THREE)
    assert not scene.open_state().table.has_pending_change


class Unsettled(Table):
    """A cluster in which an unanswered request to remove D takes effect only when it is settled."""

    class Rules(VotingRules):
        def is_timed_out_change_over(self, called_member, observation):
            return False

        def may_settle_change(self, called_member, observation):
            return True

    rules = Rules(reversible=False)

    async def settle_change(self, called_member):
        del self.states[D]


def test_only_a_real_run_settles_an_earlier_change_and_it_then_observes_again(tmp_path):
    scene = Scene(tmp_path, Unsettled(THREE, [D]), confirmations=1)
    scene.open_state().table.store_pending_change(PRUNE, D, A)
    assert refusals(scene.inspect(THREE)) == {D: "unknown"}
    result = scene.converge(THREE, check=True)
    assert (pruned(result), result["rounds"], D in scene.driver.states) == ([D], 1, True)
    assert (scene.converge(THREE)["verdict"], scene.steps) == ("whole", [])


def test_member_that_a_person_adds_during_a_run_is_not_stored_as_added_by_the_run(tmp_path):
    class Overtaken(Table):
        async def perform(self, stage, desired, report):
            await super().perform(stage, desired, lambda action, _outcome: report(action, Pending("outdated")))

    scene = Scene(tmp_path, Overtaken(THREE))
    assert refusals(scene.converge(FOUR, max_rounds=1)) == {D: "awaiting_start"}
    assert not scene.open_state().table.added_members


@pytest.mark.parametrize(("reversible", "waits"), [(False, 3), (True, 0)])
def test_member_that_runs_after_an_interrupted_removal_gets_the_whole_delay_again(tmp_path, reversible, waits):
    """Without IDs, the member looks the same whether the removal never happened or a person has undone it."""

    class Servers(Mesh):
        @property
        def rules(self):
            return replace(super().rules, reversible=reversible)

    def run():
        scene.clock.advance(200)
        return scene.converge(THREE)

    scene = Scene(tmp_path, Servers(FOUR), absent_for=600, prune_live=True)
    assert [refusals(run()) for _run in range(3)] == [{D: "not_yet"}] * 3
    scene.driver.perform = AsyncMock(side_effect=RoundAborted("killed"))
    with pytest.raises(RoundAborted):
        run()
    del scene.driver.perform
    assert [pruned(run()) for _run in range(waits + 1)] == [[]] * waits + [[D]]


def test_added_member_is_stored_with_its_name_and_leaves_no_pending_change(tmp_path):
    scene = Scene(tmp_path, Table(THREE))
    scene.converge(FOUR, max_rounds=1)
    table = scene.open_state().table
    assert (table.added_members, table.has_pending_change) == ({f"id-{D}"}, False)
    assert table.source_names_by_member_id[f"id-{A}"] == A


def test_run_waits_until_its_connect_shows_but_not_for_one_that_failed(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR, [X], [Y]))
    scene.cluster.connect = lambda _hub, node: node == X
    scene.after(0.5, scene.cluster.complete, [*THREE, X])
    assert (scene.converge([*THREE, X, Y])["rounds"], scene.seconds) == (1, 1)


def test_run_stops_waiting_for_its_connect_when_a_member_stops(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR, [X]))
    scene.cluster.connect = lambda _hub, _node: True
    scene.after(0.5, scene.driver.stop, D)
    scene.converge([*FOUR, X], max_rounds=1)
    assert (scene.seconds, scene.left.has_steps) == (1, True)


def test_no_round_follows_an_unknown_outcome(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [X], [Y]))
    scene.driver.outcomes = {Y: Unknown("timed out")}
    assert scene.converge([*THREE, X, Y])["rounds"] == 1


def test_run_makes_at_most_max_rounds(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.driver.outcomes = {X: Pending("it is slow")}
    assert (scene.converge([*THREE, X], max_rounds=1)["rounds"], scene.steps) == (1, [(CONNECT, X)])


def test_node_that_comes_back_is_disconnected_again_only_after_a_real_run_has_seen_it_listed(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR))
    scene.converge(THREE)
    scene.cluster.complete(FOUR)
    result = scene.converge(THREE)
    assert (refusals(result), "node_returns" in findings(result)) == ({D: "reconnects"}, True)
    assert findings(Scene(tmp_path, scene.driver, protect=[D]).converge(THREE)) == []
    scene.converge(FOUR, check=True)
    scene.inspect(FOUR)
    result = scene.converge(THREE)
    assert (refusals(result), "node_returns" in findings(result)) == ({D: "reconnects"}, False)
    scene.converge(FOUR)
    assert pruned(scene.converge(THREE)) == [D]


def test_list_that_another_pod_disputes_does_not_allow_a_second_disconnect(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR))
    scene.converge(THREE)
    scene.cluster.complete(FOUR)
    pods = {pod: Replica("schedule", pod, frozenset(listed), 1e10) for pod, listed in (("1", THREE), ("2", FOUR))}
    scene.open_state().store.update(lambda state: state.replicas.update(pods))
    scene.converge(FOUR)
    scene.open_state().store.update(lambda state: state.replicas.clear())
    assert refusals(scene.converge(THREE)) == {D: "reconnects"}


def test_named_node_is_disconnected_only_once_in_a_run(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR, [X]), {"remove": [D]})
    scene.driver.seconds, scene.driver.outcomes = 1, {X: Pending("it is slow")}
    scene.after(1.5, scene.cluster.complete, FOUR)
    with pytest.raises(RoundAborted, match="stays"):
        scene.converge([*THREE, X])
    assert scene.steps.count((PRUNE, D)) == 1
    assert pruned(scene.converge([*THREE, X])) == [D]


def test_node_whose_connects_have_no_effect_does_not_keep_a_loop_from_removing_a_member(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR, [X]))
    scene.cluster.connect = lambda _hub, _node: True
    result = scene.converge([*THREE, X], changed=asyncio.Event(), max_rounds=9)
    assert (scene.steps[:3], result["rounds"] < 9) == ([(CONNECT, X), (CONNECT, X), (PRUNE, D)], True)


def test_only_a_mesh_puts_joins_first(tmp_path):
    scene = Scene(tmp_path, Database(FOUR, [X]))
    scene.converge([*THREE, X], changed=asyncio.Event())
    assert scene.steps == [(PRUNE, D), (CONNECT, X)]


def test_schedule_keeps_the_member_of_another_list_and_offers_its_removal_by_name(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [D]))
    for copy, listed in (("old", THREE), ("new", FOUR), ("old", THREE)):
        scene.copy = ProjectCopy(copy, is_schedule=copy == "old")
        result = scene.converge(listed)
    assert (scene.steps, refusals(result)) == ([(CONNECT, D)], {D: "superseded"})
    assert (result["removable"], result["overrides"]) == ([D], [])


def test_change_stays_pending_if_no_member_responds_after_it(tmp_path):
    scene = Scene(tmp_path, Table(THREE))
    scene.driver.settle = AsyncMock(return_value=Observation({}))
    scene.converge(FOUR, max_rounds=1)
    assert scene.open_state().table.has_pending_change


def test_new_cluster_that_a_step_has_created_is_stored(tmp_path):
    scene = Scene(tmp_path, Table(THREE), allow_new_cluster=True)
    scene.driver.fields = {"cluster_id": "first"}
    scene.after(0.15, scene.driver.fields.update, {"cluster_id": "second"})
    scene.converge(FOUR, max_rounds=1)
    assert scene.open_state().store.state.cluster.id == "second"


def test_run_waits_for_members_that_briefly_disagree(tmp_path):
    scene = Scene(tmp_path, Table(THREE, [D]))
    scene.driver.fields = {"blocker": first_blocker("the members disagree")}
    scene.after(0.5, scene.driver.fields.clear)
    assert pruned(scene.converge(THREE)) == [D]


def test_run_waits_for_its_second_connect_of_a_node_too(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.cluster.connect = lambda _hub, _node: True
    scene.after(3.5, scene.cluster.complete, [*THREE, X])
    assert scene.converge([*THREE, X])["verdict"] == "whole"


def test_node_that_only_a_confirming_answer_lists_is_observed_before_a_removal(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR, [X]))
    assert X in scene.converge(THREE, [*THREE, X], check=True)["members"]


def test_check_mode_stores_no_verdict(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE))
    scene.converge(THREE, check=True)
    assert scene.open_state().run_log.verdict is None


def test_run_by_hand_warns_that_the_schedule_has_an_older_list(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [D]))
    for copy, listed in ((ProjectCopy("schedule", is_schedule=True), THREE), (ProjectCopy("checkout"), FOUR)):
        scene.copy = copy
        result = scene.converge(listed)
    assert findings(result) == ["schedule_behind"]


def test_named_member_that_is_already_removed_is_no_error_but_an_unknown_name_is(tmp_path):
    mesh = Mesh([*FOUR, X])
    Scene(tmp_path, mesh).converge(FOUR)
    scene = Scene(tmp_path, mesh, {"remove": [X, "typo"]})
    with pytest.raises(RoundAborted, match="typo"):
        scene.converge(THREE)
    assert scene.record.extras.unknown_names == ["typo"]
    for _return in range(2):
        mesh.cluster.complete(FOUR)
        assert pruned(Scene(tmp_path, mesh, {"remove": [D, X]}).converge(THREE)) == [D]


def test_node_that_joins_under_the_id_of_a_named_member_does_not_fail_the_run(tmp_path):
    scene = Scene(tmp_path, Table(THREE, [D]), {"remove": [D]})
    scene.driver.ids = {X: f"id-{D}"}
    assert pruned(scene.converge([*THREE, X])) == [D]


def test_member_that_returns_with_its_stored_membership_is_removed_again(tmp_path):
    scene = Scene(tmp_path, Database(FOUR))
    scene.converge(THREE)
    scene.cluster.complete(FOUR)
    assert pruned(scene.converge(THREE)) == [D]


def test_run_waits_until_the_members_agree_about_its_removal(tmp_path):
    scene = Scene(tmp_path, Table(THREE, [D]), confirmations=1)
    scene.after(0.15, scene.driver.fields.update, {"blocker": first_blocker("the members disagree")})
    scene.after(0.15, scene.driver.states.update, {D: SILENT})
    scene.after(0.5, scene.driver.fields.clear)
    scene.after(0.5, scene.driver.states.pop, D)
    assert scene.converge(THREE)["verdict"] == "whole"


def test_schedule_with_an_old_list_does_not_allow_a_second_disconnect(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR))
    for copy, listed in (("old", FOUR), ("new", THREE)) * 2:
        scene.copy = ProjectCopy(copy, is_schedule=copy == "old")
        scene.cluster.complete(FOUR)
        scene.converge(listed)
    assert scene.steps == [(PRUNE, D)]


def test_disconnect_counts_towards_max_prune_even_if_the_node_returns_at_once(tmp_path):
    scene = Scene(tmp_path, Mesh([*FOUR, X]), max_prune="1")
    scene.driver.outcomes = {X: Failed("it has reconnected", Code.NODE_RETURNS)}
    scene.converge(FOUR)
    assert refusals(scene.converge(THREE)) == {D: "max_prune", X: "reconnects"}


@pytest.mark.parametrize(
    ("rolling", "is_lost", "state", "check", "is_ended"),
    [
        ("stopped", True, DEAD, False, True),
        ("stopped", True, DEAD, True, False),
        ("stopped", True, RUNS, False, False),
        ("stopped", False, DEAD, False, False),
        ("", True, DEAD, False, False),
    ],
)
def test_only_the_abandoned_maintenance_of_a_lost_member_ends(tmp_path, rolling, is_lost, state, check, is_ended):
    scene = Scene(tmp_path, Table(THREE))
    members = (*(MemberEntry(name, f"id-{name}", RUNS) for name in THREE), MemberEntry(D, "d", state, lost=is_lost))
    scene.driver.fields = {"entries": members}
    scene.open_state().maintenance.replace_records((), [MaintenanceRecord(1e12, "d", name=D, rolling=rolling)])
    scene.converge(THREE, check=check)
    assert (not scene.open_state().maintenance.unexpired_records()) == is_ended
