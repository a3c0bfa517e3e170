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
from .._model.names import abbreviate_names
from .errors import TlsFailed

_MAX_RECORD_BYTES = 16384

# The first two bytes of an alert or handshake record, in any TLS version (RFC 8446, section 5.1).
_RECORD_PREFIXES = (b"\x15\x03", b"\x16\x03")


class TlsStream:
    """The client side of a TLS session with one member.

    ``open`` is True once the handshake is done. ``ended`` is True once the member has closed its side.

    :param host: the part of the node name after the ``@``, which members also use to verify each other.
    :param where: the address and the port, for messages.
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
            raise TlsFailed.at(repr(host), "erlang.invalid_server_name") from None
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
            raise TlsFailed.at(self._where, "stages.certificate_invalid", error="its names cannot be read") from None
        if not matches_host(names, self._host):
            self._outgoing.read()  # discard pending output: in TLS 1.3 it includes our client certificate
            hosts = abbreviate_names(map(repr, names)) or "no host at all"
            raise TlsFailed.at(hosts, "erlang.certificate_for_other_host")

    def _convert_error(self, error: ssl.SSLError) -> TlsFailed:
        if self._first_bytes not in _RECORD_PREFIXES:
            return TlsFailed.at(self._where, "stages.tls_unused", is_erlang=True)
        return build_tls_error(TlsFailed, self._where, error, self._tls)
