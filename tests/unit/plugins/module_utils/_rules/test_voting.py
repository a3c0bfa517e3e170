# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each rule of a voting cluster at its boundary, and etcd's repair of a peer URL."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.operations import EtcdOperation
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.rules import EtcdRules, new_peer_urls
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code, Finding
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import DEAD, RUNS, SILENT, UNSTARTED
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, KEEP, PRUNE, REFUSE, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Operation, Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import (
    VotingRules,
    choose_request_target,
)

from .builders import (
    NO_TABLE,
    OLD_VERSION,
    PARTITION,
    additions,
    cancellation,
    cluster,
    cut_off,
    dead,
    learner,
    reason,
    removal,
    voter,
)

RULES = VotingRules(reversible=False, drain=True)
ETCD = EtcdRules(reversible=False)
NEW_URL = {"c": ["http://c:2380"]}


@pytest.mark.parametrize("called", ["c", "id-c"])
@pytest.mark.parametrize(
    ("observation", "is_over"),
    [
        (cluster("abc"), True),
        (cluster("ab", dead("c")), True),
        (cluster("b", voter("a", SILENT)), True),
        (cluster("ab", voter("c", SILENT)), False),
        (cluster("abc", blocker=PARTITION), False),
        (NO_TABLE, False),
    ],
)
def test_unanswered_request_is_over_once_the_cluster_commits_and_the_called_member_is_not_frozen(
    observation, is_over, called
):
    assert RULES.request_check(observation)(called) is is_over
    assert not RULES.may_settle_change(called, observation)


@pytest.mark.parametrize(
    ("observation", "wanted", "expected"),
    [
        (cluster("abc"), "abc", ""),
        (cluster("abc"), "abcde", "connect d via a, changing e"),
        (cluster("abc", learner("e")), "abcde", "changing d, connect e via a"),
        (cluster("abc", learner("e")), "abcd", "connect d via a"),
        (cluster("abc", learner("d", DEAD)), "abcde", "changing e"),
        (cluster("abc", learner("d", UNSTARTED)), "abcde", "awaiting_start d, changing e"),
        (cluster("abc", learner("d", peer_problem="no link")), "abcd", "no_answer d"),
        (cluster("ab", dead("c")), "abcd", "changing d"),
        (cluster("ab", dead("c")), "abd", "connect d via a"),
        (cluster("ab", cut_off("c")), "abcd", "no_answer c, changing d"),
        (cluster("ab", cut_off("c")), "abd", "connect d via a"),
        (cluster("ab", voter("c", UNSTARTED)), "abd", "unstarted d"),
        (cluster("ab", dead("c"), blocker=PARTITION), "abcd", "partitioned d"),
        (cluster("abc", unjoinable={"d": OLD_VERSION}), "abcde", "other_version d, connect e via a"),
        (
            cluster("abc", foreign_nodes={"d": Finding("?", Code.FOREIGN_NODE)}),
            "abcde",
            "other_cluster d, connect e via a",
        ),
        (NO_TABLE, "a", "no_quorum a"),
    ],
)
def test_one_node_at_a_time_joins_and_only_while_all_voters_that_stay_are_healthy(observation, wanted, expected):
    assert additions(RULES, observation, wanted) == expected


@pytest.mark.parametrize(
    ("facts", "added"),
    [
        ({}, "connect d via a, changing e"),
        ({"is_down": True}, "connect e via a"),
        ({"answers_as": "a"}, "connect e via a"),
    ],
)
def test_unreachable_node_is_added_unless_it_is_down_or_a_member_under_another_name(facts, added):
    observation = replace(cluster("abc"), unreachable={"d": Unreachable("no reply", **facts)})
    assert additions(RULES, observation, "abcde") == added


@pytest.mark.parametrize(
    ("entry", "expected"),
    [
        (voter("c"), None),
        (dead("c"), None),
        (dead("d"), None),
        (voter("c", SILENT), "no_answer"),
        (dead("c", may_be="x"), "unidentified"),
        (learner("c", UNSTARTED, added_by_run=True), None),
        (learner("c", UNSTARTED), "unstarted"),
        (voter("c", UNSTARTED, added_by_run=True), "unstarted"),
    ],
)
def test_member_stays_if_it_may_be_running_or_about_to_start(entry, expected):
    assert reason(RULES.why_member_may_not_be_removed("c", cluster("ab", entry))) == expected


