# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the journal has reported so far about the health of the nodes, and about the controller's rounds."""

import math
from collections import defaultdict

from tests.soak.ordinary.journal import CUT, STOPPED, UP, Entry


class Periods:
    """The periods of time in which a condition was true."""

    def __init__(self) -> None:
        self._periods: list[list[float]] = []

    @property
    def since(self) -> float:
        """When the current period began, or infinity if the condition is false."""
        return self._periods[-1][0] if self._periods and self._periods[-1][1] == math.inf else math.inf

    def __bool__(self) -> bool:
        return self.since < math.inf

    def set(self, is_true: bool, time: float) -> None:
        if is_true and not self:
            self._periods.append([time, math.inf])
        elif self and not is_true:
            self._periods[-1][1] = time

    def last_true(self, now: float) -> float:
        """Return the latest time at which the condition was true."""
        return min(now, self._periods[-1][1]) if self._periods else -math.inf

    def total(self, now: float) -> float:
        return sum(min(now, last) - first for first, last in self._periods)

    def covers(self, start: float, end: float) -> bool:
        return any(first <= start and end <= last for first, last in self._periods)

    def touches(self, start: float, end: float) -> bool:
        return any(first <= end and start <= last for first, last in self._periods)


class History:
    """``healthy``: when each node was listed as ready, and up. ``running``: when the controller ran.
    ``blips``: when a running host was cut off. ``rounds``: all rounds but those that a restart interrupted.
    ``up``: when each node was up, listed or not. ``cached``: when a cache hid the source from the controller.
    ``steps``: the names of the steps so far. ``replica_failed``: when one of two loops was last killed or frozen."""

    def __init__(self) -> None:
        self.replica_failed = -math.inf
        self.states: dict[str, str] = {}
        self.healthy: defaultdict[str, Periods] = defaultdict(Periods)
        self.running = Periods()
        self.blips = Periods()
        self.rounds: list[Entry] = []
        self.up: defaultdict[str, Periods] = defaultdict(Periods)
        self.cached = Periods()
        self.steps: list[str] = []

    @property
    def step(self) -> str:
        """The current step, or ``""`` while the first cluster forms."""
        return self.steps[-1] if self.steps else ""

    @property
    def healthy_nodes(self) -> list[str]:
        return sorted(node for node, periods in self.healthy.items() if periods)

    def record(self, entry: Entry) -> None:
        kind, time = entry["kind"], entry["time"]
        if kind in ("node", "halt"):
            self.states[entry["node"]] = state = entry.get("state", STOPPED)
            self.healthy[entry["node"]].set(state == UP and entry["listed"], time)
            self.up[entry["node"]].set(state == UP, time)
            self.blips.set(CUT in self.states.values(), time)
        elif kind == "controller":
            self.running.set(entry["running"], time)
        elif kind == "replica":
            self.replica_failed = time
        elif kind == "cache":
            self.cached.set(entry["running"], time)
        elif kind == "step":
            self.steps.append(entry["name"])
        elif kind == "round" and self.running:
            self.rounds.append(entry)
