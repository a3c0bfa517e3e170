# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests the events of changes to a real etcd cluster that no run has made."""

import json

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.etcd import etcds
from tests.harness.etcd_runs import check_stop, heal, operations, warnings
from tests.harness.loopback import loopback_addresses
from tests.harness.timers import age_timers
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long


def test_crash_recovery_and_removal_by_hand_keep_the_name_that_the_source_gave():
    events = []

    def run(nodes):
        result = heal(nodes, policy={"prune": False})
        events.extend((one["event"], one["node"], one["by"]) for one in result["events"] if "id" in one)
        return len(events)

    with etcds(3) as members:
        *others, last = sorted(members, key=lambda one: not one.leads())
        last_id, last.name = last.id, "listed-name"
        assert run(members) == run(others) == 0
        last.kill()
        wait_until(lambda: run(others), 60, "the failure")
        last.start(new=members)
        wait_until(lambda: run(members) > 1, 60, "the recovery")
        others[0].wait_for_changes()
        others[0].call("cluster/member/remove", ID=str(int(last_id, 16)))
        wait_until(lambda: run(others) > 2, 60, "the departure")
    assert events == [(f"member_{word}", "listed-name", None) for word in ("failed", "recovered", "left")]


def test_member_that_returns_at_another_address_leaves_and_joins():
    with etcds(3) as members:
        heal(members)
        moved = min(members, key=lambda one: one.leads())
        moved.kill()
        (moved.address,) = loopback_addresses(1)
        moved.start()
        moved.wait_until_healthy()
        events = [one for _run in range(2) for one in heal(members)["events"] if "id" in one]
    assert [(one["event"], one["node"]) for one in events] == [
        ("member_left", moved.name),
        ("member_joined", moved.name),
    ]
    assert moved.address in events[0]["reason"]


def test_unready_node_that_is_no_member_ends_whole_after_ten_minutes_and_blocks_nothing(ansible: Ansible) -> None:
    with etcds(4) as members:
        removed, *others = sorted(members, key=lambda one: one.leads())
        others[-1].wait_for_changes()
        others[-1].call("cluster/member/remove", ID=str(int(removed.id, 16)))
        removed.kill()
        config = {"nodes": [{**removed.node, "state": "not_ready"}, *(one.node for one in others)]}
        memory, file = removed.directory.parent / "memory", ansible.home / "kv.cluster.yml"
        kv = {"strategy": "static", "config": config, "driver": "etcd", "memory": str(memory)}
        file.write_text(json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {"kv": kv}}))

        wait_until(lambda: heal(members, config=config)["verdict"] == "whole", 30, "the members to agree")
        age_timers(memory, 500)
        assert heal(members, config=config)["verdict"] == "whole"
        age_timers(memory, 100)
        check = ansible.playbook("selfheal.cluster.check", "-i", str(file))
        assert (check.code, removed.name in check.output) == (2, True), check.output
        result = heal(members, config=config)
        assert (result["verdict"], result["changed"], result["rounds"]) == ("not_whole", False, 1)
        assert {one["event"] for one in result["events"]} == {"verdict_changed", "trouble_began"}

        assert "msg" not in check_stop(members, others[0], config=config)
        config["nodes"].append(members.newcomer().node)
        assert operations(heal(members, config=config, check=True)["steps"]) == ["add_learner"]
        assert heal(others)["verdict"] == "whole"


def test_learner_that_is_not_promoted_because_it_is_not_ready_ends_whole_until_the_advice_is_followed() -> None:
    with etcds(3) as members:
        new = members.newcomer()
        nodes, memory = [one.node for one in members], members[0].directory.parent / "memory"
        members[0].wait_for_changes()
        heal([*members, new])
        new.start(joins=members)
        config = {"nodes": [*nodes, {**new.node, "state": "not_ready"}]}

        def is_running() -> bool:
            result = heal(members, config=config)
            return (result["verdict"], [one["state"] for one in result["table"]["members"]]) == ("whole", ["runs"] * 4)

        wait_until(is_running, 30, "the learner to run")
        age_timers(memory, 600)
        result = heal(members, config=config)
        assert (result["verdict"], "list the node as ready" in warnings(result)) == ("not_whole", True)
        wait_until(lambda: heal([*members, new])["verdict"] == "whole", 30, "the promotion")
