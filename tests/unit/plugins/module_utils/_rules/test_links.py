# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The boundaries of the rules for meshes, and for systems in which a node joins alone."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation

from .._planner.plans import EXCLUSIVE, JOINS_ALONE, PAIRWISE, TRANSITIVE
from .builders import additions, links, reason


def full_mesh(names):
    return links(**{name: names.replace(name, "") for name in names})


def with_views(observation, names, **changes):
    changed = {name: replace(observation.views[name], **changes) for name in names}
    return Observation({**observation.views, **changed})


def details(rules, observation, wanted):
    actions = rules.plan_additions(Discovery.complete([]), observation, frozenset(wanted), frozenset(wanted))
    return [action.detail for action in actions]


@pytest.mark.parametrize(
    ("observation", "expected"),
    [
        (links(), "no_answer a, no_answer b"),
        (links(a=""), "connect b via a"),
        (links(a="", b="a"), "connect b via a"),
        (links(a="b", b=""), "connect a via b"),
    ],
)
def test_missing_link_is_made_from_a_responding_node_that_lacks_it(observation, expected):
    assert additions(PAIRWISE, observation, "ab") == expected


def test_connect_says_whether_the_peer_is_down_or_unknown():
    assert details(PAIRWISE, links(a="", b="a", down="a"), "ab") == ["b reports it unreachable"]
    assert details(PAIRWISE, links(a="", b=""), "ab") == ["b does not list it"]


@pytest.mark.parametrize(
    ("hidden", "expected"),
    [
        ("a", "connect c via b, connect c via a, connect a via b"),
        ("c", "connect b via a, connect c via a, connect b via c"),
    ],
)
def test_hidden_node_is_linked_to_each_node_and_joins_no_islands(hidden, expected):
    assert additions(TRANSITIVE, with_views(links(a="", b="", c=""), hidden, hidden=True), "abc") == expected


@pytest.mark.parametrize(
    ("uptimes", "hub"),
    [
        ({}, "a"),
        ({"a": 110, "b": 100}, "a"),
        ({"a": 111, "b": 100}, "b"),
        ({"b": 100}, "a"),
        ({"a": 100, "b": 200}, "a"),
    ],
)
def test_node_joins_through_the_first_member_that_is_at_most_ten_seconds_older_than_the_youngest(uptimes, hub):
    assert additions(TRANSITIVE, replace(links(a="b", b="a", c=""), uptimes=uptimes), "abc") == f"connect c via {hub}"


@pytest.mark.parametrize(("uptimes", "node"), [({}, "b"), ({"a": 30, "b": 900}, "a"), ({"a": 900, "b": 30}, "b")])
def test_younger_end_of_a_missing_link_rejoins(uptimes, node):
    seen = replace(links(a="cd", b="cd", c="abd", d="abc"), uptimes=uptimes)
    assert additions(EXCLUSIVE, seen, "abcd").split()[1] == node


@pytest.mark.parametrize("rules", [EXCLUSIVE, TRANSITIVE])
@pytest.mark.parametrize(
    ("peers", "wanted", "expected"),
    [
        ({"a": "bx", "b": "a", "c": ""}, "abcx", "connect c via a, connect c via b"),
        ({"a": "", "b": "cx", "c": "bx"}, "abc", "connect a via b, connect a via c"),
        ({"a": "bcx", "b": "ax", "c": "a"}, "abcx", "connect c via b"),
        ({"a": "bcx", "b": "acx", "c": "ab"}, "abcx", ""),
        ({"a": "bx", "b": "ax"}, "abcx", "connect c via a"),
        ({"a": "bcx", "b": "ax"}, "abcx", "connect c via b"),
    ],
)
def test_nodes_are_linked_directly_while_a_member_is_silent(rules, peers, wanted, expected):
    assert additions(rules, replace(links(**peers), silent_members=frozenset("x")), wanted) == expected


@pytest.mark.parametrize(
    ("members", "unsynchronised", "expected"),
    [
        ("abc", "a", "connect a via b"),
        ("abcd", "ab", "connect b via c, connect a via c"),
        ("abc", "bc", "unsteady c, unsteady b"),
    ],
)
def test_at_most_half_of_the_members_rejoin_and_through_a_member_that_stays(members, unsynchronised, expected):
    observation = with_views(full_mesh(members), unsynchronised, synced=frozenset())
    assert additions(EXCLUSIVE, observation, members) == expected


@pytest.mark.parametrize(
    ("observation", "wanted", "staying", "expected"),
    [
        (links(b="a", c=""), "abc", "", "connect c via b"),
        (links(a="b", b="", c=""), "ac", "abc", "connect c via a"),
        (links(a="bc", b="ac", x="", down="c"), "abcx", "", "connect x via a"),
        (links(a="bcd", b="acd", x="", down="cd"), "abcdx", "", "split x"),
        (links(a="b", x=""), "aby", "", "no_answer y"),
    ],
    ids=["unreachable member", "unwanted member", "one of three is down", "half is down", "unreachable nodes"],
)
def test_empty_node_joins_through_a_wanted_member_that_responds_if_most_members_run(
    observation, wanted, staying, expected
):
    assert additions(JOINS_ALONE, observation, wanted, staying) == expected


def test_member_that_agrees_with_both_sides_of_a_partition_is_not_refused():
    observation = with_views(full_mesh("abc"), "b", down=frozenset("c"))
    assert additions(JOINS_ALONE, observation, "abc") == "partitioned b, partitioned c"


def test_tie_names_one_node_of_each_of_the_largest_clusters():
    observation = with_views(links(a="b", b="a", c="d", d="c", e=""), "e", holds=frozenset({"users"}))
    assert details(JOINS_ALONE, observation, "abcde")[0].startswith("a and c are in separate clusters")


def test_member_stays_only_for_the_data_that_no_other_running_member_has():
    rare = frozenset({("a", "shared"), ("b", "shared"), ("b", "own"), ("c", "lost")})
    observation = with_views(links(a="bc", b="ac", down="c"), "a", partly_replicated=rare)
    assert [JOINS_ALONE.why_member_may_not_be_removed(name, observation).doubted for name in "bc"] == [
        ("own",),
        ("lost",),
    ]
    assert [reason(JOINS_ALONE.why_member_may_not_be_removed(name, observation)) for name in "ab"] == [
        None,
        "last_copy",
    ]
