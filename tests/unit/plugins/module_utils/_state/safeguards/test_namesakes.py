# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which cluster files with one topology name share a state."""

import shutil
import time
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import now
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import AbsenceCount, Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity import namesakes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity.namesakes import (
    ListedCluster,
    label_file,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry

from ..._planner.plans import names
from .cluster_files import NODES, OTHERS, File

pytestmark = pytest.mark.usefixtures("host")
PLACES = ("production", NODES), ("staging", OTHERS)


def location(file):
    return file.open_state().location


def forget_labels(file):
    file.open_state().store.backend.update(lambda state: state.files.clear(), now(), False)


@pytest.mark.parametrize("is_same_file", [True, False])
def test_state_of_release_1_belongs_to_the_file_of_its_last_list(tmp_path, is_same_file):
    production = File(tmp_path / "production/app.cluster.yml")
    production.converge(NODES)
    first = location(production)
    forget_labels(production)
    other = File(production.path if is_same_file else tmp_path / "staging/app.cluster.yml", OTHERS)
    assert (location(other) == first) == is_same_file


@pytest.mark.parametrize("was_scheduled", ["nightly", ""])
@pytest.mark.parametrize("is_scheduled", ["nightly", ""])
def test_state_of_release_1_stays_with_its_schedule(tmp_path, monkeypatch, was_scheduled, is_scheduled):
    monkeypatch.setenv("SELFHEAL_CLUSTER_SCHEDULE", was_scheduled)
    old = File(tmp_path / "old.cluster.yml")
    old.converge(NODES)
    first = location(old)
    forget_labels(old)
    monkeypatch.setenv("SELFHEAL_CLUSTER_SCHEDULE", is_scheduled)
    assert (location(File(tmp_path / "new.cluster.yml", OTHERS)) == first) == bool(was_scheduled and is_scheduled)


def test_state_of_release_1_without_a_list_is_used_but_not_claimed(tmp_path):
    old = File(tmp_path / "old.cluster.yml")
    old.open_state().store.backend.update(lambda state: state.members.extend(NODES), now(), False)
    state = File(tmp_path / "new.cluster.yml", OTHERS).open_state()
    assert (state.location, state.store.label) == (location(old), "")


def test_schedule_keeps_its_state_with_another_file_and_other_nodes(tmp_path, monkeypatch):
    monkeypatch.setenv("SELFHEAL_CLUSTER_SCHEDULE", "nightly")
    blue = File(tmp_path / "blue.cluster.yml")
    blue.converge(NODES)
    assert location(File(tmp_path / "green.cluster.yml", OTHERS)) == location(blue)


def test_staging_keeps_its_state_with_a_wholly_new_list(tmp_path):
    File(tmp_path / "production/app.cluster.yml").converge(NODES)
    staging = File(tmp_path / "staging/app.cluster.yml", OTHERS)
    staging.converge(OTHERS)
    first = location(staging)
    assert staging.open_state().store.state.files == [str(staging.path)]
    assert location(File(staging.path, NODES)) == first


def test_state_of_another_topology_is_never_used(tmp_path):
    File(tmp_path / "production/app.cluster.yml").converge(NODES)
    web = File(tmp_path / "web.cluster.yml", OTHERS, "web")
    web.converge(OTHERS)
    assert location(File(tmp_path / "staging/app.cluster.yml", OTHERS)) != location(web)


def test_files_with_one_live_source_share_a_state_whatever_it_lists(tmp_path):
    dns = {"strategy": "dns", "config": {"query": "app.test", "node_basename": "app", "nameservers": ["127.0.0.1:9"]}}
    ann = File(tmp_path / "ann/app.cluster.yml", **dns)
    ann.converge(NODES)
    assert location(File(tmp_path / "bob/app.cluster.yml", OTHERS, **dns)) == location(ann)


@pytest.mark.parametrize("url", ["https://ann:token@git.test/a/ops.git?key=secret", "ssh://git@git.test:22/a/ops"])
def test_label_has_no_host_and_no_credential(tmp_path, url):
    (tmp_path / ".git").mkdir()
    (tmp_path / ".git/config").write_text(f"\turl = {url}\n")
    assert label_file(str(tmp_path / "app.cluster.yml")) == "app.cluster.yml of a/ops"


def test_state_that_both_used_in_release_1_is_split_and_its_pause_stops_both(tmp_path):
    production, staging = (
        File(tmp_path / "production/app.cluster.yml"),
        File(tmp_path / "staging/app.cluster.yml", OTHERS),
    )
    staging.converge(OTHERS)

    def add_claims_and_pause(state):
        state.nodes.update(dict.fromkeys(NODES))
        state.unlisted.update(dict.fromkeys(NODES, AbsenceCount()))
        state.files, state.pause = [], Pause(time.time() + 3600)

    staging.open_state().store.backend.update(add_claims_and_pause, now(), False)
    assert location(production) != location(staging)
    assert (production.is_paused, staging.is_paused) == (True, True)


def test_empty_list_and_a_task_start_no_further_state(tmp_path):
    production, staging = (
        File(tmp_path / "production/app.cluster.yml"),
        File(tmp_path / "staging/app.cluster.yml", OTHERS),
    )
    production.converge(NODES)
    staging.converge(OTHERS)
    empty = File(tmp_path / "empty.cluster.yml", []).open_state()
    task = open_state(File(tmp_path / "task.yml", names(9)).topology, None)
    assert (empty.location, empty.store.label, task.location) == (location(production), "", location(production))


def test_state_that_only_has_a_label_or_only_an_owner_is_not_taken(tmp_path):
    production = File(tmp_path / "production/app.cluster.yml")
    production.pause()
    staging = File(tmp_path / "staging/app.cluster.yml", OTHERS)
    assert location(staging) != location(production)
    assert ListedCluster(staging.topology, str(staging.path)).find_state(str(tmp_path / "unused"), ["other"]) is None


def test_new_state_and_an_owner_need_no_discovery(tmp_path, monkeypatch):
    file = File(tmp_path / "app.cluster.yml")
    monkeypatch.setattr(registry, "discover", lambda _source: pytest.fail("the source was read"))
    assert open_state(file.topology, None).location == location(file)
    file.converge(NODES)
    assert ListedCluster(file.topology, "/other").find_state(location(file), ["/other"]) == location(file)


def test_one_written_source_beside_a_live_one_separates_the_states(tmp_path, monkeypatch):
    live = {"strategy": "dns", "config": {"query": "app.test", "node_basename": "app"}}
    files = [File(tmp_path / name / "app.cluster.yml", nodes, extra_sources=[live]) for name, nodes in PLACES]
    assert not files[0].is_paused
    monkeypatch.setattr(registry, "discover", lambda _source: Discovery.complete([*map(Node, OTHERS)]))
    assert location(files[0]) != location(files[1])


def test_live_source_and_a_lone_task_need_neither_a_state_nor_a_discovery(tmp_path, monkeypatch):
    live = File(tmp_path / "a.cluster.yml", strategy="dns", config={"query": "app.test", "node_basename": "app"})
    task = File(tmp_path / "b.cluster.yml")
    monkeypatch.setattr(namesakes, "read_state_if_possible", Mock(side_effect=AssertionError))
    assert ListedCluster(live.topology, str(live.path)).find_state("/none/chat") == "/none/chat"
    assert ListedCluster(task.topology, None).find_state("/none/chat") == "/none/chat"


def test_known_file_finds_its_state_without_listing_all_states(tmp_path, monkeypatch):
    file = File(tmp_path / "app.cluster.yml")
    file.converge(NODES)
    folder, cluster = location(file), ListedCluster(file.topology, str(file.path))
    with monkeypatch.context() as patch:
        patch.setattr(namesakes.os, "listdir", Mock(side_effect=AssertionError))
        assert (cluster.find_state(folder), cluster.is_confirmed) == (folder, True)


def test_staging_keeps_its_state_after_that_of_production_was_deleted(tmp_path):
    production, staging = (File(tmp_path / name / "app.cluster.yml", nodes) for name, nodes in PLACES)
    assert (production.is_paused, staging.is_paused) == (False, False)
    own, first = location(staging), location(production)
    shutil.rmtree(first)
    assert location(staging) == location(File(tmp_path / "clone/app.cluster.yml", OTHERS)) == own
    cluster = ListedCluster(staging.topology, str(staging.path))
    assert cluster.find_state(first, [cluster.label]) == own
