# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks before a Redis step: whether slots may move, a repair may run, a node may join, and a member may stop."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster import (
    hand_back,
    maintenance,
    move_checks,
    newcomers,
    repairs,
    replication,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.placement import SlotMove
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.replies import StrayKeys
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.shard_servers import get_layout
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.shards import slot_set

from .._rules.builders import reason
from .test_redis_cluster import STALE, Fake, healthy, id_of, name, observed, report_of

FAILED = {"runs": False, "flags": "fail"}
LINK_DOWN = {"info": {"master_link_status": "down"}}
BEHIND = {"info": {"master_repl_offset": "0"}}
UNSAVED = {"info": {"rdb_last_bgsave_status": "err"}}
STRAY = {"stray_keys": StrayKeys(1, 0, (0,)), "info": {"redis_version": "8.4.0"}}
INTERRUPTED = {1: {"own": " ".join(f"[{slot}->-{id_of(2)}]" for slot in (5459, 5460))}}
SECOND_REPLICA = {7: {"primary": 1, "keys": 9}}


@pytest.fixture(autouse=True)
def _replicas_get_no_time_to_catch_up(monkeypatch):
    monkeypatch.setattr(replication, "_CATCH_UP", 0.0)


def table_of(changes, unlisted=()):
    """Return the table of three shards of two nodes. ``changes``: fields of ``Fake``, and ``users``, for each node."""
    nodes = healthy()
    for number, fields in changes.items():
        nodes[number] = replace(nodes.get(number, Fake()), **{one: fields[one] for one in fields if one != "users"})
        nodes[number].report = {"users": frozenset(fields.get("users", ())), **nodes[number].report}
    return observed(nodes, sorted(nodes.keys() - set(unlisted)), {}, {})[3].member_table


def memory(**fields):
    return {"info": {field: str(size) for field, size in fields.items()}}


def needs_replicas(count):
    return {"info": {"min_slaves_good_slaves": "1"}, "settings": {"min-replicas-to-write": str(count)}}


@pytest.mark.parametrize(
    ("changes", "unlisted", "expected"),
    [
        pytest.param({1: memory(used_memory=1000), 2: memory(maxmemory=600)}, [], None, id="half of the data fits"),
        pytest.param({1: memory(used_memory=1000), 2: memory(maxmemory=400)}, [], "data", id="only one move fits"),
        pytest.param({1: memory(used_memory=1000), 5: memory(maxmemory=400)}, [], "data", id="a small replica"),
        pytest.param({1: {**memory(used_memory=1000), "keys": 0}, 2: memory(maxmemory=1)}, [], None, id="no keys"),
        pytest.param({1: UNSAVED}, [], "data", id="the source takes no writes"),
        pytest.param({2: UNSAVED}, [], "data", id="the target takes no writes"),
        pytest.param({1: {"users": ["app"]}}, [], "data", id="the target lacks a user"),
        pytest.param({3: STRAY}, [], "data", id="a slot is divided"),
        pytest.param({2: needs_replicas(1)}, [], None, id="enough replicas"),
        pytest.param({2: needs_replicas(1), 5: FAILED}, [], "min_tolerance", id="a needed replica is down"),
        pytest.param({5: LINK_DOWN}, [], "unsteady", id="a replica is not in sync"),
        pytest.param({5: LINK_DOWN}, [5], None, id="a replica that leaves is not in sync"),
    ],
)
def test_slots_move_only_to_a_shard_that_can_hold_and_serve_their_keys(changes, unlisted, expected):
    moves = [SlotMove(name(1), name(2), slot_set([bounds])) for bounds in ((4096, 5460), (2731, 4095))]
    assert reason(move_checks.why_slots_may_not_move(get_layout(table_of(changes, unlisted)), moves, ())) == expected
    assert move_checks.why_slots_may_not_move(get_layout(table_of(changes, unlisted)), [], ()) is None


