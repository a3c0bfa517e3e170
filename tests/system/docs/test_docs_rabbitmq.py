# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the example in the RabbitMQ guide."""

import shlex
from pathlib import Path

import pytest
import yaml

from tests.harness.ansible.command import Ansible
from tests.harness.dns.nameserver import nameserver
from tests.harness.docs.code_blocks import files, guide
from tests.harness.erlang.beam import BASENAME, COOKIE, write_cookie
from tests.harness.erlang.rabbitmq import rabbits
from tests.harness.report.output import read_report


@pytest.mark.long
@pytest.mark.runs("rabbitmq.rst", "queue.cluster.yml", "shell", "bus: whole")
def test_fresh_nodes_become_one_cluster_with_the_command_in_the_guide(ansible: Ansible, tmp_path: Path) -> None:
    shown = yaml.safe_load(files(guide("rabbitmq"))["queue.cluster.yml"])
    (command,) = [shlex.split(block.text) for block in guide("rabbitmq") if block.language == "shell"]
    topology = shown["topologies"]["bus"]
    with rabbits(3) as nodes, nameserver(zones=("example.net",)) as dns:
        dns.set_addresses(topology["config"]["query"], [node.address for node in nodes])
        topology["config"].update(node_basename=BASENAME, **dns.config)
        topology["driver_config"] = {
            "cookie_file": str(write_cookie(tmp_path, COOKIE)),
            "port": nodes[0].port,
        }
        file = tmp_path / "queue.cluster.yml"
        file.write_text(yaml.safe_dump(shown))
        run = ansible.playbook(*[str(file) if word == file.name else word for word in command[1:]]).ok()
        table = next(block.text for block in guide("rabbitmq") if block.language == "text")
        assert read_report(run.stdout, "bus")[:3] == read_report(table, "bus")[:3]
        assert read_report(run.stdout, "bus").note.startswith("joined ")
        assert all(node.members() == {one.name for one in nodes} for node in nodes)
