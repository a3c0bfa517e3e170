# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from functools import partial
from ipaddress import IPv6Network

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.addresses import (
    embedded_ipv4,
    nat64_prefixes,
    normalize_host,
    parse_ip,
    why_address_is_unusable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import dns, kubernetes_dns
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common.resolver import QueryResult
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common.service_names import (
    explain_missing_service,
    service_from_dns_name,
)
from hypothesis import given
from hypothesis import strategies as st


def test_each_dns_address_becomes_a_node_sorted_numerically_with_ipv4_first() -> None:
    nodes, left_out = dns.nodes_from_addresses("app", ["fd00::1", "10.0.0.10", "10.0.0.9", "10.0.0.10"])
    assert [(node.name, node.address) for node in nodes] == [
        ("app@10.0.0.9", "10.0.0.9"),
        ("app@10.0.0.10", "10.0.0.10"),
        ("app@fd00::1", "fd00::1"),
    ]
    assert left_out == []


def test_node_without_basename_is_named_by_its_address() -> None:
    nodes, _left_out = dns.nodes_from_addresses(None, ["10.0.0.9", "fd00::1"])
    assert [node.name for node in nodes] == ["10.0.0.9", "fd00::1"]


@pytest.mark.parametrize("address", ["0.0.0.0", "::", "224.0.0.1", "ff02::1", "255.255.255.255"])
def test_unspecified_multicast_or_broadcast_address_is_skipped_with_a_reason(address: str) -> None:
    nodes, left_out = dns.nodes_from_addresses("app", [address, "10.0.0.1"])
    assert [node.name for node in nodes] == ["app@10.0.0.1"]
    assert left_out == [f"DNS record {address}: it is not a unicast address"]


def test_link_local_address_without_zone_is_skipped() -> None:
    assert dns.nodes_from_addresses("app", ["fe80::1"]) == (
        [],
        ["DNS record fe80::1: a link-local address is unusable without a zone ID"],
    )


@given(st.lists(st.ip_addresses(), max_size=20))
def test_every_usable_dns_address_maps_to_a_node_regardless_of_record_order(addresses: list[object]) -> None:
    texts = [str(address) for address in addresses]
    nodes, left_out = dns.nodes_from_addresses("app", texts)
    assert len(nodes) + len(left_out) <= len(set(texts))
    reached = {ip for ip in map(parse_ip, texts) if ip.version == 4}
    for ip in map(parse_ip, texts):
        assert (
            why_address_is_unusable(ip) or str(ip) in {node.address for node in nodes} or reached & {*embedded_ipv4(ip)}
        )
    assert dns.nodes_from_addresses("app", reversed(texts)) == (nodes, left_out)


def no_prefix_query() -> list[IPv6Network]:
    raise AssertionError("the NAT64 prefixes must not be queried")


@pytest.mark.parametrize(
    "form",
    ["64:ff9b::a00:1", "::ffff:a00:1", "64:ff9b:1::a00:1", "64:ff9b:1:a00:0:100::", "64:ff9b:1:0:a:0:100:0"],
)
def test_nat64_or_mapped_form_of_an_ipv4_address_is_the_same_node(form: str) -> None:
    """RFC 6052: DNS64 synthesizes these from an A record. The prefixes are well known, so no query is needed."""
    nodes, left_out = dns.nodes_from_addresses("app", [form, "10.0.0.1", "fd00::1"], no_prefix_query)
    assert ([node.name for node in nodes], left_out) == (["app@10.0.0.1", "app@fd00::1"], [])


@pytest.mark.parametrize("form", ["64:ff9b::a00:2", "fd00::7", "2001:db8::a01:1"])
def test_unrelated_ipv6_address_is_a_separate_node(form: str) -> None:
    nodes, _left_out = dns.nodes_from_addresses("app", ["10.0.0.1", form], no_prefix_query)
    assert [node.name for node in nodes] == ["app@10.0.0.1", f"app@{form}"]


@pytest.mark.parametrize(
    ("network_prefix", "form"),
    [
        ("2001:db8::/32", "2001:db8:a00:1::"),
        ("2001:db8:100::/40", "2001:db8:10a:0:1::"),
        ("2001:db8:122::/48", "2001:db8:122:a00:0:100::"),
        ("2001:db8:122:300::/56", "2001:db8:122:30a:0:1::"),
        ("2001:db8:122:344::/64", "2001:db8:122:344:a:0:100:0"),
        ("2001:db8:122:344::/96", "2001:db8:122:344::a00:1"),
    ],
)
def test_network_specific_nat64_prefix_applies_only_if_dns_reports_it(network_prefix: str, form: str) -> None:
    """RFC 7050. Otherwise a host whose IPv6 address happens to embed an IPv4 address would be merged with another."""
    for known, names in (([IPv6Network(network_prefix)], {"app@10.0.0.1"}), ([], {"app@10.0.0.1", f"app@{form}"})):
        nodes, _left_out = dns.nodes_from_addresses("app", ["10.0.0.1", form], partial(list, known))
        assert {node.name for node in nodes} == names


def test_nat64_prefixes_are_derived_from_ipv4only_arpa() -> None:
    """See RFC 7050 section 3."""
    assert nat64_prefixes(["2001:db8::c000:aa", "2001:db8:1::192.0.0.171", "2001:db8:2::1"]) == [
        IPv6Network("2001:db8::/96"),
        IPv6Network("2001:db8:1::/96"),
    ]


@pytest.mark.parametrize(
    ("one", "other", "same"),
    [
        ("A.Test.", "a.test", True),
        ("fe80::1%eth0", "FE80:0::1%eth0", True),
        ("10.0.0.1", "10.0.0.2", False),
        ("beef", "face", False),
        ("1", "2", False),
    ],
)
def test_host_spellings_are_compared_in_canonical_form(one: str, other: str, same: bool) -> None:
    assert (normalize_host(one) == normalize_host(other)) is same


@pytest.mark.parametrize(
    ("query", "service"),
    [
        ("app.prod.svc.cluster.local", "app.prod.svc.cluster.local"),
        ("_epmd._tcp.App.prod.svc.cluster.local.", "app.prod.svc.cluster.local"),
        ("app-0.app.prod.svc.cluster.local", None),
        ("app.prod.svc", None),
        ("_app._tcp.example.net", None),
    ],
)
def test_kubernetes_service_name_is_recognized_in_a_query(query: str, service: str | None) -> None:
    assert service_from_dns_name(query) == service


IN_A_POD = ("prod.svc.cluster.local", "svc.cluster.local", "cluster.local", "corp.example")


def test_bare_service_name_is_expanded_with_the_namespace_of_the_pod() -> None:
    assert kubernetes_dns.service_dns_name("app", IN_A_POD) == "app.prod.svc.cluster.local"


@pytest.mark.parametrize("service", ["app.test", "app.test.svc"])
def test_service_name_with_a_namespace_is_completed_only_in_a_pod(service: str) -> None:
    assert kubernetes_dns.service_dns_name(service, IN_A_POD) == "app.test.svc.cluster.local"
    assert kubernetes_dns.service_dns_name(service, ["corp.example"]) == service


@pytest.mark.parametrize("search", [(), ("corp.example",), ("svc.cluster.local",), ("svc", "a.svc")])
def test_a_bare_service_outside_a_pod_is_an_error(search: tuple[str, ...]) -> None:
    with pytest.raises(OptionError) as error:
        kubernetes_dns.service_dns_name("app", search)
    assert error.value.option == "config.service"
    assert "'app.<namespace>.svc.<cluster domain>'" in str(error.value)


@pytest.mark.parametrize("is_name_missing", [True, False])
def test_service_advice_depends_on_the_answer_and_not_on_its_wording(is_name_missing: bool) -> None:
    result = QueryResult({}, ("NXDOMAIN",), "app.shop.svc.cluster.local", is_name_missing=is_name_missing)
    (reason,) = explain_missing_service(result.build_discovery([]), result).reasons
    assert ("publishNotReadyAddresses" in reason) == is_name_missing
