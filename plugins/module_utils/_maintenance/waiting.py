# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Limits the time for which a call waits for the cluster, and reports why it waits."""

import asyncio
import logging
from collections.abc import Sequence

from .._model.errors import RoundAborted
from .._model.findings import Refusal
from .._results.events import Emit, add_timestamp, build_event
from .request import MaintenanceRequest

POLL_SECONDS = 0.5
_PROGRESS_INTERVALS = (1.0, 5.0, 30.0)
"""Seconds before the first progress line, before a line with a new cause, and before a repeated line."""

log = logging.getLogger(__name__)


class Waiter:
    """The wait of one call, which starts when this object is created.

    :param emit: receives the progress of the wait.
    """

    def __init__(self, request: MaintenanceRequest, emit: Emit) -> None:
        self._request = request
        self._emit = emit
        self._start = asyncio.get_running_loop().time()
        self._progress = (0.0, "")

    @property
    def elapsed(self) -> float:
        return asyncio.get_running_loop().time() - self._start

    async def wait_for_next_poll(self, subject: str, obstacles: Sequence[Refusal]) -> bool:
        """Report the reasons for waiting, and sleep until the next poll. Return False on timeout or in check mode."""
        waited, text = self.elapsed, format_obstacles(obstacles)
        log.debug("%s: %s", subject, text)
        if self._request.check_mode or waited >= self._request.wait_timeout:
            return False
        shown_at, shown = self._progress
        first, new, repeated = _PROGRESS_INTERVALS
        if waited - shown_at >= (first if not shown else new if text != shown else repeated):
            self._progress = (waited, text)
            reason = f"{subject} ({waited:.0f} s of {self._request.wait_timeout:g} s): {text}"
            self._emit(add_timestamp(build_event("waiting", None, reason)))
        await asyncio.sleep(POLL_SECONDS)
        return True

    def timeout_error(self, subject: str, obstacles: Sequence[Refusal], consequence: str) -> RoundAborted:
        seconds, causes = f"{self._request.wait_timeout:g} s (wait_timeout)", format_obstacles(obstacles)
        if self._request.check_mode:
            return RoundAborted(f"{subject} now: {causes}. A real run would wait for up to {seconds}")
        return RoundAborted(". ".join(filter(None, (f"{subject} after {seconds}: {causes}", consequence))))


def format_obstacles(obstacles: Sequence[Refusal]) -> str:
    return "; ".join((one.reason if one.template else one.cause).rstrip(".") for one in obstacles)
