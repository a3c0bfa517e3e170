# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds text that looks like a secret, before it is stored in a ConfigMap. No such check is complete."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence
from itertools import accumulate
from typing import Any

from .mentions import Value

_NAME = (
    r"(?:passw(?:or)?d|passphrase|(?<![a-z])pass|[_-]pwd|secret|token|cookie|requirepass|(?:rpc-|master)auth"
    r"|(?:api|access|secret|private|encrypt(?:ion)?)[_-]?key)"
)
_REFERENCE = r"""["']?(?:\{[{%]|!vault|\$|`|\s|$)|["']{2}|[>|]-?\s+\{\{|(?:true|false|yes|no|null|none)\b(?![\w-])"""
"""A value that is not the secret itself: a template, a Vault value, a shell variable, a switch, or nothing."""
_SECRET = re.compile(
    rf"""{_NAME}["']?[ \t]*[:=][ \t]*(?!{_REFERENCE})"""
    rf"|(?<!\S)(?!--no-)(?:--?[\w-]*{_NAME}|-encrypt)[ \t]+(?![-/]|{_REFERENCE})"
    rf"|://[^\s/@:]*:(?!{_REFERENCE})[^\s/@]+@"
    rf"""|\bcurl\b.*[ \t](?:-u|--user)[ \t=]*["']?[\w.@-]+:(?![0-9]+\b|{_REFERENCE})"""
    rf"""|authorization["']?[ \t]*:[ \t]*["']?(?:bearer|basic|token)[ \t]+(?!{_REFERENCE})"""
    r"|PRIVATE KEY-----",
    re.IGNORECASE | re.MULTILINE,
)
_COMMENT = re.compile(r"(?:^[ \t]*;|(?<!\S)#).*", re.MULTILINE)
_TEMPLATE = re.compile(r"\{\{.*?\}\}")
_SECRET_KEY = re.compile(rf"{_NAME}$", re.IGNORECASE)
_VARIABLE = re.compile(r"\{\{\s*([\w.]+)\s*[|}]")


def find_secret_line(text: str) -> int | None:
    """Return the number of the first line that seems to contain a plain-text secret, or None."""
    scanned = _TEMPLATE.sub("{{}}", _COMMENT.sub("", text))
    found = _SECRET.search(scanned)
    return scanned.count("\n", 0, found.start()) + 1 if found else None


def find_files_with_secret_values(values: Sequence[tuple[str, Value]]) -> set[str]:
    """Return the files that hold the value of a secret under any name, as ``auth`` is for ``password: "{{ auth }}"``.

    :param values: the strings of the project, each with its file.
    """
    by_key = defaultdict(list)
    for file, value in values:
        by_key[value.key].append((file, value))
    found = {(file, value) for file, value in values if "schedule_secrets" in value.keys}
    waiting = [value for _file, value in values if _SECRET_KEY.search(value.key) or "schedule_secrets" in value.keys]
    followed: set[str] = set()
    while waiting:
        for variable in set(_VARIABLE.findall(waiting.pop().text)) - followed:
            followed.add(variable)
            keys = tuple(variable.split("."))
            definitions = [(file, value) for file, value in by_key[keys[-1]] if value.keys[-len(keys) :] == keys]
            found.update(definitions)
            waiting += [value for _file, value in definitions]
    return {file for file, value in found if value.text and not re.search(r"\{[{%]", value.text)}


def find_secret_argument(argv: Sequence[Any]) -> int | None:
    """Return the index of the first argument that seems to be a plain-text secret or to contain one, or None."""
    # The value of an option such as --token is the next argument, so each is checked together with those before it.
    commands = accumulate(map(str, argv), "{} {}".format)
    return next((index for index, text in enumerate(commands) if _SECRET.search(_TEMPLATE.sub("{{}}", text))), None)
