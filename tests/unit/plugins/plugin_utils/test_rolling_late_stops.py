# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tasks whose restart comes after they have returned, and the harmless tasks that look the same."""

import json

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._rolling.tasks import TaskFile

UPGRADE = {"ansible.builtin.apt": {"upgrade": "dist"}}
RESTART = {"service": "name=etcd state=restarted"}
REBOOT = {"command": "shutdown -r +1"}
NO_BLOCK = {"systemd": {"name": "etcd", "state": "restarted", "no_block": True}}
POST = {"uri": {"url": "http://api.test/restart", "method": "post"}}


@pytest.fixture
def load(tmp_path):
    def load_tasks(*tasks, delegate_to="{{ rolling_node.host }}"):
        (tmp_path / "tasks.yml").write_text(json.dumps([{"block": tasks, "delegate_to": delegate_to}]))
        return TaskFile(str(tmp_path / "tasks.yml"), None, DataLoader(), str)

    return load_tasks


@pytest.mark.parametrize(
    "first",
    [
        UPGRADE,
        RESTART,
        {"shell": "apt-get update && apt-get install -y etcd"},
        {"shell": "systemctl stop haproxy; systemctl restart etcd"},
        {"service": {"name": "etcd", "state": "{{ wanted }}"}},
    ],
)
@pytest.mark.parametrize(
    "late",
    [
        REBOOT,
        NO_BLOCK,
        {"command": {"argv": ["systemctl", "restart", "--no-block", "a"]}},
        {"community.general.shutdown": {"delay": 60}},
    ],
)
def test_scheduled_restart_after_a_possible_restart_is_refused(load, first, late):
    with pytest.raises(OptionError, match="returns before the member stops"):
        load(first, late)


@pytest.mark.parametrize(
    "tasks",
    [
        [REBOOT],
        [{"template": {"src": "a", "dest": "b"}}, NO_BLOCK],
        [UPGRADE, RESTART, {"ansible.builtin.reboot": {}}],
        [{"service": {"name": "etcd", "state": "stopped"}}, REBOOT],
        [{"command": "systemctl stop etcd"}, REBOOT],
        [{"systemd": {"daemon_reload": True}}, NO_BLOCK],
        [UPGRADE, {"command": "systemctl start --no-block etcd"}],
        [UPGRADE, {"systemd": {"name": "etcd", "state": "started", "no_block": True}}],
        [UPGRADE, {"command": "shutdown -c"}],
        [UPGRADE, {"apt": {"name": "etcd", "dpkg_options": "no_block=true"}}],
        [UPGRADE, {"script": "./note.sh --no-block"}],
        [UPGRADE, {"command": "redis-cli shutdown save"}],
    ],
)
def test_single_or_blocking_restart_is_accepted(load, tasks):
    assert not load(*tasks).has_unreported_restart


@pytest.mark.parametrize(
    ("tasks", "is_unreported"),
    [
        ([POST, {"debug": {}}], True),
        ([{**REBOOT, "changed_when": False}], True),
        ([{**REBOOT, "changed_when": False, "when": "is_due"}], False),
        ([POST, RESTART], False),
        ([{"command": "uptime", "changed_when": False}], False),
        ([{"debug": {}, "vars": {"method": "POST"}}], False),
        ([POST, {"command": "kubectl delete pod a"}], False),
        ([POST, {"kubernetes.core.k8s": {"state": "absent"}}], False),
        ([{**POST, "changed_when": "result.json.restarted"}], False),
        ([{"uri": {"url": "http://api.test/health"}}], False),
    ],
)
def test_restart_that_no_task_reports_is_expected(load, tasks, is_unreported):
    assert load(*tasks).has_unreported_restart == is_unreported


@pytest.mark.parametrize("command", ["sh -c 'systemctl restart etcd'", "/etc/init.d/etcd restart"])
def test_restart_in_a_subshell_or_by_an_init_script_must_be_delegated(load, command):
    with pytest.raises(OptionError, match="has no delegate_to"):
        load({"command": command}, delegate_to=None)


def test_refusal_names_the_first_restart(load):
    with pytest.raises(OptionError, match="'apt' in .* may restart the member earlier"):
        load(UPGRADE, RESTART, REBOOT)


def test_keywords_of_an_include_do_not_hide_an_unreported_restart(load, tmp_path):
    (tmp_path / "post.yml").write_text(json.dumps([POST]))
    assert load({"name": "Restart", "import_tasks": "post.yml"}).has_unreported_restart


@pytest.mark.parametrize(
    ("task", "may_reboot"),
    [
        ({"ansible.builtin.reboot": None, "when": "is_needed"}, True),
        ({"community.general.shutdown": {}}, True),
        ({"amazon.aws.ec2_instance": {"state": "rebooted"}}, True),
        (REBOOT, True),
        ({"shell": "sleep 2 && /sbin/reboot"}, True),
        ({"command": {"argv": ["systemctl", "poweroff"]}}, True),
        ({"shell": "ssh db1 'sudo shutdown now'"}, True),
        *(({"shell": one}, True) for one in ("shutdown --no-wall -r now", "init 6", "halt -p", "echo reboot | at now")),
        ({"shell": "systemctl restart redis  # no reboot needed\nlogger restart without reboot"}, False),
        ({"shell": "erl -eval 'halt().'"}, False),
        (RESTART, False),
        ({"command": "test -f /var/run/reboot-required"}, False),
        ({"command": "redis-cli -p 7000 shutdown now"}, False),
        ({"command": "rabbitmqctl shutdown"}, False),
        ({"shell": "echo no reboot needed; shutdown -c"}, False),
    ],
)
def test_task_that_may_stop_the_whole_machine_is_found(load, task, may_reboot):
    assert bool(load(task).reboot_task) == may_reboot
