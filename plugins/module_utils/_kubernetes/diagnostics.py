# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds troubleshooting advice for errors from the API server or a proxy, and for connection failures."""

import http.client
import json
import re
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any
from urllib.parse import urlsplit

lazy from cryptography import x509

from .._io.secrets import mask
from .._io.text import truncate_to_one_line
from .._io.tls_failures import EXPIRED, NOT_TLS_ERRORS, NOT_YET_VALID, OTHER_HOST, UNKNOWN_ISSUER
from .auth import ApiConnection

_TIME_FORMAT = "%Y-%m-%d %H:%M UTC"
_MAX_CERTIFICATE_BYTES = 1024 * 1024
# What Go, nginx and Apache respond when they receive plain HTTP on a TLS port.
_PLAIN_HTTP_ON_TLS_PORT = re.compile(
    r"HTTP request to an HTTPS server|plain HTTP request was sent to HTTPS|speaking plain HTTP to"
)
# Kubernetes mentions a path in a 403 only if the URL does not refer to a resource.
_NON_RESOURCE_PATH = re.compile(r"cannot [a-z]+ path \"")
_CLIENT_CERTIFICATE_ALERT = re.compile(
    r"ALERT_(?:CERTIFICATE|BAD_CERTIFICATE|UNKNOWN_CA|UNSUPPORTED)|CERTIFICATE_REQUIRED"
)


def http_error_advice(connection: ApiConnection, status: int, body: bytes) -> str | None:
    """Return troubleshooting advice for an HTTP error, or None if the caller must supply request-specific advice."""
    host = _host_option(connection)
    text = body.decode("utf-8", "replace").replace('\\"', '"')
    if status == 401:
        return _unauthorized_advice(connection)
    if status == 403 and "cannot impersonate" in text:
        return (
            "the kubeconfig's user impersonates another identity ('as'), so RBAC must allow that user the verb "
            "'impersonate'"
        )
    if status == 400 and connection.host.startswith("http:") and _PLAIN_HTTP_ON_TLS_PORT.search(text):
        return f"{host} begins with http://, but this port expects TLS: use https://"
    path = urlsplit(connection.host).path
    if status == 403 and path and _NON_RESOURCE_PATH.search(text):
        return f"{host} has the path {path!r}, which is not the root of this server's API: remove the path"
    if status == 403 and '"system:anonymous"' in text:
        return f"the server treats the request as anonymous: {_unauthorized_advice(connection)}"
    if status == 400 and not text.lstrip().startswith("{"):
        return f"the response is not from a Kubernetes API server: check {host}"
    return None


def _host_option(connection: ApiConnection) -> str:
    return f"{connection.option_names.host} (or the kubeconfig's server)"


def _unauthorized_advice(connection: ApiConnection) -> str:
    """Explain a 401: name the credentials that were sent, and what may be wrong with them."""
    names = connection.option_names
    sent = []
    if certificate := _client_certificate_advice(connection):
        sent.append(certificate)
    if connection.uses_basic_auth:
        sent.append("the user name or the password of the kubeconfig is wrong")
    elif connection.secrets:
        others = f"{names.api_key_in_list}, the kubeconfig's or " if names.api_key_in_list else ""
        sent.append(f"the token ({others}the service account's) is wrong or expired")
    return "; ".join(sent) or f"no credentials were sent: set {names.api_key}, or use a kubeconfig with a user"


def _client_certificate_advice(connection: ApiConnection) -> str | None:
    """Explain why the API server may have rejected the client certificate. Return None if no certificate was sent."""
    path = connection.configuration.cert_file
    if not path or not connection.host.startswith("https:"):
        return None
    try:
        subject, begins, ends = read_certificate(path)
    except ImportError, AttributeError, OSError, ValueError:  # the details are not worth requiring cryptography 42
        return "the client certificate is not accepted"
    now, what = datetime.now(UTC), f"the client certificate of {truncate_to_one_line(subject)!r}"
    if now > ends:
        return f"{what} expired on {ends:{_TIME_FORMAT}}: renew the certificate or get a new kubeconfig"
    if now < begins:
        return f"{what} is not valid before {begins:{_TIME_FORMAT}}: check the system clock"
    return f"{what} (valid until {ends:{_TIME_FORMAT}}) is not accepted: check that it belongs to this cluster"


