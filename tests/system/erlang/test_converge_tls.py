# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of converging real Erlang nodes that use mutual TLS."""

import json
import socket
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError, RoundError

from tests.harness.ansible.command import Ansible, result_of
from tests.harness.ansible.inventories import write
from tests.harness.certificates import CertificateAuthority
from tests.harness.clock import within
from tests.harness.docs.code_blocks import guide
from tests.harness.erlang.beam import COOKIE, beams, is_whole, join, static_mesh
from tests.harness.erlang.clusters import clear_link_events, heal, heal_after_deleting, lost_links
from tests.harness.erlang.tls import NodeTls
from tests.harness.findings import why_unreachable
from tests.harness.loopback import loopback_addresses
from tests.harness.messages import mentions

MEMBERSHIP = "selfheal.cluster.membership"


@pytest.fixture
def authority(tmp_path: Path) -> CertificateAuthority:
    return CertificateAuthority(tmp_path)


@pytest.fixture
def driver_config(authority: CertificateAuthority) -> dict[str, Any]:
    return {"tls": {"ca_cert": str(authority.certificate), "client_cert": str(authority.issue("ansible"))}}


def test_tls_cluster_is_healed_and_pruning_a_node_keeps_the_others_connected(
    authority: CertificateAuthority, driver_config: dict[str, Any]
) -> None:
    with beams(5, tls=NodeTls(authority)) as nodes:
        join(nodes[:3])
        join(nodes[3:])
        result = heal(nodes, driver_config=driver_config)
        assert (result["changed"], result["converged"]) == (True, True)
        assert is_whole(nodes)
        assert lost_links(nodes) == {}
        assert heal(nodes, driver_config=driver_config)["changed"] is False

        clear_link_events(nodes)
        *staying, stray = nodes
        result = heal_after_deleting([stray], staying, driver_config=driver_config)
        assert (result["converged"], [pruned["node"] for pruned in result["pruned"]]) == (True, [stray.name])
        assert lost_links(staying, but=[stray]) == {}
        assert is_whole(staying)
        assert not stray.peers()
        assert heal(staying, driver_config=driver_config)["changed"] is False


@pytest.mark.long
def test_member_with_a_bad_certificate_is_reported_and_the_others_converge(
    authority: CertificateAuthority, driver_config: dict[str, Any], tmp_path_factory: pytest.TempPathFactory
) -> None:
    good = NodeTls(authority)
    foreign = NodeTls(authority, signer=CertificateAuthority(tmp_path_factory.mktemp("foreign"), "other CA"))
    made: list[str] = []

    def options(address: str) -> Path:
        made.append(address)
        return {1: lambda: good(address, expired=True), 2: lambda: foreign(address)}.get(
            len(made), lambda: good(address)
        )()

    with beams(5, tls=options) as nodes:
        expired, untrusted, *healthy = nodes
        result = heal(nodes, driver_config=driver_config)
        assert is_whole(healthy)
        assert result["changed"]
        assert set(result["unreachable_nodes"]) == {expired.name, untrusted.name}
        assert why_unreachable(result, expired.name)["template"] == "stages.certificate_expired"
        assert "driver_config.tls.ca_cert" in result["unreachable_nodes"][untrusted.name]
        assert heal(nodes, driver_config=driver_config)["changed"] is False
        assert is_whole(healthy)


@pytest.mark.long
def test_unresponsive_node_delays_the_run_by_only_one_timeout(
    authority: CertificateAuthority, driver_config: dict[str, Any]
) -> None:
    with beams(3, tls=NodeTls(authority)) as nodes, socket.socket() as hole:
        join(nodes)
        (address,) = loopback_addresses(1)
        hole.bind((address, nodes[0].port))
        hole.listen()
        name = f"app@{address}"
        with within(6, work=1.5):
            result = heal([*nodes, name], driver_config={**driver_config, "timeout": 6.0})
        assert not result["changed"]
        assert mentions(result["unreachable_nodes"][name], "sent no data", "TLS handshake", "6 s")
        assert not any(name in node.names("nodes(known)") for node in nodes), "no member was asked to connect it"


def test_wrong_tls_options_fail_the_run_and_change_nothing(
    authority: CertificateAuthority, driver_config: dict[str, Any]
) -> None:
    tls = driver_config["tls"]
    with beams(2, tls=NodeTls(authority)) as nodes:
        with pytest.raises(RoundError, match="driver_config.tls.client_cert and client_key"):
            heal(nodes, driver_config={"tls": {"ca_cert": tls["ca_cert"]}})
        with pytest.raises(RoundError, match="requires TLS"):
            heal(nodes)
        with pytest.raises(RoundError, match="driver_config.tls.ca_cert"):
            heal(nodes, driver_config={"tls": {**tls, "ca_cert": None}})
        with pytest.raises(OptionError, match="driver_config.tls.ca_cert: there is no file"):
            heal(nodes, driver_config={"tls": {**tls, "ca_cert": "/nowhere/ca.crt"}})
        assert not any(node.peers() for node in nodes)


