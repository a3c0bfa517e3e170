# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Executes a plan's actions through the driver, one stage (batch of actions) at a time."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence

from ..._drivers.base import Driver
from ..._io.debug_log import log_duration
from ..._io.request_guard import RequestBlockedError, guard_requests
from ..._model.findings import Code, Finding
from ..._model.nodes import Node
from ..._model.observation import Observation
from ..._model.outcomes import Done, Failed, Outcome, Pending, Unknown, was_performed
from ..._model.plan import CONNECT, PRUNE, Action, Plan, Stage
from ..._results.record import RunRecord
from ..._state.topology_state import TopologyState
from ..debug_log import log_outcome
from .connect_history import ConnectHistory
from .harm_watch import HarmWatch
from .outcomes import Outcomes, pending_nodes
lazy from ..kinds.mesh import Mesh
lazy from ..kinds.table import Table


class PlanExecutor:
    """``has_postponed_step``: set when the driver leaves an action to the next round."""

    def __init__(self, driver: Driver, state: TopologyState) -> None:
        self._driver = driver
        self._state = state
        self.kind = Table(driver, state) if driver.rules.keeps_table else Mesh(driver, state)
        self.harm = HarmWatch(driver, state)
        self.connects = ConnectHistory()
        self.has_postponed_step = False

    async def apply_plan(
        self, plan: Plan, desired: Sequence[Node], record: RunRecord, observe: Callable[[], Awaitable[Observation]]
    ) -> Outcomes:
        """Apply the stages until one does not finish. Return the outcomes of the actions that were started.

        :param record: its observation must be the one from which the plan was made.
        """
        outcomes: dict[Action, Outcome] = {}
        for number, planned in enumerate(plan.stages):
            stage = planned
            if number:
                paused = self._state.pause.pause_message(reread=True)
                if paused:
                    record.add_finding(
                        Finding(f"the topology was paused during this round: {paused}", Code.STEP_CANCELLED)
                    )
                    break
                if self._driver.rules.guarded:
                    stage = self._actions_still_allowed_by_rules(planned, await observe(), record)
            if not stage:
                continue
            if not self._store_pending_change(stage, record):
                break
            try:
                await self._perform_stage(stage, desired, record, outcomes)
            finally:
                has_lost_data = self.harm.record_steps(record.observation, desired, outcomes, record)
            if has_lost_data or pending_nodes(outcomes):
                break
        return outcomes

    def _actions_still_allowed_by_rules(self, stage: Stage, observation: Observation, record: RunRecord) -> Stage:
        """Return the stage's actions that are still safe in the newly observed cluster, and warn about the others."""
        held_back = self._driver.rules.find_actions_to_cancel(stage, observation)
        for action, obstacle in held_back.items():
            record.add_finding(
                Finding(
                    f"{obstacle.cause} ({obstacle.code})",
                    Code.STEP_CANCELLED,
                    nodes=(action.node,),
                    action=action.kind,
                )
            )
        return tuple(action for action in stage if action not in held_back)

    def _store_pending_change(self, stage: Stage, record: RunRecord) -> bool:
        """Save the next membership change to the stored state before making it. Return True if it may proceed.

        If the change may not proceed, the next plan reports why.
        """
        state = self._state
        leaving = frozenset(action.node for action in stage if action.kind == PRUNE)
        counted = leaving.difference(action.node for action in stage if action.is_replaced)
        others = state.prune_budget.reserve_prunes(counted) if counted else ()
        if others:
            cause = f"another run has just pruned {', '.join(sorted(others))}, so this run makes a new plan"
            record.add_finding(Finding(cause, Code.STEP_CANCELLED))
            return False
        if not self.kind.begin_stage(stage):
            return False
        if leaving and record.whole_list:  # if this run is killed, an old schedule must not undo half a removal
            state.copies.record_removals(leaving, record.whole_list, record.observation)
        return True

    async def _perform_stage(
        self, stage: Stage, desired: Sequence[Node], record: RunRecord, all_outcomes: dict[Action, Outcome]
    ) -> None:
        """Have the driver perform a stage, and add its outcomes to ``all_outcomes``, even if the run is interrupted."""
        reported: dict[Action, Outcome] = {}
        now = asyncio.get_running_loop().time
        start = now()

        def report_outcome(action: Action, outcome: Outcome) -> None:
            reported[action] = outcome
            if isinstance(outcome, Pending) and outcome.is_partial and outcome.progress:
                record.record_progress(outcome.progress)
            log_outcome(action, outcome, now() - start)

        try:
            why = "the driver did not report the outcome"
            try:
                with (
                    record.phases.measure(stage[0].kind),
                    log_duration(f"{stage[0].kind} stage"),
                    guard_requests(self._state.lock.check_still_held),
                ):
                    await self._driver.perform(stage, desired, report_outcome)
            except RequestBlockedError as error:
                why = str(error)
                reported = {action: one for action, one in reported.items() if not isinstance(one, Pending)}
            for action in stage:
                if action not in reported:
                    report_outcome(action, Unknown(why))
        finally:
            outcomes = {action: reported[action] for action in stage if _was_started(reported.get(action))}
            self.has_postponed_step |= len(outcomes) < len(reported)
            record.record_outcomes(outcomes)
            forced_out = self._driver.take_forced_leaves()
            record.record_rejoins([action for action in stage if action.node in forced_out])
            all_outcomes.update(outcomes)
            self._record_outcomes(outcomes, record.observation)

    def _record_outcomes(self, outcomes: Outcomes, before: Observation) -> None:
        """Update the counts of recent prunes and connects, and the stored pending change, after a stage has run.

        A prune counts towards ``max_prune`` unless it definitely failed. A connect counts if it succeeded, or if it was
        a rejoin (a disconnect followed by a connect).
        """
        prunes = {action: outcome for action, outcome in outcomes.items() if action.kind == PRUNE}
        removed = {
            action.node
            for action, outcome in prunes.items()
            if was_performed(outcome) or not isinstance(outcome, Failed)
        }
        self._state.prune_budget.release_reserved_prunes({action.node for action in prunes} - removed)
        connected = {
            action.node
            for action, outcome in outcomes.items()
            if action.kind == CONNECT and (action.rejoin or isinstance(outcome, Done))
        }
        self.connects.record(connected, before, {action.node for action in outcomes if action.rejoin})
        self.kind.end_stage(outcomes, before)


def _was_started(outcome: Outcome | None) -> bool:
    return outcome is not None and not (isinstance(outcome, Pending) and outcome.is_postponed)
