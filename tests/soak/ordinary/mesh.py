# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The links of an Erlang mesh, as the nodes have reported them to the journal."""

import itertools
from collections import defaultdict

from tests.soak.ordinary.history import History, Periods
from tests.soak.ordinary.journal import STARTING, STOPPED, UP, Entry

_CLOSES_WITHIN = 3.0
"""Seconds after which a stopped node that a member still lists counts as silent."""


class Mesh:
    """``started``: when each node last started. ``views``: the peers of each node, and when each came up.
    ``missing``: since when each pair of healthy nodes lacks a link over which ``global`` is synchronised.
    ``meshed``: when each node was healthy and lacked no such link.
    ``intact``: when each node was healthy and lacked no such link within its own island.
    ``unlinked``: since when each pair of healthy nodes has no link at all.
    ``silence``: when a running node was linked to a node that is frozen, cut off or dead."""

    def __init__(self, history: History) -> None:
        self.history = history
        self.started: dict[str, float] = {}
        self.views: defaultdict[str, dict[str, float]] = defaultdict(dict)
        self.missing: dict[tuple[str, str], float] = {}
        self.unlinked: dict[tuple[str, str], float] = {}
        self.meshed: defaultdict[str, Periods] = defaultdict(Periods)
        self.intact: defaultdict[str, Periods] = defaultdict(Periods)
        self.silence = Periods()
        self._unsynced: defaultdict[str, set[str]] = defaultdict(set)
        self._stopped: dict[str, float] = {}

    def record(self, entry: Entry) -> None:
        """Apply an entry that the history has recorded already."""
        kind, node, time = entry["kind"], entry.get("node", ""), entry["time"]
        if entry.get("state") == STARTING:
            self.started[node], self.views[node], self._unsynced[node] = time, {}, set()
            self._stopped.pop(node, None)
        elif kind in ("node", "halt") and self.history.states[node] == STOPPED:
            self._stopped.setdefault(node, time)
        elif kind == "up":
            self.views[node][entry["peer"]] = time
            self._unsynced[node].add(entry["peer"])
        elif kind == "down":
            self.views[node].pop(entry["peer"], None)
        elif kind == "unsynced":
            self._unsynced[node] = set(entry["peers"])
        self.update(time)

    def update(self, now: float) -> None:
        healthy = self.history.healthy_nodes
        pairs = [pair for pair in itertools.combinations(healthy, 2) if not self._is_synced(*pair)]
        self.missing = {pair: self.missing.get(pair, now) for pair in pairs}
        self.unlinked = {pair: self.unlinked.get(pair, now) for pair in pairs if not self.is_linked(*pair)}
        complete = set(healthy).difference(*pairs)
        islands = self._find_islands(healthy)
        intact = set(healthy).difference(*(pair for pair in pairs if pair[1] in islands[pair[0]]))
        for node in self.started:
            self.meshed[node].set(node in complete, now)
            self.intact[node].set(node in intact, now)
        running = [node for node, state in self.history.states.items() if state == UP]
        self.silence.set(any(self._is_silent(peer, node, now) for node in running for peer in self.views[node]), now)

    def is_linked(self, one: str, other: str) -> bool:
        return self._lists(one, other) and self._lists(other, one)

    def _find_islands(self, nodes: list[str]) -> dict[str, set[str]]:
        islands = {node: {node} for node in nodes}
        for one, other in itertools.combinations(nodes, 2):
            if other not in islands[one] and self.is_linked(one, other):
                merged = islands[one] | islands[other]
                islands.update(dict.fromkeys(merged, merged))
        return islands

    def _lists(self, node: str, peer: str) -> bool:
        """A link to an earlier node of the same name does not count."""
        return self.views[node].get(peer, -1.0) >= self.started[peer]

    def _is_synced(self, one: str, other: str) -> bool:
        return self.is_linked(one, other) and other not in self._unsynced[one] and one not in self._unsynced[other]

    def _is_silent(self, peer: str, to: str, now: float) -> bool:
        state = self.history.states[peer]
        if state == STOPPED:
            return now > self._stopped[peer] + _CLOSES_WITHIN
        return state not in (STARTING, UP) or not self._lists(to, peer)
