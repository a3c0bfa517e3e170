# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One watch for what many topologies of one process select from one namespace by the same labels.

A hundred watches are a hundred connections and as much work for the API server, which looks at each change for each of
them. A shared one selects all values that each label has in the topologies, and tells each topology only of what has
all of its own. What goes from one of these values to another is told to the latter alone; the former sees it at its
interval.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
import threading
from concurrent.futures import Future
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from typing import AbstractSet, Any, Callable, Iterator, Mapping, NamedTuple, Optional, Sequence
from urllib.parse import quote

from .._model.errors import ClusterError
from .auth import way_to
from .list_requests import ListRequest
from .watch import Callback, Listener, Values, Watch, until_one_fails

_GATHERING = 0.5
"""Seconds for further topologies to come, before a watch begins with all of them."""
_TOPOLOGIES = 50
"""The most in one request."""
_LENGTH = 7000
"""The most characters of a selector in an address, which has to be shorter than what proxies take, mostly 8 KiB."""
_NAME = "[A-Za-z0-9](?:[A-Za-z0-9_.-]{,61}[A-Za-z0-9])?"
"""What the API server would refuse must not be in a request of others."""
_LABEL = re.compile(rf"((?:[A-Za-z0-9.-]+/)?{_NAME})==?({_NAME})")


class _Follower(NamedTuple):
    """One topology. Its functions may be called from any thread."""

    values: Values
    changed: Callback
    begins: Callable[[str, ClusterError], None]
    ends: Callable[[str], None]
    failed: Callable[[Exception], None]


class _SharedWatch:
    """The watch of some labels in one namespace. All of it but :meth:`follow` runs in ``loop``.

    :param listing: its selector does not count.
    """

    def __init__(
        self, loop: asyncio.AbstractEventLoop, config: Mapping[str, Any], listing: ListRequest, labels: Sequence[str]
    ) -> None:
        self._loop = loop
        self._config = {**config, "selector": None}
        self._listing = listing
        self._labels = labels
        self._followers: list[_Follower] = []
        self._watched: frozenset[Values] = frozenset()
        self._watching: Optional[asyncio.Task[None]] = None

    async def follow(self, values: Values, changed: Callback, troubles: Listener) -> None:
        """Watch until cancelled, in a loop of the caller's own, in which all is told.

        :raises ClusterError: another attempt would be pointless.
        :raises Exception: the watch broke, such as for want of a thread.
        """
        loop = asyncio.get_running_loop()
        failed: asyncio.Future[None] = loop.create_future()

        def fail(error: Exception) -> None:
            if not failed.done():
                failed.set_exception(error)

        here = partial(_soon, loop)
        follower = _Follower(values, here(changed), here(troubles.begins), here(troubles.ends), here(fail))
        self._loop.call_soon_threadsafe(self._join, follower)
        try:
            await failed
        finally:
            self._loop.call_soon_threadsafe(self._leave, follower)

    def _join(self, follower: _Follower) -> None:
        self._followers.append(follower)
        if follower.values in self._watched:
            follower.changed()
            return
        self._end()
        self._watching = asyncio.ensure_future(self._watch())

    def _leave(self, follower: _Follower) -> None:
        self._followers.remove(follower)
        if not self._followers:
            self._end()

    def _end(self) -> None:
        self._watched = frozenset()
        if self._watching:
            self._watching.cancel()

    async def _watch(self) -> None:
        await asyncio.sleep(_GATHERING)
        self._watched = frozenset(follower.values for follower in self._followers)
        listings = [replace(self._listing, label_selector=one) for one in _selectors(self._labels, self._watched)]
        try:
            await until_one_fails(Watch(self._config, one, self._changed, self, self._labels).run() for one in listings)
        except Exception as error:  # each topology has to hear that it is watched no longer, whatever it was
            self._watched = frozenset()
            for follower in self._followers:
                follower.failed(error)

    def _changed(self, changed: AbstractSet[Values]) -> None:
        for follower in self._followers:
            if not changed or follower.values in changed:
                follower.changed()

    def begins(self, what: str, error: ClusterError) -> None:
        for follower in self._followers:
            follower.begins(what, error)

    def ends(self, what: str) -> None:
        for follower in self._followers:
            follower.ends(what)


def _selectors(labels: Sequence[str], watched: AbstractSet[Values]) -> Iterator[str]:
    """Those that select all of this together, and more: any value of one label with any of another."""
    ordered = sorted(watched)
    for start in range(0, len(ordered), _TOPOLOGIES):
        yield from _short_selectors(labels, ordered[start : start + _TOPOLOGIES])


def _short_selectors(labels: Sequence[str], part: Sequence[Values]) -> Iterator[str]:
    selector = ",".join(f"{label} in ({','.join(sorted(set(values)))})" for label, values in zip(labels, zip(*part)))
    middle = len(part) // 2
    if middle and len(quote(selector, safe="")) > _LENGTH:
        yield from _short_selectors(labels, part[:middle])
        yield from _short_selectors(labels, part[middle:])
    else:
        yield selector


def _soon(loop: asyncio.AbstractEventLoop, function: Callable[..., None]) -> Callable[..., None]:
    """The function, called in the thread of that loop."""

    def call(*arguments: Any) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is already closed
            loop.call_soon_threadsafe(function, *arguments)

    return call


class _Process:
    """``loop``: that of the shared watches, while there may be any."""

    def __init__(self) -> None:
        self.loop: Optional[asyncio.AbstractEventLoop] = None
        self.watches: dict[tuple[Any, ...], _SharedWatch] = {}


_process = _Process()


@contextmanager
def shared_watches() -> Iterator[None]:
    """Within it, the watches of all threads are shared where they can be."""
    began: Future[tuple[asyncio.AbstractEventLoop, asyncio.Event]] = Future()

    async def main() -> None:
        over = asyncio.Event()
        began.set_result((asyncio.get_running_loop(), over))
        await over.wait()

    thread = threading.Thread(target=lambda: asyncio.run(main()), daemon=True)
    thread.start()
    _process.loop, over = began.result()
    try:
        yield
    finally:
        _process.loop.call_soon_threadsafe(over.set)
        thread.join()
        _process.loop, _process.watches = None, {}


async def watch_list(config: Mapping[str, Any], listing: ListRequest, changed: Callback, troubles: Listener) -> None:
    """Watch one list until cancelled: through a shared watch if possible, otherwise through a watch of its own."""
    selected = _selected_by(listing.label_selector or "")
    if not _process.loop or not selected or listing.field_selector:
        return await Watch(config, listing, lambda _values: changed(), troubles).run()
    labels, values = zip(*sorted(selected.items()))
    # Atomic, as other threads may be here too
    made = _SharedWatch(_process.loop, config, listing, labels)
    shared = _process.watches.setdefault((*way_to(config), replace(listing, label_selector=None), labels), made)
    return await shared.follow(values, changed, troubles)


def _selected_by(selector: str) -> Mapping[str, str]:
    """The value of each label; none where the selector says anything else, or two things about one label."""
    parts = selector.split(",")
    found = [_LABEL.fullmatch(part.strip()) for part in parts]
    selected = {label[1]: label[2] for label in found if label}
    return selected if len(selected) == len(parts) else {}
