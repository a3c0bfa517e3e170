# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delivers a loop's events to its hook ``on_event`` while the loop runs. Each topology has a thread for that."""

import fcntl
import math
import os
import threading
import time
from collections.abc import Collection
from contextlib import suppress
from functools import partial
from typing import IO

from ansible import constants as C

from ...module_utils._loop.loop_observer import LoopObserver
from ...module_utils._model.errors import ClusterError
from ...module_utils._model.roster import DROPPED
from ...module_utils._module import Command, CommandRequest, CommandResult, execute_command
from ...module_utils._reconcile.event_delivery import open_queue
from ...module_utils._results.events import add_timestamp, build_event
from ...module_utils._state.events.backlog import name_event, name_holder
from ...module_utils._state.events.delivery_order import is_trouble
from ...module_utils._state.events.event_log import backlog_listener
from ...module_utils._state.events.event_queue import Delivery, EventQueue
from ...module_utils._state.events.unsaved_trouble import UnsavedTrouble, UnsavedTroubleQueue
from .._runner.loop_supervisor import append_event
from .command_line import CommandLine
from .hook import Hook
from .hook_process import start_hook_process

MAX_PROCESSES = 3
"""The limit for all topologies of a playbook. Each process needs up to 90 MB while it runs a task."""
_IDLE_SECONDS = 15.0
"""How long a process waits for another event, so that a deploy needs few processes."""
_EVENTS_PER_PROCESS, _SECONDS_PER_PROCESS = 40, 90.0
"""Each event is a nested include, and a process reads the inventory again only for a new host."""
_SECONDS_IF_CROWDED = 10.0
_POLL_SECONDS = 0.2
_RECHECK_SECONDS = 5.0
_LAST_SECONDS = 3.0
"""The time for the last events, if a signal or the schedule's next loop is waiting."""


