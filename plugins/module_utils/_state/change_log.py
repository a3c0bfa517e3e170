# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The history of what was changed: a line of JSON for each change, the oldest first."""

from __future__ import annotations

import json
import os
import socket
import time
from typing import Any, Iterator, List, Sequence, cast

from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import Change, RunEvent
from ansible_collections.selfheal.cluster.plugins.module_utils._state.private_files import (
    open_private,
    replace_file,
)

_NAME = "changes.jsonl"
_LARGEST = 256 * 1024
"""Bytes above which the older half goes."""
_DAYS = 30


def changes(folder: str, most: int) -> List[Change]:
    """The last ones, no older than _DAYS. A line that is damaged is left out.

    :param folder: the topology's own.
    """
    try:
        with open(os.path.join(folder, _NAME), "rb") as file:
            lines = file.read(2 * _LARGEST).splitlines()
    except OSError:
        return []
    return list(_read(lines))[-most:]


def _read(lines: Sequence[bytes]) -> Iterator[Change]:
    oldest = _utc(time.time() - _DAYS * 86400)
    for line in lines:
        try:
            change = json.loads(line)
        except (ValueError, RecursionError):
            continue
        if isinstance(change, dict) and str(change.get("time", "")) >= oldest:
            shown: dict[str, Any] = {key: change.get(key) for key in Change.__annotations__}
            yield cast(Change, shown)


def _utc(wall: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(wall))


def add_changes(folder: str, events: Sequence[RunEvent]) -> None:
    """Append them, each with the time and the process that made them.

    :raises OSError: the file cannot be written.
    """
    run = {"time": _utc(time.time()), "run": f"{os.getpid()}@{socket.gethostname()}"}
    lines = "".join(json.dumps({**run, **event}, separators=(",", ":")) + "\n" for event in events).encode()
    path = os.path.join(folder, _NAME)
    file = open_private(path)
    try:
        size = os.fstat(file).st_size
        if size <= _LARGEST:
            os.pwrite(file, lines, size)
            return
        newer_half = os.pread(file, size, size // 2).partition(b"\n")[2]
    finally:
        os.close(file)
    replace_file(path, newer_half + lines)
