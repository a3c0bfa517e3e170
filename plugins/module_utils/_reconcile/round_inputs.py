# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the source and the cluster for one round, advances the state by each reading, and calls the planner."""

import os
from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field, replace
from itertools import pairwise
from typing import NamedTuple

from .._drivers.base import Driver
from .._io.debug_log import log_discovery, log_duration
from .._model.errors import RoundAborted
from .._model.findings import NO_ANSWER_CODES
from .._model.harm import BrokenPath
from .._model.names import is_basename_pattern
from .._model.nodes import FAILED, Discovery, Node
from .._model.observation import Observation
from .._model.options import Topology
from .._model.plan import Plan
from .._model.policy import Policy
from .._model.reasons import Reason
from .._planner.plan import plan
from .._planner.protection import is_protected
from .._results.address_advice import with_address_advice, with_port_forward_advice
from .._results.record import RunRecord
from .._rules.base import Rules
from .._state.rules.readings import Extras, Stage
from .._state.safeguards.aliases import find_aliases_elsewhere
from .._state.topology_state import TopologyState
from .._strategies.registry import get_declared_options, has_cross_check
from .cluster_reading import read_cluster
from .debug_log import log_observation
from .executor import PlanExecutor
from .gates import read_gates
from .named_members import NamedMembers
from .stored_facts import read_absence_evidence, with_stored_facts

_SOURCE_LAGS = (
    "no listed node responds, but other members of the cluster do, so the source is probably late, as behind a DNS "
    "cache. This clears when it lists a running node"
)

type PollSource = Callable[[int, float], Awaitable[Discovery]]
"""Queries the source. Its arguments are the attempt number within the round, from 0, and the seconds to wait first."""


class PlanWithInputs(NamedTuple):
    """A plan and its inputs. ``earlier`` holds the preceding discoveries, which are used to confirm removals."""

    discovery: Discovery
    earlier: Sequence[Discovery]
    observation: Observation
    plan: Plan


@dataclass
class LastSeen:
    """What the rounds have last read.

    ``listed``: the names in the last discovery.
    ``members``: the members in the last observation that had any, until they are known to be down.
    ``nodes``: the nodes of the last discovery that had any. They are observed if the next one is empty.
    ``times_seen``: in how many observations each node was a member.
    """

    listed: frozenset[str] = frozenset()
    members: frozenset[str] | None = None
    nodes: Sequence[Node] = ()
    observation: Observation = field(default_factory=lambda: Observation({}))
    times_seen: Counter[str] = field(default_factory=Counter)

    def record_observation(self, observation: Observation) -> None:
        self.times_seen.update(observation.members)
        self.observation, self.members = observation, observation.members or self.members


class Context(NamedTuple):
    """What all rounds of a topology share."""

    topology: Topology
    poll: PollSource
    driver: Driver
    state: TopologyState
    executor: PlanExecutor
    named_members: NamedMembers
    last: LastSeen


