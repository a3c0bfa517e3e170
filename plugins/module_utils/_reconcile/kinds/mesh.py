# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of a round that only a mesh needs: synchronisation, former members, handover and undone connects."""

from collections.abc import Set

from ..._io.debug_log import log_duration
from ..._io.run_context import RunMode
from ..._model.findings import NO_ANSWER_CODES
from ..._model.nodes import COMPLETE, Node
from ..._model.observation import Observation
from ..._model.outcomes import was_performed
from ..._model.plan import KEEP, PRUNE, Stage
from ..._planner.protection import is_protected
from ..._state.transitions.readings import Extras
from ..._state.transitions.readings import Stage as ReadingStage
from ..apply.outcomes import Outcomes, pruned_nodes
from ..job import Draft, Job
from ..observe import observe, settle, store_observation
from ..planning import make_plan
from .base import ClusterKind
from .former_members import FormerMembers, describe_handover, describe_unrelated_list

_WAITS_FOR_SYNCHRONISATION = 6
"""How many of the driver's waits pass before a node with all its links must rejoin. Nodes that join together compete
for one lock, and their attempts can collide for longer than one wait."""
_SOURCE_LAGS = (
    "no listed node responds, but other members of the cluster do, so the source is probably late, as behind a DNS "
    "cache. This clears when it lists a running node"
)