@pytest.mark.parametrize(
    ("changes", "unlisted", "expected"),
    [
        pytest.param(INTERRUPTED, [], ["finish_migration"], id="an open slot"),
        pytest.param({**INTERRUPTED, 6: {"runs": False}}, [], [], id="an open slot, and a silent member"),
        pytest.param({**INTERRUPTED, 3: FAILED}, [], [], id="an open slot, and unserved slots"),
        pytest.param({6: {"flags": "fail?"}}, [], ["meet"], id="a cut-off member"),
        pytest.param({**INTERRUPTED, 6: {"flags": "fail?"}}, [6], [], id="a cut-off member that is not listed"),
        pytest.param({7: {"primary": 4, "info": {"master_replid": "1"}}}, [], ["replicate"], id="a chained replica"),
        pytest.param(
            {7: {"primary": 4, "info": {"master_replid": "1"}}, 2: {"flags": "fail"}},
            [],
            [],
            id="gossip has not settled",
        ),
        pytest.param({1: {"runs": False, "flags": "noaddr"}, 4: LINK_DOWN}, [1], ["failover"], id="a lost primary"),
        pytest.param({1: FAILED, 4: LINK_DOWN}, [1], [], id="a primary that the members fail over"),
        pytest.param(
            {1: {"runs": False, "flags": "noaddr"}, 4: LINK_DOWN}, [], [], id="a primary that may be a listed node"
        ),
    ],
)
def test_repair_is_planned_only_while_no_other_fault_makes_it_unsafe(changes, unlisted, expected):
    assert [str(action.operation) for action in repairs.plan_repairs(table_of(changes, unlisted))] == expected


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, None),
        (INTERRUPTED, "changing"),
        ({1: {"own": f"[0->-{id_of(2)}]"}}, "changing"),
        ({2: {"flags": "fail"}}, "unsteady"),
        ({6: {"flags": "fail?"}}, "partitioned"),
        ({6: {"runs": False}}, "no_answer"),
    ],
)
def test_no_change_is_allowed_while_slots_are_open_or_the_members_disagree(changes, expected):
    assert reason(repairs.why_changes_are_blocked(table_of(changes))) == expected


@pytest.mark.parametrize(
    ("fields", "member_ids", "expected"),
    [
        pytest.param({}, [1], True, id="empty"),
        pytest.param({}, [1, 7], False, id="a member"),
        pytest.param({"knows": set()}, [1], False, id="alone"),
        pytest.param({"keys": 1}, [1], False, id="has keys"),
        pytest.param({"slots": "0"}, [1], False, id="has a slot"),
        pytest.param({"own": f"[0-<-{id_of(1)}]"}, [1], False, id="imports a slot"),
        pytest.param({"primary": 1}, [1], False, id="a replica"),
        pytest.param({"knows": {1, 2}}, [1], False, id="linked to another cluster"),
    ],
)
def test_only_an_empty_node_that_knows_only_members_may_be_reset_for_its_join(fields, member_ids, expected):
    report = report_of(7, {**healthy(), 7: Fake(**{"knows": {1}, **fields})})
    assert newcomers.is_half_joined(report, set(map(id_of, member_ids))) == expected


@pytest.mark.parametrize("primary", [0, 1], ids=["primary", "replica"])
def test_advice_to_reset_a_foreign_node_saves_its_keys_first(primary):
    report = report_of(7, {**healthy(), 7: Fake(knows={1}, keys=1, primary=primary)})
    before, _reset, _after = newcomers.why_node_may_not_join(report).cause.partition("CLUSTER RESET")
    assert (report.cli.replica_save_advice if primary else f"with {report.cli.save_command}") in before
    assert ("FLUSHALL" in before) == (not primary)


def as_text(risks):
    return ", ".join(f"{one.member[7]} {one.code}{' lasting' * one.is_lasting}" for one in risks)


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        pytest.param({}, "", id="healthy"),
        pytest.param({1: {"users": ["app"]}}, "1 data", id="the heir lacks a user"),
        pytest.param({4: {"info": {"master_link_status": "down", "loading": "1"}}}, "", id="the replica is copying"),
        pytest.param({1: STRAY, 4: UNSAVED}, "1 data", id="a replica has a copy of the stray keys"),
        pytest.param({4: UNSAVED}, "1 data", id="the replica would refuse writes"),
        pytest.param({4: LINK_DOWN}, "1 no_quorum", id="the replica has no link"),
        pytest.param({1: {"settings": {"save": ""}}, 4: FAILED}, "1 last_copy", id="the only copy is in memory"),
        pytest.param({1: {"settings": {"save": ""}, "keys": 0}, 4: FAILED}, "", id="it has no keys"),
        pytest.param({1: {"settings": {"save": ""}}, 4: UNSAVED}, "1 data", id="a replica has a copy"),
        pytest.param({4: FAILED}, "", id="the only copy is saved"),
        pytest.param({4: needs_replicas(1)}, "1 min_tolerance", id="the heir needs a replica"),
        pytest.param({1: needs_replicas(1)}, "4 min_tolerance", id="the primary needs its replica"),
        pytest.param({1: needs_replicas(1), 4: FAILED}, "", id="that replica is down already"),
        pytest.param({1: needs_replicas(1), 4: BEHIND}, "1 no_quorum, 4 min_tolerance", id="that replica is behind"),
        pytest.param({1: needs_replicas(1), 7: {"primary": 1, **needs_replicas(1)}}, "", id="another replica stays"),
        pytest.param({7: {"primary": 4, "info": {"master_replid": "1"}}}, "7 data, 4 data", id="a chain of replicas"),
        pytest.param({4: {"info": STALE, "keys": 99}}, "1 no_quorum, 4 data", id="a replica may have the only copy"),
        pytest.param({4: {"info": STALE, "keys": 0}}, "1 no_quorum", id="an empty replica dials an old address"),
    ],
)
def test_stop_that_would_cost_keys_or_writes_is_reported(changes, expected):
    assert as_text(maintenance.build_maintenance_readiness(table_of(changes)).risks) == expected


