# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reconciles a cluster's membership with the nodes that its source lists, in runs of one or more rounds."""

import asyncio
import logging
from collections.abc import Sequence
from contextlib import suppress

from .._drivers.base import Driver
from .._io.run_context import RunMode
from .._model.errors import ClusterError, RoundAborted
from .._model.findings import Code, Finding, findings_with_code
from .._model.nodes import FAILED, Discovery
from .._model.observation import Observation
from .._model.options import Topology
from .._model.reasons import Reason
from .._results.module_results import ok_to_stop_to_result
from .._results.record import RunRecord
from .._state.document.clock import iso_time
from .._state.events.backlog import describe_backlog
from .._state.storage.backend import StateError
from .._state.topology_state import TopologyState
from .announcer import Announcer
from .apply.executor import PlanExecutor
from .job import Job, LastSeen, PollSource, WorkLeft
from .named_members import NamedMembers
from .observe import observe_last_members
from .round import Round
lazy from .._model.machines import identify_members
lazy from .._rules.stopping import StopRules

log = logging.getLogger(__name__)


class Reconciler:
    """Makes the runs of one topology, reusing the driver's connections, and writes the outcome to ``record``.

    ``state_problems``: the problems with the stored state in the last run.
    ``schedule``, ``events``, ``replicas``: the parts of the state that a loop also uses between its runs.
    ``listed``, ``members``: the nodes in the last discovery and in the last observation, by their names in the source.

    :param state: the state shared with the topology's other runs. With None, the state is kept only in memory.
    """

    def __init__(
        self,
        topology: Topology,
        driver: Driver,
        record: RunRecord,
        poll: PollSource,
        state: TopologyState | None = None,
    ) -> None:
        self.record = record
        self.state_problems: Sequence[str] = ()
        self._state = state = state or TopologyState(topology)
        record.context = state.context
        self.schedule, self.events, self.replicas = state.schedule, state.events, state.replicas
        self._announcer = Announcer(state, topology.policy)
        self._topology, self._poll, self._last = topology, poll, LastSeen()
        self._named = NamedMembers(topology.policy.remove or (), state)
        self.driver, self._executor = driver, PlanExecutor(driver, state)

    @property
    def listed(self) -> frozenset[str]:
        return self._last.listed

    @property
    def members(self) -> frozenset[str]:
        observation, known = self._last.observation, self._state.table.source_names_by_member_id
        # Beside a silent member, a node does not get its other links by itself, so its listing has to start a round.
        views = observation.views if observation.silent_members else {}
        partly_linked = {name for name, view in views.items() if views.keys() - view.peers - {name}}
        return frozenset(observation.name_in_source(name, known) for name in observation.members - partly_linked)

    def times_seen(self, name: str) -> int:
        """Return in how many observations the node was a member."""
        return self._last.times_seen[name]

    async def replace_driver(self, driver: Driver) -> None:
        """Close the current driver, and use another one from the next run on."""
        old = self.driver
        self.driver, self._executor = driver, PlanExecutor(driver, self._state)
        await old.close()

    async def inspect(self) -> None:
        self._start_run(RunMode.INSPECT)
        try:
            await self._run_round(RunMode.INSPECT, WorkLeft(), None)
            await self._record_ok_to_stop()
        except RoundAborted:
            if self.record.discovery and self.record.discovery.status == FAILED:
                with self.record.phases.measure("observe"):
                    self.record.observation = await observe_last_members(self._topology, self.driver, self._state)
            raise
        finally:
            self.record.extras.past_changes = self._state.run_log.read_recent_changes()
            self.record.extras.history = self._state.run_log.read_recent_events()
            for finding in describe_backlog(self._state.store):
                self.record.add_finding(finding)
            with suppress(StateError):
                self.record.lock_holder = self._state.lock.describe_current_holder()
            self._record_state_summary()

    async def converge(
        self, check_mode: bool, max_rounds: int, changed: asyncio.Event | None = None, interval: float = 0.0
    ) -> WorkLeft:
        """Run rounds while they make progress, and return the work that the last one has left.

        :param changed: in a loop, the event that asks for the next run. That run takes over any postponed work.
        :param interval: the loop's interval in seconds.
        """
        with self.schedule.recording_failure():
            left = await self._converge(check_mode, max_rounds, changed, interval)
        refusals = self.record.plan.refusals if self.record.plan and not self.replicas.find_disagreement()[0] else ()
        blocked = (f"{one.node}: {one.detail}" for one in refusals if one.reason == Reason.SUPERSEDED)
        self.schedule.record_outcome(next(blocked, ""))
        return left

    async def _converge(
        self, check_mode: bool, max_rounds: int, changed: asyncio.Event | None, interval: float
    ) -> WorkLeft:
        mode, failure = RunMode.CHECK if check_mode else RunMode.APPLY, None
        self._start_run(mode)
        try:
            left = await self._run_rounds(mode, max_rounds, changed)
        except BaseException as error:
            failure = str(error) if isinstance(error, ClusterError) else None
            for text in self.record.harm:  # the run fails with another message
                self.record.add_finding(Finding(text, Code.STEP_DID_HARM))
            raise
        else:
            self._executor.connects.end_run(self.record.nodes_with_pending_actions, interval)
            try:
                self._check_outcome(check_mode)
            except ClusterError as error:
                failure = str(error)
                raise
            failure = ""
        finally:
            if not check_mode:
                self._store_run(failure)
            self._record_state_summary()
        return left

    def announce_progress(self) -> None:
        """Store the events of a run that is not over yet."""
        self._announcer.announce(self.record, is_final=False)

    def _store_run(self, failure: str | None) -> None:
        """Store the run's changes and events. ``failure`` is empty after a success, and None after an interruption."""
        record, state, events = self.record, self._state, self.record.events.build_events()
        unaided = {one["node"] for one in events if one["event"] == "joined"} - record.nodes_connected_by_run
        if failure is not None:
            self._announcer.note_outcome(record, failure)
        self._announcer.announce(record, is_final=failure is not None)
        state.run_log.record_run(record.verdict, record.members, events, state.table.identities, unaided)

    def _check_outcome(self, check_mode: bool) -> None:
        """Raise RoundAborted if the rounds have ended with a result that fails the run."""
        if self.record.harm:
            raise RoundAborted("\n".join(self.record.harm))
        self._named.fail_if_one_stays(self.record, check_mode)
        unreachable = {name for name, one in self.record.nodes.items() if one.is_ready and one.failure}
        if self._topology.policy.on_unreachable == "fail" and unreachable - self.record.observation.yet_to_respond:
            self.record.abort_for_unreachable_nodes("policy.on_unreachable is 'fail'")

    def _start_run(self, mode: RunMode) -> None:
        self._state.store.mode = mode
        self.driver.start_run()
        self._announcer.start_run()
        self.record.find_outsiders = self._state.recorder.find_outsiders
        self.record.find_in_maintenance = self._find_in_maintenance
        self._executor.harm.start_run()

    def _find_in_maintenance(self, discovery: Discovery, observation: Observation) -> frozenset[str]:
        return frozenset(self._state.maintenance.unexpired_records(observation.member_table, discovery.nodes))

    async def _run_rounds(self, mode: RunMode, max_rounds: int, changed: asyncio.Event | None) -> WorkLeft:
        left = WorkLeft(joins_first=mode is RunMode.APPLY)
        executor = self._executor
        # A node that comes up during the last round gets one more.
        for number in range(1, max_rounds + 2):
            log.debug("round %d of at most %d", number, max_rounds)
            self.record.start_round(number)
            executor.has_postponed_step = False
            if number >= max_rounds:
                left = left._replace(joins_first=False)
            try:
                left = await self._run_round(mode, left, changed)
            finally:
                self._state.lock.release()
            is_idle = not (changed and changed.is_set())
            if mode is RunMode.CHECK or not (left.has_steps or (left.is_postponed and is_idle)):
                break
            if number == max_rounds and not executor.has_postponed_step:
                break
        return left

    async def _run_round(self, mode: RunMode, left: WorkLeft, changed: asyncio.Event | None) -> WorkLeft:
        """Make a round, and each further one that it asks for to get a fresh look."""
        executor = self._executor
        shared = self._topology, self._poll, self.driver, self._state, executor.harm, executor.connects, self._last
        job = Job(*shared, self.record, mode, changed)
        while (left := await Round(job, executor, self._named, left).run()).needs_fresh_look:
            log.debug("the round is repeated, because the cluster may have changed since it was read")
        return left

    async def _record_ok_to_stop(self) -> None:
        """Record whether each observed member can be stopped safely."""
        discovery, observation, records = self.record.discovery, self.record.observation, self._state.maintenance
        if not discovery:
            return
        readiness = await self.driver.read_readiness(observation)
        policy, table = self._topology.policy.with_resolved_scope(discovery), observation.member_table
        pending = self._state.table.pending_change(self.driver.rules.request_check(observation))
        described = records.find_refusals(table, discovery.nodes)
        rules = StopRules(discovery.names, observation, readiness, policy, described, pending)
        expiries = {
            name: iso_time(one.until) for name, one in records.unexpired_records(table, discovery.nodes).items()
        }
        names = sorted(rules.members | discovery.names.intersection(expiries))
        identities = identify_members(names, discovery.nodes, observation)
        self.record.extras.ok_to_stop = {
            name: ok_to_stop_to_result(rules.may_stop(name), expiries.get(name), identities[name]) for name in names
        }

    def _record_state_summary(self) -> None:
        self.record.extras.state_summary = self._state.build_state_summary(
            self.record.whole_list, self.record.observation
        )
        self.record.extras.node_times = self._state.run_log.read_node_times(self.record.nodes)
        about_state = self._state.pop_findings()
        self.state_problems = [one.reason for one in about_state]
        ignored = findings_with_code(Code.OPTION_IGNORED, *self._topology.warnings)
        for finding in (*ignored, *about_state, *self.schedule.describe_trouble()):
            self.record.add_finding(finding)
        if log.isEnabledFor(logging.DEBUG):
            log.debug("verdict: %s", self.record.verdict or "none")
