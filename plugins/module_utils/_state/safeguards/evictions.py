# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the running nodes that runs have disconnected from a mesh, so that no process is made to leave twice.

Each forced leave restarts or doubles an application's processes, and the application's own messages can undo it.
"""

from collections.abc import Iterable, Set

from ..._model.observation import Observation
from ..._model.policy import PRUNE_WINDOW, SECONDS_PER_DAY
from ..storage.records import Eviction
from ..storage.schema import State
from ..storage.store import StateStore

_RETENTION = 7 * SECONDS_PER_DAY
"""Seconds for which a node that stays out is recognised if it returns."""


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
        if evicted:
            self._store.update(lambda state: state.evictions.update(evicted))

    def find_returned(self, observation: Observation) -> frozenset[str]:
        """Return the running members that have been disconnected before, and must now be left alone."""
        return frozenset(
            name
            for name, one in self._store.state.evictions.items()
            if _still_runs(name, one, observation)
            and name not in self._approved
            and (one.was_fenced or not self._fences)
        )

    def forget(self, wanted: Set[str], observation: Observation) -> None:
        """Forget the nodes that should be members again, and those that have stayed out."""
        now = self._store.clock().wall

        def keep(state: State) -> dict[str, Eviction]:
            # Without an incarnation, only a quick return shows that the node has not restarted.
            return {
                name: one
                for name, one in state.evictions.items()
                if name not in wanted
                and (
                    _still_runs(name, one, observation)
                    or now - one.at < (_RETENTION if one.incarnation else PRUNE_WINDOW)
                )
            }

        if observation.views and keep(self._store.state) != self._store.state.evictions:
            self._store.update(lambda state: setattr(state, "evictions", keep(state)))


def _still_runs(name: str, eviction: Eviction, observation: Observation) -> bool:
    """Return True if the node is a running member, and is not known to have restarted."""
    incarnation = observation.incarnations.get(name)
    has_restarted = incarnation and eviction.incarnation and incarnation != eviction.incarnation
    return name in observation.responding_or_linked_nodes and not has_restarted
