# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which losses count as harm, and when a step is certainly their cause. _reconcile/test_harm.py has whole runs."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import (
    Baseline,
    Harm,
    Hold,
    StepKey,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    EmbeddedDatabase,
    EmbeddedDatabaseReport,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.harm import (
    doubt_harm_of_repair,
    find_connects_to_undo,
    find_harm,
    find_lost_links,
    find_nodes_back_in_mesh,
    find_stalled_connect,
    have_links_settled,
    is_connect_harmless,
    take_baseline,
)

from tests.harness.simulation.paths import blocked_path

from .plans import PAIRWISE, lettered, table

STOPPING = {"stopping": True}


def connect(node, rejoin=False):
    return Action(CONNECT, node, Reason.ISLAND, "a", rejoin=rejoin)


def prune(node):
    return Action(PRUNE, node, Reason.NOT_DESIRED, "a")


def steps(connects="", prunes=""):
    return (*(StepKey(CONNECT, node) for node in connects), *(StepKey(PRUNE, node) for node in prunes))


def before(meshes="abc", connects="x", prunes="", **fields):
    """Return the baseline of steady meshes whose nodes report no incarnation."""
    running = dict.fromkeys(meshes.replace(" ", "") + connects + prunes, "")
    groups = tuple(map(tuple, meshes.split()))
    return Baseline(0.0, steps(connects, prunes), groups, running, {}, False, True)._replace(**fields)


def held(nodes, mesh):
    return Hold(CONNECT, tuple(nodes), None, "links were lost", 0.0, mesh=tuple(mesh))


@pytest.mark.parametrize(
    ("rules", "views", "is_harmless"),
    [
        ({}, {}, True),
        ({"comes_back": True}, {}, False),
        ({"by_link": frozenset()}, {}, False),
        ({}, {"a": {"synced": frozenset("b")}}, False),
    ],
)
def test_connect_is_harmless_only_if_it_adds_a_link_that_no_node_synchronises(rules, views, is_harmless):
    assert is_connect_harmless(replace(PAIRWISE, **rules), lettered("ab", **views)) is is_harmless


@pytest.mark.parametrize(
    ("links", "action", "earlier", "suspects", "meshes", "was_steady"),
    [
        pytest.param("abc x", connect("x"), "", steps("x"), "abc", True, id="the largest mesh is no suspect"),
        pytest.param("a x", connect("x"), "", steps("xa"), "", True, id="without a mesh, both ends are"),
        pytest.param("abc de fg", connect("d"), "", steps("de"), "abc de fg", True, id="a node brings its mesh"),
        pytest.param("abc de", prune("d"), "", steps(prunes="d"), "abc de", True, id="a pruned node does not"),
        pytest.param("abc", connect("c", rejoin=True), "", steps("c"), "ab", True, id="a rejoin gives up links"),
        pytest.param("abc abd", connect("d"), "", steps("d"), "abc", False, id="a link was missing"),
        pytest.param("abc ax y", connect("y"), "x", steps("xy"), "abc", True, id="an earlier connect goes on"),
    ],
)
def test_baseline_has_the_full_meshes_and_the_steps_that_can_harm_them(
    links, action, earlier, suspects, meshes, was_steady
):
    seen = lettered(links)
    baseline = take_baseline(seen, seen.members, [action], steps(earlier), 0.0)
    assert (baseline.steps, " ".join(map("".join, baseline.meshes))) == (suspects, meshes)
    assert (baseline.was_steady, baseline.has_quorum) == (was_steady, False)


@pytest.mark.parametrize(
    ("running", "dead", "has_quorum"), [("ab", "c", True), ("ab", "cd", False), ("abc", "d", True)]
)
def test_baseline_of_a_table_has_its_running_voters_and_no_mesh(running, dead, has_quorum):
    seen = replace(table(running, dead=dead), views=lettered(running).views)
    baseline = take_baseline(seen, seen.members, [connect("x")], (), 0.0)
    assert (baseline.steps, baseline.meshes, "".join(baseline.voters)) == (steps("x"), (), running)
    assert baseline.has_quorum is has_quorum


