# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One round of reconciliation. :meth:`Round.run` holds the algorithm, and the methods below it are its steps."""

import asyncio
import logging
from collections.abc import Awaitable, Sequence
from enum import Enum
from typing import NamedTuple

from .._io.debug_log import log_duration
from .._model.findings import OUTSIDE_CODES, Code, Finding
from .._model.harm import BrokenPath, Harm
from .._model.nodes import COMPLETE, Discovery
from .._model.observation import Observation
from .._model.outcomes import Pending, Unknown
from .._model.plan import CONNECT, KEEP, Plan
from .._model.policy import Policy
from .._model.reasons import Reason
from .._planner.named_removals import find_removable_members
from .._planner.obstacles import explain_obstacles
from .._planner.prune import prune_candidates
from .._results.record import RunRecord
from .._rules.base import Rules
from .._state.rules.cluster import without_members
from .._state.rules.readings import Extras, Stage
from .confirmation import confirm_discovery, renew_stale_answers
from .debug_log import log_plan
from .executor import Outcomes, failed_nodes, pending_nodes, pruned_nodes
from .former_members import FormerMembers, describe_handover, describe_unrelated_list
from .locking import Access, acquire_lock, keep_plain_connects
from .paths import find_broken_paths
from .round_inputs import Context, PlanWithInputs, RoundInputs, has_cluster_settled
from .stored_facts import with_stored_facts

log = logging.getLogger(__name__)

_WAITS_FOR_SYNCHRONISATION = 6
"""How many of the driver's waits pass before a node with all its links must rejoin. Nodes that join together compete
for one lock, and their attempts can collide for longer than one wait."""


class RunMode(Enum):
    INSPECT = "inspect"  # plan from one discovery
    CHECK = "check"  # also confirm, to predict a real run
    APPLY = "apply"


class WorkLeft(NamedTuple):
    """What a round leaves to the next one.

    ``has_steps``: whether another round may make progress at once.
    ``is_postponed``: whether the round has left out slow work, so as not to delay a join.
    ``joins_first``: whether the next round may do that too. It may only as long as the rounds' steps succeed.
    ``broken_paths``: the pairs of nodes that the rounds have found unable to reach each other.
    ``ttl``: the seconds after which the source should be read again, if it gives a TTL.
    """

    has_steps: bool = False
    is_postponed: bool = False
    joins_first: bool = False
    broken_paths: tuple[BrokenPath, ...] = ()
    ttl: float | None = None


