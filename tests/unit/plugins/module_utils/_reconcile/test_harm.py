# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Harm is noticed and held for every kind of driver, and losses with another cause are not."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.operations import RedisOperation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import (
    DataLoss,
    Harm,
    Hold,
    HoldStatus,
    StepKey,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Operation, Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.gates import NO_STORED_STATE
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.harm import find_harm, take_baseline
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.paths import blocked_path
from tests.harness.simulation.runs import Runs, RunsWithoutGuests, pruned, refusals

A, B, C, D, X, Y, Z = NODES = [f"app@10.0.0.{number}" for number in range(1, 8)]
MESH = [A, B, C, D]


class FragileCluster(Cluster):
    """A cluster that falls apart when a node in ``harmful`` is connected."""

    harmful = frozenset({X})

    def connect(self, one, other):
        done = super().connect(one, other)
        if self.harmful & {one, other}:
            self.links.clear()
        return done


def harm_of(runs, listed):
    with pytest.raises(RoundAborted, match="did harm") as raised:
        runs.converge(listed)
    return str(raised.value)


def held_nodes(runs, listed):
    return [hold["nodes"] for hold in runs.inspect(listed)["memory"]["holds"]]


def test_connect_that_costs_links_waits_from_a_minute_to_an_hour(tmp_path):
    runs, listed = Runs(tmp_path, FragileCluster(MESH, [X])), [*MESH, X]
    for delay in (60, 120, 240, 480, 960, 1920, 3600, 3600):
        assert f"connect {X} did harm: 6 of 6 links were lost" in harm_of(runs, listed)
        assert runs.cluster.island(A) == set(MESH), "the same run repairs the mesh"
        runs.clock.advance(delay - 1)
        assert refusals(runs.converge(listed)) == {X: "held"}
        runs.clock.advance(1)
    runs.cluster.harmful = frozenset()
    assert runs.converge(listed)["verdict"] == "whole"
    assert not runs.open_state().holds.statuses(), "the next harm starts with a minute again"


def test_other_repairs_go_on_during_a_hold(tmp_path):
    runs = RunsWithoutGuests(tmp_path, FragileCluster([*MESH, Z], [X], [Y]), policy={"absent_for": 0})
    harm_of(runs, [*MESH, Z, X])
    result = runs.converge([*MESH, X, Y])
    assert (pruned(result), refusals(result)) == ([Z], {X: "held"})
    assert runs.cluster.island(A) == {*MESH, Y}


def test_held_node_is_not_the_hub_of_the_repair(tmp_path):
    runs = Runs(tmp_path, FragileCluster([B, C, D], [A]))
    runs.cluster.harmful = frozenset({A})
    harm_of(runs, MESH)
    assert runs.cluster.island(B) == {B, C, D}


def test_nodes_that_were_connected_together_are_tried_again_one_at_a_time(tmp_path):
    runs = Runs(tmp_path, FragileCluster(MESH, [X], [Y], [Z]))
    runs.cluster.harmful = frozenset({Z})
    harm_of(runs, NODES)
    assert held_nodes(runs, NODES) == [[X, Y, Z]]
    runs.clock.advance(60)
    assert f"connect {Z} did harm" in harm_of(runs, NODES)
    assert (runs.cluster.island(A), held_nodes(runs, NODES)) == ({*MESH, X, Y}, [[Z]])


def test_hold_ends_when_the_node_has_joined_in_another_way(tmp_path):
    runs, listed = Runs(tmp_path, FragileCluster(MESH, [X])), [*MESH, X]
    harm_of(runs, listed)
    runs.cluster.complete(listed)
    assert runs.converge(listed)["memory"]["holds"] == []


def connect_halfway(tmp_path):
    """Return runs whose last run has linked X to A alone, and has seen no loss."""
    runs = Runs(tmp_path, Cluster(MESH, [X]))
    runs.cluster.connect = lambda one, other: runs.cluster.links.add(frozenset((one, other))) or True
    runs.converge([*MESH, X])
    del runs.cluster.connect
    return runs


