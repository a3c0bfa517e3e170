# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of a round that only a member table needs: pending changes and lost members."""

from collections.abc import Set

from ..._io.request_guard import RequestBlockedError, guard_requests
from ..._io.run_context import RunMode
from ..._model.errors import ClusterError
from ..._model.findings import Code, Finding
from ..._model.observation import Observation
from ..._model.outcomes import Pending
from ..._model.plan import PRUNE, Stage
from ..._state.transitions.cluster import without_members
from ..._state.transitions.readings import Extras
from ..._state.transitions.readings import Stage as ReadingStage
from ..apply.outcomes import Outcomes, has_unknown_outcome, pending_nodes, pruned_nodes
from ..facts import read_gates
from ..job import Draft, Job
from ..observe import settle, store_observation
from .base import ClusterKind


class Table(ClusterKind):
    """A cluster that stores its members. A request that gets no response may still take effect later."""

    async def check_missing_members(self, job: Job, draft: Draft) -> Draft | None:
        """End the maintenance of each member that has lost its data. Its absence counts from the next round."""
        table = draft.observation.member_table
        return None if job.mode is RunMode.APPLY and self._state.maintenance.end_for_lost_members(table) else draft

    def has_step_to_end(self, job: Job, draft: Draft, has_ended_step: bool) -> bool:
        return self._state.table.has_pending_change

    async def end_earlier_step(self, job: Job, draft: Draft, has_ended_step: bool) -> bool:
        if not has_ended_step and await self._settle_pending_change(job, draft):
            return True
        self._state.table.clear_finished_change(self._driver.rules.request_check(draft.observation))
        return False

    async def _settle_pending_change(self, job: Job, draft: Draft) -> bool:
        """Have the driver end an earlier change with an unknown outcome. Return True if the cluster was written to."""
        state, rules, called = self._state, self._driver.rules, self._state.table.called_member

        def report(cause: str) -> None:
            job.record.add_finding(Finding(f"an earlier change {cause}", Code.STEP_UNKNOWN))

        if not called or not rules.may_settle_change(called, draft.observation):
            return False
        if not read_gates(state, rules, draft.discovery, draft.observation, {}, ()).may_settle_pending_change:
            return False
        if job.mode is RunMode.CHECK:
            state.table.clear_pending_change()
            report("has an unknown outcome, which a real run settles first")
            return False
        try:
            with guard_requests(state.lock.check_still_held):
                await self._driver.settle_change(called)
        except (ClusterError, RequestBlockedError) as error:
            report(f"with an unknown outcome could not be settled: {error}")
            return False
        state.table.clear_pending_change()
        report("had an unknown outcome. It is settled, and can have no further effect")
        return True

    def begin_stage(self, stage: Stage) -> bool:
        state, leaving = self._state, {action.node for action in stage if action.kind == PRUNE}
        state.table.store_pending_change(stage[0].kind, stage[0].node, str(stage[0].observer))
        if state.store.is_out_of_reach or (leaving and not state.location):
            # A change that gets no response may still happen, and the next run would not know of it.
            state.table.clear_pending_change()
            state.prune_budget.release_reserved_prunes(leaving)
            return False
        return True

    def end_stage(self, outcomes: Outcomes, before: Observation) -> None:
        if outcomes and not pending_nodes(outcomes):
            self._state.table.clear_pending_change()

    async def verify(self, job: Job, applied: Draft, outcomes: Outcomes, not_awaited: Set[str]) -> Draft:
        if removed := pruned_nodes(outcomes):
            self._state.store.replace_state(lambda state: without_members(state, removed))
        after = await settle(
            job, applied, lambda one: one.has_settled and all(step.node in not_awaited for step in one.plan.connects)
        )
        store_observation(job, after, ReadingStage.FINAL, Extras())
        if table := after.observation.member_table:
            waiting = {step.node for step, one in outcomes.items() if isinstance(one, Pending) and not one.is_change}
            added, has_ended = pending_nodes(outcomes) - waiting, bool(outcomes) and not has_unknown_outcome(outcomes)
            self._state.table.record_added_members(table, lambda entry: entry.name in added, has_ended)
        return after
