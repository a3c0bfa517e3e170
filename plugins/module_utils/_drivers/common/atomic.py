# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Confines interruptions to the gaps between atomic parts of a change.

An interruption is the cancellation of :meth:`Driver.perform`. Parts that have started run to their end, and no new part
starts. A second interruption ends the running parts at once.
"""

from __future__ import annotations

import asyncio
from typing import Awaitable, Callable, Iterable, TypeVar

from ..._model.outcomes import Outcome
from ..._model.plan import Action
from ..base import Report

T = TypeVar("T")


async def atomic(part: Callable[[], Awaitable[T]]) -> T:
    """Run a part to its end, deferring an interruption until then."""
    task = asyncio.ensure_future(part())
    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        await task
        raise


async def changed(action: Action, change: Callable[[], Awaitable[Outcome]], report: Report) -> None:
    """Perform and report one action as an atomic part."""

    async def part() -> None:
        report(action, await change())

    await atomic(part)


async def side_by_side(parts: Iterable[Callable[[], Awaitable[T]]]) -> list[T]:
    """Run parts concurrently. An interruption is passed to each part, and raised once all have ended."""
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


async def finished(begin: Callable[[], Awaitable[None]], finish: Callable[[], Awaitable[None]]) -> None:
    """Start many parts, then run one final step for those that started, such as verifying them.

    :param begin: starts the parts, and can be interrupted between them.
    :param finish: runs to its end in any case.
    """
    try:
        await begin()
    except asyncio.CancelledError:
        await finish()
        raise
    await atomic(finish)
