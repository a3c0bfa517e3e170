# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans for a mesh with a node that came back after a prune, a silent member, or links that still synchronise."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.harm import find_stalled_connect, take_baseline
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.separation import find_pairs_to_be_linked

from tests.harness.planner import plan

from .._rules.builders import additions, reason
from .plans import AT_ONCE, EXCLUSIVE, PAIRWISE, TRANSITIVE, lettered, listing

POLICY = replace(AT_ONCE, scope=("*",))


def with_silent_member(links, **changes):
    return replace(lettered(links, **changes), silent_members=frozenset("x"))


@pytest.mark.parametrize(
    ("can_fence", "fence", "state", "advice"),
    [
        (True, False, {"clock": str}, ["policy.fence"]),
        (True, True, {}, ["option memory"]),
        (False, False, {"clock": str, "no_timers": "the state ends with the job"}, ["option memory"]),
    ],
)
def test_node_that_came_back_stays_and_gets_only_the_advice_that_applies(can_fence, fence, state, advice):
    rules, absence = replace(EXCLUSIVE, can_fence=can_fence), AbsenceEvidence(returned=frozenset("c"), **state)
    (refusal,) = plan(listing("ab"), lettered("abc"), replace(POLICY, fence=fence), rules, absence=absence).refusals
    assert (refusal.node, refusal.reason) == ("c", "reconnects")
    assert [text for text in ("policy.fence", "option memory") if text in refusal.detail] == advice


def test_mesh_that_waits_for_a_silent_member_has_not_converged():
    assert not plan(listing("ab"), with_silent_member("ab"), POLICY, EXCLUSIVE).converged


def test_responding_node_is_not_removed_while_a_member_is_silent():
    refusals = [EXCLUSIVE.why_member_may_not_be_removed(name, with_silent_member("abc")) for name in "cx"]
    assert list(map(reason, refusals)) == ["no_answer", None]


def test_new_node_is_linked_directly_to_unlisted_members_unless_they_are_stopping():
    observation = with_silent_member("ab ac ad n", d={"stopping": True})
    assert additions(EXCLUSIVE, observation, "an", "abcdn") == "connect n via b, connect n via c, connect n via a"


def test_unreachable_node_is_not_connected_if_no_listed_node_responds():
    assert additions(EXCLUSIVE, with_silent_member("ab"), "n", "abn") == ""


def test_no_automatic_link_is_predicted_while_a_member_is_silent():
    observation = with_silent_member("ab n", b={"stopping": True})
    planned = plan(listing("an"), observation, POLICY, EXCLUSIVE)
    assert EXCLUSIVE.predict_observation(planned, observation).views["n"].peers == {"a"}


@pytest.mark.parametrize(
    ("links", "changes", "expected"),
    [
        ("abc", {}, False),
        ("abc", {"a": {"synced": frozenset("c")}}, True),
        ("ab ac", {"a": {"synced": frozenset("c")}}, False),
        ("ab ac", {"a": {"synced": frozenset()}, "c": {"stopping": True}}, True),
        ("ab", {"a": {"synced": frozenset()}}, True),
    ],
)
def test_mesh_lacks_only_synchronisation_if_the_staying_nodes_have_all_their_links(links, changes, expected):
    assert EXCLUSIVE.lacks_only_synchronisation(set("abc"), lettered(links, **changes)) == expected
    assert not TRANSITIVE.lacks_only_synchronisation(set("abc"), lettered(links, **changes))


def test_node_is_linked_directly_while_the_mesh_synchronises():
    observation = replace(lettered("ab n"), is_synchronising=True)
    assert additions(EXCLUSIVE, observation, "abn") == "connect n via a, connect n via b"


def test_join_has_not_stalled_while_a_member_is_silent():
    baseline = take_baseline(lettered("ab n"), set("abn"), [Action(CONNECT, "n", Reason.MISSING, "a")], (), 0.0)
    assert find_stalled_connect(baseline, lettered("ab an"))
    assert not find_stalled_connect(baseline, with_silent_member("ab an"))


@pytest.mark.parametrize(("links", "pairs"), [("abx nx", {"na", "nb", "nx"}), ("ab nx", {"na", "nb", "xa", "xb"})])
def test_silent_member_links_no_islands_and_counts_for_the_largest_that_lists_it(links, pairs):
    views = {name: view for name, view in lettered(links).views.items() if name != "x"}
    observation = Observation(views, silent_members=frozenset("x"))
    assert set(map("".join, find_pairs_to_be_linked([Action(CONNECT, "n", Reason.MISSING, "a")], observation))) == pairs


@pytest.mark.parametrize(("has_horde", "is_pruned"), [("a", False), ("c", True)])
def test_unreachable_node_is_assumed_to_run_the_library_of_its_peers(has_horde, is_pruned):
    observation = lettered("ab ac abx", **{has_horde: {"fragile": "Horde"}})
    observation = replace(observation, views={name: one for name, one in observation.views.items() if name != "x"})
    assert bool(plan(listing("abc"), observation, POLICY, PAIRWISE).prunes) == is_pruned


@pytest.mark.parametrize(("silent", "refused"), [("", ["b"]), ("x", [])])
def test_pairwise_mesh_waits_for_synchronisation_only_while_no_member_is_silent(silent, refused):
    observation = replace(lettered("ab", a={"synced": frozenset()}), silent_members=frozenset(silent))
    assert [one.node for one in plan(listing("ab"), observation, POLICY, PAIRWISE).refusals] == refused


def test_fence_is_not_advised_for_a_node_with_horde():
    rules, absence = replace(EXCLUSIVE, can_fence=True), AbsenceEvidence(returned=frozenset("c"), clock=float)
    (refusal,) = plan(listing("ab"), lettered("abc", c={"fragile": "Horde"}), POLICY, rules, absence=absence).refusals
    assert "policy.fence" not in refusal.detail


def test_mesh_that_is_still_synchronising_has_not_converged():
    assert not plan(listing("ab"), replace(lettered("ab"), is_synchronising=True), POLICY, EXCLUSIVE).converged


@pytest.mark.parametrize(
    ("changes", "never_listed", "refusals"),
    [
        ({}, "c", ["never_listed"]),
        ({}, "", []),
        ({"remove": ("c",)}, "c", []),
        ({"prune_unauthoritative": True}, "c", []),
    ],
)
def test_member_that_no_list_had_stays_unless_a_person_has_decided(changes, never_listed, refusals):
    absence = AbsenceEvidence(never_listed=frozenset(never_listed))
    planned = plan(listing("ab"), lettered("abc"), replace(POLICY, **changes), PAIRWISE, absence=absence)
    assert ([one.reason for one in planned.refusals], bool(planned.prunes)) == (refusals, not refusals)
