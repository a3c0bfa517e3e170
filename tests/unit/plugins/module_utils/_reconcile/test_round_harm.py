# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which steps a round watches for harm, for how long, and when it disconnects a node to undo one."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import DataLoss, Harm, StepKey
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import TERMINATING, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Unknown
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState

from tests.harness.simulation.runs import refusals

from .scenes import FOUR, THREE, A, B, C, D, Mesh, Scene, Table, X, Y, findings, listing

LISTED = (*THREE, X)
HELD, SUSPECTED = ["step_did_harm"], ["harm_suspected"]


def blame(scene, listed=LISTED):
    """Return the findings about harm that the next run would have."""
    return [code for code in findings(scene.inspect(listed)) if code in (*HELD, *SUSPECTED)]


@pytest.fixture
def halfway(tmp_path):
    """Return a scene whose last run has linked X to A alone."""
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.cluster.connect = lambda *pair: scene.cluster.complete(pair) or True
    scene.converge(LISTED, max_rounds=1)
    del scene.cluster.connect
    return scene


@pytest.fixture
def held(tmp_path):
    """Return a scene in which the connect of X is held, and X is still linked to A."""
    scene = Scene(tmp_path, Mesh(THREE, [A, X]))
    scene.open_state().holds.hold_steps(Harm((StepKey(CONNECT, X),), "links were lost", mesh=THREE))
    return scene


@pytest.mark.parametrize(
    ("step", "transitive", "fails", "expected"),
    [
        ("connect", True, False, SUSPECTED),
        ("connect", True, True, []),
        ("connect", False, False, []),
        ("prune", False, False, SUSPECTED),
        ("rejoin", True, True, SUSPECTED),
    ],
)
def test_only_a_step_that_can_cost_links_is_watched(tmp_path, step, transitive, fails, expected):
    islands = {"connect": (THREE, [X]), "prune": ([*LISTED, Y],), "rejoin": (THREE, [A, X])}[step]
    scene = Scene(tmp_path, Mesh(*islands, transitive=transitive))
    scene.driver.failing_connects = int(fails)
    scene.converge(LISTED, max_rounds=1)
    scene.cluster.links.clear()
    assert blame(scene) == expected


@pytest.mark.parametrize(("quiet", "later", "expected"), [(60, 539, SUSPECTED), (61, 0, []), (0, 600, [])])
def test_watch_ends_when_a_later_run_finds_no_harm_or_when_the_step_is_old(tmp_path, quiet, later, expected):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.converge(LISTED)
    scene.clock.advance(quiet)
    scene.converge(LISTED)
    scene.clock.advance(later)
    scene.cluster.links.clear()
    assert blame(scene) == expected


