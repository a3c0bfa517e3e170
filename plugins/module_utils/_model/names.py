# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validates, compares and formats the names of nodes."""

import re
from collections.abc import Iterable
from functools import lru_cache
from typing import Any

from .addresses import canonical_ip, normalize_host
from .errors import OptionError
from .limits import MAX_FIELD_LENGTH, MAX_NAME_LENGTH

_MAX_NAMES_SHOWN = 5

_BASENAME = re.compile(r"[A-Za-z0-9_-]+")
_WILDCARD = re.compile(r"[*?]")
_NODE_NAME = re.compile(r"[A-Za-z0-9_-]+@[A-Za-z0-9_.:%-]*[A-Za-z0-9_:][A-Za-z0-9_.:%-]*")
_OTHER_NAME = re.compile(r"[A-Za-z0-9_:][A-Za-z0-9_.:%-]{0,254}")

_WITH_PORT = re.compile(r"(?P<host>[^:]*|\[.*\]):[0-9]+")
_URL = re.compile(r"^https?://([^/@]*)/?$", re.IGNORECASE)
_DOTTED_NUMBERS = re.compile(r"[0-9]*(?:\.[0-9]*)+")


def check_node_name(option: str, name: Any) -> str:
    """Return the name if it is ``<base>@<host>`` and fits the 255 characters of an Erlang atom.

    :raises OptionError: the name is invalid.
    """
    _check_length(option, name, MAX_NAME_LENGTH)
    if not isinstance(name, str) or not _NODE_NAME.fullmatch(name):
        raise OptionError(option, f"{name!r} is not a node name such as 'app@10.0.0.1'")
    return name


def check_field_length(option: str, text: Any) -> None:
    """Raise :class:`OptionError` if a text is too long for a name or an address, even with a scheme and a port."""
    _check_length(option, text, MAX_FIELD_LENGTH)


def _check_length(option: str, text: Any, limit: int) -> None:
    if isinstance(text, str) and len(text) > limit:
        # The text is not quoted, because a secret that is cut in two would not be masked.
        raise OptionError(
            option, f"is not a node name: it has {len(text)} characters, and the limit is {MAX_NAME_LENGTH}"
        )


def has_port(text: str) -> bool:
    """Return True if the text has the form ``host:port`` or ``[v6]:port``, whether or not its parts are valid."""
    return _WITH_PORT.fullmatch(text) is not None


def why_host_is_invalid(text: str) -> str | None:
    """Return why a host is a malformed IP address or host name, or None if no fault is found."""
    if ":" in text or _DOTTED_NUMBERS.fullmatch(text):
        return None if canonical_ip(text.partition("%")[0]) else "is not a valid IP address"
    return "is not a valid host name" if ".." in text or text.startswith(".") else None


def spelling_insensitive_key(name: str) -> str:
    """Return a key that is equal for all spellings of a node's name.

    The key ignores surrounding spaces, letter case, a final dot, a port, a URL scheme, and the notation of an IP
    address. Use it only to keep a member, never to remove one: two different nodes can have the same key.
    """
    base, at, host = _URL.sub(r"\1", name.strip()).rpartition("@")
    if with_port := _WITH_PORT.fullmatch(host):
        host = with_port["host"]
    if host.startswith("[") and canonical_ip(host[1:-1]):
        host = host[1:-1]
    if _DOTTED_NUMBERS.fullmatch(host):
        host = re.sub(r"\b0+(?=[0-9])", "", host)
    return f"{base.lower()}{at}{normalize_host(host)}"


def is_basename(text: Any) -> bool:
    """Return True if the text can be the part of a node name before the ``@``."""
    return isinstance(text, str) and len(text) < MAX_NAME_LENGTH and _BASENAME.fullmatch(text) is not None


def is_basename_pattern(text: Any) -> bool:
    """Return True if a basename (the part of a node name before the ``@``) contains a wildcard."""
    return isinstance(text, str) and _WILDCARD.search(text) is not None


def check_basename(option: str, text: Any) -> None:
    """Raise :class:`OptionError` unless the text is a valid basename, which may have wildcards."""
    if not is_basename(_WILDCARD.sub("x", text) if isinstance(text, str) else text):
        raise OptionError(
            option,
            f"{text!r} is not a valid basename (the part of a node name before '@'). Use only letters, digits, '_' "
            "and '-', or the wildcards '*' and '?'",
        )


def build_node_name(option: str, basename: str | None, host: str) -> str:
    """Build the name of a node that a strategy found.

    :param basename: the part before the ``@``, or None for non-Erlang systems that name nodes by ``host`` alone.
    :raises OptionError: the resulting name is invalid.
    """
    return check_name(option, f"{basename}@{host}" if basename else host)


def check_name(option: str, name: Any) -> str:
    """Return the name if it is valid: an Erlang node name if it has an ``@``, else up to 255 safe characters.

    :raises OptionError: the name is invalid.
    """
    check_field_length(option, name)
    if not isinstance(name, str) or "@" in name:
        return check_node_name(option, name)
    if not _OTHER_NAME.fullmatch(name):
        raise OptionError(
            option,
            f"{name!r} is not a valid name. Use up to 255 letters, digits and characters from _.:%-, and do not start "
            "with any of .%-",
        )
    return name


def abbreviate_names(names: Iterable[str]) -> str:
    """Join the first few names in natural order for a message, and count the rest."""
    ordered = natural_sorted(names)
    shown = ", ".join(ordered[:_MAX_NAMES_SHOWN])
    omitted = len(ordered) - _MAX_NAMES_SHOWN
    return f"{shown} and {omitted} more" if omitted > 0 else shown


def natural_sorted(names: Iterable[str]) -> tuple[str, ...]:
    """Sort names in natural order, so that node9 comes before node10."""
    return tuple(sorted(names, key=_split_for_sorting))


@lru_cache(maxsize=256)  # a run sorts the same members many times
def _split_for_sorting(name: str) -> tuple[list[tuple[int, int, str]], str]:
    return [_natural_sort_key(part) for part in re.split(r"([0-9]+)", name)], name


def _natural_sort_key(part: str) -> tuple[int, int, str]:
    return (1, int(part), "") if part.isdecimal() and len(part) < 1000 else (0, 0, part)
