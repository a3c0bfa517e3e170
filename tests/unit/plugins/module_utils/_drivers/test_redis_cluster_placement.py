# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which shards return to their former primaries after a rolling restart, and which terminating nodes are warned of."""

import re
from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster import health, replication
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.hand_back import plan_hand_back
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.health import describe_warnings
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.shard_servers import get_layout
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery

from .test_redis_cluster import THIRDS, Fake, healthy, name, observed

FORMER = [name(4), name(5), name(6)]
DOWN = {"master_link_status": "down"}


@pytest.fixture(autouse=True)
def no_wait_for_replicas(monkeypatch):
    monkeypatch.setattr(replication, "_CATCH_UP", 0.0)


def layout_of(nodes, places="abcdef", kind="host"):
    """Return a layout in which each letter is the place of one node. Nodes 4 to 6 are the replicas of 1 to 3."""
    layout = get_layout(observed(nodes, nodes, {}, {})[3].member_table)
    members = {
        name(n): layout.members[name(n)]._replace(**{kind: place}) for n, place in zip(nodes, places, strict=False)
    }
    return replace(layout, members=members)


@pytest.mark.parametrize("kind", ["host", "zone"])
@pytest.mark.parametrize(
    ("places", "takers"),
    [
        pytest.param("abcbca", [], id="other primaries, as well spread"),
        pytest.param("aaaaaa", [], id="one place"),
        pytest.param("aabbba", [], id="as crowded as before"),
        pytest.param("aabccb", [], id="as crowded as before, although a mix would be better"),
        pytest.param("abcbaa", [], id="better than before"),
        pytest.param("aabcde", [5], id="one of three is enough"),
        pytest.param("aababc", [5, 6], id="one makes room for another"),
    ],
)
def test_only_the_failovers_that_restore_the_placement_are_planned(kind, places, takers):
    plan = plan_hand_back(layout_of(healthy(), places, kind), FORMER)
    assert [n for n in (4, 5, 6) if f"FAILOVER on {name(n)}" in plan.problem] == takers
    assert plan.move in ([(name(n - 3), name(n)) for n in takers] or [None])
    assert (f"share a {kind}" in plan.problem) == bool(takers)


@pytest.mark.parametrize(("places", "taker"), [("aabbca", 5), ("aabcba", 4), ("aabbba", None)])
def test_warning_of_a_crowded_host_names_a_replica_on_a_host_without_a_primary(places, taker):
    (warning,) = [one for one in describe_warnings(layout_of(healthy(), places)) if "half of the primaries" in one]
    assert warning.partition("such as ")[2] == (name(taker) if taker else "")


def test_warning_of_a_crowded_host_names_no_replica_that_runs_a_newer_release():
    nodes = {**healthy(), 5: Fake(primary=2, info={"redis_version": "7.0.16"})}
    (warning,) = [one for one in describe_warnings(layout_of(nodes, "aabbca")) if "half of the primaries" in one]
    assert "such as" not in warning


def test_loss_of_a_zone_is_tolerated_again_although_more_hosts_may_fail_than_before():
    """Five shards have two replicas each. The former primary of the first shard shares its host with a primary."""
    nodes = {n: Fake(f"{3000 * n - 3000}-{3000 * n - 1 if n < 5 else 16383}") for n in range(1, 6)}
    nodes |= {n: Fake(primary=(n - 1) % 5 + 1) for n in range(6, 16)}
    layout = layout_of(nodes, "abcdedfghijklmn")
    zones = {
        name(n): layout.members[name(n)]._replace(zone=zone) for n, zone in zip(nodes, "xxxyzyyyzxzzzxy", strict=False)
    }
    plan = plan_hand_back(replace(layout, members=zones), [name(n) for n in range(2, 7)])
    assert (plan.move, "share a zone" in plan.problem) == ((name(1), name(6)), True)


