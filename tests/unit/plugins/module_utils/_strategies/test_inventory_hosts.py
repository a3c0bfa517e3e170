# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests how the strategy ``inventory`` turns hosts into nodes. tests/system runs ``ansible-inventory`` itself."""

import socket
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source, parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import DiscoveryError, OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.inventory.strategy import (
    discovery_from_hosts,
)

GOOD = {"ansible_host": "10.0.0.1", "ip": "10.0.0.1", "dist": 4371, "state": "ready", "node": "chat@one"}


def discovered(hosts: dict[str, dict[str, Any]], /, **config: Any) -> Discovery:
    source = parse_source({"strategy": "inventory", "config": {"sources": ["hosts.yml"], **config}})
    return discovery_from_hosts(hosts, source.config, [])


def test_address_is_ansible_host_or_else_the_host_name() -> None:
    hosts = {"one": {"ansible_host": {"__ansible_unsafe": "FD00:0::1"}}, "two.example.net": {}, "10.0.0.3": {}}
    found = discovered(hosts, node_basename="chat")
    assert (found.status, found.names) == ("complete", {"chat@fd00::1", "chat@two.example.net", "chat@10.0.0.3"})
    assert discovered({"one": {}, "two": {}}, node_basename="chat").names == {"chat@one", "chat@two"}


def test_only_host_variables_named_in_the_options_become_node_attributes() -> None:
    variables = {"net": {"ip": "10.0.0.1", "key": "secret"}, "dist": "4371", "state": "terminating", "password": "x"}
    options = {"address_variable": "net.ip", "port_variable": "dist", "state_variable": "state"}
    (node,) = discovered({"one": variables}, name_variable="inventory_hostname", node_basename="chat", **options).nodes
    assert (node.name, node.address, node.port, node.state) == ("chat@one", "10.0.0.1", 4371, "terminating")
    assert node.attributes == {
        "inventory_hostname": "one",
        "net.ip": "10.0.0.1",
        "dist": "4371",
        "state": "terminating",
    }


def test_other_addresses_of_a_host_are_an_attribute_unless_all_hosts_share_them() -> None:
    shared = {"resolver": "10.0.0.53", "password": "looks.like.a.host"}
    own = {"nics": [{"ip": {"__ansible_unsafe": "10.0.0.1"}}], "private_dns_name": "one.internal", "key": "a.b"}
    hosts = {"one": {"ansible_host": "203.0.113.1", **own, **shared}, "two": {"ansible_host": "10.0.0.2", **shared}}
    assert [node.attributes.get("other_addresses") for node in discovered(hosts).nodes] == [
        ["10.0.0.1", "one.internal"],
        None,
    ]


@pytest.mark.parametrize(
    "own", ["10.0.0.1", "chat@10.0.0.1", "10.0.0.1/24", "http://user:secret@10.0.0.1:2380/path", "10.0.0.1:6379"]
)
def test_other_address_is_found_in_any_form_although_all_hosts_name_it_as_a_seed(own: str) -> None:
    hosts = {"one": {"ansible_host": "203.0.113.1", "own": own}, "two": {"ansible_host": "10.0.0.2"}}
    found = discovered({name: {**variables, "seed": "10.0.0.1"} for name, variables in hosts.items()})
    assert [node.attributes.get("other_addresses") for node in found.nodes] == [["10.0.0.1"], None]


@pytest.mark.parametrize(
    ("name", "variables"),
    [
        ("ansible_ssh_pass:hunter2", {}),
        ("n2 ansible_ssh_pass hunter2", {}),
        ("ansible_ssh_pass=hunter2", {"ansible_host": "10.0.0.1"}),
    ],
)
def test_variable_that_became_a_host_name_is_not_shown(name: str, variables: dict[str, str]) -> None:
    found = discovered({name: variables, "10.0.0.2": {}})
    assert "10.0.0.2" in found.names
    assert "hunter2" not in repr(found)


def test_nodes_on_one_address_are_named_with_their_ports_if_there_is_no_basename() -> None:
    hosts = {f"kv{port}": {"ansible_host": "10.0.0.1", "client": port} for port in (2379, 2479)}
    found = discovered(hosts, port_variable="client")
    assert (found.status, found.names) == ("complete", {"10.0.0.1:2379", "10.0.0.1:2479"})


