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
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import iso_time
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import MaintenanceRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import format_report_table
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.hooked_runs import HookedRuns

MEMBERS = A, B, C = [f"app@10.0.0.{number}" for number in range(1, 4)]
NEW, NEXT = "app@10.0.0.0", "app@10.0.0.5"
MANY = [f"app@10.0.1.{number}" for number in range(4)]


def pods(*names, state=NOT_READY, uid="first", ready=MEMBERS):
    """Return a list with these pods, and the ready ones."""
    nodes = [Node(name, state=state, attributes={"pod_uid": uid and f"{uid} {name}"}) for name in names]
    return Discovery.complete([*nodes, *(Node(name, attributes={"pod_uid": f"first {name}"}) for name in ready)])


@pytest.fixture(params=["mesh", "member list"])
def runs(request, tmp_path, monkeypatch):
    made = HookedRuns(tmp_path, Cluster(MEMBERS, [NEW], [NEXT]))
    if request.param != "mesh":
        monkeypatch.setattr(SimulatedDriver, "rules", replace(SimulatedDriver(made.cluster).rules, comes_back=True))
    made.converge(pods())
    return made


def verdict_after(runs, seconds, listed):
    """Return the verdict on which a read-only run, check mode and a real run agree."""
    runs.clock.advance(seconds)
    (verdict,) = {one["verdict"] for one in (runs.inspect(listed), runs.converge(listed, True), runs.converge(listed))}
    return verdict


def record(runs, listed, name):
    return next(one for one in runs.inspect(listed)["nodes"] if one["name"] == name)


def troubles(runs):
    return [one["nodes"] for one in runs.open_state().store.state.backlog.events if one["event"] == "trouble_began"]


def crash(runs, *names):
    for name in names:
        runs.cluster.isolate(name)
        runs.cluster.alive.discard(name)


@pytest.mark.parametrize("responds", [True, False])
def test_new_pod_may_stay_outside_for_ten_minutes(runs, responds):
    runs.cluster.unreachable, since = set() if responds else {NEW}, iso_time(runs.clock().wall)
    assert [verdict_after(runs, seconds, pods(NEW)) for seconds in (0, 599)] == ["whole", "whole"]
    assert (record(runs, pods(NEW), NEW)["state"], troubles(runs)) == ("joining", [])
    assert (verdict_after(runs, 1, pods(NEW)), troubles(runs)) == ("not_whole", [[NEW]])
    result, node = runs.converge(pods(NEW)), record(runs, pods(NEW), NEW)
    assert (result["converged"], result["changed"], result["rounds"]) == (False, False, 1)
    assert any(NEW in text for text in runs.warnings), "no run can join the pod, so a task must not stay silent"
    report = " ".join(line.text for line in format_report_table([parse_result("chat", result)]))
    assert not responds or " ".join(report.split()).count(node["problem"]["message"].partition(" since ")[0]) == 1
    assert (node["state"], node["since"], bool(node["problem"])) == ("apart" if responds else "down", since, True)
    assert verdict_after(runs, 0, pods()) == "whole"


def test_crashed_pods_end_whole_at_once_and_are_trouble_after_three_minutes(runs):
    crash(runs, B, C)
    assert (verdict_after(runs, 0, pods(B, C)), verdict_after(runs, 179, pods(B, C))) == ("not_whole", "not_whole")
    node = record(runs, pods(B, C), B)
    assert (node["state"], node["listed"], node["member"], bool(node["problem"])) == ("down", True, False, True)
    assert troubles(runs) == []
    runs.cluster.alive.add(B)  # between two crashes
    assert (verdict_after(runs, 1, pods(B, C)), record(runs, pods(B, C), B)["state"]) == ("not_whole", "apart")
    assert troubles(runs) == [[B, C]]
    assert runs.converge(pods(C))["verdict"] == "not_whole"
    runs.cluster.alive.add(C)
    assert runs.converge(pods())["verdict"] == "whole"


def test_crashed_pod_is_recognised_at_another_address(runs):
    crash(runs, C, NEW)
    moved = Node(NEW, state=NOT_READY, attributes={"pod_uid": f"first {C}"})
    assert verdict_after(runs, 0, Discovery.complete([moved, *pods(ready=[A, B]).nodes])) == "not_whole"


def test_read_only_runs_alone_see_a_crash_and_time_a_start(tmp_path):
    runs = HookedRuns(tmp_path, Cluster(MEMBERS))
    assert [runs.inspect(listed)["verdict"] for listed in (pods(), pods(NEW))] == ["whole", "whole"]
    runs.clock.advance(600)
    assert runs.inspect(pods(NEW))["verdict"] == "not_whole"
    crash(runs, C)
    assert runs.inspect(pods(C))["verdict"] == "not_whole"


@pytest.mark.parametrize(("down", "verdict"), [([C], "whole"), ([B, C], "changing")])
def test_without_a_state_only_a_majority_outside_shows(runs, monkeypatch, down, verdict):
    monkeypatch.setattr(runs, "open_state", lambda: TopologyState(runs.topology))
    crash(runs, *down)
    assert verdict_after(runs, 0, pods(*down)) == verdict
    assert verdict_after(runs, 0, pods(*MANY[:2], ready=[A, B])) != "changing", "half is not most"


def test_new_state_does_not_take_a_crash_loop_for_a_start(tmp_path):
    runs = HookedRuns(tmp_path, Cluster([A]))
    assert [verdict_after(runs, seconds, pods(B, C)) for seconds in (0, 599, 1)] == [*["changing"] * 2, "not_whole"]


