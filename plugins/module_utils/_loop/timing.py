# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The timing of a loop: its duration, its interval, its retries, and the wait for the next round."""

import asyncio
import contextlib
import time
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .._config.topology import parse_watch_option
from .._config.values import parse_duration
from .._model.errors import OptionError
from .._model.options import Source
from .._strategies.registry import get_capabilities

TTL = "ttl"
INTERVAL = 30.0
"""The default seconds between two rounds. Also used with ``interval: ttl`` if the source gives no TTL."""
MIN_ROUND_GAP = 1.0
"""The average seconds between the starts of two rounds, however often the source changes."""
_BURST = 3
"""How many rounds may follow each other sooner. In a deploy, a stop often comes just before a start."""
_MIN_TTL, _MAX_TTL = 1.0, 300.0
_MIN_INTERVAL, _DAY, _YEAR = 0.1, 86400.0, 366 * 86400.0
_MAX_ATTEMPTS = 18  # 2 ** 17 s are more than a day


@dataclass(frozen=True)
class LoopTiming:
    """The timing settings of a loop.

    ``duration`` and ``interval`` are seconds. An ``interval`` of None follows the TTL of the last discovery.
    ``watch``: whether the source pushes its changes. ``polls``: whether it is polled for new nodes between the rounds.
    ``warnings`` are messages about options that have no effect.
    """

    duration: float = 0.0
    interval: float | None = INTERVAL
    watch: bool = False
    warnings: tuple[str, ...] = ()
    polls: bool = False

    def pause(self, ttl: float | None) -> float:
        """Return the seconds between the starts of two rounds.

        :param ttl: the time to live of the last discovery in seconds, None if the source gave none.
        """
        if self.interval is not None:
            return self.interval
        return INTERVAL if ttl is None else min(max(ttl, _MIN_TTL), _MAX_TTL)

    @property
    def description(self) -> str:
        """A description of when the loop ends and how often it polls."""
        end = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(time.time() + self.duration))
        frequency = "whenever the DNS records expire" if self.interval is None else f"every {self.interval:g} s"
        if self.watch or self.polls:
            frequency += f" and whenever the source {'changes' if self.watch else 'lists a new node'}"
        return f"until {end} UTC, polling {frequency}"


class Backoff:
    """Exponential backoff: 1, 2, 4 seconds and so on. A success resets the delay."""

    def __init__(self) -> None:
        self._attempts = 0

    def pause(self, worked: bool, longest: float) -> float:
        """Return the seconds from the start of the last attempt to the start of the next one.

        :param worked: whether the last attempt succeeded. If so, the delay is ``longest``.
        :param longest: the maximum delay.
        """
        if worked:
            self._attempts = 0
            return longest
        self._attempts = min(self._attempts + 1, _MAX_ATTEMPTS)
        return min(longest, MIN_ROUND_GAP * 2.0 ** (self._attempts - 1))


class RoundLimiter:
    """A token bucket that limits how often changes start a round."""

    def __init__(self) -> None:
        self._full_at = float("-inf")

    def record_round(self, began: float) -> float:
        """Count a round, and return the earliest time at which a change may start the next one."""
        self._full_at = min(max(self._full_at, began) + MIN_ROUND_GAP, began + _BURST * MIN_ROUND_GAP)
        return max(began + MIN_ROUND_GAP / 10, self._full_at - (_BURST - 1) * MIN_ROUND_GAP)


async def wait_until_due(changed: asyncio.Event, earliest: float, due: float) -> float:
    """Sleep until the next reconcile round is due.

    :param earliest: when the round is due if the source changes. Like ``due``, it is on the event loop's clock.
    :returns: the time at which the round actually became due.
    """
    now = asyncio.get_running_loop().time
    with contextlib.suppress(asyncio.TimeoutError):
        if not changed.is_set():
            await asyncio.wait_for(changed.wait(), max(0.0, due - now()))
        due = min(due, earliest)
    await asyncio.sleep(max(0.0, due - now()))
    return due


def parse_loop_timing(source: Source, params: Mapping[str, Any], may_poll: bool = True) -> LoopTiming:
    """Parse the options ``duration``, ``interval`` and ``watch`` from a module's parameters.

    :param may_poll: whether the caller polls a DNS source between its rounds, in place of a watch.
    :raises OptionError: a value is out of range, or the strategy does not support it.
    """
    duration = parse_duration("duration", params["duration"], most=_YEAR)
    interval = _parse_interval(source, params["interval"])
    wanted, strategies = parse_watch_option(params["watch"]), get_capabilities(source)
    can_watch = any(one.watchable for one in strategies)
    can_poll = may_poll and any(one.has_ttl for one in strategies)
    if wanted and not (can_watch or can_poll):
        warning = f"watch: strategy {source.strategy!r} cannot be watched and is polled instead. Set watch: auto"
        return LoopTiming(duration, interval, warnings=(warning,))
    if wanted is False:
        return LoopTiming(duration, interval)
    return LoopTiming(duration, interval, can_watch, polls=can_poll and interval is not None)


def _parse_interval(source: Source, text: str) -> float | None:
    if str(text).strip().lower() == TTL:
        if not any(one.has_ttl for one in get_capabilities(source)):
            raise OptionError(
                "interval",
                f"the value '{TTL}' needs DNS records, which strategy {source.strategy!r} does not use. Set a "
                "duration such as 30s",
            )
        return None
    return parse_duration("interval", text, _MIN_INTERVAL, _DAY)
