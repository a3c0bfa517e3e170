# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decodes Erlang's external term format (``erl_ext_dist`` in the ERTS User's Guide), with size and depth limits."""

import math
import struct
from collections.abc import Callable
from typing import Any

from .terms import (
    MAX_ATOM_CHARACTERS,
    MAX_INTEGER_BYTES,
    Atom,
    ExportFun,
    ImproperList,
    MapAsPairs,
    OpaqueTerm,
    Pid,
    Ref,
    TermError,
)

VERSION = 131
MAX_BYTES = 64 * 1024 * 1024
MAX_DEPTH = 100
MAX_TERMS = 1_000_000

_NIL = 106
_SMALL_INTEGER = 97
_MAX_REF_WORDS = 5
_MAX_UNSALTED_KEYS = 64
_ATOM_FORMATS = {100: (2, "latin-1"), 115: (1, "latin-1"), 118: (2, "utf-8"), 119: (1, "utf-8")}
"""For each atom tag, the size of its length field and its text encoding."""


def decode(data: bytes, max_terms: int = MAX_TERMS) -> Any:
    """Decode ``data`` as exactly one term, starting with the version byte.

    :raises TermError: the data is not one complete term, or exceeds MAX_BYTES, MAX_DEPTH or ``max_terms``.
    """
    term, end = decode_term_at(data, 0, max_terms)
    if end != len(data):
        raise TermError(f"{len(data) - end} unexpected bytes follow the Erlang term")
    return term


def decode_term_at(data: bytes, position: int, max_terms: int = MAX_TERMS) -> tuple[Any, int]:
    """Decode the term whose version byte is at ``position``, and return the term and the position after it.

    :raises TermError: see :func:`decode`.
    """
    if len(data) > MAX_BYTES:
        raise TermError(f"the term has {len(data)} bytes, but the limit is {MAX_BYTES}")
    parser = _TermParser(data, position, max_terms)
    if (version := parser.read_byte()) != VERSION:
        raise TermError(f"the term format version is {version}, expected {VERSION}")
    return parser.read_term(), parser.position


def decode_nested_term_at(data: bytes, position: int) -> tuple[Any, int]:
    """Decode a nested term, which has no version byte, and return the term and the position after it."""
    parser = _TermParser(data, position, MAX_TERMS)
    return parser.read_term(), parser.position


