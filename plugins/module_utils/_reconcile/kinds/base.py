# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface to what a round does differently for a mesh and for a member table."""

from collections.abc import Set

from ..._drivers.base import Driver
from ..._model.observation import Observation
from ..._model.plan import Stage
from ..._state.topology_state import TopologyState
from ..apply.outcomes import Outcomes
from ..job import Draft, Job
from ..observe import observe, settle
from ..planning import make_plan


class ClusterKind:
    """The parts of a round that depend on the kind of cluster, in the order in which a round uses them."""

    def __init__(self, driver: Driver, state: TopologyState) -> None:
        self._driver, self._state = driver, state

    async def observe(self, job: Job, draft: Draft) -> Draft:
        """Return the draft with the round's first observation."""
        return await observe(job, draft)

    async def wait_for_agreement(self, job: Job, draft: Draft) -> Draft:
        """Wait until the members agree, and plan again."""
        return make_plan(job, await settle(job, draft))

    async def check_missing_members(self, job: Job, draft: Draft) -> Draft | None:
        """Deal with the members that the state knows and the cluster has lost. Return None to ask for a fresh look."""
        raise NotImplementedError

    def has_step_to_end(self, job: Job, draft: Draft, has_ended_step: bool) -> bool:
        """Return True if an earlier step has left something to do, which needs the lock."""
        raise NotImplementedError

    async def end_earlier_step(self, job: Job, draft: Draft, has_ended_step: bool) -> bool:
        """Settle or undo that step, or predict this in check mode. Return True if the cluster must be read again."""
        raise NotImplementedError

    def report_prediction(self, job: Job, final: Draft) -> None:
        """In check mode, report what the plan's steps alone do not show."""

    def begin_stage(self, stage: Stage) -> bool:
        """Store what later runs must know if this run dies during the stage. Return False if it must not be started."""
        raise NotImplementedError

    def end_stage(self, outcomes: Outcomes, before: Observation) -> None:
        raise NotImplementedError

    async def verify(self, job: Job, applied: Draft, outcomes: Outcomes, not_awaited: Set[str]) -> Draft:
        """Wait until the members report the changes, and store the result. The returned draft has no new plan yet."""
        raise NotImplementedError