def test_next_run_finds_the_damage_and_check_mode_stores_nothing(tmp_path):
    runs, listed = connect_halfway(tmp_path), [*MESH, X]
    runs.cluster.links.clear()
    runs.clock.advance(3600)
    for _check in range(2):
        assert refusals(runs.converge(listed, check=True)) == {X: "held"}
        assert any("will hold the step" in text for text in runs.warnings)
    assert not runs.open_state().holds.statuses()
    harm_of(runs, listed)
    assert runs.cluster.island(A) == set(MESH)


def test_paused_run_holds_the_step_and_changes_nothing(tmp_path):
    runs = connect_halfway(tmp_path)
    runs.cluster.links.clear()
    runs.open_state().pause.set_or_clear_pause(Pause(runs.clock().wall + 600))
    harm_of(runs, [*MESH, X])
    assert not runs.cluster.links


def test_node_that_stays_linked_to_a_part_of_the_mesh_is_disconnected_and_held(tmp_path, monkeypatch):
    async def undo_connects(_driver, nodes, _mesh):
        for node in nodes:
            runs.cluster.isolate(node)
        return nodes

    monkeypatch.setattr(SimulatedDriver, "undoes_connects", True)
    monkeypatch.setattr(SimulatedDriver, "undo_connects", undo_connects)
    runs = connect_halfway(tmp_path)
    runs.clock.advance(31)
    assert f"{X} stayed without a link to {B}, {C}, {D}" in harm_of(runs, [*MESH, X])
    assert (runs.cluster.island(A), held_nodes(runs, [*MESH, X])) == (set(MESH), [[X]])


def test_held_node_that_reconnects_is_disconnected_once_in_its_hold(tmp_path, monkeypatch):
    attempts = []

    async def undo_connects(_driver, nodes, _mesh):
        attempts.extend(nodes)
        return ()

    monkeypatch.setattr(SimulatedDriver, "undoes_connects", True)
    monkeypatch.setattr(SimulatedDriver, "undo_connects", undo_connects)
    runs = connect_halfway(tmp_path)
    runs.clock.advance(31)
    harm_of(runs, [*MESH, X])
    assert any(X in text and "Stop the node" in text for text in runs.warnings)
    runs.converge([*MESH, X])
    assert attempts == [X]


def test_mesh_that_was_already_falling_apart_is_not_blamed_on_the_step(tmp_path):
    runs = Runs(tmp_path, FragileCluster(MESH))
    runs.cluster.cut(C, D)
    runs.cluster.harmful = frozenset({D})
    assert runs.converge(MESH)["memory"]["holds"] == []
    assert any("already lacked links" in text for text in runs.warnings)


def test_damage_long_after_a_step_is_not_blamed_on_it(tmp_path):
    runs = connect_halfway(tmp_path)
    runs.cluster.links.clear()
    runs.clock.advance(7201)
    assert (runs.converge([*MESH, X])["verdict"], runs.warnings) == ("whole", [])


@pytest.mark.parametrize(
    ("fault", "doubt"),
    [
        (lambda cluster: cluster.isolate(D), f"{D} may have restarted"),
        (lambda cluster: (cluster.links.clear(), cluster.alive.remove(D)), f"{D} stopped, restarted"),
    ],
)
def test_loss_with_another_possible_cause_is_a_warning(tmp_path, fault, doubt):
    runs = connect_halfway(tmp_path)
    fault(runs.cluster)
    assert runs.converge([*MESH, X])["memory"]["holds"] == []
    assert any(f"may have another cause: {doubt}" in text for text in runs.warnings), runs.warnings


def test_links_lost_to_a_broken_network_are_no_harm(tmp_path, monkeypatch):
    async def find_broken_paths(_driver, pairs):
        return [blocked_path(*pair) for pair in pairs if set(pair) == {A, B}]

    runs = connect_halfway(tmp_path)
    monkeypatch.setattr(SimulatedDriver, "tests_paths", True)
    monkeypatch.setattr(SimulatedDriver, "find_broken_paths", find_broken_paths)
    runs.cluster.links.clear()
    result = runs.converge([*MESH, X])
    assert (result["memory"]["holds"], refusals(result)) == ([], {B: "no_path"})


