# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the watch on a discovery source running, by restarting the watch whenever it ends."""

import asyncio
from collections.abc import Callable

from ...module_utils._loop.timing import Backoff
from ...module_utils._model.options import Source
from ...module_utils._strategies.registry import watch


async def watch_source_with_restarts(
    source: Source, changed: Callable[[], None], on_message: Callable[[str], None], longest: float
) -> None:
    """Watch a source until cancelled, and restart the watch whenever it ends. Report each problem and recovery once.

    :param changed: the callback for :func:`registry.watch`, called when a watch starts and on each change.

    :param longest: the maximum delay in seconds before a watch is restarted.
    """
    retries = Backoff()
    reported: str | None = None

    def on_change() -> None:
        nonlocal retries, reported
        if reported is not None:
            on_message("the watch is restored")
        retries, reported = Backoff(), None
        changed()

    while True:
        problem = "the watch has ended"
        try:
            await watch(source, on_change, on_message)
        except Exception as error:  # without a watch, the source is still polled at each interval
            problem = str(error)
        if problem != reported:
            reported = problem
            on_message(f"{problem}; polling until the watch is restored")
        await asyncio.sleep(retries.pause(False, longest))
