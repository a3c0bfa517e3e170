# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests what stops the installation of a schedule: the user's own files, and the outcome of the trial."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.action.schedule_step import _judge_trial
from ansible_collections.selfheal.cluster.plugins.modules.schedule_files import _install
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError


def install(directory: Path, name: str, check_mode: bool = False) -> dict[str, bool]:
    files = [{"path": name, "content": "bmV3", "executable": False}]
    params = {"directory": directory, "owner": "root", "files": files, "prune": True, "lock": None, "lock_timeout": 0}
    return _install(params, check_mode)


@pytest.fixture(autouse=True)
def _leave_the_process_unchanged(monkeypatch: pytest.MonkeyPatch) -> None:
    for function in ("os.chown", "os.umask", "signal.pthread_sigmask"):
        monkeypatch.setattr(function, lambda *_arguments: None)


@pytest.mark.parametrize(("own", "wanted"), [("ca.key", "ca.key"), ("pki/ca.key", "pki"), ("pki", "pki/ca.key")])
def test_only_files_of_an_earlier_installation_are_replaced(tmp_path: Path, own: str, wanted: str) -> None:
    (tmp_path / own).parent.mkdir(exist_ok=True)
    (tmp_path / own).write_text("old")
    for check_mode in (True, False):
        with pytest.raises(FileExistsError, match=f"{own} is in the way"):
            install(tmp_path, wanted, check_mode)
    assert (os.listdir(tmp_path), (tmp_path / own).read_text()) == ([own.partition("/")[0]], "old")
    (tmp_path / ".sources").write_text(own)
    install(tmp_path, wanted)
    assert (tmp_path / wanted).read_text() == "new"


def test_directory_of_the_schedule_may_be_a_link(tmp_path: Path) -> None:
    (tmp_path / "volume").mkdir()
    (tmp_path / "selfheal").symlink_to("volume")
    install(tmp_path / "selfheal", "hosts")
    assert (tmp_path / "selfheal").is_symlink()
    assert (tmp_path / "volume/hosts").read_text() == "new"


@pytest.mark.parametrize(("user", "has_tasks", "count"), [(1000, True, 1), (1000, False, 0), (None, True, 0)])
def test_image_without_the_pods_user_is_reported_if_there_are_hooks(user: int, has_tasks: bool, count: int) -> None:
    outcome = {"table": [], "topologies": [], "mistakes": {}, "warnings": {}, "unknown_user": user}
    output = f"selfheal.cluster trial: {json.dumps(outcome)}"
    warnings = _judge_trial({"output": output, "topologies": [], "own_playbook": "", "has_tasks": has_tasks})
    assert ["no user with the ID 1000" in warning for warning in warnings] == [True] * count


def test_variable_that_the_users_own_playbook_may_set_does_not_fail_the_trial() -> None:
    outcome = {"table": [], "topologies": ["chat"], "mistakes": {"chat": "'cookie' is undefined"}, "warnings": {}}
    output = f"selfheal.cluster trial: {json.dumps(outcome)}"
    options = {"output": output, "topologies": ["chat"], "obstacle": "", "consequence": "", "own_playbook": ""}
    with pytest.raises(PluginError, match="'cookie' is undefined"):
        _judge_trial(options)
    (warning,) = _judge_trial({**options, "own_playbook": "/srv/heal.yml"})
    assert "'cookie' is undefined. The trial does not run /srv/heal.yml" in warning
    with pytest.raises(PluginError, match="'web': was not loaded"):
        _judge_trial({**options, "own_playbook": "/srv/heal.yml", "topologies": ["chat", "web"]})
