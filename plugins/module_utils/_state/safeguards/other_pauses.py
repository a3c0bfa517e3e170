# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the pauses that other states have for a cluster. A pause belongs to the cluster, whichever state stores it.

A topology gets another state if its name, source, scope or ``memory`` is edited, and if another user runs it.
"""

import threading
import time
from collections.abc import Hashable, Iterable, Iterator, Sequence, Set
from contextlib import suppress
from typing import NamedTuple

from ..._io.sharing import get_shared_instance
from ..storage import schedules
from ..storage.backend import LISTING_SECONDS_PER_STATE, StateBackend, StateError
from ..storage.clock import ClockReading
from ..storage.location import list_directories_of_host
from ..storage.namesakes import have_common_node, last_nodes
from ..storage.records import Pause, PausedCluster
from ..storage.schema import State, decode_state
from .claims import share_most_nodes

_PAUSED = b'"pause":['
"""Only the states that contain this are parsed."""
_CACHE_LIFETIME = 1.0


class StoredPause(NamedTuple):
    """An unexpired pause and its state. ``group`` is the back end that listed it, or None for a schedule's notice."""

    pause: Pause
    state: State
    location: str
    group: StateBackend | None


class SeenCluster(NamedTuple):
    """What a run knows of its own cluster. ``id`` is None until the run has read the cluster."""

    topology: str
    listed: PausedCluster
    reads_project: bool
    members: Set[str] = frozenset()
    id: str | None = None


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


def is_same_cluster(own: SeenCluster, other: State) -> bool:
    """Return True if the pause in another state applies to this run's cluster."""
    paused, listed = other.paused_cluster, own.listed
    if other.topology != own.topology:
        nodes = {**(paused.nodes if paused else {}), **other.nodes}
        # Other systems run on the same hosts, and their nodes may have the same names.
        has_other_id = other.cluster and other.cluster.id and own.id not in (None, other.cluster.id)
        has_other_members = other.members and own.members and not share_most_nodes(own.members, set(other.members))
        is_other_system = has_other_id or has_other_members or (paused and paused.driver != listed.driver)
        has_same_nodes = share_most_nodes(listed.nodes.keys(), nodes.keys()) and have_common_node(listed.nodes, nodes)
        return has_same_nodes and not is_other_system
    if paused and has_same_origin(own, paused, bool(listed.file) and listed.file == paused.file):
        return True
    known = {**(paused.nodes if paused else {}), **last_nodes(other)}
    return not known or have_common_node({**dict.fromkeys(own.members), **listed.nodes}, known)


def has_same_origin(own: SeenCluster, paused: PausedCluster, is_same_file: bool) -> bool:
    """Return True if the run's list succeeds the paused one, even if all its nodes are new."""
    if own.listed.sources == paused.sources:
        return is_same_file or not own.reads_project
    # Sources that differ without an edit come from a template or the environment, and can be several clusters.
    return is_same_file and own.listed.definition != paused.definition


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
