# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explains a refusal by the API server or by a proxy, or a failure to reach the server, and says what to do."""

from __future__ import annotations

import http.client
import json
import re
from datetime import datetime, timezone
from typing import Any, Mapping, Optional
from urllib.parse import urlsplit

from .._io.secrets import mask
from .._io.text import one_line
from .auth import ApiConnection

_TIME = "%Y-%m-%d %H:%M UTC"
_MAX_CERTIFICATE_BYTES = 1024 * 1024
_HOST = "config.host (or the kubeconfig's server)"
# The words of Go, nginx and Apache, which answer plain HTTP on a TLS port before the API server sees it.
_IS_TLS = re.compile(r"HTTP request to an HTTPS server|plain HTTP request was sent to HTTPS|speaking plain HTTP to")
# Kubernetes authorizes a request as a path where it is not about an object.
_NO_OBJECT = re.compile(r"cannot [a-z]+ path \"")
_NO_TLS = ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE", "UNKNOWN_PROTOCOL", "HTTP_REQUEST")
_OUR_CERTIFICATE = re.compile(r"ALERT_(?:CERTIFICATE|BAD_CERTIFICATE|UNKNOWN_CA|UNSUPPORTED)|CERTIFICATE_REQUIRED")


def explanation(connection: ApiConnection, status: int, body: bytes) -> Optional[str]:
    """Explain a refusal; None if its meaning depends on the request."""
    text = body.decode("utf-8", "replace").replace('\\"', '"')
    if status == 401:
        return _unauthorized(connection)
    if status == 403 and "cannot impersonate" in text:
        return "the kubeconfig's user has an 'as', for which the verb 'impersonate' on that must be allowed"
    if status == 400 and connection.host.startswith("http:") and _IS_TLS.search(text):
        return f"{_HOST} begins with http://, and this port speaks TLS: write https://"
    path = urlsplit(connection.host).path
    if status == 403 and path and _NO_OBJECT.search(text):
        return f"{_HOST} has the path {path!r}, which is not the root of this server's API: leave it out"
    if status == 403 and '"system:anonymous"' in text:
        return f"it treats the request as anonymous: {_unauthorized(connection)}"
    if status == 400 and not text.lstrip().startswith("{"):
        return f"it is not an API server: check {_HOST}"
    return None


def _unauthorized(connection: ApiConnection) -> str:
    """Describe the credentials that were sent, and what may be wrong with them."""
    sent = []
    if certificate := _client_certificate(connection):
        sent.append(certificate)
    if connection.is_basic:
        sent.append("the user name or the password of the kubeconfig is wrong")
    elif connection.secrets:
        sent.append("the token (config.api_key, the kubeconfig's or the service account's) is wrong or expired")
    return " and ".join(sent) or "no credentials were sent: give config.api_key, or a kubeconfig with a user"


def _client_certificate(connection: ApiConnection) -> Optional[str]:
    """Describe what may be wrong with the client certificate; None if none was sent."""
    path = connection.configuration.cert_file
    if not path or not connection.host.startswith("https:"):
        return None
    try:
        subject, begins, ends = read_certificate(path)
    except (ImportError, OSError, ValueError):  # the details are not worth requiring cryptography
        return "the client certificate is not accepted"
    now, what = datetime.now(timezone.utc), f"the client certificate of {one_line(subject)!r}"
    if now > ends:
        return f"{what} ended on {ends:{_TIME}}: renew it, or its kubeconfig"
    if now < begins:
        return f"{what} begins on {begins:{_TIME}}: is the clock right?"
    return f"{what} (until {ends:{_TIME}}) is not accepted: is it of this cluster?"


def read_certificate(path: str) -> tuple[str, datetime, datetime]:
    """Return the subject, such as ``CN=admin, O=system:masters``, and the validity of a PEM file's first certificate.

    :raises ValueError: the file contains no readable certificate.
    """
    from cryptography import x509

    with open(path, "rb") as file:
        pem = file.read(_MAX_CERTIFICATE_BYTES)
    try:
        certificate = x509.load_pem_x509_certificate(pem)
    except (x509.InvalidVersion, TypeError) as error:  # TypeError: cryptography before 3.1 needs a backend
        raise ValueError(error) from error
    names = [attribute.rfc4514_string() for attribute in certificate.subject]
    subject = ", ".join(name for kind in ("CN=", "O=", "OU=") for name in names if name.startswith(kind))
    if hasattr(certificate, "not_valid_after_utc"):  # new in cryptography 42
        return subject, certificate.not_valid_before_utc, certificate.not_valid_after_utc
    begins, ends = certificate.not_valid_before, certificate.not_valid_after
    return subject, begins.replace(tzinfo=timezone.utc), ends.replace(tzinfo=timezone.utc)


def about_path(connection: ApiConnection) -> str:
    """Return the advice for a 404."""
    path = urlsplit(connection.host).path
    return f"is the API's root at the path {path!r} of {_HOST}?" if path else "does config.host need a path?"


def about_tls(connection: ApiConnection, error: BaseException) -> str:
    """Return the advice for a failed TLS handshake."""
    text = f"{getattr(error, 'reason', None) or ''} {error}".upper().replace(" ", "_")
    if any(sign in text for sign in _NO_TLS):
        return f"the port does not use TLS: is it http:// in {_HOST}, or another port?"
    if _OUR_CERTIFICATE.search(text):
        return _client_certificate(connection) or "it requires a client certificate, and the kubeconfig's user has none"
    if "EOF" in text:
        return (
            _client_certificate(connection)
            or f"it closed the connection during the handshake: does {_HOST} lead to the API server?"
        )
    return "check config.ca_cert (or the kubeconfig's certificates) and the name in config.host"


def about_break(connection: ApiConnection, error: BaseException) -> str:
    """Return the advice, possibly empty, for a connection that was closed without an answer.

    A server that rejects a certificate may close the connection before it says so.
    """
    if not isinstance(error, (http.client.BadStatusLine, ConnectionError)):
        return ""
    if connection.host.startswith("http:"):
        return f"; does this port speak TLS (https:// in {_HOST})?"
    certificate = _client_certificate(connection)
    return f"; {certificate}" if certificate else ""


def message_of(connection: ApiConnection, body: bytes, headers: Mapping[str, str]) -> str:
    """Return the message of the server's Status object: shortened, on one line, and without secrets."""
    try:
        message = json.loads(body)["message"]
    except (ValueError, RecursionError, KeyError, TypeError):
        message = None
    if not isinstance(message, str):
        content = headers.get("Content-Type") or "no content type"
        return f"(no answer of a Kubernetes API server, but {content[:80]!r})"
    return sanitized(connection, message)


def says_gone(body: bytes, pod: str) -> bool:
    """Whether the server itself has no such pod. It answers 404 to a wrong path too, and so does a proxy."""
    try:
        return bool(json.loads(body)["message"] == f'pods "{pod}" not found')
    except (ValueError, RecursionError, KeyError, TypeError):
        return False


def sanitized(connection: ApiConnection, message: Any) -> str:
    """Make a message of the server safe to show."""
    if not isinstance(message, str):
        return "(no message)"
    return one_line(mask(message, connection.secrets))


def root_of(error: BaseException) -> BaseException:
    """Return the innermost error: urllib3 wraps the useful one in others that repeat the URL."""
    inner = error.__cause__ or next((arg for arg in error.args if isinstance(arg, BaseException)), None)
    return root_of(inner) if inner is not None else error
