# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The legend of a graph or matrix on the status page, limited to the symbols that are drawn."""

from collections.abc import Iterator
from typing import NamedTuple

from markupsafe import Markup

from ...module_utils._results.islands import BOTH, NONE, ONE_END, UNKNOWN
from . import mesh_drawing as graph
from .markup import build_element
from .topology_result import TopologyResult

_LINK_LABELS = {
    BOTH: "linked",
    ONE_END: "only one end lists the link",
    NONE: "missing link",
    UNKNOWN: "unknown: neither end responds",
}
_CELL_TOPS = {BOTH: (1, 12), ONE_END: (4, 6), NONE: (6, 3), UNKNOWN: (6, 1.5)}


class LegendItem(NamedTuple):
    """One legend entry. ``shape`` is its SVG symbol, drawn in a box that is ``width`` wide."""

    text: str
    shape: Markup | None = None
    width: int = 0


def legend_items(result: TopologyResult, small: bool) -> Iterator[LegendItem]:
    return _graph_legend(result) if small else _matrix_legend()


def _graph_legend(result: TopologyResult) -> Iterator[LegendItem]:
    kinds = graph.link_states_within_connected_groups(result)
    for kind in (BOTH, ONE_END, NONE):
        if kind in kinds and (kind != NONE or graph.can_draw_missing_links(result)):
            yield LegendItem(_LINK_LABELS[kind], build_element("path", d="M1 7H27", class_=f"link {kind}"), 28)
    if any(line.action == "connect" for line in result.plan or ()):
        yield LegendItem(
            "would be connected", build_element("path", d="M1 7H27", class_=f"link {graph.PLANNED_LINK}"), 28
        )
    if result.undesired_members:
        yield LegendItem("not desired", build_element("path", d="M7 1l6 6l-6 6l-6 -6z", class_="node i"), 14)
    if result.unreachable or result.unresponsive_nodes_without_links:
        yield LegendItem("unreachable", build_element("circle", cx="7", cy="7", r="5.5", class_="node i dark"), 14)
    if not graph.can_draw_missing_links(result):
        yield LegendItem("missing links are not drawn because there are too many")


def _matrix_legend() -> Iterator[LegendItem]:
    for kind, (top, height) in _CELL_TOPS.items():
        yield LegendItem(
            _LINK_LABELS[kind], build_element("path", d=f"M1 {top}h12v{height}h-12z", class_=f"cell {kind} i0"), 14
        )
    yield LegendItem(
        "each frame marks an island (a group of connected nodes); rows and columns have the same node order"
    )
