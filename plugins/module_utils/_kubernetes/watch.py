# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watches one Kubernetes list for changes, and reconnects after any failure."""

import asyncio
import contextlib
import random
import threading
from collections.abc import Callable, Mapping, Sequence, Set
from typing import Any, Protocol

from .._model.errors import ClusterError, DiscoveryError
from .list_requests import ApiError, ListRequest
from .stream import MAX_DELAY, Backoff, WatchEvent
from .watch_attempt import WatchAttempt, WatchTimeoutError

MIN_HEALTHY_SECONDS = 1.0
"""Seconds that a stream must stay open to count as healthy. Whatever ends it sooner would end the next one too."""
_HTTP_GONE = 410

type Callback = Callable[[], None]
type LabelValues = tuple[str, ...]
"""The values that the watched labels have on one object."""
type ChangeCallback = Callable[[Set[LabelValues]], None]
type OnMessage = Callable[[str], None]


class ErrorListener(Protocol):
    """The interface of a listener that is notified when a watch attempt fails or succeeds."""

    def report_error(self, what: str, error: ClusterError) -> None: ...

    def report_recovery(self, what: str) -> None: ...


class WatchErrorReporter:
    """Reports a watch error once, however many watches it affects, and reports when they have all recovered."""

    def __init__(self, on_message: OnMessage) -> None:
        self._on_message = on_message
        self._errors_by_watch: dict[str, set[tuple[Any, ...]]] = {}

    def report_error(self, what: str, error: ClusterError) -> None:
        status = error.status if isinstance(error, ApiError) else None
        affects_all = status is None or status >= 500 or isinstance(error, ApiError) and error.affects_all_namespaces
        # The key omits the error's text, which may differ between attempts.
        key = (type(error), status) if affects_all else (type(error), status, what)
        known = any(key in reporter for reporter in self._errors_by_watch.values())
        self._errors_by_watch.setdefault(what, set()).add(key)
        if not known:
            self._on_message(f"{error}; trying again")

    def report_recovery(self, what: str) -> None:
        resolved = self._errors_by_watch.pop(what, set()).difference(*self._errors_by_watch.values())
        if resolved:
            self._on_message(f"{what}: works again")


class Watch:
    """A Kubernetes watch that reconnects automatically.

    ``changed`` is also called when the watch starts, so that the caller reads the objects that already exist.

    :param changed: called with the label values of the changed objects, or an empty set if anything may have changed.
    :param labels: the keys of the labels whose values are passed to ``changed``.
    """

    def __init__(
        self,
        config: Mapping[str, Any],
        listing: ListRequest,
        changed: ChangeCallback,
        reporter: ErrorListener,
        labels: Sequence[str] = (),
    ) -> None:
        self._config = config
        self._listing = listing
        self._changed = changed
        self._reporter = reporter
        self._labels = labels
        self._backoff = Backoff(random.SystemRandom().random)
        self._version = ""
        self._may_have_missed_events = True
        self._has_worked = False

    async def run(self) -> None:
        """Watch until cancelled.

        :raises ClusterError: the watch failed, and retrying would not help.
        """
        while True:
            relay = _ThreadToEventLoopRelay(self._on_stream_opened, self._changed, self._mark_healthy, self._labels)
            attempt = WatchAttempt(
                self._config, self._listing, self._version, relay.on_stream_opened, relay.on_object_changed
            )
            error = await _run_watch_attempt(attempt, relay)
            self._version = attempt.version
            await asyncio.sleep(self._next_delay(attempt, error))

    def _on_stream_opened(self) -> None:
        if self._may_have_missed_events:
            self._may_have_missed_events = False
            self._changed(frozenset())

    def _mark_healthy(self) -> None:
        self._has_worked = True
        self._reporter.report_recovery(self._listing.describe("watch"))

    def _next_delay(self, attempt: WatchAttempt, error: ClusterError | None) -> float:
        """Process the outcome of a watch attempt, and return the seconds to wait before the next attempt.

        :raises ClusterError: retrying would not help.
        """
        status = error.status if isinstance(error, ApiError) else None
        if attempt.stream_duration >= MIN_HEALTHY_SECONDS:
            self._mark_healthy()
            if attempt.stream_duration >= MAX_DELAY:
                self._backoff.reset()
            # Servers, load balancers and proxies routinely close streams every few minutes. No event is lost.
            is_routine = isinstance(error, ApiError) and not isinstance(error, WatchTimeoutError) and status is None
            if error is None or is_routine:
                return 0.0
        if status == _HTTP_GONE and (attempt.stream_duration >= MIN_HEALTHY_SECONDS or not attempt.listed):
            self._version, self._may_have_missed_events = "", True
            return 0.0
        if error is None:
            error = ApiError(
                f"{self._listing.describe('watch')}: the stream closed immediately; check for a proxy that does not"
                " support watches"
            )
        if not isinstance(error, DiscoveryError) and not self._has_worked:
            raise error
        if status is not None:
            self._version = ""
        self._may_have_missed_events = True
        self._reporter.report_error(self._listing.describe("watch"), error)
        return self._backoff.next_delay(error.delay if isinstance(error, ApiError) else 0.0)


class _ThreadToEventLoopRelay:
    """Relays callbacks from a watch attempt's thread to the event loop, until the attempt ends.

    Changes that arrive faster than the event loop handles them are merged into one callback.
    """

    def __init__(self, opened: Callback, changed: ChangeCallback, healthy: Callback, labels: Sequence[str]) -> None:
        self._labels = labels
        self._loop = asyncio.get_running_loop()
        self._on_opened = opened
        self._on_changed = changed
        self._on_healthy = healthy
        self._healthy_timer: asyncio.TimerHandle | None = None
        self._is_over = False
        self._lock = threading.Lock()
        self._values: set[LabelValues] = set()

    def on_stream_opened(self) -> None:
        self._call_on_loop(self._notify_stream_opened)

    def on_object_changed(self, event: WatchEvent) -> None:
        values = tuple(str(event.labels.get(label, "")) for label in self._labels)
        with self._lock:
            is_first = not self._values
            self._values.add(values)
        if is_first:
            self._call_on_loop(self._deliver_change)

    def end_attempt(self) -> None:
        self._is_over = True
        if self._healthy_timer:
            self._healthy_timer.cancel()

    def _call_on_loop(self, callback: Callback) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is already closed
            self._loop.call_soon_threadsafe(callback)

    def _notify_stream_opened(self) -> None:
        if not self._is_over:
            self._healthy_timer = self._loop.call_later(MIN_HEALTHY_SECONDS, self._on_healthy)
            self._on_opened()

    def _deliver_change(self) -> None:
        with self._lock:
            values, self._values = frozenset(self._values), set()
        if not self._is_over:
            self._on_changed(values)


async def _run_watch_attempt(attempt: WatchAttempt, relay: _ThreadToEventLoopRelay) -> ClusterError | None:
    """Run a watch attempt, and return its error or None. Cancellation aborts the attempt at once."""
    try:
        await attempt.run()
    except ClusterError as error:
        return error
    finally:
        relay.end_attempt()
        await attempt.close()
    return None
