# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A round's third step: calls the planner with the stored facts. Nothing here writes to the state or the cluster."""

from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise

from .._io.run_context import RunMode
from .._model.findings import Refusal
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.plan import Plan
from .._model.policy import Policy
from .._planner.named_removals import find_removable_members
from .._planner.obstacles import explain_obstacles
from .._planner.plan import StoredFacts, plan
from .._rules.base import Rules
from .debug_log import log_plan
from .facts import read_absence_evidence, read_gates, with_stored_facts
from .job import Draft, Job


def make_plan(job: Job, draft: Draft, is_final: bool = False, rules: Rules | None = None) -> Draft:
    """Return the draft with the plan that follows from its readings.

    :param is_final: whether to refuse nodes that were reconnected too often. Other plans only determine which links
        the run waits for, so they must include those nodes.
    :param rules: the rules to use instead of the driver's.
    """
    rules, discovery = rules or job.driver.rules, draft.discovery
    observation = with_stored_facts(draft.observation, discovery, job.state)
    observation = replace(observation, is_synchronising=True) if draft.is_synchronising else observation
    facts = _read_facts(job, draft._replace(observation=observation), rules, is_final)
    planned = plan(discovery, observation, draft.policy, rules, facts, draft.earlier)
    return draft._replace(observation=observation, plan=planned)


def _read_facts(job: Job, draft: Draft, rules: Rules, is_final: bool) -> StoredFacts:
    state, discovery, observation = job.state, draft.discovery, draft.observation
    connects = job.connects.count_recent(observation) if is_final else {}
    gates = read_gates(state, rules, discovery, observation, connects, draft.broken_paths)
    old_side, discoveries = frozenset(node.name for node in draft.old_side), (*draft.earlier, discovery)
    absence = replace(read_absence_evidence(state, discovery, observation), old_side=old_side)
    if job.mode is RunMode.INSPECT:  # it makes no second query, and so predicts whether a cache would answer that
        are_independent = all(one.from_source or not one.ttl for one in discovery.answers)
    else:
        caches, absence = state.recorder.caches, replace(absence, stale=refuse_if_stale(job, discoveries))
        are_independent = all(caches.are_answers_fresh(new.answers, old.answers) for old, new in pairwise(discoveries))
    if are_independent:  # the round then needs no answer of an earlier run
        absence = replace(absence, omissions=None)
    return StoredFacts(gates, absence, state.prune_budget.recently_pruned_nodes())


def make_final_plan(job: Job, draft: Draft) -> Draft:
    """Make the plan that is applied or reported, with what a person can do about its refusals, and record it."""
    final, rules = make_plan(job, draft, is_final=True), job.driver.rules

    def plan_with(policy: Policy, observation: Observation, rules: Rules | None = None) -> Plan:
        return make_plan(job, draft._replace(earlier=(), policy=policy, observation=observation), rules=rules).plan

    inputs = draft.policy, final.observation, rules
    planned, overrides = explain_obstacles(final.plan, draft.discovery, inputs, plan_with, job.topology.overrides)
    job.record.record_plan(draft.discovery, final.observation, planned, rules)
    job.record.extras.overrides = overrides
    job.record.extras.removable = find_removable_members(
        planned, final.observation, draft.policy, lambda policy: plan_with(policy, draft.observation)
    )
    log_plan(planned)
    return final._replace(plan=planned)


def refuse_if_stale(job: Job, discoveries: Sequence[Discovery]) -> Refusal | None:
    """Return a refusal if these discoveries may all come from expired DNS records."""
    caches = job.state.recorder.caches
    stale = [caches.find_stale_answers(one.answers) for one in discoveries]
    return caches.refuse_stale_answer(stale[-1][0]) if all(stale) else None
