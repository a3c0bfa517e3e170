# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each rule of Redis Cluster at its boundary: the check before a step, creation, roles and removals."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster import replication
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.operations import RedisOperation
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.rules import ShardedRules
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code, Finding
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, REFUSE, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason

from .._rules.builders import reason
from .test_redis_cluster import STALE, THIRDS, Fake, empty, healthy, id_of, name, observed, planned

RULES = ShardedRules(reversible=False)
NO_TABLE = Observation({})
QUARTERS = {1: Fake("0-4095"), 2: Fake("4096-8191"), 3: Fake("8192-12287"), 7: Fake("12288-16383")}
FAILED = {"runs": False, "flags": "fail"}
DEAD_PRIMARY = {1: Fake(THIRDS[0], **FAILED)}
LOST_PRIMARY = {1: Fake(THIRDS[0], runs=False, flags="noaddr")}
LOST_SHARD = {**DEAD_PRIMARY, 4: None}
SILENT_REPLICA = {6: Fake(primary=3, runs=False)}
CHAINED = {7: Fake(primary=4, keys=9, info={"master_replid": "1"})}
NEW = {**{number: Fake() for number in (1, 2, 3)}, 4: None, 5: None, 6: None}
COPYING = {"master_link_status": "down", "master_sync_in_progress": "1"}
TOO_SMALL = {"maxmemory": "100", "maxmemory_policy": "noeviction"}
LARGE = {"used_memory": "200"}
NEEDS_REPLICAS = {"min_slaves_good_slaves": "0"}


@pytest.fixture(autouse=True)
def _replicas_get_no_time_to_catch_up(monkeypatch):
    monkeypatch.setattr(replication, "_CATCH_UP", 0.0)


def nodes_with(changes):
    """Return three shards of two nodes with these changes. None takes a node out."""
    return {number: node for number, node in {**healthy(), **changes}.items() if node}


def seen(changes, unlisted=(), policy=None, **config):
    """Return the rules and the observation. The source lists all nodes except ``unlisted``."""
    nodes = nodes_with(changes)
    _topology, driver, _desired, observation = observed(nodes, sorted(nodes.keys() - unlisted), policy, config)
    return driver.rules, observation


def steps(changes, unlisted=(), policy=None, **config):
    """Return the plan as a text such as "meet 7, changing 4"."""
    nodes = nodes_with(changes)
    found = planned(nodes, sorted(nodes.keys() - unlisted), policy, **config)
    return ", ".join(f"{step} {number}" for step, number in found)


def member(observation, number):
    """Return the member's name in the table, which is its id if the source does not list it and it is down."""
    return name(number) if name(number) in observation.member_table.by_name else id_of(number)


def step(operation, node, observer=2, why=Reason.MISSING):
    return Action(CONNECT, name(node), why, name(observer), operation=RedisOperation[operation])


def test_nothing_is_decided_without_a_member_list():
    node = name(1)
    assert reason(RULES.why_step_is_unsafe(step("MEET", 1), NO_TABLE)) == "no_quorum"
    assert reason(RULES.why_all_removals_are_blocked(NO_TABLE)) == "no_quorum"
    assert not RULES.is_timed_out_change_over(node, NO_TABLE)
    assert not RULES.is_member_in_sync(node, NO_TABLE)
    assert not list(RULES.plan_additions(Discovery.complete([]), NO_TABLE, frozenset({node}), frozenset({node})))


def test_node_that_is_not_a_member_needs_no_removal():
    node = name(9)
    for observation in (NO_TABLE, seen({})[1]):
        assert RULES.why_member_may_not_be_removed(node, observation) is None
        assert not list(RULES.plan_removals(node, frozenset({node}), observation, ""))
        assert not RULES.find_dependent_members(node, observation)
        assert RULES.next_operation_for_node(PRUNE, node, observation.member_table) == "forget"