def test_host_with_a_list_of_ports_is_one_node_for_each_port() -> None:
    hosts = {
        "one": {"ansible_host": "10.0.0.1", "redis": {"ports": [7000, "7001"]}, "etcd_member_name": "shared"},
        "two": {"ansible_host": "10.0.0.2", "redis": {"ports": 7000}},
    }
    found = discovered(hosts, port_variable="redis.ports")
    assert found.status == "complete"
    assert {node.name: (node.port, node.attributes["inventory_hostname"]) for node in found.nodes} == {
        "10.0.0.1:7000": (7000, "one"),
        "10.0.0.1:7001": (7001, "one"),
        "10.0.0.2:7000": (7000, "two"),
    }
    assert "shared" not in repr(found)


def test_inventory_address_variable_may_hold_a_url() -> None:
    (node,) = discovered({"kv": {"url": "https://kv1.example.net:2379"}}, address_variable="url").nodes
    assert (node.address, node.port, node.scheme) == ("kv1.example.net", 2379, "https")


@pytest.mark.parametrize(
    ("variables", "config", "fact"),
    [
        ({}, {}, "no ansible_host"),
        ({"ansible_host": "10.0.0.2"}, {"address_variable": "ip"}, "no value for ip"),
        ({"ansible_host": None}, {}, "no value"),
        ({"ansible_host": ""}, {}, "no value"),
        ({"ansible_host": ["10.0.0.2"]}, {}, "not a string"),
        ({"ansible_host": "{{ ip }}"}, {}, "template"),
        ({"ansible_host": {"__ansible_vault": "$ANSIBLE_VAULT;1.1"}}, {}, "Vault"),
        ({"ansible_host": "10.0.0.2 "}, {}, "ansible_host"),
        ({"ansible_host": "10.0.0"}, {}, "valid"),
        ({"ansible_host": "0.0.0.0"}, {}, "unicast"),
        ({"ansible_host": "root:hunter2@10.0.0.2"}, {}, "password"),
        ({"ansible_host": "10.0.0.1"}, {}, "both refer to the node chat@10.0.0.1"),
        ({"ansible_host": "10.0.0.2"}, {"port_variable": "dist"}, "no value for dist"),
        ({"ansible_host": "10.0.0.2", "dist": 70000}, {"port_variable": "dist"}, "not a port"),
        ({"ansible_host": "10.0.0.2", "dist": []}, {"port_variable": "dist"}, "no value for dist"),
        ({"ansible_host": "10.0.0.2", "dist": [1, "{{ port }}"]}, {"port_variable": "dist"}, "template"),
        ({"ansible_host": "10.0.0.2", "dist": [1, [2]]}, {"port_variable": "dist"}, "not a string"),
        ({"ansible_host": "10.0.0.2:1", "dist": 2}, {"port_variable": "dist"}, "port"),
        ({"ansible_host": "10.0.0.2", "node": "a b"}, {"name_variable": "node"}, "name"),
    ],
)
def test_host_that_is_not_a_valid_node_makes_the_discovery_partial(
    variables: dict[str, Any], config: dict[str, Any], fact: str
) -> None:
    found = discovered({"one": GOOD, "two": variables}, node_basename="chat", **config)
    assert (found.status, [node.address for node in found.nodes]) == ("partial", ["10.0.0.1"])
    (reason,) = found.reasons
    assert "host 'two'" in reason
    assert fact in reason
    assert "hunter2" not in reason


@pytest.mark.parametrize("variables", [{}, {"state": "running"}, {"state": True}])
def test_host_with_an_unknown_state_is_listed_as_not_ready(variables: dict[str, Any]) -> None:
    found = discovered({"10.0.0.2": variables}, state_variable="state")
    assert (found.status, [node.state for node in found.nodes]) == ("partial", ["not_ready"])


def test_inventory_discovery_lists_at_most_ten_problems_and_counts_the_rest() -> None:
    found = discovered({"good": GOOD, **{f"host{number}": {} for number in range(1000)}}, address_variable="ip")
    assert (len(found.reasons), found.reasons[-1]) == (11, "and 990 more problems")


