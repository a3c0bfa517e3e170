# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A maintenance ends only if the other members from before, which the source still lists, are still members."""

import pytest

from tests.harness.simulation.cluster import Cluster

from .scenes import findings, mesh_scene
from .test_maintenance import NAMES, A, B, C, D, E, codes


@pytest.fixture
def mesh(tmp_path):
    return mesh_scene(tmp_path)


def crash(mesh, name):
    mesh.cluster.isolate(name)
    mesh.cluster.alive.remove(name)


def test_member_that_has_dropped_the_others_is_not_done(scene):
    scene.begin(A)
    scene.driver.members = {A}
    result = scene.end(A)
    assert (codes(result), scene.recorded) == (["changing"], [A])
    assert all(name in result["reasons"][0]["detail"] for name in (B, C))
    assert (findings(scene.end(A, force=True, wait_timeout=9)), scene.recorded) == (["forced"], [])


def test_second_run_still_misses_the_members(scene):
    scene.begin(A)
    scene.driver.members.remove(B)
    scene.begin(A)
    assert codes(scene.end(A)) == ["changing"]


def test_members_from_before_the_roll_count_if_no_record_is_stored(scene):
    scene.driver.members.remove(B)
    assert (codes(scene.end(A, members_before=NAMES)), codes(scene.end(A))) == (["changing"], [])


def test_member_of_a_table_that_is_down_is_still_a_member(scene):
    scene.begin(A)
    scene.driver.down = {B}
    assert codes(scene.end(A)) == []


def test_node_that_was_no_member_is_not_missed(scene):
    scene.driver.members.remove(E)
    scene.begin(A)
    assert codes(scene.end(A)) == []


def test_scale_down_is_no_loss_even_if_the_source_lags(scene):
    scene.begin(A)
    scene.driver.members.remove(E)
    scene.after(4, setattr, scene, "listed", NAMES[:4])
    assert (codes(scene.end(A, wait_timeout=9)), scene.recorded) == ([], [])


def test_replacement_under_the_same_name_is_awaited(scene):
    scene.begin(A)
    scene.driver.members.remove(E)
    scene.driver.entries = {E: {"id": "new"}}
    scene.after(2, scene.driver.members.add, E)
    result = scene.end(A, wait_timeout=9)
    assert (codes(result), result["waited"] > 2) == ([], True)


def test_mesh_that_has_lost_a_listed_node_is_not_done(mesh):
    mesh.begin(A)
    crash(mesh, B)
    assert (codes(mesh.end(A)), mesh.recorded) == (["changing"], [A])


@pytest.mark.parametrize("why", ["terminating", "unlisted", "maintenance"])
def test_node_that_was_stopped_on_purpose_is_not_missed(mesh, why):
    mesh.begin(A)
    if why == "maintenance":
        mesh.begin(B)
    mesh.states[B], mesh.listed = why if why == "terminating" else "ready", (A, C, D, E) if why == "unlisted" else NAMES
    crash(mesh, B)
    assert codes(mesh.end(A)) == []


def test_links_may_take_a_moment(mesh):
    mesh.begin(A)
    crash(mesh, B)
    mesh.after(1.5, mesh.cluster.alive.add, B)
    mesh.after(1.5, mesh.cluster.complete, NAMES)
    assert (codes(mesh.end(A)), mesh.recorded) == ([], [])


def test_node_that_was_down_before_is_not_missed(tmp_path):
    mesh = mesh_scene(tmp_path, Cluster(NAMES[:4]))
    mesh.begin(A)
    assert codes(mesh.end(A)) == []
