# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the guide to the driver ``redis_cluster`` on real servers. test_redis_cluster_access.py tests its ACL."""

import re
import shlex
from pathlib import Path

import pytest
import yaml

from tests.harness.ansible.command import Ansible
from tests.harness.docs.code_blocks import files, guide
from tests.harness.redis_cluster import empty_nodes, wait_healthy


def _stable_words(output: str) -> str:
    """Return the output without what differs between runs: addresses, IDs, versions, memory use and column widths."""
    return " ".join(re.sub(r"[\d.]+:6379|\b[0-9a-f]{8}\b|(Redis|Valkey) [\d.]+|[\d.]+ [kM]B", "_", output).split())


@pytest.mark.long
@pytest.mark.runs("redis_cluster.rst", "cache.cluster.yml", "shell", "sessions: whole")
def test_guide_creates_repairs_and_resizes_a_cluster(ansible: Ansible, tmp_path: Path) -> None:
    blocks = guide("redis_cluster")
    inventory = yaml.safe_load(files(blocks)["cache.cluster.yml"])
    topology, file = inventory["topologies"]["sessions"], tmp_path / "cache.cluster.yml"
    status, replace, converge = (block.text for block in blocks if block.language == "shell")
    members, replaced = [block.text for block in blocks if block.language == "text"][:2]
    add_shard, drain, create = [yaml.safe_load(block.text) for block in blocks if block.language == "yaml"][1:4]

    with empty_nodes(len(topology["config"]["nodes"])) as cluster:

        def run(command: str, nodes: list, *changes: dict) -> str:
            topology["config"]["nodes"] = [node.address for node in nodes]
            changed = {key: value for keys in (topology, *changes) for key, value in keys.items()}
            file.write_text(yaml.safe_dump({**inventory, "topologies": {"sessions": changed}}))
            output = ansible.playbook(*shlex.split(command.replace(file.name, str(file)))[1:]).ok().stdout
            wait_healthy(nodes)
            return _stable_words(output)

        nodes = list(cluster)
        run(converge, nodes, create)
        assert _stable_words(members) in run(status, nodes)
        cluster.fill(1000)

        dead = next(node for node in nodes if not node.slots)
        dead.kill()
        cluster.wait_failed(dead)
        nodes[nodes.index(dead)] = cluster.newcomer()
        assert _stable_words(replaced) in run(replace.replace("10.0.0.4", dead.address), nodes)

        shard = [cluster.newcomer(), cluster.newcomer()]
        run(converge, [*nodes, *shard], add_shard)
        assert sorted(len(node.slots) for node in shard) == [0, 4096]

        run(converge, nodes, add_shard, drain)
        assert cluster.missing() == []