@pytest.mark.runs("erlang.rst", "[{server,")
def test_tls_configuration_from_the_guide_works(
    authority: CertificateAuthority, driver_config: dict[str, Any], tmp_path: Path
) -> None:
    (example,) = [block.text for block in guide("erlang") if block.text.startswith("[{server,")]

    def options(address: str) -> Path:
        path = tmp_path / f"{address}.conf"
        certificate = authority.issue(address, dns=[address])
        path.write_text(
            example.replace("/etc/app/node.pem", str(certificate)).replace(
                "/etc/app/ca.crt", str(authority.certificate)
            )
        )
        return path

    with beams(2, tls=options) as nodes:
        assert heal(nodes, driver_config=driver_config)["converged"]
        assert is_whole(nodes)


@pytest.mark.long
def test_certificate_without_the_host_is_reported_and_the_remedy_works(
    authority: CertificateAuthority, driver_config: dict[str, Any]
) -> None:
    driver_config["tls"]["check_hostname"] = False
    disable, versions = ", {server_name_indication, disable}", ", {versions, ['tlsv1.2']}"

    def connect(client: str, names_host: bool = False) -> str:
        """Return the warnings of a run, which are empty only if it has linked the nodes."""

        def options(address: str) -> Path:
            certificate = authority.issue(address, dns=[address]) if names_host else authority.issue("node")
            common = (
                f'{{certfile, "{certificate}"}}, {{cacertfile, "{authority.certificate}"}}, {{verify, verify_peer}}'
            )
            path = certificate.with_suffix(".conf")
            path.write_text(f"[{{server, [{common}]}}, {{client, [{common}{client}]}}].")
            return path

        with beams(2, tls=options) as nodes:
            warnings = " ".join(heal(nodes, driver_config=driver_config)["warnings"])
            assert is_whole(nodes) == (not warnings)
            return warnings

    plain = connect("")
    assert mentions(plain, "certificate does not name the host", "subject alternative name")
    assert "server_name_indication" not in plain
    for client in (disable, disable + versions):
        warnings = connect(client)  # newer releases than OTP 25 obey the option, and link the nodes
        assert not warnings or mentions(warnings, "certificate does not name the host", "server_name_indication")
    assert not connect(disable, names_host=True)


class TestThroughAnsible:
    @pytest.mark.long
    def test_module_converges_over_tls_and_reports_bad_options(
        self, ansible: Ansible, authority: CertificateAuthority, driver_config: dict[str, Any], tmp_path: Path
    ) -> None:
        with beams(3, tls=NodeTls(authority)) as nodes:
            options = static_mesh(nodes, topology="chat")
            options["driver_config"].update(driver_config)
            assert ansible.module(MEMBERSHIP, **options)["converged"]
            assert is_whole(nodes)

            options["driver_config"]["tls"] = {}
            failed = ansible.task(MEMBERSHIP, **options)
            assert failed.code != 0
            assert "not signed by a trusted CA" in result_of(failed)["msg"]

            options["driver_config"]["tls"] = {"client_cert": str(authority.certificate)}
            failed = ansible.task(MEMBERSHIP, **options)
            assert result_of(failed)["msg"].startswith("topology 'chat': driver_config.tls.client_cert: ")
            assert "contains no private key" in result_of(failed)["msg"]
            assert "Traceback" not in failed.output

    @pytest.mark.long
    def test_inventory_passes_the_tls_options_to_the_playbook(
        self, ansible: Ansible, authority: CertificateAuthority, driver_config: dict[str, Any], tmp_path: Path
    ) -> None:
        with beams(3, tls=NodeTls(authority)) as nodes:
            topology = static_mesh(nodes)
            topology["driver_config"].update(driver_config)
            file = write(tmp_path, {"chat": topology}, topology_hosts=True)
            listed = ansible.inventory(file)["_meta"]["hostvars"]["chat"]["topology_driver_config"]
            assert listed["tls"] == driver_config["tls"]
            assert COOKIE not in json.dumps(listed)

            run = ansible.playbook("selfheal.cluster.converge", "-i", str(file)).ok()
            assert run.of("chat", MEMBERSHIP)["converged"]
            assert is_whole(nodes)
