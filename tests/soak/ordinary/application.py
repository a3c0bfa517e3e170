# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the application of ``ordinary_app.erl`` has felt: missed broadcasts, second singletons and lost state."""

from collections import Counter, defaultdict
from collections.abc import Iterator

from tests.soak.ordinary.history import History, Periods
from tests.soak.ordinary.journal import STARTING, UP, Entry
from tests.soak.ordinary.round_checks import Problem

SAFE_OVERLAP = 15.0
"""Seconds for which an old and a new node must both run, so that a loop has linked them."""
_RECORDED_WITHIN = 3.0
"""Seconds within which a node records a broadcast that it has received."""


class Application:
    """``lost``: for each step, the number of nodes whose state found no taker although a healthy node was running.
    ``kept_apart``: the nodes that the policy leaves without a link in this step, so that they may lose their state."""

    def __init__(self, history: History, must_keep_state: bool) -> None:
        self.lost: Counter[str] = Counter()
        self.kept_apart: set[str] = set()
        self._history, self._must_keep_state = history, must_keep_state
        self._broadcasts: list[tuple[int, float, list[str]]] = []  # the ID, the time, and the expected receivers
        self._heard: defaultdict[str, set[int]] = defaultdict(set)
        self._singletons: set[str] = set()
        self._doubled = Periods()
        self._stopped: set[str] = set()  # in this step; older state has taken another path in each set-up
        self._problems: list[Problem] = []

    def record(self, entry: Entry) -> None:
        kind, node, time, history = entry["kind"], entry.get("node", ""), entry["time"], self._history
        if kind == "step":
            self._stopped, self.kept_apart = set(), set()
        elif kind == "broadcast":
            self._heard[node].update(entry["heard"])
            if history.step and history.healthy[node]:
                self._broadcasts.append((entry["id"], time, [one for one in history.healthy_nodes if one != node]))
        elif kind == "handover":
            self._stopped.add(node)
            if not entry["taken"] and history.healthy_nodes:
                self._record_loss(entry)
        elif kind == "singleton" and entry["running"]:
            self._singletons.add(node)
        elif kind == "singleton" or entry.get("state") == STARTING:
            self._singletons.discard(node)
        self._doubled.set(bool(history.step) and sum(history.states[one] == UP for one in self._singletons) > 1, time)

    def check(self) -> Iterator[Problem]:
        while self._problems:
            yield self._problems.pop(0)

    def count(self, now: float) -> dict[str, int]:
        """Return the counts for the summary. A broadcast counts once for each healthy node that should receive it."""
        arrived = [
            number in self._heard[node]
            for number, time, receivers in self._broadcasts
            for node in receivers
            if time + _RECORDED_WITHIN < now and self._history.healthy[node].covers(time, time + _RECORDED_WITHIN)
        ]
        return {
            "broadcasts": len(arrived),
            "missed broadcasts": arrived.count(False),
            "s with two singletons": round(self._doubled.total(now)),
            "lost states": self.lost.total(),
        }

    def _record_loss(self, entry: Entry) -> None:
        node, history = entry["node"], self._history
        self.lost[history.step] += len(self._stopped.intersection(entry["states"]))
        end = history.up[node].last_true(entry["time"])
        overlap = end - SAFE_OVERLAP, end
        heirs = [one for one in history.healthy_nodes if history.healthy[one].covers(*overlap)]
        could_link = history.up[node].covers(*overlap) and history.running.covers(*overlap)
        is_excused = node in self.kept_apart or history.cached.touches(*overlap)
        if self._must_keep_state and heirs and could_link and not is_excused:
            text = f"no peer took the state of {node}, although it ran beside {heirs[0]} for {SAFE_OVERLAP:g} s"
            self._problems.append(("lost state", text))
