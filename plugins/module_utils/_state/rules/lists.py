# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules for the node lists of the project's copies, and of a schedule's pods."""

from dataclasses import replace

from ..._model.nodes import COMPLETE, FAILED
from ..._model.observation import Observation
from ..._model.revision import REFUSED
from ..._planner.list_order import find_missed_changes
from ..._planner.node_lists import MissedChanges, NodeList, with_awaited_nodes, with_commit, with_list_of_run
from ..storage.records import Replica
from ..storage.schema import State
from .list_owners import with_list_of_copy
from .readings import ClusterReading, OwnList, SourceReading

NOT_OBSERVED = Observation({})
_SLOW_ROUND = 60.0
"""Seconds by which a round or a renewal may delay a pod's next round."""


def record_pod(state: State, reading: SourceReading) -> State:
    """Store the list of this run's pod, and drop the pods that have stopped renewing theirs."""
    own_list, copy, now = reading.own_list, reading.own_list.copy, reading.now.wall
    replicas, own = {pod: one for pod, one in state.replicas.items() if one.until > now}, state.replicas.get(copy.pod)
    if copy.pod and reading.discovery.status != FAILED:
        own = Replica(copy.key, own_list.pod_revision, own_list.given.names, now)
    if own and own_list.is_stored:
        replicas[copy.pod] = own._replace(until=now + reading.run.write_delay + longest_gap(state))
    return replace(state, replicas=replicas)


def record_list(state: State, reading: SourceReading) -> State:
    """Store a whole list. It becomes the newest unless its copy has missed a change."""
    own, given = reading.own_list, reading.own_list.given
    if not (own.is_stored and given.is_whole) or is_disputed(state, own):
        return state
    new = NodeList(given.names, own.copy.label, reading.now.wall, (given.copy,), given.is_schedule)
    missed, is_written = find_missed(state, own), any(own.are_written)
    if missed and missed.awaited:
        return replace(state, node_lists=with_awaited_nodes(state.node_lists, new, missed, is_written))
    lists = with_list_of_run(state.node_lists, new, not missed, is_written)
    if not missed and given.revision and given.revision != REFUSED:
        lists = with_commit(lists, given.names, given.revision, given.is_schedule)
    if not missed and given.twins:
        lists = with_list_of_run(lists, new._replace(copies=(given.twins,)), True, True)
    return replace(state, node_lists=lists)


def record_list_owner(state: State, reading: ClusterReading) -> State:
    if not shows_processes(state, reading):
        return state
    return replace(state, list_owners=with_list_of_copy(state, reading.own_list, reading.discovery))


def shows_processes(state: State, reading: ClusterReading) -> bool:
    """Return True if the reading shows which processes of a mesh the source lists."""
    discovery, observation = reading.discovery, reading.observation
    if reading.run.is_read_only or not reading.rules.is_mesh or discovery.status != COMPLETE:
        return False
    return bool(observation.incarnations or (state.known_nodes.processes and not discovery.nodes))


def find_missed(state: State, own: OwnList, observation: Observation = NOT_OBSERVED) -> MissedChanges | None:
    """Return the changes of other copies that the list lacks."""
    given = own.given
    if not state.node_lists or (own.overrides and given.is_whole):
        return None
    if state.node_lists[-1].names == given.names:
        given = given._replace(revision=None)
    members = list_member_names(state, observation)
    if given.is_live or not members:
        members = members.union(observation.members, state.members, state.known_nodes.source_names.values())
    return find_missed_changes(state.node_lists, given, members)


def is_superseded(state: State, own: OwnList) -> bool:
    missed = find_missed(state, own)
    return bool(missed and missed.is_behind)


def is_disputed(state: State, own: OwnList) -> bool:
    """Return True if a pod of another revision of this pod's schedule has another list."""
    return own.copy.pod in find_rivals(state)


def list_member_names(state: State, observation: Observation) -> frozenset[str]:
    """Return the members by all their names. A responding node that the member table lacks is left out."""
    table = observation.member_table
    members = observation.members.difference(table.missing if table else ())
    return members.union(observation.name_in_source(one, state.known_nodes.source_names) for one in members)


def find_rivals(state: State) -> dict[str, Replica]:
    """Return the pods whose list differs from the list of another revision of their schedule."""
    return {
        pod: one
        for pod, one in state.replicas.items()
        for other in state.replicas.values()
        if one.owner == other.owner and one.revision != other.revision and one.entries != other.entries
    }


def longest_gap(state: State) -> float:
    """Return the seconds within which each pod has its next round."""
    return max(state.schedule_gaps or (), default=_SLOW_ROUND) + _SLOW_ROUND
