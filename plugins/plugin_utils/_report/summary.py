# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarises the records of a topology's nodes in one line, which every report shows."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace

from ...module_utils._io.text import make_printable
from ...module_utils._model.findings import Finding
from ...module_utils._model.names import abbreviate_names
from ...module_utils._model.plan import CONNECT, PRUNE
from ...module_utils._model.reasons import NodeState, Operation, Verdict
from .topology_result import UNDER_WAY, ActionRow, TopologyResult
from .words import BAD, describe_outlook, format_count, topology_status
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
_STILL_MEMBER = ("is not listed, but is still a member", "are not listed, but are still members")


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
    """Return a clause for an outage, for each state that needs attention, and for each kind of change of the run.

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
    states = (_describe_state(key, groups[key], result) for key in _PREDICATES if groups.get(key))
    changes = describe_changes(result, would) if result.plan is None else ()
    return [*_describe_outage(result), *headlines, *states, *changes]


def _describe_outage(result: TopologyResult) -> Iterator[str]:
    """Yield the outage of a member table, unless the verdict already names it."""
    if result.table and result.verdict not in (Verdict.NO_QUORUM, Verdict.NO_NODE_ANSWERS):
        outlook = describe_outlook(result.table)
        yield from [outlook.label] if outlook.level == BAD else ()


def _describe_state(state: str, names: Sequence[str], result: TopologyResult) -> str:
    shown, forms = list(map(result.display_name, names)), _PREDICATES[state]
    if state == NodeState.LEAVING:
        users = Counter(map(result.display_name, result.nodes))  # a member's replacement can have the same name
        shown = [f"the old {one}" if users[one] > 1 else one for one in shown]
        is_complete = result.counts and result.counts.connected == result.counts.expected
        if result.verdict == Verdict.NOT_WHOLE and is_complete and result.undesired_members.issuperset(names):
            forms = _STILL_MEMBER  # nothing else in the line explains the verdict
    return f"{abbreviate_names(shown)} {forms[len(names) > 1]}"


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
        elif node["action"] == CONNECT and not (result.plan and node["state"] == NodeState.DOWN):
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
