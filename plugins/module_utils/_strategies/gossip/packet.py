# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extracts the sending node's name from a gossip datagram.

A heartbeat of libcluster is ``heartbeat::`` and the external term format of ``#{node => Name}``. If a secret is set,
the packet is a 16-byte random IV followed by the heartbeat, padded (PKCS #7) and encrypted with AES-256-CBC. The key is
the SHA-256 of the secret. Heartbeats are not authenticated and have no timestamp.
"""

import hashlib
import traceback
from collections.abc import Callable

from ..._erldist.decoder import decode
from ..._erldist.terms import Atom, TermError
from ..._io.secrets import secret_variants
from ..._model.errors import MissingLibraryError, OptionError
from ..._model.names import check_node_name

MAX_BYTES = 2048
"""The maximum packet size: several times the longest heartbeat, whose node name has at most 255 characters."""

WRONG_SECRET = "decryption failed; check config.secret, unless the packets come from another cluster"  # noqa: S105
ENCRYPTED = "the packets look encrypted, but config.secret is not set; set it to the nodes' secret"
UNENCRYPTED = (
    "unencrypted heartbeats are ignored while config.secret is set; set the secret on the nodes, or unset config.secret"
)
UNNAMED_SENDER = "the sender is an Erlang VM without a node name; start it with -name or -sname"
INVALID_NAME = "heartbeats without a valid node name"
NOT_A_HEARTBEAT = (
    "the packets are not heartbeats; check config.port and config.multicast_addr, unless other programs also send to "
    "that address"
)

_HEARTBEAT_PREFIX = b"heartbeat::"
_UNNAMED_NODE = "nonode@nohost"
_MAX_TERMS = 32
_AES_BLOCK_BYTES = 16
_MIN_ENCRYPTED_BYTES = 3 * _AES_BLOCK_BYTES


class UnreadablePacketError(Exception):
    """A gossip packet contains no usable node name. ``reason`` is one of this module's message constants."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason


type PacketParser = Callable[[bytes], str]
type Decrypt = Callable[[bytes, bytes], bytes | None]


def build_packet_parser(secret: str | None) -> PacketParser:
    """Return a function that extracts the node name from a packet, or raises UnreadablePacketError.

    :raises OptionError: ``secret`` cannot be written as UTF-8.
    :raises MissingLibraryError: there is a secret, and cryptography is missing.
    """
    if secret is None:
        return parse_plain_heartbeat
    try:
        keys = [hashlib.sha256(text.encode()).digest() for text in secret_variants(secret)]
    except UnicodeEncodeError:
        raise OptionError("config.secret", "cannot be encoded in UTF-8") from None
    ciphers = [_aes_256_cbc(key) for key in keys]

    def decrypt(iv: bytes, encrypted: bytes) -> bytes | None:
        plains = (cipher(iv, encrypted) for cipher in ciphers)
        return next((plain for plain in plains if plain and plain.startswith(_HEARTBEAT_PREFIX)), None)

    return lambda packet: parse_encrypted_heartbeat(packet, decrypt)


def parse_plain_heartbeat(packet: bytes) -> str:
    """Return the node name in an unencrypted heartbeat; raise UnreadablePacketError for any other packet."""
    if packet.startswith(_HEARTBEAT_PREFIX) and len(packet) <= MAX_BYTES:
        return _parse_node_name(packet)
    raise UnreadablePacketError(ENCRYPTED if _may_be_encrypted(packet) else NOT_A_HEARTBEAT)


def parse_encrypted_heartbeat(packet: bytes, decrypt: Decrypt) -> str:
    """Return the node name in an encrypted heartbeat; raise UnreadablePacketError for any other packet."""
    if packet.startswith(_HEARTBEAT_PREFIX):
        raise UnreadablePacketError(UNENCRYPTED)
    if not _may_be_encrypted(packet):
        raise UnreadablePacketError(NOT_A_HEARTBEAT)
    plain = decrypt(packet[:_AES_BLOCK_BYTES], packet[_AES_BLOCK_BYTES:])
    # With a wrong key the padding still looks right in one of 256 packets.
    if plain is None or not plain.startswith(_HEARTBEAT_PREFIX):
        raise UnreadablePacketError(WRONG_SECRET)
    return _parse_node_name(plain)


def _may_be_encrypted(packet: bytes) -> bool:
    return _MIN_ENCRYPTED_BYTES <= len(packet) <= MAX_BYTES and len(packet) % _AES_BLOCK_BYTES == 0


def _parse_node_name(plain: bytes) -> str:
    try:
        term = decode(plain[len(_HEARTBEAT_PREFIX) :], _MAX_TERMS)
    except TermError:
        raise UnreadablePacketError(INVALID_NAME) from None
    name = term.get("node") if isinstance(term, dict) else None
    if name == _UNNAMED_NODE:
        raise UnreadablePacketError(UNNAMED_SENDER)
    # The name must be an atom. An Erlang binary is decoded as bytes.
    if not isinstance(name, Atom):
        raise UnreadablePacketError(INVALID_NAME)
    try:
        return check_node_name("", str(name))
    except OptionError:
        raise UnreadablePacketError(INVALID_NAME) from None


def _aes_256_cbc(key: bytes) -> Decrypt:
    try:
        from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
        from cryptography.hazmat.primitives.padding import PKCS7
    except ImportError as error:
        raise MissingLibraryError("cryptography", traceback.format_exc()) from error
    algorithm, padding = algorithms.AES(key), PKCS7(8 * _AES_BLOCK_BYTES)

    def decrypt(iv: bytes, encrypted: bytes) -> bytes | None:
        """Decrypt and unpad the data; return None if the padding is invalid."""
        decryptor, unpadder = Cipher(algorithm, modes.CBC(iv)).decryptor(), padding.unpadder()
        padded = decryptor.update(encrypted) + decryptor.finalize()
        try:
            return unpadder.update(padded) + unpadder.finalize()
        except ValueError:
            return None

    return decrypt
