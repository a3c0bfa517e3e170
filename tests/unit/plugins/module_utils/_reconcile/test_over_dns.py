# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Loops over DNS in virtual time: who is pruned in ordinary worlds, and nobody by what a cache or a restart does."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import topology_of
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Answered, Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.loop import Loop
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.pace import Pace
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.history import History

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.virtual_time import run

from .._planner.plans import discovered, name, names

AN_HOUR = 3600.0


def always(ttl):
    return lambda _now: ttl


def counted_down(ttl):
    """By a cache that asks its source once its copy is over."""
    return lambda now: ttl - int(now) % ttl


def pruned_in_two_hours(before, after, from_source=False, interval=60, **policy):
    """Those who are pruned when the list lacks the fifth of five members in the second hour.

    :param before: the time to live at a second of the first hour.
    :param after: the same for the second one, in which the answers are ``from_source`` or not.
    """

    async def ask(_attempt: int, pause: float) -> Discovery:
        await asyncio.sleep(pause)
        now = asyncio.get_running_loop().time()
        if now < AN_HOUR:
            found, answered = (
                discovered(1, 2, 3, 4, 5),
                Answered("app.example.test A", "127.0.0.53:53", now, before(now)),
            )
        else:
            found = discovered(1, 2, 3, 4)
            answered = Answered("app.example.test A", "127.0.0.53:53", now, after(now), from_source)
        return replace(found, ttl=answered.ttl, answers=(answered,))

    return pruned("dns", {"query": "app.example.test"}, ask, interval, **policy)


def pruned(strategy, config, ask, interval, **policy):
    """Those who are pruned in two hours."""
    config = {**config, "node_basename": "app"}
    topology = topology_of({"topology": "chat", "strategy": strategy, "config": config, "policy": policy})
    history = History("chat", False, lambda _event: None)
    reconciler = Reconciler(topology, SimulatedDriver(Cluster(names(1, 2, 3, 4, 5))), history.record, ask)
    run(Loop(reconciler, history, topology.source, 5, Pace(duration=2 * AN_HOUR, interval=interval)).run())
    return [link["node"] for link in history.result()["pruned"]]


@pytest.mark.parametrize(
    ("before", "expired"),
    [
        pytest.param(counted_down(300), always(30), id="BIND and Unbound, five minutes"),
        pytest.param(counted_down(60), always(30), id="BIND and Unbound, a minute"),
        pytest.param(counted_down(30), always(0), id="CoreDNS, half a minute"),
        pytest.param(counted_down(60), counted_down(30), id="PowerDNS, a minute"),
    ],
)
def test_records_that_have_expired_prune_nobody(before, expired) -> None:
    assert pruned_in_two_hours(before, expired) == []


@pytest.mark.parametrize(
    ("before", "after", "from_source"),
    [
        pytest.param(always(300), always(30), True, id="lowered, told by the zone's own nameserver"),
        pytest.param(counted_down(300), always(30), True, id="lowered, first told by a cache"),
        pytest.param(counted_down(60), counted_down(60), False, id="one minute, from a cache"),
        pytest.param(counted_down(30), counted_down(5), False, id="a few seconds, from a cache"),
        pytest.param(always(0), always(0), False, id="none, as Consul has it"),
    ],
)
def test_who_left_the_list_is_pruned_in_an_ordinary_world(before, after, from_source) -> None:
    assert pruned_in_two_hours(before, after, from_source) == [name(5)]


def test_a_loop_that_follows_the_time_to_live_does_not_always_come_when_the_cache_has_just_asked() -> None:
    assert pruned_in_two_hours(counted_down(300), counted_down(300), interval=None) == [name(5)]


@pytest.mark.parametrize("confirmations", [3, 5])
def test_each_confirmation_may_wait_for_the_end_of_a_cached_answer(confirmations) -> None:
    assert pruned_in_two_hours(counted_down(60), counted_down(60), confirmations=confirmations) == [name(5)]


@pytest.mark.parametrize(
    ("strategy", "config"),
    [
        ("kubernetes_dns", {"service": "app.prod.svc.cluster.local"}),
        ("kubernetes_dns_srv", {"service": "app", "namespace": "prod"}),
    ],
)
def test_pods_that_are_not_ready_in_turns_are_no_samples(strategy, config) -> None:
    """As in a rolling restart: each is off the list for a minute, and in the mesh before it is back."""

    async def ask(_attempt: int, pause: float) -> Discovery:
        await asyncio.sleep(pause)
        now = asyncio.get_running_loop().time()
        not_ready = int(now // 60) - 9
        return discovered(*(number for number in (1, 2, 3, 4, 5) if number != (5 if now > AN_HOUR else not_ready)))

    assert pruned(strategy, config, ask, 30) == [name(5)]
