# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file to which each event of a loop is appended, as a line of JSON."""

import errno
import json
import os
from collections.abc import Callable, Mapping
from typing import Any

from .._model.errors import OptionError
from .._model.findings import Code, Finding
from .._model.results import ModuleResult
from .findings import finding_to_result, format_warnings


class EventsFile:
    """Appends events to a file, which is created with mode 0600 and reopened each time to allow log rotation.

    ``findings``: why events were not written. A full disk does not end a loop.

    :param path: the file's path, or None to write no file.
    :param mask: masks the secrets in an event.
    :raises OptionError: the file cannot be opened.
    """

    def __init__(self, topology: str, path: str | None, mask: Callable[[Any], Any]) -> None:
        self.findings: list[Finding] = []
        self._topology = topology
        self._path = path
        self._mask = mask
        self._has_partial_line = False
        try:
            self._append(b"")
        except OSError as error:
            raise OptionError("events_file", f"{path!r}: {error.strerror}") from error

    def append(self, event: Mapping[str, Any]) -> None:
        line = json.dumps(self._mask({"topology": self._topology, **event})) + "\n"
        # An incomplete line, left by a full disk, must not merge with this one.
        prefix = "\n" if self._has_partial_line else ""
        try:
            self._append((prefix + line).encode())
        except OSError as error:
            cause = f"some events could not be written to events_file: {error.strerror}"
            self.findings = [Finding(cause, Code.LOG_NOT_WRITTEN)]

    def add_findings(self, returned: ModuleResult) -> ModuleResult:
        """Add this file's findings to a loop's result and to its warnings."""
        entries = [*returned.values["findings"], *map(finding_to_result, self.findings)]
        warnings = [*returned.warnings, *format_warnings(self._topology, self.findings)]
        return ModuleResult({**returned.values, "findings": entries}, warnings)

    def _append(self, data: bytes) -> None:
        if self._path is None:
            return
        # Without O_NONBLOCK, opening a FIFO would block until the other end is opened.
        flags = os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_CLOEXEC | os.O_NONBLOCK
        file = os.open(self._path, flags, 0o600)
        try:
            written = os.write(file, data)
        finally:
            os.close(file)
        self._has_partial_line = written < len(data)
        if self._has_partial_line:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
