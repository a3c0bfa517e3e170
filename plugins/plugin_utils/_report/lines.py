# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lays out lines for the terminal: columns, wrapping and severities."""

import textwrap
from collections.abc import Sequence
from typing import NamedTuple

from ...module_utils._io.text import make_printable
from .words import GOOD

UNKNOWN = "-"


class TableLine(NamedTuple):
    """One line of terminal output. ``level`` is a severity from ``words`` and selects the colour."""

    text: str
    level: str = GOOD


def align_columns(headings: Sequence[str], rows: Sequence[dict[str, str]]) -> list[str]:
    """Lay out the headings and the rows as columns."""
    grid = [
        headings,
        *([row.get(heading, "" if heading == "NOTE" else UNKNOWN) for heading in headings] for row in rows),
    ]
    widths = [max(map(len, column)) for column in zip(*grid, strict=True)]
    pads = [str.rjust if heading == "NODES" else str.ljust for heading in headings]
    return [
        "  ".join(pad(cell, width) for pad, cell, width in zip(pads, row, widths, strict=True)).rstrip() for row in grid
    ]


def wrap_text(text: str, width: int, first: str = "  ", indent: str = "    ") -> list[str]:
    """Return the printable lines of a message. ``first`` precedes the first line, and ``indent`` the others.

    Only the message's first line is wrapped. Its further lines are list items and commands, which stay whole.
    """
    opening, *others = map(make_printable, text.split("\n"))
    return [*_wrap_line(opening, width, first, indent), *(f"{indent}{line}".rstrip() for line in others)]


def _wrap_line(text: str, width: int, first: str, indent: str) -> list[str]:
    if not width:
        return [f"{first}{text}"]
    # A command in backticks stays on one line, so that it can be pasted into a shell.
    parts = (part.replace(" ", "\0") if number % 2 else part for number, part in enumerate(text.split("`")))
    wrapped = textwrap.wrap(
        "`".join(parts),
        max(width, 40),
        initial_indent=first,
        subsequent_indent=indent,
        break_long_words=False,
        break_on_hyphens=False,
    )
    return [line.replace("\0", " ") for line in wrapped]
