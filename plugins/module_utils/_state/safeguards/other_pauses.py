# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the pauses that other states have for a cluster. A pause belongs to the cluster, whichever state stores it.

A topology gets another state if its name, source, scope or ``memory`` is edited, and if another user runs it.
"""

import threading
import time
from collections.abc import Hashable, Iterable, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from ..._io.sharing import get_shared_instance
from ..document.clock import ClockReading
from ..document.records import Pause
from ..document.schema import State, decode_state
from ..identity import schedules
from ..identity.sameness import ClusterDescription
from ..places.location import list_directories_of_host
from ..storage.backend import LISTING_SECONDS_PER_STATE, StateBackend, StateError

_PAUSED = b'"pause":['
"""Only the states that contain this are parsed."""
_CACHE_LIFETIME = 1.0


class StoredPause(NamedTuple):
    """An unexpired pause and its state. ``group`` is the back end that listed it, or None for a schedule's notice."""

    pause: Pause
    state: State
    location: str
    group: StateBackend | None


def list_pauses(backends: Sequence[StateBackend], now: ClockReading, may_be_old: bool = False) -> Iterator[StoredPause]:
    """Yield the pauses in the groups of these back ends, in this host's default directories, and in its notices.

    :param may_be_old: whether no change depends on the result, so that an earlier list of a large group will do.
    """
    cache = get_shared_instance(_PausedStatesCache) or _PausedStatesCache()
    for backend in {one.group: one for one in (*list_directories_of_host(), *reversed(backends))}.values():
        yield from _parse_pauses(cache.read(backend, may_be_old), backend, now)
    for path in (one for name in schedules.list_schedules() for one in schedules.list_notices(name)):
        with suppress(OSError):
            yield from _parse_pauses([(str(path), path.read_bytes())], None, now)


def _parse_pauses(
    states: Iterable[tuple[str, bytes]], group: StateBackend | None, now: ClockReading
) -> Iterator[StoredPause]:
    for location, content in states:
        try:
            state = decode_state(content, now)
        except ValueError:
            continue
        if state.pause and state.pause.until > now.wall:
            yield StoredPause(state.pause, state, location, group)


def describe_paused_cluster(state: State) -> ClusterDescription:
    """Describe the cluster of a state's pause. If no node is known, the pause is for every topology of its name."""
    paused = ClusterDescription.of_pause(state)
    return paused if paused.last_nodes else paused._replace(label="", file="", definition="", sources="")


class _Listing(NamedTuple):
    began: float
    size: int
    paused: list[tuple[str, bytes]]


class _PausedStatesCache:
    """The states with a pause in each group, so that the topologies of one process do not all read every state."""

    def __init__(self) -> None:
        self._read: dict[Hashable, _Listing] = {}
        self._locks: dict[Hashable, threading.Lock] = {}

    def read(self, backend: StateBackend, may_be_old: bool = False) -> list[tuple[str, bytes]]:
        """Return the states from a listing that began at most ``_CACHE_LIFETIME`` before this call, or an older one."""
        called = time.monotonic()
        with self._locks.setdefault(backend.group, threading.Lock()):  # the other topologies share this listing
            known = self._read.get(backend.group)
            longer = known.size * LISTING_SECONDS_PER_STATE if known and may_be_old else 0.0
            if not known or known.began < called - max(_CACHE_LIFETIME, longer):
                known = self._read[backend.group] = _list_paused_states(backend)
        return known.paused

    def close(self) -> None:
        self._read.clear()


def _list_paused_states(backend: StateBackend) -> _Listing:
    began, size, paused = time.monotonic(), 0, []
    with suppress(StateError):
        for one in backend.list_states(exact=False):
            size += 1
            if one.content and _PAUSED in one.content:
                paused.append((one.location, one.content))
    return _Listing(began, size, paused)
