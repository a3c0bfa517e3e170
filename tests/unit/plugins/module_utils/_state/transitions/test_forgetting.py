# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When the facts about a node end."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import Hold
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.known_nodes import KnownNode, KnownNodes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import (
    Eviction,
    MemberProcess,
    NodeList,
    Removal,
    Replica,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import (
    ProjectCopy,
    Run,
    Stage,
)

from ..._planner.plans import discovered, lettered, listing, mesh, name, names, table
from .readings import POLICY, WALL, observe, own_list

WEEK = 7 * 86400
OUT, BACK = mesh((1, 2)), replace(mesh((1, 2, 3)), incarnations={name(3): "first"})
PROCESS, EVICTION = MemberProcess("first", None, None, WALL), Eviction("first", WALL, False)
ADDRESS = MemberProcess("", "192.0.2.1", None)
EVERYTHING = KnownNode("listed", "place", ADDRESS, True, frozenset("a"), "written", True, PROCESS, EVICTION)
FORMER = KnownNode(was_listed=True, dropped_by=frozenset("a"), process=PROCESS, eviction=EVICTION)
READ_ONLY = Run(POLICY, is_read_only=True)


def knowing(record, key=None, **fields):
    return State(known_nodes=KnownNodes({key or name(3): record}), **fields)


@pytest.mark.parametrize(
    ("observation", "expected"),
    [
        pytest.param(BACK, EVERYTHING, id="a member"),
        pytest.param(OUT, FORMER, id="no member"),
        pytest.param(Observation({}), EVERYTHING, id="no answer"),
        pytest.param(mesh((4, 5)), EVERYTHING, id="only unlisted nodes answer"),
    ],
)
def test_only_the_facts_about_its_process_outlast_a_membership(observation, expected):
    assert observe(knowing(EVERYTHING), discovered(1, 2), observation).known_nodes.get(name(3)) == expected


@pytest.mark.parametrize(
    ("seen", "stays"),
    [(table("ab", dead="c", c={"id": "3"}), True), (table("ab"), False), (table("a", established=False), True)],
)
def test_record_under_an_id_ends_when_an_established_table_lacks_that_id(seen, stays):
    state = observe(knowing(KnownNode("old", "place"), "3"), listing("ab"), seen)
    assert ("3" in state.known_nodes.records) == stays


@pytest.mark.parametrize(
    ("left", "fields", "stays"),
    [
        ({}, {}, True),
        ({name(3): 0.0}, {}, False),
        ({}, {"stopped": names(3)}, False),
        ({name(4): 0.0}, {"stopped": names(5)}, True),
        ({}, {"stopped": names(3), "run": READ_ONLY}, True),
    ],
)
def test_process_ends_when_it_has_stopped_or_was_removed(left, fields, stays):
    state = observe(knowing(KnownNode(was_listed=True, process=PROCESS), left=left), discovered(1, 2), OUT, **fields)
    assert state.known_nodes.records == ({name(3): KnownNode(process=PROCESS)} if stays else {})


@pytest.mark.parametrize(("left", "stopped"), [({name(3): 0.0}, frozenset()), ({}, names(3))])
def test_lists_of_a_former_member_end_with_its_process(left, stopped):
    former = knowing(KnownNode(dropped_by=frozenset("a"), process=PROCESS), left=left)
    assert observe(former, discovered(1, 2), OUT, stopped=stopped).known_nodes.records == {}


@pytest.mark.parametrize(("seen", "stays"), [(lettered("ab"), True), (table("ab"), False)], ids=["mesh", "table"])
def test_lists_of_a_former_member_of_a_mesh_stay_while_an_old_list_has_the_node(seen, stays):
    dropped = KnownNode(dropped_by=frozenset(["laptop"]))
    records = KnownNodes({"a": KnownNode(process=PROCESS), "x": dropped, "y": dropped})
    state = State(known_nodes=records, node_lists=[NodeList(frozenset("abx"), "old", WALL, ("old",))])
    known = observe(state, listing("ab"), seen).known_nodes
    assert [key for key in "xy" if known.get(key).dropped_by] == (["x"] if stays else [])


def test_disconnected_guest_does_not_become_once_listed():
    guest = KnownNode(eviction=EVICTION)
    assert observe(knowing(guest), discovered(1, 2), OUT).known_nodes.get(name(3)) == guest


@pytest.mark.parametrize(
    ("incarnation", "seconds", "observation", "stays"),
    [
        ("first", WEEK - 1, OUT, True),
        ("first", WEEK, OUT, False),
        ("first", WEEK + 1, OUT, False),
        ("", 299, OUT, True),
        ("", 300, OUT, False),
        ("first", WEEK, BACK, True),
        ("earlier", WEEK, BACK, False),
        ("first", WEEK, Observation({}), True),
    ],
)
def test_eviction_of_an_unwanted_node_ends_only_when_it_has_stayed_out(incarnation, seconds, observation, stays):
    state = knowing(KnownNode(eviction=EVICTION._replace(incarnation=incarnation)))
    assert bool(observe(state, discovered(1, 2), observation, seconds).known_nodes.evictions) == stays


def held(until):
    return {"holds": [Hold("connect", (name(3),), None, "a link", WALL, until, 1, ())]}


RIVALS = {"a": Replica("schedule", "1", names(1, 2), WALL), "b": Replica("schedule", "2", names(1, 2, 3), WALL)}


@pytest.mark.parametrize(
    ("stored", "observation", "fields", "stays"),
    [
        pytest.param({}, BACK, {}, False, id="wanted"),
        pytest.param({}, BACK, {"run": READ_ONLY}, True, id="read-only"),
        pytest.param({}, BACK, {"stage": Stage.MAINTENANCE}, True, id="maintenance"),
        pytest.param(held(None), BACK, {}, True, id="held"),
        pytest.param(held(WALL + 1), BACK, {}, True, id="held for a time"),
        pytest.param(held(WALL), BACK, {}, False, id="the hold ends"),
        pytest.param(held(WALL - 1), BACK, {}, False, id="the hold is over"),
        pytest.param({"replicas": RIVALS}, BACK, {}, True, id="pods disagree"),
        pytest.param({"replicas": RIVALS}, OUT, {}, False, id="pods disagree, and it is out"),
    ],
)
def test_eviction_ends_when_the_node_should_be_a_member_again(stored, observation, fields, stays):
    state = observe(knowing(KnownNode(eviction=EVICTION), **stored), discovered(1, 2, 3), observation, **fields)
    assert bool(state.known_nodes.evictions) == stays


@pytest.mark.parametrize("is_schedule", [False, True])
def test_old_list_of_a_schedule_does_not_excuse_a_node_that_is_back(is_schedule):
    old = own_list(discovered(1, 2, 3), ProjectCopy("old", is_schedule=is_schedule))
    state = knowing(KnownNode(eviction=EVICTION), removed={name(3): Removal(WALL, "laptop", "")})
    assert bool(observe(state, discovered(1, 2, 3), BACK, own=old).known_nodes.evictions) == is_schedule


def test_record_under_a_members_name_in_the_source_lasts_while_it_is_a_member():
    dropped = KnownNode(dropped_by=frozenset("a"))
    known = KnownNodes({table("abc").member_key("c"): KnownNode(listed_as="host c"), "host c": dropped})
    for members, expected in (("abc", dropped), ("ab", KnownNode())):
        assert observe(State(known_nodes=known), listing("ab"), table(members)).known_nodes.get("host c") == expected
