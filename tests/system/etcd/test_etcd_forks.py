# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real etcd member that has started as a cluster of its own, while a former peer has writes that it lacks."""

import subprocess
import sys
import threading
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.harness.etcd import Member, etcds, hex_ids
from tests.harness.etcd_runs import AT_ONCE, check_stop, heal, may_stop, operations, refusals, start_options, warnings
from tests.harness.paths import ROOT
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long

PROGRAM = [sys.executable, "-S", str(ROOT / "tests" / "system" / "external" / "etcd_program.py")]


def write(member: Member, count: int) -> None:
    for _number in range(count):
        wait_until(lambda: "header" in member.call("kv/put", key="aw=="), 60, "a write")


@contextmanager
def steady_writes(member: Member) -> Generator[None]:
    def keep_writing() -> None:
        while not is_over.wait(0.02):
            member.call("kv/put", key="aw==")

    is_over, writer = threading.Event(), threading.Thread(target=keep_writing)
    writer.start()
    try:
        yield
    finally:
        is_over.set()
        writer.join()


def test_only_holder_of_the_data_may_not_stop_while_clients_write() -> None:
    with etcds(3) as members:
        holder, *emptied = members
        write(holder, 50)
        with steady_writes(holder):
            assert [heal(members)["verdict"] for _run in range(5)] == ["whole"] * 5
            assert all(one["ok"] for one in may_stop(members).values())
        holder.call("kv/compaction", revision=50, physical=True)
        assert heal(members)["verdict"] == "whole"
        status = holder.call("maintenance/status")
        for member in members:
            member.kill()
        for member in emptied:
            member.wipe()
            member.start()
        # Raft takes the holder's log for a prefix of the new log once that has an entry of the same index and term.
        for member in emptied:
            member.wait_until_healthy()
        result = heal(members)
        assert (result["verdict"], "has lost writes" in warnings(result)) == ("not_whole", True), warnings(result)
        assert "start it again" not in warnings(result)
        assert all(check_stop(members, one)["reasons"] for one in (emptied[0], holder))
        while int(emptied[0].call("maintenance/status")["raftIndex"]) <= int(status["raftIndex"]) + 10:
            emptied[0].call("maintenance/alarm", action="GET")
        holder.start()
        holder.wait_until_healthy()
        with steady_writes(emptied[0]):
            for _run in range(5):
                result = heal(members)
                assert (result["verdict"], "hold different data" in warnings(result)) == ("not_whole", True)
            assert not any(one["ok"] for one in may_stop(members).values())

        write(emptied[0], int(status["header"]["revision"]) + 10)
        holder.freeze()
        quick = {"driver_config": {"timeout": 2}}
        assert [one["reason"] for one in check_stop(members, holder, **quick)["reasons"]] == ["new_cluster"]
        holder.kill()
        assert not heal(emptied, **quick)["changed"]
        allowed = heal(emptied, policy={**AT_ONCE, "allow_new_cluster": True}, **quick)
        assert (operations(allowed["steps"]), heal(emptied)["verdict"]) == (["remove"], "whole"), warnings(allowed)


def test_restore_needs_approval_only_if_it_loses_writes(tmp_path: Path) -> None:
    with etcds(1) as members:
        (member,), snapshot = members, str(tmp_path / "snapshot")
        write(member, 2)
        subprocess.run(["etcdctl", "--endpoints", member.url, "snapshot", "save", snapshot], check=True)
        own = [f"--name={member.name}", f"--initial-advertise-peer-urls={member.peer_url}"]
        own += [f"--data-dir={member.directory}", f"--initial-cluster={member.name}={member.peer_url}"]
        for later_writes, verdict in ((0, "whole"), (1, "not_whole")):
            write(member, later_writes)
            assert heal(members)["verdict"] == "whole"
            member.kill()
            member.wipe()
            subprocess.run(["etcdctl", "snapshot", "restore", snapshot, *own], check=True)
            member.start()
            member.wait_until_healthy()
            assert heal(members)["verdict"] == verdict
        heal(members, policy={"allow_new_cluster": True})
        assert heal(members)["verdict"] == "whole"


def test_fork_gets_no_members_until_the_operator_has_stopped_its_former_peer() -> None:
    with etcds(3) as members:
        fork, rebooting, current = members
        if fork.leads():
            fork.call("maintenance/transfer-leadership", targetID=str(int(current.id, 16)))
        fork.kill()
        write(current, 3)
        rebooting.kill()
        # The others would exit if they reached its peer port.
        fork.options = {"listen-peer-urls": f"http://{fork.address}:2390"}
        fork.variables = {"ETCD_FORCE_NEW_CLUSTER": "true"}
        fork.start()
        fork.wait_until_healthy()

        # Clients of the fork can take its revision past the other's.
        for writes, evidence in ((0, "is ahead of it"), (10, "could form a quorum")):
            write(fork, writes)
            result = heal(members)
            assert (result["verdict"], result["changed"], hex_ids(fork)) == ("partitioned", False, [fork.id])
            assert evidence in warnings(result)
            assert "To keep the data of kv3, stop kv1" in warnings(result)
            assert "was removed" not in str(result)
        current.freeze()
        result = heal(members, driver_config={"timeout": 2})
        stop = check_stop(members, fork, driver_config={"timeout": 2})
        current.thaw()
        assert [one["reason"] for one in stop["reasons"]] == ["partitioned"]
        assert (result["verdict"], result["changed"], hex_ids(fork)) == ("partitioned", False, [fork.id])
        assert "kv3 showed in an earlier run" in warnings(result)
        result = heal(members, driver="external", driver_config={"argv": PROGRAM, "timeout": 30})
        assert (result["verdict"], result["changed"], hex_ids(fork)) == ("partitioned", False, [fork.id])

        fork.kill()
        fork.options, fork.variables = {}, {}
        current.kill()
        for member in (rebooting, current):
            member.wipe()
        fork.start()
        fork.wait_until_healthy()
        result = heal(members, policy={**AT_ONCE, "allow_new_cluster": True})
        assert operations(result["steps"]) == ["add_learner"], warnings(result)
        assert start_options(result)["ETCD_NAME"] == rebooting.name


@pytest.mark.parametrize("way", ["forced", "empty", "empty without state"])
def test_members_that_vanished_together_are_added_again_only_if_the_operator_allows_it(way: str) -> None:
    with etcds(3) as members:
        if way != "empty without state":
            assert heal(members)["verdict"] == "whole"
        for member in members:
            member.kill()
        survivor = members[0]
        if way == "forced":
            survivor.variables = {"ETCD_FORCE_NEW_CLUSTER": "true"}
        else:
            survivor.wipe()
            survivor.options = {"initial-cluster": f"{survivor.name}=http://{survivor.address}:2380"}
        survivor.start()
        survivor.wait_until_healthy()
        write(survivor, 1)
        for _run in range(2):  # the first run must not store the survivor as the cluster
            result = heal(members)
            assert (result["changed"], refusals(result)["kv2"]) == (False, "new_cluster"), warnings(result)
        assert ("may be the real cluster" if "state" in way else "kv2, kv3 were most of the") in warnings(result)
        assert "empty data directory" not in warnings(result)
        allowed = heal(members, policy={**AT_ONCE, "allow_new_cluster": True})
        assert operations(allowed["steps"]) == ["add_learner"], warnings(allowed)
        assert "new_cluster" not in refusals(heal(members)).values()
