# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All topologies of a run as one table for a terminal, with what is wrong below it."""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from ...module_utils._io.text import printable
from ...module_utils._model.member_table import RUNS
from ...module_utils._model.reasons import Operation, Reason, Verdict
from . import findings, members
from .markup import clipped
from .reading import ActionRow, MemberList, TopologyReading, by_name
from .words import GOOD, done_verb, quorum_of, status_of

_HEADINGS = ("TOPOLOGY", "VERDICT", "NODES", "ISLANDS", "UNREACHABLE", "REFUSED", "DONE")
_NUMBERS = ("NODES", "ISLANDS", "UNREACHABLE", "REFUSED")
"""The columns that are aligned on the right."""
_UNKNOWN = "-"
_MOST_REASONS = 3
_LONGEST = 700
"""The most characters of a failure, a cause or a reason. A refusal is never cut, because it may hold a command."""
_LARGE_FLEET = 10
"""Above this number of topologies, whole clusters get no member list."""
_DISPENSABLE = (members.TERM, members.INDEX, members.ENDPOINT)
"""The columns of a member list that a narrow terminal loses, in this order."""


class TableLine(NamedTuple):
    """``level`` is one of those in ``words``."""

    text: str
    level: str = GOOD


def table(
    readings: Sequence[TopologyReading], would: bool = False, width: int = 0, is_limited: bool = False
) -> list[TableLine]:
    """The member lists, the table of all topologies in the natural order of their names, and what each one lacks.

    :param would: the actions are those of check mode, which would be done.
    :param width: the columns of the terminal, 0 for lines that are never wrapped.
    :param is_limited: whether ``--limit`` selected the topologies.
    """
    ordered = by_name(readings)
    lines: list[TableLine] = []
    listed = set()
    for reading in ordered:
        is_wanted = is_limited or len(ordered) <= _LARGE_FLEET or reading.verdict != Verdict.WHOLE
        if reading.table and reading.plan is not None and is_wanted:  # only an inspection returns a plan
            lines += _member_list(reading, reading.table, width)
            listed.add(reading.topology)
    kinds = {reading.keeps_table for reading in ordered if reading.was_read}
    headings = [heading for heading in _HEADINGS if heading != "ISLANDS" or kinds != {True}]
    rows = _aligned(headings, [dict(zip(_HEADINGS, _cells(reading, would))) for reading in ordered])
    lines += map(TableLine, rows, (GOOD, *(status_of(reading).level for reading in ordered)))
    for reading in ordered:
        level = status_of(reading).level
        texts = details(reading, would, with_quorum=reading.topology not in listed)
        lines += [TableLine(line, level) for text in texts for line in _wrapped(text, width)]
    return lines


def details(reading: TopologyReading, would: bool = False, with_quorum: bool = False) -> list[str]:
    """The lines below the table for one topology."""
    return [printable(f"{reading.topology}: {text}") for text in _details(reading, would, with_quorum)]


def _member_list(reading: TopologyReading, listed: MemberList, width: int) -> Iterator[TableLine]:
    rows = members.member_rows(reading, listed)
    cells = [{heading.upper(): printable(text) for heading, text in row.cells.items()} for row in rows]
    headings = members.headings_of(rows)
    for dropped in range(len(_DISPENSABLE) + 1):
        texts = _aligned([one.upper() for one in headings if one not in _DISPENSABLE[:dropped]], cells)
        if not width or max(map(len, texts)) + 2 <= width:
            break
    yield TableLine(printable(f"{reading.topology}: {listed.system} members"))
    yield from map(TableLine, (f"  {text}" for text in texts), (GOOD, *(row.level for row in rows)))
    quorum = quorum_of(reading, listed)
    yield from (TableLine(line, quorum.level) for line in _wrapped(printable(quorum.label), width))
    yield TableLine("")


def diagrams(readings: Sequence[TopologyReading]) -> Iterator[TableLine]:
    """Yield each topology's diagram, and below it every planned and refused action."""
    for reading in by_name(readings):
        actions = [
            f"{row.verb.infinitive} {reading.display_name(row.node)}"
            f"{f' from {reading.display_name(row.observer)}' if row.observer else ''}"
            f"{'' if row.operation else f' ({row.reason})'}"
            for row in reading.plan or ()
            if row.action != "refuse"
        ]
        for row in reading.refused:
            when = "once it is confirmed" if row.reason == Reason.UNCONFIRMED else f"is refused ({row.reason})"
            actions.append(f"{row.verb.infinitive} {reading.display_name(row.node)} {when}")
        if reading.diagram:
            nothing = ["Nothing to do."] if reading.converged and reading.plan is not None else []
            lines = (*reading.diagram, "", *reading.reasons, *(actions or nothing), "")
            yield from (TableLine(printable(line)) for line in lines)


