# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A child ``ansible-playbook`` that runs one topology's hook for a series of events."""

import os
import subprocess
import tempfile
import time
from collections.abc import Callable, Generator, Mapping
from contextlib import closing, contextmanager
from pathlib import Path
from typing import IO, Any

from ansible import constants as C

from ...module_utils._io.secrets import mask_tracked_secrets
from .._inventory.vault import MEMORY_DIRECTORY
from .._topology.hook_variables import explain_undefined_variable
from .command_line import CommandLine
from .hook import Hook
from .mailbox import POLL_SECONDS, PREFIX, Mailbox, remove_leftovers

_START_TIMEOUT = 120.0
_EXIT_TIMEOUT = 2.0


@contextmanager
def start_hook_process(command: CommandLine, hook: Hook, show: Callable[[str], object]) -> Generator[HookProcess]:
    """Run the playbook during the block, or raise OSError. ``show`` receives each line of its output."""
    in_memory = MEMORY_DIRECTORY if os.access(MEMORY_DIRECTORY, os.W_OK) else C.DEFAULT_LOCAL_TMP
    remove_leftovers(Path(in_memory))
    with (
        tempfile.TemporaryDirectory(prefix=PREFIX, dir=in_memory, ignore_cleanup_errors=True) as private,
        open(Path(private, "output"), "wb") as output,
        open(Path(private, "output"), encoding="utf-8", errors="replace") as lines,
    ):
        running = None
        try:
            with closing(Mailbox(Path(private))) as mailbox:
                process = subprocess.Popen(  # noqa: S603
                    command.build(hook, mailbox.directory),
                    cwd=command.directory,
                    env=command.environment,
                    stdin=subprocess.DEVNULL,
                    stdout=output,
                    stderr=output,
                    start_new_session=True,
                )
                running = HookProcess(process, mailbox, hook.timeout, lines, show)
                yield running
        finally:
            if running:
                running.end()


class HookProcess:
    def __init__(
        self,
        process: subprocess.Popen[bytes],
        mailbox: Mailbox,
        timeout: float,
        lines: IO[str],
        show: Callable[[str], object],
    ) -> None:
        self._process, self._mailbox, self._timeout, self._lines, self._show = process, mailbox, timeout, lines, show
        self._is_busy = True
        self._undefined = ""

    def deliver(self, build_event: Callable[[], Mapping[str, Any]], must_stop: Callable[[], bool] = bool) -> str:
        """Run the hook for an event. Return how it has failed, or nothing after a success.

        The event is built only when Ansible has started, because its members could be gone by then.
        """
        self._is_busy, self._undefined = True, ""
        if problem := self._wait(lambda: self._mailbox.is_done, _START_TIMEOUT, must_stop):
            return f"Ansible {problem} before it reached the hook"
        self._mailbox.send(build_event())
        problem = self._wait(lambda: self._mailbox.is_done, self._timeout, must_stop)
        self._is_busy = bool(problem)
        self._show_output()
        return problem and (self._undefined or f"it {problem}")

    def _wait(self, is_over: Callable[[], bool], timeout: float, must_stop: Callable[[], bool]) -> str:
        deadline = time.monotonic() + timeout
        while True:
            code = self._process.poll()
            if is_over():
                return ""
            if code is not None:
                return "had an error (see its output)" if code else "ended the play"
            if time.monotonic() > deadline or must_stop():
                return f"was stopped after {timeout:g} s" + " (option event_timeout)" * self._mailbox.is_taken
            time.sleep(POLL_SECONDS)

    def end(self) -> None:
        """Wait for the exit. On SIGTERM, Ansible stops the processes of its running task too."""
        if self._is_busy:
            self._process.terminate()
        for stop in (self._process.terminate, self._process.kill):
            try:
                self._process.wait(_EXIT_TIMEOUT)
            except subprocess.TimeoutExpired:
                stop()
        self._process.wait()
        self._show_output()

    def _show_output(self) -> None:
        for line in mask_tracked_secrets(self._lines.read()).splitlines():
            self._undefined = explain_undefined_variable(line) or self._undefined
            if line.strip():
                self._show(line.rstrip("* ") if line.startswith("TASK [") else line)
