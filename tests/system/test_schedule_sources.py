# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role ``schedule`` installs the files that the strategies ``inventory`` and ``command`` read."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import COOKIE, beams, is_whole
from tests.harness.schedule.kubernetes import Schedule
from tests.harness.schedule.role import Service, scheduler, topology_of_nodes

CONFIG_DIR = "/etc/selfheal/selfheal"


@pytest.mark.extended
def test_systemd_service_reads_the_discovery_files_that_the_role_installed(tmp_path: Path) -> None:
    with scheduler(tmp_path, backend="systemd", secrets={"CHAT_COOKIE": COOKIE}) as schedule, beams(4) as nodes:
        chat, web = nodes[:2], nodes[2:]
        schedule.host.write(tmp_path / "hosts", "\n".join(node.address for node in chat))
        schedule.host.write(tmp_path / "nodes.json", json.dumps([node.name for node in web]))
        base = topology_of_nodes(nodes)
        inventory = {**base, "strategy": "inventory", "config": {"sources": ["hosts"], "node_basename": "app"}}
        schedule.inventory(
            chat=inventory, web={**base, "strategy": "command", "config": {"argv": ["cat", "nodes.json"]}}
        )
        schedule.apply().ok()
        process = Service(schedule.host, "selfheal").start()
        output = process.communicate(timeout=300)[0]
        assert process.returncode == 0, output
        assert is_whole(chat)
        assert is_whole(web)

        schedule.inventory(chat=inventory, web={**base, "strategy": "command", "config": {"argv": ["/opt/absent"]}})
        assert "localhost lacks /opt/absent" in schedule.apply().text
        schedule.inventory(chat=inventory)
        schedule.apply().ok()
        assert schedule.host.exists(f"{CONFIG_DIR}/hosts")
        assert not schedule.host.exists(f"{CONFIG_DIR}/nodes.json")


@pytest.mark.long
def test_discovery_inventory_is_in_the_config_map_but_not_in_the_cronjob_arguments(ansible: Ansible) -> None:
    schedule = Schedule(ansible)
    (ansible.home / "hosts.ini").write_text("10.0.0.1\n")
    schedule.topologies({"kv": {"strategy": "inventory", "config": {"sources": ["hosts.ini"]}, "driver": "etcd"}})
    objects = {manifest["kind"]: manifest for manifest in schedule.rendered().values()}
    assert objects["ConfigMap"]["data"]["hosts.ini"] == "10.0.0.1\n"
    assert "hosts.ini" not in json.dumps(objects["CronJob"])
