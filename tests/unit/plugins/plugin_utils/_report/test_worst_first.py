# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A report begins with the cause of its verdict, and names each node so that the reader can tell it from the others."""

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code, Finding
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._results import findings
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.check import format_check_line
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.history import history_lines
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.summary import format_headline
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import detail_lines
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.report.results import TIME, member, node, result, table_result

DOWN = replace(Finding.from_template("erlang.not_running", nodes=("b",), is_down=True), nodes=("b",))


def test_fault_comes_before_a_refusal_and_a_removal_that_only_waits() -> None:
    waiting = Finding("", Reason.NOT_YET, nodes=("d",), action="prune")
    refused = Finding("", Reason.MIN_NODES, nodes=("c",), action="prune")
    fault = Finding("", Code.CLUSTER_FAULT)
    assert findings.sort_by_severity([waiting, refused, DOWN, fault], {"b"}) == [fault, DOWN, refused, waiting]


def test_check_names_the_crashed_node_before_the_leaving_one() -> None:
    given = result([["a", "b", "d"]], unreachable={"b": ""}, desired=["a", "b"])
    chat = parse_result("chat", {**given, "findings": [findings.finding_to_result(DOWN)]})
    assert format_check_line(chat).startswith("chat: not whole: 1 of 2 connected; b is down; d is leaving")


@pytest.mark.parametrize(("slots", "outage"), [([], "no keys are served"), ([[0, 99]], "some slots are not served")])
def test_headline_has_the_outage(slots: list[Any], outage: str) -> None:
    given = table_result([member(1), member(2), member(3)], verdict="not_whole")
    given["table"]["shards"] = [{"primary": "kv1", "replicas": [], "synced_replicas": [], "slots": slots}]
    assert format_headline(parse_result("kv", given)) == f"kv: not whole: 3 of 3 connected; {outage}"


def test_headline_of_one_lost_member_has_no_outage() -> None:
    given = table_result([member(1), member(2), member(3, "dead")])
    assert format_headline(parse_result("kv", given)) == "kv: not whole: 2 of 3 connected; kv3 is down"


@pytest.mark.parametrize(("verdict", "end"), [("changing", "d is leaving"), ("not_whole", "but is still a member")])
def test_headline_explains_a_verdict_that_the_count_does_not(verdict: str, end: str) -> None:
    assert format_headline(parse_result("chat", result([["a", "d"]], desired=["a"], verdict=verdict))).endswith(end)


def test_member_that_is_replaced_under_its_name_is_the_old_one() -> None:
    nodes = [node("kv1"), node("kv2", "down"), node("a2", "leaving", listed=False)]
    given = table_result([member(1), member(2, name="a2")], nodes=nodes, verdict="changing")
    assert format_headline(parse_result("kv", given)).endswith("kv2 is down; the old kv2 is leaving")


def test_status_promises_no_join_of_a_node_that_is_down() -> None:
    given = result([["a", "b"]], unreachable={"b": "lost"}, plan=[{"action": "connect", "node": "b"}])
    assert not any("converge" in line for line in detail_lines(parse_result("chat", given)))


@pytest.mark.parametrize(("state", "start"), [("apart", "kv2 stays apart"), ("joining", "refused to connect kv2")])
def test_refusal_begins_with_the_fault_of_its_node(state: str, start: str) -> None:
    refusal = {"action": "connect", "reason": "peer_url"}
    causes, nodes = [{**refusal, "nodes": ["kv2"], "detail": "why"}], [node("kv1"), node("kv2", state)]
    given = table_result([member(1), member(2)], refused=[{**refusal, "node": "kv2"}], refusal_causes=causes)
    assert detail_lines(parse_result("kv", {**given, "nodes": nodes})) == [f"{start} (peer_url): why"]


@pytest.mark.parametrize(("pruned", "name"), [("a", "web1"), ("former", "a")])
def test_history_has_one_kind_of_name(pruned: str, name: str) -> None:
    history = [{"time": TIME, "event": "member_left", "node": "a"}, {"time": TIME, "event": "left", "node": pruned}]
    chat = parse_result("chat", result([["a"]], nodes=[node("a", host="web1")], history=history))
    assert f"chat: {name} left" in list(history_lines([chat]))[1].text
