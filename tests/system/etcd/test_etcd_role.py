# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One playbook run adds etcd members, starts them with a task file, and promotes them."""

import json
import re
import sys
import threading
from pathlib import Path

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import write
from tests.harness.etcd import Member, etcds, hex_ids
from tests.harness.report.output import read_report
from tests.harness.waiting import wait_until

START_TASKS = """
- name: Request the start
  ansible.builtin.copy:
    content: "{{ converge_event | to_json }}"
    dest: "{{ topology_directory }}/wanted-{{ converge_event.node }}"
    mode: "0600"
- name: Wait until the member runs
  ansible.builtin.wait_for:
    path: "{{ topology_directory }}/runs-{{ converge_event.node }}"
    timeout: 60
"""


def _start_on_request(newcomer: Member, members: list[Member], directory: Path, finished: threading.Event) -> None:
    """Start the member when the task file requests it. Its process ends with this thread."""
    wanted = directory / f"wanted-{newcomer.name}"
    wait_until(wanted.exists, 120, "the task file")
    start = json.loads(wanted.read_text())["start"]
    assert f"{newcomer.name}={newcomer.peer_url}" in start["ETCD_INITIAL_CLUSTER"].split(",")
    running = [member for member in members if f"{member.name}=" in start["ETCD_INITIAL_CLUSTER"]]
    newcomer.start(joins=running)
    newcomer.wait_until_healthy()
    (directory / f"runs-{newcomer.name}").touch()
    finished.wait()


@pytest.mark.long
def test_one_playbook_run_adds_and_promotes_two_members(ansible: Ansible, tmp_path: Path) -> None:
    (tmp_path / "start.yml").write_text(START_TASKS)
    with etcds(1) as members:
        newcomers = [members.newcomer(), members.newcomer()]
        everyone = [*members, *newcomers]
        topology = {
            "strategy": "static",
            "config": {"nodes": [node.node for node in everyone]},
            "driver": "etcd",
            "policy": {"allow_new_cluster": True},
            "on_awaiting_start": "start.yml",
        }
        file = write(tmp_path, {"kv": topology}, "kv.cluster.yml")
        finished = threading.Event()
        for newcomer in newcomers:
            threading.Thread(
                target=_start_on_request, args=(newcomer, everyone, tmp_path, finished), daemon=True
            ).start()
        role = [
            {
                "hosts": "localhost",
                "gather_facts": False,
                "roles": [{"role": "selfheal.cluster.converge", "topology": "kv"}],
            }
        ]
        predicted = ansible.playbook(role, "-i", str(file), "--check").ok()
        run = ansible.playbook("selfheal.cluster.converge", "-i", str(file)).ok()
        status = ansible.playbook("selfheal.cluster.status", "-i", str(file), "-v").ok()
        ids = hex_ids(members[0])
        finished.set()
    assert ": 1 of 3 connected; kv2, kv3 are down; would add learner kv2" in predicted.text
    assert read_report(run.stdout, "kv") == ("kv", "whole", "3/3", "added learner kv2, kv3; promoted kv2, kv3")
    listed = re.findall(r"^  (kv\d) +(\w+) +(leader|voter) +member +3\.", status.stdout, re.MULTILINE)
    assert [name for name, _id, _role in listed] == ["kv1", "kv2", "kv3"], status.stdout
    assert {number for _name, number, _role in listed} == set(ids)
    assert "quorum 2: 1 failure tolerated" in status.stdout
    assert "kv: 3 desired, 3 members, quorum 2" in status.stdout


@pytest.mark.long
def test_role_summary_shows_etcd_operations_such_as_add_learner(ansible: Ansible, tmp_path: Path) -> None:
    with etcds(1) as members:
        topology = {
            "strategy": "static",
            "config": {"nodes": [members[0].node, members.newcomer().node]},
            "driver": "etcd",
        }
        file = write(tmp_path, {"kv": topology}, "kv.cluster.yml")
        role = {"ansible.builtin.include_role": {"name": "selfheal.cluster.converge"}, "vars": {"topology": "kv"}}
        play = {"hosts": "localhost", "gather_facts": False, "tasks": [role, role]}
        run = ansible.playbook([play], "-i", str(file)).ok()
    assert 'kv: changing: 1 of 2 connected; kv2 is down; added learner kv2"' in run.text
    assert 'kv: changing: 1 of 2 connected; kv2 is down"' in run.text


