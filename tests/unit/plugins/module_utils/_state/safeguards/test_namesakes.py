# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which cluster files with one topology name share a state."""

from __future__ import annotations

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.clock import now
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.namesakes import ListedCluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry

from ..._planner.plans import names
from .cluster_files import NODES, OTHERS, File, command

pytestmark = pytest.mark.usefixtures("host")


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


@pytest.mark.parametrize("sources", [command(OTHERS), {"extra_sources": [command(OTHERS)]}], ids=["alone", "further"])
def test_files_with_one_live_source_share_a_state_whatever_it_lists(tmp_path, sources):
    ann = File(tmp_path / "ann/app.cluster.yml", **sources)
    ann.converge(NODES)
    assert location(File(tmp_path / "bob/app.cluster.yml", OTHERS, **sources)) == location(ann)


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
