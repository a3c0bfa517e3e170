# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules for the cluster's identity, which stops later runs from replacing the cluster with an empty one or a fork.

Drivers that can create a cluster by joining nodes set ``cluster_id``, and any other cluster is refused. Without it, as
after etcd's restore from a snapshot, another cluster is refused only if it would take in the former members.
"""

from collections.abc import Iterable, Set
from dataclasses import replace

from ..._model.findings import Finding
from ..._model.member_table import DataRevision, MemberTable, first_blocker, quorum_size
from ..._model.nodes import COMPLETE
from ..._model.observation import Observation
from ..._model.policy import Policy
from ..document.records import KnownCluster
from ..document.schema import State
from .readings import ClusterReading


def record_identity(state: State, reading: ClusterReading) -> State:
    """Record the observed cluster, or its new members. Only ``policy.allow_new_cluster`` lets another replace it."""
    table, known = reading.observation.member_table, state.cluster
    if not table or (table.cluster_id is None and (table.blocker or not table.needs_leader)):
        return state
    may_replace = reading.run.policy.allow_new_cluster and not reading.run.is_read_only
    if not known:
        is_stored = may_replace if _find_unread_majority(table) else table.established
    else:
        is_stored = not table.blocker if _is_known_cluster(known, table) else may_replace
    seen = KnownCluster(table.cluster_id or "", {entry.id: entry.name for entry in table.entries})
    return replace(state, cluster=seen) if is_stored else state


def record_revision(state: State, reading: ClusterReading) -> State:
    """Raise the stored revision of this cluster. Only ``policy.allow_new_cluster`` lowers it, or ends a loss."""
    table, policy, known = reading.observation.member_table, reading.run.policy, state.data_revision
    seen = table.revision if table and not find_mismatch(state, policy, table) else None
    if not (seen and seen.number) or (policy.allow_new_cluster and reading.run.is_read_only):
        return state
    if known and known.cluster == seen.cluster and not policy.allow_new_cluster:
        seen = DataRevision(seen.cluster, max(known.number, seen.number), known.is_lost or seen.is_lost)
    return replace(state, data_revision=seen)


def must_be_durable(before: State, after: State) -> bool:
    """Return True for a loss of data, and for its approval. A later run could not find out either of them again."""
    old, new = before.data_revision, after.data_revision
    return bool(old and new and (old.is_lost != new.is_lost or new.number < old.number))


def record_fork(state: State, reading: ClusterReading) -> State:
    """Record the node whose data shows a fork, until that node agrees, has stopped, or is no longer listed."""
    table, stored = reading.observation.member_table, state.fork_peer
    if not table:
        return state
    if stored in reading.discovery.names:
        why = reading.observation.unreachable.get(stored)
        is_over = not why or why.refused or stored in table.foreign_nodes
    else:
        is_over = reading.discovery.status == COMPLETE
    return replace(state, fork_peer=table.fork_peer) if table.fork_peer or is_over else state


def without_members(state: State, names: Set[str]) -> State:
    """Drop pruned members from the stored cluster.

    Without a cluster ID, a one-node cluster is recognised only if its member list equals the stored list. Leftover
    entries would make a cluster that shrank to one node look like a different cluster.
    """
    if not state.cluster:
        return state
    members = {key: name for key, name in state.cluster.members.items() if name not in names}
    return replace(state, cluster=state.cluster._replace(members=members))


def find_mismatch(state: State, policy: Policy, table: MemberTable | None) -> Finding | None:
    """Return a fault if the observed cluster is not the stored one and a new cluster is not allowed."""
    known = state.cluster
    if policy.allow_new_cluster or not table or (known and _is_known_cluster(known, table)):
        return None
    if not known:
        return _find_unread_majority(table)
    if dropped := _find_dropped_majority(known, table):
        return _build_mismatch("state.new_cluster.dropped", dropped, table)
    return _build_mismatch("state.new_cluster", known.members.values(), table)


def _build_mismatch(template: str, old: Iterable[str], table: MemberTable) -> Finding:
    return Finding.from_template(template, old=tuple(sorted(old)), new=tuple(sorted(table.by_name)))


def with_known_fork(state: State, observation: Observation) -> Observation:
    """Return the observation with a blocker, if the node that exposed a fork may still run but does not respond."""
    table, peer = observation.member_table, state.fork_peer
    if not (table and peer) or table.fork_peer:
        return observation
    blocker = (
        f"{peer} showed in an earlier run that these members may be a fork that lacks acknowledged writes. It "
        f"does not respond now, so nothing is changed. Bring {peer} back. To keep the data of these members "
        f"instead, stop {peer} for good, and leave it out of the source for one run"
    )
    return replace(observation, member_table=replace(table, blocker=first_blocker(blocker)))


def _find_unread_majority(table: MemberTable) -> Finding | None:
    """Return a fault if the listed nodes that do not respond outnumber the members of a cluster without an ID."""
    unread = table.missing.difference(table.foreign_nodes)
    if table.cluster_id is not None or not table.needs_leader or len(unread) <= len(table.entries):
        return None
    return _build_mismatch("state.new_cluster.unread", unread, table)


def _find_dropped_majority(known: KnownCluster, table: MemberTable) -> list[str]:
    """Return the stored members that a leader's list lacks, if they were a majority and one is to be added again."""
    ids = {entry.id for entry in table.entries}
    dropped = [name for member_id, name in known.members.items() if member_id not in ids]
    is_majority = table.needs_leader and len(dropped) >= quorum_size(len(known.members))
    return dropped if is_majority and not table.missing.isdisjoint(dropped) else []


def _is_known_cluster(known: KnownCluster, table: MemberTable) -> bool:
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
