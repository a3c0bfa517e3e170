# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one function through which rounds and ``maintenance`` read the cluster."""

from collections.abc import Sequence

from .._drivers.base import Driver
from .._model.nodes import Discovery, Node
from .._model.observation import Observation
from .._model.policy import Policy
from .._state.topology_state import TopologyState


async def read_cluster(
    driver: Driver, state: TopologyState, policy: Policy, discovery: Discovery, nodes: Sequence[Node]
) -> Observation:
    """Ask these nodes for their members. The driver first gets what earlier runs have learnt about them."""
    driver.last_listed = state.processes.find_last_addresses(discovery)
    driver.known_members = frozenset(state.store.state.known_nodes.processes)
    driver.listed_as = state.table.source_names_by_member_id
    driver.known_revision = None if policy.allow_new_cluster else state.store.state.data_revision
    return await driver.observe(nodes, policy.with_resolved_scope(discovery).is_member_in_scope)
