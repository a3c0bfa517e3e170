# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The terminal shows each refusal that it counts, once and whole."""

from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Finding
from ansible_collections.selfheal.cluster.plugins.module_utils._results.findings import finding_to_result
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.check import omitted_from_check_line
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.host_outcomes import failed_task_result
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import (
    format_report_table,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import (
    TopologyResult,
    parse_result,
)

from tests.harness.report.results import TIME, result

COMMAND = "ansible-playbook selfheal.cluster.converge " + " ".join(f"-e queue{number}=lost" for number in range(60))
DETAIL = f"c has the only replicas:\n- queue orders\n{COMMAND}"


def refusing(action: str, reason: str, detail: str = "", **more: Any) -> TopologyResult:
    refusal = {"action": action, "reason": reason}
    causes = [{**refusal, "nodes": ["c"], "detail": detail}]
    given = result([["a", "b"]], unreachable={"c": "down"}, refused=[{**refusal, "node": "c"}], refusal_causes=causes)
    return parse_result("mq", {**given, **more})


@pytest.mark.parametrize("width", [0, 60])
def test_refusal_keeps_its_lines_and_its_command_although_the_run_failed_with_it(width: int) -> None:
    failure = {"failed": True, "msg": f"remove: c stays (last_copy): {DETAIL}", "memory": {"missing": {"c": TIME}}}
    fatal = {"code": "last_copy", "nodes": ["c"], "action": "prune", "cause": DETAIL, "fatal": True}
    mq = refusing("prune", "last_copy", DETAIL, findings=[fatal], **failure)
    lines = [line.text for line in format_report_table([mq], width=width)]
    assert lines[-2:] == ["    - queue orders", f"    {COMMAND}"]
    assert " ".join(" ".join(lines).split()).count("the only replicas") == 1
    assert failed_task_result(mq, None)["cause"] == "remove: c stays (last_copy)"
    assert any(warning.endswith(f"\n- queue orders\n{COMMAND}") for warning in omitted_from_check_line(mq))


def test_fault_that_causes_a_refusal_is_shown_whole_and_once() -> None:
    blocker = {"code": "cluster_fault", "cause": COMMAND, "facts": {"is_table_blocker": True}}
    refusal = {**blocker, "code": "partitioned", "action": "prune", "nodes": ["c"]}
    faults = [{"code": "cluster_fault", "cause": one} for one in ("one", "two", "three")]
    mq = refusing("prune", "partitioned", COMMAND, findings=[*faults, blocker, refusal])
    assert sum(COMMAND in line.text for line in format_report_table([mq])) == 1


@pytest.mark.parametrize("overrides", [[], [{"reason": "new_cluster", "nodes": ["c"], "action": "connect"}]])
def test_new_cluster_has_its_command_unless_the_footer_has_one(overrides: list[Any]) -> None:
    fault = finding_to_result(Finding.from_template("state.new_cluster", old=("x",), new=("a", "b")))
    shown = format_report_table([refusing("connect", "new_cluster", findings=[fault], overrides=overrides)])
    assert sum('{"allow_new_cluster": true}' in line.text for line in shown) == (not overrides)
