# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each driver names the first stage at which a connection fails, from the controller and between members.

Each test runs all faults of one driver on one set of real servers, in a network namespace that has only loopback.
"""

import asyncio
import time
from collections.abc import Callable, Generator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.registry import create_driver
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.harness.certificates import CertificateAuthority
from tests.harness.erlang.beam import COOKIE, Beam, beams, epmd, start_nodes
from tests.harness.erlang.clusters import run_once
from tests.harness.erlang.ejabberd import Ejabberd
from tests.harness.erlang.rabbitmq import Rabbit
from tests.harness.erlang.tls import NodeTls
from tests.harness.etcd import CLIENT_PORT, Member, etcds
from tests.harness.firewall import both_ways, dropping
from tests.harness.loopback import is_listening, loopback_addresses
from tests.harness.redis_cluster import RedisNode, empty_nodes, redis_cluster
from tests.harness.waiting import scaled, wait_until

pytestmark = [pytest.mark.long, pytest.mark.isolated]

CONTROLLER = "127.0.0.1"
RESET = "reject with tcp reset"
SHORT = 3
"""The driver's timeout while packets are dropped. No other fault waits for a timeout."""

type Entry = dict[str, Any]


class Subject:
    """Runs one driver on a list of nodes, and checks the findings of the result."""

    def __init__(self, driver: str, nodes: Sequence[Entry], **config: Any) -> None:
        self.driver = driver
        self.nodes = list(nodes)
        self.names = [one["name"] for one in nodes]
        self.config = {"timeout": 20, **config}

    def run(self, nodes: Sequence[Entry] = (), *, changes: bool = False, **config: Any) -> dict[str, Any]:
        return run_once(self._topology(nodes, config), inspects=not changes)

    def counts_as_down(self, **config: Any) -> bool:
        """Return True if the driver takes the first node for stopped, which is one condition for a removal."""
        topology = self._topology((), config)
        nodes = discover(topology.source, 0).nodes
        return asyncio.run(create_driver(topology).observe(nodes, bool)).unreachable[self.names[0]].is_down

    def _topology(self, nodes: Sequence[Entry], config: Mapping[str, Any]) -> Any:
        params = {
            "topology": "stages",
            "strategy": "static",
            "config": {"nodes": list(nodes or self.nodes)},
            "driver": self.driver,
            "driver_config": {**self.config, **config},
        }
        return parse_topology(params)

    def expect(self, code: str, names: Sequence[str], text: str, nodes: Sequence[Entry] = (), **config: Any) -> None:
        """Check that the controller reports this code, and no other, for exactly these nodes."""
        findings = self.run(nodes, **config)["findings"]
        own = [one for one in findings if not (one["observer"] or one["action"]) and set(names) & set(one["nodes"])]
        assert [(one["code"], node) for one in own for node in one["nodes"]] == [(code, one) for one in names], own
        assert all(text in one["message"] for one in own), own

    def expect_between(self, code: str, source: str, target: str, text: str, **options: Any) -> None:
        """Check that ``source`` reports this code for ``target``. A status is repeated until a lost link shows."""
        deadline = time.monotonic() + (0 if options.get("changes") else scaled(30))
        while True:
            result = self.run(**options)
            found = {one["code"] for one in result["findings"] if (one["observer"], one["nodes"]) == (source, [target])}
            if (found == {code} and any(text in one for one in result["warnings"])) or time.monotonic() > deadline:
                break
            time.sleep(0.3)
        assert found == {code}, str(result["findings"])
        assert sum(text in one for one in result["warnings"]) == 1, result["warnings"]
        assert ("cookie" in str(result["warnings"])) == (code == "login_failed"), result["warnings"]

    def check_network_from_controller(self) -> None:
        *others, last = self.nodes
        for address, code, text in (
            ("missing.invalid", "name_not_resolved", "hosts file"),
            ("192.0.2.1", "no_route", "192.0.2.1"),
            (loopback_addresses(1)[0], "port_closed", "connection refused"),
        ):
            extra = {
                **last,
                "name": last["name"].rpartition("@")[0] + "@extra.test" if "@" in last["name"] else "extra",
            }
            self.expect(code, [extra["name"]], text, [*others, last, {**extra, "address": address}])
        with dropping([(CONTROLLER, last["address"])]):
            self.expect("connect_timeout", [last["name"]], last["address"], timeout=SHORT)

    def check_tls_from_controller(self, other: CertificateAuthority) -> None:
        tls = self.config["tls"]
        for given, text in (
            (None, "et driver_config.tls"),
            ({**tls, "ca_cert": None}, "Set driver_config.tls.ca_cert"),
            ({**tls, "client_cert": None}, "et driver_config.tls.client_cert"),
            ({**tls, "client_cert": str(other.issue("controller"))}, "Check driver_config.tls.client_cert"),
        ):
            self.expect("tls_failed", self.names, text, tls=given)


