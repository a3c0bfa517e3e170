# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The client side of the Erlang distribution handshake, version 6 (``erl_dist_protocol`` in the ERTS User's Guide).

This module does no I/O: it takes frames and returns bytes to send. We connect as a hidden node: without the flag
PUBLISHED the peer does not announce us to other nodes. The flags DIST_HDR_ATOM_CACHE and FRAGMENTS are not set either,
so every message arrives in one piece.
"""

import enum
import hashlib
import hmac
import os
import random
import struct
from time import monotonic

from .._io.text import make_printable
from .._model.errors import UnreachableError
from .errors import ConnectionLost, CookieRejected, HandshakeRefused, NameInUse, ProtocolError, WrongNode


class _Capability(enum.IntEnum):
    """The Erlang distribution capability flags that the driver sends in every handshake."""

    EXTENDED_REFERENCES = 1 << 2
    FUN_TAGS = 1 << 4
    NEW_FUN_TAGS = 1 << 7
    EXTENDED_PIDS_PORTS = 1 << 8
    EXPORT_PTR_TAG = 1 << 9
    BIT_BINARIES = 1 << 10
    NEW_FLOATS = 1 << 11
    UTF8_ATOMS = 1 << 16
    MAP_TAG = 1 << 17
    BIG_CREATION = 1 << 18
    HANDSHAKE_23 = 1 << 24
    UNLINK_ID = 1 << 25
    MANDATORY_25_DIGEST = 1 << 26
    V4_NC = 1 << 34


_FLAGS = sum(_Capability)
_NAME_ME = 1 << 33
_SETUP_TIME = 6.5
"""Seconds after which a node may have given up the handshake. The default net_setuptime is 7."""
# A late reply makes the peer connect back to our host name. An IP address spares it a DNS lookup.
_OWN_HOST = "127.0.0.1"
# The hash rings of Cachex, libring and Swarm take in hidden nodes too, unless the name begins with "remsh".
_OWN_BASENAME = "remsh-selfheal"
_OWN_NAMES = 1000
"""How many names the driver uses. A member keeps each of them as an atom."""


def draw_own_names(count: int) -> list[str]:
    """Return different names for the driver. They are random, because two handshakes with one name can both fail."""
    numbers = random.SystemRandom().sample(range(_OWN_NAMES), count)
    return [f"{_OWN_BASENAME}-{number}@{_OWN_HOST}" for number in numbers]


def build_anonymous_greeting() -> bytes:
    """Return a first frame, without its length, that lets the peer assign a name. Any number can be sent at once."""
    return _build_greeting(_FLAGS | _NAME_ME, 0, _OWN_HOST)


def build_named_greeting() -> bytes:
    """Return a first frame, without its length, for a test that logs in. Hash rings leave out its name."""
    return _build_greeting(_FLAGS, _draw_creation(), *draw_own_names(1))


def _draw_creation() -> int:
    return int.from_bytes(os.urandom(4), "big") | 4


def _build_greeting(flags: int, creation: int, name: str) -> bytes:
    encoded = name.encode()
    return struct.pack(">cQIH", b"N", flags, creation, len(encoded)) + encoded


class Handshake:
    """The state machine of one handshake.

    :param peer: the full name of the expected node.
    :param where: the address and the port, for messages.
    :param length_bytes: the size of a frame's length prefix: 2 over plain TCP, 4 over TLS.
    """

    MAX_FRAME = 4096

    def __init__(self, peer: str, where: str, cookie: str, own_name: str, length_bytes: int = 2) -> None:
        if not cookie.isascii() and max(cookie) > "\xff":
            raise CookieRejected.at(where, "erlang.invalid_cookie")
        self._peer = peer
        self._where = where
        self._cookie = cookie.encode("latin-1")
        self.length_bytes = length_bytes
        self._challenge = int.from_bytes(os.urandom(4), "big")
        self._step = self._on_status
        self._began = monotonic()
        self.own_name = own_name
        self.creation = _draw_creation()
        self.peer_creation = 0
        self.done = False

    def start(self) -> bytes:
        """Return the first frame to send."""
        return self._add_length_prefix(_build_greeting(_FLAGS, self.creation, self.own_name))

    def handle_frame(self, frame: bytes) -> bytes:
        """Process the next frame from the peer, and return the bytes to send, which may be empty.

        :param frame: the frame without its length prefix.
        :raises UnreachableError: the handshake failed. The subclass identifies the cause.
        """
        try:
            return self._step(frame)
        except struct.error, UnicodeDecodeError:
            raise self._protocol_error("a truncated frame") from None

    def error_for_early_close(self) -> UnreachableError:
        """Return the error to report if the peer closes the connection at the current step."""
        if self._step == self._on_acknowledgement and monotonic() - self._began < _SETUP_TIME:
            return self._cookie_rejected_error()
        return ConnectionLost.at(self._where, "erlang.closed", in_handshake=True)

    def _on_status(self, frame: bytes) -> bytes:
        status = frame[1:]
        if frame[:1] != b"s":
            raise self._protocol_error("something other than a status")
        if status in (b"alive", b"nok"):  # nok: another handshake with that name is under way
            raise NameInUse.at(self._where, "erlang.own_name_in_use", own_name=self.own_name)
        if status == b"not_allowed":
            raise HandshakeRefused.at(self._where, "erlang.not_allowed", own_host=_OWN_HOST)
        if status not in (b"ok", b"ok_simultaneous"):
            raise self._protocol_error("an unknown status")
        self._step = self._on_challenge
        return b""

    def _on_challenge(self, frame: bytes) -> bytes:
        if frame[:1] != b"N":
            raise self._protocol_error("something other than a challenge")
        _flags, challenge, self.peer_creation = struct.unpack_from(">QII", frame, 1)
        name = _read_name(frame, 17)
        if name != self._peer:
            error = WrongNode.at(make_printable(name), "erlang.other_name")
            error.answers_as = name
            raise error
        self._step = self._on_acknowledgement
        return self._add_length_prefix(struct.pack(">cI", b"r", self._challenge) + self._challenge_digest(challenge))

    def _on_acknowledgement(self, frame: bytes) -> bytes:
        if frame[:1] != b"a" or len(frame) != 17:
            raise self._protocol_error("something other than an acknowledgement")
        if not hmac.compare_digest(frame[1:], self._challenge_digest(self._challenge)):
            raise self._cookie_rejected_error()
        self.done = True
        return b""

    def _add_length_prefix(self, payload: bytes) -> bytes:
        return len(payload).to_bytes(self.length_bytes, "big") + payload

    def _challenge_digest(self, challenge: int) -> bytes:
        # The protocol requires MD5. In FIPS mode, Python provides MD5 only with this flag.
        return hashlib.md5(self._cookie + b"%d" % challenge, usedforsecurity=False).digest()

    def _cookie_rejected_error(self) -> CookieRejected:
        error = CookieRejected.at(self._where, "erlang.wrong_cookie")
        error.facts_if_odd = frozendict(is_odd=True)
        return error

    def _protocol_error(self, got: str) -> ProtocolError:
        return ProtocolError.at(self._where, "erlang.other_protocol", got=got)


def _read_name(data: bytes, position: int) -> str:
    """Read a length-prefixed name."""
    (size,) = struct.unpack_from(">H", data, position)
    end = position + 2 + size
    if not size or end > len(data):
        raise struct.error
    return data[position + 2 : end].decode()
