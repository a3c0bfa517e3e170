# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The entry point to all the state that is kept between the runs of one topology."""

import logging
from collections.abc import Callable, Sequence

from .._io.awx_job import USE_STATE_OF_SCHEDULE
from .._io.run_context import BY_HAND, RunContext
from .._model.errors import RoundAborted
from .._model.findings import Code, Finding, findings_with_code
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.options import Topology
from .._model.results import StateSummary
from .copies.identity import identify_copy
from .copies.project_copies import ProjectCopies
from .copies.replicas import Replicas
from .directories.directory import check_free_space
from .document.clock import ClockReading, iso_time, now
from .document.known_nodes import KnownNode, KnownNodes
from .events.event_log import EventLog
from .events.run_log import RunLog
from .events.schedule_health import ScheduleHealth
from .identity.namesakes import ListedCluster
from .identity.schedules import HOMES
from .places.known_schedules import describe_for_record
from .places.location import StateLocation, describe_unseen_maintenance, locate_state, turns_state_off
from .recorder import Recorder
from .safeguards.claims import OtherTopologyNodeFinder
from .safeguards.evictions import Evictions
from .safeguards.holds import Holds
from .safeguards.intents import MembershipChangeState
from .safeguards.maintenance import MaintenanceRecords
from .safeguards.pause import PauseSwitch
from .safeguards.processes import MemberProcesses
from .safeguards.prune_budget import PruneBudget
from .storage.backend import Lock, StateBackend, StateError
from .storage.jobs import ends_with_container
from .storage.store import StateStore
from .transitions.readings import ProjectCopy
lazy from .identity.definitions import read_definition

_NO_STATE = "This run shares no state with earlier or later runs, so policy.max_prune counts only its own prunes"
_ONLY_COPY = ProjectCopy()

log = logging.getLogger(__name__)


class TopologyState:
    """All state that is kept between the runs of a topology.

    ``findings``: the problems with the state.
    ``converges``: whether the run may change the cluster.
    ``why_temporary``: in a one-off job whose state ends with its container, a message that has the fix.
    ``must_last``: whether the run may change the cluster only while it can read a lasting state.
    ``would_last``: in a trial, which stores nothing, whether the state of the scheduled runs lasts.
    ``tried_memory``: in a trial, the option ``memory``.

    :param backend: without one, the state ends with the process.
    :param lock_timeout: seconds to wait for another run that is changing the cluster.
    :param clock: the clock to use if there is no back end.
    """

    def __init__(
        self,
        topology: Topology,
        backend: StateBackend | None = None,
        lock_timeout: float = 0.0,
        context: RunContext = BY_HAND,
        clock: Callable[[], ClockReading] = now,
        copy: ProjectCopy = _ONLY_COPY,
    ) -> None:
        self.findings: list[Finding] = []
        self.lock_timeout, self.context = lock_timeout, context
        self.converges = self.must_last = self.would_last = False
        self.tried_memory: str | None = None
        self.store = StateStore(topology.name, backend, clock, self.warn, context)
        self.why_temporary = self._describe_temporary_state(backend, context.job)
        self.lock = backend.create_lock() if backend else Lock()
        self.copies = ProjectCopies(self.store, topology, copy)
        self.replicas = Replicas(self.store, copy)
        self.schedule = ScheduleHealth(self.store, context.is_scheduled)
        self.recorder = Recorder(self.store, topology, self.copies)
        self.claims = OtherTopologyNodeFinder(topology, backend, self.store, self.warn)
        self.pause = PauseSwitch(self.store, ListedCluster(topology, None, context), [backend] if backend else [])
        self.holds = Holds(self.store)
        self.maintenance = MaintenanceRecords(self.store)
        self.prune_budget = PruneBudget(self.store)
        self.evictions = Evictions(self.store, topology.policy.fence)
        self.run_log = RunLog(self.store, context.is_scheduled)
        self.events = EventLog(self.store, self.run_log, copy.owner, self.warn)
        self.events.is_temporary = bool(self.why_temporary)
        self.table = MembershipChangeState(self.store)
        self.processes = MemberProcesses(self.store, self.copies)
        self._retries_backend = backend is not None

    @property
    def location(self) -> str | None:
        """Where the topology's state is stored, or None if it is kept only in memory."""
        return self.store.backend.location if self.store.backend else None

    @property
    def lasts(self) -> bool:
        """Whether later runs will know what this run stores."""
        return bool(self.location and not self.why_temporary)

    def check_lasts_if_required(self, consequence: str) -> None:
        """Raise RoundAborted if the run needs a lasting state for a change, and has none that it can read."""
        if self.must_last and not self.lasts:
            cause = self.store.problem if self.store.is_unusable else "its state ends with the job"
            raise RoundAborted(
                f"this AWX job cannot see a pause or a maintenance, {consequence}: {cause.rstrip('.')}. "
                f"{USE_STATE_OF_SCHEDULE}. To make changes without a state, even during a pause, add "
                "topology_memory: false instead"
            )

    def build_state_summary(self, discovery: Discovery | None, observation: Observation) -> StateSummary:
        """Summarize the stored state for the module result's key ``memory``."""
        state, now = self.store.state, self.store.clock()
        names = {name: observation.name_in_source(name, state.known_nodes.source_names) for name in observation.members}
        absences = {name: state.polls.missing.get(listed_as) for name, listed_as in sorted(names.items())}
        return {
            **describe_for_record(self.pause.cluster, discovery, self.tried_memory),
            "folder": None if self.store.is_remote else self.location,
            "location": self.location,
            "lasts": self.lasts or self.would_last,
            "scheduled": None if state.scheduled is None else iso_time(now.to_unix_time(state.scheduled)),
            "schedule_version": state.schedule_version,
            "missing": {name: iso_time(now.to_unix_time(one.since)) for name, one in absences.items() if one},
            "paused": None if self.store.is_foreign else self.pause.pause_message(),
            "holds": self.holds.summarize(),
            "changed": self.run_log.last_change_time(),
        }

    @property
    def problems(self) -> list[str]:
        """The texts of the findings."""
        return [one.reason for one in self.findings]

    def warn(self, finding: Finding) -> None:
        if finding not in self.findings:
            self.findings.append(finding)

    def pop_findings(self) -> Sequence[Finding]:
        """Return and clear the findings about the state. The next run retries the back end and may warn again."""
        findings = list(self.findings)
        if self._retries_backend:
            self.findings.clear()
        return findings

    def _describe_temporary_state(self, backend: StateBackend | None, job: str) -> str:
        state = self.store.state
        has_outlived_a_job = state.ran is not None and state.job != job
        if not job or self.store.is_remote or has_outlived_a_job:
            return ""
        if backend and not ends_with_container(backend.location):
            return ""
        subject = f"the state directory {backend.group} is not on a lasting volume, so it" if backend else "the state"
        return (
            f"{subject} ends with this job's container. Set memory: kubernetes://NAMESPACE in the cluster file, or "
            "mount a volume for the state directory"
        )


