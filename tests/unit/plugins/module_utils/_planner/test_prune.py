# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import dataclasses

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._results.islands import find_islands

from tests.harness.effort import assert_cheap
from tests.harness.planner import plan

from .plans import AT_ONCE, EXCLUSIVE, IRREVERSIBLE, PAIRWISE, TRANSITIVE, discovered, mesh, name, names


def refusals(*args, **kwargs):
    found = plan(*args, **kwargs)
    assert not found.prunes
    assert not found.converged
    return {action.node: action.reason for action in found.refusals if action.refused == "prune"}


FIVE = mesh((1, 2, 3, 4, 5))


def test_prune_runs_on_the_leaving_member_if_it_must_disconnect_itself() -> None:
    prunes = plan(discovered(1, 2, 3, 4), FIVE, AT_ONCE, EXCLUSIVE).prunes
    assert [(action.observer, action.node) for action in prunes] == [(name(5), name(5))]


def test_pairwise_prune_is_sent_to_every_member_that_lists_the_node() -> None:
    prunes = plan(discovered(1, 2, 3, 4), FIVE, AT_ONCE, PAIRWISE).prunes
    assert [(action.observer, action.node) for action in prunes] == [(name(n), name(5)) for n in (1, 2, 3, 4)]


def test_nothing_is_planned_from_a_failed_discovery() -> None:
    with pytest.raises(ValueError, match="failed discovery"):
        plan(Discovery.failed(["NXDOMAIN"]), FIVE, AT_ONCE, EXCLUSIVE)


def test_prune_scope_derived_from_discovered_nodes_excludes_other_applications() -> None:
    """The nodes api and worker form one mesh, to which an operator's remote shell is also connected."""
    members = ["api@10.0.0.1", "api@10.0.0.2", "worker@10.0.0.3", "worker@10.0.0.4", "shell@10.0.0.5"]
    seen = Observation({one: View(one, frozenset(members) - {one}) for one in members})
    policy = dataclasses.replace(AT_ONCE, scope=(), scope_of_nodes=True)
    found = plan(Discovery.complete([Node(members[0]), Node(members[2])]), seen, policy, EXCLUSIVE)
    assert {action.node for action in found.prunes} == {members[1], members[3]}
    alone = plan(Discovery.complete([Node(members[0])]), seen, policy, EXCLUSIVE)
    assert {action.node for action in alone.prunes} == {members[1]}
    empty = refusals(Discovery.complete([]), seen, dataclasses.replace(policy, allow_empty=True), EXCLUSIVE)
    assert set(empty.values()) == {"no_scope"}


def test_partial_discovery_allows_connects_but_no_prunes() -> None:
    partial = Discovery.partial([Node(name(n)) for n in (1, 2, 6)], ["half of it"])
    observation = mesh((1, 2, 3), (6,))
    assert refusals(partial, observation, AT_ONCE, EXCLUSIVE) == {name(3): "partial"}
    assert [action.node for action in plan(partial, observation, AT_ONCE, EXCLUSIVE).connects] == [name(6)]


def test_an_empty_discovery_prunes_only_when_the_policy_allows_it() -> None:
    empty = Discovery.complete([])
    observation = mesh((1, 2))
    assert refusals(empty, observation, AT_ONCE, EXCLUSIVE) == {name(1): "empty", name(2): "empty"}
    policy = dataclasses.replace(AT_ONCE, allow_empty=True)
    assert [action.node for action in plan(empty, observation, policy, EXCLUSIVE).prunes] == [name(1), name(2)]
    policy = dataclasses.replace(policy, min_nodes=1)
    assert refusals(empty, observation, policy, EXCLUSIVE) == {name(1): "min_nodes", name(2): "min_nodes"}


@pytest.mark.parametrize(
    ("policy", "reason"),
    [
        ({"prune": False}, "prune_off"),
        ({"scope": ()}, "no_scope"),
        ({"confirmations": 2}, "unconfirmed"),
        ({"max_prune": "0"}, "max_prune"),
        ({"max_prune": "0%"}, "max_prune"),
        ({"min_nodes": 5}, "min_nodes"),
        ({"prune_live": False}, "prune_live"),
    ],
)
def test_each_policy_limit_refuses_a_prune_with_its_own_reason_code(policy, reason) -> None:
    policy = dataclasses.replace(AT_ONCE, **policy)
    assert refusals(discovered(1, 2, 3, 4), FIVE, policy, EXCLUSIVE) == {name(5): reason}


