# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A state directory that is restored from a backup causes no removal."""

import json
import subprocess
import time

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document import restores
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, pruned

from ..._planner.plans import name, names

FIVE, FOUR = names(1, 2, 3, 4, 5), names(1, 2, 3, 4)


@pytest.fixture
def runs(tmp_path):
    """A topology that runs every 25 s, and has missed a member four times. The sixth time removes the member."""
    runs = Runs(tmp_path, Cluster(FIVE), policy={"absent_for": 115, "prune_live": True})
    runs.clock.now = runs.clock.now._replace(wall=time.time() - 165)
    run(runs, FIVE, *[FOUR] * 4)
    return runs


@pytest.fixture(params=["birth times", "no birth times"])
def file_system(request, monkeypatch):
    if request.param == "no birth times":
        monkeypatch.setattr(restores, "_read_birth_time", lambda _file: None)
    return request.param


def run(runs, *lists):
    for listed in lists:
        assert pruned(runs.converge(listed)) == []
        runs.clock.advance(25)


def assert_removes_after(runs, count):
    run(runs, *[FOUR] * count)
    assert pruned(runs.converge(FOUR)) == [name(5)]


def shell(command, directory):
    subprocess.run(["/bin/sh", "-ec", command], cwd=directory, check=True)


def edit_state(runs, edit):
    file = runs.folder / "state.json"
    stored = json.loads(file.read_text())
    edit(stored)
    file.write_text(json.dumps(stored))


@pytest.mark.parametrize(
    "restore",
    [
        "rm -r memory; cp -a backup memory",
        "rm -r memory; mv backup memory",
        "cp -a backup/. memory",
        "cp -R backup/. memory",
        "tar -C backup -cf - . | tar -C memory -xf -",
    ],
)
def test_restored_directory_restarts_the_timers(file_system, runs, tmp_path, restore):
    edit_state(runs, lambda stored: stored["container"].update(written=str(int(stored["saved"]["time"]))))
    shell("cp -a memory backup", tmp_path)
    time.sleep(0.02)  # the clock of a file system ticks every few milliseconds
    run(runs, FIVE, FOUR)
    shell(restore, tmp_path)
    run(runs, FOUR)
    assert "was restored or copied" in " ".join(runs.warnings)
    assert_removes_after(runs, 4)


def test_state_that_is_unpacked_for_each_run_keeps_its_pause_and_never_ends_the_delay(runs, tmp_path):
    runs.open_state().pause.set_or_clear_pause(Pause(runs.clock().wall + 60))
    for number in range(10):
        time.sleep(0.02)
        shell("cp -a memory cache; rm -r memory; mv cache memory", tmp_path)
        assert bool(runs.open_state().pause.pause_message()) == (number < 3)
        run(runs, FOUR)


def test_documented_command_restarts_the_timers_after_a_rollback(runs):
    shell("touch -d @0 state.json", runs.folder)
    assert_removes_after(runs, 5)


def test_restored_directory_of_an_earlier_version_restarts_the_timers(runs, tmp_path):
    edit_state(runs, lambda stored: stored.pop("container"))
    shell("cp -a memory backup", tmp_path)
    run(runs, FIVE, FOUR)
    shell("rm -r memory; cp -a backup memory", tmp_path)
    assert_removes_after(runs, 5)


@pytest.mark.parametrize("command", ["cp -a memory backup", "chmod g+rw memory/*/*", "mv memory old; mv old memory"])
def test_timers_go_on_if_the_file_is_still_the_same(file_system, runs, tmp_path, command):
    shell(command, tmp_path)
    assert_removes_after(runs, 1)


@pytest.mark.parametrize(("downtime", "count"), [(0, 1), (600, 5)])
def test_reboot_restarts_the_timers_only_after_an_unusual_gap(runs, downtime, count):
    runs.clock.advance(downtime)
    runs.clock.reboot()
    assert_removes_after(runs, count)
