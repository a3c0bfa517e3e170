# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The driver ``redis_cluster`` on real servers: TLS, ACL users, kinds of addresses, and mistakes in the options."""

import re
import socket
import threading
from collections.abc import Generator
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest

from tests.harness.certificates import CertificateAuthority
from tests.harness.docs.code_blocks import guide
from tests.harness.loopback import free_port, is_listening, loopback_addresses
from tests.harness.paths import ROOT
from tests.harness.processes import killing, start_server
from tests.harness.redis_cluster import (
    LIVE,
    PATIENCE,
    RedisNode,
    empty_nodes,
    messages,
    redis_cluster,
    server_program,
    wait_healthy,
)
from tests.harness.redis_migration import GUIDE, PASSWORD, guide_acl
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long


def test_acl_in_the_guide_allows_exactly_the_cluster_commands_that_the_driver_sends() -> None:
    source = "".join(file.read_text() for file in (ROOT / "plugins/module_utils/_drivers/redis_cluster").glob("*.py"))
    sent = {name.lower() for name in re.findall(r'"CLUSTER", "([A-Z]+)"', source)} - {"client"}
    assert set(re.findall(r"\+cluster\|(\w+)", GUIDE)) == sent


@pytest.mark.runs("redis_cluster.rst", "user selfheal on")
def test_documented_tls_and_acl_settings_work_and_wrong_settings_are_reported(tmp_path: Path) -> None:
    (rule,) = (block.text for block in guide("redis_cluster") if "user selfheal on" in block)
    assert f"user {guide_acl()}".startswith(" ".join(rule.replace("PASSWORD", PASSWORD).split()))
    authority = CertificateAuthority(tmp_path)
    ca, client = str(authority.certificate), str(authority.issue("controller"))

    def configure(node: RedisNode) -> None:
        own = authority.issue(node.address)
        files = {"tls-cert-file": own, "tls-key-file": own, "tls-ca-cert-file": ca}
        node.options |= {"port": 0, "tls-port": node.port, "tls-cluster": "yes", "tls-replication": "yes", **files}
        node.options |= {"requirepass": "admin", "masterauth": "admin", "user": guide_acl()}
        node.access = {"password": "admin", "ssl_ca_certs": ca, "ssl_certfile": client, "ssl_check_hostname": False}

    with empty_nodes(3, configure) as cluster:
        tls = {"ca_cert": ca, "client_cert": client}
        cluster.driver_config = {"username": "selfheal", "password": PASSWORD, "tls": tls, "create": True}
        for mistake, fact in (
            ({"password": "wrong-password"}, "rejected the login"),
            ({"username": None, "password": None}, "driver_config.password"),
            ({"tls": None}, "Set driver_config.tls"),
            ({"tls": {"ca_cert": ca}}, "client_cert"),
            ({"tls": {"client_cert": client}}, "ca_cert"),
        ):
            result = cluster.heal(cluster, **mistake)
            assert (result["failed"], result["changed"], fact in result["msg"]) == (True, False, True), result["msg"]
            assert not re.search(f"{PASSWORD}|wrong-password", str(result))

        created = cluster.heal(cluster)
        assert created["verdict"] == "whole", messages(created)
        cluster.fill(500)
        cluster.append(cluster.newcomer())
        grown = cluster.heal(cluster, replicas=1)
        assert cluster[3].primary_id == cluster[0].id, messages(grown)
        for node in cluster:
            node.call("ACL", "SETUSER", *guide_acl("reader", reads_only=True).split())
        assert cluster.check(cluster, username="reader", replicas=0)["verdict"] == "whole"
        shrunk = cluster.heal(cluster[1:], LIVE, min_primaries=2)
        assert shrunk["verdict"] == "whole", messages(shrunk)
        wait_healthy(cluster[1:])
        assert cluster.missing() == []
        assert [entry for node in cluster for entry in node.call("ACL", "LOG") if entry[3] != "auth"] == []


