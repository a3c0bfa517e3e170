# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the history of earlier runs: the last verdict, the nodes that left the cluster, and a log of changes.

The log has one JSON line for each change or failure. A change by a run has the key ``time``. Other lines have ``at``.
"""

import json
import os
import re
import socket
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from typing import Any, cast

from ..._model.reasons import Verdict
from ..._model.results import NodeTimes, PastChange, PastEvent, RunEvent
from ..._model.roster import FAILED, JOINED, LEFT, PAUSED, PERSON, RECOVERED, RESUMED, SCHEDULE
from ..document.clock import format_utc, iso_time
from ..document.records import LastVerdict
from ..document.schema import State
from ..storage.store import StateStore

_RETENTION_DAYS = 30
_MAX_SHOWN = 20
_MAX_EVENTS = 300
"""Enough to reach back beyond the deploy of a large cluster."""
_OUTAGES = (Verdict.NO_QUORUM, Verdict.PARTITIONED)
"""The verdicts whose start and end the log has, because the members may then be unable to agree on who has failed."""
_REMOVAL_EVENTS = ("left", "came_back")
_CHANGE_EVENTS = ("joined", "rejoined", "added", *_REMOVAL_EVENTS)
"""The events that are changes, as opposed to failures and refusals."""
_JOINS = ("joined", "rejoined", JOINED, RECOVERED)
_MOVES = (*_JOINS, *_REMOVAL_EVENTS, LEFT, FAILED)
_NODE = re.compile(rb'"node": ?("[^"]*")')


class RunLog:
    """``by``: whether a schedule or a person has started this run."""

    def __init__(self, store: StateStore, is_scheduled: bool = False) -> None:
        self.by = SCHEDULE if is_scheduled else PERSON
        self._store = store

    @property
    def verdict(self) -> str | None:
        """The cluster's health verdict from the last run that was not read-only."""
        last = self._store.state.verdict
        return last.word if last else None

    def last_change_time(self) -> str | None:
        changed = self._store.state.changed
        return None if changed is None else iso_time(self._store.clock().to_unix_time(changed))

    def departure_times(self, names: Set[str]) -> dict[str, str]:
        """Return when each of these nodes left the cluster. Nodes that were discovered again since then are omitted."""
        now = self._store.clock()
        return {name: format_utc(now.to_unix_time(at)) for name, at in self._store.state.left.items() if name in names}

    def read_recent_changes(self) -> list[PastChange]:
        """Return the newest changes that runs have made in the last _RETENTION_DAYS days, skipping damaged lines."""
        changes = [one for one in self._read_changes() if "time" in one][-_MAX_SHOWN:]
        return cast(list[PastChange], [{key: one.get(key) for key in PastChange.__annotations__} for one in changes])

    def read_recent_events(self) -> list[PastEvent]:
        """Return the newest changes, whoever made them, and the newest failures."""
        events = [{"time": one.get("at"), **one} for one in self._read_changes() if not one.get("repeat")]
        newest = _without_early_sightings(sorted(events, key=lambda one: str(one["time"])))[-_MAX_EVENTS:]
        return cast(list[PastEvent], [{key: one.get(key) for key in PastEvent.__annotations__} for one in newest])

    def read_node_times(self, names: Iterable[str]) -> NodeTimes:
        """Return when each of these nodes last joined or failed. A running timer of trouble overrides the log.

        Every run and every round of a loop calls this, so only the newest lines of these nodes are parsed.
        """
        wanted, times = {json.dumps(name).encode() for name in names}, {}

        def is_wanted(line: bytes) -> bool:
            return bool((found := _NODE.search(line)) and found[1] in wanted)

        for one in self._parse(filter(is_wanted, reversed(self._read_lines()))):
            if one.get("event") in _MOVES and one.get("node"):
                times[str(one["node"])] = one["event"], str(one.get("time") or one["at"])
                wanted.discard(json.dumps(one["node"]).encode())
        timers = {name: iso_time(one.since) for name, one in self._store.state.troubles.timers.items()}
        return NodeTimes(
            {name: time for name, (event, time) in times.items() if event in _JOINS and name not in timers},
            {**{name: time for name, (event, time) in times.items() if event == FAILED}, **timers},
        )

    @property
    def has_had_roster(self) -> bool:
        """Whether the log has a change that was stored together with a roster."""
        return any("by" in one and one.get("node") for one in self._read_changes())

    def read_known_names(self) -> frozenset[str]:
        """Return the names and IDs of all present and former members that the state or the log shows."""
        state = self._store.state
        logged = (str(one[key]) for one in self._read_changes() for key in ("node", "id", "listed_as") if one.get(key))
        known = state.known_nodes
        stored = (state.left, state.members, state.roster or (), known.records, known.source_names.values())
        return frozenset(logged).union(*stored)

    def read_departures(self, seconds: float) -> dict[str, bool]:
        """Return the nodes that have left within that time, each with whether a run by a person has removed it."""
        oldest = iso_time(self._store.clock().wall - seconds)
        return {
            str(one["node"]): one["event"] != LEFT and one.get("by") == PERSON
            for one in self._read_changes()
            if one.get("event") in (LEFT, *_REMOVAL_EVENTS) and one.get("node")
            if str(one.get("time") or one.get("at")) >= oldest
        }

    def _read_changes(self) -> Iterator[Mapping[str, Any]]:
        return self._parse(self._read_lines())

    def _read_lines(self) -> list[bytes]:
        return self._store.backend.read_history().splitlines() if self._store.backend else []

    def _parse(self, lines: Iterable[bytes]) -> Iterator[Mapping[str, Any]]:
        oldest = iso_time(self._store.clock().wall - _RETENTION_DAYS * 86400)
        for line in lines:
            try:
                change = json.loads(line)
            except ValueError, RecursionError:
                continue
            if isinstance(change, dict) and str(change.get("time") or change.get("at", "")) >= oldest:
                yield change

    def record_run(
        self,
        verdict: str | None,
        members: Sequence[str],
        events: Sequence[RunEvent],
        identities: Mapping[str, Mapping[str, str]],
        unaided: Set[str | None] = frozenset(),
    ) -> None:
        """Store the verdict and the changes of a finished run. Read-only runs are not recorded.

        :param identities: the ``id`` and the name in the source (``listed_as``) of members, for the log.
        :param unaided: the nodes that have joined without a step of this run. The log has their ``member_joined``.
        """
        now = self._store.clock()
        made = [event for event in events if event["event"] in _CHANGE_EVENTS]

        def store_run_summary(state: State) -> None:
            state.ran = now.seconds
            state.members = list(members) or state.members
            state.left.update({event["node"] or "": now.seconds for event in events if event["event"] == "left"})
            if made:
                state.changed = now.seconds
            if verdict:
                state.verdict = LastVerdict(verdict, now.seconds)

        if made and self._store.is_remote:
            self._store.retry_backend()
        before = self.verdict
        self._store.update(store_run_summary, now)
        if verdict and before and verdict != before and (verdict in _OUTAGES or before in _OUTAGES):
            self._append(
                [{"at": iso_time(now.wall), "event": "verdict_changed", "reason": f"{verdict} (was {before})"}]
            )
        self._append(
            {"time": iso_time(now.wall), **event, "by": self.by, **identities.get(event["node"] or "", {})}
            if event["event"] != "joined" or event["node"] not in unaided
            else {"time": iso_time(now.wall), **event, "repeat": True}
            for event in made
        )

    def append_events(self, events: Iterable[Mapping[str, Any]]) -> None:
        """Add events that are not changes by a run."""
        keys = ("event", "node", "reason", "by")
        self._append({"at": one["time"], **{key: one[key] for key in keys}} for one in events)

    def record_pause(self, is_paused: bool, reason: str) -> None:
        """Add the start of a pause, or its end by a person."""
        now = iso_time(self._store.clock().wall)
        self._append([{"at": now, "event": PAUSED if is_paused else RESUMED, "reason": reason}])

    def _append(self, entries: Iterable[Mapping[str, Any]]) -> None:
        run = f"{os.getpid()}@{socket.gethostname()}"
        lines = "".join(json.dumps({**one, "run": run}, separators=(",", ":")) + "\n" for one in entries)
        if self._store.backend and lines:
            self._store.backend.append_history(lines.encode())


def _without_early_sightings(events: Sequence[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """Drop the changes that one run saw before the run that had made them stored them as its own."""
    following: dict[str, object] = {}
    kept = []
    for one in reversed(events):
        node = str(one.get("node"))
        if one.get("event") != f"member_{following.get(node)}":
            kept.append(one)
        following[node] = one.get("event")
    return kept[::-1]
