# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import dns_srv
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common.resolver import (
    RecordsAnswer,
    SrvRecord,
)


def answer(*texts: str, addresses: dict[str, list[str]] | None = None) -> RecordsAnswer:
    """:param texts: the records' data as in a zone file."""
    fields = (text.split() for text in texts)
    records = [SrvRecord(int(priority), int(weight), int(port), target) for priority, weight, port, target in fields]
    return RecordsAnswer(tuple(records), addresses or {})


def test_each_srv_target_becomes_a_node_with_port_priority_and_weight() -> None:
    given = answer("1 50 4369 b.test.", "0 10 4370 a.test.", addresses={"a.test.": ["10.0.0.1", "fd00::1"]})
    assert dns_srv.nodes_from_srv_records("app", given) == (
        [
            Node(
                "app@a.test",
                "10.0.0.1",
                attributes={"port": 4370, "priority": 0, "weight": 10, "addresses": ["10.0.0.1", "fd00::1"]},
                port=4370,
                port_is_hint=True,
            ),
            Node(
                "app@b.test",
                "b.test",
                attributes={"port": 4369, "priority": 1, "weight": 50},
                port=4369,
                port_is_hint=True,
            ),
        ],
        [],
    )


def test_node_with_several_srv_records_gets_the_attributes_of_the_preferred_record() -> None:
    """Records that differ only in priority and weight describe one node."""
    nodes, left_out = dns_srv.nodes_from_srv_records("app", answer("5 0 1 a.test.", "0 1 1 a.test.", "0 9 1 a.test."))
    assert [node.attributes for node in nodes] == [{"port": 1, "priority": 0, "weight": 9}]
    assert left_out == []


FIVE = [f"1 1 {20000 + number} web.node.dc1.consul." for number in range(5)]


def test_several_ports_on_one_srv_target_are_reported_as_a_node_name_collision() -> None:
    """Consul 1.19 and newer returns such records for services that have no address of their own."""
    given = answer(*FIVE, addresses={"web.node.dc1.consul.": [f"10.0.0.{number}" for number in range(1, 6)]})
    nodes, left_out = dns_srv.nodes_from_srv_records("app", given)
    assert [node.name for node in nodes] == ["app@web.node.dc1.consul"]
    (reason,) = left_out
    assert "5 ports share the target 'web.node.dc1.consul'" in reason


@pytest.mark.parametrize(
    ("addresses", "what"),
    [
        (["10.0.0.1", "10.0.0.2", "10.0.0.3", "fd00::1"], "3 IPv4 addresses"),
        (["10.0.0.1", "fd00::1", "fd00::2"], "2 IPv6 addresses"),
        (["10.0.0.1", "fd00::1"], ""),
        (["10.0.0.1", "0.0.0.0"], ""),
    ],
)
def test_srv_target_with_several_addresses_of_one_ip_family_is_reported_as_a_node_name_collision(
    addresses: list[str], what: str
) -> None:
    """One pod or host has at most one address per family."""
    for several_ports in (False, True):
        given = answer("0 0 1 a.test.", addresses={"a.test.": addresses})
        nodes, left_out = dns_srv.nodes_from_srv_records("app", given, several_ports)
        assert [(node.name, node.address) for node in nodes] == [("app@a.test", "10.0.0.1")]
        assert [text.partition(" share ")[0] for text in left_out] == ([f"DNS record SRV: {what}"] if what else [])


def test_targets_that_differ_only_in_case_are_one_node() -> None:
    """RFC 4343. The lower-case spelling is preferred, because hosts usually have it."""
    given = answer("0 0 1 A.Test.", "0 0 1 a.test.", "9 0 1 a.TEST.", addresses={"a.test.": ["10.0.0.1"]})
    assert dns_srv.nodes_from_srv_records("app", given) == (
        [Node("app@a.test", "10.0.0.1", attributes={"port": 1, "priority": 0, "weight": 0}, port=1, port_is_hint=True)],
        [],
    )
    nodes, _left_out = dns_srv.nodes_from_srv_records("app", answer("0 0 1 A.Test."))
    assert [node.name for node in nodes] == ["app@A.Test"]


def test_unusable_addresses_in_the_dns_additional_section_are_ignored() -> None:
    """The node keeps its host name as its address, to be resolved later."""
    nothing = ["0.0.0.0", "255.255.255.255", "::", "fe80::1", "ff02::1"]
    nodes, left_out = dns_srv.nodes_from_srv_records("app", answer("0 0 1 a.test.", addresses={"a.test.": nothing}))
    assert ([node.address for node in nodes], left_out) == (["a.test"], [])


def test_single_srv_record_with_a_dot_as_target_gives_no_nodes() -> None:
    assert dns_srv.nodes_from_srv_records("app", answer("0 0 0 .")) == ([], [])


@pytest.mark.parametrize("target", [".", "a\\032b.test.", "{{7*7}}.test.", "x" * 57 + 4 * ("." + "y" * 48) + "."])
def test_invalid_srv_target_is_skipped_with_a_reason(target: str) -> None:
    nodes, left_out = dns_srv.nodes_from_srv_records("app", answer("0 0 1 a.test.", f"0 0 1 {target}"))
    assert [node.name for node in nodes] == ["app@a.test"]
    assert len(left_out) == 1
    assert "node" in left_out[0]
