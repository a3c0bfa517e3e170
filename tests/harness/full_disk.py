# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates a state directory whose disk is full."""

import errno
import json
import os
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path
from unittest import mock

from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories import files as state_file
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.private_files import NEW_SUFFIX


@contextmanager
def disk_full_at_intent() -> Generator[None]:
    replace_file = state_file.replace_file

    def write(path: str, content: bytes, *options: object) -> None:
        if json.loads(content)["intent"]:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        replace_file(path, content, *options)

    with mock.patch.object(state_file, "replace_file", write):
        yield


@contextmanager
def unwritable(folder: Path) -> Generator[None]:
    """Make every process fail to write the state in this folder, which stays readable."""
    obstacle = folder / f"state.json{NEW_SUFFIX}"
    obstacle.mkdir()
    try:
        yield
    finally:
        obstacle.rmdir()
