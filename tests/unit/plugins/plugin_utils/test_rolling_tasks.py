# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which task files of the playbook ``rolling`` begin on the member's host, and which would act on the controller."""

import json
from functools import reduce
from pathlib import Path
from typing import Any

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._rolling.delegation import DelegationCheck
from ansible_collections.selfheal.cluster.plugins.plugin_utils._rolling.tasks import TaskFile

HOST = {"delegate_to": "{{ rolling_node.host }}"}
PLAIN = {"systemd_service": {"name": "etcd"}}
RESTART = {**PLAIN, **HOST}
FILES = {
    "nested.yml": [PLAIN],
    "etcd/tasks/main.yml": [{"debug": {}}, {"template": {}}],
    "other_user/tasks/main.yml": [PLAIN],
    "other_user/defaults/main.yml": {"ansible_user": "admin"},
    "with_handler/handlers/main.yml": [PLAIN],
    "dependent/tasks/main.yml": [PLAIN],
    "dependent/meta/main.yml": {"dependencies": ["power_on"]},
    "wrapper/meta/main.yml": {"dependencies": ["wrapper", {"role": "dependent"}]},
    "placed/meta/main.yml": {"dependencies": [{"role": "dependent", **HOST}]},
    "deep/tasks/main.yml": [{"include_tasks": "setup/all.yml"}],
    "deep/tasks/setup/all.yml": [{"include_tasks": "restart.yml"}],
    "deep/tasks/restart.yml": [PLAIN],
    "team/caller/tasks/main.yml": [{"include_role": {"name": "neighbour"}}],
    "team/neighbour/tasks/main.yml": [PLAIN],
    "team/caller/extra/other.yml": [{"include_role": {"name": "neighbour"}}],
    "itself.yml": [{"include_tasks": "itself.yml"}],
    "untidy.yml": [None, PLAIN],
    "empty.yml": None,
}


def render(text: str) -> Any:
    return Templar(variables={"known": "nested"}).template(trust_as_template(text))


def task_file(directory: Path, tasks: list[Any]) -> TaskFile:
    for name, content in {**FILES, "tasks.yml": tasks}.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(json.dumps(content))
    return TaskFile("tasks.yml", None, DataLoader(), render)


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    "tasks",
    [
        [RESTART],
        [{"debug": {}}, {"shell": "reboot", "become": True, **HOST}],
        [{"block": [PLAIN], **HOST}],
        [{"import_tasks": "nested.yml", **HOST}],
        [{"include_role": {"name": "etcd", "apply": HOST}, "tags": "always"}],
    ],
)
def test_first_task_needs_the_host(tmp_path: Path, tasks: list[Any]) -> None:
    assert task_file(tmp_path, tasks).begins_on_member_host()


@pytest.mark.parametrize(
    "tasks",
    [
        [{"command": "ipmitool power on"}, RESTART],
        [{"debug": {}, **HOST}],
        [{"wait_for_connection": {}, **HOST}],
        [{"meta": "reset_connection", **HOST}],
        [{"no.such.action": {}, **HOST}],
        [{**RESTART, "when": "is_due"}],
        [{**RESTART, "tags": ["never"]}],
        [{**RESTART, "remote_user": "admin"}],
        [{**RESTART, "ignore_unreachable": True}],
        [{**RESTART, "vars": {"ansible_port": 2222}}],
        [{"set_fact": {"ansible_user": "admin"}}, RESTART],
        [{"block": [RESTART], "connection": "local"}],
        [{"include_tasks": {"file": "{{ name }}.yml", "apply": HOST}}, RESTART],
        [{"import_tasks": "tasks.yml"}],
        [{"include_role": {"name": "other_user", "apply": HOST}}],
        [{"include_role": {"name": "dependent", "apply": HOST}}],
    ],
)
def test_tasks_may_work_although_the_host_is_unreachable(tmp_path: Path, tasks: list[Any]) -> None:
    assert not task_file(tmp_path, tasks).begins_on_member_host()


def test_only_tasks_that_load_other_files_may_have_handlers(tmp_path: Path) -> None:
    assert not task_file(tmp_path, [RESTART]).may_have_handlers
    for task in ({"block": [{"import_role": {"name": "etcd"}}]}, {"action": "include_tasks handlers.yml"}):
        assert task_file(tmp_path, [task]).may_have_handlers


