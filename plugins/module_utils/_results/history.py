# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The history of a loop: the result of its last run, and the events of all its runs."""

import re
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import cast

from .._model.findings import NO_ANSWER_CODES, Code
from .._model.nodes import COMPLETE, FAILED, NOT_READY, TERMINATING, Discovery
from .._model.observation import Observation
from .._model.plan import CONNECT, PRUNE
from .._model.reasons import Reason, Verdict
from .._model.results import MembershipResult, RunEvent, StoredEvent, TimedEvent
from .._model.roster import LEFT
from .counts import count_nodes
from .events import LASTING_EVENTS, Emit, add_timestamp, build_event
from .findings import describe_finding, findings_to_warn_of
from .module_results import membership_result
from .record import FLAPPING_REASONS, MAX_ENTRIES, PreviousRunEndState, RunRecord
from .totals import add_results

_REPEAT_INTERVAL = 3600.0
"""Seconds after which a flapping refusal is emitted again."""

_BOOT_SECONDS = 60.0
"""Seconds for which an unready node of a mesh may be down before that is an event."""
_CHANGES = ("joined", "rejoined", "left", "came_back", "held")
"""The events that are emitted during a run. The others describe how the run has ended."""

_WARNINGS = (Code.FORMER_MEMBERS, Code.OLD_SIDE_LINKED, Code.NODE_RETURNS, Reason.RECONNECTS)
"""The findings whose cause and remedy no event has."""
_NEED_NO_NOTE = (*NO_ANSWER_CODES, Code.NOT_QUERIED, Code.STEP_PENDING, Reason.UNCONFIRMED, Reason.PAUSED)
"""The findings that every deploy has, or that have an event of their own."""
type _Key = tuple[str, str | None, str]