def test_slow_run_does_not_end_the_watch_of_its_own_step(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.cluster.connect = lambda *_pair: True
    scene.after(0.5, scene.clock.advance, 61)
    scene.converge(LISTED, max_rounds=1)
    scene.cluster.links.clear()
    assert blame(scene) == HELD


@pytest.mark.parametrize(("is_finished", "nodes"), [(True, [Y]), (False, [X, Y])])
def test_earlier_step_shares_the_blame_only_if_it_had_not_finished(tmp_path, is_finished, nodes):
    scene = Scene(tmp_path, Mesh(THREE, [X], [Y]))
    if not is_finished:
        scene.cluster.connect = lambda *_pair: True
    scene.converge(LISTED, max_rounds=1)
    scene.cluster.isolate(X)
    scene.cluster.connect = lambda *_pair: scene.cluster.links.clear() or True
    with pytest.raises(RoundAborted, match=f"connect {', '.join(nodes)} did harm"):
        scene.converge([*THREE, Y], max_rounds=1)


@pytest.mark.parametrize(("outcomes", "expected"), [({}, SUSPECTED), ({X: Unknown("timed out")}, HELD)])
def test_voter_that_is_lost_later_is_blamed_on_a_change_whose_outcome_was_unknown(tmp_path, outcomes, expected):
    scene = Scene(tmp_path, Table(FOUR, [Y]))
    scene.driver.outcomes = dict(outcomes)
    scene.converge([*FOUR, X])
    assert scene.steps == [(PRUNE, Y), (CONNECT, X)]
    del scene.driver.states[D]
    scene.driver.fields = {"member_lists": dict.fromkeys(FOUR, frozenset())}
    assert blame(scene, FOUR) == expected


@pytest.mark.parametrize("outcomes", [{}, {X: Unknown("timed out")}])
def test_unlisted_voter_that_a_person_removes_between_runs_is_no_loss(tmp_path, outcomes):
    scene = Scene(tmp_path, Table(FOUR), prune=False)
    scene.driver.outcomes = dict(outcomes)
    scene.converge(LISTED)
    del scene.driver.states[D]
    assert blame(scene) == []
    assert blame(scene, [*LISTED, D]) == SUSPECTED


def test_links_of_a_terminating_node_are_no_loss(halfway):
    halfway.cluster.isolate(C)
    assert blame(halfway) == HELD
    assert blame(halfway, Discovery.complete([Node(C, state=TERMINATING), *listing(LISTED).nodes])) == []


def test_links_that_are_lost_while_a_member_is_silent_are_not_blamed_on_the_step(halfway):
    halfway.cluster.links.clear()
    halfway.driver.fields = {"silent_members": frozenset({D})}
    assert blame(halfway) == []


@pytest.mark.parametrize(("seconds", "can_undo", "expected"), [(30, True, []), (31, True, HELD), (31, False, [])])
def test_node_gets_half_a_minute_to_finish_joining(halfway, seconds, can_undo, expected):
    halfway.clock.advance(seconds)
    halfway.driver.undoes_connects = can_undo
    assert blame(halfway) == expected


@pytest.mark.parametrize(("tests_paths", "expected"), [(True, []), (False, HELD)])
def test_join_is_not_blamed_while_the_network_is_known_to_be_broken(halfway, tests_paths, expected):
    halfway.clock.advance(31)
    halfway.cluster.links.clear()
    halfway.cluster.complete([A, X] if tests_paths else [])
    halfway.driver.firewalled, halfway.driver.tests_paths = {B}, tests_paths
    assert blame(halfway) == expected


def test_harm_is_held_only_under_the_lock(halfway):
    halfway.cluster.links.clear()
    halfway.open_state().pause.set_or_clear_pause(Pause(halfway.clock().wall + 600))
    halfway.inspect(LISTED)
    lock = halfway.lock()
    assert halfway.converge(LISTED)["memory"]["holds"] == []
    halfway.driver.restarted = {C}
    assert "harm_suspected" in findings(halfway.converge(LISTED)), "a warning needs no lock"
    lock.release()


def test_run_without_a_state_reports_that_it_cannot_hold_the_step(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.open_state = lambda: TopologyState(scene.topology)
    scene.cluster.connect = lambda *_pair: scene.cluster.links.clear() or True
    with pytest.raises(RoundAborted, match="No hold could be stored"):
        scene.converge(LISTED, max_rounds=1)


def test_held_node_is_disconnected_once(held):
    result = held.converge(LISTED)
    assert (result["changed"], result["islands"], findings(result)) == (True, [[*THREE], [X]], ["held", *HELD])
    held.cluster.complete([A, X])
    held.converge(LISTED)
    assert held.driver.undone == [X]


def test_held_node_that_does_not_leave_is_reported(held):
    async def undo_connects(_nodes, _mesh):
        return []

    held.driver.undo_connects = undo_connects
    result = held.converge(LISTED)
    assert (result["changed"], "node_returns" in findings(result)) == (False, True)


@pytest.mark.parametrize("obstacle", ["check mode", "pause", "driver", "hold is over"])
def test_held_node_is_not_disconnected_without_permission(held, obstacle):
    held.driver.undoes_connects = obstacle != "driver"
    held.clock.advance(60 if obstacle == "hold is over" else 0)
    if obstacle == "pause":
        held.open_state().pause.set_or_clear_pause(Pause(held.clock().wall + 600))
    held.converge(LISTED, check=obstacle == "check mode")
    assert held.driver.undone == []


@pytest.mark.parametrize(("tests_paths", "expected"), [(True, {X: "no_path"}), (False, {})])
def test_node_that_cannot_reach_the_members_is_not_connected(tmp_path, tests_paths, expected):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.driver.firewalled, scene.driver.tests_paths = {X}, tests_paths
    assert (refusals(scene.converge(LISTED)), bool(scene.steps)) == (expected, not expected)


@pytest.mark.parametrize("has_formed", [True, False])
def test_paths_of_a_mesh_without_links_are_tested_only_after_it_has_failed_to_form(tmp_path, has_formed):
    scene = Scene(tmp_path, Mesh([A], [B], [X]))
    scene.driver.firewalled = {X}
    if not has_formed:
        scene.cluster.connect = lambda *_pair: True
    assert refusals(scene.converge([A, B, X], max_rounds=1)) == {}
    scene.cluster.links.clear()
    assert refusals(scene.inspect([A, B, X])) == ({} if has_formed else {X: "no_path"})


def test_paths_of_a_member_table_are_always_tested(tmp_path):
    scene = Scene(tmp_path, Table(THREE))
    scene.driver.firewalled, scene.driver.tests_paths = {X}, True
    assert (refusals(scene.converge(LISTED)), scene.steps) == ({X: "no_path"}, [])


def test_node_without_a_path_does_not_make_a_run_wait_for_the_lock(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.driver.firewalled, lock = {X}, scene.lock()
    assert "busy" not in findings(scene.converge(LISTED))
    lock.release()


@pytest.mark.parametrize("is_own_step", [True, False])
def test_stalled_connect_is_undone_by_the_run_that_finds_it(tmp_path, is_own_step):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.cluster.connect = lambda *pair: scene.cluster.complete(pair) or True
    if not is_own_step:
        scene.converge(LISTED, max_rounds=1)
    scene.after(0.5, scene.clock.advance, 31)
    with pytest.raises(RoundAborted, match="did harm"):
        scene.converge(LISTED)
    assert scene.driver.undone == [X]


def test_held_node_that_restarts_and_reconnects_is_disconnected_once_in_a_round(held):
    held.cluster.isolate = held.driver.restarted.add
    held.converge(LISTED, max_rounds=1)
    assert held.driver.undone == [X]


def test_failed_connect_does_not_end_the_watch_of_an_earlier_step(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.converge(LISTED)
    scene.converge([*LISTED, Y])
    scene.cluster.links.clear()
    assert blame(scene) == SUSPECTED


@pytest.mark.parametrize(("with_prune", "expected"), [(False, HELD), (True, [])])
def test_rejoin_alone_does_not_restart_the_watch_of_a_connect(halfway, with_prune, expected):
    if with_prune:
        halfway.cluster.alive.add(Y)
        halfway.cluster.complete([*THREE, Y])
    halfway.cluster.connect = lambda *pair: halfway.cluster.complete(pair) or True
    halfway.clock.advance(20)
    halfway.converge(LISTED, max_rounds=1)
    halfway.clock.advance(11)
    assert blame(halfway) == expected


def test_connect_beside_a_rejoin_is_watched(halfway):
    halfway.cluster.alive.add(Y)
    halfway.cluster.connect = lambda *_pair: halfway.cluster.links.clear() or True
    with pytest.raises(RoundAborted, match=f"connect {X}, {Y} did harm"):
        halfway.converge([*LISTED, Y], max_rounds=1)


def test_no_stage_follows_a_step_that_has_lost_data(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR, [X]))
    started = scene.driver.started_actions
    scene.driver.take_losses = lambda: [DataLoss(started[0], "keys were lost", sure) for sure in (True, False)]
    with pytest.raises(RoundAborted, match="keys were lost"):
        scene.converge(LISTED, max_rounds=1)
    assert scene.steps == [(PRUNE, D)]


def test_harm_is_reported_once_if_the_state_cannot_be_written(halfway, monkeypatch):
    def fail(*_arguments):
        raise StateError("no space left")

    monkeypatch.setattr(StateFiles, "update", fail)
    halfway.cluster.links.clear()
    with pytest.raises(RoundAborted, match="did harm"):
        halfway.converge(LISTED)
    assert len(halfway.record.harm) == 1


def test_unlisted_voter_that_keeps_running_does_not_excuse_the_harm_of_a_change(tmp_path):
    class Brokers(Table):
        async def observe(self, desired, in_scope):
            views = {name: View(name, frozenset(self.states) - {name}) for name in FOUR}
            return replace(await super().observe(desired, in_scope), views=views)

    scene = Scene(tmp_path, Brokers(FOUR), prune=False)
    scene.after(0.15, scene.driver.states.pop, C)
    with pytest.raises(RoundAborted, match="lost their vote"):
        scene.converge(LISTED, max_rounds=1)
