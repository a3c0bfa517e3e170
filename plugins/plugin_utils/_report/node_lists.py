# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats the nodes of one inspected cluster for the terminal, under a heading that identifies the cluster."""

from collections.abc import Iterator

from ...module_utils._io.text import make_printable
from . import members
from .lines import TableLine, align_columns, wrap_text
from .mesh_nodes import mesh_rows
from .places import Place
from .topology_result import TopologyResult
from .words import GOOD, describe_quorum, format_count, topology_status

_MAX_ROWS = 20
"""A larger mesh lists only the nodes that need attention, and at most so many."""


def node_list_lines(result: TopologyResult, place: Place, width: int) -> Iterator[TableLine]:
    table, source, status = result.table, result.data["source"], topology_status(result)
    facts = ", ".join(filter(None, (table.data["system"] if table else "", place.inventories, source["description"])))
    yield TableLine(make_printable(f"{result.topology}{facts and f' ({facts})'}: {status.label}"), status.level)
    if table:
        rows = members.member_rows(result, table, place.hosts, source["pods"])
        yield from _format_rows(rows, members.non_empty_column_headings(rows), width)
        if table.display.data_bar:
            yield TableLine(f"  {table.display.data_bar.text}")
        quorum = describe_quorum(result, table)
        yield from (TableLine(line, quorum.level) for line in wrap_text(make_printable(quorum.label), width))
    else:
        yield from _mesh_lines(result, place)
    yield TableLine("")


def _mesh_lines(result: TopologyResult, place: Place) -> Iterator[TableLine]:
    rows = list(mesh_rows(result))
    notable = [row for row in rows if row.level != GOOD]
    shown = rows if len(rows) <= _MAX_ROWS else notable[:_MAX_ROWS]
    for row in shown:
        row.cells.update(members.place_cells(row.cells["Node"], place.hosts, result.data["source"]["pods"]))
    headings = [one for one in ("Node", "Host", "Pod", "State") if any(one in row.cells for row in shown)]
    yield from _format_rows(shown, headings, 0) if shown else ()
    if len(notable) > _MAX_ROWS:
        yield TableLine(f"  … and {format_count(len(notable) - _MAX_ROWS, 'more node')} to attend to")
    if len(rows) > max(_MAX_ROWS, len(notable)):
        yield TableLine(f"  {format_count(len(rows) - len(notable), 'healthy member')} not shown")


def _format_rows(rows: list[members.MemberRow], headings: list[str], width: int) -> Iterator[TableLine]:
    cells = [{heading.upper(): make_printable(text) for heading, text in row.cells.items()} for row in rows]
    for dropped in range(len(members.OPTIONAL_COLUMNS) + 1):
        texts = align_columns([one.upper() for one in headings if one not in members.OPTIONAL_COLUMNS[:dropped]], cells)
        if not width or max(map(len, texts)) + 2 <= width:
            break
    return map(TableLine, (f"  {text}" for text in texts), (GOOD, *(row.level for row in rows)), strict=False)
