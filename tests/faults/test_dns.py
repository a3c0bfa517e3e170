# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults of a DNS source."""

from collections.abc import Iterator
from pathlib import Path

import dns.message
import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common import (
    nameservers as resolver_settings,
)

from tests.faults.scene import RUNS_PER_FAULT, FaultSetup, Row, five_node_mesh, refusal_reasons, run_after_healthy_poll
from tests.harness.dns.faults import (
    Fault,
    FaultyNameserver,
    by_transport,
    faulty_nameserver,
    garbage,
    rcode,
    records,
    silence,
    truncated,
    wrong_id,
)
from tests.harness.dns.nameserver import Nameserver, nameserver
from tests.harness.erlang.beam import BASENAME

QUERY = "app.example.test"


class DnsScene:
    """A mesh with a real nameserver, ``zone``, that lists all its nodes. Runs query only ``zone`` by default."""

    def __init__(self, scene_: FaultSetup, zone: Nameserver) -> None:
        self.scene = scene_
        self.zone = zone
        self.reset()

    def reset(self) -> None:
        self.set_nodes(len(self.scene.nodes))
        self.use_nameservers(self.zone.spec)

    def set_nodes(self, count: int) -> None:
        self.zone.set_addresses(QUERY, [node.address for node in self.scene.nodes[:count]])

    def use_nameservers(self, *nameservers: str) -> None:
        self.scene.topology["config"] = {
            "query": QUERY,
            "node_basename": BASENAME,
            "types": ["A"],
            "nameservers": list(nameservers),
            "timeout": 3,
        }


@pytest.fixture(scope="module")
def mesh(rows: list[Row]) -> Iterator[DnsScene]:
    with five_node_mesh(rows, "DNS", "dns") as scene_, nameserver() as zone:
        yield DnsScene(scene_, zone)


@pytest.fixture
def five(mesh: DnsScene) -> Iterator[DnsScene]:
    mesh.reset()
    mesh.scene.assert_heals()
    yield mesh
    mesh.reset()
    mesh.scene.assert_heals()


def assert_queried(nameserver_: FaultyNameserver, *transports: str) -> None:
    """Assert that the nameserver was queried at least once per run over each transport."""
    for transport in transports:
        queried = [name for over, name, _rdtype in nameserver_.queries if over == transport]
        assert queried.count(f"{QUERY}.") >= RUNS_PER_FAULT, nameserver_.queries


def test_nxdomain_fails_the_discovery(five: DnsScene) -> None:
    with five.scene.fault("NXDOMAIN"):
        five.zone.remove(QUERY)
    five.scene.assert_failed("NXDOMAIN")


def test_discovery_recovers_in_the_run_after_an_nxdomain(five: DnsScene) -> None:
    with five.scene.fault("NXDOMAIN in one round of several", rounds=2):
        five.zone.remove(QUERY)
        failed_run = five.scene.run()
        five.set_nodes(5)
    assert "NXDOMAIN" in failed_run["reasons"][0]
    assert [result["status"] for result in five.scene.results] == ["failed", "complete", "complete"]


def test_empty_dns_answer_is_reported_as_not_converged(five: DnsScene) -> None:
    with five.scene.fault("empty NOERROR", rounds=1):
        results = run_after_healthy_poll(five.scene.topology, "false", lambda: five.zone.replace(QUERY, TXT=['"none"']))
        five.scene.results += results
    assert refusal_reasons(results[-1]) == {"empty"}
    # An empty list must not count as a whole cluster.
    assert all(result["converged"] is False and result["reasons"] for result in five.scene.results)


def test_stopped_nameserver_fails_the_discovery(five: DnsScene) -> None:
    with five.scene.fault("nameserver stopped"):
        five.zone.stop()
    five.zone.start()
    five.scene.assert_failed("Connection refused")


def cut_off_response(query: dns.message.Message, transport: str) -> bytes:
    wire = records({"A": ["127.0.8.1", "127.0.8.2"]})(query, transport).to_wire()
    return wire[: len(wire) - 10]


