# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs by hand share the state of a schedule that has not run yet."""

import json
import os
import time
from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import now
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity import schedules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.places import location
from ansible_collections.selfheal.cluster.plugins.module_utils._state.places.known_schedules import TRIAL_KEY
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.unaware_schedules import (
    find_unaware_schedules,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.pauses import ScheduledTopologies

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import pruned, refusals

from .cluster_files import NODES, OTHERS, File, command

EDIT = {"policy": {"scope": ["*"]}}


@pytest.fixture
def schedule(host, tmp_path, monkeypatch):
    monkeypatch.setattr(schedules, "SCHEDULE_DIRECTORIES", (f"{tmp_path}/var/{{}}/.ansible/state",))
    return Schedule(tmp_path, monkeypatch)


class Schedule:
    def __init__(self, root, monkeypatch):
        self._root, self._monkeypatch, self.home = root, monkeypatch, root / "var/nightly"

    def install(self, memory=None, has_trial=False, **options):
        """Leave what the role leaves, and return the runs of the file that it was installed from."""
        self._memory, self._options = memory, options
        file = File(self._root / "checkout/app.cluster.yml", memory=memory, **options)
        if memory and not has_trial:  # otherwise it comes from the inventory
            written = json.loads(file.path.read_text())["topologies"]["chat"]
            file.path.write_text(json.dumps({"topologies": {"chat": {**written, "memory": memory}}}))
        tried = {"chat": self.run(SELFHEAL_CLUSTER_TRIAL="true")[TRIAL_KEY]} if has_trial else {}
        record = ScheduledTopologies("nightly", "host localhost", [str(file.path)], (), tried).record
        for directory in (self.home, self._root / "etc/nightly", self._root / "etc-nightly.pauses"):
            directory.mkdir(parents=True, exist_ok=True)
        (self._root / "etc-nightly.json").write_text(json.dumps(record._asdict()))
        return file

    def run(self, **variables):
        """Return the result key ``memory`` of a scheduled run."""
        variables = {"SELFHEAL_CLUSTER_MEMORY": str(self.home / ".ansible/state"), **variables}
        with self._monkeypatch.context() as patched:
            for name, value in {"SELFHEAL_CLUSTER_SCHEDULE": "nightly", **variables}.items():
                patched.setenv(name, value)
            file = File(self._root / "etc/nightly/app.cluster.yml", memory=self._memory, **self._options)
            return file.converge(file.nodes)["memory"]


def find_unaware(file):
    state = file.open_state()
    cluster = state.pause.cluster
    return list(find_unaware_schedules(cluster, cluster.describe(cluster.nodes), state.store, 3600, state.context))


@pytest.mark.parametrize("first", ["status", "pause"])
@pytest.mark.parametrize(
    ("checkout", "source", "has_trial"),
    [
        *((checkout, {}, has_trial) for checkout in ("checkout", "colleague") for has_trial in (True, False)),
        ("checkout", command(NODES), False),
        ("colleague", command(NODES), True),
    ],
)
def test_run_by_hand_has_the_state_before_and_after_the_first_run(
    schedule, tmp_path, first, checkout, source, has_trial
):
    schedule.install(has_trial=has_trial, **source)
    file = File(tmp_path / checkout / "app.cluster.yml", **source)
    state = file.open_state()
    assert (state.problems, find_unaware(file)) == ([], [])
    assert list(schedule.home.iterdir()) == [], "opening a state creates nothing"
    for _time in range(2):
        file.pause() if first == "pause" else file.inspect(NODES)
        assert file.open_state().location == state.location
    scheduled = schedule.run()
    assert scheduled["location"] == state.location == file.open_state().location
    assert bool(scheduled["paused"]) == (first == "pause")


def test_run_warns_while_nothing_shows_that_the_schedule_has_its_cluster(schedule, tmp_path):
    schedule.install(**command(NODES))
    file = File(tmp_path / "colleague/app.cluster.yml", **command(NODES))
    (problem,) = file.open_state().problems
    assert problem.endswith("because the schedule has not run yet")
    assert schedule.run()["location"] == file.open_state().location


def test_edited_topology_has_its_new_state_as_soon_as_it_is_installed(schedule):
    schedule.install().pause()
    earlier = schedule.run()["location"]
    location = schedule.install(**EDIT).open_state().location
    scheduled = schedule.run()
    assert earlier != location == scheduled["location"]
    assert scheduled["paused"]


def test_edit_that_is_not_installed_does_not_take_the_schedules_directory(schedule):
    edited = File(schedule.install().path, **EDIT)
    (problem,) = edited.open_state().problems
    assert "has another source, driver or scope" in problem
    assert "may undo this run's changes" in problem
    assert find_unaware(edited)
    edited.inspect(NODES)
    assert list(schedule.home.iterdir()) == []


GONE = max(NODES)
SHORTER = {"nodes": NODES - {GONE}, "policy": {"scope": ["*"], "confirmation_interval": 0}}


def converge_without_last_node(path, remove=None):
    file = File(path, **SHORTER)
    file.cluster = Cluster(NODES)
    file.topology = replace(file.topology, policy=replace(file.topology.policy, remove=remove))
    return file.converge(file.nodes)


def deny(_path):
    raise PermissionError


@pytest.mark.parametrize("state", ["missing", "readable", "unreadable", "of a program"])
def test_member_that_the_schedule_lists_stays_until_the_edit_is_installed(schedule, monkeypatch, state):
    path = schedule.install(has_trial=True, **(command(NODES) if state == "of a program" else {})).path
    if state != "missing":
        schedule.run()
    with monkeypatch.context() as patched:
        if state == "unreadable":
            patched.setattr(os, "listdir", deny)
            patched.setattr(location, "read_state_if_possible", lambda _folder: State())
        result = converge_without_last_node(path)
        assert (refusals(result), result["removable"]) == ({GONE: "claimed"}, [])
        with pytest.raises(RoundAborted, match=r"claimed.*'nightly'.*update this copy.*install the schedule again"):
            converge_without_last_node(path, (GONE,))
    schedule.install(has_trial=True, **SHORTER)
    schedule.run()
    assert pruned(converge_without_last_node(path, (GONE,))) == [GONE]


def test_schedule_does_not_keep_a_member_that_only_its_earlier_state_lists(schedule):
    schedule.install()
    schedule.run()
    path = schedule.install(nodes=SHORTER["nodes"], policy={"scope": ["a*"]}).path
    schedule.run()
    assert pruned(converge_without_last_node(path, (GONE,))) == [GONE]


def test_schedule_that_has_stopped_keeps_no_member(schedule, monkeypatch):
    path = schedule.install().path
    schedule.run(SELFHEAL_CLUSTER_INTERVAL="60")
    later = now()._replace(seconds=now().seconds + 3600, wall=time.time() + 3600)
    monkeypatch.setitem(open_state.__kwdefaults__, "clock", lambda: later)
    assert pruned(converge_without_last_node(path, (GONE,))) == [GONE]


def test_other_cluster_of_the_same_name_keeps_its_own_state(schedule, tmp_path):
    schedule.install()
    staging = File(tmp_path / "staging/app.cluster.yml", OTHERS)
    staging.pause()
    assert (staging.open_state().problems, list(schedule.home.iterdir())) == ([], [])
    assert not schedule.run()["paused"]


@pytest.mark.parametrize("has_trial", [True, False])
def test_schedule_takes_the_state_that_a_pause_has_created_in_the_directory_of_the_topology(
    schedule, tmp_path, has_trial
):
    file = schedule.install(str(tmp_path / "shared"), has_trial)
    file.pause()
    assert find_unaware(file) == []
    without_option = File(tmp_path / "play/app.cluster.yml")
    assert without_option.open_state().location == file.open_state().location == schedule.run()["location"]


def test_schedule_does_not_take_the_state_that_the_pause_of_another_file_has_created(schedule, tmp_path):
    staging = File(tmp_path / "staging/app.cluster.yml", OTHERS, memory=str(tmp_path / "shared"))
    staging.pause()
    production = schedule.install(staging.memory)
    production.pause(0)
    scheduled = schedule.run()
    assert staging.open_state().location != production.open_state().location == scheduled["location"]
    assert not scheduled["paused"]


def test_run_without_the_option_memory_is_told_where_the_state_is(schedule, tmp_path):
    schedule.install("kubernetes://ops")
    (problem,) = File(tmp_path / "play/app.cluster.yml").open_state().problems
    assert problem.endswith("which keeps its state in kubernetes://ops. Set the option memory to that")


def test_trial_reports_a_directory_that_the_units_environment_selects(schedule, tmp_path):
    schedule.install()
    tried = schedule.run(SELFHEAL_CLUSTER_TRIAL="true", SELFHEAL_CLUSTER_MEMORY=str(tmp_path / "other"))[TRIAL_KEY]
    assert (tried["folder"], os.path.dirname(tried["state"])) == ("", str(tmp_path / "other"))


def test_root_creates_the_state_for_the_schedules_user(schedule, monkeypatch):
    file, given = schedule.install(), []
    monkeypatch.setattr(os, "geteuid", lambda: os.getuid() + 1)  # the home is another user's
    monkeypatch.setattr(os, "fchown", lambda opened, *_ids: given.append(os.readlink(f"/proc/self/fd/{opened}")))
    file.inspect(NODES)
    assert file.warnings == []
    assert given == [str(schedule.home / ".ansible"), str(schedule.home / ".ansible/state"), file.open_state().location]
