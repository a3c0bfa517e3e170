# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""State access for drivers that use Ansible task files.

Such a run stops whenever Ansible must run a task file, and is then replayed from the start. The replay reuses the
results of earlier state reads and writes.
"""

from __future__ import annotations

from functools import partial
from typing import AbstractSet, Any, Callable, Iterator, Optional, Sequence, TypeVar, cast

from . import clock
from .claims import NodeListedByOtherTopology, read_nodes_listed_by_other_topologies
from .clock import ClockReading
from .directory import StateError
from .lock import ClusterLock
from .schema import State, decode_state, encode_state
from .store import StateFile
from .topology_state import StateBackend

T = TypeVar("T")


class Replay:
    """Caches state reads and writes, so that a restarted run gets the same results without repeating them.

    ``learned``: the results cached so far, as JSON data, including those from earlier steps.
    """

    def __init__(self, learned: Sequence[Any]) -> None:
        self.learned = list(learned)
        self._next = 0
        self._end: Optional[Exception] = None

    def block_state_access(self, error: Exception) -> None:
        """Make all further state reads and writes raise ``error``.

        Call this when the run pauses so that Ansible can execute one of the user's task files.
        """
        self._end = error

    def run_once_and_cache(self, access_once: Callable[[], T]) -> T:
        if self._end:
            raise self._end
        if self._next == len(self.learned):
            self.learned.append(access_once())
        self._next += 1
        return cast(T, self.learned[self._next - 1])

    def build_state_backend(self) -> StateBackend:
        return StateBackend(
            self._read_clock_cached,
            partial(_StateFileWithCachedAccess, self),
            partial(_ReadOnlyClusterLock, self),
            self._read_other_topologies_cached,
        )

    def _read_clock_cached(self) -> ClockReading:
        return ClockReading._make(self.run_once_and_cache(lambda: [*clock.now()]))

    def _read_other_topologies_cached(
        self, folder: str, names: AbstractSet[str], members: AbstractSet[str], now: ClockReading
    ) -> Iterator[NodeListedByOtherTopology]:
        return map(
            NodeListedByOtherTopology._make,
            self.run_once_and_cache(lambda: [*read_nodes_listed_by_other_topologies(folder, names, members, now)]),
        )


class _ReadOnlyClusterLock(ClusterLock):
    """A stand-in for the cluster lock that reports whether another run holds the lock, but never acquires it.

    Each step of a replayed run is a separate process, so no lock could be held from one step to the next.
    """

    def __init__(self, replay: Replay, folder: Optional[str], began: str) -> None:
        super().__init__(folder, began)
        self._replay = replay

    def note_last_acquired_time(self) -> None:
        """Do nothing. A replayed run detects the changes of other runs from the state file, not from the lock."""

    async def acquire(self, timeout: float) -> Optional[str]:
        return self.describe_current_holder()

    def describe_current_holder(self) -> Optional[str]:
        return self._replay.run_once_and_cache(super().describe_current_holder)


class _StateFileWithCachedAccess(StateFile):
    def __init__(self, replay: Replay, folder: str, topology: str, warn: Callable[[str], None]) -> None:
        super().__init__(folder, topology, warn)
        self._replay = replay
        self._warnings: list[str] = []
        self._file = StateFile(folder, topology, self._warnings.append)

    def read(self, now: ClockReading) -> Optional[State]:
        return self._cached_state_access(lambda: self._file.read(now), now)

    def update(self, change: Callable[[State], None], now: ClockReading, synced: bool) -> State:
        return cast(State, self._cached_state_access(lambda: self._file.update(change, now, synced), now))

    def write_history(self, write: Callable[[str], None]) -> None:
        self._replay.run_once_and_cache(lambda: self._file.write_history(write))

    def _cached_state_access(self, access: Callable[[], Optional[State]], now: ClockReading) -> Optional[State]:
        def access_and_serialize_state() -> dict[str, Any]:
            self._warnings.clear()
            try:
                state = access()
            except StateError as error:
                return {"problem": str(error), "warnings": [*self._warnings]}
            return {"state": encode_state(state, now).decode() if state else None, "warnings": [*self._warnings]}

        result = self._replay.run_once_and_cache(access_and_serialize_state)
        for text in result["warnings"]:
            self._warn(text)
        if "problem" in result:
            raise StateError(result["problem"])
        return decode_state(result["state"].encode(), now) if result["state"] else None