@pytest.mark.parametrize("driver", ["erlang", "rabbitmq", "ejabberd"])
@pytest.mark.parametrize(
    ("config", "cause"),
    [
        ({"name_variable": "inventory_hostname_short"}, "Set config.node_basename"),
        ({"name_variable": "nod"}, "no value for nod"),
        ({"node_basename": "chat", "address_variable": "pi"}, "no value for pi"),
    ],
)
def test_hosts_without_any_usable_node_are_one_error(driver: str, config: dict[str, str], cause: str) -> None:
    params = {"strategy": "inventory", "config": {"sources": ["hosts.yml"], **config}, "driver": driver}
    options = parse_topology(params).source.config
    with pytest.raises(DiscoveryError, match="^none of the source's 2 entries") as error:
        discovery_from_hosts({"one": GOOD, "two": GOOD}, options, [])
    assert str(error.value).count(cause) == 1
    assert discovery_from_hosts({}, options, []) == Discovery.complete([])


@pytest.mark.parametrize(
    "config",
    [{"hosts": ","}, {"hosts": " "}, {"hosts": "a,@file"}, {"address_variable": "{{ ip }}"}, {"sources": []}],
)
def test_invalid_option_of_the_inventory_strategy_is_rejected(config: dict[str, Any]) -> None:
    with pytest.raises(OptionError, match=rf"^config\.{next(iter(config))}"):
        discovered({}, **config)


def test_erlang_driver_needs_a_basename_or_a_name_variable() -> None:
    with pytest.raises(OptionError, match=r"^config\.node_basename"):
        parse_topology({"strategy": "inventory", "config": {"sources": ["hosts.yml"]}})
    assert parse_topology({"strategy": "inventory", "config": {"sources": ["hosts.yml"], "name_variable": "node"}})


def test_older_ssh_host_is_the_address_only_if_the_name_does_not_resolve(monkeypatch: pytest.MonkeyPatch) -> None:
    def resolve(host: str, _port: None) -> list[str]:
        if host != "known":
            raise socket.gaierror
        return ["an address"]

    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    hosts = {
        name: {"ansible_ssh_host": f"10.0.0.{n}", "dist": 7000} for n, name in enumerate(("alias", "known", "both"))
    }
    hosts["both"]["ansible_host"] = "10.0.0.9"
    found = discovered(hosts, port_variable="dist")
    assert found.status == "complete"
    assert {node.name: node.address for node in found.nodes} == {
        "alias:7000": "10.0.0.0",
        "known:7000": "known",
        "10.0.0.9:7000": "10.0.0.9",
    }


@pytest.mark.parametrize(
    ("variables", "host", "variable"),
    [
        ({"ansible_ssh_host": "10.0.0.1"}, "10.0.0.1", "ansible_ssh_host"),
        ({"ansible_host": "10.0.0.1"}, "mq1.example.net", "inventory_hostname"),
        ({"ansible_host": "10.0.0.1"}, "mq1", "inventory_hostname_short"),
        ({"ansible_host": "203.0.113.1", "ip": "10.0.0.1"}, "10.0.0.1", "ip"),
    ],
)
def test_advised_variable_gives_a_node_the_name_with_which_it_answers(
    monkeypatch: pytest.MonkeyPatch, variables: dict[str, str], host: str, variable: str
) -> None:
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_arguments: [])
    hosts = {"mq1.example.net": variables}
    source = parse_source({"strategy": "inventory", "config": {"sources": ["hosts"], "node_basename": "rabbit"}})
    (node,) = discovered(hosts, node_basename="rabbit").nodes
    assert source.advise_on_name(node, f"rabbit@{host}") == f"set config.name_variable: {variable}"
    assert "into a host variable" in source.advise_on_name(node, "rabbit@other")
    (renamed,) = discovered(hosts, node_basename="rabbit", name_variable=variable).nodes
    assert (renamed.name, renamed.address) == (f"rabbit@{host}", node.address)


def test_etcd_name_and_second_addresses_become_attributes_without_renaming_the_node() -> None:
    hosts = {
        "one": {"ansible_host": "203.0.113.1", "ip": "10.0.0.1", "etcd_member_name": "etcd1", "node_ip": "10.0.0.9"},
        "two": {"ansible_host": "10.0.0.2", "ip": "10.0.0.2", "etcd_member_name": "{{ name }}", "node_ip": "10.0.0.9"},
    }
    assert {
        node.name: (node.attributes.get("member_name"), node.attributes.get("address_candidates"))
        for node in discovered(hosts).nodes
    } == {"203.0.113.1": ("etcd1", {"ip": "10.0.0.1"}), "10.0.0.2": (None, None)}
