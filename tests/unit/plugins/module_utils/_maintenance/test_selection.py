# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which members a maintenance call is about. A wrong choice lets a member stop without its checks."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node

from tests.harness.simulation.cluster import Cluster

from .scenes import findings, mesh_scene
from .test_maintenance import NAMES, A, B, C, D, E, codes, members


def test_listed_node_that_is_not_a_member_is_refused(scene):
    scene.driver.members.remove(A)
    with pytest.raises(OptionError, match="is not a member"):
        scene.begin(A)


@pytest.mark.parametrize(
    ("node", "machines", "expected"),
    [
        (A, {A: ["b"]}, [A, B]),
        ("a", {"a": ["a", "b"]}, [A, B]),
        ("a", {"a": ["a"], "alias": ["a"]}, [A]),
        ("app", {"app": ["a"]}, [A]),
        ("A", {"A": ["a"], "alias": ["a"]}, [A]),
        ("web", {"web": ["b.example"]}, [B]),
        ("web", {"web": ["b"]}, [B]),
        ("web", {"web.example": ["b"]}, [B]),
        ("web.internal", {"web": ["b", "web.internal"]}, [B]),
    ],
)
def test_node_is_the_name_of_a_member_or_else_of_a_host(scene, node, machines, expected):
    assert members(scene.begin(node, machines=machines, check_mode=True)) == expected


@pytest.mark.parametrize(
    ("machines", "problem"),
    [
        ({"web.one": ["a"], "web.two": ["b"]}, "Use one of these"),
        ({"web": ["z"], "web.two": ["b"]}, "matches no member"),
        ({"WEB": ["z"], "web.two": ["b"]}, "matches no member"),
        ({"web.one": ["z"], "web.two": ["b"]}, "matches no member"),
        ({"web.one": ["b"], "other.one": ["b"]}, "is ambiguous"),
    ],
)
def test_short_name_that_may_mean_another_machine_stops_no_member(scene, machines, problem):
    with pytest.raises(OptionError, match=problem):
        scene.begin("web", machines=machines, is_machine=True)


def test_inventory_host_is_preferred_to_the_basename_of_a_member_elsewhere(scene):
    scene.driver.members = scene.listed = {A, B, "web@c"}
    assert members(scene.begin("web", machines={"web": ["b"]})) == [B]


@pytest.mark.parametrize(("listed", "expected"), [(NAMES, [A, E]), (NAMES[:4], [A])])
def test_machine_includes_a_member_that_is_down_unless_the_source_has_dropped_it(scene, resolved, listed, expected):
    scene.listed, scene.driver.down, resolved["e"] = listed, {E}, resolved["a"]
    assert members(scene.begin(A, is_machine=True)) == expected


def test_neighbour_with_its_own_maintenance_stays_in_it(tmp_path):
    scene = mesh_scene(tmp_path)
    scene.begin(B)
    scene.share_machine(A, B)
    assert (members(scene.begin(A)), members(scene.end(A)), scene.recorded) == ([A], [A], [B])


def test_host_that_maintains_the_member_of_another_host_is_not_part_of_a_batch(scene):
    assert codes(scene.begin(A, batch=[B, C])) == []


@pytest.mark.parametrize("node", [B, "app@new", "pod-1"])
def test_pod_that_returns_under_another_name_is_found_by_each_of_its_names(tmp_path, node):
    async def discover():
        pods = [Node(name, attributes={"pod_name": f"pod-{number}"}) for number, name in enumerate(scene.listed)]
        return Discovery.complete(pods)

    scene = mesh_scene(tmp_path)
    scene.discover = discover
    scene.begin("pod-1")
    scene.listed = [A, "app@new", C, D, E]
    scene.driver.cluster = Cluster(scene.listed)
    (member,) = scene.end(node)["members"]
    assert (member["name"], member["previous_name"], scene.recorded) == ("app@new", B, [])


def test_member_whose_machine_is_unknown_is_a_warning_before_a_stop(scene, resolved):
    scene.driver.members.add("hidden")
    resolved["b"] = set()
    warnings = " ".join(scene.begin(A)["warnings"])
    assert "the machine of hidden is unknown" in warnings
    assert f"the host names of {B} do not resolve" in warnings
    assert findings(scene.end(A)) == []


def test_address_selects_its_members_even_if_several_hosts_match_them(scene):
    scene.share_machine(A, B)
    machines = {"web": ["10.0.0.1"], "alias": ["10.0.0.1"]}
    assert members(scene.begin("10.0.0.1", machines=machines, is_machine=True)) == [A, B]


def test_maintenance_of_a_removed_member_can_be_ended_by_its_host(scene):
    scene.begin(A)
    scene.driver.members.remove(A)
    assert (members(scene.end("a", force=True, wait_timeout=6)), scene.recorded) == ([A], [])


def test_host_is_matched_by_its_resolved_address(scene, resolved):
    resolved["web.example"] = resolved["b"]
    assert members(scene.begin("web", machines={"web": ["web.example"], "db": ["a"]})) == [B]
