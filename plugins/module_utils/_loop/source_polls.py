# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Polls a DNS source between the rounds of a loop, and starts a round when it lists a new node.

A poll is never recorded or planned from, so it cannot count towards an absence, confirm one, or prove ``samples``.
"""

import asyncio
import threading
from collections.abc import Callable, Sequence, Set
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from .._io.sharing import get_shared_instance
from .._io.tasks import run_until_first_error
from .._io.threads import to_thread
from .._model.errors import ClusterError
from .._model.names import is_basename_pattern
from .._model.nodes import Discovery, Node
from .._model.options import Source
from .._strategies.registry import discover, get_declared_options
from .timing import Backoff

POLL_GAP = 0.5
"""The seconds between two polls of one source."""
_POLL_GAP_WITH_PATTERN = 5.0
"""The seconds between two polls if ``node_basename`` is a pattern, for which each poll queries every host's epmd."""
POLLS_PER_SECOND = 4.0
"""The limit for all the topologies of a process together."""


class _PollSlots:
    """Spaces out the polls of all the loops in a process."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._last = 0.0

    def reserve(self, earliest: float) -> float:
        """Return the time of a poll, which is not before ``earliest``."""
        with self._lock:
            self._last = max(earliest, self._last + 1 / POLLS_PER_SECOND)
            return self._last

    def close(self) -> None:
        """Do nothing. Shared objects must have this method."""


class _Newcomer(NamedTuple):
    """A listed node that has started a round and is not a member. It starts no other round before ``quiet_until``."""

    backoff: Backoff
    quiet_until: float
    times_seen: int


async def poll_for_new_nodes(
    source: Source,
    listed: Callable[[], Set[str]],
    members: Callable[[], Set[str]],
    changed: Callable[[], None],
    interval: float,
    on_answer: Callable[[Discovery], None] = lambda _discovery: None,
    *,
    times_seen: Callable[[str], int] = lambda _name: 0,
) -> None:
    """Poll each DNS source until cancelled, and call ``changed`` for a node that the last round did not know.

    Some servers return another subset each time, in which a dead address comes and goes. A node that does not become a
    member therefore starts rounds less and less often.

    :param listed: returns the nodes in the last round's discovery.
    :param members: returns the members that the last round found.
    :param times_seen: returns how often the rounds have found a node as a member, even between two polls.
    """
    slots = get_shared_instance(_PollSlots) or _PollSlots()
    polled = (one for one in source.parts if not source.extra or get_declared_options(one.strategy).has_ttl)
    await run_until_first_error(
        _poll_one_source(one, slots, listed, members, changed, interval, on_answer=on_answer, times_seen=times_seen)
        for one in polled
    )


async def _poll_one_source(
    source: Source,
    slots: _PollSlots,
    listed: Callable[[], Set[str]],
    members: Callable[[], Set[str]],
    changed: Callable[[], None],
    interval: float,
    *,
    on_answer: Callable[[Discovery], None],
    times_seen: Callable[[str], int],
) -> None:
    now = asyncio.get_running_loop().time
    gap = _POLL_GAP_WITH_PATTERN if is_basename_pattern(source.config.get("node_basename")) else POLL_GAP
    newcomers: dict[str, _Newcomer] = {}
    nodes: Sequence[Node] = ()
    while True:
        if gap > POLL_GAP:
            await asyncio.sleep(gap - POLL_GAP)
        await asyncio.sleep(slots.reserve(now() + POLL_GAP) - now())
        polled, nodes = _with_types_of(nodes, source), ()
        with suppress(ClusterError):  # the rounds report it
            found = await to_thread(partial(discover, polled))
            on_answer(found)
            nodes = found.nodes
        joined = members()
        newcomers = {
            name: one
            for name, one in newcomers.items()
            if name not in joined and times_seen(name) == one.times_seen and now() < one.quiet_until + interval
        }
        for name in {node.name for node in nodes} - joined - listed():
            backoff, quiet_until, _seen = newcomers.get(name) or (Backoff(), now(), 0)
            if quiet_until <= now():
                newcomers[name] = _Newcomer(backoff, now() + backoff.pause(False, interval), times_seen(name))
                changed()


def _with_types_of(nodes: Sequence[Node], source: Source) -> Source:
    """Return the source with only the record types that the nodes have. That saves half of the queries for most."""
    if not (nodes and "types" in source.config):
        return source
    types = sorted({"AAAA" if ":" in (node.address or "") else "A" for node in nodes})
    return replace(source, config={**source.config, "types": types})
