# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ``waiting`` events, which report what a slow run is waiting for."""

import asyncio
from collections.abc import Callable, Generator
from contextlib import contextmanager

from .._model.plan import CONNECT, PRUNE
from .events import Emit, add_timestamp, build_event

FIRST_REPORT_DELAY = 5.0
"""Seconds that a phase may take before the first ``waiting`` event."""
_REPEAT_INTERVAL = 30.0
WAIT_REASONS = {
    "discover": "the source has not answered yet",
    "confirm": "more discoveries must confirm that a node is gone before it is pruned",
    "turn": "another run is changing this cluster",
    "observe": "some members have not answered yet",
    "settle": "the members do not yet agree on the membership",
    CONNECT: "nodes are being connected",
    PRUNE: "members are being pruned",
}


@contextmanager
def report_waiting(phase: str, emit: Emit | None, progress: Callable[[], str] = str) -> Generator[None]:
    """Emit a ``waiting`` event after FIRST_REPORT_DELAY, and repeat it while the phase lasts.

    :param progress: returns how far the phase has come, if that is known.
    """
    if not emit:
        yield
        return
    loop = asyncio.get_running_loop()
    began = loop.time()
    timer: asyncio.TimerHandle

    def emit_waiting_event() -> None:
        nonlocal timer
        reason = f"{': '.join(filter(None, (WAIT_REASONS[phase], progress())))} ({loop.time() - began:.0f} s)"
        emit(add_timestamp(build_event("waiting", None, reason)))
        timer = loop.call_later(_REPEAT_INTERVAL, emit_waiting_event)

    timer = loop.call_later(FIRST_REPORT_DELAY, emit_waiting_event)
    try:
        yield
    finally:
        timer.cancel()
