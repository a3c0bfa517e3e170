# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A process of its own for the runs of many topologies, which hands over each result as it comes.

Where one of Ansible's workers is killed, Ansible ends the play, and all results are lost. Whoever kills this process,
such as a system that is out of memory, takes along only the runs that were not over.
"""

from __future__ import annotations

import json
import os
import signal
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from multiprocessing import get_context
from multiprocessing.connection import Connection
from typing import Any, cast

from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.signals import SIGNALS

HandOver = Callable[[str, Mapping[str, Any]], None]
"""Takes the name of a topology and its result, in any thread."""
_fork = get_context("fork")


class ProcessOfRuns:
    """A context manager: begins the process, and waits for its end. Signals are for the runs, so it gets them all.

    Enter it before there are threads: a fork has only one, and the locks of all.

    ``killed_by``: the name of the signal that ended it, once it has ended.

    :param work: done by the process.
    """

    killed_by: str | None = None

    def __init__(self, work: Callable[[HandOver], None]) -> None:
        self._results, self._sending = _fork.Pipe(duplex=False)
        self._process = _fork.Process(target=_do, args=(work, self._sending, self._results))

    def __enter__(self) -> ProcessOfRuns:
        self._process.start()
        self._sending.close()
        self._handlers = {number: signal.signal(number, self._pass_on) for number in SIGNALS}
        return self

    def __exit__(self, error: type[BaseException] | None, *_more: object) -> None:
        if error:
            self._process.terminate()
        for number, handler in self._handlers.items():
            signal.signal(number, handler)
        self._results.close()  # it may be waiting for somebody to read
        self._process.join()
        code = self._process.exitcode or 0
        self.killed_by = signal.Signals(-code).name if code < 0 else None

    def results(self) -> Iterator[tuple[str, dict[str, Any]]]:
        """Each when it comes, with the name of its topology."""
        with suppress(EOFError, OSError):  # killed in the middle of one
            while True:
                name, result = json.loads(self._results.recv_bytes())
                yield name, result

    def _pass_on(self, number: int, _frame: Any) -> None:
        os.kill(cast(int, self._process.pid), number)


def _do(work: Callable[[HandOver], None], sending: Connection, results: Connection) -> None:
    results.close()  # else it would wait for itself to read, once the worker was killed
    for number in SIGNALS:
        # What the worker has there would end the worker.
        signal.signal(number, signal.SIG_DFL)
    one_at_a_time = threading.Lock()

    def hand_over(name: str, result: Mapping[str, Any]) -> None:
        message = json.dumps([name, result]).encode()
        with one_at_a_time, suppress(BrokenPipeError):  # the worker was killed
            sending.send_bytes(message)

    work(hand_over)
    # Without waiting for threads that hang
    os._exit(0)
