# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults of the source and of members, in a RabbitMQ cluster of three with a client that publishes all the time.

In the fault table, ``links before`` is the number of members, and ``wrongly dropped`` is how many were forgotten.
"""

import os
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology

from tests.faults.scene import RUNS_PER_FAULT, Row, last_message, refusal_reasons, run_with_broken_source
from tests.harness.amqp import Publisher, client
from tests.harness.erlang.beam import COOKIE
from tests.harness.erlang.clusters import run_once
from tests.harness.erlang.rabbitmq import Rabbit, cluster, rabbits
from tests.harness.full_disk import disk_full_at_intent
from tests.harness.loopback import loopback_addresses

# The planner refuses these removals on any release. test_rabbitmq_doubt.py freezes a member with Khepri.
pytestmark = pytest.mark.long

PERMISSIVE = {
    "absent_for": 0,
    "confirmation_interval": 0.1,
    "max_prune": "100%",
    "prune_live": True,
    "drain": True,
    "silent_is_dead": True,
    "accept_loss": ["*"],
}
"""The most permissive policy."""


class FaultSetup:
    def __init__(self, nodes: Sequence[Rabbit], rows: list[Row], memory: Path) -> None:
        self.nodes = nodes
        self._rows = rows
        self._memory = str(memory)

    def run_during(self, fault: str, wanted: Sequence[Rabbit], **options: Any) -> list[dict[str, Any]]:
        """Run several times during a fault, and check the outcome with :meth:`record`."""
        topology = parse_topology(self.topology(wanted, **options))
        memory = os.path.join(self._memory, topology.name)
        return self.record(fault, lambda: [run_once(topology, memory=memory) for _round in range(RUNS_PER_FAULT)])

    def record(self, fault: str, run: Callable[[], list[dict[str, Any]]]) -> list[dict[str, Any]]:
        """Make the runs of a fault, add a row to the table, and check that no member or message is lost."""
        publisher = Publisher(self.nodes[0].address, "orders")
        try:
            results = run()
        finally:
            sent = publisher.stop()
        everyone = {node.name for node in self.nodes}
        gone = everyone - self.nodes[0].members()
        statuses = list(dict.fromkeys(result["status"] for result in results))
        self._rows.append(Row("rabbitmq", fault, len(everyone), len(gone), len(gone), statuses, last_message(results)))
        assert not gone
        assert sent
        with client(self.nodes[0].address) as shop:
            assert [shop.take("orders") for _message in sent] == sent
        return results

    def topology(self, wanted: Sequence[Rabbit], timeout: float = 2, **options: Any) -> dict[str, Any]:
        return {
            "topology": "mq",
            "strategy": "static",
            "config": {"nodes": [{"name": node.name, "address": node.address} for node in wanted]},
            "driver": "rabbitmq",
            "driver_config": {"cookie": COOKIE, "port": self.nodes[0].port, "timeout": timeout},
            "policy": PERMISSIVE,
            **options,
        }


@pytest.fixture(scope="module")
def brokers(rows: list[Row], tmp_path_factory: pytest.TempPathFactory) -> Iterator[FaultSetup]:
    with rabbits(3) as nodes:
        cluster(nodes)
        with client(nodes[0].address) as shop:
            shop.declare("orders", "quorum")
        yield FaultSetup(nodes, rows, tmp_path_factory.mktemp("memory"))


@pytest.mark.parametrize(
    ("fault", "fails"),
    [("the source of RabbitMQ's members fails", True), ("an empty source of RabbitMQ's members", False)],
)
def test_failing_or_empty_source_removes_no_member(
    brokers: FaultSetup, tmp_path: Path, fault: str, fails: bool
) -> None:
    topology = brokers.topology(brokers.nodes, timeout=30, policy={**PERMISSIVE, "min_nodes": 0})
    brokers.record(fault, lambda: run_with_broken_source(topology, tmp_path / "source", fails))


def test_member_that_is_listed_under_an_unreachable_address_stays(brokers: FaultSetup) -> None:
    *others, moved = brokers.nodes
    entry = {
        "name": f"app@{loopback_addresses(1)[0]}",
        "attributes": {"inventory_hostname": moved.name.partition("@")[2]},
    }
    config = {"nodes": [*brokers.topology(others)["config"]["nodes"], entry]}
    fault = "a member of RabbitMQ is listed under another address"
    results = brokers.run_during(fault, [], topology="moved", config=config, timeout=30)
    assert refusal_reasons(results[-1]) == {"unidentified"}


def test_source_that_lists_one_of_three_members_removes_no_member(brokers: FaultSetup) -> None:
    results = brokers.run_during("1 of RabbitMQ's 3 members listed, any number may go", brokers.nodes[:1], timeout=30)
    assert refusal_reasons(results[-1]) == {"too_few_desired"}


def test_removal_is_refused_if_it_cannot_first_be_recorded_on_disk(brokers: FaultSetup) -> None:
    with disk_full_at_intent():
        # A state directory of its own, in which no other topology claims the member.
        results = brokers.run_during(
            "a member of RabbitMQ should go, and the disk is full", brokers.nodes[:2], topology="full", timeout=30
        )
    assert [refused["reason"] for refused in results[-1]["refused"]] == ["no_memory"]


def test_frozen_member_is_not_removed(brokers: FaultSetup) -> None:
    frozen = brokers.nodes[2]
    frozen.freeze()
    brokers.run_during("a member of RabbitMQ is frozen", brokers.nodes)
    brokers.run_during("a member of RabbitMQ is frozen and off the list", brokers.nodes[:2])
    frozen.thaw()
