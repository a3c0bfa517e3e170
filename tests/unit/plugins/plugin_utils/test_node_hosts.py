# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests which inventory host a node's record gets, and which names are looked up for that."""

import socket
import threading
from types import SimpleNamespace

import pytest
from ansible import constants as C
from ansible.template import Templar
from ansible_collections.selfheal.cluster.plugins.plugin_utils._actions import node_hosts
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.machines import (
    DISCOVERED_VARIABLE,
    NAMED_VARIABLE,
)

from tests.harness.clock import within

NODE = {"name": "chat@10.0.0.2", "address": "10.0.0.2"}
AT_NODE = {"ansible_host": "10.0.0.2"}


@pytest.fixture(autouse=True)
def dns(monkeypatch, tmp_path):
    """A resolver that knows the names in ``records``, and lists its ``queries``."""
    server, real = SimpleNamespace(records={}, queries=[]), socket.getaddrinfo

    def getaddrinfo(host, port, type, flags):  # noqa: A002
        server.queries.append(host)
        addresses = server.records.get(host, [host])
        return [info for one in addresses for info in real(one, port, type=type, flags=socket.AI_NUMERICHOST)]

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    monkeypatch.setattr(C, "DEFAULT_LOCAL_TMP", str(tmp_path))
    return server


def hosts_of(inventory, *nodes, strategy="dns", groups=None, is_report=False):
    variables = {
        "groups": {"all": list(inventory), **(groups or {})},
        "hostvars": SimpleNamespace(raw_get=inventory.get),
    }
    records = [{"address": None, "host": None, "pod": None, "listed": True, **one} for one in nodes]
    runs = [({"topology": "chat", "strategy": strategy}, {"verdict": "whole", "nodes": records})]
    node_hosts.add_hosts(SimpleNamespace(variables=variables, templar=Templar(), is_in_our_playbook=is_report), runs)
    return [one["host"] for one in records]


def placed(node, is_shared):
    return {NAMED_VARIABLE: {"node": node, "address": node.partition("@")[2], "is_shared": is_shared}}


@pytest.mark.parametrize(
    ("inventory", "node", "host"),
    [
        ({"web1": {}, "web2": AT_NODE}, NODE, "web2"),
        ({"web1": {}, "10.0.0.2": {}}, NODE, "10.0.0.2"),
        ({"web2": {"ip": "10.0.0.2"}}, NODE, "web2"),
        ({"web2": {"ip6": "fd00:0::2"}}, {"name": "chat@fd00::2", "address": "fd00::2"}, "web2"),
        ({"Web2.example.net": {}}, {"name": "chat@web2.example.net", "address": "10.0.0.2"}, "Web2.example.net"),
        ({"web2": AT_NODE, "db2": AT_NODE}, NODE, None),
        ({"web2": AT_NODE, "db2": AT_NODE}, {**NODE, "name": "chat@web2"}, "web2"),
        ({"web1": {}, "web2": AT_NODE}, {**NODE, "name": "chat@web1"}, None),
        ({"a": {**AT_NODE, "port": 7001}, "b": {**AT_NODE, "port": 7002}}, {**NODE, "name": "10.0.0.2:7002"}, "b"),
        ({"web2": AT_NODE, "named": {}}, {**NODE, "host": "named"}, "named"),
        ({"web2": AT_NODE}, {**NODE, "host": "of-another-inventory"}, "web2"),
        ({}, {**NODE, "host": "of-another-inventory"}, None),
        ({"web2": AT_NODE, "web3": {}}, {**NODE, "pod": "chat-0"}, None),
        (
            {"localhost": {}, "box": {"ansible_host": "127.0.0.1"}},
            {"name": "a@localhost", "address": "127.0.0.1"},
            None,
        ),
        ({"n": {**AT_NODE, DISCOVERED_VARIABLE: True, "node_name": NODE["name"]}}, NODE, None),
    ],
)
def test_names_and_addresses_decide_without_a_look_up(dns, inventory, node, host):
    assert hosts_of(inventory, node) == [host]
    assert dns.queries == []


@pytest.mark.parametrize(
    ("inventory", "address"),
    [
        ({"web2.staging.test": {}}, "web2"),
        ({"web2": {}}, "web2.prod.test"),
        ({"web2.staging.test": {"ansible_facts": {"hostname": "web2"}}}, "web2"),
        ({"web2.staging.test": placed("chat@web2", is_shared=True)}, "web2"),
    ],
)
def test_first_label_is_no_match(inventory, address):
    node = {"name": f"chat@{address}", "address": address}
    assert hosts_of(inventory, node, groups={"cluster_chat": list(inventory)}) == [None]


