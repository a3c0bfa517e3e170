# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The states of nodes in the cases that the seeded test does not reach, and the keys ``since`` and ``action``."""

import json
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import NOT_READY, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.trouble import Outsider
from ansible_collections.selfheal.cluster.plugins.module_utils._results.nodes import build_records
from ansible_collections.selfheal.cluster.plugins.module_utils._results.totals import add_results
from ansible_collections.selfheal.cluster.plugins.module_utils._state.events import run_log

from tests.harness.planner import plan
from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs

from .._planner.plans import AT_ONCE, EXCLUSIVE, discovered, mesh, name

A, B, C, D = map(name, (1, 2, 3, 4))


def states(discovery, observation, **facts):
    records = build_records(discovery, observation, plan(discovery, observation, AT_ONCE, EXCLUSIVE), **facts)
    return [one.state for one in records.values()]


def by_name(result, key):
    return {one["name"]: one[key] for one in result["nodes"] if one[key]}


@pytest.mark.parametrize(
    ("code", "state"),
    [
        (Code.NOT_RUNNING, "down"),
        (Code.PORT_CLOSED, "down"),
        (Code.CONNECT_TIMEOUT, "unreachable"),
        (Code.NAME_NOT_RESOLVED, "unreachable"),
        (Code.CONNECTION_LOST, "unreachable"),
        (Code.LOGIN_FAILED, "unusable"),
    ],
)
@pytest.mark.parametrize("responding", [0, 1])
def test_if_most_nodes_give_no_answer_only_their_own_hosts_show_that_they_are_down(code, state, responding) -> None:
    views = {A: View(A, frozenset())} if responding else {}
    failures = dict.fromkeys({A, B, C} - views.keys(), Unreachable("", code))
    assert states(discovered(1, 2, 3), Observation(views, failures))[1:] == [state, state]


def test_node_that_lacks_links_is_apart_and_its_peers_are_not() -> None:
    cluster = Cluster([A, B, C, D])
    cluster.cut(A, B)
    cluster.cut(A, C)
    observation = Observation({one: cluster.view(one) for one in cluster.alive})
    assert states(discovered(1, 2, 3, 4), observation) == ["apart", "member", "member", "member"]


@pytest.mark.parametrize(("runs", "state"), [(True, "apart"), (False, "down")])
def test_unready_node_is_joining_until_it_is_overdue(runs, state) -> None:
    discovery = Discovery.complete([Node(A), Node(B), Node(C, state=NOT_READY)])
    stopped = Observation(mesh((1, 2)).views, {C: Unreachable("", Code.NOT_RUNNING)})
    observation = mesh((1, 2), (3,)) if runs else stopped
    assert states(discovery, observation)[2] == "joining"
    assert states(discovery, observation, outsiders={C: Outsider(0.0, True, False, is_overdue=True)})[2] == state


def test_since_has_the_times_of_a_join_a_crash_and_a_retirement(tmp_path) -> None:
    runs = Runs(tmp_path, Cluster([A, C, D], [B]), policy={"prune": False})
    assert by_name(runs.converge([A, B, C, D]), "since") == {B: "2027-01-15T08:00:00Z"}
    runs.clock.advance(60)
    runs.cluster.isolate(C)
    runs.cluster.alive.remove(C)
    expected = {B: "2027-01-15T08:00:00Z", C: "2027-01-15T08:01:00Z", D: "2027-01-15T08:01:00Z"}
    assert by_name(runs.converge([A, B, C]), "since") == expected
    runs.clock.advance(60)
    assert by_name(runs.inspect([A, B, C]), "since") == by_name(runs.converge([A, B, C]), "since") == expected


def test_result_of_several_runs_keeps_their_actions_and_the_removed_nodes(tmp_path) -> None:
    runs = Runs(tmp_path, Cluster([A, C, D], [B]), policy={"prune_live": True, "absent_for": 0})
    first, second = runs.converge([A, B, C]), runs.converge([A, B, C])
    assert not by_name(second, "action")
    merged = add_results(first, second)
    assert by_name(merged, "action") == {B: "connect", D: "prune"}
    assert by_name(merged, "state") == {A: "member", B: "member", C: "member", D: "removed"}
    assert merged["identities"] == first["identities"] != second["identities"]
    assert add_results({**first, "events": []}, second)["identities"] == second["identities"]
    assert (merged["changed"], merged["diff"]["before"]) == (True, first["diff"]["before"])
    after_failure = add_results(merged, {"failed": True})
    assert all(after_failure[key] == merged[key] for key in after_failure.keys() - {"failed"})


def test_since_parses_only_the_last_lines_of_the_present_nodes(tmp_path, monkeypatch) -> None:
    runs = Runs(tmp_path, Cluster([A], [B]))
    runs.converge([A, B])
    log = runs.open_state().run_log
    moves = [(node, f"2027-01-15T08:00:{second}Z") for second in range(10, 50) for node in (B, "gone")]
    line = '{{"at":"{1}","event":"member_joined","node":"{0}"}}\n'.format
    with next(tmp_path.rglob("changes.jsonl")).open("a") as file:
        file.writelines(line(*one) for one in moves)
    parse = Mock(wraps=json.loads)
    monkeypatch.setattr(run_log, "json", Mock(loads=parse, dumps=json.dumps))
    assert log.read_node_times([A, B]).joined == {B: "2027-01-15T08:00:49Z"}
    assert parse.call_count == 1


def test_link_to_an_unreachable_member_is_the_action_of_the_node_that_was_apart(tmp_path) -> None:
    runs = Runs(tmp_path, Cluster([A, B, C], [D], transitive=False))
    runs.cluster.unreachable.add(A)
    assert by_name(runs.converge([A, B, C, D]), "action") == {D: "connect"}


@pytest.mark.parametrize(("min_nodes", "is_offered"), [(3, True), (4, False)])
def test_problem_offers_a_removal_only_if_a_run_would_make_it(tmp_path, min_nodes, is_offered) -> None:
    runs = Runs(tmp_path, Cluster([A, B, C, D]), policy={"prune": False, "min_nodes": min_nodes})
    runs.converge([A, B, C, D])
    result = runs.inspect([A, B, C])
    assert bool(result["removable"]) == is_offered
    assert (f"To remove {D}" in by_name(result, "problem")[D]["message"]) == is_offered
