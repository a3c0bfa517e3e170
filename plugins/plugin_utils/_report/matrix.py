# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws a cluster's links as an adjacency matrix, for clusters that are too large for a graph."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby

from markupsafe import Markup

from .markup import element
from .mesh_drawing import colour, description
from .topology_result import BOTH, NONE, ONE_END, UNKNOWN, TopologyResult

MAX_NODES = 1000
_MAX_RUNS = 40_000
_LEFT = 34.0
_CELL_SIZES = ((60, 12.0), (120, 7.5), (250, 5.0), (500, 3.0), (MAX_NODES, 1.5))
_STEPS = (1, 5, 10, 50, 100)
_ROW_LABEL_HEIGHT, _COLUMN_LABEL_WIDTH = 11, 26
"""The height that a row number needs, and the width that a column number needs."""
_CELL_HEIGHTS = {BOTH: 0.88, ONE_END: 0.6, NONE: 0.34, UNKNOWN: 0.15}
"""The relative height of a cell by link state. Worse states are thinner, so they differ even without colour."""

_Run = tuple[int, int, int, str]


def matrix(result: TopologyResult) -> Markup | None:
    """Return the matrix as SVG, ordered by island, or None if it has too many nodes or cell runs to draw."""
    names = result.ordered_nodes
    runs: list[_Run] = []
    if len(names) > MAX_NODES:
        return None
    for run in _runs(result):
        runs.append(run)
        if len(runs) > _MAX_RUNS:
            return None
    side = next(side for most, side in _CELL_SIZES if len(names) <= most)
    width = _LEFT + side * len(names) + 2
    return element(
        "svg",
        element("title", description(result)),
        *_blocks(result, side),
        *_cells(result, runs, side),
        *_numbers(names, side),
        role="img",
        class_="matrix",
        aria_label=description(result),
        viewBox=f"0 0 {_round(width)} {_round(width)}",
        width=_round(width),
        height=_round(width),
    )


def _runs(result: TopologyResult) -> Iterator[_Run]:
    """Yield ``(row, column, length, state)`` for each run of adjacent cells with the same link state."""
    island_of = {name: place for place, island in enumerate(result.islands) for name in island}
    for row, one in enumerate(result.ordered_nodes):
        peers = frozenset(result.islands[island_of[one]]) if one in island_of else frozenset()
        marks = _row(result, one, peers & result.desired if one in result.desired else frozenset())
        column = 0
        for mark, cells in groupby(marks):
            length = sum(1 for _cell in cells)
            if mark:
                yield row, column, length, mark
            column += length


def _row(result: TopologyResult, one: str, expected_peers: frozenset[str]) -> Iterator[str]:
    """Yield the link states of one row. This inlines :meth:`TopologyResult.link_state`, to handle a million cells.

    :param missed: the peers whose link counts as missing if absent, namely the desired nodes of the same island.
    """
    own, views = result.views.get(one), result.views
    for other in result.ordered_nodes:
        theirs = views.get(other)
        if one == other:
            yield ""
        elif own is None and theirs is None:
            yield UNKNOWN
        elif own is None or theirs is None:
            listed = other in own if own is not None else theirs is not None and one in theirs
            yield BOTH if listed else NONE if other in expected_peers else ""
        elif other in own:
            yield BOTH if one in theirs else ONE_END
        elif one in theirs:
            yield ONE_END
        else:
            yield NONE if other in expected_peers else ""


def _cells(result: TopologyResult, runs: list[_Run], side: float) -> Iterator[Markup]:
    colours = [colour(number) for number, island in enumerate(result.islands, start=1) for _node in island]
    colours += [colour(0)] * len(result.outside_islands)
    paths: dict[str, list[str]] = {}
    for row, column, length, mark in runs:
        share, width = _CELL_HEIGHTS[mark], _round(length * side)
        top = _round(_LEFT + (row + (1 - share) / 2) * side)
        d = f"M{_round(_LEFT + column * side)} {top}h{width}v{_round(side * share)}h-{width}z"
        paths.setdefault(f"cell {mark} {colours[row]}", []).append(d)
    for classes, drawn in paths.items():
        yield element("path", d="".join(drawn), class_=classes)


def _blocks(result: TopologyResult, side: float) -> Iterator[Markup]:
    start = 0
    for number, island in enumerate(result.islands, start=1):
        at, size = _LEFT + start * side, len(island) * side
        place = {"x": _round(at), "y": _round(at), "width": _round(size), "height": _round(size)}
        yield element("rect", element("title", f"island {number}"), class_=f"block {colour(number)}", **place)
        start += len(island)


def _numbers(names: tuple[str, ...], side: float) -> Iterator[Markup]:
    """Yield as many row and column numbers as fit. Row numbers have the node's name as a tooltip."""
    down, across = _step(side, _ROW_LABEL_HEIGHT), _step(side, _COLUMN_LABEL_WIDTH)
    for number, name in enumerate(names, start=1):
        at = _LEFT + (number - 0.5) * side
        if number == 1 or number % down == 0:
            title = element("title", f"{number} {name}")
            yield element("text", title, number, x=_round(_LEFT - 5), y=_round(at + 4), class_="row")
        if number == 1 or number % across == 0:
            yield element("text", number, x=_round(at), y=_round(_LEFT - 6), class_="column")


def _step(side: float, label_size: float) -> int:
    """Return the interval between numbered rows or columns at which no label overlaps, including the first one."""
    return next(step for step in _STEPS if max(step - 1, 1) * side >= label_size)


def _round(number: float) -> str:
    return f"{number:.2f}".rstrip("0").rstrip(".")
