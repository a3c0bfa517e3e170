# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run keeps working with the code of its own release when the collection is replaced under it."""

import os
import shutil
import signal
from pathlib import Path

import pytest

from tests.harness.ansible.background import run
from tests.harness.ansible.command import Ansible
from tests.harness.dns.nameserver import nameserver
from tests.harness.erlang.beam import BASENAME, COOKIE, beams, is_whole, join
from tests.harness.paths import ROOT

_QUERY = "app.example.test"

pytestmark = pytest.mark.long


def test_idle_loop_adds_and_removes_nodes_after_its_collection_was_replaced(ansible: Ansible, tmp_path: Path) -> None:
    collection = tmp_path / "installed/ansible_collections/selfheal/cluster"
    for folder in ("meta", "plugins"):
        shutil.copytree(ROOT / folder, collection / folder)
    shutil.copy(ROOT / "galaxy.yml", collection)
    ansible.environment["ANSIBLE_COLLECTIONS_PATH"] = str(tmp_path / "installed")
    reads = tmp_path / "read_after_upgrade"
    with beams(4) as nodes, nameserver({_QUERY: [node.address for node in nodes[:3]]}) as server:
        join(nodes[:3])
        options = {
            "topology": "chat",
            "strategy": "dns",
            "config": {**server.config, "query": _QUERY, "node_basename": BASENAME, "types": ["A"]},
            "driver_config": {"cookie": COOKIE, "port": nodes[0].port},
            "policy": {"confirmation_interval": 0.1, "absent_for": 0},
            "duration": 3600,
            "interval": 0.5,
        }
        with run(ansible, options) as running:
            assert running.shows("started"), running.output
            for file in collection.rglob("*.py"):
                file.write_text(f"print(__name__, file=open({str(reads)!r}, 'a'), flush=True)\nraise ImportError")
            server.set_addresses(_QUERY, [node.address for node in nodes])
            assert running.shows(f"joined {nodes[3].name}", 15), running.output
            server.set_addresses(_QUERY, [node.address for node in nodes[1:]])
            assert running.shows(f"left {nodes[0].name}", 15), running.output
            os.kill(running.worker, signal.SIGTERM)
            running.ends()
            assert not running.result.get("failed"), running.result
        assert is_whole(nodes[1:])
    assert not reads.exists(), reads.read_text()
