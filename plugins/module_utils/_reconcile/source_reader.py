# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads several sources for the rounds of a run, so that one source's outage does not delay each round of a loop."""

import asyncio
from collections.abc import Awaitable, Callable
from contextvars import ContextVar

from .._model.errors import OptionError
from .._model.nodes import FAILED, Discovery
from .._model.options import Source
lazy from .._strategies.common.union import unite

recovery_listener: ContextVar[Callable[[], None] | None] = ContextVar("recovery_listener", default=None)
"""A loop sets this to the function that starts its next round."""


class SourceReader:
    """Polls a topology's sources concurrently.

    In a loop, a source that has timed out is retried beside the rounds, which reuse its failure until it responds. Only
    failures are reused, so every node list is fresh.

    :param poll: polls one source. It also gets the number of the attempt.
    """

    def __init__(self, source: Source, poll: Callable[[Source, int], Awaitable[Discovery]]) -> None:
        self._sources = source.parts
        self._poll = poll
        self._has_read = False
        self._outages: dict[str, tuple[Discovery, asyncio.Future[None]]] = {}

    async def read(self, attempt: int) -> Discovery:
        """Return the discovery of all sources together."""
        if len(self._sources) == 1:
            return await self._poll(self._sources[0], attempt)
        found = await asyncio.gather(*(self._read_one(one, attempt) for one in self._sources))
        self._has_read = True
        return unite(self._sources, found)

    async def _read_one(self, source: Source, attempt: int) -> Discovery:
        if source.prefix in self._outages:
            return self._outages[source.prefix][0]
        found, has_timed_out = await self._poll_and_time(source, attempt)
        recovered = recovery_listener.get()
        if has_timed_out and recovered:
            # The run's event loop cancels this task at its end.
            self._outages[source.prefix] = found, asyncio.ensure_future(self._await_response(source, recovered))
        return found

    async def _await_response(self, source: Source, recovered: Callable[[], None]) -> None:
        try:
            has_timed_out = True
            while has_timed_out:
                _found, has_timed_out = await self._poll_and_time(source, 0)
        finally:
            del self._outages[source.prefix]
        recovered()

    async def _poll_and_time(self, source: Source, attempt: int) -> tuple[Discovery, bool]:
        """Return the source's discovery, and whether it failed after most of its timeout."""
        now = asyncio.get_running_loop().time
        began, timeout = now(), source.config.get("timeout")
        try:
            found = await self._poll(source, attempt)
        except OptionError as error:
            if not self._has_read:
                raise
            found = Discovery.failed([str(error)], source.authoritative)  # such as a kubeconfig that is being renewed
        return found, bool(found.status == FAILED and timeout and now() - began > timeout / 2)
