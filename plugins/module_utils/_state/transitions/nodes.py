# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules that add facts to the record of a node, and the questions that those facts answer."""

from collections.abc import Mapping, Sequence, Set
from dataclasses import replace

from ..._model.graph import find_connected_groups
from ..._model.member_table import RUNS
from ..._model.nodes import COMPLETE, TERMINATING, Discovery, Node, pod_of_node
from ..._model.observation import Observation
from ..._planner.candidates import prune_candidates
from ..._planner.protection import update_aliases
from ..document.known_nodes import KnownNode
from ..document.records import Eviction, LastMembers, MemberProcess
from ..document.schema import State
from .list_owners import find_foreign_nodes, shows_processes
from .lists import select_own
from .readings import ClusterReading, OwnList, SourceReading
from .timers import without_absences

_POD = "pod "
_WRITTEN, _GENERATED = "written", "generated"
_LAST_MEMBERS_RENEWAL = 3600.0
"""Seconds after which the time of an unchanged list is stored again, so that most runs have nothing to write."""


def with_records(state: State, changed: Mapping[str, KnownNode]) -> State:
    return replace(state, known_nodes=state.known_nodes.with_records(changed))


def record_unlisted(state: State, reading: SourceReading) -> State:
    """Record the nodes that the last discovery has listed and this one omits. They are no guests."""
    known, listed = state.known_nodes, reading.discovery.names
    omitted = state.nodes.keys() - state.unlisted.keys() - listed
    names = omitted | listed.intersection(known.records)
    return with_records(state, {name: known.get(name)._replace(was_listed=name in omitted) for name in names})


def record_listed_before_edit(state: State, reading: ClusterReading) -> State:
    known, names = state.known_nodes, reading.extras.listed_before_edit
    return with_records(state, {name: known.get(name)._replace(was_listed=True) for name in names})


def find_once_listed(state: State, observation: Observation) -> frozenset[str]:
    """Return the nodes that are no guests: the source has listed their names, or they have undone their removal."""
    return frozenset(
        name
        for name, one in state.known_nodes.records.items()
        if one.process or one.was_listed or (one.eviction and is_back(name, one.eviction, observation))
    )


def is_back(name: str, eviction: Eviction, observation: Observation) -> bool:
    """Return True if the node is a running member, and is not known to have restarted."""
    incarnation = observation.incarnations.get(name)
    has_restarted = incarnation and eviction.incarnation and incarnation != eviction.incarnation
    return name in observation.responding_or_linked_nodes and not has_restarted


def record_source_names(state: State, reading: ClusterReading) -> State:
    """Record each member's name in the source, which may differ from its name in the table.

    A name is discarded once the source uses it for another server. A member that was added again under a new ID does
    not inherit the time of its absence.
    """
    table, listed, known = reading.observation.member_table, reading.discovery.names, state.known_nodes
    if not table:
        return state
    before, ids = known.source_names, {entry.id for entry in table.entries}
    added_again = {key: name for key, name in before.items() if key not in ids and name in table.by_name}
    names = dict.fromkeys(added_again, "")
    names.update((one.id, "") for one in table.entries if before.get(one.id) in listed and not one.may_be)
    names.update((one.id, name) for name, one in table.by_name.items() if name in listed)
    state = without_absences(state, set(added_again.values()) - listed)
    return with_records(state, {key: known.get(key)._replace(listed_as=name) for key, name in names.items()})


