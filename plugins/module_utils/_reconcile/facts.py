# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what earlier runs have stored about the topology and its nodes, for the planner."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from .._model.findings import Refusal
from .._model.harm import BrokenPath
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.policy import AbsenceEvidence
from .._model.reasons import Reason
from .._planner.gates import ChangeBlockers
from .._rules.base import Rules
from .._state.safeguards.maintenance import is_abandoned
from .._state.topology_state import TopologyState
from .._state.transitions.cluster import find_mismatch, with_known_fork
from .._state.transitions.nodes import find_once_listed, find_only_generated, find_pods, find_successors

_ABANDONED = "A rolling restart has stopped here. Repair the member, and run rolling again. It stays, because"


def read_gates(
    state: TopologyState,
    rules: Rules,
    discovery: Discovery,
    observation: Observation,
    recent_connects: Mapping[str, int],
    broken_paths: Sequence[BrokenPath],
) -> ChangeBlockers:
    """Return all conditions that block a change now. A caller that is exempt from one must replace it by name."""
    maintenance = state.maintenance.find_refusals(observation.member_table)
    (dispute, disputed), withheld = state.replicas.find_disagreement(), state.copies.find_removed(discovery)
    if not rules.is_mesh:
        withheld.update(dict.fromkeys(disputed, Refusal(dispute, Reason.SUPERSEDED)))
    elif withheld:  # a node that is back must not stay with only some of its links
        linked = frozenset().union(*(peers for name, peers in observation.peer_lists.items() if name not in withheld))
        withheld = {name: why for name, why in withheld.items() if name not in linked}
    return ChangeBlockers(
        paused=state.pause.pause_message(),
        pending_change=state.table.pending_change(rules.request_check(observation)),
        recent_connects=recent_connects,
        new_cluster=find_mismatch(state.store.state, state.recorder.run.policy, observation.member_table),
        maintenance=maintenance,
        table_maintenance=maintenance[min(maintenance)] if maintenance and rules.keeps_table else None,
        out_of_reach=state.store.problem if state.store.is_out_of_reach else None,
        is_mesh=rules.is_mesh,
        holds=state.holds.statuses(),
        broken_paths=broken_paths,
        dispute=dispute,
        withheld=withheld,
    )


def read_absence_evidence(state: TopologyState, discovery: Discovery, observation: Observation) -> AbsenceEvidence:
    """Return what the state knows about the members that the source omits."""
    store, stored, copies, now = state.store, state.store.state, state.copies, state.store.clock()
    job, table = state.context.awx, observation.member_table
    # A preview must refuse what the schedule refuses, because it proposes only refused members.
    is_schedule = copies.copy.is_unattended or bool(job and job.is_preview)
    of_other_lists, unknown = copies.find_foreign_members(discovery, observation) if is_schedule else ({}, frozenset())
    absence = replace(
        state.recorder.measure_absences(now.seconds),
        claimed=state.claims.found,
        claimed_before_edit=state.claims.yielding,
        known=stored.known_nodes.source_names,
        no_timers=store.problem if store.is_out_of_reach else state.why_temporary,
        # Without failovers, a member is removed before its node can join again.
        ran_on=find_successors(stored, discovery.nodes) if table and table.fails_over else {},
        pods=find_pods(stored) if discovery.pending_pods else {},
        returned=state.evictions.find_returned(observation),
        of_other_lists=of_other_lists,
        never_listed=unknown,
        restarted=copies.find_restarted_timers(discovery, observation),
        only_generated=find_only_generated(stored, discovery),
        once_listed=find_once_listed(stored, observation),
        aliases=stored.aliases,
    )
    if store.backend:
        return replace(absence, clock=lambda ago: now.wall - ago, interval=state.schedule.find_interval())
    return replace(absence, state_problem=store.problem or "")


def with_stored_facts(observation: Observation, discovery: Discovery, state: TopologyState) -> Observation:
    """Return the observation with the members that runs have added, a known fork, and why nodes may be down."""
    observation = with_known_fork(state.store.state, observation.with_added_members(state.table.added_members))
    return _with_known_causes(_with_other_applications(observation, discovery, state), discovery, state)


def _with_other_applications(observation: Observation, discovery: Discovery, state: TopologyState) -> Observation:
    """Mark the addresses of other applications. A known member may have shared its host with one, so it is down."""
    found = frozenset(name for name, why in observation.unreachable.items() if why.has_other_application)
    if not found or discovery.names.isdisjoint(observation.views):
        return observation
    stored = state.store.state
    known = observation.members.union(stored.known_nodes.processes, stored.members, stored.maintenance)
    return replace(observation, other_applications=found.intersection(discovery.names) - known)


def _with_known_causes(observation: Observation, discovery: Discovery, state: TopologyState) -> Observation:
    """Return the observation with a note on each unreachable node that is in maintenance, or that a run has removed."""
    if not observation.unreachable:
        return observation
    table = observation.member_table
    removed = state.prune_budget.last_removal_times(table.missing) if table else {}
    records = state.maintenance.unexpired_records(table, discovery.nodes)
    abandoned = {name for name, record in records.items() if is_abandoned(record)}
    notes = {
        **{
            name: (
                f"A run removed this member at {when}. If it is listed again by mistake, as after a revert, restore "
                "the newer list, and stop no other member"
            )
            for name, when in removed.items()
        },
        **{
            name: f"{_ABANDONED if name in abandoned else 'This may be planned, because'} {refusal.reason}"
            for name, refusal in state.maintenance.find_refusals(table, discovery.nodes).items()
        },
    }
    noted = {
        name: replace(why, remedy=". ".join(filter(None, (why.remedy, notes[name]))))
        for name, why in observation.unreachable.items()
        if name in notes and not why.remedy.endswith(notes[name])
    }
    return replace(observation, unreachable={**observation.unreachable, **noted}) if noted else observation
