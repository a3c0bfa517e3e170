# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that the rabbitmq driver prints, pasted into a shell. ``TEST_KHEPRI=1`` covers Khepri's advice."""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.harness.amqp import client
from tests.harness.erlang.rabbitmq import Rabbits, cluster, without_disk
from tests.harness.erlang.rabbitmq_runs import LIVE, heal, text_of
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.extended


def test_one_of_two_members_rejoins_with_an_empty_disk_while_the_other_keeps_running(
    rabbits: Rabbits, tmp_path: Path
) -> None:
    with rabbits(2) as (survivor, lost), ExitStack() as stack:
        cluster([survivor, lost])
        queues = {"mail": (survivor, "classic"), "ours": (survivor, "quorum"), "theirs": (lost, "quorum")}
        for queue, (leader, kind) in queues.items():
            with client(leader.address) as shop:
                shop.declare(queue, kind)
                shop.publish(queue, b"1")
        supervisor = survivor.eval("whereis(rabbit_sup)")
        nodes = [survivor, emptied := without_disk(lost, stack)]

        result = heal(nodes, tmp_path)
        assert (result["verdict"], result["changed"]) == ("no_quorum", False)
        if survivor.keeps_mnesia():
            survivor.paste(text_of(result), "forget_cluster_node")
        else:
            for node, words in ((emptied, "stop_app"), (survivor, "force_standalone"), (emptied, "start_app")):
                node.paste(text_of(result), words)
        result = heal(nodes, tmp_path)
        assert result["verdict"] == "whole", result["warnings"]
        assert (survivor.eval("whereis(rabbit_sup)"), survivor.queues()) == (supervisor, queues.keys())
        assert survivor.replicas("ours") == survivor.replicas("theirs") == {survivor.name, emptied.name}
        with client(emptied.address) as shop:
            assert [shop.take(queue) for queue in ("mail", "ours", "theirs")] == [b"1"] * 3


def test_commands_revive_a_member_and_remove_one_with_its_replicas(rabbits: Rabbits, tmp_path: Path) -> None:
    with rabbits(3) as nodes:
        cluster(nodes)
        first, second, dead = nodes
        with client(first.address) as shop:
            shop.declare("orders", "quorum")
            shop.declare("log", "stream")
        second.eval("rabbit_maintenance:drain()", 60)
        second.paste(text_of(heal(nodes, tmp_path)), "revive")
        wait_until(lambda: heal(nodes, tmp_path)["verdict"] == "whole", 60, "the member to serve again")
        by_hand = text_of(heal([first], tmp_path, check=True, policy={**LIVE, "max_prune": "2"}))

        dead.kill()
        first.forget_member(dead)
        advice = text_of(heal([first, second], tmp_path))
        if dead.name in first.replicas("orders"):
            first.paste(advice, "rabbitmq-queues shrink")
        assert dead.name not in first.replicas("orders")
        if not first.keeps_mnesia():  # older releases cannot delete the replica of a forgotten node
            first.paste(advice, "delete_replica")
            wait_until(lambda: dead.name not in first.replicas("log"), 60, "the stream to drop the replica")

        if first.keeps_mnesia():  # Khepri has no quorum with one of two members
            second.stop_app()
            first.paste(by_hand, f"forget_cluster_node {second.name}")
            assert first.members() == {first.name}
