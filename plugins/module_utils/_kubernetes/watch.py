# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The watch of one list: reports each change as it happens, and recovers from every fault by itself."""

from __future__ import annotations

import asyncio
import contextlib
import random
import threading
from typing import AbstractSet, Any, Callable, Coroutine, Iterable, Mapping, Optional, Protocol, Sequence, Tuple

from .._io.threads import to_thread
from .._model.errors import ClusterError, DiscoveryError
from .abortable_connection import AbortableConnection
from .list_requests import ApiError, ListRequest
from .stream import LONGEST_DELAY, Backoff, WatchEvent
from .watch_attempt import SilentError, WatchAttempt

SHORTEST = 1.0
"""Seconds that a stream must last to count as working. What ended a shorter one would end the next one at once too."""
_CLOSING = 1.0
_GONE = 410

Callback = Callable[[], None]
Values = Tuple[str, ...]
"""Those of some labels on one object."""
Changed = Callable[[AbstractSet[Values]], None]
OnMessage = Callable[[str], None]


async def until_one_fails(watches: Iterable[Coroutine[Any, Any, None]]) -> None:
    """Run watches concurrently until cancelled, or until one raises, which ends the others.

    The exception is raised as it is, not in an exception group: ansible-rulebook shows only the text of an exception,
    and a group's text hides those in it.
    """
    tasks = [asyncio.ensure_future(watch) for watch in watches]
    try:
        await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


class Listener(Protocol):
    """Who is told what goes wrong with a watch, at each attempt, and that it works."""

    def begins(self, what: str, error: ClusterError) -> None: ...

    def ends(self, what: str) -> None: ...


class Troubles:
    """Reports each trouble once, however many watches have it, and once when it is over."""

    def __init__(self, on_message: OnMessage) -> None:
        self._on_message = on_message
        self._of: dict[str, set[tuple[Any, ...]]] = {}

    def begins(self, what: str, error: ClusterError) -> None:
        status = error.status if isinstance(error, ApiError) else None
        of_all = status is None or status >= 500 or isinstance(error, ApiError) and error.concerns_all
        # Without the error's text, parts of which may differ each time.
        trouble = (type(error), status) if of_all else (type(error), status, what)
        known = any(trouble in troubles for troubles in self._of.values())
        self._of.setdefault(what, set()).add(trouble)
        if not known:
            self._on_message(f"{error}; trying again")

    def ends(self, what: str) -> None:
        over = self._of.pop(what, set()).difference(*self._of.values())
        if over:
            self._on_message(f"{what}: works again")


class Watch:
    """The caller discovers what the list held before, so the start is reported as a change.

    :param changed: is given the values that the labels have on what changed; none where anything may have changed.
    :param labels: their keys.
    """

    def __init__(
        self,
        config: Mapping[str, Any],
        listing: ListRequest,
        changed: Changed,
        troubles: Listener,
        labels: Sequence[str] = (),
    ) -> None:
        self._config = config
        self._listing = listing
        self._changed = changed
        self._troubles = troubles
        self._labels = labels
        self._backoff = Backoff(random.SystemRandom().random)
        self._version = ""
        self._missed = True
        self._has_worked = False

    async def run(self) -> None:
        """Watch until cancelled.

        :raises ClusterError: another attempt would be pointless.
        """
        while True:
            signals = _Signals(self._opened, self._changed, self._works, self._labels)
            attempt = WatchAttempt(
                self._config,
                self._listing,
                self._version,
                signals.connection,
                signals.opened,
                signals.changed,
            )
            error = await _outcome(attempt, signals)
            self._version = attempt.version
            await asyncio.sleep(self._next_delay(attempt, error))

    def _opened(self) -> None:
        if self._missed:
            self._missed = False
            self._changed(frozenset())

    def _works(self) -> None:
        self._has_worked = True
        self._troubles.ends(self._listing.what("watch"))

    def _next_delay(self, attempt: WatchAttempt, error: Optional[ClusterError]) -> float:
        """Decide how to go on after an attempt.

        :returns: the seconds until the next one.
        :raises ClusterError: another attempt would be pointless.
        """
        status = error.status if isinstance(error, ApiError) else None
        if attempt.lasted >= SHORTEST:
            self._works()
            if attempt.lasted >= LONGEST_DELAY:
                self._backoff.reset()
            # Servers, load balancers and proxies end streams every few minutes, and nothing is missed by that.
            is_routine = isinstance(error, ApiError) and not isinstance(error, SilentError) and status is None
            if error is None or is_routine:
                return 0.0
        if status == _GONE and (attempt.lasted >= SHORTEST or not attempt.listed):
            self._version, self._missed = "", True
            return 0.0
        if error is None:
            error = ApiError(f"{self._listing.what('watch')}: it was ended at once; is there a proxy that can't watch?")
        if not isinstance(error, DiscoveryError) and not self._has_worked:
            raise error
        if status is not None:
            self._version = ""
        self._missed = True
        self._troubles.begins(self._listing.what("watch"), error)
        return self._backoff.delay(error.delay if isinstance(error, ApiError) else 0.0)


class _Signals:
    """Passes callbacks of an attempt's thread on to the loop's thread, until the attempt is over. Changes that arrive
    before the loop handles the first one are merged. ``connection`` is aborted at its time limit, and at the end."""

    def __init__(self, opened: Callback, changed: Changed, works: Callback, labels: Sequence[str]) -> None:
        self._labels = labels
        self._loop = asyncio.get_running_loop()
        self._on_opened = opened
        self._on_changed = changed
        self._on_proof = works
        self._proof: Optional[asyncio.TimerHandle] = None
        self._timer: Optional[asyncio.TimerHandle] = None
        self._is_over = False
        self._lock = threading.Lock()
        self._values: set[Values] = set()
        self.connection = AbortableConnection(lambda seconds: self._call(lambda: self._allow(seconds)))

    def opened(self) -> None:
        self._call(self._open)

    def changed(self, event: WatchEvent) -> None:
        values = tuple(str(event.labels.get(label, "")) for label in self._labels)
        with self._lock:
            is_first = not self._values
            self._values.add(values)
        if is_first:
            self._call(self._change)

    def end(self) -> None:
        self._is_over = True
        for timer in (self._proof, self._timer):
            if timer:
                timer.cancel()
        self.connection.abort()

    def _call(self, callback: Callback) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is already closed
            self._loop.call_soon_threadsafe(callback)

    def _allow(self, seconds: float) -> None:
        if self._timer:
            self._timer.cancel()
        if not self._is_over:
            self._timer = self._loop.call_later(seconds, self.connection.abort)

    def _open(self) -> None:
        if not self._is_over:
            self._proof = self._loop.call_later(SHORTEST, self._on_proof)
            self._on_opened()

    def _change(self) -> None:
        with self._lock:
            values, self._values = frozenset(self._values), set()
        if not self._is_over:
            self._on_changed(values)


async def _outcome(attempt: WatchAttempt, signals: _Signals) -> Optional[ClusterError]:
    """Run the attempt to its end; a cancellation ends it at once.

    :returns: why it failed, if it did.
    """
    future = to_thread(attempt.run)
    future.add_done_callback(lambda done: done.cancelled() or done.exception())  # or asyncio logs it as never retrieved
    try:
        await asyncio.wait([future])
    finally:
        signals.end()
        await asyncio.wait([future], timeout=_CLOSING)
        future.cancel()
    try:
        future.result()
    except ClusterError as error:
        return error
    return None
