# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface to the place where a topology's state is stored: a directory, or the Kubernetes API.

A back end stores the document of ``schema.py`` and a history, lists the other topologies, and supplies the lock and the
time. Timers, claims, intents, pauses and maintenance are built on top of it.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable, Iterator
from typing import NamedTuple

from ..._model.errors import ClusterError
from ..._model.findings import Code, Finding
from ..document.clock import ClockReading
from ..document.schema import State

type Change = Callable[[State], None]
LISTING_SECONDS_PER_STATE = 0.1
"""How long rounds that change nothing reuse a list of the other states, so that a fleet's cost is linear."""


class StateError(ClusterError):
    """The stored state cannot be used.

    :param is_temporary: whether the cause can clear by itself, as an outage or a conflict with another run does.
    """

    def __init__(self, problem: str, is_temporary: bool = False) -> None:
        super().__init__(problem)
        self.is_temporary = is_temporary

    def to_finding(self, consequence: str) -> Finding:
        return Finding(f"{self}. {consequence}", Code.STATE_UNAVAILABLE if self.is_temporary else Code.STATE_UNUSABLE)


class LostStateError(StateError):
    """The state is damaged. It may have held a pause, so a person must reset it."""


class ForeignStateError(LostStateError):
    """The state belongs to another cluster, so this run has none, and must fail."""


class StoredState(NamedTuple):
    """The state of any topology in the same directory or namespace.

    ``content``: the document, or None if it cannot be read.
    ``age``: returns the seconds since a run last wrote the state, or tried to.
    ``delete_command``: the shell command that deletes the state.
    """

    location: str
    content: bytes | None
    age: Callable[[], float]
    delete_command: str


class Lock:
    """The lock that lets one run at a time change a cluster. This base class is always free.

    ``was_contended``: True if another run held the lock after this run read the cluster. The cluster may then have
    changed.
    ``has_stalled_holder``: True if the last attempt found a holder that has stopped renewing the lock.
    """

    was_contended = False
    has_stalled_holder = False

    def note_last_acquired_time(self) -> None:
        """Save which run last acquired the lock, for ``was_contended``. Call this before reading the cluster."""

    async def acquire(self, timeout: float) -> str | None:
        """Wait for the lock. Return None once this run holds it, or a description of the holder after the timeout.

        :raises StateError: the lock cannot be used.
        """
        return None

    def describe_current_holder(self) -> str | None:
        """Describe the run that holds the lock at this moment, if any.

        :raises StateError: the lock cannot be used.
        """
        return None

    def check_still_held(self) -> None:
        """Raise ``RequestBlockedError`` if this run has acquired the lock, but another run may have it by now."""

    def release(self) -> None:
        """Release the lock if this run holds it."""


class Reserve(ABC):
    """Holds the trouble, in the format of the state, while the state cannot be written.

    A write is not atomic, so the reserve must hold nothing that guards a member. A damaged reserve counts as empty.
    """

    @abstractmethod
    def read(self) -> State | None:
        """Return the content, or None if the reserve is not in use."""

    @abstractmethod
    def update(self, change: Change) -> State:
        """Apply a change and return the result, or raise ``StateError``."""

    @abstractmethod
    def allocate(self) -> None:
        """Reserve the space, also if a full disk has cut an earlier attempt short."""

    @abstractmethod
    def clear(self) -> None:
        """Empty the reserve, and keep its space."""


class StateBackend(ABC):
    """The stored state of one topology.

    ``location``: where the state is, for users.
    ``group``: a value that is equal for all topologies which see each other's state.
    ``is_remote``: whether other controllers may go on using the state while this one cannot reach it.
    ``write_delay``: the seconds for which runs that learn nothing new may leave their time unwritten.
    ``reserve``: the place for trouble while the state cannot be written, if the back end has one.
    ``warn``: receives the problems that do not make the state unusable.
    """

    location: str
    group: Hashable
    is_remote = False
    write_delay = 0.0
    reserve: Reserve | None = None
    warn: Callable[[Finding], None]

    @abstractmethod
    def clock(self) -> ClockReading:
        """Return the time that all runs which share this state agree on."""

    @abstractmethod
    def read(self, now: ClockReading) -> State | None:
        """Return the state, or None if there is none. A back end may cache the state until :meth:`expire_cache`.

        :raises StateError: the state cannot be read.
        """

    @abstractmethod
    def update(self, change: Change, now: ClockReading, synced: bool) -> State:
        """Apply a change to the newest state, atomically, and return the result. ``change`` may be called again.

        :param synced: whether the change must be durable on return. Otherwise a back end may delay a change that only
            advances the times of the last run.
        :raises StateError: the state cannot be read or written.
        """

    @abstractmethod
    def check_writable(self) -> None:
        """Raise ``StateError`` if an update would fail. Nothing is written."""

    @abstractmethod
    def read_history(self) -> bytes:
        """Return the history, which has one JSON line for each change. It is empty if it cannot be read."""

    @abstractmethod
    def append_history(self, lines: bytes) -> None:
        """Add lines to the history, dropping the oldest if necessary. A failure only causes a warning."""

    @abstractmethod
    def list_states(self, exact: bool) -> Iterator[StoredState]:
        """Yield the state of every topology in the group, including this one.

        :param exact: whether a cached list is not enough.
        :raises StateError: some states may be missing.
        """

    @abstractmethod
    def open_other(self, location: str, topology: str) -> StateBackend:
        """Return the back end of a state that :meth:`list_states` has yielded."""

    @abstractmethod
    def create_lock(self) -> Lock:
        """Return this run's handle on the topology's lock."""

    def expire_cache(self) -> None:  # noqa: B027 - most back ends have no cache
        """Make the next access see what other runs have written."""

    def run_once[T](self, access: Callable[[], T]) -> T:
        """Call a function that reads from this back end and returns JSON data. A replayed run reuses the result."""
        return access()
