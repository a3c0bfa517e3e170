# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs coroutines that belong together."""

import asyncio
from collections.abc import Coroutine, Iterable
from typing import Any


async def run_until_first_error(watches: Iterable[Coroutine[Any, Any, None]]) -> None:
    """Run watches concurrently until cancelled, or until one raises, which ends the others.

    The exception is raised as it is, not in an exception group: ansible-rulebook shows only the text of an exception,
    and a group's text omits the exceptions that it contains.
    """
    tasks = [asyncio.ensure_future(watch) for watch in watches]
    try:
        await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
