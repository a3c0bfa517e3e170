# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs blocking work in threads that never delay the exit of the process."""

from __future__ import annotations

import asyncio
import threading
from concurrent.futures import Future, wait
from typing import Any, Callable, TypeVar

T = TypeVar("T")


def start_daemon_thread(function: Callable[[], T]) -> Future[T]:
    """Run ``function`` in a daemon thread and return its future.

    Unlike an executor's thread, a daemon thread delays neither the end of an event loop nor process exit, so an
    interrupted run does not wait for an unresponsive source.
    """
    future: Future[T] = Future()
    future.set_running_or_notify_cancel()
    threading.Thread(target=_run_and_resolve_future, args=(future, function), daemon=True).start()
    return future


def run_with_timeout(seconds: float, function: Callable[[], T], abort: Callable[[], None]) -> T:
    """Run ``function`` in a thread and wait at most ``seconds`` for its result.

    A socket timeout is not enough: it does not limit a DNS lookup, a handshake, or a server that trickles bytes.

    :param abort: called on timeout to stop the function, so that stuck threads do not accumulate.
    :raises TimeoutError: the function did not finish in time.
    """
    future = start_daemon_thread(function)
    try:
        wait([future], seconds)
        if not future.done():
            raise TimeoutError
        return future.result()
    finally:
        if not future.done():
            abort()


def _run_and_resolve_future(future: Future[Any], function: Callable[[], Any]) -> None:
    try:
        future.set_result(function())
    except BaseException as error:
        future.set_exception(error)


def to_thread(function: Callable[[], T]) -> asyncio.Future[T]:
    """Run ``function`` in a daemon thread and return an awaitable future.

    The event loop's own executor has few threads and is joined at shutdown, so a stuck call would delay other work and
    then the exit. A caller that stops waiting cancels the future, and may then close the loop.
    """
    return asyncio.wrap_future(start_daemon_thread(function))