class LoopHistory:
    """Accumulates the runs of a loop, and emits each event when it happens.

    Besides the events of each run and events about the loop itself, it emits:
    ``lost``, ``back``: a node stopped responding, or responds again.
    ``round_failed``, ``recovered``: a run was aborted, or a later run completed.
    ``watch``: the watch on the source reported a message.
    ``memory``: a problem with the stored state began or ended.
    ``paused``, ``resumed``: a pause began, changed or ended.

    :param verdict: the verdict of the run before the loop, if known.
    """

    def __init__(self, topology: str, full: bool, emit: Emit, verdict: str | None = None) -> None:
        self.record = RunRecord(topology, full, earlier=PreviousRunEndState(verdict=verdict))
        self._topology = topology
        self._full = full
        self._emit = emit
        self._events: deque[TimedEvent] = deque(maxlen=MAX_ENTRIES)
        self._outstanding: frozenset[_Key] = frozenset()
        self._emitted_in_run: set[tuple[str, str | None]] = set()
        self._presence = NodeReachabilityTracker()
        self._emitted_at: dict[str | None, float] = {}
        self.problem: str | None = None
        self._state_problems: Sequence[str] = ()
        self._warned: set[tuple[str, str]] = set()
        self._advised_at: dict[tuple[str, str], float] = {}
        self._pause: str | None = None
        self._counts = {CONNECT: 0, PRUNE: 0}
        self._last_wait = ""
        self._total: MembershipResult | None = None
        self._last_warnings: Sequence[str] = ()

    def start_next_run(self, announce: Callable[[], object] = tuple) -> RunRecord:
        """Start recording the loop's next run, whose events will describe what changed since the previous run ended.

        :param announce: stores the events so far. It is called after each observation.
        """

        def announce_and_emit() -> None:
            announce()
            self._emit_changes()

        previous = self.record
        self.record = RunRecord(
            self._topology,
            self._full,
            earlier=previous.baseline_for_next_run,
            on_observation=announce_and_emit,
            report_wait=self._emit_wait,
            find_booting=self._presence.find_booting,
        )
        self._emitted_in_run = set()
        if self._counts[PRUNE]:  # the loop's result lists the prunes of all runs, so it keeps their warnings too
            self.record.confirmation_notes = previous.confirmation_notes
        return self.record

    def record_run_end(self, problem: str | None, state_problems: Sequence[str] = ()) -> MembershipResult:
        """Add the finished run to the history, and return its result. ``problem`` is why the run was aborted."""
        done = membership_result(self.record)
        earlier = {**self._total, "events": self._events} if self._total else {}
        if self.record.discovery or not earlier:
            total, self._last_warnings = add_results(earlier, done), self.record.warnings
        else:  # a run that was interrupted before its first discovery must not replace the previous result
            total = earlier | add_results(earlier, {"rounds": done["rounds"], "timings": done["timings"]})
        self._total = cast(MembershipResult, total)
        self._counts[CONNECT] += len(done["connected"])
        self._counts[PRUNE] += len(done["pruned"])
        self._emit_changes()
        self._emit_new_events(
            [event for event in done["events"] if event["event"] not in _CHANGES and "id" not in event]
        )
        self._emit_warnings(done)
        self._emit_advice(done, state_problems)
        self._emit_state_problems(state_problems)
        self._emit_failure_or_recovery(problem)
        if done["verdict"]:
            self._emit_pause(done["memory"]["paused"])
        return done

    def emit_watch_event(self, text: str) -> None:
        """Emit a ``watch`` event with a status message from the watch on the discovery source."""
        self._add_event(build_event("watch", None, text))

    def emit_loop_event(self, event: str, text: str) -> None:
        """Emit an event about the loop itself, without adding it to the result's size-limited list of events."""
        self._emit(add_timestamp(build_event(event, None, text)))

    @property
    def status_text(self) -> str:
        """The verdict and the number of connected nodes, in a few words."""
        last = self._total or membership_result(self.record)
        if not last["verdict"]:
            return "no verdict yet"
        connected, expected = count_nodes(last["nodes"])
        nodes = f", {connected} of {expected} connected" if expected else ""
        return f"{last['verdict']}{nodes}{', paused' if self._pause else ''}"

    @property
    def change_totals_text(self) -> str:
        """A short summary of the changes made since the loop started."""
        rounds = self._total["rounds"] if self._total else 0
        return f"connected {self._counts[CONNECT]}, pruned {self._counts[PRUNE]} in {rounds} rounds"

    def build_module_result(self) -> MembershipResult:
        """The result of ``membership``, with a ``time`` in each event."""
        return {**(self._total or membership_result(self.record)), "events": list(self._events)}

    @property
    def warnings(self) -> Sequence[str]:
        """The warnings to return with the module's result."""
        return self._last_warnings if self._total else self.record.warnings

    def _emit_wait(self, text: str) -> None:
        if text != self._last_wait:
            self._last_wait = text
            self.emit_loop_event("waiting", text)

    def _emit_changes(self) -> None:
        """Emit what has changed in the cluster so far, once in each run."""
        for event in self._presence.build_reachability_events(self.record.discovery, self.record.observation):
            self._add_event(event)
        events = self.record.events.build_events()
        joined = {one["node"] for one in events if one["event"] == "joined"}
        # A restarted node's departure comes before its join.
        self._emit_stored(one for one in self.record.stored_events if one["event"] == LEFT and one["node"] in joined)
        for event in events:
            if event["event"] in _CHANGES and (event["event"], event["node"]) not in self._emitted_in_run:
                self._emitted_in_run.add((event["event"], event["node"]))
                self._add_event(event)
        self._emit_stored(self.record.stored_events)

    def _emit_stored(self, events: Iterable[StoredEvent]) -> None:
        for stored in events:
            if (stored["event"], stored["id"]) not in self._emitted_in_run:
                self._emitted_in_run.add((stored["event"], stored["id"]))
                self._add_event(stored)

    def _emit_new_events(self, events: Sequence[RunEvent]) -> None:
        """Emit a run's events, except the failures and refusals that the previous run also reported."""
        lasting = frozenset(
            (one["event"], one["node"], one["reason"]) for one in events if one["event"] in LASTING_EVENTS
        )
        for event in events:
            if (event["event"], event["node"], event["reason"]) not in self._outstanding and self._should_emit(event):
                self._add_event(event)
        self._outstanding = lasting

    def _should_emit(self, event: RunEvent) -> bool:
        if event["reason"] not in FLAPPING_REASONS:
            return True
        # Partial DNS answers concern all nodes, so this is emitted once for all of them.
        subject = event["node"] if event["reason"] != Reason.SAMPLES else event["reason"]
        now = time.monotonic()
        self._emitted_at = {key: at for key, at in self._emitted_at.items() if at > now - _REPEAT_INTERVAL}
        if subject in self._emitted_at:
            return False
        self._emitted_at[subject] = now
        return True

    def _emit_warnings(self, result: MembershipResult) -> None:
        """Emit the findings that no other event explains, once for the same nodes or the same fault."""
        codes = [*_WARNINGS, *([Code.CLUSTER_FAULT] if result["verdict"] == Verdict.PARTITIONED else [])]
        warned: set[tuple[str, str]] = set()
        for one in (one for one in result["findings"] if one["code"] in codes):
            subjects = {(one["code"], subject) for subject in one["nodes"] or [one["cause"]]}
            if not subjects <= self._warned:
                self.emit_loop_event("warning", one["message"])
            warned |= subjects
        self._warned = warned

    def _emit_advice(self, result: MembershipResult, state_problems: Sequence[str]) -> None:
        """Emit each other finding when it appears, unless an event has its text, or it was present in the last hour."""
        now = time.monotonic()
        known = self._advised_at = {key: at for key, at in self._advised_at.items() if at > now - _REPEAT_INTERVAL}
        shown = [*state_problems, *(one["reason"] for one in result["events"])]
        for one in findings_to_warn_of(self.record.findings):
            # A cause may count down, or name a time.
            subjects = {(one.code.value, subject) for subject in one.nodes or [re.sub(r"\d+", "", one.cause)]}
            is_warned = (one.code.value, (*one.nodes, one.cause)[0]) in self._warned
            has_event = one.code in _NEED_NO_NOTE or is_warned or any(one.reason in text for text in shown)
            if not (has_event or subjects <= known.keys()):
                self.emit_loop_event("note", describe_finding(one))
            known.update(dict.fromkeys(subjects, now))

    def _emit_state_problems(self, problems: Sequence[str]) -> None:
        for problem in problems:
            if problem not in self._state_problems:
                self._add_event(build_event("memory", None, problem))
        if self._state_problems and not problems:
            self._add_event(build_event("memory", None, "the stored state is usable again"))
        self._state_problems = problems

    def _emit_pause(self, pause: str | None) -> None:
        if pause != self._pause:
            self.emit_loop_event("paused" if pause else "resumed", pause or "the pause is over")
        self._pause = pause

    def _emit_failure_or_recovery(self, problem: str | None) -> None:
        if problem and problem != self.problem:
            self._add_event(build_event("round_failed", None, problem))
        elif self.problem and not problem:
            self._add_event(build_event("recovered", None, "rounds are succeeding again"))
        self.problem = problem

    def _add_event(self, event: RunEvent) -> None:
        self._events.append(add_timestamp(event))
        self._emit(self._events[-1])


