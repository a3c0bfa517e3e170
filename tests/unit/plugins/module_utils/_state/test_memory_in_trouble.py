# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A memory that is lost, damaged or in the way costs patience. It never costs a member, and never a run."""

from __future__ import annotations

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
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.values import duration_of
from ansible_collections.selfheal.cluster.plugins.module_utils._state.schema import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, pruned, refusals

from .._planner.plans import discovered, mesh, name, names

FIVE = names(1, 2, 3, 4, 5)
TEN_MINUTES = {"absent_for": 600}


@pytest.fixture
def runs(tmp_path: Path) -> Runs:
    """Node 5 has been missing for so long that it may go with the next look."""
    runs = Runs(tmp_path, Cluster(FIVE), policy=TEN_MINUTES)
    for _look in range(3):
        runs.inspect(names(1, 2, 3, 4))
        runs.clock.passes(200)
    return runs


def test_the_next_look_is_the_one_that_counts(runs: Runs) -> None:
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
def test_garbage_in_its_place_is_said_and_counting_begins_anew(runs: Runs, content: bytes) -> None:
    (runs.folder / "state.json").write_bytes(content)
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}
    assert ("is damaged" in " ".join(runs.warnings)) == bool(content)
    runs.converge(names(1, 2, 3, 4))
    assert "is damaged" not in " ".join(runs.warnings)


def test_wherever_the_file_is_cut_off_no_member_goes(runs: Runs) -> None:
    file = runs.folder / "state.json"
    whole = file.read_bytes()
    for end in range(0, len(whole), 7):
        file.write_bytes(whole[:end])
        assert not pruned(runs.converge(names(1, 2, 3, 4), check=True)), end


@pytest.mark.parametrize("value", [None, "x", -1, 1e999, True, [], {}, [["x"]]], ids=repr)
def test_whichever_value_is_another_one_the_run_goes_on(runs: Runs, value: object) -> None:
    file = runs.folder / "state.json"
    whole = json.loads(file.read_text())
    for key in whole:
        file.write_text(json.dumps({**whole, key: value}))
        runs.inspect(names(1, 2, 3, 4))
    for key in whole["looks"]:
        file.write_text(json.dumps({**whole, "looks": {**whole["looks"], key: value}}))
        runs.inspect(names(1, 2, 3, 4))


def leaves(value: Any, path: tuple[Any, ...] = ()) -> Iterator[tuple[Any, ...]]:
    """Where the numbers and texts of a JSON document are."""
    if isinstance(value, (dict, list)):
        for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
            yield from leaves(inner, (*path, key))
    else:
        yield path


@pytest.mark.parametrize("value", [1e100, -1e100, 1e14, -1e14, 10**400], ids=lambda value: f"{str(value)[:6]}")
def test_whichever_number_is_too_large_the_run_goes_on(runs: Runs, value: float) -> None:
    runs.memory().pause.set(Pause(runs.clock.now.wall + 7200))
    file = runs.folder / "state.json"
    whole = file.read_text()
    for *path, last in leaves(json.loads(whole)):
        damaged = json.loads(whole)
        functools.reduce(operator.getitem, path, damaged)[last] = value
        file.write_text(json.dumps(damaged))
        runs.inspect(names(1, 2, 3, 4))


def test_the_longest_pause_that_can_be_asked_for_is_remembered(runs: Runs) -> None:
    runs.memory().pause.set(Pause(runs.clock.now.wall + duration_of("for", "999999999d")))
    assert runs.memory().pause.reason()


@pytest.mark.parametrize(
    "earlier",
    [
        {"longest": {"app.example.test A": 30.0}},
        {"intent": ["connect", name(6), name(1), 60.0]},
        dict.fromkeys(["changed", "intent", "ours", "known", "ran", "unlisted", "began"]),
    ],
    ids=" ".join,
)
def test_what_an_earlier_version_wrote_costs_no_pause(runs: Runs, earlier: dict[str, Any]) -> None:
    """What is None here was not written at all."""
    runs.memory().pause.set(Pause(runs.clock.now.wall + 7200))
    file = runs.folder / "state.json"
    content = {**json.loads(file.read_text()), **earlier}
    file.write_text(json.dumps({key: value for key, value in content.items() if earlier.get(key, "") is not None}))
    memory = runs.memory()
    assert memory.pause.reason()
    assert not memory.problems
    assert memory.table.has_intent == ("intent" in earlier and earlier["intent"] is not None)


def test_a_file_of_a_newer_version_is_left_alone(runs: Runs) -> None:
    file = runs.folder / "state.json"
    newer = json.dumps({**json.loads(file.read_text()), "version": 2})
    file.write_text(newer)
    memory = open_state(runs.topology, str(runs.folder.parent))
    assert "is of a newer selfheal.cluster" in memory.problems[0]
    assert file.read_text() == newer


