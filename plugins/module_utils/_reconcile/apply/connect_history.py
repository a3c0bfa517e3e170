# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts the connects that did not last, so that a node which some members reject is not connected again and again."""

import asyncio
from collections import Counter
from collections.abc import Iterable, Mapping, Set
from typing import NamedTuple

from ..._model.observation import Observation
from ..._model.policy import REJOIN_WINDOW


class _Connect(NamedTuple):
    """A connect of ``node`` that counts until ``until``, and the processes that were running just before it."""

    at: float
    until: float
    node: str
    incarnation: str | None
    running: frozenset[tuple[str, str]]
    is_rejoin: bool


class ConnectHistory:
    def __init__(self) -> None:
        self._connects: list[_Connect] = []

    def record(self, nodes: Iterable[str], before: Observation, rejoining: Set[str] = frozenset()) -> None:
        now = asyncio.get_running_loop().time()
        self._connects += [
            _Connect(now, now + REJOIN_WINDOW, node, before.incarnations.get(node), before.processes, node in rejoining)
            for node in nodes
        ]

    def count_recent(self, observation: Observation) -> Mapping[str, int]:
        """Return how often each node was connected recently.

        The count restarts when the node does. Its last connect is also forgotten if another node has stopped, restarted
        or become silent since. The connects before that one were undone by an unknown cause, and keep counting.
        While a node only waits for synchronisation, only its rejoins count, so that such links get one repair.
        """
        now = asyncio.get_running_loop().time()
        self._connects = [
            one
            for one in self._connects
            if one.until > now and one.incarnation == observation.incarnations.get(one.node)
        ]
        for last in {one.node: one for one in self._connects}.values():
            if last.running - observation.processes:
                self._connects.remove(last)
                # The event does not excuse the node's earlier connects.
                self._connects = [
                    one._replace(running=frozenset()) if one.node == last.node else one for one in self._connects
                ]
        return Counter(
            one.node
            for one in self._connects
            if one.is_rejoin or not _lacks_only_synchronisation(one.node, observation)
        )

    def end_run(self, unfinished: Set[str], interval: float) -> None:
        """Count the connects that have lasted until now for only one interval of a loop.

        A lost link starts the next run at once. If a member drops a node after every join, and with it other links,
        the node would otherwise be connected every few seconds.
        """
        self._connects = [
            one if one.node in unfinished else one._replace(until=min(one.until, one.at + interval))
            for one in self._connects
        ]


def _lacks_only_synchronisation(name: str, observation: Observation) -> bool:
    views = observation.views
    if name not in views or not views[name].peers or not observation.nodes_with_unsynchronised_links:
        return False
    has_all_links = all(name in view.peers for other, view in views.items() if view.peers and other != name)
    return has_all_links or views[name].has_begun_to_join
