# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The history of a loop: the picture of its last run, and the events of all its runs."""

from __future__ import annotations

import time
from collections import deque
from typing import Iterator, Optional, Sequence, Tuple

from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import (
    COMPLETE,
    FAILED,
    TERMINATING,
    Discovery,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import (
    Link,
    MembershipResult,
    RunEvent,
    Step,
    TimedEvent,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.events import Emit, run_event, with_time
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import (
    COME_AND_GO,
    MOST_KEPT,
    Earlier,
    RunRecord,
)

_EMITTED_AGAIN_AFTER = 3600.0
"""Seconds after which such a refusal is emitted again."""

_Key = Tuple[str, Optional[str], str]


class History:
    """
    :param emit: called with each event as it happens: a dict with ``time`` (ISO 8601, UTC), ``event``, ``node``,
        ``reason`` and ``observer``. In addition to those of a run there are ``lost`` and ``back``, see
        :class:`Presence`, and without a node ``round_failed`` for a run that was aborted, ``recovered`` for the first
        one after it that was not, ``watch`` for a message of the watch, ``memory`` for a problem with it and its end,
        and those of :meth:`say`.
    :param verdict: that of the run before, if it is known.
    """

    def __init__(self, topology: str, full: bool, emit: Emit, verdict: Optional[str] = None) -> None:
        self.record = RunRecord(topology, full, earlier=Earlier(verdict=verdict))
        self._topology = topology
        self._full = full
        self._emit = emit
        self._diff_before: Optional[str] = None
        self._connected: deque[Link] = deque(maxlen=MOST_KEPT)
        self._pruned: deque[Link] = deque(maxlen=MOST_KEPT)
        self._steps: deque[Step] = deque(maxlen=MOST_KEPT)
        self._events: deque[TimedEvent] = deque(maxlen=MOST_KEPT)
        self._outstanding: frozenset[_Key] = frozenset()
        self._presence = Presence()
        self._emitted_at: dict[Optional[str], float] = {}
        self.problem: Optional[str] = None
        self._state_problems: Sequence[str] = ()
        self._number_of = {CONNECT: 0, PRUNE: 0}
        self._rounds = 0
        self._timings: dict[str, float] = {}
        self._last: Optional[MembershipResult] = None
        self._last_warnings: Sequence[str] = ()

    def next_run(self) -> RunRecord:
        """Begin a new record, which is compared with the end of the last run."""
        self.record = RunRecord(self._topology, self._full, earlier=self.record.left)
        return self.record

    def run_ended(self, problem: Optional[str], state_problems: Sequence[str] = ()) -> None:
        """
        :param problem: why the run was aborted, if it was.
        """
        done = self.record.done()
        # A run that was interrupted before its first discovery must not replace the picture of the one before it.
        if self.record.discovery or not self._last:
            self._last, self._last_warnings = done, self.record.warnings
        self._rounds += done["rounds"]
        for phase, seconds in done["timings"].items():
            self._timings[phase] = round(self._timings.get(phase, 0.0) + seconds, 3)
        if self._diff_before is None and done["views"]:
            self._diff_before = done["diff"]["before"]
        self._connected.extend(done["connected"])
        self._pruned.extend(done["pruned"])
        self._steps.extend(done["steps"])
        self._number_of[CONNECT] += len(done["connected"])
        self._number_of[PRUNE] += len(done["pruned"])
        for event in self._presence.changes(self.record.discovery, self.record.observation):
            self._add_event(event)
        self._emit_news(done["events"])
        self._emit_state_problems(state_problems)
        self._emit_problem(problem)

    def note(self, text: str) -> None:
        """Add a message of the watch."""
        self._add_event(run_event("watch", None, text))

    def say(self, event: str, text: str) -> None:
        """Emit a line about the loop itself. The result does not keep it: there it would take the place of events."""
        self._emit(with_time(run_event(event, None, text)))

    @property
    def state(self) -> str:
        """How the topology is, in a few words."""
        last = self._last or self.record.done()
        if not last["verdict"]:
            return "nothing is known yet"
        answering = len(set(last["desired"]) - last["unreachable_nodes"].keys())
        nodes = f", {answering} of {len(last['desired'])} nodes answer" if last["desired"] else ""
        return f"{last['verdict']}{nodes}"

    @property
    def deeds(self) -> str:
        """What was done since the beginning, in a few words."""
        return f"connected {self._number_of[CONNECT]}, pruned {self._number_of[PRUNE]} in {self._rounds} rounds"

    def result(self) -> MembershipResult:
        """The result of ``membership``, with a ``time`` in each event."""
        last = self._last or self.record.done()
        connected, pruned = list(self._connected), list(self._pruned)
        return {
            **last,
            "changed": bool(connected or pruned),
            "connected": connected,
            "pruned": pruned,
            "steps": list(self._steps),
            "events": list(self._events),
            "rounds": self._rounds,
            "timings": self._timings,
            "diff": {**last["diff"], "before": self._diff_before or last["diff"]["before"]},
        }

    @property
    def warnings(self) -> Sequence[str]:
        """The warnings for users that belong to the result."""
        return self._last_warnings if self._last else self.record.warnings

    def _emit_news(self, events: Sequence[RunEvent]) -> None:
        """Emit the events of a run, except for lasting conditions that were emitted when they began."""
        lasting = frozenset(
            (event["event"], event["node"], event["reason"])
            for event in events
            if event["event"] in ("connect_failed", "prune_refused")
        )
        for event in events:
            if (event["event"], event["node"], event["reason"]) not in self._outstanding and self._is_news(event):
                self._add_event(event)
        self._outstanding = lasting

    def _is_news(self, event: RunEvent) -> bool:
        if event["reason"] not in COME_AND_GO:
            return True
        # A source of samples concerns all its nodes, so this is emitted once for all of them.
        about = event["node"] if event["reason"] != Reason.SAMPLES else event["reason"]
        now = time.monotonic()
        self._emitted_at = {key: at for key, at in self._emitted_at.items() if at > now - _EMITTED_AGAIN_AFTER}
        if about in self._emitted_at:
            return False
        self._emitted_at[about] = now
        return True

    def _emit_state_problems(self, problems: Sequence[str]) -> None:
        for problem in problems:
            if problem not in self._state_problems:
                self._add_event(run_event("memory", None, problem))
        if self._state_problems and not problems:
            self._add_event(run_event("memory", None, "it can be used again"))
        self._state_problems = problems

    def _emit_problem(self, problem: Optional[str]) -> None:
        if problem and problem != self.problem:
            self._add_event(run_event("round_failed", None, problem))
        elif self.problem and not problem:
            self._add_event(run_event("recovered", None, "the rounds continue"))
        self.problem = problem

    def _add_event(self, event: RunEvent) -> None:
        self._events.append(with_time(event))
        self._emit(self._events[-1])


class Presence:
    """Detects the nodes that stop answering from one run to the next, and those that answer again.

    A node that is terminating or no longer listed may go without a word. While no node answers, nothing is known of any
    of them: the fault may be on this side.
    """

    def __init__(self) -> None:
        self._answered: frozenset[str] = frozenset()
        self._lost: frozenset[str] = frozenset()

    def changes(self, discovery: Optional[Discovery], observation: Observation) -> Iterator[RunEvent]:
        """``lost`` for each node that answered before and does not now, ``back`` for each that was lost and does."""
        answering = frozenset(observation.views)
        if not discovery or discovery.status == FAILED or not answering:
            return
        expected = frozenset(node.name for node in discovery.nodes if node.state != TERMINATING)
        back = self._lost & answering
        lost = (self._answered & expected & observation.unreachable.keys()) - self._lost
        self._answered |= answering
        self._lost = (self._lost | lost) - back
        if discovery.status == COMPLETE:
            self._answered &= discovery.names
            self._lost &= discovery.names
        for node in sorted(lost):
            yield run_event("lost", node, f"it no longer answers: {observation.unreachable[node].reason}")
        for node in sorted(back):
            yield run_event("back", node, "it answers again")
