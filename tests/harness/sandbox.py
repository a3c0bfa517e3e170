# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a server that refuses root, or whose child processes would outlive it."""

from collections.abc import Generator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path

import psutil

from tests.harness.processes import start_server

_AS_NOBODY = ("--user", "--map-user=65534", "--map-group=65534")
"""The server sees itself as nobody, and can still use the files of the test."""
_OWN_PROCESSES = ("--pid", "--ipc", "--fork", "--kill-child", "--mount-proc")
_STARTER = ThreadPoolExecutor(1)
"""A server is killed when the thread that started it ends, and this thread lasts."""


class Sandbox:
    """A process tree in its own namespaces. All of it ends with its first process, or with the tests' process."""

    def __init__(self, command: Sequence[object], log: Path, environment: Mapping[str, str] | None = None) -> None:
        wrapped = ["unshare", *_AS_NOBODY, *_OWN_PROCESSES, *map(str, command)]
        self._process = _STARTER.submit(start_server, wrapped, log, cwd=log.parent, env=environment).result()

    @property
    def runs(self) -> bool:
        return self._process.poll() is None

    def stop(self) -> None:
        """Stop the server cleanly, as systemd would."""
        for first in self._children():
            first.terminate()
        self._process.wait(120)

    def kill(self) -> None:
        """Kill all processes at once, as a power cut would."""
        for first in self._children() or [self._process]:
            with suppress(psutil.NoSuchProcess):
                first.kill()
        self._process.wait()

    @contextmanager
    def frozen(self, title: str) -> Generator[None]:
        """Suspend the one process whose command line has this word."""
        (process,) = (one for one in self._children(recursive=True) if title in _title_of(one).split())
        process.suspend()
        try:
            yield
        finally:
            with suppress(psutil.NoSuchProcess):
                process.resume()

    def _children(self, recursive: bool = False) -> list[psutil.Process]:
        return psutil.Process(self._process.pid).children(recursive) if self.runs else []


def _title_of(process: psutil.Process) -> str:
    with suppress(psutil.NoSuchProcess):
        return " ".join(process.cmdline())
    return ""
