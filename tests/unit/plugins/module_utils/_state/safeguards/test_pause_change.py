# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the start or the end of a pause is written, and when it is refused."""

import json
import os
import time
from contextlib import nullcontext
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import now
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State, encode_state
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity import schedules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards import other_pauses, pause_change
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError

from ..._planner.plans import names
from .cluster_files import NODES, OTHERS, File, install

pytestmark = pytest.mark.usefixtures("host")
EDIT = {"policy": {"scope": ["*"]}}
FAILING = {"strategy": "command", "config": {"argv": ["false"]}}


def store(file, **fields):
    file.open_state().store.update(lambda state: vars(state).update(fields))


def deny(monkeypatch, is_denied=lambda _path: True):
    monkeypatch.setattr(os, "access", lambda path, _mode: not is_denied(str(path)))


@pytest.mark.parametrize(
    ("is_remote", "scheduled", "notified"), [(True, 1.0, []), (True, None, ["nightly"]), (False, 1.0, ["nightly"])]
)
def test_schedule_gets_a_notice_unless_it_shares_a_remote_state(tmp_path, monkeypatch, is_remote, scheduled, notified):
    install(tmp_path)
    file = File(tmp_path / "app.cluster.yml", memory=str(tmp_path / "shared"))
    store(file, scheduled=scheduled)
    monkeypatch.setattr(StateFiles, "is_remote", is_remote)
    assert file.pause().schedules == notified
    assert (tmp_path / "home/selfheal.pauses").exists() != is_remote


def test_schedule_of_other_topologies_gets_no_notice(tmp_path):
    file = File(tmp_path / "app.cluster.yml")
    install(tmp_path, ["web"])
    assert file.pause().schedules == []


@pytest.mark.parametrize(
    ("defined", "is_remote", "fails"),
    [(["chat", "web"], False, False), (["chat"], False, True), (["chat"], True, False)],
)
def test_schedule_elsewhere_is_an_obstacle_if_its_topology_may_have_been_renamed(
    tmp_path, monkeypatch, defined, is_remote, fails
):
    file = File(tmp_path / "app.cluster.yml")
    file.path.write_text(json.dumps({"topologies": {name: {} for name in (*defined, "kv")}}))
    record = schedules.ScheduleRecord("nightly", "AWX", ["web", "kv"], [str(file.path)])
    schedules.record_path(record).parent.mkdir(parents=True)
    schedules.record_path(record).write_text(json.dumps(record._asdict()))
    monkeypatch.setattr(StateFiles, "is_remote", is_remote)
    with pytest.raises(StateError, match="would not see the pause") if fails else nullcontext():
        assert file.pause().is_needed


@pytest.mark.parametrize("is_remote", [False, True])
def test_user_must_be_able_to_write_the_directory_of_an_earlier_pause(tmp_path, monkeypatch, is_remote):
    before = File(tmp_path / "app.cluster.yml")
    before.pause()
    folder = before.open_state().location
    deny(monkeypatch, folder.__eq__)
    monkeypatch.setattr(StateFiles, "is_remote", is_remote)
    with nullcontext() if is_remote else pytest.raises(StateError, match="cannot write to"):
        File(before.path, **EDIT).pause(0)
    assert before.is_paused != is_remote


@pytest.mark.parametrize("is_owner", [True, False])
def test_notice_is_durable_and_belongs_to_the_schedules_user(tmp_path, monkeypatch, is_owner):
    install(tmp_path)
    write, owner = Mock(), os.geteuid()
    monkeypatch.setattr(pause_change, "replace_file", write)
    monkeypatch.setattr(pause_change, "os", Mock(wraps=os, geteuid=lambda: owner + (not is_owner), W_OK=os.W_OK))
    File(tmp_path / "app.cluster.yml").pause()
    assert write.call_args.args[2:] == (True, None if is_owner else owner)


