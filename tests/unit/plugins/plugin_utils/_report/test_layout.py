# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Property tests for the layout of the status page's graph."""

import math
from itertools import combinations

from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.graph_positions import (
    MAX_WIDTH,
    NODE_RADIUS,
    lay_out_graph,
)
from hypothesis import given
from hypothesis import strategies as st

SIZES = st.lists(st.integers(1, 40), max_size=40).map(
    lambda sizes: sorted((size for at, size in enumerate(sizes) if sum(sizes[: at + 1]) <= 40), reverse=True)
)


def distance(one, other):
    return math.dist((one.x, one.y), (other.x, other.y))


@given(SIZES, st.integers(0, 40))
def test_graph_layout_keeps_all_nodes_inside_the_image_without_overlap(sizes, apart) -> None:
    plan = lay_out_graph(sizes, apart)
    assert plan == lay_out_graph(sizes, apart)
    assert [len(island.nodes) for island in plan.islands] == sizes
    assert len(plan.apart) == apart
    assert plan.width <= MAX_WIDTH
    spots = [*(spot for island in plan.islands for spot in island.nodes), *plan.apart]
    for one, other in combinations(spots, 2):
        assert distance(one, other) >= 2 * NODE_RADIUS
    for spot in spots:
        assert NODE_RADIUS <= spot.x <= plan.width - NODE_RADIUS
        assert NODE_RADIUS <= spot.y <= plan.height - NODE_RADIUS


@given(SIZES, st.integers(0, 40))
def test_graph_layout_draws_each_connected_group_around_its_nodes_without_overlap(sizes, apart) -> None:
    plan = lay_out_graph(sizes, apart)
    for island in plan.islands:
        assert all(distance(island.centre, spot) + NODE_RADIUS < island.radius for spot in island.nodes)
        assert island.radius <= island.centre.x <= plan.width - island.radius
        assert island.centre.y + island.radius < island.label.y < plan.height
    for one, other in combinations(plan.islands, 2):
        assert distance(one.centre, other.centre) > one.radius + other.radius
    for island in plan.islands:
        assert all(spot.y - NODE_RADIUS > island.label.y for spot in plan.apart)