def test_unanswered_command_may_still_run_only_on_a_frozen_node():
    rules, observation = seen({**SILENT_REPLICA, 5: Fake(primary=2, **FAILED)})
    called = (name(1), name(5), name(6), id_of(6))
    assert [rules.is_timed_out_change_over(one, observation) for one in called] == [True, True, False, False]


def test_step_is_not_outdated_because_its_node_has_other_steps():
    assert not RULES.is_action_outdated(step("REPLICATE", 7), seen({7: Fake()})[1].member_table)


@pytest.mark.parametrize(
    ("changes", "action", "expected"),
    [
        ({7: empty()}, step("MEET", 7), None),
        ({7: empty(), **SILENT_REPLICA}, step("MEET", 7), "no_answer"),
        ({7: Fake(knows=set(), keys=1)}, step("MEET", 7), "changing"),
        (NEW, step("ADD_SLOTS", 1), None),
        ({**NEW, 3: Fake(flags="fail?")}, step("ADD_SLOTS", 1), "partitioned"),
        ({**NEW, 4: empty()}, step("ADD_SLOTS", 1), "changing"),
        ({**NEW, 3: Fake(keys=1)}, step("ADD_SLOTS", 1), "changing"),
        ({7: Fake()}, step("REPLICATE", 7, 1), None),
        ({**NEW, 1: Fake("0-16383"), 3: None}, step("REPLICATE", 2, 1), None),
        ({7: Fake(), **SILENT_REPLICA}, step("REPLICATE", 7, 1), "no_answer"),
        ({7: Fake(), **DEAD_PRIMARY}, step("REPLICATE", 7, 2), "changing"),
        ({7: empty()}, step("REPLICATE", 7, 1), "changing"),
        ({7: Fake(), 8: Fake()}, step("REPLICATE", 7, 8), "changing"),
        ({7: Fake(), 8: Fake(primary=7)}, step("REPLICATE", 7, 1), "changing"),
        ({4: None}, step("REPLICATE", 1, 2), "changing"),
        ({}, step("FAILOVER", 4, 1), None),
        ({}, step("FAILOVER", 5, 1), "changing"),
        ({7: Fake(), 8: Fake(primary=7)}, step("FAILOVER", 8, 7), "changing"),
        ({7: Fake()}, step("MIGRATE_SLOTS", 7), None),
        ({}, step("MIGRATE_SLOTS", 4), "changing"),
        ({7: Fake(info={"redis_version": "6.2.0"})}, step("MIGRATE_SLOTS", 7), "other_version"),
        (LOST_PRIMARY, step("FAILOVER", 4, 3, Reason.REPAIR), None),
        (LOST_PRIMARY, step("FAILOVER", 5, 3, Reason.REPAIR), "changing"),
        (CHAINED, step("REPLICATE", 7, 1, Reason.REPAIR), None),
        (CHAINED, step("REPLICATE", 7, 2, Reason.REPAIR), "changing"),
        ({}, step("REPLICATE", 4, 1, Reason.REPAIR), "changing"),
    ],
)
def test_step_is_taken_only_if_the_cluster_is_still_as_the_plan_expects(changes, action, expected):
    rules, observation = seen(changes, unlisted=[1] if changes is LOST_PRIMARY else [])
    assert reason(rules.why_step_is_unsafe(action, observation)) == expected


def test_replica_may_follow_a_primary_without_slots_only_with_rebalance():
    rules, observation = seen({7: Fake(), 8: Fake(info={"redis_version": "6.2.0"})}, rebalance=True)
    assert rules.why_step_is_unsafe(step("REPLICATE", 8, 7), observation) is None