def record_places(state: State, reading: ClusterReading) -> State:
    """Record the listed node of each running member, to recognise its pod, and a node that returns as a new member.

    Only a running member has reported its own ID. A dead member is matched to a listed node by address alone.
    """
    table, known = reading.observation.member_table, state.known_nodes
    if reading.rules.is_mesh:
        pods = (
            node for node in reading.discovery.nodes if pod_of_node(node) and node.name in reading.observation.views
        )
        return with_records(
            state, {one.name: known.get(one.name)._replace(ran_on=_identify_place(one)) for one in pods}
        )
    if not (table and table.established):  # an empty node lists no old member
        return state
    places = {node.name: _identify_place(node) for node in reading.discovery.nodes}
    taken_over = {key: places[name] for key, name in reading.extras.replaced.items() if name in places}
    # The members that the replaced member had succeeded get the same successor.
    moved = {known.get(key).ran_on: place for key, place in taken_over.items() if known.get(key).ran_on}
    ran_on = {key: moved[one.ran_on] for key, one in known.records.items() if one.ran_on in moved} | taken_over
    ran_on.update((one.id, places[one.name]) for one in table.entries if one.state == RUNS and one.name in places)
    return with_records(state, {key: known.get(key)._replace(ran_on=place) for key, place in ran_on.items()})


def restart_timers_of_returned_pods(state: State, reading: SourceReading) -> State:
    """Give a table's member the whole delay again when the source lists its pod under a new name."""
    known, last = state.known_nodes, state.polls.nodes_in_last_poll
    new = [node for node in reading.discovery.nodes if node.name not in last]
    former_names = {known.get(key).listed_as for key in find_successors(state, new)}
    return without_absences(state, former_names - reading.discovery.names)  # the poll needs a return as evidence


def find_successors(state: State, nodes: Sequence[Node]) -> dict[str, str]:
    """Return the current name of the node on which each member ran, by member ID, if the source lists that node."""
    names = {_identify_place(node): node.name for node in nodes}
    return {key: names[one.ran_on] for key, one in state.known_nodes.records.items() if one.ran_on in names}


def find_pods(state: State) -> dict[str, str]:
    """Return the pod in which each member ran, by its ID or name. It is empty for a member that ran elsewhere."""
    places = ((key, one.ran_on) for key, one in state.known_nodes.records.items() if one.ran_on)
    return {key: place.removeprefix(_POD) if place.startswith(_POD) else "" for key, place in places}


def _identify_place(node: Node) -> str:
    """Identify a node by its pod if it has one, because a pod's address and name in the source can change."""
    pod = pod_of_node(node)
    return _POD + pod if pod else node.name


def record_addresses(state: State, reading: ClusterReading) -> State:
    """Record where the source lists each running member of a table that has only names."""
    table = reading.observation.member_table
    if not (table and reading.needs_addresses):
        return state
    listed = {
        node.name: state.known_nodes.get(node.name)._replace(address=MemberProcess("", node.address, node.known_port))
        for node in reading.discovery.nodes
        if node.name in table.running_member_names and node.address not in (None, node.name.partition("@")[2])
    }
    return with_records(state, listed)


def record_last_members(state: State, reading: ClusterReading) -> State:
    """Record how to reach the listed nodes, also those that are down, if the source is a service that can be down."""
    discovery, members = reading.discovery, reading.observation.members
    is_live = any(one.is_generated for one in discovery.parts)
    if not (is_live and discovery.status == COMPLETE and (reading.has_listed_node_answered or not discovery.nodes)):
        return state
    nodes = (
        Node(one.name, one.address, port=one.port, port_is_hint=one.port_is_hint, scheme=one.scheme)
        for one in sorted(discovery.nodes, key=lambda one: one.name)
        if one.state != TERMINATING or one.name in members
    )
    old, new = state.last_members, LastMembers(reading.run.exact_source, tuple(nodes), reading.now.wall)
    is_current = old and old._replace(at=new.at) == new and abs(new.at - old.at) < _LAST_MEMBERS_RENEWAL
    return state if is_current else replace(state, last_members=new)


