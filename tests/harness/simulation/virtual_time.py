# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An event loop with a virtual clock that jumps to the next timer, so that hours pass in seconds.

It does not wait for threads: while a thread works, the clock jumps to the next timeout.
"""

import asyncio
import selectors
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

import pytest


class _Selector(selectors.SelectSelector):
    """A selector that advances the virtual clock instead of blocking."""

    def __init__(self) -> None:
        super().__init__()
        self.now = 0.0

    def select(self, timeout: float | None = None) -> list[Any]:
        if timeout:
            self.now += timeout
        return super().select(0)


class VirtualTimeLoop(asyncio.SelectorEventLoop):
    def __init__(self) -> None:
        self._virtual = _Selector()
        super().__init__(self._virtual)

    def time(self) -> float:
        return self._virtual.now


def run[T](work: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine like ``asyncio.run``, in virtual time."""
    with asyncio.Runner(loop_factory=VirtualTimeLoop) as runner:
        return runner.run(work)


def run_without_thread[T](work: Callable[[], T]) -> asyncio.Future[T]:
    """Do the work now and return a finished future. It replaces ``to_thread`` in virtual time."""
    future: asyncio.Future[T] = asyncio.get_running_loop().create_future()
    try:
        future.set_result(work())
    except Exception as error:
        future.set_exception(error)
    return future


def run_interrupted(work: Callable[[], Awaitable[object]], *at: float) -> float:
    """Run ``work``, cancel it at each of the given seconds, and return the second at which it ended."""

    async def cancel() -> float:
        loop = asyncio.get_running_loop()
        task = asyncio.ensure_future(work())
        for second in at:
            loop.call_at(second, task.cancel)
        with pytest.raises(asyncio.CancelledError):
            await task
        return loop.time()

    return run(cancel())
