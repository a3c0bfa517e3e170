# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests failed paths beside the rounds of a loop, so that a mesh is linked again soon after its network has healed."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence

from .._io.request_guard import request_listener
from .._model.harm import BrokenPath
from .._model.observation import Observation
from .._model.plan import Plan
from .._model.reasons import Reason

_INTERVAL = 5.0
type Pair = tuple[str, str]


class PathWatch:
    """Sets ``changed`` when a path that has kept a node out begins to work. It stores and reports nothing."""

    def __init__(
        self, test: Callable[[Iterable[Pair]], Awaitable[Sequence[BrokenPath]]], changed: asyncio.Event
    ) -> None:
        self._test = test
        self._changed = changed
        self._watched: set[Pair] = set()
        self._failing: set[Pair] = set()
        self._has_pairs = asyncio.Event()

    def follow(self, plan: Plan, observation: Observation, broken: Sequence[BrokenPath]) -> None:
        """Watch one pair for each responding node that a run has left out.

        Where runs test no paths, as between two lone nodes, that is the pair whose connect has failed.
        """
        refused = {action.node for action in plan.refusals if action.reason == Reason.NO_PATH}
        failed = [_pair(one.node, str(one.observer)) for one in plan.connects if one.node in observation.views]
        known = {_pair(path.one, path.other) for path in broken}
        waiting = observation.views.keys() & refused.union(action.node for action in plan.connects)
        self._watched = set()
        # A path between two nodes that both stay out may not be what separates them from the mesh.
        for pair in sorted(known.union(failed), key=lambda pair: (refused.issuperset(pair), pair)):
            if not waiting.isdisjoint(pair) and observation.members.issuperset(pair):
                self._watched.add(pair)
                waiting.difference_update(pair)
        self._failing = self._watched & (self._failing | known)
        if self._watched:
            self._has_pairs.set()

    async def run(self) -> None:
        request_listener.set(None)  # these requests do not show that the rounds make progress
        while await self._has_pairs.wait():
            await asyncio.gather(self._test_once(frozenset(self._watched)), asyncio.sleep(_INTERVAL))
            if not self._watched:
                self._has_pairs.clear()

    async def _test_once(self, pairs: frozenset[Pair]) -> None:
        broken = {_pair(path.one, path.other) for path in await self._test(pairs)}
        working = pairs - broken
        if working & self._failing:
            self._changed.set()
        self._watched -= working
        self._failing = (self._failing | broken) & self._watched


def _pair(one: str, other: str) -> Pair:
    return max(one, other), min(one, other)
