# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""While DNS is down, a read-only run queries the last known members of real clusters."""

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.dns.nameserver import nameserver
from tests.harness.erlang.beam import BASENAME, beams, join, static_mesh
from tests.harness.etcd import etcds

pytestmark = pytest.mark.long
QUERY = "nodes.example.net"


def check_outage(memory: Path, addresses: list[str], options: dict[str, Any], **config: str) -> None:
    with nameserver({}, zones=("example.net",)) as server:
        server.set_addresses(QUERY, addresses)
        source = {"strategy": "dns", "config": {"query": QUERY, **config, **server.config}}
        topology = parse_topology({**options, **source, "topology": "app"})
        before = inspect_cluster(topology, state=open_state(topology, str(memory))).values["nodes"]
    with pytest.raises(RoundError, match="discovery failed") as failure:
        inspect_cluster(topology, state=open_state(topology, str(memory)))
    result = failure.value.result
    assert (result["verdict"], result["plan"], len(before)) == ("discovery_failed", [], len(addresses))
    assert [(one["name"], one["address"], one["listed"], one["state"]) for one in result["nodes"]] == [
        (one["name"], one["address"], None, "member") for one in before
    ]


def test_erlang_members_are_queried(tmp_path: Path) -> None:
    with beams(2) as nodes:
        join(nodes)
        check_outage(tmp_path, [one.address for one in nodes], static_mesh(nodes), node_basename=BASENAME)


def test_etcd_members_are_queried(tmp_path: Path) -> None:
    with etcds(2) as members:
        check_outage(tmp_path, [one.address for one in members], {"driver": "etcd"})