def test_end_of_a_pause_is_durable_and_leaves_nothing(tmp_path, monkeypatch):
    before = File(tmp_path / "app.cluster.yml")
    before.pause()
    after, update, writes = File(before.path, **EDIT), StateFiles.update, []
    monkeypatch.setattr(
        StateFiles, "update", lambda *args, **kw: writes.append((*args, *kw.values())[-1]) or update(*args, **kw)
    )
    after.pause(0)
    assert writes == [True, True]
    assert [one.open_state().store.state.paused_cluster for one in (before, after)] == [None, None]


def test_pause_that_cannot_be_stored_names_the_cause(tmp_path):
    state = File(tmp_path / "app.cluster.yml", memory="false").open_state()
    with pytest.raises(StateError, match="no state directory"):
        state.pause.set_or_clear_pause(Pause(time.time() + 60))
    assert state.pause.pause_message() is None


def test_pause_without_nodes_in_the_own_state_is_ended_by_any_file_with_its_notice(tmp_path):
    install(tmp_path)
    first, second = (File(tmp_path / user / "app.cluster.yml", **FAILING) for user in ("ann", "bob"))
    first.pause()
    second.pause(0)
    assert not list((tmp_path / "etc-nightly.pauses").iterdir())


def test_pause_without_nodes_is_ended_by_a_file_that_lists_the_nodes_of_its_state(tmp_path):
    failing = File(tmp_path / "ann/app.cluster.yml", **FAILING)
    failing.pause()
    store(failing, nodes=dict.fromkeys(NODES))
    File(tmp_path / "bob/app.cluster.yml").pause(0)
    assert not failing.open_state().store.state.pause


def test_pause_without_nodes_is_no_obstacle_for_a_file_with_nodes(tmp_path):
    first, second = (File(tmp_path / user / "app.cluster.yml") for user in ("ann", "bob"))
    assert (first.is_paused, second.is_paused) == (False, False)
    first.pause()
    store(first, paused_cluster=first.open_state().store.state.paused_cluster._replace(nodes={}))
    second.pause(0)
    assert not first.is_paused


def test_pause_of_release_1_under_another_name_is_not_ended(tmp_path):
    other = File(tmp_path / "app.cluster.yml", name="talk")
    store(other, nodes=dict.fromkeys(NODES), pause=Pause(time.time() + 60))
    assert File(other.path).pause(0).remaining


def test_pause_in_a_state_that_was_read_before_is_no_doubt(tmp_path):
    assert (
        File(tmp_path / "app.cluster.yml", memory=str(tmp_path / "new")).open_state().pause.pause_message(True) is None
    )


def test_only_an_unexpired_pause_is_listed():
    time_now = now()
    states = [State(pause=Pause(time_now.wall + left)) for left in (0, 1)] + [State()]
    contents = [(str(number), encode_state(one, time_now)) for number, one in enumerate(states)]
    assert [one.location for one in other_pauses._parse_pauses(contents, None, time_now)] == ["1"]


def test_replayed_run_reads_the_other_pauses_once(tmp_path, monkeypatch):
    switch = File(tmp_path / "app.cluster.yml").open_state().pause
    monkeypatch.setattr(StateFiles, "run_once", lambda _self, _access: [time.time() + 60, "replayed", ""])
    switch.read_other_states(Discovery.complete([*map(Node, names(1))]), Observation({}))
    assert "replayed" in switch.pause_message()


def test_pause_ends_for_its_owner_at_the_second_of_its_expiry(tmp_path, monkeypatch):
    production, copied = File(tmp_path / "production/app.cluster.yml"), File(tmp_path / "staging/app.cluster.yml")
    assert not copied.is_paused
    production.pause()
    expiry = now()._replace(wall=production.open_state().store.state.pause.until)
    monkeypatch.setattr(StateFiles, "clock", lambda _self: expiry)
    assert File(copied.path, OTHERS).pause(7200).is_needed
