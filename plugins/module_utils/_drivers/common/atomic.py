# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Protects the steps of a membership change from interruption, so that no step is left half done.

A run is interrupted by cancelling :meth:`Driver.perform`. Steps that have started then run to completion, and no new
step starts. A second interruption cancels the running steps immediately.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable

from ..._model.outcomes import Outcome
from ..._model.plan import Action
from ..base import OutcomeCallback


async def run_uninterrupted[T](part: Callable[[], Awaitable[T]]) -> T:
    """Run a coroutine to completion even if the caller is cancelled, and raise the cancellation afterwards."""
    task = asyncio.ensure_future(part())
    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        await task
        raise


async def perform_action_and_report_outcome(
    action: Action, change: Callable[[], Awaitable[Outcome]], report: OutcomeCallback
) -> None:
    """Perform one action and report its outcome, finishing both even if the run is interrupted."""

    async def apply_change_and_report() -> None:
        report(action, await change())

    await run_uninterrupted(apply_change_and_report)


async def run_concurrently[T](parts: Iterable[Callable[[], Awaitable[T]]]) -> list[T]:
    """Run coroutines concurrently. If the caller is cancelled, cancel them all and wait for them to end."""
    tasks = [asyncio.ensure_future(part()) for part in parts]
    try:
        return list(await asyncio.gather(*tasks))
    finally:
        while not all(task.done() for task in tasks):
            try:
                await asyncio.wait(tasks)
            except asyncio.CancelledError:
                for task in tasks:
                    task.cancel()


async def run_with_protected_final_step(
    begin: Callable[[], Awaitable[None]], finish: Callable[[], Awaitable[None]]
) -> None:
    """Run ``begin``, then run ``finish`` even if the run was interrupted.

    :param begin: starts the changes. An interruption can stop it between two changes.
    :param finish: verifies or completes the changes that were started.
    """
    try:
        await begin()
    except asyncio.CancelledError:
        await finish()
        raise
    await run_uninterrupted(finish)