@pytest.mark.parametrize(("state", "is_advised"), [(RUNS, False), (DEAD, True)])
def test_removal_by_hand_is_not_advised_for_an_unidentified_member_that_runs(state, is_advised):
    observation = cluster("ab", voter("c", state, may_be="x", to_remove="Remove it by hand"))
    assert ("by hand" in RULES.why_member_may_not_be_removed("c", observation).cause) is is_advised


@pytest.mark.parametrize("observation", [NO_TABLE, cluster("ab")])
def test_node_that_is_not_a_member_needs_no_removal(observation):
    assert removal(RULES, observation, "c") == ""


@pytest.mark.parametrize(
    ("observation", "min_tolerance", "expected"),
    [
        (cluster("ac"), 0, "prune c via a"),
        (cluster("ac"), 1, "prune c via a"),
        (cluster("ac", dead("b")), 0, "no_quorum c"),
        (cluster("abc", dead("d")), 0, "prune c via a"),
        (cluster("abc", dead("d"), dead("e")), 0, "no_quorum c"),
        (cluster("abc"), 0, "prune c via a"),
        (cluster("abc"), 1, "min_tolerance c"),
        (cluster("abcd"), 1, "prune c via a"),
        (cluster("abcd"), 2, "prune c via a"),
        (cluster("abcde"), 1, "prune c via a"),
        (cluster("abcde"), 2, "min_tolerance c"),
    ],
)
def test_running_voter_leaves_only_if_the_quorum_stays_and_the_tolerance_does_not_fall_below_the_minimum(
    observation, min_tolerance, expected
):
    assert removal(replace(RULES, min_tolerance=min_tolerance), observation, "c") == expected


def test_refusal_for_lack_of_a_quorum_counts_the_voters_that_would_be_left():
    (refusal,) = RULES.plan_removals("c", frozenset("c"), cluster("abc", dead("d"), dead("e")), "")
    assert "only 2 of 4 voters" in refusal.detail


def test_only_a_running_member_needs_the_option_drain():
    rules = VotingRules(reversible=False)
    assert removal(rules, cluster("abc"), "c") == "drain c"
    assert removal(rules, cluster("ab", dead("c")), "c") == "prune c via a"


@pytest.mark.parametrize(
    ("observation", "expected"),
    [
        (cluster("abc", missing="d"), "changing c"),
        (cluster("abc", learner("d")), "changing c"),
        (cluster("abc", cut_off("d")), "changing c"),
        (cluster("abc", cut_off("d", DEAD)), "prune c via a"),
        (cluster("abe", cut_off("c"), cut_off("d")), "prune c via a"),
        (cluster("ab", learner("c"), missing="d"), "prune c via a"),
    ],
)
def test_running_voter_stays_until_new_nodes_vote_and_the_others_are_linked(observation, expected):
    assert removal(RULES, observation, "c") == expected


@pytest.mark.parametrize(
    ("other", "leaving", "first"),
    [
        (voter("e"), "ab", "b"),
        (voter("e"), "bc", "b"),
        (dead("e"), "be", "e"),
        (learner("e"), "be", "e"),
        (cut_off("e"), "be", "e"),
    ],
)
def test_weakest_member_is_removed_first_and_the_leader_last(other, leaving, first):
    assert [name for name in leaving if "prune" in removal(RULES, cluster("abcd", other), name, leaving)] == [first]


@pytest.mark.parametrize(
    ("observation", "target"),
    [
        (cluster("abc", leader="b"), "b"),
        (cluster("bc", dead("a"), leader="c"), "b"),
        (cluster("c", learner("a")), None),
        (NO_TABLE, None),
    ],
)
def test_request_goes_to_the_leader_or_a_running_voter_but_never_to_the_member_that_it_changes(observation, target):
    assert choose_request_target(observation.member_table, "c") == target