@pytest.mark.parametrize(
    ("taker", "primary", "sibling", "obstacle"),
    [
        ({}, {}, {}, ""),
        ({"redis_version": "7.0.9"}, {}, {}, ""),
        ({"redis_version": "7.0.16"}, {}, {}, f"newer release than {name(1)}"),
        ({}, {}, {"redis_version": "7.0.9"}, f"newer release than {name(7)}"),
        ({"module:json": "1"}, {}, {}, "lacks modules"),
        (DOWN, {}, {}, "not in sync"),
        ({"maxmemory": "1"}, {"used_memory": "9"}, {}, "maxmemory"),
    ],
)
def test_former_primary_takes_over_only_if_that_is_safe(taker, primary, sibling, obstacle):
    nodes = {**healthy(), 7: Fake(primary=1, info=sibling)}
    nodes[4].info, nodes[1].info = taker, primary
    plan = plan_hand_back(layout_of(nodes, "aabcbcb"), [name(4), name(2), name(3)])
    assert plan.move == (None if obstacle else (name(1), name(4)))
    assert obstacle in plan.problem


@pytest.mark.parametrize(
    ("places", "spare"), [("", 0), ("abc", 1), ("aab", 0), ("aabc", 0), ("abcde", 2), ("aabcd", 1), ("aabbcc", 1)]
)
def test_hosts_with_the_most_primaries_are_taken_to_fail_first(places, spare):
    assert health.count_spare_places(places) == spare


@pytest.mark.parametrize(
    ("terminating", "replica", "is_warned_of"),
    [([1], {}, False), ([4], {}, False), ([4], DOWN, False), ([1, 4], {}, True), ([1], DOWN, True)],
)
def test_terminating_primary_is_warned_of_only_if_no_current_copy_stays(terminating, replica, is_warned_of):
    layout = layout_of({**healthy(), 4: Fake(primary=1, info=replica)})
    warnings = health.describe_warnings(replace(layout, terminating=frozenset(map(name, terminating))))
    assert ("lost unless it returns with its volume" in "".join(warnings)) == is_warned_of


NEW_SHARD = {7: Fake(), 8: Fake(primary=7)}


def plan_growth(nodes, places, kind="host", zones="", unlisted=()):
    """Return the actions for a cluster with rebalance, in which each letter is the place of one node."""
    listed = [number for number in nodes if number not in unlisted]
    _topology, driver, desired, observation = observed(nodes, listed, {}, {"replicas": 1, "rebalance": True})
    layout = replace(layout_of(nodes, places, kind), desired=frozenset(map(name, listed)))
    members = {
        **layout.members,
        **{name(n): layout.members[name(n)]._replace(zone=z) for n, z in zip(nodes, zones, strict=False)},
    }
    table = replace(observation.member_table, driver_data=replace(layout, members=members))
    observation, wanted = replace(observation, member_table=table), layout.desired
    actions = list(driver.rules.plan_additions(Discovery.complete(desired), observation, wanted, wanted))
    for action in (
        actions if {one.operation for one in actions} == {"migrate_slots"} else ()
    ):  # the check before the step agrees with the plan
        step = action._replace(kind="connect", reason="missing")
        assert bool(driver.rules.why_step_is_unsafe(step, observation)) == (action.reason == "min_tolerance")
    return actions


def swaps_in(text):
    found = re.findall(r"10.0.0.(\d+):6379 to \S+ with `.*? REPLICATE (\w+)`", text)
    return [(int(node), int(primary, 16)) for node, primary in found]


@pytest.mark.parametrize("kind", ["host", "zone"])
@pytest.mark.parametrize(
    ("places", "swap"),
    [
        pytest.param("abcbcadd", [(8, 1), (4, 7)], id="a fourth place"),
        pytest.param("abcbcaaa", [(8, 2), (5, 7)], id="a place that the cluster has"),
        pytest.param("abababcc", [(8, 1), (4, 7)], id="a third place"),
        pytest.param("abcbcade", [], id="two new places"),
        pytest.param("aaaaaaaa", [], id="one place"),
        pytest.param("aaaaaabb", [], id="one place so far"),
        pytest.param("abcbacdd", [], id="another shard has that risk"),
        pytest.param("aaabbbaa", [], id="every swap would crowd another shard"),
    ],
)
def test_new_shard_waits_only_if_a_swap_avoids_a_new_risk(kind, places, swap):
    (action,) = plan_growth({**healthy(), **NEW_SHARD}, places, kind)
    assert (action.kind, swaps_in(action.detail)) == ("refuse" if swap else "connect", swap)


