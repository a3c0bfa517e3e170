# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the former members of a mesh that may still run, from their stored processes."""

from collections.abc import Collection, Mapping

from ..._model.nodes import Discovery, Node
from ..._model.observation import Observation
from ..copies.project_copies import ProjectCopies
from ..storage.store import StateStore
from ..transitions.list_owners import ForeignNodes, find_foreign_nodes

_LONGEST_LAG = 300.0
"""Seconds for which a source may list only stopped members, in addition to its TTL."""


class MemberProcesses:
    def __init__(self, store: StateStore, copies: ProjectCopies) -> None:
        self._copies = copies
        self._store = store

    def find_vanished(self, discovery: Discovery, observation: Observation) -> list[Node]:
        """Return the stored members that are neither listed nor linked, and that no run has removed.

        The nodes that only another cluster's copy of the project has listed are left out.
        """
        state, processes = self._store.state, self._store.state.known_nodes.processes
        vanished = processes.keys() - discovery.names - observation.members - {*state.left, *state.pruned}
        if vanished:
            foreign = self.find_foreign_nodes(discovery)
            vanished -= foreign.owners.keys() - foreign.shared
        return [Node(name, one.address, port=one.port) for name, one in processes.items() if name in vanished]

    def find_foreign_nodes(self, discovery: Discovery) -> ForeignNodes:
        return find_foreign_nodes(self._store.state, self._copies.describe_list(discovery), discovery)

    def may_source_lag(self, discovery: Discovery) -> bool:
        """Return True if a source whose nodes are all down has listed members, and may still catch up with a deploy."""
        state = self._store.state
        longest = _LONGEST_LAG + max((one.ttl for one in state.longest.values()), default=0.0)
        is_overdue = state.lag_began is not None and self._store.clock().seconds - state.lag_began >= longest
        return self._copies.may_lag and not (is_overdue or discovery.names.isdisjoint(state.known_nodes.processes))

    def find_last_addresses(self, discovery: Discovery) -> dict[str, Node]:
        """Return each stored member that the source omits, with the address that it had there."""
        records = self._store.state.known_nodes.records
        places = {name: records[name].process or records[name].address for name in records.keys() - discovery.names}
        return {name: Node(name, one.address, port=one.port) for name, one in places.items() if one and one.address}

    def seconds_unlisted(self, name: str) -> float:
        stored = self._store.state.known_nodes.processes.get(name)
        return self._store.clock().wall - stored.unlisted_at if stored and stored.unlisted_at else 0.0

    def find_stopped(self, nodes: Collection[Node], incarnations: Mapping[str, str]) -> set[str]:
        """Return the nodes whose stored process has ended. A node that has a member's name may be a new one."""
        stored = self._store.state.known_nodes.processes
        names = (node.name for node in nodes)
        return {name for name in names if name not in stored or incarnations.get(name) != stored[name].incarnation}
