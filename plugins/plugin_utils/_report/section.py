# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the data for one topology's section of the status page."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from markupsafe import Markup

from ...module_utils._io.text import truncate
from ...module_utils._model.display import Bar
from ...module_utils._model.findings import Code
from ...module_utils._model.reasons import Reason
from ...module_utils._model.results import RunEvent
from ...module_utils._results.operations import event_display_name
from . import mesh_drawing as graph
from .findings import describe_holds, explain_action, schedule_problems
from .legend import LegendItem, legend_items
from .markup import format_time
from .matrix import draw_matrix
from .members import MemberRow, member_rows, non_empty_column_headings
from .node_list import NodeGroup, node_groups
from .topology_result import ActionRow, MemberList, TopologyResult
from .words import (
    Status,
    describe_origin,
    describe_outlook,
    describe_reason,
    format_count,
    past_tense_verb,
    summarize_cluster,
    topology_status,
)

_MAX_ROWS = 100
_MAX_EVENTS = 50
_MAX_REASON_LENGTH = 1000
"""The maximum number of characters in one reason."""
_REASON_TITLES = {"failed": "The discovery failed", "partial": "The discovery is partial"}


class SummaryStatistic(NamedTuple):
    name: str
    value: str
    classes: str = ""
    is_time: bool = False


class MeshDrawing(NamedTuple):
    """The drawing of a cluster's links, with its legend and node list.

    ``picture``: the SVG image, or None if the cluster is too large to draw.
    """

    size: str
    is_graph: bool
    picture: Markup | None
    legend: list[LegendItem]
    groups: list[NodeGroup]


class MemberTableDisplayData(NamedTuple):
    """The data for the status page's table of cluster members.

    ``votes``: one flag per voting member, True if the member is running. Running members come first.
    ``quorum``: how many of these members must run, or None if the system has no votes, or unequal votes.
    """

    headings: list[str]
    rows: list[MemberRow]
    votes: list[bool]
    quorum: int | None
    outlook: Status
    data_bar: Bar | None


class ListRow(NamedTuple):
    """One list item in a section: an action, an event, or plain ``text``."""

    text: str = ""
    word: str = ""
    node: str = ""
    observer: str = ""
    time: str = ""
    why: str = ""
    preposition: str = "from"


class TitledList(NamedTuple):
    """A titled list in a section.

    ``empty_text`` is shown if there are no rows, ``omitted`` counts the rows that are not shown, and ``command`` is the
    command line that applies the planned actions.
    """

    title: str
    rows: list[ListRow]
    empty_text: str = ""
    omitted: int = 0
    command: str = ""


class TopologySection(NamedTuple):
    anchor: str
    topology: str
    status: Status
    sentence: str
    facts: list[SummaryStatistic]
    mesh: MeshDrawing | None
    members: MemberTableDisplayData | None
    parts: list[TitledList]


def build_section(result: TopologyResult, anchor: str, command: str) -> TopologySection:
    """Build the section for one topology.

    :param command: the command that converges the topology, or empty if it is unknown.
    """
    return TopologySection(
        anchor=anchor,
        topology=result.topology,
        status=topology_status(result),
        sentence=summarize_cluster(result, with_causes=not result.views),
        facts=list(_summary_statistics(result)),
        mesh=_build_mesh_drawing(result) if result.ordered_nodes and not result.keeps_table else None,
        members=_build_member_table(result, result.table) if result.table else None,
        parts=[part for part in _titled_lists(result, command) if part.rows or part.empty_text],
    )


def _summary_statistics(result: TopologyResult) -> Iterator[SummaryStatistic]:
    """Yield the headline figures. Unknown figures are omitted, because 0 would be misleading."""
    known = result.has_queried_members
    if result.has_desired_nodes:
        yield _numeric_summary_statistic("desired", len(result.desired))
    if result.table:
        yield _numeric_summary_statistic("members", len(result.table.members))
    elif known and not result.keeps_table:
        yield _numeric_summary_statistic("members", len(result.members))
        yield _numeric_summary_statistic("islands", len(result.islands), len(result.islands) > 1)
        if result.missing_links is not None:
            yield _numeric_summary_statistic("missing links", result.missing_links, result.missing_links > 0)
    if known:
        yield _numeric_summary_statistic("unreachable", len(result.unreachable), bool(result.unreachable))
        yield _numeric_summary_statistic("refused", len(result.refused_changes), bool(result.refused_changes))
    if answers := result.data["ok_to_stop"]:
        # ``ok_to_stop`` also has the listed nodes that have not joined. Only members count here.
        count = sum(answers[name]["ok"] for name in result.members & answers.keys())
        # Each answer assumes that the other members keep running.
        yield SummaryStatistic("may stop", f"any one of {count:,}" if count > 1 else str(count), "")
    if result.schedule_findings:
        is_overdue = result.schedule_findings[0].code == Code.SCHEDULE_OVERDUE
        yield SummaryStatistic("schedule", "overdue" if is_overdue else "failing", "text wrong")
    if result.memory["paused"]:
        yield SummaryStatistic("changes", "paused", "text wrong")
    if result.memory["holds"]:
        yield _numeric_summary_statistic("held steps", len(result.memory["holds"]), True)
    if status := result.data["status"]:
        yield SummaryStatistic("discovery", status, "text" if status == "complete" else "text wrong")
    if result.data["time"]:
        yield SummaryStatistic("read" if known else "tried", result.data["time"], "text", is_time=True)


