# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the page says about one topology."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from markupsafe import Markup

from ...module_utils._model.reasons import Reason
from ...module_utils._results.causes import causes
from ...module_utils._results.operations import event_word
from . import mesh_drawing as graph
from .findings import explanation
from .legend import LegendItem, legend
from .markup import clipped
from .matrix import matrix
from .members import MemberRow, headings_of, member_rows
from .node_list import NodeGroup, node_groups
from .reading import ActionRow, EventRow, MemberList, TopologyReading
from .words import Status, because, count, done_verb, quorum_of, sentence_of, status_of

_MOST_ROWS = 100
_MOST_EVENTS = 50
_LONGEST = 1000
"""The most characters of one reason."""
_WHY = {"failed": "The discovery failed", "partial": "The discovery is partial"}


class Fact(NamedTuple):
    name: str
    value: str
    classes: str = ""
    is_time: bool = False


class Mesh(NamedTuple):
    """``picture`` is None where there is too much to draw."""

    size: str
    is_graph: bool
    picture: Markup | None
    legend: list[LegendItem]
    groups: list[NodeGroup]


class Members(NamedTuple):
    """A member table. ``votes`` is True for each running voter, and then False for each other voter."""

    headings: list[str]
    rows: list[MemberRow]
    votes: list[bool]
    quorum: int
    outlook: Status


class Row(NamedTuple):
    """Something planned, done or refused, an event, or just ``text``."""

    text: str = ""
    word: str = ""
    node: str = ""
    observer: str = ""
    time: str = ""
    why: str = ""
    preposition: str = "from"


class Part(NamedTuple):
    """``none`` is said where there is no row. ``left`` is how many are not shown. ``command`` does what rows say."""

    title: str
    rows: list[Row]
    none: str = ""
    left: int = 0
    command: str = ""


class Section(NamedTuple):
    anchor: str
    topology: str
    status: Status
    sentence: str
    facts: list[Fact]
    mesh: Mesh | None
    members: Members | None
    parts: list[Part]


def section(reading: TopologyReading, anchor: str, command: str) -> Section:
    """
    :param command: what converges the topology, empty if that is unknown.
    """
    return Section(
        anchor=anchor,
        topology=reading.topology,
        status=status_of(reading),
        sentence=sentence_of(reading, with_causes=not reading.views),
        facts=list(_facts(reading)),
        mesh=_mesh(reading) if reading.order and not reading.keeps_table else None,
        members=_members(reading, reading.table) if reading.table else None,
        parts=[part for part in _parts(reading, command) if part.rows or part.none],
    )


def _facts(reading: TopologyReading) -> Iterator[Fact]:
    """What is known. What could not be read is left out, since a 0 would mean that there is nothing."""
    known = reading.was_read
    if reading.says_who_is_desired:
        yield _number("desired", len(reading.desired))
    if reading.table:
        yield _number("members", len(reading.table.members))
    elif known and not reading.keeps_table:
        yield _number("members", len(reading.members))
        yield _number("islands", len(reading.islands), len(reading.islands) > 1)
        if reading.missing_links is not None:
            yield _number("missing links", reading.missing_links, reading.missing_links > 0)
    if known:
        yield _number("unreachable", len(reading.unreachable), bool(reading.unreachable))
        yield _number("refused", len(reading.refused), bool(reading.refused))
    if reading.paused:
        yield Fact("changes", "paused", "text wrong")
    if reading.status:
        yield Fact("discovery", reading.status, "text" if reading.status == "complete" else "text wrong")
    if reading.time:
        yield Fact("read" if known else "tried", reading.time, "text", is_time=True)


def _number(name: str, number: int, is_wrong: bool = False) -> Fact:
    return Fact(name, f"{number:,}", "wrong" if is_wrong else "")


def _mesh(reading: TopologyReading) -> Mesh:
    small = len(reading.order) <= graph.MOST_NODES
    return Mesh(
        size=count(reading.order, "node"),
        is_graph=small,
        picture=graph.graph(reading) if small else matrix(reading),
        legend=list(legend(reading, small)),
        groups=list(node_groups(reading)),
    )


def _members(reading: TopologyReading, table: MemberList) -> Members:
    rows = member_rows(reading, table)
    votes = [number < table.running for number in range(len(table.voters))]
    quorum = quorum_of(reading, table)
    outlook = quorum._replace(label=quorum.label.rpartition(": ")[2])
    return Members(headings_of(rows), rows, votes, table.quorum, outlook)


def _parts(reading: TopologyReading, command: str) -> Iterator[Part]:
    reasons = [reason for reason in reading.reasons if reason not in reading.failure]
    yield _part(_WHY.get(reading.status, "Why it is not whole"), (Row(clipped(one, _LONGEST)) for one in reasons))
    if reading.keeps_table:
        found = causes(reading.unreachable)
        yield _part("Unreachable", (Row(node=reading.few(names), why=clipped(why, _LONGEST)) for names, why in found))
    if reading.plan is not None:
        planned = [row for row in reading.plan if row.action in ("connect", "prune")]
        part = _part(
            "What would be done", (_action(row, reading) for row in planned), "Nothing." if reading.was_read else ""
        )
        yield part._replace(command=command if planned else "")
    if reading.connected is not None or reading.pruned is not None:
        done = (
            _action(row, reading)._replace(word=done_verb(row), why="") if row.operation else _action(row, reading)
            for row in reading.done
        )
        yield _part("What was done", done, "Nothing had to be done." if reading.converged else "Nothing.")
    waiting = [row for row in reading.refused if row.reason == Reason.AWAITING_START]
    yield _part("Waiting to be started", (_action(row, reading)._replace(word="") for row in waiting))
    yield _part("What was refused", (_action(row, reading) for row in reading.refused if row not in waiting))
    if reading.paused:
        yield _part("Why nothing is changed", [Row(clipped(reading.paused, _LONGEST))])
    if reading.changing:
        yield _part("Who changes it now", [Row(clipped(reading.changing, _LONGEST))])
    yield _part("The last changes", (_event(event, reading) for event in reversed(reading.changes)))
    newest = reversed(reading.events[-_MOST_EVENTS:])
    yield _part("The last events", (_event(event, reading) for event in newest), of=len(reading.events))


def _part(title: str, rows: Iterable[Row], none: str = "", of: int = 0) -> Part:
    """
    :param of: how many rows there are, where not all are given.
    """
    rows = list(rows)
    return Part(title, rows[:_MOST_ROWS], none, max(of, len(rows)) - len(rows[:_MOST_ROWS]))


def _action(row: ActionRow, reading: TopologyReading) -> Row:
    observer = reading.display_name(row.observer) if row.observer != row.node else ""
    why = (
        ""
        if row.operation and row.reason in (Reason.MISSING, Reason.ISLAND)
        else clipped(explanation(row, reading), _LONGEST)
    )
    node, preposition = reading.display_name(row.node), "via" if row.operation else "from"
    return Row(word=row.verb.infinitive, node=node, observer=observer, why=why, preposition=preposition)


def _event(event: EventRow, reading: TopologyReading) -> Row:
    why = because(clipped(event.reason, _LONGEST))
    if event.run:
        why = f"{why}, by the run {event.run}"
    word = event_word(event.event, event.operation).replace("_", " ")
    return Row(word=word, node=reading.display_name(event.node), time=event.time, why=why)