@pytest.mark.parametrize(
    "tasks",
    [
        [PLAIN],
        [RESTART, {"ansible.builtin.reboot": None}],
        [{"action": "apt name=etcd"}],
        [{"block": [RESTART], "always": [{"community.general.supervisorctl": {}}]}],
        [{"include_tasks": "nested.yml"}],
        [{"include_tasks": "nested.yml", **HOST}],
        [{"import_role": {"name": "with_handler"}}],
        [{"include_role": "name=with_handler"}],
        [{"include_role": {"name": "wrapper"}}],
        [{"include_role": {"name": "deep"}}],
        [{"include_role": {"name": "selfheal.cluster.schedule", "tasks_from": "systemd/stop"}}],
        [{"include_role": {"name": "team/caller"}}],
        [{"include_tasks": "untidy.yml"}],
        [{"action": {"module": "include_tasks", "file": "nested.yml"}}],
        [{"action": {"module": "command systemctl restart etcd"}}],
        [{"shell": "creates=/run/done;reboot"}],
        [{"command": "DEBIAN_FRONTEND=noninteractive apt-get install etcd=3.5"}],
        [{"include_tasks": "file=nested.yml"}],
        [{"action": "include_tasks nested.yml"}],
        [{"include_tasks": None, "args": {"file": "nested.yml"}}],
        [{"include_tasks": "{{ known }}.yml"}],
        [{"include_tasks": "{{ name }}.yml"}],
        [reduce(lambda task, _level: {"block": [task]}, range(12), PLAIN)],
        [{**PLAIN, "delegate_to": ""}],
        [{**PLAIN, "connection": "ssh"}],
        [{"action": "{{ ansible_facts.pkg_mgr }} name=etcd"}],
        [{"action": {"module": "service", "name": "etcd"}}],
        [{"command": "systemctl restart --no-block {{ unit }}"}],
        [{"shell": {"cmd": "sync && sudo /sbin/shutdown -r +1"}}],
        [{"command": {"argv": ["apt-get", "-y", "install", "etcd"]}}],
    ],
)
def test_restart_on_the_controller_is_refused(tmp_path: Path, tasks: list[Any]) -> None:
    with pytest.raises(OptionError, match="has no delegate_to"):
        task_file(tmp_path, tasks)


@pytest.mark.parametrize(
    "tasks",
    [
        [{**PLAIN, "delegate_to": "localhost"}],
        [{"command": "kubectl delete pod a"}, {"uri": {}, "vars": {"service": "etcd"}}, {"service_facts": None}],
        [{"include_tasks": {"file": "nested.yml", "apply": HOST}}],
        [{"import_role": {"name": "with_handler"}, **HOST}],
        [{"include_tasks": {"file": "{{ name }}.yml", "apply": {"delegate_to": "localhost"}}}],
        [{"block": [{"include_tasks": "{{ name }}.yml"}, {"include_role": {"name": "deep"}}], **HOST}],
        [{"include_role": {"name": "placed"}}],
        [{"include_tasks": name} for name in ("itself.yml", "empty.yml", "team/caller/extra/other.yml")],
        [{"include_role": {"name": "etcd", "public": "{{ unknown }}"}}],
        [{"local_action": "debug", **PLAIN}],
        [{"action": "include_tasks", "args": {"file": "nested.yml", "apply": HOST}}],
        [{"action": "include_tasks", "args": {"file": "empty.yml"}}],
        [{**PLAIN, "connection": "local"}, {"local_action": "service name=haproxy"}],
        [{"shell": "ssh {{ host | quote }} 'sync; reboot'"}, {"command": "systemctl -H kv1 restart etcd"}],
        [{"command": "kubectl rollout restart sts/etcd"}, {"command": "./reboot-vm kv1"}],
        [{"command": "systemctl is-active haproxy"}, {"command": {"argv": ["ssh", "kv1", "sync; reboot"]}}],
    ],
)
def test_task_that_is_meant_for_its_machine_is_accepted(tmp_path: Path, tasks: list[Any]) -> None:
    assert task_file(tmp_path, tasks).path


@pytest.mark.parametrize(("action", "place"), [("include_tasks", "to its apply"), ("import_tasks", "to it")])
def test_advice_for_unknown_tasks_names_the_place_that_reaches_them(tmp_path: Path, action: str, place: str) -> None:
    with pytest.raises(OptionError, match=rf"{place}\. For the controller"):
        task_file(tmp_path, [{action: "{{ name }}.yml"}])


def test_file_that_includes_itself_is_read_once(tmp_path: Path) -> None:
    task_file(tmp_path, [{"include_tasks": "tasks.yml"}, RESTART])
    check = DelegationCheck(DataLoader(), render)
    check.check_file(tmp_path / "tasks.yml")
    assert [one.action for one in check.found].count("systemd_service") == 1
