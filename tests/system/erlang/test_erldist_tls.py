# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of the Erlang distribution client against real nodes that use TLS (``inet_tls_dist``)."""

import asyncio
import socket
from collections.abc import Generator, Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.tls_config import load_tls
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.connection import NodeConnection
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import (
    CallTimeout,
    ConnectionLost,
    CookieRejected,
    TlsFailed,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._io.net import Address, open_tcp_socket
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Finding

from tests.harness.certificates import CertificateAuthority
from tests.harness.erlang.beam import COOKIE, Beam, beam, beams, epmd
from tests.harness.erlang.calls import rpc, with_connection
from tests.harness.erlang.tls import TLS_1_2, TLS_1_3, NodeTls
from tests.harness.findings import raises_finding
from tests.harness.loopback import free_port


@pytest.fixture(scope="module")
def authority(tmp_path_factory: pytest.TempPathFactory) -> CertificateAuthority:
    return CertificateAuthority(tmp_path_factory.mktemp("authority"))


@pytest.fixture(scope="module")
def foreign(tmp_path_factory: pytest.TempPathFactory) -> CertificateAuthority:
    return CertificateAuthority(tmp_path_factory.mktemp("foreign"), "other CA")


@pytest.fixture(scope="module")
def client_options(authority: CertificateAuthority) -> dict[str, str]:
    """The driver's TLS options for nodes that require mutual verification."""
    return {"ca_cert": str(authority.certificate), "client_cert": str(authority.issue("ansible"))}


@pytest.fixture(scope="module", params=[TLS_1_2, TLS_1_3])
def mutual_tls_node(request: pytest.FixtureRequest, authority: CertificateAuthority) -> Iterator[Beam]:
    """A node that requires a client certificate."""
    with beams(1, tls=NodeTls(authority, versions=[request.param])) as (node,):
        yield node


@pytest.fixture(scope="module")
def plain() -> Iterator[Beam]:
    with beams(1) as (node,):
        yield node


@contextmanager
def server_tls_node(signer: CertificateAuthority, host: str | None = None, **options: Any) -> Generator[Beam]:
    """Start a node that requires no client certificate. ``host`` overrides the host in the node's certificate."""
    tls = NodeTls(signer, demands=False, verifies=False)
    with beams(1, tls=lambda address: tls(host or address, **options)) as (node,):
        yield node


def call(node: Beam, tls: dict[str, Any], module: str, function: str, *args: Any, **options: Any) -> Any:
    return with_connection(
        node, lambda one: rpc(one, module, function, args, 20), tls=load_tls({"tls": tls}), **options
    )


def refusal(node: Beam, tls: dict[str, Any], **options: Any) -> Finding:
    with pytest.raises(TlsFailed) as caught:
        call(node, tls, "erlang", "node", **options)
    assert not caught.value.silent
    assert "PRIVATE" not in caught.value.reason
    return caught.value.finding


class TestTlsConnection:
    def test_client_connects_with_mutual_tls(self, mutual_tls_node: Beam, client_options: dict[str, str]) -> None:
        assert call(mutual_tls_node, client_options, "erlang", "node") == mutual_tls_node.name
        assert call(mutual_tls_node, client_options, "erlang", "node", own_name="me@127.0.0.1") == mutual_tls_node.name

    def test_large_messages_are_sent_and_received_over_tls(
        self, mutual_tls_node: Beam, client_options: dict[str, str]
    ) -> None:
        assert call(mutual_tls_node, client_options, "binary", "copy", b"x", 5_000_000) == b"x" * 5_000_000
        assert call(mutual_tls_node, client_options, "erlang", "byte_size", b"x" * 5_000_000) == 5_000_000

    def test_wrong_cookie_is_reported_over_tls(self, mutual_tls_node: Beam, client_options: dict[str, str]) -> None:
        with pytest.raises(CookieRejected):
            call(mutual_tls_node, client_options, "erlang", "node", cookie="a-wrong-cookie")

    def test_client_certificate_is_optional_if_the_node_requires_none(self, authority: CertificateAuthority) -> None:
        with server_tls_node(authority) as node:
            assert call(node, {"ca_cert": str(authority.certificate)}, "erlang", "node") == node.name

    def test_epmd_is_queried_without_tls(self, authority: CertificateAuthority, client_options: dict[str, str]) -> None:
        options = NodeTls(authority)("localhost")
        with (
            epmd() as port,
            beam("a@localhost", "127.0.0.1", port=None, epmd_port=port, short=True, tls=options) as node,
        ):
            assert call(node, client_options, "erlang", "node", epmd_port=port) == "a@localhost"

    def test_certificate_is_checked_against_the_node_name_and_not_the_address(
        self, authority: CertificateAuthority, client_options: dict[str, str]
    ) -> None:
        name, port = "far@web1.example.net", free_port("127.0.0.1")
        with beam(name, "127.0.0.1", port=port, tls=NodeTls(authority)("*.example.net")) as node:
            assert call(node, client_options, "erlang", "node", address="127.0.0.1") == name

    def test_client_connects_with_tls_over_ipv6(
        self, authority: CertificateAuthority, client_options: dict[str, str]
    ) -> None:
        with beam("six@::1", "::1", port=free_port("::1"), tls=NodeTls(authority)("::1")) as six:
            assert call(six, client_options, "erlang", "node") == "six@::1"

    def test_tls_uses_the_socket_from_a_custom_dial_function(
        self, mutual_tls_node: Beam, client_options: dict[str, str]
    ) -> None:
        dialled = []
        there = mutual_tls_node.port
        assert there

        async def elsewhere(address: Address, port: int, deadline: float) -> socket.socket:
            dialled.append((address.ip, port))
            return await open_tcp_socket(Address(socket.AF_INET, mutual_tls_node.address), there, deadline)

        name = call(mutual_tls_node, client_options, "erlang", "node", address="127.0.0.9", port=1, dial=elsewhere)
        assert (name, dialled) == (mutual_tls_node.name, [("127.0.0.9", 1)])

    def test_call_fails_when_the_node_dies(
        self, authority: CertificateAuthority, client_options: dict[str, str]
    ) -> None:
        async def work(connection: NodeConnection) -> None:
            waiting = asyncio.ensure_future(rpc(connection, "timer", "sleep", [60_000], 60))
            assert await rpc(connection, "erlang", "node", [], 20) == node.name
            node.kill()
            with raises_finding(ConnectionLost, "erlang.closed"):
                await waiting

        with beams(1, tls=NodeTls(authority)) as (node,):
            with_connection(node, work, tls=load_tls({"tls": client_options}))

    def test_tick_messages_keep_an_idle_tls_connection_open(
        self, authority: CertificateAuthority, client_options: dict[str, str]
    ) -> None:
        async def work(connection: NodeConnection) -> None:
            assert await rpc(connection, "timer", "sleep", [4_000], 20) == "ok"
            assert not connection.closed

        with beams(1, tls=NodeTls(authority), arguments=("-kernel", "net_ticktime", "2")) as (node,):
            with_connection(node, work, tls=load_tls({"tls": client_options}))


class TestNodeCertificate:
    def test_expired_node_certificate_is_rejected(self, authority: CertificateAuthority) -> None:
        known = {"ca_cert": str(authority.certificate)}
        with server_tls_node(authority, expired=True) as node:
            assert refusal(node, known).template == "stages.certificate_expired"
            assert refusal(node, {**known, "check_hostname": False}).template == "stages.certificate_expired"
            assert call(node, {"validate_certs": False}, "erlang", "node") == node.name

    def test_node_certificate_from_another_ca_is_rejected(
        self, authority: CertificateAuthority, foreign: CertificateAuthority
    ) -> None:
        known = {"ca_cert": str(authority.certificate)}
        with server_tls_node(foreign) as node:
            for tls in (known, {**known, "check_hostname": False}, {}):
                assert refusal(node, tls).template == "stages.unknown_ca"

    def test_node_certificate_for_another_host_is_rejected(
        self, authority: CertificateAuthority, client_options: dict[str, str]
    ) -> None:
        with server_tls_node(authority, host="web1.example.net") as node:
            found = refusal(node, client_options)
            assert (found.template, found.evidence) == ("erlang.certificate_for_other_host", ("'web1.example.net'",))
            assert call(node, {**client_options, "check_hostname": False}, "erlang", "node") == node.name
            assert call(node, {"validate_certs": False}, "erlang", "node") == node.name


class TestClientCertificate:
    def test_missing_client_certificate_is_reported(
        self, mutual_tls_node: Beam, client_options: dict[str, str]
    ) -> None:
        found = refusal(mutual_tls_node, {"ca_cert": client_options["ca_cert"]})
        assert found.template == "stages.client_certificate_missing" or found.facts["may_need_certificate"]

    def test_expired_client_certificate_is_reported(
        self, mutual_tls_node: Beam, authority: CertificateAuthority, client_options: dict[str, str]
    ) -> None:
        certificate = str(authority.issue("ansible", expired=True))
        found = refusal(mutual_tls_node, {**client_options, "client_cert": certificate})
        assert (found.template, found.facts["alert"]) == ("stages.client_certificate_refused", "certificate expired")

    def test_client_certificate_from_another_ca_is_reported(
        self, mutual_tls_node: Beam, foreign: CertificateAuthority, client_options: dict[str, str]
    ) -> None:
        found = refusal(mutual_tls_node, {**client_options, "client_cert": str(foreign.issue("ansible"))})
        assert (found.template, found.facts["alert"]) == ("stages.client_certificate_refused", "unknown ca")


class TestTlsOnOneSideOnly:
    def test_tls_connection_to_a_non_tls_node_times_out_with_advice(self, plain: Beam) -> None:
        with pytest.raises(CallTimeout) as caught:
            call(plain, {"validate_certs": False}, "erlang", "node", timeout=2)
        assert caught.value.silent
        where = f"{plain.address}:{plain.port}"
        assert where in caught.value.reason
        assert caught.value.finding.facts["may_lack_tls"]

    def test_non_tls_connection_to_a_tls_node_fails_and_suggests_the_tls_option(self, mutual_tls_node: Beam) -> None:
        with pytest.raises(TlsFailed) as caught:
            asyncio.run(NodeConnection.open(mutual_tls_node.name, cookie=COOKIE, port=mutual_tls_node.port, timeout=20))
        where = f"{mutual_tls_node.address}:{mutual_tls_node.port}"
        assert (caught.value.finding.template, caught.value.finding.evidence) == ("stages.tls_required", (where,))

    def test_frozen_tls_node_is_reported_as_unresponsive(
        self, authority: CertificateAuthority, client_options: dict[str, str]
    ) -> None:
        with beams(1, tls=NodeTls(authority)) as (node,):
            node.freeze()
            with pytest.raises(CallTimeout, match="sent no data.* TLS handshake") as caught:
                call(node, client_options, "erlang", "node", timeout=2)
            assert caught.value.silent
            node.thaw()
            assert call(node, client_options, "erlang", "node") == node.name
