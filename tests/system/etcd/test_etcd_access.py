# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd driver with authentication, and with set-ups in which the JSON gateway is off or on another port."""

import asyncio
import os
import re
import socketserver
import subprocess
import threading
from collections.abc import Generator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Any

import pexpect
import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.gateway import AccessSettings, Gateway
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError

from tests.harness.certificates import CertificateAuthority
from tests.harness.etcd import Member, etcds, hex_ids, peer_urls, start_at_unregistered_peer_url
from tests.harness.etcd_runs import heal, operations, refusals, start_options, warnings
from tests.harness.http_service import Handler, HttpService, running
from tests.harness.loopback import loopback_addresses
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long

PASSWORD = "a-password-of-the-tests"
ROOT = {"username": "root", "password": PASSWORD}
HTTP_PORT = 2381


def _result_or_failure(members: list[Member], **options: Any) -> dict[str, Any]:
    try:
        return heal(members, **options)
    except RoundError as error:
        return {**error.result, "warnings": [str(error)]}


def test_dead_member_is_replaced_with_authentication_and_tls(tmp_path: Path) -> None:
    authority = CertificateAuthority(tmp_path)
    tls = {"ca_cert": str(authority.certificate), "client_cert": str(authority.issue("us", common_name=False))}
    config = {**ROOT, "tls": tls, "timeout": 30}
    with etcds(3, authority) as members:
        assert heal(members, driver_config=config)["verdict"] == "whole", "a user name while authentication is off"
        members.enable_authentication(PASSWORD)
        with pytest.raises(RoundError, match=r"HTTP 400: CommonName of client .*driver_config\.tls\.client_cert"):
            heal(members, driver_config={**ROOT, "tls": {**tls, "client_cert": str(authority.issue("root"))}})

        dead = next(member for member in members if not member.leads())
        dead.kill()
        newcomer = members.newcomer()
        wanted = [*(member for member in members if member is not dead), newcomer]
        newcomer.start_with(start_options(heal(wanted, driver_config=config)))
        assert operations(heal(wanted, check=True, driver_config=config)["steps"]) == ["promote"]
        result = heal(wanted, driver_config={**config, "backup": str(tmp_path / "snapshots")})
        assert (operations(result["steps"]), result["verdict"]) == (["promote"], "whole"), warnings(result)
        assert not heal(wanted, driver_config=config)["changed"]
        assert PASSWORD not in str(result)


def _paste(result: dict[str, Any], words: str, **variables: str) -> None:
    """Paste the printed command that has these words into a shell, and type the password at its prompt."""
    assert PASSWORD not in str(result)
    (command,) = {one for one in re.findall("`(.*?)`", warnings(result)) if words in one}
    shell = pexpect.spawn("sh", ["-c", command], env={"PATH": os.environ["PATH"], **variables}, encoding="utf-8")
    if not shell.expect(["Password:", pexpect.EOF]):
        shell.sendline(PASSWORD)
        shell.expect(pexpect.EOF)
    assert shell.wait() == 0, shell.before


