# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The story of one node for a terminal: that of each topology that knows it."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Sequence

from ...module_utils._io.text import printable
from ...module_utils._results.node_explanation import unknown_node_message
from .markup import clipped
from .reading import StoryRow, TopologyReading, by_name
from .table import TableLine
from .words import BAD, GOOD, WARN

_LONGEST = 500
_LABEL = 11
"""The columns of the longest part of a story, and one more."""


def stories(asked: str, readings: Sequence[TopologyReading], width: int = 0) -> list[TableLine]:
    """
    :param asked: what the user calls the node.
    :param width: the columns of the terminal, 0 for lines that are never wrapped.
    """
    ordered = by_name(readings)
    lines: list[TableLine] = []
    for reading in ordered:
        if reading.knows_node:
            head, *rows = reading.story
            lines.append(TableLine(printable(f"{reading.topology}: {head.text}"), WARN if head.good is False else GOOD))
            lines += [line for row in rows for line in _wrapped(row, width)]
    if not lines and any(reading.story for reading in ordered):
        names = frozenset[str]().union(*(reading.desired | reading.members for reading in ordered))
        lines.append(TableLine(printable(unknown_node_message(asked, names)), WARN))
        advice = next(reading.story for reading in ordered if reading.story)[1:]
        lines += [line for row in advice for line in _wrapped(row, width)]
    return [*lines, *_untold(asked, ordered)]


def _untold(asked: str, readings: Sequence[TopologyReading]) -> Iterator[TableLine]:
    """The topologies that may know the node and cannot say so."""
    for reading in readings:
        if reading.failure:
            yield TableLine(printable(f"{reading.topology}: {clipped(reading.failure, _LONGEST)}"), BAD)
        elif not reading.story and asked in reading.desired | reading.members:
            yield TableLine(f"{printable(reading.topology)}: has it, and its task files tell no more: see -v", WARN)


def _wrapped(row: StoryRow, width: int) -> Iterator[TableLine]:
    label = f"  {row.part.ljust(_LABEL)}"
    text = printable(clipped(row.text, _LONGEST))
    level = WARN if row.good is False else GOOD
    if not width:
        yield TableLine(f"{label}{text}", level)
        return
    wrapped = textwrap.wrap(
        text,
        max(width, 40),
        initial_indent=label,
        subsequent_indent=" " * len(label),
        break_long_words=False,
        break_on_hyphens=False,
    )
    yield from (TableLine(line, level) for line in wrapped)
