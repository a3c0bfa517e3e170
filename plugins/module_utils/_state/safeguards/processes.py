# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores which process each member of a mesh is, so that later runs recognise former members that still run."""

from collections.abc import Collection, Mapping, Set

from ..._model.graph import find_connected_groups
from ..._model.member_table import MemberTable
from ..._model.nodes import COMPLETE, Discovery, Node
from ..._model.observation import Observation
from ..copies.list_owners import ForeignNodes, find_foreign_nodes, with_list_of_copy
from ..copies.project_copies import ProjectCopies
from ..storage.records import MemberProcess
from ..storage.schema import State
from ..storage.store import StateStore

_LONGEST_LAG = 300.0
"""Seconds for which a source may list only stopped members, in addition to its TTL."""


class MemberProcesses:
    def __init__(self, store: StateStore, copies: ProjectCopies) -> None:
        self._copies = copies
        self._store = store

    def record_members(self, discovery: Discovery, observation: Observation) -> None:
        """Store the process of each listed member, and forget the members that runs have removed."""
        stored, incarnations = self._store.state, observation.incarnations
        if discovery.status != COMPLETE or not (incarnations or stored.processes):
            return
        joined = _find_joined_nodes(discovery, observation)
        running = {
            node.name: MemberProcess(incarnations[node.name], node.address, node.known_port)
            for node in discovery.nodes
            if node.name in joined and node.name in incarnations
        }
        now = self._store.clock().wall
        if with_list_of_copy(stored, self._copies, discovery) != stored.list_owners:
            self._store.update(
                lambda state: setattr(state, "list_owners", with_list_of_copy(state, self._copies, discovery))
            )
        foreign = self.find_foreign_nodes(discovery).owners.keys() - discovery.names

        def merge(state: State) -> dict[str, MemberProcess]:
            return {
                name: one
                if name in foreign
                else one._replace(unlisted_at=None if name in discovery.names else one.unlisted_at or now)
                for name, one in {**state.processes, **running}.items()
                if name not in state.left
            }

        if merge(stored) != stored.processes:
            self._store.update(lambda state: setattr(state, "processes", merge(state)))

    def find_vanished(self, discovery: Discovery, observation: Observation) -> list[Node]:
        """Return the stored members that are neither listed nor linked, and that no run has removed.

        The nodes that only another cluster's copy of the project has listed are left out.
        """
        state = self._store.state
        vanished = state.processes.keys() - discovery.names - observation.members - {*state.left, *state.pruned}
        if vanished:
            foreign = self.find_foreign_nodes(discovery)
            vanished -= foreign.owners.keys() - foreign.shared
        return [Node(name, one.address, port=one.port) for name, one in state.processes.items() if name in vanished]

    def find_foreign_nodes(self, discovery: Discovery) -> ForeignNodes:
        return find_foreign_nodes(self._store.state, self._copies, discovery)

    def may_source_lag(self, discovery: Discovery) -> bool:
        """Return True if a source whose nodes are all down has listed members, and may still catch up with a deploy."""
        state = self._store.state
        longest = _LONGEST_LAG + max((one.ttl for one in state.longest.values()), default=0.0)
        is_overdue = state.lag_began is not None and self._store.clock().seconds - state.lag_began >= longest
        return self._copies.may_lag and not (is_overdue or discovery.names.isdisjoint(state.processes))

    def record_lag(self) -> None:
        if self._store.state.lag_began is None:
            now = self._store.clock()
            self._store.update(lambda state: setattr(state, "lag_began", now.seconds), now)

    def end_lag(self) -> None:
        if self._store.state.lag_began is not None:
            self._store.update(lambda state: setattr(state, "lag_began", None))

    def record_addresses(self, table: MemberTable, discovery: Discovery) -> None:
        """Store where the source lists each running member of a table, until the member is removed."""
        listed = {
            node.name: MemberProcess("", node.address, node.known_port)
            for node in discovery.nodes
            if node.name in table.running_member_names and node.address not in (None, node.name.partition("@")[2])
        }
        before = self._store.state.addresses
        known = {name: one for name, one in {**before, **listed}.items() if name in table.by_name}
        if known != before:
            self._store.update(lambda state: setattr(state, "addresses", known))

    def find_last_addresses(self, discovery: Discovery) -> dict[str, Node]:
        """Return each stored member that the source omits, with the address that it had there."""
        stored = {**self._store.state.addresses, **self._store.state.processes}
        unlisted = (name for name in stored.keys() - discovery.names if stored[name].address)
        return {name: Node(name, stored[name].address, port=stored[name].port) for name in unlisted}

    def seconds_unlisted(self, name: str) -> float:
        stored = self._store.state.processes.get(name)
        return self._store.clock().wall - stored.unlisted_at if stored and stored.unlisted_at else 0.0

    def forget_stopped(self, nodes: Collection[Node], incarnations: Mapping[str, str], may_write: bool) -> list[Node]:
        """Return the nodes that still run, and forget the others. A node that has a member's name may be a new one."""
        stored = self._store.state.processes
        stopped = {
            node.name
            for node in nodes
            if node.name not in stored or incarnations.get(node.name) != stored[node.name].incarnation
        }

        def forget(state: State) -> None:
            state.processes = {name: one for name, one in state.processes.items() if name not in stopped}

        if stopped and may_write:
            self._store.update(forget)
        return [node for node in nodes if node.name not in stopped]


def _find_joined_nodes(discovery: Discovery, observation: Observation) -> Set[str]:
    """Return the island that has most of the listed nodes that respond, if any. The others may be foreign nodes."""
    if observation.is_full_mesh:
        return observation.members
    listed = discovery.names.intersection(observation.views)
    islands = map(frozenset, find_connected_groups(observation.views, observation.members))
    return next((island for island in islands if 2 * len(island & listed) > len(listed)), frozenset())
