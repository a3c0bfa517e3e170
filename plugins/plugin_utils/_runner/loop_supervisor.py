# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restarts a topology's failed reconciliation loop while the loops of other topologies are still running.

A scheduler such as systemd acts only when the whole playbook exits. Without this module, the failed loop would stay
down and unreported for hours.
"""

import time
from collections.abc import Callable, Generator, Mapping
from contextlib import contextmanager, suppress
from typing import NamedTuple

from ...module_utils._config.topology import parse_fail_on, parse_topology
from ...module_utils._config.values import total_loop_duration_seconds
from ...module_utils._loop.loop_observer import current_observer
from ...module_utils._loop.timing import Backoff, LoopTiming, parse_loop_timing
from ...module_utils._model.errors import ClusterError
from ...module_utils._model.results import ModuleResult
from ...module_utils._module import CommandRequest, CommandResult
from ...module_utils._reconcile.runs import check_max_rounds
from ...module_utils._results.events import add_timestamp, build_event
from ...module_utils._results.events_file import EventsFile
from .._monitor.monitor import monitor_loops
lazy from .._monitor.loop_reporter import LoopReporter

_POLL_SECONDS = 0.5
_MIN_DURATION = 0.1
"""The shortest duration of a restarted loop, in seconds. A duration of 0 would mean a single run."""
_ACCUMULATED_KEYS = ("connected", "pruned", "events")
"""The result keys that accumulate over restarts."""


class SupervisedLoop(NamedTuple):
    """A loop that is restarted after a failure. ``reporter`` is set in a pod that has probes."""

    request: CommandRequest
    reporter: LoopReporter | None

    def run(self, run: Callable[[CommandRequest], CommandResult], is_interrupted: Callable[[], bool]) -> CommandResult:
        return supervise_loop(run, self.request, is_interrupted, self.reporter)

    def report_failed_start(self, problem: str) -> None:
        report_failure(self.request.params["events_file"], self.request.topology, problem, is_final=True)
        if self.reporter:
            self.reporter.record_failure(problem)
            self.reporter.record_end()


@contextmanager
def supervise_loops(loops: Mapping[str, CommandRequest], restart_all: bool) -> Generator[Mapping[str, SupervisedLoop]]:
    """Monitor the loops during the block, and yield the supervised loops, keyed like ``loops``.

    :param restart_all: whether to supervise the loops outside a pod that has probes too.
    """
    with monitor_loops(loops, lambda text: _report_warning(next(iter(loops.values())), text)) as reporters:
        yield {
            key: SupervisedLoop(request, reporters.get(key))
            for key, request in loops.items()
            if restart_all or key in reporters
        }


def supervise_loop(
    run: Callable[[CommandRequest], CommandResult],
    request: CommandRequest,
    is_interrupted: Callable[[], bool],
    reporter: LoopReporter | None = None,
) -> CommandResult:
    """Run a topology's reconciliation loop and return its result. If the loop fails, report that and restart it.

    The cause may be temporary, such as a missing file. A loop with an invalid option is not restarted.

    :param reporter: receives the loop's progress and failures, for the probes of a pod.
    """
    current_observer.set(reporter)
    end = time.monotonic() + total_loop_duration_seconds(request.params["duration"])
    if reporter:
        reporter.wait_for_previous_loop(is_interrupted)
        if is_interrupted():
            return CommandResult(ModuleResult({}), "interrupted before the run started")
    retries, params = Backoff(), request.params
    earlier: CommandResult | None = None
    while True:
        began = time.monotonic()
        again = request._replace(params={**params, "duration": max(end - began, _MIN_DURATION)})
        result = _merge_results(earlier, run(again))
        if result.problem is None or is_interrupted() or (time.monotonic() >= end and not earlier):
            return result
        timing = _parse_timing_or_none(request)
        due = max(time.monotonic(), began + retries.pause(False, timing.pause(None))) if timing else end
        if reporter:
            reporter.record_failure(result.problem)
            reporter.record_pause(due - time.monotonic())
        if due >= end or not earlier or result.problem != earlier.problem:
            problem = request.mask_secrets(result.problem)
            report_failure(request.params["events_file"], request.params["topology"], problem, is_final=due >= end)
        while time.monotonic() < due < end and not is_interrupted():
            time.sleep(_POLL_SECONDS)
        if due >= end or is_interrupted():
            return result
        # These options apply only to what was pending or held at the start.
        earlier, params = result, {**params, "memory_settle": False, "clear_holds": False}


def _merge_results(earlier: CommandResult | None, result: CommandResult) -> CommandResult:
    """Return the result of a loop's latest attempt, extended with the changes that earlier attempts made."""
    before, (values, warnings) = earlier.returned.values if earlier else {}, result.returned
    done = {key: [*before[key], *values.get(key, ())] for key in _ACCUMULATED_KEYS if before.get(key)}
    merged = {**values, **done, **({"changed": True} if before.get("changed") else {})}
    return result._replace(returned=ModuleResult(merged, warnings))


def report_failure(events_file: str, topology: str, problem: str, is_final: bool) -> None:
    """Write a loop's failure to the events file, which is being tailed to the terminal.

    The caller must already have masked any secrets in the problem.
    """
    event, reason = ("ended", f"the loop failed: {problem}") if is_final else ("round_failed", f"{problem}; retrying")
    append_event(events_file, topology, event, reason)


def _report_warning(request: CommandRequest, text: str) -> None:
    """Write a problem of the loops' monitor to a loop's events file."""
    append_event(request.params["events_file"], request.topology, "warning", request.mask_secrets(text))


def append_event(events_file: str, topology: str, event: str, reason: str) -> None:
    described = add_timestamp(build_event(event, None, reason))
    with suppress(ClusterError):  # the loop reports an unusable file itself
        EventsFile(topology, events_file, lambda shown: shown).append(described)


def _parse_timing_or_none(request: CommandRequest) -> LoopTiming | None:
    """Return the loop's timing, or None if an option is invalid."""
    try:
        parse_fail_on(request.params["fail_on"])
        check_max_rounds(request.params["max_rounds"])
        return parse_loop_timing(parse_topology(request.params).source, request.params)
    except ClusterError:
        return None
