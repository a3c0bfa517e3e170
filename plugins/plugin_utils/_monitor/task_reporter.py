# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the health files for a loop that has its own Ansible task, where the runner's monitor cannot.

Such a task can fail before its loop starts, or run the loop as an ordinary module, which reports only its events.
"""

import json
import os
from collections.abc import Generator
from contextlib import contextmanager, suppress

from ...module_utils._model.errors import add_topology_prefix
from .health_files import HealthFiles, hang_seconds


class TaskReporter:
    def __init__(self, files: HealthFiles, topology: str, duration: float) -> None:
        self._files, self._topology, self._duration = files, topology, duration
        self._is_module = False

    @contextmanager
    def running_module(self) -> Generator[None]:
        """Count the module as responsive until its duration is over, because its progress is not visible."""
        process, self._is_module = str(os.getpid()), True
        self._files.mark_alive(process, self._duration + hang_seconds())
        try:
            yield
        finally:
            self._files.mark_ended(process)

    def record_event(self, line: bytes) -> None:
        """Record a line of the events file, in which the module has masked the secrets."""
        if not self._is_module:  # the runner's monitor reports the rounds
            return
        with suppress(ValueError, KeyError, TypeError):
            event = json.loads(line)
            if event["topology"] == self._topology and event["event"] in ("round_failed", "recovered"):
                self._files.mark_outcome(self._topology, event["reason"] if event["event"] == "round_failed" else None)

    def record_invalid_option(self, problem: str) -> None:
        """Record why the loop cannot start. The message must not quote the value of a variable."""
        self._files.mark_loop_failed(self._topology, problem.removeprefix(add_topology_prefix(self._topology, "")))

    def record_failed_task(self) -> None:
        """Record that the loop is down, without the task's message: a template's error may quote a secret."""
        if not self._files.is_failing(self._topology):
            self._files.mark_loop_failed(self._topology, "its task has failed. The pod's log has the cause")
