# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the joins that the controller begins with only some links, leaving the others to ``global``.

An application such as Horde acts on each link as it appears, and drops the members that are not linked yet. The check
reads the nodes' connect calls, because on a busy machine the time between two links says little.
"""

from collections import Counter
from collections.abc import Iterator

from tests.soak.ordinary.journal import STARTING, Entry
from tests.soak.ordinary.mesh import Mesh
from tests.soak.ordinary.round_checks import Problem

PARTIAL, COMPLETE = "joins begun with some links", "joins begun with all links"
_SETTLED_AFTER = 3.0
"""Seconds after which the controller has seen a link, and the journal has all calls of a join."""


class PartialJoins:
    def __init__(self, mesh: Mesh) -> None:
        self.counts: Counter[str] = Counter()
        self._mesh = mesh
        self._new: set[str] = set()
        self._joins: dict[str, tuple[float, set[str]]] = {}  # when each began, and the members without a call

    def record(self, entry: Entry) -> None:
        node, time = entry.get("node", ""), entry["time"]
        if entry.get("state") == STARTING:
            self._new.add(node)
        elif entry["kind"] == "up":
            self._new.discard(node)
        elif entry.get("function") == "net_kernel:connect_node":
            for peer in entry.get("peers", ()):
                self._record_call(node, peer, time)
                self._record_call(peer, node, time)

    def _record_call(self, node: str, member: str, time: float) -> None:
        others = {peer for peer, since in self._mesh.views[member].items() if since < time - _SETTLED_AFTER} - {node}
        if node in self._new and others:
            self._joins.setdefault(node, (time, others))
        if node in self._joins:
            self._joins[node][1].discard(member)

    def check(self, now: float) -> Iterator[Problem]:
        up = self._mesh.history.up
        for node in [node for node, (began, _rest) in self._joins.items() if now > began + _SETTLED_AFTER]:
            began, rest = self._joins.pop(node)
            if node in self._new:
                continue  # the connect has failed
            left_out = sorted(one for one in rest if up[one].covers(began - _SETTLED_AFTER, began + _SETTLED_AFTER))
            self.counts[PARTIAL if left_out else COMPLETE] += 1
            if left_out:
                yield "partial join", f"the join of {node} began without a link to {', '.join(left_out)}"
