# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Loops over DNS in virtual time: removed records cause prunes, but caches and restarts do not."""

import asyncio
from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop import ReconcileLoop
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.timing import LoopTiming
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, DnsAnswerMetadata
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.history import LoopHistory

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.virtual_time import run

from .._planner.plans import discovered, name, names

HOUR = 3600.0


def always(ttl):
    return lambda _now: ttl


def counted_down(ttl):
    """Return the TTL over time from a cache that queries its source when its copy expires."""
    return lambda now: ttl - int(now) % ttl


def pruned_in_two_hours(before, after, from_source=False, interval=60, **policy):
    """Return the nodes that are pruned if the source omits the fifth of five members in the second hour.

    :param before: returns the TTL at a given second of the first hour.
    :param after: the same for the second hour. ``from_source`` marks that hour's answers as authoritative.
    """

    async def poll(_attempt: int, pause: float) -> Discovery:
        await asyncio.sleep(pause)
        now = asyncio.get_running_loop().time()
        if now < HOUR:
            found, answered = (
                discovered(1, 2, 3, 4, 5),
                DnsAnswerMetadata("app.example.test A", "127.0.0.53:53", now, before(now)),
            )
        else:
            found = discovered(1, 2, 3, 4)
            answered = DnsAnswerMetadata("app.example.test A", "127.0.0.53:53", now, after(now), from_source)
        return replace(found, ttl=answered.ttl, answers=(answered,))

    return pruned("dns", {"query": "app.example.test"}, poll, interval, **policy)


def pruned(strategy, config, poll, interval, **policy):
    """Return the nodes that a two-hour loop prunes."""

    async def generated(attempt: int, pause: float) -> Discovery:
        return (await poll(attempt, pause)).derive(is_generated=True)

    config = {**config, "node_basename": "app"}
    topology = parse_topology({"topology": "chat", "strategy": strategy, "config": config, "policy": policy})
    history = LoopHistory("chat", False, lambda _event: None)
    reconciler = Reconciler(topology, SimulatedDriver(Cluster(names(1, 2, 3, 4, 5))), history.record, generated)
    run(ReconcileLoop(reconciler, history, topology.source, 5, LoopTiming(duration=2 * HOUR, interval=interval)).run())
    return [link["node"] for link in history.build_module_result()["pruned"]]


@pytest.mark.parametrize(
    ("before", "expired"),
    [
        pytest.param(counted_down(300), always(30), id="BIND and Unbound, five minutes"),
        pytest.param(counted_down(60), always(30), id="BIND and Unbound, a minute"),
        pytest.param(counted_down(30), always(0), id="CoreDNS, half a minute"),
        pytest.param(counted_down(60), counted_down(30), id="PowerDNS, a minute"),
    ],
)
def test_expired_records_from_a_dns_cache_cause_no_prune(before, expired) -> None:
    assert pruned_in_two_hours(before, expired) == []


@pytest.mark.parametrize(
    ("before", "after", "from_source"),
    [
        pytest.param(always(300), always(30), True, id="TTL lowered, authoritative server"),
        pytest.param(counted_down(300), always(30), True, id="TTL lowered, first answered by a cache"),
        pytest.param(counted_down(60), counted_down(60), False, id="one minute, from a cache"),
        pytest.param(counted_down(30), counted_down(5), False, id="a few seconds, from a cache"),
        pytest.param(always(0), always(0), False, id="TTL 0, as in Consul"),
    ],
)
def test_member_removed_from_dns_is_pruned_under_common_ttl_configurations(before, after, from_source) -> None:
    assert pruned_in_two_hours(before, after, from_source) == [name(5)]


def test_loop_that_polls_at_the_dns_ttl_prunes_a_removed_member_despite_a_long_ttl() -> None:
    assert pruned_in_two_hours(counted_down(300), counted_down(300), interval=None) == [name(5)]


@pytest.mark.parametrize("confirmations", [3, 5])
def test_member_is_pruned_even_if_each_confirmation_waits_for_a_cached_answer_to_expire(confirmations) -> None:
    assert pruned_in_two_hours(counted_down(60), counted_down(60), confirmations=confirmations) == [name(5)]


@pytest.mark.parametrize(
    ("strategy", "config"),
    [
        ("kubernetes_dns", {"service": "app.prod.svc.cluster.local"}),
        ("kubernetes_dns_srv", {"service": "app", "namespace": "prod"}),
    ],
)
def test_rolling_restart_of_pods_is_not_mistaken_for_partial_dns_answers(strategy, config) -> None:
    """Each pod is unlisted for a minute, and rejoins the mesh before it is listed again."""

    async def poll(_attempt: int, pause: float) -> Discovery:
        await asyncio.sleep(pause)
        now = asyncio.get_running_loop().time()
        not_ready = int(now // 60) - 9
        return discovered(*(number for number in (1, 2, 3, 4, 5) if number != (5 if now > HOUR else not_ready)))

    assert pruned(strategy, config, poll, 30) == [name(5)]
