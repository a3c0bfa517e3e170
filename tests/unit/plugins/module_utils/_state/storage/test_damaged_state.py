# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lost, damaged or unusable state never shortens a removal delay or ends a pause."""

import builtins
import errno
import fcntl
import functools
import grp
import itertools
import json
import operator
import os
import pwd
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.values import parse_duration
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, RunsWithMemory, RunsWithoutGuests, pruned, refusals

from ..._planner.plans import EXCLUSIVE, discovered, mesh, name, names

FIVE = names(1, 2, 3, 4, 5)
TEN_MINUTES = {"absent_for": 600}


@pytest.fixture
def runs(tmp_path: Path) -> Runs:
    """Runs in which node 5 has been absent so long that the next poll allows pruning it."""
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy=TEN_MINUTES)
    for _poll in range(3):
        runs.inspect(names(1, 2, 3, 4))
        runs.clock.advance(200)
    return runs


def test_absent_member_is_pruned_at_the_next_poll_if_the_state_file_is_intact(runs: Runs) -> None:
    assert pruned(runs.converge(names(1, 2, 3, 4))) == [name(5)]


@pytest.mark.parametrize(
    "content",
    [
        b"",
        b"\x00" * 4096,
        b"[]",
        b'{"version": 1}',
        b'{"version": "x"}',
        b'{"version": 0, "saved": 3}',
        b"[" * 100_000,
    ],
    ids=lambda content: repr(content[:20]),
)
def test_corrupt_state_file_is_reported_and_resets_the_absence_timers(runs: Runs, content: bytes) -> None:
    (runs.folder / "state.json").write_bytes(content)
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}
    assert "is damaged, so its copy is used" in " ".join(runs.warnings)
    runs.converge(names(1, 2, 3, 4))
    assert "is damaged" not in " ".join(runs.warnings)


def test_state_file_that_is_too_large_is_reported_with_the_limit(runs):
    os.truncate(runs.folder / "state.json", 65 << 20)
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}
    assert "exceeds the limit of 64 MiB" in " ".join(runs.warnings)


def test_truncated_state_file_never_causes_a_prune(runs: Runs) -> None:
    file = runs.folder / "state.json"
    whole = file.read_bytes()
    for end in range(0, len(whole), 7):
        file.write_bytes(whole[:end])
        assert not pruned(runs.converge(names(1, 2, 3, 4), check=True)), end


@pytest.mark.parametrize("value", [None, "x", -1, 1e999, True, [], {}, [["x"]]], ids=repr)
def test_run_survives_any_value_of_the_wrong_type_in_the_state_file(runs: Runs, value: object) -> None:
    file = runs.folder / "state.json"
    whole = json.loads(file.read_text())
    for key in whole:
        file.write_text(json.dumps({**whole, key: value}))
        runs.inspect(names(1, 2, 3, 4))
    for key in whole["looks"]:
        file.write_text(json.dumps({**whole, "looks": {**whole["looks"], key: value}}))
        runs.inspect(names(1, 2, 3, 4))


def leaf_paths(value: Any, path: tuple[Any, ...] = ()) -> Iterator[tuple[Any, ...]]:
    """Yield the path to each scalar in a JSON document."""
    if isinstance(value, (dict, list)):
        for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
            yield from leaf_paths(inner, (*path, key))
    else:
        yield path


@pytest.mark.parametrize("value", [1e100, -1e100, 1e14, -1e14, 10**400], ids=lambda value: f"{str(value)[:6]}")
def test_run_survives_any_oversized_number_in_the_state_file(runs: Runs, value: float) -> None:
    runs.open_state().pause.set_or_clear_pause(Pause(runs.clock.now.wall + 7200))
    file = runs.folder / "state.json"
    whole = file.read_text()
    for *path, last in leaf_paths(json.loads(whole)):
        damaged = json.loads(whole)
        functools.reduce(operator.getitem, path, damaged)[last] = value
        file.write_text(json.dumps(damaged))
        runs.inspect(names(1, 2, 3, 4))


def test_longest_possible_pause_is_stored(runs: Runs) -> None:
    runs.open_state().pause.set_or_clear_pause(Pause(runs.clock.now.wall + parse_duration("for", "999999999d")))
    assert runs.open_state().pause.pause_message()


def test_state_file_of_a_newer_version_is_not_overwritten(runs: Runs) -> None:
    file = runs.folder / "state.json"
    newer = json.dumps({**json.loads(file.read_text()), "version": 2})
    file.write_text(newer)
    state = open_state(runs.topology, str(runs.folder.parent))
    assert "by a newer selfheal.cluster" in state.problems[0]
    assert file.read_text() == newer


