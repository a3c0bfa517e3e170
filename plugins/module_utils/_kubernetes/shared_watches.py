# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shares one watch among topologies that select by the same label keys in the same namespace.

A hundred watches need a hundred connections, and the API server evaluates every change for each of them. A shared watch
selects every value that any topology uses for each label, and notifies a topology only of objects that match all of
that topology's labels. If an object's label changes from one watched value to another, only the topology with the new
value is notified. The other topology sees the change at its next poll.
"""

import asyncio
import contextlib
import re
import threading
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence, Set
from concurrent.futures import Future
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from itertools import batched
from typing import Any, NamedTuple
from urllib.parse import quote

from .._io.tasks import run_until_first_error
from .._model.errors import ClusterError
from .auth import connection_option_values
from .list_requests import ListRequest
from .watch import Callback, ErrorListener, LabelValues, Watch

_SUBSCRIBE_DELAY = 0.5
"""Seconds to wait for more topologies to subscribe before a shared watch starts."""
_MAX_TOPOLOGIES = 50
"""The maximum number of topologies in one watch request."""
_MAX_SELECTOR_LENGTH = 7000
"""The maximum length of a URL-encoded selector. Most proxies limit a URL to 8 KiB."""
_NAME = "[A-Za-z0-9](?:[A-Za-z0-9_.-]{,61}[A-Za-z0-9])?"
"""A valid label name or value. An invalid selector must not be shared: it would fail other topologies' watches."""
_LABEL = re.compile(rf"((?:[A-Za-z0-9.-]+/)?{_NAME})==?({_NAME})")


class _Subscriber(NamedTuple):
    """A topology that subscribes to a shared watch. Its callbacks may be called from any thread."""

    values: LabelValues
    changed: Callback
    report_error: Callable[[str, ClusterError], None]
    report_recovery: Callable[[str], None]
    failed: Callable[[Exception], None]


class _SharedWatch:
    """A shared watch on a set of label keys in one namespace. All methods except :meth:`subscribe` run in ``loop``.

    :param listing: the list to watch; its label selector is ignored.
    """

    def __init__(
        self, loop: asyncio.AbstractEventLoop, config: Mapping[str, Any], listing: ListRequest, labels: Sequence[str]
    ) -> None:
        self._loop = loop
        self._config = {**config, "selector": None}
        self._listing = listing
        self._labels = labels
        self._subscribers: list[_Subscriber] = []
        self._watched: frozenset[LabelValues] = frozenset()
        self._watching: asyncio.Task[None] | None = None

    async def subscribe(self, values: LabelValues, changed: Callback, reporter: ErrorListener) -> None:
        """Subscribe to the watch until cancelled. The callbacks run in the caller's event loop.

        :raises ClusterError: the watch failed, and retrying would not help.
        :raises Exception: the watch failed unexpectedly, for example because no thread could be started.
        """
        loop = asyncio.get_running_loop()
        failed: asyncio.Future[None] = loop.create_future()

        def fail_subscription(error: Exception) -> None:
            if not failed.done():
                failed.set_exception(error)

        on_caller_loop = partial(_bind_to_event_loop, loop)
        subscriber = _Subscriber(
            values,
            on_caller_loop(changed),
            on_caller_loop(reporter.report_error),
            on_caller_loop(reporter.report_recovery),
            on_caller_loop(fail_subscription),
        )
        self._loop.call_soon_threadsafe(self._add_subscriber, subscriber)
        try:
            await failed
        finally:
            self._loop.call_soon_threadsafe(self._remove_subscriber, subscriber)

    def _add_subscriber(self, subscriber: _Subscriber) -> None:
        self._subscribers.append(subscriber)
        if subscriber.values in self._watched:
            subscriber.changed()
            return
        self._stop_watching()
        self._watching = asyncio.ensure_future(self._watch())

    def _remove_subscriber(self, subscriber: _Subscriber) -> None:
        self._subscribers.remove(subscriber)
        if not self._subscribers:
            self._stop_watching()

    def _stop_watching(self) -> None:
        self._watched = frozenset()
        if self._watching:
            self._watching.cancel()

    async def _watch(self) -> None:
        await asyncio.sleep(_SUBSCRIBE_DELAY)
        self._watched = frozenset(subscriber.values for subscriber in self._subscribers)
        listings = [
            replace(self._listing, label_selector=one)
            for one in _build_combined_label_selectors(self._labels, self._watched)
        ]
        try:
            await run_until_first_error(
                Watch(self._config, one, self._notify_subscribers, self, self._labels).run() for one in listings
            )
        except Exception as error:  # whatever the error, each topology must learn that its watch has stopped
            self._watched = frozenset()
            for subscriber in self._subscribers:
                subscriber.failed(error)

    def _notify_subscribers(self, changed: Set[LabelValues]) -> None:
        for subscriber in self._subscribers:
            if not changed or subscriber.values in changed:
                subscriber.changed()

    def report_error(self, what: str, error: ClusterError) -> None:
        for subscriber in self._subscribers:
            subscriber.report_error(what, error)

    def report_recovery(self, what: str) -> None:
        for subscriber in self._subscribers:
            subscriber.report_recovery(what)


