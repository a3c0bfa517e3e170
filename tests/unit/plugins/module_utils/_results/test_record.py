# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import dataclasses

from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Failed, Pending
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._results.history import LoopHistory
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    info_result,
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import PreviousRunEndState, RunRecord

from tests.harness.planner import plan

from .._planner.plans import AT_ONCE, EXCLUSIVE, JOINS_ALONE, discovered, mesh, name, seen_down


def recorded(discovery, observation, full=False, rules=EXCLUSIVE, policy=AT_ONCE):
    record = RunRecord("chat", full)
    planned = plan(discovery, observation, policy, rules)
    record.record_plan(discovery, observation, planned, rules)
    return record, planned


def test_run_without_changes_is_converged_and_has_no_warnings() -> None:
    record, _planned = recorded(discovered(1, 2), mesh((1, 2)))
    result = membership_result(record)
    assert (result["changed"], result["converged"], result["status"]) == (False, True, "complete")
    assert result["views"] == {name(1): [name(2)], name(2): [name(1)]}
    assert result["islands"] == [[name(1), name(2)]]
    assert result["diff"]["before"] == result["diff"]["after"]
    assert record.warnings == []
    assert "plan" not in result


def test_discovery_note_becomes_a_warning() -> None:
    record, _planned = recorded(dataclasses.replace(discovered(1, 2), notes=("it is large",)), mesh((1, 2)))
    result = membership_result(record)
    assert (result["status"], result["reasons"]) == ("complete", [])
    assert record.warnings == ["topology 'chat': it is large"]


def test_prune_of_a_node_that_could_return_warns_about_its_database() -> None:
    for comes_back in (True, False):
        rules = dataclasses.replace(JOINS_ALONE, comes_back=comes_back)
        record, planned = recorded(discovered(1, 2), seen_down(mesh((1, 2, 3)), 3), rules=rules)
        record.record_outcomes(dict.fromkeys(planned.prunes, Done()))
        result = membership_result(record)
        left = [event["node"] for event in result["events"] if "member's database" in event["reason"]]
        assert left == [name(3)] * comes_back
        warned = [warning for warning in record.warnings if f"{name(3)} was pruned" in warning]
        assert ["Delete the member's database" in warning for warning in warned] == [True] * comes_back


def test_added_member_that_has_not_started_counts_as_a_change() -> None:
    record, planned = recorded(discovered(1, 2), mesh((1,), (2,)))
    (added,) = planned.connects
    record.record_outcomes({added: Pending("start it", "it is on the list and has not started", is_change=True)})
    result = membership_result(record)
    assert result["changed"]
    assert [link["node"] for link in result["connected"]] == [added.node]
    events = [(event["event"], event["node"], event["reason"]) for event in result["events"]]
    assert events == [("added", added.node, "it is on the list and has not started")]


def test_steps_in_the_result_list_every_action_with_its_outcome() -> None:
    record, planned = recorded(discovered(1, 2, 3), mesh((1,), (2,), (3,)))
    one, other = planned.connects
    record.record_outcomes({one: Done()})
    record.record_outcomes({other: Pending("it copies its data", "half of it")})
    steps = membership_result(record)["steps"]
    assert [(step["stage"], step["verb"], step["node"], step["state"]) for step in steps] == [
        (1, "connect", one.node, "done"),
        (2, "connect", other.node, "pending"),
    ]
    assert (steps[1]["reason"], steps[1]["progress"]) == ("it copies its data", "half of it")


def test_check_mode_lists_predicted_steps_in_execution_order() -> None:
    record, planned = recorded(discovered(1, 2), mesh((1, 3), (2,)))
    record.record_check_mode_prediction(planned)
    steps = membership_result(record)["steps"]
    assert [(step["stage"], step["verb"], step["state"]) for step in steps] == [
        (1, "prune", "planned"),
        (2, "connect", "planned"),
    ]


def test_info_module_result_contains_the_plan_and_no_changes() -> None:
    record, _planned = recorded(discovered(1, 2), mesh((1,), (2,)))
    result = info_result(record)
    assert result["plan"] == [
        {"action": "connect", "operation": None, "node": name(2), "observer": name(1), "reason": "island"}
    ]
    assert not {"connected", "pruned", "events", "rounds", "diff"} & set(result)
    assert result["converged"] is False


def test_verdict_that_differs_from_the_previous_run_produces_an_event() -> None:
    for earlier, expected in ((None, []), ("whole", []), ("split", ["whole (was split)"])):
        record = RunRecord("chat", False, earlier=PreviousRunEndState(verdict=earlier))
        record.record_plan(
            discovered(1, 2), mesh((1, 2)), plan(discovered(1, 2), mesh((1, 2)), AT_ONCE, EXCLUSIVE), EXCLUSIVE
        )
        assert [event["reason"] for event in membership_result(record)["events"]] == expected
        assert record.baseline_for_next_run.verdict == "whole"
    assert (
        RunRecord("chat", False, earlier=PreviousRunEndState(verdict="split")).baseline_for_next_run.verdict == "split"
    ), "no observation"


