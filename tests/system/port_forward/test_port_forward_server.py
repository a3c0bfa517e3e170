# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How port-forwards reach the API server: its address, TLS, credentials and proxies."""

import asyncio
import contextlib
import logging
import subprocess
import sys
from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.registry import create_driver
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import (
    MissingLibraryError,
    UnreachableError,
)

from tests.harness.certificates import CertificateAuthority
from tests.harness.clock import within
from tests.harness.erlang.beam import COOKIE
from tests.harness.kubernetes.access import by_list
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.kubernetes.kubelet import on_loopback
from tests.harness.kubernetes.port_forward import (
    NODE,
    TIMEOUT,
    config,
    echo_hello,
    make_transport,
    unreachable_reason,
    with_port_forward,
)
from tests.harness.loopback import free_port
from tests.harness.waiting import wait_until


def test_unreachable_api_server_is_reported(api: KubeDouble) -> None:
    url = f"https://127.0.0.1:{free_port('127.0.0.1')}"
    assert f"{url} is unreachable: Connection refused; check config.host" in unreachable_reason(api, host=url)


@pytest.mark.long
@pytest.mark.isolated
def test_unresolvable_api_server_is_reported(api: KubeDouble) -> None:
    reason = unreachable_reason(api, host="https://nowhere.invalid")
    assert "the API server is unreachable: the host name nowhere.invalid" in reason


def test_wrong_ca_fails_before_any_request(api: KubeDouble, tmp_path: Path) -> None:
    other = CertificateAuthority(tmp_path)
    reason = unreachable_reason(api, ca_cert=str(other.certificate))
    assert f"TLS with {api.url} failed" in reason
    assert "CERTIFICATE_VERIFY_FAILED" in reason
    assert "set config.ca_cert" in reason
    assert api.requests == []


def test_address_that_is_not_in_the_certificate_fails(api: KubeDouble) -> None:
    port = api.url.rsplit(":", 1)[1]
    reason = unreachable_reason(api, host=f"https://127.0.0.2:{port}")
    assert "is unreachable" in reason or "TLS with" in reason
    api.requests.clear()


def test_invalid_ca_file_is_reported(api: KubeDouble, tmp_path: Path) -> None:
    junk = tmp_path / "ca.crt"
    junk.write_text("junk")
    error_text = "the API server's CA certificate can't be read: "
    assert error_text in unreachable_reason(api, ca_cert=str(junk))


def test_tls_is_verified_by_default(api: KubeDouble) -> None:
    auth = {"host": api.url, "api_key": api.token, "ca_cert": None}
    assert "CERTIFICATE_VERIFY_FAILED" in unreachable_reason(api, **auth)
    assert "connection refused" in unreachable_reason(api, **auth, validate_certs=False)


@pytest.mark.parametrize("options", [{"host": "::1"}, {"tls": False}])
def test_port_forward_works_over_ipv6_and_plain_http(echo: tuple[str, int], options: dict[str, Any]) -> None:
    with kube_api(**options) as api:
        api.add_pod("chat-0", "10.1.0.1")
        api.forward("chat-0", on_loopback(echo[0]))
        assert with_port_forward(api, echo[1], echo_hello) == b"hello"


def test_client_certificate_from_a_kubeconfig_is_used(echo: tuple[str, int], tmp_path: Path) -> None:
    with kube_api(client_certificate=True) as api:
        api.add_pod("chat-0", "10.1.0.1")
        api.forward("chat-0", on_loopback(echo[0]))
        user = {"token": api.token, "client-certificate": api.client_certificate, "client-key": api.client_certificate}
        with_certificate = config(api, **NO_AUTH, kubeconfig=api.kubeconfig(tmp_path / "with", user=user))
        assert with_port_forward(api, echo[1], echo_hello, server_config=with_certificate) == b"hello"
        without = unreachable_reason(api, **NO_AUTH, kubeconfig=api.kubeconfig(tmp_path / "without"))
        assert "TLS with" in without or "rejected the WebSocket handshake" in without or "is unreachable" in without


NO_AUTH: dict[str, Any] = dict.fromkeys(("host", "api_key", "ca_cert"))


