# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reconcile loop, which runs at an interval and whenever the source or the cluster changes."""

import asyncio
import contextlib
from collections.abc import Callable
from functools import partial
from typing import cast

from .._io.request_guard import request_listener
from .._io.tasks import run_until_first_error
from .._model.errors import OptionError, RoundAborted
from .._model.nodes import Discovery
from .._model.options import Source, Topology
from .._model.results import ModuleResult, TimedEvent
from .._reconcile.job import WorkLeft
from .._reconcile.reconciler import Reconciler
from .._reconcile.runs import check_max_rounds, run_reconciler
from .._reconcile.source_reader import recovery_listener
from .._results.events import Emit
from .._results.history import LoopHistory
from .._state.topology_state import TopologyState
from .._strategies.registry import watch
from .cache_note import CacheNote
from .loop_observer import EventRelay, LoopObserver, current_observer, longest_configured_wait
from .path_watch import PathWatch
from .secret_files import SecretFiles
from .source_polls import poll_for_new_nodes
from .timing import Backoff, LoopTiming, RoundLimiter, wait_until_due

_GRACE_PERIOD = 120.0
"""Seconds for the last run to finish after the duration is over."""
HEARTBEAT_SECONDS = 300.0
"""Seconds between two ``alive`` events."""


def run_loop(
    topology: Topology,
    max_rounds: int,
    full: bool,
    timing: LoopTiming,
    emit: Emit,
    state: TopologyState | None = None,
) -> ModuleResult:
    """Reconcile the cluster repeatedly for ``timing.duration`` seconds.

    :param emit: receives each event as it happens.
    :returns: the result of ``membership``: the state after the last run, and the events of all runs.
    :raises OptionError: ``max_rounds`` is less than 1.
    :raises RoundError: the last run was aborted, or the loop was interrupted before a run had succeeded.
    """
    check_max_rounds(max_rounds)
    observer, files = current_observer.get() or LoopObserver(), SecretFiles(topology)
    relay = EventRelay(observer, state.replicas if state else None)

    def emit_and_observe(event: TimedEvent) -> None:
        emit(event)
        relay.add(event)

    history = LoopHistory(topology.name, full, emit_and_observe, state.run_log.verdict if state else None)

    async def run_rounds(reconciler: Reconciler) -> None:
        task = cast(asyncio.Task[None], asyncio.current_task())
        cancel = partial(asyncio.get_running_loop().call_soon_threadsafe, task.cancel)
        observer.start_loop(longest_configured_wait(topology, state.lock_timeout if state else 0.0), cancel)
        request_listener.set(observer.record_progress)
        note = CacheNote(partial(history.emit_loop_event, "note")) if topology.driver == "erlang" else None
        await ReconcileLoop(
            reconciler,
            history,
            topology.source,
            max_rounds,
            timing,
            files=files,
            cache_note=note,
            flush_events=relay.flush,
        ).run()

    return run_reconciler(
        topology,
        history.record,
        run_rounds,
        lambda: ModuleResult(history.build_module_result(), history.warnings),
        state,
    )