@pytest.mark.parametrize(
    ("changes", "swap"),
    [
        pytest.param({4: Fake(primary=1, info=DOWN)}, [(8, 2), (5, 7)], id="a replica is not in sync"),
        pytest.param(
            {1: Fake(THIRDS[0], info={"used_memory": "9"}), 8: Fake(primary=7, info={"maxmemory": "5"})},
            [(8, 2), (5, 7)],
            id="a shard is too large",
        ),
        pytest.param({3: Fake("10923-16382"), 7: Fake("16383")}, [], id="the shard has its first slot"),
        pytest.param({8: None}, [], id="the shard has no replica"),
    ],
)
def test_swap_uses_only_replicas_that_can_take_over(changes, swap):
    nodes = {number: node for number, node in {**healthy(), **NEW_SHARD, **changes}.items() if node}
    assert swaps_in(plan_growth(nodes, "abcbcadd")[-1].detail) == swap


def test_swap_of_hosts_puts_no_shard_into_one_zone():
    (action,) = plan_growth({**healthy(), **NEW_SHARD}, "abcbcadd", zones="xyzyzxxx")
    assert swaps_in(action.detail) == [(8, 2), (5, 7)]


@pytest.mark.parametrize(("first", "second"), [(4, 8), (8, 4)])
def test_run_in_the_middle_of_a_swap_waits_for_the_copy_and_then_moves_the_other_replica(first, second):
    places = "".join({**dict(enumerate("abcbcadd", 1)), first: "d", second: "b"}.values())
    nodes = {**healthy(), 7: Fake(), 8: Fake(primary=1)}
    moves = [(one.operation, one.node) for one in plan_growth(nodes, places)]
    assert moves == [("replicate", name(second)), ("migrate_slots", name(7))]
    nodes[first] = Fake(primary=1, info={**DOWN, "master_sync_read_bytes": "1"})
    assert [(one.kind, one.reason) for one in plan_growth(nodes, places)] == [("refuse", "unsteady")]


@pytest.mark.parametrize(
    ("places", "count"), [("abcabc", 2), ("abcacb", 1), ("aabaab", 1), ("aaaaaa", 0), ("abbaaa", 0)]
)
def test_swaps_in_the_warning_put_no_shard_at_a_new_risk(places, count):
    (warning,) = [one for one in describe_warnings(layout_of(healthy(), places)) if "whole shard" in one]
    primaries = {4: 1, 5: 2, 6: 3}

    def crowded():
        return {primary for replica, primary in primaries.items() if places[replica - 1] == places[primary - 1]}

    before = crowded()
    primaries.update(swaps_in(warning))
    assert (len(swaps_in(warning)), sorted(primaries.values())) == (2 * count, [1, 2, 3])
    assert crowded() < before or not count


@pytest.mark.parametrize(
    "changes",
    [
        pytest.param({4: Fake(primary=1, keys=9, info=DOWN)}, id="the replica may have the only copy"),
        pytest.param({1: Fake(THIRDS[0], info={"min_slaves_good_slaves": "1"})}, id="the primary would refuse writes"),
    ],
)
def test_no_swap_is_advised_that_takes_a_needed_replica(changes):
    (warning,) = [one for one in describe_warnings(layout_of({**healthy(), **changes}, "abcacb")) if "whole sh" in one]
    assert swaps_in(warning) == []


@pytest.mark.parametrize("unlisted", [1, 4])
def test_new_shard_also_waits_while_a_member_of_another_shard_is_replaced(unlisted):
    (action,) = plan_growth({**healthy(), **NEW_SHARD}, "abcbcadd", unlisted=[unlisted])
    assert swaps_in(action.detail) == [(8, 2), (5, 7)]


def test_new_shard_for_which_no_swap_is_left_gets_its_slots_as_planned():
    nodes = {**healthy(), **{n: Fake(primary=0 if n % 2 else n - 1) for n in range(7, 15)}}
    assert [one.kind for one in plan_growth(nodes, "abcbca" + "d" * 8)] == ["refuse"] * 3 + ["connect"]
