# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers that escape untrusted text and build SVG elements for the status page."""

import unicodedata

from markupsafe import Markup, escape

_INVISIBLE = frozenset({"Cc", "Cf", "Cs", "Co", "Cn", "Zl", "Zp"})


def build_element(name: str, /, *children: object, **attributes: object) -> Markup:
    """Return an element with escaped content, for example ``build_element("text", "a < b", class_="x")``.

    ``class_`` becomes ``class`` and ``aria_label`` becomes ``aria-label``. An attribute that is None is omitted. Plain
    text is escaped, and its invisible characters are shown as escape sequences.
    """
    opening = "".join(
        f' {key.rstrip("_").replace("_", "-")}="{_escape_html(value)}"'
        for key, value in attributes.items()
        if value is not None
    )
    inner = "".join(map(_escape_html, children))
    return Markup(f"<{name}{opening}>{inner}</{name}>")  # noqa: S704


def escape_invisible(text: str) -> str:
    """Replace each invisible or formatting character with a visible escape sequence."""
    if text.isascii() and text.isprintable():
        return text
    return "".join(_escape_character(character) for character in text)


def _escape_character(character: str) -> str:
    if character == "\n":
        return "↵ "
    if unicodedata.category(character) in _INVISIBLE:
        return f"\\u{{{ord(character):x}}}"
    return character


def _escape_html(value: object) -> Markup:
    return value if isinstance(value, Markup) else escape(escape_invisible(str(value)))


def format_time(time: str, now: str = "") -> str:
    """Format an ISO 8601 time as ``2026-11-22 14:03:07 UTC``, or as ``14:03 UTC`` if it is on the day of ``now``."""
    day, _, clock = time.partition("T")
    return f"{clock[:5]} UTC" if now.startswith(f"{day}T") else time.replace("T", " ").replace("Z", " UTC")
