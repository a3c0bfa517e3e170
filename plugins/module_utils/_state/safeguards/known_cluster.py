# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the cluster's identity, to stop later runs from replacing the cluster with a new, empty one or with a fork.

Drivers that can create a cluster by joining nodes set ``cluster_id``, and any other cluster is refused. Without it, as
after etcd's restore from a snapshot, another cluster is refused only if it would take in the former members.
"""

from collections.abc import Set
from dataclasses import replace

from ..._model.member_table import DataRevision, MemberTable, first_blocker, quorum_size
from ..._model.names import abbreviate_names
from ..._model.nodes import COMPLETE, Discovery
from ..._model.observation import Observation
from ..._model.policy import ALLOW_NEW_CLUSTER_ONCE
from ..storage.records import KnownCluster
from ..storage.schema import State
from ..storage.store import StateStore


class ClusterIdentity:
    """Checks that the observed cluster is the same one that earlier runs stored.

    :param allows_new: the option ``policy.allow_new_cluster``.
    """

    def __init__(self, store: StateStore, allows_new: bool) -> None:
        self._store = store
        self._allows_new = allows_new

    @property
    def known_revision(self) -> DataRevision | None:
        """The revision that the cluster must have reached, unless a new cluster is allowed."""
        return None if self._allows_new else self._store.state.data_revision

    def describe_mismatch(self, table: MemberTable | None) -> str | None:
        """Return an error message if the observed cluster is not the stored one and a new cluster is not allowed."""
        known = self._store.state.cluster
        if self._allows_new or not table or (known and _is_same_cluster(known, table)):
            return None
        if not known:
            return _describe_unread_majority(table)
        dropped = _find_dropped_majority(known, table)
        if dropped:
            return (
                f"{abbreviate_names(dropped)} were most of the cluster that earlier runs saw, but are missing from the "
                f"member list of {abbreviate_names(table.by_name)}. That list may have been forced or started afresh, "
                "and the missing members may have the only copy of acknowledged writes. Keep their data. To go back "
                f"to it, stop {abbreviate_names(table.by_name)} and start the missing members. To give it up, "
                f"{ALLOW_NEW_CLUSTER_ONCE}"
            )
        return (
            f"earlier runs saw a cluster with the members {abbreviate_names(known.members.values())}, but discovery "
            f"now finds a new or different cluster, on {abbreviate_names(table.by_name)}. The old members may have "
            "the only copy of the data. Add an old member that still has its disk to the source, and start that "
            f"member. If it fails to start, stop {abbreviate_names(table.by_name)} until the old members run. "
            f"To give up the old cluster, {ALLOW_NEW_CLUSTER_ONCE}"
        )

    def record_cluster(self, table: MemberTable | None, may_replace: bool) -> None:
        """Store the identity of the observed cluster, or update its stored member list.

        A different cluster replaces the stored one only if ``policy.allow_new_cluster`` is set.

        :param may_replace: False in a read-only run, which never replaces the stored cluster.
        """
        revision = table.revision if table and not self.describe_mismatch(table) else None
        if revision and revision.number and (may_replace or not self._allows_new):
            self._record_revision(revision)
        if not table or (table.cluster_id is None and (table.blocker or not table.needs_leader)):
            return
        known = self._store.state.cluster
        if not known:
            is_stored = may_replace and self._allows_new if _describe_unread_majority(table) else table.established
        elif _is_same_cluster(known, table):
            is_stored = not table.blocker
        else:
            is_stored = may_replace and self._allows_new
        seen = KnownCluster(table.cluster_id or "", {entry.id: entry.name for entry in table.entries})
        if is_stored and seen != known:
            self._store.update(lambda state: setattr(state, "cluster", seen))

    def _record_revision(self, seen: DataRevision) -> None:
        """Raise the stored revision of this cluster. Only ``policy.allow_new_cluster`` lowers it, or ends a loss."""

        def combine(known: DataRevision | None) -> DataRevision:
            if self._allows_new or not known or known.cluster != seen.cluster:
                return seen
            return DataRevision(seen.cluster, max(known.number, seen.number), known.is_lost or seen.is_lost)

        def store(state: State) -> None:
            state.data_revision = combine(state.data_revision)

        old = self._store.state.data_revision
        new = combine(old)
        if new != old:
            self._store.update(store, synced=bool(old and (old.is_lost != new.is_lost or new.number < old.number)))

    def record_fork(self, discovery: Discovery, observation: Observation) -> None:
        """Store the node that exposes a fork. Forget it once it agrees, has stopped, or is no longer listed."""
        table, stored = observation.member_table, self._store.state.fork_peer
        if not table or table.fork_peer == stored:
            return
        if stored in discovery.names:
            why = observation.unreachable.get(stored)
            is_over = not why or why.refused or stored in table.foreign_nodes
        else:
            is_over = discovery.status == COMPLETE
        if table.fork_peer or is_over:
            self._store.update(lambda state: setattr(state, "fork_peer", table.fork_peer))

    def with_known_fork(self, observation: Observation) -> Observation:
        """Return the observation with a blocker, if the node that exposed a fork may still run but does not respond."""
        table, peer = observation.member_table, self._store.state.fork_peer
        if not (table and peer) or table.fork_peer:
            return observation
        blocker = (
            f"{peer} showed in an earlier run that these members may be a fork that lacks acknowledged writes. It "
            f"does not respond now, so nothing is changed. Bring {peer} back. To keep the data of these members "
            f"instead, stop {peer} for good, and leave it out of the source for one run"
        )
        return replace(observation, member_table=replace(table, blocker=first_blocker(blocker)))

    def record_removal(self, names: Set[str]) -> None:
        """Remove pruned members from the member list that is stored to recognise the cluster in later runs.

        Without a cluster ID, a one-node cluster is recognised only if its member list equals the stored list. Leftover
        entries would make a cluster that shrank to one node look like a different cluster.
        """
        known = self._store.state.cluster
        if known and not names.isdisjoint(known.members.values()):
            rest = known._replace(members={key: name for key, name in known.members.items() if name not in names})
            self._store.update(lambda state: setattr(state, "cluster", rest))


def _describe_unread_majority(table: MemberTable) -> str | None:
    """Return a message if the listed nodes that do not respond outnumber the members of a cluster without an ID."""
    unread = table.missing.difference(table.foreign_nodes)
    if table.cluster_id is not None or not table.needs_leader or len(unread) <= len(table.entries):
        return None
    members = abbreviate_names(table.by_name)
    return (
        f"no earlier run has stored this cluster, and its members ({members}) are fewer than the listed nodes that do "
        f"not respond ({abbreviate_names(unread)}). Those nodes may be the real cluster, with the only copy of its "
        f"data. If they have ever run, keep their data, stop {members}, and start them. If they are new servers, "
        f"{ALLOW_NEW_CLUSTER_ONCE}"
    )


def _find_dropped_majority(known: KnownCluster, table: MemberTable) -> list[str]:
    """Return the stored members that a leader's list lacks, if they were a majority and one is to be added again."""
    ids = {entry.id for entry in table.entries}
    dropped = [name for member_id, name in known.members.items() if member_id not in ids]
    is_majority = table.needs_leader and len(dropped) >= quorum_size(len(known.members))
    return dropped if is_majority and not table.missing.isdisjoint(dropped) else []


def _is_same_cluster(known: KnownCluster, table: MemberTable) -> bool:
    """Return True if the member table belongs to the cluster that earlier runs stored.

    Cluster IDs are compared if both are known, and member IDs otherwise. An established cluster of several members
    needs only one member ID in common. Any other table must have exactly the stored IDs, because it may come from a
    member that lost its disk and started again alone.
    """
    if _find_dropped_majority(known, table):
        return False
    if table.cluster_id is None:
        return True
    if known.id and table.cluster_id:
        return known.id == table.cluster_id
    ids = {entry.id for entry in table.entries}
    return not ids.isdisjoint(known.members) if table.established and len(ids) > 1 else ids == known.members.keys()
