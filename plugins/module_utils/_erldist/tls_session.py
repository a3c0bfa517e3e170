# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The TLS layer for Erlang distribution, compatible with ``inet_tls_dist``. It only converts bytes and does no I/O.

asyncio's own TLS support is not used, because it would add a second deadline and a large buffer to each connection, and
hide the peer's alerts.
"""

import contextlib
import ssl

from .._io.tls import TlsSettings, certificate_hosts, matches_host
from .._io.tls_failures import build_tls_error
from .errors import TlsFailed

_MAX_RECORD_BYTES = 16384
_NAMES_SHOWN = 5

# The first two bytes of an alert or handshake record, in any TLS version (RFC 8446, section 5.1).
_RECORD_PREFIXES = (b"\x15\x03", b"\x16\x03")


class TlsStream:
    """The client side of a TLS session with one member.

    ``open`` is True once the handshake is done. ``ended`` is True once the member has closed its side.

    :param host: the part of the node name after the ``@``, which members also use to verify each other.
    :param where: node, address and port, for messages.
    :raises TlsFailed: ``host`` is not a valid TLS server name.
    """

    def __init__(self, tls: TlsSettings, host: str, where: str) -> None:
        self._tls = tls
        self._host = host
        self._where = where
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        try:
            self._ssl = tls.context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        except ValueError:
            raise TlsFailed(evidence=f"{where}: {host!r} is not a valid TLS server name") from None
        self.open = False
        self.ended = False
        self._first_bytes = b""

    def start(self) -> bytes:
        """Start the TLS handshake and return the first bytes to send."""
        self.process_received_bytes(b"")
        return self.pending_output()

    def process_received_bytes(self, data: bytes) -> bytes:
        """Process bytes from the member and return the decrypted data, which is empty during the handshake.

        :raises TlsFailed: either side rejects the other.
        """
        self._first_bytes += data[: 2 - len(self._first_bytes)]
        self._incoming.write(data)
        try:
            if not self.open:
                self._ssl.do_handshake()
                self._check_host()
                self.open = True
            return self._read_records()
        except ssl.SSLWantReadError:
            return b""
        except ssl.SSLError as error:
            raise self._convert_error(error) from None

    def encrypt(self, data: bytes) -> bytes:
        """Encrypt data for the member, once the session is open.

        :raises TlsFailed: the session has ended.
        """
        try:
            self._ssl.write(data)
        except ssl.SSLError as error:
            raise self._convert_error(error) from None
        return self.pending_output()

    def pending_output(self) -> bytes:
        """Return the TLS protocol bytes that are waiting to be sent, such as handshake messages or an alert."""
        return self._outgoing.read()

    def _read_records(self) -> bytes:
        """Decrypt all complete TLS records received so far, and return their data."""
        parts = []
        with contextlib.suppress(ssl.SSLWantReadError):
            while not self.ended:
                part = self._ssl.read(_MAX_RECORD_BYTES)
                parts.append(part)
                self.ended = not part
        return b"".join(parts)

    def _check_host(self) -> None:
        if not self._tls.check_hostname:
            return
        try:
            names = certificate_hosts(self._ssl.getpeercert() or {})
        except ValueError:
            raise TlsFailed("the names in its certificate cannot be read", evidence=self._where) from None
        if not matches_host(names, self._host):
            self._outgoing.read()  # discard pending output: in TLS 1.3 it includes our client certificate
            shown = ", ".join(repr(name) for name in names[:_NAMES_SHOWN]) or "no host at all"
            more = f" and {len(names) - _NAMES_SHOWN} more" if len(names) > _NAMES_SHOWN else ""
            raise TlsFailed(
                evidence=f"{self._where}: its certificate is for {shown}{more}, not for {self._host!r}",
                remedy=(
                    "issue a certificate for the host in the node name, or set driver_config.tls.check_hostname to "
                    "false"
                ),
            )

    def _convert_error(self, error: ssl.SSLError) -> TlsFailed:
        if self._first_bytes not in _RECORD_PREFIXES:
            return TlsFailed(
                evidence=f"{self._where} does not use TLS",
                remedy="check address and port, run the member with -proto_dist inet_tls, or remove driver_config.tls",
            )
        return build_tls_error(TlsFailed, self._where, error, self._tls)
