# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws a cluster's links as an adjacency matrix, for clusters that are too large for a graph."""

from collections.abc import Iterator
from itertools import groupby

from markupsafe import Markup

from ...module_utils._results.islands import BOTH, NONE, ONE_END, UNKNOWN
from .markup import build_element
from .mesh_drawing import graph_alt_text, node_group_css_class
from .topology_result import TopologyResult

MAX_NODES = 1000
_MAX_RUNS = 40_000
_LEFT_MARGIN = 34.0
_CELL_SIZES = ((60, 12.0), (120, 7.5), (250, 5.0), (500, 3.0), (MAX_NODES, 1.5))
_LABEL_INTERVALS = (1, 5, 10, 50, 100)
_ROW_LABEL_HEIGHT, _COLUMN_LABEL_WIDTH = 11, 26
"""The height that a row number needs, and the width that a column number needs."""
_CELL_HEIGHTS = {BOTH: 0.88, ONE_END: 0.6, NONE: 0.34, UNKNOWN: 0.15}
"""The relative height of a cell by link state. Worse states are thinner, so they differ even without colour."""

type _CellRun = tuple[int, int, int, str]


def draw_matrix(result: TopologyResult) -> Markup | None:
    """Draw the links as an SVG matrix, with connected nodes grouped. Return None if it would be too large."""
    names = result.ordered_nodes
    runs: list[_CellRun] = []
    if len(names) > MAX_NODES:
        return None
    for run in _group_adjacent_cells(result):
        runs.append(run)
        if len(runs) > _MAX_RUNS:
            return None
    side = next(side for most, side in _CELL_SIZES if len(names) <= most)
    width = _LEFT_MARGIN + side * len(names) + 2
    return build_element(
        "svg",
        build_element("title", graph_alt_text(result)),
        *_draw_group_frames(result, side),
        *_draw_cells(result, runs, side),
        *_draw_axis_numbers(names, side),
        role="img",
        class_="matrix",
        aria_label=graph_alt_text(result),
        viewBox=f"0 0 {_svg_number(width)} {_svg_number(width)}",
        width=_svg_number(width),
        height=_svg_number(width),
    )


def _group_adjacent_cells(result: TopologyResult) -> Iterator[_CellRun]:
    """Yield ``(row, column, length, state)`` for each run of adjacent cells with the same link state."""
    for row, one in enumerate(result.ordered_nodes):
        peers = frozenset(result.islands[result.island_numbers[one] - 1] if one in result.island_numbers else ())
        marks = _row_link_states(result, one, peers & result.desired if one in result.desired else frozenset())
        column = 0
        for mark, cells in groupby(marks):
            length = sum(1 for _cell in cells)
            if mark:
                yield row, column, length, mark
            column += length


def _row_link_states(result: TopologyResult, one: str, expected_peers: frozenset[str]) -> Iterator[str]:
    """Yield the link state for each cell in one node's row of the matrix.

    This duplicates ``find_link_state`` for speed, since a matrix can have a million cells.

    :param expected_peers: the nodes that this node should be linked to. Only their links are shown as missing.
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


def _draw_cells(result: TopologyResult, runs: list[_CellRun], side: float) -> Iterator[Markup]:
    colours = [node_group_css_class(result.island_numbers.get(name, 0)) for name in result.ordered_nodes]
    paths: dict[str, list[str]] = {}
    for row, column, length, mark in runs:
        share, width = _CELL_HEIGHTS[mark], _svg_number(length * side)
        top = _svg_number(_LEFT_MARGIN + (row + (1 - share) / 2) * side)
        d = f"M{_svg_number(_LEFT_MARGIN + column * side)} {top}h{width}v{_svg_number(side * share)}h-{width}z"
        paths.setdefault(f"cell {mark} {colours[row]}", []).append(d)
    for classes, drawn in paths.items():
        yield build_element("path", d="".join(drawn), class_=classes)


def _draw_group_frames(result: TopologyResult, side: float) -> Iterator[Markup]:
    start = 0
    for number, island in enumerate(result.islands, start=1):
        at, size = _LEFT_MARGIN + start * side, len(island) * side
        place = {
            "x": _svg_number(at),
            "y": _svg_number(at),
            "width": _svg_number(size),
            "height": _svg_number(size),
        }
        yield build_element(
            "rect", build_element("title", f"island {number}"), class_=f"block {node_group_css_class(number)}", **place
        )
        start += len(island)


def _draw_axis_numbers(names: tuple[str, ...], side: float) -> Iterator[Markup]:
    """Yield as many row and column numbers as fit. Row numbers have the node's name as a tooltip."""
    down, across = _label_interval(side, _ROW_LABEL_HEIGHT), _label_interval(side, _COLUMN_LABEL_WIDTH)
    for number, name in enumerate(names, start=1):
        at = _LEFT_MARGIN + (number - 0.5) * side
        if number == 1 or number % down == 0:
            title = build_element("title", f"{number} {name}")
            yield build_element(
                "text",
                title,
                number,
                x=_svg_number(_LEFT_MARGIN - 5),
                y=_svg_number(at + 4),
                class_="row",
            )
        if number == 1 or number % across == 0:
            yield build_element("text", number, x=_svg_number(at), y=_svg_number(_LEFT_MARGIN - 6), class_="column")


def _label_interval(side: float, label_size: float) -> int:
    """Return how many rows or columns apart the axis numbers must be, so that they do not overlap."""
    return next(step for step in _LABEL_INTERVALS if max(step - 1, 1) * side >= label_size)


def _svg_number(number: float) -> str:
    return f"{number:.2f}".rstrip("0").rstrip(".")
