# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stops a topology from pruning nodes that another topology in the same directory or namespace still lists.

Each topology stores the nodes that its discovery source lists. These are the nodes that it "claims".
"""

from collections.abc import Callable, Mapping, Set
from typing import Any

from ..._model.findings import Code, Finding, Refusal
from ..._model.options import Topology
from ..storage.backend import StateBackend
from ..storage.store import StateStore
lazy from . import claim_search


class OtherTopologyNodeFinder:
    """Checks whether other topologies still list the members that this topology is about to prune.

    ``found``: the result of the last check. It maps each such node to its refusal.
    ``listed_before_edit``: the checked nodes that this topology listed before an edit of its source or scope.
    ``yielding``: the nodes in ``found`` that only unscheduled versions of this topology claim.
    ``scheduled``: see ``StateLocation``.
    """

    def __init__(
        self, topology: Topology, backend: StateBackend | None, store: StateStore, warn: Callable[[Finding], None]
    ) -> None:
        self.found: dict[str, Refusal] = {}
        self.listed_before_edit: frozenset[str] = frozenset()
        self.yielding: frozenset[str] = frozenset()
        self.scheduled: Mapping[str, str] = {}
        self._topology = topology
        self._backend = backend
        self._store = store
        self._warn = warn

    def check_other_topologies(self, names: Set[str], members: Set[str] | None, exact: bool) -> None:
        """Check which of these nodes are listed by other topologies, and store the result in ``found``.

        :param members: the cluster's members, by which a topology of the same cluster is recognised. With None, the
            topologies of other clusters count too.
        :param exact: whether to read all state files instead of a cached index. The index can be minutes old, so
            this must be True before a prune.
        """
        self.found, self.listed_before_edit, self.yielding = {}, frozenset(), frozenset()
        backend = self._backend
        if not backend or not names or self._store.is_out_of_reach:
            return
        now = self._store.clock()

        def read_claims() -> list[list[Any]]:
            if not (exact or claim_search.is_possibly_listed_elsewhere(backend, names, now)):
                return []
            found = claim_search.find_claims(self._topology, backend, self._store.state, names, members, now, exact)
            return [[*claim] for claim in found]

        claims = list(map(claim_search.NodeListedByOtherTopology._make, backend.run_once(read_claims)))
        for name in names & self.scheduled.keys():
            facts = {"by": self.scheduled[name]}
            claims.append(
                claim_search.NodeListedByOtherTopology(name, "state.claimed.scheduled", {**facts}, is_own=True)
            )
        for claim in claims:
            if claim.template:
                self.found[claim.node] = Refusal.from_template(claim.template, **claim.facts)
            if claim.problem:
                self._warn(Finding(claim.problem, Code.STATE_UNAVAILABLE))
        self.listed_before_edit = frozenset(claim.node for claim in claims if claim.is_own)
        self.yielding = frozenset(self.found).difference(claim.node for claim in claims if not claim.yields_to_name)

    def has_schedule_moved(self) -> bool:
        """Return True if the schedule's list in this state is a leftover, because the schedule uses another state."""
        backend, store = self._store.backend, self._store
        if not backend:
            return False
        return backend.run_once(lambda: claim_search.has_schedule_moved(backend, store.state, store.clock()))