@pytest.mark.parametrize(
    ("now", "lost"),
    [
        (lettered("abc"), []),
        (lettered("ab ac"), ["bc"]),
        (lettered("a>b c"), ["ac", "bc"]),
        (lettered("b>a c"), ["ac", "bc"]),
        (lettered("ab c", c=STOPPING), []),
        (lettered("ab c", c={"rejoined": True}), []),
        (replace(lettered("ab c"), incarnations={"c": "new"}), []),
    ],
)
def test_link_is_lost_if_neither_end_has_it_and_neither_has_left(now, lost):
    assert list(map("".join, find_lost_links(before(), now))) == lost


@pytest.mark.parametrize(
    ("baseline", "now", "doubt"),
    [
        (before(), lettered("ab ac x"), ""),
        (before(), lettered("a b c x"), ""),
        (before(), lettered("ab cx"), ""),
        (before(), lettered("ab c x"), "c may have restarted"),
        (before(running={"a": "", "b": "", "c": "1"}), replace(lettered("ab c"), incarnations={"c": "1"}), ""),
        (before(is_complete=True), lettered("ab ac x"), "the cluster still worked"),
        (before(was_steady=False), lettered("ab ac x"), "the mesh already lacked links"),
        (before(), lettered("ab ac"), "x stopped"),
        (before(), replace(lettered("ab ac"), unreachable={"x": Unreachable("refused")}), "x stopped"),
        (before(), replace(lettered("ab ac"), unreachable={"x": Unreachable("no leader", lacks_quorum=True)}), ""),
        (before(connects="", prunes="x"), lettered("ab ac"), ""),
    ],
)
def test_step_is_blamed_for_lost_links_unless_something_else_explains_them(baseline, now, doubt):
    harm = find_harm(baseline, now, ())
    assert (harm.doubt.startswith(doubt), bool(harm.doubt), harm.mesh) == (True, bool(doubt), tuple("abc"))


def test_lost_links_are_counted_against_the_links_of_all_meshes():
    harm = find_harm(before("abcd ef"), lettered("abc abd ef x"), ())
    assert harm.loss == "1 of 7 links were lost, among c, d"


@pytest.mark.parametrize(
    ("baseline", "links", "broken"),
    [
        pytest.param(before(), "abc x", (), id="no loss"),
        pytest.param(before(was_steady=False), "abc x", (), id="no loss in an unsteady mesh"),
        pytest.param(before(has_quorum=True, voters={"a": "a"}), "abc x", (), id="the table cannot be read"),
        pytest.param(before(), "ab ac x", [blocked_path("b", "c")], id="the network is broken"),
        pytest.param(before(connects=""), "ab ac", (), id="no step"),
    ],
)
def test_harm_needs_a_step_and_a_loss_that_a_step_can_cause(baseline, links, broken):
    assert find_harm(baseline, lettered(links), broken) is None


@pytest.mark.parametrize(
    ("was", "action", "now", "expected"),
    [
        (table("abc"), connect("x"), table("abcx"), None),
        (table("abc"), connect("x"), table("abx", replicas="c"), "1 of 3 running voters lost their vote: c"),
        (table("abc"), connect("x"), table("abx", replicas="c", fails_over=True), None),
        (table("abc"), connect("x"), table("abx", foreign_nodes={"c": "alone"}), "1 of 3 running voters lost"),
        (table("abc"), connect("x"), table("abx"), "c stopped"),
        (table("abc"), prune("c"), table("ab"), None),
        (table("abc"), connect("x"), table("ab", silent="c"), None),
        (table("abc"), connect("x"), table("ab", silent="cx"), "the quorum was lost: 2 of 4"),
        (table("abc"), prune("c"), table("a", silent="b"), "the quorum was lost: 1 of 2"),
        (table("abc"), prune("c"), table("a", silent="bc"), "the step did not change the running voters"),
        (table("ab", dead="c"), connect("x"), table("a", silent="bc"), "the step did not change the running voters"),
        (table("a", dead="bc"), connect("x"), table("a", dead="bcx"), None),
    ],
)
def test_step_is_blamed_for_a_lost_vote_or_quorum_if_it_changed_the_voters(was, action, now, expected):
    harm = find_harm(take_baseline(was, set(), [action], (), 0.0), now, ())
    assert (harm.doubt or harm.loss).startswith(expected) if expected else harm is None


