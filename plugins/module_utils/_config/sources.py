# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the sources in a topology's options, which may not have been validated yet."""

from collections.abc import Callable, Mapping
from typing import Any

EXTRA_SOURCES = "extra_sources"
SOURCE_KEYS = ("strategy", "config", EXTRA_SOURCES)
"""The options of a topology that describe its sources."""


def written_sources(options: Mapping[str, Any]) -> dict[str, Mapping[str, Any]]:
    """Return each mapping that has a source's ``strategy`` and ``config``, by the prefix of those options' paths."""
    extra = options.get(EXTRA_SOURCES)
    entries = enumerate(extra if isinstance(extra, list) else ())
    return {"": options, **{f"{EXTRA_SOURCES}[{index}].": one for index, one in entries if isinstance(one, Mapping)}}


def map_sources(options: Mapping[str, Any], change: Callable[[Mapping[str, Any]], Mapping[str, Any]]) -> dict[str, Any]:
    """Return the options with a change applied to each source. Invalid entries are left for validation."""
    changed, extra = dict(change(options)), options.get(EXTRA_SOURCES)
    if isinstance(extra, list):
        changed[EXTRA_SOURCES] = [change(one) if isinstance(one, Mapping) else one for one in extra]
    return changed
