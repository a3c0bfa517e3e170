# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rule that matches members and inventory hosts, and the rule for members that share a machine."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.machines import (
    Identity,
    group_by_machine,
    identify_members,
    match_machines,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    RUNS,
    MemberDetails,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation

RESOLVED = {"mq1.example.test": {"10.0.0.1"}, "gate.example.test": {"10.0.0.1"}}


@pytest.mark.parametrize(
    ("node", "hosts", "expected"),
    [
        (Node("kv1", "10.0.0.1"), {"kv1": ["192.0.2.1"], "alias": ["10.0.0.1"]}, ("kv1",)),
        (Node("kv1", "10.0.0.1"), {"m1": ["192.0.2.1", "10.0.0.1"], "m2": ["192.0.2.2", "10.0.0.11"]}, ("m1",)),
        (Node("kv1", "10.0.0.1"), {"m1": ["10.0.0.1"], "m2": ["10.0.0.1"]}, ("m1", "m2")),
        (Node("kv1", "10.0.0.1", peer_address="10.1.0.1,10.2.0.1"), {"m1": ["10.2.0.1"]}, ("m1",)),
        (
            Node("kv1", "10.0.0.1", attributes={"inventory_hostname": "m2"}),
            {"m1": ["10.0.0.1"], "m2": ["10.0.0.1"]},
            ("m2",),
        ),
        (Node("[fd00::1]:7000", "fd00::1"), {"m1": ["FD00:0::1"]}, ("m1",)),
        (Node("app@10.0.0.1"), {"m1": ["gate.example.test"]}, ("m1",)),
        (Node("app@mq1.example.test"), {"m1": ["10.0.0.1"]}, ("m1",)),
        (
            Node("rabbit@mq2"),
            {"MQ2.example.test": ["192.0.2.2"], "mq22.example.test": ["192.0.2.3"]},
            ("MQ2.example.test",),
        ),
        (Node("rabbit@mq2.example.test"), {"mq2": ["192.0.2.2"]}, ("mq2",)),
        (Node("rabbit@mq2.east.test"), {"mq2.west.test": ["192.0.2.2"]}, ()),
        (Node("rabbit@mq2.east.test"), {"mq2.west.test": ["192.0.2.2", "mq2"]}, ()),
        (Node("kv1", "10.0.0.2"), {"kv1.prod.test": ["192.0.2.2"]}, ()),
        (Node("shop@10.0.0.2"), {"shop": ["10.0.0.2"], "mail": ["10.0.0.2"]}, ("shop",)),
        (Node("10.0.0.2:7002", "10.0.0.2"), {"a": ["10.0.0.2", ":7001"], "b": ["10.0.0.2", ":7002"]}, ("b",)),
        (Node("10.0.0.2:7002", "10.0.0.2"), {"a": ["10.0.0.1", ":7002"], "b": ["10.0.0.2", ":80"]}, ("b",)),
        (Node("app@10.0.0.2"), {"app": ["10.0.0.20"], "10": ["192.0.2.1"]}, ()),
    ],
)
def test_member_is_matched_by_the_first_rule_that_fits(node, hosts, expected):
    members = identify_members([node.name], [node], Observation({}))
    machines = {host: Identity(names[0], (host, *names)) for host, names in hosts.items()}
    assert match_machines(members, machines, RESOLVED) == {node.name: expected}


def test_address_that_members_on_several_machines_advertise_matches_no_host():
    nodes = [Node("a", "10.0.0.1"), Node("b", "10.0.0.2")]
    entries = tuple(MemberEntry(one.name, one.name, RUNS, ("proxy", f"etcd-{one.name}")) for one in nodes)
    members = identify_members("ab", nodes, Observation({}, member_table=MemberTable("etcd", entries)))
    machines = {host: Identity("192.0.2.1", (host,)) for host in ("proxy", "etcd-b")}
    assert match_machines(members, machines) == {"a": (), "b": ("etcd-b",)}


def on(machine, name, address):
    return Node(name, address, attributes={"host": machine})


@pytest.mark.parametrize(
    ("nodes", "peers", "is_shared"),
    [
        ([Node("a", "mq1.example.test")], {"a": "10.1.0.1", "b": "10.1.0.1"}, True),
        ([Node("a", "mq1.example.test")], {"a": "10.1.0.1", "b": "10.0.0.1"}, True),
        ([Node("a", "mq1.example.test"), Node("b", "GATE.example.test.")], {}, True),
        ([Node("a@mq2", "10.0.0.2")], {"b@mq2": ""}, True),
        ([Node("a@mq2.example.test", "10.0.0.2")], {"b@mq2": ""}, True),
        ([Node("a@mq2.east.test"), Node("b@mq2.west.test")], {}, False),
        ([on("m1", "a", "10.0.0.1"), Node("b", "10.0.0.2", attributes={"k8s_node": "m1"})], {}, True),
        ([on("m1", "a", "10.0.0.1")], {"b": "10.0.0.1"}, True),
        ([on("m1", "a", "10.0.0.1"), on("m2", "b", "10.0.0.1")], {}, False),
        ([Node("a", "10.0.0.1"), Node("b", "10.0.0.2")], {"a": "::", "b": "::"}, False),
        ([], {"a": "10.0.0.1", "b": "10.0.0.2"}, False),
    ],
)
def test_two_members_share_a_machine_whether_or_not_they_are_listed(nodes, peers, is_shared):
    entries = tuple(MemberEntry(name, name, RUNS, hosts=(host,) if host else ()) for name, host in peers.items())
    table = MemberTable("etcd", entries, details=dict.fromkeys(peers, MemberDetails(endpoint="http://proxy:2379")))
    if len(peers) == 1:
        table = MemberTable("rabbitmq", entries)
    members = identify_members({*peers, *(one.name for one in nodes)}, nodes, Observation({}, member_table=table))
    first, second = group_by_machine(members, RESOLVED).values()
    assert (first == second) == is_shared
