# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarises the records of a topology's nodes in one line, which every report shows."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace

from ...module_utils._io.text import make_printable
from ...module_utils._model.findings import Finding
from ...module_utils._model.plan import CONNECT, PRUNE
from ...module_utils._model.reasons import NodeState, Operation, Verdict
from .topology_result import UNDER_WAY, ActionRow, TopologyResult
from .words import format_count, topology_status
lazy from ...module_utils._model.messages.renderer import PLAIN, Renderer

_PREDICATES: dict[str, tuple[str, str]] = {
    NodeState.DOWN: ("is down", "are down"),
    NodeState.UNREACHABLE: ("is unreachable", "are unreachable"),
    NodeState.UNUSABLE: ("is unusable", "are unusable"),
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


def summarize_cluster(result: TopologyResult, would: bool = False, omit: Collection[str] = ()) -> str:
    """Return how many nodes are connected, which are not, and what the run changed. It is empty if nothing was read."""
    if not result.counts:
        return ""
    (connected, expected), notes = result.counts, describe_nodes(result, would, omit)
    if result.verdict != Verdict.DISCOVERY_FAILED:
        return "; ".join((f"{connected:,} of {expected:,} connected", *notes))
    kind = result.data["source"]["description"].split()
    source = "The DNS lookup failed" if kind[:1] == ["DNS"] and "+" not in kind else "The source cannot be read"
    share = "The" if connected == expected else f"{connected:,} of the"
    known = f"{share} {format_count(expected, 'last known member')} {'is' if connected == 1 else 'are'} connected"
    return f"{source}. {'; '.join((known, *notes))}."


def describe_nodes(result: TopologyResult, would: bool = False, omit: Collection[str] = ()) -> list[str]:
    """Return a clause for each state that needs attention, and for each kind of change that the run made.

    :param omit: the nodes whose states the caller reports itself.
    """
    groups: dict[str, list[str]] = {}
    for name, node in result.nodes.items():
        if name not in omit:
            groups.setdefault(node["state"], []).append(name)
    causes = _find_causes(groups.get(NodeState.UNUSABLE, ()), result)
    explained = {name for one in causes for name in one.nodes}
    groups[NodeState.UNUSABLE] = [name for name in groups.get(NodeState.UNUSABLE, ()) if name not in explained]
    headlines = (Renderer(result.display_name).headline(one) for one in causes)
    states = (
        f"{result.abbreviate_display_names(groups[key])} {forms[len(groups[key]) > 1]}"
        for key, forms in _PREDICATES.items()
        if groups.get(key)
    )
    return [*headlines, *states, *(describe_changes(result, would) if result.plan is None else ())]


def _find_causes(names: Sequence[str], result: TopologyResult) -> list[Finding]:
    """Return one finding for each headline that explains some of these nodes."""
    causes: dict[str, Finding] = {}
    for one in result.unreachable_findings:
        if one.template and (own := tuple(set(names).intersection(one.nodes))):
            key = PLAIN.headline(replace(one, nodes=()))
            causes[key] = replace(one, nodes=own + causes[key].nodes if key in causes else own)
    return list(causes.values())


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
