# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the known name that a misspelt one was probably meant to be (pure)."""

from __future__ import annotations

from difflib import SequenceMatcher
from itertools import zip_longest
from typing import Any, Iterable, Iterator, Mapping, Optional

SLIP = 2
"""The most edits for which a name counts as another one that was mistyped."""
_SHORT = 4
"""Up to this length only one edit counts: two leave too little of the name, and wrong advice can do harm."""


def edits(one: str, other: str) -> int:
    """Count the letters that are inserted, deleted, replaced or moved between two names, as difflib aligns them."""
    opcodes = SequenceMatcher(None, one, other).get_opcodes()
    changes = [(one[i:j], other[k:m]) for tag, i, j, k, m in opcodes if tag != "equal"]
    moved = sum(len(old) == 1 and not new and ("", old) in changes for old, new in changes)
    # difflib may align a doubled letter with its neighbour, and then counts one replacement as two edits.
    replaced: int = sum(old != new for old, new in zip_longest(one, other))
    return min(replaced, sum(max(len(old), len(new)) for old, new in changes) - moved)


def nearest(name: str, known: Iterable[str], most: Optional[int] = None) -> Optional[str]:
    """Return the known name that takes the fewest edits, ignoring case. Of several, the first by alphabet wins.

    :param most: edits; left out, a third of the name's letters and at least two, beyond which it is a guess. A name
        that takes more than one may also be a word of a known one, such as ``port`` of ``client_port``.
    """
    known = list(known)
    if most is None:
        slip = nearest(name, known, 1)
        longer = (one for one in sorted(known) if name.lower() in one.lower().split("_"))
        most = max(SLIP, len(name) // 3) if len(name) > _SHORT else 1
        return slip or next(longer, None) or nearest(name, known, most)
    candidates = (one for one in known if abs(len(one) - len(name)) <= most)
    distance, best = min(((edits(name.lower(), one.lower()), one) for one in candidates), default=(0, None))
    return best if distance <= most else None


def did_you_mean(name: str, known: Iterable[str], prefix: str = "") -> str:
    """The end of a message about an unknown name; empty where no known one is near.

    :param prefix: what stands in front of the known names in the message.
    """
    meant = nearest(name, known)
    return f"; did you mean {prefix}{meant}?" if meant else ""


def unknown_options(
    spec: Mapping[str, Mapping[str, Any]], given: Mapping[str, Any], prefix: str = ""
) -> Iterator[tuple[str, str]]:
    """Each option that an argument spec does not have, with the hint of :func:`did_you_mean`."""
    for key, value in given.items():
        if key not in spec:
            yield f"{prefix}{key}", did_you_mean(str(key), spec, prefix)
        elif "options" in spec[key] and isinstance(value, Mapping):
            yield from unknown_options(spec[key]["options"], value, f"{prefix}{key}.")
