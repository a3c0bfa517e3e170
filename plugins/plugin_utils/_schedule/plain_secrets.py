# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds text that looks like a secret, before it is stored in a ConfigMap. No such check is complete."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate
from typing import Any

from .mentions import Value, is_template, values_in_data

_NAME = (
    r"(?:passw(?:or)?d|passphrase|(?<![a-z])pass|[_-]pwd|secret|token|cookie|requirepass|(?:rpc-|master)auth"
    r"|(?:api|access|secret|private|encrypt(?:ion)?)[_-]?key|web_?hook(?:_url)?)"
)
_REFERENCE = r"""["']?(?:\{[{%]|!vault|\$|`|\s|$)|["']{2}|[>|]-?\s+\{\{|(?:true|false|yes|no|null|none)\b(?![\w-])"""
"""A value that is not the secret itself: a template, a Vault value, a shell variable, a switch, or nothing."""
_PAGERDUTY_KEY = r"[a-z0-9]{32}\b"
"""A routing key of this form is a secret. Any other is RabbitMQ's, and public."""
_SECRET = re.compile(
    rf"""{_NAME}["']?[ \t]*[:=][ \t]*(?!{_REFERENCE})"""
    rf"|(?<!\S)(?!--no-)(?:--?[\w-]*{_NAME}|-encrypt)[ \t]+(?![-/]|{_REFERENCE})"
    rf"""|\bcurl\b.*[ \t](?:-u|--user)[ \t=]*["']?[\w.@-]+:(?![0-9]+\b|{_REFERENCE})"""
    rf"""|authorization["']?[ \t]*:[ \t]*["']?(?:bearer|basic|token)[ \t]+(?!{_REFERENCE})"""
    rf"""|routing[_-]?key["']?[ \t]*[:=][ \t]*["']?{_PAGERDUTY_KEY}"""
    rf"""|\b(?:mysql|mariadb)[\w-]*(?:[ \t].*)?[ \t](?-i:-p)(?!{_REFERENCE})"""
    rf"""|\b(?:redis|valkey)-cli(?:[ \t].*)?[ \t]-a[ \t]+(?!{_REFERENCE})"""
    rf"""|\w:(?!{_REFERENCE})[^\s:@]+@(?:tcp|unix)\("""
    r"|PRIVATE KEY-----",
    re.IGNORECASE | re.MULTILINE,
)
_URL = re.compile(
    # People do not escape the punctuation in a password
    r"""://(?P<login>[^\s/?#"']*@|[^\s/?#"':]*:(?![0-9]*["']|[0-9]+\?)[^\s/]*@)?"""
    r"""(?P<host>[^\s/?#"']*)(?P<path>[^\s?#"']*)(?P<query>\?[^\s#"']*)?"""
)
_RANDOM_WORD = r"(?<![a-z0-9])(?=[a-z]*[0-9])(?=[0-9]*[a-z])[a-z0-9]{20,}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
_SECRET_IN_URL = {
    "login": re.compile(rf":(?!%s@|\{{\w*\}}@|{_REFERENCE}).+@|{_RANDOM_WORD}", re.IGNORECASE),
    "path": re.compile(rf"^(?!.*[{{$]).*/(?:web_?)?hooks?/.|{_RANDOM_WORD}", re.IGNORECASE),
    "query": re.compile(rf"(?:{_NAME}|[?&_-](?:key|auth|sig|signature|code))=(?!&|{_REFERENCE})", re.IGNORECASE),
}
_DIGEST = re.compile(r"(?<=/)[0-9a-f]{40}(?=/)|(?<=commit/)[0-9a-f]{40}|sha256:[0-9a-f]{64}")
_ORIGIN = re.compile(r"\w+://[^/?@]*/?")
_COMMENT = re.compile(r"(?:^[ \t]*;|(?<!\S)#).*", re.MULTILINE)
_TEMPLATE = re.compile(r"\{\{.*?\}\}")
_SECRET_KEY = re.compile(rf"{_NAME}$", re.IGNORECASE)
_ROUTING_KEY = re.compile(r"routing[_-]?key$", re.IGNORECASE)
_BLOCK_SECTIONS = ("block", "rescue", "always")
_VARIABLE = re.compile(r"\{\{\s*([\w.]+)\s*[|}]")


