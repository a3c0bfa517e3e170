# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries the listed nodes that do not respond beside the rounds of a loop, so that they delay no other node's join."""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping
from typing import Any, NamedTuple

from ..._io.request_guard import guard_requests, request_listener
from ..._model.findings import NO_ANSWER_CODES, Code
from ..._model.nodes import Node
from ..._model.observation import Unreachable

_FIRST_REPLY_SECONDS = 0.25
"""Seconds for which a round waits for a new node in any case, so that nodes which are listed together join together."""
_MIN_DELAY, _MAX_DELAY = 0.5, 5.0
_DELAY_PER_SECOND_DOWN = 0.1
_NO_REPLY_YET = Unreachable("the node has not responded yet", Code.NOT_QUERIED, silent=True, phase="none")


class _Retry(NamedTuple):
    node: Node
    task: asyncio.Future[None]


class NodeRetries:
    """One task for each node that does not respond. The task ends when its node responds.

    ``changed``: set when a node responds, or when a member can reach a node that the driver cannot.

    :param query: queries a node, and returns why that failed, or None.
    """

    def __init__(self, query: Callable[[Node], Awaitable[Unreachable | None]], changed: asyncio.Event) -> None:
        self.changed = changed
        self._query = query
        self._retries: dict[str, _Retry] = {}
        self._failures: dict[str, Unreachable] = {}
        self._awaited: set[str] = set()  # the nodes for whose first attempt a round is waiting
        self._attempt_ended = asyncio.Event()
        self._has_newcomer = False

    async def find_unreachable(self, nodes: Collection[Node]) -> Mapping[str, Unreachable]:
        """Retry exactly these nodes, and return why each of them does not respond. The others are now connected.

        A node's first attempt is awaited, but only until there is something else to do.
        """
        for name, retry in list(self._retries.items()):
            if retry.task.done() or retry.node not in nodes:
                self.stop(name)
        self._awaited = {node.name for node in nodes if node.name not in self._failures}
        for node in nodes:
            self.start(node)
        try:
            await self._wait_for_first_attempts()
        finally:
            self._awaited, self._has_newcomer = set(), False
        pending = {name: _NO_REPLY_YET for name, retry in self._retries.items() if not retry.task.done()}
        return {**pending, **self._failures}

    def start(self, node: Node, failure: Unreachable | None = None) -> None:
        """Begin to retry a node. ``failure`` is the outcome of an attempt that a round has just made."""
        if node.name not in self._retries:
            if failure:
                self._failures[node.name] = failure
            self._retries[node.name] = _Retry(node, asyncio.ensure_future(self._retry(node)))

    def stop(self, name: str) -> None:
        self._failures.pop(name, None)
        retry = self._retries.pop(name, None)
        if retry and not retry.task.cancel() and not retry.task.cancelled():
            retry.task.result()  # raises an unexpected error of the task

    def stop_all(self) -> None:
        for name in list(self._retries):
            self.stop(name)

    async def _wait_for_first_attempts(self) -> None:
        now = asyncio.get_running_loop().time
        earliest = now() + _FIRST_REPLY_SECONDS
        while pending := [self._retries[name].task for name in self._awaited if not self._retries[name].task.done()]:
            if now() >= earliest and (self._has_newcomer or self.changed.is_set()):
                return
            self._attempt_ended.clear()
            ended: asyncio.Future[Any] = asyncio.ensure_future(self._attempt_ended.wait())
            try:
                await asyncio.wait([ended, *pending], timeout=_FIRST_REPLY_SECONDS, return_when=asyncio.FIRST_COMPLETED)
            finally:
                ended.cancel()

    async def _retry(self, node: Node) -> None:
        # The task outlives the round that starts it. It needs no lock, and does not show that the loop makes progress.
        request_listener.set(None)
        now = asyncio.get_running_loop().time
        began = now()
        failure = self._failures.get(node.name)
        with guard_requests(lambda: None):
            # A node that rejects the driver logs each attempt, so only the rounds query it again.
            while not failure or failure.code in NO_ANSWER_CODES:
                if failure:
                    await asyncio.sleep(min(max(_MIN_DELAY, (now() - began) * _DELAY_PER_SECOND_DOWN), _MAX_DELAY))
                failure = await self._query(node)
                self._record_attempt(node.name, failure)
                if not failure:
                    return

    def _record_attempt(self, name: str, failure: Unreachable | None) -> None:
        earlier = self._failures.pop(name, None)
        if failure:
            self._failures[name] = failure
        else:
            self._has_newcomer = True
        if name in self._awaited:
            self._awaited.discard(name)
            self._attempt_ended.set()
        elif not failure or (earlier and earlier.is_down and not failure.is_down):
            self.changed.set()