@pytest.fixture
def authorities(tmp_path: Path) -> Sequence[CertificateAuthority]:
    """The cluster's CA, and another."""
    (tmp_path / "other").mkdir()
    return CertificateAuthority(tmp_path), CertificateAuthority(tmp_path / "other", "another CA")


def client_tls(authority: CertificateAuthority) -> dict[str, str]:
    return {"ca_cert": str(authority.certificate), "client_cert": str(authority.issue("us", common_name=False))}


def erlang_subject(driver: str, nodes: Sequence[Beam], **config: Any) -> Subject:
    entries = [{"name": one.name, "address": one.address} for one in nodes]
    return Subject(driver, entries, cookie=COOKIE, port=nodes[0].port, **config)


def as_tuple(address: str) -> str:
    return f"{{{address.replace('.', ',')}}}"


def set_hosts(node: Beam, hosts: Mapping[str, Sequence[Beam]]) -> None:
    """Set the host names that each address has in the node's own hosts table."""
    for address, named in hosts.items():
        names = ", ".join(f'"{one.name.partition("@")[2]}"' for one in named)
        node.eval(f"inet_db:del_host({as_tuple(address)})")
        if named:
            node.eval(f"inet_db:add_host({as_tuple(address)}, [{names}])")


@contextmanager
def named_nodes(driver: str, monkeypatch: pytest.MonkeyPatch) -> Generator[list[Beam]]:
    """Start two nodes that are named after hosts, and that resolve names only in their own hosts tables."""

    def start(address: str, port: int, home: Path) -> Any:
        host = f"host{address.rpartition('.')[2]}.test"
        inetrc = home / f"{host}.inetrc"
        inetrc.write_text(f'{{host, {as_tuple(address)}, ["{host}"]}}.\n{{lookup, [file]}}.\n')
        monkeypatch.setenv("ERL_INETRC", str(inetrc))
        if driver == "rabbitmq":
            return Rabbit(address, home, port, name=f"rabbit@{host}")
        if driver == "ejabberd":
            return Ejabberd(address, port, home, name=f"ejabberd@{host}")
        return Beam(f"app@{host}", address, home, port=port, arguments=["-kernel", "net_setuptime", str(SHORT)])

    with start_nodes(driver, 2, start) as started:
        nodes = [getattr(one, "beam", one) for one in started]
        for node in nodes:
            set_hosts(node, {one.address: [one] for one in nodes})
            # On loopback, all connections would otherwise come from the controller's address.
            node.eval(f"application:set_env(kernel, inet_dist_connect_options, [{{ip, {as_tuple(node.address)}}}])")
        yield nodes


@contextmanager
def wrong_hosts(nodes: Sequence[Beam], leads_to_itself: bool) -> Generator[None]:
    """Remove the other node from each hosts table, or give it the node's own address there."""
    for node, other in (nodes, nodes[::-1]):
        set_hosts(node, {other.address: [], node.address: nodes if leads_to_itself else [node]})
    yield
    for node in nodes:
        set_hosts(node, {one.address: [one] for one in nodes})


@contextmanager
def own_cookie(node: Beam, other: Beam) -> Generator[None]:
    node.eval(f"erlang:set_cookie('{other.name}', another)")
    yield
    node.eval(f"erlang:set_cookie('{other.name}', erlang:get_cookie())")


