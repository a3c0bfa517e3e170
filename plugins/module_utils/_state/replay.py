# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""State access for drivers that use Ansible task files.

Such a run stops whenever Ansible must run a task file, and is then replayed from the start. The replay reuses the
results of earlier state reads and writes.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Any, cast

from .._model.findings import Code, Finding
from .._model.options import Topology
from .document import clock
from .document.clock import ClockReading
from .document.schema import State, decode_state, encode_state
from .storage.backend import Change, ForeignStateError, Lock, LostStateError, StateBackend, StateError, StoredState
from .topology_state import TopologyState, open_state

_ERRORS = {kind.__name__: kind for kind in (ForeignStateError, LostStateError)}


class Replay:
    """Caches state reads and writes, so that a restarted run gets the same results without repeating them.

    ``learned``: the results cached so far, as JSON data, including those from earlier steps.
    """

    def __init__(self, learned: Sequence[Any]) -> None:
        self.learned = list(learned)
        self._next = 0
        self._end: Exception | None = None

    def block_state_access(self, error: Exception) -> None:
        """Make all further state reads and writes raise ``error``.

        Call this when the run pauses so that Ansible can execute one of the user's task files.
        """
        self._end = error

    def run_once_and_cache[T](self, access_once: Callable[[], T]) -> T:
        if self._end:
            raise self._end
        if self._next == len(self.learned):
            self.learned.append(access_once())
        self._next += 1
        return cast(T, self.learned[self._next - 1])

    def open_state(self, topology: Topology, memory: str | None, **options: Any) -> TopologyState:
        """Open the topology's state so that every access goes through this cache."""
        state = open_state(topology, memory, wrap=lambda one: _ReplayedBackend(self, one), **options)
        if state.store.clock is clock.now:  # there is no back end
            state.store.clock = lambda: ClockReading._make(self.run_once_and_cache(lambda: [*clock.now()]))
        return state


class _ReplayedBackend(StateBackend):
    def __init__(self, replay: Replay, backend: StateBackend) -> None:
        self.location, self.group, self.is_remote = backend.location, backend.group, backend.is_remote
        self._replay = replay
        self._backend = backend
        self._warnings: list[list[str]] = []
        backend.warn = lambda finding: self._warnings.append([finding.reason, finding.code.value])

    def run_once[T](self, access: Callable[[], T]) -> T:
        def access_and_serialize() -> dict[str, Any]:
            self._warnings.clear()
            try:
                return {"value": access(), "warnings": [*self._warnings]}
            except StateError as error:
                problem = [type(error).__name__, str(error), error.is_temporary]
                return {"problem": problem, "warnings": [*self._warnings]}

        result = self._replay.run_once_and_cache(access_and_serialize)
        for cause, code in result["warnings"]:
            self.warn(Finding(cause, Code(code)))
        if "problem" in result:
            kind, *arguments = result["problem"]
            raise _ERRORS.get(kind, StateError)(*arguments)
        return cast(T, result["value"])

    def clock(self) -> ClockReading:
        return ClockReading._make(self._replay.run_once_and_cache(lambda: [*self._backend.clock()]))

    def create_lock(self) -> Lock:
        lock = self._backend.create_lock()
        return _ReadOnlyLock(lambda: self.run_once(lock.describe_current_holder))

    def expire_cache(self) -> None:
        self._backend.expire_cache()

    def read(self, now: ClockReading) -> State | None:
        return self._access_state(lambda: self._backend.read(now), now)

    def update(self, change: Change, now: ClockReading, synced: bool) -> State:
        # The next step is another process, so no write may be delayed.
        is_urgent = synced or self.is_remote
        return cast(State, self._access_state(lambda: self._backend.update(change, now, is_urgent), now))

    def check_writable(self) -> None:
        self.run_once(self._backend.check_writable)

    def read_history(self) -> bytes:
        return self._backend.read_history()

    def append_history(self, lines: bytes) -> None:
        self.run_once(lambda: self._backend.append_history(lines))

    def list_states(self, exact: bool) -> Iterator[StoredState]:
        return self._backend.list_states(exact)

    def open_other(self, location: str, topology: str) -> StateBackend:
        return self._backend.open_other(location, topology)

    def _access_state(self, access: Callable[[], State | None], now: ClockReading) -> State | None:
        def access_and_encode() -> str | None:
            state = access()
            return encode_state(state, now).decode() if state else None

        document = self.run_once(access_and_encode)
        return decode_state(document.encode(), now) if document else None


class _ReadOnlyLock(Lock):
    """A stand-in for the cluster lock that reports whether another run holds the lock, but never acquires it.

    Each step of a replayed run is a separate process, so no lock could be held from one step to the next. Such a run
    detects the changes of other runs from the state.
    """

    def __init__(self, describe_holder: Callable[[], str | None]) -> None:
        self._describe_holder = describe_holder

    async def acquire(self, timeout: float) -> str | None:
        return self.describe_current_holder()

    def describe_current_holder(self) -> str | None:
        return self._describe_holder()
