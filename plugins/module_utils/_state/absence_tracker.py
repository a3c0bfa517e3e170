# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tracks, across runs, how long each cluster member has been missing from the discovery source."""

from __future__ import annotations

from dataclasses import replace
from typing import Mapping

from .._model.nodes import COMPLETE, Discovery
from .._model.observation import Observation
from .._model.options import Topology
from .._model.policy import AbsenceEvidence
from .._planner.absence import AbsenceCounter
from .._planner.evidence import CachedDnsAnswerDetector
from .._strategies.registry import get_declared_options
from .claims import record_listed_nodes
from .clock import format_utc, iso_time
from .maintenance import source_names_in_maintenance
from .schema import State
from .store import StateStore


class AbsenceTracker:
    """Records each poll of the discovery source in the state file, to measure how long members have been missing.

    ``caches`` uses TTLs to detect DNS answers that came from a cache.
    """

    def __init__(self, store: StateStore, topology: Topology) -> None:
        self.caches = CachedDnsAnswerDetector()
        self._store = store
        self._policy = topology.policy
        source = get_declared_options(topology.source.strategy)
        self._may_sample = source.samples
        self._has_cross_check = source.has_cross_check(topology.source.config)
        self._last_discovery_counted = False

    def record_discovery(self, discovery: Discovery, attempt: int = 0) -> None:
        """Record a discovery, even a failed one, and update the nodes that other topologies must not prune.

        :param attempt: 0 for a round's first discovery, and higher for the repeated discoveries that confirm a removal.
        """
        self.caches.record_answers(discovery.answers)
        now = self._store.clock()

        def store_poll_and_listed_nodes(state: State) -> None:
            gap = 0.0 if state.polls.last is None else now.seconds - state.polls.last
            state.began = now.seconds if state.ran is None else state.began
            state.ran = now.seconds
            state.left = {name: at for name, at in state.left.items() if name not in discovery.names}
            proves_absence = discovery.status == COMPLETE and self._record_discovery_as_poll(
                discovery, state, now.seconds
            )
            cross_checked = attempt > 0 or not self._has_cross_check
            kept = replace(
                discovery, still_running=discovery.still_running | source_names_in_maintenance(state, now.wall)
            )
            record_listed_nodes(state, kept, self._policy, gap if proves_absence else None, cross_checked)

        self._store.update(store_poll_and_listed_nodes, now)
        self._last_discovery_counted = self._store.state.polls.last == now.seconds

    def _record_discovery_as_poll(self, discovery: Discovery, state: State, now: float) -> bool:
        """Add a discovery to the poll history if it is reliable.

        :returns: True if the nodes that the discovery omits may be counted as absent.
        """
        self.caches.record_answers(state.longest.values())
        state.longest = dict(self.caches.longest)
        absences = self._absence_counter(state)
        absences.record_poll(discovery, now)
        state.polls = absences.polls
        return state.polls.last == now and not absences.build_absence_evidence(now).samples

    def record_members(self, observation: Observation) -> None:
        """Record which nodes are members and which are running, right after a discovery."""
        state = self._store.state
        members, alive = (
            frozenset(observation.name_in_source(name, state.known) for name in names)
            for names in (observation.members, observation.responding_or_linked_nodes)
        )
        if state.maintenance:
            members -= source_names_in_maintenance(state, self._store.clock().wall)  # so their absence is not counted
        if state.polls.missing or members - state.polls.nodes_in_last_poll:
            self._store.update(
                lambda state: self._absence_counter(state).record_members(members, alive, self._last_discovery_counted)
            )

    def absence_evidence(self, claimed: Mapping[str, str]) -> AbsenceEvidence:
        """Return how long each member has been missing from the source, and which nodes other topologies still list."""
        store, now = self._store, self._store.clock()
        absence = replace(
            self._absence_counter(store.state).build_absence_evidence(now.seconds),
            claimed=claimed,
            known=store.state.known,
        )
        if store.file:
            return replace(absence, clock=lambda ago: format_utc(now.wall - ago))
        problem = (
            "the removal cannot be recorded in the state file, so it is postponed until this problem is fixed: "
            f"{store.file_problem}"
        )
        return replace(absence, state_problem=problem if store.file_problem else "")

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