def test_printed_commands_work_with_authentication_and_tls(tmp_path: Path) -> None:
    (tmp_path / "the keys").mkdir()
    authority = CertificateAuthority(tmp_path / "the keys")
    tls = {"ca_cert": str(authority.certificate), "client_cert": str(authority.issue("us", common_name=False))}
    config = {**ROOT, "tls": tls, "timeout": 30}
    with etcds(3, authority) as members:
        members.enable_authentication(PASSWORD)
        leader, moved, _third = sorted(members, key=lambda member: not member.leads())
        other = {"ETCDCTL_ENDPOINTS": members.newcomer().url, "ETCDCTL_USER": "other", "ETCDCTL_CACERT": "/dev/null"}
        for variables in ({}, other):
            leader.call("maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=str(int(leader.id, 16)))
            _paste(heal(members, driver_config=config), "alarm disarm", **variables)
            assert "alarms" not in leader.call("maintenance/alarm", action="GET")

        moved.kill()
        moved.peer_url = f"http://{moved.address}:2390"
        start_at_unregistered_peer_url(moved, members)
        listed = {**config, "peer_addresses": {moved.name: moved.peer_url}}
        _paste(heal(members, driver_config=listed), "member update", **other)
        assert moved.peer_url in peer_urls(leader)

        members.log_in(PASSWORD)
        leader.wait_for_changes()
        wait_until(lambda: "header" in moved.call("maintenance/status"), 30, "the restarted member to know the token")
        leader.call("cluster/member/add", peerURLs=[members.newcomer().peer_url], isLearner=True)
        (number,) = set(hex_ids(leader)) - {member.id for member in members}
        wait_until(lambda: all(number in hex_ids(one) for one in members), 30, "all members to list the learner")
        _paste(heal(members, driver_config=listed), f"member remove {number}", **other)
        wait_until(lambda: number not in hex_ids(leader), 30, "the removal")


def test_login_during_an_election_is_not_taken_for_a_lost_quorum() -> None:
    """etcd 3.5.30 demands a login for every status request. Older releases need one only for a change."""
    with etcds(3) as members:
        members.enable_authentication(PASSWORD)
        follower, _other, leader = sorted(members, key=Member.leads)
        leader.kill()
        with closing(Gateway(follower.address, follower.port, AccessSettings(None, "root", PASSWORD))) as gateway:
            asyncio.run(gateway.log_in(30))
            assert asyncio.run(gateway.call("auth/user/list", 30))["users"] == ["root"]


def test_lost_quorum_is_reported_with_authentication() -> None:
    with etcds(2) as members:
        members.enable_authentication(PASSWORD)
        members[1].kill()
        result = _result_or_failure(members, driver_config={**ROOT, "timeout": 1})
        assert (result["verdict"], result["changed"]) == ("no_quorum", False), warnings(result)


def test_authentication_error_points_to_the_missing_username_option() -> None:
    with etcds(1) as members:
        members.enable_authentication(PASSWORD)
        result = _result_or_failure([*members, members.newcomer()])
        assert "driver_config.username" in warnings(result)
        assert len(hex_ids(members[0])) == 1


class DemandsLogin(HttpService):
    """Another program, which replies to every request as etcd does if it needs a token."""

    def server_bind(self) -> None:
        self.server_address = (*loopback_addresses(1), 0)  # where nothing listens on etcd's usual port
        socketserver.TCPServer.server_bind(self)

    def respond(self, handler: Handler) -> None:
        handler.rfile.read(int(handler.headers.get("Content-Length", 0)))
        handler.answer(400, b'{"code": 3, "message": "etcdserver: user name is empty"}', "application/json")


def test_password_is_not_sent_to_a_port_until_it_is_identified_as_etcd() -> None:
    with etcds(1, ports=[2479]) as members, running(DemandsLogin()) as other:
        members.enable_authentication(PASSWORD)
        # Beside an address, the port in a name is only a hint.
        nodes = [
            {"name": "kv1:2479", "address": members[0].address},
            {"name": f"other:{other.server_address[1]}", "address": other.server_address[0]},
        ]
        result = heal(members, check=True, config={"nodes": nodes}, driver_config=ROOT)
        assert (result["islands"], list(result["unreachable_nodes"])) == ([["kv1:2479"]], [nodes[1]["name"]])
        assert [(path, "Authorization" in headers) for path, headers in other.requests] == [("/metrics", False)]


def test_disabled_grpc_gateway_is_reported_with_the_setting_that_enables_it(tmp_path: Path) -> None:
    with etcds(0) as members:
        member = members.newcomer()
        settings = {
            "name": member.name,
            "data-dir": str(member.directory),
            "initial-cluster": f"{member.name}={member.peer_url}",
            **dict.fromkeys(("listen-client-urls", "advertise-client-urls"), member.url),
            **dict.fromkeys(("listen-peer-urls", "initial-advertise-peer-urls"), member.peer_url),
            "enable-grpc-gateway": False,  # the default of etcd 3.4 in a configuration file
        }
        (tmp_path / "etcd.yml").write_text(yaml.safe_dump(settings))
        member.options["config-file"] = tmp_path / "etcd.yml"
        member.start()
        member.wait_until_healthy()
        with pytest.raises(RoundError, match=r"HTTP 404: 404 page not found.*enable-grpc-gateway.*--config-file"):
            heal([member])


class GrpcPort(socketserver.BaseRequestHandler):
    """Replies as a port that serves only gRPC does: with an HTTP/2 SETTINGS frame, and then a reset."""

    def handle(self) -> None:
        self.request.recv(24)
        self.request.sendall(bytes.fromhex("000006040000000000000500004000"))


@contextmanager
def _grpc_port(address: str) -> Generator[None]:
    with socketserver.TCPServer((address, 2379), GrpcPort) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield
        server.shutdown()


@pytest.mark.parametrize("is_in_list", [False, True], ids=["client_port", "port in the list"])
def test_new_member_gets_a_separate_http_port_if_existing_members_have_one(is_in_list: bool) -> None:
    """etcd has ``--listen-client-http-urls`` from 3.4.25 on. With an older one, the test serves the gRPC port."""
    usage = subprocess.run(["etcd", "--help"], capture_output=True, text=True, check=False)
    has_option = "listen-client-http-urls" in usage.stdout + usage.stderr

    def configure(member: Member) -> None:
        grpc, member.port = member.url, HTTP_PORT
        member.options["advertise-client-urls"] = grpc
        if has_option:
            member.options |= {"listen-client-urls": grpc, "listen-client-http-urls": member.url}

    with etcds(1, configure=configure) as members, ExitStack() as stack:
        if not has_option:
            stack.enter_context(_grpc_port(members[0].address))
        with pytest.raises(RoundError, match=r"--listen-client-http-urls, set driver_config\.client_port"):
            heal(members)
        newcomer = members.newcomer()
        wanted = [*members, newcomer]
        listed = {"config": {"nodes": [one.url for one in wanted]}}
        options = listed if is_in_list else {"driver_config": {"client_port": HTTP_PORT}}
        result = heal(wanted, **options)
        assert list(refusals(result).values()) == ["awaiting_start"], warnings(result)
        start = start_options(result)
        assert start["ETCD_LISTEN_CLIENT_HTTP_URLS"] == newcomer.url
        assert (
            start["ETCD_LISTEN_CLIENT_URLS"] == start["ETCD_ADVERTISE_CLIENT_URLS"] == f"http://{newcomer.address}:2379"
        )
        assert start["ETCD_LISTEN_PEER_URLS"] == newcomer.peer_url
        if has_option:
            newcomer.start_with(start)
            wait_until(lambda: heal(wanted, **options)["verdict"] == "whole", 30, "the promotion")
