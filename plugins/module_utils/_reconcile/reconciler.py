# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The round (discover, observe, plan, apply, observe again) and the bounded rounds until converged."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Awaitable, Callable, Mapping, Optional, Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.base import Driver
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import UNSTARTED
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import (
    COMPLETE,
    FAILED,
    READY,
    Discovery,
    Node,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Outcome, Unknown
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, REFUSE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.evidence import (
    LONGEST_WAIT,
    pause_until_fresh,
    samples_among,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.plan import paused, plan, unsettled
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.executor import Stages, failed, under_way
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.memory import Memory
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import options_of

_CONNECTED_IN_VAIN = (
    "it was connected and lacks links again: some members refuse each other, for example because of different cookies "
    "or keys"
)


class Reconciler:
    """Runs the rounds of one topology, with a driver whose connections stay open, and records what happens.

    ``ttl``: the time to live of the last discovery in seconds, if its source gave one, or less where a prune waits for
    the end of a cached one. ``memory_problems``: those of the last run.

    :param ask: asks the source. It takes the number of the attempt, 0 for the first one in a round and more to confirm
        it, and the seconds to wait before.
    :param memory: that of the topology's runs; None for one that ends with the reconciler.
    """

    def __init__(
        self,
        topology: Topology,
        driver: Driver,
        record: RunRecord,
        ask: Callable[[int, float], Awaitable[Discovery]],
        memory: Optional[Memory] = None,
    ) -> None:
        self.driver = driver
        self.record = record
        self.ttl: Optional[float] = None
        self.memory_problems: Sequence[str] = ()
        self._policy = topology.policy
        self._pause = self._policy.confirmation_interval if self._policy.confirmations > 1 else 0.0
        source = options_of(topology.source.strategy)
        if source.has_witness(topology.source.config):
            # The witness is only asked by a discovery that confirms another one.
            self._policy = replace(self._policy, confirmations=max(self._policy.confirmations, 2))
        self._warnings = topology.warnings
        self._ask_source = ask
        self._memory = memory or Memory(topology)
        self._stages = Stages(driver, self._memory, _now)
        self._last_desired: Sequence[Node] = ()

    async def inspect(self) -> None:
        try:
            discovery, observation, todo = await self._read()
            todo = self._within_claims(todo, discovery, observation, (), reads_only=True)
            self.record.saw(discovery, observation, todo, self.driver.rules)
        finally:
            self.record.knows_of_others(self._memory.changes(), self._memory.holder())
            self._tell_what_is_remembered()

    async def converge(self, check_mode: bool, max_rounds: int) -> None:
        try:
            for number in range(1, max_rounds + 1):
                goes_on = await self._round(number, check_mode)
                if not goes_on:
                    break
        finally:
            if not check_mode:
                self._memory.run_ended(next(iter(self.record.verdicts), None), self.record.members, self.record.events)
            self._tell_what_is_remembered()
        self._stages.connected.keep(self.record.outstanding)
        if self._policy.on_unreachable == "fail" and self.record.unreachable(READY):
            raise RoundAborted("policy.on_unreachable is 'fail': " + self.record.unreachable_text())

    def _tell_what_is_remembered(self) -> None:
        self.record.remembers(self._memory.seen(self.record.members))
        self.memory_problems = self._memory.take_problems()
        for warning in (*self._warnings, *self.memory_problems):
            self.record.warn(warning)

    async def _round(self, number: int, check_mode: bool) -> bool:
        """:returns: whether another round may get further."""
        self.record.begins_round(number)
        discovery, observation, todo = await self._read()
        if check_mode or not (todo.stages or _is_unconfirmed(todo) or self._memory.table.has_intent):
            return await self._go_on(discovery, observation, todo, check_mode)
        try:
            with self.record.timed("turn"):
                holder = await self._memory.take_turn()
            if holder:
                self.record.busy(holder)
                return False
            if self._memory.is_outdated:
                discovery, observation, todo = await self._read()
            if self._memory.table.has_intent:
                self._memory.table.settle(self._is_settled_in(observation), observation.member_table)
                todo = self._plan(discovery, observation)
            return await self._go_on(discovery, observation, todo, check_mode)
        finally:
            self._memory.end_turn()

    async def _read(self) -> tuple[Discovery, Observation, Plan]:
        self._memory.reads_cluster()
        discovery = await self._discover()
        observation = await self._observe(discovery)
        self.record.came_back(self._memory.back_among(observation.alive - discovery.names))
        todo = self._plan(discovery, observation)
        self.record.saw(discovery, observation, todo, self.driver.rules)
        self._require_an_answer(discovery, observation)
        return discovery, observation, todo

    async def _go_on(self, discovery: Discovery, observation: Observation, todo: Plan, check_mode: bool) -> bool:
        """The rest of a round, which changes something unless in check mode.

        :returns: whether another round may get further.
        """
        earlier: Sequence[Discovery] = ()
        if _is_unconfirmed(todo):
            discovery, earlier = await self._confirm(discovery)
            observation = await self._settled(discovery)
            todo = self._plan(discovery, observation, earlier)
        todo = self._without_repetitions(self._within_claims(todo, discovery, observation, earlier))
        self.record.saw(discovery, observation, todo, self.driver.rules)
        if check_mode:
            self.record.predicts(todo)
            if todo.stages and self.driver.preparation:
                self.record.warn(f"a run that changes something would first {self.driver.preparation}")
            return False
        if not todo.stages:
            return False
        outcomes = await self._stages.carry_out(todo, discovery.nodes, self.record, lambda: self._look_at(discovery))
        observation = await self._settle_after(discovery, earlier, outcomes)
        self._memory.saw(observation)  # whoever joins under the name of a node that left is another one
        self._remember_added(observation, outcomes)
        after = self._without_repetitions(self._plan(discovery, observation, earlier))
        self.record.saw(discovery, observation, after, self.driver.rules)
        return _may_get_further(after, outcomes)

    def _remember_added(self, observation: Observation, outcomes: Mapping[Action, Outcome]) -> None:
        table = observation.member_table
        if table:
            unstarted = {entry.id: entry.name for entry in table.entries if entry.state == UNSTARTED}
            waiting = under_way(outcomes)
            self._memory.table.added(
                {number for number, name in unstarted.items() if name in waiting},
                unstarted.keys(),
                is_over=bool(outcomes) and not _has_unknown(outcomes),
            )

    async def _discover(self) -> Discovery:
        with self.record.timed("discover"):
            discovery = await self._look(0, 0.0)
        if discovery.status == FAILED:
            self.record.discovery_failed(discovery)
            raise RoundAborted(f"discovery failed, {self.record.changed_clause}: {'; '.join(discovery.reasons)}")
        self.ttl = discovery.ttl
        self._last_desired = discovery.nodes or self._last_desired
        return discovery

    async def _look(self, attempt: int, pause: float) -> Discovery:
        discovery = await self._ask_source(attempt, pause)
        self._memory.caches.saw(discovery.answers)
        self._memory.look(discovery, attempt)
        return discovery

    async def _confirm(self, first: Discovery) -> tuple[Discovery, Sequence[Discovery]]:
        """Ask until there are as many complete discoveries in a row as the policy demands. An answer that may come from
        a cache does not count, but the nodes in it still count as listed.

        :returns: the discovery to plan from, and those before it. It is the first one alone if a later one was not
            complete or all came from a cache; it is the union of all, as a partial one, if they are samples.
        """
        discoveries, counted = [first], [first]
        pause, waited, caches = self._pause, 0.0, self._memory.caches
        with self.record.timed("confirm"):
            while len(counted) < self._policy.confirmations:
                latest = await self._look(len(discoveries), pause)
                if latest.status != COMPLETE:
                    self.record.warn(f"not confirmed, so nothing is pruned: {'; '.join(latest.reasons)}")
                    return first, ()
                discoveries.append(latest)
                if caches.confirms(latest.answers, counted[-1].answers):
                    counted.append(latest)
                    pause, waited = self._pause, 0.0
                    continue
                pause = pause_until_fresh(latest, counted[-1])
                waited += pause
                if waited > LONGEST_WAIT:
                    # A run that follows the time to live begins while it can wait for the end of the copy.
                    self.ttl = max(pause, LONGEST_WAIT) - LONGEST_WAIT / 2
                    self.record.warn(f"not confirmed, so nothing is pruned: {caches.doubt(latest.answers)}")
                    return first, ()
        samples = samples_among(discoveries)
        if samples:
            return samples, ()
        return discoveries[-1], tuple(discoveries[:-1])

    async def _observe(self, discovery: Discovery) -> Observation:
        """Read the views. If links are missing inside an island, let the mesh complete itself, and read them again."""
        observation = await self._look_at(discovery)
        self._memory.saw(observation)
        if _is_settled(self._plan(discovery, observation)):
            return observation
        return await self._settled(discovery)

    async def _look_at(self, discovery: Discovery) -> Observation:
        with self.record.timed("observe"):
            observation = await self.driver.observe(self._witnesses(discovery), self._policy.over(discovery).in_scope)
        if observation.member_table:
            self._memory.table.saw(observation.member_table, discovery.names)
        return observation.with_ours(self._memory.table.ours)

    async def _settled(self, discovery: Discovery) -> Observation:
        return await self._wait_until(discovery, lambda seen: _is_settled(self._plan(discovery, seen)))

    async def _wait_until(self, discovery: Discovery, done: Callable[[Observation], bool]) -> Observation:
        with self.record.timed("settle"):
            return await self.driver.settle(self._witnesses(discovery), self._policy.over(discovery).in_scope, done)

    def _witnesses(self, discovery: Discovery) -> Sequence[Node]:
        """The nodes to observe: the desired ones, or those of an earlier round if the discovery is empty."""
        return discovery.nodes or self._last_desired

    async def _settle_after(
        self, discovery: Discovery, earlier: Sequence[Discovery], outcomes: Mapping[Action, Outcome]
    ) -> Observation:
        """Let the mesh complete itself, without waiting for what failed or takes longer."""
        waits_not_for = failed(outcomes) | under_way(outcomes)

        def done(seen: Observation) -> bool:
            after = self._plan(discovery, seen, earlier)
            return _is_settled(after) and all(action.node in waits_not_for for action in after.connects)

        return await self._wait_until(discovery, done)

    def _within_claims(
        self,
        todo: Plan,
        discovery: Discovery,
        observation: Observation,
        earlier: Sequence[Discovery],
        reads_only: bool = False,
    ) -> Plan:
        """The plan without the prunes of nodes that another topology of the same cluster lists.

        :param reads_only: whether nothing of the plan is carried out. Then, and if the plan prunes nothing, a recent
            index of the claims may stand in for the state files of all topologies.
        """
        known = self._memory.table.known
        pruned = (action.node for action in todo.actions if PRUNE in (action.kind, action.refused))
        going = {observation.listed_as(name, known) for name in pruned}
        if (reads_only or not todo.prunes) and not self._memory.may_be_claimed(going):
            going = set()
        if not self._memory.look_for_claims(going, observation.members):
            return todo
        return self._plan(discovery, observation, earlier)

    def _plan(self, discovery: Discovery, observation: Observation, earlier: Sequence[Discovery] = ()) -> Plan:
        todo = plan(
            discovery,
            observation.with_ours(self._memory.table.ours),
            self._policy,
            self.driver.rules,
            earlier,
            self._memory.pruned_lately,
            self._memory.absence,
        )
        why = self._memory.paused
        if why:
            return paused(todo, why)
        why = self._memory.table.unsettled(self._is_settled_in(observation))
        return unsettled(todo, why) if why else todo

    def _is_settled_in(self, observation: Observation) -> Callable[[str], bool]:
        return lambda asked: self.driver.rules.is_settled(asked, observation)

    def _without_repetitions(self, todo: Plan) -> Plan:
        """Refuse connects that did not last. A node that was connected and is out again may have been restarted, so it
        gets a second try; a node that had to leave first gets none. After that some peer refuses it, and each try would
        cost the others their links to it."""
        actions = (
            action._replace(
                kind=REFUSE, refused=CONNECT, reason=Reason.UNSTEADY, observer=None, detail=_CONNECTED_IN_VAIN
            )
            if action.kind == CONNECT and self._stages.connected.times(action.node) >= (1 if action.rejoin else 2)
            else action
            for action in todo.actions
        )
        return replace(todo, actions=tuple(actions))

    def _require_an_answer(self, discovery: Discovery, observation: Observation) -> None:
        if discovery.nodes and not observation.views:
            raise RoundAborted(
                f"none of the {len(discovery.nodes)} desired nodes answered, {self.record.changed_clause}: "
                + self.record.unreachable_text()
            )


def _now() -> float:
    return asyncio.get_running_loop().time()


def _may_get_further(after: Plan, outcomes: Mapping[Action, Outcome]) -> bool:
    """Whether another round may. What is pending is planned again, and after an unknown outcome nothing is changed."""
    if _has_unknown(outcomes):
        return False
    dead_ends = failed(outcomes)
    left = (action for action in (*after.prunes, *after.connects) if action.node not in dead_ends)
    return any(left) or _is_unconfirmed(after)


def _has_unknown(outcomes: Mapping[Action, Outcome]) -> bool:
    return any(isinstance(outcome, Unknown) for outcome in outcomes.values())


def _is_unconfirmed(seen: Plan) -> bool:
    return any(action.reason == Reason.UNCONFIRMED for action in seen.refusals)


def _is_settled(seen: Plan) -> bool:
    """Whether waiting cannot improve the plan: no links are missing inside an island, and all members agree. Separate
    islands don't count, since time alone does not join them."""
    return not any(action.rejoin or action.reason in (Reason.UNSTEADY, Reason.PARTITIONED) for action in seen.actions)
