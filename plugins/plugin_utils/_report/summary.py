# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarises the records of a topology's nodes in one line, which every report shows."""

from collections.abc import Iterable, Iterator

from ...module_utils._io.text import make_printable
from ...module_utils._model.findings import Code
from ...module_utils._model.plan import CONNECT, PRUNE
from ...module_utils._model.reasons import NodeState, Operation, Verdict
from ...module_utils._model.results import NodeResult
from .topology_result import UNDER_WAY, ActionRow, TopologyResult
from .words import format_count, topology_status

_PREDICATES: dict[str, tuple[str, str]] = {
    NodeState.DOWN: ("is down", "are down"),
    NodeState.UNREACHABLE: ("is unreachable", "are unreachable"),
    NodeState.UNUSABLE: ("is unusable", "are unusable"),
    Code.LOGIN_FAILED: ("has the wrong cookie", "have the wrong cookie"),
    NodeState.APART: ("is apart", "are apart"),
    NodeState.UNKNOWN: ("was not queried", "were not queried"),
    NodeState.MAINTENANCE: ("is in maintenance", "are in maintenance"),
    NodeState.JOINING: ("is joining", "are joining"),
    NodeState.LEAVING: ("is leaving", "are leaving"),
    NodeState.GUEST: ("is a guest", "are guests"),
}
"""What the summary reports about one node and about several, worst first."""


def format_headline(result: TopologyResult, would: bool = False) -> str:
    """Return the topology's name, its verdict and its summary.

    :param would: whether the run was in check mode, so that its changes were only predicted.
    """
    parts = (result.topology, topology_status(result).label, summarize_cluster(result, would))
    return make_printable(": ".join(filter(None, parts)))


def summarize_cluster(result: TopologyResult, would: bool = False) -> str:
    """Return how many nodes are connected, which are not, and what the run changed. It is empty if nothing was read."""
    if not result.counts:
        return ""
    (connected, expected), notes = result.counts, describe_nodes(result, would)
    if result.verdict != Verdict.DISCOVERY_FAILED:
        return "; ".join((f"{connected:,} of {expected:,} connected", *notes))
    kind = result.data["source"]["description"].split()
    source = "DNS is down" if kind[:1] == ["DNS"] and "+" not in kind else "The source cannot be read"
    share = "The" if connected == expected else f"{connected:,} of the"
    known = f"{share} {format_count(expected, 'last known member')} {'is' if connected == 1 else 'are'} connected"
    return f"{source}. {'; '.join((known, *notes))}."


def describe_nodes(result: TopologyResult, would: bool = False) -> list[str]:
    """Return a clause for each state that needs attention, and for each kind of change that the run made."""
    groups: dict[str, list[str]] = {}
    for name, node in result.nodes.items():
        groups.setdefault(_classify(node, result), []).append(name)
    states = (
        f"{result.abbreviate_display_names(groups[key])} {forms[len(groups[key]) > 1]}"
        for key, forms in _PREDICATES.items()
        if key in groups
    )
    return [*states, *(describe_changes(result, would) if result.plan is None else ())]


def _classify(node: NodeResult, result: TopologyResult) -> str:
    """Return the node's key in ``_PREDICATES``. If no node accepts the cookie, the topology's may be the wrong one."""
    code = node["problem"] and node["problem"]["code"]
    is_rejected = node["state"] == NodeState.UNUSABLE and code == Code.LOGIN_FAILED
    return Code.LOGIN_FAILED if is_rejected and result.data["views"] and not result.keeps_table else node["state"]


def describe_changes(result: TopologyResult, would: bool) -> Iterator[str]:
    """Yield a clause for each kind of change that a run made, or that an inspection or check mode has planned."""
    if result.keeps_table:
        yield from _describe_operations(result.plan or result.done, result, would)
        return
    groups: dict[str, list[str]] = {}
    for name, node in result.nodes.items():
        if node["action"] == PRUNE:
            groups.setdefault("would prune" if would else "pruned", []).append(name)
        elif node["action"] == CONNECT:
            predicted = "would try to join" if name in result.unreachable else "would join"
            groups.setdefault(predicted if would else "joined", []).append(name)
    yield from (f"{verb} {result.abbreviate_display_names(groups[verb])}" for verb in sorted(groups))


def _describe_operations(rows: Iterable[ActionRow], result: TopologyResult, would: bool) -> Iterator[str]:
    groups: dict[str, list[ActionRow]] = {}
    for row in rows:
        if row.action in (CONNECT, PRUNE):
            made = f"began to {row.verb.infinitive}" if row.detail == UNDER_WAY else row.verb.past
            groups.setdefault(f"would {row.verb.infinitive}" if would else made, []).append(row)
    for verb, group in groups.items():
        # A joining node loses its own data, so name the cluster that it joins.
        hosts = {row.observer for row in group if row.operation == Operation.JOIN}
        to = f" to {result.abbreviate_display_names(hosts)}" if len(hosts) == 1 else ""
        yield f"{verb} {result.abbreviate_display_names({row.node for row in group})}{to}"