class Round:
    """A single round, which writes its outcome to ``record``.

    :param earlier: what the run's previous round has left.
    :param changed: in a loop, the event that asks for a new round. Once it is set, this round cuts short what can wait.
    """

    def __init__(
        self, context: Context, record: RunRecord, mode: RunMode, earlier: WorkLeft, changed: asyncio.Event | None
    ) -> None:
        self._context, self._driver, self._state, self._executor = (
            context,
            context.driver,
            context.state,
            context.executor,
        )
        self._record = record
        self._mode = mode
        self._changed = changed
        self._inputs = RoundInputs(context, record, earlier.broken_paths, mode is not RunMode.INSPECT)
        self._joins_first = earlier.joins_first
        self._left = WorkLeft()

    async def run(self) -> WorkLeft:
        """Discover, observe, plan, confirm, test, lock, apply and verify. The caller releases the lock.

        :raises RoundAborted: the discovery failed, or no desired node responded.
        """
        may_settle = may_undo = True
        while True:
            draft, had_work = await self._make_draft_plan()
            table = draft.observation.member_table
            if self._mode is RunMode.APPLY and self._state.maintenance.end_for_lost_members(table):
                continue  # their absence counts from now
            draft, harm = await self._find_harm_of_earlier_steps(draft)
            to_undo = self._executor.harm.find_connects_to_undo(draft.observation) if may_undo else ()
            draft = await self._test_paths(draft)

            # A round with nothing to change waits for no other run.
            has_work = draft.plan.stages or harm or to_undo or self._state.table.has_pending_change
            may_change = self._mode is RunMode.APPLY and bool(has_work)
            access = Access.NONE
            if may_change:
                access = await acquire_lock(self._state, self._driver, self._record, self._changed is not None)
            if self._mode is not RunMode.INSPECT and (has_work or _has_connect_that_needs_state(draft.plan)):
                self._state.check_lasts_if_required(self._record.abort_message_suffix)
            if access is Access.READ_AGAIN:
                log.debug("another run may have changed the cluster, so it is read again under the lock")
                continue
            if access is Access.PLAIN_CONNECTS and not (harm or to_undo):
                return await self._connect_without_lock(draft)
            if may_change and access is not Access.ALL:
                self._record.record_plan(draft.discovery, draft.observation, draft.plan, self._driver.rules)
                return WorkLeft(ttl=self._left.ttl)
            if harm:
                self._executor.harm.conclude(harm, self._record)
                continue
            if may_change and to_undo:
                await self._executor.harm.undo_connects(draft.observation, self._record)
                may_undo = False
                continue
            may_settle = may_settle and (may_change or self._mode is RunMode.CHECK)
            if not (
                may_settle
                and await self._executor.settle_pending_change(
                    draft.discovery, draft.observation, self._record, not may_change
                )
            ):
                break
            may_settle = False  # the cluster is read again, because the earlier change may just have taken effect

        # The final plan has the inputs that other runs change, so it is made under the lock.
        if may_change:
            self._state.table.clear_finished_change(self._driver.rules.request_check(draft.observation))
        self._find_members_listed_by_other_topologies(
            draft, exact=may_change or (self._mode is RunMode.CHECK and bool(draft.plan.prunes))
        )
        extras = Extras(listed_before_edit=self._state.claims.listed_before_edit)
        self._inputs.store_observation(draft.discovery, draft.observation, Stage.FINAL, extras)
        final = self._make_final_plan(draft.discovery, draft.earlier, draft.observation)
        if self._mode is RunMode.CHECK:
            self._record.record_check_mode_prediction(final.plan, self._driver.preparation)
            if self._inputs.old_side:
                self._report_handover(
                    final.discovery, self._driver.rules.predict_observation(final.plan, final.observation)
                )
        if not (may_change and final.plan.stages):
            # A resolved intent or a released claim can reveal work that the draft did not have.
            return self._describe_work_left(final, _plan_has_work(final.plan) and not had_work, joins_first=False)

        return await self._apply_and_verify(final)

    async def _connect_without_lock(self, draft: PlanWithInputs) -> WorkLeft:
        """Make the connects that cannot conflict with a step of the lock's stalled holder. The gates still apply."""
        final = self._make_final_plan(draft.discovery, draft.earlier, draft.observation)
        plain = keep_plain_connects(final.plan, final.observation, self._driver)
        if not plain.actions:
            return WorkLeft(ttl=self._left.ttl)
        holder, self._record.lock_holder = self._record.lock_holder, None
        self._record.report_wait(f"{holder} no longer renews its lock, so nodes are connected without it")
        left_out = frozenset(one.node for one in set(final.plan.connects).difference(plain.actions))
        return await self._apply_and_verify(final._replace(plan=plain), left_out)

    async def _apply_and_verify(self, final: PlanWithInputs, left_out: frozenset[str] = frozenset()) -> WorkLeft:
        outcomes = await self._apply(final)
        remaining = await self._verify_changes(final, outcomes, left_out)
        to_undo = self._executor.harm.find_connects_to_undo(remaining.observation)
        has_steps = _may_another_round_make_progress(remaining.plan, outcomes) or bool(to_undo)
        return self._describe_work_left(remaining, has_steps, self._joins_first and not failed_nodes(outcomes))

    async def _make_draft_plan(self) -> tuple[PlanWithInputs, bool]:
        """Discover, observe, plan and confirm. Return the plan, and whether it had work before it was confirmed."""
        draft = await self._observe_and_plan(await self._inputs.discover())
        if renewed := await self._renew_expired_records(draft):
            draft = await self._observe_and_plan(self._inputs.use_discovery(renewed))
        discovery = draft.discovery
        self._record_initial_plan(draft)
        if draft.observation.is_synchronising and not draft.plan.prunes:
            return draft, True
        joins_first = self._joins_first and self._driver.rules.is_mesh and _joins_responding_node(draft)
        draft = await self._check_former_members(draft, is_postponed=joins_first)
        if joins_first and self._changed and _has_unconfirmed_prunes(draft.plan) and not draft.plan.prunes:
            return draft, False  # a loop's join does not wait for a confirmation, which the next round makes
        if draft.observation.skipped and (draft.plan.prunes or _has_unconfirmed_prunes(draft.plan)):
            self._driver.skip_no_node()  # a node that was skipped may be the member under another name
            await self._inputs.observe(discovery)
            draft = self._inputs.build_plan(discovery, (), await self._inputs.settle(discovery, ()))
        had_work = _plan_has_work(draft.plan)

        # One discovery does not prove that a member is gone.
        if self._mode is not RunMode.INSPECT and _has_unconfirmed_prunes(draft.plan):
            discovery, earlier = await self._repeat_discovery_before_pruning(discovery)
            draft = self._inputs.build_plan(discovery, earlier, await self._inputs.settle(discovery, earlier))
            stale = self._inputs.describe_stale_answers((*earlier, discovery))
            if stale and _has_unconfirmed_prunes(draft.plan):
                self._record.add_finding(Finding(f"nothing is pruned, because {stale}", Code.PRUNE_UNCONFIRMED))
        return draft, had_work

    async def _observe_and_plan(self, discovery: Discovery) -> PlanWithInputs:
        self._left = WorkLeft(ttl=discovery.ttl)
        for finding in describe_unrelated_list(discovery, self._state, self._inputs.policy):
            self._record.add_finding(finding)
        discovery, observation = await self._inputs.observe_last_members(
            discovery, await self._inputs.observe(discovery)
        )
        named = self._context.named_members
        self._inputs.policy = await named.resolve_names(self._inputs.policy, discovery, observation, self._record)
        draft = self._inputs.build_plan(discovery, (), observation)
        if not has_cluster_settled(draft.plan) or (self._driver.needs_second_read and draft.plan.prunes):
            return await self._wait_until_settled(draft)
        return draft

    async def _renew_expired_records(self, draft: PlanWithInputs) -> Discovery | None:
        """Return a newer discovery if a DNS answer that may have expired holds up a prune. Joins come first."""
        is_held_up = _has_unconfirmed_prunes(draft.plan) and self._inputs.policy.remove is None
        if self._mode is RunMode.INSPECT or not is_held_up or _joins_responding_node(draft):
            return None
        with self._record.phases.measure("confirm"):
            return await renew_stale_answers(
                draft.discovery,
                lambda delay: self._unless_changed(self._inputs.query_source(0, delay)),
                self._state.recorder.caches,
            )

    async def _wait_until_settled(self, draft: PlanWithInputs) -> PlanWithInputs:
        """Wait until the members agree. Links that have only to synchronise get more time, but delay no join."""
        inputs, discovery = self._inputs, draft.discovery

        def is_synchronising(one: PlanWithInputs) -> bool:
            staying = discovery.names.difference(action.node for action in one.plan.actions_of_kind(KEEP))
            return not has_cluster_settled(one.plan) and self._driver.rules.lacks_only_synchronisation(
                staying, one.observation
            )

        def may_stop_waiting(one: PlanWithInputs) -> bool:
            is_urgent = (self._changed and self._changed.is_set()) or (
                self._joins_first and _joins_responding_node(one)
            )
            return bool(is_urgent or _has_unfinished_join(one)) and is_synchronising(one)

        for _wait in range(1 if self._mode is RunMode.INSPECT else _WAITS_FOR_SYNCHRONISATION):
            observation = await inputs.settle(
                discovery, (), lambda one: has_cluster_settled(one.plan) or may_stop_waiting(one)
            )
            discovery, observation = await inputs.observe_last_members(discovery, observation)
            draft = inputs.build_plan(discovery, (), observation)
            if may_stop_waiting(draft):
                inputs.is_synchronising = True
                return inputs.build_plan(discovery, (), observation)
            if not (is_synchronising(draft) and any(action.rejoin for action in draft.plan.connects)):
                break
        return draft

    async def _check_former_members(self, draft: PlanWithInputs, is_postponed: bool) -> PlanWithInputs:
        """Report the former members that still run apart, or return a plan that links them for a handover.

        :param is_postponed: whether the next round does this, because a host that is gone costs a timeout.
        """
        discovery, processes = draft.discovery, self._state.processes
        if not self._driver.rules.is_mesh:
            return draft
        vanished = processes.find_vanished(discovery, draft.observation)
        self._left = self._left._replace(is_postponed=bool(vanished) and is_postponed)
        if is_postponed or not vanished:
            return draft
        with self._record.phases.measure("observe"), log_duration("query the former members"):
            incarnations = await self._unless_changed(self._driver.read_incarnations(vanished))
        if incarnations is None:
            return draft
        answering = frozenset(name for name, one in incarnations.items() if one)
        is_complete = discovery.status == COMPLETE
        # What has failed the source may also hide a running node.
        certain = [one for one in vanished if is_complete or incarnations.get(one.name) != ""]
        stopped = processes.find_stopped(certain, incarnations)
        self._inputs.store_observation(discovery, draft.observation, Stage.DRAFT, Extras(stopped=stopped))
        if not is_complete:
            return draft
        running = [one for one in vanished if one.name not in stopped]
        former = FormerMembers(running, answering, discovery, self._state, self._inputs.policy)
        if former.may_hand_over and discovery.nodes:
            self._inputs.old_side = former.nodes
            observation = await self._inputs.observe(discovery)
            if not former.have_foreign_peers(observation, discovery.names | draft.observation.members):
                draft = self._inputs.build_plan(discovery, (), observation)
            else:
                self._inputs.old_side = ()
                self._context.last.record_observation(draft.observation)
        for finding in former.describe(are_linked=bool(self._inputs.old_side), is_source_empty=not discovery.nodes):
            self._record.add_finding(finding)
        return draft

    async def _unless_changed[T](self, work: Awaitable[T]) -> T | None:
        """Await work that the next round can repeat. Return None if a loop needs that round first."""
        if not self._changed:
            return await work
        working, changed = asyncio.ensure_future(work), asyncio.ensure_future(self._changed.wait())
        try:
            await asyncio.wait((working, changed), return_when=asyncio.FIRST_COMPLETED)
            return working.result() if working.done() else None
        finally:
            working.cancel()
            changed.cancel()

    def _record_initial_plan(self, draft: PlanWithInputs) -> None:
        discovery, _earlier, observation, planned = draft
        welcome = (action.node for action in planned.actions if action.reason in (Reason.PROTECTED, Reason.GUEST))
        unwanted = observation.responding_or_linked_nodes.difference(discovery.names, welcome)
        self._record.record_returned_members(self._state.run_log.departure_times(unwanted))
        self._record.record_plan(discovery, observation, planned, self._driver.rules)
        if discovery.nodes and not observation.peer_lists:
            has_answer = any(why.code in OUTSIDE_CODES for why in observation.unreachable.values())
            fact = "can be used" if has_answer else "answered"
            self._record.abort_for_unreachable_nodes(
                f"none of the {len(discovery.nodes)} desired nodes {fact}, {self._record.abort_message_suffix}"
            )

    async def _repeat_discovery_before_pruning(self, first: Discovery) -> tuple[Discovery, Sequence[Discovery]]:
        given = self._context.topology.policy
        count, interval = (given.confirmations, given.confirmation_interval) if given.confirmations > 1 else (2, 0.0)
        with self._record.phases.measure("confirm"):
            return await confirm_discovery(first, self._inputs.query_source, count, interval, self._record)

    async def _find_harm_of_earlier_steps(self, draft: PlanWithInputs) -> tuple[PlanWithInputs, Harm | None]:
        """Return the plan, and any harm that must be held under the lock. Harm that needs no lock is reported here."""
        harm = await self._executor.harm.find_harm(draft.discovery.nodes, draft.observation)
        if not harm or (self._mode is RunMode.APPLY and not harm.doubt):
            return draft, harm
        self._executor.harm.conclude(harm, self._record)
        return self._inputs.build_plan(draft.discovery, draft.earlier, draft.observation), None

    async def _test_paths(self, draft: PlanWithInputs) -> PlanWithInputs:
        """Return the plan without the connects that would link nodes which cannot reach each other."""
        broken = await find_broken_paths(self._driver, self._state, draft.plan, draft.observation)
        self._inputs.broken_paths += broken
        return self._inputs.build_plan(draft.discovery, draft.earlier, draft.observation) if broken else draft

    def _find_members_listed_by_other_topologies(self, draft: PlanWithInputs, exact: bool) -> None:
        candidates = prune_candidates(draft.discovery, draft.observation, self._inputs.policy)
        names = {
            draft.observation.name_in_source(name, self._state.table.source_names_by_member_id) for name in candidates
        }
        self._state.claims.check_other_topologies(names, draft.observation.members, exact)

    def _make_final_plan(
        self, discovery: Discovery, earlier: Sequence[Discovery], observation: Observation
    ) -> PlanWithInputs:
        """Make the plan that will be applied or reported, and record and log it."""
        final = self._inputs.build_plan(discovery, earlier, observation, is_final=True)

        def plan_with(policy: Policy, observed: Observation, rules: Rules | None = None) -> Plan:
            return self._inputs.build_plan(discovery, (), observed, policy=policy, rules=rules).plan

        inputs = self._inputs.policy, final.observation, self._driver.rules
        planned, overrides = explain_obstacles(
            final.plan, discovery, inputs, plan_with, self._context.topology.overrides
        )
        final = final._replace(plan=planned)
        self._record.record_plan(discovery, final.observation, planned, self._driver.rules)
        self._record.extras.overrides = overrides
        self._record.extras.removable = find_removable_members(
            planned, final.observation, self._inputs.policy, lambda policy: plan_with(policy, observation)
        )
        log_plan(final.plan)
        return final

    async def _apply(self, final: PlanWithInputs) -> Outcomes:
        async def observe() -> Observation:
            return with_stored_facts(await self._inputs.read_views(final.discovery), final.discovery, self._state)

        return await self._executor.apply_plan(final.plan, final.discovery.nodes, self._record, observe)

    async def _verify_changes(
        self, applied: PlanWithInputs, outcomes: Outcomes, left_out: frozenset[str]
    ) -> PlanWithInputs:
        """Wait until the members report the completed changes, and return a plan of the remaining work."""
        discovery, earlier = applied.discovery, applied.earlier
        if self._state.store.state.cluster and (removed := pruned_nodes(outcomes)):
            self._state.store.replace_state(lambda state: without_members(state, removed))
        pending = pending_nodes(outcomes)
        not_awaited = failed_nodes(outcomes) | pending | left_out
        staying = {one for one in applied.observation.processes if one[0] not in pruned_nodes(outcomes)}

        def is_over(draft: PlanWithInputs) -> bool:
            # A node that has stopped may have undone a connect, which only the next round can repeat.
            has_lost_node = bool(applied.observation.incarnations and staying - draft.observation.processes)
            missing = {action.node for action in draft.plan.connects} - not_awaited
            if self._driver.rules.is_mesh:  # waiting does not connect a node that has stopped meanwhile
                missing -= draft.observation.unreachable.keys() - {action.node for action in outcomes}
            return has_cluster_settled(draft.plan) and (not missing or (has_lost_node and self._driver.rules.is_mesh))

        observation = await self._inputs.settle(discovery, earlier, is_over)
        discovery, observation = await self._inputs.observe_last_members(discovery, observation)
        self._inputs.store_observation(discovery, observation, Stage.FINAL, Extras())
        if observation.member_table:
            has_ended = bool(outcomes) and not _has_unknown_outcome(outcomes)
            added = pending - {
                action.node for action, one in outcomes.items() if isinstance(one, Pending) and not one.is_change
            }
            self._state.table.record_added_members(
                observation.member_table, lambda entry: entry.name in added, has_ended
            )
        if self._driver.rules.is_mesh:
            self._report_handover(discovery, observation)
        harm = await self._executor.harm.find_harm(discovery.nodes, observation)
        if harm:
            self._executor.harm.conclude(harm, self._record)
        return self._make_final_plan(discovery, earlier, observation)

    def _report_handover(self, discovery: Discovery, after: Observation) -> None:
        for finding in describe_handover(self._inputs.old_side, discovery, after):
            self._record.add_finding(finding)

    def _describe_work_left(self, last: PlanWithInputs, has_steps: bool, joins_first: bool) -> WorkLeft:
        is_postponed = (
            self._left.is_postponed or last.observation.is_synchronising or bool(last.observation.yet_to_respond)
        )
        return WorkLeft(has_steps, is_postponed, joins_first, self._inputs.broken_paths, self._left.ttl)


