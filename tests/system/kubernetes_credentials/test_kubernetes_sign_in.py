# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Impersonation and rejected credentials, for lists, watches and port-forwards.

Uses the double, whose responses were observed on a real 1.36 API server.
"""

import contextlib
import os
import socket
import ssl
import threading
from collections.abc import Generator, Mapping
from pathlib import Path

import pytest
import yaml
from aiohttp import web

from tests.harness.certificates import CertificateAuthority
from tests.harness.kubernetes.access import (
    ACCESS_METHODS,
    SECRET,
    AccessMethod,
    edit_kubeconfig,
    failure_reason,
    option_error,
)
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.messages import mentions

pytestmark = pytest.mark.double("each test has tokens and rights of its own")


@contextlib.contextmanager
def server_requiring_client_certificate(authority: CertificateAuthority) -> Generator[str]:
    """Run a TLS server that rejects connections without a valid client certificate, and yield its URL."""
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=str(authority.certificate))
    context.load_cert_chain(authority.issue("127.0.0.1"))
    context.verify_mode = ssl.CERT_REQUIRED
    with socket.create_server(("127.0.0.1", 0)) as listener:

        def serve() -> None:
            while True:
                try:
                    plain, _address = listener.accept()
                except OSError:  # the test is over
                    return
                secure = context.wrap_socket(plain, server_side=True, do_handshake_on_connect=False)
                with contextlib.suppress(ConnectionError), secure:
                    with contextlib.suppress(ssl.SSLError):
                        secure.do_handshake()
                    # Closing with unread data sends a reset, which would discard the TLS alert.
                    socket.socket.shutdown(secure, socket.SHUT_WR)
                    while os.read(secure.fileno(), 4096):
                        pass

        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield f"https://127.0.0.1:{listener.getsockname()[1]}"
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()


class TestImpersonation:
    @pytest.fixture
    def impersonating_kubeconfig(self, api: KubeDouble, tmp_path: Path) -> str:
        path = api.kubeconfig(tmp_path / "config", user={"token": api.token, "as": "jane", "as-groups": ["one", "two"]})
        return edit_kubeconfig(path, "user", as_uid="7", as_user_extra={"acme.com/project": ["a", "b"]})

    @pytest.mark.parametrize("access", ACCESS_METHODS)
    def test_every_request_has_the_impersonation_headers(
        self, api: KubeDouble, impersonating_kubeconfig: str, access: AccessMethod
    ) -> None:
        seen: list[list[tuple[str, str]]] = []

        async def note(request: web.BaseRequest) -> None:
            headers = [(name.lower(), value) for name, value in request.headers.items()]
            seen.append([header for header in headers if header[0].startswith("impersonate-")])

        api.serve(note)
        assert access(kubeconfig=impersonating_kubeconfig, namespace="prod") == ""
        expected = [
            ("impersonate-user", "jane"),
            ("impersonate-uid", "7"),
            ("impersonate-group", "one"),
            ("impersonate-group", "two"),
            ("impersonate-extra-acme.com%2fproject", "a"),
            ("impersonate-extra-acme.com%2fproject", "b"),
        ]
        assert seen
        assert all(headers == expected for headers in seen)

    @pytest.mark.parametrize("access", ACCESS_METHODS)
    def test_missing_impersonate_permission_is_reported(
        self, api: KubeDouble, impersonating_kubeconfig: str, access: AccessMethod
    ) -> None:
        message = 'users "jane" is forbidden: User "me" cannot impersonate resource "users" in API group "" at the'
        api.fail(403, message)
        assert "the verb 'impersonate'" in access(kubeconfig=impersonating_kubeconfig, namespace="prod")

    def test_invalid_impersonation_is_rejected_before_any_request(self, api: KubeDouble, tmp_path: Path) -> None:
        path = api.kubeconfig(tmp_path / "config", user={"token": api.token, "as-groups": ["admins"]})
        assert f"config.kubeconfig: {path!r} is not a kubeconfig: user 'tests' in" in option_error(kubeconfig=path)
        assert api.requests == []


class TestRejectedCredentials:
    @pytest.mark.parametrize("access", ACCESS_METHODS)
    def test_expired_client_certificate_is_reported(
        self, api: KubeDouble, tmp_path: Path, access: AccessMethod
    ) -> None:
        certificate = str(api.authority.issue("jane", expired=True))
        user = {"client-certificate": certificate, "client-key": certificate}
        error_text = access(kubeconfig=api.kubeconfig(tmp_path / "config", user=user), namespace="prod")
        assert "401: Unauthorized; the client certificate of 'CN=jane' expired on 20" in error_text
        assert "UTC: renew" in error_text
        assert "token" not in error_text

    @pytest.mark.parametrize(
        ("user", "problem"),
        [
            ({}, "no credentials were sent"),
            ({"username": "me", "password": SECRET}, "the user name"),
            ({"token": SECRET}, "the token (config.api_key"),
        ],
    )
    def test_http_401_error_says_which_credentials_were_sent(
        self, api: KubeDouble, tmp_path: Path, user: Mapping[str, str], problem: str
    ) -> None:
        path = edit_kubeconfig(api.kubeconfig(tmp_path / "config"), "user")
        content = yaml.safe_load(Path(path).read_text())
        content["users"][0]["user"] = dict(user)
        Path(path).write_text(yaml.safe_dump(content))
        assert f"401: Unauthorized; {problem}" in failure_reason(kubeconfig=path)

    def test_http_401_error_mentions_both_the_client_certificate_and_the_token(
        self, api: KubeDouble, tmp_path: Path
    ) -> None:
        certificate = str(api.authority.issue("jane"))
        user = {"client-certificate": certificate, "client-key": certificate, "token": "wrong"}
        error_text = failure_reason(kubeconfig=api.kubeconfig(tmp_path / "config", user=user))
        assert "the client certificate of 'CN=jane' (valid until 20" in error_text
        assert "this cluster; the token (config.api_key" in error_text

    def test_certificate_rejected_in_the_handshake_is_reported(self, tmp_path: Path) -> None:
        """Covers a server that sends a TLS alert, and a server that just closes the connection."""
        with kube_api(client_certificate=True) as api:
            certificate = str(api.authority.issue("jane", expired=True))
            user = {"client-certificate": certificate, "client-key": certificate, "token": api.token}
            expired, without = api.kubeconfig(tmp_path / "expired", user=user), api.kubeconfig(tmp_path / "without")
            assert "the client certificate of 'CN=jane' expired on 20" in failure_reason(kubeconfig=expired)
            with server_requiring_client_certificate(api.authority) as url:
                error_text = failure_reason(kubeconfig=edit_kubeconfig(expired, "cluster", server=url))
                assert "CERTIFICATE_EXPIRED" in error_text
                assert "the client certificate of 'CN=jane' expired on 20" in error_text
                error_text = failure_reason(kubeconfig=edit_kubeconfig(without, "cluster", server=url))
                assert mentions(error_text, "requires a client certificate", "has none")

    def test_auth_provider_without_credentials_is_reported(self, api: KubeDouble, tmp_path: Path) -> None:
        path = api.kubeconfig(tmp_path / "config", user={"auth-provider": {"name": "azure"}})
        assert "the auth-provider 'azure' of user 'tests' in" in failure_reason(kubeconfig=path)
        assert api.requests == []

    def test_encrypted_or_mismatched_client_key_is_reported(self, api: KubeDouble, tmp_path: Path) -> None:
        locked, other = api.authority.issue("a", passphrase=b"x"), api.authority.issue("b")
        for key in (locked, other):
            user = {"client-certificate": str(api.authority.issue("a")), "client-key": str(key)}
            error_text = failure_reason(kubeconfig=api.kubeconfig(tmp_path / "config", user=user))
            assert mentions(error_text, "client certificate", "key", "can't be read")
            assert "check the kubeconfig's user" in error_text
