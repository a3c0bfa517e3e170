# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategies ``dns`` and ``kubernetes_dns`` against a real nameserver whose zone changes."""

import ipaddress
import time
from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source, parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, FAILED, Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common import (
    nameservers,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.harness.dns.faults import faulty_nameserver, rcode
from tests.harness.dns.nameserver import TTL, Nameserver, nameserver
from tests.harness.erlang.beam import COOKIE, beam, beams
from tests.harness.erlang.clusters import run_once
from tests.harness.firewall import dropping
from tests.harness.loopback import free_port

APP = "app.example.test"


@pytest.fixture
def ns() -> Iterator[Nameserver]:
    with nameserver({APP: ["127.0.8.2", "127.0.8.1", "::1"]}, zones=("test", "other")) as server:
        yield server


def read(config: Mapping[str, object], strategy: str = "dns", attempt: int = 0) -> Discovery:
    if strategy == "dns":
        config = {"query": APP, **config}
    config = {"node_basename": "app", **config}
    return discover(parse_source({"topology": "chat", "strategy": strategy, "config": config}), attempt)


def hosts(found: Discovery) -> list[str | None]:
    assert found.status == COMPLETE, found.reasons
    assert all(node.name == f"app@{node.address}" for node in found.nodes)
    return [node.address for node in found.nodes]


@pytest.mark.parametrize("tcp", [False, True], ids=["UDP", "TCP"])
def test_each_address_record_becomes_a_node_and_answers_are_not_cached(ns: Nameserver, tcp: bool) -> None:
    config = {**ns.config, "tcp": tcp}
    assert hosts(read(config)) == ["127.0.8.1", "127.0.8.2", "::1"]
    ns.set_addresses(APP, ["127.0.8.3"])
    assert hosts(read(config)) == ["127.0.8.3"]


@pytest.mark.parametrize(
    ("types", "found"), [(["A"], ["127.0.8.1", "127.0.8.2"]), (["AAAA"], ["::1"]), (["AAAA", "AAAA"], ["::1"])]
)
def test_dns_types_option_selects_ipv4_or_ipv6_addresses(ns: Nameserver, types: list[str], found: list[str]) -> None:
    assert hosts(read({**ns.config, "types": types})) == found


def test_records_beyond_the_udp_size_limit_are_all_returned(ns: Nameserver) -> None:
    many = [f"127.1.{n // 200}.{n % 200 + 1}" for n in range(1000)]
    ns.set_addresses(APP, many)
    assert hosts(read(ns.config)) == many


def test_discovery_records_the_nameserver_query_time_and_ttl_of_each_answer(ns: Nameserver) -> None:
    """The confirmation of a prune uses these to detect that a cache repeated an answer."""
    before = time.monotonic()
    found = read(ns.config)
    after = time.monotonic()
    assert [(one.question, one.server, one.ttl) for one in found.answers] == [
        (f"{APP} A", ns.spec, TTL),
        (f"{APP} AAAA", ns.spec, TTL),
    ]
    assert all(before <= one.asked <= after for one in found.answers)
    ns.replace(APP, TXT=['"here I am"'])
    assert [one.ttl for one in read({**ns.config, "types": ["A"]}).answers] == [TTL]


def test_cname_chain_is_followed_to_its_addresses(ns: Nameserver) -> None:
    ns.replace(APP, CNAME=["a.test."])
    ns.replace("a.test", CNAME=["b.other."])
    ns.set_addresses("b.other", ["127.0.8.7"])
    assert hosts(read(ns.config)) == ["127.0.8.7"]


def test_dangling_cname_fails_the_discovery(ns: Nameserver) -> None:
    ns.replace(APP, CNAME=["gone.other."])
    found = read(ns.config)
    assert (found.status, "the alias's target gone.other: NXDOMAIN" in found.reasons[0]) == (FAILED, True)


def test_refused_target_of_a_cname_is_named(ns: Nameserver) -> None:
    ns.replace(APP, CNAME=["pool.invalid."])
    found = read(ns.config)
    assert (found.status, "the alias's target pool.invalid: REFUSED" in found.reasons[0]) == (FAILED, True)


def test_cname_loop_fails_the_discovery(ns: Nameserver) -> None:
    ns.replace(APP, CNAME=["a.other."])
    ns.replace("a.other", CNAME=[f"{APP}."])
    found = read(ns.config)
    assert found.status == FAILED
    assert "CNAME" in found.reasons[0]


def test_nxdomain_fails_the_discovery(ns: Nameserver) -> None:
    ns.remove(APP)
    with faulty_nameserver(rcode("NXDOMAIN")) as other:
        found = read({**ns.config, "nameservers": [ns.spec, other.spec]})
    assert (found.status, found.nodes) == (FAILED, ())
    (reason,) = found.reasons
    assert reason.startswith(f"DNS query {APP} A, AAAA failed at nameserver {ns.spec}, {other.spec}: NXDOMAIN: ")
    assert reason.count("NXDOMAIN") == 1


def test_dns_discovery_succeeds_with_no_nodes_if_the_name_has_no_addresses(ns: Nameserver) -> None:
    ns.replace(APP, TXT=['"here I am"'])
    found = read(ns.config)
    assert (found.status, found.nodes, found.ttl) == (COMPLETE, (), TTL)


def test_query_for_a_zone_that_is_not_served_fails_the_discovery(ns: Nameserver) -> None:
    found = read({**ns.config, "query": "app.example.org"})
    assert found.status == FAILED
    assert "REFUSED: the nameserver refuses" in found.reasons[0]


def test_query_is_treated_as_fully_qualified(ns: Nameserver) -> None:
    assert hosts(read({**ns.config, "query": f"{APP}."})) == ["127.0.8.1", "127.0.8.2", "::1"]
    assert read({**ns.config, "query": "app"}).status == FAILED


def test_discovery_recovers_when_the_nameserver_restarts(ns: Nameserver) -> None:
    ns.stop()
    found = read(ns.config)
    assert found.status == FAILED
    assert f"nameserver {ns.spec}: Connection refused" in found.reasons[0]
    ns.start()
    assert hosts(read(ns.config)) == ["127.0.8.1", "127.0.8.2", "::1"]


def test_port_option_is_the_default_port_for_nameservers(ns: Nameserver) -> None:
    assert hosts(read({"nameservers": [ns.address], "port": ns.port, "types": ["AAAA"]})) == ["::1"]


def test_dead_nameserver_is_skipped(ns: Nameserver) -> None:
    dead = f"127.0.0.1:{free_port('127.0.0.1')}"
    assert hosts(read({"nameservers": [dead, ns.spec]})) == ["127.0.8.1", "127.0.8.2", "::1"]


def test_nameserver_is_reached_over_ipv6() -> None:
    with nameserver({APP: ["127.0.8.1"]}, address="::1") as server:
        assert server.spec.startswith("[::1]:")
        assert hosts(read(server.config)) == ["127.0.8.1"]


def test_each_attempt_starts_with_the_next_nameserver(ns: Nameserver) -> None:
    with nameserver({APP: ["127.0.8.9"]}) as second:
        config = {"nameservers": [ns.spec, second.spec], "types": ["A"]}
        assert hosts(read(config)) == ["127.0.8.1", "127.0.8.2"]
        assert hosts(read(config, attempt=1)) == ["127.0.8.9"]
        assert hosts(read(config, attempt=2)) == ["127.0.8.1", "127.0.8.2"]


def test_kubernetes_service_is_resolved_by_its_full_name(ns: Nameserver) -> None:
    ns.set_addresses("app.prod.svc.cluster.test", ["127.0.8.4"])
    config = {"service": "app.prod.svc.cluster.test", **ns.config}
    assert hosts(read(config, "kubernetes_dns")) == ["127.0.8.4"]


def test_short_service_name_is_resolved_only_in_the_current_namespace(
    ns: Nameserver, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    resolv_conf = tmp_path / "resolv.conf"
    resolv_conf.write_text("search prod.svc.cluster.test svc.cluster.test cluster.test test\noptions ndots:5\n")
    monkeypatch.setattr(nameservers, "RESOLV_CONF", resolv_conf)
    config = {"service": "app", **ns.config}
    ns.set_addresses("app.prod.svc.cluster.test", ["127.0.8.4"])
    ns.set_addresses("app.test", ["127.0.8.66"])
    assert hosts(read(config, "kubernetes_dns")) == ["127.0.8.4"]
    assert hosts(read({**config, "service": "app.test."}, "kubernetes_dns")) == ["127.0.8.66"]
    ns.remove("app.prod.svc.cluster.test")
    found = read(config, "kubernetes_dns")
    assert found.status == FAILED
    assert "publishNotReadyAddresses" in found.reasons[-1]


def test_cluster_ip_service_fails_the_discovery() -> None:
    """In Kubernetes DNS, a ClusterIP's PTR record is the Service's name, and a pod's is a name under the Service."""
    service = "app.prod.svc.cluster.test"
    reverse = "4.8.0.127.in-addr.arpa"
    with nameserver({service: ["127.0.8.4", "fd00::4"]}, zones=("test", "in-addr.arpa")) as server:
        config = {"service": "App.prod.svc.cluster.test.", **server.config}
        assert hosts(read(config, "kubernetes_dns")) == ["127.0.8.4"]
        server.replace(reverse, PTR=[f"127-0-8-4.{service}."])
        assert hosts(read(config, "kubernetes_dns")) == ["127.0.8.4"]
        server.replace(reverse, PTR=[f"{service}."])
        found = read(config, "kubernetes_dns")
        server.set_addresses(service, ["127.0.8.4", "127.0.8.5"])
        assert hosts(read(config, "kubernetes_dns")) == ["127.0.8.4", "127.0.8.5"]
    assert (found.status, found.nodes) == (FAILED, ())
    (reason,) = found.reasons
    assert reason.startswith(f"config.service: {service} at 127.0.8.4 is a ClusterIP Service")
    assert "headless" in reason


@pytest.mark.long
@pytest.mark.isolated
@pytest.mark.parametrize("pod", ["app-0.", ""], ids=["the only pod of a headless Service", "a ClusterIP"])
def test_cluster_ip_is_blamed_in_place_of_a_firewall_and_only_if_it_does_not_answer(pod: str) -> None:
    service = "app.prod.svc.cluster.test"
    with beams(1) as (node,), nameserver({service: [node.address]}, zones=("test", "in-addr.arpa")) as server:
        server.replace(ipaddress.ip_address(node.address).reverse_pointer, PTR=[f"{pod}{service}."])
        topology = parse_topology(
            {
                "strategy": "dns",
                "config": {"query": service, "node_basename": "app", **server.config},
                "driver_config": {"cookie": COOKIE, "port": node.port, "timeout": 2},
            }
        )
        with dropping([("0.0.0.0/0", node.address)]):
            why = run_once(topology)["unreachable_nodes"][node.name]
        assert ("firewall" in why, "is a ClusterIP Service" in why) == (bool(pod), not pod), why
        assert run_once(topology)["verdict"] == "whole"


def test_dns64_addresses_are_not_extra_nodes() -> None:
    """Covers the well-known prefix and a network-specific prefix (RFC 7050)."""
    addresses = ["10.0.0.1", "64:ff9b::a00:1", "2001:db8::a00:1"]
    with nameserver({APP: addresses}, zones=("test", "arpa")) as server:
        assert hosts(read(server.config)) == ["10.0.0.1", "2001:db8::a00:1"]
        server.replace("ipv4only.arpa", AAAA=["2001:db8::c000:aa", "2001:db8::c000:ab"])
        assert hosts(read(server.config)) == ["10.0.0.1"]


def test_many_records_cause_no_warning(ns: Nameserver) -> None:
    many = [f"127.1.0.{n}" for n in range(1, 101)]
    ns.set_addresses(APP, many)
    found = read(ns.config)
    assert hosts(found) == many
    assert found.notes == ()


@pytest.mark.parametrize(("strategy", "option"), [("kubernetes_dns", "service"), ("dns", "query")])
def test_dual_stack_service_gives_one_node_per_pod(ns: Nameserver, strategy: str, option: str) -> None:
    service, ipv4, ipv6 = "app.prod.svc.cluster.test", ["127.0.8.1", "127.0.8.2"], ["::1", "::2"]
    config = {option: service, **ns.config}
    ns.set_addresses(service, [*ipv4, *ipv6])
    assert hosts(read(config, strategy)) == ipv4
    assert hosts(read({**config, "types": ["AAAA", "A"]}, strategy)) == ipv6
    ns.set_addresses(service, ipv6)
    assert hosts(read(config, strategy)) == ipv6
    ns.set_addresses(service, [ipv4[0], *ipv6])
    found = read(config, strategy)
    assert (found.status, found.names) == ("partial", {f"app@{ipv4[0]}"})
    assert "some pods have an AAAA record but no A record" in found.reasons[0]


@pytest.mark.long
@pytest.mark.parametrize("address", ["127.0.0.1", "::1"])
def test_healthy_dual_stack_service_is_whole(ns: Nameserver, address: str) -> None:
    service = "app.prod.svc.cluster.test"
    ns.set_addresses(service, ["127.0.0.1", "::1"])
    with beam(f"app@{address}", address, port=free_port(address)) as node:

        def run(**config: object) -> dict[str, object]:
            config = {"service": service, "node_basename": "app", **ns.config, **config}
            driver_config = {"cookie": COOKIE, "port": node.port}
            return run_once(
                parse_topology({"strategy": "kubernetes_dns", "config": config, "driver_config": driver_config})
            )

        result = run()
        if address == "::1":
            assert "set config.types to [AAAA]" in str(result["reasons"]), result
            result = run(types=["AAAA"])
        assert (result["verdict"], result["warnings"]) == ("whole", [])
