# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Redis Cluster and a client that writes all the time, while the source, a member or the controller fails.

In the table, ``links before`` are the members, and ``wrongly dropped`` are those that were removed and should have
stayed. Faults in mid-migration are injected between two calls of the driver, so they do not depend on timing.
"""

import multiprocessing
import os
import signal
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster import connection

from tests.faults.scene import Row, last_message, refusal_reasons, run_with_broken_source
from tests.harness.erlang.clusters import run_once
from tests.harness.etcd_runs import refusals
from tests.harness.loopback import loopback_addresses
from tests.harness.redis_cluster import (
    LIVE,
    PATIENCE,
    Cluster,
    RedisNode,
    Writer,
    at_call,
    cheap_drain,
    messages,
    redis_cluster,
    wait_healthy,
)

ANY_NUMBER = {**LIVE, "max_prune": "100%"}


def add_row(
    rows: list[Row], fault: str, cluster: Cluster, results: list[dict[str, Any]], going: Sequence[RedisNode] = ()
) -> None:
    witness = next(node for node in cluster if node.is_up and node not in going)
    gone = {node.id for node in cluster} - witness.lines().keys()
    wrong = gone - {node.id for node in going}
    statuses = list(dict.fromkeys(result["status"] for result in results))
    rows.append(Row("Redis Cluster", fault, len(cluster), len(wrong), len(gone), statuses, last_message(results)))
    assert not wrong


def _killed_run(topology: dict[str, Any], state: str) -> None:
    with at_call("MIGRATE", lambda: os.kill(os.getpid(), signal.SIGKILL), is_after=True):
        run_once(parse_topology(topology), memory=state)


def heal_until_whole(cluster: Cluster, nodes: Sequence[RedisNode], **config: Any) -> list[dict[str, Any]]:
    return cluster.heal_until_whole(nodes, ANY_NUMBER, **config)


@pytest.mark.long
def test_failed_empty_or_incomplete_discovery_removes_no_redis_member(rows: list[Row]) -> None:
    with redis_cluster() as cluster:
        topology = cluster.topology(cluster, ANY_NUMBER)
        add_row(rows, "the source fails", cluster, run_with_broken_source(topology, cluster.home / "failing", True))
        add_row(rows, "the source is empty", cluster, run_with_broken_source(topology, cluster.home / "empty", False))
        moved = {"name": loopback_addresses(1)[0], "attributes": {"private_address": cluster[-1].name}}
        result = cluster.heal([*cluster[:-1], moved], ANY_NUMBER)
        assert refusal_reasons(result) == {"unidentified"}
        add_row(rows, "a member is listed under another address", cluster, [result])
        add_row(rows, "the source lists one shard of three", cluster, [cluster.heal(cluster[::3], ANY_NUMBER)])
        assert [len(node.slots) for node in cluster[:3]] == [5461, 5461, 5462]


def test_manual_resharding_in_progress_blocks_every_change(rows: list[Row]) -> None:
    with redis_cluster(replicas=0) as cluster:
        leaving, target, new = cluster[0], cluster[1], cluster.newcomer()
        target.call("CLUSTER", "SETSLOT", 0, "IMPORTING", leaving.id)
        leaving.call("CLUSTER", "SETSLOT", 0, "MIGRATING", target.id)
        result = cluster.heal([*cluster[1:], new], LIVE, rebalance=True)
        assert (result["verdict"], result["changed"]) == ("changing", False)
        assert refusals(result) == {leaving.name: "changing", new.name: "changing"}
        assert (len(leaving.open_slots), len(leaving.slots), len(new.lines())) == (1, 5461, 1)
        add_row(rows, "an operator is resharding", cluster, [result])


@pytest.mark.long
def test_drain_is_resumed_by_another_controller_after_the_first_is_killed(rows: list[Row]) -> None:
    with cheap_drain(keys=20000) as cluster:
        leaving, staying = cluster[0], cluster[1:]
        with Writer(cluster) as writer:
            arguments = cluster.topology(staying, LIVE), str(cluster.home / "state of the killed controller")
            killed = multiprocessing.get_context("spawn").Process(target=_killed_run, args=arguments)
            killed.start()
            killed.join()
            assert killed.exitcode == -signal.SIGKILL
            assert leaving.open_slots
            results = heal_until_whole(cluster, staying)
        wait_healthy(staying)
        assert writer.lost() == []
        add_row(rows, "the controller is killed in mid-drain", cluster, results, [leaving])


def test_interrupted_drain_leaves_no_redis_slot_half_migrated() -> None:
    with cheap_drain() as cluster:
        with at_call("MIGRATE", lambda: os.kill(os.getpid(), signal.SIGINT), is_after=True):
            result = cluster.heal(cluster[1:], LIVE)
        assert (result["failed"], result["changed"], result["pruned"]) == (True, True, [])
        assert "slots" in result["steps"][-1]["progress"]
        wait_healthy(cluster)
        assert cluster.missing() == []


def test_no_key_is_lost_if_the_target_node_dies_during_a_slot_migration(rows: list[Row]) -> None:
    with cheap_drain(replicas=1, keys=20000) as cluster:
        leaving, target = cluster[0], cluster[1]  # the primary with the fewest slots receives first
        staying = [node for node in cluster if node is not leaving]

        def kill_target() -> None:
            cluster.wait_replicated()  # what a primary has not yet sent to its replica is lost in any failover
            target.kill()

        with at_call("MIGRATE", kill_target, is_after=True):
            first = cluster.heal(staying, LIVE)
        assert first["pruned"] == []
        cluster.wait_failed(target)
        cluster.wait_served()
        staying.remove(target)
        results = heal_until_whole(cluster, staying)
        wait_healthy(staying)
        assert cluster.missing() == []
        add_row(rows, "the target dies in mid-migration", cluster, [first, *results], [leaving, target])


def test_later_run_finishes_a_removal_if_a_member_freezes_during_cluster_forget(rows: list[Row]) -> None:
    with redis_cluster() as cluster:
        dead, frozen, staying = cluster[5], cluster[4], cluster[:5]
        dead.kill()
        cluster.wait_failed(dead)
        with at_call("FORGET", frozen.freeze, is_after=False):
            first = cluster.heal(staying, timeout=3)
        assert ([step["state"] for step in first["steps"]], first["pruned"]) == (["unknown"], []), messages(first)
        assert first["verdict"] != "whole"
        frozen.kill()  # with the FORGET in its buffer
        frozen.start()
        results = heal_until_whole(cluster, staying)
        wait_healthy(staying)
        add_row(rows, "a member freezes during FORGET", cluster, [first, *results], [dead])


@pytest.mark.long
def test_dead_member_that_returns_before_its_removal_is_not_reset(rows: list[Row]) -> None:
    with redis_cluster() as cluster:
        dead = cluster[5]
        dead.kill()
        cluster.wait_failed(dead)

        def come_back() -> None:
            dead.start()
            wait_healthy(cluster)

        with at_call("SETNAME", come_back, is_after=False):
            result = cluster.heal(cluster[:5], timeout=100)
        assert (refusals(result), result["changed"]) == ({dead.name: "prune_live"}, False), messages(result)
        add_row(rows, "a dead member returns just before its removal", cluster, [result])


@pytest.mark.long
def test_no_member_is_removed_while_a_listed_member_is_unresponsive(rows: list[Row]) -> None:
    with redis_cluster() as cluster:
        dead, frozen = cluster[5], cluster[4]
        dead.kill()
        frozen.freeze()
        cluster.wait_failed(dead)
        cluster.wait_failed(frozen)
        result = cluster.heal(cluster[:5], timeout=3)
        assert refusals(result) == {dead.name: "no_answer"}, messages(result)
        add_row(rows, "one member is dead and unlisted, another is frozen", cluster, [result])


@pytest.mark.parametrize("fault", ["garbage", "silence"])
def test_invalid_or_missing_reply_at_any_step_of_a_drain_loses_no_key(rows: list[Row], fault: str) -> None:
    """Each run gets one bad reply, at a later call than the run before. The server has run the command."""
    migration = ["IMPORTING", "MIGRATING", "GETKEYSINSLOT", "MIGRATE", "NODE"]
    words, exchange = ["LIST", *migration, "RESET", "FORGET"], connection._send_and_read_replies

    async def faulty(client: Any, commands: Any) -> list[Any]:
        replies = await exchange(client, commands)
        if len(results) == len(hit) and words and any(words[0] in command[:4] for command in commands):
            hit.append(words.pop(0))
            if fault == "silence":
                raise TimeoutError
            return [b"\x00garbage" for _reply in replies]
        return replies

    with cheap_drain(keys=20000) as cluster, pytest.MonkeyPatch.context() as patch:
        patch.setattr(connection, "_send_and_read_replies", faulty)
        results: list[dict[str, Any]] = []
        hit: list[str] = []
        deadline = time.monotonic() + 2 * PATIENCE  # some runs only wait for a migration or for gossip
        while words and time.monotonic() < deadline:
            results.append(cluster.heal(cluster[1:], ANY_NUMBER))
            if len(hit) == len(results):
                deadline = time.monotonic() + 2 * PATIENCE
            hit += [""] * (len(results) - len(hit))
        assert words == [], messages(results[-1])
        results += heal_until_whole(cluster, cluster[1:])
        wait_healthy(cluster[1:])
        assert cluster.missing() == []
        add_row(rows, f"{fault} at each call of a drain", cluster, results, cluster[:1])


def test_two_controllers_draining_the_same_primary_lose_no_write(rows: list[Row]) -> None:
    with cheap_drain(keys=20000) as cluster:
        topology = parse_topology(cluster.topology(cluster[1:], LIVE))
        with Writer(cluster) as writer, ThreadPoolExecutor() as threads:
            results = list(threads.map(lambda name: run_once(topology, memory=str(cluster.home / name)), "ab"))
            results += heal_until_whole(cluster, cluster[1:])
        assert [step for result in results for step in result["steps"] if step["state"] in ("failed", "unknown")] == []
        wait_healthy(cluster[1:])
        assert writer.lost() == []
        add_row(rows, "two controllers drain at once", cluster, results, cluster[:1])
