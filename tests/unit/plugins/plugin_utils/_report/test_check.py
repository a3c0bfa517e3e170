# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the exit codes, lines and JSON output of the playbook ``check``."""

import json

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import VERDICTS
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.check import (
    Criteria,
    format_check_json,
    format_check_line,
    format_check_lines,
    omitted_from_check_line,
    topology_exit_code,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.report.results import TIME, names, result

NAMES = names(3)
UNDETERMINED = ("discovery_failed", "no_node_answers")


def with_verdict(verdict, **more):
    return parse_result("chat", result([NAMES], verdict=verdict, **more))


@pytest.mark.parametrize("verdict", VERDICTS)
def test_each_verdict_has_its_exit_code(verdict) -> None:
    expected = 0 if verdict == "whole" else 4 if verdict in UNDETERMINED else 2
    assert topology_exit_code(with_verdict(verdict)) == expected
    assert topology_exit_code(with_verdict(verdict), Criteria(["changing"])) == (
        0 if verdict == "changing" else expected
    )
    assert topology_exit_code(with_verdict(verdict), Criteria(VERDICTS)) == 0


def test_failed_run_exits_with_code_4() -> None:
    assert topology_exit_code(with_verdict("whole", failed=True, msg="a task file of on_join failed")) == 4
    assert topology_exit_code(parse_result("chat", {"unreachable": True, "msg": "ssh"})) == 4
    assert topology_exit_code(parse_result("chat", {})) == 4
    assert topology_exit_code(parse_result("chat", None), Criteria(VERDICTS)) == 4


def test_run_failed_by_the_fail_on_option_exits_with_the_code_of_its_verdict() -> None:
    split = with_verdict(
        "split", failed=True, msg="topology 'chat': fail_on: the verdict is split", failed_on=["split"]
    )
    assert topology_exit_code(split) == 2
    assert format_check_line(split).startswith("chat: split: ")
    assert "run failed" not in format_check_line(split).lower()


def test_health_check_line_is_printable_and_limited_in_length() -> None:
    assert format_check_line(with_verdict("whole")) == "chat: whole: 3 of 3 connected"
    hostile = with_verdict("discovery_failed", status="failed", failed=True, msg="a\nb\x1b[2J" + "x" * 2000)
    assert format_check_line(hostile).isprintable()
    assert len(format_check_line(hostile)) < 600


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({"unreachable": {NAMES[2]: "timed out"}}, f"{NAMES[2]} is down. no answer from {NAMES[2]}: timed out"),
        ({"desired": NAMES[:2], "converged": False}, f"{NAMES[2]} is not listed, but is still a member"),
        ({"status": "partial", "reasons": ["no address"]}, "the discovery is partial: no address"),
    ],
)
def test_health_check_line_names_the_nodes_that_have_problems(given, expected) -> None:
    found = with_verdict("not_whole", **given)
    assert format_check_line(found).endswith(expected)
    assert not omitted_from_check_line(found)


def test_details_omitted_from_the_health_check_line_become_warnings() -> None:
    cause = "timed out " * 60
    refusal = {"action": "prune", "reason": "prune_off"}
    found = with_verdict(
        "not_whole",
        unreachable={NAMES[2]: cause},
        refused=[{**refusal, "node": "old"}],
        refusal_causes=[{**refusal, "nodes": ["old"], "detail": "it is off"}],
    )
    assert format_check_line(found).endswith("it is off")
    assert omitted_from_check_line(found) == [f"topology 'chat': no answer from {NAMES[2]}: {cause}"]


def test_health_check_lines_are_sorted_naturally_by_topology_name() -> None:
    readings = [parse_result(name, result([NAMES])) for name in ("web10", "web9")]
    assert [line.text.split(":")[0] for line in format_check_lines(readings)] == ["web9", "web10"]


def test_json_output_has_the_worst_exit_code_and_the_details_of_each_topology() -> None:
    readings = [
        parse_result("chat", result([NAMES[:2], NAMES[2:]])),
        parse_result("pay", result([], verdict="discovery_failed", status="failed", failed=True, msg="403")),
    ]
    output = json.loads(format_check_json(readings, Criteria(), TIME))
    assert (output["time"], output["code"]) == (TIME, 4)
    assert output["topologies"]["chat"] == {
        "code": 2,
        "schedule": None,
        "verdict": "split",
        "text": "2 of 3 connected; app@10.0.0.3 is apart",
        "failure": None,
        "desired": 3,
        "joined": 2,
        "islands": 2,
        "unreachable": {},
        "refused": 0,
        "read": TIME,
    }
    assert output["topologies"]["pay"]["desired"] is None
    assert json.loads(format_check_json(readings, Criteria(["split", "discovery_failed"]), TIME))["code"] == 0
    assert json.loads(format_check_json([], Criteria(), TIME)) == {"time": TIME, "code": 0, "topologies": {}}
