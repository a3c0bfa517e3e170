# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The building blocks that convert the values of the stored state to and from JSON, and check what they read."""

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

_MAX_NUMBER = 1e14
"""The limit for numbers in the file. Valid times are smaller, and sums of such times can still be formatted."""


class Document(NamedTuple):
    """What the values of one document refer to.

    ``saved``: the monotonic time at which the document was written.
    ``numbers``: the names in all node lists, each with its position in the stored list of those names.
    """

    saved: float
    numbers: Mapping[str, int]


class Codec(NamedTuple):
    """A conversion in both directions. ``decode`` raises an error such as ValueError if the JSON value is invalid."""

    encode: Callable[[Any, Document], Any]
    decode: Callable[[Any, Document], Any]


def check_number(value: Any) -> float:
    """Return the value as a float, or raise ValueError if it is not a number or is out of range."""
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not abs(value) <= _MAX_NUMBER:
        raise ValueError(f"{value!r} is not a number")
    return float(value)


def _unchanged(value: Any, _document: Document) -> Any:
    return value


def plain(check: Callable[[Any], Any]) -> Codec:
    """Return the codec of a value that JSON stores as it is."""
    return Codec(_unchanged, lambda stored, _document: check(stored))


def optional(codec: Codec) -> Codec:
    def or_none(convert: Callable[[Any, Document], Any]) -> Callable[[Any, Document], Any]:
        return lambda value, document: None if value is None else convert(value, document)

    return _combine(or_none(codec.encode), or_none(codec.decode), codec)


def list_of(codec: Codec, kind: Callable[[Any], Any] = list) -> Codec:
    return _combine(
        lambda values, document: [codec.encode(one, document) for one in values],
        lambda stored, document: kind(codec.decode(one, document) for one in stored),
        codec,
    )


def map_of(codec: Codec) -> Codec:
    """Return the codec of a dictionary whose keys are strings."""
    return _combine(
        lambda values, document: {key: codec.encode(one, document) for key, one in values.items()},
        lambda stored, document: {key: codec.decode(one, document) for key, one in stored.items()},
        codec,
    )


def record(kind: Any, *codecs: Codec) -> Codec:
    """Return the codec that stores the first fields of a named tuple as a list. Its other fields are not stored."""

    def encode(value: Any, document: Document) -> list[Any]:
        return [codec.encode(one, document) for codec, one in zip(codecs, value, strict=False)]

    def decode(stored: Any, document: Document) -> Any:
        if len(stored) < len(codecs):
            raise ValueError(f"{kind.__name__} has {len(stored)} of {len(codecs)} fields")
        return kind(*(codec.decode(one, document) for codec, one in zip(codecs, stored, strict=False)))

    return _combine(encode, decode, *codecs) if len(codecs) == len(kind._fields) else Codec(encode, decode)


def _combine(encode: Callable[[Any, Document], Any], decode: Callable[[Any, Document], Any], *parts: Codec) -> Codec:
    """Return the codec of a container. One whose items need no conversion is not copied for writing."""
    return Codec(_unchanged if all(part.encode is _unchanged for part in parts) else encode, decode)


def _decode_node_list(lacking: Any, document: Document) -> frozenset[str]:
    names = list(document.numbers)
    return frozenset(names).difference(names[index] for index in lacking)


TEXT = plain(str)
FLAG = plain(bool)
NUMBER = plain(check_number)
COUNT = plain(lambda stored: int(check_number(stored)))
TEXTS = list_of(TEXT, tuple)
TEXT_SET = Codec(lambda values, _document: sorted(values), list_of(TEXT, frozenset).decode)
TIME = Codec(
    lambda at, document: round(document.saved - at, 3), lambda ago, document: document.saved - check_number(ago)
)
"""A monotonic time. It is stored as seconds before the document was written, so it needs no correct wall clock."""
NODE_LIST = Codec(
    lambda names, document: sorted(document.numbers[name] for name in document.numbers.keys() - names),
    _decode_node_list,
)
"""The names in a node list. The lists differ little, so each is stored as the numbers of the names that it lacks."""
