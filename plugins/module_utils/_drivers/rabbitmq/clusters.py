# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Groups RabbitMQ nodes into clusters by their member lists, and chooses the cluster to manage. No I/O."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property

from .replies import Definition, RabbitNodeStatus

type Views = Mapping[str, RabbitNodeStatus]


@dataclass(frozen=True)
class NodesGroupedByCluster:
    """The running RabbitMQ nodes, grouped into the managed (main) cluster and the nodes outside it.

    ``responding``: the status and member list of each running node; never empty.
    """

    responding: Views

    @cached_property
    def forgotten_nodes(self) -> frozenset[str]:
        """The nodes that were removed from the cluster but still consider themselves members.

        Such a node has no quorum, and is missing from the member list of a node that has a quorum.
        """
        proven = [view for view in self.responding.values() if has_quorum(view)]
        return frozenset(
            name
            for name, view in self.responding.items()
            if not has_quorum(view) and any(is_same_cluster(view, one) and name not in one.members for one in proven)
        )

    @cached_property
    def statuses_of_responding_nodes(self) -> Views:
        """The status and member list of each responding node, except nodes that the cluster has already removed."""
        return {name: view for name, view in sorted(self.responding.items()) if name not in self.forgotten_nodes}

    @cached_property
    def reference_node_status(self) -> RabbitNodeStatus:
        """The status of the reference node, whose member list defines the managed (main) cluster.

        If all nodes are standalone, the others will join this node and lose their contents. A node with data is
        therefore preferred, and then the node with the most definitions (users, policies and so on).
        """
        return max(
            self.statuses_of_responding_nodes.values(),
            key=lambda view: (_main_cluster_rank(view), 0 if view.peers else len(view.definitions or ())),
        )

    @cached_property
    def nodes_claiming_membership(self) -> Views:
        """The status and member list of each node that considers itself a member of the managed cluster.

        In a healthy cluster all these lists are equal.
        """
        main = self.reference_node_status
        return {
            name: view
            for name, view in self.statuses_of_responding_nodes.items()
            if view is main or (view.peers and is_same_cluster(view, main))
        }

    @cached_property
    def statuses_of_confirmed_members(self) -> Views:
        """The status of each running node whose membership of the managed cluster is confirmed.

        Membership is confirmed if the node and the cluster's reference node list each other as members.
        """
        main = self.reference_node_status
        return {
            name: view
            for name, view in self.nodes_claiming_membership.items()
            if name in main.members and main.observer in view.members
        }

    @cached_property
    def cluster_id(self) -> str:
        """The cluster ID that most members report."""
        return Counter(view.cluster_id for view in self.statuses_of_confirmed_members.values()).most_common(1)[0][0]

    @cached_property
    def running_member_names(self) -> frozenset[str]:
        return frozenset(self.statuses_of_confirmed_members)

    @cached_property
    def drained_members(self) -> frozenset[str]:
        return frozenset(name for name, view in self.statuses_of_confirmed_members.items() if view.drained)

    @cached_property
    def statuses_of_non_members(self) -> Views:
        """The status and member list of each node that is standalone or belongs to another cluster."""
        return {
            name: view
            for name, view in self.statuses_of_responding_nodes.items()
            if name not in self.nodes_claiming_membership
        }

    @cached_property
    def wiped_members(self) -> frozenset[str]:
        """The members that lost their disks: the cluster still lists them, but they now run as standalone nodes."""
        return frozenset(
            name
            for name, view in self.statuses_of_non_members.items()
            if name in self.reference_node_status.peers and not view.peers
        )

    @cached_property
    def competing_cluster_node(self) -> RabbitNodeStatus | None:
        """The status of a node in a second cluster that could equally be the one to keep, or None.

        The driver cannot choose between two clusters if they have the same size and either both or neither hold data. A
        standalone node that could join without losing data or definitions is ignored.
        """
        equal = (
            view
            for view in self.statuses_of_non_members.values()
            if _main_cluster_rank(view) == _main_cluster_rank(self.reference_node_status)
        )
        return next(filter(self._may_lose_by_joining, equal), None)

    def _may_lose_by_joining(self, view: RabbitNodeStatus) -> bool:
        """Two standalone nodes with different imports compete, because either may have changed them since its start."""
        own, other = map(_imported_settings, (view, self.reference_node_status))
        differs = own and (own != other if other else own & self._unshared(view))
        return bool(view.peers or view.data or self.definitions_missing_from_cluster(view) or differs)

    def definitions_missing_from_cluster(self, lone: RabbitNodeStatus) -> frozenset[Definition]:
        """Return the definitions, except passwords, that a standalone node has, and its files and the cluster lack."""
        return frozenset(one for one in self._unshared(lone) - lone.imported if one.kind != "password")

    def imports_that_differ(self, lone: RabbitNodeStatus) -> frozenset[Definition]:
        """Return the definitions in a standalone node's files that are missing or different in the cluster."""
        return self._unshared(lone) & lone.imported

    def users_with_own_password(self, lone: RabbitNodeStatus) -> frozenset[str]:
        """Return the users whose password was set on a standalone node, and has another hash than in the cluster."""
        return frozenset(one.name for one in self._unshared(lone) - lone.imported if one.kind == "password")

    def passwords_lost_by_joining(self, lone: RabbitNodeStatus) -> tuple[str, ...]:
        """Return ``password:USER`` for each password that was set on a standalone node, but never in the cluster.

        If both sides have set a user's password, the salted hashes do not show a difference, and the cluster's counts.
        """
        definitions = self.reference_node_status.definitions or ()
        set_in_cluster = {one.name for one in definitions if one.kind == "password" and one.value}
        return tuple(f"password:{user}" for user in sorted(self.users_with_own_password(lone) - set_in_cluster))

    def _unshared(self, lone: RabbitNodeStatus) -> frozenset[Definition]:
        return (lone.definitions or frozenset()) - (self.reference_node_status.definitions or frozenset())