def test_port_forward_credentials_are_reloaded_when_the_cache_is_cleared(api: KubeDouble, tmp_path: Path) -> None:
    path = api.kubeconfig(tmp_path / "config", user={"token": "expired"})

    async def rounds() -> list[str]:
        transport = make_transport(api, **NO_AUTH, kubeconfig=path)
        reasons = []
        for _probe in range(3):
            with pytest.raises(UnreachableError) as raised:
                await transport.open(NODE, timeout=TIMEOUT, cookie=COOKIE, port=None)
            reasons.append(raised.value.reason)
            if len(reasons) == 2:
                api.kubeconfig(tmp_path / "config")
                transport.clear_cache()
        await transport.close()
        return reasons

    first, second, third = asyncio.run(rounds())
    assert "401" in first
    assert "401" in second
    assert "connection refused" in third


def test_hanging_credential_plugin_times_out(api: KubeDouble, tmp_path: Path) -> None:
    over = tmp_path / "over"
    waits = ["-c", f"until [ -e {over} ]; do sleep 0.1; done"]
    command = {"apiVersion": "client.authentication.k8s.io/v1", "command": "sh", "args": waits}
    user = {"exec": {**command, "interactiveMode": "Never"}}
    path = api.kubeconfig(tmp_path / "config", user=user)
    try:
        with within(1, work=2):
            assert "timed out getting the credentials" in unreachable_reason(api, **NO_AUTH, kubeconfig=path, timeout=1)
    finally:
        over.touch()


def test_missing_kubeconfig_is_reported(api: KubeDouble, tmp_path: Path) -> None:
    gone = str(tmp_path / "gone")
    assert "config.kubeconfig: there is no file" in unreachable_reason(api, **NO_AUTH, kubeconfig=gone)


@contextlib.contextmanager
def proxy(directory: Path, *arguments: str) -> Generator[str]:
    port_file = directory / "port"
    command = [sys.executable, "-m", "proxy", "--hostname", "127.0.0.1", "--port", "0", "--port-file", str(port_file)]
    process = subprocess.Popen(
        [*command, "--num-workers", "1", "--num-acceptors", "1", "--data-dir", str(directory), *arguments],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    try:
        wait_until(lambda: port_file.exists() and port_file.read_text().strip() != "", 30, "the proxy")
        yield f"127.0.0.1:{port_file.read_text().strip()}"
    finally:
        process.terminate()
        process.wait()


def test_port_forward_works_through_an_authenticating_proxy(
    api: KubeDouble, echo: tuple[str, int], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with proxy(tmp_path, "--basic-auth", "user:pass-of-the-proxy") as address:
        monkeypatch.setenv("https_proxy", f"http://user:pass-of-the-proxy@{address}")
        assert with_port_forward(api, echo[1], echo_hello) == b"hello"
        assert by_list(**api.auth, namespace="prod") == ""
        monkeypatch.setenv("https_proxy", f"http://user:wrong-pass@{address}")
        error_text = by_list(**api.auth, namespace="prod")
        assert "407" in error_text
        assert "wrong-pass" not in error_text
        reason = unreachable_reason(api)
        assert "wrong-pass" not in reason
        assert "407" in reason
        monkeypatch.setenv("no_proxy", "127.0.0.1")
        assert with_port_forward(api, echo[1], echo_hello) == b"hello"


def test_unreachable_proxy_is_reported(api: KubeDouble, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("https_proxy", f"http://127.0.0.1:{free_port('127.0.0.1')}")
    assert "the proxy is unreachable: " in unreachable_reason(api)


def test_token_is_never_logged(api: KubeDouble, echo: tuple[str, int], caplog: pytest.LogCaptureFixture) -> None:
    with caplog.at_level(logging.DEBUG):
        assert with_port_forward(api, echo[1], echo_hello) == b"hello"
        unreachable_reason(api)
    assert api.token not in caplog.text


def test_missing_websockets_library_is_reported(api: KubeDouble, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "websockets.exceptions", None)
    params = {
        "strategy": "kubernetes",
        "config": {**api.auth, "node_basename": "chat"},
        "driver_config": {"cookie": COOKIE, "transport": "port_forward"},
    }
    with pytest.raises(MissingLibraryError, match="websockets>=15"):
        create_driver(parse_topology(params))
