# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts the connects that did not last, so that a node which some members reject is not connected again and again."""

from __future__ import annotations

import asyncio
from collections import Counter
from typing import AbstractSet, Iterable, Mapping, NamedTuple

from .._model.observation import Observation
from .._model.policy import REJOIN_WINDOW


class _Connect(NamedTuple):
    """A connect of ``node``, and the incarnations of the nodes that were running and not stopping just before."""

    at: float
    node: str
    running: Mapping[str, str]


class ConnectHistory:
    def __init__(self) -> None:
        self._connects: list[_Connect] = []

    def record(self, nodes: Iterable[str], before: Observation) -> None:
        now, running = asyncio.get_running_loop().time(), _find_running_nodes(before)
        self._connects += [_Connect(now, node, running) for node in nodes]

    def count_recent(self, observation: Observation) -> Mapping[str, int]:
        """Return how often each node was connected within REJOIN_WINDOW.

        A node's last connect is forgotten if an ordinary event may have undone it: a node has stopped, restarted or
        become silent since. The connects before it were undone by an unknown cause, and keep counting.
        """
        since = asyncio.get_running_loop().time() - REJOIN_WINDOW
        self._connects = [one for one in self._connects if one.at > since]
        running = _find_running_nodes(observation) if self._connects else {}
        for last in {one.node: one for one in self._connects}.values():
            if last.running.items() - running.items():
                self._connects.remove(last)
                # The event does not excuse the node's earlier connects.
                self._connects = [one._replace(running={}) if one.node == last.node else one for one in self._connects]
        return Counter(one.node for one in self._connects)

    def keep_only(self, nodes: AbstractSet[str]) -> None:
        """Forget the connects of all other nodes, which have lasted."""
        self._connects = [one for one in self._connects if one.node in nodes]


def _find_running_nodes(observation: Observation) -> Mapping[str, str]:
    views = observation.views
    return {name: observation.incarnations.get(name, "") for name, view in views.items() if not view.stopping}
