# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Computes the positions of the nodes in the status page's graph.

The layout depends only on the sizes of the islands (the groups of connected nodes).
"""

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

NODE_RADIUS = 12.0
"""The radius of a node."""
MAX_WIDTH = 440.0
"""The maximum width at which the node numbers are still readable on a phone."""

_NODE_SPACING = 5.0
_HULL_PADDING = 8.0
_MIN_HULL_RADIUS = 27.0
_LABEL_HEIGHT = 17.0
_GAP = 12.0
_MARGIN = 6.0


@dataclass(frozen=True)
class Point:
    x: float
    y: float


@dataclass(frozen=True)
class NodeGroupShape:
    """The geometry of one island (a group of connected nodes): a ring of nodes in a circle, with a label below."""

    centre: Point
    radius: float
    nodes: tuple[Point, ...]
    label: Point


@dataclass(frozen=True)
class GraphLayout:
    """The geometry of the status page's graph.

    ``apart``: the positions of the nodes that belong to no island (group of connected nodes).
    ``apart_top``: the top edge of the box in which these nodes are drawn.
    """

    width: float
    height: float
    islands: tuple[NodeGroupShape, ...]
    apart: tuple[Point, ...] = ()
    apart_top: float = 0.0


def lay_out_graph(sizes: Sequence[int], apart: int) -> GraphLayout:
    """Lay out the islands (groups of connected nodes) in rows, and the remaining nodes in a grid below them.

    :param sizes: the number of nodes in each island, at least one each.
    :param apart: the number of nodes that are in no island.
    """
    rows = list(_split_into_rows([_ring_for_node_group(size) for size in sizes]))
    widths = [_row_width(row) for row in rows]
    columns = max(1, min(apart, int((MAX_WIDTH - 4 * _MARGIN) // (2 * NODE_RADIUS + _NODE_SPACING))))
    apart_width = columns * (2 * NODE_RADIUS + _NODE_SPACING) + 2 * _MARGIN if apart else 0.0
    width = max([*widths, apart_width, 2 * _MIN_HULL_RADIUS]) + 2 * _MARGIN
    islands: list[NodeGroupShape] = []
    top = _MARGIN
    for row, row_width in zip(rows, widths, strict=True):
        islands += _lay_out_row(row, (width - row_width) / 2, top)
        top += 2 * max(_node_group_outline_radius(ring) for ring in row) + _LABEL_HEIGHT + _GAP
    points = tuple(_grid_points(apart, columns, (width - apart_width) / 2 + _MARGIN, top + _LABEL_HEIGHT + _MARGIN))
    bottom = points[-1].y + NODE_RADIUS + _MARGIN if points else top - _GAP
    return GraphLayout(width, bottom + _MARGIN, tuple(islands), points, top)


@dataclass(frozen=True)
class _NodeRing:
    size: int
    radius: float


def _ring_for_node_group(size: int) -> _NodeRing:
    """Return a ring large enough that its nodes do not touch and the links between them are visible."""
    if size == 1:
        return _NodeRing(1, 0.0)
    neighbours = (NODE_RADIUS + _NODE_SPACING / 2) / math.sin(math.pi / size)
    return _NodeRing(size, max(neighbours, min(22.0 + 6.0 * size, 80.0)))


def _node_group_outline_radius(ring: _NodeRing) -> float:
    return max(ring.radius + NODE_RADIUS + _HULL_PADDING, _MIN_HULL_RADIUS)


def _row_width(row: Sequence[_NodeRing]) -> float:
    return sum(2 * _node_group_outline_radius(ring) for ring in row) + _GAP * (len(row) - 1)


def _split_into_rows(rings: Sequence[_NodeRing]) -> Iterator[list[_NodeRing]]:
    row: list[_NodeRing] = []
    for ring in rings:
        if row and _row_width([*row, ring]) > MAX_WIDTH - 2 * _MARGIN:
            yield row
            row = []
        row.append(ring)
    if row:
        yield row


def _lay_out_row(row: Sequence[_NodeRing], left: float, top: float) -> Iterator[NodeGroupShape]:
    middle = top + max(_node_group_outline_radius(ring) for ring in row)
    for ring in row:
        hull = _node_group_outline_radius(ring)
        centre = Point(left + hull, middle)
        nodes = tuple(_point_on_ring(centre, ring, place) for place in range(ring.size))
        yield NodeGroupShape(centre, hull, nodes, Point(centre.x, middle + hull + _LABEL_HEIGHT - 4))
        left += 2 * hull + _GAP


def _point_on_ring(centre: Point, ring: _NodeRing, place: int) -> Point:
    angle = 2 * math.pi * place / ring.size - math.pi / 2
    return Point(centre.x + ring.radius * math.cos(angle), centre.y + ring.radius * math.sin(angle))


def _grid_points(count: int, columns: int, left: float, top: float) -> Iterator[Point]:
    step = 2 * NODE_RADIUS + _NODE_SPACING
    for place in range(count):
        row, column = divmod(place, columns)
        yield Point(left + step * (column + 0.5), top + NODE_RADIUS + row * step)
