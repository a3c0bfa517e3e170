# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import dataclasses
from collections import Counter

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, DnsAnswerMetadata, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._results.islands import find_islands

from tests.harness.effort import assert_cheap
from tests.harness.planner import plan

from .plans import AT_ONCE, EXCLUSIVE, PAIRWISE, TRANSITIVE, discovered, lettered, mesh, name, names


def edges(found):
    return [(action.observer, action.node) for action in found.connects]


def without_link(observation, one, other):
    views = dict(observation.views)
    for end, peer in ((one, other), (other, one)):
        view = views[name(end)]
        peers = view.peers - {name(peer)}
        views[name(end)] = dataclasses.replace(view, peers=peers, synced=view.synced and view.synced & peers)
    return Observation(views)


def test_each_disconnected_group_is_joined_to_the_largest_group_with_one_connect_call() -> None:
    apart = mesh((1,), (2, 3), (4, 5, 6))
    found = plan(discovered(1, 2, 3, 4, 5, 6), apart, AT_ONCE, EXCLUSIVE)
    assert edges(found) == [(name(4), name(2)), (name(4), name(1))]
    assert find_islands(apart, found) == ((name(4), name(5), name(6)), (name(2), name(3)), (name(1),))


@pytest.mark.parametrize("count", [7, 10])
def test_pairwise_plan_connects_each_pair_once_and_spreads_the_calls_evenly_over_the_nodes(count) -> None:
    found = plan(discovered(*range(count)), mesh(*((n,) for n in range(count))), AT_ONCE, PAIRWISE)
    pairs = count * (count - 1) // 2
    assert len({frozenset(edge) for edge in edges(found)}) == len(found.connects) == pairs
    calls = Counter(observer for observer, _node in edges(found))
    assert len(calls) == count
    assert max(calls.values()) - min(calls.values()) <= 1


def test_one_sided_link_is_repaired_from_the_node_that_lacks_it() -> None:
    views = {name(1): View(name(1), names(2)), name(2): View(name(2), frozenset())}
    assert edges(plan(discovered(1, 2), Observation(views), AT_ONCE, PAIRWISE)) == [(name(2), name(1))]


def test_missing_link_is_repaired_by_leave_and_rejoin_if_the_mesh_forbids_partial_connectivity() -> None:
    found = plan(discovered(1, 2, 3, 4, 5), without_link(mesh((1, 2, 3, 4, 5)), 4, 5), AT_ONCE, EXCLUSIVE)
    assert [(action.node, action.rejoin) for action in found.connects] == [(name(5), True)]
    assert edges(plan(discovered(1, 2, 3, 4, 5), without_link(mesh((1, 2, 3, 4, 5)), 4, 5), AT_ONCE, TRANSITIVE)) == [
        (name(5), name(4))
    ]


def test_fully_connected_but_unsynchronised_node_is_made_to_leave_and_rejoin() -> None:
    observation = mesh((1, 2, 3, 4), synced=True)
    views = dict(observation.views)
    views[name(3)] = dataclasses.replace(views[name(3)], synced=frozenset())
    found = plan(discovered(1, 2, 3, 4), Observation(views), AT_ONCE, EXCLUSIVE)
    assert [(action.node, action.rejoin) for action in found.connects] == [(name(3), True)]


def test_rejoin_is_refused_if_a_recent_rejoin_did_not_help() -> None:
    observation = without_link(mesh((1, 2, 3, 4, 5), synced=True), 4, 5)
    rejoined_view = dataclasses.replace(observation.views[name(4)], rejoined=True)
    found = plan(
        discovered(1, 2, 3, 4, 5), Observation({**observation.views, name(4): rejoined_view}), AT_ONCE, EXCLUSIVE
    )
    assert not found.connects
    assert [(action.node, action.reason) for action in found.refusals] == [(name(5), "unsteady")]
    finding = found.refusals[0].finding
    assert (finding.template, finding.facts["member"]) == ("links.rejoined_recently", name(4))


@pytest.mark.parametrize("rules", [EXCLUSIVE, PAIRWISE])
def test_no_node_rejoins_while_a_member_is_busy(rules) -> None:
    observation = without_link(mesh((1, 2, 3, 4, 5, 6)), 5, 6)
    slow = dataclasses.replace(observation.views[name(2)], synced=frozenset(), busy="`global`")
    found = plan(discovered(1, 2, 3, 4, 5, 6), Observation({**observation.views, name(2): slow}), AT_ONCE, rules)
    assert not any(action.rejoin for action in found.connects)
    assert f"`global` on {name(2)} is busy" in found.refusals[0].detail


def test_leave_and_rejoin_is_refused_if_it_would_affect_a_majority_of_the_connected_nodes() -> None:
    views = {name(n): View(name(n), names(1, 2, 3, 4, 5) - {name(n)}, frozenset()) for n in range(1, 6)}
    found = plan(discovered(1, 2, 3, 4, 5), Observation(views), AT_ONCE, EXCLUSIVE)
    assert not found.connects
    assert {action.reason for action in found.refusals} == {"unsteady"}


def test_terminating_and_not_ready_nodes_are_not_connected() -> None:
    discovery = Discovery.complete(
        [Node(name(1)), Node(name(2), state="not_ready"), Node(name(3), state="terminating"), Node(name(4))]
    )
    observation = mesh((1,), (2,), (3,), (4,))
    assert edges(plan(discovery, observation, AT_ONCE, EXCLUSIVE)) == [(name(1), name(4))]
    included = dataclasses.replace(AT_ONCE, include_not_ready=True)
    assert edges(plan(discovery, observation, included, EXCLUSIVE)) == [(name(1), name(2)), (name(1), name(4))]


