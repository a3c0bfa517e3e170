# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface through which a loop reports its progress to a monitor in the same process."""

import asyncio
import hashlib
from collections.abc import Callable
from contextvars import ContextVar
from itertools import compress

from .._model.options import Topology
from .._model.results import MembershipResult, TimedEvent
from .._results.events import LASTING_EVENTS
from .._state.copies.replicas import Replicas

_SEEN_BY_EACH_POD = ("joined", "lost", "back", "verdict_changed", "paused", "resumed", *LASTING_EVENTS)
"""The other events are stored once, or are about the pod itself or its own steps."""


class LoopObserver:
    """Receives the progress of one topology's loop, in the loop's thread. This base class ignores it.

    ``hang``: why the observer has cancelled the loop, if it has.
    """

    hang: str | None = None

    def start_loop(self, longest_wait: float, cancel: Callable[[], object]) -> None:
        """Record that the rounds begin.

        :param longest_wait: the seconds for which the topology's options let a round wait between two requests.
        :param cancel: cancels the loop as a signal would. Any thread may call it.
        """

    def record_progress(self) -> None:
        """Record that a round has begun, or is sending a request to the cluster or the source."""

    def record_event(self, event: TimedEvent) -> None:
        """Record an event of the loop. Its secrets are not masked."""

    def record_round(self, result: MembershipResult, problem: str | None) -> None:
        """Record a finished round. ``problem`` is the error message if the round was aborted."""

    def record_pause(self, seconds: float) -> None:
        """Record that the next round begins within this time."""


current_observer: ContextVar[LoopObserver | None] = ContextVar("loop_observer", default=None)


class EventRelay:
    """Passes a loop's events to its observer, except those that another pod of the schedule has passed to its own."""

    def __init__(self, observer: LoopObserver, replicas: Replicas | None) -> None:
        self._observer, self._replicas = observer, replicas
        self._waiting: list[TimedEvent] = []

    def add(self, event: TimedEvent) -> None:
        if not (self._replicas and self._replicas.has_peers and event["event"] in _SEEN_BY_EACH_POD):
            self._observer.record_event(event)
            return
        self._waiting.append(event)
        asyncio.get_running_loop().call_soon(self.flush)  # the events of one observation share a write

    def flush(self) -> None:
        events, self._waiting = self._waiting, []
        if not (events and self._replicas):
            return
        for event in compress(events, self._replicas.claim_reports(list(map(_digest, events)))):
            self._observer.record_event(event)


def _digest(event: TimedEvent) -> str:
    """Return a key that keeps names out of the state. It has a refusal's code, but no cause, which varies by pod."""
    is_refusal = event["event"] in ("connect_refused", "prune_refused")
    outcome = event["reason"].partition(":")[0] if is_refusal else event.get("after", "")
    return hashlib.sha256(f"{event['event']} {event['node']} {outcome}".encode(errors="replace")).hexdigest()[:12]


def longest_configured_wait(topology: Topology, lock_timeout: float) -> float:
    """Return the seconds for which the options let a round wait without sending a request to the cluster."""
    # Validation turns each duration into a float. No other option has that type.
    driver, *sources = (
        sum(value for value in config.values() if isinstance(value, float))
        for config in (topology.driver_config, *(one.config for one in topology.source.parts))
    )
    polls = topology.policy.confirmations + 1
    return polls * (max(sources) + topology.policy.confirmation_interval) + lock_timeout + driver
