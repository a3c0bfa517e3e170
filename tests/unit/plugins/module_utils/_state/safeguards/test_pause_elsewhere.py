# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pause stops the runs of its own cluster in any state, and no other cluster's runs."""

import json
import os
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.sharing import share_instances
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import (
    KnownCluster,
    Pause,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity import schedules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity.namesakes import label_file
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards import other_pauses
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry

from tests.harness.paths import ROOT
from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import RunsWithMemory

from ..._planner.plans import names
from .cluster_files import NODES, OTHERS, File, command, install, is_schedule_paused

pytestmark = pytest.mark.usefixtures("host")


@pytest.mark.parametrize("has_run", [True, False])
@pytest.mark.parametrize(
    "edit",
    [
        {"policy": {"scope": ["*"]}},
        command(NODES),
        {**command(OTHERS), "nodes": OTHERS},
        {"nodes": OTHERS},
        {"nodes": OTHERS, "policy": {"scope": ["*"]}},
        {"name": "talk"},
        {"memory": "$ANSIBLE_HOME/other"},
    ],
    ids=["scope", "source", "source and nodes", "nodes", "nodes and scope", "name", "memory"],
)
def test_pause_outlasts_an_edit_and_the_edited_file_ends_it(tmp_path, edit, has_run):
    before = File(tmp_path / "app.cluster.yml")
    assert not (has_run and before.is_paused)
    before.pause()
    after = File(before.path, **edit)
    assert after.is_paused
    after.pause(0)
    assert not after.is_paused
    assert not File(before.path).is_paused


@pytest.mark.parametrize("options", [{"memory": "false"}, {"name": "default"}])
def test_run_without_a_state_obeys_the_pause(tmp_path, options):
    File(tmp_path / "app.cluster.yml").pause()
    assert File(tmp_path / "other.cluster.yml", **options).is_paused


def test_shorter_pause_replaces_the_one_from_before_an_edit(tmp_path):
    File(tmp_path / "app.cluster.yml").pause()
    edited = File(tmp_path / "app.cluster.yml", policy={"scope": ["*"]})
    edited.pause(-1)
    assert not edited.is_paused


def test_topology_obeys_but_does_not_end_the_pause_of_another_with_the_same_nodes(tmp_path):
    chat, talk = File(tmp_path / "a.cluster.yml"), File(tmp_path / "b.cluster.yml", name="talk")
    chat.pause()
    talk.pause(0)
    assert "for topology 'chat', which has the same nodes" in talk.converge(NODES)["memory"]["paused"]
    assert chat.is_paused


@pytest.mark.parametrize("has_run", [True, False])
@pytest.mark.parametrize("source", [lambda _nodes: {}, command])
def test_staging_and_production_have_their_own_pauses(tmp_path, source, has_run):
    production = File(tmp_path / "production/app.cluster.yml", **source(NODES))
    staging = File(tmp_path / "staging/app.cluster.yml", OTHERS, **source(OTHERS))
    assert not (has_run and (production.is_paused or staging.is_paused))
    for one, other in ((production, staging), (staging, production)):
        one.pause()
        assert not other.is_paused
        other.pause(60)
        other.pause(0)
        assert (one.is_paused, other.is_paused) == (True, False)
        one.pause(0)
    assert production.open_state().location != staging.open_state().location


def test_second_checkout_and_a_task_share_the_state_that_has_their_nodes(tmp_path):
    for name, nodes in (("production", NODES), ("staging", OTHERS)):
        first, second = (File(tmp_path / user / name / "app.cluster.yml", nodes) for user in ("ann", "bob"))
        assert not first.is_paused
        assert first.open_state().location == second.open_state().location == open_state(first.topology, None).location


@pytest.mark.parametrize(
    ("remote", "is_same"), [("https://git.example.test/a/ops/", True), ("git@git.example.test:b/ops", False)]
)
def test_new_clone_with_a_wholly_new_list_is_the_same_cluster(tmp_path, remote, is_same):
    for clone, url in (("ann", "git@git.example.test:a/ops.git"), ("job", remote)):
        (tmp_path / clone / ".git").mkdir(parents=True)
        (tmp_path / clone / ".git/config").write_text(f'[remote "origin"]\n\turl = {url}\n')
    File(tmp_path / "ann/prod/app.cluster.yml").pause()
    assert File(tmp_path / "job/prod/app.cluster.yml", OTHERS).is_paused == is_same
    assert label_file(str(tmp_path / "ann/prod/app.cluster.yml")) == "prod/app.cluster.yml of a/ops"


def test_file_that_once_shared_a_state_cannot_change_the_pause_of_other_nodes(tmp_path):
    production, copied = File(tmp_path / "production/app.cluster.yml"), File(tmp_path / "staging/app.cluster.yml")
    assert (production.is_paused, copied.is_paused) == (False, False)
    production.pause()
    copied.pause()
    production.pause()
    for seconds in (0, 7200):
        with pytest.raises(StateError, match=r"set for other nodes, with .*production/app\.cluster\.yml"):
            File(copied.path, OTHERS).pause(seconds)
    production.pause(0)
    File(copied.path, OTHERS).pause()


def test_same_file_with_another_kubeconfig_cannot_end_the_pause(tmp_path, monkeypatch):
    file = File(tmp_path / "app.cluster.yml", strategy="kubernetes", config={"node_basename": "app", "selector": "a=b"})

    def pause(kubeconfig, nodes, seconds):
        monkeypatch.setenv("KUBECONFIG", kubeconfig)
        monkeypatch.setattr(registry, "discover", lambda _source: Discovery.complete([*map(Node, nodes)]))
        file.pause(seconds)

    pause("production", NODES, 3600)
    with pytest.raises(StateError, match="set for other nodes"):
        pause("staging", OTHERS, 0)
    pause("production", OTHERS, 0)
    assert not file.open_state().pause.pause_message()


@pytest.mark.parametrize("edit", [{}, {"policy": {"scope": ["*"]}}])
def test_pause_of_release_1_5_opens_intact(tmp_path, edit):
    shutil.copytree(ROOT / "tests/unit/compatibility/state-paused", tmp_path / "home/selfheal.cluster")
    nodes = {f"app@127.0.0.{number}" for number in (1, 2, 3)}
    file = File(tmp_path / "app.cluster.yml", nodes, **edit)
    assert "(upgrade, paused by ann)" in file.converge(nodes)["memory"]["paused"]
    assert file.is_paused
    file.pause(0)
    assert not file.is_paused


@pytest.mark.parametrize("has_run", [True, False])
@pytest.mark.parametrize("edit", [{}, {"policy": {"scope": ["*"]}}])
def test_schedule_on_this_host_sees_the_pause_and_its_end(tmp_path, monkeypatch, has_run, edit):
    install(tmp_path)
    assert not (has_run and is_schedule_paused(tmp_path, monkeypatch))
    file = File(tmp_path / "app.cluster.yml", **edit)
    file.pause()
    assert is_schedule_paused(tmp_path, monkeypatch)
    file.pause(0)
    assert not is_schedule_paused(tmp_path, monkeypatch)
    assert not list((tmp_path / "etc-nightly.pauses").iterdir())


def test_other_clone_with_a_wholly_new_list_ends_the_pause_for_the_schedule_too(tmp_path):
    install(tmp_path)
    for clone in ("ann", "bob"):
        (tmp_path / clone / "ops/.git").mkdir(parents=True)
        (tmp_path / clone / "ops/.git/config").write_text("url = /srv/ops")
    File(tmp_path / "ann/ops/app.cluster.yml").pause()
    File(tmp_path / "bob/ops/app.cluster.yml", OTHERS).pause(0)
    assert not list((tmp_path / "etc-nightly.pauses").iterdir())


@pytest.mark.parametrize("is_installed_from_it", [True, False])
def test_other_nodes_share_the_state_of_a_schedule_only_in_its_own_file(tmp_path, monkeypatch, is_installed_from_it):
    file = File(tmp_path / "app.cluster.yml", OTHERS)
    install(tmp_path, files=[file.path if is_installed_from_it else "/production/app.cluster.yml"])
    assert not is_schedule_paused(tmp_path, monkeypatch)
    file.pause()
    assert is_schedule_paused(tmp_path, monkeypatch) == is_installed_from_it


@pytest.mark.parametrize(("topology", "fails"), [("chat", True), ("web", False)])
def test_pause_fails_if_the_user_cannot_notify_a_schedule_of_that_topology(tmp_path, monkeypatch, topology, fails):
    install(tmp_path, [topology])
    monkeypatch.setattr(os, "access", lambda *_arguments: False)
    file = File(tmp_path / "app.cluster.yml")
    if fails:
        with pytest.raises(StateError, match="would not see the pause, because this user cannot write"):
            file.pause()
    else:
        file.pause()
    assert file.is_paused != fails


@pytest.mark.parametrize(
    ("options", "listed", "stored", "is_paused"),
    [
        pytest.param({"topology": "web1"}, NODES, {}, True, id="the name of a host"),
        pytest.param({"topology": "web1"}, names(1, 2, 3, 5), {}, True, id="a replaced node"),
        pytest.param({"topology": "web1"}, names(1, 2, 5, 6), {}, False, id="half of the nodes"),
        pytest.param({"policy": {"scope": ["*"]}}, names(1, 5, 6, 7), {}, True, id="the same name and one node"),
        pytest.param({"topology": "web1"}, NODES, {"pause": Pause(1.0)}, False, id="an expired pause"),
        pytest.param({"topology": "web1"}, NODES, {"members": ["a:6379"]}, False, id="another system on the hosts"),
        pytest.param({"topology": "web1"}, NODES, {"cluster": KnownCluster("7", {})}, False, id="another cluster ID"),
    ],
)
def test_only_a_pause_of_the_same_cluster_is_obeyed(tmp_path, options, listed, stored, is_paused):
    paused = RunsWithMemory(str(tmp_path), Cluster(NODES))
    paused.converge(NODES)
    fields = {"pause": Pause(paused.clock().wall + 3600), **stored}
    paused.open_state().store.update(lambda state: vars(state).update(fields))
    result = RunsWithMemory(str(tmp_path), Cluster(listed), **options).converge(listed)
    assert bool(result["memory"]["paused"]) == is_paused


def test_pause_in_another_state_is_seen_between_two_steps(tmp_path):
    file = File(tmp_path / "app.cluster.yml")
    state = File(tmp_path / "other.cluster.yml", policy={"scope": ["*"]}).open_state()
    state.pause.read_other_states(Discovery.complete([*map(Node, NODES)]), Observation({}))
    file.pause()
    assert (state.pause.pause_message(), bool(state.pause.pause_message(reread=True))) == (None, True)


def test_pause_without_known_nodes_stops_all_topologies_of_its_name_and_only_its_file_ends_it(tmp_path):
    failing = File(tmp_path / "production/app.cluster.yml", strategy="command", config={"argv": ["false"]})
    failing.pause()
    staging = File(tmp_path / "staging/app.cluster.yml", OTHERS)
    staging.pause(0)
    assert (staging.is_paused, File(tmp_path / "web.cluster.yml", name="web").is_paused) == (True, False)
    File(failing.path).pause(0)
    assert not staging.is_paused


@pytest.mark.parametrize(("cluster_id", "is_paused"), [("7", True), ("8", False), (None, False)])
def test_observed_cluster_id_decides_under_another_name(tmp_path, cluster_id, is_paused):
    chat = File(tmp_path / "a.cluster.yml")
    chat.pause()
    chat.open_state().store.update(lambda state: setattr(state, "cluster", KnownCluster("7", {})))
    switch = File(tmp_path / "b.cluster.yml", name="talk").open_state().pause
    seen = Mock(members=frozenset(), member_table=Mock(cluster_id=cluster_id))
    switch.read_other_states(Discovery.complete([*map(Node, NODES)]), seen)
    assert bool(switch.pause_message()) == is_paused


def test_longest_pause_applies_beside_a_damaged_state_and_the_own_one_ends_at_once(tmp_path):
    files = [File(tmp_path / f"{name}.cluster.yml", name=name) for name in ("b", "c", "d")]
    for file, hours in zip(files, (1, 3, 2), strict=False):
        file.pause(hours * 3600)
    (tmp_path / "home/selfheal.cluster/a-0").mkdir()
    (tmp_path / "home/selfheal.cluster/a-0/state.json").write_text('{"pause":[}')
    assert "topology 'c'" in files[0].converge(NODES)["memory"]["paused"]
    change = files[0].pause(0)
    assert (change.is_needed, "topology 'c'" in change.remaining.by) == (True, True)
    assert not files[0].pause(0).is_needed

    files[2].pause(0)
    state = files[1].open_state()
    state.pause.read_other_states(Discovery.complete([*map(Node, NODES)]), Observation({}))
    state.pause.set_or_clear_pause(None)
    assert state.pause.pause_message() is None


def test_change_is_needed_to_start_a_pause_and_to_end_one_in_another_state(tmp_path):
    assert File(tmp_path / "app.cluster.yml").pause().is_needed
    change = File(tmp_path / "app.cluster.yml", policy={"scope": ["*"]}).pause(0)
    assert (change.is_needed, change.remaining) == (True, None)


def test_other_topology_of_the_same_file_does_not_end_the_pause(tmp_path):
    chat, talk = File(tmp_path / "app.cluster.yml"), File(tmp_path / "app.cluster.yml", name="talk")
    chat.path.write_text(json.dumps({"topologies": {"chat": {}, "talk": {}}}))
    chat.pause()
    talk.pause(0)
    assert chat.is_paused


def test_expired_pause_belongs_to_no_cluster(tmp_path):
    production, copied = File(tmp_path / "production/app.cluster.yml"), File(tmp_path / "staging/app.cluster.yml")
    assert not copied.is_paused
    production.pause(-1)
    assert not File(tmp_path / "staging/app.cluster.yml", policy={"scope": ["*"]}).pause(0).is_needed
    File(copied.path, OTHERS).pause()


def test_pause_with_a_failing_source_is_for_the_nodes_of_the_last_run(tmp_path):
    file = File(tmp_path / "app.cluster.yml", strategy="command", config={"argv": ["false"]})
    assert not file.is_paused
    file.pause()
    assert file.open_state().store.state.paused_cluster.nodes.keys() == NODES
    file.pause(0)
    assert not file.is_paused


def test_other_file_ends_a_pause_that_has_its_nodes_or_that_is_in_its_state_without_any(tmp_path):
    File(tmp_path / "ann/app.cluster.yml").pause()
    File(tmp_path / "bob/app.cluster.yml", policy={"scope": ["*"]}).pause(0)
    assert not File(tmp_path / "ann/app.cluster.yml").is_paused
    File(tmp_path / "ann/web.cluster.yml", [], "web").pause()
    File(tmp_path / "bob/web.cluster.yml", OTHERS, "web").pause(0)


def test_user_who_cannot_delete_a_notice_cannot_end_the_pause(tmp_path, monkeypatch):
    install(tmp_path)
    file = File(tmp_path / "app.cluster.yml")
    file.pause()
    (notice,) = (tmp_path / "etc-nightly.pauses").iterdir()
    assert notice.stat().st_mode & 0o777 == 0o644
    file.pause()
    assert notice.exists()
    monkeypatch.setattr(os, "access", lambda path, _mode: Path(path) != notice.parent)
    with pytest.raises(StateError, match=r"cannot write to \S*pauses, which has it"):
        file.pause(0)
    assert file.open_state().store.state.pause


@pytest.mark.parametrize("directory", ["var/nightly", "shared"])
def test_state_that_the_schedule_uses_needs_no_notice(tmp_path, monkeypatch, directory):
    install(tmp_path)
    monkeypatch.setattr(os, "access", lambda *_arguments: False)
    file = File(tmp_path / "app.cluster.yml", memory=str(tmp_path / directory))
    if directory == "shared":
        file.open_state().store.update(lambda state: setattr(state, "scheduled", 1.0))
    assert file.pause().schedules == []


@pytest.mark.parametrize(
    ("topology", "file", "stored", "fails"),
    [
        ("chat", "app", None, True),
        ("web", "web", None, False),
        ("chat", "staging", None, False),
        ("chat", "app", 1.0, False),
    ],
)
def test_pause_fails_for_a_schedule_elsewhere_that_has_another_state(tmp_path, topology, file, stored, fails):
    record = schedules.ScheduleRecord("nightly", "AWX", [topology], [str(tmp_path / f"{file}.cluster.yml")])
    path = schedules.record_path(record)
    path.parent.mkdir(parents=True)
    path.write_text(json.dumps(record._asdict()))
    own = File(tmp_path / "app.cluster.yml")
    own.open_state().store.update(lambda state: setattr(state, "scheduled", stored))
    with pytest.raises(StateError, match="would not see the pause") if fails else nullcontext():
        own.pause()
    assert own.is_paused != fails
    own.pause(0)


def test_lost_state_counts_as_paused(tmp_path):
    file = File(tmp_path / "app.cluster.yml")
    assert not file.is_paused
    for path in tmp_path.rglob("state*.json"):
        path.write_text("{")
    assert "may hold a pause" in file.open_state().pause.pause_message()


def test_pause_outlasts_an_edit_of_its_own_directory(tmp_path):
    File(tmp_path / "app.cluster.yml", memory=str(tmp_path / "one")).pause()
    edited = File(tmp_path / "app.cluster.yml", memory=str(tmp_path / "two"))
    assert edited.is_paused
    edited.pause(0)
    assert not edited.is_paused


def test_edit_does_not_replace_a_lost_state(tmp_path):
    File(tmp_path / "app.cluster.yml").pause()
    for path in tmp_path.rglob("state*.json"):
        path.write_text("")
    assert not File(tmp_path / "web.cluster.yml", OTHERS, "web").is_paused
    with pytest.raises(RoundAborted, match="may hold a pause"):
        File(tmp_path / "app.cluster.yml", policy={"scope": ["*"]}).converge(NODES)


def test_edited_template_does_not_end_the_pause_of_its_other_cluster(tmp_path):
    def environment(nodes, scope):
        file = File(tmp_path / "app.cluster.yml", nodes, policy={"scope": [scope]}, **command(nodes))
        written = {"strategy": "command", "config": {"argv": [scope, "{{ env }}"]}}
        file.path.write_text(json.dumps({"topologies": {"chat": written}}))
        return file

    environment(NODES, "app@*").pause()
    environment(OTHERS, "*").pause(0)
    assert (environment(OTHERS, "*").is_paused, environment(NODES, "*").is_paused) == (False, True)


def test_pause_under_a_new_name_reaches_the_schedule_that_has_the_old_one(tmp_path, monkeypatch):
    renamed = File(tmp_path / "app.cluster.yml", name="talk")
    install(tmp_path, files=[renamed.path])
    renamed.pause()
    assert is_schedule_paused(tmp_path, monkeypatch)


def test_topologies_of_a_fleet_share_one_listing_of_the_states(monkeypatch):
    monkeypatch.setattr(other_pauses, "_CACHE_LIFETIME", 60)
    backend, cache = Mock(), other_pauses._PausedStatesCache()
    backend.list_states.side_effect = lambda exact: time.sleep(0.1) or []
    with ThreadPoolExecutor(20) as pool:
        list(pool.map(cache.read, [backend] * 20))
    assert backend.list_states.call_count == 1


@pytest.mark.parametrize(("later", "is_seen"), [(1.0, False), (1.001, True)])
def test_shared_listing_shows_a_new_pause_after_a_second(monkeypatch, later, is_seen):
    backend, cache, clock = Mock(), other_pauses._PausedStatesCache(), Mock()
    monkeypatch.setattr(other_pauses, "time", clock)
    clock.monotonic.return_value, backend.list_states.return_value = 0.0, []
    assert cache.read(backend) == []
    clock.monotonic.return_value, backend.list_states.return_value = later, [Mock(content=b'{"pause":[1]}')]
    assert bool(cache.read(backend)) == is_seen


@pytest.mark.parametrize(
    ("states", "later", "may_be_old", "listings"),
    [(5, 1.0, True, 1), (5, 1.001, True, 2), (1000, 100.0, True, 1), (1000, 100.1, True, 2), (1000, 1.001, False, 2)],
)
def test_large_group_is_listed_less_often_unless_a_change_follows(monkeypatch, states, later, may_be_old, listings):
    backend, cache, clock = Mock(), other_pauses._PausedStatesCache(), Mock()
    monkeypatch.setattr(other_pauses, "time", clock)
    backend.list_states.return_value = [Mock(content=b"{}")] * states
    for clock.monotonic.return_value in (0.0, later):
        cache.read(backend, may_be_old)
    assert backend.list_states.call_count == listings


def test_loop_of_a_fleet_sees_a_pause_of_another_state_before_a_change_and_sees_its_end(tmp_path, monkeypatch):
    monkeypatch.setattr(other_pauses, "LISTING_SECONDS_PER_STATE", 3600)
    monkeypatch.setattr(other_pauses, "_CACHE_LIFETIME", 0)
    chat, talk = (File(tmp_path / f"{one}.cluster.yml", name=one) for one in ("chat", "talk"))

    def pause_in_another_process(seconds):
        with monkeypatch.context() as patched:
            patched.setattr(other_pauses, "get_shared_instance", lambda kind: None)
            talk.pause(seconds)

    with share_instances():
        chat.converge(NODES)
        pause_in_another_process(3600)
        assert not chat.converge(NODES)["memory"]["paused"]  # nothing to change, so the states are not read again
        assert chat.is_paused
        pause_in_another_process(0)
        assert not chat.is_paused
