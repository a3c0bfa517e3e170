# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A look at a topology that also tells the story of one node."""

from __future__ import annotations

import asyncio
from typing import Mapping, Optional

from ansible_collections.selfheal.cluster.plugins.module_utils._io.net import addresses_of, literal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import Returned, Story
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import run
from ansible_collections.selfheal.cluster.plugins.module_utils._results.node_explanation import (
    Sight,
    nodes_meant,
    story,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.memory import Memory

_RESOLVER = 2.0
"""Seconds for the resolver. The driver has asked it before."""


def explain(topology: Topology, full: bool, node: str, memory: Optional[Memory] = None) -> Returned:
    """As :func:`inspect`, with the ``story`` of one node in the result.

    :param node: its name, host or address, or what the source calls it.
    :raises RoundError: discovery failed, or no desired node answered.
    """
    record = RunRecord(topology.name, full)
    told: dict[str, Story] = {}

    async def look(reconciler: Reconciler) -> None:
        try:
            await reconciler.inspect()
        finally:
            (discovery, observation), plan = record.seen, record.planned
            if discovery and plan:
                sight = Sight(topology.source.strategy, reconciler.driver.phases, discovery, observation, plan)
                told["story"] = story(node, sight, await _resolved(node, sight))

    return run(topology, record, look, lambda: Returned({**record.inspected(), **told}, record.warnings), memory)


async def _resolved(node: str, sight: Sight) -> Mapping[str, str]:
    """The addresses of the node that is meant, if its source names a host."""
    names = nodes_meant(node, sight.discovery, sight.observation)
    if len(names) != 1:
        return {}
    given = next((one.address for one in sight.discovery.nodes if one.name == names[0]), None)
    found = await _addresses(given or names[0].partition("@")[2])
    return {names[0]: found} if found else {}


async def _addresses(host: str) -> Optional[str]:
    if not host or literal(host):
        return None
    try:
        found = await addresses_of(host, asyncio.get_running_loop().time() + _RESOLVER, UnreachableError)
    except UnreachableError:
        return "unknown to the resolver here"
    return ", ".join(dict.fromkeys(address.ip for address in found))
