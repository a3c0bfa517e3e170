# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The back end that keeps a topology's state in files, in its own subdirectory of the state directory."""

import contextlib
import errno
import math
import os
import shlex
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from functools import partial

from ..._model.findings import Finding
from ..document.clock import ClockReading, format_utc
from ..document.clock import now as local_time
from ..document.restores import identify_file, is_restored_file, may_be_from_a_snapshot
from ..document.schema import DamagedStateError, NewerVersionError, State, decode_state, encode_state
from ..storage.backend import Change, Lock, LostStateError, StateBackend, StateError, StoredState
from .directory import (
    COPY_FILE,
    MAX_STATE_BYTES,
    STATE_FILE,
    check_directory,
    check_free_space,
    create_directory,
    find_directories_by_name,
    find_existing_parent,
    read_state,
)
from .lock import FileLock
from .private_files import NEW_SUFFIX, hold_file_lock, open_private, replace_file, set_modification_time
from .reserve import ReserveFile

_HISTORY_FILE = "changes.jsonl"
_MAX_HISTORY_BYTES = 256 * 1024
"""When the history exceeds this size, its older half is dropped."""
_OUTDATED_MTIME = 0
"""The mtime that marks a state file as outdated after a failed write. It can be set even on a full disk."""
_TRANSIENT_ERRORS = (errno.EMFILE, errno.ENFILE, errno.ENOMEM, errno.EIO, errno.ESTALE)
"""Errors that can appear in the middle of a run, and do not mean that the state directory is absent."""


