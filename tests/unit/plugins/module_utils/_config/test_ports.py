# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ports of nodes: how each source gives them, and how a topology checks them."""

from typing import Any

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.selfheal.cluster.plugins.module_utils._config.argument_spec import TOPOLOGY_SPEC
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import (
    discovery_options_with_defaults,
    parse_topology,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._results.discovery_data import (
    discovery_from_result,
    discovery_to_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import dns_srv, rancher, registry
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common.resolver import (
    RecordsAnswer,
    SrvRecord,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.kubernetes.merge import merge_pages
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.kubernetes.parse import (
    NodeNamingRules,
    parse_page,
)

from tests.harness.kubernetes.objects import endpoint, endpoint_slice, pod


def topology(nodes: Any, driver: str = "etcd", **options: Any) -> Topology:
    given = {"strategy": "static", "config": {"nodes": nodes}, "driver": driver, **options}
    return parse_topology(ArgumentSpecValidator(TOPOLOGY_SPEC).validate(given).validated_parameters)


def listed(nodes: Any, driver: str = "etcd") -> tuple[Node, ...]:
    found = registry.discover(topology(nodes, driver).source)
    assert discovery_from_result(discovery_to_result(found)) == found
    return found.nodes


@pytest.mark.parametrize(
    ("entry", "node"),
    [
        ("10.0.0.1:2379", Node("10.0.0.1:2379", "10.0.0.1", port=2379)),
        ("[fd00::1]:2379", Node("[fd00::1]:2379", "fd00::1", port=2379)),
        ("fd00::1:2379", Node("fd00::1:2379", "fd00::1:2379")),
        ("HTTPS://kv1.test:2379/", Node("kv1.test:2379", "kv1.test", port=2379, scheme="https")),
        ("http://[fd00::1]", Node("fd00::1", "fd00::1", scheme="http")),
        ({"name": "kv1", "address": "https://a.test:1"}, Node("kv1", "a.test", port=1, scheme="https")),
        ({"name": "kv1", "port": "2479", "peer_port": 7001}, Node("kv1", "kv1", port=2479, peer_port=7001)),
        ({"name": "kv:1", "address": "10.0.0.1"}, Node("kv:1", "10.0.0.1", port=1, port_is_hint=True)),
    ],
)
def test_etcd_endpoint_is_parsed(entry: Any, node: Node) -> None:
    assert listed([entry]) == (node,)


def test_comma_separated_string_of_etcd_endpoints_gives_one_node_each() -> None:
    nodes = listed("http://a.test:2379,http://a.test:22379, [fd00::1]:2379,[fd00::2]:2379\n")
    assert [node.name for node in nodes] == ["a.test:2379", "a.test:22379", "[fd00::1]:2379", "[fd00::2]:2379"]


@pytest.mark.parametrize("driver", ["erlang", "ejabberd", "rabbitmq"])
def test_port_is_not_part_of_an_erlang_name(driver: str) -> None:
    assert listed(["app@10.0.0.3:4371", "app@[fd00::1]:1", {"name": "app@b:2", "address": "c"}], driver) == (
        Node("app@10.0.0.3", "10.0.0.3", port=4371),
        Node("app@fd00::1", "fd00::1", port=1),
        Node("app@b", "c", port=2),
    )


def test_exec_and_task_file_drivers_receive_node_names_and_addresses_unchanged() -> None:
    nodes = ["sys@a:2551", "sys@a:2552", "web:0", {"name": "b", "address": "http://b:80/api"}]
    assert [(node.name, node.address, node.port) for node in listed(nodes, "exec")] == [
        ("sys@a:2551", "a:2551", 2551),
        ("sys@a:2552", "a:2552", 2552),
        ("web:0", "web:0", None),
        ("b", "http://b:80/api", None),
    ]
    options = {"strategy": "static", "config": {"nodes": nodes}, "list_nodes_tasks": "list.yml"}
    assert discovery_options_with_defaults(options)["config"] == {"nodes": nodes, "verbatim": True}


@pytest.mark.parametrize(
    ("nodes", "options", "problem"),
    [
        *(([f"a.test:{port}"], {}, "from 1 to 65535") for port in (0, 70000)),
        *(([{"name": "a", "port": port}], {}, "from 1 to 65535") for port in (0, 70000, True, 1.5, "x")),
        ([{"name": "a", "address": "a.test:0"}], {}, "from 1 to 65535"),
        (["https://a.test:2379/hunter2"], {}, "has a path"),
        (["https://a.test:2379?token=hunter2"], {}, "has a path"),
        (["a.test:2379/hunter2"], {}, "has a path"),
        (["https://root:hunter2@a.test:2379"], {}, "password"),
        (["root:hunter2@a.test:2379"], {}, "password"),
        ("https://root:hunter2,x@a.test:2379", {}, "user name or a password"),
        ("b.test,https://root:12,hunter2@a.test:2379", {}, "user name or a password"),
        ("https://root:,hunter2!;x,y@a.test,https://b.test", {}, "user name or a password"),
        (["a"], {"policy": {"protect": "https://root:12,hunter2@a.test"}}, "password"),
        ([{"name": "a", "peer_address": "https://root:hunter2@a.test"}], {}, "peer_address"),
        ([{"name": "a", "peer_address": []}], {}, "peer_address"),
        ([{"name": "a", "peer_address": "10.0.1.256"}], {}, "peer_address"),
        ([{"name": "a", "peer_address": "10.0.1.4:2380", "peer_port": 7001}], {}, "different ports"),
        (["a"], {"driver_config": {"peer_addresses": {"a": "https://root:hunter2@a.test"}}}, "password"),
        (["a"], {"driver_config": {"peer_addresses": {"a": "0.0.0.0"}}}, "no host"),
        (["a"], {"driver_config": {"peer_addresses": {"a": "10.0.1.4/24"}}}, "path"),
        (["a"], {"driver_config": {"peer_addresses": {"a": None}}}, "not an address"),
        (["a"], {"driver_config": {"peer_addresses": {"a": " "}}}, "empty"),
        ([{"name": "a", "address": "https://root:hunter2@a.test"}], {}, "password"),
        ([{"name": "a", "address": "root:hunter2@a.test:2379"}], {}, "is not a host"),
        (["a"], {"policy": {"protect": ["https://root:hunter2@a.test"]}}, "password"),
        (["unix://a.sock:0"], {}, "scheme"),
        (["http://fd00::1:2379"], {}, "brackets"),
        (["[a.test]:2379"], {}, "no valid host"),
        (["10.0.0.300:2379"], {}, "not a valid IP address"),
        (["http://a.test:2379"], {"driver_config": {"tls": {}}}, "write https, or remove tls"),
        (["a.test:2379", "https://a.test:2379"], {}, "is already"),
        (["a.test", "A.test:2379"], {}, "list each member once"),
        (["a.test:1", "a.test:2"], {"driver_config": {"client_port": 1}}, "remove driver_config.client_port"),
        ([{"name": "a", "address": "a.test:1", "port": 2}], {}, "already has port 1"),
        (["app@a:1", "app@a:2"], {"driver": "erlang"}, "with another port"),
        ([{"name": "app@a", "address": "http://a:1"}], {"driver": "erlang"}, "cannot be given as a URL"),
    ],
)
def test_invalid_endpoint_is_rejected_and_secrets_are_hidden(nodes: Any, options: dict[str, Any], problem: str) -> None:
    with pytest.raises(OptionError, match=problem) as caught:
        topology(nodes, **options)
    assert "hunter2" not in str(caught.value)


@pytest.mark.parametrize(("driver", "node", "option"), [("etcd", "a:1", "client_port"), ("erlang", "app@a:1", "port")])
def test_driver_config_port_that_overrides_a_node_port_is_refused(driver: str, node: str, option: str) -> None:
    assert topology([node], driver, driver_config={option: 1}).warnings == ()
    with pytest.raises(OptionError, match=f"driver_config.{option}: 2 would override the port of "):
        topology([node], driver, driver_config={option: 2})


@pytest.mark.parametrize(
    ("service", "ports", "expected", "is_complete"),
    [
        ("_etcd-client-ssl", [2479], [("a.test", 2479, False, None)], True),
        ("_etcd-client", [2, 1], [("a.test:1", 1, False, None), ("a.test:2", 2, False, None)], True),
        ("_etcd-server", [2480], [("a.test", None, False, 2480)], True),
        ("_ETCD-server-ssl-prod", [2480], [("a.test", None, False, 2480)], True),
        ("_etcd-server", [1, 2], [("a.test", None, False, None)], False),
        ("_http", [80], [("a.test", 80, True, None)], True),
        ("_http", [0], [("a.test", None, False, None)], True),
    ],
)
def test_srv_service_name_determines_whether_the_port_is_a_client_or_peer_port(
    service: str, ports: list[int], expected: list[Any], is_complete: bool
) -> None:
    answer = RecordsAnswer(tuple(SrvRecord(0, 0, port, "a.test.") for port in ports), {})
    nodes, problems = dns_srv.nodes_from_srv_records(None, answer, query=f"{service}._tcp.test")
    assert [(node.name, node.port, node.port_is_hint, node.peer_port) for node in nodes] == expected
    assert (not problems) == is_complete


HTTP, DIST, UDP = {"name": "http", "port": 80}, {"name": "dist", "port": 9100}, {"port": 53, "protocol": "UDP"}


@pytest.mark.parametrize("lookup", ["endpoint_slices", "endpoints", "pods"])
@pytest.mark.parametrize(
    ("ports", "port_name", "expected"),
    [
        ([HTTP, UDP], None, (80, True)),
        ([HTTP, DIST], None, (None, False)),
        ([HTTP, DIST], "dist", (9100, False)),
        ([HTTP], "dist", (None, False)),
        ([{"port": None}], None, (None, False)),
    ],
)
def test_kubernetes_port_is_only_a_hint_unless_port_name_selects_it(
    lookup: str, ports: list[Any], port_name: str | None, expected: tuple[int | None, bool]
) -> None:
    containers = [{"ports": [{**port, "containerPort": port["port"]}]} for port in ports]
    item = {
        "endpoint_slices": {
            **endpoint_slice("a", [endpoint("10.0.0.1", namespace="n")], namespace="n"),
            "ports": ports,
        },
        "endpoints": {
            "metadata": {"name": "a", "namespace": "n"},
            "subsets": [{"addresses": [{"ip": "10.0.0.1"}], "ports": ports}],
        },
        "pods": {**pod("a", "10.0.0.1", namespace="n"), "spec": {"containers": containers}},
    }[lookup]
    (node,), problems = merge_pages(
        [parse_page(lookup, [item], NodeNamingRules("app", "ip", "local", None, port_name=port_name))]
    )
    assert ((node.port, node.port_is_hint), problems) == (expected, [])


@pytest.mark.parametrize(("port_name", "port"), [("dist", 9100), (None, None)])
def test_pod_in_two_services_has_the_ports_of_both(port_name: str | None, port: int | None) -> None:
    slices = [
        {**endpoint_slice(str(one["name"]), [endpoint("10.0.0.1", namespace="n")], namespace="n"), "ports": [one]}
        for one in (HTTP, DIST)
    ]
    for items in (slices, slices[::-1]):
        (node,), _problems = merge_pages(
            [parse_page("endpoint_slices", items, NodeNamingRules("a", "ip", "b", None, port_name=port_name))]
        )
        assert node.port == port


@pytest.mark.parametrize(
    ("published", "port"), [(["0.0.0.0:8080:80/tcp", "53:53/udp"], 80), (["1:1/tcp", "2:2/tcp"], None), (None, None)]
)
def test_single_published_port_of_a_rancher_container_is_used_only_as_a_hint(published: Any, port: int | None) -> None:
    node = rancher._node_from_container(
        "app", {"name": "a", "state": "running", "ips": ["10.0.0.1"], "ports": published}
    )
    assert (node.port, node.known_port) == (port, None)
