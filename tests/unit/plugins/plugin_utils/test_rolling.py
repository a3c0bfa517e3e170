# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order of the members in the playbook ``rolling``, their inventory hosts, and its report."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.rolling import (
    failure_message,
    find_delegate_host,
    plan_member_order,
)


def info(leader: str, down: str = "", in_maintenance: str = "") -> dict[str, Any]:
    return {
        "ok_to_stop": {
            name: {"ok": True, "maintenance_until": "soon" if name in in_maintenance else None} for name in "abcde"
        },
        "table": {"leader": leader, "members": [{"name": name, "state": "silent"} for name in down]},
        "unreachable_nodes": {},
    }


def nodes(names: str) -> list[dict[str, str]]:
    return [{"name": name} for name in names]


def test_restart_order_is_members_in_maintenance_then_down_members_and_the_leader_last() -> None:
    assert plan_member_order(info("a", down="d", in_maintenance="e"), nodes("abcde"), []) == (nodes("edbca"), {})


def test_rolling_restart_leaves_out_unlisted_members_non_members_and_skipped_members() -> None:
    ordered, left_out = plan_member_order(info("a"), nodes("abcdx"), ["b"])
    assert (ordered, left_out.keys()) == (nodes("cda"), {"b", "e", "x"})


@pytest.mark.parametrize(
    ("hosts", "expected"),
    [(["mq1", "queue.rabbit@mq1"], "mq1"), (["queue.rabbit@mq1"], "queue.rabbit@mq1"), (["mq2"], "10.0.0.1")],
)
def test_tasks_are_delegated_to_the_users_inventory_host_before_a_discovered_host_or_address(
    hosts: list[str], expected: str
) -> None:
    assert find_delegate_host({"name": "rabbit@mq1", "address": "10.0.0.1"}, "queue", hosts) == expected


def test_failed_rolling_restart_names_the_member_and_the_option_to_resume() -> None:
    plan = {"members": nodes("abc"), "skip": ["e"]}
    visits: list[dict[str, Any]] = [{"begin": {}, "end": {"waited": 1}}, {"begin": {"until": "noon"}, "end": None}]
    message = failure_message(plan, visits)
    assert all(fact in message for fact in ("tasks failed", "b stays in maintenance", "-e rolling_skip=e,a"))