@pytest.mark.parametrize(
    ("changes", "number", "unlisted", "expected"),
    [
        ({}, 4, [4], None),
        ({}, 4, [], "changing"),
        ({}, 9, [], "changing"),
        ({1: Fake(THIRDS[0], own=f"[0->-{id_of(2)}]")}, 4, [4], "changing"),
        ({6: Fake(primary=3, **FAILED)}, 4, [4], "no_answer"),
        ({6: Fake(primary=3, **FAILED)}, 4, [4, 6], None),
        ({6: Fake(primary=3, runs=False, flags="noaddr"), 9: Fake(runs=False, knows=set())}, 6, [6], "changing"),
        (DEAD_PRIMARY, 1, [1], "owns_slots"),
        (DEAD_PRIMARY, 4, [1, 4], "last_copy"),
        (DEAD_PRIMARY, 5, [1, 5], "changing"),
        ({7: Fake()}, 7, [7], None),
        ({7: Fake(keys=1)}, 7, [7], "data"),
        ({7: Fake(**FAILED), 8: Fake(primary=7)}, 8, [7, 8], None),
        ({4: Fake(primary=1, keys=9, info=STALE)}, 1, [1], "last_copy"),
        ({}, 1, [1], "min_nodes"),
        (QUARTERS, 7, [7], None),
        ({**QUARTERS, 7: Fake("12288-16383", info={"redis_version": "8.8.0"})}, 7, [7], "other_version"),
    ],
)
def test_member_is_removed_only_if_it_is_still_unlisted_and_no_data_depends_on_it(changes, number, unlisted, expected):
    rules, observation = seen(changes, unlisted)
    action = Action(PRUNE, member(observation, number), Reason.NOT_DESIRED, name(2))
    assert reason(rules.why_step_is_unsafe(action, observation)) == expected


def test_member_is_in_sync_if_it_owns_slots_or_has_copied_its_primary_directly():
    rules, observation = seen({**CHAINED, 5: Fake(primary=2, info=COPYING), 8: Fake()})
    assert [number for number in range(1, 9) if rules.is_member_in_sync(name(number), observation)] == [1, 2, 3, 4, 6]


@pytest.mark.parametrize(
    ("changes", "why", "expected", "says"),
    [
        ({7: empty()}, "it is behind", "repair meet replicate refusal", "is empty"),
        ({7: Fake()}, "", "repair meet replicate refusal", "is empty"),
        ({7: Fake()}, "it is behind", "repair meet replicate refusal", "it is behind"),
        ({7: empty(), **DEAD_PRIMARY}, "", "repair", "no running primary serves"),
    ],
)
def test_empty_node_returns_from_maintenance_only_as_a_replica_and_not_during_an_outage(changes, why, expected, says):
    actions = {
        step("FAILOVER", 4, why=Reason.REPAIR): "repair",
        step("MEET", 7): "meet",
        step("MEET", 8): "another node",
        step("REPLICATE", 7): "replicate",
        step("MIGRATE_SLOTS", 7): "slots",
        Action(REFUSE, name(7), Reason.DATA, refused=CONNECT): "refusal",
    }
    table = seen(changes)[1].member_table
    chosen, cause = RULES.plan_return_of_empty_node(name(7), list(actions), table, why)
    assert (" ".join(actions[one] for one in chosen), says in cause) == (expected, True)


def test_replica_has_returned_once_no_step_is_left():
    assert RULES.plan_return_of_empty_node(name(4), [], seen({})[1].member_table, "") == ([], "")


def fresh(count):
    return {number: empty() if number <= count else None for number in range(1, 8)}


@pytest.mark.parametrize(
    ("changes", "config", "expected"),
    [
        (fresh(3), {}, "meet 2, meet 3, add_slots 1"),
        (fresh(2), {}, "min_nodes 1, min_nodes 2"),
        (fresh(3), {"create": False}, "no_cluster 1, no_cluster 2, no_cluster 3"),
        ({**fresh(3), 4: Fake(runs=False, knows=set())}, {}, "no_answer 4, unseen 1, unseen 2, unseen 3"),
        (fresh(5), {"replicas": 1}, ", ".join(f"min_nodes {number}" for number in range(1, 6))),
        (
            fresh(6),
            {"replicas": 1},
            "meet 2, meet 3, meet 4, meet 5, meet 6, add_slots 1, replicate 4, replicate 5, replicate 6",
        ),
        ({**NEW, 4: Fake(primary=1), 5: Fake(), 6: Fake()}, {"replicas": 1}, "add_slots 1, replicate 5, replicate 6"),
        ({**NEW, 3: Fake(keys=1)}, {}, "data 1, data 2, data 3"),
        ({**NEW, 1: Fake(THIRDS[0])}, {}, "add_slots 1"),
        ({**NEW, 1: Fake(THIRDS[0])}, {"create": False}, ""),
        ({**NEW, 3: Fake(knows={1, 2}), 4: empty()}, {}, "meet 3, meet 4, add_slots 1"),
    ],
)
def test_cluster_is_created_only_on_request_from_enough_nodes_that_all_respond_and_have_no_keys(
    changes, config, expected
):
    assert steps(changes, **{"create": True, **config}) == expected


