# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts the entries of the result key ``nodes``, so that every output shows the same numbers."""

from collections.abc import Iterable
from typing import NamedTuple

from .._model.reasons import NodeState
from .._model.results import NodeResult

_NOT_EXPECTED = (NodeState.LEAVING, NodeState.REMOVED, NodeState.GUEST, NodeState.KEPT)


class NodeCounts(NamedTuple):
    """The numbers in "3 of 4 connected": the nodes in the state ``member``, and the nodes that should be in it."""

    connected: int
    expected: int


def count_nodes(nodes: Iterable[NodeResult]) -> NodeCounts:
    states = [one["state"] for one in nodes if one["listed"] is not False and one["state"] not in _NOT_EXPECTED]
    return NodeCounts(states.count(NodeState.MEMBER), len(states))
