# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for secrets and templates in an inventory file."""

import json
from functools import partial
from pathlib import Path

from tests.harness.ansible import inventories
from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import SECRET, TEMPLATE_TEXT, evaluate, static

write = partial(inventories.write, topology_hosts=True)


def test_plaintext_secret_is_hidden_from_inventory_output_but_available_to_tasks(
    ansible: Ansible, tmp_path: Path
) -> None:
    directory = tmp_path / 'it\'s "odd" {{ 1 }} é'
    directory.mkdir()
    file = write(directory, {"it.s-me": static("a@h", driver_config={"cookie": SECRET, "port": 4000})})
    listing = ansible.run("ansible-inventory", "--list", "--export", "-i", str(file)).ok()
    assert SECRET not in listing.output
    assert evaluate(ansible, file, "it.s-me", "topology_driver_config") == {"cookie": SECRET, "port": 4000}


def test_secret_tagged_unsafe_is_not_evaluated_as_a_template(ansible: Ansible, tmp_path: Path) -> None:
    topologies = (
        f"chat: {{strategy: static, config: {{nodes: []}}, driver_config: {{cookie: !unsafe '{TEMPLATE_TEXT}'}}}}"
    )
    file = write(tmp_path, topologies)
    assert evaluate(ansible, file, "chat", "topology_driver_config.cookie") == TEMPLATE_TEXT


def test_a_templated_secret_stays_a_template(ansible: Ansible, tmp_path: Path) -> None:
    template = "{{ lookup('ansible.builtin.env', 'CHAT_COOKIE') }}"
    file = write(tmp_path, {"chat": static("a@h", driver_config={"cookie": template})})
    ansible.environment["CHAT_COOKIE"] = SECRET
    data = ansible.inventory(file)
    assert data["_meta"]["hostvars"]["chat"]["topology_driver_config"] == {"cookie": template}
    assert evaluate(ansible, file, "chat", "topology_driver_config.cookie") == SECRET


def test_a_vaulted_secret_stays_encrypted(ansible: Ansible, tmp_path: Path) -> None:
    password = tmp_path / "password"
    password.write_text("a-password")
    ansible.environment["ANSIBLE_VAULT_PASSWORD_FILE"] = str(password)
    encrypted = ansible.run("ansible-vault", "encrypt_string", SECRET).ok().stdout
    block = "".join(f"\n      {line.strip()}" for line in encrypted.splitlines()[1:] if line.strip())
    topologies = (
        f"chat:\n  strategy: static\n  config: {{nodes: [a@h]}}\n  driver_config:\n    cookie: !vault |{block}\n"
    )
    file = write(tmp_path, topologies)
    assert SECRET not in ansible.run("ansible-inventory", "--list", "-i", str(file)).ok().output
    # Ansible redacts a decrypted value in all output.
    assert evaluate(ansible, file, "chat", "topology_driver_config.cookie | reverse") == SECRET[::-1]


def test_config_may_use_lookups_and_extra_variables(ansible: Ansible, tmp_path: Path) -> None:
    config = {"nodes": ["{{ base }}@{{ lookup('ansible.builtin.env', 'WHERE') }}"]}
    file = write(tmp_path, {"chat": {"strategy": "{{ 'static' }}", "config": config}})
    run = ansible.run("ansible-inventory", "--list", "-i", str(file), "-e", "base=app", WHERE="10.0.0.1").ok()
    assert json.loads(run.stdout)["cluster_chat"]["hosts"] == ["chat.app@10.0.0.1"]


def test_secret_that_a_command_prints_is_masked_in_warnings_and_errors(ansible: Ansible, tmp_path: Path) -> None:
    def echoing(word: str, code: int, **options: object) -> dict[str, object]:
        argv = ["sh", "-c", f"echo rejected {word} today >&2; echo []; exit {code}"]
        return {"strategy": "command", "config": {"argv": argv}, **options}

    topologies = {
        "plain": echoing("hunter-a", 0, driver_config={"cookie": "hunter-a"}),
        "templated": echoing("hunter-b", 1, driver_config={"cookie": "{{ magic }}"}),
        "variable": echoing("hunter-c", 0),
        "unresolved": echoing("nothing", 0, driver_config={"cookie": "{{ undefined_here }}"}),
    }
    for name, text in (
        ("group_vars/all", "magic: hunter-b"),
        ("host_vars/variable", "topology_driver_config: {cookie: hunter-c}"),
    ):
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).write_text(text)
    lookup = f"{{{{ query('selfheal.cluster.nodes', topology='looked_up', **{echoing('hunter-c', 0)!r}) | length }}}}"
    play = {"hosts": "variable", "gather_facts": False, "tasks": [{"ansible.builtin.debug": {"msg": lookup}}]}
    run = ansible.playbook([play], "-i", str(write(tmp_path, topologies))).ok()
    assert "hunter" not in run.output
    assert run.text.count("rejected ******** today") == 4, run.output
    assert "rejected nothing today" in run.text
