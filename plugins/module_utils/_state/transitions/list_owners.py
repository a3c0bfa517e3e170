# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores which copy of the project has listed each member of a mesh.

Two clusters share a state if their topologies have the same name and source options, as staging and production may. To
each of them, the other's nodes would look like the old side of a blue/green deploy.
"""

from collections.abc import Iterable, Mapping, Set
from dataclasses import replace
from typing import NamedTuple

from ..._model.list_entries import list_entry, name_in_entry
from ..._model.nodes import COMPLETE, Discovery
from ..document.records import ListOwner
from ..document.schema import State
from .readings import ClusterReading, OwnList

_KEPT_OWNERS = 16
"""The limit for the copies of one cluster. A CI system may use a new checkout for each run."""


class ForeignNodes(NamedTuple):
    """The nodes of the copies whose list shares no node with this run's list.

    ``owners``: for each node, such a copy in words. ``shared``: the nodes that this copy has listed too.
    """

    owners: Mapping[str, str]
    shared: Set[str]


def record_list_owner(state: State, reading: ClusterReading) -> State:
    if not shows_processes(state, reading):
        return state
    return replace(state, list_owners=_with_list_of_copy(state, reading.own_list, reading.discovery))


def shows_processes(state: State, reading: ClusterReading) -> bool:
    """Return True if the reading shows which processes of a mesh the source lists."""
    discovery, observation = reading.discovery, reading.observation
    if reading.run.is_read_only or not reading.rules.is_mesh or discovery.status != COMPLETE:
        return False
    return bool(observation.incarnations or (state.known_nodes.processes and not discovery.nodes))


def _with_list_of_copy(state: State, own_list: OwnList, discovery: Discovery) -> dict[str, ListOwner]:
    """Return the stored owners after a run of this copy. An owner is forgotten when all its nodes have stopped."""
    copy, entries, owners = own_list.copy, _list_entries(discovery), dict(state.list_owners)
    last = owners.get(copy.owner, ListOwner("", "", "", frozenset(), frozenset()))
    if copy.installation and last.installation == copy.installation and last.entries != entries:
        # The schedule's own project was edited, so the lists of earlier runs by hand are out of date.
        for key, one in owners.items():
            if not one.installation and one.entries & last.entries:
                owners[key] = one._replace(entries=entries)
    owners[copy.owner] = ListOwner(
        last.label or copy.label, own_list.source_id, copy.installation, entries, last.names | discovery.names
    )
    alike = [key for key, one in owners.items() if key != copy.owner and one.entries & entries]
    known = discovery.names.union(state.known_nodes.processes)
    return {
        key: one._replace(names=one.names & known)
        for key, one in owners.items()
        if one.names & known and key not in alike[:-_KEPT_OWNERS]
    }


def find_foreign_nodes(state: State, own_list: OwnList, discovery: Discovery) -> ForeignNodes:
    entries = _list_entries(discovery)
    foreign: dict[str, str] = {}
    own: set[str] = set()
    listed_here = (
        state.list_owners[own_list.copy.owner].names if own_list.copy.owner in state.list_owners else frozenset()
    )
    for key, one in (*state.list_owners.items(), *_infer_owners(state, own_list)):
        # A laptop and a pod reach one server by different addresses. A common node shows that it is the same server.
        has_same_answers = one.source_id.startswith(own_list.source_id.partition(" ")[0]) and one.names & listed_here
        if key == own_list.copy.owner or one.source_id == own_list.source_id or has_same_answers:
            own |= one.names
        elif entries.isdisjoint(one.entries):
            foreign.update(dict.fromkeys(one.names, one.label))
    return ForeignNodes(foreign, own.intersection(foreign))


def _infer_owners(state: State, own_list: OwnList) -> Iterable[tuple[str, ListOwner]]:
    """Yield the owners of the nodes that only a release which stores no owners has listed."""
    known = frozenset().union(*(one.names for one in state.list_owners.values()))
    for one in state.node_lists:
        if one.copies and not own_list.is_among(one.copies):
            yield one.by, ListOwner(one.by, "", "", one.names, frozenset(map(name_in_entry, one.names)) - known)


def _list_entries(discovery: Discovery) -> frozenset[str]:
    return frozenset(list_entry(node.name, node.address) for node in discovery.nodes)
