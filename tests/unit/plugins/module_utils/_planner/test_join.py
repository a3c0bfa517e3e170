# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans for systems in which joining deletes what the joining node held."""

import dataclasses

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import (
    DISAGREEMENT_TEXT,
    Observation,
    View,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.islands import find_islands

from tests.harness.planner import plan

from .plans import AT_ONCE, JOINS_ALONE, discovered, mesh, name, names, seen_down, without
from .test_connect import edges

DATA = frozenset(["passwd"])


def planned(discovery, observation, policy=AT_ONCE):
    return plan(discovery, observation, policy, JOINS_ALONE)


def refused(found):
    return {action.node: action.reason for action in found.refusals}


def with_views(observation, *views, unreachable=None):
    return Observation({**observation.views, **{view.observer: view for view in views}}, unreachable or {})


def split(*islands):
    """Build one cluster whose parts report each other as down."""
    all_nodes = names(*(number for island in islands for number in island))
    return Observation(
        {
            name(number): View(name(number), all_nodes - {name(number)}, down=all_nodes - names(*island))
            for island in islands
            for number in island
        }
    )


def test_empty_nodes_join_the_existing_cluster_through_one_member() -> None:
    found = planned(discovered(1, 2, 3, 4), mesh((1,), (2, 3), (4,)))
    assert edges(found) == [(name(2), name(1)), (name(2), name(4))]


def test_new_cluster_is_formed_around_the_first_node() -> None:
    found = planned(discovered(1, 2, 3), mesh((1,), (2,), (3,)))
    assert edges(found) == [(name(1), name(2)), (name(1), name(3))]


def test_empty_nodes_join_the_only_node_that_holds_data() -> None:
    observation = with_views(mesh((1,), (2,), (3,)), View(name(2), frozenset(), holds=DATA))
    assert edges(planned(discovered(1, 2, 3), observation)) == [(name(2), name(1)), (name(2), name(3))]


def test_no_node_joins_if_two_separate_nodes_hold_data() -> None:
    found = planned(
        discovered(1, 2, 3),
        with_views(mesh((1,)), *(View(name(n), frozenset(), holds=DATA) for n in (2, 3))),
    )
    assert edges(found) == []
    assert refused(found) == dict.fromkeys(names(1, 2, 3), "split")
    assert not found.converged


def test_a_node_that_holds_data_does_not_join_a_larger_cluster() -> None:
    found = planned(discovered(1, 2, 3), with_views(mesh((1, 2)), View(name(3), frozenset(), holds=DATA)))
    assert (edges(found), refused(found)) == ([], {name(3): "data"})
    assert "passwd" in found.refusals[0].detail


def test_smaller_cluster_is_not_merged_and_empty_nodes_join_the_larger() -> None:
    found = planned(discovered(1, 2, 3, 4, 5, 6), mesh((1, 2), (3, 4, 5), (6,)))
    assert edges(found) == [(name(3), name(6))]
    assert refused(found) == dict.fromkeys(names(1, 2), "split")
    assert all("another cluster" in action.detail for action in found.refusals)


def test_no_node_joins_if_two_clusters_have_the_same_size() -> None:
    found = planned(discovered(1, 2, 3, 4, 5), mesh((1, 2), (3, 4), (5,)))
    assert (edges(found), refused(found)) == ([], dict.fromkeys(names(1, 2, 3, 4, 5), "split"))


@pytest.mark.parametrize(
    "islands", [((1,), (2,)), ((1,), (2,), (3,)), ((1, 2), (3,)), ((1, 2), (3, 4)), ((1, 2, 3), (4,))]
)
def test_partition_is_reported_for_all_members_and_blocks_joins(islands) -> None:
    """Node 9 is an empty node that would otherwise join."""
    numbers = [number for island in islands for number in island]
    observed = with_views(split(*islands), View(name(9), frozenset()))
    found = planned(discovered(*numbers, 9), observed)
    assert (edges(found), refused(found)) == ([], dict.fromkeys(names(*numbers, 9), "partitioned"))
    assert len(find_islands(observed, found)) == len(islands) + 1
    details = {action.node: action.detail for action in found.refusals}
    first, second = name(islands[0][0]), name(islands[1][0])
    assert f"{second} {DISAGREEMENT_TEXT}. " in details[first]
    assert details[first].index("back up") < details[first].index("Stop all members except")
    assert f"no node joins while {first} and {second} {DISAGREEMENT_TEXT}" in details[name(9)]


def test_member_reported_dead_during_a_partition_is_not_pruned() -> None:
    """Each side reports all other nodes as dead, so its report on the unreachable member proves nothing."""
    apart = without(split((1,), (2,), (3,)), 3)
    assert {action.node: action.reason for action in planned(discovered(1, 2), apart).refusals} == dict.fromkeys(
        names(1, 2, 3), "partitioned"
    )
    assert planned(discovered(1, 2), apart).prunes == ()
    whole = with_views(apart, *(View(name(n), names(1, 2, 3) - names(n), down=names(3)) for n in (1, 2)))
    assert [action.node for action in planned(discovered(1, 2), whole).prunes] == [name(3)]


@pytest.mark.parametrize(
    "views",
    [
        pytest.param(
            (
                View(name(1), names(2, 3)),
                View(name(2), names(1, 3), down=names(3)),
                View(name(3), names(1, 2), down=names(2)),
            ),
            id="a third member is linked to both",
        ),
        pytest.param(
            (View(name(2), names(3)), View(name(3), names(2), down=names(2))), id="only one reports the other down"
        ),
        pytest.param((View(name(2), names(3)), View(name(3), names(1, 2))), id="their member lists differ"),
        pytest.param((View(name(2), names(1)), View(name(3), names(1, 2))), id="one side has removed a member"),
    ],
)
def test_members_that_disagree_about_the_cluster_are_reported_as_partitioned(views) -> None:
    found = planned(discovered(1, 2, 3), with_views(mesh(), *views))
    assert edges(found) == []
    assert {name(2), name(3)} <= refused(found).keys()
    assert {refused(found)[node] for node in names(2, 3)} == {"partitioned"}


def test_stopping_member_or_lost_member_list_is_not_a_partition() -> None:
    """A member on the other side of a partition would be running and have its own member list."""
    stopping = View(name(3), names(1, 2), down=names(1, 2), stopping=True)
    observed = seen_down(mesh((1, 2, 3)), 3)
    assert planned(discovered(1, 2, 3), with_views(observed, stopping)).refusals == ()
    assert edges(planned(discovered(1, 2, 3), with_views(observed, View(name(3), frozenset())))) == [(name(1), name(3))]


def test_prune_advises_deleting_the_nodes_database_if_the_node_could_rejoin_by_itself() -> None:
    comes_back = dataclasses.replace(JOINS_ALONE, comes_back=True)
    for rules, has_advice in ((JOINS_ALONE, False), (comes_back, True)):
        (prune,) = plan(discovered(1, 2), seen_down(mesh((1, 2, 3)), 3), AT_ONCE, rules).prunes
        assert ("Delete the member's database" in prune.detail) is has_advice


def test_no_join_is_planned_while_only_one_of_two_nodes_lists_the_other() -> None:
    views = (View(name(1), names(2)), View(name(2), frozenset()))
    found = planned(discovered(1, 2), with_views(mesh(), *views))
    assert (edges(found), refused(found)) == ([], {name(2): "unsteady"})


def test_member_that_lost_its_member_list_and_its_data_is_joined_again() -> None:
    observation = with_views(seen_down(mesh((1, 2, 3)), 3), View(name(3), frozenset()))
    assert edges(planned(discovered(1, 2, 3), observation)) == [(name(1), name(3))]
    of_two = with_views(seen_down(mesh((1, 2)), 2), View(name(2), frozenset()))
    assert edges(planned(discovered(1, 2), of_two)) == [(name(1), name(2))]


def test_member_that_lost_its_member_list_but_kept_its_data_is_not_joined_again() -> None:
    observation = with_views(seen_down(mesh((1, 2, 3)), 3), View(name(3), frozenset(), holds=DATA))
    found = planned(discovered(1, 2, 3), observation)
    assert (edges(found), refused(found)) == ([], {name(3): "data"})


def test_dead_desired_member_needs_no_action() -> None:
    found = planned(discovered(1, 2, 3), seen_down(mesh((1, 2, 3)), 3))
    assert found.actions == ()
    assert found.converged


def test_join_is_refused_for_an_unreachable_node() -> None:
    found = planned(discovered(1, 2, 3), without(mesh((1, 2), (3,)), 3))
    assert (edges(found), refused(found)) == ([], {name(3): "no_answer"})
    all_down = planned(discovered(1, 2), without(mesh((1,), (2,)), 1, 2))
    assert (edges(all_down), refused(all_down)) == ([], dict.fromkeys(names(1, 2), "no_answer"))


def test_new_cluster_is_not_formed_while_a_node_is_unreachable() -> None:
    found = planned(discovered(1, 2, 3), without(mesh((1,), (2,), (3,)), 3))
    assert (edges(found), refused(found)) == ([], {name(2): "unseen", name(3): "no_answer"})
    leaving = Discovery.complete([*discovered(1, 2).nodes, Node(name(3), state="terminating")])
    assert edges(planned(leaving, without(mesh((1,), (2,), (3,)), 3))) == [(name(1), name(2))]


def test_no_node_joins_a_cluster_while_most_of_its_members_are_down() -> None:
    observation = seen_down(mesh((1, 2, 3), (4,)), 2, 3)
    found = planned(discovered(1, 2, 3, 4), observation)
    assert (edges(found), refused(found)) == ([], {name(4): "split"})
    assert edges(planned(discovered(1, 2, 3, 4), seen_down(mesh((1, 2, 3), (4,)), 3))) == [(name(1), name(4))]


def test_dead_undesired_members_are_pruned_and_do_not_block_joins() -> None:
    found = planned(discovered(1, 4), seen_down(mesh((1, 2, 3), (4,)), 2, 3))
    assert [(action.observer, action.node) for action in found.prunes] == [(name(1), name(2)), (name(1), name(3))]
    assert edges(found) == [(name(1), name(4))]


def test_live_undesired_member_leaves_only_with_prune_live() -> None:
    found = planned(discovered(1, 2), mesh((1, 2, 3)))
    assert (found.prunes, refused(found)) == ((), {name(3): "prune_live"})
    allowed = dataclasses.replace(AT_ONCE, prune_live=True)
    assert [(a.observer, a.node) for a in planned(discovered(1, 2), mesh((1, 2, 3)), allowed).prunes] == [
        (name(3), name(3))
    ]


def test_prune_is_refused_if_all_holders_of_some_data_would_leave() -> None:
    def refusals(observation, *desired, accept_loss=()):
        rules = dataclasses.replace(JOINS_ALONE, accept_loss=accept_loss)
        return refused(plan(discovered(*desired), observation, dataclasses.replace(AT_ONCE, prune_live=True), rules))

    all_nodes = mesh((1, 2, 3, 4))
    rare = frozenset((name(number), "table:archive") for number in (3, 4))
    holder = dataclasses.replace(all_nodes.views[name(4)], partly_replicated=rare)
    observed = with_views(all_nodes, holder)
    assert refusals(observed, 1, 2, 3) == refusals(observed, 3, 4) == {}
    assert refusals(observed, 1, 2) == dict.fromkeys(names(3, 4), "last_copy")
    assert refusals(observed, 1, 2, accept_loss=("table:*",)) == {}
    assert refusals(with_views(seen_down(all_nodes, 3), dataclasses.replace(holder, down=names(3))), 1, 2, 3) == {
        name(4): "last_copy"
    }


def test_stopping_or_not_ready_nodes_take_no_part_in_joins() -> None:
    stopping = with_views(mesh((1, 2), (3,)), View(name(1), names(2), stopping=True))
    assert edges(planned(discovered(1, 2, 3), stopping)) == [(name(2), name(3))]
    both = with_views(stopping, View(name(2), names(1), stopping=True))
    assert refused(planned(discovered(1, 2, 3), both)) == {name(3): "no_answer"}
    waiting = Discovery.complete([*discovered(1, 2).nodes, Node(name(3), state="not_ready")])
    assert edges(planned(waiting, mesh((1, 2), (3,)))) == []
