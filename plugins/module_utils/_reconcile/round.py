# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One round of reconciliation: discover, observe, plan, and then, under the lock, apply and verify.

A *connect* adds a listed node that is not a member. A *prune* removes a member that the source omits. The planner
(``_planner/plan.py``) is pure, and alone decides on both, or refuses them with a reason. A round gives it fresh
readings, and each reading also advances the stored state, such as the time for which a member has been unlisted.

The cluster is a *mesh* of links, such as Erlang's, or has a *member table*, as etcd does (see ``kinds``). A step did
*harm* if the cluster has since lost links or voters. It then gets a *hold*, which keeps later runs from repeating it.
"""

from dataclasses import replace

from .._io.run_context import RunMode
from .._model.findings import OUTSIDE_CODES, Code, Finding
from .._model.harm import Harm
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.plan import CONNECT
from .._model.reasons import Reason
from .._planner.candidates import prune_candidates
from .._state.transitions.readings import Extras, Stage
from .._strategies.registry import has_cross_check
from .apply.executor import PlanExecutor
from .apply.outcomes import failed_nodes, has_unknown_outcome, pending_nodes
from .apply.paths import find_broken_paths
from .discover import discover, renew_stale_answers, repeat_discovery
from .facts import with_stored_facts
from .job import Draft, Job, WorkLeft
from .named_members import NamedMembers
from .observe import observe, settle, store_observation
from .planning import make_final_plan, make_plan, refuse_if_stale
lazy from .apply.locking import Access, acquire_lock, keep_plain_connects


class Round:
    """A single round. ``earlier`` is what the run's previous round has left."""

    def __init__(self, job: Job, executor: PlanExecutor, named: NamedMembers, earlier: WorkLeft) -> None:
        self._job, self._executor, self._named, self._earlier = job, executor, named, earlier
        self._kind = executor.kind  # a mesh or a member table

    async def run(self) -> WorkLeft:
        """Make the round, and return the work that it leaves. The caller releases the lock.

        :raises RoundAborted: the discovery failed, or no listed node responded. Nothing is planned then.
        """
        # Which nodes should be members?
        discovery = await discover(self._job)

        # Which nodes are members? Each observation gives a draft of the plan.
        draft = await self._observe(discovery)
        if not draft:
            return self._ask_for_fresh_look()

        # What should change? A prune needs a second discovery, and a connect needs paths to the members.
        draft = await self._confirm_prunes(draft)
        draft, harm = await self._find_harm_of_earlier_steps(draft)
        draft = await self._test_connects(draft)
        has_step_to_end = bool(harm) or self._kind.has_step_to_end(self._job, draft, self._earlier.has_ended_step)
        has_work = bool(draft.plan.stages) or has_step_to_end
        if not (has_work and self._job.mode is RunMode.APPLY):
            return await self._only_report(draft, has_work)

        # Only one run changes a cluster. The final plan is made under the lock, from the stored state as it is then.
        access = await acquire_lock(self._job)
        if access is not Access.LOCKED:
            return await self._yield_to_other_run(draft, access, has_step_to_end)
        if fresh_look := await self._end_earlier_steps(draft, harm):
            return fresh_look
        final = self._check_claims_and_plan(draft, is_locked=True)
        return await self._apply_and_verify(final) if final.plan.stages else _leave_unchanged(draft, final)

    async def _observe(self, discovery: Discovery) -> Draft | None:
        """Read the cluster until its members agree, and draft a plan.

        :returns: None if a member in maintenance turns out to be lost, so that the next round must time its absence.
        """
        job, draft = self._job, await self._observe_until_settled(discovery)
        # A DNS answer that may have expired proves no absence. Neither a connect nor a removal by name waits for more.
        is_held_up = draft.has_unconfirmed_prunes and draft.policy.remove is None and not draft.joins_responding_node
        if is_held_up and job.mode is not RunMode.INSPECT and (new := await renew_stale_answers(job, draft.discovery)):
            draft = await self._observe_until_settled(new)
        self._record_first_plan(draft)
        self._abort_if_no_node_responds(draft)
        if draft.observation.is_synchronising and not draft.plan.prunes:
            return draft._replace(may_confirm=False)
        return await self._kind.check_missing_members(job, draft)

    async def _observe_until_settled(self, discovery: Discovery) -> Draft:
        job, policy = self._job, self._job.topology.policy
        if has_cross_check(job.topology.source):  # only a confirming discovery queries the cross-check
            policy = replace(policy, confirmations=max(policy.confirmations, 2))
        draft = Draft(discovery, policy, self._earlier.joins_first, self._earlier.broken_paths)
        draft = await self._kind.observe(job, draft)
        policy = await self._named.resolve_names(policy, draft.discovery, draft.observation, job.record)
        draft = make_plan(job, draft._replace(policy=policy))
        if not draft.has_settled or (job.driver.needs_second_read and draft.plan.prunes):
            return await self._kind.wait_for_agreement(job, draft)
        return draft

    def _record_first_plan(self, draft: Draft) -> None:
        record, discovery, observation = self._job.record, draft.discovery, draft.observation
        welcome = (action.node for action in draft.plan.actions if action.reason in (Reason.PROTECTED, Reason.GUEST))
        unwanted = observation.responding_or_linked_nodes.difference(discovery.names, welcome)
        record.record_returned_members(self._job.state.run_log.departure_times(unwanted))
        record.record_plan(discovery, observation, draft.plan, self._job.driver.rules)

    def _abort_if_no_node_responds(self, draft: Draft) -> None:
        record, discovery, observation = self._job.record, draft.discovery, draft.observation
        if discovery.nodes and not observation.peer_lists:
            has_answer = any(why.code in OUTSIDE_CODES for why in observation.unreachable.values())
            fact = "can be used" if has_answer else "answered"
            record.abort_for_unreachable_nodes(
                f"none of the {len(discovery.nodes)} desired nodes {fact}, {record.abort_message_suffix}"
            )

    async def _confirm_prunes(self, draft: Draft) -> Draft:
        """Read the source and the cluster again. The planner refuses a prune from one discovery as ``unconfirmed``."""
        job = self._job
        if not draft.may_confirm:
            return draft
        if draft.observation.skipped and (draft.plan.prunes or draft.has_unconfirmed_prunes):
            job.driver.skip_no_node()  # a slow node that a loop has skipped may be the member under another name
            draft = make_plan(job, await settle(job, await observe(job, draft)))
        if job.mode is RunMode.INSPECT or not draft.has_unconfirmed_prunes:
            return draft
        discovery, before = await repeat_discovery(job, draft.discovery)
        draft = make_plan(job, await settle(job, draft._replace(discovery=discovery, earlier=before)))
        if draft.has_unconfirmed_prunes and (stale := refuse_if_stale(job, (*before, discovery))):
            job.record.add_finding(Finding(f"nothing is pruned, because {stale.cause}", Code.PRUNE_UNCONFIRMED))
        return draft

    async def _find_harm_of_earlier_steps(self, draft: Draft) -> tuple[Draft, Harm | None]:
        """Return the plan, and any harm that needs a hold, which is stored under the lock. Report other harm."""
        job = self._job
        harm = await job.harm.find_harm(draft.discovery.nodes, draft.observation)
        if not harm or (job.mode is RunMode.APPLY and not harm.doubt):
            return draft, harm
        job.harm.conclude(harm, job.record)
        return make_plan(job, draft), None

    async def _test_connects(self, draft: Draft) -> Draft:
        """Return the plan without the connects that would link nodes which cannot reach each other."""
        broken = await find_broken_paths(self._job.driver, self._job.state, draft.plan, draft.observation)
        return make_plan(self._job, draft._replace(broken_paths=draft.broken_paths + broken)) if broken else draft

    async def _only_report(self, draft: Draft, has_work: bool) -> WorkLeft:
        """End a round that changes nothing, and so waits for no other run. Check mode predicts a real run."""
        job = self._job
        lacks_state = any(one.reason == Reason.NO_MEMORY and one.refused == CONNECT for one in draft.plan.refusals)
        if job.mode is not RunMode.INSPECT and (has_work or lacks_state):
            job.state.check_lasts_if_required(job.record.abort_message_suffix)
        if job.mode is RunMode.CHECK:
            await self._kind.end_earlier_step(job, draft, self._earlier.has_ended_step)
        final = self._check_claims_and_plan(draft, is_locked=False)
        if job.mode is RunMode.CHECK:
            job.record.record_check_mode_prediction(final.plan, job.driver.preparation)
            self._kind.report_prediction(job, final)
        return _leave_unchanged(draft, final)

    async def _yield_to_other_run(self, draft: Draft, access: Access, has_step_to_end: bool) -> WorkLeft:
        """Read the cluster again if another run had the lock, or leave the work to a run that still has it.

        If that run has stalled, a continuous run of a mesh still makes the connects that only add a link, and so cannot
        conflict with any of its steps.
        """
        job, nothing = self._job, WorkLeft(ttl=draft.ttl)
        if access is Access.READ_AGAIN:
            return self._ask_for_fresh_look(draft)
        if access is not Access.HOLDER_STALLED or has_step_to_end:
            job.record.record_plan(draft.discovery, draft.observation, draft.plan, job.driver.rules)
            return nothing
        final = make_final_plan(job, draft)
        plain = keep_plain_connects(final.plan, final.observation, job.driver)
        if not plain.actions:
            return nothing
        holder, job.record.lock_holder = job.record.lock_holder, None
        job.record.report_wait(f"{holder} no longer renews its lock, so nodes are connected without it")
        left_out = frozenset(one.node for one in set(final.plan.connects).difference(plain.actions))
        return await self._apply_and_verify(final._replace(plan=plain), left_out)

    async def _end_earlier_steps(self, draft: Draft, harm: Harm | None) -> WorkLeft | None:
        """Hold a step that did harm, undo it, or settle an unknown outcome. Each makes the draft out of date."""
        if harm:
            self._job.harm.conclude(harm, self._job.record)
            return self._ask_for_fresh_look(draft)
        if await self._kind.end_earlier_step(self._job, draft, self._earlier.has_ended_step):
            return self._ask_for_fresh_look(draft)._replace(has_ended_step=True)
        return None

    def _check_claims_and_plan(self, draft: Draft, is_locked: bool) -> Draft:
        """Make the final plan, which keeps the members that other topologies claim because their sources list them."""
        job, state, observation = self._job, self._job.state, draft.observation
        candidates = prune_candidates(draft.discovery, observation, draft.policy)
        names = {observation.name_in_source(name, state.table.source_names_by_member_id) for name in candidates}
        is_exact = is_locked or (job.mode is RunMode.CHECK and bool(draft.plan.prunes))
        state.claims.check_other_topologies(names, observation.members, is_exact)
        store_observation(job, draft, Stage.FINAL, Extras(listed_before_edit=state.claims.listed_before_edit))
        return make_final_plan(job, draft)

    async def _apply_and_verify(self, final: Draft, left_out: frozenset[str] = frozenset()) -> WorkLeft:
        """Have the driver make the steps, wait until the members report them, and plan what remains."""
        job = self._job

        async def observe_between_stages() -> Observation:
            seen = await observe(job, final, reads_pauses=False)
            return with_stored_facts(seen.observation, seen.discovery, job.state)

        outcomes = await self._executor.apply_plan(
            final.plan, final.discovery.nodes, job.record, observe_between_stages
        )
        failed = failed_nodes(outcomes)
        after = await self._kind.verify(job, final, outcomes, failed | pending_nodes(outcomes) | left_out)
        if harm := await job.harm.find_harm(after.discovery.nodes, after.observation):
            job.harm.conclude(harm, job.record)
        remaining = make_final_plan(job, after)

        # A pending step is planned again, and a failed step is not. After an unknown outcome, the run makes no more.
        steps = (one for one in (*remaining.plan.prunes, *remaining.plan.connects) if one.node not in failed)
        has_steps = not has_unknown_outcome(outcomes) and (any(steps) or remaining.has_unconfirmed_prunes)
        has_steps = has_steps or bool(job.harm.find_connects_to_undo(remaining.observation))
        return _describe_work_left(remaining, has_steps, final.joins_first and not failed)

    def _ask_for_fresh_look(self, draft: Draft | None = None) -> WorkLeft:
        return self._earlier._replace(needs_fresh_look=True, broken_paths=(draft or self._earlier).broken_paths)


def _leave_unchanged(draft: Draft, final: Draft) -> WorkLeft:
    """Return the work after a round without steps. A resolved intent or a released claim can reveal new work."""
    return _describe_work_left(final, final.has_work and not draft.has_work, joins_first=False)


def _describe_work_left(last: Draft, has_steps: bool, joins_first: bool) -> WorkLeft:
    is_postponed = last.is_postponed or last.observation.is_synchronising or bool(last.observation.yet_to_respond)
    return WorkLeft(
        has_steps, is_postponed=is_postponed, joins_first=joins_first, broken_paths=last.broken_paths, ttl=last.ttl
    )
