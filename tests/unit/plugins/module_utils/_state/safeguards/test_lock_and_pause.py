# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Only one run at a time changes a cluster, and no run changes a paused cluster."""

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
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.lock import FileLock
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.pause import PauseSwitch
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.store import StateStore

from tests.harness.simulation import virtual_time
from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Clock, Runs, RunsWithoutGuests, refusals

from ..._planner.plans import name, names

_LOCK_HOLDER_SCRIPT = """
import asyncio, sys
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.lock import FileLock
lock = FileLock(sys.argv[1], "2027-01-15 08:00 UTC")
assert asyncio.run(lock.acquire(0)) is None
print("ours", flush=True)
sys.stdin.read()
"""


@pytest.fixture
def runs(tmp_path: Path) -> Runs:
    """A cluster in which node 3 needs to be connected."""
    return RunsWithoutGuests(tmp_path, Cluster(names(1, 2), names(3)))


@pytest.fixture
def holder(runs: Runs) -> Iterator[subprocess.Popen[str]]:
    """Another process that holds the cluster lock until the test ends."""
    runs.inspect(names(1, 2, 3))
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    command = [sys.executable, "-c", _LOCK_HOLDER_SCRIPT, str(runs.folder)]
    with subprocess.Popen(
        command, env=environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as process:
        assert process.stdout
        assert process.stdout.readline() == "ours\n"
        yield process
        process.kill()


def test_run_blocked_by_the_lock_reports_busy_and_names_the_holder(runs: Runs, holder) -> None:
    result = runs.converge(names(1, 2, 3))
    assert (result["changed"], result["converged"], result["verdict"]) == (False, False, "split")
    (reason,) = result["reasons"]
    assert reason.startswith("busy: process ")
    assert f"process {holder.pid} on " in reason
    assert "started at 2027-01-15 08:00 UTC" in reason
    assert f"process {holder.pid} on " in str(runs.inspect(names(1, 2, 3))["changing"])


def test_confirmed_removal_that_waits_for_the_lock_is_only_reported_as_busy(runs: Runs, holder) -> None:
    runs.cluster = Cluster(names(1, 2, 3, 4, 5))
    result = runs.converge(names(1, 2, 3, 4))
    assert (result["pruned"], result["refused"], result["verdict"]) == ([], [], "not_whole")
    assert [reason.partition(":")[0] for reason in result["reasons"]] == ["busy"]
    assert "unconfirmed" not in str([result, runs.warnings])


def test_run_without_changes_does_not_wait_for_the_lock(runs: Runs, holder) -> None:
    assert runs.converge(names(1, 2))["reasons"] == []


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
def test_lock_is_released_when_its_holder_is_killed(runs: Runs, holder, number) -> None:
    holder.send_signal(number)
    holder.wait()
    assert runs.converge(names(1, 2, 3))["connected"]
    assert runs.inspect(names(1, 2, 3))["changing"] is None


def test_lock_works_on_a_full_disk(runs: Runs, monkeypatch) -> None:
    runs.inspect(names(1, 2))
    ours, other = (FileLock(str(runs.folder), "2027-01-15 08:00 UTC") for _run in range(2))
    monkeypatch.setattr(os, "pwrite", Mock(side_effect=OSError(errno.ENOSPC, "No space left on device")))
    assert asyncio.run(ours.acquire(0)) is None
    assert asyncio.run(other.acquire(0)) == "another process"
    ours.release()
    assert asyncio.run(other.acquire(0)) is None
    other.release()


def open_files() -> Iterator[str]:
    """Yield the paths of this process's open files. Another thread may close some meanwhile."""
    for number in os.listdir("/proc/self/fd"):
        with contextlib.suppress(FileNotFoundError):
            yield os.readlink(f"/proc/self/fd/{number}")


def test_failed_lock_attempt_leaves_no_file_open(runs: Runs, monkeypatch) -> None:
    runs.inspect(names(1, 2))
    monkeypatch.setattr(fcntl, "flock", Mock(side_effect=OSError(errno.ENOLCK, "No locks available")))
    with pytest.raises(StateError, match="No locks available"):
        asyncio.run(FileLock(str(runs.folder), "2027-01-15 08:00 UTC").acquire(0))
    assert not [path for path in open_files() if path.startswith(str(runs.folder))]


def test_change_that_another_run_made_before_the_lock_was_acquired_is_not_repeated(runs: Runs, monkeypatch) -> None:
    real = FileLock.acquire

    async def acquire_after_another_run(ours: FileLock, timeout: float) -> str | None:
        if runs.cluster.peers(name(3)):
            return await real(ours, timeout)
        other = FileLock(str(runs.folder), "2027-01-15 08:00 UTC")
        assert await real(other, 0) is None
        runs.cluster.complete(names(1, 2, 3))
        other.release()
        return await real(ours, timeout)

    monkeypatch.setattr(FileLock, "acquire", acquire_after_another_run)
    result = runs.converge(names(1, 2, 3))
    assert (result["connected"], result["verdict"]) == ([], "whole")


def test_pause_is_read_even_after_a_partial_or_failed_discovery(runs: Runs) -> None:
    """A loop reads the pause again in each round."""
    state = runs.open_state()
    runs.open_state().pause.set_or_clear_pause(Pause(runs.clock.now.wall + 7200))
    for discovery in (Discovery.partial([Node(name(1))], ["half"]), Discovery.failed(["SERVFAIL"])):
        state.recorder.record_discovery(discovery)
        assert state.pause.pause_message()


def test_paused_run_reports_but_changes_nothing(runs: Runs) -> None:
    runs.open_state().pause.set_or_clear_pause(Pause(runs.clock.now.wall + 7200, "upgrade", "ann"))
    result = runs.converge(names(1, 2, 3))
    assert refusals(result) == {name(3): "paused"}
    assert result["verdict"] == "split"
    assert "until 2027-01-15 10:00 UTC (upgrade, paused by ann)" in " ".join(runs.warnings)
    runs.clock.advance(7200)
    assert runs.converge(names(1, 2, 3))["connected"]


def test_longer_pause_wins_if_both_the_option_and_the_state_file_set_a_pause(tmp_path: Path) -> None:
    runs = Runs(tmp_path, Cluster(names(1, 2), names(3)), paused_until="2027-01-15T10:00:00Z")
    assert "2027-01-15 10:00 UTC" in str(runs.converge(names(1, 2, 3))["memory"]["paused"])
    runs.open_state().pause.set_or_clear_pause(Pause(runs.clock.now.wall + 3600))
    assert "2027-01-15 10:00 UTC" in str(runs.converge(names(1, 2, 3))["memory"]["paused"])
    runs.open_state().pause.set_or_clear_pause(Pause(runs.clock.now.wall + 9 * 3600))
    assert "2027-01-15 17:00 UTC" in str(runs.converge(names(1, 2, 3))["memory"]["paused"])
    runs.open_state().pause.set_or_clear_pause(None)
    runs.clock.advance(2 * 3600)
    assert runs.converge(names(1, 2, 3))["memory"]["paused"] is None


def test_prune_is_confirmed_again_if_another_run_had_the_lock_during_confirmation(tmp_path: Path) -> None:
    attempts = []

    class Overtaken(RunsWithoutGuests):
        async def _discover(self, found: Discovery, attempt: int) -> Discovery:
            attempts.append(attempt)
            other = FileLock(str(self.folder), "2027-01-15 08:00 UTC")
            is_free = await other.acquire(0) is None if attempt else None
            other.release()
            assert is_free == {2: True, 4: False}.get(len(attempts)), "only the second confirmation is under the lock"
            return found

    result = Overtaken(tmp_path, Cluster(names(1, 2, 3, 4, 5))).converge(names(1, 2, 3, 4))
    assert [link["node"] for link in result["pruned"]] == [name(5)]
    assert attempts[:4] == [0, 1, 0, 1]


@pytest.fixture
def locks(tmp_path: Path) -> Iterator[tuple[FileLock, FileLock]]:
    """Two runs' handles on a lock whose directory does not exist yet."""
    ours, other = (FileLock(str(tmp_path / "chat"), "2027-01-15 08:00 UTC") for _run in range(2))
    yield ours, other
    ours.release()
    other.release()


def takes(lock: FileLock) -> bool:
    return virtual_time.run(lock.acquire(0)) is None


def test_lock_is_held_from_the_first_acquire_until_the_release(locks) -> None:
    ours, other = locks
    assert (ours.was_contended, takes(ours), takes(ours), takes(other)) == (False, True, True, False)
    assert f"process {os.getpid()} " in other.describe_current_holder()
    ours.release()
    assert (other.describe_current_holder(), takes(other)) == (None, True)


@pytest.mark.parametrize("timeout", [0, 0.1, 3])
def test_run_waits_for_the_lock_until_the_timeout(locks, timeout) -> None:
    async def wait() -> float:
        assert await locks[1].acquire(timeout)
        return asyncio.get_running_loop().time()

    assert takes(locks[0])
    assert virtual_time.run(wait()) == pytest.approx(timeout)


def test_run_that_only_checks_the_lock_is_not_taken_for_its_holder(locks, tmp_path: Path) -> None:
    assert takes(locks[0])
    locks[0].release()
    with open(tmp_path / "chat" / "turn.lock") as file:
        fcntl.flock(file, fcntl.LOCK_SH)
        assert locks[1].describe_current_holder() is None


def test_directory_of_another_user_is_created_only_in_a_directory_of_that_user(tmp_path: Path) -> None:
    with pytest.raises(StateError, match="cannot be created"):
        takes(FileLock(str(tmp_path / "chat"), "2027-01-15 08:00 UTC", owner=os.getuid() + 1))
    assert not (tmp_path / "chat").exists()


@pytest.mark.parametrize(
    ("order", "was_contended"),
    [("read", False), ("take release read", False), ("take read release", True), ("read take release", True)],
)
def test_run_knows_whether_another_had_the_lock_since_it_read_the_cluster(locks, order, was_contended) -> None:
    ours, other = locks
    for step in order.split():
        {"read": ours.note_last_acquired_time, "take": lambda: takes(other), "release": other.release}[step]()
    assert (ours.was_contended, takes(ours), ours.was_contended) == (False, True, was_contended)


def store_with(read: object, is_remote: bool = True) -> StateStore:
    """Return a store whose back end was empty at first, and gives this state or error when it is read again."""
    backend = Mock(clock=Clock(), is_remote=is_remote, read=Mock(side_effect=[None, read]))
    return StateStore("chat", backend, Clock(), pytest.fail)


def switch_for(store: StateStore) -> PauseSwitch:
    return PauseSwitch(store, Mock(topology=Mock(paused_until=None)), ())


def test_pause_of_another_run_is_seen_when_the_state_is_read_again() -> None:
    pause = switch_for(store_with(State(pause=Pause(Clock()().wall + 1))))
    assert pause.pause_message() is None
    assert pause.pause_message(reread=True)


@pytest.mark.parametrize("is_remote", [True, False])
def test_state_that_cannot_be_read_again_counts_as_a_pause(is_remote) -> None:
    pause = switch_for(store_with(StateError("timeout"), is_remote))
    assert (bool(pause.pause_message(reread=True)), pause.pause_message()) == (True, None)


def test_state_that_was_already_out_of_reach_is_no_pause_so_that_connects_go_on() -> None:
    store = store_with(StateError("timeout"))
    store.backend = None
    assert switch_for(store).pause_message(reread=True) is None


def test_pause_is_stored_durably_or_refused() -> None:
    store = store_with(None)
    switch_for(store).set_or_clear_pause(Pause(1.0))
    _change, _now, is_synced = store.backend.update.call_args.args
    assert is_synced
    pause = switch_for(StateStore("chat", None, Clock(), pytest.fail))
    with pytest.raises(StateError, match="no state directory"):
        pause.set_or_clear_pause(Pause(1.0))
    assert not pause.pause_message()