def read_certificate(path: str) -> tuple[str, datetime, datetime]:
    """Return the subject, start date and expiry date of the first certificate in a PEM file.

    The subject has the form ``CN=admin, O=system:masters``.

    :raises ValueError: the file contains no readable certificate.
    """
    with open(path, "rb") as file:
        pem = file.read(_MAX_CERTIFICATE_BYTES)
    try:
        certificate = x509.load_pem_x509_certificate(pem)
    except x509.InvalidVersion as error:
        raise ValueError(error) from error
    names = [attribute.rfc4514_string() for attribute in certificate.subject]
    subject = ", ".join(name for kind in ("CN=", "O=", "OU=") for name in names if name.startswith(kind))
    return subject, certificate.not_valid_before_utc, certificate.not_valid_after_utc


def not_found_advice(connection: ApiConnection) -> str:
    """Return advice for an HTTP 404 from the API server: check the path in the server's URL."""
    path = urlsplit(connection.host).path
    if path:
        return f"check that {path!r}, the path in {_host_option(connection)}, is the root of the API"
    return f"check whether {connection.option_names.host} needs a path"


def tls_advice(connection: ApiConnection, error: BaseException) -> str:
    """Return the advice for a failed TLS handshake."""
    names, host = connection.option_names, _host_option(connection)
    text = f"{getattr(error, 'reason', None) or ''} {error}".upper().replace(" ", "_")
    if any(sign in text for sign in NOT_TLS_ERRORS):
        return f"the port does not use TLS: check the scheme and port in {host}"
    if _CLIENT_CERTIFICATE_ALERT.search(text):
        return (
            _client_certificate_advice(connection)
            or "the server requires a client certificate, but the kubeconfig's user has none: set config.kubeconfig to "
            "a file whose user has client-certificate and client-key"
        )
    if "EOF" in text:
        return (
            _client_certificate_advice(connection)
            or f"the server closed the connection during the handshake: check that {host} is the API server"
        )
    code = getattr(error, "verify_code", None)
    if code in UNKNOWN_ISSUER:
        return (
            f"the server's certificate is not signed by a trusted CA: set {names.ca_cert} (or the kubeconfig's "
            "certificate-authority) to the certificate of the cluster's CA"
        )
    if code in OTHER_HOST:
        return f"use a name from the server's certificate in {host}, or set the kubeconfig's tls-server-name"
    if code in (EXPIRED, NOT_YET_VALID):
        return "check this host's clock, and the dates of the server's certificate and of the CA certificate"
    return f"check {names.ca_cert} (or the kubeconfig's certificates) and the host name in {names.host}"


def disconnect_advice(connection: ApiConnection, error: BaseException) -> str:
    """Return advice, possibly empty, for a connection that was closed without a response.

    A server that rejects a client certificate may close the connection without sending a TLS alert.
    """
    if not isinstance(error, (http.client.BadStatusLine, ConnectionError)):
        return ""
    if connection.host.startswith("http:"):
        return f"; if this port expects TLS, use https:// in {_host_option(connection)}"
    certificate = _client_certificate_advice(connection)
    return f"; {certificate}" if certificate else ""


def status_message(connection: ApiConnection, body: bytes, headers: Mapping[str, str]) -> str:
    """Return the message of the server's Status object: shortened, on one line, and without secrets."""
    try:
        message = json.loads(body)["message"]
    except ValueError, RecursionError, KeyError, TypeError:
        message = None
    if not isinstance(message, str):
        content = headers.get("Content-Type") or "no content type"
        return f"(not a Kubernetes API response: {content[:80]!r})"
    return sanitize_server_message(connection, message)


def is_pod_not_found(body: bytes, pod: str) -> bool:
    """Return True if a 404 means that the pod does not exist. A wrong path or a proxy can cause a 404 too."""
    try:
        return bool(json.loads(body)["message"] == f'pods "{pod}" not found')
    except ValueError, RecursionError, KeyError, TypeError:
        return False


def sanitize_server_message(connection: ApiConnection, message: Any) -> str:
    """Return a message from the API server on one line, shortened and with secrets masked."""
    if not isinstance(message, str):
        return "(no message)"
    return truncate_to_one_line(mask(message, connection.secrets))


def root_cause(error: BaseException) -> BaseException:
    """Return the innermost exception of a urllib3 error. The outer exceptions only repeat the URL."""
    inner = error.__cause__ or next((arg for arg in error.args if isinstance(arg, BaseException)), None)
    return root_cause(inner) if inner is not None else error
