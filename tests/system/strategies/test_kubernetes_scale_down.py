# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The manual's way to scale down a StatefulSet loses no data, with each driver that it names."""

from pathlib import Path

import pytest

from tests.harness.amqp import client
from tests.harness.erlang.rabbitmq import Rabbits, cluster
from tests.harness.erlang.rabbitmq_runs import params
from tests.harness.etcd import etcds
from tests.harness.redis_cluster import redis_cluster
from tests.harness.scale_down import scale_down

pytestmark = pytest.mark.double("a real API server rejects loopback addresses")


@pytest.mark.long
def test_redis_shard_is_drained(tmp_path: Path) -> None:
    with redis_cluster(4, 1, keys=500, first_slots=600) as nodes:
        leaving = {node.address: node.kill for node in (nodes[0], nodes[-1])}
        staying = [node.address for node in nodes[1:-1]]
        scale_down(staying, leaving, {"driver": "redis_cluster", "driver_config": {"replicas": 1}}, tmp_path)
        assert nodes.missing() == []


@pytest.mark.long
def test_etcd_leader_is_drained(tmp_path: Path) -> None:
    with etcds(4) as members:
        *staying, leader = sorted(members, key=lambda one: one.leads())
        scale_down([one.address for one in staying], {leader.address: leader.kill}, {"driver": "etcd"}, tmp_path)
        assert all(one.is_healthy() for one in staying)


@pytest.mark.long
def test_rabbitmq_broker_is_drained(rabbits: Rabbits, tmp_path: Path) -> None:
    with rabbits(3) as nodes:
        cluster(nodes)
        *staying, leaving = nodes
        with client(leaving.address) as shop:
            shop.declare("orders", "quorum")
            shop.publish("orders", b"1")
        options = {**params(nodes), "config": {"node_basename": leaving.name.partition("@")[0]}}
        scale_down([one.address for one in staying], {leaving.address: leaving.stop_app}, options, tmp_path)
        with client(staying[0].address) as shop:
            assert shop.take("orders") == b"1"
