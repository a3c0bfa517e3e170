# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reports name the real problem, and none that merely follows from it."""

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.check import (
    Criteria,
    format_check_line,
    omitted_from_check_line,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.host_outcomes import failed_task_result
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import detail_lines, format_report_table
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.report.results import finding, member, result, table_result

REJECTED = {"kv1": "kv1 rejected the password"}
FATAL = [finding("login_failed", REJECTED, fatal=True)]


def test_rejected_password_is_neither_a_missing_answer_nor_a_refused_learner() -> None:
    refused = [{"action": "connect", "operation": "add_learner", "node": "kv1", "reason": "no_quorum"}]
    given = result([], desired=["kv1"], unreachable=REJECTED, verdict="no_node_answers", refused=refused)
    kv = parse_result("kv", {**given, "findings": FATAL, "failed": True, "msg": "none answered"})
    assert detail_lines(kv) == ["cannot query kv1: kv1 rejected the password"]
    for allow in (None, Criteria()):
        assert failed_task_result(kv, allow)["cause"] == "the node rejected the login (login_failed)"


def test_foreign_node_that_answered_is_reported_once_and_not_as_silent() -> None:
    foreign = {"kv3": "it has another cluster id"}
    given = result([["kv1", "kv2"]], unreachable=foreign, findings=[finding("founded_cluster", foreign)])
    assert "cannot use kv3: it has another cluster id" in detail_lines(parse_result("kv", given))
    refused = [{"action": "connect", "node": "kv3", "reason": "other_cluster"}]
    lines = [line for line in detail_lines(parse_result("kv", {**given, "refused": refused})) if "kv3" in line]
    assert [line.partition(" kv3")[0] for line in lines] == ["refused to connect"]
    kv = parse_result("kv", {**given, "refused": refused})
    assert format_check_line(kv).endswith(lines[0])
    assert omitted_from_check_line(kv) == []


def test_cause_with_which_the_run_failed_is_shown_once() -> None:
    given = result([["kv1", "kv2"]], unreachable=REJECTED, findings=FATAL)
    kv = parse_result("kv", {**given, "failed": True, "msg": f"policy.on_unreachable is 'fail': {REJECTED['kv1']}"})
    assert " ".join(detail_lines(kv)).count("password") == format_check_line(kv).count("password") == 1


def test_fatal_line_of_a_whole_cluster_has_the_cause() -> None:
    chat = parse_result("chat", {**result([["a"]]), "failed": True, "msg": "remove: no member is named b"})
    fatal = failed_task_result(chat, None)
    assert (fatal["msg"], fatal["cause"]) == ("topology 'chat': the run failed", "remove: no member is named b")


def test_check_names_the_verdict_once() -> None:
    given = result([], desired=["kv1"], unreachable={"kv1": "refused"}, verdict="no_node_answers", failed=True)
    kv = parse_result("kv", given)
    assert f"{format_check_line(kv)} {failed_task_result(kv, Criteria())}".lower().count("no node answers") == 1
    web = parse_result("web", result([["a"], ["b"]], verdict="split"))
    assert failed_task_result(web, Criteria())["cause"] == "the verdict is split"


@pytest.mark.parametrize(
    ("second", "third", "expected"),
    [("runs", "runs", "quorum at risk"), ("runs", "dead", "needed for quorum"), ("silent", "silent", "no_quorum")],
)
def test_may_stop_reports_no_quorum_only_if_the_quorum_is_lost(second: str, third: str, expected: str) -> None:
    stops = {"kv1": {"ok": False, "reasons": [{"reason": "no_quorum"}]}}
    kv = parse_result("kv", table_result([member(1), member(2, second), member(3, third)], ok_to_stop=stops))
    assert format_report_table([kv])[3].text.endswith(f"no: {expected}")