def _build_combined_label_selectors(labels: Sequence[str], watched: Set[LabelValues]) -> Iterator[str]:
    """Combine the topologies' labels into a few ``key in (...)`` selectors, which may also match other objects."""
    for part in batched(sorted(watched), _MAX_TOPOLOGIES, strict=False):
        yield from _split_long_selector(labels, part)


def _split_long_selector(labels: Sequence[str], part: Sequence[LabelValues]) -> Iterator[str]:
    selector = ",".join(
        f"{label} in ({','.join(sorted(set(values)))})"
        for label, values in zip(labels, zip(*part, strict=True), strict=True)
    )
    middle = len(part) // 2
    if middle and len(quote(selector, safe="")) > _MAX_SELECTOR_LENGTH:
        yield from _split_long_selector(labels, part[:middle])
        yield from _split_long_selector(labels, part[middle:])
    else:
        yield selector


def _bind_to_event_loop(loop: asyncio.AbstractEventLoop, function: Callable[..., None]) -> Callable[..., None]:
    """Wrap ``function`` so that each call is scheduled on ``loop``, from any thread."""

    def schedule_call(*arguments: Any) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is already closed
            loop.call_soon_threadsafe(function, *arguments)

    return schedule_call


class _WatchRegistry:
    """The shared watches of this process, and the event loop that runs them (None outside :func:`share_watches`)."""

    def __init__(self) -> None:
        self.loop: asyncio.AbstractEventLoop | None = None
        self.watches: dict[tuple[Any, ...], _SharedWatch] = {}


_registry = _WatchRegistry()


@contextmanager
def share_watches() -> Generator[None]:
    """Within this context manager, let topologies that select by the same label keys share one Kubernetes watch."""
    began: Future[tuple[asyncio.AbstractEventLoop, asyncio.Event]] = Future()

    async def wait_until_stopped() -> None:
        stop = asyncio.Event()
        began.set_result((asyncio.get_running_loop(), stop))
        await stop.wait()

    thread = threading.Thread(target=lambda: asyncio.run(wait_until_stopped()), daemon=True)
    thread.start()
    _registry.loop, stop = began.result()
    try:
        yield
    finally:
        _registry.loop.call_soon_threadsafe(stop.set)
        thread.join()
        _registry.loop, _registry.watches = None, {}


async def watch_list(
    config: Mapping[str, Any], listing: ListRequest, changed: Callback, reporter: ErrorListener
) -> None:
    """Watch a Kubernetes resource until cancelled, sharing the watch with other topologies if possible."""
    selected = _parse_equality_selector(listing.label_selector or "")
    if not _registry.loop or not selected or listing.field_selector:
        return await Watch(config, listing, lambda _values: changed(), reporter).run()
    labels, values = zip(*sorted(selected.items()), strict=True)
    # setdefault is atomic, so concurrent threads get the same watch.
    candidate = _SharedWatch(_registry.loop, config, listing, labels)
    shared = _registry.watches.setdefault(
        (*connection_option_values(config), replace(listing, label_selector=None), labels), candidate
    )
    return await shared.subscribe(values, changed, reporter)


def _parse_equality_selector(selector: str) -> Mapping[str, str]:
    """Parse a label selector of ``key=value`` terms into a mapping.

    The mapping is empty if the selector has any other kind of term, or repeats a key.
    """
    parts = selector.split(",")
    matches = [_LABEL.fullmatch(part.strip()) for part in parts]
    selected = {label[1]: label[2] for label in matches if label}
    return selected if len(selected) == len(parts) else {}
