# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A clock whose readings can be compared between processes and across reboots."""

import asyncio
import time
from functools import lru_cache
from typing import NamedTuple

_BOOT_ID = "/proc/sys/kernel/random/boot_id"


class ClockReading(NamedTuple):
    """A point in time on both the monotonic clock and the wall clock.

    ``boot``: the boot ID to which the monotonic ``seconds`` belong, or empty if it is unknown.
    ``wall``: Unix time, which may jump.
    """

    boot: str
    seconds: float
    wall: float

    def seconds_since(self, earlier: ClockReading) -> float:
        """Return the seconds since ``earlier``, never negative. The wall clock is used only across a reboot."""
        if self.boot and self.boot == earlier.boot:
            return max(0.0, self.seconds - earlier.seconds)
        return max(0.0, self.wall - earlier.wall)

    def to_unix_time(self, seconds: float) -> float:
        """Convert a time on the monotonic clock to seconds since 1970."""
        return self.wall - self.seconds + seconds


def format_utc(wall: float) -> str:
    """Format a Unix time as ``YYYY-MM-DD HH:MM UTC``, for messages."""
    return time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(wall))


def iso_time(wall: float) -> str:
    """Format a Unix time as an ISO 8601 timestamp, for module results."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(wall))


def now() -> ClockReading:
    """Read the monotonic clock and the wall clock. If an event loop is running, its clock is the monotonic one."""
    try:
        seconds = asyncio.get_running_loop().time()
    except RuntimeError:
        seconds = time.monotonic()
    return ClockReading(_read_boot_id(), seconds, time.time())


@lru_cache(maxsize=1)
def _read_boot_id() -> str:
    try:
        with open(_BOOT_ID, encoding="ascii") as file:
            return file.read(64).strip()
    except OSError:
        return ""