def _imported_settings(view: RabbitNodeStatus) -> frozenset[Definition]:
    """Return a standalone node's imports, except those that clients declare or that each start writes again."""
    return frozenset(
        one
        for one in view.imported
        if one.kind not in ("queue", "stream", "binding") and one.name not in ("cluster_name", "cluster_tags")
    )


def is_same_cluster(one: RabbitNodeStatus, other: RabbitNodeStatus) -> bool:
    """Return True if two nodes belong to the same cluster.

    Nodes that list each other are in the same cluster even if their cluster IDs differ, as happens when a node rejoins
    a Khepri cluster with an empty disk. Other nodes must list a common member, and must not have different cluster IDs.
    A common member alone is not enough, because a node that lost its disk starts a new cluster under its old name.
    """
    if one.observer in other.peers and other.observer in one.peers:
        return True
    if one.members.isdisjoint(other.members):
        return False
    if one.cluster_id and other.cluster_id:
        return one.cluster_id == other.cluster_id
    return bool(one.peers and other.peers)


def mutually_listed_peers(view: RabbitNodeStatus, views: Views) -> frozenset[str]:
    """Return those peers of a node that respond, are in the same cluster, and list the node in return."""
    peers = (views[name] for name in view.peers & views.keys())
    return frozenset(peer.observer for peer in peers if view.observer in peer.peers and is_same_cluster(view, peer))


def forms_majority_with_peers(view: RabbitNodeStatus, peers: frozenset[str]) -> bool:
    """Return True if a node and ``peers`` together form a majority of the members that the node lists."""
    return 2 * (len(peers) + 1) > len(view.members)


def has_quorum(view: RabbitNodeStatus) -> bool:
    """Return True if the node's quorum check reached a majority of the members and, with Khepri, the leader."""
    return view.has_leader and forms_majority_with_peers(view, view.reached or frozenset())


def is_cut_off_from_majority(view: RabbitNodeStatus) -> bool:
    """Return True if the driver reaches a majority of the node's cluster, but the node itself does not."""
    return view.reached is not None and not has_quorum(view)


def may_hold_queue_data(view: RabbitNodeStatus) -> bool:
    """Return True if the node may hold messages.

    A standalone node reports this directly. A cluster member may hold messages unless its cluster is known to have no
    queues or streams.
    """
    if not view.peers:
        return bool(view.data)
    return view.definitions is None or any(one.kind in ("queue", "stream") for one in view.definitions)


def _main_cluster_rank(view: RabbitNodeStatus) -> tuple[bool, int]:
    """Return the sort key for choosing the managed cluster: clusters with data rank first, then larger clusters."""
    return may_hold_queue_data(view), len(view.members)