def test_thrown_away_in_the_middle_of_an_absence(runs: Runs) -> None:
    (runs.folder / "state.json").unlink()
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}


class Killed(BaseException):
    """What SIGKILL is to a process: nothing after it is done."""


def killing(real: Callable[..., Any], after: int) -> Callable[..., Any]:
    """The same function, at whose call after so many others the process is killed."""
    calls = itertools.count()

    def call(*arguments: Any, **keywords: Any) -> Any:
        if next(calls) == after:
            raise Killed
        return real(*arguments, **keywords)

    return call


@pytest.mark.parametrize("call", ["open", "replace", "fsync", "pwrite"])
def test_killed_at_any_write_the_next_run_reads_a_whole_file(tmp_path: Path, monkeypatch, call) -> None:
    runs = Runs(tmp_path, Cluster(FIVE))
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
def test_killed_while_the_history_is_made_shorter_its_newer_half_stays(tmp_path: Path, monkeypatch, call) -> None:
    runs = Runs(tmp_path, Cluster(FIVE))
    runs.inspect(FIVE)
    file = runs.folder / "changes.jsonl"
    long = b'{"event": "joined"}\n' * 20_000
    for after in itertools.count():
        file.write_bytes(long)
        runs.cluster.complete(FIVE)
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
def test_what_cannot_be_written_is_not_believed(runs: Runs, monkeypatch, number) -> None:
    def refuse(*_arguments, **_keywords):
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr(os, "replace", refuse)
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}
    assert os.strerror(number) in " ".join(runs.warnings)
    monkeypatch.undo()
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}


def refusing(real: Callable[..., Any], number: int, path: str) -> Callable[..., Any]:
    """The same function, but for one path."""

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
def test_a_run_that_cannot_write_loses_nothing_that_is_remembered(
    runs: Runs, monkeypatch, module, function, number, path
) -> None:
    memory = runs.memory()
    memory.prune_budget.reserve(names(4))
    memory.table.store_intent("connect", name(6), name(1))
    memory.pause.set(Pause(runs.clock.now.wall + 7200))
    memory = runs.memory()
    with monkeypatch.context() as patched:
        patched.setattr(module, function, refusing(getattr(module, function), number, path))
        memory.absence.record_discovery(discovered(1, 2, 3, 4, 5))
        assert os.strerror(number) in memory.problems[0]
    later = runs.memory()
    assert later.pause.reason()
    assert later.prune_budget.spent() == names(4)
    assert later.table.pending_change(lambda _asked: False)
    later.pause.set(None)
    later.prune_budget.release(names(4))
    assert refusals(runs.converge(names(1, 2, 3, 4))) == {name(5): "not_yet"}, "it was listed meanwhile"


def test_what_a_run_could_not_write_it_writes_later(runs: Runs, monkeypatch) -> None:
    memory = runs.memory()
    with monkeypatch.context() as patched:
        patched.setattr(os, "replace", refusing(os.replace, errno.ENOSPC, "state.json.new"))
        memory.store.retry_file()
        memory.prune_budget.reserve(names(4))
        memory.table.store_intent("connect", name(6), name(1))
        runs.clock.passes(60)
        memory.store.retry_file()
        memory.absence.record_discovery(discovered(1, 2, 3, 4, 5))
        assert memory.prune_budget.spent() == names(4)
    runs.memory().prune_budget.reserve(names(3))
    memory.store.retry_file()
    memory.absence.record_discovery(discovered(1, 2, 3))
    assert memory.prune_budget.spent() == names(3, 4)
    assert runs.memory().prune_budget.spent() == names(3, 4)
    assert runs.memory().table.pending_change(lambda _asked: False)


def test_without_a_file_that_can_be_written_absences_count_in_the_run_alone(runs: Runs, monkeypatch) -> None:
    monkeypatch.setattr(os, "replace", refusing(os.replace, errno.EROFS, "state.json.new"))
    memory = runs.memory()
    for _look in range(4):
        memory.store.retry_file()
        memory.absence.record_discovery(discovered(1, 2, 3, 4))
        memory.absence.record_members(mesh((1, 2, 3, 4, 5)))
        runs.clock.passes(200)
    assert memory.absence.evidence({}).seconds(name(5)) == 600


def test_without_locks_it_says_so_and_the_run_goes_on(runs: Runs, monkeypatch) -> None:
    def no_locks(*_arguments):
        raise OSError(errno.ENOLCK, os.strerror(errno.ENOLCK))

    monkeypatch.setattr(fcntl, "flock", no_locks)
    runs.cluster.isolate(name(4))
    assert runs.converge(names(1, 2, 3, 4))["connected"]
    assert "cannot be locked" in " ".join(runs.warnings)