def find_secret_line(text: str) -> int | None:
    """Return the number of the first line that seems to contain a plain-text secret, or None."""
    scanned = _TEMPLATE.sub("{{}}", _COMMENT.sub("", text))
    found = _SECRET.search(scanned)
    return scanned.count("\n", 0, found.start()) + 1 if found else find_secret_url_line(text)


def find_secret_url_line(text: str) -> int | None:
    """Return the number of the first line with a URL that has a credential, or None.

    In a comment, a random word in the path does not count, because links to documents have such words too.
    """
    for number, line in enumerate(text.split("\n"), 1):
        masked = _TEMPLATE.sub(_mask_template, line)
        comment = _COMMENT.search(masked)
        for url in _URL.finditer(masked):
            parts = {**url.groupdict(""), "path": _DIGEST.sub("", url["path"])}
            if url["host"].startswith("hooks.") and url["path"].strip("/"):
                parts["path"] = f"/hooks{parts['path']}"
            elif comment and comment.start() < url.start() and "hook" not in url["path"]:
                parts["path"] = ""
            if any(pattern.search(parts[part]) for part, pattern in _SECRET_IN_URL.items()):
                return number
    return None


def _mask_template(found: re.Match[str]) -> str:
    """Hide an expression, unless it has a URL of its own, such as a default value."""
    return found[0] if "://" in found[0] else "{{}}"


def find_secret_task_values(tasks: Any, is_hidden: bool = False) -> Iterator[Value]:
    """Yield the strings that tasks use as secrets: passwords, and the URL and headers of a task with ``no_log``."""
    for task in tasks if isinstance(tasks, list) else ():
        if not isinstance(task, Mapping):
            continue
        hides = bool(task.get("no_log", is_hidden))
        for section in _BLOCK_SECTIONS:
            yield from find_secret_task_values(task.get(section), hides)
        for value in values_in_data({key: inner for key, inner in task.items() if key not in _BLOCK_SECTIONS}):
            is_address = value.key == "url" or ("headers" in value.keys and is_template(value.text))
            is_key = _SECRET_KEY.search(value.key) or _ROUTING_KEY.search(value.key)
            if (hides and is_address) or (is_key and is_template(value.text)):
                yield value


def find_files_with_secret_values(
    values: Sequence[tuple[str, Value]], task_secrets: Sequence[tuple[str, Value]]
) -> set[str]:
    """Return the files that hold the value of a secret under any name, as ``auth`` is for ``password: "{{ auth }}"``.

    :param values: the strings of the project, each with its file.
    :param task_secrets: the strings that its tasks use as secrets, each with its file.
    """
    by_key = defaultdict(list)
    for file, value in values:
        by_key[value.key].append((file, value))
    found = {(file, value) for file, value in values if "schedule_secrets" in value.keys}
    waiting = [value for _file, value in values if _SECRET_KEY.search(value.key) or "schedule_secrets" in value.keys]
    found.update(task_secrets)
    waiting += [value for _file, value in task_secrets if not _ROUTING_KEY.search(value.key)]
    routing = [value for _file, value in (*values, *task_secrets) if _ROUTING_KEY.search(value.key)]
    found.update(_find_definitions(waiting, by_key))
    found.update(one for one in _find_definitions(routing, by_key) if re.match(_PAGERDUTY_KEY, one[1].text, re.I))
    return {file for file, one in found if one.text and not (is_template(one.text) or _ORIGIN.fullmatch(one.text))}


def _find_definitions(waiting: list[Value], by_key: Mapping[str, list[tuple[str, Value]]]) -> set[tuple[str, Value]]:
    """Return the definitions of the variables that these strings use, directly or through other variables."""
    found: set[tuple[str, Value]] = set()
    followed: set[str] = set()
    while waiting:
        for variable in set(_VARIABLE.findall(waiting.pop().text)) - followed:
            followed.add(variable)
            keys = tuple(variable.split("."))
            definitions = [(file, value) for file, value in by_key[keys[-1]] if value.keys[-len(keys) :] == keys]
            found.update(definitions)
            waiting += [value for _file, value in definitions]
    return found


def find_secret_argument(argv: Sequence[Any]) -> int | None:
    """Return the index of the first argument that seems to be a plain-text secret or to contain one, or None."""
    # The value of an option such as --token is the next argument, so each is checked together with those before it.
    commands = accumulate(map(str, argv), "{} {}".format)
    are_secret = (_SECRET.search(_TEMPLATE.sub("{{}}", text)) or find_secret_url_line(text) for text in commands)
    return next((index for index, is_secret in enumerate(are_secret) if is_secret), None)
