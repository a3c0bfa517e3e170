# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the status page's node list, grouped by island (set of connected nodes), with remarks on each node."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ...module_utils._io.text import truncate
from ...module_utils._model.reasons import Reason
from . import mesh_drawing as graph
from .markup import format_time
from .topology_result import ONE_END, TopologyResult
from .words import format_count

_MAX_EXPANDED = 14
"""A larger island is collapsed. Its nodes that have remarks are listed again in a separate group."""
_MAX_PEERS_SHOWN = 12
_MAX_WITH_REMARKS = 200
_KEEP_REMARKS: dict[str, str] = {
    Reason.GUEST: "a guest, so it is not pruned",
    Reason.NOT_READY: "not ready",
    Reason.TERMINATING: "stopping",
    Reason.OUT_OF_SCOPE: "outside policy.scope, so it is not pruned",
}


class NodeRow(NamedTuple):
    """One node in the list. ``number`` is its label in the graph or matrix."""

    number: int
    name: str
    classes: str
    remarks: list[str]


class NodeGroup(NamedTuple):
    """A titled group of nodes. ``omitted`` is the number of nodes that are not shown."""

    title: str
    nodes: list[NodeRow]
    is_folded: bool = False
    omitted: int = 0


def node_groups(result: TopologyResult) -> Iterator[NodeGroup]:
    remarks = _NodeRemarks(result)
    max_expanded = _MAX_EXPANDED if len(result.ordered_nodes) <= graph.MAX_NODES else 0
    collapsed: list[str] = []
    for title, names in _groups_of_connected_nodes(result):
        is_folded = len(names) > max_expanded
        yield NodeGroup(title, [remarks.build_row(name, bare=is_folded) for name in names], is_folded)
        collapsed += names if is_folded else ()
    with_remarks = [name for name in collapsed if remarks.remarks_for_node(name)]
    if with_remarks:
        title = f"With remarks · {format_count(with_remarks, 'node')}"
        shown = [remarks.build_row(name) for name in with_remarks[:_MAX_WITH_REMARKS]]
        yield NodeGroup(title, shown, omitted=len(with_remarks) - len(shown))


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


class _NodeRemarks:
    def __init__(self, result: TopologyResult) -> None:
        self._result = result
        self._number = {name: number for number, name in enumerate(result.ordered_nodes, start=1)}
        self._island = {name: number for number, island in enumerate(result.islands, start=1) for name in island}
        self._partners = _peers_with_broken_links(result)
        self._plan: dict[str, list[str]] = {}
        for line in result.plan or ():
            self._plan.setdefault(line.node, []).append(_describe_planned_action(line.action, line.reason))

    def build_row(self, name: str, bare: bool = False) -> NodeRow:
        island = self._island.get(name, 0)
        dark = name in self._result.unreachable or not island
        undesired = name in self._result.undesired_members
        classes = f"chip {graph.node_group_css_class(island)}{' stray' if undesired else ''}{' dark' if dark else ''}"
        return NodeRow(self._number[name], name, classes, [] if bare else self.remarks_for_node(name))

    def remarks_for_node(self, name: str) -> list[str]:
        result = self._result
        texts = []
        if name in result.undesired_members:
            since = result.memory["missing"].get(name)
            texts.append(f"not desired since {format_time(since)}" if since else "not desired")
        if name in result.unreachable:
            texts.append(f"unreachable: {truncate(result.unreachable[name], 400)}")
        elif result.has_queried_members and name in result.desired and name not in result.members:
            texts.append("not read")
        missing, one_sided = self._partners.get(name, ([], []))
        texts += [f"missing link to {self._format_node_numbers(missing)}"] if missing else []
        texts += [f"only one end lists the link with {self._format_node_numbers(one_sided)}"] if one_sided else []
        return [*texts, *(text for text in dict.fromkeys(self._plan.get(name, ())) if text)]

    def _format_node_numbers(self, names: Sequence[str]) -> str:
        numbers = sorted(self._number[name] for name in names)
        shown = ", ".join(map(str, numbers[:_MAX_PEERS_SHOWN]))
        return shown if len(numbers) <= _MAX_PEERS_SHOWN else f"{shown} and {len(numbers) - _MAX_PEERS_SHOWN} more"


def _describe_planned_action(action: str, reason: str) -> str:
    return {"connect": "would be connected", "prune": "would be pruned", "keep": _KEEP_REMARKS.get(reason, reason)}.get(
        action, ""
    )


def _peers_with_broken_links(result: TopologyResult) -> Mapping[str, tuple[list[str], list[str]]]:
    """Map each node to ``(peers with no link, peers with a one-way link)``, within its group of connected nodes."""
    partners: dict[str, tuple[list[str], list[str]]] = {}
    for one, other in (pair for island in result.islands for pair in result.iter_missing_links(island)):
        kind = int(result.link_state(one, other) == ONE_END)
        for name, partner in ((one, other), (other, one)):
            partners.setdefault(name, ([], []))[kind].append(partner)
    return partners
