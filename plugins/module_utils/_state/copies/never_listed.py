# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds which members a list has known. A list speaks only for those, so its omission of another proves nothing.

A generated list has known the nodes that it has had. A schedule's frozen copy has known those of all recent lists.
"""

from ..._model.nodes import Discovery
from ..._model.observation import Observation
from ..._model.options import Topology
from ..._planner.node_lists import name_in_entry
from ..._planner.prune import prune_candidates
from ..._strategies.registry import get_capabilities
from ..storage.schema import State
from ..storage.store import StateStore


class NeverListedMembers:
    def __init__(self, store: StateStore, topology: Topology, is_schedule: bool) -> None:
        self._store = store
        self._topology = topology
        self._is_schedule = is_schedule

    def find_once_listed(self, observation: Observation) -> frozenset[str]:
        """Return the nodes that the source has listed. Another process that has taken over a name does not count."""
        state, running = self._store.state, observation.incarnations
        stored = {name: one.incarnation for group in (state.evictions, state.processes) for name, one in group.items()}
        replaced = (name for name, one in stored.items() if one and running.get(name, one) != one)
        return state.once_listed.union(stored).difference(replaced)

    def forget_former_members(self, discovery: Discovery, observation: Observation) -> None:
        """Forget the unlisted nodes that have left, because a guest may get the address and the name of one."""
        gone = self._store.state.once_listed - observation.members
        if gone and not discovery.names.isdisjoint(observation.peer_lists):
            self._store.update(lambda state: setattr(state, "once_listed", state.once_listed - gone))

    def find(self, discovery: Discovery, observation: Observation) -> frozenset[str]:
        """Return the members that this schedule has seen running, and that no recent list had."""
        if not self._is_schedule:
            return frozenset()
        state = self._store.state
        listed_as = {
            name: observation.name_in_source(name, state.known)
            for name in observation.members - discovery.names
            if name in observation.responding_or_linked_nodes or observation.member_key(name) in state.never_listed
        }
        unknown = select_unknown_to_schedule(frozenset(listed_as.values()), discovery, state, self._topology)
        return frozenset(name for name, in_source in listed_as.items() if in_source in unknown)

    def record(self, discovery: Discovery, observation: Observation) -> None:
        """Store those members, so that a schedule also keeps them while they are down."""
        if not self._is_schedule or not observation.members:
            return
        found = self.find(discovery, observation)
        found = found.intersection(prune_candidates(discovery, observation, self._topology.policy)) if found else found
        keys = frozenset(map(observation.member_key, found))
        if keys != self._store.state.never_listed:
            self._store.update(lambda state: setattr(state, "never_listed", keys))


def select_unknown_to_schedule(
    names: frozenset[str], discovery: Discovery, state: State, topology: Topology
) -> frozenset[str]:
    """Return the nodes that no recent list had, and that may belong to a source which only an edit changes."""
    sources = get_capabilities(topology.source)
    if not (names and any(one.reads_project for one in sources)):
        return frozenset()
    names = names.difference(*(map(name_in_entry, one.names) for one in state.node_lists if not one.is_unapplied))
    if not discovery.listings:
        return frozenset() if discovery.is_generated else names
    frozen = {
        one
        for source, one in zip(sources, discovery.listings, strict=False)
        if source.reads_project and not one.is_generated
    }
    return frozenset(name for name in names if frozen.intersection(discovery.possible_sources(name)))
