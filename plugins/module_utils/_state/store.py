# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes a topology's state file, and falls back to in-memory state while the file is unusable."""

from __future__ import annotations

import contextlib
import os
from typing import Callable, ContextManager, Optional

from .clock import ClockReading
from .directory import StateError, create_directory
from .private_files import hold_file_lock, replace_file
from .schema import DamagedStateError, NewerVersionError, State, decode_state, encode_state

_FILE_NAME = "state.json"
_MAX_BYTES = 64 * 1024 * 1024
_UNUSABLE_CONSEQUENCE = (
    "Until this is fixed, this run's state is not shared with other runs, and the absence timers of missing members "
    "restart from zero"
)
_OUTDATED_MTIME = 0
"""The mtime that marks a state file as outdated after a failed write. It can be set even on a full disk."""


def read_state(folder: str) -> bytes:
    """Return the content of a topology's state file, or raise OSError."""
    with open(os.path.join(folder, _FILE_NAME), "rb") as file:
        return file.read(_MAX_BYTES)


def was_state_file_written_within(seconds: float, folder: str, now: ClockReading) -> bool:
    """Return True if a run wrote the state file, or tried to, within these seconds. The content is not read."""
    try:
        # Use ctime, because a failed write sets mtime to _OUTDATED_MTIME.
        return now.wall - os.stat(os.path.join(folder, _FILE_NAME)).st_ctime < seconds
    except OSError:
        return False


class StateFile:
    """The file ``state.json`` in a topology's directory. Non-fatal problems are reported through ``warn``."""

    def __init__(self, folder: str, topology: str, warn: Callable[[str], None]) -> None:
        self.folder = folder
        self._topology = topology
        self._warn = warn
        self._path = os.path.join(folder, _FILE_NAME)

    def read(self, now: ClockReading) -> Optional[State]:
        """Return the stored state, or None if the file is missing or damaged.

        :raises StateError: the file is unreadable or was written by a newer version.
        """
        try:
            is_outdated = os.stat(self._path).st_mtime == _OUTDATED_MTIME
            content = read_state(self.folder)
        except (FileNotFoundError, NotADirectoryError):
            return None
        except OSError as error:
            raise StateError(f"state file {self._path} (option memory) cannot be read: {error.strerror}") from error
        if not content:
            return None
        try:
            state = decode_state(content, now)
        except DamagedStateError:
            self._warn(
                f"state file {self._path} (option memory) is damaged. Its content is discarded, and the absence "
                "timers of missing members restart from zero"
            )
            return None
        except NewerVersionError as error:
            raise StateError(
                f"state file {self._path} (option memory) was written by a newer selfheal.cluster ({error}). Update "
                "the collection, or use another directory"
            ) from error
        if is_outdated:
            state.reset_polls()
        return state

    def update(self, change: Callable[[State], None], now: ClockReading, synced: bool) -> State:
        """Read, change and write the state under a lock, and return the new state.

        :raises StateError: the file cannot be read or written. The old file is kept, but later runs discard its poll
            history, because a node recorded there as absent may have reappeared.
        """
        create_directory(self.folder)
        try:
            with self._hold_state_lock():
                state = self.read(now) or State(self._topology)
                change(state)
                replace_file(self._path, encode_state(state, now), synced)
            return state
        except StateError:
            self._mark_file_as_outdated()
            raise
        except OSError as error:
            self._mark_file_as_outdated()
            raise StateError(
                f"state directory {self.folder} (option memory) cannot be written to: {error.strerror}"
            ) from error

    def write_history(self, write: Callable[[str], None]) -> None:
        """Call ``write`` with the state directory while holding the lock, to update the history of changes.

        A failure only causes a warning, because no decision depends on the history.
        """
        try:
            with self._hold_state_lock():
                write(self.folder)
        except OSError as error:
            self._warn(f"the change history in {self.folder} (option memory) cannot be written: {error.strerror}")

    def _hold_state_lock(self) -> ContextManager[None]:
        return hold_file_lock(os.path.join(self.folder, "state.lock"))

    def _mark_file_as_outdated(self) -> None:
        with contextlib.suppress(OSError):
            os.utime(self._path, (_OUTDATED_MTIME, _OUTDATED_MTIME))


class StateStore:
    """Holds a topology's current state, and writes each update to the state file if that file is usable.

    ``file_problem``: the last error that made the file unusable.
    """

    def __init__(
        self, topology: str, file: Optional[StateFile], clock: Callable[[], ClockReading], warn: Callable[[str], None]
    ) -> None:
        self.clock = clock
        self.file = file  # None while it is unusable
        self.file_problem = ""
        self.state = State(topology)
        self._configured_file = file
        self._warn = warn
        self._has_unwritten = False
        try:
            self.state = (file.read(clock()) if file else None) or self.state
        except StateError as error:
            self._fall_back_to_in_memory_state(error)

    def reenable_state_file(self) -> None:
        """Make the next update try the state file again after an earlier failure."""
        self.file = self._configured_file

    def read_latest_state(self) -> Optional[State]:
        """Read the state file again, or return None if that fails. The next update reports the error."""
        try:
            return self._configured_file.read(self.clock()) if self._configured_file else None
        except StateError:
            return None

    def update(self, change: Callable[[State], None], now: Optional[ClockReading] = None, synced: bool = False) -> None:
        """Apply a change to the newest state. With ``synced``, wait until the write has reached the disk."""
        now = now or self.clock()

        def merge_unsaved_state_and_update(stored: State) -> None:
            if self._has_unwritten:
                stored.merge_unsaved_state(self.state)
            change(stored)

        if self.file:
            try:
                self.state = self.file.update(merge_unsaved_state_and_update, now, synced)
                self._has_unwritten = False
                return
            except StateError as error:
                self._fall_back_to_in_memory_state(error)
        change(self.state)
        self._has_unwritten = True

    def _fall_back_to_in_memory_state(self, error: StateError) -> None:
        """Warn that the state file is unusable, and keep the state in memory from now on.

        The state starts from the file's content if that is still readable, plus the updates that could not be written.
        """
        self._warn(f"{error}. {_UNUSABLE_CONSEQUENCE}")
        self.file, self.file_problem = None, str(error)
        stored = self.read_latest_state()
        if not self._has_unwritten:
            # Discard the polls: while the file is unusable, no run can record that a node is listed again.
            self.state = stored or self.state
            self.state.reset_polls()
        elif stored:
            stored.merge_unsaved_state(self.state)
            stored.polls = self.state.polls
            self.state = stored
