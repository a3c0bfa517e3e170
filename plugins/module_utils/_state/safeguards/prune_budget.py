# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts the nodes that any run has pruned recently, to enforce ``policy.max_prune`` across runs."""

from collections.abc import Set

from ..._model.policy import PRUNE_WINDOW
from ..document.clock import format_utc
from ..document.schema import State
from ..storage.store import StateStore


class PruneBudget:
    def __init__(self, store: StateStore) -> None:
        self._store = store

    def recently_pruned_nodes(self) -> frozenset[str]:
        """Return the nodes that were pruned within PRUNE_WINDOW."""
        return frozenset(_recent_prunes(self._store.state, self._store.clock().seconds))

    def last_removal_times(self, names: Set[str]) -> dict[str, str]:
        """Return when each of these nodes was pruned, if it was among the last that were."""
        now, pruned = self._store.clock(), self._store.state.pruned
        return {name: format_utc(now.to_unix_time(at)) for name, at in pruned.items() if name in names}

    def reserve_prunes(self, names: Set[str]) -> Set[str]:
        """Record prunes before they are made, so that they count even if the run is killed.

        :returns: the nodes that other runs have pruned since this run read the state. If there are any, nothing is
            recorded, because the plan may now exceed ``policy.max_prune``.
        """
        now = self._store.clock()
        counted = names | self._store.state.pruned.keys()

        def update_state(state: State) -> None:
            state.pruned = _recent_prunes(state, now.seconds)
            if counted >= state.pruned.keys():
                state.pruned.update(dict.fromkeys(names, now.seconds))

        self._store.update(update_state, now, synced=True)
        return _recent_prunes(self._store.state, now.seconds).keys() - counted

    def release_reserved_prunes(self, names: Set[str]) -> None:
        """Stop counting these nodes towards ``policy.max_prune``, because their planned prunes did not happen."""

        def update_state(state: State) -> None:
            state.pruned = {name: at for name, at in state.pruned.items() if name not in names}

        if names:
            self._store.update(update_state)


def _recent_prunes(state: State, now: float) -> dict[str, float]:
    return {name: at for name, at in state.pruned.items() if at > now - PRUNE_WINDOW}
