# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carrying out a plan, one stage after the other."""

from __future__ import annotations

from typing import Awaitable, Callable, Mapping, Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.base import Driver
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import (
    Done,
    Failed,
    Outcome,
    Pending,
    Unknown,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, Action, Plan, Stage
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import REJOINED_LATELY
from ansible_collections.selfheal.cluster.plugins.module_utils._results.recently import Recently
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.memory import Memory

Look = Callable[[], Awaitable[Observation]]


class Stages:
    """``connected`` are the nodes of late, over all plans. The memory has those that were pruned."""

    def __init__(self, driver: Driver, memory: Memory, clock: Callable[[], float]) -> None:
        self.connected = Recently(REJOINED_LATELY, clock)
        self._driver = driver
        self._memory = memory

    async def carry_out(
        self, todo: Plan, desired: Sequence[Node], record: RunRecord, look: Look
    ) -> Mapping[Action, Outcome]:
        """Carry out the stages of the plan, until one of them does not come to its end.

        :param look: observes the cluster; for rules that are asked again before each stage.
        :returns: the outcomes of the actions that were begun.
        """
        outcomes: dict[Action, Outcome] = {}
        for number, planned in enumerate(todo.stages):
            paused = self._memory.paused_meanwhile() if number else None
            if paused:
                record.warn(f"paused in the middle of a round: {paused}")
                break
            stage = await self._guarded(planned, record, look) if number else planned
            if stage and not self._store_intent(stage, record):
                break
            if stage:
                outcomes.update(await self._perform(stage, desired, record))
            if under_way(outcomes):
                break
        return outcomes

    async def _guarded(self, stage: Stage, record: RunRecord, look: Look) -> Stage:
        """What is left of a stage now that those before it are done."""
        rules = self._driver.rules
        if not rules.guarded:
            return stage
        held_back = rules.guard(stage, await look())
        for action, obstacle in held_back.items():
            record.warn(f"{action.kind} of {action.node} was held back ({obstacle.reason}): {obstacle.detail}")
        return tuple(action for action in stage if action not in held_back)

    def _store_intent(self, stage: Stage, record: RunRecord) -> bool:
        """Store what the stage is about to change.

        :returns: whether the stage may be carried out. If not, the next plan has the reason.
        """
        leaving = frozenset(action.node for action in stage if action.kind == PRUNE)
        others = self._memory.will_prune(leaving) if leaving else ()
        if others:
            record.warn(f"another run pruned {', '.join(sorted(others))} meanwhile, so this one makes a new plan")
            return False
        if not self._driver.rules.keeps_table:
            return True
        self._memory.table.intends(stage[0].kind, stage[0].node, str(stage[0].observer))
        if leaving and not self._memory.folder:
            # A removal that gets no answer may be carried out later, and the next run would not know of it.
            self._memory.table.carried_out()
            self._memory.did_not_prune(leaving)
            return False
        return True

    async def _perform(self, stage: Stage, desired: Sequence[Node], record: RunRecord) -> Mapping[Action, Outcome]:
        """An interruption is passed on to the driver, and what it finished before it ended is recorded."""
        reported: dict[Action, Outcome] = {}
        try:
            with record.timed(stage[0].kind):
                await self._driver.perform(stage, desired, reported.__setitem__)
            for action in stage:
                reported.setdefault(action, Unknown("the driver did not report the outcome"))
        finally:
            outcomes = {action: reported[action] for action in stage if action in reported}
            record.did(outcomes)
            self._remember(outcomes)
            if self._driver.rules.keeps_table and outcomes and not under_way(outcomes):
                self._memory.table.carried_out()
        return outcomes

    def _remember(self, outcomes: Mapping[Action, Outcome]) -> None:
        """A prune that may still be carried out counts, and so does the leaving of a node that could not rejoin."""
        worked = {action for action, outcome in outcomes.items() if isinstance(outcome, Done)}
        prunes = {action: outcome for action, outcome in outcomes.items() if action.kind == PRUNE}
        out = {action.node for action, outcome in prunes.items() if not isinstance(outcome, Failed)}
        self._memory.did_not_prune({action.node for action in prunes} - out)
        self.connected.add(
            {action.node for action in outcomes if action.kind == CONNECT and (action.rejoin or action in worked)}
        )


def failed(outcomes: Mapping[Action, Outcome]) -> frozenset[str]:
    """The nodes that are not tried again in this run. A node that was made to leave must get back, if need be by
    another member, so its failure is not final."""
    return frozenset(
        action.node for action, outcome in outcomes.items() if isinstance(outcome, Failed) and not action.rejoin
    )


def under_way(outcomes: Mapping[Action, Outcome]) -> frozenset[str]:
    """The nodes whose action may be carried out later."""
    return frozenset(action.node for action, outcome in outcomes.items() if isinstance(outcome, (Pending, Unknown)))
