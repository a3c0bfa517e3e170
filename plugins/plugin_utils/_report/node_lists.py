# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the nodes of one cluster in the terminal."""

from collections.abc import Iterator

from ...module_utils._io.text import make_printable
from . import members
from .lines import TableLine, align_columns, wrap_text
from .topology_result import TopologyResult
from .words import GOOD, describe_quorum, format_count

_MAX_ROWS = 20
"""A larger mesh lists only the nodes that need attention, and at most so many."""


def node_list_lines(result: TopologyResult, inventories: str, width: int) -> Iterator[TableLine]:
    """Yield where the nodes come from, a row for each node, and the quorum of a member table."""
    table, rows = result.table, members.member_rows(result, result.data["time"])
    origin = {"system": table and table.data["system"], "source": result.data["source"]["description"]}
    if facts := [f"{label}: {text}" for label, text in {**origin, "inventory": inventories}.items() if text]:
        yield TableLine(make_printable(f"  {'; '.join(facts)}"))
    notable = [row for row in rows if row.level != GOOD]
    is_short = table or len(rows) <= _MAX_ROWS
    if shown := rows if is_short else notable[:_MAX_ROWS]:
        yield from _format_rows(shown, width)
    if not is_short and len(notable) > _MAX_ROWS:
        yield TableLine(f"  … and {format_count(len(notable) - _MAX_ROWS, 'more node')} to attend to")
    if not is_short and len(rows) > len(notable):
        yield TableLine(f"  {format_count(len(rows) - len(notable), 'healthy member')} not shown")
    if table:
        if table.display.data_bar:
            yield TableLine(f"  {table.display.data_bar.text}")
        quorum = describe_quorum(result, table)
        yield from (TableLine(line, quorum.level) for line in wrap_text(make_printable(quorum.label), width))


def _format_rows(rows: list[members.MemberRow], width: int) -> Iterator[TableLine]:
    headings = members.non_empty_column_headings(rows)
    cells = [{heading.upper(): make_printable(text) for heading, text in row.cells.items()} for row in rows]
    for dropped in range(len(members.OPTIONAL_COLUMNS) + 1):
        texts = align_columns([one.upper() for one in headings if one not in members.OPTIONAL_COLUMNS[:dropped]], cells)
        if not width or max(map(len, texts)) + 2 <= width:
            break
    return map(TableLine, (f"  {text}" for text in texts), (GOOD, *(row.level for row in rows)), strict=False)
