# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Two of four real etcd voters run on one machine, under different names. The source lists only one of the two."""

import json
import re
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import write
from tests.harness.etcd import Member, etcds
from tests.harness.etcd_networks import HostNames
from tests.harness.etcd_runs import heal, warnings
from tests.harness.loopback import free_port, loopback_addresses
from tests.harness.rolling import column, maintain_once

pytestmark = pytest.mark.long

WARNING = "2 of 4 voters run on"


def topology(members: list[Member], hosts: list[str]) -> dict[str, Any]:
    nodes = [{"name": one.name, "address": f"{host}:{one.port}"} for one, host in zip(members, hosts, strict=False)]
    return {"strategy": "static", "config": {"nodes": nodes}, "driver": "etcd"}


def test_rolling_does_not_reboot_a_machine_whose_unlisted_member_the_quorum_needs(ansible: Ansible) -> None:
    def configure(member: Member) -> None:
        member.peer_url = f"http://{member.address}:{free_port(member.address)}"

    addresses = [*loopback_addresses(2), "127.0.0.1", "127.0.0.1"]
    with etcds(4, addresses=addresses, ports=map(free_port, addresses), configure=configure) as members:
        write(ansible.home, {"kv": topology(members, [*addresses[:2], "localhost"])}, "kv.cluster.yml")
        (ansible.home / "reboot.yml").write_text("[{ansible.builtin.debug: {msg: rebooted}}]")
        variables = "rolling_tasks=reboot.yml rolling_unit=machine rolling_skip=kv1,kv2 rolling_wait_timeout=0"
        run = ansible.playbook("selfheal.cluster.rolling", "-i", "kv.cluster.yml", "-e", variables)
    assert (run.code, "rebooted" in run.output) == (2, False), run.output
    assert "without kv3 and kv4, 2 of 4 voters would run" in run.text
    assert WARNING in run.text
    assert column(run.stdout, "OUTCOME")["kv3"] != "done"


def test_reboot_task_is_refused_before_the_first_member_stops(ansible: Ansible) -> None:
    addresses = loopback_addresses(2)
    with etcds(3, addresses=[*addresses, addresses[1]], ports=[2379, 2379, 2479]) as members:
        write(ansible.home, {"kv": topology(members, [one.address for one in members])}, "kv.cluster.yml")
        # The command only prints its words.
        task = {"name": "Patch", "ansible.builtin.command": "printf reboot", "delegate_to": "localhost"}
        (ansible.home / "patch.yml").write_text(json.dumps([task]))
        command = ("selfheal.cluster.rolling", "-i", "kv.cluster.yml", "-e", "rolling_tasks=patch.yml")
        command += ("-e", "rolling_expect_restart=false")
        run = ansible.playbook(*command)
        assert (run.code, "TASK [Patch]" in run.output) == (2, False), run.output
        assert "kv2, kv3 run on one machine" in run.text
        run = ansible.playbook(*command, "-e", re.findall(r"-e (rolling_skip=[\w,]+)", run.text)[0]).ok()
        assert column(run.stdout, "OUTCOME")["kv1"] == "done"


def test_two_names_for_one_address_are_one_machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    names, addresses = HostNames(tmp_path, monkeypatch), loopback_addresses(3)
    addresses = names.register([*addresses, addresses[2]])
    with etcds(4, addresses=addresses, ports=[2379, 2379, 2379, 2479], configure=names.configure) as members:
        for listed in (members, members[:3]):
            options = topology(listed, [names.of(one) for one in listed])
            parsed = parse_topology({"topology": "kv", **options})
            assert WARNING in warnings(heal(listed, check=True, **options))
            request = MaintenanceRequest("kv3", True, wait_timeout=0, check_mode=True)
            assert "kv3, kv4 run on one machine" in warnings(maintain_once(parsed, tmp_path / "state", request))
            refused = maintain_once(parsed, tmp_path / "state", request._replace(is_machine=True))
            assert [one["reason"] for one in refused["reasons"]] == ["no_quorum"]
