# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The facts that the rules add to the record of a node."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node, SourceListing
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.absence import MissingMember, PollHistory
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.known_nodes import KnownNode, KnownNodes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Eviction, MemberProcess
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import (
    State,
    decode_state,
    encode_state,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.nodes import find_once_listed
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import (
    ProjectCopy,
    Run,
    Stage,
)

from ..._planner.plans import discovered, lettered, listing, mesh, name, names, table
from .readings import POLICY, TABLE_RULES, WALL, clock, discover, observe, own_list

WRITTEN = discovered(1, 2)


def running(*islands):
    seen = mesh(*islands)
    return replace(seen, incarnations=dict.fromkeys(seen.members, "7"))


def test_node_counts_as_once_listed_from_its_omission_until_it_is_listed_again():
    state = discover(State(), discovered(1, 2, 3))
    for at, listed, expected in ((1, (1, 2), names(3)), (2, (1, 2), names(3)), (3, (1, 2, 3), set())):
        state = discover(state, discovered(*listed), at)
        assert find_once_listed(state, mesh((1, 2, 3))) == expected


def test_node_that_has_left_is_not_once_listed_although_it_is_still_claimed():
    state = discover(discover(State(), discovered(1, 2, 3)), discovered(1, 2), 1)
    state = discover(observe(state, discovered(1, 2), mesh((1, 2))), discovered(1, 2), 2)
    assert name(3) in state.nodes
    assert not find_once_listed(state, mesh((1, 2, 3)))


def test_member_of_the_list_before_an_edit_counts_as_once_listed():
    state = observe(State(), discovered(1, 2), mesh((1, 2, 3, 4)), listed_before_edit=names(3))
    assert find_once_listed(state, mesh((1, 2, 3, 4))) == names(3)


@pytest.mark.parametrize("field", ["process", "eviction"])
@pytest.mark.parametrize("was_listed", [False, True])
@pytest.mark.parametrize(
    ("stored", "now", "is_known"), [("7", "7", True), ("7", "8", False), ("", "8", True), ("7", None, True)]
)
def test_listed_name_is_no_guest_but_a_removed_guest_is_one_again_after_a_restart(
    field, was_listed, stored, now, is_known
):
    fact = MemberProcess(stored, None, None) if field == "process" else Eviction(stored, 0.0, False)
    state = State(known_nodes=KnownNodes({name(4): KnownNode(was_listed=was_listed, **{field: fact})}))
    observation = replace(mesh((1, 2, 3, 4)), incarnations={name(4): now} if now else {})
    assert (name(4) in find_once_listed(state, observation)) is (is_known or was_listed or field == "process")


@pytest.mark.parametrize(
    ("listed", "third", "expected"),
    [
        pytest.param("ab", {"name": "own"}, "c", id="unlisted"),
        pytest.param("abc", {"name": "own"}, None, id="another server has the name"),
        pytest.param("abc", {"name": "own", "may_be": "c"}, "c", id="it may be the listed node"),
        pytest.param("abd", {"name": "d"}, "d", id="listed under a new name"),
    ],
)
def test_member_keeps_its_name_in_the_source_until_another_server_has_it(listed, third, expected):
    state = observe(State(), listing("abc"), table("abcx"))
    assert state.known_nodes.source_names == {one: one for one in "abc"}
    assert observe(state, listing(listed), table("ab", dead="c", c=third)).known_nodes.source_names.get("c") == expected


def test_empty_node_does_not_end_the_names_of_the_old_members():
    state = observe(observe(State(), listing("abc"), table("abc")), listing("ax"), table("x", established=False))
    assert state.known_nodes.source_names == {one: one for one in "abcx"}
    assert not find_once_listed(state, table("abc"))


def test_driver_that_needs_addresses_may_have_read_no_table():
    assert observe(State(), listing("ab"), Observation({}), needs_addresses=True) == State()


@pytest.mark.parametrize("established", [True, False])
@pytest.mark.parametrize(("member_id", "is_timed"), [("c", True), ("new", False)])
def test_member_that_was_added_again_loses_its_timer_once(member_id, is_timed, established):
    seen = table("abc", c={"id": member_id}, established=established)
    polls = PollHistory(missing={"c": MissingMember(0.0, 0.0)})
    state = observe(replace(observe(State(), listing("abc"), table("abc")), polls=polls), listing("ab"), seen)
    assert ("c" in state.polls.missing) == is_timed
    assert "c" in observe(replace(state, polls=polls), listing("ab"), seen).polls.missing


@pytest.mark.parametrize("needs_addresses", [True, False])
def test_address_is_stored_for_a_running_member_whose_name_does_not_show_it(needs_addresses):
    seen = table("abc", dead="d", a={"name": "mq@a"}, b={"name": "mq@b"}, c={"name": "mq@c"}, d={"name": "mq@d"})
    nodes = [Node("mq@a", "192.0.2.1", port=4370), Node("mq@b", "b"), Node("mq@c"), Node("mq@d", "192.0.2.4")]
    state = observe(State(), Discovery.complete(nodes), seen, needs_addresses=needs_addresses)
    stored = {key: one.address for key, one in state.known_nodes.records.items() if one.address}
    assert stored == ({"mq@a": MemberProcess("", "192.0.2.1", 4370)} if needs_addresses else {})


@pytest.mark.parametrize(
    ("discovery", "seen", "fields", "stored"),
    [
        pytest.param(discovered(1, 2), running((1, 2, 3)), {}, names(1, 2), id="listed members"),
        pytest.param(discovered(1, 2, 3), running((1, 2), (3,)), {}, names(1, 2), id="the larger island"),
        pytest.param(discovered(1, 2, 3, 4, 5), running((1, 2, 3), (4, 5)), {}, names(1, 2, 3), id="three of five"),
        pytest.param(discovered(1, 2), running((1, 3, 4), (2,)), {}, set(), id="no island has most listed nodes"),
        pytest.param(discovered(1, 2), replace(mesh((1, 2)), incarnations={name(1): "7"}), {}, names(1), id="no ID"),
        pytest.param(discovered(1, 2).derive(problems=["half"]), running((1, 2)), {}, set(), id="a partial list"),
        pytest.param(discovered(1, 2), running((1, 2)), {"run": Run(POLICY, is_read_only=True)}, set(), id="read-only"),
        pytest.param(discovered(1, 2), running((1, 2)), {"rules": TABLE_RULES}, set(), id="no mesh"),
        pytest.param(discovered(1, 2), mesh((1, 2)), {}, set(), id="a driver without processes"),
    ],
)
def test_process_is_stored_for_each_listed_node_that_is_clearly_a_member(discovery, seen, fields, stored):
    state = observe(State(), discovery, seen, **fields)
    assert state.known_nodes.processes.keys() == stored
    assert state.list_owners or not stored


def test_member_with_a_record_can_become_unknown_to_the_schedule():
    state = State(known_nodes=KnownNodes({name(3): KnownNode(ran_on="a pod")}))
    schedule = own_list(discovered(1, 2), ProjectCopy("schedule", is_schedule=True))
    assert (
        observe(state, discovered(1, 2), mesh((1, 2, 3)), own=schedule).known_nodes.get(name(3)).is_unknown_to_schedule
    )


def test_handover_counts_from_the_first_omission_at_which_the_new_side_answers():
    state = observe(State(), discovered(1, 2), running((1, 2)))
    for at, listed, seen, since in (
        (1, (3, 4), Observation({}), None),
        (2, (3, 4), running((3, 4)), WALL + 2),
        (3, (3, 4), running((3, 4)), WALL + 2),
        (4, (1, 3, 4), running((3, 4)), None),
        (5, (), Observation({}), WALL + 5),
    ):
        state = observe(state, discovered(*listed), seen, at)
        assert state.known_nodes.processes[name(1)].unlisted_at == since


def test_list_of_another_cluster_starts_no_handover():
    state = observe(State(), discovered(1, 2), running((1, 2)))
    staging = own_list(discovered(3, 4), ProjectCopy("staging", owner="staging"))
    state = observe(state, discovered(3, 4), running((3, 4)), own=staging)
    assert [one.unlisted_at for one in state.known_nodes.processes.values()] == [None] * 4


@pytest.mark.parametrize("stage", [Stage.DRAFT, Stage.MAINTENANCE])
def test_topology_claims_nothing_until_a_node_has_answered(stage):
    state = observe(discover(State(), discovered(1, 2)), discovered(1, 2), Observation({}), stage=stage)
    assert state.never_read
    assert not observe(state, discovered(1, 2), mesh((1,)), stage=stage).never_read


def test_second_reading_of_the_same_cluster_changes_nothing():
    state = discover(
        observe(discover(State(), discovered(1, 2, 3)), discovered(1, 2, 3), running((1, 2, 3))), discovered(1, 2), 5
    )
    first = observe(state, discovered(1, 2), running((1, 2, 3)), 5, polled_at=5)
    assert first != state
    assert observe(first, discovered(1, 2), running((1, 2, 3)), 6, stage=Stage.FINAL, polled_at=5) == first


def test_each_fact_survives_the_stored_form_and_a_merge():
    process = MemberProcess("7", "192.0.2.1", 4370)
    address, eviction = process._replace(incarnation=""), Eviction("7", 1.0, True)
    whole = KnownNode("listed", "place", address, True, frozenset("a"), "written", True, process, eviction)
    merged = KnownNodes({"a": KnownNode(listed_as="older")})
    for field, fact in whole._asdict().items():
        one = State(known_nodes=KnownNodes({"a": KnownNode(**{field: fact})}))
        assert decode_state(encode_state(one, clock(0)), clock(0)).known_nodes == one.known_nodes
        merged = merged.merge(one.known_nodes)
    assert merged.records == {"a": whole}


@pytest.mark.parametrize(
    ("seen", "generated", "kinds"),
    [
        pytest.param(lettered("ab"), "a", ["generated", "written"], id="mixed sources"),
        pytest.param(lettered("ab"), "ab", ["", ""], id="only generated sources"),
        pytest.param(lettered("ab"), "", ["", ""], id="only written sources"),
        pytest.param(table("ab"), "a", ["", ""], id="a table"),
    ],
)
def test_kind_of_source_is_stored_only_for_a_mesh_with_both_kinds(seen, generated, kinds):
    listings = tuple(SourceListing(one, frozenset(one), is_generated=one in generated) for one in "ab")
    known = observe(State(), listing("ab").derive(listings=listings), seen).known_nodes
    assert [known.get(one).source_kind for one in "ab"] == kinds
