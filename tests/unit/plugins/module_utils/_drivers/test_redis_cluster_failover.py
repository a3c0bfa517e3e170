# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When the driver asks a new Redis replica to take over, while gossip is still spreading the replica's role."""

import asyncio
from dataclasses import replace
from math import inf

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done

from tests.harness.simulation import virtual_time

from .test_redis_cluster import Fake, name, observed, report_of

QUARTERS = ("0-4095", "4096-8191", "8192-12287", "12288-16383")
PRIMARY, REPLICA = 1, 5
UNREACHABLE = None


def time_of_failover(learned_at, node_timeout):
    """Return the second at which the failover is requested. ``learned_at``: when each primary learns the role."""
    settings = {"cluster-node-timeout": str(node_timeout * 1000)}
    nodes = {number: Fake(slots, settings=settings) for number, slots in enumerate(QUARTERS, 1)}
    nodes[REPLICA] = Fake(primary=PRIMARY, settings=settings)
    _topology, driver, _desired, observation = observed(nodes, nodes, {}, {})
    requests = []

    async def read_node_report(node):
        number = int(node.address.rpartition(".")[2])
        known_from = dict(enumerate(learned_at, 1)).get(number, 0)
        if requests:
            return report_of(number, {**nodes, PRIMARY: Fake(primary=REPLICA), REPLICA: nodes[PRIMARY]})
        if known_from is UNREACHABLE:
            raise UnreachableError("refused")
        is_known = asyncio.get_running_loop().time() >= known_from
        return report_of(number, nodes if is_known else {**nodes, REPLICA: replace(nodes[REPLICA], primary=0)})

    class Connection:
        async def run_status_commands(self, commands):
            assert commands == [("CLUSTER", "FAILOVER")]
            requests.append(asyncio.get_running_loop().time())

    driver._nodes.read_node_report = read_node_report
    driver._nodes.connection_to_node = lambda _node: Connection()
    outcome = virtual_time.run(driver._create_cluster_changer(observation.member_table).fail_over(name(REPLICA)))
    assert (outcome, len(requests)) == (Done(), 1)
    return round(requests[0])


@pytest.mark.parametrize(
    ("learned_at", "node_timeout", "expected"),
    [
        pytest.param((0, 0, 0, 0), 15, 0, id="all know the role"),
        pytest.param((5, 0, 0, 0), 15, 5, id="a majority without the primary is not enough"),
        pytest.param((0, 0, 4, 7), 15, 4, id="exactly half is not enough"),
        pytest.param((0, 0, 0, inf), 15, 0, id="a minority delays nothing"),
        pytest.param((0, 0, 0, UNREACHABLE), 15, 0, id="an unreachable minority delays nothing"),
        pytest.param((55, 0, 0, 0), 120, 55, id="a long node timeout slows gossip"),
        pytest.param((inf, 0, 0, 0), 15, 30, id="the wait ends"),
    ],
)
def test_failover_waits_for_the_primary_and_a_majority(learned_at, node_timeout, expected):
    assert time_of_failover(learned_at, node_timeout) == expected
