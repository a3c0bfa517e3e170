# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects a state that was restored from a backup.

Such a state lacks the later polls, which may have listed a missing member again, so its absence timers must restart.
Each write records the identity of the file or object that it goes to (``State.container``). A copy cannot keep that.
"""

import os
import stat
import struct
from collections.abc import Mapping
from functools import lru_cache
from typing import Any
lazy import ctypes  # some builds of Python lack it

from ..._kubernetes.names import FIELD_MANAGER
from .clock import ClockReading
from .schema import State

_TOLERANCE = 10.0
"""The seconds that a write may take, including the difference between two clocks."""
_OUTAGE_FACTOR = 4
"""A gap between two runs that is this many times the usual one may hide runs that the state does not show."""
_AT_EMPTY_PATH, _STATX_BTIME, _STATX_SIZE, _BTIME_OFFSET = 0x1000, 0x800, 256, 80


def is_unusual_gap(gap: float, state: State) -> bool:
    """Return True if the gap since the last stored run is much longer than usual.

    The usual gap is the second longest of the last few: one outage does not change it, but a slower schedule does.
    Runs by hand shorten the gaps, so it is at least the schedule's interval.
    """
    interval = min(state.schedule_gaps or (), default=0.0)
    return bool(state.gaps) and gap > _OUTAGE_FACTOR * max(sorted(state.gaps)[-2:][0], interval)


def may_be_from_a_snapshot(state: State, now: ClockReading) -> bool:
    """Return True after a reboot and an unusual gap. A disk that is rolled back keeps the identity of its files."""
    has_rebooted = state.saved is not None and state.saved.boot != now.boot
    return has_rebooted and state.ran is not None and is_unusual_gap(now.seconds - state.ran, state)


def identify_file(file: int) -> dict[str, str]:
    """Return the identity of an open file. It includes times, because a new file often reuses an inode."""
    status, born = os.fstat(file), _read_birth_time(file)
    return {"inode": str(status.st_ino), "born": repr(born) if born else "", "written": str(int(status.st_ctime))}


def is_restored_file(state: State, file: int, now: ClockReading) -> bool:
    """Return True if the state was not written to this open file, but copied into it."""
    recorded, status, born = state.container, os.fstat(file), _read_birth_time(file)
    if not recorded:
        return _was_created_after_saving(state, born or status.st_mtime, now)
    if born and recorded.get("born"):
        return recorded["born"] != repr(born)
    # Kubernetes changes the mode of a volume's files whenever a pod starts, and so their ctime.
    changed = status.st_mtime if status.st_mode & stat.S_IRWXG else status.st_ctime
    written = recorded.get("written", "")
    return recorded.get("inode") != str(status.st_ino) or not written.isdecimal() or changed > int(written) + _TOLERANCE


def identify_object(metadata: Mapping[str, Any]) -> dict[str, str]:
    """Return the identity of a Kubernetes object, which is empty until the object is created."""
    return {"uid": metadata["uid"]} if "uid" in metadata else {}


def is_restored_object(state: State, metadata: Mapping[str, Any], key: str, created: float, now: ClockReading) -> bool:
    """Return True if the object was created from a copy, or if another program wrote the state into it.

    :param key: the key of the state in the object's data.
    :param created: the object's creation time.
    """
    writers = [
        str(entry.get("manager"))
        for entry in metadata.get("managedFields") or ()
        if f"f:{key}" in (entry.get("fieldsV1") or {}).get("f:data", {})
    ]
    if not state.container:  # earlier versions had no fixed field manager if a proxy replaced their User-Agent
        return _was_created_after_saving(state, created, now) or any(one.startswith("kubectl") for one in writers)
    return state.container != identify_object(metadata) or bool(writers and FIELD_MANAGER not in writers)


def _was_created_after_saving(state: State, created: float, now: ClockReading) -> bool:
    """Judge a state that does not identify its container. Only its timers are in doubt, so it must have some."""
    return (
        state.has_running_timers and state.saved is not None and min(created, now.wall) > state.saved.wall + _TOLERANCE
    )


@lru_cache(maxsize=1)
def _load_c_library() -> Any:
    return ctypes.CDLL(None)


def _read_birth_time(file: int) -> float | None:
    """Return when an open file was created, or None if Linux or the file system does not report that."""
    try:
        result = ctypes.create_string_buffer(_STATX_SIZE)
        if _load_c_library().statx(file, b"", _AT_EMPTY_PATH, _STATX_BTIME, result):
            return None
    except ImportError, AttributeError, OSError:
        return None
    seconds, nanoseconds = struct.unpack_from("=qI", result, _BTIME_OFFSET)
    return float(seconds + nanoseconds / 1e9) if struct.unpack_from("=I", result)[0] & _STATX_BTIME else None
