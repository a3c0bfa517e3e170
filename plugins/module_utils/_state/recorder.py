# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gathers the inputs of ``advance``, and stores its result."""

from dataclasses import replace

from .._io.run_context import RunMode
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.options import Topology
from .._model.policy import AbsenceEvidence
from .._model.trouble import Outsider
from .._planner.evidence import CachedDnsAnswerDetector
from .._rules.base import Rules
from .._strategies.registry import get_capabilities, has_cross_check
from .copies.project_copies import ProjectCopies
from .events.schedule_health import read_installed_interval
from .storage.digests import hash_sources, hash_topology_on_any_controller
from .storage.store import StateStore
from .transitions.advance import advance
from .transitions.cluster import must_be_durable
from .transitions.outsiders import find_outsiders
from .transitions.readings import ClusterReading, Extras, Run, SourceReading, Stage
from .transitions.timers import open_counter

_NO_EXTRAS = Extras()


class Recorder:
    """Advances a topology's state by what its runs read.

    ``counts_time``: whether the run's polls bring a removal closer.
    ``caches``: uses the TTLs of all runs to detect DNS answers that came from a cache.
    """

    def __init__(self, store: StateStore, topology: Topology, copies: ProjectCopies) -> None:
        self._run = Run(
            topology.policy,
            hash_topology_on_any_controller(topology),
            store.context.job,
            is_scheduled=store.context.is_scheduled,
            interval=read_installed_interval(),
            is_remote=store.is_remote,
            write_delay=store.write_delay,
            exact_source=f"{hash_sources(topology)} {topology.driver}",
        )
        self.caches, self.counts_time = CachedDnsAnswerDetector(), True
        self._store, self._copies = store, copies
        self._may_sample = any(one.samples for one in get_capabilities(topology.source))
        self._has_cross_check = has_cross_check(topology.source)
        self._polled_at: float | None = None

    @property
    def run(self) -> Run:
        """What the rules get to know about the current run."""
        is_read_only = self._store.mode not in (RunMode.CHECK, RunMode.APPLY)
        return replace(self._run, is_read_only=is_read_only, counts_time=self.counts_time)

    def record_discovery(self, discovery: Discovery, attempt: int = 0) -> None:
        """Store a discovery, even a failed one. This also loads what other runs have stored."""
        store, own_list, now = self._store, self._copies.describe_list(discovery), self._store.clock()
        self.caches.record_answers(discovery.answers)
        self._run = replace(self.run, policy=self.run.policy.with_delay_for(discovery))
        answers = (*self.caches.longest.values(), *self.caches.live.values())
        lacks_cross_check = self._has_cross_check and not attempt
        reading = SourceReading(
            self.run, now, discovery, own_list, attempt, answers, self._may_sample, lacks_cross_check
        )
        store.replace_state(lambda state: advance(state, reading), now)
        self._run = replace(self.run, is_first_round=False)
        self.caches.record_answers((*store.state.longest.values(), *store.state.polls.answers))
        self._polled_at = now.seconds if store.state.polls.last == now.seconds else None

    def record_observation(
        self,
        discovery: Discovery,
        observation: Observation,
        rules: Rules,
        stage: Stage = Stage.DRAFT,
        extras: Extras = _NO_EXTRAS,
        needs_addresses: bool = False,
    ) -> None:
        """Store what an observation shows, if any of that is new."""
        store, own_list, now = self._store, self._copies.describe_list(discovery), self._store.clock()
        reading = ClusterReading(
            self.run, now, discovery, own_list, observation, rules, stage, needs_addresses, self._polled_at, extras
        )
        expected = advance(store.state, reading)
        if expected != store.state:
            store.replace_state(lambda state: advance(state, reading), now, must_be_durable(store.state, expected))

    def find_outsiders(self, discovery: Discovery, observation: Observation) -> dict[str, Outsider]:
        """Return the listed nodes that are neither ready nor working members, without storing anything."""
        return find_outsiders(self._store.state, discovery, observation, self._run.policy, self._store.clock().wall)

    def measure_absences(self, now: float) -> AbsenceEvidence:
        """Return how long each member has been missing from the source."""
        counter = open_counter(self._store.state, self.run.policy, self.caches.longest.values())
        evidence = counter.build_absence_evidence(now)
        # The second query of a cross-check needs no second answer from DNS.
        return evidence if self.run.policy.confirmations > 1 else replace(evidence, omissions=None)
