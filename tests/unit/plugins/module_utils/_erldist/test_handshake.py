# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import contextlib
import hashlib
import struct
import time

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import (
    ConnectionLost,
    CookieRejected,
    HandshakeRefused,
    NameInUse,
    ProtocolError,
    WrongNode,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.handshake import (
    Handshake,
    build_anonymous_greeting,
    draw_own_names,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from hypothesis import given, settings
from hypothesis import strategies as st

COOKIE = "crumbs"
PEER = "app@10.0.0.1"
WHERE = "app@10.0.0.1 (10.0.0.1:4370)"
CHALLENGE = 0x01020304
OK = b"sok"


def new_handshake() -> Handshake:
    return Handshake(PEER, WHERE, COOKIE, "me@127.0.0.1")


def challenge_from(name: str) -> bytes:
    return struct.pack(">cQIIH", b"N", 0, CHALLENGE, 5, len(name)) + name.encode()


def digest(cookie: str, challenge: int) -> bytes:
    return hashlib.md5(cookie.encode() + str(challenge).encode()).digest()


def acknowledgement(reply: bytes, cookie: str = COOKIE) -> bytes:
    (our_challenge,) = struct.unpack_from(">I", reply, 3)
    return b"a" + digest(cookie, our_challenge)


def test_anonymous_greeting_lets_the_peer_assign_a_name() -> None:
    tag, flags, creation, size = struct.unpack_from(">cQIH", build_anonymous_greeting())
    assert (tag, flags >> 33 & 1, creation, size, build_anonymous_greeting()[15:]) == (b"N", 1, 0, 9, b"127.0.0.1")


def test_driver_has_a_thousand_names_that_hash_rings_leave_out() -> None:
    names = {name for _time in range(20) for name in draw_own_names(1000)}
    assert names == {f"remsh-selfheal-{number}@127.0.0.1" for number in range(1000)}
    assert len({draw_own_names(1)[0] for _time in range(20)}) > 10


@pytest.mark.parametrize("status", [b"sok", b"sok_simultaneous"])
def test_handshake_uses_the_configured_node_name(status: bytes) -> None:
    handshake = new_handshake()
    first = handshake.start()
    _tag, flags, creation, _size = struct.unpack_from(">cQIH", first, 2)
    assert first[17:] == b"me@127.0.0.1"
    assert not flags >> 33 & 1
    assert creation == handshake.creation > 3
    assert struct.unpack_from(">H", first)[0] == len(first) - 2
    assert handshake.handle_frame(status) == b""
    reply = handshake.handle_frame(challenge_from(PEER))
    assert (reply[:3], reply[7:], handshake.done) == (b"\x00\x15r", digest(COOKIE, CHALLENGE), False)
    assert handshake.handle_frame(acknowledgement(reply)) == b""
    assert handshake.done


def test_frames_over_tls_have_a_four_byte_length_prefix() -> None:
    handshake = Handshake(PEER, WHERE, COOKIE, "me@127.0.0.1", length_bytes=4)
    first = handshake.start()
    assert first[:4] == (len(first) - 4).to_bytes(4, "big")
    handshake.handle_frame(OK)
    assert handshake.handle_frame(challenge_from(PEER))[:5] == b"\x00\x00\x00\x15r"


def test_flags_request_a_hidden_node_without_atom_cache_or_fragments() -> None:
    _tag, flags = struct.unpack_from(">cQ", new_handshake().start(), 2)
    assert not flags & (1 | 1 << 13 | 1 << 23)


@pytest.mark.parametrize(
    ("frames", "kind", "template"),
    [
        ([b"salive"], NameInUse, "own_name_in_use"),
        ([b"snok"], NameInUse, "own_name_in_use"),
        ([b"snot_allowed"], HandshakeRefused, "not_allowed"),
        ([b"snamed:"], ProtocolError, "other_protocol"),
        ([b"shello"], ProtocolError, "other_protocol"),
        ([b""], ProtocolError, "other_protocol"),
        ([b"HTTP/1.1 400 Bad Request"], ProtocolError, "other_protocol"),
        ([OK, challenge_from("app@10.0.0.2")], WrongNode, "other_name"),
        ([OK, challenge_from(PEER)[:-1]], ProtocolError, "other_protocol"),
        ([OK, b"n" + bytes(30)], ProtocolError, "other_protocol"),
        ([OK, challenge_from(PEER), b"a" + bytes(16)], CookieRejected, "wrong_cookie"),
        ([OK, challenge_from(PEER), b"a" + bytes(15)], ProtocolError, "other_protocol"),
    ],
)
def test_failed_handshake_raises_the_matching_error_without_the_cookie(
    frames: list[bytes], kind: type[UnreachableError], template: str
) -> None:
    handshake = new_handshake()
    handshake.start()
    for frame in frames[:-1]:
        handshake.handle_frame(frame)
    with pytest.raises(UnreachableError) as caught:
        handshake.handle_frame(frames[-1])
    assert (caught.type, caught.value.finding.template) == (kind, f"erlang.{template}")
    assert caught.value.finding.evidence == (caught.value.answers_as or WHERE,)
    assert COOKIE not in caught.value.reason


def test_close_after_the_challenge_reply_means_the_cookie_was_rejected_unless_the_reply_was_late(monkeypatch):
    handshake = new_handshake()
    assert handshake.error_for_early_close().__class__ is ConnectionLost
    handshake.handle_frame(OK)
    assert handshake.error_for_early_close().__class__ is ConnectionLost
    handshake.handle_frame(challenge_from(PEER))
    assert handshake.error_for_early_close().__class__ is CookieRejected
    monkeypatch.setattr(f"{Handshake.__module__}.monotonic", lambda: time.monotonic() + 7)
    assert handshake.error_for_early_close().__class__ is ConnectionLost


def test_cookie_outside_latin_1_is_rejected_without_being_shown() -> None:
    with pytest.raises(CookieRejected) as caught:
        Handshake(PEER, WHERE, "crumb€", "me@127.0.0.1")
    assert "crumb" not in str(caught.value)


@settings(deadline=None)
@given(st.lists(st.one_of(st.binary(max_size=60), st.just(OK), st.just(challenge_from(PEER))), max_size=5))
def test_random_frames_never_complete_the_handshake(frames: list[bytes]) -> None:
    handshake = new_handshake()
    with contextlib.suppress(UnreachableError):
        for frame in frames:
            handshake.handle_frame(frame)
    assert not handshake.done