class Mesh(ClusterKind):
    """A cluster whose members are the linked nodes. With ``rules.comes_back``, a link also leaves data on its nodes."""

    async def observe(self, job: Job, draft: Draft) -> Draft:
        for finding in describe_unrelated_list(draft.discovery, self._state, draft.policy):
            job.record.add_finding(finding)
        return await self._observe_last_members(job, await observe(job, draft))

    async def _observe_last_members(self, job: Job, draft: Draft) -> Draft:
        """Find a mesh that a deploy has replaced before its source noticed. Otherwise return the draft.

        If the members of the last run respond, the discovery becomes partial, so that none of them can be removed.
        """
        discovery, observation, stored = draft.discovery, draft.observation, self._state.store.state
        are_down = not observation.peer_lists and all(
            why.code in NO_ANSWER_CODES for why in observation.unreachable.values()
        )
        if not (are_down and self._state.processes.may_source_lag(discovery)):
            return draft
        members = frozenset(stored.members) if job.last.members is None else job.last.members
        job.last.members, policy = frozenset(), draft.policy.with_resolved_scope(discovery)
        # A guest, a node that refused to leave, or a node of another cluster does not show that there was a deploy.
        foreign = self._state.processes.find_foreign_nodes(discovery).owners
        known = discovery.names.union(stored.known_nodes.evictions, foreign)
        new = (name for name in members - known if not is_protected(name, policy))
        draft = draft._replace(last_members=[Node(name) for name in sorted(filter(policy.is_member_in_scope, new))])
        late = draft._replace(discovery=discovery.derive(problems=[_SOURCE_LAGS]))
        if draft.last_members and (found := await observe(job, late, reads_pauses=False)).observation.peer_lists:
            return found
        return draft

    async def wait_for_agreement(self, job: Job, draft: Draft) -> Draft:
        """Give links that have only to synchronise more time, unless that would delay a join."""

        def is_synchronising(one: Draft) -> bool:
            staying = one.discovery.names.difference(action.node for action in one.plan.actions_of_kind(KEEP))
            return not one.has_settled and self._driver.rules.lacks_only_synchronisation(staying, one.observation)

        def may_stop_waiting(one: Draft) -> bool:
            is_urgent = (job.changed and job.changed.is_set()) or (one.joins_first and one.joins_responding_node)
            return bool(is_urgent or _has_unfinished_join(one)) and is_synchronising(one)

        for _wait in range(1 if job.mode is RunMode.INSPECT else _WAITS_FOR_SYNCHRONISATION):
            settled = await settle(job, draft, lambda one: one.has_settled or may_stop_waiting(one))
            settled = await self._observe_last_members(job, settled)
            draft = make_plan(job, settled)
            if may_stop_waiting(draft):
                return make_plan(job, settled._replace(is_synchronising=True))
            if not (is_synchronising(draft) and any(action.rejoin for action in draft.plan.connects)):
                break
        return draft

    async def check_missing_members(self, job: Job, draft: Draft) -> Draft:
        """Report the former members that still run apart, or return a plan that links them for a handover."""
        if not self._driver.rules.is_mesh:
            return draft
        vanished = self._state.processes.find_vanished(draft.discovery, draft.observation)
        if draft.joins_first and draft.joins_responding_node:
            # A host that is gone costs a timeout. In a loop, a join does not wait for a confirmation either.
            is_unconfirmed = bool(job.changed and draft.has_unconfirmed_prunes and not draft.plan.prunes)
            return draft._replace(is_postponed=bool(vanished) or is_unconfirmed, may_confirm=not is_unconfirmed)
        return await self._query_former_members(job, draft, vanished) if vanished else draft

    async def _query_former_members(self, job: Job, draft: Draft, vanished: list[Node]) -> Draft:
        discovery, is_complete = draft.discovery, draft.discovery.status == COMPLETE
        with job.record.phases.measure("observe"), log_duration("query the former members"):
            incarnations = await job.unless_changed(self._driver.read_incarnations(vanished))
        if incarnations is None:
            return draft
        # What has failed the source may also hide a running node.
        certain = [one for one in vanished if is_complete or incarnations.get(one.name) != ""]
        stopped = self._state.processes.find_stopped(certain, incarnations)
        store_observation(job, draft, ReadingStage.DRAFT, Extras(stopped=stopped))
        if not is_complete:
            return draft
        running = [one for one in vanished if one.name not in stopped]
        answering = frozenset(name for name, one in incarnations.items() if one)
        former = FormerMembers(running, answering, discovery, self._state, draft.policy)
        if former.may_hand_over and discovery.nodes:
            both_sides = await observe(job, draft._replace(old_side=former.nodes))
            if former.have_foreign_peers(both_sides.observation, discovery.names | draft.observation.members):
                job.last.record_observation(draft.observation)
            else:
                draft = make_plan(job, both_sides)
        for finding in former.describe(are_linked=bool(draft.old_side), is_source_empty=not discovery.nodes):
            job.record.add_finding(finding)
        return draft

    def has_step_to_end(self, job: Job, draft: Draft, has_ended_step: bool) -> bool:
        return not has_ended_step and bool(job.harm.find_connects_to_undo(draft.observation))

    async def end_earlier_step(self, job: Job, draft: Draft, has_ended_step: bool) -> bool:
        if undoes := job.mode is RunMode.APPLY and self.has_step_to_end(job, draft, has_ended_step):
            await job.harm.undo_connects(draft.observation, job.record)
        return undoes

    def report_prediction(self, job: Job, final: Draft) -> None:
        if final.old_side:
            _report_handover(job, final, self._driver.rules.predict_observation(final.plan, final.observation))

    def begin_stage(self, stage: Stage) -> bool:
        needs_state = self._driver.rules.comes_back or any(action.kind == PRUNE for action in stage)
        return not (needs_state and self._state.store.is_out_of_reach)

    def end_stage(self, outcomes: Outcomes, before: Observation) -> None:
        evicted = {action.node for action, one in outcomes.items() if action.kind == PRUNE and was_performed(one)}
        if self._driver.rules.is_mesh:
            self._state.evictions.record(evicted, before)

    async def verify(self, job: Job, applied: Draft, outcomes: Outcomes, not_awaited: Set[str]) -> Draft:
        staying = {one for one in applied.observation.processes if one[0] not in pruned_nodes(outcomes)}

        def is_over(draft: Draft) -> bool:
            missing = {action.node for action in draft.plan.connects} - not_awaited
            if not self._driver.rules.is_mesh:
                return draft.has_settled and not missing
            # Waiting does not connect a node that has stopped. Its stop may also have undone another node's connect.
            missing -= draft.observation.unreachable.keys() - {action.node for action in outcomes}
            has_lost_node = bool(applied.observation.incarnations and staying - draft.observation.processes)
            return draft.has_settled and (has_lost_node or not missing)

        after = await self._observe_last_members(job, await settle(job, applied, is_over))
        store_observation(job, after, ReadingStage.FINAL, Extras())
        _report_handover(job, after, after.observation)
        return after


def _has_unfinished_join(draft: Draft) -> bool:
    """Return True if a node has only its first link, although that peer has others."""
    views = draft.observation.views
    joining = [views[one.node] for one in draft.plan.connects if one.rejoin and views[one.node].has_begun_to_join]
    return any(len(views[peer].peers) > 1 for view in joining for peer in views.keys() & view.peers)


def _report_handover(job: Job, draft: Draft, after: Observation) -> None:
    for finding in describe_handover(draft.old_side, draft.discovery, after):
        job.record.add_finding(finding)
