# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mistake in the inventory, with a healthy source and healthy members."""

from pathlib import Path

import pytest
import yaml

from tests.faults.scene import Row, five_node_mesh
from tests.faults.test_members import members, want
from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import BASENAME
from tests.harness.messages import mentions
from tests.harness.sources.inventory import fact_cache

MEMBERSHIP = "selfheal.cluster.membership"
LOGGING_PLUGIN = """
import logging
from ansible.plugins.inventory import BaseInventoryPlugin

class InventoryModule(BaseInventoryPlugin):
    NAME = "cloud"

    def parse(self, inventory, loader, path, cache=True):
        logging.getLogger("sdk").warning("zone b is skipped")
"""


def test_misspelt_policy_variable_fails_the_run(rows: list[Row], tmp_path: Path) -> None:
    """Ignoring the variable would prune a running node that the operator meant to keep."""
    with members(rows, 5) as five:
        five.group = "inventory"
        want(five, [node.name for node in five.nodes[:4]])
        topology = {key: value for key, value in five.topology.items() if key not in ("topology", "policy")}
        content = {"plugin": "selfheal.cluster.nodes", "topologies": {"chat": topology}}
        (tmp_path / "app.cluster.yml").write_text(yaml.safe_dump(content))
        (tmp_path / "group_vars").mkdir()
        policy = {**five.topology["policy"], "prune": False}
        (tmp_path / "group_vars" / "topologies.yml").write_text(yaml.safe_dump({"topology_polcy": policy}))
        with five.fault("a misspelt policy (topology_polcy)", rounds=0):
            run = Ansible(tmp_path).playbook("selfheal.cluster.converge", "-i", str(tmp_path / "app.cluster.yml"))
            result = run.of("chat", MEMBERSHIP)
            five.results.append({"status": "none", "pruned": [], "reasons": [], "warnings": [], **result})
        assert run.code != 0
        assert mentions(result["msg"], "topology_polcy: ", "did you mean topology_policy?")
        # Control: without prune: false, the node is pruned.
        assert {action["node"] for action in five.run()["pruned"]} == {five.nodes[4].name}


def test_host_that_ansible_omits_without_printing_a_warning_is_not_pruned(
    rows: list[Row], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Four of the five members have the role in the inventory file."""
    with five_node_mesh(rows, "strategy inventory", "inventory") as five:
        *four, last = (node.address for node in five.nodes)
        (tmp_path / "hosts.ini").write_text("".join(f"{address} role=chat\n" for address in four) + last)
        (tmp_path / "groups.yml").write_text("plugin: constructed\ngroups: {chat: role == 'chat'}\n")
        sources = [str(tmp_path / name) for name in ("hosts.ini", "groups.yml")]
        config = {"sources": sources, "hosts": "chat", "node_basename": BASENAME}
        with monkeypatch.context() as patch, five.fault("a group is built from cached facts", rounds=1, config=config):
            fact_cache(tmp_path / "facts", {last: {"role": "chat"}})
            patch.setenv("ANSIBLE_CACHE_PLUGIN", "jsonfile")
            patch.setenv("ANSIBLE_CACHE_PLUGIN_CONNECTION", str(tmp_path / "facts"))
        assert mentions(five.results[0]["reasons"][0], "fact cache")

        config = {**config, "sources": [*sources, str(tmp_path / "cloud.yml")]}
        with five.fault("a plugin's library logs a warning", rounds=1, config=config):
            (tmp_path / "cloud.py").write_text(LOGGING_PLUGIN)
            (tmp_path / "cloud.yml").write_text("plugin: cloud\n")
            monkeypatch.setenv("ANSIBLE_INVENTORY_PLUGINS", str(tmp_path))
        assert mentions(five.results[0]["reasons"][0], "zone b is skipped")
