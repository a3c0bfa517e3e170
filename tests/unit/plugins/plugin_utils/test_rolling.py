# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order of the members in the playbook ``rolling``, their inventory hosts, and its report."""

from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._rolling.planner import RollingPlanner
from ansible_collections.selfheal.cluster.plugins.plugin_utils._rolling.report import RollingProgress

ADDRESSES = {"a": "10.0.0.1", "b": "10.0.0.1", "c": "10.0.0.3", "d": "10.0.0.4", "e": "10.0.0.5", "x": "10.0.0.9"}


def plan(listed="abcde", skip=(), machines=None, by_machine=False, down="", in_maintenance="", stuck="", **options):
    members = [
        {
            "name": name,
            "state": "silent" if name in down else "runs",
            "display_name": name,
            "restart_first": name == "a",
        }
        for name in "abcde"
    ]
    info = {
        "ok_to_stop": {
            name: {
                "ok": name not in stuck,
                "reasons": [{"reason": "cannot_return"}] if name in stuck else [],
                "maintenance_until": name in in_maintenance,
                "names": [name, f"{name}:6379"],
                "hosts": [ADDRESSES[name]],
            }
            for name in "abcde"
        },
        "table": {"leader": "a", "members": members},
        "unreachable_nodes": {},
    }
    nodes = [{"name": name, "address": ADDRESSES[name]} for name in listed]
    planner = RollingPlanner("kv", info, nodes, machines or {}, {"kv.c", "kv.d"})
    return {**planner.plan(skip, by_machine, **options), "skip": skip}


def order(planned: dict[str, Any]) -> list[str]:
    return ["".join(one["name"] for one in step["members"]) for step in planned["steps"]]


def test_restart_order_is_members_in_maintenance_then_down_members_and_the_leader_last() -> None:
    assert order(plan(down="d", in_maintenance="e")) == [*"edbca"]
    assert order(plan(down="d", in_maintenance="e", by_machine=True)) == [*"edc", "ab"]


def test_leader_that_must_restart_first_waits_only_for_members_that_are_away() -> None:
    assert order(plan(down="d", in_maintenance="e", leader_first=True)) == [*"edabc"]


def test_members_are_named_by_any_name_of_their_hosts() -> None:
    machines = {"db.one.test": [ADDRESSES["c"], "ip-c.internal"], "db.two.test": [ADDRESSES["d"]]}
    planned = plan(skip=["ip-c", "kv.e"], will_return=["db.two.test"], machines=machines)
    assert (order(planned), planned["will_return"]) == ([*"bda"], ["d"])
    with pytest.raises(OptionError, match="rolling_skip: 'db' matches c, d"):
        plan(skip=["db"], machines=machines)


def test_member_that_cannot_return_is_refused_before_anything_restarts() -> None:
    planned = plan(stuck="d", will_return=["d:6379"])
    assert (order(planned), planned["will_return"]) == ([*"dbcea"], ["d"])
    with pytest.raises(OptionError, match="rolling_will_return: y is not a member"):
        plan(will_return=["y"])


def test_rolling_restart_leaves_out_unlisted_members_non_members_and_skipped_members() -> None:
    planned = plan("abcdx", ["b"])
    assert (order(planned), planned["left_out"].keys()) == ([*"cda"], {"b", "e", "x"})


def test_members_are_skipped_by_any_name_and_with_their_whole_machine() -> None:
    assert order(plan(skip=["c:6379", "web4"], machines={"web4": ["10.0.0.4"]})) == [*"bea"]
    assert order(plan(skip=["b"], by_machine=True)) == [*"cde"]


def test_unlisted_member_is_no_step_but_counts_for_its_machine() -> None:
    assert order(plan("acde", by_machine=True)) == [*"cdea"]
    assert order(plan("acde", skip=["b"], by_machine=True)) == [*"cde"]
    planned = plan("cd", machines={"web": ["10.0.0.3", "10.0.0.5"]}, by_machine=True)
    assert planned["machines"] == {"web": ["10.0.0.3", "c", "e"]}


def test_tasks_are_delegated_to_the_users_inventory_host_before_a_discovered_host_or_address() -> None:
    steps = plan("cde", machines={"web3": ["192.0.2.3", "10.0.0.3"]})["steps"]
    assert [step["host"] for step in steps] == ["web3", "kv.d", "10.0.0.5"]


def test_member_with_two_hosts_is_an_error_unless_it_is_skipped() -> None:
    machines = {"web3": ["10.0.0.3"], "db3": ["10.0.0.3"]}
    with pytest.raises(OptionError, match="c matches the hosts db3, web3"):
        plan(machines=machines)
    assert order(plan(skip=["c"], machines=machines)) == [*"bdea"]


def member(name: str, run_id: str, version: str, previous_name: str = "") -> dict[str, Any]:
    return {"members": [{"name": name, "previous_name": previous_name or name, "run_id": run_id, "version": version}]}


def test_report_shows_what_restarted_and_resumes_with_the_members_new_names() -> None:
    visits: list[dict[str, Any]] = [
        {"begin": member("b", "1", "7.0"), "end": member("b2", "2", "8.0", "b")},
        {"begin": member("c", "1", "7.0"), "end": member("c", "1", "7.0")},
        {"begin": {"until": "noon"}, "end": None, "failure": True},
    ]
    progress = RollingProgress(plan(skip=["e"]), visits, False)
    assert [" ".join(line.split()) for line in progress.table()][1:4] == [
        "b -> b2 10.0.0.1 yes 7.0 -> 8.0 - - done",
        "c kv.c no 7.0 - - done",
        "d kv.d - - - - the tasks failed",
    ]
    assert all(fact in progress.describe_stop() for fact in ("d stays in maintenance", "-e rolling_skip=e,b2,c"))


def test_member_is_not_done_while_its_restart_is_still_pending() -> None:
    visit = {"begin": member("c", "1", "15"), "end": member("c", "2", "15")}
    visit["end"]["members"][0]["pending_restart"] = "slots is lower"
    progress = RollingProgress(plan("c"), [visit], False)
    assert (progress.rows()[0]["outcome"], progress.describe_stop()) == ("restart still pending", "")
    assert list(progress.describe_pending_restarts()) == ["a restart of c is still pending: slots is lower"]