@pytest.mark.long
def test_start_hook_gets_the_users_host_and_is_called_once_if_it_does_not_help(ansible: Ansible) -> None:
    home = ansible.home
    log = "echo {{ converge_event.host }} {{ converge_event.address }} >>" + str(home / "calls")
    (home / "start.yml").write_text(json.dumps([{"shell": log, "delegate_to": "{{ converge_event.host }}"}]))
    (home / "ssh").write_text("#!/bin/sh\nexit 255\n")
    (home / "ssh").chmod(0o700)
    with etcds(1) as members:
        newcomer = members.newcomer()
        hosts = [f"db{number} ip={one.address} ansible_connection=local" for number, one in enumerate(members.made, 1)]
        (home / "hosts").write_text("\n".join(hosts))
        topology = {
            "strategy": "inventory",
            "config": {"sources": ["hosts"], "address_variable": "ip"},
            "driver": "etcd",
            "on_awaiting_start": "start.yml",
        }
        file = write(home, {"kv": topology}, "kv.cluster.yml")
        command = ("selfheal.cluster.converge", "-i", str(file), "-e", "topology_start_timeout=1")
        without_hosts = ansible.playbook(*command, ANSIBLE_SSH_EXECUTABLE=str(home / "ssh"))
        run = ansible.playbook(*command, "-i", "hosts", ANSIBLE_PYTHON_INTERPRETER=sys.executable)
        calls = (home / "calls").read_text()
        patient = ansible.playbook(
            *command, "-i", "hosts", "-e", "topology_start_timeout=0", ANSIBLE_PYTHON_INTERPRETER=sys.executable
        )
        rolling = ("selfheal.cluster.rolling", "-i", str(file), "-e", "rolling_tasks=ping.yml rolling_force=true")
        (home / "ping.yml").write_text(json.dumps([{"ping": {}, "delegate_to": "{{ rolling_node.host }}"}]))
        rolled = ansible.playbook(*rolling, ANSIBLE_SSH_EXECUTABLE=str(home / "ssh"))
    for unreachable in (without_hosts, rolled):
        assert unreachable.code == 4, unreachable.output
        assert "Add your inventory to the command: -i hosts" in unreachable.text
    assert "the hook on_awaiting_start did not finish" in without_hosts.text
    assert (run.code, calls) == (2, f"db2 {newcomer.address}\n"), run.output
    assert (patient.code, (home / "calls").read_text()) == (0, 2 * calls), patient.output
    assert f"{newcomer.address} did not start, although the hook on_awaiting_start has run" in run.text
    assert "did not finish" not in run.text


@pytest.mark.long
def test_trouble_is_posted_although_the_host_of_a_new_member_stays_unreachable(hooked) -> None:
    with etcds(1) as members:
        newcomer = members.newcomer()
        hooked.write("hosts", f"db2 ansible_host={newcomer.address} ansible_port=1")
        hooked.write("start.yml", [{"ansible.builtin.raw": "true", "delegate_to": "db2"}])
        topology = {
            "strategy": "static",
            "config": {"nodes": [node.node for node in members.made]},
            "driver": "etcd",
            "memory": str(hooked.home / "state"),
            "on_awaiting_start": "start.yml",
            "on_event": "event.yml",
        }
        write(hooked.home, {"kv": topology}, "app.cluster.yml")
        for _run in range(2):
            assert hooked.run("-i", "hosts", SELFHEAL_CLUSTER_SCHEDULE="selfheal").code == 4
            hooked.let_time_pass(3600)
    assert [one["nodes"] for one in hooked.receiver.posts] == [["kv2"]]
