# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Brings a member that returns from maintenance back into its cluster. It never removes a member."""

from collections.abc import Iterable, Sequence
from copy import copy
from dataclasses import replace

from .._drivers.base import Driver
from .._model.errors import RoundAborted
from .._model.findings import Code, Finding
from .._model.harm import BrokenPath
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.outcomes import Done
from .._model.plan import PRUNE, Action, Plan
from .._model.policy import Policy
from .._planner.plan import StoredFacts, plan
from .._reconcile.apply.executor import PlanExecutor
from .._reconcile.apply.paths import find_broken_paths
from .._reconcile.facts import read_gates
from .._results.record import RunRecord
from .._state.safeguards.pause import PauseSwitch
from .._state.topology_state import TopologyState

_LOCK_TIMEOUT = 0.5


class _NoPause(PauseSwitch):
    def pause_message(self, reread: bool = False) -> str | None:
        return None


class Reconnector:
    """Applies the planner's actions that concern one member, and no others.

    :param ignores_pause: whether the user has stopped the member, whose return then only restores what was there.
    """

    def __init__(self, policy: Policy, driver: Driver, state: TopologyState, ignores_pause: bool) -> None:
        self._pause = state.pause
        if ignores_pause:
            state = copy(state)
            state.pause = _NoPause(state.store, state.pause.cluster, ())
        self._policy = policy
        self._driver = driver
        self._state = state
        self._executor = PlanExecutor(driver, state)
        self._record = RunRecord("", False)
        self._has_connected = False

    async def plan_mesh_links(self, name: str, discovery: Discovery, observation: Observation) -> list[Action]:
        """Return the actions that connect a node of a mesh to the responding nodes, including refused ones."""

        def plan_links(observed: Observation, broken: Sequence[BrokenPath] = ()) -> list[Action]:
            outsiders = _find_outsiders(name, observed) if self._pause.pause_message() else set()
            return [
                action
                for action in self._plan_without_prunes(discovery, observed, broken)
                if name in (action.node, action.observer) and action.node in observed.views
                if outsiders.isdisjoint((action.node, action.observer))
            ]

        def needs_no_rejoin(observed: Observation) -> bool:
            return not any(action.rejoin for action in plan_links(observed))

        if not needs_no_rejoin(observation):  # a mesh that is completing itself must not be torn by a rejoin
            in_scope = self._policy.with_resolved_scope(discovery).is_member_in_scope
            observation = await self._driver.settle(discovery.nodes, in_scope, needs_no_rejoin)
        if self._has_connected:
            await self._fail_if_connect_did_harm(discovery, observation)
        self._record.observation = observation
        planned = Plan(tuple(plan_links(observation)))
        return plan_links(observation, await find_broken_paths(self._driver, self._state, planned, observation))

    def plan_table_additions(self, discovery: Discovery, observation: Observation) -> list[Action]:
        """Return the planner's additions and repairs for a member table, including refused ones."""
        self._record.observation = observation
        return self._plan_without_prunes(discovery, observation, ())

    async def apply(self, connects: Iterable[Action], discovery: Discovery) -> str:
        """Perform the actions, unless another run has changed the cluster meanwhile. Return the first failure."""
        lock, in_scope = self._state.lock, self._policy.with_resolved_scope(discovery).is_member_in_scope
        try:
            if await lock.acquire(_LOCK_TIMEOUT) or lock.was_contended:
                return ""
            self._has_connected = True
            outcomes = await self._executor.apply_plan(
                Plan(tuple(connects), order=self._driver.rules.group_into_stages),
                discovery.nodes,
                self._record,
                lambda: self._driver.observe(discovery.nodes, in_scope),
            )
        finally:
            lock.release()
        return next((outcome.reason for outcome in outcomes.values() if not isinstance(outcome, Done)), "")

    async def _fail_if_connect_did_harm(self, discovery: Discovery, observation: Observation) -> None:
        watch = self._executor.harm
        harm = await watch.find_harm(discovery.nodes, observation)
        if harm:
            watch.conclude(harm, self._record)
            await watch.undo_connects(observation, self._record)
        if self._record.harm:
            raise RoundAborted("\n".join((*self._record.harm, "A converge run reconnects the other members")))
        if harm:
            cause = f"{harm.loss}, but the cause is unclear, because {harm.doubt}"
            self._state.warn(Finding(cause, Code.HARM_SUSPECTED))

    def _plan_without_prunes(
        self, discovery: Discovery, observation: Observation, broken: Sequence[BrokenPath]
    ) -> list[Action]:
        rules, connects = self._driver.rules, self._executor.connects.count_recent(observation)
        gates = read_gates(self._state, rules, discovery, observation, {} if rules.keeps_table else connects, broken)
        # The member's own maintenance would block its return.
        planned = plan(discovery, observation, self._policy, rules, StoredFacts(replace(gates, table_maintenance=None)))
        return [action for action in planned.actions if PRUNE not in (action.kind, action.refused)]


def _find_outsiders(returning: str, observation: Observation) -> set[str]:
    """Return the other nodes that have no link although the mesh exists. A pause keeps them outside."""
    views = observation.views
    linked = {name for name, view in views.items() if view.connected_peers}
    return views.keys() - linked - {returning} if linked else set()
