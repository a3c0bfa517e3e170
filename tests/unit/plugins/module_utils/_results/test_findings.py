# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Findings are grouped by their fields, returned as data, and printed once."""

from __future__ import annotations

import errno
import socket
from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.net import DeadlinePassed, classify_connect_error
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code, Finding
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Failed
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import PRUNE, REFUSE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._results.findings import (
    findings_in_result,
    refusal_causes,
    warnings_beside_report,
)

from .._planner.plans import discovered, mesh, name
from .test_record import recorded


def rejected(number: int, remedy: str = "check the cookie") -> Unreachable:
    return Unreachable("", Code.LOGIN_FAILED, remedy, (f"cookie rejected by {name(number)}",))


def causes_of(details: dict[str, str], unreachable: dict[str, Unreachable]) -> list[tuple[list[str], str]]:
    plan = Plan(tuple(Action(REFUSE, node, Reason.DATA, None, PRUNE, text) for node, text in details.items()))
    return [(list(one["nodes"]), one["detail"]) for one in refusal_causes(plan, unreachable)]


@pytest.mark.parametrize(
    ("detail", "shared"),
    [
        ("policy.prune is false", "policy.prune is false"),
        ("{node} ({host}:4371) holds data", "holds data"),
        ("Run: forget_cluster_node {node}. Then stop {host}", "Run: forget_cluster_node …. Then stop …"),
        ("{node} has no link to app@10.0.0.100", "has no link to app@10.0.0.100"),
        ("app@10.0.0.1 cannot reach app@10.0.0.2", "app@10.0.0.1 cannot reach app@10.0.0.2"),
        ("it is unreachable ({why})", "it is unreachable (nothing listens on the port: start it)"),
    ],
)
def test_fifty_nodes_that_are_refused_for_one_cause_share_an_entry(detail: str, shared: str) -> None:
    unreachable = {
        f"app@10.0.0.{number}": Unreachable("", Code.PORT_CLOSED, "start it", (f"refused at port {4000 + number}",))
        for number in range(1, 51)
    }
    details = {node: detail.format(node=node, host=node[4:], why=why.reason) for node, why in unreachable.items()}
    assert causes_of(details, unreachable) == [(list(details), shared)]


def test_node_with_a_cause_of_its_own_keeps_the_whole_detail() -> None:
    details = {"db1": "db1 holds data", "db2": "db2 holds data", "db3": "db3 has a full disk"}
    assert causes_of(details, {}) == [(["db1", "db2"], "holds data"), (["db3"], "db3 has a full disk")]


def test_no_code_is_also_a_reason() -> None:
    assert not {one.value for one in Code} & {one.value for one in Reason}


@pytest.mark.parametrize(
    ("error", "code"),
    [
        (socket.gaierror(), Code.NAME_NOT_RESOLVED),
        (OSError(errno.EHOSTUNREACH, ""), Code.NO_ROUTE),
        (OSError(errno.ECONNREFUSED, ""), Code.PORT_CLOSED),
        (DeadlinePassed(), Code.CONNECT_TIMEOUT),
    ],
)
def test_connect_error_has_the_code_of_its_stage(error: Exception, code: Code) -> None:
    assert classify_connect_error(error) == code


def test_nodes_share_a_finding_only_if_code_cause_and_remedy_are_equal() -> None:
    unreachable = {name(2): rejected(2), name(10): rejected(10), name(3): rejected(3, "quote the cookie")}
    record, _planned = recorded(discovered(1, 2, 3, 10), Observation(mesh((1,)).views, unreachable))
    result = record.info_result()
    shared, single = result["findings"]
    assert (shared["code"], shared["nodes"], single["nodes"]) == ("login_failed", [name(2), name(10)], [name(3)])
    assert shared["evidence"] == [f"cookie rejected by {name(2)}", f"cookie rejected by {name(10)}"]
    assert single["message"] == f"{name(3)} could not be queried: cookie rejected by {name(3)}: quote the cookie"
    assert result["unreachable_nodes"][name(10)] == f"cookie rejected by {name(10)}: check the cookie"
    assert list(findings_in_result(result["findings"])) == record.findings


@pytest.mark.parametrize(("code", "is_printed"), [(Code.PEER_UNREACHABLE, False), (Code.STEP_FAILED, True)])
def test_report_replaces_only_the_warnings_that_it_shows(code: Code, is_printed: bool) -> None:
    record, planned = recorded(discovered(1, 2), Observation(mesh((1,)).views, {name(2): rejected(2)}))
    record.record_outcomes(dict.fromkeys(planned.connects, Failed("no link", code)))
    # A code decides, even if the text looks like that of another finding.
    record.add_finding(Finding("the discovery is partial: it is not", Code.CLUSTER_RISK))
    step, risk, _node = record.warnings
    assert warnings_beside_report("chat", record.membership_result(), record.warnings) == [step] * is_printed + [risk]


def test_refusals_are_no_findings_if_no_node_can_be_queried() -> None:
    record, planned = recorded(discovered(1, 2), Observation({}, {name(1): rejected(1), name(2): rejected(2)}))
    assert planned.refusals
    assert [one.code for one in record.findings] == [Code.LOGIN_FAILED]


def test_failed_discovery_is_a_finding_and_no_warning() -> None:
    record, _planned = recorded(discovered(1), mesh((1,)))
    record.discovery = replace(discovered(), status="failed", reasons=("no such name",))
    assert [(one["code"], one["fatal"]) for one in record.info_result()["findings"]] == [("discovery_failed", True)]
    assert record.warnings == []
