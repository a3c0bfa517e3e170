# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The listed node on which each member ran."""

from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.successors import Successors
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

TOPOLOGY = {"topology": "cache", "strategy": "static", "config": {"nodes": ["a"]}, "driver": "redis_cluster"}


def successors(directory: Path) -> Successors:
    """Open the state directory again, as a new run does."""
    return open_state(parse_topology(TOPOLOGY), str(directory)).successors


def table(running: dict[str, str], dead: dict[str, str] | None = None) -> MemberTable:
    """Build a table from the members' names by ID."""
    states = ((running, RUNS), (dead or {}, DEAD))
    entries = tuple(MemberEntry(name, key, state) for members, state in states for key, name in members.items())
    return MemberTable("system", entries, fails_over=True)


def pod(name: str, address: str) -> Node:
    return Node(address, address, attributes={"namespace": "shop", "pod_name": name})


def test_pod_is_recognised_at_a_new_address_and_another_pod_at_its_old_address_is_not(tmp_path: Path) -> None:
    successors(tmp_path).record_members(table({"old": "10.0.0.1"}), [pod("cache-0", "10.0.0.1")])
    moved, stranger = pod("cache-0", "10.0.0.2"), pod("cache-1", "10.0.0.1")
    assert successors(tmp_path).find_listed_nodes([moved, stranger]) == {"old": "10.0.0.2"}
    assert successors(tmp_path).find_listed_nodes([stranger]) == {}


def test_member_that_is_matched_only_by_its_address_is_not_stored(tmp_path: Path) -> None:
    successors(tmp_path).record_members(table({}, {"old": "a"}), [Node("a")])
    assert successors(tmp_path).find_listed_nodes([Node("a")]) == {}


def test_node_is_stored_for_as_long_as_the_member_is_in_the_table(tmp_path: Path) -> None:
    nodes = [Node("a")]
    for seen, expected in (
        (table({"old": "a"}), {"old": "a"}),
        (MemberTable("system", (MemberEntry("a", "new", RUNS),), fails_over=True, established=False), {"old": "a"}),
        (table({"new": "a"}, {"old": "old"}), {"old": "a", "new": "a"}),
        (table({"new": "a"}), {"new": "a"}),
    ):
        successors(tmp_path).record_members(seen, nodes)
        assert successors(tmp_path).find_listed_nodes(nodes) == expected


def test_node_that_takes_over_in_a_maintenance_succeeds_all_earlier_members(tmp_path: Path) -> None:
    successors(tmp_path).record_members(table({"2": "b"}, {"1": "a"}), [Node("b")], {"1": "b"})
    successors(tmp_path).record_members(table({"3": "c"}, {"1": "a", "2": "b"}), [Node("c")], {"2": "c"})
    assert successors(tmp_path).find_listed_nodes([Node("c")]) == dict.fromkeys("123", "c")
