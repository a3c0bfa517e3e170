# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which settings make the collection's steps on the controller use ``become``, and what a module then knows."""

import json
import re

import pytest

from tests.harness.ansible.command import Ansible

pytestmark = pytest.mark.long

HOSTS = """
[root]
by_group
[root:vars]
ansible_become=yes
[topologies]
by_line ansible_become=true
refusing ansible_become=false
[topologies:children]
root
[all:vars]
ansible_become_user=nobody
ansible_become_exe=/bin/false
"""
OWN = {"by_group", "by_line", "by_file"}


@pytest.mark.parametrize(
    ("playbook", "arguments", "files", "expected"),
    [
        ("status", [], {"group_vars/all.yml": "ansible_become: true"}, OWN),
        ("pause", ["-e", "for=1h"], {"ansible.cfg": "[privilege_escalation]\nbecome = true"}, OWN),
        ("pause", ["-e", "for=1h", "--become"], {}, {*OWN, "plain"}),
    ],
    ids=["group all", "ansible.cfg", "command line"],
)
def test_only_a_topologys_own_variables_and_the_command_line_turn_on_become(
    ansible: Ansible, playbook: str, arguments: list[str], files: dict[str, str], expected: set[str]
) -> None:
    topology = {"strategy": "static", "config": {"nodes": []}, "policy": {"allow_empty": True}}
    topologies = {name: {**topology, "driver_config": {"cookie": "not-in-use"}} for name in (*OWN, "plain", "refusing")}
    cluster = json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": topologies})
    own = {"hosts": HOSTS, "app.cluster.yml": cluster, "host_vars/by_file.yml": "ansible_become: true"}
    for name, text in {**own, **files}.items():
        (ansible.home / name).parent.mkdir(exist_ok=True)
        (ansible.home / name).write_text(text)
    run = ansible.playbook(f"selfheal.cluster.{playbook}", "-i", "app.cluster.yml", "-i", "hosts", *arguments)
    assert set(re.findall(r"^fatal: \[(\w+)\].*become success", run.stdout, re.MULTILINE)) == expected, run.output


@pytest.mark.parametrize("schedule", ["", "heal"])
def test_module_with_become_knows_whether_a_schedule_has_started_it(ansible: Ansible, schedule: str) -> None:
    """Otherwise it would count as a run by hand, which may remove the members that an old list has never had."""
    sudo = ansible.home / "sudo"  # like the real one, it drops the environment
    sudo.write_text('#!/bin/bash\nexec env -i PATH="$PATH" HOME="$HOME" LC_ALL=C.UTF-8 sh -c "${@: -1}"\n')
    sudo.chmod(0o755)
    options = {
        "strategy": "static",
        "config": {"nodes": []},
        "policy": {"allow_empty": True},
        "driver_config": {"cookie": "not-in-use"},
        "memory": str(ansible.home / "state"),
    }
    task = {"selfheal.cluster.membership": options, "become": True, "become_exe": str(sudo)}
    play = {"hosts": "localhost", "gather_facts": False, "tasks": [task]}
    run = ansible.playbook([play], SELFHEAL_CLUSTER_SCHEDULE=schedule, ANSIBLE_BECOME_ALLOW_SAME_USER="true").ok()
    assert bool(run.results[-1]["result"]["memory"]["scheduled"]) == bool(schedule)
