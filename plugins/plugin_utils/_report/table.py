# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lays out the report of ``status`` and ``converge``: a block for one topology, or a table for a fleet."""

from collections.abc import Callable, Iterator, Sequence
from typing import Any

from ...module_utils._io.text import make_printable
from ...module_utils._model.reasons import Reason
from .details import describe_stop_blockers, notice_messages, problem_messages
from .findings import Message
from .lines import UNKNOWN, TableLine, align_columns, wrap_text
from .node_lists import node_list_lines
from .summary import describe_changes, describe_nodes, format_headline
from .topology_result import TopologyResult, latest_results_by_name, parse_result
from .words import GOOD, topology_status


def format_report_table(
    results: Sequence[TopologyResult],
    would: bool = False,
    width: int = 0,
    is_limited: bool = False,
    name_inventories: Callable[[TopologyResult], str] = lambda _result: "",
) -> list[TableLine]:
    """Return the verdict of each topology, its nodes and its problems.

    :param would: whether the run was in check mode, so that its actions were only predicted.
    :param width: the terminal's width, or 0 to turn wrapping off.
    :param is_limited: whether ``--limit`` selected the topologies. An inspection then lists the nodes of each.
    """
    ordered = latest_results_by_name(results)
    if len(ordered) == 1 or (is_limited and any(one.plan is not None for one in ordered)):
        return [line for one in ordered for line in _format_block(one, would, width, name_inventories)]
    rows = [_topology_cells(result, would) for result in ordered]
    headings = ["TOPOLOGY", "VERDICT", "NODES", *(["NOTE"] if any(row["NOTE"] for row in rows) else [])]
    levels = (GOOD, *(topology_status(result).level for result in ordered))
    lines = list(map(TableLine, align_columns(headings, rows), levels, strict=True))
    for result in ordered:
        lines += _wrap_details(result, detail_lines(result, f"{result.topology}: "), width)
    return lines


def _format_block(
    result: TopologyResult, would: bool, width: int, name_inventories: Callable[[TopologyResult], str]
) -> Iterator[TableLine]:
    level = topology_status(result).level
    yield from (TableLine(line, level) for line in wrap_text(format_headline(result, would), width, ""))
    is_inspection = result.plan is not None  # only an inspection returns a plan
    if is_inspection:
        yield from node_list_lines(result, name_inventories(result), width)
    yield from _wrap_details(result, detail_lines(result, with_quorum=not is_inspection), width)


def detail_lines(result: TopologyResult, prefix: str = "", with_quorum: bool = True) -> list[str]:
    """Return the problems of one topology, and what ``converge`` would do. A refusal may have several lines."""
    planned = "; ".join(describe_changes(result, would=True)) if result.plan else ""
    messages = (*problem_messages(result, with_quorum), *notice_messages(result))
    return [one.format(prefix) for one in (*messages, *([Message(f"converge {planned}")] if planned else ()))]


def _wrap_details(result: TopologyResult, texts: Sequence[str], width: int) -> Iterator[TableLine]:
    level = topology_status(result).level
    return (TableLine(line, level) for text in texts for line in wrap_text(text, width))


def _topology_cells(result: TopologyResult, would: bool) -> dict[str, str]:
    counts = result.counts
    return {
        "TOPOLOGY": make_printable(result.topology),
        "VERDICT": topology_status(result).label,
        "NODES": f"{counts.connected}/{counts.expected}" if counts else UNKNOWN,
        "NOTE": make_printable("; ".join(describe_nodes(result, would))) if counts else "",
    }


def diagram_lines(results: Sequence[TopologyResult]) -> Iterator[TableLine]:
    """Yield the text diagram of each cluster, followed by all of its planned and refused actions."""
    for result in latest_results_by_name(results):
        actions = [
            f"{row.verb.infinitive} {result.member_name(row.node)}"
            f"{f' from {result.member_name(row.observer)}' if row.observer else ''}"
            f"{'' if row.operation else f' ({row.reason})'}"
            for row in result.plan or ()
            if row.action != "refuse"
        ]
        for row in result.refusals_to_show:
            when = "once it is confirmed" if row.reason == Reason.UNCONFIRMED else f"is refused ({row.reason})"
            actions.append(f"{row.verb.infinitive} {result.member_name(row.node)} {when}")
        if result.data["picture"]:
            nothing = ["Nothing to do."] if result.data["converged"] and result.plan is not None else []
            stops = describe_stop_blockers(result)
            lines = (*result.data["picture"], "", *result.data["reasons"], *(actions or nothing), *stops, "")
            yield from (TableLine(make_printable(line)) for line in lines)


def result_text(topology: str, result: Any, check_mode: bool) -> str | list[str]:
    """Return what the role ``converge`` prints: the headline and, for an inspection, the diagram and the plan."""
    parsed = parse_result(topology, result)
    headline = format_headline(parsed, check_mode)
    if parsed.plan is None:
        return headline
    return [headline, *[line.text for line in diagram_lines([parsed])][:-1]]  # the last line is empty
