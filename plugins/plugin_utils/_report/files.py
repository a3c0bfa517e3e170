# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes files atomically: a reader sees the old or the new file, never a part of one."""

import contextlib
import os
import stat
import tempfile
import time
from collections.abc import Callable, Generator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ...module_utils._state.directories.private_files import try_to_lock
from ...module_utils._state.storage.backend import StateError

_MAX_DIFF_LENGTH = 100_000
_LOCK_TIMEOUT = 10.0


@dataclass(frozen=True)
class ReportFile:
    """A report file to write.

    ``render``: a function that returns the new text, given the old one.
    ``without_timestamps``: a function that strips timestamps from the text, so that two versions can be compared.
    """

    path: Path
    render: Callable[[str], str]
    mode: int
    without_timestamps: Callable[[str], str]

    def write(self, check_mode: bool) -> tuple[bool, dict[str, Any]]:
        """Write the file, even if only the timestamps in its text have changed.

        :returns: whether anything other than timestamps changed (or would change, in check mode), and the diff.

        :raises OSError: the file cannot be written. An existing file is left intact.
        """
        path = Path(os.path.realpath(self.path))
        with _lock_directory(path.parent):
            before, mode = _read_existing_file(path)
            text = self.render(before or "")
            if not check_mode:
                self._replace_atomically(path, text)
        is_same = before is not None and self.without_timestamps(before) == self.without_timestamps(text)
        changed = not is_same or mode != self.mode
        return changed, _file_diff(str(self.path), before or "", text) if changed else {}

    def _replace_atomically(self, path: Path, text: str) -> None:
        # The suffix must not be .prom: the collector reads each file with that suffix, even a hidden one.
        descriptor, name = tempfile.mkstemp(prefix=f".{path.name}.", suffix=".tmp", dir=path.parent)
        try:
            with os.fdopen(descriptor, "wb") as file:
                file.write(_encode_utf8(text))
                os.fchmod(file.fileno(), self.mode)
            os.replace(name, path)
        except BaseException:
            with contextlib.suppress(OSError):
                os.unlink(name)
            raise


@contextlib.contextmanager
def _lock_directory(directory: Path) -> Generator[None]:
    """Keep two runs from dropping each other's topologies. A report is written even if the lock is not to be had."""
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(OSError, StateError):
            descriptor, end = os.open(directory, os.O_RDONLY), time.monotonic() + _LOCK_TIMEOUT
            stack.callback(os.close, descriptor)
            while not try_to_lock(descriptor) and time.monotonic() < end:
                time.sleep(0.01)
        yield


def _read_existing_file(path: Path) -> tuple[str | None, int]:
    """Return the file's text and mode, or ``(None, 0)`` if it does not exist.

    :raises OSError: the file exists but cannot be read.
    """
    try:
        with path.open("rb") as file:
            mode = stat.S_IMODE(os.fstat(file.fileno()).st_mode)
            return file.read().decode(errors="replace"), mode
    except FileNotFoundError:
        return None, 0


def _encode_utf8(text: str) -> bytes:
    """Encode text as UTF-8, and escape the lone surrogates that node names may contain."""
    return text.encode(errors="backslashreplace")


def _file_diff(path: str, before: str, after: str) -> dict[str, Any]:
    if max(len(before), len(after)) > _MAX_DIFF_LENGTH:
        return {
            "before_header": path,
            "after_header": path,
            "src_larger": _MAX_DIFF_LENGTH,
            "dst_larger": _MAX_DIFF_LENGTH,
        }
    return {"before_header": path, "after_header": path, "before": before, "after": after}