def test_standalone_and_sentinel_servers_are_reported_as_not_cluster_nodes() -> None:
    with redis_cluster(replicas=0) as cluster:
        standalone, address = cluster.newcomer(cluster_enabled="no"), next(cluster.addresses)
        settings = cluster.home / "sentinel.conf"
        settings.write_text(f"bind {address}\nport 26379\ndir {cluster.home}\nlogfile sentinel.log\n")
        with killing(start_server([server_program(), settings, "--sentinel"])):
            wait_until(lambda: is_listening(address, 26379), PATIENCE, "the Sentinel to start")
            wrong = [standalone.name, f"{address}:26379", f"{cluster[0].address}:16379"]
            result = cluster.heal([*cluster[1:], *wrong], LIVE)
        reasons = [result["unreachable_nodes"][name] for name in wrong]
        assert all(fact in why for fact, why in zip(("cluster mode", "Sentinel", "bus port"), reasons, strict=False)), (
            reasons
        )
        assert (result["changed"], len(cluster[0].slots)) == (False, 5461)
        assert "remove driver_config.tls" in cluster.heal(cluster, tls={}, timeout=2)["msg"]


def test_cluster_of_ipv6_nodes_that_announce_one_host_name_is_created_and_shrunk() -> None:
    def configure(node: RedisNode) -> None:
        node.address, node.port = "::1", free_port("::1")
        bus_port = node.port
        while bus_port == node.port:
            bus_port = free_port("::1")
        node.options |= {"cluster-port": bus_port, "cluster-announce-hostname": "localhost"}

    with empty_nodes(4, configure) as cluster:
        created = cluster.heal(cluster, create=True)
        assert created["verdict"] == "whole", messages(created)
        cluster.fill(500)
        wait_until(
            lambda: all(",localhost" in node.lines()[cluster[0].id][1] for node in cluster[1:]),
            PATIENCE,
            "gossip to spread the host name",
        )
        shrunk = cluster.heal(cluster[1:], LIVE)
        assert [one["node"] for one in shrunk["pruned"]] == [f"localhost:{cluster[0].port}"], messages(shrunk)
        wait_healthy(cluster[1:])
        assert cluster.missing() == []


def test_cluster_is_managed_even_if_announced_and_discovered_addresses_differ() -> None:
    def configure(node: RedisNode) -> None:
        (outside,) = loopback_addresses(1)
        node.options |= {"bind": f"{node.address} {outside}", "cluster-announce-ip": outside}

    with empty_nodes(4, configure) as cluster:
        created = cluster.heal(cluster, create=True)
        assert created["verdict"] == "whole", messages(created)
        cluster.fill(500)
        shrunk = cluster.heal(cluster[1:], LIVE)
        announced = f"{cluster[0].options['cluster-announce-ip']}:6379"
        assert [one["node"] for one in shrunk["pruned"]] == [announced], messages(shrunk)
        wait_healthy(cluster[1:])
        assert cluster.missing() == []


@contextmanager
def impostor(address: str, reply: bytes) -> Generator[str]:
    """Serve a port that answers everything with the same bytes."""
    with socket.create_server((address, 6379)) as server:

        def serve() -> None:
            with suppress(OSError), server.accept()[0] as client:
                while client.recv(65536):
                    client.sendall(reply)

        threading.Thread(target=serve, daemon=True).start()
        yield f"{address}:6379"


@pytest.mark.parametrize(
    "reply",
    [b"", b"HTTP/1.1 400 Bad Request\r\n\r\n", b"+OK\r\n" * 3, b":1\r\n" * 3, b"$99\r\nshort", b"*1\r\n" * 5000],
    ids=["silence", "http", "status", "number", "truncated", "nested"],
)
def test_invalid_or_missing_reply_makes_a_node_unreachable(reply: bytes) -> None:
    with empty_nodes(0) as cluster, impostor(next(cluster.addresses), reply) as name:
        result = cluster.heal([name], create=True, timeout=1)
    assert (result["verdict"], list(result["unreachable_nodes"])) == ("no_node_answers", [name])