class RoundInputs:
    """The planner's inputs in one round.

    ``policy``: the topology's policy, with the confirmations that its source needs.
    ``old_side``: the former members that the round links for a handover.
    ``is_synchronising``: see ``Observation``.
    ``broken_paths``: the pairs of nodes that this run has found unable to reach each other.

    :param checks_expiry: whether a DNS answer that may have expired refuses prunes. Only a second query can tell.
    """

    def __init__(
        self, context: Context, record: RunRecord, broken_paths: tuple[BrokenPath, ...], checks_expiry: bool
    ) -> None:
        source, self.policy = context.topology.source, context.topology.policy
        if has_cross_check(source):
            # Only a confirming discovery queries the cross-check.
            self.policy = replace(self.policy, confirmations=max(self.policy.confirmations, 2))
        self.old_side: Sequence[Node] = ()
        self._unlisted: Sequence[Node] = ()  # the members that are observed in place of the listed nodes
        self.is_synchronising = False
        self.broken_paths = broken_paths
        self._context, self._driver, self._state, self._last = context, context.driver, context.state, context.last
        self._record, self._checks_expiry = record, checks_expiry

    async def discover(self) -> Discovery:
        """Read the source at the start of a round, and raise RoundAborted if that fails."""
        self._state.store.start_round()
        self._state.lock.note_last_acquired_time()
        with self._record.phases.measure("discover"):
            return self.use_discovery(await self.query_source(0, 0.0))

    def use_discovery(self, discovery: Discovery) -> Discovery:
        """Make a discovery the one that the round works from, and raise RoundAborted if it has failed."""
        self._state.events.note_roster()
        self._last.listed, self.old_side, self._unlisted = discovery.names, (), ()
        self.is_synchronising = False
        if self._state.store.is_foreign:
            raise RoundAborted(
                f"this run has no state, {self._record.abort_message_suffix}: {self._state.store.problem}"
            )
        if discovery.status == FAILED:
            self._record.discovery = discovery
            raise RoundAborted(f"discovery failed, {self._record.abort_message_suffix}: {'; '.join(discovery.reasons)}")
        if self._state.store.is_lost and self._state.converges:
            self._record.discovery = discovery
            outcome, problem = self._record.abort_message_suffix, self._state.store.problem
            raise RoundAborted(f"the damaged state may hold a pause, {outcome}: {problem}")
        if stale_schedule := self._state.copies.describe_stale_schedule(discovery):
            self._record.add_finding(stale_schedule)
        self._last.nodes = discovery.nodes or self._last.nodes
        return discovery

    async def query_source(self, attempt: int, delay: float) -> Discovery:
        with log_duration(
            f"repeat discovery {attempt} to confirm a prune (including a delay of {delay:g} s)"
            if attempt
            else "discover"
        ):
            discovery = await self._context.poll(attempt, delay)
        log_discovery(discovery)
        self._state.pause.cluster.note_discovery(discovery)
        self._state.recorder.record_discovery(discovery, attempt)
        return discovery

    async def observe(self, discovery: Discovery) -> Observation:
        observation = await self.read_views(discovery)
        self._state.pause.read_other_states(discovery, observation, may_be_old=True)
        return observation

    async def observe_last_members(
        self, discovery: Discovery, observation: Observation
    ) -> tuple[Discovery, Observation]:
        """Find a mesh that a deploy has replaced before its source noticed. Otherwise return the arguments.

        If the members of the last run respond, the discovery becomes partial, so that none of them can be removed.
        """
        state, policy = self._state.store.state, self.policy.with_resolved_scope(discovery)
        are_down = not observation.peer_lists and all(
            why.code in NO_ANSWER_CODES for why in observation.unreachable.values()
        )
        if not (are_down and self._state.processes.may_source_lag(discovery)):
            return discovery, observation
        members = frozenset(state.members) if self._last.members is None else self._last.members
        self._last.members = frozenset()
        # A guest, a node that refused to leave, or a node of another cluster does not show that there was a deploy.
        foreign = self._state.processes.find_foreign_nodes(discovery).owners
        known = discovery.names.union(state.known_nodes.evictions, foreign)
        new = (name for name in members - known if not is_protected(name, policy))
        self._unlisted = [Node(name) for name in sorted(filter(policy.is_member_in_scope, new))]
        late = discovery.derive(problems=[_SOURCE_LAGS])
        if self._unlisted and (found := await self.read_views(late)).peer_lists:
            return late, found
        return discovery, observation

    def _with_advice(self, observation: Observation, discovery: Discovery) -> Observation:
        observation = with_address_advice(observation, discovery.nodes)
        if observation.unreachable and _could_forward_ports(self._context.topology):
            observation = with_port_forward_advice(observation, bool(os.environ.get("KUBERNETES_SERVICE_HOST")))
        return observation

    async def read_views(self, discovery: Discovery) -> Observation:
        nodes = self._nodes_to_observe(discovery)
        with self._record.phases.measure("observe"), log_duration("observe"):
            observation = await read_cluster(self._driver, self._state, self.policy, discovery, nodes)
        if not (discovery.nodes or observation.peer_lists):  # the application was scaled to zero
            self._last.nodes, observation = (), Observation({})
        self._last.record_observation(observation)
        observation = self._with_advice(observation, discovery)
        log_observation(observation)
        if observation.member_table:
            self._state.table.note_member_ids(observation.member_table)
        aliases = find_aliases_elsewhere(self._state.store, self.policy.protect, discovery, observation)
        self.store_observation(discovery, observation, Stage.DRAFT, Extras(aliases=aliases))
        return observation

    def store_observation(self, discovery: Discovery, observation: Observation, stage: Stage, extras: Extras) -> None:
        rules, needs_addresses = self._driver.rules, self._driver.needs_last_addresses
        self._state.recorder.record_observation(discovery, observation, rules, stage, extras, needs_addresses)

    def _nodes_to_observe(self, discovery: Discovery) -> Sequence[Node]:
        others = (node for node in (*self.old_side, *self._unlisted) if node.name not in discovery.names)
        return (*(discovery.nodes or self._last.nodes), *others)

    def build_plan(
        self,
        discovery: Discovery,
        earlier: Sequence[Discovery],
        observation: Observation,
        is_final: bool = False,
        policy: Policy | None = None,
        rules: Rules | None = None,
    ) -> PlanWithInputs:
        """Call the planner with the stored state, and return the plan together with its inputs.

        :param is_final: whether to refuse nodes that were reconnected too often. Other plans only determine which links
            the run waits for, so they must include those nodes.
        :param policy: a policy to use instead of the topology's, and likewise ``rules``.
        """
        state, rules = self._state, rules or self._driver.rules
        observation = with_stored_facts(observation, discovery, state)
        observation = replace(observation, is_synchronising=True) if self.is_synchronising else observation
        connects = self._context.executor.connects.count_recent(observation) if is_final else {}
        gates = read_gates(state, rules, discovery, observation, connects, self.broken_paths)
        pruned, old_side = state.prune_budget.recently_pruned_nodes(), frozenset(node.name for node in self.old_side)
        absence = replace(read_absence_evidence(state, discovery, observation), old_side=old_side)
        caches = state.recorder.caches
        pairs = pairwise((*earlier, discovery))
        # An inspection makes no second query, and so predicts whether a cache would answer it.
        is_cached = not self._checks_expiry and any(not one.from_source and one.ttl for one in discovery.answers)
        if not is_cached and all(caches.are_answers_fresh(new.answers, old.answers) for old, new in pairs):
            absence = replace(absence, omissions=None)  # this round's own answers are independent
        if self._checks_expiry:
            absence = replace(absence, stale=self.describe_stale_answers((*earlier, discovery)))
        planned = plan(discovery, observation, policy or self.policy, rules, earlier, pruned, absence, gates=gates)
        return PlanWithInputs(discovery, earlier, observation, planned)

    def describe_stale_answers(self, discoveries: Sequence[Discovery]) -> str:
        """Return why these discoveries may all come from expired DNS records, or nothing."""
        caches = self._state.recorder.caches
        stale = [caches.find_stale_answers(one.answers) for one in discoveries]
        return caches.describe_stale_answer(stale[-1][0]) if all(stale) else ""

    async def settle(
        self,
        discovery: Discovery,
        earlier: Sequence[Discovery],
        until: Callable[[PlanWithInputs], bool] = lambda draft: has_cluster_settled(draft.plan),
    ) -> Observation:
        """Poll the cluster until ``until`` is true, or until a timeout."""

        def is_done(observation: Observation) -> bool:
            draft = self.build_plan(discovery, earlier, observation)
            self._record.record_links_while_settling(discovery, draft.observation, draft.plan)
            return until(draft)

        in_scope = self.policy.with_resolved_scope(discovery).is_member_in_scope
        with self._record.phases.measure("settle"), log_duration("settle"):
            observation = await self._driver.settle(self._nodes_to_observe(discovery), in_scope, is_done)
        self._last.record_observation(observation)
        log_observation(observation)
        return self._with_advice(observation, discovery)


def _could_forward_ports(topology: Topology) -> bool:
    """Return True if the topology connects to its nodes directly, and could use the transport ``port_forward``."""
    return topology.driver_config.get("transport") == "direct" and all(
        get_declared_options(one.strategy).uses_kubernetes_api
        and not is_basename_pattern(one.config.get("node_basename"))
        for one in topology.source.parts
    )


def has_cluster_settled(draft: Plan) -> bool:
    """Return True if the cluster has settled: all members agree, and each connected group of nodes is a full mesh.

    Links between separate groups are ignored, because waiting would not create them.
    """
    return not any(action.rejoin or action.reason in (Reason.UNSTEADY, Reason.PARTITIONED) for action in draft.actions)
