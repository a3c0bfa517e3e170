# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which islands stay apart because of a hold or a broken path."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.probe import Attempt, describe_attempt
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import BrokenPath, Hold, HoldStatus
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.separation import (
    find_nodes_to_keep_out,
    find_pairs_to_be_linked,
)

from tests.harness.simulation.paths import blocked_path

from .plans import lettered


def connects(nodes, rejoin=False):
    return [Action(CONNECT, node, Reason.ISLAND, "a", rejoin=rejoin) for node in nodes]


def hold(nodes, mesh, is_due=False):
    return HoldStatus(Hold(CONNECT, tuple(nodes), None, "links were lost", 0.0, mesh=tuple(mesh)), is_due)


def kept_out(links, nodes, broken="", holds=(), is_mesh=True):
    paths = [blocked_path(*pair) for pair in broken.split()]
    found = find_nodes_to_keep_out(connects(nodes), lettered(links), paths, holds, is_mesh)
    return {node: action.reason for node, action in found.items()}


@pytest.mark.parametrize(
    ("seen", "actions", "pairs"),
    [
        (lettered("ab xy z"), connects("x"), "xa xb ya yb"),
        (lettered("ab xy", b={"hidden": True}), connects("x"), "ax ay"),
        (lettered("ab x", x={"hidden": True}), connects("x"), ""),
        (lettered("ab bc cd", c={"hidden": True}), connects("x"), "xa xb"),
        (lettered("abx"), connects("x", rejoin=True), "xa xb"),
        (lettered("abx"), connects("x"), ""),
        (replace(lettered("ab"), unreachable={"x": Unreachable("timeout")}), connects("x"), "xa xb"),
        (replace(lettered("ab"), unreachable={"x": Unreachable("refused", is_down=True)}), connects("x"), ""),
        (
            replace(
                lettered("ab"),
                views={name: view for name, view in lettered("abc x").views.items() if name != "c"},
                unreachable={"c": Unreachable("cookie rejected", is_down=True)},
            ),
            connects("x"),
            "xa xb xc",
        ),
    ],
)
def test_connect_links_whole_islands_except_for_hidden_and_down_nodes(seen, actions, pairs):
    assert list(map("".join, find_pairs_to_be_linked(actions, seen))) == pairs.split()


@pytest.mark.parametrize(
    ("links", "nodes", "broken", "is_mesh", "out"),
    [
        pytest.param("abc xy z", "xz", "by", True, "xy", id="the smaller island"),
        pytest.param("a xy", "x", "ay", True, "a", id="even the observer's"),
        pytest.param("a xy", "x", "ay", False, "xy", id="unless nodes join the observer"),
        pytest.param("a x y", "xy", "ax ay", True, "a", id="the node with most broken paths"),
        pytest.param("a x y", "xy", "xa ya", True, "a", id="in either direction"),
        pytest.param("abc x z", "x", "xz", True, "", id="a path to a node that is not connected"),
    ],
)
def test_one_side_of_a_broken_path_stays_out(links, nodes, broken, is_mesh, out):
    assert kept_out(links, nodes, broken, is_mesh=is_mesh) == dict.fromkeys(out, "no_path")


@pytest.mark.parametrize(
    ("links", "holds", "out"),
    [
        pytest.param("ab x y z", [hold("x", "ab")], "x", id="the held node"),
        pytest.param("a xyz", [hold("x", "a")], "xyz", id="with its island, however large"),
        pytest.param("ab x y z", [hold("x", "ab", is_due=True)], "", id="not when the hold is over"),
        pytest.param("ab x y z", [hold("yz", "ab", is_due=True)], "z", id="one at a time"),
        pytest.param("ab x y z", [hold("x", "cd")], "", id="only from the mesh that it harmed"),
        pytest.param("ab x y z", [hold("x", "ab", is_due=True), hold("z", "cd")], "", id="even during a trial"),
        pytest.param("ab x y z", [hold("x", "ab", is_due=True), hold("z", "ab", is_due=True)], "z", id="two holds"),
    ],
)
def test_held_island_stays_out(links, holds, out):
    assert kept_out(links, "xyz", holds=holds) == dict.fromkeys(out, "held")


def test_hold_that_is_not_about_links_does_not_decide_which_island_is_the_cluster():
    assert kept_out("ab x", "x", "ax", [hold("a", "")]) == {"x": "no_path"}


def refusal_for(paths):
    return find_nodes_to_keep_out(connects("x"), lettered("ab ac bc xy"), paths, (), True)["x"].finding


@pytest.mark.parametrize(
    ("one_way", "both_ways", "expected"),
    [
        pytest.param("", "xa xb ya yb", ("ab", "xy", ""), id="a split"),
        pytest.param("xa xb ya yb", "", ("xy", "ab", ""), id="only towards the cluster"),
        pytest.param("ax", "", ("a", "x", ""), id="one path"),
        pytest.param("", "xa xb ya", ("a", "xy", "b to x"), id="one pair works"),
        pytest.param("ax by", "", ("a", "x", "b to y"), id="two separate pairs"),
        pytest.param("ax bx ya", "", ("ab", "x", "y to a"), id="opposite directions"),
    ],
)
def test_refusal_groups_only_the_paths_that_are_broken(one_way, both_ways, expected):
    paths = [blocked_path(*pair, both_ways=pair in both_ways) for pair in f"{one_way} {both_ways}".split()]
    finding = refusal_for(paths)
    assert (finding.code, finding.facts["ports"]) == (Reason.NO_PATH, ("4369",))
    assert tuple("".join(finding.facts[key]) for key in ("sources", "targets", "others")) == expected


def test_refusal_has_all_ports_of_its_group_and_merges_no_other_kind_of_failure():
    cookie = describe_attempt("b", "x", Attempt(Code.LOGIN_FAILED, "links.own_cookie"))
    paths = [BrokenPath("b", "x", (cookie,)), blocked_path("a", "x", 9100), blocked_path("a", "y", 9101)]
    finding = refusal_for(paths)
    assert (finding.template, finding.facts["ports"]) == ("links.blocked", ("9100", "9101"))
    assert (finding.facts["sources"], finding.facts["others"]) == (("a",), "b to x")