@pytest.mark.parametrize(
    ("changes", "stopping", "expected"),
    [
        pytest.param({}, [1, 7], "", id="a fit replica stays"),
        pytest.param({1: {"settings": None}}, [4, 7], "", id="the primary stays, and needs no proof"),
        pytest.param({4: UNSAVED}, [1, 7], "1 data lasting", id="it would refuse writes"),
        pytest.param({1: {"users": ["app"]}}, [1, 7], "1 data lasting", id="it lacks a user"),
        pytest.param({1: {"users": ["app"]}}, [1, 5], "", id="one member of each shard"),
        pytest.param({2: {"users": ["app"]}, 8: {"primary": 2}}, [2, 8], "2 data lasting", id="in another shard"),
        pytest.param({2: {"users": ["app"]}, 8: {"primary": 2}}, [1, 4, 7, 2, 8], "2 data lasting", id="in two shards"),
        pytest.param({4: needs_replicas(1)}, [1, 7], "1 min_tolerance lasting", id="it needs a replica"),
        pytest.param({1: needs_replicas(1)}, [4, 7], "4 min_tolerance lasting", id="the primary needs a replica"),
        pytest.param({1: needs_replicas(1), 8: {"primary": 1}}, [4, 7], "", id="a third replica stays"),
        pytest.param({1: needs_replicas(1), 8: {"primary": 1, **FAILED}}, [4, 7], "4 min_tolerance", id="it is down"),
    ],
)
def test_members_of_one_shard_stop_together_only_if_the_rest_can_serve_it(changes, stopping, expected):
    readiness = maintenance.build_maintenance_readiness(table_of({**SECOND_REPLICA, **changes}))
    assert as_text(readiness.joint_risks(set(map(name, stopping)))) == expected


@pytest.mark.parametrize("changes", [INTERRUPTED, {2: {"flags": "fail"}}], ids=["open slots", "gossip has not settled"])
def test_no_member_may_stop_while_a_failover_could_fail_or_lose_slots(changes):
    assert maintenance.build_maintenance_readiness(table_of(changes)).problem


@pytest.mark.parametrize(
    ("timeouts", "seconds"), [({}, 0), ({5: "2000"}, 8), ({5: "2000", 6: "3000"}, 12), ({5: ""}, 60)]
)
def test_hand_back_allows_for_the_last_election_of_each_former_primary(timeouts, seconds):
    layout = get_layout(
        table_of({number: {"settings": {"cluster-node-timeout": timeouts[number]}} for number in timeouts})
    )
    for server in [layout.servers[name(number)] for number in timeouts]:
        layout.servers[server.name] = server._replace(report=replace(server.report, was_candidate=True))
    assert hand_back.plan_hand_back(placed(layout, "aababc"), list(map(name, (4, 5, 6)))).delay == seconds


@pytest.mark.parametrize(
    ("changes", "former", "move"),
    [
        pytest.param({}, [4, 2, 3], (name(1), name(4)), id="it helps"),
        pytest.param({}, [1, 4, 2, 3], None, id="the primary was one before"),
        pytest.param({6: {"primary": 2}}, [4, 2, 3], None, id="a shard has no replica"),
    ],
)
def test_shard_is_handed_back_only_if_the_cluster_then_survives_more_failures(changes, former, move):
    layout = placed(get_layout(table_of(changes)), "aabcbc")
    assert hand_back.plan_hand_back(layout, list(map(name, former))).move == move


def placed(layout, hosts):
    """Return the layout with one letter as the host of each member."""
    members = {
        one: layout.members[one]._replace(host=host) for one, host in zip(sorted(layout.members), hosts, strict=False)
    }
    return replace(layout, members=members)
