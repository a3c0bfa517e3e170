# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Signal handling: a signal cancels the active runs, and each run still returns its result."""

import asyncio
import signal
import threading
import time
from collections.abc import Callable, Generator
from contextlib import contextmanager, suppress
from typing import Any

SIGNALS = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)
"""The signals that end a run."""


_DEBOUNCE_SECONDS = 2.0
"""Signals this close together count as one. systemd signals every process, and some processes forward their signal."""


class _RunsInWorkerThreads:
    """A registry of the runs in worker threads, so that the main thread's signal handler can cancel them."""

    def __init__(self) -> None:
        self.runs: set[tuple[asyncio.AbstractEventLoop, asyncio.Task[Any]]] = set()
        self.is_cancelled = False


_thread_runs = _RunsInWorkerThreads()


@contextmanager
def cancel_on_signal(task: asyncio.Task[Any]) -> Generator[None]:
    """Cancel the task when a signal arrives.

    Only the main thread receives signals, so in other threads this works only inside :func:`cancel_threads_on_signal`.
    """
    loop = asyncio.get_running_loop()
    if threading.current_thread() is threading.main_thread():
        for number in SIGNALS:
            loop.add_signal_handler(number, task.cancel)
        yield
        return
    _thread_runs.runs.add((loop, task))
    if _thread_runs.is_cancelled:
        task.cancel()
    try:
        yield
    finally:
        _thread_runs.runs.discard((loop, task))


@contextmanager
def cancel_threads_on_signal() -> Generator[Callable[[], bool]]:
    """Cancel the runs in all threads when a signal arrives, including runs that are about to start.

    :returns: a function that returns True once a signal has arrived.
    """

    last_signal = -_DEBOUNCE_SECONDS

    def cancel_runs(_number: int, _frame: Any) -> None:
        nonlocal last_signal
        if time.monotonic() - last_signal < _DEBOUNCE_SECONDS:
            return
        last_signal = time.monotonic()
        # A signal handler can interrupt any code, so it must not take a lock.
        _thread_runs.is_cancelled = True
        for loop, task in list(_thread_runs.runs):
            with suppress(RuntimeError):  # that loop has just ended
                loop.call_soon_threadsafe(task.cancel)

    _thread_runs.is_cancelled = False
    previous_handlers = {number: signal.signal(number, cancel_runs) for number in SIGNALS}
    try:
        yield lambda: _thread_runs.is_cancelled
    finally:
        for number, handler in previous_handlers.items():
            signal.signal(number, handler)