@pytest.mark.parametrize(("gap", "verdict"), [(600, "whole"), (601, "changing")])
def test_large_scale_up_is_whole_if_a_run_has_seen_it_begin(tmp_path, gap, verdict):
    runs = HookedRuns(tmp_path, Cluster(MEMBERS))
    runs.copy = "laptop"
    runs.converge(pods())
    assert [verdict_after(runs, seconds, pods(*MANY)) for seconds in (gap, 599)] == [verdict] * 2
    assert troubles(runs) == []


def test_large_scale_up_is_whole_beside_a_slow_schedule(runs):
    assert verdict_after(runs, 3600, pods(*MANY)) == "whole"


def test_recreated_pod_gets_its_own_time(runs):
    crash(runs, C)
    assert [verdict_after(runs, seconds, pods(C, uid="second")) for seconds in (0, 599)] == ["whole", "whole"]
    assert troubles(runs) == []
    assert verdict_after(runs, 1, pods(C, uid="second")) == "not_whole"


@pytest.mark.parametrize("state", [NOT_READY, TERMINATING])
@pytest.mark.parametrize("age", [0, 4000])
def test_new_pod_does_not_inherit_the_timer_of_its_name(runs, state, age):
    runs.cluster.unreachable = {NEW}
    for seconds in (0, age):
        verdict_after(runs, seconds, pods(NEW, state=state))
    before = troubles(runs)
    assert [verdict_after(runs, seconds, pods(NEW, uid="second")) for seconds in (86000, 599)] == ["whole", "whole"]
    assert (troubles(runs), verdict_after(runs, 1, pods(NEW, uid="second"))) == (before, "not_whole")
    verdict_after(runs, 0, pods(ready=[A, B, C]))
    assert not runs.open_state().store.state.outside


def test_terminating_pod_is_no_fault(runs):
    crash(runs, C)
    assert [verdict_after(runs, seconds, pods(C, state=TERMINATING)) for seconds in (0, 3000)] == ["whole", "whole"]
    assert troubles(runs) == []


@pytest.mark.parametrize("responds", [True, False])
def test_draining_pod_that_is_still_linked_is_no_outsider(runs, responds):
    runs.cluster.unreachable = set() if responds else {C}
    verdict = "whole" if responds else "not_whole"  # what could not be checked is not reported as fine
    assert [verdict_after(runs, seconds, pods(C)) for seconds in (0, 4000)] == [verdict] * 2
    node = record(runs, pods(C), C)
    assert (node["state"], node["member"]) == ("member" if responds else "unreachable", True)


def test_old_side_that_drains_with_its_own_links_gets_the_time_of_a_start(runs):
    runs.cluster.complete([NEW, NEXT])
    listed = pods(*MEMBERS, ready=[NEW, NEXT])
    assert [verdict_after(runs, seconds, listed) for seconds in (0, 599, 1)] == ["whole", "whole", "not_whole"]


def test_source_that_is_late_with_a_termination_raises_no_alarm(runs):
    crash(runs, C)
    steps = (0, pods(C)), (179, pods(C)), (0, pods(C, state=TERMINATING)), (600, pods(ready=[A, B]))
    assert [verdict_after(runs, *step) for step in steps] == ["not_whole", "not_whole", "whole", "whole"]
    assert troubles(runs) == []


def test_partial_list_forgets_no_pod(runs):
    crash(runs, C)
    runs.converge(Discovery.partial(pods(ready=[A, B]).nodes, ["a slice is malformed"]))
    assert verdict_after(runs, 0, pods(C)) == "not_whole"


def test_first_pod_to_start_was_no_member(tmp_path):
    runs = HookedRuns(tmp_path, Cluster([A]))
    runs.converge(pods(*MEMBERS, ready=[]))
    runs.cluster.alive.update([B, C])
    assert runs.converge(pods(A))["verdict"] == "whole"


def test_stops_and_joins_of_other_nodes_do_not_change(runs):
    runs.converge(pods(NEW))
    before = runs.inspect(pods(NEW))["ok_to_stop"]
    assert (verdict_after(runs, 600, pods(NEW)), runs.inspect(pods(NEW))["ok_to_stop"]) == ("not_whole", before)
    result = runs.converge(pods(NEW, ready=[*MEMBERS, NEXT]))
    assert ([one["node"] for one in result["connected"]], result["verdict"]) == ([NEXT], "not_whole")


def test_slow_scale_up_stays_whole(runs):
    members = list(MEMBERS)
    for name in (NEW, NEXT):
        assert [verdict_after(runs, seconds, pods(name, ready=members)) for seconds in (0, 590)] == ["whole"] * 2
        assert runs.converge(pods(name, state=READY, ready=members))["verdict"] == "whole"
        members.append(name)


@pytest.mark.parametrize("name", [NEW, C])
def test_maintenance_excuses_the_node(runs, name):
    crash(runs, name)
    for seconds in (0, 600):
        verdict_after(runs, seconds, pods(name))
    runs.open_state().maintenance.replace_records([], [MaintenanceRecord(runs.clock().wall + 900, name=name)])
    assert [verdict_after(runs, seconds, pods(name)) for seconds in (0, 899, 1)] == ["whole", "whole", "not_whole"]


def test_name_that_is_listed_again_gets_its_own_time(runs):
    listed = pods(NEW, uid=None)
    steps = (0, listed), (600, listed), (60, pods()), (60, listed), (599, listed)
    assert [verdict_after(runs, *step) for step in steps] == ["whole", "not_whole", "whole", "whole", "whole"]