def _numeric_summary_statistic(name: str, number: int, is_wrong: bool = False) -> SummaryStatistic:
    return SummaryStatistic(name, f"{number:,}", "wrong" if is_wrong else "")


def _build_mesh_drawing(result: TopologyResult) -> MeshDrawing:
    small = len(result.ordered_nodes) <= graph.MAX_NODES
    return MeshDrawing(
        size=format_count(result.ordered_nodes, "node"),
        is_graph=small,
        picture=graph.draw_graph(result) if small else draw_matrix(result),
        legend=list(legend_items(result, small)),
        groups=list(node_groups(result)),
    )


def _build_member_table(result: TopologyResult, table: MemberList) -> MemberTableDisplayData:
    rows = member_rows(result, table)
    votes = [number < table.running_voter_count for number in range(len(table.voters))]
    outlook, quorum = describe_outlook(table), None if table.is_weighted else table.data["quorum"]
    return MemberTableDisplayData(non_empty_column_headings(rows), rows, votes, quorum, outlook, table.display.data_bar)


def _titled_lists(result: TopologyResult, command: str) -> Iterator[TitledList]:
    yield _build_titled_list(
        _REASON_TITLES.get(result.data["status"], "Why the cluster is not whole"),
        (ListRow(truncate(one, _MAX_REASON_LENGTH)) for one in result.reasons_beside_failure),
    )
    yield _build_titled_list("The schedule", (ListRow(one.text) for one in schedule_problems(result)))
    if result.keeps_table:
        yield _build_titled_list(
            "Unreachable",
            (
                ListRow(node=result.abbreviate_display_names(one.nodes), why=truncate(one.reason, _MAX_REASON_LENGTH))
                for one in result.unreachable_findings
            ),
        )
    if result.plan is not None:
        planned = [row for row in result.plan if row.action in ("connect", "prune")]
        part = _build_titled_list(
            "Planned changes",
            (_action_row(row, result) for row in planned),
            "None." if result.has_queried_members else "",
        )
        yield part._replace(command=command if planned else "")
    if "connected" in result.returned or "pruned" in result.returned:
        done = (
            _action_row(row, result)._replace(word=past_tense_verb(row), why="")
            if row.operation
            else _action_row(row, result)
            for row in result.done
        )
        yield _build_titled_list("Changes made", done, "None were needed." if result.data["converged"] else "None.")
    waiting = [row for row in result.refused if row.reason == Reason.AWAITING_START]
    yield _build_titled_list("Waiting to be started", (_action_row(row, result)._replace(word="") for row in waiting))
    yield _build_titled_list("Refused changes", (_action_row(row, result) for row in result.refused_changes))
    if result.memory["paused"]:
        yield _build_titled_list("Paused", [ListRow(truncate(result.memory["paused"], _MAX_REASON_LENGTH))])
    yield _build_titled_list("Held steps", map(ListRow, describe_holds(result)))
    stops = [(result.display_name(name), answer) for name, answer in result.data["ok_to_stop"].items()]
    in_maintenance = ((name, one["maintenance_until"]) for name, one in stops if one["maintenance_until"])
    yield _build_titled_list(
        "In maintenance", (ListRow(node=name, why=f"until {format_time(until)}") for name, until in in_maintenance)
    )
    blocked = ((name, why["detail"]) for name, one in stops for why in one["reasons"][:1])
    yield _build_titled_list(
        "May not stop", (ListRow(node=name, why=truncate(why, _MAX_REASON_LENGTH)) for name, why in blocked)
    )
    if result.data["changing"]:
        yield _build_titled_list("Change in progress", [ListRow(truncate(result.data["changing"], _MAX_REASON_LENGTH))])
    yield _build_titled_list(
        "Recent changes",
        (_event_row(event, result) for event in reversed(result.data["history"] or result.data["changes"])),
    )
    newest = reversed(result.data["events"][-_MAX_EVENTS:])
    yield _build_titled_list(
        "Recent events", (_event_row(event, result) for event in newest), total=len(result.data["events"])
    )


def _build_titled_list(title: str, rows: Iterable[ListRow], empty_text: str = "", total: int = 0) -> TitledList:
    """Build a titled list, truncated to the maximum number of rows.

    :param total: the full number of rows, if ``rows`` is already truncated.
    """
    rows = list(rows)
    return TitledList(title, rows[:_MAX_ROWS], empty_text, max(total, len(rows)) - len(rows[:_MAX_ROWS]))


def _action_row(row: ActionRow, result: TopologyResult) -> ListRow:
    observer = result.display_name(row.observer) if row.observer != row.node else ""
    why = (
        ""
        if row.operation and row.reason in (Reason.MISSING, Reason.ISLAND)
        else explain_action(row, result).replace("\n", " ")
    )
    node, preposition = result.display_name(row.node), "via" if row.operation else "from"
    return ListRow(word=row.verb.infinitive, node=node, observer=observer, why=why, preposition=preposition)


def _event_row(event: RunEvent, result: TopologyResult) -> ListRow:
    why = describe_reason(truncate(event["reason"], _MAX_REASON_LENGTH))
    if event.get("run"):
        why = f"{why} ({describe_origin(event)})"
    word = event_display_name(event["event"], event["operation"]).replace("_", " ")
    return ListRow(word=word, node=result.display_name(event["node"] or ""), time=str(event.get("time") or ""), why=why)