def test_check_mode_reports_predicted_changes_like_real_changes() -> None:
    record, planned = recorded(discovered(1, 2), mesh((1, 3), (2,)))
    record.record_check_mode_prediction(planned)
    result = membership_result(record)
    assert result["changed"] is True
    assert result["pruned"] == [{"observer": name(3), "node": name(3)}]
    assert result["connected"] == [{"observer": name(1), "node": name(2)}]
    assert result["diff"]["before"] == f"{name(1)}: member\n{name(2)}: apart\n{name(3)}: leaving\n"
    assert result["diff"]["after"] == f"{name(1)}: member\n{name(2)}: member\n"


def test_large_cluster_result_omits_peer_lists_that_match_the_others_unless_all_are_requested() -> None:
    everyone = tuple(range(1, 61))
    observation = mesh(everyone)
    views = dict(observation.views)
    views[name(7)] = dataclasses.replace(views[name(7)], peers=views[name(7)].peers - {name(8)})
    for full, shown in ((False, {name(7)}), (True, set(views))):
        record, _planned = recorded(discovered(*everyone), Observation(views), full)
        assert set(membership_result(record)["views"]) == shown


def test_failed_connect_gives_an_event_and_a_warning_but_no_change() -> None:
    record, planned = recorded(discovered(1, 2), mesh((1,), (2,)))
    record.record_outcomes(dict.fromkeys(planned.connects, Failed("refused")))
    result = membership_result(record)
    assert result["changed"] is False
    assert [(event["event"], event["node"]) for event in result["events"]] == [("connect_failed", name(2))]
    assert record.warnings == [f"topology 'chat': {name(1)} could not connect {name(2)}: refused"]


def test_refusals_and_unreachable_nodes_are_listed_and_give_warnings() -> None:
    observation = Observation(mesh((1, 2, 3)).views, {name(4): Unreachable("it is down")})
    policy = dataclasses.replace(AT_ONCE, max_prune="0")
    record, _planned = recorded(discovered(1, 2, 4), observation, policy=policy)
    result = membership_result(record)
    assert result["refused"] == [{"node": name(3), "action": "prune", "operation": None, "reason": "max_prune"}]
    assert result["unreachable_nodes"] == {name(4): "it is down"}
    assert [event["event"] for event in result["events"]] == ["prune_refused"]
    assert any("max_prune" in warning for warning in record.warnings)
    assert any("it is down" in warning for warning in record.warnings)


def test_failed_discovery_is_reported_as_failed_and_not_converged() -> None:
    record = RunRecord("chat", False)
    record.discovery = Discovery.failed(["NXDOMAIN"])
    result = membership_result(record)
    assert (result["status"], result["reasons"]) == ("failed", ["NXDOMAIN"])
    assert (result["changed"], result["converged"]) == (False, False)


def test_empty_discovery_gives_a_warning() -> None:
    record, _planned = recorded(Discovery.complete([]), Observation({}))
    assert any("discovery is empty" in warning for warning in record.warnings)


def test_loop_keeps_the_warning_of_the_discovery_that_confirmed_a_prune() -> None:
    history = LoopHistory("chat", False, lambda _event: None)
    history.record.confirmation_notes.add("no cross-check")
    history.record.record_outcomes({Action("prune", "app@a", Reason.NOT_DESIRED, "app@b"): Done()})
    history.record_run_end(None)
    history.start_next_run().discovery = Discovery.complete([])
    history.record_run_end(None)
    assert history.warnings == ["topology 'chat': no cross-check"]


def test_loop_prints_the_departure_of_a_restarted_node_before_its_join() -> None:
    emitted = []
    history, discovery = LoopHistory("chat", False, emitted.append), discovered(1, 2, 3)
    record = history.start_next_run()
    for observation in (mesh((1, 2), (3,)), mesh((1, 2, 3))):
        if len(record.nodes.islands) > 1:
            record.stored_events += [
                {"event": event, "node": name(number), "id": event, "reason": ""}
                for event, number in (("member_joined", 2), ("member_left", 3))
            ]
        record.record_plan(discovery, observation, plan(discovery, observation, AT_ONCE, EXCLUSIVE), EXCLUSIVE)
    history.record_run_end(None)
    assert [one["event"] for one in emitted if one["node"]] == ["member_left", "joined", "member_joined"]
