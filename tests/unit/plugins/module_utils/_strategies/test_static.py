# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source, parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.directory import topology_directory
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common import basename_patterns
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover


def read(nodes: object) -> Discovery:
    return discover(parse_source({"topology": "chat", "strategy": "static", "config": {"nodes": nodes}}))


def test_node_address_defaults_to_the_host_part_of_the_node_name() -> None:
    found = read(["app@10.0.0.1", "app@fd00::1", "app@a.example.test"])
    assert found.status == COMPLETE
    assert [(node.name, node.address) for node in found.nodes] == [
        ("app@10.0.0.1", "10.0.0.1"),
        ("app@fd00::1", "fd00::1"),
        ("app@a.example.test", "a.example.test"),
    ]


def test_names_without_an_at_sign_are_accepted() -> None:
    assert read(["agent-1", {"name": "agent-2", "address": "10.0.0.2"}]).nodes == (
        Node("agent-1", "agent-1"),
        Node("agent-2", "10.0.0.2"),
    )


def test_static_nodes_are_distinct_unless_their_names_differ_only_in_how_the_host_is_written() -> None:
    """The part before the @, and a name without an @, are case-sensitive."""
    names = ["app@a", "App@a", "web@a", "app@10.0.0.1", "app@10.0.0.10", "Node", "node", "3f", "3F"]
    assert [node.name for node in read(names).nodes] == names


def test_static_node_given_as_a_dictionary_sets_address_state_and_attributes() -> None:
    entry = {"name": "app@a", "address": "10.0.0.1", "state": "terminating", "attributes": {"zone": "b"}}
    assert read([entry]).nodes == (Node("app@a", "10.0.0.1", "terminating", {"zone": "b"}),)


def test_null_values_in_a_static_node_entry_are_treated_as_unset() -> None:
    entry = {"name": "app@a", "address": None, "state": None, "attributes": None}
    assert read([entry]).nodes == (Node("app@a", "a"),)


def test_empty_static_list_gives_a_complete_discovery() -> None:
    assert read([]) == Discovery.complete([])


@pytest.mark.parametrize(
    ("nodes", "option", "text"),
    [
        ("app@a", "config.nodes", "'app@a' is not a list"),
        ({"name": "app@a"}, "config.nodes", "is not a list"),
        (["app@a", "app@"], "config.nodes[1]", "'app@' is not a node name"),
        (["-rf"], "config.nodes[0]", "'-rf' is not a valid name"),
        (["app@a", 7], "config.nodes[1]", "7 is not a node name"),
        ([["app@a"]], "config.nodes[0]", "['app@a'] is not a node name"),
        (["app@" + "a" * 252], "config.nodes[0]", "it has 256 characters, and the limit is 255"),
        (["app@a b"], "config.nodes[0]", "'app@a b' is not a node name"),
        ([""], "config.nodes[0]", "is empty"),
        ([{}], "config.nodes[0].name", "is required"),
        ([{"name": None}], "config.nodes[0].name", "is required"),
        ([{"name": "a b"}], "config.nodes[0].name", "'a b' is not a valid name"),
        (
            [{"name": "app@a", "adress": "b"}],
            "config.nodes[0].adress",
            "valid keys: name, address, port, peer_port, peer_address, state, attributes",
        ),
        ([{"name": "app@a", "address": " "}], "config.nodes[0].address", "' ' is not an address"),
        ([{"name": "app@a", "address": 7}], "config.nodes[0].address", "7 is not an address"),
        ([{"name": "app@a", "state": "gone"}], "config.nodes[0].state", "'gone' is not one of ready, not_ready"),
        ([{"name": "app@a", "attributes": "x"}], "config.nodes[0].attributes", "'x' is not a dictionary"),
        (["app@a", {"name": "app@a"}], "config.nodes[1]", "'app@a' is already listed in config.nodes[0]"),
        # One name for two addresses
        (
            ["app@a", {"name": "app@a", "address": "10.0.0.1"}],
            "config.nodes[1]",
            "'app@a' is already listed in config.nodes[0]",
        ),
        # Two spellings of one host
        (
            ["app@FD00:0:0:0:0:0:0:7", "app@fd00::7"],
            "config.nodes[1]",
            "'app@fd00::7' is another spelling of 'app@FD00:0:0:0:0:0:0:7', which is already listed in config.nodes[0]",
        ),
        (["app@A.test", "app@a.test."], "config.nodes[1]", "'app@a.test.' is another spelling of 'app@A.test'"),
        (["FD00::7", "fd00:0::7"], "config.nodes[1]", "'fd00:0::7' is another spelling of 'FD00::7'"),
    ],
)
def test_invalid_static_node_is_rejected_with_its_list_index(nodes: object, option: str, text: str) -> None:
    with pytest.raises(OptionError) as error:
        read(nodes)
    assert error.value.option == option
    assert str(error.value).startswith(f"{option}: ")
    assert text in str(error.value)


def test_node_basename_completes_names_without_an_at_sign_and_sets_the_scope() -> None:
    nodes = ["10.0.0.1", "[fd00::2]:4371", {"name": "c", "address": "10.0.0.3"}, "web@10.0.0.4"]
    topology = parse_topology({"strategy": "static", "config": {"nodes": nodes, "node_basename": "app"}})
    assert [(node.name, node.address, node.port) for node in discover(topology.source).nodes] == [
        ("app@10.0.0.1", "10.0.0.1", None),
        ("app@fd00::2", "fd00::2", 4371),
        ("app@c", "10.0.0.3", None),
        ("web@10.0.0.4", "10.0.0.4", None),
    ]
    assert topology.policy.scope == ("app@*",)


def test_node_that_is_listed_with_and_without_its_basename_is_a_duplicate() -> None:
    with pytest.raises(OptionError, match="already listed"):
        parse_topology({"strategy": "static", "config": {"nodes": ["a", "app@a"], "node_basename": "app"}})


def test_basename_pattern_queries_epmd_for_a_poll_but_not_for_validation(monkeypatch: pytest.MonkeyPatch) -> None:
    queried = []

    async def list_registered_nodes(host, _port, _timeout):
        queried.append(host)
        return [("shop-1", 4371)]

    monkeypatch.setattr(basename_patterns.epmd, "list_registered_nodes", list_registered_nodes)
    topology = parse_topology({"strategy": "static", "config": {"nodes": ["127.0.0.2"], "node_basename": "shop-*"}})
    assert not queried
    assert discover(topology.source).names == {"shop-1@127.0.0.2"}


def test_node_basename_does_not_change_the_state_directory() -> None:
    topology = {"topology": "chat", "strategy": "static", "policy": {"scope": ["app@*"]}}
    for config in ({"nodes": ["app@a"]}, {"nodes": ["a"], "node_basename": "app"}):
        assert (
            topology_directory("/state", parse_topology({**topology, "config": config}))
            == "/state/chat-828c3a90683453db"
        )
