# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster that earlier runs saw, so that no run puts a new, empty cluster in its place.

This applies to each member table with a ``cluster_id``, which a driver sets if its joins can create a cluster.
"""

from __future__ import annotations

from typing import AbstractSet, Optional

from .._model.member_table import MemberTable
from .._model.names import abbreviate_names
from .schema import KnownCluster
from .store import StateStore


class ClusterIdentity:
    """Compares member tables with the stored cluster.

    :param allows_new: the option ``policy.allow_new_cluster``.
    """

    def __init__(self, store: StateStore, allows_new: bool) -> None:
        self._store = store
        self._allows_new = allows_new

    def describe_mismatch(self, table: Optional[MemberTable]) -> Optional[str]:
        """Explain why this cluster must not be used in place of the known one, or return None if it may be."""
        known = self._store.state.cluster
        if self._allows_new or not known or not table or table.cluster_id is None or _is_same_cluster(known, table):
            return None
        return (
            f"earlier runs saw the cluster of {abbreviate_names(known.members.values())}, but the source "
            f"now leads to a new or different cluster, on {abbreviate_names(table.by_name)}. The old members "
            "may have the only copy of the data: list one that still has its disk, and start it. To give up the old "
            "cluster, run once with policy.allow_new_cluster: true"
        )

    def record_cluster(self, table: Optional[MemberTable], may_replace: bool) -> None:
        """Store the cluster if it is the first one or the known one, or if the operator has allowed a new one.

        :param may_replace: False in a run that changes nothing.
        """
        if not table or table.cluster_id is None:
            return
        known = self._store.state.cluster
        if not known:
            is_stored = table.established
        elif _is_same_cluster(known, table):
            is_stored = not table.blocker
        else:
            is_stored = may_replace and self._allows_new
        seen = KnownCluster(table.cluster_id, {entry.id: entry.name for entry in table.entries})
        if is_stored and seen != known:
            self._store.update(lambda state: setattr(state, "cluster", seen))

    def record_removal(self, names: AbstractSet[str]) -> None:
        """Drop the members that this run has removed, so that a cluster which it shrinks to one node stays known."""
        known = self._store.state.cluster
        if known and not names.isdisjoint(known.members.values()):
            rest = known._replace(members={key: name for key, name in known.members.items() if name not in names})
            self._store.update(lambda state: setattr(state, "cluster", rest))


def _is_same_cluster(known: KnownCluster, table: MemberTable) -> bool:
    """Return True if the member table belongs to the stored cluster, by cluster ID or else by member IDs.

    Without cluster IDs, an established cluster of several members needs one member in common, and any other table must
    match exactly. A lone node may be a member that lost its disk, even if clients have since written data to it.
    """
    if known.id and table.cluster_id:
        return known.id == table.cluster_id
    ids = {entry.id for entry in table.entries}
    return not ids.isdisjoint(known.members) if table.established and len(ids) > 1 else ids == known.members.keys()
