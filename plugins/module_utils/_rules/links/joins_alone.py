# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules for systems in which all members share one member list, and joining deletes the joining node's data.

Only an empty, standalone node may join, and it joins the largest cluster. No node joins while two clusters tie for
largest, or while members disagree on the membership. A member that is down stays in the list.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ..._model.findings import Refusal
from ..._model.graph import find_connected_groups, missing_links, vertex_cover
from ..._model.nodes import TERMINATING, Discovery
from ..._model.observation import DISAGREEMENT_TEXT, Observation
from ..._model.plan import CONNECT, Action
from ..._model.reasons import Reason
from ..base import Rules, refuse_connect, refuse_connect_for, refuse_prune_for
from ..doubts import why_removal_would_lose_data

type IslandNodes = Sequence[str]

_PARTITION_ADVICE = (
    ". Each member may have the only copy of its latest changes, so first back up the database of each. Stop all "
    "members except the one whose data you want to keep, then start them again. They lose their changes since the "
    "partition"
)
_UNREACHABLE_MESSAGE = "the node does not respond, so it cannot join. This clears when it responds"


@dataclass(frozen=True)
class SingleNodeJoinRules(Rules):
    """Rules for systems in which nodes join a cluster one at a time, and lose their data when they do.

    ``accept_loss``: the data that the user agrees to lose (``policy.accept_loss``).
    """

    accept_loss: tuple[str, ...] = ()

    def plan_additions(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> Iterator[Action]:
        yield from _JoinPlanner(discovery, observation, wanted, staying).plan_joins()

    def why_all_removals_are_blocked(self, observation: Observation) -> Refusal | None:
        if not observation.disagreement_message:
            return None
        return Refusal(
            f"no member is removed while {observation.disagreement_message}. Resolve the partition first",
            Reason.PARTITIONED,
        )

    def why_member_may_not_be_removed(self, name: str, observation: Observation) -> Refusal | None:
        """Return an obstacle if the member holds the last replica of some data.

        The base class's check for half-added members is not needed, because the shared member list changes atomically.
        """
        return self._why_removing_members_would_lose_data(name, frozenset(), observation)

    def plan_removals(
        self, name: str, leaving: frozenset[str], observation: Observation, detail: str
    ) -> Iterator[Action]:
        """Yield the actions that prune a member, or a refusal if the plan would remove all replicas of some data."""
        obstacle = self._why_removing_members_would_lose_data(name, leaving, observation)
        if obstacle:
            yield refuse_prune_for(name, obstacle)
        else:
            yield from super().plan_removals(name, leaving, observation, detail)

    def _why_removing_members_would_lose_data(
        self, name: str, leaving: frozenset[str], observation: Observation
    ) -> Refusal | None:
        """Return a refusal if removing this member and the members in ``leaving`` would lose data."""
        return why_removal_would_lose_data(_find_sole_replicas(name, leaving, observation), self.accept_loss)


def _find_sole_replicas(name: str, leaving: frozenset[str], observation: Observation) -> list[str]:
    rare = frozenset().union(*(view.partly_replicated for view in observation.views.values()))
    staying = observation.responding_or_linked_nodes - leaving - {name}
    kept = {data for owner, data in rare if owner in staying}
    return sorted(data for owner, data in rare if owner == name and data not in kept)


class _JoinPlanner:
    def __init__(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> None:
        self._discovery = discovery
        self._views = observation.views
        self._parted, self._disagreement = observation.disagreeing_members, observation.disagreement_message
        self._wanted = wanted
        self._staying = staying
        parts = self._parts = find_connected_groups(self._views, staying)
        self._empty_nodes = [part[0] for part in parts if self._is_empty_node(part)]
        self._clusters = [part for part in parts if not self._is_empty_node(part)]

    def plan_joins(self) -> Iterator[Action]:
        if self._parted:
            yield from self._refuse_partitioned_nodes()
            yield from self._refuse_unreachable_nodes(sorted(self._views))
            return
        main = self._choose_cluster_to_join()
        if main:
            yield from self._refuse_missing_links(main)
            yield from self._join_empty_nodes(main)
            for part in self._clusters:
                if part is not main:
                    yield from (self._refuse_non_empty_node(node) for node in part if self._may_join(node))
        else:
            yield from (self._refuse_join_on_size_tie(node) for node in sorted(self._wanted & self._views.keys()))
        yield from self._refuse_unreachable_nodes(main)

    def _refuse_partitioned_nodes(self) -> Iterator[Action]:
        for part in self._parts:
            is_elsewhere = self._parted.keys().isdisjoint(part)
            for node in filter(self._may_join, part):
                if node in self._parted:
                    yield refuse_connect(
                        node,
                        Reason.PARTITIONED,
                        f"this node and {self._parted[node]} {DISAGREEMENT_TEXT}{_PARTITION_ADVICE}",
                    )
                elif is_elsewhere:
                    yield refuse_connect(
                        node,
                        Reason.PARTITIONED,
                        f"no node joins while {self._disagreement}. Resolve the partition first",
                    )

    def _is_empty_node(self, part: IslandNodes) -> bool:
        return len(part) == 1 and not self._views[part[0]].peers and not self._views[part[0]].holds

    def _may_join(self, node: str) -> bool:
        return node in self._wanted and node in self._views

    def _choose_cluster_to_join(self) -> IslandNodes | None:
        """Return the cluster that other nodes should join, which is the largest. Return None if there is a tie.

        If no cluster exists yet, the first empty node that may join is used to start one.
        """
        if not self._clusters:
            first = next(filter(self._may_join, self._empty_nodes), None)
            return (first,) if first else None
        sizes = [len(part) for part in self._clusters]
        return self._clusters[0] if sizes.count(sizes[0]) == 1 else None

    def _refuse_missing_links(self, main: IslandNodes) -> Iterator[Action]:
        missing = missing_links(self._views, [node for node in main if self._may_join(node)])
        for node in vertex_cover(missing, {}):
            yield refuse_connect(
                node,
                Reason.UNSTEADY,
                f"this node and {min(missing[node])} do not both report the link between them. This clears when their "
                "member lists agree",
            )

    def _join_empty_nodes(self, main: IslandNodes) -> Iterator[Action]:
        hub = next(filter(self._may_join, main), None)
        obstacle = self._why_no_node_may_join(main, hub)
        for node in self._empty_nodes:
            if node not in main and self._may_join(node):
                if obstacle:
                    yield refuse_connect_for(node, obstacle)
                else:
                    yield Action(CONNECT, node, Reason.MISSING, hub, detail=f"{hub} does not list the node as running")

    def _why_no_node_may_join(self, main: IslandNodes, hub: str | None) -> Refusal | None:
        """Return a reason code and a message if joining the largest cluster is currently unsafe."""
        if not hub:
            return Refusal(
                f"no member of the cluster that contains {main[0]} is ready and reachable. This clears when a member "
                "is ready and responds",
                Reason.NO_ANSWER,
            )
        if not self._clusters:
            unseen = [n.name for n in self._discovery.nodes if n.state != TERMINATING and n.name not in self._views]
            if not unseen:
                return None
            return Refusal(
                f"{min(unseen)} does not respond, and may hold the existing cluster, so no new cluster is formed. "
                "Bring it back, or remove it from the source",
                Reason.UNSEEN,
            )
        known = frozenset().union(*(self._views[node].peers for node in main if node in self._views))
        lost = (known & self._staying) - frozenset(main) - frozenset(self._empty_nodes)
        if len(lost) >= len(main):
            return Refusal(
                f"{hub} reports {len(main)} members running and {len(lost)} down, so it may be in the minority of a "
                "partition. This clears when most members are running, or the dead ones are pruned",
                Reason.SPLIT,
            )
        return None

    def _refuse_non_empty_node(self, node: str) -> Action:
        """Return the refusal for a node that has data or belongs to another cluster."""
        view = self._views[node]
        if not view.peers:
            return refuse_connect(
                node,
                Reason.DATA,
                f"joining would delete the node's data ({_format_first_three_names(view.holds)}). "
                "It may be the only copy. If the cluster has the data that you want, stop the node, move its database "
                "aside, and start it again. Otherwise export the node's data and import it into the cluster first",
            )
        return refuse_connect(
            node,
            Reason.SPLIT,
            f"the node is in another cluster with {_format_first_three_names(view.peers)}, and clusters are never "
            "merged. Move it by hand, or remove it from the source",
        )

    def _refuse_join_on_size_tie(self, node: str) -> Action:
        largest = [part for part in self._clusters if len(part) == len(self._clusters[0])]
        tied = " and ".join(part[0] for part in largest)
        return refuse_connect(
            node,
            Reason.SPLIT,
            f"{tied} are in separate clusters of the same size, so it is unclear which cluster to join. List only one "
            "cluster in the source, or merge them by hand",
        )

    def _refuse_unreachable_nodes(self, main: IslandNodes | None) -> Iterator[Action]:
        """Yield a refusal for each unreachable node that has yet to join.

        An unreachable node that is already a member needs no action, because it reconnects by itself.
        """
        for node in sorted(self._wanted - self._views.keys()):
            lacking = [name for name in main or () if name in self._views and node not in self._views[name].peers]
            if lacking:
                yield refuse_connect(
                    node, Reason.NO_ANSWER, f"{lacking[0]} does not list the node, and {_UNREACHABLE_MESSAGE}"
                )
            elif not main:
                yield refuse_connect(node, Reason.NO_ANSWER, _UNREACHABLE_MESSAGE)


def _format_first_three_names(names: frozenset[str]) -> str:
    return ", ".join(sorted(names)[:3])
