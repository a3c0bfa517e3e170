# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Locks between processes of one host, which end with the process that holds them."""

from __future__ import annotations

import errno
import fcntl
import os
import time
from contextlib import contextmanager
from typing import Iterator

from ansible_collections.selfheal.cluster.plugins.module_utils._state.directory import MemoryProblem
from ansible_collections.selfheal.cluster.plugins.module_utils._state.private_files import open_private

_HELD = (errno.EACCES, errno.EAGAIN)
_PATIENCE = 2.0
"""Seconds to wait for another process that reads and writes one small file."""
_PAUSE = 0.005


def try_to_lock(file: int, shared: bool = False) -> bool:
    """
    :param shared: whether others may have it too, if they share it.
    :returns: whether it is ours now; not if another process holds it.
    :raises MemoryProblem: there are no locks in this folder.
    """
    try:
        fcntl.flock(file, (fcntl.LOCK_SH if shared else fcntl.LOCK_EX) | fcntl.LOCK_NB)
    except OSError as error:
        if error.errno in _HELD:
            return False
        raise MemoryProblem(
            f"memory: files in that folder cannot be locked ({error.strerror}), as in some network file systems: name "
            "a folder on a disk of this host"
        ) from error
    return True


@contextmanager
def locked_briefly(path: str) -> Iterator[None]:
    """Hold the lock for as long as it takes to read and write a file.

    :raises MemoryProblem: another process has held it for too long, or there are no locks.
    """
    file = open_private(path)
    try:
        end = time.monotonic() + _PATIENCE
        while not try_to_lock(file):
            if time.monotonic() > end:
                raise MemoryProblem(f"memory: another process has held {path} for {_PATIENCE:g} s")
            time.sleep(_PAUSE)
        yield
    finally:
        os.close(file)
