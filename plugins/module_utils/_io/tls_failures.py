# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explains a failed TLS connection to a member."""

import socket
import ssl

from .._model.errors import UnreachableError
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
_VERIFY_ERRORS = {
    EXPIRED: "stages.certificate_expired",
    NOT_YET_VALID: "stages.certificate_too_new",
    **dict.fromkeys(UNKNOWN_ISSUER, "stages.unknown_ca"),
}
_PROBE_TIMEOUT = 1.0
"""Seconds for each step of the handshake that tests why a server closed a connection."""


def build_tls_error[E: UnreachableError](kind: type[E], where: str, error: ssl.SSLError, tls: TlsSettings) -> E:
    """Return the error for a failed TLS handshake with the server at ``where``."""
    if isinstance(error, ssl.SSLCertVerificationError):
        template = _VERIFY_ERRORS.get(error.verify_code, "stages.certificate_invalid")
        return kind.at(where, template, error=error.verify_message)
    reason = _reason(error)
    alert = reason.partition("ALERT_")[2]
    if alert in _CLIENT_CERTIFICATE_ALERTS:
        template = "stages.client_certificate_refused" if tls.has_certificate else "stages.client_certificate_missing"
        return kind.at(where, template, alert=_lowercase_words(alert))
    if alert:
        may_need = alert == "HANDSHAKE_FAILURE" and not tls.has_certificate  # TLS 1.2's "certificate required"
        return kind.at(where, "stages.tls_refused", alert=_lowercase_words(alert), may_need_certificate=may_need)
    if reason in NOT_TLS_ERRORS:
        return kind.at(where, "stages.tls_unused")
    return kind.at(
        where, "stages.tls_closed" if "EOF" in reason else "stages.tls_error", error=_lowercase_words(reason)
    )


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
    return None if tls else kind.at(where, "stages.tls_required")


def _shake_hands(host: str, address: tuple[str, int], tls: TlsSettings | None) -> None:
    context = tls.context if tls else ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if not tls:  # nothing is sent, and only the protocol matters
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    plain = socket.create_connection(address, _PROBE_TIMEOUT)
    with plain, context.wrap_socket(plain, server_hostname=host) as sock:
        if tls:
            sock.recv(1)  # in TLS 1.3, the alert about a client certificate follows the handshake


def _reason(error: ssl.SSLError) -> str:
    return (getattr(error, "reason", None) or str(error)).upper().replace(" ", "_")


def _lowercase_words(reason: str) -> str:
    return reason.lower().replace("_", " ")