def nodes_of(reading: TopologyReading) -> tuple[int, int] | None:
    """How many of the desired nodes are in the largest island, and how many there are; None if that is unknown."""
    if not reading.says_who_is_desired:
        return None
    largest = reading.islands[0] if reading.islands else ()
    return len(reading.desired.intersection(largest)), len(reading.desired)


def _details(reading: TopologyReading, would: bool, with_quorum: bool) -> Iterator[str]:
    """What was done and what is wrong, a line for each cause."""
    failure = "" if reading.verdict == Verdict.NO_NODE_ANSWERS and reading.unreachable else reading.failure
    if failure:
        yield clipped("; ".join(failure.splitlines()), _LONGEST)
    for verb, rows in _by_verb(reading.done, would).items():
        # A node that joins a cluster loses what it had, so it matters which cluster stays.
        hosts = {row.observer for row in rows if row.operation == Operation.JOIN}
        to = f" to {reading.few(hosts)}" if len(hosts) == 1 else ""
        yield f"{verb} {reading.few({row.node for row in rows})}{to}"
    planned = (row for row in reading.plan or () if row.action in ("connect", "prune"))
    for verb, rows in _by_verb(planned, would=True).items():
        yield f"{verb} {reading.few({row.node for row in rows})}"
    yield from (clipped(one.text, _LONGEST) for one in findings.unreachable(reading) if one.fact not in failure)
    if with_quorum and reading.table and reading.table.tolerance < 1 and len(reading.table.voters) > 2:
        yield quorum_of(reading, reading.table).label
    if reading.paused:
        yield f"paused: {clipped(reading.paused, _LONGEST)}"
    if reading.changing:
        yield f"changed right now by {clipped(reading.changing, _LONGEST)}"
    yield from (finding.text for finding in findings.refusals(reading))
    reasons = [clipped(finding.text, _LONGEST) for finding in findings.reasons(reading)]
    yield from reasons[:_MOST_REASONS]
    if len(reasons) > _MOST_REASONS:
        yield f"and {len(reasons) - _MOST_REASONS} reasons more"


def _by_verb(rows: Iterable[ActionRow], would: bool) -> dict[str, list[ActionRow]]:
    groups: dict[str, list[ActionRow]] = {}
    for row in rows:
        groups.setdefault(done_verb(row, would), []).append(row)
    return groups


def _cells(reading: TopologyReading, would: bool) -> tuple[str, ...]:
    nodes = nodes_of(reading)
    if nodes and reading.table:
        nodes = sum(one.state == RUNS and one.name in reading.desired for one in reading.table.voters), nodes[1]
    known = reading.was_read
    counts = (f"{verb} {len({row.node for row in rows})}" for verb, rows in _by_verb(reading.done, would).items())
    return (
        printable(reading.topology),
        status_of(reading).label,
        f"{nodes[0]}/{nodes[1]}" if nodes else _UNKNOWN,
        str(len(reading.islands)) if known and not reading.keeps_table else _UNKNOWN,
        str(len(reading.unreachable)) if known else _UNKNOWN,
        str(len(reading.refused)) if known else _UNKNOWN,
        printable(", ".join(counts)) or _UNKNOWN,
    )


def _aligned(headings: Sequence[str], rows: Sequence[dict[str, str]]) -> list[str]:
    """Lay out the headings and the rows as columns."""
    grid = [
        headings,
        *([row.get(heading, "" if heading == "NOTE" else _UNKNOWN) for heading in headings] for row in rows),
    ]
    widths = [max(map(len, column)) for column in zip(*grid)]
    pads = [str.rjust if heading in _NUMBERS else str.ljust for heading in headings]
    return ["  ".join(pad(cell, width) for pad, cell, width in zip(pads, row, widths)).rstrip() for row in grid]


def _wrapped(text: str, width: int) -> list[str]:
    if not width:
        return [f"  {text}"]
    return textwrap.wrap(
        text,
        max(width, 40),
        initial_indent="  ",
        subsequent_indent="    ",
        break_long_words=False,
        break_on_hyphens=False,
    )
