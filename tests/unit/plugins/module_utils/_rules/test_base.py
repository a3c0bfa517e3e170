# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What all rules share: the choice of rules, the order of steps, the calls of a prune, and predicted links."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, KEEP, PRUNE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.base import Rules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.declared import (
    UserDeclaredClusterBehaviour,
    rules_from_facts_option,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules

from .._planner.plans import EXCLUSIVE, JOINS_ALONE, PAIRWISE, TRANSITIVE
from .builders import cluster, links, reason, removal

RULES = Rules(reversible=True)
VOTING = VotingRules(reversible=False)


@pytest.mark.parametrize(
    ("facts", "like"),
    [
        ("", PAIRWISE),
        ("exclusive", PAIRWISE),
        ("transitive", TRANSITIVE),
        ("transitive exclusive", EXCLUSIVE),
        ("transitive joins_alone", JOINS_ALONE),
    ],
)
def test_declared_facts_choose_the_rules(facts, like):
    assert type(rules_from_facts_option(UserDeclaredClusterBehaviour(**dict.fromkeys(facts.split(), True)))) is type(
        like
    )


def test_cluster_is_a_mesh_only_if_nodes_store_no_membership():
    assert [one.is_mesh for one in (RULES, replace(RULES, comes_back=True), VOTING)] == [True, False, False]


def test_rules_take_only_the_options_that_they_have_from_another_policy():
    policy = Policy(accept_loss=("*",), drain=True)
    assert JOINS_ALONE.with_policy(policy) == replace(JOINS_ALONE, accept_loss=("*",))
    assert VOTING.with_policy(policy) == replace(VOTING, drain=True)


def test_no_member_of_a_voting_cluster_depends_on_another():
    assert VOTING.find_dependent_members("a", cluster("ab")) == ()


def test_mesh_has_no_pending_request_and_no_member_that_is_known_to_be_in_sync():
    observation = links(a="b", b="a")
    assert RULES.is_timed_out_change_over("a", observation)
    assert not RULES.is_member_in_sync("a", observation)


@pytest.mark.parametrize(("busy", "cause"), [("", "a has not finished"), ("global", "global on a is busy")])
def test_node_is_not_removed_while_a_member_still_synchronises_with_it(busy, cause):
    observation = Observation({"a": View("a", frozenset("bc"), synced=frozenset("b"), busy=busy)})
    refusal = RULES.why_member_may_not_be_removed("c", observation)
    assert (reason(refusal), cause in refusal.cause) == ("unsteady", True)
    assert RULES.why_member_may_not_be_removed("b", observation) is None


@pytest.mark.parametrize(
    ("facts", "observation", "leaving", "callers"),
    [
        ({}, links(a="bc", b="ac", c="abc", d="a"), "c", "ab"),
        ({}, links(a="bc", b="ac"), "ac", "b"),
        ({}, links(a="bc", b="a", c="ac"), "ac", "a"),
        ({"leaves_itself": True}, links(a="bc", b="ac"), "c", "c"),
        ({"leaves_itself": True}, links(a="bc", b="ac", down="c"), "c", "ab"),
        ({"spreads": True}, links(a="bc", b="ac", d="c", e="", down="c"), "c", "ad"),
    ],
)
def test_prune_is_called_on_the_members_that_list_the_node_and_stay(facts, observation, leaving, callers):
    expected = ", ".join(f"prune c via {caller}" for caller in callers)
    assert removal(replace(RULES, **facts), observation, "c", leaving) == expected


def test_removals_run_before_connects_and_in_a_table_one_at_a_time():
    connect, _keep, first, second = actions = [
        Action(kind, node, Reason.MISSING) for kind, node in zip((CONNECT, KEEP, PRUNE, PRUNE), "abcd", strict=True)
    ]
    assert RULES.group_into_stages(actions) == ((first, second), (connect,))
    assert VOTING.group_into_stages(actions) == ((first,), (second,), (connect,))


@pytest.mark.parametrize(
    ("rules", "expected"), [(PAIRWISE, links(a="bcx", b="a", c="a")), (TRANSITIVE, links(a="bcx", b="acx", c="abx"))]
)
def test_prediction_has_the_planned_links_and_those_that_the_members_add_themselves(rules, expected):
    actions = (
        Action(PRUNE, "d", Reason.NOT_DESIRED, "a"),
        Action(CONNECT, "c", Reason.MISSING, "a"),
        Action(CONNECT, "x", Reason.MISSING, "a"),
        Action(CONNECT, "b", Reason.MISSING),
    )
    assert rules.predict_observation(Plan(actions), links(a="bd", b="a", c="", d="a")) == expected


def test_prediction_keeps_a_peer_that_is_down_unless_it_is_connected_or_pruned():
    observation = Observation({"a": View("a", frozenset("bcd"), synced=frozenset(), down=frozenset("bcd"))})
    actions = Action(PRUNE, "b", Reason.NOT_DESIRED, "a"), Action(CONNECT, "c", Reason.MISSING, "a")
    predicted = PAIRWISE.predict_observation(Plan(actions), observation).views["a"]
    assert predicted == View("a", frozenset("cd"), synced=frozenset("c"), down=frozenset("d"))
