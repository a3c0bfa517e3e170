# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that healthy Erlang nodes are meshed in time, and that a loop reports each join when it happens."""

import math
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field

from tests.harness.clock import BUSY
from tests.soak.ordinary.controller import RUN_GAP
from tests.soak.ordinary.figures import Timing
from tests.soak.ordinary.journal import STARTING, Entry
from tests.soak.ordinary.mesh import Mesh
from tests.soak.ordinary.resolver import TTL
from tests.soak.ordinary.round_checks import Problem

OUT = "healthy node kept out"
LONGEST_OUT = 10 + 5 * BUSY
"""Seconds for which a loop may leave a healthy node out: 15 on an idle machine (``TEST_BUSY_FACTOR=1``)."""
_WAIT_FOR_GLOBAL = 30.0
"""Seconds for which the collection lets ``global`` synchronise before it makes a node with all its links rejoin."""
_STALLED_AFTER = 15.0
"""Seconds for which a loop waits for the lock of a loop that has failed."""
_LATEST_EVENT = 12.0
"""Seconds from a complete join to the event ``joined``. It allows for a busy machine."""
_RECORDED_WITHIN = 2.0
"""Seconds within which a node writes a change to the journal, on a busy machine."""


@dataclass
class _Join:
    """The first join of a node since its start.

    ``members``: the nodes that were fully meshed when it started. ``linked``: when it was first linked to each peer.
    ``is_new``: False if the name was in use recently, so that the controller may see no change.
    ``follows_unreported``: whether the node's previous process was linked, and its event may still come.
    """

    members: list[str]
    is_new: bool
    follows_unreported: bool
    linked: dict[str, float] = field(default_factory=dict)
    meshed_at: float = math.inf
    reported_at: float = math.inf
    is_timed: bool = False
    is_checked: bool = False


