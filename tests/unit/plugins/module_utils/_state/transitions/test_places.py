# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The listed node on which each member ran."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.known_nodes import KnownNode, KnownNodes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.nodes import (
    find_pods,
    find_successors,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import Stage

from ..._planner.plans import lettered
from .readings import discover, observe


def table(running, dead=None, **fields):
    """Build a table from the members' names by ID."""
    states = ((running, RUNS), (dead or {}, DEAD))
    entries = tuple(MemberEntry(name, key, state) for members, state in states for key, name in members.items())
    lists = {name: frozenset(one.name for one in entries) - {name} for name in running.values()}
    return MemberTable("system", entries, member_lists=lists, **{"fails_over": True, **fields})


def pod(name, address):
    return Node(address, address, attributes={"namespace": "shop", "pod_name": name})


def test_pod_is_recognised_at_a_new_address_and_another_pod_at_its_old_address_is_not():
    state = observe(State(), Discovery.complete([pod("cache-0", "10.0.0.1")]), table({"old": "10.0.0.1"}))
    moved, stranger = pod("cache-0", "10.0.0.2"), pod("cache-1", "10.0.0.1")
    assert find_successors(state, [moved, stranger]) == {"old": "10.0.0.2"}
    assert find_successors(state, [stranger]) == {}
    state = observe(state, Discovery.complete([Node("vm"), Node("new")]), table({"1": "vm"}, {"old": "x", "2": "new"}))
    assert find_pods(state) == {"old": "shop/cache-0", "1": ""}


@pytest.mark.parametrize("seen", [table({}, {"old": "a"}), table({"old": "b"})])
def test_only_a_running_and_listed_member_is_stored(seen):
    assert find_successors(observe(State(), Discovery.complete([Node("a")]), seen), [Node("a"), Node("b")]) == {}


def test_node_is_stored_for_as_long_as_the_member_is_in_the_table():
    state, nodes = State(), [Node("a")]
    for seen, expected in (
        (table({"old": "a"}), {"old": "a"}),
        (table({"new": "a"}, established=False), {"old": "a"}),
        (table({"new": "a"}, {"old": "old"}), {"old": "a", "new": "a"}),
        (table({"new": "a"}), {"new": "a"}),
    ):
        state = observe(state, Discovery.complete(nodes), seen)
        assert find_successors(state, nodes) == expected


def test_node_that_takes_over_in_a_maintenance_succeeds_all_earlier_members():
    def end_maintenance(state, node, seen, replaced):
        listed = Discovery.complete([Node(node), Node("z")])
        return observe(state, listed, seen, stage=Stage.MAINTENANCE, replaced=replaced)

    state = State(known_nodes=KnownNodes({"without a place": KnownNode("name")}))
    state = end_maintenance(state, "b", table({"2": "b", "9": "z"}, {"1": "a"}), {"1": "b", "8": "unlisted"})
    state = end_maintenance(state, "c", table({"3": "c"}, {"1": "a", "2": "b", "9": "z"}), {"2": "c"})
    assert find_successors(state, [Node("c"), Node("z")]) == {**dict.fromkeys("123", "c"), "9": "z"}


def test_pod_is_stored_for_each_node_of_a_mesh_that_responds():
    listed = Discovery.complete([pod("chat-0", "a"), Node("b"), pod("chat-2", "c")])
    assert find_pods(observe(State(), listed, lettered("ab"), stage=Stage.MAINTENANCE)) == {"a": "shop/chat-0"}


@pytest.mark.parametrize(
    ("new", "is_restarted"), [(pod("kv-0", "c"), True), (pod("kv-9", "c"), False), (Node("c"), False)]
)
def test_delay_starts_again_once_when_the_pod_of_a_member_gets_a_new_address(new, is_restarted):
    def run(state, at, nodes, running):
        listed, dead = Discovery.complete([Node("b"), *nodes]), {"1": "a"} if "1" not in running else {}
        return observe(discover(state, listed, at), listed, table({"2": "b", **running}, dead), at, polled_at=at)

    state = run(run(State(), 0, [pod("kv-0", "a")], {"1": "a"}), 10, [], {})
    state = run(run(state, 20, [new], {}), 30, [new], {})
    assert state.polls.missing["a"].since == (20 if is_restarted else 10)


def test_member_that_returns_under_its_name_still_shows_that_the_source_may_sample():
    state, seen = State(), table({"1": "a", "2": "b"})
    for at, names in enumerate(("ab", "b", "ab")):
        listed = Discovery.complete([pod(f"kv-{name}", name) for name in names])
        state = observe(discover(state, listed, at, may_sample=True), listed, seen, at, polled_at=at)
    assert [one.name for one in state.polls.returns] == ["a"]
