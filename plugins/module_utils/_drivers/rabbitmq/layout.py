# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines from the nodes' views which nodes are the cluster, and how the other nodes relate to it. No I/O."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from functools import cached_property
from typing import Mapping, Optional

from .replies import Definition, RabbitView

Views = Mapping[str, RabbitView]


@dataclass(frozen=True)
class ClusterGrouping:
    """The clusters among the nodes on which RabbitMQ runs.

    ``responding``: the views of those nodes; there is at least one.
    """

    responding: Views

    @cached_property
    def forgotten_nodes(self) -> frozenset[str]:
        """The nodes with a stale member list: they have no quorum, and members that have one no longer list them."""
        proven = [view for view in self.responding.values() if has_quorum(view)]
        return frozenset(
            name
            for name, view in self.responding.items()
            if not has_quorum(view) and any(is_same_cluster(view, one) and name not in one.members for one in proven)
        )

    @cached_property
    def views(self) -> Views:
        """The views of the responding nodes, except those of nodes that the cluster has forgotten."""
        return {name: view for name, view in sorted(self.responding.items()) if name not in self.forgotten_nodes}

    @cached_property
    def main_cluster_view(self) -> RabbitView:
        """The view of one node of the main cluster, which is the cluster that the topology manages.

        Among nodes without peers, one with data or with the most definitions is chosen, because the nodes that join it
        lose their own.
        """
        return max(
            self.views.values(),
            key=lambda view: (_main_cluster_rank(view), 0 if view.peers else len(view.definitions or ())),
        )

    @cached_property
    def claimed_member_views(self) -> Views:
        """The views of the nodes that consider themselves members of the main cluster.

        In a healthy cluster they all have the same member list.
        """
        main = self.main_cluster_view
        return {
            name: view
            for name, view in self.views.items()
            if view is main or (view.peers and is_same_cluster(view, main))
        }

    @cached_property
    def confirmed_member_views(self) -> Views:
        """The views of the confirmed members: each lists the node ``main``, and is listed by that node."""
        main = self.main_cluster_view
        return {
            name: view
            for name, view in self.claimed_member_views.items()
            if name in main.members and main.observer in view.members
        }

    @cached_property
    def cluster_id(self) -> str:
        """The ID that most members report."""
        return Counter(view.cluster_id for view in self.confirmed_member_views.values()).most_common(1)[0][0]

    @cached_property
    def running(self) -> frozenset[str]:
        return frozenset(self.confirmed_member_views)

    @cached_property
    def non_member_views(self) -> Views:
        """The lone nodes and the members of other clusters."""
        return {name: view for name, view in self.views.items() if name not in self.claimed_member_views}

    @cached_property
    def wiped_members(self) -> frozenset[str]:
        """The members that lost their disks: the cluster lists them, and they list no peers."""
        return frozenset(
            name
            for name, view in self.non_member_views.items()
            if name in self.main_cluster_view.peers and not view.peers
        )

    @cached_property
    def tied_cluster_view(self) -> Optional[RabbitView]:
        """A node outside the main cluster whose own cluster ranks equally and which cannot join, or None.

        It cannot join because it has peers, data, or definitions that the main cluster lacks.
        """
        equal = (
            view
            for view in self.non_member_views.values()
            if _main_cluster_rank(view) == _main_cluster_rank(self.main_cluster_view)
        )
        return next(
            (view for view in equal if view.peers or view.data or self.definitions_missing_from_cluster(view)), None
        )

    def definitions_missing_from_cluster(self, lone: RabbitView) -> frozenset[Definition]:
        """Return the definitions of a lone node that the cluster lacks, or has with another value."""
        return (lone.definitions or frozenset()) - (self.main_cluster_view.definitions or frozenset())


def is_same_cluster(one: RabbitView, other: RabbitView) -> bool:
    """Return True if two nodes list a common member and are not known to be in different clusters.

    Names alone mislead: a node that lost its disk keeps its name, and starts a new cluster. Nodes that list each
    other are in one cluster whatever their IDs: Khepri can take an emptied node back while it still has its own ID.
    """
    if one.observer in other.peers and other.observer in one.peers:
        return True
    if one.members.isdisjoint(other.members):
        return False
    if one.cluster_id and other.cluster_id:
        return one.cluster_id == other.cluster_id
    return bool(one.peers and other.peers)


def mutual_peers(view: RabbitView, views: Views) -> frozenset[str]:
    """Return the peers of a node that respond, are in its cluster and list it too."""
    peers = (views[name] for name in view.peers & views.keys())
    return frozenset(peer.observer for peer in peers if view.observer in peer.peers and is_same_cluster(view, peer))


def is_majority(view: RabbitView, peers: frozenset[str]) -> bool:
    """Return True if a node and these peers are more than half of the node's member list."""
    return 2 * (len(peers) + 1) > len(view.members)


def has_quorum(view: RabbitView) -> bool:
    """Return True if a node has just proved that it can work with a majority of its members."""
    return view.has_leader and is_majority(view, view.reached or frozenset())


def is_cut_off_from_majority(view: RabbitView) -> bool:
    """Return True if a majority of a node's members responds to the driver, but not to the node."""
    return view.reached is not None and not has_quorum(view)


def has_data(view: RabbitView) -> bool:
    """Return False if a lone node has no messages, or if a cluster is known to have no queues."""
    if not view.peers:
        return bool(view.data)
    return view.definitions is None or any(one.kind in ("queue", "stream") for one in view.definitions)


def _main_cluster_rank(view: RabbitView) -> tuple[bool, int]:
    """Return the sort key by which the main cluster is chosen: first whether it has data, then its size."""
    return has_data(view), len(view.members)