def test_non_authoritative_source_causes_prunes_only_if_prune_unauthoritative_is_set() -> None:
    heard = Discovery.complete([Node(name(n)) for n in (1, 2, 3, 4)], authoritative=False)
    assert refusals(heard, FIVE, AT_ONCE, EXCLUSIVE) == {name(5): "unauthoritative"}
    allowed = dataclasses.replace(AT_ONCE, prune_unauthoritative=True)
    assert [action.node for action in plan(heard, FIVE, allowed, EXCLUSIVE).prunes] == [name(5)]


@pytest.mark.parametrize(("allow_empty", "reason"), [(False, "unconfirmed"), (True, "not_desired")])
def test_empty_discovery_confirms_a_prune_only_with_allow_empty(allow_empty, reason) -> None:
    policy = dataclasses.replace(AT_ONCE, confirmations=3, allow_empty=allow_empty)
    four = discovered(1, 2, 3, 4)
    found = plan(four, mesh((1, 2, 3, 4, 5)), policy, EXCLUSIVE, [four, discovered()])
    assert [action.reason for action in found.actions] == [reason]


def test_prune_is_confirmed_only_by_consecutive_complete_discoveries_that_omit_the_node() -> None:
    policy = dataclasses.replace(AT_ONCE, confirmations=3)
    now, listed = discovered(1, 2, 3, 4), discovered(1, 2, 3, 4, 5)
    partial = Discovery.partial(now.nodes, ["why"])
    for earlier in ([now], [now, listed], [now, now, partial], [now, Discovery.failed(["why"]), now]):
        assert refusals(now, FIVE, policy, EXCLUSIVE, earlier) == {name(5): "unconfirmed"}
    assert [action.node for action in plan(now, FIVE, policy, EXCLUSIVE, [listed, now, now]).prunes] == [name(5)]


def test_nothing_is_pruned_if_max_prune_would_be_exceeded() -> None:
    policy = dataclasses.replace(AT_ONCE, max_prune="34%")
    assert refusals(discovered(1, 2, 3), FIVE, policy, EXCLUSIVE) == {name(4): "max_prune", name(5): "max_prune"}


def test_max_prune_counts_recent_prunes() -> None:
    policy = dataclasses.replace(AT_ONCE, max_prune="1")
    recent = frozenset([name(9)])
    found = plan(discovered(1, 2, 3, 4), FIVE, policy, EXCLUSIVE, recently_pruned=recent)
    assert [action.reason for action in found.refusals] == ["max_prune"]
    facts = found.refusals[0].finding.facts
    assert (facts["count"], facts["recent"], facts["limit"], facts["can_wait"]) == (1, 1, 1, True)
    assert not found.prunes


def test_refused_prune_of_an_unreachable_member_still_counts_towards_max_prune() -> None:
    silent = {name(5): Unreachable("it said nothing", silent=True)}
    views = {key: view for key, view in FIVE.views.items() if key != name(5)}
    observation = Observation(views, silent)
    assert refusals(discovered(1, 2, 3, 4), observation, AT_ONCE, EXCLUSIVE) == {name(5): "no_answer"}
    assert plan(discovered(1, 2, 3, 4), observation, AT_ONCE, PAIRWISE).prunes
    policy = dataclasses.replace(AT_ONCE, max_prune="1")
    both = {name(4): "max_prune", name(5): "max_prune"}
    assert refusals(discovered(1, 2, 3), observation, policy, EXCLUSIVE) == both


@pytest.mark.parametrize("rules", [PAIRWISE, TRANSITIVE, IRREVERSIBLE])
@pytest.mark.parametrize("prune_live", [None, True, False])
def test_member_with_an_unsynchronised_link_is_not_pruned(rules, prune_live) -> None:
    views = dict(FIVE.views)
    views[name(3)] = dataclasses.replace(views[name(3)], synced=names(1, 2, 4))
    policy = dataclasses.replace(AT_ONCE, prune_live=prune_live)
    assert refusals(discovered(1, 2, 3, 4), Observation(views), policy, rules) == {name(5): "unsteady"}


def test_member_with_an_unsynchronised_link_can_be_pruned_if_it_disconnects_itself() -> None:
    """The member leaves through a call on itself, which does not need its links to be complete."""
    views = dict(FIVE.views)
    views[name(3)] = dataclasses.replace(views[name(3)], synced=names(1, 2, 4))
    assert plan(discovered(1, 2, 3, 4), Observation(views), AT_ONCE, EXCLUSIVE).prunes