def test_no_cluster_is_created_from_nodes_that_have_an_unlisted_peer():
    assert steps({**NEW, 4: Fake()}, [4], {"prune": False}, create=True).endswith("data 1, data 2, data 3")


@pytest.mark.parametrize(
    ("changes", "unlisted", "limit"),
    [
        ({7: Fake(primary=1)}, [], 2),
        ({7: Fake(primary=1)}, [1], 1),
        ({7: Fake(primary=1)}, [1, 4, 7], 2),
        ({7: Fake(primary=1), **DEAD_PRIMARY}, [1], 2),
    ],
)
def test_default_number_of_replicas_is_that_of_the_largest_shard_without_a_successor(changes, unlisted, limit):
    rules, observation = seen(changes, unlisted)
    assert rules.replica_limit(observation.member_table.driver_data) == limit


@pytest.mark.parametrize(
    ("changes", "unlisted", "config", "expected"),
    [
        ({7: empty(), **DEAD_PRIMARY}, [], {"replicas": 2}, "meet 7"),
        ({7: Fake(), 8: Fake(primary=7)}, [], {"replicas": 2}, ""),
        ({7: Fake(), 8: Fake(primary=7)}, [], {"rebalance": True}, "migrate_slots 7"),
        ({7: Fake(), 8: Fake(primary=7), 9: Fake()}, [], {"replicas": 1}, ""),
        ({7: Fake(info={"redis_version": "6.2.0"})}, [], {"rebalance": True}, "other_version 7"),
        ({6: Fake(primary=1)}, [], {}, ""),
        ({6: Fake(primary=1)}, [], {"replicas": 1}, "replicate 6"),
        ({6: Fake(primary=1), 5: Fake(primary=2, **FAILED)}, [], {"replicas": 1}, ""),
        ({6: Fake(primary=1), 7: Fake()}, [], {"replicas": 1}, "replicate 7"),
        ({1: Fake("0-99"), 2: Fake("100-10922")}, [], {}, ""),
        ({1: Fake("0-99"), 2: Fake("100-10922")}, [], {"rebalance": True}, "migrate_slots 1"),
    ],
)
def test_replicas_and_slots_move_only_on_request_and_while_every_listed_member_runs(
    changes, unlisted, config, expected
):
    assert steps(changes, unlisted, **config) == expected


@pytest.mark.parametrize(("spares", "expected"), [((7, 8), "replicate 8, migrate_slots 7"), ((7,), "min_tolerance 7")])
def test_new_primary_that_needs_a_replica_to_take_writes_gets_slots_only_together_with_one(spares, expected):
    assert steps({number: Fake(info=NEEDS_REPLICAS) for number in spares}, rebalance=True) == expected


@pytest.mark.parametrize(
    ("changes", "unlisted", "policy", "expected"),
    [
        ({}, [1], {"drain": False}, "drain 1"),
        ({}, [1], {}, "failover 4, changing 1"),
        ({7: Fake()}, [1, 4], {}, "changing 1, changing 4, replicate 7"),
        ({4: Fake(primary=1, info=COPYING)}, [1], {}, "changing 1"),
        ({4: Fake(primary=1, info=COPYING), 7: Fake(primary=1)}, [1, 7], {}, "changing 1, changing 7"),
        ({1: Fake(THIRDS[0], info=LARGE), 4: Fake(primary=1, info=TOO_SMALL)}, [1], {}, "data 1"),
    ],
)
def test_unlisted_primary_hands_over_only_to_a_listed_replica_that_can_hold_its_data(
    changes, unlisted, policy, expected
):
    assert sorted(steps(changes, unlisted, policy).split(", ")) == sorted(expected.split(", "))


