# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A child process that sends each result to its parent as soon as the result is ready.

If one of Ansible's workers is killed, Ansible ends the play and all results are lost. If only this child process is
killed, for example when memory runs out, only the unfinished runs are lost.
"""

import json
import os
import signal
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from multiprocessing import get_context
from multiprocessing.connection import Connection
from typing import Any, cast

from ...module_utils._io.signals import SIGNALS

type Send = Callable[[str, Mapping[str, Any]], None]
"""Sends a topology's key and result to the parent. Any thread may call it."""
_fork = get_context("fork")


class ChildProcess:
    """A context manager that forks, forwards signals to the child, and waits for it to exit.

    Enter it before starting threads: a fork copies their locks, but not the threads that would release them.
    After the exit, ``killed_by`` names the signal that ended the child, if any.
    """

    killed_by: str | None = None

    def __init__(self, work: Callable[[Send], None]) -> None:
        self._results, self._sending = _fork.Pipe(duplex=False)
        self._process = _fork.Process(target=_run_in_child, args=(work, self._sending, self._results))

    def __enter__(self) -> ChildProcess:
        self._process.start()
        self._sending.close()
        self._handlers = {number: signal.signal(number, self._forward_signal) for number in SIGNALS}
        return self

    def __exit__(self, error: type[BaseException] | None, *_more: object) -> None:
        if error:
            self._process.terminate()
        for number, handler in self._handlers.items():
            signal.signal(number, handler)
        self._results.close()  # the child may be blocked on a full pipe
        self._process.join()
        code = self._process.exitcode or 0
        self.killed_by = signal.Signals(-code).name if code < 0 else None

    def iter_results(self) -> Iterator[tuple[str, dict[str, Any]]]:
        """Yield ``(key, result)`` as each run finishes."""
        with suppress(EOFError, OSError):  # the child was killed while sending
            while True:
                name, result = json.loads(self._results.recv_bytes())
                yield name, result

    def _forward_signal(self, number: int, _frame: Any) -> None:
        os.kill(cast(int, self._process.pid), number)


def _run_in_child(work: Callable[[Send], None], sending: Connection, results: Connection) -> None:
    results.close()  # otherwise a write would block for ever after the parent is killed
    for number in SIGNALS:
        # The inherited handlers would end Ansible's worker.
        signal.signal(number, signal.SIG_DFL)
    one_at_a_time = threading.Lock()

    def send_result(name: str, result: Mapping[str, Any]) -> None:
        message = json.dumps([name, result]).encode()
        with one_at_a_time, suppress(BrokenPipeError):  # the parent was killed
            sending.send_bytes(message)

    work(send_result)
    # Do not wait for threads that hang.
    os._exit(0)
