# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws a small cluster's links as an SVG graph."""

from collections.abc import Iterator
from itertools import combinations

from markupsafe import Markup

from ...module_utils._results.islands import BOTH, NONE, ONE_END, find_link_state
from .graph_positions import NODE_RADIUS, GraphLayout, Point, lay_out_graph
from .markup import build_element
from .topology_result import TopologyResult
from .words import format_count

MAX_NODES = 40
"""Above this number of nodes, the matrix is easier to read than the graph."""
COLOURS = 6
"""The number of island colours. Islands are also identified by number and position."""

PLANNED_LINK = "heal"
"""The line style for a link that the plan would create."""

_MAX_MISSING_LINKS = 80
_ZOOM = 1.25


def draw_graph(result: TopologyResult) -> Markup:
    """Return an SVG graph of the numbered nodes, their links and islands, and the planned connects."""
    plan = lay_out_graph([len(island) for island in result.islands], len(result.unresponsive_nodes_without_links))
    points = _node_positions(result, plan)
    return build_element(
        "svg",
        build_element("title", graph_alt_text(result)),
        _draw_node_group_outlines(plan),
        *_draw_links(result, points),
        _draw_node_group_labels(plan),
        *(_draw_node(result, number, name, points[name]) for number, name in enumerate(result.ordered_nodes, start=1)),
        role="img",
        class_="graph",
        aria_label=graph_alt_text(result),
        viewBox=f"0 0 {_svg_number(plan.width)} {_svg_number(plan.height)}",
        width=_svg_number(plan.width * _ZOOM),
    )


def graph_alt_text(result: TopologyResult) -> str:
    """Return the graph's alternative text for screen readers. The node list beside the graph has the details."""
    parts = [
        f"island {number}: {format_count(island, 'node')}" for number, island in enumerate(result.islands, start=1)
    ]
    if result.unresponsive_nodes_without_links:
        parts.append(f"{format_count(result.unresponsive_nodes_without_links, 'node')} in no island")
    return f"The mesh of {format_count(result.ordered_nodes, 'node')}. {'; '.join(parts)}."


def link_states_within_connected_groups(result: TopologyResult) -> frozenset[str]:
    """Return the link states, such as missing or one-way, that occur inside any group of connected nodes."""
    return frozenset(kind for kind, pairs in _links_by_state(result).items() if pairs)


def can_draw_missing_links(result: TopologyResult) -> bool:
    """Whether the missing links are few enough to draw individually without cluttering the graph."""
    return len(_links_by_state(result)[NONE]) <= _MAX_MISSING_LINKS


def _node_positions(result: TopologyResult, plan: GraphLayout) -> dict[str, Point]:
    points = {
        name: point
        for names, island in zip(result.islands, plan.islands, strict=False)
        for name, point in zip(names, island.nodes, strict=False)
    }
    return {**points, **dict(zip(result.unresponsive_nodes_without_links, plan.apart, strict=False))}


def _draw_node_group_outlines(plan: GraphLayout) -> Markup:
    hulls = []
    for number, island in enumerate(plan.islands, start=1):
        x, y = _svg_number(island.centre.x), _svg_number(island.centre.y)
        hulls.append(
            build_element(
                "circle", cx=x, cy=y, r=_svg_number(island.radius), class_=f"hull {node_group_css_class(number)}"
            )
        )
    return build_element("g", *hulls)


def _draw_node_group_labels(plan: GraphLayout) -> Markup:
    """Return the label of each group of connected nodes. An outline keeps the text readable on top of the links."""
    labels = [(f"island {number}", island.label) for number, island in enumerate(plan.islands, start=1)]
    if plan.apart:
        labels.append(("in no island", Point(plan.width / 2, plan.apart_top + 11)))
    texts = (
        build_element("text", text, x=_svg_number(at.x), y=_svg_number(at.y), class_="label") for text, at in labels
    )
    return build_element("g", *texts)


def _links_by_state(result: TopologyResult) -> dict[str, list[tuple[str, str]]]:
    pairs: dict[str, list[tuple[str, str]]] = {BOTH: [], ONE_END: [], NONE: []}
    for island in result.islands:
        for one, other in combinations(island, 2):
            mark = find_link_state(one, other, result.views)
            if mark != NONE or {one, other} <= result.desired:
                pairs.setdefault(mark, []).append((one, other))
    return pairs


def _draw_links(result: TopologyResult, points: dict[str, Point]) -> Iterator[Markup]:
    pairs = _links_by_state(result)
    if not can_draw_missing_links(result):
        pairs[NONE] = []
    planned = [(line.observer, line.node) for line in result.plan or () if line.action == "connect"]
    pairs[PLANNED_LINK] = [pair for pair in planned if points.keys() >= set(pair)]
    for kind in (BOTH, NONE, ONE_END, PLANNED_LINK):
        if pairs[kind]:
            d = "".join(_svg_line_path(points[one], points[other]) for one, other in pairs[kind])
            yield build_element("path", d=d, class_=f"link {kind}{_line_width_class(len(pairs[kind]))}")


def _line_width_class(lines: int) -> str:
    """Return the CSS class that thins the lines of a crowded graph, so that a missing link stays visible."""
    return " hair" if lines > 200 else " thin" if lines > 40 else ""


def _svg_line_path(one: Point, other: Point) -> str:
    return f"M{_svg_number(one.x)} {_svg_number(one.y)}L{_svg_number(other.x)} {_svg_number(other.y)}"


def _draw_node(result: TopologyResult, number: int, name: str, point: Point) -> Markup:
    """Draw a node: a disc if the discovery source lists it, a diamond if not, with a dashed outline if unreachable."""
    x, y = _svg_number(point.x), _svg_number(point.y)
    classes = f"node {node_css_classes(result, name)}"
    if name not in result.undesired_members:
        shape = build_element("circle", cx=x, cy=y, r=_svg_number(NODE_RADIUS), class_=classes)
    else:
        side = NODE_RADIUS - 0.4
        d = f"M{x} {_svg_number(point.y - side)}l{side} {side}l-{side} {side}l-{side} -{side}z"
        shape = build_element("path", d=d, class_=classes)
    return build_element(
        "g",
        build_element("title", f"{number} {name}"),
        shape,
        build_element("text", number, x=x, y=_svg_number(point.y + 4), class_="number"),
    )


def node_css_classes(result: TopologyResult, name: str) -> str:
    """Return the colour of a node's island, and ``dark`` for a node that did not respond or is in no island."""
    island = result.island_numbers.get(name, 0)
    return f"{node_group_css_class(island)}{' dark' if name in result.unreachable or not island else ''}"


def node_group_css_class(island: int) -> str:
    """Return the CSS colour class for a group of connected nodes. Groups are numbered from 1; 0 means no group."""
    return f"i{(island - 1) % COLOURS}" if island else "i"


def _svg_number(number: float) -> str:
    return f"{number:.1f}".removesuffix(".0")
