# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ending runs early: a signal cancels them, and each still gives its result."""

from __future__ import annotations

import asyncio
import signal
import threading
import time
from contextlib import contextmanager, suppress
from typing import Any, Callable, Iterator

SIGNALS = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)
"""The signals that end a run."""


_AS_ONE = 2.0
"""Seconds in which all signals are one: systemd sends it to each process, and some pass theirs on as another one."""


class _Threads:
    """``runs``: those in other threads than the main one. ``is_over``: they were asked to end."""

    def __init__(self) -> None:
        self.runs: set[tuple[asyncio.AbstractEventLoop, asyncio.Task[Any]]] = set()
        self.is_over = False


_threads = _Threads()


@contextmanager
def interruptible(task: asyncio.Task[Any]) -> Iterator[None]:
    """Have a signal cancel the task. In another thread than the main one, where no signal arrives, it takes
    :func:`ending_threads`."""
    loop = asyncio.get_running_loop()
    if threading.current_thread() is threading.main_thread():
        for number in SIGNALS:
            loop.add_signal_handler(number, task.cancel)
        yield
        return
    _threads.runs.add((loop, task))
    if _threads.is_over:
        task.cancel()
    try:
        yield
    finally:
        _threads.runs.discard((loop, task))


@contextmanager
def ending_threads() -> Iterator[Callable[[], bool]]:
    """Have a signal cancel the runs in all threads, those too that are about to begin.

    :returns: a function that says whether one has come.
    """

    came = -_AS_ONE

    def end(_number: int, _frame: Any) -> None:
        nonlocal came
        if time.monotonic() - came < _AS_ONE:
            return
        came = time.monotonic()
        # It comes in the middle of anything, so it takes no lock.
        _threads.is_over = True
        for loop, task in list(_threads.runs):
            with suppress(RuntimeError):  # that loop has just ended
                loop.call_soon_threadsafe(task.cancel)

    _threads.is_over = False
    before = {number: signal.signal(number, end) for number in SIGNALS}
    try:
        yield lambda: _threads.is_over
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