def record_processes(state: State, reading: ClusterReading) -> State:
    """Record the process of each listed member of a mesh, and since when the source omits each other process."""
    if not shows_processes(state, reading):
        return state
    discovery, known, incarnations = reading.discovery, state.known_nodes, reading.observation.incarnations
    joined = _find_joined_nodes(discovery, reading.observation)
    processes = {
        name: known.processes[name]._replace(unlisted_at=None) for name in discovery.names.intersection(known.processes)
    }
    processes.update(
        (node.name, MemberProcess(incarnations[node.name], node.address, node.known_port))
        for node in discovery.nodes
        if node.name in joined and node.name in incarnations
    )
    if omitted := {name for name, one in known.processes.items() if not (one.unlisted_at or name in discovery.names)}:
        own = omitted.difference(find_foreign_nodes(state, reading.own_list, discovery).owners)
        processes.update((name, known.processes[name]._replace(unlisted_at=reading.now.wall)) for name in own)
    return with_records(state, {name: known.get(name)._replace(process=one) for name, one in processes.items()})


def _find_joined_nodes(discovery: Discovery, observation: Observation) -> Set[str]:
    """Return the island that has most of the listed nodes that respond, if any. The others may be foreign nodes."""
    if observation.is_full_mesh:
        return observation.members
    listed = discovery.names.intersection(observation.views)
    islands = map(frozenset, find_connected_groups(observation.views, observation.members))
    return next((island for island in islands if 2 * len(island & listed) > len(listed)), frozenset())


def record_source_kinds(state: State, reading: ClusterReading) -> State:
    """Record which members of a mesh a written list has had, if the topology has generated sources too."""
    listings, known = reading.discovery.listings, state.known_nodes
    if not reading.rules.is_mesh or len({one.is_generated for one in listings}) < 2:
        return state
    members = reading.discovery.names & reading.observation.members
    kinds = {name: known.get(name).source_kind or _GENERATED for name in members}
    kinds.update((name, _WRITTEN) for one in listings if not one.is_generated for name in one.names & members)
    return with_records(state, {name: known.get(name)._replace(source_kind=kind) for name, kind in kinds.items()})


def find_only_generated(state: State, discovery: Discovery) -> frozenset[str]:
    """Return the members that only a generated source has listed, if the topology still has such a source."""
    names = (name for name, one in state.known_nodes.records.items() if one.source_kind == _GENERATED)
    return frozenset(filter(discovery.may_generate, names))


def record_unknown_to_schedule(state: State, reading: ClusterReading) -> State:
    """Record the members that a schedule's frozen list may simply not know, so that they also stay while down."""
    discovery, observation, known = reading.discovery, reading.observation, state.known_nodes
    if not (reading.own_list.copy.is_unattended and observation.members):
        return state
    found = find_unknown_to_schedule(state, discovery, observation, reading.own_list)
    candidates = prune_candidates(discovery, observation, reading.run.policy) if found else ()
    keys = frozenset(map(observation.member_key, found.intersection(candidates)))
    stored = {key for key, one in known.records.items() if one.is_unknown_to_schedule}
    changed = {key: known.get(key)._replace(is_unknown_to_schedule=key in keys) for key in keys ^ stored}
    return with_records(state, changed)


def find_unknown_to_schedule(
    state: State, discovery: Discovery, observation: Observation, own: OwnList
) -> frozenset[str]:
    """Return the unlisted members that a schedule has seen running, and that its written list has never had."""
    listed_as = {
        name: observation.name_in_source(name, state.known_nodes.source_names)
        for name in observation.members - discovery.names
        if name in observation.responding_or_linked_nodes
        or state.known_nodes.get(observation.member_key(name)).is_unknown_to_schedule
    }
    had = select_own(state, own, listed_as.values())
    return frozenset(name for name, one in listed_as.items() if one not in had and discovery.may_be_written(one))


def record_aliases(state: State, reading: ClusterReading) -> State:
    """Record the nodes' other names, so that ``policy.protect`` finds a member after its host has left the source."""
    patterns, names = reading.run.policy.protect, state.known_nodes.source_names
    own = update_aliases(state.aliases, reading.discovery, reading.observation, patterns, names)
    return replace(state, aliases={**reading.extras.aliases, **own})
