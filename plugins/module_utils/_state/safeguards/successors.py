# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the listed node on which each member ran, to recognise a node that returns as a new member.

A listed node is identified by its pod if it has one, because a pod's address and name in the source can change.
"""

from collections.abc import Mapping, Sequence

from ..._model.member_table import RUNS, MemberTable
from ..._model.nodes import Node
from ..storage.store import StateStore
from .maintenance import pod_of_node


class Successors:
    def __init__(self, store: StateStore) -> None:
        self._store = store

    def record_members(
        self, table: MemberTable | None, nodes: Sequence[Node], replaced: Mapping[str, str] | None = None
    ) -> None:
        """Store the listed node of each running member. A dead member keeps its entry until it is removed.

        Only a running member has reported its own ID. A dead member is matched to a listed node by address alone.

        :param replaced: for the ID of a member in maintenance, the listed node that has taken the member's place.
        """
        # Without failovers, a member is removed before its node can join again. An empty node lists no old member.
        if not (table and table.fails_over and table.established):
            return
        before, places = self._store.state.ran_on, {node.name: _identify(node) for node in nodes}
        taken_over = {key: places[name] for key, name in (replaced or {}).items() if name in places}
        # The members that the replaced member had succeeded get the same successor.
        moved = {before[key]: place for key, place in taken_over.items() if key in before}
        known = {**{key: moved.get(place, place) for key, place in before.items()}, **taken_over}
        known.update((one.id, places[one.name]) for one in table.entries if one.state == RUNS and one.name in places)
        ran_on = {entry.id: known[entry.id] for entry in table.entries if entry.id in known}
        if ran_on != before:
            self._store.update(lambda state: setattr(state, "ran_on", ran_on))

    def find_listed_nodes(self, nodes: Sequence[Node]) -> dict[str, str]:
        """Return the current name of the node on which each member ran, by member ID, if the source lists that node."""
        ran_on = self._store.state.ran_on
        names = {_identify(node): node.name for node in nodes} if ran_on else {}
        return {key: names[place] for key, place in ran_on.items() if place in names}


def _identify(node: Node) -> str:
    pod = pod_of_node(node)
    return f"pod {pod}" if pod else node.name
