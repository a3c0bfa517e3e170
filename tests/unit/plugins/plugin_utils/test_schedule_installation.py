# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests what stops the installation of a schedule: the user's own files, and the outcome of the trial."""

import os
import pwd
import sys
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.action.schedule_step import _judge_trial
from ansible_collections.selfheal.cluster.plugins.modules.schedule_files import _install
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.trial import TrialOutcome, format_trial_line
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule import own_installation


def install(directory: Path, name: str, check_mode: bool = False) -> dict[str, bool]:
    files = [{"path": name, "content": "bmV3", "executable": False}]
    params = {"directory": directory, "owner": "root", "files": files, "prune": True, "lock": None, "lock_timeout": 0}
    return _install(params, check_mode)


@pytest.fixture(autouse=True)
def _leave_the_process_unchanged(monkeypatch: pytest.MonkeyPatch) -> None:
    for function in ("os.chown", "os.umask", "signal.pthread_sigmask"):
        monkeypatch.setattr(function, lambda *_arguments: None)


@pytest.mark.parametrize(("own", "wanted"), [("site.yml", "site.yml"), ("pki/ca.key", "pki"), ("pki", "pki/ca.key")])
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


def test_files_that_the_role_did_not_install_stay(tmp_path: Path) -> None:
    install(tmp_path, "old.yml")
    (tmp_path / "notes.yml").touch()
    install(tmp_path, "new.yml")
    assert sorted(os.listdir(tmp_path)) == [".sources", "new.yml", "notes.yml"]


def test_directory_of_the_schedule_may_be_a_link(tmp_path: Path) -> None:
    (tmp_path / "volume").mkdir()
    (tmp_path / "selfheal").symlink_to("volume")
    install(tmp_path / "selfheal", "hosts")
    assert (tmp_path / "selfheal").is_symlink()
    assert (tmp_path / "volume/hosts").read_text() == "new"


def trial_line(**fields: Any) -> str:
    return format_trial_line(TrialOutcome([], [], {}, {}, None, [], [], {})._replace(**fields))


def judge(outcome: dict[str, Any] | None, **options: Any) -> list[str]:
    output = 'selfheal.cluster trial: {"table": []}' if outcome is None else trial_line(**outcome)
    usual = dict.fromkeys(("topologies", "own_playbook", "obstacle", "consequence"), "")
    return _judge_trial({"output": output, **usual, "uses_ssh": False, **options})


@pytest.mark.parametrize(
    ("outcome", "options", "error"),
    [
        ({"unknown_user": 1000}, {"uses_ssh": True}, "no user with the ID 1000"),
        ({"warnings": {"chat": "discovery failed"}}, {}, "'chat': discovery failed.*schedule_trial=false"),
        (None, {"obstacle": "no pod."}, "no result: no pod.*schedule_trial=false"),
        (None, {}, "reported no result.*another release of the collection, update it"),
    ],
)
def test_trial_that_does_not_prove_the_job_fails_the_installation(outcome, options, error: str) -> None:
    with pytest.raises(PluginError, match=error):
        judge(outcome, **options)


@pytest.mark.parametrize(("user", "uses_ssh"), [(1000, False), (None, True)])
def test_image_needs_the_pods_user_only_for_ssh(user: int | None, uses_ssh: bool) -> None:
    assert judge({"unknown_user": user}, uses_ssh=uses_ssh) == []


@pytest.mark.parametrize(
    ("program", "path", "is_private"),
    [("/opt/run", "/opt", False), ("{home}/venv/run", "/opt", True), ("/opt/run", "{home}", True)],
)
def test_only_an_installation_in_the_home_directory_runs_as_its_user(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, program: str, path: str, is_private: bool
) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr(Path, "lstat", lambda _path: Mock(st_uid=0))
    monkeypatch.setattr(own_installation, "_SYSTEM_WIDE", str(tmp_path / "shared"))
    monkeypatch.setattr(own_installation, "_SYSTEM_CONFIG", str(tmp_path / "ansible.cfg"))
    program, path = program.format(home=tmp_path), path.format(home=tmp_path)
    find = partial(own_installation.find_own_installation, program, [path, str(tmp_path / "absent")])
    assert (find().program, find().collections_path.split(":")[1:], bool(find().user)) == (program, [path], is_private)
    (tmp_path / "ansible.cfg").write_text("[defaults]\ncollections_path = /opt\n")
    assert find()[1:] == ("", "")
    (tmp_path / "ansible.cfg").rename(tmp_path / "gone")
    (tmp_path / "shared").mkdir()
    assert find()[1:] == ("", "")


@pytest.mark.parametrize("is_system_wide", [False, True])
@pytest.mark.parametrize("owned", ["venv", "venv/bin", "venv/bin/ansible-playbook", ""])
def test_root_does_not_run_an_installation_that_another_user_can_change(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, owned: str, is_system_wide: bool
) -> None:
    """Root runs the role, as with sudo. An empty ``owned`` is the installation of root."""
    program, nobody = tmp_path / "venv/bin/ansible-playbook", pwd.getpwnam("nobody")
    program.parent.mkdir(parents=True)
    program.touch(0o755)
    monkeypatch.setenv("HOME", str(tmp_path / "root"))
    monkeypatch.setattr(sys, "executable", str(program.with_name("python")))
    monkeypatch.setattr(os, "getuid", lambda: 0)
    monkeypatch.setattr(own_installation, "_SYSTEM_PATH", str(tmp_path))
    monkeypatch.setattr(own_installation, "_has_system_wide_collection", lambda: is_system_wide)
    owners = {tmp_path / (owned or "absent"): nobody.pw_uid}
    monkeypatch.setattr(Path, "lstat", lambda path: Mock(st_uid=owners.get(path, 0)))
    found = own_installation.find_own_installation("", [])
    assert (found.program, found.user) == (str(program), "nobody" if owned else "")


def test_variable_that_the_users_own_playbook_may_set_does_not_fail_the_trial() -> None:
    output = trial_line(topologies=["chat"], mistakes={"chat": "'cookie' is undefined"})
    options = {"output": output, "topologies": ["chat"], "obstacle": "", "consequence": "", "own_playbook": ""}
    with pytest.raises(PluginError, match="'cookie' is undefined"):
        _judge_trial(options)
    (warning,) = _judge_trial({**options, "own_playbook": "/srv/heal.yml"})
    assert "'cookie' is undefined. The trial does not run /srv/heal.yml" in warning
    with pytest.raises(PluginError, match="'web': was not loaded"):
        _judge_trial({**options, "own_playbook": "/srv/heal.yml", "topologies": ["chat", "web"]})
