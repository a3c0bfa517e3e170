# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each step of a round reads, stores and waits for."""

import asyncio
from contextlib import nullcontext
from unittest.mock import AsyncMock, Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    DataRevision,
    MemberEntry,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, DnsAnswerMetadata
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Failed
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, REFUSE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.facts import read_gates
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.job import Draft
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.kinds import mesh
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import (
    MaintenanceRecord,
    Pause,
    Replica,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.claims import OtherTopologyNodeFinder
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import (
    ForeignStateError,
    LostStateError,
    StateError,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState, open_state
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import ProjectCopy

from tests.harness.simulation import virtual_time
from tests.harness.simulation.runs import refusals

from .scenes import FOUR, THREE, A, B, C, D, Database, Mesh, Scene, Table, X, findings, listing
from .test_round_confirmation import after_a_poll_with_a_long_ttl


@pytest.mark.parametrize(
    ("error", "converges", "fails"),
    [
        (LostStateError, True, True),
        (LostStateError, False, False),
        (ForeignStateError, False, True),
        (None, True, False),
    ],
)
def test_damaged_state_stops_a_change_and_a_foreign_state_stops_any_run(tmp_path, monkeypatch, error, converges, fails):
    scene = Scene(tmp_path, Mesh(THREE))
    if error:
        monkeypatch.setattr(StateFiles, "read", Mock(side_effect=error("unusable")))
    state = scene.open_state()
    state.converges, scene.open_state = converges, lambda: state
    with pytest.raises(RoundAborted) if fails else nullcontext():
        assert scene.converge(THREE, check=not converges)["verdict"] == "whole"


def test_list_of_a_schedule_that_has_moved_to_another_state_is_not_reported(tmp_path, monkeypatch):
    monkeypatch.setattr(OtherTopologyNodeFinder, "has_schedule_moved", lambda _claims: True)
    scene = Scene(tmp_path, Mesh(THREE, [D]))
    for scene.copy, listed in ((ProjectCopy("schedule", is_schedule=True), THREE), (ProjectCopy("checkout"), FOUR)):
        result = scene.converge(listed)
    assert findings(result) == []


@pytest.mark.parametrize("have_stopped", [False, True])
def test_loop_observes_the_last_listed_nodes_until_they_have_stopped(tmp_path, have_stopped):
    scene = Scene(tmp_path, Mesh(THREE), prune=False, allow_empty=True)

    async def two_runs(reconciler):
        await reconciler.converge(False, 1)
        for node in THREE * have_stopped:
            scene.driver.stop(node)
        await reconciler.converge(False, 1)

    scene.record = RunRecord("chat", False)
    virtual_time.run(scene.run([THREE, ()], two_runs))
    seen = scene.record.observation
    assert (seen.members, seen.unreachable) == (set() if have_stopped else {*THREE}, {})


@pytest.mark.parametrize("allow_new_cluster", [False, True])
def test_driver_gets_the_stored_revision_unless_a_new_cluster_is_allowed(tmp_path, allow_new_cluster):
    scene, revision = Scene(tmp_path, Table(THREE), allow_new_cluster=allow_new_cluster), DataRevision("id", 7)
    scene.open_state().store.update(lambda state: setattr(state, "data_revision", revision))
    scene.inspect(THREE)
    assert scene.driver.known_revision == (None if allow_new_cluster else revision)


def test_pending_change_has_the_id_of_the_member_that_was_called(tmp_path):
    scene = Scene(tmp_path, Table(THREE))
    scene.driver.perform = AsyncMock()
    scene.converge(FOUR)
    assert scene.open_state().table.called_member in {f"id-{name}" for name in THREE}


def test_pause_of_another_topology_with_the_same_members_is_obeyed(tmp_path):
    scene, other = (Scene(tmp_path, Mesh(THREE, [X]), {"topology": name}) for name in ("chat", "other"))
    other.converge(THREE)
    pause = other.open_state().pause
    cluster = pause.describe_cluster(listing(THREE), other.record.observation).to_paused_cluster()
    pause.set_or_clear_pause(Pause(other.clock().wall + 600), cluster)
    scene.open_state = lambda: open_state(scene.topology, str(tmp_path / "memory"), converges=True, clock=scene.clock)
    assert (refusals(scene.converge([*THREE, X])), scene.steps) == ({X: "paused"}, [])


@pytest.mark.parametrize(
    ("answers", "refusal"),
    [
        ([(300, True), (0, False)], "unconfirmed"),
        ([(40, False)], "not_yet"),
        ([(300, True), (40, False)], "not_yet"),
    ],
)
def test_inspection_predicts_whether_a_second_dns_answer_would_come_from_a_cache(tmp_path, answers, refusal):
    metadata = tuple(DnsAnswerMetadata(f"app {number}", "dns", 0, *one) for number, one in enumerate(answers))
    assert refusals(Scene(tmp_path, Mesh(FOUR)).inspect(listing(THREE, answers=metadata))) == {D: refusal}


def test_inspection_waits_for_no_dns_record(tmp_path):
    earlier, _source = after_a_poll_with_a_long_ttl(tmp_path, Mesh(FOUR))
    scene = Scene(tmp_path, earlier.driver, {"clock": earlier.clock})
    answer = DnsAnswerMetadata("app A", "cache", scene.clock().seconds, 0)
    assert (refusals(scene.inspect(listing(THREE, answers=(answer,)))), scene.polls) == ({D: "unconfirmed"}, [0])


def test_expired_dns_records_are_not_reported_once_they_list_the_member(tmp_path):
    scene, source = after_a_poll_with_a_long_ttl(tmp_path, Mesh(FOUR))
    result = scene.converge(*source(THREE, 30, 30, 30), *source(FOUR, 30))
    assert (len(scene.polls), findings(result)) == (4, [])


@pytest.mark.parametrize(("listed", "refused"), [([*FOUR, X], {X: "no_path"}), (THREE, {D: "no_memory"})])
def test_run_that_needs_a_lasting_state_does_not_fail_for_a_step_that_it_refuses_anyway(tmp_path, listed, refused):
    scene = Scene(tmp_path, Mesh(FOUR, [X]), absent_for=60)
    state, scene.driver.firewalled = TopologyState(scene.topology), {X}
    state.must_last, state.why_temporary, scene.open_state = True, "it ends with the job", lambda: state
    assert refusals(scene.converge(listed)) == refused


def test_inspection_predicts_no_change(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.inspect([*THREE, X])
    assert not scene.record.predicted


def test_inspection_ends_no_maintenance(tmp_path):
    scene = Scene(tmp_path, Table(THREE))
    members = (*(MemberEntry(name, f"id-{name}", RUNS) for name in THREE), MemberEntry(D, "d", DEAD, lost=True))
    scene.driver.fields = {"entries": members}
    scene.open_state().maintenance.replace_records((), [MaintenanceRecord(1e12, "d", name=D, rolling="stopped")])
    scene.inspect(THREE)
    assert scene.open_state().maintenance.unexpired_records()


def test_loop_needs_one_round_for_a_join(tmp_path):
    assert Scene(tmp_path, Mesh(THREE, [X])).converge([*THREE, X], changed=asyncio.Event())["rounds"] == 1


@pytest.mark.parametrize("has_prune", [False, True])
def test_join_postpones_the_checks_of_prunes_only_if_none_would_be_made(tmp_path, has_prune):
    scene = Scene(tmp_path, Mesh(FOUR, [X]))
    unconfirmed = Action(REFUSE, D, Reason.UNCONFIRMED, refused=PRUNE)
    plan = Plan((Action(CONNECT, X, Reason.MISSING), unconfirmed, *[Action(PRUNE, C, Reason.NOT_DESIRED)] * has_prune))
    draft = Draft(listing([X]), scene.topology.policy, True, (), Observation({X: View(X, frozenset())}), plan)
    checking = mesh.Mesh(scene.driver, scene.open_state()).check_missing_members(Mock(), draft)
    assert virtual_time.run(checking).may_confirm == has_prune


@pytest.mark.parametrize(("is_complete", "known"), [(True, {C, D}), (False, {A, C, D})])
def test_former_member_without_a_process_counts_as_stopped_only_after_a_complete_discovery(
    tmp_path, is_complete, known
):
    scene = Scene(tmp_path, Mesh([A, B], [C, D]))
    scene.converge([A, B])
    scene.driver.read_incarnations = AsyncMock(return_value={A: "", B: "second"})
    scene.converge([C, D] if is_complete else Discovery.partial(listing([C, D]).nodes, ["a query failed"]))
    assert scene.open_state().store.state.known_nodes.processes.keys() | {C, D} == known


def test_former_member_is_not_linked_together_with_a_peer_that_cannot_be_identified(tmp_path):
    scene = Scene(tmp_path, Mesh([A, B], [C, D]), handover_for=60)
    scene.converge([A, B])
    scene.driver.read_incarnations = AsyncMock(return_value={A: "first", B: ""})
    assert (findings(scene.converge([C, D])), scene.steps) == (["former_members"], [])


def test_connect_is_not_stored_as_an_eviction(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR, [X]))
    scene.converge([*THREE, X])
    assert scene.open_state().store.state.known_nodes.evictions.keys() == {D}


def test_pruned_member_leaves_the_stored_cluster_even_if_no_member_responds_afterwards(tmp_path):
    scene = Scene(tmp_path, Table(THREE, [D]), confirmations=1)
    scene.driver.fields, scene.driver.settle = {"cluster_id": "first"}, AsyncMock(return_value=Observation({}))
    scene.converge(THREE, max_rounds=1)
    assert set(scene.open_state().store.state.cluster.members.values()) == {*THREE}


@pytest.mark.parametrize(("outcome", "seconds"), [(Done(), 1.3), (Failed("refused"), 0.2)])
def test_run_waits_until_a_member_table_shows_the_member_that_was_added(tmp_path, outcome, seconds):
    class Slow(Table):
        async def perform(self, stage, desired, report):
            report(stage[0], outcome)

    scene = Scene(tmp_path, Slow(THREE))
    scene.after(0.5, scene.driver.states.update, {D: RUNS})
    scene.converge(FOUR, max_rounds=1)
    assert scene.seconds == pytest.approx(seconds)


@pytest.mark.parametrize("make_driver", [Mesh, Database])
@pytest.mark.parametrize("first_links", [[], [A, X]], ids=["no link", "one link"])
def test_run_waits_until_a_new_node_has_all_its_links(tmp_path, make_driver, first_links):
    scene = Scene(tmp_path, make_driver(THREE, [X]))
    scene.cluster.connect = lambda *_pair: scene.cluster.complete(first_links) or True
    scene.after(0.5, scene.cluster.complete, [*THREE, X])
    assert (scene.converge([*THREE, X], max_rounds=1)["verdict"], scene.seconds) == ("whole", 1)


def test_only_a_prune_is_an_eviction():
    state, steps = Mock(), (Action(CONNECT, X, Reason.MISSING), Action(PRUNE, D, Reason.NOT_DESIRED))
    mesh.Mesh(Mesh(), state).end_stage(dict.fromkeys(steps, Done()), Observation({}))
    state.evictions.record.assert_called_once_with({D}, Observation({}))


def test_run_returns_the_ttl_of_its_source(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE))
    scene.converge(listing(THREE, ttl=40))
    assert scene.left.ttl == 40


@pytest.mark.parametrize(
    ("action", "has_work"),
    [
        (Action(CONNECT, X, Reason.MISSING), True),
        (Action(PRUNE, D, Reason.NOT_DESIRED), True),
        (Action(REFUSE, D, Reason.UNCONFIRMED, refused=PRUNE), True),
        (Action(REFUSE, D, Reason.NOT_YET, refused=PRUNE), False),
    ],
)
def test_draft_has_work_if_a_step_needs_at_most_a_confirmation(action, has_work):
    assert Draft(listing(THREE), Mock(), False, (), plan=Plan((action,))).has_work == has_work


@pytest.mark.parametrize(
    ("make_driver", "steps"), [(lambda: Table(THREE), []), (lambda: Mesh(THREE, [D]), [(CONNECT, D)])]
)
def test_node_that_another_pod_does_not_list_is_added_only_to_a_mesh(tmp_path, make_driver, steps):
    scene = Scene(tmp_path, make_driver())
    pods = {pod: Replica("schedule", pod, frozenset(listed), 1e10) for pod, listed in (("1", THREE), ("2", FOUR))}
    scene.open_state().store.update(lambda state: state.replicas.update(pods))
    scene.converge(FOUR, max_rounds=1)
    assert scene.steps == steps


def test_rejoin_does_not_count_as_a_join():
    seen, plan = Observation({X: View(X, frozenset())}), Plan((Action(CONNECT, X, Reason.REJOIN, rejoin=True),))
    assert not Draft(listing([X]), Mock(), False, (), seen, plan).joins_responding_node


def test_removed_node_is_withheld_unless_a_member_is_already_linked_to_it(tmp_path):
    scene = Scene(tmp_path, Mesh())
    state, links = scene.open_state(), {A: {B}, B: {A}, C: {D}, D: {C}}
    state.copies.find_removed = lambda _discovery: dict.fromkeys((B, C, D), "a run has removed it")
    seen = Observation({name: View(name, frozenset(peers)) for name, peers in links.items()})
    assert read_gates(state, scene.driver.rules, listing(FOUR), seen, {}, ()).withheld.keys() == {C, D}


@pytest.mark.parametrize("make_driver", [Mesh, lambda: Table(THREE)], ids=["mesh", "table"])
@pytest.mark.parametrize("is_remote", [False, True])
def test_maintenance_blocks_a_whole_table_and_a_failed_state_blocks_only_if_remote(tmp_path, make_driver, is_remote):
    scene = Scene(tmp_path, make_driver())
    scene.is_remote, rules = is_remote, scene.driver.rules
    state = scene.open_state()
    state.maintenance.replace_records((), [MaintenanceRecord(1e12, name=A)])
    state.store.stop_using_backend(StateError("it cannot be written"))
    gates = read_gates(state, rules, listing(THREE), Observation({}), {}, ())
    assert (bool(gates.table_maintenance), bool(gates.out_of_reach)) == (rules.keeps_table, is_remote)
