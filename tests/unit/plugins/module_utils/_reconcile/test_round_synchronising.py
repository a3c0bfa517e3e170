# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A link that has only to synchronise gets more time before a node must rejoin, and delays no join."""

import asyncio

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE

from .scenes import FOUR, SETTLE_SECONDS, THREE, A, C, D, Mesh, Scene, X, Y


@pytest.fixture
def scene(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR, [X], [Y]))
    scene.cluster.unsync(C, D)
    return scene


def rejoins(scene):
    return sum(action.rejoin for action in scene.driver.started_actions)


@pytest.mark.parametrize(("is_cut", "check", "waits"), [(False, False, 6), (True, False, 1), (False, True, 6)])
def test_run_waits_longer_for_synchronisation_than_for_a_missing_link(scene, is_cut, check, waits):
    if is_cut:
        scene.cluster.cut(A, D)
    result = scene.converge([*FOUR, "app@10.0.0.99"], check=check, changed=asyncio.Event())
    assert (scene.seconds, rejoins(scene), result["rounds"]) == (waits * SETTLE_SECONDS, int(not check), 1)


def test_inspection_waits_only_once(scene):
    scene.inspect(FOUR)
    assert scene.seconds == SETTLE_SECONDS


def test_link_that_synchronises_late_costs_no_rejoin(scene):
    scene.after(9.5, scene.cluster.unsynced.clear)
    assert (scene.converge(FOUR)["verdict"], scene.steps, scene.seconds) == ("whole", [], 10)


def test_new_node_is_linked_to_each_member_at_once_and_the_next_round_waits(scene):
    scene.converge([*FOUR, X])
    assert (scene.steps[:4], scene.polls, rejoins(scene)) == ([(CONNECT, X)] * 4, [0, 0], 1)


def test_last_round_of_a_run_leaves_no_link_unsynchronised(scene):
    scene.converge([*FOUR, X], max_rounds=1)
    assert rejoins(scene) == 1


def test_wait_gives_way_to_a_new_round_of_a_loop_and_confirms_no_removal(scene):
    changed = asyncio.Event()
    scene.cluster.complete([*FOUR, Y])
    scene.after(0.5, changed.set)
    result = scene.converge(FOUR, changed=changed)
    assert (scene.steps, scene.seconds, result["rounds"], scene.left.is_postponed) == ([], 1, 1, True)


def test_join_does_not_cut_short_the_wait_for_a_missing_link(scene):
    scene.cluster.cut(C, D)
    scene.converge([*FOUR, X])
    assert scene.seconds == SETTLE_SECONDS


def test_skipped_node_is_queried_before_a_removal_even_while_links_synchronise(scene, tmp_path):
    scene = Scene(tmp_path, scene.driver, confirmations=1)
    scene.cluster.complete([*FOUR, Y])
    scene.driver.fields, steps_before = {"skipped": frozenset({"app@10.0.0.99"})}, []
    scene.driver.skip_no_node = lambda: steps_before.append(scene.steps)
    scene.converge([*FOUR, X])
    assert (steps_before, scene.steps[0]) == ([[]], (PRUNE, Y))


def test_new_link_that_never_synchronises_gets_one_rejoin(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [D]))
    change = scene.driver._change

    def change_without_synchronising(*arguments):
        outcome = change(*arguments)
        for member in THREE:
            scene.cluster.unsync(member, D)
        return outcome

    scene.driver._change = change_without_synchronising
    result = scene.converge(FOUR)
    assert (len(scene.steps), rejoins(scene), result["verdict"]) == (2, 1, "not_whole")


@pytest.mark.parametrize(
    ("is_synchronised", "steps"), [(False, [(CONNECT, X, False)] * 2), (True, [(CONNECT, X, True)])]
)
def test_node_with_only_its_first_link_rejoins_only_if_that_link_has_synchronised(tmp_path, is_synchronised, steps):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.cluster.complete([A, X])
    if not is_synchronised:
        scene.cluster.unsync(A, X)
        scene.after(2, scene.cluster.unsynced.clear)
    assert scene.converge([*THREE, X])["verdict"] == "whole"
    assert [(one.kind, one.node, one.rejoin) for one in scene.driver.started_actions] == steps


def test_two_nodes_whose_only_link_never_synchronises_are_repaired(tmp_path):
    scene = Scene(tmp_path, Mesh([A, X]))
    scene.cluster.unsync(A, X)
    assert (scene.converge([A, X])["verdict"], rejoins(scene)) == ("whole", 1)


def test_node_with_only_its_first_link_is_linked_directly_in_a_mesh_of_two(tmp_path):
    scene = Scene(tmp_path, Mesh([A, C], [X]))
    scene.cluster.complete([A, X])
    scene.cluster.unsync(A, X)
    scene.after(2, scene.cluster.unsynced.clear)
    assert (scene.converge([A, C, X])["verdict"], scene.steps, rejoins(scene)) == ("whole", [(CONNECT, X)], 0)
