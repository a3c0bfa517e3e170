# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the guide to the driver ``redis_cluster`` on real servers. test_redis_cluster_access.py tests its ACL."""

from __future__ import annotations

import shlex
from pathlib import Path

import pytest
import yaml

from tests.harness.ansible.command import Ansible
from tests.harness.docs.code_blocks import files, guide
from tests.harness.redis_cluster import empty_nodes, wait_healthy


@pytest.mark.long
def test_guide_creates_grows_and_shrinks_a_cluster(ansible: Ansible, tmp_path: Path) -> None:
    blocks = guide("redis_cluster")
    inventory = yaml.safe_load(files(blocks)["cache.cluster.yml"])
    topology, file = inventory["topologies"]["cache"], tmp_path / "cache.cluster.yml"
    (commands,) = [block.text.strip().splitlines() for block in blocks if block.language == "shell"]
    converge, status = ([str(file) if word == file.name else word for word in shlex.split(one)[1:]] for one in commands)
    shown = next(block.text for block in blocks if block.language == "text")
    add_shard, drain = [yaml.safe_load(block.text) for block in blocks if block.language == "yaml"][1:3]

    with empty_nodes(len(topology["config"]["nodes"])) as cluster:

        def run(nodes: list) -> None:
            topology["config"]["nodes"] = [node.address for node in nodes]
            file.write_text(yaml.safe_dump(inventory))
            ansible.playbook(*converge).ok()
            wait_healthy(nodes)

        run(cluster)
        output = " ".join(ansible.playbook(*status).ok().stdout.split())
        assert [line for line in shown.strip().splitlines() if line not in output] == [], output
        cluster.fill(1000)

        shard = [cluster.newcomer(), cluster.newcomer()]
        topology.update(add_shard)
        run([*cluster, *shard])
        assert sorted(len(node.slots) for node in shard) == [0, 4096]

        topology.update(drain)
        run(cluster)
        assert cluster.missing() == []