def test_member_whose_id_moved_to_the_added_node_has_lost_its_vote():
    baseline = take_baseline(table("abc"), set(), [connect("x")], (), 0.0)._replace(voters={"a": "a", "x": "c"})
    assert find_harm(baseline, table("abx"), ()).loss.endswith("lost their vote: c")


@pytest.mark.parametrize(
    ("baseline", "now", "stalled"),
    [
        (before(), lettered("abc ax"), "x"),
        (before(connects="yx"), lettered("abcy ax"), "x"),
        (before(), lettered("abcx"), ""),
        (before(), lettered("abc x"), ""),
        (before(), lettered("abc"), ""),
        (before(), lettered("abc ax", b=STOPPING), ""),
        (before(is_complete=True), lettered("abc ax"), ""),
        (before(was_steady=False), lettered("abc ax"), ""),
        (before(meshes=""), lettered("abc ax"), ""),
        (before(connects="", prunes="x"), lettered("abc ax"), ""),
    ],
)
def test_connect_has_stalled_if_the_node_is_linked_to_a_part_of_a_steady_mesh(baseline, now, stalled):
    loss = "x stayed without a link to b, c, which blocks cluster-wide locks"
    assert find_stalled_connect(baseline, now) == (Harm(steps(stalled), loss, mesh=tuple("abc")) if stalled else None)


@pytest.mark.parametrize(
    ("baseline", "links", "has_settled"),
    [
        (before(), "abcx", True),
        (before(meshes="", connects="ax"), "ax", True),
        (before(), "abc abx", False),
        (before(), "abx acx", False),
        (before(), "abc", False),
        (before(connects="", prunes="x"), "abc x", True),
    ],
)
def test_links_have_settled_when_every_connected_node_is_in_the_full_mesh(baseline, links, has_settled):
    assert have_links_settled(baseline, lettered(links)) is has_settled


def test_links_have_not_settled_while_one_member_lacks_a_connected_node_that_does_not_respond():
    views = {node: view for node, view in lettered("abc abx").views.items() if node != "x"}
    assert not have_links_settled(before(), Observation(views))


@pytest.mark.parametrize(
    ("links", "back"),
    [("abxy", "xy"), ("abx aby", "xy"), ("abx ay", "x"), ("ax y", "x"), ("ab a>x b>x", ""), ("ab", ""), ("xy", "")],
)
def test_held_node_is_back_if_it_is_linked_to_all_responding_nodes_of_the_mesh(links, back):
    assert find_nodes_back_in_mesh(held("xy", "ab"), lettered(links)) == set(back)


def test_held_node_that_does_not_respond_is_not_back_while_one_member_lacks_it():
    views = {node: view for node, view in lettered("ab ax").views.items() if node != "x"}
    assert not find_nodes_back_in_mesh(held("x", "ab"), Observation(views))


@pytest.mark.parametrize(
    ("connected", "doubt", "expected"),
    [
        ("a", "", "the held connect of x"),
        ("ab", "", "the held connect of x"),
        ("ay", "", ""),
        ("a", "b stopped", "b stopped"),
    ],
)
def test_repair_of_the_mesh_that_a_held_node_broke_is_not_blamed(connected, doubt, expected):
    harm = doubt_harm_of_repair(Harm(steps(connected), "links were lost", doubt), [held("x", "ab")])
    assert harm.doubt.removesuffix(" may still be the cause") == expected


DATABASE = {"table": EmbeddedDatabaseReport(EmbeddedDatabase("a database", True, "", "", ""))}


@pytest.mark.parametrize(
    ("now", "undone"),
    [
        (lettered("ab ax y"), "x"),
        (lettered("ab ax"), "x"),
        (lettered("abx y"), ""),
        (lettered("a b x y"), ""),
        (lettered("ab ax y", a=DATABASE), ""),
    ],
)
def test_held_connect_is_undone_while_it_leaves_links_missing_unless_a_database_runs(now, undone):
    assert find_connects_to_undo([held("xy", "ab")], now) == ([held(undone, "ab")] if undone else [])
