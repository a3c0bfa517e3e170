# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates a healthy Erlang mesh of up to thousands of members in one small process.

The members perform the distribution handshake and answer only the erlang driver's view query. One socket serves all of
them: each address in 127.0.0.0/8 is a member named ``app@ADDRESS``.
"""

import asyncio
import hashlib
import os
import socket
import struct
import subprocess
import sys
from collections.abc import Generator
from contextlib import contextmanager
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.decoder import (
    VERSION,
    decode_nested_term_at,
    decode_term_at,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.encoder import encode_nested_term
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.terms import Atom

from tests.harness.erlang.beam import COOKIE
from tests.harness.pipes import pipe

_BACKLOG = 4096
_CREATION = 7
# The distribution flags of OTP 25, including the flag for assigning node names.
_FLAGS = 0x0D07DF7FBD
_STARTED = (Atom("started"), Atom("started"))
# A healthy member's state: no extra or hidden peers, not stopping, not hidden, default kernel settings, never rejoined,
# no member table, and synchronised with all peers. A node is not its own peer, so it reports only itself as missing.
_KERNEL = ((Atom("ok"), True), Atom("undefined"), Atom("undefined"))
_WHOLE: tuple[Any, ...] = ([], [], _STARTED, Atom("error"), *_KERNEL, 10**9, False, [])
_TUPLE_START = bytes((104, len(_WHOLE) + 1))
_TUPLE_END = b"".join(map(encode_nested_term, _WHOLE))


def address(number: int) -> str:
    """Return the address of the member with this number, counted from 0."""
    return f"127.77.{number // 250}.{number % 250 + 1}"


@contextmanager
def simulated() -> Generator[int]:
    """Start the simulation, and yield the port on which all members listen."""
    process = subprocess.Popen(
        [sys.executable, "-m", __name__],
        env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    )
    try:
        yield int(pipe(process.stdout).readline())
    finally:
        process.communicate()


class _Member(asyncio.Protocol):
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport
        self._name = f"app@{transport.get_extra_info('sockname')[0]}".encode()
        self._length_bytes = 2
        self._unread = b""

    def data_received(self, data: bytes) -> None:
        self._unread += data
        while len(self._unread) >= self._length_bytes:
            end = self._length_bytes + int.from_bytes(self._unread[: self._length_bytes], "big")
            if len(self._unread) < end:
                return
            frame, self._unread = self._unread[self._length_bytes : end], self._unread[end:]
            self._take(frame)

    def _take(self, frame: bytes) -> None:
        if self._length_bytes == 4:
            # An empty frame is a tick (keepalive).
            self._send(_answer_to(frame, self._name.decode()) if frame else b"")
        elif frame[:1] == b"N":
            self._send(b"sok")
            challenge = struct.pack(">QII", _FLAGS, 1, _CREATION)
            self._send(b"N" + challenge + struct.pack(">H", len(self._name)) + self._name)
        else:
            (challenge_of_peer,) = struct.unpack_from(">I", frame, 1)
            self._send(b"a" + hashlib.md5(f"{COOKIE}{challenge_of_peer}".encode(), usedforsecurity=False).digest())
            self._length_bytes = 4

    def _send(self, frame: bytes) -> None:
        self._transport.write(len(frame).to_bytes(self._length_bytes, "big") + frame)


def _answer_to(frame: bytes, name: str) -> bytes:
    """Build the reply to ``{'$gen_call', {Pid, Ref}, Call}``. It is the same healthy state for every call."""
    _control, position = decode_term_at(frame, 1)
    _kind, position = decode_nested_term_at(frame, position + 3)
    _pid, after_pid = decode_nested_term_at(frame, position + 2)
    _ref, after_ref = decode_nested_term_at(frame, after_pid)
    to = bytes((112, VERSION, 104, 3, 97, 2)) + encode_nested_term(Atom("")) + frame[position + 2 : after_pid]
    state = _TUPLE_START + encode_nested_term([Atom(name)]) + _TUPLE_END
    return to + bytes((VERSION, 104, 2)) + frame[after_pid:after_ref] + state


async def _serve() -> None:
    loop = asyncio.get_running_loop()
    # asyncio sets TCP_NODELAY, as Erlang does, only if the socket names its protocol.
    listening = socket.socket(proto=socket.IPPROTO_TCP)
    listening.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"lo")
    listening.bind(("0.0.0.0", 0))  # noqa: S104
    server = await loop.create_server(_Member, sock=listening, backlog=_BACKLOG)
    print(server.sockets[0].getsockname()[1], flush=True)
    await loop.run_in_executor(None, os.read, 0, 1)


if __name__ == "__main__":
    asyncio.run(_serve())
