# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses and checks ``config`` and ``driver_config`` against the options of the chosen strategy or driver."""

from __future__ import annotations

from typing import Any, Mapping

from ansible_collections.selfheal.cluster.plugins.module_utils._config.values import duration_of, list_of
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import (
    DURATION,
    Option,
    Options,
    check_own,
)


def filled_in(path: str, chosen: str, options: Options, given: Mapping[str, Any]) -> dict[str, Any]:
    """Return the value of every option: parsed if it is given, otherwise its default.

    :raises OptionError: an option is unknown, missing, cannot be parsed, or is not one of its choices.
    """
    values = {key: value for key, value in given.items() if value is not None}
    check_own(path, chosen, options, values)
    for key, option in options.options.items():
        if option.required and key not in values:
            raise OptionError(f"{path}.{key}", f"is required by {chosen!r}")
    return {
        key: _parsed(f"{path}.{key}", option, values[key]) if key in values else option.default
        for key, option in options.options.items()
    }


def _parsed(path: str, option: Option, value: Any) -> Any:
    if option.type == DURATION:
        return duration_of(path, value)
    if option.type == "list" and isinstance(value, list):
        # A blank entry may be a node whose template gave nothing, so it is not dropped.
        for index, entry in enumerate(value):
            if isinstance(entry, str) and not list_of([entry], at_blanks=False):
                raise OptionError(f"{path}[{index}]", "is empty: fill it in, or remove it and its comma")
        value = list_of(value, at_blanks=False)
    for one in (value if isinstance(value, list) else [value]) if option.choices else ():
        if one not in option.choices:
            raise OptionError(path, f"{one!r} is not one of {', '.join(option.choices)}")
    return value


def check_values(path: str, options: Options, values: Mapping[str, Any]) -> None:
    """Check the range of each value.

    :raises OptionError: a value is empty or out of its range.
    """
    for key, option in options.options.items():
        value = values[key]
        if value is None:
            continue
        if not option.may_be_empty and (value == "" or value == []):
            raise OptionError(f"{path}.{key}", "is empty")
        option.check(f"{path}.{key}", value)
