# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers to create, atomically replace and lock files that only their owner can read."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import time
from typing import Iterator

from .directory import StateError

_LOCK_HELD_ERRNOS = (errno.EACCES, errno.EAGAIN)
_LOCK_TIMEOUT = 2.0
"""Seconds to wait for another process that reads and writes one small file."""
_RETRY_INTERVAL = 0.005


def open_private(path: str) -> int:
    """Open a file for reading and writing, and create it if it is missing."""
    return os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC | os.O_NOFOLLOW, 0o600)


def replace_file(path: str, content: bytes, synced: bool = False) -> None:
    """Replace a file atomically. With ``synced``, the new content is on the disk when this returns."""
    new = f"{path}.new"
    try:
        with open(new, "wb", opener=_private_opener) as file:
            file.write(content)
            if synced:
                file.flush()
                os.fsync(file.fileno())
        os.replace(new, path)
    except OSError:
        with contextlib.suppress(OSError):
            os.unlink(new)
        raise
    if synced:
        _sync_folder(os.path.dirname(path))


def _private_opener(path: str, flags: int) -> int:
    return os.open(path, flags | os.O_NOFOLLOW, 0o600)


def _sync_folder(folder: str) -> None:
    """Flush a directory, which makes a rename in it durable."""
    file = os.open(folder, os.O_RDONLY)
    try:
        os.fsync(file)
    finally:
        os.close(file)


def try_to_lock(file: int, shared: bool = False) -> bool:
    """Lock the file without waiting. Return False if another process holds the lock.

    :raises StateError: the file system does not support locks.
    """
    try:
        fcntl.flock(file, (fcntl.LOCK_SH if shared else fcntl.LOCK_EX) | fcntl.LOCK_NB)
    except OSError as error:
        if error.errno in _LOCK_HELD_ERRNOS:
            return False
        raise StateError(
            f"the state directory (option memory) does not support file locks ({error.strerror}), which is common on "
            "network file systems. Use a directory on a local disk"
        ) from error
    return True


@contextlib.contextmanager
def hold_file_lock(path: str) -> Iterator[None]:
    """Hold a file lock briefly, while the caller reads and writes a file.

    :raises StateError: another process holds the lock for too long, or the file system does not support locks.
    """
    file = open_private(path)
    try:
        end = time.monotonic() + _LOCK_TIMEOUT
        while not try_to_lock(file):
            if time.monotonic() > end:
                raise StateError(
                    f"another process has held the lock file {path} (option memory) for {_LOCK_TIMEOUT:g} s"
                )
            time.sleep(_RETRY_INTERVAL)
        yield
    finally:
        os.close(file)
