# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the events file of a reconciliation loop, and prints each new event as a readable line."""

import io
import json
import os
import threading
from collections.abc import Callable, Generator, Iterable
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

from ansible import constants as C
from ansible.utils.display import Display

from ...module_utils._io.text import make_printable
from ...module_utils._results.operations import event_display_name
from .interruption import SignalMaskedThread
lazy from ...module_utils._results.events import repeats_loop_event  # a discovery has no events

_POLL_SECONDS = 0.2
_MAX_READ_BYTES = 1 << 20
"""The maximum number of bytes per read."""

type Observe = Callable[[bytes], None]


class EventTailer:
    """A context manager that shows each event appended to a file, even if the file is rotated.

    :param show: called with each line, from a background thread.
    :param observe: called with each line before it is formatted.

    :raises OSError: the file cannot be opened at its current end.
    """

    def __init__(self, path: Path, show: Callable[[str], None], observe: Observe | None = None) -> None:
        self._path = path
        self._show = show
        self._observe = observe
        self._file = self._open(os.SEEK_END) if path.exists() else None
        self._partial_line = b""
        self._stopped = threading.Event()
        self._thread = SignalMaskedThread(target=self._follow_file)

    def __enter__(self) -> EventTailer:
        self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._stopped.set()
        self._thread.join()
        self._close()

    def _follow_file(self) -> None:
        while not self._stopped.wait(_POLL_SECONDS):
            self._show_next_chunk()
        while self._show_next_chunk():
            pass

    def _show_next_chunk(self) -> bool:
        """Read and print the next part of the events file. Return True if there may be more to read."""
        try:
            file = self._file = self._file or self._open(os.SEEK_SET)
            # Checked before the read, so that the rest of a rotated file is shown before its successor.
            was_rotated = self._was_rotated(file)
            data = file.read(_MAX_READ_BYTES)
        except OSError:
            return False
        if was_rotated and not data:
            self._close()
            return True
        *lines, self._partial_line = (self._partial_line + data).split(b"\n")
        for line in lines:
            if self._observe:
                self._observe(line)
            text = format_event(line)
            if text:
                self._show(text)
        return bool(data)

    def _open(self, whence: int) -> io.FileIO:
        # Without O_NONBLOCK, opening a FIFO would block until the other end is opened. Its seek fails below.
        file = io.FileIO(self._path, opener=lambda path, flags: os.open(path, flags | os.O_NONBLOCK))
        try:
            file.seek(0, whence)
        except OSError:
            file.close()
            raise
        return file

    def _was_rotated(self, file: io.FileIO) -> bool:
        """Whether the file was replaced or truncated."""
        try:
            now = self._path.stat()
        except OSError:
            return False
        return not os.path.samestat(now, os.fstat(file.fileno())) or now.st_size < file.tell()

    def _close(self) -> None:
        if self._file:
            self._file.close()
        self._file, self._partial_line = None, b""


def with_absolute_events_file(arguments: dict[str, Any], directory: str) -> dict[str, Any]:
    """Return a module's arguments, with a relative ``events_file`` resolved from ``directory``."""
    given = arguments.get("events_file")
    if not (given and isinstance(given, str)):
        return arguments
    path = os.path.expanduser(os.path.expandvars(given))
    return {**arguments, "events_file": os.path.join(os.path.abspath(directory), path)}


@contextmanager
def follow_event_files(paths: Iterable[str], observe: Observe | None = None) -> Generator[None]:
    """Print the events that are appended to these files. The run itself reports a file that cannot be opened."""
    with ExitStack() as stack:
        for path in {Path(os.path.expandvars(one)).expanduser().absolute() for one in paths}:
            with suppress(OSError):
                stack.enter_context(EventTailer(path, print_to_stderr, observe))
        yield


def print_to_stderr(line: str) -> None:
    """Print a line to standard error, which appears at once. Standard output is buffered unless it is a terminal."""
    Display().display(line, color=C.config.get_config_value("COLOR_CHANGED"), stderr=True)


def format_event(line: bytes) -> str | None:
    """Format a JSON event as a readable line without control characters. Return None if there is nothing to show."""
    try:
        event: Any = json.loads(line)
        clock = event["time"][11:19]
        if repeats_loop_event(event):
            return None
        word = event_display_name(event["event"], event.get("operation"))
        what = f"{word} {event['node']}" if event["node"] else word
        text = f"{event['topology']} {clock} {what}: {event['reason']}"
    except ValueError, KeyError, TypeError, RecursionError:
        return None
    return make_printable(text)
