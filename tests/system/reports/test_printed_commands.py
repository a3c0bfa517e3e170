# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A printed command works in a shell, on the same cluster and state as the run that printed it."""

import json

import pytest

from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import beams, is_whole, join, static_mesh

pytestmark = pytest.mark.long


@pytest.mark.parametrize("selected_by", ["environment", "extra variable"])
def test_command_of_a_report_has_the_inventories_the_vault_password_and_the_state(ansible, selected_by):
    project = ansible.home / "my project"
    (project / "group_vars").mkdir(parents=True)
    (project / "pass word").write_text("hush-hush")
    (project / "hosts").write_text("web1 ansible_host=127.0.0.1\n")
    (secrets := project / "group_vars" / "all.yml").write_text("token: hush-hush\n")
    vault = ("--vault-password-file", str(project / "pass word"))
    ansible.run("ansible-vault", "encrypt", *vault, str(secrets)).ok()
    with beams(1) as nodes:
        file = write(project, {"chat": static_mesh(nodes)}, discover=False)
        options, environment = [*vault], {"ANSIBLE_INVENTORY": f"{project / 'hosts'},{file}"}
        if selected_by == "environment":
            environment["SELFHEAL_CLUSTER_MEMORY"] = str(project / "the state")
        else:
            options += "-e", json.dumps({"topology_memory": str(project / "the state")})
        paused = ansible.playbook("selfheal.cluster.pause", *options, "-e", "for=1h", **environment).ok()
        ansible.paste(paused, "To resume").ok()
        shown = ansible.playbook("selfheal.cluster.status", *options, **environment).ok().stdout
    assert "chat: was resumed" in shown
    assert "hush" not in paused.stdout


def test_command_in_a_modules_finding_removes_the_member(ansible):
    with beams(3) as nodes:
        join(nodes)
        file = write(ansible.home, {"chat": static_mesh(nodes[:2], policy={"scope": ["*"]})}, discover=False)
        (finding,) = (
            one
            for one in ansible.module("selfheal.cluster.membership", "-i", str(file), topology="chat")["findings"]
            if one["code"] == "guests"
        )
        ansible.paste_line(finding["message"]).ok()
        assert is_whole(nodes[:2])


def test_command_selects_the_host_of_a_topology_whose_state_has_another_name(ansible):
    with beams(3) as nodes:
        join(nodes)
        options = static_mesh(nodes[:2], policy={"scope": ["*"]}, name="chat")
        hosts = {"chat_prod": {f"topology_{key}": value for key, value in options.items()}}
        group = {"hosts": hosts, "vars": {"ansible_connection": "local"}}
        (file := ansible.home / "hosts.json").write_text(json.dumps({"topologies": group}))
        result = ansible.module("selfheal.cluster.membership", "-i", str(file), topology="chat_prod")
        (finding,) = (one for one in result["findings"] if one["code"] == "guests")
        assert " --limit chat_prod " in finding["message"]
        ansible.paste_line(finding["message"]).ok()
        assert is_whole(nodes[:2])
