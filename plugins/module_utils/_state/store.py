# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file of what is remembered. It is always whole: a new one takes the place of the old one."""

from __future__ import annotations

import contextlib
import os
from typing import Callable, ContextManager, Optional, Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import RunEvent
from ansible_collections.selfheal.cluster.plugins.module_utils._state.change_log import add_changes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.clock import Moment
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directory import MemoryProblem, prepare
from ansible_collections.selfheal.cluster.plugins.module_utils._state.file_lock import locked_briefly
from ansible_collections.selfheal.cluster.plugins.module_utils._state.private_files import replace_file
from ansible_collections.selfheal.cluster.plugins.module_utils._state.schema import (
    DamagedError,
    NewerError,
    Remembered,
    decoded,
    encoded,
)

_NAME = "state.json"
_LARGEST = 64 * 1024 * 1024
_BEHIND = 0
"""The time of a file that lacks what a later run saw. It can be set on a disk that is full."""


def read_state(folder: str) -> bytes:
    """The content of a topology's file.

    :raises OSError: there is none that can be read.
    """
    with open(os.path.join(folder, _NAME), "rb") as file:
        return file.read(_LARGEST)


def was_written_within(seconds: float, folder: str, now: Moment) -> bool:
    """Whether a run has written a topology's file since, or has tried to. That is no matter of its content."""
    try:
        # The other time of a file is _BEHIND if a run could not write it.
        return now.wall - os.stat(os.path.join(folder, _NAME)).st_ctime < seconds
    except OSError:
        return False


class StateFile:
    """
    :param folder: the topology's own.
    :param topology: its name.
    :param warn: takes what users have to know of a file that was of no use.
    """

    def __init__(self, folder: str, topology: str, warn: Callable[[str], None]) -> None:
        self.folder = folder
        self._topology = topology
        self._warn = warn
        self._path = os.path.join(folder, _NAME)

    def read(self, now: Moment) -> Optional[Remembered]:
        """
        :returns: None if there is none, or a damaged one.
        :raises MemoryProblem: it cannot be used.
        """
        try:
            is_behind = os.stat(self._path).st_mtime == _BEHIND
            content = read_state(self.folder)
        except (FileNotFoundError, NotADirectoryError):
            return None
        except OSError as error:
            raise MemoryProblem(f"memory: {self._path} cannot be read: {error.strerror}") from error
        if not content:
            return None
        try:
            state = decoded(content, now)
        except DamagedError:
            self._warn(f"memory: {self._path} is damaged, so what was remembered is lost, and absences count anew")
            return None
        except NewerError as error:
            raise MemoryProblem(
                f"memory: {self._path} is of a newer selfheal.cluster ({error}): update this one or name another folder"
            ) from error
        if is_behind:
            state.forget_looks()
        return state

    def update(self, change: Callable[[Remembered], None], now: Moment, synced: bool) -> Remembered:
        """Read it, change it and write it, while no other process does.

        :param synced: whether it has to be on the disk when this returns.
        :returns: what it holds then.
        :raises MemoryProblem: it cannot be read or written. The old file stays, and later runs do not believe its
            looks: this one may have listed a node that they miss.
        """
        prepare(self.folder)
        try:
            with self._locked():
                state = self.read(now) or Remembered(self._topology)
                change(state)
                replace_file(self._path, encoded(state, now), synced)
            return state
        except MemoryProblem:
            self._mark_as_behind()
            raise
        except OSError as error:
            self._mark_as_behind()
            raise MemoryProblem(f"memory: {self.folder} cannot be written to: {error.strerror}") from error

    def add_changes(self, events: Sequence[RunEvent]) -> None:
        """Add them to the history, which no decision depends on."""
        try:
            with self._locked():
                add_changes(self.folder, events)
        except OSError as error:
            self._warn(f"memory: the history in {self.folder} cannot be written: {error.strerror}")

    def _locked(self) -> ContextManager[None]:
        return locked_briefly(os.path.join(self.folder, "state.lock"))

    def _mark_as_behind(self) -> None:
        with contextlib.suppress(OSError):
            os.utime(self._path, (_BEHIND, _BEHIND))