FAULTS: dict[str, tuple[Fault, list[str], str]] = {
    "SERVFAIL": (rcode("SERVFAIL"), ["udp"], "SERVFAIL"),
    "REFUSED": (rcode("REFUSED"), ["udp"], "REFUSED"),
    "timeout": (silence, ["udp"], "no answer in"),
    "garbage": (garbage, ["udp"], "not a DNS message"),
    "a response with the wrong ID": (wrong_id, ["udp"], "does not match the query"),
    "a response that is cut off": (cut_off_response, ["udp"], "not a DNS message"),
    "truncated, and no response over TCP": (
        by_transport(udp=truncated, tcp=silence),
        ["udp", "tcp"],
        "TCP failed: no answer",
    ),
    "truncated, and REFUSED over TCP": (by_transport(udp=truncated, tcp=rcode("REFUSED")), ["udp", "tcp"], "REFUSED"),
}
"""For each fault: the response, the transports that a run must try, and a pattern for the reported reason."""


@pytest.mark.parametrize("name", FAULTS)
def test_bad_dns_response_fails_the_discovery(five: DnsScene, name: str) -> None:
    fault, transports, pattern = FAULTS[name]
    with faulty_nameserver(fault) as broken, five.scene.fault(name):
        five.use_nameservers(broken.spec)
    five.scene.assert_failed(pattern)
    assert_queried(broken, *transports)


def test_truncated_response_without_tcp_fails_the_discovery(five: DnsScene) -> None:
    with faulty_nameserver(truncated, tcp=False) as broken, five.scene.fault("truncated, and TCP refused"):
        five.use_nameservers(broken.spec)
    five.scene.assert_failed("TCP failed: Connection refused")
    assert_queried(broken, "udp")


@pytest.mark.parametrize("gone", [2, 3])
def test_max_prune_refuses_the_prunes_when_many_dns_records_disappear(five: DnsScene, gone: int) -> None:
    with five.scene.fault(f"{gone} of 5 records gone (above max_prune)"):
        five.set_nodes(5 - gone)
    assert all(not result["pruned"] for result in five.scene.results)
    assert all(len(result["desired"]) == 5 - gone for result in five.scene.results)
    assert {refused["reason"] for refused in five.scene.results[-1]["refused"]} == {"max_prune"}


def test_node_without_a_record_is_pruned(five: DnsScene) -> None:
    gone = five.scene.nodes[-1]
    with five.scene.fault("1 of 5 records gone (correctly pruned)", broken=[gone]):
        five.set_nodes(4)
    assert not gone.peers()


def test_cname_to_the_same_addresses_leaves_the_cluster_converged(five: DnsScene) -> None:
    with five.scene.fault("CNAME to the same records"):
        five.zone.set_addresses("real.example.test", [node.address for node in five.scene.nodes])
        five.zone.replace(QUERY, CNAME=["real.example.test."])
    assert all(result["converged"] and len(result["desired"]) == 5 for result in five.scene.results)
    assert five.zone.types(QUERY) == {"CNAME"}


@pytest.mark.parametrize("answer", ["NXDOMAIN", "4 of the 5 records"])
def test_no_node_is_pruned_if_one_of_two_nameservers_is_wrong(five: DnsScene, answer: str) -> None:
    fault = rcode("NXDOMAIN") if answer == "NXDOMAIN" else records({"A": [n.address for n in five.scene.nodes[:4]]})
    with faulty_nameserver(fault) as wrong, five.scene.fault(f"one nameserver of two answers: {answer}"):
        five.use_nameservers(wrong.spec, five.zone.spec)
    assert all(not result["pruned"] for result in five.scene.results)
    assert_queried(wrong, "udp")


@pytest.mark.parametrize("service", ["chat.prod", "chat.prod.svc"])
def test_service_name_without_the_cluster_domain_is_completed(
    five: DnsScene, service: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "resolv.conf").write_text("search ops.svc.example.test svc.example.test example.test\n")
    monkeypatch.setattr(resolver_settings, "RESOLV_CONF", tmp_path / "resolv.conf")
    config = {"service": service, "node_basename": BASENAME, **five.zone.config}
    with five.scene.fault(f"a Service named {service}", rounds=1, strategy="kubernetes_dns", config=config):
        five.zone.set_addresses("chat.prod.svc.example.test", [node.address for node in five.scene.nodes])
    assert five.scene.results[0]["verdict"] == "whole"


def test_records_of_an_unused_address_family_are_explained(five: DnsScene) -> None:
    with five.scene.fault("A and AAAA records, and nodes that use only IPv4", rounds=1):
        five.zone.set_addresses(QUERY, [*(node.address for node in five.scene.nodes), "::1"])
        del five.scene.topology["config"]["types"]
    (result,) = five.scene.results
    assert (result["verdict"], list(result["unreachable_nodes"])) == ("not_whole", [f"{BASENAME}@::1"])
    assert "config.types to [A]" in result["reasons"][0]
