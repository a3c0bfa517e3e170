# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tracks, across runs, how long each cluster member has been missing from the discovery source."""

from collections.abc import Mapping
from dataclasses import replace

from ..._model.nodes import COMPLETE, FAILED, Discovery
from ..._model.observation import Observation
from ..._model.options import Topology
from ..._model.policy import AbsenceEvidence
from ..._planner.absence import AbsenceCounter, seconds_counted_as_absent
from ..._planner.evidence import CachedDnsAnswerDetector
from ..._strategies.registry import get_capabilities, has_cross_check
from ..copies.project_copies import ProjectCopies
from ..copies.replicas import Replicas
from ..events.schedule_health import record_scheduled_run
from ..rules.claims import record_listed_nodes
from ..storage.clock import format_utc, iso_time
from ..storage.identity import hash_topology_on_any_controller
from ..storage.jobs import RunContext
from ..storage.restores import is_unusual_gap
from ..storage.schema import State
from ..storage.store import StateStore
from .maintenance import source_names_in_maintenance

_KEPT_GAPS = 5
_CLOCK_TOLERANCE = 2.0


class AbsenceTracker:
    """Records each poll of the discovery source in the stored state, to measure how long members have been missing.

    ``caches`` uses TTLs to detect DNS answers that came from a cache.
    ``counts_time``: whether this run's polls bring a removal closer.

    :param why_temporary: why the state will not last until the next run, if that is known.
    """

    def __init__(
        self,
        store: StateStore,
        topology: Topology,
        context: RunContext,
        why_temporary: str,
        copies: ProjectCopies,
        replicas: Replicas,
    ) -> None:
        self._copies, self._replicas = copies, replicas
        self._context = context
        self._why_temporary = why_temporary
        self._source = hash_topology_on_any_controller(topology)
        self.caches = CachedDnsAnswerDetector()
        self.counts_time = True
        self._store = store
        self._policy = topology.policy
        self._may_sample = any(one.samples for one in get_capabilities(topology.source))
        self._has_cross_check = has_cross_check(topology.source)
        self._is_first_round = True
        self._polled_at: float | None = None  # the time of the last discovery, if it counted as a poll

    def record_discovery(self, discovery: Discovery, attempt: int = 0) -> None:
        """Record a discovery, even a failed one, and update the nodes that other topologies must not prune.

        :param attempt: 0 for a round's first discovery, and higher for the repeated discoveries that confirm a removal.
        """
        self.caches.record_answers(discovery.answers)
        self._policy = self._policy.with_delay_for(discovery)
        now = self._store.clock()

        def store_poll_and_listed_nodes(state: State) -> None:
            state.once_listed = state.once_listed.union(state.nodes.keys() - state.unlisted.keys()) - discovery.names
            is_undisputed = self._replicas.record_list(state, discovery, now.wall)
            is_current = is_undisputed and self._copies.record_list(state, discovery, now.wall)
            self._record_start_of_run(state, now.seconds, attempt)
            if not is_undisputed:
                state.reset_polls()
                record_listed_nodes(state, discovery, self._policy, None, False)  # other topologies keep a new node
            if not is_current:
                return  # a superseded list neither starts nor ends the absence of a member
            gap = 0.0 if state.polls.last is None else now.seconds - state.polls.last
            state.left = {name: at for name, at in state.left.items() if name not in discovery.names}
            is_poll = discovery.status != FAILED and self._record_discovery_as_poll(discovery, state, now.seconds)
            proves_absence = is_poll and discovery.status == COMPLETE
            cross_checked = attempt > 0 or not self._has_cross_check
            kept = discovery.derive(
                still_running=discovery.still_running | source_names_in_maintenance(state, now.wall)
            )
            record_listed_nodes(state, kept, self._policy, gap if proves_absence else None, cross_checked)

        self._store.update(store_poll_and_listed_nodes, now)
        self._is_first_round = False
        self._copies.end_override(discovery)
        self._polled_at = now.seconds if self._store.state.polls.last == now.seconds else None

    def _record_start_of_run(self, state: State, now: float, attempt: int) -> None:
        """Record the run's time, and restart the absence timers if the stored polls do not lead up to this one."""
        if state.ran is None:
            state.began, state.job, state.never_read = now, self._context.job, True
        elif not attempt:
            gap = max(0.0, now - state.ran)
            if self._store.is_remote and _may_hide_runs(gap, state, self._policy.absent_for_live):
                state.reset_polls()
            # Without timers most runs write nothing, so the gap is only an upper limit of their interval.
            state.gaps = (
                [*state.gaps, gap][-_KEPT_GAPS:] if state.has_running_timers or state.polls.last is None else [gap]
            )
        if state.source not in ("", self._source):
            state.reset_polls()
        state.source, state.ran = self._source, now
        if self._context.is_scheduled:
            record_scheduled_run(state, now, self._is_first_round)

    def _record_discovery_as_poll(self, discovery: Discovery, state: State, now: float) -> bool:
        """Add a discovery to the poll history if it is reliable.

        :returns: True if the nodes that the discovery omits may be counted as absent.
        """
        self.caches.record_answers(state.longest.values())
        state.longest = dict(self.caches.longest)
        absences = self._absence_counter(state)
        absences.record_poll(discovery, now, self.counts_time)
        state.polls = absences.polls
        return state.polls.last == now and not absences.build_absence_evidence(now).samples

    def restart_timers_of_returned_members(self, observation: Observation) -> None:
        """Restart the timer of each member that runs, although a run has begun its removal during this absence.

        That run may have been killed, and a person may have added the member again. Only a table has IDs to show that.
        """
        stored = self._store.state
        returned = [
            name
            for name, absent in stored.polls.missing.items()
            if absent.since < stored.pruned.get(name, absent.since)
            and name in observation.responding_or_linked_nodes
            and name not in stored.evictions
        ]

        def drop_timers(state: State) -> None:
            for name in returned:
                state.polls.missing.pop(name, None)

        if returned:
            self._store.update(drop_timers)

    def record_members(self, observation: Observation) -> None:
        """Record which nodes are members and which are running, right after a discovery."""
        state = self._store.state
        members, alive = (
            frozenset(observation.name_in_source(name, state.known) for name in names)
            for names in (observation.members, observation.responding_or_linked_nodes)
        )
        if state.maintenance:
            members -= source_names_in_maintenance(state, self._store.clock().wall)  # so their absence is not counted

        def store_members(state: State) -> None:
            last, own = state.polls.last, self._polled_at  # another run may have replaced the poll with an older one
            was_poll = last is not None and own is not None and last > own - _CLOCK_TOLERANCE
            absences = self._absence_counter(state)
            absences.record_members(members, alive, was_poll)
            if observation.member_table:
                absences.record_stops(alive)

        if state.polls.missing or members - state.polls.nodes_in_last_poll:
            self._store.update(store_members)

    def absence_evidence(self, claimed: Mapping[str, str]) -> AbsenceEvidence:
        """Return how long each member has been missing from the source, and which nodes other topologies still list."""
        store, now = self._store, self._store.clock()
        absence = replace(
            self._absence_counter(store.state).build_absence_evidence(now.seconds),
            claimed=claimed,
            known=store.state.known,
            no_timers=store.problem if store.is_out_of_reach else self._why_temporary,
        )
        if store.backend:
            return replace(absence, clock=lambda ago: format_utc(now.wall - ago))
        problem = f"the removal cannot be recorded, so it is postponed until this problem is fixed: {store.problem}"
        return replace(absence, state_problem=problem if store.problem else "")

    def missing_since(self, observation: Observation) -> dict[str, str]:
        """Return the time at which each missing member disappeared from the discovery source, by member name."""
        now, state = self._store.clock(), self._store.state
        absences = {
            name: state.polls.missing.get(observation.name_in_source(name, state.known)) for name in observation.members
        }
        return {
            name: iso_time(now.to_unix_time(absence.since)) for name, absence in sorted(absences.items()) if absence
        }

    def _absence_counter(self, state: State) -> AbsenceCounter:
        policy = self._policy
        return AbsenceCounter(policy.absent_for_live, self.caches, self._may_sample, state.polls, policy.allow_empty)


def _may_hide_runs(gap: float, state: State, period: float) -> bool:
    """Return True if the gap since the last stored run is much longer than usual, while absences are being counted."""
    is_counting = bool(period) and state.has_running_timers
    return is_counting and is_unusual_gap(gap, state) and seconds_counted_as_absent(gap, period) < gap
