# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts the times that the controller makes an Erlang node leave, and checks that no process has to leave twice.

The leave of a listed node is a rejoin. Only a rejoin in a later step may follow a leave, as it has a cause of its own.
"""

from collections.abc import Iterator

from tests.soak.ordinary.join_checks import LONGEST_OUT
from tests.soak.ordinary.journal import STARTING, Entry
from tests.soak.ordinary.mesh import Mesh
from tests.soak.ordinary.round_checks import Problem

REPEATED = "repeated forced leave"
NEEDLESS = "needless rejoin"
_LEAVES_WITHIN = 1.0
"""Seconds from the controller's decision until the node has left."""
_SYNCS_WITHIN = 20.0
"""Seconds that ``global`` may need after a silence. With two new nodes and no controller, it took up to 15 s."""


class LeaveChecks:
    """``left``: for each node, the step in which its current process last had to leave."""

    def __init__(self, mesh: Mesh) -> None:
        self.left: dict[str, str] = {}
        self._mesh, self._history = mesh, mesh.history
        self._total = self._rejoins = 0
        self._repairs: list[tuple[str, float]] = []  # the rejoins of nodes that lacked a link
        self._problems: list[Problem] = []

    def record(self, entry: Entry) -> None:
        node, step = entry.get("node", ""), self._history.step
        if entry.get("state") == STARTING:
            self.left.pop(node, None)
        elif entry.get("function") == "global:disconnect":
            self._total += 1
            if is_rejoin := bool(self._history.healthy[node]):
                self._record_rejoin(node, entry["time"])
            if node in self.left and (not is_rejoin or self.left[node] == step):
                self._problems.append((REPEATED, f"the controller made the same process of {node} leave again"))
            self.left[node] = step

    def check(self) -> Iterator[Problem]:
        while self._problems:
            yield self._problems.pop(0)

    def count(self) -> dict[str, int]:
        repairs = sum(
            self._mesh.meshed[node].touches(time + _LEAVES_WITHIN, time + LONGEST_OUT) for node, time in self._repairs
        )
        return {"forced leaves": self._total, "rejoins": self._rejoins, "rejoins that repaired a link": repairs}

    def _record_rejoin(self, node: str, time: float) -> None:
        self._rejoins += 1
        if any(node in pair and since < time - _LEAVES_WITHIN for pair, since in self._mesh.unlinked.items()):
            self._repairs.append((node, time))
        elif (waited := time - self._mesh.silence.last_true(time)) < _SYNCS_WITHIN:
            text = f"{node} had all its links, and had to rejoin {waited:.1f} s after a member was last silent"
            self._problems.append((NEEDLESS, text))
