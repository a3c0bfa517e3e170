# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Attributes each lost link between two Erlang nodes that stayed healthy to a fault or to a step of the controller.

With ``prevent_overlapping_partitions``, one lost link makes nodes drop others, so a fault alone can cost any link.
The nodes record each connect and disconnect that the controller makes them perform. A loss is attributed as follows:

1. The controller disconnected one of the two nodes. That fails the soak if the node was fully meshed within its
   island. Otherwise it is a rejoin, and no loss.
2. Only a step came shortly before the loss. That fails the soak.
3. Only a fault came shortly before it, or both did, or neither. The summary counts these three cases separately.
"""

from collections import Counter
from collections.abc import Iterator

from tests.soak.ordinary.journal import LOST, STOPPED, UP, Entry
from tests.soak.ordinary.mesh import Mesh
from tests.soak.ordinary.round_checks import Problem

JUDGED_AFTER = 2.0
"""Seconds after a loss by which all nodes have written their entries about it."""
_AT_ONCE = 3.0
"""Seconds within which a disconnect or a closed connection has its effect."""
_DECIDED_WITHIN = 1.0
"""Seconds between the controller's last view of a node and its step."""
_AFTER_SETUP = 10.0
"""Seconds within which a connection attempt has its effect. It ends after net_setuptime, which is 7 s."""


class LinkChecks:
    """``counts``: the lost links by their cause."""

    def __init__(self, mesh: Mesh) -> None:
        self.counts: Counter[str] = Counter()
        self._mesh, self._history = mesh, mesh.history
        self._losses: list[Entry] = []
        self._calls: list[Entry] = []
        self._faults: list[tuple[float, float]] = []  # the period in which each fault can cost links
        self._last_link = 0.0
        self._ended: set[str] = set()

    def record(self, entry: Entry) -> None:
        """Record an entry that the mesh has not applied yet."""
        kind, time, node = entry["kind"], entry["time"], entry.get("node", "")
        if kind == "call":
            self._calls.append(entry)
        elif kind == "up":
            self._last_link = time
        elif kind == "down":
            if entry["reason"] == "net_tick_timeout":
                self._faults.append((time, time + _AFTER_SETUP))
            if self._mesh.is_linked(node, entry["peer"]):  # true only for the first of the two nodes' entries
                self._losses.append(entry)
        elif kind == "halt" or (entry.get("state") in (STOPPED, LOST) and node not in self._ended):
            self._ended.add(node)
            # While a node joins, the others may still try to connect to the node that has ended.
            is_joining = bool(self._mesh.missing) or time < self._last_link + _AT_ONCE
            self._faults.append((time, time + (_AFTER_SETUP if is_joining else _AT_ONCE)))
        elif entry.get("state") == UP:
            self._ended.discard(node)

    def check(self, now: float) -> Iterator[Problem]:
        due = [loss for loss in self._losses if now > loss["time"] + JUDGED_AFTER]
        self._losses = [loss for loss in self._losses if loss not in due]
        for loss in due:
            time, ends = loss["time"], (loss["node"], loss["peer"])
            if all(self._history.healthy[node].covers(time - _AT_ONCE, time + 1) for node in ends):
                yield from self._attribute(time, ends)

    def _attribute(self, time: float, ends: tuple[str, str]) -> Iterator[Problem]:
        steps = [call for call in self._calls if 0 <= time - call["time"] <= _reach_of(call)]
        direct = [call for call in steps if call["function"] == "global:disconnect" and call["node"] in ends]
        if any(not self._mesh.intact[one["node"]].covers(one["time"] - _DECIDED_WITHIN, one["time"]) for one in direct):
            self.counts["links dropped for a rejoin"] += 1
            return
        is_after_fault = self._mesh.silence.touches(time - _AFTER_SETUP, time) or any(
            start - 1 <= time <= end for start, end in self._faults
        )
        if direct or (steps and not is_after_fault):
            step = (direct or steps)[-1]
            cause = f"{time - step['time']:.1f} s after the controller called {step['function']} on {step['node']}"
            yield "link lost by a step", f"{' and '.join(ends)} stayed healthy, and lost their link {cause}"
        elif is_after_fault:
            self.counts["links lost after a fault and a step" if steps else "links lost to a fault"] += 1
        else:
            self.counts["links lost without a known cause"] += 1


def _reach_of(call: Entry) -> float:
    return _AFTER_SETUP if call["function"] == "net_kernel:connect_node" else _AT_ONCE
