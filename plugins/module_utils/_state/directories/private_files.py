# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers to create, atomically replace and lock files that only their owner can read.

With ``owner``, root works in the directory of that user, such as the user of a schedule. New files then belong to that
user, and nothing that the user puts in the directory can redirect a write.
"""

import contextlib
import errno
import fcntl
import os
import stat
import time
from collections.abc import Generator

from ..storage.backend import StateError

NEW_SUFFIX = ".new"
"""Ends the name of the temporary file that :func:`replace_file` writes to. It may already exist."""
_LOCK_HELD_ERRNOS = (errno.EACCES, errno.EAGAIN)
_LOCK_TIMEOUT = 2.0
"""Seconds to wait for another process that reads and writes one small file."""
_RETRY_INTERVAL = 0.005


def open_private(path: str, owner: int | None = None) -> int:
    """Open a file for reading and writing, and create it if it is missing."""
    with _locate(path, owner) as (name, folder):
        return _open(name, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, folder)


def replace_file(
    path: str, content: bytes, synced: bool = False, owner: int | None = None, mode: int | None = None
) -> None:
    """Replace a file atomically. With ``synced``, the new content is on the disk when this returns."""
    with _locate(path, owner) as (name, folder):
        new = f"{name}{NEW_SUFFIX}"
        try:
            with open(new, "wb", opener=lambda one, flags: _open(one, flags & ~os.O_TRUNC, folder)) as file:
                file.truncate()
                file.write(content)
                if mode:
                    os.fchmod(file.fileno(), mode)
                if synced:
                    file.flush()
                    os.fsync(file.fileno())
            os.replace(new, name, src_dir_fd=folder, dst_dir_fd=folder)
        except OSError:
            with contextlib.suppress(OSError):
                os.unlink(new, dir_fd=folder)
            raise
    if synced:
        _sync_folder(os.path.dirname(path))


def create_directory_for(path: str, owner: int) -> None:
    """Create a directory and its missing parents for another user, within a directory of that user."""
    if os.path.lexists(path):
        return
    create_directory_for(os.path.dirname(path), owner)
    with _locate(path, owner) as (name, folder), contextlib.suppress(FileExistsError):
        os.mkdir(name, 0o700, dir_fd=folder)
        new = os.open(name, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC, dir_fd=folder)
        try:
            os.fchown(new, owner, os.stat(os.pardir, dir_fd=new).st_gid)
        finally:
            os.close(new)


def set_modification_time(path: str, seconds: int, owner: int | None = None) -> None:
    with _locate(path, owner) as (name, folder):
        os.utime(name, (seconds, seconds), dir_fd=folder, follow_symlinks=False)


@contextlib.contextmanager
def _locate(path: str, owner: int | None) -> Generator[tuple[str, int | None]]:
    """Yield a name for the file, and the open directory to which the name is relative, if there is an ``owner``."""
    if owner is None:
        yield path, None
        return
    folder = os.open(os.path.dirname(path), os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        if os.fstat(folder).st_uid != owner:
            raise PermissionError(errno.EPERM, "the directory has changed its owner")
        yield os.path.basename(path), folder
    finally:
        os.close(folder)


def _open(name: str, flags: int, folder: int | None) -> int:
    file = os.open(name, flags | os.O_NOFOLLOW | os.O_NONBLOCK, 0o600, dir_fd=folder)
    try:
        if folder is not None:
            _give_to_owner_of_folder(file, os.fstat(folder))
    except OSError:
        os.close(file)
        raise
    return file


def _give_to_owner_of_folder(file: int, folder: os.stat_result) -> None:
    status = os.fstat(file)
    is_new = status.st_uid == os.geteuid() and not status.st_size
    if not stat.S_ISREG(status.st_mode) or status.st_nlink != 1 or not (is_new or status.st_uid == folder.st_uid):
        raise PermissionError(errno.EPERM, "the directory has a file that no run created")
    if is_new:
        os.fchown(file, folder.st_uid, folder.st_gid)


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
def hold_file_lock(path: str, owner: int | None = None) -> Generator[None]:
    """Hold a file lock briefly, while the caller reads and writes a file.

    :raises StateError: another process holds the lock for too long, or the file system does not support locks.
    """
    file = open_private(path, owner)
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
