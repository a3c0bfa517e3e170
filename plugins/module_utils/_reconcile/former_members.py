# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds former members that still run apart from the cluster, such as the old side of a blue/green deploy."""

from __future__ import annotations

from typing import Sequence

from .._drivers.base import Driver
from .._model.findings import Code, Finding
from .._model.nodes import Node
from .._state.topology_state import TopologyState


async def find_running_former_members(
    vanished: Sequence[Node], driver: Driver, state: TopologyState, may_write: bool
) -> Sequence[Node]:
    """Return the vanished members that are still the same processes, unless another topology lists them now."""
    running = state.processes.forget_stopped(vanished, await driver.read_incarnations(vanished), may_write)
    names = frozenset(node.name for node in running)
    state.claims.check_other_topologies(names, names, exact=True)
    return [] if state.claims.found else running


def describe_former_members(nodes: Sequence[Node]) -> Finding:
    return Finding(
        "these former members still run, but are neither listed nor linked to the listed nodes, so each side has its "
        "own cluster-wide names and locks",
        Code.FORMER_MEMBERS,
        "Stop them when they have drained. To link both sides until then, set policy.handover_for",
        nodes=tuple(node.name for node in nodes),
    )