def test_each_change_is_labelled_with_its_next_operation_unless_it_has_one():
    actions = {
        Action(KEEP, "a", Reason.PROTECTED): None,
        Action(PRUNE, "b", Reason.NOT_DESIRED): "remove",
        Action(REFUSE, "c", Reason.DRAIN, refused=PRUNE): "remove",
        Action(CONNECT, "d", Reason.MISSING): "promote",
        Action(CONNECT, "e", Reason.MISSING): "add_learner",
        Action(CONNECT, "f", Reason.MISSING, operation=Operation.JOIN): "join",
    }
    labelled = RULES.label_actions_with_operations(actions, cluster("abc", learner("d")))
    assert [one.operation_name for one in labelled] == list(actions.values())


def test_addition_is_outdated_once_the_node_is_a_member():
    action = Action(CONNECT, "d", Reason.MISSING, operation=Operation.ADD_LEARNER)
    assert not RULES.is_action_outdated(action, cluster("abc").member_table)
    assert RULES.is_action_outdated(action, cluster("abc", learner("d")).member_table)


@pytest.mark.parametrize(
    ("kind", "observation", "expected"),
    [
        (CONNECT, cluster("abc"), None),
        (CONNECT, cluster("abc", learner("d")), None),
        (CONNECT, cluster("ab", dead("c")), "changing"),
        (PRUNE, cluster("abc"), None),
        (PRUNE, cluster("ab", dead("c"), dead("d")), None),
        (PRUNE, cluster("abcd"), "prune_live"),
        (PRUNE, cluster("abc", voter("d", SILENT)), "no_answer"),
        (PRUNE, cluster("abc", dead("d"), blocker=PARTITION), "partitioned"),
        (PRUNE, NO_TABLE, "no_quorum"),
    ],
)
@pytest.mark.parametrize("rules", [RULES, ETCD], ids=["voting", "etcd"])
def test_planned_change_is_cancelled_if_it_is_no_longer_safe(rules, kind, observation, expected):
    assert cancellation(rules, observation, Action(kind, "d", Reason.MISSING, "a")) == expected


@pytest.mark.parametrize(
    ("fields", "wanted", "expected"),
    [
        ({"driver_data": NEW_URL}, "abc", "connect c via a"),
        ({"driver_data": NEW_URL}, "ab", "peer_url c"),
        ({"driver_data": {}}, "abc", "peer_url c"),
        ({"driver_data": NEW_URL, "blocker": PARTITION}, "abc", "partitioned c"),
    ],
)
def test_peer_url_is_repaired_only_for_a_listed_member_with_a_known_new_url(fields, wanted, expected):
    assert additions(ETCD, cluster("ab", cut_off("c"), **fields), wanted, staying="abc") == expected


def test_no_peer_url_is_known_without_a_member_list():
    assert new_peer_urls(None, "c") == ()


@pytest.mark.parametrize(
    ("verb", "observation", "operation"),
    [
        (CONNECT, cluster("ab", cut_off("c")), "update_peer_url"),
        (PRUNE, cluster("ab", cut_off("c")), "remove"),
        (CONNECT, cluster("ab", learner("c", peer_problem="no link")), "promote"),
        (CONNECT, cluster("abc"), "promote"),
        (CONNECT, cluster("ab"), "add_learner"),
        (CONNECT, NO_TABLE, "add_learner"),
    ],
)
def test_connect_updates_the_peer_url_only_of_a_voter_that_is_cut_off(verb, observation, operation):
    assert ETCD.next_operation_for_node(verb, "c", observation.member_table) == operation


@pytest.mark.parametrize(("blocker", "expected"), [(None, None), (PARTITION, "partitioned")])
def test_update_of_a_peer_url_is_not_cancelled_because_the_member_is_cut_off(blocker, expected):
    action = Action(CONNECT, "c", Reason.PEER_URL, "a", operation=EtcdOperation.UPDATE_PEER_URL)
    assert cancellation(ETCD, cluster("ab", cut_off("c"), blocker=blocker), action) == expected
