# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests when a listed node that is not ready and no member ends the verdict ``whole``."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import (
    NOT_READY,
    READY,
    TERMINATING,
    Discovery,
    Node,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import format_utc
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import MaintenanceRecord
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.check import format_check_line
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.hooked_runs import HookedRuns

MEMBERS = A, B, C = [f"app@10.0.0.{number}" for number in range(1, 4)]
NEW, NEXT = "app@10.0.0.0", "app@10.0.0.5"


def listing(name=NEW, state=NOT_READY, uid="first", members=MEMBERS):
    return Discovery.complete([Node(name, state=state, attributes={"pod_uid": uid}), *map(Node, members)])


@pytest.fixture
def mesh(tmp_path):
    made = HookedRuns(tmp_path, Cluster(MEMBERS, [NEW], [NEXT]))
    made.converge(MEMBERS)
    return made


@pytest.fixture
def runs(mesh, monkeypatch):
    """The runs of a cluster whose members keep a member list."""
    rules = replace(SimulatedDriver(mesh.cluster).rules, comes_back=True)
    monkeypatch.setattr(SimulatedDriver, "rules", rules)
    return mesh


def verdict_after(runs, seconds, listed):
    """Return the verdict on which a read-only run, check mode and a real run agree."""
    runs.clock.advance(seconds)
    (verdict,) = {one["verdict"] for one in (runs.inspect(listed), runs.converge(listed, True), runs.converge(listed))}
    return verdict


def events(runs):
    return [one for one in runs.open_state().store.state.backlog.events if one["event"][:7] in ("trouble", "verdict")]


@pytest.mark.parametrize("has_hook", [True, False])
@pytest.mark.parametrize("responds", [True, False])
def test_verdict_changes_after_ten_minutes_and_names_the_node(runs, has_hook, responds):
    runs.has_hook, runs.cluster.unreachable, since = has_hook, set() if responds else {NEW}, runs.clock().wall
    assert [verdict_after(runs, seconds, listing()) for seconds in (0, 599, 1)] == ["whole", "whole", "not_whole"]
    result = runs.converge(listing())
    assert (result["converged"], result["changed"], result["rounds"]) == (False, False, 1)
    fact = f"{NEW} is listed, but is not ready and has not been a working member since {format_utc(since)}"
    assert fact in format_check_line(parse_result("chat", runs.inspect(listing())))
    assert verdict_after(runs, 0, MEMBERS) == "whole"


def test_one_trouble_begins_with_the_verdict_although_another_pod_is_terminating(runs):
    listed = Discovery.complete([*listing().nodes, Node(NEXT, state=TERMINATING)])
    for seconds in (0, 600, 4000):
        verdict_after(runs, seconds, listed)
    verdict, trouble = sorted(events(runs), key=lambda one: one["event"], reverse=True)
    assert (verdict["after"], NEW in verdict["cause"], trouble["nodes"]) == ("not_whole", True, [NEW])


def test_mesh_stays_whole(mesh):
    assert [verdict_after(mesh, seconds, listing()) for seconds in (0, 600)] == ["whole", "whole"]


def test_lone_member_is_not_mistaken_for_the_outsider(runs):
    listed = listing(members=[NEXT])
    assert [verdict_after(runs, seconds, listed) for seconds in (0, 600)] == ["whole", "not_whole"]
    assert runs.inspect(listed)["reasons"][0].startswith(NEW)


def test_stops_and_joins_of_other_nodes_do_not_change(runs):
    runs.converge(listing())
    before = runs.inspect(listing())["ok_to_stop"]
    assert (verdict_after(runs, 600, listing()), runs.inspect(listing())["ok_to_stop"]) == ("not_whole", before)
    result = runs.converge(listing(members=[*MEMBERS, NEXT]))
    assert ([one["node"] for one in result["connected"]], result["verdict"]) == ([NEXT], "not_whole")


def test_read_only_runs_and_runs_beside_a_schedule_start_no_timer(runs):
    runs.inspect(listing())
    runs.converge(listing(), check=True)
    runs.copy = "laptop"
    assert [verdict_after(runs, seconds, listing()) for seconds in (0, 600)] == ["whole", "whole"]
    runs.copy = "schedule"
    runs.converge(listing())
    runs.copy = "laptop"
    assert verdict_after(runs, 600, listing()) == "not_whole"


def test_slow_scale_up_stays_whole(runs):
    members = list(MEMBERS)
    for name in (NEW, NEXT):
        assert [verdict_after(runs, seconds, listing(name, members=members)) for seconds in (0, 590)] == ["whole"] * 2
        assert runs.converge(listing(name, READY, members=members))["verdict"] == "whole"
        members.append(name)


@pytest.mark.parametrize("name", [NEW, A])
def test_terminating_pod_and_unready_member_are_no_outsiders(runs, name):
    listed = listing(name, NOT_READY if name == A else TERMINATING)
    runs.cluster.unreachable = {NEW}
    assert [verdict_after(runs, seconds, listed) for seconds in (0, 4000)] == ["whole", "whole"]


def test_maintenance_excuses_the_node(runs):
    for seconds in (0, 600):
        verdict_after(runs, seconds, listing())
    runs.open_state().maintenance.replace_records([], [MaintenanceRecord(runs.clock().wall + 900, name=NEW)])
    assert [verdict_after(runs, seconds, listing()) for seconds in (0, 899, 1)] == ["whole", "whole", "not_whole"]


@pytest.mark.parametrize("state", [NOT_READY, TERMINATING])
@pytest.mark.parametrize("age", [0, 4000])
def test_new_pod_with_an_old_name_gets_its_own_time(runs, state, age):
    runs.cluster.unreachable = {NEW}
    for seconds in (0, age):
        verdict_after(runs, seconds, listing(state=state))
    verdicts = [verdict_after(runs, seconds, listing(uid="second")) for seconds in (86000, 599, 1)]
    assert verdicts == ["whole", "whole", "not_whole"]
    verdict_after(runs, 0, MEMBERS)
    assert not runs.open_state().store.state.timed_pods


def test_name_that_is_listed_again_gets_its_own_time(runs):
    listed = listing(uid=None)
    steps = (0, listed), (600, listed), (60, MEMBERS), (60, listed), (599, listed)
    assert [verdict_after(runs, *step) for step in steps] == ["whole", "not_whole", "whole", "whole", "whole"]