class NodeReachabilityTracker:
    """Detects the nodes that stop answering from one run to the next, and those that answer again.

    A node that is terminating or no longer listed causes no event. Nor does a run in which no node answers, because
    the fault may be on the controller's side.
    """

    def __init__(self) -> None:
        self._answered: frozenset[str] = frozenset()
        self._lost: frozenset[str] = frozenset()
        self._unready_since: dict[str, float] = {}

    def find_booting(self, discovery: Discovery, observation: Observation) -> frozenset[str]:
        """Return the nodes that have not yet started and have only just been listed as unready, as each new pod is."""
        now, down = time.monotonic(), observation.unreachable
        unready = () if observation.member_table else (one.name for one in discovery.nodes if one.state == NOT_READY)
        self._unready_since = {name: self._unready_since.get(name, now) for name in unready}
        recent = (name for name, since in self._unready_since.items() if now - since < _BOOT_SECONDS)
        return frozenset(name for name in recent if name in down and down[name].is_down) - self._answered

    def build_reachability_events(self, discovery: Discovery | None, observation: Observation) -> Iterator[RunEvent]:
        """Yield ``lost`` for each node that stopped responding, and ``back`` for each lost node that responds again."""
        answering = frozenset(observation.peer_lists)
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
            yield build_event("lost", node, f"the node stopped responding: {observation.unreachable[node].reason}")
        for node in sorted(back):
            yield build_event("back", node, "the node is responding again")
