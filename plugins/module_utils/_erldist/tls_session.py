# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""TLS under the distribution protocol, as ``inet_tls_dist`` uses it. No I/O: bytes in, bytes out.

The TLS layer of asyncio would add a second deadline and a large buffer to each connection, and hide the peer's alerts.
"""

from __future__ import annotations

import contextlib
import ipaddress
import ssl
from dataclasses import dataclass
from typing import Any, Mapping, Union

from .errors import TlsFailed

_RECORD = 16384
_NAMES_SHOWN = 5

# X509_V_ERR_… of OpenSSL.
_NOT_YET_VALID, _EXPIRED = 9, 10
_UNKNOWN_ISSUER = (2, 18, 19, 20, 21)

_ABOUT_OUR_CERTIFICATE = (
    "ACCESS_DENIED",
    "BAD_CERTIFICATE",
    "CERTIFICATE_EXPIRED",
    "CERTIFICATE_REQUIRED",
    "CERTIFICATE_REVOKED",
    "CERTIFICATE_UNKNOWN",
    "UNKNOWN_CA",
    "UNSUPPORTED_CERTIFICATE",
)
# How a record begins: an alert or a part of the handshake, in any version of TLS (RFC 8446, section 5.1).
_BEGINNINGS = (b"\x15\x03", b"\x16\x03")
_OWN_CERTIFICATE = "driver_config.tls.client_cert and client_key"


@dataclass(frozen=True)
class Tls:
    """The TLS settings for all members of a topology.

    :param context: may verify certificates, but never checks the host name.
    :param check_hostname: whether a verified certificate has to match the host in the member's name.
    :param has_certificate: whether the context has a client certificate.
    """

    context: ssl.SSLContext
    check_hostname: bool
    has_certificate: bool


class TlsStream:
    """Our side of TLS with one member.

    ``open``: the handshake is done. ``ended``: the member has announced that it sends nothing more.

    :param host: the part of the member's name after the ``@``, which is what members check of each other.
    :param where: node, address and port, for messages.
    :raises TlsFailed: ``host`` is nothing that TLS can ask for.
    """

    def __init__(self, tls: Tls, host: str, where: str) -> None:
        self._tls = tls
        self._host = host
        self._where = where
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        try:
            self._object = tls.context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        except ValueError:
            raise TlsFailed(f"{where}: {host!r} is not a host name that TLS can ask for") from None
        self.open = False
        self.ended = False
        self._beginning = b""

    def start(self) -> bytes:
        """Return the first bytes to send."""
        self.feed(b"")
        return self.unsent()

    def feed(self, data: bytes) -> bytes:
        """Process bytes from the member, and return the decrypted data, which is empty until ``open`` is true.

        :raises TlsFailed: either side rejects the other.
        """
        self._beginning += data[: 2 - len(self._beginning)]
        self._incoming.write(data)
        try:
            if not self.open:
                self._object.do_handshake()
                self._check_host()
                self.open = True
            return self._read()
        except ssl.SSLWantReadError:
            return b""
        except ssl.SSLError as error:
            raise TlsFailed(self._why(error)) from None

    def seal(self, data: bytes) -> bytes:
        """Encrypt data for the member, once the session is open.

        :raises TlsFailed: the session has ended.
        """
        try:
            self._object.write(data)
        except ssl.SSLError as error:
            raise TlsFailed(self._why(error)) from None
        return self.unsent()

    def unsent(self) -> bytes:
        """Return the bytes that TLS itself has to send, including an alert before a failure."""
        return self._outgoing.read()

    def _read(self) -> bytes:
        """Return the data of all complete records."""
        parts = []
        with contextlib.suppress(ssl.SSLWantReadError):
            while not self.ended:
                part = self._object.read(_RECORD)
                parts.append(part)
                self.ended = not part
        return b"".join(parts)

    def _check_host(self) -> None:
        if not self._tls.check_hostname:
            return
        try:
            names = names_of(self._object.getpeercert() or {})
        except ValueError:
            raise TlsFailed(f"{self._where}: the names in its certificate cannot be read") from None
        if not is_for(names, self._host):
            self._outgoing.read()  # in TLS 1.3 our own certificate is among it, which is not for this one to see
            shown = ", ".join(repr(name) for name in names[:_NAMES_SHOWN]) or "no host at all"
            more = f" and {len(names) - _NAMES_SHOWN} more" if len(names) > _NAMES_SHOWN else ""
            raise TlsFailed(
                f"{self._where}: its certificate is for {shown}{more} and not for {self._host!r}: give it one for the"
                " host in its name, or set driver_config.tls.check_hostname to false"
            )

    def _why(self, error: ssl.SSLError) -> str:
        if isinstance(error, ssl.SSLCertVerificationError):
            return f"{self._where}: {_why_not_trusted(error.verify_code, error.verify_message)}"
        reason = (error.reason or str(error)).upper().replace(" ", "_")
        _before, is_alert, alert = reason.partition("ALERT_")
        if is_alert:
            return f"{self._where} {self._refusal(alert)}"
        if self._beginning not in _BEGINNINGS:
            return (
                f"what answers as {self._where} does not speak TLS: check address and port, run the member with"
                " -proto_dist inet_tls, or leave out driver_config.tls"
            )
        return f"{self._where}: TLS failed ({_words(reason)}): have both a version and a cipher in common?"

    def _refusal(self, alert: str) -> str:
        ours = self._tls.has_certificate
        if alert in _ABOUT_OUR_CERTIFICATE and ours:
            return f"refuses the driver's certificate ({_words(alert)}): check {_OWN_CERTIFICATE}"
        if alert in _ABOUT_OUR_CERTIFICATE:
            return f"refuses the driver, which has no certificate ({_words(alert)}): set {_OWN_CERTIFICATE}"
        hint = "have both a version and a cipher in common?"
        if alert == "HANDSHAKE_FAILURE" and not ours:  # what TLS 1.2 says where TLS 1.3 says "certificate required"
            hint = f"if it demands a certificate, set {_OWN_CERTIFICATE}"
        return f"refuses TLS with the driver ({_words(alert)}): {hint}"


def names_of(certificate: Mapping[str, Any]) -> list[str]:
    """Return the hosts that a certificate is valid for.

    :param certificate: as ``SSLObject.getpeercert`` returns it, so that it is a verified one.
    """
    names = [str(value) for kind, value in certificate.get("subjectAltName", ()) if kind in ("DNS", "IP Address")]
    if names:
        return list(dict.fromkeys(names))  # an address is often there as a name of both kinds
    return [value for part in certificate.get("subject", ()) for key, value in part if key == "commonName"]


def is_for(names: list[str], host: str) -> bool:
    """Return True if ``host`` matches ``names`` by RFC 6125, section 6.4. A wildcard must be the whole first label.

    OpenSSL matches an IP address only against IP entries, and ``inet_tls_dist`` only against DNS entries. Both are
    accepted here, so that certificates that members accept from each other work.
    """
    address = _address(host)
    if address is not None:
        return any(_address(name) == address for name in names)
    fitting = {host.lower()}
    domain = host.lower().partition(".")[2]
    if "." in domain:
        fitting.add(f"*.{domain}")
    return any(name.lower() in fitting for name in names)


def _address(text: str) -> Union[ipaddress.IPv4Address, ipaddress.IPv6Address, None]:
    try:
        return ipaddress.ip_address(text)
    except ValueError:
        return None


def _why_not_trusted(code: int, message: str) -> str:
    if code == _EXPIRED:
        return "its certificate, or that of the authority that signed it, has expired: renew it"
    if code == _NOT_YET_VALID:
        return "its certificate is not valid yet: is the clock right, here and where it was made?"
    if code in _UNKNOWN_ISSUER:
        return (
            f"its certificate is not signed by an authority that is known here ({message}): give that authority's"
            " certificate as driver_config.tls.ca_cert"
        )
    return f"its certificate cannot be trusted: {message}"


def _words(reason: str) -> str:
    return reason.lower().replace("_", " ")
