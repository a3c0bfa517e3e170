# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Members that their peers still list but report as down."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._results.diagram import draw_mesh_diagram
from ansible_collections.selfheal.cluster.plugins.module_utils._results.islands import find_islands
from ansible_collections.selfheal.cluster.plugins.module_utils._results.nodes import build_records
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.transitive import AutoConnectMeshRules

from tests.harness.planner import plan

from .plans import AT_ONCE, IRREVERSIBLE, discovered, name, names

GOSSIP = AutoConnectMeshRules(reversible=False)


def observed(**down):
    """Build the views of nodes 1 to 3, which list nodes 1 to 4. ``n1=(4,)`` makes node 1 report node 4 as down."""
    views = {}
    for number in (1, 2, 3):
        unreachable = names(*down.get(f"n{number}", ()))
        views[name(number)] = View(name(number), names(1, 2, 3, 4) - {name(number)}, down=unreachable)
    return Observation(views, {name(4): Unreachable("gone")})


ALL_REPORT_4_DOWN = observed(n1=(4,), n2=(4,), n3=(4,))


def verdicts(found, kind):
    return {(action.observer, action.node, action.reason) for action in found.actions_of_kind(kind)}


@pytest.mark.parametrize("rules", [GOSSIP, IRREVERSIBLE])
def test_member_reported_down_by_all_is_pruned_without_prune_live(rules) -> None:
    found = plan(discovered(1, 2, 3), ALL_REPORT_4_DOWN, AT_ONCE, rules)
    assert verdicts(found, "prune") == {(name(n), name(4), "not_desired") for n in (1, 2, 3)}


def test_member_is_not_pruned_as_dead_while_any_peer_reports_it_alive() -> None:
    found = plan(discovered(1, 2, 3), observed(n1=(4,), n2=(4,)), AT_ONCE, GOSSIP)
    assert verdicts(found, "refuse") == {(None, name(4), "prune_live")}


def test_responding_member_is_kept_even_if_all_peers_report_it_down() -> None:
    answering = {**ALL_REPORT_4_DOWN.views, name(4): View(name(4), names(1, 2, 3))}
    found = plan(discovered(1, 2, 3), Observation(answering), AT_ONCE, GOSSIP)
    assert verdicts(found, "refuse") == {(None, name(4), "prune_live")}


def test_desired_member_that_is_down_is_reconnected_and_not_pruned() -> None:
    found = plan(discovered(1, 2, 3, 4), ALL_REPORT_4_DOWN, AT_ONCE, GOSSIP)
    assert find_islands(ALL_REPORT_4_DOWN, found) == ((name(1), name(2), name(3)),)
    assert [(action.kind, action.observer, action.node) for action in found.actions] == [("connect", name(1), name(4))]
    assert found.actions[0].detail == "app@10.0.0.1 reports it unreachable"


def test_cluster_halves_that_report_each_other_as_down_count_as_disconnected_groups() -> None:
    views = {name(n): View(name(n), names(1, 2, 3, 4) - {name(n)}, down=names(3, 4)) for n in (1, 2)}
    views.update({name(n): View(name(n), names(1, 2, 3, 4) - {name(n)}, down=names(1, 2)) for n in (3, 4)})
    found = plan(discovered(1, 2, 3, 4), Observation(views), AT_ONCE, GOSSIP)
    assert find_islands(Observation(views), found) == ((name(1), name(2)), (name(3), name(4)))
    assert verdicts(found, "connect") == {(name(1), name(3), "island")}
    after = GOSSIP.predict_observation(found, Observation(views))
    assert {view.connected_peers for view in after.views.values()} == {
        names(1, 2, 3, 4) - {name(n)} for n in (1, 2, 3, 4)
    }
    pairwise = plan(discovered(1, 2, 3, 4), Observation(views), AT_ONCE, IRREVERSIBLE)
    assert len(pairwise.connects) == 4


def test_predicted_cluster_state_keeps_down_members_and_drops_pruned_members() -> None:
    doubtful = plan(discovered(1, 2, 3), observed(n1=(4,)), AT_ONCE, IRREVERSIBLE)
    kept = IRREVERSIBLE.predict_observation(doubtful, observed(n1=(4,)))
    assert kept.views[name(1)].down == names(4)
    found = plan(discovered(1, 2, 3), ALL_REPORT_4_DOWN, AT_ONCE, IRREVERSIBLE)
    assert IRREVERSIBLE.predict_observation(found, ALL_REPORT_4_DOWN).members == names(1, 2, 3)


def test_diagram_shows_no_links_to_a_down_member() -> None:
    listed = discovered(1, 2, 3)
    records = build_records(listed, ALL_REPORT_4_DOWN, plan(listed, ALL_REPORT_4_DOWN, AT_ONCE, GOSSIP))
    assert draw_mesh_diagram("chat", records, ALL_REPORT_4_DOWN)[-1] == ("  app@10.0.0.4  · · ·    leaving")
