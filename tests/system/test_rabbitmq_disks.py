# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Driver ``rabbitmq`` where members in Khepri lose their disks. With its next change the cluster may write its data
to such a node, which then looks like any other member, and has no replicas of queues."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.changes import Changes

from tests.harness.amqp import client
from tests.harness.erlang.rabbitmq import Rabbit, Rabbits, without_disk
from tests.harness.erlang.rabbitmq_runs import AT_ONCE, heal, params, refusals
from tests.harness.own_process import kill_after
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long


def keep_in_khepri(*nodes: Rabbit) -> None:
    for node in nodes:
        if not node.keeps_mnesia():
            return
        if node.eval("rabbit_feature_flags:is_supported(khepri_db)") != "true":
            pytest.skip("this RabbitMQ has no Khepri")
        assert node.eval("rabbit_feature_flags:enable(khepri_db)", 60) == "ok"


def cluster_with_orders(nodes: Sequence[Rabbit], folder: Path) -> None:
    """Join them, with a message in a quorum queue."""
    keep_in_khepri(*nodes)
    assert heal(nodes, folder)["verdict"] == "whole"
    with client(nodes[0].address) as shop:
        shop.declare("orders", "quorum")
        shop.publish("orders", b"1")


def emptied(node: Rabbit, stack: ExitStack) -> Rabbit:
    again = without_disk(node, stack)
    keep_in_khepri(again)
    assert again.members() == {again.name}
    return again


def test_emptied_node_becomes_a_member_and_gets_its_replicas_although_the_cluster_changes_meanwhile(
    rabbits: Rabbits, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with rabbits(3) as nodes, ExitStack() as stack:
        cluster_with_orders(nodes, tmp_path)
        *staying, lost = nodes
        members = [*staying, emptied(lost, stack)]
        everyone = {node.name for node in members}
        make = Changes.make

        async def make_late(self: Changes, *arguments: Any) -> Any:
            """Between the look and the change."""
            monkeypatch.setattr(Changes, "make", make)
            with client(nodes[0].address) as shop:
                shop.declare("new", "classic")
            # Its own Khepri ends meanwhile, and starts again.
            is_member = "try length(rabbit_nodes:list_members()) =:= 3 catch _:_ -> false end"
            # RabbitMQ 4.1 and 4.2 leave the node alone, and the driver has to join it.
            if not members[-1].eval("{text, rabbit_misc:version()}").startswith(("4.1.", "4.2.")):
                wait_until(lambda: members[-1].eval(is_member) == "true", 30, "Khepri to write its data")
            return await make(self, *arguments)

        monkeypatch.setattr(Changes, "make", make_late)
        result = heal(members, tmp_path)
        assert all(node.members() == everyone for node in members), result["warnings"]
        result = heal(members, tmp_path)
        assert result["verdict"] == "whole", result["warnings"]
        assert nodes[0].copies("orders") == everyone
        assert all(node.has_copy("orders") for node in members)
        assert not heal(members, tmp_path)["changed"]


def test_a_take_off_that_was_killed_is_taken_up(rabbits: Rabbits, tmp_path: Path) -> None:
    with rabbits(3) as nodes, ExitStack() as stack:
        cluster_with_orders(nodes, tmp_path)
        *staying, lost = nodes
        members = [*staying, emptied(lost, stack)]
        group = f"{{rabbitmq_metadata, '{staying[0].name}'}}"
        staying[0].eval(f"ra:remove_member({group}, {{rabbitmq_metadata, '{lost.name}'}})")
        kill_after("rabbitmq.changes.Changes._remove_replicas", params(members), tmp_path)
        assert staying[0].copies("orders") == {node.name for node in staying}
        result = heal(members, tmp_path)
        assert result["verdict"] == "whole", result["warnings"]
        assert all(node.has_copy("orders") for node in members)


def test_what_may_be_lost_does_not_keep_two_nodes_out(rabbits: Rabbits, tmp_path: Path) -> None:
    with rabbits(5) as nodes, ExitStack() as stack:
        cluster_with_orders(nodes, tmp_path)
        lost = sorted(nodes[0].copies("orders"))[1:]
        members = [emptied(node, stack) if node.name in lost else node for node in nodes]
        assert refusals(heal(members, tmp_path)) == dict.fromkeys(lost, "last_copy")
        policy = {**AT_ONCE, "accept_loss": ["queue:*"]}
        result = heal(members, tmp_path, policy=policy)
        assert result["verdict"] == "whole", result["warnings"]
        assert all(node.members() == {one.name for one in nodes} for node in members)
        wait_until(lambda: nodes[0].knows_leader("orders"), 60, "the queue to work again")