def test_stopping_member_is_not_connected_or_used_to_connect_others() -> None:
    observation = mesh((1,), (2,))
    views = {**observation.views, name(1): View(name(1), frozenset(), stopping=True)}
    assert not plan(discovered(1, 2), Observation(views), AT_ONCE, EXCLUSIVE).connects


def test_node_unreachable_from_the_controller_is_connected_through_members() -> None:
    refused = Observation(mesh((1, 2)).views, {name(3): Unreachable("connection refused")})
    assert edges(plan(discovered(1, 2, 3), refused, AT_ONCE, EXCLUSIVE)) == [(name(1), name(3))]
    assert edges(plan(discovered(1, 2, 3), refused, AT_ONCE, PAIRWISE)) == [(name(1), name(3)), (name(2), name(3))]


def test_planner_refuses_to_connect_an_unresponsive_node() -> None:
    frozen = Observation(mesh((1, 2)).views, {name(3): Unreachable("it said nothing", silent=True)})
    for rules in (EXCLUSIVE, TRANSITIVE, PAIRWISE):
        found = plan(discovered(1, 2, 3), frozen, AT_ONCE, rules)
        assert not found.connects
        assert [(action.node, action.refused, action.reason) for action in found.refusals] == [
            (name(3), "connect", "no_answer")
        ]


def test_link_to_an_unresponsive_node_counts_if_the_other_end_lists_it() -> None:
    views = {name(n): View(name(n), names(1, 2, 3) - {name(n)}) for n in (1, 2)}
    silent = Observation(views, {name(3): Unreachable("it said nothing", silent=True)})
    for rules in (EXCLUSIVE, TRANSITIVE, PAIRWISE):
        assert plan(discovered(1, 2, 3), silent, AT_ONCE, rules).converged


def test_planner_refuses_leave_and_rejoin_for_a_partly_connected_node_that_is_unreachable() -> None:
    views = {name(1): View(name(1), names(2, 3)), name(2): View(name(2), names(1))}
    observation = Observation(views, {name(3): Unreachable("no route")})
    found = plan(discovered(1, 2, 3), observation, AT_ONCE, EXCLUSIVE)
    assert [(action.node, action.reason) for action in found.refusals] == [(name(3), "unsteady")]
    assert edges(plan(discovered(1, 2, 3), observation, AT_ONCE, TRANSITIVE)) == [(name(2), name(3))]


def test_member_being_pruned_does_not_count_as_a_bridge_between_islands() -> None:
    views = {name(1): View(name(1), names(9)), name(2): View(name(2), names(9)), name(9): View(name(9), names(1, 2))}
    found = plan(discovered(1, 2), Observation(views), AT_ONCE, EXCLUSIVE)
    assert [action.node for action in found.prunes] == [name(9)]
    assert [(action.observer, action.node, action.rejoin) for action in found.connects] == [(name(1), name(2), False)]


def test_nothing_is_connected_if_no_node_responds() -> None:
    all_down = Observation({}, {name(n): Unreachable("down") for n in (1, 2)})
    found = plan(discovered(1, 2), all_down, AT_ONCE, EXCLUSIVE)
    assert not found.connects
    assert not found.converged


@pytest.mark.parametrize(
    ("rules", "islands", "connects"),
    [
        (EXCLUSIVE, 1, 0),
        (EXCLUSIVE, 2, 1),
        (EXCLUSIVE, 1000, 999),
        (TRANSITIVE, 1000, 999),
        (PAIRWISE, 1, 0),
        (PAIRWISE, 2, 250_000),
    ],
)
def test_planning_a_thousand_nodes_is_fast(rules, islands, connects) -> None:
    """With pairwise rules the plan has a quarter of a million connects."""
    members = [names(*range(first, 1000, islands)) for first in range(islands)]
    views = {node: View(node, island - {node}, island - {node}) for island in members for node in island}
    discovery, observation = discovered(*range(1000)), Observation(views)
    limit = 2 if connects > 1000 else 1
    found = assert_cheap(lambda: plan(discovery, observation, AT_ONCE, rules), seconds=limit)
    assert len(found.connects) == connects


@pytest.mark.parametrize(
    ("states", "include_not_ready", "blocker"),
    [
        (("ready", "not_ready"), False, ""),
        (("terminating", "terminating"), True, "every listed node is terminating"),
        (("terminating", "not_ready"), False, "no listed node is ready"),
        (("terminating", "not_ready"), True, ""),
    ],
)
def test_plan_that_leaves_out_every_listed_node_has_a_blocker(states, include_not_ready, blocker) -> None:
    discovery = Discovery.complete([Node(node, state=state) for node, state in zip("ab", states, strict=True)])
    found = plan(discovery, lettered("ab"), dataclasses.replace(AT_ONCE, include_not_ready=include_not_ready), PAIRWISE)
    assert "".join(one.cause.partition(",")[0] for one in found.blockers) == blocker


@pytest.mark.parametrize(
    ("asked", "running", "advice"),
    [("A AAAA", "a", "[A]"), ("A AAAA", "b", "[AAAA]"), ("A AAAA", "ab", ""), ("A AAAA", "", ""), ("A", "a", "")],
)
def test_dns_name_with_an_address_family_that_no_node_uses_has_a_blocker(asked, running, advice) -> None:
    answers = tuple(DnsAnswerMetadata(f"app.test {kind}", "server", 0.0, 30.0) for kind in asked.split())
    discovery = dataclasses.replace(Discovery.complete([Node("a"), Node("b", "fd00::1")]), answers=answers)
    seen = Observation(lettered(running).views, {node: Unreachable("refused") for node in "ab" if node not in running})
    assert "".join(one.cause.rpartition(" ")[2] for one in plan(discovery, seen, AT_ONCE, PAIRWISE).blockers) == advice