@pytest.mark.parametrize(
    ("changes", "unlisted", "policy", "config", "expected"),
    [
        ({}, [4], {}, {}, "forget 4"),
        ({}, [4, 5], {}, {}, "forget 4, changing 5"),
        ({6: Fake(primary=3, **FAILED)}, [4, 6], {}, {}, "changing 4, forget 6"),
        ({}, [4], {}, {"replicas": 1}, "min_tolerance 4"),
        ({}, [4], {"min_tolerance": 1}, {}, "min_tolerance 4"),
        ({1: Fake(THIRDS[0], info={"min_slaves_good_slaves": "1"})}, [4], {}, {}, "min_tolerance 4"),
        ({7: Fake(primary=1)}, [4], {}, {"replicas": 1}, "forget 4"),
        ({4: Fake(primary=1, info=COPYING)}, [4], {}, {"replicas": 1}, "forget 4"),
        ({7: Fake(primary=1, info=COPYING)}, [4], {}, {}, "changing 4"),
        ({1: Fake(THIRDS[0], info=LARGE), 7: Fake(primary=1, info=TOO_SMALL)}, [4], {}, {}, "data 4"),
        (
            {1: Fake(THIRDS[0], info=LARGE), 4: Fake(primary=1, info=TOO_SMALL), 7: Fake(primary=1, info=TOO_SMALL)},
            [4],
            {},
            {},
            "forget 4",
        ),
        ({7: empty()}, [4], {}, {}, "changing 4, meet 7, replicate 7"),
        ({7: Fake()}, [4], {}, {}, "changing 4, replicate 7"),
        ({7: Fake(), 8: Fake(primary=1)}, [4], {}, {"replicas": 1}, "forget 4"),
        ({7: Fake()}, [7], {}, {"replicas": 1}, "forget 7"),
        ({4: Fake(primary=1, **FAILED), 7: empty()}, [4], {}, {}, "forget 4, meet 7, replicate 7"),
        ({**LOST_SHARD, 7: empty()}, [1], {"accept_loss": ["*"]}, {}, "changing 1, meet 7"),
    ],
)
def test_running_replica_stays_until_its_shard_has_enough_others_that_can_take_over(
    changes, unlisted, policy, config, expected
):
    assert steps(changes, unlisted, policy, **config) == expected


def test_no_primary_is_drained_while_no_listed_primary_has_slots():
    rules, observation = seen({}, [1, 2, 3])
    assert reason(rules.why_step_is_unsafe(Action(PRUNE, name(1), Reason.NOT_DESIRED), observation)) == "last_copy"


@pytest.mark.parametrize(
    ("changes", "number", "expected"),
    [
        ({}, 1, "min_tolerance"),
        ({6: None}, 1, None),
        ({**QUARTERS, 8: Fake(primary=7)}, 1, None),
        ({1: Fake("0-8191"), 2: Fake("8192-16383"), 3: None, 6: None}, 1, None),
    ],
    ids=["3 primaries", "a shard without a replica", "4 primaries", "2 primaries"],
)
def test_drain_is_refused_only_if_it_takes_the_tolerance_below_the_minimum(changes, number, expected):
    rules, observation = seen(changes, [number], {"min_tolerance": 1}, min_primaries=1)
    assert reason(rules.why_step_is_unsafe(Action(PRUNE, name(number), Reason.NOT_DESIRED), observation)) == expected


OLDER_COPY = {"older_copies": {name(1): name(4)}}
LOST_CONFIGURATION = {name(9): Finding("it has lost nodes.conf", Code.CONFIGURATION_LOST)}