class _TermParser:
    """A parser that reads Erlang terms from a buffer. Each method advances past the bytes that it decodes.

    The methods listed in ``_BY_TAG`` start after the term's tag byte.
    """

    def __init__(self, data: bytes, position: int, max_terms: int) -> None:
        self.position = position
        self._data = data
        self._terms_left = max_terms
        self._depth = 0

    def read_bytes(self, size: int) -> bytes:
        start, self.position = self.position, self.position + size
        if self.position > len(self._data):
            raise TermError("the term is truncated")
        return self._data[start : self.position]

    def read_byte(self) -> int:
        try:
            byte = self._data[self.position]
        except IndexError:
            raise TermError("the term is truncated") from None
        self.position += 1
        return byte

    def read_uint(self, size: int) -> int:
        return int.from_bytes(self.read_bytes(size), "big")

    def read_term(self) -> Any:
        tag = self.read_byte()
        if tag in _ATOM_FORMATS:
            return self._read_atom_text(*_ATOM_FORMATS[tag])
        if tag not in _READERS_BY_TAG:
            raise TermError(f"unknown term tag {tag}")
        return _READERS_BY_TAG[tag](self)

    def read_terms(self, count: int) -> list[Any]:
        """Read the items of a tuple, a list or a map."""
        left = len(self._data) - self.position
        if count > left:
            raise TermError(f"the data is truncated: {count} Erlang terms do not fit in the remaining {left} bytes")
        if self._depth == MAX_DEPTH:
            raise TermError(f"terms are nested more than {MAX_DEPTH} levels deep")
        self._count_terms_against_limit(count)
        self._depth += 1
        items = [self.read_term() for _each in range(count)]
        self._depth -= 1
        return items

    def read_atom(self) -> Atom:
        tag = self.read_byte()
        if tag not in _ATOM_FORMATS:
            raise TermError(f"expected an atom, found tag {tag}")
        return self._read_atom_text(*_ATOM_FORMATS[tag])

    def _read_atom_text(self, length_bytes: int, encoding: str) -> Atom:
        try:
            text = self.read_bytes(self.read_uint(length_bytes)).decode(encoding)
        except UnicodeDecodeError:
            raise TermError("an atom is not UTF-8") from None
        if len(text) > MAX_ATOM_CHARACTERS:
            raise TermError(f"an atom has {len(text)} characters, but the limit is {MAX_ATOM_CHARACTERS}")
        return Atom(text)

    def _count_terms_against_limit(self, terms: int) -> None:
        self._terms_left -= terms
        if self._terms_left < 0:
            raise TermError("the message has more terms than the decoder's limit allows")

    def read_big_integer(self, size: int) -> int:
        if size > MAX_INTEGER_BYTES:
            raise TermError(f"an integer has {size} bytes, but the limit is {MAX_INTEGER_BYTES}")
        sign, magnitude = self.read_byte(), int.from_bytes(self.read_bytes(size), "little")
        if sign > 1:
            raise TermError(f"an integer has the invalid sign byte {sign}")
        return -magnitude if sign else magnitude

    def read_finite_float(self) -> float:
        value: float = struct.unpack(">d", self.read_bytes(8))[0]
        if not math.isfinite(value):
            raise TermError("a float is infinite or NaN")
        return value

    def read_string(self) -> list[int]:
        size = self.read_uint(2)
        self._count_terms_against_limit(size)
        return list(self.read_bytes(size))

    def read_bitstring(self) -> OpaqueTerm:
        start = self.position - 1
        size, last = self.read_uint(4), self.read_byte()
        if not 1 <= last <= 8 or not size:
            raise TermError(f"invalid bitstring: {size} bytes, with {last} bits in the last byte")
        return self._read_rest_of_opaque_term(start, size)

    def read_list(self) -> Any:
        items = self.read_terms(self.read_uint(4))
        if self.read_byte() == _NIL:
            return items
        if not items:
            raise TermError("an empty list has a tail")
        self.position -= 1  # that byte is the tag of the tail
        (tail,) = self.read_terms(1)
        if isinstance(tail, list):
            return items + tail
        if isinstance(tail, ImproperList):
            return ImproperList((*items, *tail.items), tail.tail)
        return ImproperList(tuple(items), tail)

    def read_map(self) -> Any:
        count = self.read_uint(4)
        items = self.read_terms(2 * count)
        pairs = tuple(zip(items[::2], items[1::2], strict=True))
        # A sender can choose many keys with the same hash, unless they are of a type whose hashes Python salts.
        if count > _MAX_UNSALTED_KEYS and not set(map(type, items[::2])) <= {Atom, bytes}:
            return MapAsPairs(pairs)
        try:
            as_dict = dict(pairs)
        except TypeError:
            return MapAsPairs(pairs)
        return as_dict if len(as_dict) == count else MapAsPairs(pairs)

    def read_reference(self) -> Ref:
        count = self.read_uint(2)
        if not 1 <= count <= _MAX_REF_WORDS:
            raise TermError(f"an Erlang reference has an invalid length of {count} words")
        return Ref(self.read_atom(), self.read_uint(4), tuple(self.read_uint(4) for _word in range(count)))

    def read_export_fun(self) -> ExportFun:
        module, function = self.read_atom(), self.read_atom()
        if self.read_byte() != _SMALL_INTEGER:
            raise TermError("an external fun has no arity")
        return ExportFun(module, function, self.read_byte())

    def read_local_fun(self) -> OpaqueTerm:
        start, size = self.position - 1, self.read_uint(4)
        if size < 4:
            raise TermError(f"an Erlang fun has an invalid size of {size} bytes")
        return self._read_rest_of_opaque_term(start, size - 4)

    def read_port(self, size: int) -> OpaqueTerm:
        start, _node = self.position - 1, self.read_atom()
        return self._read_rest_of_opaque_term(start, size)

    def _read_rest_of_opaque_term(self, start: int, size: int) -> OpaqueTerm:
        self.read_bytes(size)
        return OpaqueTerm(self._data[start : self.position])


_READERS_BY_TAG: dict[int, Callable[[_TermParser], Any]] = {
    70: _TermParser.read_finite_float,
    77: _TermParser.read_bitstring,
    88: lambda parser: Pid(parser.read_atom(), parser.read_uint(4), parser.read_uint(4), parser.read_uint(4)),
    89: lambda parser: parser.read_port(8),
    90: _TermParser.read_reference,
    _SMALL_INTEGER: lambda parser: parser.read_byte(),
    98: lambda parser: int.from_bytes(parser.read_bytes(4), "big", signed=True),
    104: lambda parser: tuple(parser.read_terms(parser.read_byte())),
    105: lambda parser: tuple(parser.read_terms(parser.read_uint(4))),
    _NIL: lambda _parser: [],
    107: _TermParser.read_string,
    108: _TermParser.read_list,
    109: lambda parser: parser.read_bytes(parser.read_uint(4)),
    110: lambda parser: parser.read_big_integer(parser.read_byte()),
    111: lambda parser: parser.read_big_integer(parser.read_uint(4)),
    112: _TermParser.read_local_fun,
    113: _TermParser.read_export_fun,
    116: _TermParser.read_map,
    120: lambda parser: parser.read_port(12),
}
