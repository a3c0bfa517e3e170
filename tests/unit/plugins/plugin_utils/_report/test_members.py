# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for how the terminal table and the check line show a cluster with a member table."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import BaseOperation
from ansible_collections.selfheal.cluster.plugins.module_utils._results.operations import verb_for_action
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.check import format_check_line
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.summary import describe_changes
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import detail_lines, format_report_table
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.report.results import member, table_result

HEALTHY = [member(1), member(2), member(3)]
DEGRADED = [member(1), member(2, lag=7), member(3, "dead")]


def lines(*readings, **options):
    return [line.text for line in format_report_table(readings, **options)]


def converged(members, steps, **more):
    """Return the reading of a converge run that applied these ``(operation, state)`` steps to kv4."""
    given = table_result(
        members,
        connected=[{"node": "kv4", "observer": "kv1"}],
        steps=[
            {"verb": "connect", "node": "kv4", "observer": "kv1", "operation": operation, "state": state}
            for operation, state in steps
        ],
        **more,
    )
    del given["plan"]
    return parse_result("kv", given)


def test_status_lists_the_members_and_then_the_quorum() -> None:
    assert lines(parse_result("kv", table_result(DEGRADED))) == [
        "kv: not whole: 2 of 3 connected; kv3 is down",
        "  system: etcd",
        "  NAME  ID  ROLE    STATE   VERSION  DB SIZE  TERM  INDEX  LAG",
        "  kv1   a1  leader  member  3.5.1    2.5 MB   2     70     0",
        "  kv2   a2  voter   member  3.5.1    2.5 MB   2     70     7",
        "  kv3   a3  voter   down    -        -        -     -      -",
        "  leader kv1, quorum 2: no further failure is tolerated",
        "  no answer from kv3: connection refused",
    ]


def test_member_table_drops_the_least_important_columns_on_a_narrow_terminal() -> None:
    headings = lines(parse_result("kv", table_result(HEALTHY)), width=52)[2]
    assert headings.split() == ["NAME", "ID", "ROLE", "STATE", "VERSION", "DB", "SIZE", "LAG"]


def test_roles_of_a_driver_are_shown_and_do_not_make_the_cluster_sharded() -> None:
    shown = lines(parse_result("db", table_result([member(1, role="primary"), member(2, role="secondary")])))
    assert [line.split()[2] for line in shown[3:5]] == ["primary", "secondary"]
    assert shown[5].startswith("  quorum 2")


def test_queues_and_streams_of_a_member_are_counted() -> None:
    shown = lines(
        parse_result("mq", table_result([member(1, holds={"quorum_queues": 2, "streams": 1, "classic_queues": 0})]))
    )
    assert shown[3].endswith("2 quorum queues, 1 stream")


def test_health_check_line_shows_the_quorum_and_the_name_of_an_unreachable_member() -> None:
    found = parse_result("kv", table_result([*HEALTHY[:2], member(3, "dead", name="10.0.0.3")]))
    assert format_check_line(found).startswith(
        "kv: not whole: 2 of 3 connected; kv3 is down. leader kv1, quorum 2: no further failure is tolerated. "
    )


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        ([("add_learner", "pending"), ("promote", "pending")], ["added learner kv4"]),
        ([("add_learner", "pending"), ("promote", "done")], ["added learner kv4", "promoted kv4"]),
        ([("join", "failed"), ("join", "done")], ["joined kv4 to kv1"]),
        ([("add_replica", "pending")], ["began to add replicas on kv4"]),
    ],
)
def test_report_describes_each_change_by_its_operation_such_as_added_learner(steps, expected) -> None:
    assert list(describe_changes(converged([*HEALTHY, member(4)], steps), would=False)) == expected


@pytest.mark.parametrize(
    ("reason", "expected"),
    [("awaiting_start", "waiting for kv4 to start: "), ("paused", "further changes to kv4 are held back: ")],
)
def test_report_says_that_a_partly_applied_change_is_waiting_instead_of_refused(reason, expected) -> None:
    refused = [{"node": "kv4", "action": "connect", "operation": "add_learner", "reason": reason}]
    (rest,) = detail_lines(converged(HEALTHY, [("add_learner", "pending")], refused=refused))
    assert rest.startswith(expected)


@pytest.mark.parametrize("operation", [one for enum in BaseOperation.__subclasses__() for one in enum])
def test_report_has_a_specific_verb_for_every_membership_operation(operation) -> None:
    assert not verb_for_action("connect", operation.value).past.startswith("ran ")


def test_quorum_line_counts_the_voters_if_they_are_not_the_listed_nodes() -> None:
    shown = lines(parse_result("kv", table_result([*HEALTHY, member(4, "dead")], desired=["kv1", "kv2", "kv3"])))
    assert shown[0] == "kv: not whole: 3 of 3 connected; kv4 is not listed, but is still a member"
    assert shown[7].startswith("  3 of 4 voters running")