@pytest.mark.parametrize(
    ("changes", "layout", "foreign_nodes", "advice", "is_offered"),
    [
        (LOST_SHARD, {}, {}, "if it runs. To accept", True),
        (LOST_SHARD, {}, {name(9): Finding("it has keys", Code.FOREIGN_NODE)}, "if it runs. To accept", True),
        (LOST_SHARD, {}, LOST_CONFIGURATION, "Do not accept the loss yet", False),
        ({**DEAD_PRIMARY, 4: Fake(primary=1, **FAILED)}, {}, {}, "start it first", True),
        (
            {**DEAD_PRIMARY, 4: Fake(primary=1, info={"master_link_down_since_seconds": "-1"})},
            {},
            {},
            "if it runs. To accept",
            True,
        ),
        (
            {**DEAD_PRIMARY, 4: Fake(primary=1, info={"master_link_down_since_seconds": "-1"})},
            OLDER_COPY,
            {},
            "FORCE",
            False,
        ),
        ({1: Fake(THIRDS[0], runs=False), 4: None}, {}, {}, "not considered dead", False),
    ],
)
def test_slots_of_a_dead_primary_are_offered_for_loss_only_if_no_running_node_may_have_them(
    changes, layout, foreign_nodes, advice, is_offered
):
    rules, observation = seen(changes)
    table = observation.member_table
    table = replace(table, foreign_nodes=foreign_nodes, driver_data=replace(table.driver_data, **layout))
    observation = replace(observation, member_table=table)
    refusal = rules.why_member_may_not_be_removed(name(1), observation)
    assert (advice in refusal.cause, refusal.doubted) == (True, ("slots:0-5460",) * is_offered)
    accepted = replace(rules, accept_loss=("slots:*",)).why_member_may_not_be_removed(name(1), observation)
    assert accepted is None or accepted.code != "last_copy"


def test_replicas_depend_on_their_primary():
    rules, observation = seen({})
    assert [list(rules.find_dependent_members(name(n), observation)) for n in (1, 4)] == [[name(4)], []]


def test_connect_begins_with_a_meet():
    assert RULES.next_operation_for_node(CONNECT, name(7), None) == "meet"


def additions(rules, observation, wanted, is_partial=False):
    """Return each addition as its operation or refusal, its node, and the primary of a new replica."""
    discovery = Discovery.partial([], ["cut short"]) if is_partial else Discovery.complete([])
    wanted, numbers = frozenset(map(name, wanted)), {name(number): number for number in range(10)}
    return ", ".join(
        f"{one.reason if one.refused else one.operation} {numbers[one.node]}"
        + (f" of {numbers[one.observer]}" if one.kind == CONNECT and one.operation == "replicate" else "")
        for one in rules.plan_additions(discovery, observation, wanted, wanted)
    )


@pytest.mark.parametrize(
    ("changes", "unlisted", "config", "expected"),
    [
        pytest.param(
            {6: None, 7: Fake(), 8: Fake(), 9: Fake()},
            {1, 4},
            {"replicas": 1},
            "replicate 7 of 1, replicate 9 of 3",
            id="two spare nodes are reserved for an unlisted shard",
        ),
        pytest.param({**QUARTERS, 8: Fake()}, {7}, {"replicas": 1}, "", id="a primary that is drained gets no replica"),
        pytest.param(
            {**QUARTERS, 8: Fake()},
            {7},
            {"replicas": 0},
            "replicate 8 of 7",
            id="one node replaces a shard without replicas",
        ),
        pytest.param(
            {7: Fake(), 8: Fake(primary=7), 9: Fake()}, {8}, {}, "", id="a primary without slots gets no replica"
        ),
        pytest.param(
            {4: Fake(primary=1, info={**STALE, "master_replid": "1"}), 7: Fake()},
            set(),
            {"replicas": 2},
            "replicate 4 of 1, replicate 7 of 1",
            id="a replica that dials an old address counts once",
        ),
        pytest.param({**CHAINED, 6: None}, set(), {}, "replicate 7 of 1", id="a chained replica stays in its shard"),
        pytest.param(
            {7: Fake(info=NEEDS_REPLICAS), 8: Fake(info={"redis_version": "6.2.0"})},
            set(),
            {"rebalance": True},
            "other_version 8, min_tolerance 7",
            id="a refused replica does not count",
        ),
        pytest.param(
            {7: Fake(info=NEEDS_REPLICAS, settings={"min-replicas-to-write": "2"}), 8: Fake(primary=7)},
            set(),
            {"rebalance": True},
            "min_tolerance 7",
            id="an existing replica counts once",
        ),
    ],
)
def test_spare_node_goes_to_a_shard_that_stays_and_lacks_a_replica(changes, unlisted, config, expected):
    assert additions(*seen(changes, unlisted, **config), nodes_with(changes).keys() - unlisted) == expected