def test_out_of_scope_member_is_kept_and_cluster_is_converged() -> None:
    views = {**mesh((1, 2)).views}
    views[name(1)] = View(name(1), frozenset([name(2), "monitor@10.0.0.9"]))
    found = plan(discovered(1, 2), Observation(views), AT_ONCE, EXCLUSIVE)
    assert [(action.kind, action.node, action.reason) for action in found.actions] == [
        ("keep", "monitor@10.0.0.9", "out_of_scope")
    ]
    assert found.converged
    assert find_islands(Observation(views), found) == ((name(1), name(2)),)


def test_unlisted_member_is_kept_while_it_shuts_down() -> None:
    views = {**FIVE.views, name(5): dataclasses.replace(FIVE.views[name(5)], stopping=True)}
    found = plan(discovered(1, 2, 3, 4), Observation(views), AT_ONCE, EXCLUSIVE)
    assert [(action.kind, action.reason) for action in found.actions] == [("keep", "terminating")]


@pytest.mark.parametrize("state", ["not_ready", "terminating"])
def test_a_desired_node_is_never_pruned_whatever_its_state(state) -> None:
    discovery = Discovery.complete([*discovered(1, 2, 3, 4).nodes, Node(name(5), state=state)])
    found = plan(discovery, FIVE, AT_ONCE, EXCLUSIVE)
    assert [(action.kind, action.node) for action in found.actions] == [("keep", name(5))]


def test_driver_with_irreversible_removal_prunes_only_members_reported_down() -> None:
    views = {key: dataclasses.replace(view, down=frozenset([name(5)])) for key, view in FIVE.views.items()}
    del views[name(5)]
    prunes = plan(discovered(1, 2, 3), Observation({**views}), AT_ONCE, IRREVERSIBLE)
    assert {action.node for action in prunes.prunes} == {name(5)}
    assert {action.node: action.reason for action in prunes.refusals} == {name(4): "prune_live"}


def test_pruned_node_that_still_responds_does_not_prevent_convergence() -> None:
    observed = mesh((1, 2, 3, 4), (5,))
    found = plan(discovered(1, 2, 3, 4), observed, AT_ONCE, EXCLUSIVE)
    assert found.converged
    assert find_islands(observed, found) == ((name(1), name(2), name(3), name(4)),)


@pytest.mark.parametrize(
    ("max_prune", "members", "limit"), [("34%", 5, 1), ("34%", 2, 1), ("34%", 9, 3), ("3", 100, 3), ("0%", 9, 0)]
)
def test_prune_limit_follows_max_prune_and_member_count(max_prune, members, limit) -> None:
    assert Policy(max_prune=max_prune).prune_limit(members) == limit


@pytest.mark.parametrize(("answering", "pruned"), [((1,), []), ((1, 2), [name(9)]), ((1, 2, 3), [name(9)])])
def test_dead_member_is_pruned_only_if_a_majority_responds(answering, pruned) -> None:
    views = {name(n): View(name(n), names(1, 2, 3, 9) - {name(n)}, down=names(9)) for n in answering}
    found = plan(discovered(1, 2, 3), Observation(views), AT_ONCE, IRREVERSIBLE)
    assert sorted({action.node for action in found.prunes}) == pruned
    if not pruned:
        (refused,) = [action for action in found.refusals if action.refused == "prune"]
        assert (refused.node, refused.reason) == (name(9), "no_answer")
        assert "1 of 3 desired nodes respond" in refused.detail


def test_down_members_do_not_count_towards_min_nodes() -> None:
    views = {name(n): View(name(n), names(1, 2, 3, 9) - {name(n)}, down=names(3, 9)) for n in (1, 2)}
    for min_nodes, pruned in ((2, True), (3, False)):
        policy = dataclasses.replace(AT_ONCE, min_nodes=min_nodes)
        found = plan(discovered(1, 2, 3), Observation(views), policy, IRREVERSIBLE)
        assert bool(found.prunes) is pruned


def test_prune_is_sent_only_to_members_that_stay() -> None:
    found = plan(discovered(1, 2), mesh((1, 2, 8, 9)), AT_ONCE, PAIRWISE)
    assert {(action.observer, action.node) for action in found.prunes} == {
        (name(observer), name(node)) for observer in (1, 2) for node in (8, 9)
    }


def test_planning_with_a_thousand_down_members_is_fast() -> None:
    gone = range(1000, 2000)
    views = {name(n): View(name(n), names(*range(100), *gone) - {name(n)}, down=names(*gone)) for n in range(100)}
    policy = dataclasses.replace(AT_ONCE, max_prune="1")
    found = assert_cheap(lambda: plan(discovered(*range(100)), Observation(views), policy, IRREVERSIBLE), seconds=1.5)
    assert len(found.refusals) == 1000
