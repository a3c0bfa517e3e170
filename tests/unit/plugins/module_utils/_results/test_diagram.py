# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._results.diagram import draw_mesh_diagram
from ansible_collections.selfheal.cluster.plugins.module_utils._results.nodes import build_records

from tests.harness.planner import plan

from .._planner.plans import AT_ONCE, EXCLUSIVE, discovered, mesh, name, names


def draw(listed, observation):
    records = build_records(listed, observation, plan(listed, observation, AT_ONCE, EXCLUSIVE))
    return draw_mesh_diagram("chat", records, observation)


def test_diagram_groups_nodes_by_island_and_shows_their_states() -> None:
    views = {**mesh((1, 2)).views, name(9): View(name(9), names(1))}
    observation = Observation(views, dict.fromkeys(names(3, 4), Unreachable("down")))
    assert draw(discovered(1, 2, 3, 4), observation) == [
        "chat: 4 desired, 3 members, 1 island",
        "",
        "  app@10.0.0.1    ● ◐ · ·",
        "  app@10.0.0.2  ●   · · ·",
        "  app@10.0.0.9  ◐ ·   · ·  leaving",
        "",
        "  app@10.0.0.3  · · ·   ?  down",
        "  app@10.0.0.4  · · · ?    down",
    ]


def test_diagram_of_a_large_mesh_has_one_line_per_island_and_node_with_a_problem() -> None:
    lines = draw(discovered(*range(1, 61)), mesh(tuple(range(1, 31)), tuple(range(31, 61))))
    assert lines == [
        "chat: 60 desired, 60 members, 2 islands",
        "  island 1: 30 members, 30 of them list all the others (app@10.0.0.1, …)",
        "  island 2: 30 members, 30 of them list all the others (app@10.0.0.31, …)",
        *(f"  {name(number)}  apart" for number in range(31, 61)),
    ]


def test_diagram_of_an_empty_cluster_shows_only_the_heading() -> None:
    assert draw(discovered(), Observation({})) == ["chat: 0 desired, 0 members, 0 islands"]