@pytest.mark.parametrize(("drain", "is_partial"), [(False, False), (True, True)])
def test_unlisted_primary_gets_no_successor_without_drain_or_from_a_partial_discovery(drain, is_partial):
    assert additions(*seen({7: Fake()}, [1, 4], {"drain": drain}), [2, 3, 5, 6, 7], is_partial) == ""


def test_surplus_replica_is_not_moved_while_it_is_not_ready():
    assert additions(*seen({6: Fake(primary=1)}, replicas=1), range(1, 6)) == ""


def test_new_primary_is_the_spare_node_on_the_machine_with_the_fewest_primaries():
    rules, observation = seen({7: Fake(), 8: Fake()}, rebalance=True)
    members = observation.member_table.driver_data.members
    members[name(7)] = members[name(7)]._replace(host=members[name(1)].host)
    assert additions(rules, observation, range(1, 9)) == "replicate 7 of 8, migrate_slots 8"


@pytest.mark.parametrize(("replicas", "expected"), [(None, "drain 7"), (0, "failover 8, changing 7")])
def test_shard_is_handed_over_instead_of_drained_if_listed_nodes_give_it_all_its_replicas(replicas, expected):
    config = {} if replicas is None else {"replicas": replicas}
    assert steps({**QUARTERS, 8: Fake(primary=7)}, [7], **config) == expected


def test_dead_primary_without_slots_is_removed_although_it_has_a_replica():
    assert steps({7: Fake(**FAILED), 8: Fake(primary=7)}, [7]) == "forget 7"


def removal_of(number, rules, observation):
    """Return the last action of a plan that removes only this member."""
    *_earlier, last = rules.plan_removals(name(number), frozenset({name(number)}), observation, "")
    return last


@pytest.mark.parametrize("flags", ["", "fail"])
def test_member_stays_while_an_unreachable_member_that_stays_could_bring_it_back(flags):
    assert removal_of(4, *seen({6: Fake(primary=3, runs=False, flags=flags)}, [4, 6])).reason == "no_answer"


def test_replica_of_an_unlisted_primary_waits_for_no_spare_node_and_needs_no_drain():
    assert removal_of(4, *seen({7: Fake()}, [1, 4], {"drain": False})).kind == PRUNE


@pytest.mark.parametrize(
    ("node", "is_explained"), [(empty(), False), (Fake(runs=False, knows=set()), False), (Fake(knows={1, 2, 3}), True)]
)
def test_removal_names_the_first_node_that_must_join_and_explains_a_join_that_did_not_finish(node, is_explained):
    detail = removal_of(4, *seen({7: node, 8: empty()}, [4])).detail
    assert (name(7) in detail, "In the last attempt" in detail) == (True, is_explained)


def test_primary_does_not_hand_over_to_a_replica_that_lacks_its_users():
    rules, observation = seen({}, [1])
    servers = observation.member_table.driver_data.servers
    for node, users in ((name(1), {"default", "app"}), (name(4), {"default"})):
        servers[node] = servers[node]._replace(report=replace(servers[node].report, users=frozenset(users)))
    assert removal_of(1, rules, observation).reason == "data"