@pytest.mark.parametrize("driver", ["erlang", "ejabberd", "rabbitmq"])
def test_erlang_systems(driver: str, authorities: Sequence[CertificateAuthority], monkeypatch: Any) -> None:
    with named_nodes(driver, monkeypatch) as nodes:
        first, second = nodes
        subject = erlang_subject(driver, nodes)
        subject.check_network_from_controller()
        subject.expect("tls_failed", subject.names, "TLS", tls=client_tls(authorities[0]))
        subject.expect("login_failed", subject.names, "driver_config.cookie", cookie="another")
        misnamed = {"name": f"{second.name}x", "address": second.address}
        subject.expect("wrong_identity", [misnamed["name"]], second.name, [subject.nodes[0], misnamed])

        pairs = both_ways(first.address, [second.address])
        faults: Sequence[tuple[Callable[[], AbstractContextManager[None]], str, str]] = (
            (lambda: wrong_hosts(nodes, False), "name_not_resolved", "cannot resolve"),
            (lambda: dropping(pairs, verdict=RESET), "port_closed", f"port {first.port}"),
            (lambda: dropping(pairs, verdict="reject with icmp host-unreachable"), "no_route", f"port {first.port}"),
            (lambda: wrong_hosts(nodes, True), "wrong_identity", "another node"),
            (lambda: own_cookie(first, second), "login_failed", f"{first.name} for {second.name}"),
            (lambda: dropping(pairs), "connect_timeout", f"port {first.port}"),
        )
        for fault, code, text in faults:
            with fault():
                timeout = SHORT if code == "connect_timeout" else 20
                subject.expect_between(code, first.name, second.name, text, changes=True, timeout=timeout)
        assert subject.run(changes=True)["verdict"] == "whole"


def test_erlang_with_tls(authorities: Sequence[CertificateAuthority], tmp_path: Path) -> None:
    authority, other = authorities
    settings = iter([NodeTls(authority), NodeTls(authority, signer=other)])
    both = tmp_path / "both.crt"
    both.write_text(authority.certificate.read_text() + other.certificate.read_text())
    with beams(2, tls=lambda address: next(settings)(address)) as nodes:
        subject = erlang_subject("erlang", nodes, tls={**client_tls(authority), "ca_cert": str(both)})
        subject.check_tls_from_controller(other)
        subject.expect_between("tls_failed", nodes[0].name, nodes[1].name, "unknown ca", changes=True)
        assert not any(node.ups() for node in nodes)


def test_erlang_with_long_and_short_names(monkeypatch: pytest.MonkeyPatch) -> None:
    hosts = iter(["long.test", "short"])

    def start(address: str, port: int, home: Path) -> Beam:
        host = next(hosts)
        inetrc = home / f"{host}.inetrc"
        inetrc.write_text(f'{{host, {as_tuple(address)}, ["{host}"]}}.\n{{lookup, [file]}}.\n')
        monkeypatch.setenv("ERL_INETRC", str(inetrc))
        return Beam(f"app@{host}", address, home, port=port, short="." not in host)

    with start_nodes("erlang", 2, start) as nodes:
        for node in nodes:
            set_hosts(node, {one.address: [one] for one in nodes})
        text = "-name with a full domain"
        subject = erlang_subject("erlang", nodes)
        subject.expect_between("wrong_identity", nodes[0].name, nodes[1].name, text, changes=True)


def test_erlang_node_that_is_set_up_for_one_machine() -> None:
    """The node is named app@127.0.0.1, and listens on only one of the addresses at which its epmd responds."""
    (other,) = loopback_addresses(1)

    def start(address: str, _port: int, home: Path) -> Beam:
        return Beam("app@127.0.0.1", address, home, port=None, epmd_port=epmd_port, arguments=["-start_epmd", "false"])

    with epmd(other) as epmd_port, start_nodes("erlang", 1, start) as (node,):
        subject = Subject("erlang", [{"name": "app@web.test", "address": other}], cookie=COOKIE, epmd_port=epmd_port)
        subject.expect("port_closed", subject.names, "inet_dist_use_interface")
        port = int(node.eval('element(2, erl_epmd:port_please("app", {127,0,0,1}))'))
        fixed = {"port": port, "epmd_port": None}
        assert "epmd" not in subject.run(**fixed)["findings"][0]["message"]
        assert (subject.counts_as_down(), subject.counts_as_down(**fixed)) == (False, True)

        listed = [{"name": "app@web.test", "address": node.address}]
        subject.expect("wrong_identity", subject.names, "Restart it with the listed name", listed, **fixed)