def _joins_responding_node(draft: PlanWithInputs) -> bool:
    return any(action.node in draft.observation.views and not action.rejoin for action in draft.plan.connects)


def _has_unfinished_join(draft: PlanWithInputs) -> bool:
    """Return True if a node has only its first link, although that peer has others."""
    views = draft.observation.views
    joining = [views[one.node] for one in draft.plan.connects if one.rejoin and views[one.node].has_begun_to_join]
    return any(len(views[peer].peers) > 1 for view in joining for peer in views.keys() & view.peers)


def _has_unconfirmed_prunes(planned: Plan) -> bool:
    return any(action.reason == Reason.UNCONFIRMED for action in planned.refusals)


def _has_connect_that_needs_state(planned: Plan) -> bool:
    return any(action.reason == Reason.NO_MEMORY and action.refused == CONNECT for action in planned.refusals)


def _plan_has_work(planned: Plan) -> bool:
    return bool(planned.connects or planned.prunes) or _has_unconfirmed_prunes(planned)


def _has_unknown_outcome(outcomes: Outcomes) -> bool:
    return any(isinstance(outcome, Unknown) for outcome in outcomes.values())


def _may_another_round_make_progress(remaining: Plan, outcomes: Outcomes) -> bool:
    """Return True if another reconcile round could make progress.

    Pending actions are planned again, but failed actions are not. If any action has an unknown outcome, the run makes
    no more changes.
    """
    if _has_unknown_outcome(outcomes):
        return False
    dead_ends = failed_nodes(outcomes)
    changes = (*remaining.prunes, *remaining.connects)
    return any(action.node not in dead_ends for action in changes) or _has_unconfirmed_prunes(remaining)
