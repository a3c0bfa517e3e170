# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A file beside the state whose space is allocated in advance, so that it can be overwritten on a full disk."""

import os
from collections.abc import Callable, Generator
from contextlib import contextmanager, suppress

from ..document.clock import ClockReading
from ..document.schema import State, decode_state, encode_state
from ..storage.backend import Change, Reserve, StateError
from .directory import create_directory
from .private_files import hold_file_lock, open_private

_FILE = "reserve.json"
_SIZE = 64 * 1024


class ReserveFile(Reserve):
    """While it is not in use, the file has only spaces."""

    def __init__(self, folder: str, clock: Callable[[], ClockReading], owner: int | None) -> None:
        self._folder, self._clock, self._owner = folder, clock, owner
        self._path = os.path.join(folder, _FILE)

    def read(self) -> State | None:
        if os.path.exists(self._path):
            with suppress(StateError), self._open() as file:
                return self._decode(file)
        return None

    def update(self, change: Change) -> State:
        with self._open() as file:
            state = self._decode(file) or State()
            change(state)
            _overwrite(file, encode_state(state, self._clock()))
        return state

    def allocate(self) -> None:
        with suppress(OSError):
            if os.path.getsize(self._path) >= _SIZE:
                return
        self.clear()

    def clear(self) -> None:
        with suppress(StateError), self._open() as file:
            _overwrite(file, b"")

    def _decode(self, file: int) -> State | None:
        with suppress(ValueError):
            return decode_state(os.pread(file, os.fstat(file).st_size, 0), self._clock())
        return None

    @contextmanager
    def _open(self) -> Generator[int]:
        create_directory(self._folder, self._owner)  # refuses a directory in which another user could plant events
        try:
            with hold_file_lock(self._path, self._owner), open(open_private(self._path, self._owner), "rb") as file:
                yield file.fileno()
        except OSError as error:
            raise StateError(f"state file {self._path} (option memory) cannot be written: {error.strerror}") from error


def _overwrite(file: int, content: bytes) -> None:
    with open(file, "wb", closefd=False) as stream:
        stream.write(content.ljust(max(_SIZE, os.fstat(file).st_size)))
