# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The installation of a schedule neither hides a pause nor lets a later one go unseen."""

import json
from base64 import b64encode
from contextlib import nullcontext

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity import schedules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule import installed
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.pauses import ScheduledTopologies
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.replacement import (
    describe_healed,
    refuse_replacement,
)

from ..module_utils._state.safeguards.cluster_files import OTHERS, File, command, host, install, is_schedule_paused

pytestmark = pytest.mark.usefixtures(host.__name__)


def scheduled(file, place="namespace ops"):
    return ScheduledTopologies("nightly", place, [str(file.path)], ())


@pytest.mark.parametrize(
    ("edit", "is_refused"),
    [
        ({}, True),
        ({"name": "talk"}, True),
        ({"memory": "kubernetes://ops"}, True),
        ({"paused_until": "2020-01-01T00:00:00Z"}, True),
        ({"paused_until": "2100-01-01T00:00:00Z"}, False),
        ({"name": "web", **command(OTHERS)}, False),
    ],
)
def test_installation_without_a_trial_needs_a_file_that_keeps_the_pause(tmp_path, edit, is_refused):
    file = File(tmp_path / "app.cluster.yml")
    file.pause()
    written = {**json.loads(file.path.read_text())["topologies"]["chat"], **edit}
    file.path.write_text(json.dumps({"topologies": {written.pop("name", "chat"): written}}))
    with pytest.raises(PluginError, match="was not installed") if is_refused else nullcontext():
        scheduled(file).refuse_unseen_pauses(None)


@pytest.mark.parametrize(
    ("place", "is_cron", "is_refused"),
    [
        ("host localhost", False, False),
        ("host localhost", True, True),
        ("host web1", False, True),
        ("AWX", False, True),
    ],
)
def test_installation_without_a_trial_accepts_a_pause_in_the_state_that_it_keeps(
    tmp_path, monkeypatch, place, is_cron, is_refused
):
    monkeypatch.setattr(schedules, "SCHEDULE_DIRECTORIES", (f"{tmp_path}/var/{{}}", f"{tmp_path}/cron/{{}}"))
    install(tmp_path)
    (tmp_path / "etc-nightly.pauses").rmdir()  # a notice would outlast a change of the back end
    assert not is_schedule_paused(tmp_path, monkeypatch)
    file = File(tmp_path / "app.cluster.yml")
    file.pause()
    with pytest.raises(PluginError, match="was not installed") if is_refused else nullcontext():
        scheduled(file, place).refuse_unseen_pauses(None, is_cron)


@pytest.mark.parametrize(
    ("path", "nodes", "is_refused"),
    [
        pytest.param("staging", [OTHERS], True, id="a copy for staging"),
        pytest.param("moved", [], False, id="a moved file"),
        pytest.param("production", [OTHERS], False, id="an edited file"),
    ],
)
def test_schedule_is_not_replaced_by_one_of_other_clusters(tmp_path, path, nodes, is_refused):
    old = scheduled(File(tmp_path / "production/app.cluster.yml")).record
    new = scheduled(File(tmp_path / path / "app.cluster.yml", *nodes)).record
    with pytest.raises(PluginError, match="another schedule_name") if is_refused else nullcontext():
        refuse_replacement(old, new)
    assert ("No longer: chat" in describe_healed(old, new)) == is_refused


def static_file(path, name, node):
    path.parent.mkdir(exist_ok=True)
    path.write_text(json.dumps({"topologies": {name: {"strategy": "static", "config": {"nodes": [node]}}}}))
    return ScheduledTopologies("nightly", "namespace ops", [str(path)], ()).full_record


@pytest.mark.parametrize("stored", ["host", "rendered ConfigMap", "annotation"])
@pytest.mark.parametrize(("node", "is_refused"), [("a@10.0.0.1", False), ("a@10.0.0.2", True)])
def test_each_form_of_an_installed_schedule_shows_its_clusters(tmp_path, stored, node, is_refused):
    (tmp_path / ".git").mkdir()
    production, staging = tmp_path / "production/app.cluster.yml", tmp_path / "staging/app.cluster.yml"
    record, new = static_file(production, "chat", "a@10.0.0.1"), static_file(staging, "chat", node)
    if stored == "host":
        old = installed.read_host_record(b64encode(json.dumps(record._asdict()).encode()))
    elif stored == "annotation":
        metadata = {"name": "nightly", "annotations": {"selfheal.cluster/heals": installed.encode_annotation(record)}}
        old = installed.read_config_map_record({"metadata": metadata}, record.place)
    else:
        data = {"app.cluster.yml": production.read_text(), "hook.j2": "{% a: ["}
        old = installed.read_config_map_record({"metadata": {"name": "nightly"}, "data": data}, record.place)
    with pytest.raises(PluginError, match="another schedule_name") if is_refused else nullcontext():
        refuse_replacement(old, new)


def test_record_with_only_names_is_judged_by_them(tmp_path):
    old = static_file(tmp_path / "a.cluster.yml", "chat", "a@10.0.0.1")
    large = old._replace(clusters={"chat": {"nodes": {f"a@host{number}": None for number in range(10_000)}}})
    names = schedules.parse_record(installed.encode_annotation(large).encode())
    refuse_replacement(names, static_file(tmp_path / "b.cluster.yml", "chat", "a@10.0.0.2"))
    with pytest.raises(PluginError, match="another schedule_name"):
        refuse_replacement(names, static_file(tmp_path / "b.cluster.yml", "web", "a@10.0.0.2"))


def test_summary_names_the_topologies_that_a_schedule_heals_and_has_dropped(tmp_path):
    new = scheduled(File(tmp_path / "app.cluster.yml")).record
    old, file = new._replace(topologies=["chat", "kv"]), tmp_path / "app.cluster.yml"
    refuse_replacement(old, new)
    assert describe_healed(None, new) == f"chat ({file})"
    assert describe_healed(old, new) == f"chat ({file}). No longer: kv ({file})"


def test_schedules_of_one_name_in_two_clusters_keep_their_records_until_their_removal(tmp_path):
    production, staging = (
        File(tmp_path / "production/app.cluster.yml"),
        File(tmp_path / "staging/app.cluster.yml", OTHERS),
    )
    for file in (production, staging):
        scheduled(file).keep_record(True)
    scheduled(staging).keep_record(False)
    staging.pause()
    for name in ("chat", "talk"):
        with pytest.raises(StateError, match="would not see the pause"):
            File(production.path, name=name).pause()
    ScheduledTopologies("nightly", "namespace ops", [], ()).keep_record(False)
    production.pause()