def test_deleted_state_file_resets_the_absence_timers(runs: Runs) -> None:
    (runs.folder / "state.json").unlink()
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}


class Killed(BaseException):
    """Simulates SIGKILL: no ordinary exception handler runs."""


def killing(real: Callable[..., Any], after: int) -> Callable[..., Any]:
    """Wrap a function so that it raises Killed after ``after`` successful calls."""
    calls = itertools.count()

    def call(*arguments: Any, **keywords: Any) -> Any:
        if next(calls) == after:
            raise Killed
        return real(*arguments, **keywords)

    return call


@pytest.mark.parametrize("call", ["open", "replace", "fsync", "pwrite"])
def test_state_file_stays_valid_if_the_run_is_killed_at_any_write(tmp_path: Path, monkeypatch, call) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE))
    for after in itertools.count():
        runs.cluster.complete(FIVE)
        with monkeypatch.context() as patched:
            patched.setattr(os, call, killing(getattr(os, call), after))
            try:
                runs.converge(names(1, 2, 3, 4))
                break
            except Killed:
                pass
        runs.inspect(names(1, 2, 3, 4))
        assert not [warning for warning in runs.warnings if "memory" in warning]
    assert after > 0


@pytest.mark.parametrize("call", ["open", "replace", "pwrite"])
def test_history_keeps_its_newer_half_if_the_run_is_killed_while_trimming_it(tmp_path: Path, monkeypatch, call) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE))
    runs.inspect(FIVE)
    file = runs.folder / "changes.jsonl"
    long = b'{"event": "joined"}\n' * 20_000
    for after in itertools.count():
        runs.converge(FIVE)
        file.write_bytes(long)
        with monkeypatch.context() as patched:
            patched.setattr(os, call, killing(getattr(os, call), after))
            try:
                runs.converge(names(1, 2, 3, 4))
                break
            except Killed:
                pass
        assert len(file.read_bytes()) >= len(long) // 2 - 100
    assert len(file.read_bytes()) < len(long)


@pytest.mark.parametrize("number", [errno.ENOSPC, errno.EROFS, errno.EACCES, errno.EDQUOT])
def test_absence_timers_are_discarded_if_the_state_file_cannot_be_written(runs: Runs, monkeypatch, number) -> None:
    def refuse(*_arguments, **_keywords):
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr(os, "replace", refuse)
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}
    assert os.strerror(number) in " ".join(runs.warnings)
    monkeypatch.undo()
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}


def refusing(real: Callable[..., Any], number: int, path: str) -> Callable[..., Any]:
    """Wrap a function so that it raises OSError for one path."""

    def call(*arguments: Any, **keywords: Any) -> Any:
        if str(arguments[0]).endswith(path):
            raise OSError(number, os.strerror(number))
        return real(*arguments, **keywords)

    return call


@pytest.mark.parametrize(
    ("module", "function", "number", "path"),
    [
        (os, "replace", errno.ENOSPC, "state.json.new"),
        (os, "open", errno.EMFILE, "state.lock"),
        (builtins, "open", errno.EIO, "state.json"),
    ],
)
def test_failed_state_write_keeps_the_stored_pause_recent_prunes_and_pending_change(
    runs: Runs, monkeypatch, module, function, number, path
) -> None:
    state = runs.open_state()
    state.prune_budget.reserve_prunes(names(4))
    state.table.store_pending_change("connect", name(6), name(1))
    state.pause.set_or_clear_pause(Pause(runs.clock.now.wall + 7200))
    state = runs.open_state()
    with monkeypatch.context() as patched:
        patched.setattr(module, function, refusing(getattr(module, function), number, path))
        state.recorder.record_discovery(discovered(1, 2, 3, 4, 5))
        assert os.strerror(number) in state.problems[0]
    later = runs.open_state()
    assert later.pause.pause_message()
    assert later.prune_budget.recently_pruned_nodes() == names(4)
    assert later.table.pending_change(lambda _asked: False)
    later.pause.set_or_clear_pause(None)
    later.prune_budget.release_reserved_prunes(names(4))
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}, (
        "the run that could not write saw the node listed"
    )


