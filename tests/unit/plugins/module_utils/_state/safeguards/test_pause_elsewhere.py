# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pause stops the runs of its own cluster in any state, and no other cluster's runs."""

from __future__ import annotations

import json
import os
import shutil
import time
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.other_pauses import (
    SeenCluster,
    is_same_cluster,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.pause_change import PauseChange
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage import schedules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.namesakes import label_file
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.records import (
    KnownCluster,
    Pause,
    PausedCluster,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.schema import State
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry

from tests.harness.paths import ROOT
from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, RunsWithMemory

from ..._planner.plans import names

NODES, OTHERS = names(1, 2, 3, 4), names(5, 6, 7, 8)


@pytest.fixture(autouse=True)
def host(tmp_path, monkeypatch):
    monkeypatch.setattr(schedules, "SCHEDULES", str(tmp_path / "etc"))
    monkeypatch.setattr(schedules, "SCHEDULE_DIRECTORIES", (f"{tmp_path}/var/{{}}",))
    monkeypatch.setenv("ANSIBLE_HOME", str(tmp_path / "home"))
    monkeypatch.delenv("SELFHEAL_CLUSTER_MEMORY", raising=False)


class File(Runs):
    """The runs of a cluster file that lists a simulated cluster."""

    def __init__(self, path: Path, nodes=NODES, name="chat", memory=None, **options):
        super().__init__(Path("/unused"), Cluster(nodes))
        self.path, self.nodes, self.memory = path, nodes, memory
        written = {"strategy": "static", "config": {"nodes": sorted(nodes)}, "policy": {"scope": ["app@*"]}, **options}
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(json.dumps({"topologies": {name: written}}))
        self.topology = parse_topology({"topology": name, **written})

    def open_state(self):
        return open_state(self.topology, self.memory, converges=True, cluster_file=str(self.path))

    def pause(self, seconds=3600):
        state = self.open_state()
        pause = Pause(time.time() + seconds, "upgrade") if seconds else None
        PauseChange(state.pause, state.store, state.store.backend, pause).apply()

    @property
    def is_paused(self):
        self.cluster.isolate(max(self.nodes))
        return not self.converge(self.nodes)["connected"]


def install(tmp_path, topologies=("chat",), files=(), has_record=True):
    (tmp_path / "etc/nightly").mkdir(parents=True)
    if has_record:
        (tmp_path / "etc-nightly.pauses").mkdir()
        record = schedules.ScheduleRecord("nightly", "host localhost", topologies, [*map(str, files)])
        (tmp_path / "etc-nightly.json").write_text(json.dumps(record._asdict()))


def is_schedule_paused(tmp_path, monkeypatch, **options):
    with monkeypatch.context() as patched:
        patched.setenv("SELFHEAL_CLUSTER_SCHEDULE", "nightly")
        patched.setenv("ANSIBLE_HOME", str(tmp_path / "elsewhere"))
        return File(tmp_path / "etc/nightly/app.cluster.yml", memory=str(tmp_path / "var/nightly"), **options).is_paused


def command(nodes):
    return {"strategy": "command", "config": {"argv": ["printf", "\\n".join(sorted(nodes))], "format": "lines"}}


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
@pytest.mark.parametrize("source", [lambda _nodes: {}, command], ids=["written", "generated"])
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


@pytest.mark.parametrize(("remote", "is_same"), [("https://git.example.test/a/ops/", True), ("../ops-test.git", False)])
def test_new_clone_with_a_wholly_new_list_is_the_same_cluster(tmp_path, remote, is_same):
    for clone, url in (("ann", "git@git.example.test:a/ops.git"), ("job", remote)):
        (tmp_path / clone / ".git").mkdir(parents=True)
        (tmp_path / clone / ".git/config").write_text(f'[remote "origin"]\n\turl = {url}\n')
    File(tmp_path / "ann/prod/app.cluster.yml").pause()
    assert File(tmp_path / "job/prod/app.cluster.yml", OTHERS).is_paused == is_same
    assert label_file(str(tmp_path / "ann/prod/app.cluster.yml")) == "prod/app.cluster.yml of ops"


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
    assert "(upgrade, ann)" in file.converge(nodes)["memory"]["paused"]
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


def test_schedule_of_release_1_is_paused_only_in_its_own_state(tmp_path, monkeypatch):
    install(tmp_path, has_record=False)
    assert not is_schedule_paused(tmp_path, monkeypatch)
    with pytest.raises(StateError, match="install the schedule again first"):
        File(tmp_path / "app.cluster.yml", policy={"scope": ["*"]}).pause()
    File(tmp_path / "app.cluster.yml").pause()
    assert is_schedule_paused(tmp_path, monkeypatch)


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


HERE, THERE = {"a": "10.0.0.1", "b": "10.0.0.2"}, {"a": "10.1.0.1", "b": "10.1.0.2"}
PAUSED = PausedCluster("label", "/file", "definition", "sources", "erlang", HERE)


@pytest.mark.parametrize(
    ("name", "changes", "is_written", "is_same"),
    [
        pytest.param("chat", {"file": "/other", "nodes": {"c": None}}, False, True, id="a live source has new nodes"),
        pytest.param("chat", {"file": "/other", "nodes": {"c": None}}, True, False, id="another written list"),
        pytest.param("chat", {"sources": "other", "nodes": {"c": None}}, True, False, id="a template's other cluster"),
        pytest.param("chat", {"sources": "other"}, True, True, id="a template's other source"),
        pytest.param("chat", {"file": "/other", "sources": "other", "nodes": THERE}, False, False, id="same pod names"),
        pytest.param("talk", {"nodes": THERE}, False, False, id="another topology with the same pod names"),
        pytest.param("talk", {"driver": "etcd"}, False, False, id="another driver on the same hosts"),
    ],
)
def test_cluster_of_a_pause_is_recognised(name, changes, is_written, is_same):
    own = SeenCluster(name, PAUSED._replace(**changes), is_written)
    assert is_same_cluster(own, State("chat", paused_cluster=PAUSED)) == is_same


def test_pause_without_known_nodes_stops_all_topologies_of_its_name_and_only_its_file_ends_it(tmp_path):
    failing = File(tmp_path / "production/app.cluster.yml", strategy="command", config={"argv": ["false"]})
    failing.pause()
    staging = File(tmp_path / "staging/app.cluster.yml", OTHERS)
    staging.pause(0)
    assert (staging.is_paused, File(tmp_path / "web.cluster.yml", name="web").is_paused) == (True, False)
    File(failing.path).pause(0)
    assert not staging.is_paused
