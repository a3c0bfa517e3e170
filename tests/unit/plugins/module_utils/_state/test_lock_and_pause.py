# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run at a time changes a cluster, and none does while it is paused."""

from __future__ import annotations

import asyncio
import contextlib
import errno
import fcntl
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directory import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.lock import ClusterLock
from ansible_collections.selfheal.cluster.plugins.module_utils._state.schema import Pause

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, refusals

from .._planner.plans import name, names

_HOLDS = """
import asyncio, sys
from ansible_collections.selfheal.cluster.plugins.module_utils._state.lock import ClusterLock
turn = ClusterLock(sys.argv[1], "2027-01-15 08:00 UTC")
assert asyncio.run(turn.acquire(0)) is None
print("ours", flush=True)
sys.stdin.read()
"""


@pytest.fixture
def runs(tmp_path: Path) -> Runs:
    """Node 3 is to be connected."""
    return Runs(tmp_path, Cluster(names(1, 2), names(3)))


@pytest.fixture
def holder(runs: Runs) -> Iterator[subprocess.Popen[str]]:
    """Another process that changes the cluster until it is told to end."""
    runs.inspect(names(1, 2, 3))
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    command = [sys.executable, "-c", _HOLDS, str(runs.folder)]
    with subprocess.Popen(
        command, env=environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as process:
        assert process.stdout
        assert process.stdout.readline() == "ours\n"
        yield process
        process.kill()


def test_a_second_run_ends_busy_changes_nothing_and_names_the_first(runs: Runs, holder) -> None:
    result = runs.converge(names(1, 2, 3))
    assert (result["changed"], result["converged"], result["verdict"]) == (False, False, "split")
    (reason,) = result["reasons"]
    assert reason.startswith("busy: process ")
    assert f"process {holder.pid} on " in reason
    assert "which began at 2027-01-15 08:00 UTC" in reason
    assert f"process {holder.pid} on " in str(runs.inspect(names(1, 2, 3))["changing"])


def test_a_run_with_nothing_to_do_waits_for_nobody(runs: Runs, holder) -> None:
    assert runs.converge(names(1, 2))["reasons"] == []


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
def test_a_holder_that_is_killed_holds_nothing(runs: Runs, holder, number) -> None:
    holder.send_signal(number)
    holder.wait()
    assert runs.converge(names(1, 2, 3))["connected"]
    assert runs.inspect(names(1, 2, 3))["changing"] is None


def test_on_a_full_disk_a_turn_is_taken_and_ends(runs: Runs, monkeypatch) -> None:
    runs.inspect(names(1, 2))
    ours, other = (ClusterLock(str(runs.folder), "2027-01-15 08:00 UTC") for _run in range(2))
    monkeypatch.setattr(os, "pwrite", Mock(side_effect=OSError(errno.ENOSPC, "No space left on device")))
    assert asyncio.run(ours.acquire(0)) is None
    assert asyncio.run(other.acquire(0)) == "another process"
    ours.release()
    assert asyncio.run(other.acquire(0)) is None
    other.release()


def open_files() -> Iterator[str]:
    """Their paths. Another thread may close some of them meanwhile."""
    for number in os.listdir("/proc/self/fd"):
        with contextlib.suppress(FileNotFoundError):
            yield os.readlink(f"/proc/self/fd/{number}")


def test_a_turn_without_locks_leaves_no_file_open(runs: Runs, monkeypatch) -> None:
    runs.inspect(names(1, 2))
    monkeypatch.setattr(fcntl, "flock", Mock(side_effect=OSError(errno.ENOLCK, "No locks available")))
    with pytest.raises(StateError, match="No locks available"):
        asyncio.run(ClusterLock(str(runs.folder), "2027-01-15 08:00 UTC").acquire(0))
    assert not [path for path in open_files() if path.startswith(str(runs.folder))]


def test_what_another_run_did_between_our_look_and_our_turn_is_not_done_again(runs: Runs, monkeypatch) -> None:
    real = ClusterLock.acquire

    async def after_another_one(ours: ClusterLock, patience: float) -> str | None:
        if runs.cluster.peers(name(3)):
            return await real(ours, patience)
        other = ClusterLock(str(runs.folder), "2027-01-15 08:00 UTC")
        assert await real(other, 0) is None
        runs.cluster.complete(names(1, 2, 3))
        other.release()
        return await real(ours, patience)

    monkeypatch.setattr(ClusterLock, "acquire", after_another_one)
    result = runs.converge(names(1, 2, 3))
    assert (result["connected"], result["verdict"]) == ([], "whole")


def test_a_pause_holds_whatever_the_source_says(runs: Runs) -> None:
    """A loop reads it anew in each round."""
    memory = runs.memory()
    runs.memory().pause.set(Pause(runs.clock.now.wall + 7200))
    for discovery in (Discovery.partial([Node(name(1))], ["half"]), Discovery.failed(["SERVFAIL"])):
        memory.absence.record_discovery(discovery)
        assert memory.pause.reason()


def test_paused_runs_look_and_tell_and_change_nothing(runs: Runs) -> None:
    runs.memory().pause.set(Pause(runs.clock.now.wall + 7200, "upgrade", "ann"))
    result = runs.converge(names(1, 2, 3))
    assert refusals(result) == {name(3): "paused"}
    assert result["verdict"] == "split"
    assert "nothing is changed before 2027-01-15 10:00 UTC (upgrade, ann)" in " ".join(runs.warnings)
    runs.clock.passes(7200)
    assert runs.converge(names(1, 2, 3))["connected"]


def test_the_later_of_two_pauses_holds(tmp_path: Path) -> None:
    runs = Runs(tmp_path, Cluster(names(1, 2), names(3)), paused_until="2027-01-15T10:00:00Z")
    assert "2027-01-15 10:00 UTC" in str(runs.converge(names(1, 2, 3))["memory"]["paused"])
    runs.memory().pause.set(Pause(runs.clock.now.wall + 3600))
    assert "2027-01-15 10:00 UTC" in str(runs.converge(names(1, 2, 3))["memory"]["paused"])
    runs.memory().pause.set(Pause(runs.clock.now.wall + 9 * 3600))
    assert "2027-01-15 17:00 UTC" in str(runs.converge(names(1, 2, 3))["memory"]["paused"])
    runs.memory().pause.set(None)
    runs.clock.passes(2 * 3600)
    assert runs.converge(names(1, 2, 3))["memory"]["paused"] is None


def test_prune_is_confirmed_again_if_another_run_had_the_lock_during_confirmation(tmp_path: Path) -> None:
    attempts = []

    class Overtaken(Runs):
        async def _ask(self, found: Discovery, attempt: int) -> Discovery:
            attempts.append(attempt)
            other = ClusterLock(str(self.folder), "2027-01-15 08:00 UTC")
            is_free = await other.acquire(0) is None if attempt else None
            other.release()
            assert is_free == {2: True, 4: False}.get(len(attempts)), "only the second confirmation is under the lock"
            return found

    result = Overtaken(tmp_path, Cluster(names(1, 2, 3, 4, 5))).converge(names(1, 2, 3, 4))
    assert [link["node"] for link in result["pruned"]] == [name(5)]
    assert attempts[:4] == [0, 1, 0, 1]
