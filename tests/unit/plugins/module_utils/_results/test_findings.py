# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Findings are grouped by their fields, returned as data, and printed once."""

import errno
import socket
from itertools import combinations

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.net import classify_connect_error
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import (
    OUTSIDE_CODES,
    TABLE_BLOCKER,
    Code,
    Finding,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Failed
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, REFUSE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.separation import find_nodes_to_keep_out
from ansible_collections.selfheal.cluster.plugins.module_utils._results.findings import (
    findings_in_result,
    format_warnings,
    refusal_causes,
    refusal_findings,
    warnings_beside_report,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    info_result,
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord

from tests.harness.simulation.paths import blocked_path

from .._planner.plans import discovered, mesh, name
from .test_record import recorded


def rejected(number: int, remedy: str = "check the cookie") -> Unreachable:
    return Unreachable("", Code.LOGIN_FAILED, remedy, (f"cookie rejected by {name(number)}",))


def test_refusals_with_one_cause_share_an_entry() -> None:
    paths = [blocked_path(name(1), name(number)) for number in range(2, 52)]
    found, observation = discovered(*range(1, 52)), mesh(*((number,) for number in range(1, 52)))
    connects = [Action(CONNECT, path.other, Reason.MISSING, path.one) for path in paths]
    paths += [blocked_path(one.other, two.other) for one, two in combinations(paths, 2)]
    (shared,) = refusal_findings(Plan(tuple(find_nodes_to_keep_out(connects, observation, paths, (), True).values())))
    assert (shared.code, len(shared.nodes)) == (Reason.NO_PATH, len(found.nodes) - 1)


def test_refusal_keeps_the_name_of_its_node_in_a_command() -> None:
    details = {"db1": "Run: forget db1", "db2": "Run: forget db2", "db3": "it has data", "db4": "it has data"}
    plan = Plan(tuple(Action(REFUSE, node, Reason.DATA, None, PRUNE, text) for node, text in details.items()))
    assert [(one["nodes"], one["detail"]) for one in refusal_causes(plan)] == [
        (["db1"], "Run: forget db1"),
        (["db2"], "Run: forget db2"),
        (["db3", "db4"], "it has data"),
    ]


@pytest.mark.parametrize("code", sorted(OUTSIDE_CODES))
def test_node_outside_the_cluster_gets_one_warning(code: Code) -> None:
    outside = Finding("it has another cluster id", code, nodes=("kv3",))
    refusal = Finding(outside.reason, Reason.OTHER_CLUSTER, nodes=("kv3",), action=CONNECT)
    assert format_warnings("kv", [outside]) == ["topology 'kv': kv3 cannot be used: it has another cluster id"]
    assert format_warnings("kv", [refusal, outside]) == format_warnings("kv", [refusal])


def test_warnings_give_each_cause_once() -> None:
    frozen = Finding("it hangs", Code.UNRESPONSIVE, nodes=("kv3",))
    connect = Finding("it does not respond", Reason.NO_ANSWER, nodes=("kv3",), action=CONNECT)
    step = Finding.from_template("links.unreachable_from_both", nodes=("kv3",), observer="kv1", action=CONNECT)
    fault = Finding("there is no leader", Code.CLUSTER_FAULT, facts=TABLE_BLOCKER)
    prune = Finding(fault.cause, Reason.NO_QUORUM, nodes=("kv4",), action=PRUNE, facts=TABLE_BLOCKER)
    assert format_warnings("kv", [fault, connect, step, prune, frozen]) == [
        "topology 'kv': prune of kv4 refused (no_quorum): there is no leader",
        "topology 'kv': kv3 did not respond: it hangs",
    ]


def test_start_instructions_are_given_once() -> None:
    step = Finding("start it", Code.STEP_PENDING, nodes=("kv3",), action=CONNECT)
    refusal = Finding("start it", Reason.AWAITING_START, nodes=("kv3",), action=CONNECT)
    assert format_warnings("kv", [step, refusal]) == format_warnings("kv", [refusal]) != format_warnings("kv", [step])


def test_problems_of_a_discovery_are_grouped_by_cause() -> None:
    hosts = [Finding("no node matches", Code.DISCOVERY_PARTIAL, "start it", (host,)) for host in ("h1", "h2")]
    record, _planned = recorded(Discovery.partial(discovered(1).nodes, [*hosts, "no address"]), mesh((1,)))
    result = info_result(record)
    assert [(one["cause"], one["evidence"], one["remedy"]) for one in result["findings"]] == [
        ("no node matches", ["h1", "h2"], "start it"),
        ("no address", [], ""),
    ]
    assert result["reasons"] == ["h1: no node matches: start it", "h2: no node matches: start it", "no address"]


def test_no_code_is_also_a_reason() -> None:
    assert not {one.value for one in Code} & {one.value for one in Reason}


@pytest.mark.parametrize(
    ("error", "code"),
    [
        (socket.gaierror(), Code.NAME_NOT_RESOLVED),
        (OSError(errno.EHOSTUNREACH, ""), Code.NO_ROUTE),
        (OSError(errno.ECONNREFUSED, ""), Code.PORT_CLOSED),
        (TimeoutError(), Code.CONNECT_TIMEOUT),
    ],
)
def test_connect_error_has_the_code_of_its_stage(error: Exception, code: Code) -> None:
    assert classify_connect_error(error) == code


def test_nodes_share_a_finding_only_if_code_cause_and_remedy_are_equal() -> None:
    unreachable = {name(2): rejected(2), name(10): rejected(10), name(3): rejected(3, "quote the cookie")}
    record, _planned = recorded(discovered(1, 2, 3, 10), Observation(mesh((1,)).views, unreachable))
    result = info_result(record)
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
    _node, step, risk = record.warnings
    assert warnings_beside_report("chat", membership_result(record), record.warnings) == [step] * is_printed + [risk]


def test_refusals_are_no_findings_if_no_node_can_be_queried() -> None:
    record, planned = recorded(discovered(1, 2), Observation({}, {name(1): rejected(1), name(2): rejected(2)}))
    assert planned.refusals
    assert [one.code for one in record.findings] == [Code.LOGIN_FAILED]


def test_failed_discovery_is_a_finding_and_no_warning() -> None:
    record, _planned = recorded(discovered(1), mesh((1,)))
    record.discovery = Discovery.failed(["no such name"])
    assert [(one["code"], one["fatal"]) for one in info_result(record)["findings"]] == [("discovery_failed", True)]
    assert record.warnings == []


@pytest.mark.parametrize(("template", "state"), [("port_closed", "down"), ("connect_timeout", "unreachable")])
def test_warning_has_the_word_of_the_state(template: str, state: str) -> None:
    why = Unreachable.from_template(f"stages.{template}", evidence=("10.0.0.2:4369",))
    record = RunRecord("chat", False)
    record.discovery, record.observation = Discovery.complete([Node("b")]), Observation({}, {"b": why})
    assert record.nodes["b"].state == state
    assert record.warnings[0].startswith(f"topology 'chat': b is {state}: ")
