# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whose turn it is to change a cluster: one run at a time."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import socket
from typing import Optional

from ansible_collections.selfheal.cluster.plugins.module_utils._state.directory import MemoryProblem, prepare
from ansible_collections.selfheal.cluster.plugins.module_utils._state.file_lock import try_to_lock
from ansible_collections.selfheal.cluster.plugins.module_utils._state.private_files import open_private

_PAUSE = 0.1
_LONGEST = 4096


class Turn:
    """A lock that ends with its process. Who holds it is written in its file.

    ``was_anothers``: whether another run had it between the last look and our turn, and may have changed the cluster.

    :param folder: the topology's own.
    :param began: the time in words at which this run began, for those who wait.
    """

    def __init__(self, folder: str, began: str) -> None:
        self._path = os.path.join(folder, "turn.lock")
        self._began = began
        self._file: Optional[int] = None
        self._last: Optional[int] = None
        self.was_anothers = False

    def look(self) -> None:
        """Note when a run last had it, since the cluster is read now.

        :raises MemoryProblem: there are no locks in this folder.
        """
        self.was_anothers = False
        self._last = None if self.holder() else _when(self._path)

    async def take(self, patience: float) -> Optional[str]:
        """Wait for it.

        :param patience: seconds.
        :returns: None once it is ours, or else who has held it all the time.
        :raises MemoryProblem: there are no locks in this folder.
        """
        now = asyncio.get_running_loop().time
        end = now() + patience
        try:
            prepare(os.path.dirname(self._path))
            file = open_private(self._path)
            try:
                while not try_to_lock(file):
                    if now() >= end:
                        return _in_words(os.pread(file, _LONGEST, 0))
                    await asyncio.sleep(_PAUSE)
                self._file = file
            finally:
                if self._file is None:
                    os.close(file)
        except OSError as error:
            raise MemoryProblem(f"memory: {self._path}: {error.strerror}") from error
        self.was_anothers = self._last != _when(self._path)
        holder = json.dumps([os.getpid(), socket.gethostname(), self._began]).encode()
        with contextlib.suppress(OSError):  # on a full disk it is our turn all the same
            os.pwrite(file, holder, 0)
            os.ftruncate(file, len(holder))
        return None

    def holder(self) -> Optional[str]:
        """Who has it now, if anybody has. It can be taken by others meanwhile.

        :raises MemoryProblem: there are no locks in this folder.
        """
        try:
            file = os.open(self._path, os.O_RDONLY | os.O_CLOEXEC | os.O_NOFOLLOW)
        except OSError:
            return None
        try:
            return None if try_to_lock(file, shared=True) else _in_words(os.pread(file, _LONGEST, 0))
        finally:
            os.close(file)

    def end(self) -> None:
        if self._file is not None:
            os.close(self._file)
            self._file = None


def _when(path: str) -> int:
    """When a run last took its turn, 0 if none ever did. Who comes first makes the file, and writes to it then."""
    try:
        found = os.stat(path)
    except OSError:
        return 0
    return found.st_mtime_ns if found.st_size else 0


def _in_words(holder: bytes) -> str:
    try:
        pid, host, began = json.loads(holder)
        return f"process {int(pid)} on {host}, which began at {began}"
    except (ValueError, TypeError):
        return "another process"