def open_state(
    topology: Topology,
    memory: str | None,
    lock_timeout: float = 0.0,
    *,
    context: RunContext | None = None,
    converges: bool = False,
    loops: bool = False,
    cluster_file: str | None = None,
    clock: Callable[[], ClockReading] = now,
    wrap: Callable[[StateBackend], StateBackend] = lambda backend: backend,
) -> TopologyState:
    """Open a topology's state at the place that the option ``memory`` selects. If it is unusable, warn and continue.

    :param context: the default has only the facts in the environment of this process.
    :param converges: whether the run may change the cluster. Only such a run counts as a run of a schedule.
    :param loops: whether the run is a loop, whose timers need no later job.
    :param cluster_file: the path of the file that defines the topology.
    :raises OptionError: the option is an invalid URL.
    """
    cluster = ListedCluster(topology, cluster_file, context)
    try:
        location = locate_state(memory, topology, clock, cluster)
        findings = findings_with_code(Code.STATE_NOT_SHARED, *location.warnings)
    except StateError as error:
        location, findings = StateLocation(None), (error.to_finding(_NO_STATE),)
    backend = location.backend and wrap(location.backend)
    neighbours = [backend, *(other for other, _place in location.alternatives)] if backend else []
    context, is_off = cluster.context, memory is not None and turns_state_off(memory)
    must_last = bool(context.awx and context.needs_lasting_state and not is_off)
    copy, job = identify_copy(cluster_file, context, loops), "" if loops and not must_last else context.job
    counted = context._replace(job=job, is_scheduled=converges and context.is_scheduled)
    state = TopologyState(topology, backend, lock_timeout, counted, clock, copy)
    if context.is_trial:
        if state.store.is_foreign:  # every scheduled run would fail
            raise StateError(state.store.problem)
        state = _copy_state_for_trial(state, topology, copy)
        state.pause, state.tried_memory = PauseSwitch(state.store, cluster, neighbours), memory
        may_lack_volume = bool(context.job) and not context.awx and not (backend and backend.is_remote)
        if not may_lack_volume and (backend or memory is not None):
            for finding in _check_place(backend, memory is None, context.schedule) if backend else findings:
                state.warn(finding)
        return state
    state.pause, state.converges = PauseSwitch(state.store, cluster, neighbours), converges
    state.must_last, state.claims.scheduled = must_last, location.scheduled
    state.store.label = cluster.label if cluster.is_confirmed else ""
    if backend and not converges:
        state.store.only_reads = read_definition(cluster_file, topology.name)
    for finding in (*findings, *describe_unseen_maintenance(location, state.store.state)):
        state.warn(finding)
    log.debug("state is %s", f"in {state.location}" if state.location else "not stored")
    return state


def _check_place(backend: StateBackend, is_default: bool, schedule: str) -> list[Finding]:
    """Return why scheduled runs could not use the state. Nothing is written."""
    try:
        is_in_home = backend.location.startswith((f"{HOMES}-{schedule}/", f"{HOMES}/{schedule}/"))
        if not backend.is_remote and (is_default or is_in_home):  # the role creates these after the trial
            check_free_space(backend.location)
        else:
            backend.read(backend.clock())
            backend.check_writable()
    except StateError as error:
        return [error.to_finding("Scheduled runs need that state to remove members and to obey a pause")]
    return []


def _copy_state_for_trial(opened: TopologyState, topology: Topology, copy: ProjectCopy) -> TopologyState:
    """Return a state without a back end, which has only the stored lists, names and pause."""
    state = TopologyState(topology, context=opened.context._replace(job="", is_scheduled=False), copy=copy)
    state.would_last = opened.lasts
    own, stored = state.store.state, opened.store.state
    own.node_lists, own.aliases, own.pause = stored.node_lists, stored.aliases, stored.pause
    listed = KnownNodes(dict.fromkeys(stored.nodes.keys() - stored.unlisted.keys(), KnownNode(was_listed=True)))
    # Former members are not probed.
    records = {key: one._replace(process=None, eviction=None) for key, one in stored.known_nodes.records.items()}
    own.known_nodes = listed.merge(KnownNodes(records))
    return state
