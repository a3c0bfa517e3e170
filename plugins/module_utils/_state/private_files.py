# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files that only their owner can read."""

from __future__ import annotations

import contextlib
import os


def open_private(path: str) -> int:
    """Open it to read and write it, and make it if need be."""
    return os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC | os.O_NOFOLLOW, 0o600)


def replace_file(path: str, content: bytes, synced: bool = False) -> None:
    """Put a new file in the place of the old one, so that there always is a whole one.

    :param synced: whether it has to be on the disk when this returns.
    """
    new = f"{path}.new"
    try:
        with open(new, "wb", opener=_private) as file:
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


def _private(path: str, flags: int) -> int:
    return os.open(path, flags | os.O_NOFOLLOW, 0o600)


def _sync_folder(folder: str) -> None:
    """A new name is on the disk once its folder is."""
    file = os.open(folder, os.O_RDONLY)
    try:
        os.fsync(file)
    finally:
        os.close(file)
