# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Times and durations as people write them."""

from __future__ import annotations

import re
from datetime import datetime
from typing import Union

from ansible_collections.selfheal.cluster.plugins.module_utils._errors import OptionError

_TIME = re.compile(
    r"(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(:\d\d)?(?:\.\d+)? ?(?:(Z|UTC)|([+-]\d\d):?(\d\d)?)", re.ASCII | re.IGNORECASE
)
_DURATION = re.compile(r"(\d{1,9}(?:\.\d+)?) ?(s|m|min|h|d)", re.ASCII)
_UNITS = {"s": 1, "m": 60, "min": 60, "h": 3600, "d": 86400}


def time_of(option: str, given: str) -> float:
    """
    :param given: a date and a time of ISO 8601 with an offset from UTC.
    :returns: seconds since 1970.
    :raises OptionError: it is none, or there is no such time.
    """
    found = _TIME.fullmatch(given.strip())
    if found:
        day, minute, second, _utc, hours, minutes = found.groups()
        offset = f"{hours or '+00'}{minutes or '00'}"
        try:
            return datetime.strptime(f"{day} {minute}{second or ':00'} {offset}", "%Y-%m-%d %H:%M:%S %z").timestamp()
        except ValueError:
            pass
    raise OptionError(
        option, f"{given!r} is not a time: write it as 2026-12-24T18:00:00Z, or with an offset such as +01:00"
    )


def duration_of(option: str, given: str) -> float:
    """
    :param given: a number with its unit, such as 90s, 30m, 2h or 1d.
    :returns: seconds.
    :raises OptionError: it is none.
    """
    found = _DURATION.fullmatch(given.strip())
    if not found or not float(found[1]):
        raise OptionError(option, f"{given!r} is not a duration: write it as 90s, 30m, 2h or 1d")
    return float(found[1]) * _UNITS[found[2]]


def seconds_of(option: str, given: Union[str, float]) -> float:
    """
    :param given: a number of seconds, or a duration as :func:`duration_of` takes it.
    :raises OptionError: it is neither.
    """
    try:
        return float(given)
    except ValueError:
        return duration_of(option, str(given))
