# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the running nodes that runs have disconnected from a mesh, so that no process is made to leave twice.

Each forced leave restarts or doubles an application's processes, and the application's own messages can undo it.
"""

from collections.abc import Iterable, Set

from ..._model.observation import Observation
from ..document.records import Eviction
from ..document.schema import State
from ..storage.store import StateStore
from ..transitions.nodes import is_back, with_records


class Evictions:
    """The forced leaves of one topology.

    :param fences: the option ``policy.fence``, which allows one more leave of a node that has left without a fence.
    """

    def __init__(self, store: StateStore, fences: bool) -> None:
        self._store = store
        self._fences = fences
        self._approved: set[str] = set()

    def approve(self, names: Iterable[str]) -> None:
        """Let this run disconnect the nodes once more, because a person has named them."""
        self._approved.update(names)

    def record(self, names: Set[str], before: Observation) -> None:
        """Store that the nodes were disconnected. Those that were not running are ignored."""
        now = self._store.clock().wall
        evicted = {
            name: Eviction(before.incarnations.get(name, ""), now, self._fences)
            for name in names & before.responding_or_linked_nodes
        }
        self._approved -= names

        def with_evictions(state: State) -> State:
            known = state.known_nodes
            return with_records(state, {name: known.get(name)._replace(eviction=one) for name, one in evicted.items()})

        if evicted:
            self._store.replace_state(with_evictions)

    def find_returned(self, observation: Observation) -> frozenset[str]:
        """Return the running members that have been disconnected before, and must now be left alone."""
        return frozenset(
            name
            for name, one in self._store.state.known_nodes.evictions.items()
            if is_back(name, one, observation) and name not in self._approved and (one.was_fenced or not self._fences)
        )
