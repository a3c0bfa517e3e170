# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fits data to a declared type, because a report must also show results that are incomplete or that a user edited."""

from collections.abc import Callable, Mapping, Sequence
from functools import cache
from typing import Any, Union, get_args, get_origin, get_type_hints, is_typeddict


@cache
def coercer(declared: Any) -> Callable[[Any], Any]:
    """Return a function that converts any value to the declared type.

    A missing or unusable value becomes None if the type is optional, and otherwise empty, 0 or False.
    """
    origin, arguments = get_origin(declared), get_args(declared)
    if declared is object:
        return lambda value: value
    if declared is str:
        return lambda value: "" if value is None else str(value)
    if declared in (bool, int, float):
        return lambda value: declared(value) if isinstance(value, declared) else declared()
    if origin is Union:
        inner, usable = coercer(arguments[0]), arguments[0] if arguments[0] in (bool, int) else object
        return lambda value: inner(value) if value is not None and isinstance(value, usable) else None
    if origin in (list, Sequence):
        inner = coercer(arguments[0])
        return lambda value: list(map(inner, value)) if isinstance(value, (list, tuple)) else []
    if origin in (dict, Mapping):
        inner = coercer(arguments[1])
        return lambda value: {str(key): inner(item) for key, item in _as_mapping(value).items()}
    if not is_typeddict(declared):
        raise TypeError(f"a result cannot hold a value of type {declared}")
    fields = {key: coercer(hint) for key, hint in get_type_hints(declared).items()}

    def coerce_fields(value: Any) -> dict[str, Any]:
        given = dict(_as_mapping(value))  # a subtype's further keys are kept
        return given | {key: coerce(given.get(key)) for key, coerce in fields.items()}

    return coerce_fields


def _as_mapping(value: Any) -> Mapping[Any, Any]:
    return value if isinstance(value, Mapping) else {}