def test_planned_rejoin_is_no_harm(tmp_path):
    runs = Runs(tmp_path, Cluster(MESH))
    runs.cluster.cut(C, D)
    assert (runs.converge(MESH)["verdict"], runs.warnings) == ("whole", [])


def test_held_prune_does_not_delay_other_prunes(tmp_path):
    runs = RunsWithoutGuests(tmp_path, Cluster(NODES), policy={"absent_for": 0, "max_prune": 1})
    runs.open_state().holds.hold_steps(Harm((StepKey(PRUNE, Y),), "keys were lost"))
    result = runs.converge([*MESH, X])
    assert (pruned(result), refusals(result)) == ([Z], {Y: "held"})


@pytest.mark.parametrize("is_certain", [True, False])
def test_lost_data_holds_the_step_until_a_person_clears_it(tmp_path, monkeypatch, is_certain):
    losses = [DataLoss(Action(CONNECT, X, Reason.ISLAND), "2,999 keys were evicted", is_certain)]
    monkeypatch.setattr(SimulatedDriver, "take_losses", lambda _driver: [losses.pop() for _one in list(losses)])
    runs, listed = Runs(tmp_path, Cluster(MESH, [X])), [*MESH, X]
    if not is_certain:
        assert runs.converge(listed)["memory"]["holds"] == []
        assert any("2,999 keys were evicted. This followed" in text for text in runs.warnings)
        return
    assert "2,999 keys were evicted. The step is held until you have fixed the cause" in harm_of(runs, listed)
    runs.cluster.isolate(X)
    runs.clock.advance(30 * 86400)
    assert refusals(runs.converge(listed)) == {X: "held"}
    runs.open_state().holds.clear()
    assert runs.converge(listed)["verdict"] == "whole"


def test_hold_covers_only_its_own_operation():
    hold = Hold(PRUNE, (X,), RedisOperation.DRAIN.value, "keys were lost", 0.0)
    gates = replace(NO_STORED_STATE, holds=[HoldStatus(hold, False)])
    drain = Action(PRUNE, X, Reason.NOT_DESIRED, operation=RedisOperation.DRAIN)
    forget = drain._replace(operation=Operation.FORGET)
    assert (gates.refuse_action_if_held(drain).reason, gates.refuse_action_if_held(forget)) == (Reason.HELD, forget)


def table(voters, dead=(), outside=(), **fields):
    """Return an observation in which all nodes respond but the ``dead``. A voter is a name, or a name and an id."""
    named = [one if isinstance(one, tuple) else (one, f"id-{one}") for one in voters]
    entries = tuple(MemberEntry(name, key, DEAD if name in dead else RUNS) for name, key in named)
    lists = {name: frozenset() for name in (*(one.name for one in entries), *outside) if name not in dead}
    return Observation({}, {}, MemberTable("test", entries, member_lists=lists, **fields))


def cut_off(observation, *names):
    entries = tuple(
        one._replace(state="silent") if one.name in names else one for one in observation.member_table.entries
    )
    return replace(observation, member_table=replace(observation.member_table, entries=entries))


ADD, REMOVE = Action(CONNECT, X, Reason.MISSING, A), Action(PRUNE, C, Reason.NOT_DESIRED, A)


@pytest.mark.parametrize(
    ("action", "after", "expected"),
    [
        (ADD, table([A, B, C, X]), None),
        (REMOVE, table([A, B]), None),
        (ADD, table([A, B, C, X], dead=[C]), None),
        (ADD, table([A, B, X], outside=[C]), "held"),
        (ADD, table([A, B, (X, f"id-{C}")], outside=[C]), "held"),
        (REMOVE, table([A, C], outside=[B]), "held"),
        (ADD, cut_off(table([A, B, C, X]), C, X), "held"),
        (ADD, table([A, B, X]), "warning"),
        (ADD, table([A, B, C, X], dead=[B, C]), "warning"),
        (ADD, cut_off(table([A, B, C]), B, C), "warning"),
    ],
)
def test_voters_and_quorum_are_compared(action, after, expected):
    baseline = take_baseline(table([A, B, C]), {A, B, C, X}, [action], (), 0.0)
    harm = find_harm(baseline, after, ())
    assert (harm and ("warning" if harm.doubt else "held")) == expected