def test_host_that_the_option_hostnames_has_created_is_the_host():
    inventory = {"web2": placed(NODE["name"], is_shared=False)}
    assert hosts_of(inventory, NODE, groups={"cluster_chat": ["web2"]}) == ["web2"]


def test_report_keeps_the_name_from_an_inventory_that_only_the_source_reads():
    assert hosts_of({}, {**NODE, "host": "web2"}, is_report=True) == ["web2"]


def test_topology_is_no_machine():
    assert hosts_of({"chat": {}}, {"name": "app@chat", "address": "chat"}, groups={"topologies": ["chat"]}) == [None]


def test_replacement_is_not_the_host_of_the_member_whose_name_it_has():
    old, new = {"name": "kv3", "address": "10.0.0.3", "listed": False}, {"name": "kv3", "address": "10.0.0.9"}
    assert hosts_of({"kv3": {"ansible_host": "10.0.0.9"}}, old, new) == [None, "kv3"]


def test_names_of_both_sides_are_looked_up_once_for_the_run(dns):
    dns.records = {"web2.example.net": ["10.0.0.2", "fd00::2"], "node3.example.net": ["10.0.0.3"]}
    inventory = {"web2.example.net": {}, "web3": {"ansible_host": "10.0.0.3"}}
    for _task in range(2):
        assert hosts_of(inventory, NODE, {"name": "chat@node3.example.net"}) == ["web2.example.net", "web3"]
    assert sorted(dns.queries) == sorted(dns.records)


def test_old_answer_is_not_used(dns, monkeypatch):
    monkeypatch.setattr(node_hosts, "_LOOKUPS_LAST", -1)
    for host in ("web2", "web3"):
        dns.records = {host: ["10.0.0.2"]}
        assert hosts_of({"web2": {}, "web3": {}}, NODE) == [host]


def test_name_of_a_service_is_no_machine(dns):
    dns.records = {"chat.example.net": ["10.0.0.2", "10.0.0.3"], "web2": ["10.0.0.2", "192.168.0.2"]}
    other = {"name": "chat@10.0.0.3", "address": "10.0.0.3"}
    assert hosts_of({"chat.example.net": {}, "web2": {}}, NODE, other) == ["web2", None]


@pytest.mark.parametrize(("count", "host", "queries"), [(100, "web2", 100), (101, None, 0)])
def test_at_most_100_names_are_looked_up(dns, count, host, queries):
    dns.records = {"web2": ["10.0.0.2"]}
    assert hosts_of({f"web{number}": {} for number in range(count)}, NODE) == [host]
    assert hosts_of({"web2": {}}, {"name": "chat@other.example.net"}) == [None]
    assert len(dns.queries) == (queries or 2)


@pytest.mark.parametrize("strategy", ["kubernetes", "kubernetes_dns"])
def test_member_of_a_kubernetes_topology_has_no_host(dns, strategy):
    assert hosts_of({"web1": {}, "web2": AT_NODE}, NODE, {"name": "chat@pod"}, strategy=strategy) == [None, None]
    assert dns.queries == []


@pytest.mark.parametrize(
    "name", ["a b", "a..b", "a/b", "-a", "a\nb", "{{ a }}", "é", "a" * 64, "a." * 130 + "a", "10.2"]
)
def test_malformed_name_reaches_no_resolver(dns, name):
    assert hosts_of({name: {}}, NODE) + hosts_of({"web2": AT_NODE}, {"name": f"chat@{name}"}) == [None, None]
    assert dns.queries == []


def test_dead_resolver_delays_a_run_once(monkeypatch):
    is_over, queries = threading.Event(), []
    monkeypatch.setattr(socket, "getaddrinfo", lambda host, *_, **__: (queries.append(host), is_over.wait(), [])[2])
    monkeypatch.setattr(node_hosts, "_LOOKUP_TIMEOUT", 0.1)
    try:
        with within(0.1):
            assert [hosts_of({"web1": {}, "web2": {}}, NODE) for _task in range(3)] == [[None]] * 3
    finally:
        is_over.set()
    assert len(queries) == 2
