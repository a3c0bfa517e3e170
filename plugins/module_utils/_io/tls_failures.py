# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explains a failed TLS connection to a member, and names the key of ``driver_config.tls`` to change."""

import socket
import ssl

from .._model.errors import UnreachableError
from .._model.findings import Code
from .threads import to_thread
from .tls import TlsSettings

# X509_V_ERR_… of OpenSSL.
NOT_YET_VALID, EXPIRED = 9, 10
UNKNOWN_ISSUER = (2, 7, 18, 19, 20, 21)  # 7: another CA with the same name
OTHER_HOST = (62, 64)

NOT_TLS_ERRORS = ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE", "UNKNOWN_PROTOCOL", "HTTP_REQUEST")
_CLIENT_CERTIFICATE_ALERTS = (
    "ACCESS_DENIED",
    "BAD_CERTIFICATE",
    "CERTIFICATE_EXPIRED",
    "CERTIFICATE_REQUIRED",
    "CERTIFICATE_REVOKED",
    "CERTIFICATE_UNKNOWN",
    "UNKNOWN_CA",
    "UNSUPPORTED_CERTIFICATE",
)
_CLIENT_CERTIFICATE_OPTIONS = "driver_config.tls.client_cert and client_key"
_CHECK_VERSIONS = "check that both sides share a TLS version and a cipher"
_PROBE_TIMEOUT = 1.0
"""Seconds for each step of the handshake that tests why a server closed a connection."""


def build_tls_error[E: UnreachableError](kind: type[E], where: str, error: ssl.SSLError, tls: TlsSettings) -> E:
    """Return the error for a failed TLS handshake with the server at ``where``."""
    cause, reason = "", _reason(error)
    alert = reason.partition("ALERT_")[2]
    if isinstance(error, ssl.SSLCertVerificationError):
        evidence, (cause, remedy) = where, _explain_verify_error(error.verify_code, error.verify_message)
    elif alert:
        fact, remedy = _explain_alert(alert, tls.has_certificate)
        evidence = f"{where} {fact} ({_lowercase_words(alert)})"
    elif reason in NOT_TLS_ERRORS:
        evidence, remedy = f"{where} does not use TLS", "check the port, or remove driver_config.tls"
    elif "EOF" in reason:
        evidence = f"{where} closed the connection during the TLS handshake"
        remedy = "if the port does not use TLS, remove driver_config.tls"
    else:
        evidence, remedy = f"{where}: TLS failed ({_lowercase_words(reason)})", _CHECK_VERSIONS
    return kind(cause, code=Code.TLS_FAILED, evidence=evidence, remedy=remedy)


async def find_tls_cause[E: UnreachableError](
    kind: type[E], where: str, host: str, address: tuple[str, int], tls: TlsSettings | None
) -> E | None:
    """Test whether TLS is why a server closed a connection without a reply. Return None if nothing shows that.

    The test is a handshake without a request. A server that closes with a request unread resets the connection, and its
    TLS alert is then often lost.

    :param host: the server name for the handshake.
    :param address: the IP address and the port of the closed connection.
    """
    try:
        await to_thread(lambda: _shake_hands(host, address, tls))
    except ssl.SSLError as error:
        if "ALERT_" not in _reason(error):
            return None
        if tls:
            return build_tls_error(kind, where, error, tls)
    except OSError, ValueError:
        return None
    if tls:
        return None
    return kind(code=Code.TLS_FAILED, evidence=f"{where} requires TLS", remedy="set driver_config.tls")


def _shake_hands(host: str, address: tuple[str, int], tls: TlsSettings | None) -> None:
    context = tls.context if tls else ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if not tls:  # nothing is sent, and only the protocol matters
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    plain = socket.create_connection(address, _PROBE_TIMEOUT)
    with plain, context.wrap_socket(plain, server_hostname=host) as sock:
        if tls:
            sock.recv(1)  # in TLS 1.3, the alert about a client certificate follows the handshake


def _explain_alert(alert: str, has_certificate: bool) -> tuple[str, str]:
    """Return what the member refuses, and the remedy."""
    if alert in _CLIENT_CERTIFICATE_ALERTS and has_certificate:
        return "refuses the driver's certificate", f"check {_CLIENT_CERTIFICATE_OPTIONS}"
    if alert in _CLIENT_CERTIFICATE_ALERTS:
        fact = "refuses the connection because the driver has no client certificate"
        return fact, f"set {_CLIENT_CERTIFICATE_OPTIONS}"
    remedy = _CHECK_VERSIONS
    if alert == "HANDSHAKE_FAILURE" and not has_certificate:  # TLS 1.2's alert for "certificate required"
        remedy = f"if the node requires a client certificate, set {_CLIENT_CERTIFICATE_OPTIONS}"
    return "refuses the driver's TLS handshake", remedy


def _explain_verify_error(code: int, message: str) -> tuple[str, str]:
    """Return the cause and the remedy."""
    if code == EXPIRED:
        return "the node's certificate or the CA certificate has expired", "renew the expired certificate"
    if code == NOT_YET_VALID:
        return "the node's certificate is not valid yet", "check the clocks of this host and of the issuer"
    if code in UNKNOWN_ISSUER:
        return (
            f"the node's certificate is not signed by a trusted CA ({message})",
            "set driver_config.tls.ca_cert to the certificate of the CA that signed it",
        )
    return f"its certificate cannot be trusted: {message}", ""


def _reason(error: ssl.SSLError) -> str:
    return (getattr(error, "reason", None) or str(error)).upper().replace(" ", "_")


def _lowercase_words(reason: str) -> str:
    return reason.lower().replace("_", " ")
