# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns the progress of one topology's loop into health files and Events, and cancels the loop if it hangs."""

import threading
import time
from collections.abc import Callable
from contextlib import suppress

from ...module_utils._config.topology import parse_fail_on
from ...module_utils._loop.loop_observer import LoopObserver
from ...module_utils._model.errors import add_topology_prefix
from ...module_utils._model.findings import Code
from ...module_utils._model.reasons import Verdict
from ...module_utils._model.results import MembershipResult, TimedEvent
from ...module_utils._model.roster import DROPPED, FAILED, MEMBER_EVENTS
from ...module_utils._model.trouble import BEGAN, ENDED
from ...module_utils._module import CommandRequest
from ...module_utils._reconcile.runs import match_fail_on
from ...module_utils._results.events import repeats_loop_event
from ...module_utils._results.operations import event_display_name
from .._report.metrics import topology_samples
from .._report.topology_result import parse_result
from .conditions import Conditions, state_problems
from .health_files import HealthFiles, hang_seconds
from .renewal import offer_handover, wait_for_previous_loop
lazy from .pod_events import PodEvents

_NORMAL = ("joined", "added", "left", "back", "connect_refused", "prune_refused", "paused", "resumed", "watch", ENDED)
_WARNINGS = ("connect_failed", "rejoined", "came_back", "lost", "held", FAILED, DROPPED, "hook_failed", BEGAN)
"""The events of a loop that become Events. The monitor derives the Events for failed rounds from the health files."""
_REFUSALS = ("connect_refused", "prune_refused")
"""These wait for the end of their round. A round that a renewal interrupts refuses what it had yet to confirm."""
_MAX_CANCELLATIONS = 2
"""The first cancellation lets the current step finish, and the second stops it."""


class LoopReporter(LoopObserver):
    """The observer of a loop, across its restarts.

    ``is_stuck``: whether the loop hangs and ignores cancellation, so that only a new process can restart it.
    """

    def __init__(
        self, request: CommandRequest, files: HealthFiles, events: PodEvents | None, has_metrics: bool
    ) -> None:
        self._request, self._files, self._events, self._has_metrics = request, files, events, has_metrics
        self._topology = str(request.mask_secrets(request.topology))
        self._limit = self._allowed_silence = hang_seconds()
        self._deadline: float | None = time.monotonic() + self._limit
        self._cancel: Callable[[], object] | None = None
        self._missed_deadlines = 0
        self._state_problems: list[str] = []
        self._refusals: list[TimedEvent] = []
        self._conditions = Conditions(request, files)
        self._writing = threading.Lock()
        files.mark_starting(self._topology)

    @property
    def is_stuck(self) -> bool:
        return self._missed_deadlines > _MAX_CANCELLATIONS

    @property
    def is_working(self) -> bool:
        return self._deadline is not None and not self.is_stuck

    def wait_for_previous_loop(self, is_interrupted: Callable[[], bool]) -> None:
        """Wait until the pod's last run of Ansible has ended its loop for this topology."""

        def should_wait() -> bool:
            self.record_progress()
            return not is_interrupted()

        wait_for_previous_loop(self._files, self._topology, should_wait)

    def start_loop(self, longest_wait: float, cancel: Callable[[], object]) -> None:
        self.hang, self._cancel, self._allowed_silence = None, cancel, self._limit + longest_wait
        self._refusals.clear()
        self._conditions.start_loop()

    def record_progress(self) -> None:
        self.record_pause(0.0)

    def record_pause(self, seconds: float) -> None:
        self._deadline, self._missed_deadlines = time.monotonic() + seconds + self._allowed_silence, 0

    def record_event(self, event: TimedEvent) -> None:
        if event["event"] in _REFUSALS:
            self._refusals.append(event)
        else:
            self._publish(event)

    def _publish(self, event: TimedEvent) -> None:
        name = event["event"]
        is_published = name in (*_NORMAL, *_WARNINGS, *MEMBER_EVENTS, "verdict_changed") and not repeats_loop_event(
            event
        )
        if is_published and self._conditions.is_news(name, event["node"], event["reason"]):
            is_warning = name in _WARNINGS or event.get("after") not in (None, Verdict.WHOLE, Verdict.CHANGING)
            what = " ".join(filter(None, (event_display_name(name, event["operation"]), event["node"])))
            self._add_event(name.title().replace("_", ""), f"{what}: {event['reason']}", is_warning)

    def record_round(self, result: MembershipResult, problem: str | None) -> None:
        """Record a round as failed if a single run with its result would have failed."""
        while self._refusals:
            self._publish(self._refusals.pop(0))
        about_state = state_problems(result)
        for text in about_state:
            if text not in self._state_problems and self._conditions.is_news("memory", None, text):
                self._add_event("StateProblem", text, True)
        self._state_problems = about_state
        if self._events and self._conditions.record_round(result):
            self._add_event("Resumed", "resumed: the pause is over", False)
        matched, cause = match_fail_on(parse_fail_on(self._request.params["fail_on"]), result)
        if matched and not problem:
            problem = ": ".join([cause, *(about_state[:1] if Code.STATE_UNUSABLE.value in matched else ())])
        problem = self._request.mask_secrets(problem)
        with self._writing:
            if self._has_metrics:
                parsed = parse_result(self._topology, {**result, "failed": bool(problem), "msg": problem or ""})
                samples = topology_samples(parsed)
                mask = self._request.mask_secrets
                # All samples have the label topology, which is masked already.
                masked = [one._replace(labels=mask(one.labels)) if one.labels[1:] else one for one in samples]
                self._files.write_samples(self._topology, masked)
            self._files.mark_outcome(self._topology, problem)

    def record_failure(self, problem: str) -> None:
        """Record that the loop as a whole has failed."""
        cause = self._request.mask_secrets(problem.removeprefix(add_topology_prefix(self._request.topology, "")))
        with self._writing:
            self._files.mark_loop_failed(self._topology, cause)

    def record_end(self) -> None:
        self._deadline, self._missed_deadlines = None, 0
        self._files.mark_stopped(self._topology)
        offer_handover(self._files)

    def cancel_if_hung(self) -> None:
        """Report and cancel the loop if it has made no progress in time. The monitor's thread calls this."""
        deadline = self._deadline
        if deadline is None or time.monotonic() < deadline or self.is_stuck:
            return
        self._missed_deadlines += 1
        self._deadline = time.monotonic() + self._limit / 5
        self.hang = f"the loop hangs: it made no progress for {self._allowed_silence:.0f} s"
        self.record_failure(self.hang)
        if self._cancel:
            with suppress(RuntimeError):  # its event loop has ended
                self._cancel()

    def _add_event(self, reason: str, text: str, is_warning: bool) -> None:
        if self._events:
            message = f"{self._topology}: {self._request.mask_secrets(text)}"
            self._events.add(self._topology, reason, message, is_warning)
