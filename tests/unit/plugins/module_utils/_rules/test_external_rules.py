# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each rule of the driver ``external`` at its boundary, on member tables that are built directly."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.protocol import OPERATIONS
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.rules import ExternalRules
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.table_builder import Facts
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code, Finding
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import SILENT, MemberDetails
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.readiness import ReplicaGroup
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason

from .builders import (
    NEEDED,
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

RULES = ExternalRules(reversible=False, drain=True)
FOREIGN = {"x": Finding("it has data", Code.FOREIGN_NODE)}


def program(
    *members, lacks="", behind="", without_data="", min_copies=None, groups=(), blocked="", warnings=None, **fields
):
    """Build a cluster whose program has every operation except ``lacks``."""
    table = cluster(*members, **fields).member_table
    behind, without_data = frozenset(behind), frozenset(without_data)
    current = table.running_member_names - behind - without_data
    facts = Facts(
        frozenset(OPERATIONS) - {lacks},
        None,
        current,
        behind,
        without_data,
        min_copies,
        groups,
        blocked,
        warnings or {},
        {},
        {},
    )
    return cluster(*members, driver_data=facts, **fields)


def stream(replicas, current, **fields):
    return (ReplicaGroup("stream logs", frozenset(replicas), frozenset(current), **fields),)


def why_c_stays(observation, min_tolerance=0):
    return reason(replace(RULES, min_tolerance=min_tolerance).why_member_may_not_be_removed("c", observation))


def stop_risks(observation, names, min_tolerance=0):
    readiness = replace(RULES, min_tolerance=min_tolerance).build_readiness(observation.member_table)
    return [risk for risk in readiness.joint_risks(frozenset(names)) if risk.refusal]


@pytest.mark.parametrize(
    ("observation", "may_settle"),
    [
        (program("abc"), True),
        (program("abc", lacks="settle"), False),
        (program("ab", voter("c", SILENT)), False),
        (NO_TABLE, False),
    ],
)
def test_unanswered_request_ends_only_by_settling_and_not_while_the_called_member_is_frozen(observation, may_settle):
    assert not RULES.is_timed_out_change_over("c", observation)
    assert RULES.may_settle_change("c", observation) is may_settle


@pytest.mark.parametrize(
    ("verb", "observation", "operation"),
    [
        (CONNECT, program("ab"), "add_learner"),
        (CONNECT, program("ab", lacks="promote"), "join"),
        (CONNECT, NO_TABLE, "join"),
        (PRUNE, program("abc", lacks="promote"), "remove"),
    ],
)
def test_node_is_added_as_a_learner_only_if_the_program_can_promote_it(verb, observation, operation):
    assert RULES.next_operation_for_node(verb, "c", observation.member_table) == operation


@pytest.mark.parametrize(
    ("observation", "wanted", "expected"),
    [
        (NO_TABLE, "a", "no_quorum a"),
        (program("ab", missing="d", lacks="add"), "abd", "unsupported d"),
        (program("ab", learner("d"), lacks="add"), "abd", "connect d via a"),
        (program("ab", dead("c")), "abcd", "changing d"),
        (program("ab", dead("c"), has_votes=False), "abcd", "connect d via a"),
        (program("ab", has_votes=False, blocker=PARTITION), "abd", "partitioned d"),
        (program("abc", behind="c"), "abcd", "connect d via a"),
        (program("abc", behind="c", lacks="promote"), "abcd", "changing d"),
        (program("ab", dead("c"), lacks="promote"), "abcd", "changing d"),
        (program("a", lacks="promote"), "ad", "no_quorum d"),
        (program("ab", lacks="promote"), "abd", "connect d via a"),
        (program("ab", dead("c"), lacks="promote"), "abd", "connect d via a"),
    ],
)
def test_node_that_votes_at_once_is_added_only_if_the_quorum_would_not_depend_on_it(observation, wanted, expected):
    assert additions(RULES, observation, wanted) == expected


@pytest.mark.parametrize(
    ("observation", "expected"),
    [
        (NO_TABLE, None),
        (program("ab"), None),
        (program("abc", lacks="remove"), "unsupported"),
        (program("abc", unremovable={"c": NEEDED}), "blocked"),
        (program("ab", voter("c", SILENT)), "no_answer"),
        (program("abc", warnings={"c": "its stream has one replica"}), "last_copy"),
        (program("ab", dead("c"), groups=stream("ac", "")), "last_copy"),
        (program("abc", blocked="a backup runs"), "blocked"),
        (program("ab", dead("c"), blocked="a backup runs"), None),
        (program("abc", groups=stream("abc", "abc")), None),
        (program("abc", groups=stream("abc", "ac")), "last_copy"),
        (program("abc", groups=stream("abc", "c")), "last_copy"),
        (program("abc", groups=stream("abc", "ab")), None),
        (program("abc", groups=stream("ac", "")), "last_copy"),
        (program("abc", groups=stream("ab", "")), None),
        (program("ab", dead("c", lost=True), groups=stream("ac", "")), None),
        (program("ab", voter("c", lost=True), groups=stream("ac", "")), "last_copy"),
    ],
)
def test_member_stays_while_the_program_or_a_replica_group_needs_it(observation, expected):
    assert why_c_stays(observation) == expected


@pytest.mark.parametrize(
    ("observation", "min_tolerance", "expected"),
    [
        (program("abc", min_copies=2), 0, None),
        (program("abc", min_copies=3), 0, "last_copy"),
        (program("abc", min_copies=4, data_tolerance=-1), 0, "last_copy"),
        (program("abc", min_copies=3, data_tolerance=-1), 0, "last_copy"),
        (program("abc", min_copies=3, behind="c"), 0, None),
        (program("abc", min_copies=1, behind="b"), 0, None),
        (program("abc", min_copies=2), 1, "min_tolerance"),
        (program("abc", min_copies=2, data_tolerance=0), 1, None),
        (program("abc", min_copies=1), 1, None),
        (program("abc"), 0, None),
        (program("abc", behind="b"), 0, "no_quorum"),
        (program("abc", behind="b", data_tolerance=-1), 0, "no_quorum"),
        (program("abd", learner("c"), behind="bd"), 0, None),
        (program("abc"), 1, "min_tolerance"),
        (program("abc", data_tolerance=0), 1, None),
        (program("abcd"), 2, None),
    ],
)
def test_member_stays_if_too_few_others_hold_current_data(observation, min_tolerance, expected):
    assert why_c_stays(observation, min_tolerance) == expected


@pytest.mark.parametrize(
    ("fields", "text"),
    [
        ({"min_copies": 3}, " 2 of the members would"),
        ({"behind": "b"}, " 1 of 2 voters would hold current data, which is too few for a quorum"),
    ],
)
def test_refusal_counts_the_members_that_would_hold_current_data(fields, text):
    assert text in RULES.why_member_may_not_be_removed("c", program("abc", **fields)).cause


@pytest.mark.parametrize(
    ("observation", "drain", "expected"),
    [
        (program("abc", foreign_nodes=FOREIGN), True, "changing c"),
        (program("ab", learner("c"), foreign_nodes=FOREIGN), True, "prune c via a"),
        (program("abc", dead("d", weight=0)), True, "changing c"),
        (program("abc", dead("d", weight=0)), False, "drain c"),
        (program("ab", learner("c"), dead("d", weight=0)), True, "prune c via a"),
        (program("abc", leader="c"), True, "prune c via a"),
        (program("abc", lacks="hand_over"), True, "prune c via a"),
        (program("abc", leader="c", lacks="hand_over"), True, "unsupported c"),
        (program("abc", leader="c", lacks="hand_over"), False, "drain c"),
    ],
)
def test_running_voter_stays_while_its_replacement_is_outside_or_it_cannot_hand_over(observation, drain, expected):
    assert removal(replace(RULES, drain=drain), observation, "c") == expected


@pytest.mark.parametrize(
    ("kind", "observation", "expected"),
    [
        (CONNECT, NO_TABLE, "no_quorum"),
        (CONNECT, program("ab", missing="c"), None),
        (CONNECT, program("ab"), "changing"),
        (CONNECT, program("ab", missing="c", unjoinable={"c": OLD_VERSION}), "changing"),
        (CONNECT, program("ab", learner("c")), None),
        (CONNECT, program("ab", learner("c", SILENT)), "changing"),
        (PRUNE, program("ab", dead("c")), None),
        (PRUNE, program("abc"), "prune_live"),
    ],
)
def test_planned_addition_is_cancelled_if_the_node_is_no_longer_ready(kind, observation, expected):
    assert cancellation(RULES, observation, Action(kind, "c", Reason.MISSING, "a")) == expected


@pytest.mark.parametrize(
    ("observation", "active", "warned"),
    [
        (program("abc"), "a", ""),
        (program("abc", lacks="hand_over"), "", "a"),
        (program("abc", leader=None), "", ""),
        (program("a"), "", ""),
    ],
)
def test_leader_with_a_successor_hands_over_before_its_stop_or_causes_a_warning(observation, active, warned):
    readiness = RULES.build_readiness(observation.member_table)
    assert (readiness.active, [risk.member for risk in readiness.risks]) == (frozenset(active), list(warned))


@pytest.mark.parametrize(
    ("blocker", "cause"),
    [(None, "no peer reaches it"), (OLD_VERSION, "no peer reaches it"), (PARTITION, PARTITION.cause)],
)
def test_partition_explains_why_a_member_is_cut_off(blocker, cause):
    table = program("ab", cut_off("c"), blocker=blocker).member_table
    assert RULES.build_readiness(table).cut_off_causes["c"] == cause


@pytest.mark.parametrize(
    ("facts", "is_warned"), [({}, True), ({"min_copies": 1}, False), ({"groups": stream("e", "e")}, False)]
)
def test_joint_stop_causes_a_warning_unless_the_program_states_its_needs(facts, is_warned):
    readiness = RULES.build_readiness(program("abcde", **facts).member_table)
    assert [risk.refusal for risk in readiness.joint_risks({"a", "b"})] == [None] * is_warned


@pytest.mark.parametrize(
    ("observation", "min_tolerance", "expected"),
    [
        (program("abc", min_copies=2), 0, None),
        (program("abc", min_copies=3, blocker=PARTITION), 0, None),
        (program("abc", min_copies=3, without_data="c"), 0, None),
        (program("abc", min_copies=2, behind="b"), 0, ("last_copy", False, "2 must. Down or behind: b")),
        (program("abc", min_copies=1, behind="b"), 1, ("min_tolerance", False, "2 must. Down or behind: b")),
        (program("abc", min_copies=2), 1, ("min_tolerance", True, "3 must. Add members, or lower")),
        (program("abc", min_copies=3), 0, ("last_copy", True, "3 must. Add a member that holds data")),
        (program("abc"), 0, None),
        (program("ac", dead("b")), 0, None),
        (program("ab", dead("c"), behind="b"), 0, None),
        (program("abc", behind="b"), 0, ("no_quorum", False, "2 must. There is no current data on b. This clears")),
        (program("abcde", behind="b"), 1, ("min_tolerance", False, "4 must. There is no current data on b. This")),
        (program("abcde", without_data="b"), 1, ("min_tolerance", True, "Add a voter that holds data")),
        (program("abcd", dead("e"), without_data="b"), 0, ("no_quorum", True, "Down or behind: e")),
        (program("abcde", without_data="ab", behind="d"), 0, ("no_quorum", True, "Down or behind: d")),
    ],
)
def test_stop_that_leaves_too_few_current_members_is_refused_with_the_next_step(observation, min_tolerance, expected):
    """A risk is lasting if it would not clear when the running members catch up."""
    risks = stop_risks(observation, "c", min_tolerance)
    assert [(risk.code, risk.is_lasting, risk.loses_majority) for risk in risks] == (
        [(*expected[:2], False)] if expected else []
    )
    assert all(expected[2] in risk.cause for risk in risks)


def test_outage_can_be_accepted_if_only_an_arbiter_keeps_a_healthy_cluster_from_having_a_current_majority():
    (risk,) = stop_risks(program("abc", without_data="b"), "c")
    assert (risk.code, risk.is_lasting, risk.loses_majority) == ("no_quorum", True, True)
    assert risk.cause.endswith("no current data on b")


def test_block_applies_to_every_member():
    risks = RULES.build_readiness(program("abc", blocked="a backup runs").member_table).risks
    assert [(risk.member, risk.code) for risk in risks] == [(name, "blocked") for name in "abc"]


def test_only_the_member_that_asks_for_it_restarts_first():
    details = {name: MemberDetails(extra={"restart_first": name == "a"}) for name in "ab"}
    assert RULES.build_readiness(program("ab", details=details).member_table).restart_first == {"a"}


@pytest.mark.parametrize("min_copies", [None, 3])
def test_risks_of_a_joint_stop_are_those_of_its_first_member(min_copies):
    readiness = RULES.build_readiness(program("abcde", behind="e", min_copies=min_copies).member_table)
    assert {risk.member for risk in readiness.joint_risks({"b", "c"})} == {"b"}


@pytest.mark.parametrize(("max_failures", "loses"), [(None, ()), (3, ()), (2, ()), (1, ("together:a", "together:b"))])
def test_more_members_than_the_program_tolerates_stop_together_only_if_that_is_accepted(max_failures, loses):
    table = program("abcde").member_table
    table = replace(table, driver_data=table.driver_data._replace(max_failures=max_failures))
    assert [(one.member, one.loses) for one in RULES.build_readiness(table).joint_risks({"b", "a"})] == [("a", loses)]
