# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs blocking work in threads that never delay the exit of the process."""

import asyncio
import queue
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any


def start_daemon_thread[T](function: Callable[[], T]) -> Future[T]:
    """Run ``function`` in a daemon thread and return its future.

    Unlike an executor's thread, a daemon thread delays neither the end of an event loop nor process exit, so an
    interrupted run does not wait for an unresponsive source.
    """
    future: Future[T] = Future()
    future.set_running_or_notify_cancel()
    threading.Thread(target=_run_and_resolve_future, args=(future, function), daemon=True).start()
    return future


class WorkerThread:
    """A daemon thread that runs jobs in order. Starting a thread for each job would cost as much as an HTTP request."""

    def __init__(self) -> None:
        self._jobs: queue.SimpleQueue[tuple[Future[Any], Callable[[], Any]] | None] = queue.SimpleQueue()
        threading.Thread(target=self._run_jobs, daemon=True).start()

    def submit[T](self, function: Callable[[], T]) -> Future[T]:
        future: Future[T] = Future()
        self._jobs.put((future, function))
        return future

    def stop(self) -> None:
        """End the thread after the jobs that were already submitted."""
        self._jobs.put(None)

    def _run_jobs(self) -> None:
        for job in iter(self._jobs.get, None):
            _run_and_resolve_future(*job)
            del job  # an idle thread must not keep a large result in memory


def _run_and_resolve_future(future: Future[Any], function: Callable[[], Any]) -> None:
    try:
        future.set_result(function())
    except BaseException as error:
        future.set_exception(error)


def to_thread[T](function: Callable[[], T]) -> asyncio.Future[T]:
    """Run ``function`` in a daemon thread and return an awaitable future.

    The event loop's own executor has few threads and is joined at shutdown, so a stuck call would delay other work and
    then the exit. A caller that stops waiting cancels the future, and may then close the loop.
    """
    return asyncio.wrap_future(start_daemon_thread(function))
