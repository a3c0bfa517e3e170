# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the topologies of one process share: a connection for their lists, and the answer of a credential plugin."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web
from ansible_collections.selfheal.cluster.plugins.module_utils._io.sharing import sharing
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes import credential_plugin, list_connection
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes import list_requests as listing

from tests.harness.certificates import CertificateAuthority
from tests.harness.kubernetes.asking import Way, ask, by_list, by_port_forward, failed, filled, namespaces
from tests.harness.kubernetes.credential_plugin import NEVER, CredentialPlugin
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.kubernetes.watching import PATIENCE
from tests.harness.waiting import wait_until

pytestmark = [
    pytest.mark.double("a real cluster has no faults on demand, and does not tell its connections"),
    pytest.mark.filterwarnings("ignore:Unverified HTTPS"),
]
Connections = list[asyncio.Transport]


@pytest.fixture
def connections(api: KubeDouble) -> Connections:
    """Those over which a request was answered without a fault."""
    seen: Connections = []

    async def note(request: web.BaseRequest) -> None:
        if request.transport and request.transport not in seen:
            seen.append(request.transport)

    api.serve(note)
    return seen


@pytest.fixture
def together() -> Iterator[None]:
    with sharing():
        yield


@pytest.fixture
def patient(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each list waits for its turn, however busy the machine is."""
    monkeypatch.setattr(list_connection, "STALLED", 3600)
    monkeypatch.setattr(list_connection, "LONGEST_WAIT", 3600)
    monkeypatch.setattr(listing, "_SILENCE", 1)


@pytest.mark.usefixtures("patient")
def test_all_take_turns_on_one_connection_that_ends_with_them(api: KubeDouble, connections: Connections) -> None:
    asked = ["prod", "team", "default"] * 7
    with sharing(), ThreadPoolExecutor(len(asked)) as pool:
        found = list(pool.map(lambda one: namespaces(ask(**api.auth, namespace=one)), asked))
    assert found == [{one} for one in asked]
    (only,) = connections
    wait_until(only.is_closing, PATIENCE, "its end")


@pytest.mark.usefixtures("together")
class TestConnection:
    @pytest.mark.usefixtures("patient")
    @pytest.mark.parametrize("limit", ["STALLED", "LONGEST_WAIT"])
    def test_a_list_that_hangs_stops_no_other(
        self, api: KubeDouble, monkeypatch: pytest.MonkeyPatch, limit: str
    ) -> None:
        monkeypatch.setattr(list_connection, limit, 0.1)
        held: list[web.BaseRequest] = []

        async def hold(request: web.BaseRequest) -> None:
            if "/team/" in request.path:
                held.append(request)
                await asyncio.to_thread(wait_until, lambda: not held, PATIENCE, "the other list")

        api.serve(hold)
        with ThreadPoolExecutor() as pool:
            slow = pool.submit(ask, **api.auth, namespace="team", timeout=PATIENCE)
            wait_until(lambda: bool(held), PATIENCE, "its request")
            assert namespaces(ask(**api.auth, namespace="prod")) == {"prod"}
            held.clear()
            assert namespaces(slow.result()) == {"team"}

    @pytest.mark.parametrize("fault", ["hang", "drip", "hang_up"])
    def test_the_rest_of_an_answer_goes_to_nobody(self, api: KubeDouble, connections: Connections, fault: str) -> None:
        assert not by_list(**api.auth)
        getattr(api, fault)(namespace="team")
        failed(**api.auth, namespace="team", timeout=0.5)
        assert namespaces(ask(**api.auth, namespace="prod")) == {"prod"}
        assert len(connections) == 2

    @pytest.mark.parametrize("fault", ["hang", "hang_up"])
    def test_one_that_was_dropped_fails_no_discovery(self, api: KubeDouble, fault: str) -> None:
        assert not by_list(**api.auth)
        getattr(api, fault)(times=1)
        assert namespaces(ask(**api.auth)) == {"default"}
        assert len(api.requests) == 3

    def test_a_server_that_fails_is_left(self, api: KubeDouble, connections: Connections) -> None:
        assert not by_list(**api.auth)
        api.fail(503, times=1)
        assert "503" in failed(**api.auth)
        assert not by_list(**api.auth)
        assert len(connections) == 2

    def test_an_old_one_is_closed(
        self, api: KubeDouble, connections: Connections, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        assert not by_list(**api.auth)
        monkeypatch.setattr(list_connection, "LIFETIME", 0)
        assert not by_list(**api.auth, validate_certs=False)
        wait_until(connections[0].is_closing, PATIENCE, "its end")

    def test_each_has_its_own_token(self, api: KubeDouble) -> None:
        assert not by_list(**api.auth)
        assert "401" in failed(**{**api.auth, "api_key": "another-token"})

    def test_each_verifies_the_server_as_it_says(self, api: KubeDouble, tmp_path: Path) -> None:
        trusted = tmp_path / "trusted.crt"
        config = {**api.auth, "ca_cert": str(trusted)}
        trusted.write_bytes(api.ca_cert.read_bytes())
        assert not by_list(**config)
        trusted.write_bytes(CertificateAuthority(tmp_path).certificate.read_bytes())
        assert not by_list(**config, validate_certs=False)
        assert "TLS with" in failed(**config)

    def test_it_counts_as_what_it_was_verified_with(self, api: KubeDouble, tmp_path: Path) -> None:
        renewed = tmp_path / "renewed.crt"
        renewed.write_bytes(api.ca_cert.read_bytes())
        other = CertificateAuthority(tmp_path).certificate

        async def renew(_request: web.BaseRequest) -> None:
            renewed.write_bytes(other.read_bytes())

        api.serve(renew)
        ask(**{**api.auth, "ca_cert": str(renewed)}, namespaces=["prod", "team"])
        assert len(api.requests) == 2
        assert "TLS with" in failed(**{**api.auth, "ca_cert": str(other)})

    def test_nobody_gets_in_by_the_certificate_of_another(self, tmp_path: Path) -> None:
        with kube_api(client_certificate=True) as api:
            user = {"token": api.token, **dict.fromkeys(("client-certificate", "client-key"), api.client_certificate)}
            assert not by_list(kubeconfig=filled(api).kubeconfig(tmp_path / "with", user=user))
            failed(kubeconfig=api.kubeconfig(tmp_path / "without"))


@pytest.mark.usefixtures("together")
class TestCredentialPlugin:
    @pytest.fixture
    def plugin(self, api: KubeDouble, tmp_path: Path) -> CredentialPlugin:
        return CredentialPlugin(api, tmp_path)

    @pytest.mark.parametrize("expires", [NEVER, "2999-01-01T00:00:00.123456789-08:00"])
    def test_it_runs_once_for_all_of_one_user(self, plugin: CredentialPlugin, expires: str) -> None:
        plugin.answers(expires)
        files = [plugin.kubeconfig("one"), plugin.kubeconfig("other")] * 8
        with ThreadPoolExecutor(8) as pool:
            assert not any(pool.map(lambda file: by_list(kubeconfig=file), files))
        assert plugin.runs == 2

    @pytest.mark.parametrize("expires", [None, "tomorrow", 7, timedelta(seconds=30)])
    def test_what_may_expire_soon_is_not_kept(self, plugin: CredentialPlugin, expires: Any) -> None:
        plugin.answers(
            (datetime.now(timezone.utc) + expires).isoformat() if isinstance(expires, timedelta) else expires
        )
        assert not by_list(kubeconfig=plugin.kubeconfig())
        assert not by_list(kubeconfig=plugin.kubeconfig())
        assert plugin.runs == 2

    def test_the_refusal_of_another_token_costs_no_run(self, api: KubeDouble, plugin: CredentialPlugin) -> None:
        assert not by_list(kubeconfig=plugin.kubeconfig())
        assert "401" in failed(**{**api.auth, "api_key": "another-token"})
        assert not by_list(kubeconfig=plugin.kubeconfig())
        assert plugin.runs == 1

    def test_nothing_is_kept_for_ever(self, plugin: CredentialPlugin, monkeypatch: pytest.MonkeyPatch) -> None:
        assert not by_list(kubeconfig=plugin.kubeconfig())
        monkeypatch.setattr(credential_plugin, "MAX_TOKEN_AGE", 0)
        assert not by_list(kubeconfig=plugin.kubeconfig())
        assert plugin.runs == 2

    @pytest.mark.parametrize(("token", "told"), [("a-revoked-token", "401"), ("", "gave neither a token")])
    @pytest.mark.parametrize("way", [by_list, by_port_forward])
    def test_a_failure_is_not_kept(self, plugin: CredentialPlugin, way: Way, token: str, told: str) -> None:
        plugin.answers(NEVER, token)
        assert told in way(kubeconfig=plugin.kubeconfig())
        plugin.answers(NEVER)
        assert not by_list(kubeconfig=plugin.kubeconfig())
