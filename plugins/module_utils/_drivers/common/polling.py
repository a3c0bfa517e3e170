# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Polls a cluster until a condition holds or a timeout expires."""

import asyncio
from collections.abc import Awaitable, Callable

from ..._model.observation import Observation

_POLL_SECONDS = 0.1
SETTLE_TIMEOUT = 15.0
"""Seconds to wait once the number of links has stopped growing. A repair would disturb a mesh that is still forming."""
UNCHANGED_TIMEOUT = 5.0
"""Seconds after which the driver stops waiting if no member's peer list has changed."""
_PAUSE_PER_PAIR = 0.0002
"""Seconds between two polls for each pair of members, because each member reports on all others."""
_LONGEST_PAUSE = 8.0


async def poll_until(holds: Callable[[], Awaitable[object]], seconds: float, poll: float = _POLL_SECONDS) -> bool:
    """Poll a condition every ``poll`` seconds, starting now. Return False if it does not hold within ``seconds``."""
    now = asyncio.get_running_loop().time
    deadline = now() + seconds
    while not await holds():
        if now() > deadline:
            return False
        await asyncio.sleep(poll)
    return True


async def poll_until_stable(
    holds: Callable[[], Awaitable[bool]], seconds: float, stable_seconds: float, poll: float = _POLL_SECONDS
) -> None:
    """Wait until a condition is true, then keep polling for ``stable_seconds``, stopping early if it turns false.

    Nothing is returned: the function ``holds``, which checks the condition, must store any result that the caller
    needs.
    """

    async def has_condition_failed() -> bool:
        return not await holds()

    if await poll_until(holds, seconds, poll):
        await poll_until(has_condition_failed, stable_seconds, poll)


async def observe_until_settled(
    observe: Callable[[], Awaitable[Observation]], done: Callable[[Observation], bool], poll: float
) -> Observation:
    """Poll the cluster until ``done`` returns True, the members' peer lists stop changing, or the timeout expires.

    In a large cluster the pause between polls grows, because frequent queries slow down members that are linking.

    :returns: the last observation.
    """
    now = asyncio.get_running_loop().time
    deadline = now() + SETTLE_TIMEOUT
    last_change, last, most_links, pause = now(), None, 0, poll
    while True:
        observation = await observe()
        if observation != last:
            last_change, last = now(), observation
        links = sum(len(view.peers) + len(view.established_peers) for view in observation.views.values())
        if links > most_links:
            deadline, most_links = now() + SETTLE_TIMEOUT, links
        if done(observation) or now() > deadline or now() - last_change > UNCHANGED_TIMEOUT:
            return observation
        await asyncio.sleep(pause)
        pause = max(poll, min(3 * pause, _PAUSE_PER_PAIR * len(observation.views) ** 2, _LONGEST_PAUSE))
