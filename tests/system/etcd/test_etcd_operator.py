# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A person finishes, undoes or changes the job of a run with etcdctl."""

import subprocess
import sys
from collections.abc import Sequence
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd import driver
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.changes import promote_learner

from tests.harness.etcd import Member, etcds, hex_ids
from tests.harness.etcd_runs import AT_ONCE, heal, refusals, start_options, warnings
from tests.harness.own_process import kill_after
from tests.harness.paths import ROOT
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long

PROGRAM = [sys.executable, "-S", str(ROOT / "tests" / "system" / "external" / "etcd_program.py")]


def etcdctl_member(via: Member, *words: str) -> None:
    command = ["etcdctl", f"--endpoints={via.url}", "--command-timeout=20s", "member", *words]
    wait_until(lambda: subprocess.run(command, check=False).returncode == 0, 60, " ".join(command))
    via.wait_until_healthy()  # the leader drops a change that follows another too closely


def kill_after_addition(nodes: Sequence[Member]) -> None:
    source = {"strategy": "static", "config": {"nodes": [node.node for node in nodes]}}
    params = {"topology": "kv", **source, "driver": "etcd", "policy": AT_ONCE}
    kill_after("etcd.driver.add_learner", params, nodes[0].directory.parent / "memory")


def test_learner_that_a_person_has_added_after_a_killed_run_is_kept() -> None:
    with etcds(1) as members:
        (first,), newcomer = members, members.newcomer()
        kill_after_addition(members.made)
        etcdctl_member(first, "remove", *set(hex_ids(first)) - {first.id})
        etcdctl_member(first, "add", newcomer.name, "--learner", f"--peer-urls=http://{newcomer.address}:7001")
        (added,) = set(hex_ids(first)) - {first.id}
        assert start_options(heal(members.made))["ETCD_LISTEN_PEER_URLS"].endswith(":7001")

        result = heal(members)
        assert (result["changed"], list(refusals(result).values())) == (False, ["unstarted"])
        assert f"add {added} to driver_config.lost" in warnings(result)
        heal(members, driver_config={"lost": [added]})
        assert hex_ids(first) == [first.id]


@pytest.mark.parametrize(
    "options", [{}, {"driver": "external", "driver_config": {"argv": PROGRAM, "timeout": 30}}], ids=["etcd", "external"]
)
def test_replacement_that_a_person_has_finished_is_not_reported_as_harm(options: dict[str, Any]) -> None:
    with etcds(2, configure=lambda one: one.options.update({"strict-reconfig-check": "false"})) as members:
        old, staying = sorted(members, key=Member.leads)
        newcomer = members.newcomer()
        wait_until(lambda: heal([staying, newcomer], **options)["changed"], 60, "the addition")
        wait_until(lambda: all(len(hex_ids(one)) == 3 for one in members), 60, "both members to list the learner")
        newcomer.start(joins=members)
        newcomer.wait_until_healthy()
        etcdctl_member(staying, "promote", newcomer.id)
        etcdctl_member(staying, "remove", old.id)

        def is_whole() -> bool:
            result = heal([staying, newcomer], **options)
            assert (result["changed"], "lost their vote" in warnings(result)) == (False, False), warnings(result)
            return bool(result["verdict"] == "whole")

        wait_until(is_whole, 60, "a whole cluster")


def test_promotion_by_a_person_during_a_run_fails_no_step(monkeypatch: pytest.MonkeyPatch) -> None:
    async def promote_second(*arguments: Any) -> Any:
        etcdctl_member(members[0], "promote", newcomer.id)
        return await promote_learner(*arguments)

    monkeypatch.setattr(driver, "promote_learner", promote_second)
    with etcds(1) as members:
        newcomer = members.newcomer()
        newcomer.start_with(start_options(heal(members.made)))
        wait_until(lambda: members[0].is_connected_to(newcomer.id), 60, "the learner to connect")
        result = heal(members.made, driver_config={"timeout": 30})
        assert [step["state"] for step in result["steps"]] == ["done"], warnings(result)
