# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import local_epmd

from tests.harness.messages import mentions


def test_each_name_in_the_local_epmd_becomes_a_node_on_this_host() -> None:
    nodes, left_out = local_epmd.nodes_from_epmd_entries("here", "127.0.0.1", [("web", 4002), ("app", 4001)])
    assert [(node.name, node.address, node.attributes) for node in nodes] == [
        ("app@here", "127.0.0.1", {"port": 4001}),
        ("web@here", "127.0.0.1", {"port": 4002}),
    ]
    assert left_out == []


def test_invalid_node_name_is_skipped_with_a_reason() -> None:
    nodes, left_out = local_epmd.nodes_from_epmd_entries("here", "127.0.0.1", [("app", 4001), ("{{ 7 * 7 }}", 4002)])
    assert [node.name for node in nodes] == ["app@here"]
    (message,) = left_out
    assert mentions(message, "'{{ 7 * 7 }}@here'", "not a node name")


def test_duplicate_name_gives_one_node_and_a_reason() -> None:
    nodes, left_out = local_epmd.nodes_from_epmd_entries("here", "127.0.0.1", [("app", 4002), ("app", 4001)])
    assert [(node.name, node.attributes) for node in nodes] == [("app@here", {"port": 4001})]
    (message,) = left_out
    assert mentions(message, "2 nodes", "name 'app'")
