# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds what earlier runs have stored to an observation, for every decision that is based on one."""

from dataclasses import replace

from .._model.nodes import Discovery
from .._model.observation import Observation
from .._state.safeguards.maintenance import is_abandoned
from .._state.topology_state import TopologyState

_ABANDONED = "A rolling restart has stopped here. Repair the member, and run rolling again. It stays, because"


def with_stored_facts(observation: Observation, discovery: Discovery, state: TopologyState) -> Observation:
    """Return the observation with the members that runs have added, a known fork, and why nodes may be down."""
    observation = state.cluster.with_known_fork(observation.with_added_members(state.table.added_members))
    return _with_known_causes(_with_other_applications(observation, discovery, state), discovery, state)


def _with_other_applications(observation: Observation, discovery: Discovery, state: TopologyState) -> Observation:
    """Mark the addresses of other applications. A known member may have shared its host with one, so it is down."""
    found = frozenset(name for name, why in observation.unreachable.items() if why.has_other_application)
    if not found or discovery.names.isdisjoint(observation.views):
        return observation
    stored = state.store.state
    known = observation.members.union(stored.processes, stored.members, stored.maintenance)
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
            name: f"{_ABANDONED if name in abandoned else 'This may be planned, because'} {message}"
            for name, message in state.maintenance.describe_members(table, discovery.nodes).items()
        },
    }
    noted = {
        name: replace(why, remedy=". ".join(filter(None, (why.remedy, notes[name]))))
        for name, why in observation.unreachable.items()
        if name in notes and not why.remedy.endswith(notes[name])
    }
    return replace(observation, unreachable={**observation.unreachable, **noted}) if noted else observation
