# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which settings make the collection's steps on the controller use ``become``. Every use of it fails here."""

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