class StateFiles(StateBackend):
    """The files in a topology's own directory.

    :param owner: the user who owns the directory, if root uses the directory of another user.
    """

    def __init__(self, folder: str, clock: Callable[[], ClockReading] = local_time, owner: int | None = None) -> None:
        self.location = folder
        self.group = os.path.dirname(folder)
        self.reserve = ReserveFile(folder, clock, owner)
        self._clock = clock
        self._owner = owner
        self._path, self._copy = os.path.join(folder, STATE_FILE), os.path.join(folder, COPY_FILE)

    @classmethod
    def of_any_user(cls, folder: str, clock: Callable[[], ClockReading]) -> StateFiles:
        """Open a directory, which root may use or create on behalf of its owner, or raise OSError."""
        nearest = find_existing_parent(folder)
        owner = os.stat(nearest, follow_symlinks=nearest != folder).st_uid
        return cls(folder, clock, None if owner == os.geteuid() else owner)

    def clock(self) -> ClockReading:
        return self._clock()

    def create_lock(self) -> Lock:
        return FileLock(self.location, format_utc(self.clock().wall), self._owner)

    def read(self, now: ClockReading) -> State | None:
        """Return the stored state. A new state must not take the place of a damaged one, as it would after an edit."""
        state = self._read_file_or_copy(now)
        if not state:
            directory, name = os.path.split(self.location)
            with contextlib.suppress(OSError):
                for folder in find_directories_by_name(directory, name.rpartition("-")[0]):
                    self._check_not_lost(folder, now)
        return state

    def _check_not_lost(self, folder: str, now: ClockReading) -> None:
        other = StateFiles(folder)
        other.warn = lambda _finding: None
        try:
            other._read_file_or_copy(now)
        except LostStateError:
            raise
        except StateError:
            return

    def _read_file_or_copy(self, now: ClockReading) -> State | None:
        problems = []
        for path in (self._path, self._copy):
            try:
                with open(path, "rb") as file:
                    content = file.read(MAX_STATE_BYTES)
                    state = decode_state(content, now)
                    if path == self._path:
                        self._restart_doubtful_timers(state, file.fileno(), now)
                        return state
            except FileNotFoundError, NotADirectoryError:
                continue
            except OSError as error:
                raise StateError(f"state file {path} (option memory) cannot be read: {error.strerror}") from error
            except NewerVersionError as error:
                raise StateError(
                    f"state file {path} (option memory) was written by a newer selfheal.cluster ({error}). Update the "
                    "collection, or use another directory"
                ) from error
            except DamagedStateError:
                is_cut = len(content) >= MAX_STATE_BYTES
                problems.append(f"exceeds the limit of {MAX_STATE_BYTES >> 20} MiB" if is_cut else "is damaged")
                continue
            state.reset_polls()  # a write may have failed between the two files
            if problems:
                self.warn(Finding.from_template("state.state_reset.damaged", path=str(self._path), problem=problems[0]))
            return state
        if problems:
            raise LostStateError(
                f"state file {self._path} (option memory) {problems[0]}, and has no usable copy. To reset the state, "
                f"which also ends a pause and all maintenance, run `{_delete_command(self.location)}`"
            )
        return None

    def _restart_doubtful_timers(self, state: State, file: int, now: ClockReading) -> None:
        """Discard the polls if later runs may have seen what the file does not show."""
        if os.fstat(file).st_mtime == _OUTDATED_MTIME or may_be_from_a_snapshot(state, now):
            state.reset_polls()
        elif is_restored_file(state, file, now):
            if state.has_running_timers:
                self.warn(Finding.from_template("state.state_reset.restored", path=self.location))
            state.reset_polls()

    def update(self, change: Change, now: ClockReading, synced: bool) -> State:
        """Read, change and write the state under a lock.

        After a failure the old file is kept, but later runs discard its poll history, because a node recorded there as
        absent may have reappeared.
        """
        create_directory(self.location, self._owner)
        try:
            with self._hold_state_lock():
                state = self.read(now) or State()
                change(state)
                state.container = self._create_next_file()
                content, is_paused = encode_state(state, now), bool(state.pause and state.pause.until > now.wall)
                replace_file(self._path, content, synced, self._owner)
                # A power loss can empty both files if neither was flushed.
                replace_file(self._copy, content, synced or is_paused, self._owner)
            return state
        except StateError:
            self._mark_file_as_outdated()
            raise
        except OSError as error:
            self._mark_file_as_outdated()
            raise StateError(
                f"state directory {self.location} (option memory) cannot be written to: {error.strerror}"
            ) from error

    def check_writable(self) -> None:
        check_free_space(self.location)
        if self._owner is None:
            check_directory(self.location)

    def read_history(self) -> bytes:
        try:
            with open(os.path.join(self.location, _HISTORY_FILE), "rb") as file:
                return file.read(2 * _MAX_HISTORY_BYTES)
        except OSError:
            return b""

    def append_history(self, lines: bytes) -> None:
        try:
            with self._hold_state_lock():
                self._append_or_trim_history(lines)
        except OSError as error:
            self.warn(Finding.from_template("state.log_not_written", path=self.location, problem=error.strerror))

    def list_states(self, exact: bool) -> Iterator[StoredState]:
        directory = os.path.dirname(self.location)
        try:
            with os.scandir(directory) as entries:
                folders = [entry.path for entry in entries]
        except OSError as error:
            if error.errno not in _TRANSIENT_ERRORS:
                return  # the last update has reported the error
            raise StateError(
                f"state directory {directory} (option memory) cannot be listed: {error.strerror}"
            ) from error
        for folder in folders:
            try:
                content: bytes | None = read_state(folder)
            except FileNotFoundError, NotADirectoryError:
                continue  # its first run has not written it yet
            except OSError:
                content = None
            yield StoredState(folder, content, partial(self._age, folder), _delete_command(folder))

    def open_other(self, location: str, topology: str) -> StateBackend:
        try:
            return StateFiles.of_any_user(location, self._clock)
        except OSError as error:
            raise StateError(f"state directory {location} cannot be opened: {error.strerror}") from error

    def _age(self, folder: str) -> float:
        try:
            # Use ctime, because a failed write sets mtime to _OUTDATED_MTIME.
            return self.clock().wall - os.stat(os.path.join(folder, STATE_FILE)).st_ctime
        except OSError:
            return math.inf

    def _append_or_trim_history(self, lines: bytes) -> None:
        path = os.path.join(self.location, _HISTORY_FILE)
        file = open_private(path, self._owner)
        try:
            size = os.fstat(file).st_size
            if size <= _MAX_HISTORY_BYTES:
                os.pwrite(file, lines, size)
                return
            newer_half = os.pread(file, size, size // 2).partition(b"\n")[2]
        finally:
            os.close(file)
        replace_file(path, newer_half + lines, owner=self._owner)

    def _create_next_file(self) -> dict[str, str]:
        """Create the file that will replace the state file, and return its identity."""
        file = open_private(f"{self._path}{NEW_SUFFIX}", self._owner)
        try:
            return identify_file(file)
        finally:
            os.close(file)

    def _hold_state_lock(self) -> AbstractContextManager[None]:
        return hold_file_lock(os.path.join(self.location, "state.lock"), self._owner)

    def _mark_file_as_outdated(self) -> None:
        with contextlib.suppress(OSError):
            set_modification_time(self._path, _OUTDATED_MTIME, self._owner)


def _delete_command(folder: str) -> str:
    return f"rm -r {shlex.quote(folder)}"
