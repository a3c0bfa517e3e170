# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Encodes calls to ``rex``, a node's RPC server, and matches replies to the calls. No I/O."""

import asyncio
from collections.abc import Callable, Sequence
from typing import Any

from .decoder import VERSION, decode_nested_term_at, decode_term_at
from .encoder import encode_nested_term
from .errors import BadRpc
from .terms import Atom, Pid, Ref, TermError

_PASS_THROUGH = 112
_SEND = 2

_REG_SEND = 6
_TUPLE = 104
# A request is the header {REG_SEND, Pid, '', rex}, followed by the message {'$gen_call', {Pid, Ref}, Call}.
_BEFORE_SENDER = bytes((_PASS_THROUGH, VERSION, _TUPLE, 4)) + encode_nested_term(_REG_SEND)
_AFTER_SENDER = (
    encode_nested_term(Atom(""))
    + encode_nested_term(Atom("rex"))
    + bytes((VERSION, _TUPLE, 3))
    + encode_nested_term(Atom("$gen_call"))
    + bytes((_TUPLE, 2))
)
_MAX_REQUEST_NUMBER = 2**32 - 1
NOTICE = Atom("notice")
"""The message with which a process on the node reports that something has changed."""
_MAX_ATOM_HEADER = 4
"""The bytes before the text of a message that is only an atom: the version, the tag and the length."""


class RemoteCall:
    """A call of ``module:function(args...)``, encoded once and sent to any number of members.

    :param args: Erlang terms; see the module ``terms``.
    :raises TermError: an argument is not an Erlang term.
    """

    __slots__ = ("encoded", "text")

    def __init__(self, module: str, function: str, args: Sequence[Any]) -> None:
        self.text = f"{module}:{function}/{len(args)}"
        self.encoded = encode_nested_term((Atom("call"), Atom(module), Atom(function), list(args), Atom("user")))


type CallResult = Any | BadRpc
"""The return value of a remote call, or a BadRpc (returned, not raised) if the call failed."""


class CallBatch:
    """A group of remote calls whose replies are awaited together, with a single asyncio future."""

    def __init__(self, calls: Sequence[RemoteCall], future: asyncio.Future[list[CallResult]]) -> None:
        self.calls = calls
        self.future = future
        self._answers: list[CallResult] = [None] * len(calls)
        self._missing = len(calls)

    @property
    def has_all_replies(self) -> bool:
        return not self._missing

    def store_reply(self, index: int, term: Any, where: str) -> None:
        self._answers[index] = _parse_call_result(term, self.calls[index], where)
        self._missing -= 1
        if not self._missing and not self.future.done():
            self.future.set_result(self._answers)


class PendingCalls:
    """The calls on one connection that are waiting for a reply.

    ``pid``: our process ID, to which the node sends replies and notices.

    :param own_name: our node name from the handshake. Replies are addressed to this node.
    :param where: the node's name, for messages.
    """

    def __init__(self, own_name: str, creation: int, where: str) -> None:
        self._node = Atom(own_name)
        self._creation = creation
        self._where = where
        self.pid = Pid(self._node, 1, 0, creation)
        pid = encode_nested_term(self.pid)
        self._frame_prefix = _BEFORE_SENDER + pid + _AFTER_SENDER + pid
        self._last_request = 0
        self._waiting: dict[int, tuple[CallBatch, int]] = {}

    def _build_request_reference(self, number: int) -> Ref:
        return Ref(self._node, self._creation, (0, number, 0))

    def register_pending_calls_and_encode(self, batch: CallBatch) -> bytes:
        """Register the calls of a batch as pending, and return their encoded frames."""
        frames = []
        for index, call in enumerate(batch.calls):
            self._last_request = self._last_request % _MAX_REQUEST_NUMBER + 1
            self._waiting[self._last_request] = (batch, index)
            reference = encode_nested_term(self._build_request_reference(self._last_request))
            body = self._frame_prefix + reference + call.encoded
            frames.append(len(body).to_bytes(4, "big") + body)
        return b"".join(frames)

    def abandon_batch(self, batch: CallBatch) -> None:
        """Stop waiting for the calls of a batch. Late replies to them are ignored."""
        self._waiting = {number: entry for number, entry in self._waiting.items() if entry[0] is not batch}

    def waiting_batches(self) -> list[CallBatch]:
        """Return the batches that are still waiting for a reply."""
        return list({id(batch): batch for batch, _index in self._waiting.values()}.values())

    def deliver_reply(self, frame: bytes, on_notice: Callable[[], object] = bool) -> None:
        """Match a frame received from the node to its pending call, and store the reply. Ignore unknown messages.

        :param on_notice: called if the message is NOTICE.
        :raises TermError: the frame is not a valid message, or its terms exceed the limits.
        """
        if frame[:1] != bytes((_PASS_THROUGH,)):
            raise TermError(f"unsupported message type {frame[:1].hex()}")
        control, position = decode_term_at(frame, 1)
        if not isinstance(control, tuple) or not control or control[0] != _SEND:
            return
        if frame.endswith(NOTICE.encode()) and len(frame) - position <= len(NOTICE) + _MAX_ATOM_HEADER:
            on_notice()
            return
        number, position = self._parse_reply_header(frame, position)
        if number not in self._waiting:
            return
        answer, end = decode_nested_term_at(frame, position)
        if end != len(frame):
            raise TermError(f"the node's reply is followed by {len(frame) - end} unexpected bytes")
        batch, index = self._waiting.pop(number)
        batch.store_reply(index, answer, self._where)

    def _parse_reply_header(self, frame: bytes, position: int) -> tuple[int, int]:
        """Parse the start of a ``{Ref, Reply}`` message.

        :returns: the number of the request that is answered (0 if the message is not a reply), and the offset of the
            reply in the frame.
        """
        if frame[position : position + 3] != bytes((VERSION, _TUPLE, 2)):
            return 0, position
        ref, position = decode_nested_term_at(frame, position + 3)
        if not isinstance(ref, Ref) or len(ref.words) != 3 or ref != self._build_request_reference(ref.words[1]):
            return 0, position
        return ref.words[1], position


def _parse_call_result(term: Any, call: RemoteCall, where: str) -> CallResult:
    match term:
        case tuple((Atom("badrpc"), reason)):
            kind, missing = _classify_error(reason)
            return BadRpc(f"{call.text} failed on {where}", f"{missing} is not exported" if missing else kind, missing)
    return term


def _classify_error(reason: Any) -> tuple[str, str | None]:
    """Return the error type of a failed remote call and, if a function was undefined, that function's name.

    The rest of Erlang's error term is dropped, because it may contain secret arguments of the call.
    """
    match reason:
        case tuple(("EXIT", tuple((kind, stack)))):
            pass
        case tuple(("EXIT", kind)) | kind:
            stack = None
    missing = _function_at_top_of_stacktrace(stack) if kind == "undef" else None
    if isinstance(kind, tuple) and kind:
        kind = kind[0]
    return _printable_atom(kind) if isinstance(kind, Atom) else "unknown error", missing


def _function_at_top_of_stacktrace(stack: Any) -> str | None:
    match stack:
        case list([tuple((Atom() as module, Atom() as function, list() | int() as args, *_)), *_]):
            arity = len(args) if isinstance(args, list) else args
            return f"{_printable_atom(module)}:{_printable_atom(function)}/{arity}"
    return None


def _printable_atom(atom: Atom) -> str:
    return str(atom) if atom.isprintable() else ascii(str(atom))
