# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests ``node_basename`` patterns with recorded epmd answers."""

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist import epmd
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import EpmdUnreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common.basename_patterns import (
    discover_with_pattern,
)

CONFIG = {"node_basename": "shop-*", "epmd_port": 4369, "timeout": 5.0}
REGISTERED = {
    "old": [("shop-01AAAA", 1), ("rpc-7-shop-01AAAA", 2)],
    "both": [("shop-01AAAA", 1), ("shop-01BBBB", 2)],
    "other": [("web", 1), ("Shop-1", 2)],
    "empty": [],
}


@pytest.fixture(autouse=True)
def recorded_epmd(monkeypatch: pytest.MonkeyPatch) -> None:
    async def names(host: str, _port: int, _timeout: float) -> Any:
        if host not in REGISTERED:
            raise EpmdUnreachable("connection refused")
        return REGISTERED[host]

    monkeypatch.setattr(epmd, "list_registered_nodes", names)


def discovered(*hosts: str, still_running: tuple[str, ...] = (), port: int | None = None) -> Discovery:
    def strategy(config: Any) -> Discovery:
        found = Discovery.complete([Node(f"{config['node_basename']}@{host}", host, port=port) for host in hosts])
        return replace(found, still_running=frozenset(f"{config['node_basename']}@{host}" for host in still_running))

    return discover_with_pattern(CONFIG, strategy)


def test_each_epmd_name_that_matches_the_basename_pattern_becomes_a_node() -> None:
    found = discovered("old", "both")
    assert (found.status, found.names) == ("complete", {"shop-01AAAA@old", "shop-01AAAA@both", "shop-01BBBB@both"})


def test_discovered_port_selects_among_several_nodes_that_match_the_basename_pattern() -> None:
    assert discovered("both", port=2).names == {"shop-01BBBB@both"}


@pytest.mark.parametrize(
    ("host", "fact"), [("other", "epmd lists Shop-1, web"), ("empty", "epmd lists no nodes"), ("down", "refused")]
)
def test_host_with_no_node_matching_the_basename_pattern_makes_the_discovery_partial(host: str, fact: str) -> None:
    found = discovered("old", host)
    assert (found.status, found.names) == ("partial", {"shop-01AAAA@old"})
    assert f"shop-*@{host}" in found.reasons[0]
    assert fact in found.reasons[0]


def test_node_name_pattern_also_matches_nodes_on_hosts_that_left_the_source_but_still_run() -> None:
    assert discovered("both", still_running=("old",)).still_running == {"shop-01AAAA@old"}
    assert discovered("both", still_running=("down",)).status == "partial"


def test_basename_pattern_leaves_a_failed_discovery_unchanged() -> None:
    failed = Discovery.failed(["no answer"])
    assert discover_with_pattern(CONFIG, lambda _config: failed) == failed


def test_basename_pattern_sets_the_prune_scope_and_uses_the_drivers_epmd_port() -> None:
    config = {"query": "shop.internal", "node_basename": "shop-*"}
    topology = parse_topology({"strategy": "dns", "config": config, "driver_config": {"epmd_port": 4370}})
    assert topology.source.config["epmd_port"] == 4370
    assert topology.policy.is_member_in_scope("shop-01AAAA@10.0.0.1")
    assert not topology.policy.is_member_in_scope("web@10.0.0.1")


def test_basename_pattern_is_rejected_with_port_forwarding() -> None:
    config = {"service_name": "shop", "node_basename": "shop-*"}
    with pytest.raises(OptionError, match=r"^config\.node_basename.*port_forward"):
        parse_topology({"strategy": "kubernetes", "config": config, "driver_config": {"transport": "port_forward"}})
