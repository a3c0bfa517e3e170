# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parsers for option values: durations, points in time, and lists."""

from __future__ import annotations

import math
import re
from datetime import datetime, timedelta, timezone, tzinfo
from itertools import groupby
from typing import Any, Iterable, Optional

from .._model.endpoints import rejoin_split_passwords
from .._model.errors import OptionError

_MINUTE, _HOUR, _DAY = 60, 3600, 86400
# The units of Go's time.ParseDuration and of systemd.time(7), which also defines the length of a month and a year.
_SECONDS_PER_UNIT = {
    **dict.fromkeys(("ns", "nsec"), 1e-9),
    **dict.fromkeys(("us", "usec", "\u00b5s", "\u03bcs"), 1e-6),
    **dict.fromkeys(("ms", "msec", "millisecond", "milliseconds"), 1e-3),
    **dict.fromkeys(("s", "sec", "secs", "second", "seconds"), 1),
    **dict.fromkeys(("m", "min", "mins", "minute", "minutes"), _MINUTE),
    **dict.fromkeys(("h", "hr", "hrs", "hour", "hours"), _HOUR),
    **dict.fromkeys(("d", "day", "days"), _DAY),
    **dict.fromkeys(("w", "week", "weeks"), 7 * _DAY),
    **dict.fromkeys(("month", "months"), 365.25 * _DAY / 12),
    **dict.fromkeys(("y", "year", "years"), 365.25 * _DAY),
}
_NUMBER_AND_UNIT = re.compile(r"([0-9]+\.?[0-9]*|\.[0-9]+) ?([a-z\u00b5\u03bc]+)(?:,? and |, | )?")
_ISO_NUMBER = r"[0-9]+(?:[.,][0-9]+)?"
_ISO_DURATION = re.compile(
    "p"
    + "".join(f"(?:(?P<{unit}>{_ISO_NUMBER}){unit[0]})?" for unit in ("y", "month", "w", "d"))
    + "(?:t(?=.)"
    + "".join(f"(?:(?P<{unit}>{_ISO_NUMBER}){unit})?" for unit in "hms")
    + ")?"
)
_CLOCK_DURATION = re.compile(r"([0-9]+):([0-5][0-9]):([0-5][0-9])")
_DURATION_HINT = "use seconds such as 600, or a number with a unit such as 5s, 10m, 1h30m or 2d"

_DATE_AND_TIME = re.compile(
    r"(?:(\d{4})([-/.])(\d\d?)\2(\d\d?)|(\d{4})(\d\d)(\d\d))"
    r"(?:(?:T|,? )(\d\d?(?=:)|\d\d):?(\d\d)(?::?(\d\d)(?:[.,]\d+)?)?)? ?(?P<zone>.*)",
    re.ASCII | re.IGNORECASE,
)
_UTC_OFFSET = re.compile(r"(?:Z|UTC|GMT)?(?:([+-])(\d\d?):?([0-5]\d)?)?(?: UTC)?", re.ASCII | re.IGNORECASE)
_YEAR_LAST = re.compile(r"(\d\d?)[-/.](\d\d?)[-/.]\d\d(?:\d\d)?\b", re.ASCII)
_TIME_HINT = "write it as 2027-01-24 or 2027-01-24 18:00, in UTC or with a zone such as +01:00 or Europe/Berlin"

# A comma in brackets belongs to a pattern, as in app@10.0.0.[1,2].
_LIST_ENTRY = r"(?:\[[^\[\]\s]*\]|[^,;%s])+"


def parse_duration(option: str, value: Any, least: float = 0.0, most: float = math.inf) -> float:
    """Parse a duration: a number of seconds, or a time span in Go, systemd or ISO 8601 syntax.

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


def _duration_to_seconds(text: str) -> Optional[float]:
    try:
        return float(text)
    except ValueError:
        pass
    if text.startswith(("+", "-")):
        seconds = _parse_time_span(text[1:])
        return -seconds if seconds and text[0] == "-" else seconds
    return _parse_time_span(text)


def _parse_time_span(text: str) -> Optional[float]:
    if clock := _CLOCK_DURATION.fullmatch(text):
        parts = list(zip(clock.groups(), "hms"))
    elif iso := _ISO_DURATION.fullmatch(text):
        parts = [(number.replace(",", "."), unit) for unit, number in iso.groupdict().items() if number]
    else:
        parts = [] if _NUMBER_AND_UNIT.sub("", text) else _NUMBER_AND_UNIT.findall(text)
    if not parts or any(unit not in _SECONDS_PER_UNIT for _number, unit in parts):
        return None
    return round(sum(float(number) * _SECONDS_PER_UNIT[unit] for number, unit in parts), 9)


def parse_time(option: str, value: str) -> float:
    """Parse a date such as ``2027-01-24``, with an optional time of day and time zone (default: UTC).

    :returns: seconds since 1970.
    :raises OptionError: the value is not such a time, or is ambiguous.
    """
    text = " ".join(value.split())
    if (year_last := _YEAR_LAST.match(text)) and max(map(int, year_last.groups())) <= 12:
        raise OptionError(option, f"{value!r} is ambiguous, since the day or the month may come first: {_TIME_HINT}")
    match = _DATE_AND_TIME.fullmatch(text)
    if match:
        year, month, day, *clock = (int(part) for part in match.groups()[:-1] if part and part.isdigit())
        hour, minute, second = (*clock, 0, 0, 0)[:3]
        try:
            return datetime(year, month, day, hour, minute, second, tzinfo=_parse_time_zone(match["zone"])).timestamp()
        except (ValueError, LookupError, OSError, ImportError):
            pass
    raise OptionError(option, f"{value!r} is not a time: {_TIME_HINT}")


def _parse_time_zone(text: str) -> tzinfo:
    """Parse a UTC offset or a time zone name. Abbreviations such as IST are ambiguous and are rejected."""
    if offset := _UTC_OFFSET.fullmatch(text):
        sign, hours, minutes = offset.groups()
        span = timedelta(hours=int(hours or 0), minutes=int(minutes or 0))
        return timezone(-span if sign == "-" else span)
    if "/" not in text:
        raise ValueError(text)
    from zoneinfo import ZoneInfo  # Python 3.8 lacks it

    return ZoneInfo(text)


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
