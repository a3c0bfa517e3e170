# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Members of etcd that a playbook adds, has started by a task file, and gives their vote, in one run."""

from __future__ import annotations

import json
import re
import threading
from pathlib import Path

import pytest
import yaml

from tests.harness.ansible.command import Ansible
from tests.harness.etcd import Member, etcds, hex_ids
from tests.harness.waiting import wait_until

STARTS = """
- name: Ask for it
  ansible.builtin.copy:
    content: "{{ converge_event | to_json }}"
    dest: "{{ topology_directory }}/wanted-{{ converge_event.node }}"
    mode: "0600"
- name: Wait until it runs
  ansible.builtin.wait_for:
    path: "{{ topology_directory }}/runs-{{ converge_event.node }}"
    timeout: 60
"""


def _starts(newcomer: Member, members: list[Member], directory: Path, over: threading.Event) -> None:
    """What happens on its host. The member ends with this thread."""
    wanted = directory / f"wanted-{newcomer.name}"
    wait_until(wanted.exists, 120, "the task file")
    start = json.loads(wanted.read_text())["start"]
    assert f"{newcomer.name}={newcomer.peer_url}" in start["ETCD_INITIAL_CLUSTER"].split(",")
    running = [member for member in members if f"{member.name}=" in start["ETCD_INITIAL_CLUSTER"]]
    newcomer.start(joins=running)
    wait_until(newcomer.is_healthy, 60, f"{newcomer.name}, whose log ends with {newcomer.log()}")
    (directory / f"runs-{newcomer.name}").touch()
    over.wait()


@pytest.mark.long
def test_one_run_replaces_two_members(ansible: Ansible, tmp_path: Path) -> None:
    (tmp_path / "start.yml").write_text(STARTS)
    with etcds(1) as members:
        newcomers = [members.newcomer(), members.newcomer()]
        everyone = [*members, *newcomers]
        topology = {
            "strategy": "static",
            "config": {"nodes": [node.node for node in everyone]},
            "driver": "etcd",
            "on_awaiting_start": "start.yml",
        }
        file = tmp_path / "kv.cluster.yml"
        file.write_text(yaml.safe_dump({"plugin": "selfheal.cluster.nodes", "topologies": {"kv": topology}}))
        over = threading.Event()
        for newcomer in newcomers:
            threading.Thread(target=_starts, args=(newcomer, everyone, tmp_path, over), daemon=True).start()
        run = ansible.playbook("selfheal.cluster.converge", "-i", str(file)).ok()
        status = ansible.playbook("selfheal.cluster.status", "-i", str(file), "-v").ok()
        ids = hex_ids(members[0])
        over.set()
    assert "kv whole 3/3" in " ".join(run.output.split()), run.output
    assert "  kv: promoted kv3" in run.stdout.splitlines()
    listed = re.findall(r"^  (kv\d) +(\w+) +(leader|voter) +running +3\.", status.stdout, re.MULTILINE)
    assert [name for name, _id, _role in listed] == ["kv1", "kv2", "kv3"], status.stdout
    assert {number for _name, number, _role in listed} == set(ids)
    assert "quorum 2: 1 failure tolerated" in status.stdout
    assert "kv: 3 desired, 3 members, quorum 2" in status.stdout