class JoinChecks:
    """``delays``: the seconds that each node took from listed and up to linked to all healthy nodes.
    ``longest_out``: the longest time without a link between two healthy nodes, with a controller and without a cache.
    """

    def __init__(self, mesh: Mesh, is_loop: bool, expects_events: bool) -> None:
        self.delays: defaultdict[str, list[Timing]] = defaultdict(list)
        self.longest_out: Timing = (0.0, "")
        self._expects_events = expects_events
        self._mesh, self._history, self._is_loop = mesh, mesh.history, is_loop
        self._joins: dict[str, _Join] = {}

    def record(self, entry: Entry) -> None:
        node, time = entry.get("node", ""), entry["time"]
        if entry.get("state") == STARTING:
            members = [one for one in self._history.healthy_nodes if self._joins[one].meshed_at < time]
            is_new = not self._history.healthy[node].touches(time - 120, time)
            last = self._joins.get(node)
            self._joins[node] = _Join(members, is_new, bool(last and last.linked and last.reported_at > time))
        elif entry["kind"] == "up":
            self._joins[node].linked.setdefault(entry["peer"], time)
            if entry["peer"] in self._joins:  # a node can be linked before its own recorder has started
                self._joins[entry["peer"]].linked.setdefault(node, time)
        elif entry["kind"] == "round" and self._expects_events:
            # A poller can link a node before a round finds it listed. Later rounds then see no change.
            for name in (self._joins.keys() & entry["result"]["members"]).difference(entry["result"]["desired"]):
                self._joins[name].is_new = False
        elif entry["kind"] == "event" and entry["event"]["event"] == "joined":
            name = entry["event"]["node"]
            join = self._joins[name]
            # A round may have observed the previous process just before it was killed.
            if join.follows_unreported and not join.linked:
                join.follows_unreported = False
            elif join.is_new or join.linked or time > self._mesh.started[name] + _RECORDED_WITHIN / 2:
                join.reported_at = min(join.reported_at, time)
        healthy = self._history.healthy_nodes
        for name in healthy if len(healthy) > 1 else ():
            join = self._joins[name]
            if self._mesh.meshed[name]:
                join.meshed_at = min(join.meshed_at, time)
            if not join.is_timed and not any(name in pair for pair in self._mesh.unlinked):
                join.is_timed = True
                if self._history.step:
                    what = "joins behind a cache" if self._history.cached else "joins"
                    self.delays[what].append((self._delay_of(name), self._history.step))

    def measure_time_out(self, now: float) -> None:
        """Update ``longest_out``. Call it before the mesh applies an entry, which may end such a time."""
        history = self._history
        if self._mesh.unlinked and history.step:
            since = max(min(self._mesh.unlinked.values()), history.running.since, history.cached.last_true(now))
            self.longest_out = max(self.longest_out, (now - since, history.step))

    def check(self, now: float) -> Iterator[Problem]:
        yield from self._check_missing_links(now)
        for node, join in self._joins.items():
            if self._expects_events and not join.is_checked:
                yield from self._check_event(node, join, now)

    def _delay_of(self, node: str) -> float:
        since = {one: self._history.healthy[one].since for one in self._history.healthy_nodes}
        views = self._mesh.views[node]
        return max(0.0, *(views[peer] - max(since[node], since[peer]) for peer in since if peer != node))

    def _check_missing_links(self, now: float) -> Iterator[Problem]:
        late = [pair for pair in self._mesh.missing if self._is_overdue(pair, now)]
        if late:
            ((node, _count),) = Counter(node for pair in late for node in pair).most_common(1)
            peers = [peer for pair in late if node in pair for peer in pair if peer != node]
            unsynced = [peer for peer in peers if self._mesh.is_linked(node, peer)]
            limit = f"{LONGEST_OUT:g} s" if self._is_loop else "two complete runs"
            note = f" (linked, but global is not synchronised, with {', '.join(unsynced)})" if unsynced else ""
            yield OUT, f"after {limit}, {node} is not meshed with {', '.join(peers)}{note}"

    def _is_overdue(self, pair: tuple[str, str], now: float) -> bool:
        """Only ``global`` may wait for the end of a silence. In a loop, the time counts from the controller's start."""
        since = max(self._mesh.missing[pair], self._mesh.silence.last_true(now))
        since += _WAIT_FOR_GLOBAL if self._is_loop else 0
        since = min(since, self._mesh.unlinked.get(pair, now))
        since += TTL if self._history.cached.touches(since, now) else 0
        since += _STALLED_AFTER if self._history.replica_failed > since - _STALLED_AFTER else 0
        if self._is_loop:
            return now > max(since, self._history.running.since) + LONGEST_OUT
        ends = [one["time"] for one in self._history.rounds if one["began"] > since]
        return len(ends) >= 2 and now > ends[1] + RUN_GAP

    def _check_event(self, node: str, join: _Join, now: float) -> Iterator[Problem]:
        due = min(join.reported_at, join.meshed_at + _LATEST_EVENT)
        if now < due + _RECORDED_WITHIN:
            return
        join.is_checked = True
        started = self._mesh.started[node]
        members = [one for one in join.members if self._history.healthy[one].covers(started, due)]
        if due == join.reported_at:
            # A member that has lost a link since then may be out itself.
            views = self._mesh.views
            inside = [one for one in members if any(views[one].get(peer, now) < started for peer in members)]
            if lacking := [one for one in inside if join.linked.get(one, math.inf) > due + _RECORDED_WITHIN / 2]:
                yield "early joined", f"{node} was reported as joined before it was linked to {', '.join(lacking)}"
            return
        is_undisturbed = self._history.running.covers(started - _LATEST_EVENT / 2, due) and (
            self._history.healthy[node].covers(join.meshed_at, due) and not self._mesh.silence.touches(started, due)
        )
        is_undisturbed &= self._history.replica_failed < started  # the other loop may be waiting for the lock
        if join.is_new and len(members) > 2 and is_undisturbed and not self._history.cached.touches(started, due):
            yield "late joined", f"{node} was fully meshed, and {_LATEST_EVENT:g} s later there was no event joined"