@pytest.mark.parametrize(
    ("module", "function", "number", "path", "reason"),
    [
        (os, "replace", errno.ENOSPC, "state.json.new", "paused"),
        (builtins, "open", errno.EACCES, "state.json", "no_memory"),
        (builtins, "open", errno.EIO, "state.json", "no_memory"),
    ],
)
def test_paused_member_without_a_delay_stays_while_the_state_file_is_unusable(
    tmp_path: Path, monkeypatch, module, function, number, path, reason
) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE))
    runs.open_state().pause.set_or_clear_pause(Pause(runs.clock.now.wall + 7200))
    monkeypatch.setattr(module, function, refusing(getattr(module, function), number, path))
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): reason}


def test_node_is_connected_while_the_state_file_is_unreadable(runs: Runs, monkeypatch) -> None:
    monkeypatch.setattr(builtins, "open", refusing(open, errno.EIO, "state.json"))
    runs.cluster.isolate(name(4))
    assert runs.converge(FIVE)["verdict"] == "whole"


@pytest.mark.parametrize("file", ["state.json", "state.copy.json"])
@pytest.mark.parametrize("damage", [lambda path: os.truncate(path, 40), lambda path: os.truncate(path, 0), os.unlink])
def test_pause_survives_damage_to_either_file(tmp_path: Path, file, damage) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE))
    runs.converge(FIVE)
    runs.open_state().pause.set_or_clear_pause(Pause(runs.clock.now.wall + 7200))
    damage(runs.folder / file)
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "paused"}
    assert (runs.folder / "state.json").read_bytes() == (runs.folder / "state.copy.json").read_bytes()


@pytest.mark.parametrize("damage", [lambda path: os.truncate(path, 40), os.unlink])
def test_run_changes_nothing_and_fails_without_a_usable_copy_until_the_printed_command_is_run(tmp_path, damage) -> None:
    runs = RunsWithMemory(str(tmp_path / "my state"), Cluster(FIVE))
    runs.converge(FIVE)
    (file,) = tmp_path.glob("*/*/state.json")
    os.truncate(file, 40)
    damage(file.with_name("state.copy.json"))
    runs.cluster.isolate(name(4))
    for _run in range(2):
        with pytest.raises(RoundAborted, match="so nothing was changed") as failure:
            runs.converge(FIVE)
    subprocess.run(str(failure.value).split("`")[1], shell=True, check=True)
    assert runs.converge(FIVE)["connected"]


def test_unwritten_state_is_written_once_the_file_is_usable_again(runs: Runs, monkeypatch) -> None:
    state = runs.open_state()
    with monkeypatch.context() as patched:
        patched.setattr(os, "replace", refusing(os.replace, errno.ENOSPC, "state.json.new"))
        state.store.retry_backend()
        state.prune_budget.reserve_prunes(names(4))
        state.table.store_pending_change("connect", name(6), name(1))
        runs.clock.advance(60)
        state.store.retry_backend()
        state.recorder.record_discovery(discovered(1, 2, 3, 4, 5))
        assert state.prune_budget.recently_pruned_nodes() == names(4)
    runs.open_state().prune_budget.reserve_prunes(names(3))
    state.store.retry_backend()
    state.recorder.record_discovery(discovered(1, 2, 3))
    assert state.prune_budget.recently_pruned_nodes() == names(3, 4)
    assert runs.open_state().prune_budget.recently_pruned_nodes() == names(3, 4)
    assert runs.open_state().table.pending_change(lambda _asked: False)


def test_absence_timers_still_work_within_one_run_if_the_state_file_is_read_only(runs: Runs, monkeypatch) -> None:
    monkeypatch.setattr(os, "replace", refusing(os.replace, errno.EROFS, "state.json.new"))
    state = runs.open_state()
    for _poll in range(4):
        state.store.retry_backend()
        state.recorder.record_discovery(discovered(1, 2, 3, 4))
        state.recorder.record_observation(discovered(1, 2, 3, 4), mesh((1, 2, 3, 4, 5)), EXCLUSIVE)
        runs.clock.advance(200)
    assert state.recorder.measure_absences(runs.clock().seconds).seconds_absent(name(5)) == 600


def test_run_warns_and_continues_without_file_locks(runs: Runs, monkeypatch) -> None:
    def no_locks(*_arguments):
        raise OSError(errno.ENOLCK, os.strerror(errno.ENOLCK))

    monkeypatch.setattr(fcntl, "flock", no_locks)
    runs.cluster.isolate(name(4))
    assert runs.converge(names(1, 2, 3, 4))["connected"]
    assert "does not support file locks" in " ".join(runs.warnings)


