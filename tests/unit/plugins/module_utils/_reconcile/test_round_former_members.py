# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a round looks for former members that still run, and when it links them for a handover."""

import asyncio
from unittest.mock import AsyncMock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import ProjectCopy

from .scenes import A, B, C, D, Database, Mesh, Scene, X, findings, listing

BLUE, GREEN = (A, B), (C, D)


def deployed(place, **policy):
    """Return a scene in which a run has linked the blue nodes, and the green ones have started apart from them."""
    scene = Scene(place, Mesh([A], [B], GREEN, [X]), **policy)
    scene.converge(BLUE)
    scene.driver.started_actions.clear()
    return scene


def test_former_members_are_reported_until_they_stop(tmp_path):
    scene = deployed(tmp_path)
    (finding,) = scene.converge(GREEN)["findings"]
    assert (finding["nodes"], "neither listed nor linked" in finding["cause"], scene.steps) == ([A, B], True, [])
    scene.driver.restarted = set(BLUE)
    assert findings(scene.converge(GREEN)) == []
    assert (findings(scene.converge(GREEN)), scene.seconds) == ([], 0)


def test_former_members_are_linked_for_a_handover(tmp_path):
    scene = deployed(tmp_path, handover_for=60)
    for check in (True, False):
        assert findings(scene.converge(GREEN, check=check)) == ["old_side_linked"]
    assert scene.cluster.island(C) == {*BLUE, *GREEN}


@pytest.mark.parametrize(("check", "seconds", "is_linked"), [(False, 59, True), (False, 60, False), (True, 60, True)])
def test_time_for_a_handover_starts_with_the_first_real_run(tmp_path, check, seconds, is_linked):
    scene = deployed(tmp_path, handover_for=60)
    Scene(tmp_path, scene.driver).converge(GREEN, check=check)
    scene.clock.advance(seconds)
    scene.converge(GREEN)
    assert bool(scene.steps) == is_linked


@pytest.mark.parametrize("answer", [(), Discovery.partial(listing(GREEN).nodes, ["a query failed"])])
def test_doubtful_discovery_starts_no_handover(tmp_path, answer):
    scene = deployed(tmp_path, handover_for=60)
    result = scene.converge(answer)
    assert (scene.steps, A in result["members"], "former_members" in findings(result)) == ([], False, not answer)


def test_former_members_are_not_linked_if_one_has_a_foreign_peer(tmp_path):
    scene = deployed(tmp_path, handover_for=60)
    scene.cluster.complete([A, X])
    assert (findings(scene.converge(GREEN)), scene.steps) == (["former_members"], [])


def test_former_members_that_another_topology_lists_are_not_linked(tmp_path, monkeypatch):
    list_states, scene = StateFiles.list_states, deployed(tmp_path, handover_for=60)
    monkeypatch.setattr(StateFiles, "list_states", lambda files, exact: list_states(files, exact) if exact else ())
    Scene(tmp_path, scene.driver, {"topology": "other"}).converge(BLUE)
    assert ("former_members" in findings(scene.converge(GREEN)), scene.steps) == (True, [])


def test_former_members_are_not_linked_while_a_shared_state_is_unusable(tmp_path, monkeypatch):
    def fail(*_arguments):
        raise StateError("the API is down")

    scene = deployed(tmp_path, handover_for=60)
    scene.is_remote = True
    monkeypatch.setattr(StateFiles, "update", fail)
    assert ("former_members" in findings(scene.converge(GREEN)), scene.steps) == (True, [])


@pytest.mark.parametrize(("options", "rounds"), [({}, 2), ({"max_rounds": 1}, 1), ({"check": True}, 1)])
def test_join_postpones_the_search_only_if_another_round_follows(tmp_path, options, rounds):
    scene = deployed(tmp_path)
    result = scene.converge([*GREEN, X], changed=asyncio.Event(), **options)
    apart = ["apart"] if options.get("check") else []
    assert (findings(result), scene.polls) == ([*apart, "former_members"], [0] * rounds)


@pytest.mark.parametrize("listed", [GREEN, [*GREEN, X]])
def test_search_gives_way_to_a_new_round_of_a_loop(tmp_path, listed):
    scene, changed = deployed(tmp_path), asyncio.Event()
    changed.set()
    assert (scene.converge(listed, changed=changed)["rounds"], scene.seconds) == (1, 0)
    assert findings(scene.converge(listed)) == ["former_members"]


def test_nodes_that_store_their_membership_are_never_linked_for_a_handover(tmp_path):
    scene = Scene(tmp_path, Database([A], [B], GREEN), handover_for=60)
    scene.converge(BLUE)
    assert (findings(scene.converge(GREEN)), scene.cluster.island(C)) == ([], set(GREEN))
    assert not scene.open_state().store.state.known_nodes.processes


def test_nodes_of_another_copy_with_an_unrelated_list_are_not_linked(tmp_path):
    scene = Scene(tmp_path, Mesh(BLUE, GREEN), handover_for=60)
    for copy, listed in (("production", BLUE), ("staging", BLUE), ("staging", GREEN)):
        scene.copy = ProjectCopy(copy, copy, owner=copy)
        scene.converge(listed)
    assert scene.steps == []


def test_old_side_is_linked_while_one_of_its_nodes_has_time_left(tmp_path):
    scene = deployed(tmp_path, handover_for=60, prune=False)
    scene.converge([B])
    scene.clock.advance(60)
    scene.converge(GREEN)
    assert B in scene.cluster.island(C)


def test_empty_source_is_named_as_the_cause_while_members_run(tmp_path):
    scene = deployed(tmp_path)
    assert "although the source lists no nodes" in str(scene.converge([])["findings"])
    scene.driver.restarted = set(BLUE)
    assert "former_members" not in findings(scene.converge([]))


def test_former_member_that_a_confirming_answer_lists_again_is_observed_once(tmp_path):
    scene = deployed(tmp_path, handover_for=60)
    scene.cluster.complete([*GREEN, X])
    scene.inspect([*BLUE, *GREEN])
    scene.clock.advance(60)
    scene.driver.settle = AsyncMock(wraps=scene.driver.settle)
    scene.converge(GREEN, [*GREEN, A], check=True)
    assert [node.name for node in scene.driver.settle.call_args.args[0]] == [C, D, A, B]


@pytest.mark.parametrize(
    ("handover_for", "lists", "codes"),
    [
        (60, [GREEN], ["option_ignored"]),
        (60, [GREEN, GREEN], []),
        (0, [GREEN], []),
        (60, [()], []),
        (60, [BLUE, GREEN], ["former_members"]),
    ],
)
def test_first_list_of_another_cluster_says_once_that_it_gets_no_handover(tmp_path, handover_for, lists, codes):
    scene = Scene(tmp_path, Mesh(BLUE, GREEN), handover_for=handover_for, allow_empty=True)
    for owner, listed in (("production", BLUE), *(("staging", one) for one in lists)):
        scene.copy = ProjectCopy(owner, owner, owner=owner)
        result = scene.converge(listed)
    assert (sorted(set(findings(result))), scene.steps) == (codes, [])
