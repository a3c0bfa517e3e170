# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the status page's node list, grouped by island (set of connected nodes), with remarks on each node."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ...module_utils._model.reasons import GOOD_STATES
from ...module_utils._model.results import NodeResult
from . import mesh_drawing as graph
from .members import describe_state
from .topology_result import TopologyResult
from .words import format_count

_MAX_EXPANDED = 14
"""A larger island is collapsed. Its nodes that need attention are listed again in a separate group."""
_MAX_NOTABLE = 200


class NodeRow(NamedTuple):
    """One node in the list. ``number`` is its label in the graph or matrix."""

    number: int
    name: str
    classes: str
    remark: str


class NodeGroup(NamedTuple):
    """A titled group of nodes. ``omitted`` is the number of nodes that are not shown."""

    title: str
    nodes: list[NodeRow]
    is_folded: bool = False
    omitted: int = 0


def node_groups(result: TopologyResult) -> Iterator[NodeGroup]:
    numbers = {name: number for number, name in enumerate(result.ordered_nodes, start=1)}

    def build_row(name: str) -> NodeRow:
        node = result.nodes.get(name)
        classes = f"chip {graph.node_css_classes(result, name)}{' stray' if name in result.undesired_members else ''}"
        return NodeRow(numbers[name], name, classes, _remark(node, result) if node else "")

    max_expanded = _MAX_EXPANDED if len(result.ordered_nodes) <= graph.MAX_NODES else 0
    collapsed: list[str] = []
    for title, names in _groups_of_connected_nodes(result):
        yield NodeGroup(title, list(map(build_row, names)), len(names) > max_expanded)
        collapsed += names if len(names) > max_expanded else ()
    notable = [name for name in collapsed if name in result.nodes and result.nodes[name]["state"] not in GOOD_STATES]
    if notable:
        shown = list(map(build_row, notable[:_MAX_NOTABLE]))
        yield NodeGroup(f"To attend to · {format_count(notable, 'node')}", shown, omitted=len(notable) - len(shown))


def _remark(node: NodeResult, result: TopologyResult) -> str:
    """Return the node's state, after the host or pod by which the messages name the node."""
    place = result.display_name(node["name"])
    return describe_state(node) if place == node["name"] else f"{place}: {describe_state(node)}"


def _groups_of_connected_nodes(result: TopologyResult) -> Iterator[tuple[str, Sequence[str]]]:
    """Yield ``(title, nodes)`` for each group of connected nodes. Isolated nodes come last, in one group."""
    large = [island for island in result.islands if len(island) > 1]
    alone = [name for island in result.islands[len(large) :] for name in island]
    for number, island in enumerate(large, start=1):
        yield f"Island {number} · {format_count(island, 'node')}", island
    if len(alone) == 1:
        yield f"Island {len(result.islands)} · 1 node", alone
    elif alone:
        yield f"Islands {len(large) + 1} to {len(result.islands)} · 1 node each", alone
    if result.unresponsive_nodes_without_links:
        yield (
            f"In no island · {format_count(result.unresponsive_nodes_without_links, 'node')}",
            result.unresponsive_nodes_without_links,
        )