class Dispatcher:
    """Delivers the events of one topology.

    ``has_failed_early``: whether the loop has failed before it could store an event.

    :param request: has the options that locate the state.
    :param log_file: the events file that receives the hook's output and failures.
    """

    def __init__(self, hook: Hook, command: CommandLine, request: CommandRequest, log_file: str) -> None:
        self.has_failed_early = False
        self._hook, self._command, self._request, self._log_file = hook, command, request, log_file
        self._observer = LoopObserver()
        self._queue: EventQueue | None = None
        self._unsaved = UnsavedTroubleQueue(name_holder(os.getpid()), hook.timeout)
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._woken = threading.Event()
        self._deadline = math.inf
        self._has_work = self._has_left_events = False
        self._failures: dict[str, str] = {}  # by the ID of the event. A problem with the state has none

    def start(self, observer: LoopObserver | None) -> None:
        self._observer = observer or self._observer
        try:
            self._thread.start()
        except RuntimeError as error:
            self._report("hook_failed", f"the hook on_event cannot run: {error}. Raise the process or memory limit")

    def execute_loop(self, command: Command, request: CommandRequest) -> CommandResult:
        """Run the topology's loop in the calling thread, and let its events wake this dispatcher."""
        backlog_listener.set(self._wake)
        result = execute_command(command, request)
        if result.problem and not result.returned.values:
            self.has_failed_early = True
            self._wake(self._unsaved.trouble)
        return result

    def _wake(self, unsaved: UnsavedTrouble) -> None:
        self._unsaved.trouble = unsaved
        self._has_work = True
        self._woken.set()

    def end_soon(self, is_interrupted: bool) -> bool:
        """Let the thread deliver the last events for a limited time. Return whether it is still running."""
        is_urgent = is_interrupted or self._request.context.is_scheduled
        self._deadline = min(self._deadline, time.monotonic() + (_LAST_SECONDS if is_urgent else self._hook.timeout))
        self._woken.set()
        return self._thread.is_alive()

    def _must_stop(self) -> bool:
        return time.monotonic() > self._deadline

    def _run(self) -> None:
        wait = 0.0 if self.has_failed_early else None
        while not self._must_stop():
            self._woken.wait(wait)
            is_ending = self._deadline < math.inf
            if self._take_wake_up() or wait is not None:
                try:
                    wait = self._deliver_due_events()
                except (ClusterError, OSError) as error:
                    self._report_failure("", f"the events for the hook on_event have to wait: {error}")
                    wait = _RECHECK_SECONDS
            if is_ending and wait != 0:
                break
        if wait is not None:
            self._report("note", "some events are still waiting for the hook on_event. The next run delivers them")

    def _take_wake_up(self) -> bool:
        self._woken.clear()
        if not self._has_work:
            return False
        self._has_work = False
        return True

    def _deliver_due_events(self) -> float | None:
        """Run the hook in one process. Return the seconds until the next event may be due, or None if none waits."""
        if self._unsaved.trouble.events and (wait := self._deliver_from(self._unsaved, False)) is not None:
            return wait
        is_first = not self._queue
        if not self._queue or self.has_failed_early:
            has_failed, self.has_failed_early = self.has_failed_early, False
            holder, params, context = name_holder(os.getpid()), self._request.params, self._request.context
            self._queue = open_queue(params, context, holder, self._hook.timeout, has_failed, loops=True)
        return self._deliver_from(self._queue, is_first)

    def _deliver_from(self, queue: EventQueue, is_first: bool) -> float | None:
        # Hooks that have failed leave one process to the others, because they may hang.
        while not (slot := _take_slot(first=1 if self._failures else 0)):
            time.sleep(_POLL_SECONDS)
            if self._must_stop():
                return 0.0
        with slot:
            delivery = queue.advance(ignores_pause=is_first)
            if delivery.warning and not (delivery.event or delivery.wait or self._has_left_events):
                self._has_left_events = True
                self._report("warning", delivery.warning)
            wait = self._run_process(queue, delivery) if delivery.event else delivery.wait
        if wait == 0:
            time.sleep(_POLL_SECONDS)  # a topology that waits gets the process
        return wait and min(wait, _RECHECK_SECONDS)

    def _run_process(self, queue: EventQueue, delivery: Delivery) -> float | None:
        began, count, problem = 0.0, 0, ""
        with start_hook_process(self._command, self._hook, lambda line: self._report("on_event", line)) as process:
            while event := delivery.event:
                if delivery.warning:
                    self._report(DROPPED, delivery.warning)
                is_new = event["id"] not in self._unsaved.delivered
                if is_new and (problem := process.deliver(partial(queue.with_current_members, event), self._must_stop)):
                    break
                if is_trouble(event):
                    self._unsaved.delivered.add(event["id"])
                self._report_success(event["id"], queue.waiting_ids)
                began = began or time.monotonic()  # on a busy machine, the start alone could use up the time
                count, age = count + 1, time.monotonic() - began
                limit = _SECONDS_IF_CROWDED if _is_crowded() else _SECONDS_PER_PROCESS
                if count >= _EVENTS_PER_PROCESS or age > limit:
                    queue.advance(event["id"], takes_next=False)
                    return 0.0
                delivery = queue.advance(event["id"])
                while not (delivery.event or delivery.wait) and queue is self._queue and self._wait_for_event():
                    delivery = queue.advance()
        if not event:
            return delivery.wait
        if self._must_stop():
            queue.advance(takes_next=False)
            return 0.0
        problem = f"the hook on_event failed for {name_event(event)}, and will be repeated: {problem}"
        self._report_failure(event["id"], problem)
        queue.record_failure()
        return 0.0  # another event may pass

    def _wait_for_event(self) -> bool:
        end = time.monotonic() + _IDLE_SECONDS
        while time.monotonic() < end and self._deadline == math.inf and not _is_crowded():
            if self._woken.wait(_POLL_SECONDS) and self._take_wake_up():
                return True
        return False

    def _report_failure(self, event_id: str, problem: str) -> None:
        if problem != self._failures.get(event_id):
            self._report("hook_failed", problem)
        self._failures[event_id] = problem

    def _report_success(self, event_id: str, waiting: Collection[str]) -> None:
        """Report the end of the failures, unless one of their events is still waiting."""
        failures = {key: one for key, one in self._failures.items() if key in waiting and key != event_id}
        if self._failures and not failures:
            self._report("note", "the hook on_event works again")
        self._failures = failures

    def _report(self, event: str, text: str) -> None:
        append_event(self._log_file, self._request.topology, event, self._request.mask_secrets(text))
        if event in ("hook_failed", DROPPED):
            self._observer.record_event(add_timestamp(build_event(event, None, text)))


def _take_slot(first: int = 0) -> IO[bytes] | None:
    """Lock one of the files that limit the number of processes. Loops in separate workers share those files."""
    for number in reversed(range(first, MAX_PROCESSES)):
        file = open(os.path.join(C.DEFAULT_LOCAL_TMP, f"hook-{number}.lock"), "ab")  # noqa: SIM115
        with suppress(BlockingIOError):
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return file
        file.close()
    return None


def _is_crowded() -> bool:
    """Return True if another topology's hook would have to wait for a process."""
    if slot := _take_slot():
        slot.close()
    return not slot
