# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each rule of RabbitMQ for a join, for new replicas and for a removal."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.rules import QueueFacts, RabbitRules
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import SILENT
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason

from .builders import NEEDED, NO_TABLE, OLD_VERSION, PARTITION, additions, cancellation, cluster, dead, reason, voter

RULES = RabbitRules(reversible=False)
ORDERS = ("queue:shop/orders",)


def rabbit(*members, needs_replicas="", to_copy=None, **fields):
    return cluster(*members, driver_data=QueueFacts(frozenset(needs_replicas), to_copy or {}), **fields)


@pytest.mark.parametrize(
    ("observation", "wanted", "expected"),
    [
        (NO_TABLE, "a", "no_answer a"),
        (rabbit("ab", joinable="c"), "abc", "connect c via a"),
        (rabbit("ab", joinable="c"), "bc", "connect c via b"),
        (rabbit("ab", joinable="c"), "c", "no_answer c"),
        (rabbit("ab", joinable="c", blocker=PARTITION), "c", "partitioned c"),
        (rabbit("ab", dead("c", sole_replicas=ORDERS), joinable="c"), "abc", "last_copy c"),
        (rabbit("ab", needs_replicas="b"), "ab", "connect b via a"),
        (rabbit("ab", needs_replicas="b", blocker=PARTITION), "ab", "partitioned b"),
        (rabbit("ab", needs_replicas="b", unjoinable={"b": OLD_VERSION}), "ab", "other_version b"),
    ],
)
def test_node_joins_through_a_listed_member_and_gets_replicas_unless_something_blocks_that(
    observation, wanted, expected
):
    assert additions(RULES, observation, wanted) == expected


@pytest.mark.parametrize(
    ("verb", "observation", "operation"),
    [
        (PRUNE, rabbit("abc", needs_replicas="c"), "forget"),
        (CONNECT, rabbit("abc", needs_replicas="c"), "add_replica"),
        (CONNECT, rabbit("ab", needs_replicas="b"), "join"),
        (CONNECT, NO_TABLE, "join"),
    ],
)
def test_connect_adds_replicas_to_a_member_that_lacks_them_and_joins_any_other_node(verb, observation, operation):
    assert RULES.next_operation_for_node(verb, "c", observation.member_table) == operation


@pytest.mark.parametrize(
    ("observation", "accept_loss", "expected"),
    [
        (rabbit("ab", dead("c")), (), None),
        (rabbit("ab", dead("c", sole_replicas=ORDERS)), (), "last_copy"),
        (rabbit("ab", dead("c", sole_replicas=ORDERS)), ("queue:mail/*",), "last_copy"),
        (rabbit("ab", dead("c", sole_replicas=ORDERS)), ("queue:mail/*", "queue:shop/*"), None),
        (rabbit("ab", dead("c"), unremovable={"c": NEEDED}), ("*",), "blocked"),
        (rabbit("ab", voter("c", SILENT)), ("*",), "no_answer"),
        (rabbit("ab"), (), None),
        (NO_TABLE, (), None),
    ],
)
def test_member_with_the_only_replica_of_a_queue_stays_unless_that_loss_is_accepted(observation, accept_loss, expected):
    assert reason(replace(RULES, accept_loss=accept_loss).why_member_may_not_be_removed("c", observation)) == expected


@pytest.mark.parametrize(("drain", "cause"), [(True, "once a has its lost replicas"), (False, "policy.drain")])
def test_running_member_waits_for_lost_replicas_if_nothing_else_keeps_it(drain, cause):
    observation = cluster("abcd", driver_data=QueueFacts(frozenset(), {}, frozenset("ab")))
    (action,) = replace(RULES, drain=drain).plan_removals("d", frozenset("d"), observation, "")
    assert (action.refused, cause in action.detail) == (PRUNE, True)


def test_loss_is_accepted_only_for_the_named_queues():
    rules = replace(RULES, accept_loss=ORDERS)
    assert (rules.accepts_data_loss(ORDERS[0]), rules.accepts_data_loss("queue:shop/mail")) == (True, False)


@pytest.mark.parametrize("to_copy", [{}, {"c": "Grow the queue"}])
def test_removal_without_a_loss_is_offered_only_if_the_queues_can_be_copied(to_copy):
    observation = rabbit("ab", voter("c", sole_replicas=ORDERS), to_copy=to_copy)
    assert ("without a loss" in RULES.why_member_may_not_be_removed("c", observation).cause) is bool(to_copy)


@pytest.mark.parametrize(
    ("kind", "observation", "expected"),
    [
        (PRUNE, NO_TABLE, "changing"),
        (PRUNE, rabbit("bd", dead("a"), dead("c")), "changing"),
        (PRUNE, rabbit("ab", dead("c")), None),
        (PRUNE, rabbit("abc"), "prune_live"),
        (PRUNE, rabbit("ab", dead("c", sole_replicas=ORDERS)), "last_copy"),
        (CONNECT, rabbit("ab", joinable="c"), None),
        (CONNECT, rabbit("ab"), "changing"),
        (CONNECT, rabbit("ab", unjoinable={"c": OLD_VERSION}), "changing"),
        (CONNECT, rabbit("ab", joinable="c", blocker=PARTITION), "partitioned"),
        (CONNECT, rabbit("ab", dead("c", sole_replicas=ORDERS), joinable="c"), "last_copy"),
        (CONNECT, rabbit("abc", needs_replicas="c"), None),
        (CONNECT, rabbit("abc", needs_replicas="c", unjoinable={"c": OLD_VERSION}), "other_version"),
    ],
)
def test_planned_change_is_cancelled_if_the_node_or_the_called_member_has_changed(kind, observation, expected):
    assert cancellation(RULES, observation, Action(kind, "c", Reason.MISSING, "a")) == expected


@pytest.mark.parametrize(
    ("accept_loss", "expected"),
    [((), "last_copy c"), (("password:guest", "queue:*"), "last_copy c"), (("password:*",), "connect c via a")],
)
def test_join_replaces_only_the_passwords_that_are_accepted(accept_loss, expected):
    passwords = ("password:app", "password:guest")
    observation = cluster("ab", joinable="c", driver_data=QueueFacts(frozenset(), {}, passwords={"c": passwords}))
    rules = RabbitRules(reversible=False, accept_loss=accept_loss)
    assert additions(rules, observation, "abc") == expected
