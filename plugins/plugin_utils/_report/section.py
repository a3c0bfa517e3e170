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
from ...module_utils._model.results import RunEvent
from ...module_utils._results.operations import event_display_name
from . import mesh_drawing as graph
from .details import notice_messages, problem_messages
from .findings import Message
from .legend import LegendItem, legend_items
from .matrix import draw_matrix
from .members import MemberRow, member_rows, non_empty_column_headings
from .node_list import NodeGroup, node_groups
from .summary import describe_changes, summarize_cluster
from .topology_result import MemberList, TopologyResult
from .words import Status, describe_origin, describe_outlook, format_count, topology_status

_MAX_ROWS = 100
_MAX_EVENTS = 50
_MAX_REASON_LENGTH = 1000
"""The maximum number of characters in one reason."""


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
    """One list item in a section: an event, or plain ``text``."""

    text: str = ""
    word: str = ""
    node: str = ""
    time: str = ""
    why: str = ""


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
        sentence=summarize_cluster(result) or f"The cluster's state is unknown: {result.failure}",
        facts=list(_summary_statistics(result)),
        mesh=_build_mesh_drawing(result) if result.ordered_nodes and not result.keeps_table else None,
        members=_build_member_table(result, result.table) if result.table else None,
        parts=[part for part in _titled_lists(result, command) if part.rows or part.empty_text],
    )


def _summary_statistics(result: TopologyResult) -> Iterator[SummaryStatistic]:
    """Yield the headline figures. Unknown figures are omitted, because 0 would be misleading."""
    known = result.has_queried_members
    if result.counts:
        connected, expected = result.counts
        yield SummaryStatistic("connected", f"{connected:,} of {expected:,}", "wrong" if connected < expected else "")
    if known and not result.keeps_table:
        yield _numeric_summary_statistic("islands", len(result.islands), len(result.islands) > 1)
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
    rows = member_rows(result)
    votes = [number < table.running_voter_count for number in range(len(table.voters))]
    outlook, quorum = describe_outlook(table), None if table.is_weighted else table.data["quorum"]
    return MemberTableDisplayData(non_empty_column_headings(rows), rows, votes, quorum, outlook, table.display.data_bar)


def _titled_lists(result: TopologyResult, command: str) -> Iterator[TitledList]:
    yield _build_titled_list("Problems", map(_message_row, problem_messages(result, with_quorum=False)))
    yield _build_titled_list("Notices", map(_message_row, notice_messages(result)))
    if result.plan is not None:
        planned = [ListRow(text) for text in describe_changes(result, would=True)]
        part = _build_titled_list("Planned changes", planned, "None." if result.has_queried_members else "")
        yield part._replace(command=command if planned else "")
    elif "connected" in result.returned:
        done = map(ListRow, describe_changes(result, would=False))
        yield _build_titled_list("Changes made", done, "None were needed." if result.data["converged"] else "None.")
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


def _message_row(message: Message) -> ListRow:
    return ListRow(
        truncate(message.text, _MAX_REASON_LENGTH), why=" ".join((*message.further, message.removal)).strip()
    )


def _event_row(event: RunEvent, result: TopologyResult) -> ListRow:
    why = truncate(event["reason"], _MAX_REASON_LENGTH)
    if event.get("run"):
        why = f"{why} ({describe_origin(event)})"
    word = event_display_name(event["event"], event["operation"]).replace("_", " ")
    return ListRow(word=word, node=result.display_name(event["node"] or ""), time=str(event.get("time") or ""), why=why)
