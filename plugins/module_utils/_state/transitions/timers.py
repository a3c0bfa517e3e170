# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules that measure how long each member has been missing from the source."""

from collections.abc import Iterable, Set
from dataclasses import replace

from ..._model.nodes import COMPLETE, FAILED, DnsAnswerMetadata
from ..._model.policy import Policy
from ..._planner.absence import AbsenceCounter
from ..._planner.evidence import CachedDnsAnswerDetector
from ..document.schema import State
from .claims import with_claims
from .lists import find_other_schedules, find_removed, select_wanted_elsewhere
from .pods import is_disputed
from .readings import ClusterReading, SourceReading

_CLOCK_TOLERANCE = 2.0


def record_poll(state: State, reading: SourceReading) -> State:
    """Add a discovery to the poll history if it is reliable, and update the claims."""
    discovery, own, now = reading.discovery, reading.own_list, reading.now.seconds
    if is_disputed(state, own):
        return with_claims(state.without_timers(), reading, None)  # other topologies keep a new node
    if reading.run.is_read_only and any(map(own.differs_from, find_other_schedules(state, own, reading.now.wall))):
        return with_claims(state, reading, None)  # a monitor with an old list would restart the schedule's delays
    wanted = discovery.names - find_removed(state, own, discovery).keys()
    state = replace(state, left={name: at for name, at in state.left.items() if name not in wanted})
    if discovery.status == FAILED:
        return with_claims(state, reading, None)
    gap = 0.0 if state.polls.last is None else now - state.polls.last
    counter = open_counter(state, reading.run.policy, reading.answers, reading.may_sample)
    counter.record_poll(discovery, now, reading.run.counts_time)
    # Otherwise a single run from an old checkout would find the delay of a new member over.
    kept = select_wanted_elsewhere(state, own, counter.polls.missing.keys()) if own.copy.is_unattended else set()
    for name in kept:
        counter.polls.restart_absence(name)
    is_poll = discovery.status == COMPLETE and counter.polls.last == now
    proves_absence = is_poll and not counter.build_absence_evidence(now).samples
    state = replace(state, polls=counter.polls, longest=counter.caches.longest)
    return with_claims(state, reading, gap if proves_absence else None, kept)


def restart_timers_of_returned_members(state: State, reading: ClusterReading) -> State:
    """Restart the timer of each member that runs, although a run has begun its removal during this absence.

    That run may have been killed, and a person may have added the member again. Only a table has IDs to show that.
    """
    if reading.rules.keeps_table or reading.rules.reversible:
        return state
    returned = {
        name
        for name, absent in state.polls.missing.items()
        if absent.since < state.pruned.get(name, absent.since)
        and name in reading.observation.responding_or_linked_nodes
        and name not in state.known_nodes.evictions
    }
    return without_absences(state, returned)


def record_members(state: State, reading: ClusterReading) -> State:
    """Start the timer of each unlisted member, and end the timers of the nodes that are no members."""
    observation, last, own = reading.observation, state.polls.last, reading.polled_at
    members, alive = (
        frozenset(observation.name_in_source(name, state.known_nodes.source_names) for name in names)
        for names in (observation.members, observation.responding_or_linked_nodes)
    )
    members -= state.names_in_maintenance(reading.now.wall)
    # Another run may have replaced the poll with an older one.
    is_newest = last is not None and own is not None and last > own - _CLOCK_TOLERANCE
    counter = open_counter(state, reading.run.policy)
    counter.record_members(members, alive, is_newest and reading.discovery.status == COMPLETE)
    if observation.member_table:
        counter.record_stops(alive)
    return replace(state, polls=counter.polls)


def record_lag(state: State, reading: ClusterReading) -> State:
    """Record since when only unlisted members of a mesh respond, as after a deploy that the source has not noticed."""
    if reading.has_listed_node_answered:
        return replace(state, lag_began=None)
    is_lagging = reading.rules.is_mesh and reading.discovery.nodes and reading.observation.peer_lists
    return replace(state, lag_began=reading.now.seconds) if is_lagging and state.lag_began is None else state


def without_absences(state: State, names: Set[str]) -> State:
    missing = {name: one for name, one in state.polls.missing.items() if name not in names}
    return replace(state, polls=replace(state.polls, missing=missing))


def open_counter(
    state: State, policy: Policy, answers: Iterable[DnsAnswerMetadata] = (), may_sample: bool = False
) -> AbsenceCounter:
    """Return a counter with a copy of the state's poll history."""
    caches, polls = CachedDnsAnswerDetector(), state.polls
    caches.record_answers((*answers, *state.longest.values(), *polls.answers))
    copy = replace(polls, missing=dict(polls.missing), lists=list(polls.lists), returns=list(polls.returns))
    return AbsenceCounter(policy.absent_for_live, caches, may_sample, copy, policy.allow_empty)