class ReconcileLoop:
    def __init__(
        self,
        reconciler: Reconciler,
        history: LoopHistory,
        source: Source,
        max_rounds: int,
        timing: LoopTiming,
        *,
        files: SecretFiles | None = None,
        cache_note: CacheNote | None = None,
        flush_events: Callable[[], object] = tuple,
    ) -> None:
        self._flush_events = flush_events
        self._observer = current_observer.get() or LoopObserver()
        self._files = files
        self._reconciler = reconciler
        self._history = history
        self._source = source
        self._max_rounds = max_rounds
        self._timing = timing
        self._changed = asyncio.Event()
        # The reconciler may replace its driver.
        # pylint: disable-next=unnecessary-lambda
        self._paths = PathWatch(lambda pairs: reconciler.driver.find_broken_paths(pairs), self._changed)
        self._retries = Backoff()
        self._left = WorkLeft()
        self._cache_note = cache_note
        self._unfinished: frozenset[tuple[str, bool]] = frozenset()
        self._has_succeeded = False
        self._harm = ""

    async def run(self) -> None:
        """Converge repeatedly until the duration is over. A signal is an ordinary end for a loop that works.

        :raises RoundAborted: the last run was aborted or did not finish in time, any run did harm, or the loop hung.
        """
        self._history.emit_loop_event("started", self._timing.description)
        heartbeat = asyncio.ensure_future(self._emit_heartbeats())
        why = "interrupted"
        try:
            await self._run_with_deadline()
            why = "the duration is over"
        except RoundAborted:
            why = "failed"
            raise
        except asyncio.CancelledError:
            if self._observer.hang:
                why = "failed"
                raise RoundAborted(self._observer.hang) from None
            self._reconciler.replicas.leave()
            if self._history.problem or self._harm:
                raise RoundAborted(f"interrupted after a failure: {self._history.problem or self._harm}") from None
            if not self._has_succeeded:
                raise
        finally:
            heartbeat.cancel()
            self._history.emit_loop_event(
                "ended", f"{why}; {self._history.status_text}; {self._history.change_totals_text}"
            )

    async def _emit_heartbeats(self) -> None:
        while True:
            await asyncio.sleep(HEARTBEAT_SECONDS)
            self._history.emit_loop_event("alive", self._history.status_text)

    async def _run_with_deadline(self) -> None:
        try:
            await asyncio.wait_for(self._run_with_watch(), self._timing.duration + _GRACE_PERIOD)
        except TimeoutError:
            raise RoundAborted(
                f"the last round had not finished {_GRACE_PERIOD:g} s after the loop's duration of "
                f"{self._timing.duration:g} s ended"
            ) from None
        except OptionError as error:
            raise RoundAborted(str(error)) from error
        if self._history.problem or self._harm:
            raise RoundAborted(self._history.problem or self._harm)

    async def _run_with_watch(self) -> None:
        self._reconciler.driver.watch(self._changed)
        recovery_listener.set(self._changed.set)
        running = asyncio.ensure_future(self._repeat_runs())
        watching = asyncio.ensure_future(self._watch_source_and_paths())
        try:
            await asyncio.wait({running, watching}, return_when=asyncio.FIRST_COMPLETED)
            await (running if running.done() else watching)
        finally:
            for task in (running, watching):
                task.cancel()
                with contextlib.suppress(asyncio.CancelledError):
                    await task

    async def _watch_source_and_paths(self) -> None:
        reconciler, changed = self._reconciler, self._changed.set
        watches = [watch(self._source, changed, self._history.emit_watch_event)] if self._timing.watch else []
        if self._timing.polls:
            interval = self._timing.pause(None)
            watches.append(
                poll_for_new_nodes(
                    self._source,
                    lambda: reconciler.listed,
                    lambda: reconciler.members,
                    changed,
                    interval,
                    self._note_cache,
                    times_seen=reconciler.times_seen,
                )
            )
        await run_until_first_error([*watches, self._paths.run()])

    async def _repeat_runs(self) -> None:
        now = asyncio.get_running_loop().time
        end, limiter = now() + self._timing.duration, RoundLimiter()
        while True:
            began = now()
            self._changed.clear()
            await self._run_once()
            due = min(began + self._next_run_delay(), end)
            self._observer.record_pause(max(0.0, due - now()))
            if await wait_until_due(self._changed, limiter.record_round(began), due) >= end:
                return
            if self._changed.is_set() and (delay := self._reconciler.replicas.reaction_delay):
                await asyncio.sleep(delay)

    async def _run_once(self) -> None:
        problem = self._history.problem
        self._reconciler.record = self._history.start_next_run(self._reconciler.announce_progress)
        self._observer.record_progress()
        try:
            schedule, events = self._reconciler.schedule, self._reconciler.events
            with schedule.recording_failure(), events.recording_failure(is_at_start=False):
                driver = self._files.create_driver_if_changed() if self._files else None
            if driver:
                self._history.emit_loop_event("reloaded", "a file in driver_config has changed, and was read again")
                driver.watch(self._changed)
                await self._reconciler.replace_driver(driver)
            self._left = await self._reconciler.converge(
                False, self._max_rounds, self._changed, self._timing.pause(None)
            )
            problem = None
            self._has_succeeded = True
        except RoundAborted as error:
            problem = str(error)
        except OptionError as error:
            # After one success, an option error is probably temporary, such as a kubeconfig or certificate being
            # renewed.
            if not self._has_succeeded:
                raise
            problem = str(error)
        finally:
            self._harm = "\n".join(self._reconciler.record.harm) or self._harm
            result = self._history.record_run_end(problem, self._reconciler.state_problems)
            self._flush_events()
        self._observer.record_round(result, problem)
        record = self._history.record
        self._note_cache(record.discovery)
        if record.plan and self._reconciler.driver.rules.is_mesh:
            self._paths.follow(record.plan, record.observation, self._left.broken_paths)

    def _note_cache(self, discovery: Discovery | None) -> None:
        if self._cache_note and discovery:
            self._cache_note.record(discovery)

    def _next_run_delay(self) -> float:
        """Return the seconds until the next run. Failures are retried with backoff, since a node may be starting."""
        earlier, self._unfinished = self._unfinished, self._history.record.unfinished_connects
        # One node that stays out must not slow the retries of another that responds.
        if any(responds for _node, responds in self._unfinished - earlier):
            self._retries = Backoff()
        succeeded = not self._history.problem and not self._unfinished
        return self._retries.pause(succeeded, self._timing.pause(self._left.ttl))