@pytest.mark.parametrize("years", [1, -1])
def test_a_clock_that_jumps_a_year_ages_nobody(tmp_path: Path, years) -> None:
    runs = Runs(tmp_path, Cluster(FIVE), policy=TEN_MINUTES)
    runs.converge(names(1, 2, 3, 4))
    for starts_anew in (False, True, True):
        runs.clock.jumps(years * 365 * 86400)
        if starts_anew:
            runs.clock.starts_anew()
        result = runs.converge(names(1, 2, 3, 4))
        if pruned(result):
            assert (years, starts_anew) == (1, True), "only four looks that are far apart may prune"


def _is_a_file(place: Path) -> Path:
    place.write_text("")
    return place


def _is_a_link(place: Path) -> Path:
    (place.parent / "elsewhere").mkdir()
    place.symlink_to(place.parent / "elsewhere")
    return place


def _is_for_everybody(place: Path) -> Path:
    place.mkdir()
    place.chmod(0o777)
    return place


def _is_for_a_group(place: Path) -> Path:
    place.mkdir()
    place.chmod(0o770)
    os.chown(place, -1, os.getegid())
    return place


def _is_somebody_elses(place: Path) -> Path:
    place.mkdir()
    os.chown(place, 65534, 65534)
    return place


@pytest.mark.parametrize(
    ("make", "problem"),
    [
        (_is_a_file, "is a file, not a folder"),
        (_is_a_link, "is a link: name the folder that it leads to"),
        (_is_for_everybody, "others may write to"),
        pytest.param(
            _is_somebody_elses,
            "belongs to another user",
            marks=pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a folder away"),
        ),
        (lambda place: place.relative_to(place.parent), "is not an absolute path"),
    ],
)
def test_a_folder_that_is_of_no_use_is_named_and_the_run_goes_on(tmp_path: Path, make, problem) -> None:
    runs = Runs(tmp_path, Cluster(FIVE))
    given = str(make(tmp_path / "given"))
    memory = open_state(runs.topology, given)
    memory.prune_budget.reserve(names(5))
    assert memory.prune_budget.spent() == names(5)
    assert problem in memory.problems[0]
    assert given in memory.problems[0]


@pytest.mark.parametrize("make", [_is_a_file, lambda place: Path("/proc/nowhere")])
def test_a_folder_that_cannot_be_made_keeps_no_run_from_pruning(tmp_path: Path, make) -> None:
    runs = Runs(tmp_path, Cluster(FIVE))
    runs.folder = make(tmp_path / "given") / runs.folder.name
    assert pruned(runs.converge(names(1, 2, 3, 4))) == [name(5)]
    assert f"memory: {runs.folder.parent}" in " ".join(runs.warnings)


@pytest.mark.parametrize(
    ("group", "is_used"), [(None, True), (("ann", []), True), (("ann", ["bob"]), False), (("staff", []), False)]
)
def test_a_group_may_write_if_nobody_else_is_in_it(tmp_path: Path, monkeypatch, group, is_used) -> None:
    """The group of a pod has a right to all folders of its volumes."""

    def found(_number: int) -> object:
        if not group:
            raise KeyError
        return SimpleNamespace(gr_name=group[0], gr_mem=group[1])

    monkeypatch.setattr(grp, "getgrgid", found)
    monkeypatch.setattr(pwd, "getpwuid", lambda _number: SimpleNamespace(pw_name="ann"))
    runs = Runs(tmp_path, Cluster(FIVE))
    memory = open_state(runs.topology, str(_is_for_a_group(tmp_path / "given")))
    memory.prune_budget.reserve(names(5))
    assert bool(memory.folder) == is_used, memory.problems


def test_only_its_owner_reads_it_and_it_holds_no_secret(tmp_path: Path) -> None:
    driver_config = {"cookie": "oatmeal-and-raisins"}
    runs = Runs(tmp_path, Cluster(FIVE), driver="erlang", driver_config=driver_config)
    runs.converge(names(1, 2, 3, 4))
    files = [path for path in (tmp_path / "memory").rglob("*") if path.is_file()]
    assert {path.name for path in files} == {"state.json", "state.lock", "turn.lock", "changes.jsonl"}
    assert all(path.stat().st_mode & 0o777 == 0o600 for path in files)
    assert runs.folder.stat().st_mode & 0o777 == runs.folder.parent.stat().st_mode & 0o777 == 0o700
    assert not any(b"oatmeal" in path.read_bytes() for path in files)
