# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests a TCP port, and reads the certificate that it presents. No request and no credentials are sent."""

import asyncio
import contextlib
import socket
import ssl
from datetime import datetime
from typing import NamedTuple

from .._model.findings import Code
from .net import classify_connect_error, open_tcp_socket, parse_ip_literal, reply_by
from .text import make_printable

_TIMEOUT = 1.0
"""Seconds for the connection, and again for the handshake."""
_MAX_BYTES = 256 * 1024
_MAX_NAME = 100
_ALERT, _HANDSHAKE, _CERTIFICATE = 21, 22, 11


class Certificate(NamedTuple):
    """A certificate that was not verified.

    ``issuer_key``: the authority key identifier, if there is one.
    ``hosts``: the subject alternative names.
    """

    issuer: str
    issuer_key: bytes | None
    is_self_signed: bool
    hosts: tuple[str, ...]
    expires: datetime


class PortProbe(NamedTuple):
    """``failure``: why the TCP connection failed. ``is_tls``: whether the port speaks TLS, or None if unknown."""

    failure: Code | None = None
    is_tls: bool | None = None
    certificate: Certificate | None = None


async def probe_port(ip: str, port: int, with_handshake: bool) -> PortProbe:
    address, now = parse_ip_literal(ip), asyncio.get_running_loop().time
    if not address:
        return PortProbe(Code.UNREACHABLE)
    try:
        sock = await open_tcp_socket(address, port, now() + _TIMEOUT)
    except OSError as error:
        return PortProbe(classify_connect_error(error))
    received, der = bytearray(), None
    with sock, contextlib.suppress(OSError):
        if with_handshake:
            async with reply_by(now() + _TIMEOUT):
                der = await _shake_hands(sock, received)
    is_tls = received[0] in (_ALERT, _HANDSHAKE) if received else None
    return PortProbe(None, is_tls, _parse_certificate(der or _find_plain_certificate(bytes(received))))


async def _shake_hands(sock: socket.socket, received: bytearray) -> bytes | None:
    """Return the server's certificate in DER form, and add all that the server sends to ``received``."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    loop, incoming, outgoing = asyncio.get_running_loop(), ssl.MemoryBIO(), ssl.MemoryBIO()
    session = context.wrap_bio(incoming, outgoing)
    while len(received) < _MAX_BYTES:
        with contextlib.suppress(ssl.SSLWantReadError):
            session.do_handshake()
            return session.getpeercert(binary_form=True)
        await loop.sock_sendall(sock, outgoing.read())
        data = await loop.sock_recv(sock, _MAX_BYTES)
        if not data:
            break
        received.extend(data)
        incoming.write(data)
    return None


def _find_plain_certificate(records: bytes) -> bytes:
    """Return the server's certificate from the records of a TLS 1.2 handshake, which are not encrypted.

    That handshake fails if the server demands a client certificate, and Python then does not return the server's.
    """
    messages = b""
    while records and records[0] == _HANDSHAKE:
        end = 5 + int.from_bytes(records[3:5], "big")
        messages, records = messages + records[5:end], records[end:]
    while messages and messages[0] != _CERTIFICATE:
        messages = messages[4 + int.from_bytes(messages[1:4], "big") :]
    return messages[10 : 10 + int.from_bytes(messages[7:10], "big")]


def _parse_certificate(der: bytes) -> Certificate | None:
    try:
        from cryptography import x509
    except ImportError:  # the port is then described without its certificate
        return None
    if not hasattr(x509, "verification"):  # likewise before cryptography 42
        return None
    try:
        found = x509.load_der_x509_certificate(der)
        extensions = {type(one.value): one.value for one in found.extensions}
        issuer, is_self_signed = found.issuer.rfc4514_string(), found.issuer == found.subject
    except ValueError, TypeError, x509.InvalidVersion, x509.DuplicateExtension, x509.UnsupportedGeneralNameType:
        return None
    names = extensions.get(x509.SubjectAlternativeName, ())
    return Certificate(
        make_printable(issuer[:_MAX_NAME]),
        getattr(extensions.get(x509.AuthorityKeyIdentifier), "key_identifier", None),
        is_self_signed,
        tuple(make_printable(str(one.value)) for one in names if isinstance(one, (x509.DNSName, x509.IPAddress))),
        found.not_valid_after_utc,
    )
