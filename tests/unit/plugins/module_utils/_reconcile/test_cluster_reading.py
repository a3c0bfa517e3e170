# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rounds and ``maintenance`` read the cluster alike."""

import asyncio

from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.poll import ClusterReader
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.known_nodes import KnownNode, KnownNodes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import MemberProcess

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.runs import Runs

from .._planner.plans import name, names


def test_maintenance_knows_where_the_source_last_listed_a_member(tmp_path):
    runs = Runs(tmp_path, Cluster(names(1, 2, 3)))
    state, driver = runs.open_state(), SimulatedDriver(runs.cluster)
    known = KnownNodes({name(3): KnownNode(process=MemberProcess("1", "192.0.2.3", None))})
    state.store.update(lambda stored: setattr(stored, "known_nodes", known))

    async def discover():
        return Discovery.complete([Node(one) for one in names(1, 2)])

    asyncio.run(ClusterReader(runs.topology.policy, driver, state, discover).read())
    assert driver.last_listed == {name(3): Node(name(3), "192.0.2.3")}