@pytest.mark.parametrize("years", [1, -1])
def test_clock_jump_of_a_year_does_not_cause_an_early_prune(tmp_path: Path, years) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), policy=TEN_MINUTES)
    runs.converge(names(1, 2, 3, 4))
    for reboot in (False, True, True):
        runs.clock.shift_wall_clock(years * 365 * 86400)
        if reboot:
            runs.clock.reboot()
        result = runs.converge(names(1, 2, 3, 4))
        if pruned(result):
            assert (years, reboot) == (1, True), "a prune needs four polls that are far apart"


def _make_file(location: Path) -> Path:
    location.write_text("")
    return location


def _make_symlink(location: Path) -> Path:
    (location.parent / "elsewhere").mkdir()
    location.symlink_to(location.parent / "elsewhere")
    return location


def _make_world_writable(location: Path) -> Path:
    location.mkdir()
    location.chmod(0o777)
    return location


def _make_group_writable(location: Path) -> Path:
    location.mkdir()
    location.chmod(0o770)
    os.chown(location, -1, os.getegid())
    return location


def _make_owned_by_other_user(location: Path) -> Path:
    location.mkdir()
    os.chown(location, 65534, 65534)
    return location


@pytest.mark.parametrize(
    ("make", "problem"),
    [
        (_make_file, "is a file"),
        (_make_symlink, "is a symbolic link"),
        (_make_world_writable, "chmod go-w"),
        pytest.param(
            _make_owned_by_other_user,
            "belongs to another user",
            marks=pytest.mark.skipif(os.geteuid() != 0, reason="only root can change a directory's owner"),
        ),
        (lambda location: location.relative_to(location.parent), "is not an absolute path"),
    ],
)
def test_unusable_state_directory_is_reported_and_the_run_continues(tmp_path: Path, make, problem) -> None:
    runs = Runs(tmp_path, Cluster(FIVE))
    given = str(make(tmp_path / "given"))
    state = open_state(runs.topology, given)
    state.prune_budget.reserve_prunes(names(5))
    assert state.prune_budget.recently_pruned_nodes() == names(5)
    assert problem in state.problems[0]
    assert given in state.problems[0]


@pytest.mark.parametrize("make", [_make_file, lambda location: Path("/proc/nowhere")])
def test_state_directory_that_cannot_be_created_does_not_block_pruning(tmp_path: Path, make) -> None:
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE))
    runs.folder = make(tmp_path / "given") / runs.folder.name
    assert pruned(runs.converge(names(1, 2, 3, 4))) == [name(5)]
    assert f"state directory {runs.folder.parent}" in " ".join(runs.warnings)


@pytest.mark.parametrize(
    ("group", "is_used"), [(None, True), (("ann", []), True), (("ann", ["bob"]), False), (("staff", []), False)]
)
def test_group_writable_directory_is_accepted_only_for_a_private_group(
    tmp_path: Path, monkeypatch, group, is_used
) -> None:
    """Kubernetes gives the pod's group write access to all directories of its volumes."""

    def found(_number: int) -> object:
        if not group:
            raise KeyError
        return SimpleNamespace(gr_name=group[0], gr_mem=group[1])

    monkeypatch.setattr(grp, "getgrgid", found)
    monkeypatch.setattr(pwd, "getpwuid", lambda _number: SimpleNamespace(pw_name="ann"))
    runs = Runs(tmp_path, Cluster(FIVE))
    state = open_state(runs.topology, str(_make_group_writable(tmp_path / "given")))
    state.prune_budget.reserve_prunes(names(5))
    assert bool(state.location) == is_used, state.problems


def test_state_files_are_private_and_hold_no_secret(tmp_path: Path) -> None:
    driver_config = {"cookie": "oatmeal-and-raisins"}
    runs = RunsWithoutGuests(tmp_path, Cluster(FIVE), driver="erlang", driver_config=driver_config)
    runs.converge(names(1, 2, 3, 4))
    files = [path for path in (tmp_path / "memory").rglob("*") if path.is_file()]
    assert {path.name for path in files} == {
        "state.json",
        "state.copy.json",
        "state.lock",
        "turn.lock",
        "changes.jsonl",
    }
    assert all(path.stat().st_mode & 0o777 == 0o600 for path in files)
    assert runs.folder.stat().st_mode & 0o777 == runs.folder.parent.stat().st_mode & 0o777 == 0o700
    assert not any(b"oatmeal" in path.read_bytes() for path in files)
