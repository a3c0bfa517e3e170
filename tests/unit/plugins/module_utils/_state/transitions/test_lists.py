# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lists of a schedule's pods, and the copies of the project that have listed each node."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.known_nodes import KnownNode, KnownNodes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import (
    ListOwner,
    MemberProcess,
    NodeList,
    Replica,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.list_owners import find_foreign_nodes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.pods import find_rivals
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import ProjectCopy, Run

from ..._planner.plans import lettered, listing
from .readings import POLICY, WALL, discover, observe, own_list

POD, AB, FAILED = ProjectCopy("schedule", pod="own"), listing("ab"), Discovery.failed(["SERVFAIL"])


def replica(entries="ab", revision="1", until=1.0, owner="schedule"):
    return Replica(owner, revision, frozenset(entries), WALL + until)


def as_pod(discovery, **fields):
    return own_list(discovery, POD, pod_revision="1", **fields)


@pytest.mark.parametrize(("gaps", "lifetime"), [(None, 420), ([10.0, 30.0], 390)])
def test_pod_stays_until_its_next_write_is_overdue(gaps, lifetime):
    stored = {"late": replica(until=-1), "due": replica(until=0), "alive": replica()}
    state = discover(State(replicas=stored, schedule_gaps=gaps), AB, run=Run(POLICY, write_delay=300), own=as_pod(AB))
    assert state.replicas == {"alive": replica(), "own": replica(until=lifetime)}


def test_pod_keeps_its_last_list_while_the_source_fails():
    assert discover(State(), FAILED, own=as_pod(FAILED)).replicas == {}
    state = discover(State(replicas={"own": replica("abc", until=-1)}), FAILED, own=as_pod(FAILED))
    assert state.replicas == {"own": replica("abc", until=120)}


def test_only_a_pod_that_may_change_the_cluster_is_stored():
    assert discover(State(), AB).replicas == discover(State(), AB, own=as_pod(AB, is_stored=False)).replicas == {}


@pytest.mark.parametrize(
    ("other", "is_rival"),
    [
        pytest.param(replica("abc", "2"), True, id="another revision and list"),
        pytest.param(replica("abc", "1"), False, id="the source has changed meanwhile"),
        pytest.param(replica("ab", "2"), False, id="the same list"),
        pytest.param(replica("abc", "2", owner="another schedule"), False, id="another schedule"),
    ],
)
def test_disputed_list_claims_its_nodes_but_is_not_stored_and_times_no_absence(other, is_rival):
    state = discover(State(replicas={"other": other}), AB, own=as_pod(AB))
    assert (bool(find_rivals(state)), not state.node_lists, state.polls.last is None) == (is_rival,) * 3
    assert state.nodes.keys() == {"a", "b"}


def owner(entries, installation="", source_id="other", label="other"):
    return ListOwner(label, source_id, installation, frozenset(entries), frozenset(entries))


def with_owners(processes="abcxy", **owners):
    records = dict.fromkeys(processes, KnownNode(process=MemberProcess("7", None, None)))
    return State(list_owners=owners, known_nodes=KnownNodes(records))


def run_copy(state, nodes, installation="", **fields):
    own = own_list(listing(nodes), ProjectCopy("own", "new label", owner="own", installation=installation))
    seen = replace(lettered(nodes), incarnations=dict.fromkeys(nodes, "7")) if nodes else Observation({})
    return observe(state, listing(nodes), seen, own=own, **fields).list_owners


@pytest.mark.parametrize(
    ("before", "now", "listed", "is_edit"),
    [("1", "1", "xy", True), ("1", "1", "ab", False), ("1", "2", "xy", False), ("", "", "xy", False)],
    ids=["an edit", "no edit", "a colleague's installation", "by hand"],
)
def test_edit_of_the_schedules_project_updates_the_lists_of_earlier_runs_by_hand(before, now, listed, is_edit):
    others = {"laptop": owner("abc"), "staging": owner("c"), "second": owner("ab", "3")}
    owners = run_copy(with_owners(own=owner("ab", before), **others), listed, now)
    expected = {**others, "laptop": others["laptop"]._replace(entries=frozenset("xy" if is_edit else "abc"))}
    assert {key: owners[key] for key in others} == expected


def test_owner_keeps_its_first_label_until_its_nodes_have_stopped():
    assert run_copy(State(), "ab")["own"].label == "new label"
    owners = run_copy(with_owners("ab", own=owner("abc", label="first"), gone=owner("xy")), "ab")
    assert {key: (one.label, one.names) for key, one in owners.items()} == {"own": ("first", {"a", "b"})}


def test_only_the_last_copies_of_one_cluster_are_kept():
    state = with_owners(staging=owner("xy"), **{f"job {number}": owner("ab") for number in range(17)})
    assert state.list_owners.keys() - run_copy(state, "ab").keys() == {"job 0"}


def test_owners_stay_unchanged_in_a_read_only_run_and_once_all_nodes_have_stopped():
    assert run_copy(State(), "ab", run=Run(POLICY, is_read_only=True)) == {}
    assert run_copy(with_owners("", own=owner("ab")), "") == {"own": owner("ab")}


@pytest.mark.parametrize(
    ("owners", "foreign", "shared"),
    [
        pytest.param({"staging": owner("xy")}, "xy", "", id="another cluster"),
        pytest.param({"laptop": owner("bx")}, "", "", id="a common node"),
        pytest.param({"own": owner("xy")}, "", "", id="this copy's old side"),
        pytest.param({"laptop": owner("xy", source_id="query server")}, "", "", id="the same source"),
        pytest.param({"pod": owner("xy", source_id="query proxy")}, "xy", "", id="another server"),
        pytest.param({"own": owner("x"), "pod": owner("xy", source_id="query proxy")}, "", "", id="the same answers"),
        pytest.param({"own": owner("x"), "staging": owner("xy")}, "xy", "x", id="both have listed a node"),
    ],
)
def test_nodes_are_foreign_if_only_an_unrelated_list_has_them(owners, foreign, shared):
    own = own_list(AB, ProjectCopy("query", owner="own"), source_id="query server")
    found = find_foreign_nodes(with_owners(**owners), own, AB)
    assert (found.owners.keys(), found.shared) == (set(foreign), set(shared))


@pytest.mark.parametrize(("copy", "foreign"), [("laptop", set()), ("staging", {"x", "y"})])
def test_state_without_owners_shows_them_by_its_lists(copy, foreign):
    state = State(node_lists=[NodeList(frozenset("xy"), "a copy", WALL, (copy,))])
    assert find_foreign_nodes(state, own_list(AB), AB).owners.keys() == foreign


def test_stored_list_without_a_copy_shows_no_owner():
    assert not find_foreign_nodes(State(node_lists=[NodeList(frozenset("xy"))]), own_list(AB), AB).owners
