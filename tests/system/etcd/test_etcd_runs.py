# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs of the etcd driver that are killed halfway, and concurrent runs that share no state directory."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from tests.harness.etcd import Member, etcds, hex_ids
from tests.harness.own_process import kill_after, start_run, wait_for_result
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long

POLICY = {"absent_for": 0, "confirmation_interval": 0.1, "max_prune": "2"}


def params(nodes: Sequence[Member]) -> dict[str, Any]:
    wanted = {"nodes": [node.node for node in nodes]}
    return {"topology": "kv", "strategy": "static", "config": wanted, "driver": "etcd", "policy": POLICY}


def test_next_run_continues_after_a_run_is_killed_after_any_change(tmp_path: Path) -> None:
    with etcds(3) as members:
        *staying, dead = members
        dead.kill()
        newcomer = members.newcomer()
        wanted = [*staying, newcomer]
        kill_after("etcd.driver.remove_member", params(wanted), tmp_path)
        wait_until(lambda: len(hex_ids(staying[0])) == 2, 20, "the first member to apply the removal")
        kill_after("etcd.driver.add_learner", params(wanted), tmp_path)
        assert wait_for_result(start_run(params(wanted), tmp_path))["verdict"] == "changing"
        newcomer.start(joins=staying)
        wait_until(newcomer.is_healthy, 30, "the newcomer")
        kill_after("etcd.driver.promote_learner", params(wanted), tmp_path)
        result = wait_for_result(start_run(params(wanted), tmp_path))
        assert (result["verdict"], result["changed"]) == ("whole", False), result["warnings"]


def test_two_concurrent_runs_without_shared_state_give_the_same_result_as_one_run(tmp_path: Path) -> None:
    with etcds(5) as members:
        *staying, one, other = members
        one.kill()
        other.kill()
        newcomer = members.newcomer()
        wanted = [*staying, newcomer]
        runs = [start_run(params(wanted), tmp_path / name) for name in ("here", "there")]
        for run in runs:
            wait_for_result(run)
        result = wait_for_result(start_run(params(wanted), tmp_path / "here"))
        assert result["refused"] == [
            {"node": newcomer.name, "action": "connect", "operation": "promote", "reason": "awaiting_start"}
        ]
        assert len(hex_ids(staying[0])) == len(wanted)
        newcomer.start(joins=staying)
        wait_until(newcomer.is_healthy, 30, "the newcomer")
        assert wait_for_result(start_run(params(wanted), tmp_path / "there"))["verdict"] == "whole"
