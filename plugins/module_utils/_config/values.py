# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parsers for option values: durations, points in time, and lists."""

import math
import re
from collections.abc import Iterable
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from itertools import groupby
from typing import Any
lazy from zoneinfo import ZoneInfo

from .._model.endpoints import rejoin_split_passwords
from .._model.errors import OptionError

_NUMBER = r"([0-9]+\.?[0-9]*|\.[0-9]+) ?"
_DURATION = re.compile(
    rf"(?P<iso>p)?(?:{_NUMBER}(?:w|weeks?) ?)?(?:{_NUMBER}(?:d|days?) ?)?(?(iso)(?:t|$))"
    rf"(?:{_NUMBER}(?:h|hrs?|hours?) ?)?(?:{_NUMBER}(?:m|mins?|minutes?) ?)?(?:{_NUMBER}(?:s|secs?|seconds?) ?)?"
    rf"(?(iso)|(?:{_NUMBER}ms)?)|([0-9]+):([0-5][0-9]):([0-5][0-9])"
)
_SECONDS_PER_GROUP = (604800, 86400, 3600, 60, 1, 0.001, 3600, 60, 1)
_DURATION_HINT = "use seconds such as 600, or a number with a unit such as 5s, 10m, 1h30m or 2d"

_TIME = re.compile(
    r"(?P<year>\d{4})[-/.](?P<month>\d\d?)[-/.](?P<day>\d\d?)"
    r"(?:(?:T|,? )(?P<hour>\d\d?):(?P<minute>\d\d)(?::(?P<second>\d\d)(?:[.,]\d+)?)?(?: ?(?P<half>[AP])M\b)?)? ?"
    r"(?:Z|UTC|GMT|(?P<sign>[+-])(?P<hours>\d\d|\d(?!\d))(?::?(?P<minutes>[0-5]\d))?|(?P<zone>[A-Z]\w*/[\w/+-]+))?",
    re.ASCII | re.IGNORECASE,
)
_NEGATIVE_OFFSET = re.compile(r" -|\d\d:\d\d(?:[.,]\d+)?-\d\d")
_TIME_HINT = "write it as 2027-01-24 or 2027-01-24 18:00, in UTC or with a zone such as +01:00 or Europe/Berlin"

# A comma in brackets belongs to a pattern, as in app@10.0.0.[1,2]. Without ++, a match takes 120 bytes per letter.
_LIST_ENTRY = r"(?:\[[^\[\]\s]*\]|[^\[,;%s]++|\[)++"


def parse_duration(option: str, value: Any, least: float = 0.0, most: float = math.inf) -> float:
    """Parse a duration: a number of seconds, or a time span such as ``1h30m``, ``PT10M`` or ``01:30:00``.

    :returns: seconds.
    :raises OptionError: the value is not a duration, or is not between ``least`` and ``most`` seconds.
    """
    text = " ".join(str(value).split())
    if re.search(r"[0-9] ?M(?![A-Za-z])", text) and not text.upper().startswith("P"):
        raise OptionError(
            option, f"{value!r} is ambiguous, since M means months in systemd's time syntax: write m for minutes"
        )
    seconds = _duration_to_seconds(text.lower())
    if seconds is None or not math.isfinite(seconds):
        raise OptionError(option, f"{value!r} is not a duration: {_DURATION_HINT}")
    if not least <= seconds <= most:
        problem = f"less than {least:g}" if most == math.inf else f"not between {least:g} and {most:.0f}"
        raise OptionError(option, f"{value!r} is {problem} seconds")
    return seconds


def _duration_to_seconds(text: str) -> float | None:
    try:
        return float(text)
    except ValueError:
        match = _DURATION.fullmatch(text)
    numbers = match.groups()[1:] if match else ()
    parts = [float(number) * seconds for number, seconds in zip(numbers, _SECONDS_PER_GROUP, strict=False) if number]
    return round(sum(parts), 9) if parts else None


def parse_time(option: str, value: str) -> float:
    """Parse a date such as ``2027-01-24``, with an optional time of day and time zone (default: UTC).

    :returns: seconds since 1970.
    :raises OptionError: the value is not such a time. Forms such as ``01/02/2027`` and ``IST`` are ambiguous.
    """
    if match := _TIME.fullmatch(" ".join(value.split())):
        with suppress(ValueError, LookupError, OSError):
            return _build_time(match).timestamp()
    raise OptionError(option, f"{value!r} is not a time: {_TIME_HINT}")


def _build_time(match: re.Match[str]) -> datetime:
    year, month, day, hour, minute, second, hours, minutes = (
        int(one or 0) for one in match.group("year", "month", "day", "hour", "minute", "second", "hours", "minutes")
    )
    # In 2027-01-24-18:00, 22:00-2:00 and 09:00-17:00, the end is a time of day rather than an offset.
    is_time_of_day = match["sign"] == "-" and (hours > 12 or not _NEGATIVE_OFFSET.search(match[0]))
    if is_time_of_day or (match["half"] and not 1 <= hour <= 12):
        raise ValueError
    if match["half"]:
        hour = hour % 12 + 12 * (match["half"].upper() == "P")
    offset = timedelta(hours=hours, minutes=minutes) * (-1 if match["sign"] == "-" else 1)
    zone = ZoneInfo(match["zone"]) if match["zone"] else timezone(offset)
    return datetime(year, month, day, hour, minute, second, tzinfo=zone)


def split_list_items(values: Iterable[Any], at_blanks: bool = True) -> list[Any]:
    """Split the strings in a list at commas, semicolons and newlines, strip the parts, and drop empty parts.

    When Ansible converts a string to a list, it splits only at commas and keeps the spaces. Entries that are not
    strings are returned unchanged.

    :param at_blanks: whether spaces also separate entries.
    """
    entry = re.compile(_LIST_ENTRY % (r"\s" if at_blanks else r"\r\n"))
    entries: list[Any] = []
    for is_text, group in groupby(values, lambda one: isinstance(one, str)):
        run = list(group)
        entries += filter(None, map(str.strip, entry.findall(",".join(run)))) if is_text else run
    return rejoin_split_passwords(entries)


def total_loop_duration_seconds(duration: Any) -> float:
    """Return the option ``duration`` in seconds. An invalid value gives 0, and the run itself reports the error."""
    try:
        return parse_duration("duration", duration)
    except OptionError:
        return 0.0
