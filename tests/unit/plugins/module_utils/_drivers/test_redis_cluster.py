# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From the replies of Redis nodes to a plan, without servers: parsing, the shard map, the rules and the placement."""

import asyncio
from dataclasses import dataclass, field, replace
from itertools import pairwise

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster import (
    misdirected,
    placement,
    replication,
    replies,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.driver import RedisClusterDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.shard_servers import Layout
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.shards import (
    ALL_SLOTS,
    ShardMember,
    slot_count,
    slot_ranges,
    slot_set,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError, UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.stopping import StopRules
from hypothesis import given
from hypothesis import strategies as st

from tests.harness.planner import plan

THIRDS = ("0-5460", "5461-10922", "10923-16383")
POLICY = {"absent_for": 0, "confirmations": 1, "max_prune": "100%", "prune_live": True, "drain": True}


def id_of(number):
    return f"{number:040x}"


def name(number):
    return f"10.0.0.{number}:6379"


@dataclass
class Fake:
    """One node. ``flags``: how the others see it. ``own``: what only its own line has. ``knows``: None for all.

    ``report``: fields that replace those of its ``NodeReport``.
    """

    slots: str = ""
    primary: int = 0
    runs: bool = True
    flags: str = ""
    own: str = ""
    knows: set[int] | None = None
    keys: int = 0
    info: dict[str, str] = field(default_factory=dict)
    settings: dict[str, str] | None = field(default_factory=dict)
    report: dict[str, object] = field(default_factory=dict)
    stray_keys: replies.StrayKeys | None = None


def healthy():
    return {
        **{n: Fake(THIRDS[n - 1], keys=9) for n in (1, 2, 3)},
        **{n: Fake(primary=n - 3, keys=9) for n in (4, 5, 6)},
    }


def report_of(number, nodes):
    me, lines = nodes[number], []
    known = {n for n, one in nodes.items() if one.knows is None} if me.knows is None else me.knows
    for other in sorted({number, *known}):
        node, is_me = nodes[other], other == number
        flags = ["myself"] * is_me + ["slave" if node.primary else "master"] + ([] if is_me else node.flags.split())
        address = ":0@0" if "noaddr" in flags else f"{name(other)}@16379"
        words = id_of(other), address, ",".join(flags), id_of(node.primary) if node.primary else "-", 0, 0, other
        lines.append(" ".join(map(str, (*words, "connected", node.slots, node.own * is_me))).strip())
    link = "up" if me.primary and nodes[me.primary].runs else "down"
    info = {"redis_version": "7.0.15", "master_repl_offset": "1", "master_link_status": link, "db0": f"keys={me.keys}"}
    info = {**info, "master_replid": str(me.primary or number), "maxmemory": str(10**12), **me.info}
    report = replies.build_node_report(info, "\n".join(lines).encode(), b"cluster_state:ok", [], f"10.0.0.{number}")
    return replace(report, settings=me.settings, stray_keys=me.stray_keys, **{"users": frozenset(), **me.report})


def observed(nodes, listed, policy, config):
    params = {"strategy": "static", "config": {"nodes": []}, "driver": "redis_cluster", "driver_config": config}
    topology = parse_topology({**params, "policy": {**POLICY, **(policy or {})}})
    desired = [Node(name(number), f"10.0.0.{number}", port=6379) for number in listed]

    class Driver(RedisClusterDriver):
        async def read_member(self, node):
            number = int(node.address.rpartition(".")[2])
            if number not in nodes or not nodes[number].runs:
                raise UnreachableError("refused")
            return report_of(number, nodes)

    driver = Driver(topology)
    return topology, driver, desired, asyncio.run(driver.observe(desired, lambda _name: True))


def planned(nodes, listed, policy=None, is_partial=False, **config):
    """Return the plan for these nodes, as (operation or refusal reason, node number) pairs."""
    topology, driver, desired, observation = observed(nodes, listed, policy, config)
    discovery = Discovery.partial(desired, ["cut short"]) if is_partial else Discovery.complete(desired)
    found = plan(discovery, observation, topology.policy, driver.rules, absence=AbsenceEvidence(clock=float))
    numbers = {text(number): number for number in range(20) for text in (name, id_of)}
    return [(str(one.reason if one.kind == "refuse" else one.operation), numbers[one.node]) for one in found.actions]


def empty():
    return Fake(knows=set())


@pytest.mark.parametrize(("listed", "is_advised"), [([1, 2, 3, 4, 5], True), ([1, 2, 3, 4, 5, 6], False)])
def test_another_empty_node_is_advised_only_if_the_source_lists_none(listed, is_advised):
    nodes = {**healthy(), 6: empty()}
    (fault,) = observed(nodes, listed, {}, {"replicas": 1})[3].member_table.faults
    assert ("has 0 replicas" in fault.cause, "Add another empty node" in fault.cause) == (True, is_advised)


def test_no_change_is_planned_for_a_healthy_cluster():
    assert planned(healthy(), range(1, 7), replicas=1, rebalance=True, create=True) == []


@pytest.mark.parametrize(
    ("flags", "expected"), [("", "no_answer"), ("fail?", "no_answer"), ("fail", "forget"), ("noaddr", "forget")]
)
def test_replica_is_removed_only_when_the_primaries_flag_it_as_failed(flags, expected):
    assert planned({**healthy(), 6: Fake(primary=3, runs=False, flags=flags)}, range(1, 6)) == [(expected, 6)]


def test_removal_is_repeated_if_one_node_still_lists_the_removed_member():
    nodes = {**healthy(), 7: Fake(primary=3, runs=False, flags="fail", knows=set())}
    nodes[6].knows = set(range(1, 8))
    for number in range(1, 6):
        nodes[number].knows = set(range(1, 7))
    assert planned(nodes, range(1, 7)) == [("forget", 7)]


@pytest.mark.parametrize("accepted", [[], ["*"]])
def test_dead_primary_that_has_a_replica_is_not_removed_even_if_data_loss_is_accepted(accepted):
    nodes = {**healthy(), 1: Fake(THIRDS[0], runs=False, flags="fail")}
    assert planned(nodes, range(2, 7), {"accept_loss": accepted}) == [("owns_slots", 1)]


@pytest.mark.parametrize(
    ("info", "expected"),
    [
        ({}, [("owns_slots", 1), ("failover", 4)]),
        ({"master_link_down_since_seconds": "-1"}, [("last_copy", 1)]),
        ({"master_link_status": "up"}, [("last_copy", 1)]),
    ],
    ids=["has the data", "has restarted", "has copied an empty node"],
)
def test_replica_of_a_lost_primary_is_promoted_only_if_it_has_the_data(info, expected):
    nodes = {**healthy(), 1: Fake(THIRDS[0], runs=False, flags="noaddr"), 4: Fake(primary=1, keys=9, info=info)}
    assert planned(nodes, range(2, 7)) == expected


def test_primary_without_an_address_is_kept_if_it_could_be_an_unreachable_discovered_node():
    nodes = {**healthy(), 1: Fake(THIRDS[0], runs=False, flags="noaddr")}
    assert planned(nodes, [2, 3, 4, 5, 6, 9], {"accept_loss": ["*"]}) == [("unidentified", 1), ("no_answer", 9)]


def test_nothing_changes_without_a_majority_of_primaries():
    nodes = {**healthy(), 7: empty()}
    nodes[1].runs = nodes[2].runs = False
    assert planned(nodes, [1, 2, 3, 4, 5, 7]) == [("no_quorum", 6), ("no_quorum", 7)]


@pytest.mark.parametrize(
    ("slots", "expected"),
    [
        ((5459, 5460), [("changing", 1), ("finish_migration", 1)]),
        ((5460,), [("changing", 1), ("finish_migration", 1)]),
        ((0,), [("changing", 1)]),
        ((0, 1), [("changing", 1)]),
    ],
)
def test_slot_migration_is_resumed_as_a_drain_only_if_it_moves_the_highest_slots_of_the_primary(slots, expected):
    nodes = healthy()
    nodes[1].own = " ".join(f"[{slot}->-{id_of(2)}]" for slot in slots)
    nodes[2].own = " ".join(f"[{slot}-<-{id_of(1)}]" for slot in slots)
    assert planned(nodes, range(2, 7)) == expected


def test_replica_is_not_removed_while_its_shard_has_no_running_primary():
    nodes = {**healthy(), 1: Fake(THIRDS[0], runs=False, flags="fail")}
    assert planned(nodes, [1, 2, 3, 5, 6]) == [("no_answer", 4)]


def test_dead_replica_of_a_lost_primary_is_kept_while_the_primary_still_owns_slots():
    nodes = {**healthy(), 1: Fake(THIRDS[0], runs=False, flags="noaddr"), 4: Fake(primary=1, runs=False, flags="fail")}
    assert planned(nodes, [2, 3, 5, 6]) == [("last_copy", 1), ("last_copy", 4)]
    assert planned(nodes, [2, 3, 5, 6], {"accept_loss": ["slots:0-5460"]}) == [("forget", 1), ("last_copy", 4)]


def test_primary_is_drained_before_its_replica_leaves():
    assert planned(healthy(), [2, 3, 5, 6]) == [("min_nodes", 1), ("changing", 4)]
    assert planned(healthy(), [2, 3, 5, 6], min_primaries=2) == [("drain", 1), ("changing", 4)]
    assert planned(healthy(), [2, 3, 5, 6], {"min_tolerance": 1})[0] == ("min_tolerance", 1)


def test_second_replaced_primary_fails_over_although_the_first_has_just_become_a_replica():
    quarters = ("0-4095", "4096-8191", "8192-12287", "12288-16383")
    nodes = {number: Fake(slots) for number, slots in zip((5, 2, 3, 4), quarters, strict=True)}
    nodes |= {1: Fake(primary=5), 6: Fake(primary=2)}
    assert planned(nodes, [3, 4, 5, 6]) == [("changing", 1), ("failover", 6), ("changing", 2)]


def test_unlisted_primary_without_a_replacement_is_drained_if_three_primaries_stay():
    nodes = {**healthy(), 7: Fake("16000-16383"), 8: Fake(primary=7)}
    nodes[3].slots = "10923-15999"
    assert planned(nodes, [1, 2, 3, 4, 5, 6, 8]) == [("drain", 7)]


def test_partial_discovery_starts_no_shard():
    found = planned({**healthy(), 7: empty()}, range(1, 8), is_partial=True, rebalance=True)
    assert found == [("meet", 7)]


@pytest.mark.parametrize(
    ("sender", "receiver", "is_refused"),
    [
        ("redis 7.0.15", "valkey 9.1.0", False),
        ("redis 7.2.4", "redis 7.0.15", True),
        ("valkey 8.1.1", "redis 7.2.4", False),
        ("redis 7.4.1", "valkey 9.1.0", True),
        ("redis 8.2.0", "redis 7.4.1", False),
        ("redis 8.8.0", "redis 8.2.0", True),
        ("valkey 9.1.0", "valkey 9.0.0", False),
        ("valkey 9.0.0", "valkey 8.1.1", True),
        ("valkey 9.0.0", "redis 8.8.0", True),
    ],
)
def test_node_becomes_a_replica_only_if_it_can_load_the_format_of_its_primary(sender, receiver, is_refused):
    nodes = {**healthy(), 6: empty()}
    for number, release in ((3, sender), (6, receiver)):
        product, version = release.split()
        nodes[number].info = {f"{product}_version": version}
    expected = "other_version" if is_refused else "replicate"
    assert planned(nodes, range(1, 7), replicas=1) == [("meet", 6), (expected, 6)]


def test_node_that_lacks_a_module_of_its_primary_does_not_become_a_replica():
    nodes = {**healthy(), 6: empty()}
    nodes[3].info = replies.parse_info(b"module:name=ReJSON,ver=20609,api=1\r\nmodule:name=lua,ver=1")
    assert planned(nodes, range(1, 7), replicas=1) == [("meet", 6), ("other_version", 6)]
    nodes[6].info = replies.parse_info(b"module:name=ReJSON,ver=20609,api=1")
    assert planned(nodes, range(1, 7), replicas=1) == [("meet", 6), ("replicate", 6)]


@pytest.mark.parametrize(("operation", "is_active"), [(b"import", True), (b"migrate", False)])
def test_failed_redis_job_is_active_only_if_it_is_an_import(operation, is_active):
    fields = [b"id", b"a", b"operation", operation, b"state", b"failed", b"last_error", b"refused", b"retries", 0]
    (job,) = replies.parse_migration_jobs([fields])
    assert (job.is_active, job.is_failing, job.message) == (is_active, is_active, "refused")


def test_partial_discovery_neither_removes_a_member_nor_moves_a_replica():
    nodes = {**healthy(), 7: Fake(primary=1)}
    assert planned(nodes, [1, 2, 3, 4, 5, 7], is_partial=True, replicas=1) == [("partial", 6)]
    assert planned(nodes, [1, 2, 3, 4, 5, 7], replicas=1) == [("min_tolerance", 6), ("replicate", 7)]


@pytest.mark.parametrize(
    ("config", "roles"),
    [
        ({}, []),
        ({"replicas": 2}, [("replicate", 7), ("replicate", 8)]),
        ({"rebalance": True}, [("replicate", 8), ("migrate_slots", 7)]),
        ({"rebalance": True, "replicas": 0}, [("migrate_slots", 7), ("migrate_slots", 8)]),
    ],
)
def test_new_redis_nodes_become_replicas_or_primaries_as_configured(config, roles):
    assert planned({**healthy(), 7: empty(), 8: empty()}, range(1, 9), **config) == [("meet", 7), ("meet", 8), *roles]


@pytest.mark.parametrize(
    ("data", "expected"),
    [
        ({}, "meet"),
        ({"keys": 1}, "other_cluster"),
        ({"slots": "5"}, "other_cluster"),
        ({"primary": 1}, "other_cluster"),
    ],
)
def test_node_that_lists_the_members_but_is_unknown_to_them_is_added_only_if_it_is_empty(data, expected):
    nodes = {**healthy(), 7: Fake(knows=set(range(1, 7)), **data)}
    assert (expected, 7) in planned(nodes, [1, 7], {"prune": False})


@pytest.mark.parametrize(
    ("knows", "flags", "expected"),
    [({1, 8}, "fail?", "meet"), ({1, 8}, "", "other_cluster"), ({8}, "fail?", "other_cluster")],
    ids=["a removed member", "a link to another cluster", "another cluster that is down"],
)
def test_empty_node_that_lists_a_stranger_is_added_only_if_its_links_are_to_members(knows, flags, expected):
    nodes = {**healthy(), 7: Fake(knows=knows), 8: Fake(knows={7}, flags=flags)}
    assert planned(nodes, range(1, 8)) == [(expected, 7)]


def test_node_in_a_handshake_is_left_alone_until_that_has_ended():
    nodes = {**healthy(), 7: Fake(knows={8}), 8: Fake(knows=set(), flags="handshake")}
    assert planned(nodes, range(1, 8)) == [("changing", 7)]


def test_join_that_has_failed_before_comes_after_all_other_steps():
    nodes = {**healthy(), 6: Fake(knows=set(range(1, 6)))}
    assert planned(nodes, range(1, 7)) == [("meet", 6), ("replicate", 6)]
    assert planned({**nodes, 7: empty()}, range(1, 8)) == [("meet", 7), ("replicate", 7), ("meet", 6)]


STALE = {"master_host": "10.9.9.9", "master_port": "6379", "master_link_status": "down", "master_replid": "old"}
RESTARTED = {"master_replid2": "old", "second_repl_offset": "2"}
AOF = {"aof_enabled": "1"}


@pytest.mark.parametrize(
    ("replica", "primary", "is_repaired"),
    [
        ({"master_replid": "1"}, {}, True),
        ({"master_replid": "2"}, {}, True),
        ({"db0": "keys=0"}, {}, True),
        ({}, RESTARTED, True),
        ({"master_repl_offset": "2"}, RESTARTED, False),
        ({"master_repl_offset": "2"}, {**RESTARTED, **AOF}, False),
        ({}, {"db0": "keys=99"}, False),
        ({}, AOF, False),
        ({"master_replid": "1", "master_host": "10.0.0.1"}, {}, False),
    ],
    ids=[
        "the primary has kept running",
        "the replica has copied another shard",
        "the replica is empty",
        "the primary's snapshot is as new",
        "the primary's snapshot is older",
        "the primary's snapshot is older, and it has an append-only file",
        "the primary came back empty and has new keys",
        "an append-only file and equal key counts prove nothing",
        "the address is right",
    ],
)
def test_replica_that_dials_an_old_address_is_attached_only_if_it_loses_nothing(
    replica, primary, is_repaired, monkeypatch
):
    monkeypatch.setattr(replication, "_CATCH_UP", 0.0)
    nodes = healthy()
    nodes[1].info, nodes[4].info = primary, {**STALE, **replica}
    assert planned(nodes, range(1, 7)) == [("replicate", 4)] * is_repaired


def test_replica_that_may_have_the_only_copy_stays_as_it_is_unless_the_loss_is_accepted(monkeypatch):
    monkeypatch.setattr(replication, "_CATCH_UP", 0.0)
    nodes = healthy()
    nodes[4].info = STALE
    assert planned(nodes, [1, 2, 3, 5, 6]) == [("last_copy", 4)]
    assert planned(nodes, range(1, 7), {"accept_loss": ["slots:*", f"replica:{name(5)}"]}) == []
    assert planned(nodes, range(1, 7), {"accept_loss": [f"replica:{name(4)}"]}) == [("replicate", 4)]
    assert planned({**nodes, 6: Fake(primary=1, keys=9, info=STALE)}, range(1, 7), replicas=1) == []


AHEAD = {"master_repl_offset": "2"}
LOADED = {"master_link_down_since_seconds": "-1"}
EMPTIED = {"db0": "keys=0"}


@pytest.mark.parametrize(
    ("replica", "primary", "save", "left_out"),
    [
        pytest.param({}, RESTARTED, "60 1", None, id="clean shutdown"),
        pytest.param({}, {**RESTARTED, "db0": "keys=1"}, "60 1", None, id="the replica has missed deletions"),
        pytest.param(EMPTIED, AOF, "", None, id="empty replica"),
        pytest.param({"master_host": "10.0.0.1"}, AOF, "", None, id="the primary has kept its address"),
        pytest.param({"master_host": "10.0.0.1", "master_port": "1"}, AOF, "", 4, id="but not its port"),
        pytest.param({**EMPTIED, "number_of_libraries": "1"}, AOF, "", 4, id="the replica has only functions"),
        pytest.param(AOF, AOF, "", 4, id="append-only files with as many keys"),
        pytest.param(AOF, {**AOF, "db0": "keys=99"}, "", 4, id="append-only file with more keys"),
        pytest.param({}, EMPTIED, "", 4, id="cache"),
        pytest.param(AHEAD, RESTARTED, "60 1", 1, id="older snapshot with as many keys"),
        pytest.param({}, EMPTIED, "60 1", 1, id="emptied"),
    ],
)
def test_replica_meets_its_primary_only_with_proof_that_it_is_not_ahead(replica, primary, save, left_out, monkeypatch):
    monkeypatch.setattr(replication, "_CATCH_UP", 0.0)
    nodes = {number: replace(node, flags="fail?") for number, node in healthy().items()}
    nodes[1].info, nodes[1].settings = primary, {"save": save}
    nodes[4].info, nodes[4].settings = {**STALE, **LOADED, **replica}, {"cluster-replica-validity-factor": "10"}
    for accepted, apart in (([], left_out), (["slots:*"], left_out), ([f"replica:{name(4)}"], None)):
        layout = observed(nodes, range(1, 7), {"accept_loss": accepted}, {})[3].member_table.driver_data
        assert misdirected.find_members_to_reconnect(layout) == [name(one) for one in nodes if one != apart]
        assert misdirected.find_waiting_replicas(layout) == ({name(4)} if apart == 4 else set())
        assert bool(misdirected.why_reconnect_would_lose_keys(layout)) == bool(apart)


@pytest.mark.parametrize("is_linked", [False, True])
def test_replica_that_waits_for_a_choice_is_a_fault_and_keeps_new_nodes_out(is_linked, monkeypatch):
    """A replica that still reaches a member would hear its primary's address."""
    monkeypatch.setattr(replication, "_CATCH_UP", 0.0)
    nodes = {**healthy(), 7: empty()}
    nodes[4] = Fake(primary=1, keys=9, flags="fail?", info=STALE, knows={2} if is_linked else set())
    lines = {key: line._replace(is_connected=False) for key, line in report_of(4, healthy()).lines.items()}
    nodes[4].report = {"lines": {**lines, **report_of(4, nodes).lines}, "blank": False, "is_ok": False}
    nodes[4].knows = None
    table = observed(nodes, range(1, 8), {}, {})[3].member_table
    assert planned(nodes, range(1, 8)) == [("partitioned" if is_linked else "data", 7)]
    causes = [table.blocker.cause] if is_linked else [one.cause for one in (*table.faults, *table.broken_links)]
    assert [f"replica:{name(4)}" in cause for cause in causes] == [True]


FULL = {"maxmemory": "100", "used_memory": "101"}


@pytest.mark.parametrize(
    ("number", "info", "is_fault"),
    [
        (1, {**FULL, "maxmemory_policy": "noeviction"}, True),
        (1, {**FULL, "maxmemory_policy": "noeviction", "mem_not_counted_for_evict": "5"}, False),
        (1, {**FULL, "maxmemory_policy": "allkeys-lru"}, False),
        (1, {**FULL, "maxmemory_policy": "volatile-lru"}, True),
        (1, {**FULL, "maxmemory_policy": "volatile-lru", "db0": "keys=9,expires=1"}, False),
        (1, {"paused_timeout_milliseconds": "10000"}, False),
        (1, {"paused_timeout_milliseconds": "60000"}, True),
        (4, {"paused_timeout_milliseconds": "60000"}, True),
        (1, {**AOF, "aof_last_write_status": "err"}, True),
        (4, {**AOF, "aof_last_write_status": "err"}, True),
    ],
)
def test_shard_that_takes_no_writes_now_or_after_a_failover_is_a_fault(number, info, is_fault):
    nodes = healthy()
    nodes[number].info = info
    assert bool(observed(nodes, range(1, 7), {}, {})[3].member_table.faults) == is_fault


@pytest.mark.parametrize(
    ("run_id", "advice"), [("original", "list each server once"), ("another", "CLUSTER RESET HARD")]
)
def test_empty_clone_of_a_member_is_refused_and_holds_up_nothing(run_id, advice):
    nodes = healthy()
    nodes[2].info = {"run_id": "original"}
    second = report_of(2, nodes if run_id == "original" else {2: Fake(info={"run_id": run_id})})
    _topology, driver, desired, _observation = observed(nodes, range(1, 7), {}, {})
    read, other = driver.read_member, Node(name(7), "10.0.0.7", port=6379)

    async def read_member(node):
        return second if node == other else await read(node)

    driver.read_member = read_member
    observation = asyncio.run(driver.observe([*desired, other], lambda _name: True))
    assert (list(observation.unreachable), advice in observation.unreachable[name(7)].reason) == ([name(7)], True)
    assert (observation.member_table.blocker, observation.member_table.faults) == (None, ())


@pytest.mark.parametrize(
    ("reachable", "info", "factor", "is_reconnected"),
    [
        pytest.param(None, LOADED, "10", True, id="all have moved"),
        pytest.param(7, LOADED, "10", False, id="gossip could pass through another replica"),
        pytest.param(5, LOADED, "10", False, id="the primary reaches a member"),
        pytest.param(None, LOADED, "0", False, id="the replica could be elected with data of any age"),
        pytest.param(None, {}, "10", False, id="the replica has synced recently"),
    ],
)
def test_other_members_are_reconnected_without_a_stale_primary(reachable, info, factor, is_reconnected, monkeypatch):
    monkeypatch.setattr(replication, "_CATCH_UP", 0.0)
    nodes = {**healthy(), 7: Fake(primary=1)}
    nodes[1].info = EMPTIED
    nodes[4].info, nodes[4].settings = {**STALE, **info}, {"cluster-replica-validity-factor": factor}
    for number, node in nodes.items():
        node.flags = "" if number == reachable else "fail?"
    assert planned(nodes, range(1, 8)) == [("meet", 2)] * is_reconnected


def test_replica_is_attached_before_an_open_slot_is_finished():
    nodes = {**healthy(), 7: Fake(primary=6, keys=9, info={"master_replid": "3"})}
    nodes[1].own = f"[5459->-{id_of(2)}] [5460->-{id_of(2)}]"
    assert planned(nodes, range(1, 8)) == [("replicate", 7), ("finish_migration", 1)]


def test_replica_is_attached_without_waiting_for_the_failover_of_another_shard():
    nodes = {**healthy(), 7: Fake(primary=6, keys=9, info={"master_replid": "3"})}
    nodes[1] = Fake(THIRDS[0], runs=False, flags="noaddr")
    assert planned(nodes, range(2, 8)) == [("owns_slots", 1), ("failover", 4), ("replicate", 7)]


@pytest.mark.parametrize(("host", "expected"), [("10.0.0.7", [("replicate", 4)]), ("10.9.9.9", [])])
def test_replica_in_sync_is_attached_again_only_if_it_dials_another_member(host, expected):
    nodes = {**healthy(), 7: Fake(primary=1)}
    nodes[4].info = {"master_host": host, "master_port": "6379"}
    assert planned(nodes, range(1, 8)) == expected


def test_chain_of_replicas_is_straightened_and_counts_for_its_primary():
    chained = {"master_replid": "1"}
    nodes = {**healthy(), 7: Fake(primary=4, keys=9, info=chained), 8: Fake(primary=7, keys=9, info=chained)}
    assert planned(nodes, range(1, 9)) == [("replicate", 7), ("replicate", 8)]
    topology, driver, desired, observation = observed({**nodes, 9: Fake()}, range(1, 10), {}, {"replicas": 3})
    actions = plan(Discovery.complete(desired), observation, topology.policy, driver.rules).connects
    assert [one.observer for one in actions] == [name(1), name(1), name(2)]


def test_replicas_that_follow_each_other_are_reported_and_left_alone():
    info = {"master_replid": "1"}
    nodes = {**healthy(), 7: Fake(primary=8, info=info), 8: Fake(primary=7, info=info)}
    assert planned(nodes, range(1, 9)) == []
    assert ["circle" in fault.cause for fault in observed(nodes, range(1, 9), {}, {})[3].member_table.faults] == [
        True,
        True,
    ]


def old_id(**fields):
    return Fake(runs=False, flags="fail", **fields)


@pytest.mark.parametrize(
    ("changes", "ran_on", "policy", "expected"),
    [
        ({}, {7: 1, 8: 4}, {}, "forget"),
        ({}, {7: 1}, {}, "forget"),
        ({}, {}, {}, "max_prune"),
        ({}, {7: 1, 8: 4}, {"max_prune": 0}, "max_prune"),
        ({}, {7: 1, 8: 4}, {"max_prune": "0%"}, "max_prune"),
        ({}, {7: 1, 8: 4}, {"min_nodes": 7}, "min_nodes"),
        ({}, {7: 1, 8: 4}, {"absent_for": 60}, "not_yet"),
        ({4: Fake()}, {7: 4, 8: 4}, {}, "max_prune"),
        ({4: Fake(primary=5, info={"master_replid": "2"})}, {7: 4, 8: 4}, {}, "max_prune"),
        ({7: Fake(primary=1), 8: Fake(primary=1)}, {7: 1, 8: 4}, {}, "max_prune"),
        (
            {3: Fake("10923-16381"), 7: old_id(slots="16382"), 8: old_id(slots="16383")},
            {7: 1, 8: 4},
            {"accept_loss": ["*"]},
            "max_prune",
        ),
    ],
    ids=[
        "both nodes are back",
        "one node is back",
        "the state knows neither",
        "limit of 0",
        "limit of 0%",
        "min_nodes",
        "absent_for",
        "the node has no role",
        "the node follows a replica",
        "the members run",
        "the members own slots",
    ],
)
def test_dead_id_does_not_count_towards_max_prune_if_its_node_is_back_in_sync(changes, ran_on, policy, expected):
    nodes = {**healthy(), 7: old_id(), 8: old_id(), **changes}
    topology, driver, desired, observation = observed(nodes, range(1, 7), {"max_prune": 1, **policy}, {})
    absence = AbsenceEvidence(clock=float, ran_on={id_of(old): name(new) for old, new in ran_on.items()})
    found = plan(Discovery.complete(desired), observation, topology.policy, driver.rules, absence=absence)
    removals = [one for one in found.actions if "prune" in (one.kind, one.refused)]
    assert [str(one.reason if one.refused else one.operation) for one in removals] == [expected] * 2


def test_partial_discovery_creates_no_cluster():
    found = planned({n: empty() for n in (1, 2, 3)}, (1, 2, 3), is_partial=True, create=True)
    assert {reason for reason, _node in found} == {"partial"}


@pytest.mark.parametrize(
    ("changes", "policy", "may_stop"),
    [
        ({}, {}, {1, 2, 3, 4, 5, 6}),
        ({4: Fake(primary=1, info={"master_link_status": "down"})}, {}, {2, 3, 4, 5, 6}),
        ({1: Fake(THIRDS[0], runs=False, flags="fail")}, {}, {2, 3, 5, 6}),
        ({1: Fake(THIRDS[0], runs=False, flags="fail")}, {"accept_loss": ["replica:*"]}, {1, 2, 3, 5, 6}),
        ({6: Fake(primary=1)}, {"min_tolerance": 1}, {1, 4, 6}),
        ({1: Fake(THIRDS[0], own=f"[0->-{id_of(2)}]")}, {}, set()),
    ],
    ids=["healthy", "a replica is behind", "a primary is down", "as a cache", "min_tolerance", "a slot is open"],
)
def test_member_may_stop_only_if_its_shard_has_another_up_to_date_node(changes, policy, may_stop):
    topology, driver, desired, observation = observed({**healthy(), **changes}, range(1, 7), policy, {})
    readiness = asyncio.run(driver.read_readiness(observation))
    rules = StopRules(frozenset(node.name for node in desired), observation, readiness, topology.policy, {})
    assert {number for number in range(1, 7) if not rules.may_stop(name(number)).obstacles} == may_stop


@pytest.mark.parametrize("hosts", ["aabbcc", "abcabc", "aaabbb", "abccba"])
def test_no_replica_shares_a_host_with_its_primary_if_that_can_be_avoided(hosts):
    members = {str(number): ShardMember(host) for number, host in enumerate(hosts)}
    primaries = placement.choose_initial_primaries(members, members, 1)
    pairs = placement.assign_replicas_to_primaries(
        members, dict.fromkeys(primaries, ()), sorted(members.keys() - primaries), 1
    )
    assert sorted(pairs.values()) == sorted(primaries)
    assert all(members[replica].host != members[primary].host for replica, primary in pairs.items())
    assert {members[primary].host for primary in primaries} == set(hosts)


@given(st.sets(st.integers(1, 16383), min_size=1, max_size=6))
def test_drain_moves_each_slot_once_and_fills_the_smallest_primaries(cuts):
    bounds = [0, *sorted(cuts), 16384]
    slots = {str(n): slot_set([(first, end - 1)]) for n, (first, end) in enumerate(pairwise(bounds))}
    targets, receivers = slots.keys() - {"0"}, set()
    for _move in range(2 * len(slots)):
        if slots["0"]:
            shards = Layout({name: ShardMember(slots=own) for name, own in slots.items()})
            move = placement.next_draining_move(shards, "0", targets)
            assert move.slots & slots["0"] == move.slots != 0
            slots["0"] &= ~move.slots
            slots[move.target] |= move.slots
            receivers.add(move.target)
    assert (slots["0"], sum(slots.values())) == (0, ALL_SLOTS)
    assert max(slot_count(slots[one]) for one in receivers) <= min(slot_count(slots[one]) for one in targets) + 1


def test_cluster_nodes_lines_with_ipv6_host_names_or_no_address_are_parsed():
    text = (
        f"{id_of(1)} fd00::1:7000@17000,pod-0.redis,tls-port=0 myself,master - 0 0 1 connected 0-5 7 [7->-{id_of(2)}]\n"
        f"{id_of(2)} :0@0 master,noaddr - 17 0 2 disconnected\n"
        f"{id_of(3)} :0@0, slave,noaddr {id_of(1)} 0 0 1 disconnected\n"
    )
    own, lost, other = replies.parse_cluster_nodes(text.encode())
    assert own.as_member_entry.clients == ("[fd00::1]:7000", "pod-0.redis:7000")
    assert (slot_ranges(own.slots), own.migrating) == ([(0, 5), (7, 7)], {7: id_of(2)})
    assert (lost.as_member_entry.clients, lost.has_bus_link, other.primary) == ((), False, id_of(1))


@pytest.mark.parametrize("end", ["16384", "9-3", "x", "[1->-short]", "0-99999"])
def test_malformed_slots_are_an_error(end):
    with pytest.raises(ValueError, match="slot"):
        replies.parse_cluster_nodes(f"{id_of(1)} :1@2 myself,master - 0 0 1 connected {end}".encode())


@pytest.mark.parametrize(
    ("nodes", "config", "option"),
    [
        (["10.0.0.1"], {"replicas": -1}, "driver_config.replicas"),
        (["10.0.0.1"], {"min_primaries": 0}, "driver_config.min_primaries"),
        (["https://10.0.0.1:6379"], {}, r"config.nodes\[0\]"),
        (["10.0.0.1", "10.0.0.1:6379"], {}, r"config.nodes\[1\]"),
    ],
)
def test_invalid_redis_cluster_option_is_named_in_the_error(nodes, config, option):
    with pytest.raises(OptionError, match=option):
        parse_topology(
            {"strategy": "static", "config": {"nodes": nodes}, "driver": "redis_cluster", "driver_config": config}
        )


@pytest.mark.parametrize(("address", "is_blamed"), [("10.0.0.3", False), ("10.0.1.3", True)])
def test_announced_address_is_suspected_only_if_the_node_responds_at_another(address, is_blamed):
    nodes = {**healthy(), 3: Fake(THIRDS[2], flags="fail?")}
    _topology, driver, desired, _observation = observed(nodes, range(1, 7), None, {})
    desired[2] = Node(name(3), address, port=6379)
    blocker = asyncio.run(driver.observe(desired, lambda _name: True)).member_table.blocker.cause
    assert "has no cluster bus link" in blocker
    assert ("responds at 10.0.1.3, but announces 10.0.0.3" in blocker) == is_blamed
    assert ("cluster-announce-ip" in blocker) == is_blamed
    assert ("seems to have moved" in blocker) == is_blamed
