# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file lock that lets only one run at a time change a cluster whose state is in a directory."""

import asyncio
import contextlib
import json
import os

from ..storage.backend import Lock, StateError
from ..storage.jobs import controller_name, describe_process
from .directory import create_directory
from .private_files import open_private, try_to_lock

_RETRY_INTERVAL = 0.1
_MAX_BYTES = 4096


class FileLock(Lock):
    """A lock that is released when the process exits. The lock file identifies the process that holds the lock.

    :param folder: the topology's own directory.
    :param began: this run's start time, which is shown to other runs that wait for the lock.
    :param owner: the user who owns the directory, if that is not the current user.
    """

    def __init__(self, folder: str, began: str, owner: int | None = None) -> None:
        self._path = os.path.join(folder, "turn.lock")
        self._owner = owner
        self._began = began
        self._file: int | None = None
        self._marked: int | None = None
        self.was_contended = False

    def note_last_acquired_time(self) -> None:
        self.was_contended = False
        with contextlib.suppress(StateError):  # acquire() reports it
            self._marked = None if self.describe_current_holder() else _read_last_acquired_time(self._path)

    async def acquire(self, timeout: float) -> str | None:
        if self._file is not None:
            return None
        now = asyncio.get_running_loop().time
        end = now() + timeout
        try:
            create_directory(os.path.dirname(self._path), self._owner)
            file = open_private(self._path, self._owner)
            try:
                while not try_to_lock(file):
                    if now() >= end:
                        return _describe_holder(os.pread(file, _MAX_BYTES, 0))
                    await asyncio.sleep(_RETRY_INTERVAL)
                self._file = file
            finally:
                if self._file is None:
                    os.close(file)
        except OSError as error:
            raise StateError(f"lock file {self._path} (option memory) cannot be opened: {error.strerror}") from error
        self.was_contended = self._marked != _read_last_acquired_time(self._path)
        holder = json.dumps([os.getpid(), controller_name(), self._began]).encode()
        with contextlib.suppress(OSError):  # the lock is held even if a full disk prevents this write
            os.pwrite(file, holder, 0)
            os.ftruncate(file, len(holder))
        return None

    def describe_current_holder(self) -> str | None:
        try:
            file = os.open(self._path, os.O_RDONLY | os.O_CLOEXEC | os.O_NOFOLLOW)
        except OSError:
            return None
        try:
            return None if try_to_lock(file, shared=True) else _describe_holder(os.pread(file, _MAX_BYTES, 0))
        finally:
            os.close(file)

    def release(self) -> None:
        if self._file is not None:
            os.close(self._file)
            self._file = None


def _read_last_acquired_time(path: str) -> int:
    """Return when a run last acquired the lock, or 0. The file is empty until the first run has acquired it."""
    try:
        status = os.stat(path)
    except OSError:
        return 0
    return status.st_mtime_ns if status.st_size else 0


def _describe_holder(holder: bytes) -> str:
    try:
        pid, host, began = json.loads(holder)
        return f"{describe_process(int(pid), str(host))} (started at {began})"
    except ValueError, TypeError:
        return "another process"
