# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reconciler's rounds, on a simulated mesh that can misbehave on demand."""

import asyncio
import dataclasses

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, DnsAnswerMetadata
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile import runs as _reconcile

from tests.harness.simulation import virtual_time
from tests.harness.simulation.cluster import Cluster, SimulatedDriver

from .._planner.plans import discovered, name, names


@pytest.fixture
def run(monkeypatch: pytest.MonkeyPatch):
    def converge(driver, discoveries, check=False, **policy):
        source = iter(discoveries)
        last = discoveries[-1]
        monkeypatch.setattr(_reconcile, "create_driver", lambda topology: driver)
        monkeypatch.setattr(_reconcile, "discover", lambda source_, attempt: next(source, last))
        monkeypatch.setattr(_reconcile, "to_thread", virtual_time.run_without_thread)
        monkeypatch.setattr(asyncio, "run", virtual_time.run)
        topology = parse_topology(
            {
                "topology": "chat",
                "strategy": "static",
                "config": {"nodes": []},
                "policy": {"scope": ["app@*"], "confirmation_interval": 0, "prune_live": True, **policy},
            }
        )
        return _reconcile.converge(topology, check, 5).values

    return converge


def test_failed_rejoin_is_retried_in_the_next_round(run) -> None:
    cluster = Cluster(names(1, 2, 3, 4, 5))
    cluster.unsync(name(4), name(5))
    result = run(SimulatedDriver(cluster, failing_connects=1), [discovered(1, 2, 3, 4, 5)])
    assert result["rounds"] == 2
    assert result["converged"]
    assert result["islands"] == [[name(n) for n in range(1, 6)]]


def test_failed_connect_is_not_retried_in_the_same_run(run) -> None:
    driver = SimulatedDriver(Cluster(names(1, 2), names(3)), failing_connects=9)
    result = run(driver, [discovered(1, 2, 3)])
    assert (result["rounds"], result["changed"], result["converged"]) == (1, False, False)


GONE = [discovered(1, 2, 3, 4)]
BACK = [discovered(1, 2, 3, 4, 5)]


@pytest.mark.parametrize(
    ("answers", "pruned"),
    [
        ([*GONE, *GONE], [5]),
        ([*GONE, *BACK], []),
        ([*GONE, Discovery.failed(["NXDOMAIN"])], []),
        ([*GONE, Discovery.partial(GONE[0].nodes, ["half"])], []),
        ([*GONE, discovered(1, 2, 3)], []),
    ],
)
def test_member_is_pruned_only_if_every_confirmation_omits_it(run, answers, pruned) -> None:
    result = run(SimulatedDriver(Cluster(names(1, 2, 3, 4, 5))), answers)
    assert [entry["node"] for entry in result["pruned"]] == [name(number) for number in pruned]


def test_member_listed_by_one_nameserver_is_kept_even_with_identical_ttls(run) -> None:
    def answer(discovery, server):
        answers = (DnsAnswerMetadata("app.example.test A", server, 100.0, 30.0),)
        return dataclasses.replace(discovery, answers=answers)

    answers = [answer(GONE[0], "127.0.0.53:53"), answer(BACK[0], "127.0.0.54:53"), answer(GONE[0], "127.0.0.53:53")]
    assert run(SimulatedDriver(Cluster(names(1, 2, 3, 4, 5))), answers)["pruned"] == []


def test_a_failed_discovery_is_an_error_with_the_result_and_changes_nothing(run) -> None:
    driver = SimulatedDriver(Cluster(names(1), names(2)))
    with pytest.raises(RoundError, match="^discovery failed, so nothing was changed: NXDOMAIN") as caught:
        run(driver, [Discovery.failed(["NXDOMAIN"])])
    assert caught.value.result["status"] == "failed"
    assert caught.value.result["changed"] is False
    assert not driver.cluster.links


class Unsteady(SimulatedDriver):
    """A driver that disconnects one node once, after it was connected."""

    def __init__(self, cluster, lost) -> None:
        super().__init__(cluster)
        self.lost = lost

    async def settle(self, desired, in_scope, done):
        if self.lost and self.cluster.peers(self.lost):
            self.cluster.isolate(self.lost)
            self.lost = None
        return await self.observe(desired, in_scope)


def events(result):
    return [(event["event"], event["node"]) for event in result["events"] if event["node"] and "id" not in event]


def test_node_connected_twice_in_a_run_has_one_joined_event(run) -> None:
    result = run(Unsteady(Cluster(names(1, 2), names(3)), name(3)), [discovered(1, 2, 3)])
    assert (result["rounds"], len(result["connected"]), result["converged"]) == (2, 2, True)
    assert events(result) == [("joined", name(3))]


def test_prune_confirmed_during_the_run_gives_a_left_event_and_no_refusal(run) -> None:
    result = run(SimulatedDriver(Cluster(names(1, 2, 3, 4, 5))), [*GONE, *GONE])
    assert events(result) == [("left", name(5))]


def test_unconfirmed_prune_gives_a_prune_refused_event(run) -> None:
    result = run(SimulatedDriver(Cluster(names(1, 2, 3, 4, 5))), [*GONE, Discovery.failed(["NXDOMAIN"])])
    assert result["events"] == [
        {"event": "prune_refused", "node": name(5), "reason": "unconfirmed", "observer": None, "operation": None}
    ]


def test_check_mode_has_no_events(run) -> None:
    driver = SimulatedDriver(Cluster(names(1, 2, 3, 4, 5), names(6)))
    result = run(driver, [discovered(1, 2, 3, 4, 6)], check=True)
    assert (result["changed"], result["events"]) == (True, [])
    assert run(driver, [discovered(1, 2, 3)], check=True)["refused"]
    assert run(driver, [discovered(1, 2, 3)], check=True)["events"] == []


def test_failed_run_reports_nodes_that_joined_earlier(run) -> None:
    driver = Unsteady(Cluster(names(1, 2), names(3), names(4)), name(3))
    with pytest.raises(RoundError, match="so nothing more was changed: NXDOMAIN") as caught:
        run(driver, [discovered(1, 2, 3, 4), Discovery.failed(["NXDOMAIN"])])
    assert caught.value.result["status"] == "failed"
    assert events(caught.value.result) == [("joined", name(4))]