def wait_listening(member: Member) -> None:
    wait_until(lambda: is_listening(member.address, member.port), 60, f"{member.name} to listen")


def test_etcd(authorities: Sequence[CertificateAuthority]) -> None:
    authority, other = authorities
    with etcds(3, authority) as members, etcds(1, authority) as (foreign,):
        first, _second, last = members
        subject = Subject("etcd", [one.node for one in members], tls=client_tls(authority))
        subject.check_network_from_controller()
        subject.check_tls_from_controller(other)
        subject.expect("founded_cluster", ["kv9"], "cluster", [*subject.nodes, {**foreign.node, "name": "kv9"}])

        def restart_listening_at(url: str) -> None:
            last.kill()
            last.options = {"listen-peer-urls": url, "peer-auto-tls": str(url.startswith("https")).lower()}
            last.start()

        restart_listening_at(f"http://{last.address}:2390")
        subject.expect_between("port_closed", first.name, last.name, "nothing listens")
        with dropping([(CONTROLLER, last.address)], spare_port=CLIENT_PORT):
            subject.expect_between("connect_timeout", first.name, last.name, "a firewall probably drops")
        restart_listening_at(last.peer_url.replace("http", "https"))
        subject.expect_between("tls_failed", first.name, last.name, "without TLS, and the port requires TLS")
        last.kill()
        last.wipe()
        last.options = {"initial-cluster-token": "another"}
        last.start(new=members)
        wait_listening(last)
        subject.expect("founded_cluster", [last.name], "driver_config.lost", timeout=SHORT)
        last.kill()

        members.enable_authentication("right")
        subject.expect("login_failed", subject.names[:2], "password", subject.nodes[:2], username="root", password="no")


def test_etcd_with_peer_tls(authorities: Sequence[CertificateAuthority]) -> None:
    """A member that restarts with such a fault reaches no peer, and so does not reply to the driver either."""
    authority, other = authorities

    def use_certificate(member: Member, certificate: Path | None = None) -> None:
        # On loopback, the members connect from the controller's address, which etcd also looks for in a certificate.
        own = certificate or authority.issue(member.address, CONTROLLER)
        member.peer_url = member.peer_url.replace("http:", "https:")
        member.options = {"peer-cert-file": own, "peer-key-file": own, "peer-trusted-ca-file": authority.certificate}

    def restart(member: Member, certificate: Path | None = None, **options: str) -> None:
        member.kill()
        use_certificate(member, certificate)
        member.options.update(options)
        member.start()
        wait_listening(member)

    with etcds(3, configure=use_certificate) as members:
        first, second, last = members
        subject = Subject("etcd", [one.node for one in members], timeout=SHORT)
        restart(last, **{"listen-peer-urls": last.peer_url.replace("https:", "http:")})
        subject.expect_between("tls_failed", first.name, last.name, "with TLS, and the port does not use TLS")
        for certificate, text in (
            (authority.issue("elsewhere.test"), f"valid for elsewhere.test, and not for {last.address}"),
            (authority.issue(last.address, CONTROLLER, expired=True), "peer certificate of kv3 expired"),
            (other.issue(last.address, CONTROLLER), "kv3 has a peer certificate from 'CN=another CA'"),
        ):
            restart(last, certificate)
            subject.expect_between("tls_failed", first.name, last.name, text)
        second.kill()
        restart(first)
        subject.expect("unresponsive", [first.name, last.name], "kv3 has a peer certificate from 'CN=another CA'")


