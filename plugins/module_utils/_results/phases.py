# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Times the phases of a run, and reports a phase that takes long."""

import asyncio
import time
from collections.abc import Generator
from contextlib import contextmanager

from .events import Emit
from .waiting import WAIT_REASONS, report_waiting


class Phases:
    """The phases of one run.

    ``progress``: how far the current phase has come, for the event that reports a long wait.
    ``interrupted_wait``: what the run was waiting for when it was cancelled.
    """

    def __init__(self, emit: Emit | None) -> None:
        self.progress = ""
        self.interrupted_wait = ""
        self._emit = emit
        self._seconds: dict[str, float] = {}
        self._start = time.monotonic()

    @contextmanager
    def measure(self, phase: str) -> Generator[None]:
        start = time.monotonic()
        try:
            with report_waiting(phase, self._emit, lambda: self.progress):
                yield
        except asyncio.CancelledError:
            self.interrupted_wait = self.interrupted_wait or WAIT_REASONS[phase]
            raise
        finally:
            self.progress = ""
            self._seconds[phase] = self._seconds.get(phase, 0.0) + time.monotonic() - start

    @property
    def timings(self) -> dict[str, float]:
        """The seconds of each phase, and of the whole run until now."""
        seconds = {**self._seconds, "total": time.monotonic() - self._start}
        return {phase: round(one, 3) for phase, one in seconds.items()}
