# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Python classes for the Erlang terms that have no built-in Python equivalent.

Integers, floats, tuples, lists, ``bytes`` (binaries) and dicts (maps) are used directly. A plain ``str`` is not a term,
since it could mean an atom, a binary or a list: use ``Atom(text)``, ``text.encode()`` or ``charlist(text)``.
"""

from dataclasses import dataclass
from typing import Any

from .._model.errors import UnreachableError

MAX_ATOM_CHARACTERS = 255
MAX_INTEGER_BYTES = 1024
"""The size limit for integers: far above what members send, and small enough for Python to print."""


class TermError(ValueError):
    """A term cannot be decoded or encoded, because it is invalid or exceeds a limit."""


class Atom(str):
    """An Erlang atom. It compares equal to a ``str`` with the same text."""

    __slots__ = ()

    def __repr__(self) -> str:
        return f"Atom({str.__repr__(self)})"


@dataclass(frozen=True)
class Pid:
    node: Atom
    id: int
    serial: int
    creation: int


@dataclass(frozen=True)
class Ref:
    node: Atom
    creation: int
    words: tuple[int, ...]


@dataclass(frozen=True)
class ExportFun:
    """An external fun: ``fun module:function/arity``."""

    module: Atom
    function: Atom
    arity: int


@dataclass(frozen=True)
class OpaqueTerm:
    """A port, an anonymous function or a bitstring, which is only passed on. ``data`` is its encoding, with the tag."""

    data: bytes


@dataclass(frozen=True)
class ImproperList:
    """An Erlang list whose tail is not a list: ``[item, ... | tail]``."""

    items: tuple[Any, ...]
    tail: Any


@dataclass(frozen=True)
class MapAsPairs:
    """An Erlang map stored as key-value pairs, because its keys cannot be used as keys of a Python dict.

    Examples are keys that are lists, and the keys 1 and 1.0, which Python treats as equal.
    """

    pairs: tuple[tuple[Any, Any], ...]


def charlist(text: str) -> list[int]:
    """Convert text to an Erlang string, which is a list of code points."""
    return [ord(character) for character in text]


def parse_node_names(answer: Any, query: str) -> frozenset[str]:
    """Convert an Erlang list of atoms, returned by a node, to node names.

    :param query: the query that returned the term, for messages.
    :raises UnreachableError: the term is not a list of printable atoms.
    """
    if answer == []:
        return frozenset()
    if not isinstance(answer, list) or not set(map(type, answer)) <= {Atom}:
        raise UnreachableError.at("not a list of node names", "erlang.invalid_answer", query=query)
    if not all(map(str.isprintable, answer)):
        raise UnreachableError.at("a name with unprintable characters", "erlang.invalid_answer", query=query)
    return frozenset(map(str, answer))