def test_redis_cluster(authorities: Sequence[CertificateAuthority]) -> None:
    authority, other = authorities
    tls = client_tls(authority)

    def configure(node: RedisNode) -> None:
        own = authority.issue(node.address)
        node.options |= {"tls-cert-file": own, "tls-key-file": own, "tls-ca-cert-file": tls["ca_cert"]}
        node.options |= {"port": 0, "tls-port": node.port, "tls-cluster": "yes", "requirepass": "right"}
        node.access = {"ssl_ca_certs": tls["ca_cert"], "ssl_certfile": tls["client_cert"], "ssl_check_hostname": False}
        node.access["password"] = "right"

    with redis_cluster(3, 0, 0, configure=configure) as cluster:
        first, second, last = cluster
        subject = Subject("redis_cluster", [{"name": one.name, "address": one.address} for one in cluster], tls=tls)
        subject.config["password"] = "right"
        subject.check_network_from_controller()
        subject.check_tls_from_controller(other)
        subject.expect("login_failed", subject.names, "driver_config.password", password="no")
        foreign = cluster.newcomer()
        foreign.call("CLUSTER", "ADDSLOTS", 1)
        entry = {"name": foreign.name, "address": foreign.address}
        subject.expect("foreign_node", [foreign.name], "not a member", [*subject.nodes, entry])

        from_members = both_ways(last.address, [first.address, second.address])
        from_all = [*from_members, (CONTROLLER, last.address)]
        to_all = [*from_members, *((CONTROLLER, one.address) for one in (*cluster, foreign))]
        for pairs, verdict, code, text in (
            (from_all, RESET, "port_closed", "nothing listens"),
            (from_all, "drop", "connect_timeout", "a firewall probably drops"),
            (from_members, "drop", "peer_unreachable", "port accepts connections from this host"),
            # The controller reaches no bus port, so its own test proves nothing.
            (to_all, RESET, "peer_unreachable", "check that they can connect"),
            # Redis flags no node from which it receives data, and shows a link as connected while it dials.
            ([(first.address, last.address)], "drop", "peer_unreachable", "link in the other direction works"),
        ):
            with dropping(pairs, spare_port=last.port, verdict=verdict):
                last.kill()
                last.start()
                subject.expect_between(code, first.name, last.name, text)

        usual, of_other_ca = dict(last.options), other.issue(last.address)
        both = authority.directory / "both.crt"
        both.write_text(authority.certificate.read_text() + other.certificate.read_text())
        subject.config["tls"] = {**tls, "ca_cert": str(both)}
        last.access["ssl_ca_certs"] = str(both)
        for options, text in (
            ({"tls-cluster": "no", "cluster-port": last.port + 10000}, "the same tls-cluster setting"),
            ({"tls-cert-file": of_other_ca, "tls-key-file": of_other_ca}, "'CN=another CA'"),
        ):
            last.kill()
            last.options = {**usual, **options}
            last.start()
            subject.expect_between("tls_failed", first.name, last.name, text)

        replica = cluster.newcomer(masterauth="right", tls_replication="no")
        replica.call("CLUSTER", "MEET", first.address, first.port)
        wait_until(lambda: first.id in replica.lines(), 60, "the replica to know its primary")
        replica.call("CLUSTER", "REPLICATE", first.id)
        subject.nodes.append({"name": replica.name, "address": replica.address})
        subject.expect_between("tls_failed", replica.name, first.name, "set tls-replication yes on the replica")


def test_redis_nodes_that_cannot_join() -> None:
    with empty_nodes(3) as nodes:
        subject = Subject("redis_cluster", [{"name": one.name, "address": one.address} for one in nodes], create=True)
        seed = min(nodes, key=lambda one: one.id)
        new, other = (one for one in nodes if one is not seed)
        for source, blocked in ((new, seed), (seed, new)):
            everyone = [CONTROLLER, *(one.address for one in nodes)]
            with dropping([(one, blocked.address) for one in everyone], spare_port=blocked.port):
                subject.expect_between("connect_timeout", source.name, blocked.name, "a firewall probably drops")
        with dropping([(CONTROLLER, one.address) for one in nodes], spare_port=seed.port):
            assert not subject.run()["reasons"], "the bus ports need not be open to the controller"
        seed.call("CLUSTER", "MEET", other.address, other.port)
        nodes.wait_listed([seed, other])
        with dropping([(one.address, new.address) for one in (seed, other)], spare_port=new.port):
            new.call("CLUSTER", "MEET", seed.address, seed.port)
            subject.expect_between(
                "peer_unreachable",
                min(seed.name, other.name),
                new.name,
                f"no link to {new.name} at {new.address}:16379",
            )
