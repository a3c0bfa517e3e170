# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules for a transitive mesh: members connect to their peers' peers, so one connect merges two separate groups."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations
from typing import NamedTuple

from ..._model.findings import Refusal
from ..._model.graph import find_connected_groups, select_youngest
from ..._model.nodes import Discovery
from ..._model.observation import Observation, View
from ..._model.plan import CONNECT, Action
from ..._model.reasons import Reason
from ..base import Rules, refuse_connect_for
from .pairwise import connect_pairs, plan_connects_for_unreachable_node


class AutoConnectMeshRules(Rules):
    def plan_additions(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> Iterator[Action]:
        views = observation.views
        answering = sorted(wanted & frozenset(views))
        hidden = frozenset(name for name in views if views[name].hidden)
        mesh_islands = self._sorted_connected_groups(answering, observation, staying - hidden)
        # Nodes join through one of the youngest members, because a deploy stops the old ones.
        hub = select_youngest(mesh_islands[0].sound, observation.uptimes)[0] if mesh_islands else None
        if observation.silent_members or observation.is_synchronising:
            yield from _connect_directly(observation, wanted, staying, hub)
            return
        yield from self._refuse_connects_while_syncing(wanted, observation)
        yield from self._connect_within_and_across_groups(mesh_islands, hub, views)
        if hidden:
            single_links = connect_pairs(answering, views)
            yield from (action for action in single_links if action.node in hidden or action.observer in hidden)
        for node in sorted(wanted - frozenset(views)):
            yield from self._plan_connects_to_unreachable_node(node, hub, answering, observation)

    def _sorted_connected_groups(
        self, answering: Sequence[str], observation: Observation, staying: frozenset[str]
    ) -> list[ConnectedNodeGroup]:
        """Group the responding desired nodes into islands (connected groups), largest first.

        Nodes that must leave and rejoin do not count towards an island's size.
        """
        wanted, views = frozenset(answering), observation.views
        parts = (tuple(name for name in part if name in wanted) for part in find_connected_groups(views, staying))
        mesh_islands = [
            ConnectedNodeGroup(part, part)
            if observation.is_full_mesh
            else self._build_connected_group(part, observation)
            for part in parts
            if part
        ]
        return sorted(mesh_islands, key=lambda island: (-len(island.sound), island.sound))

    def _build_connected_group(self, part: tuple[str, ...], observation: Observation) -> ConnectedNodeGroup:
        return ConnectedNodeGroup(part, sound=part)

    def _connect_within_and_across_groups(
        self, mesh_islands: Sequence[ConnectedNodeGroup], hub: str | None, views: Mapping[str, View]
    ) -> Iterator[Action]:
        for island in mesh_islands:
            yield from connect_pairs(island.names, views)
        yield from connect_separate_groups(mesh_islands, hub)

    def _plan_connects_to_unreachable_node(
        self, node: str, hub: str | None, answering: Sequence[str], observation: Observation
    ) -> Iterator[Action]:
        lacking = [name for name in answering if node not in observation.views[name].connected_peers]
        if len(lacking) < len(answering):
            yield from self._connect_partly_linked_node(node, lacking, observation)
            return
        yield from plan_connects_for_unreachable_node(node, [hub] if hub else [], observation)
        if not hub:
            yield refuse_connect_for(node, Refusal.from_template("links.no_member"))

    def _connect_partly_linked_node(
        self, node: str, lacking: Sequence[str], observation: Observation
    ) -> Iterator[Action]:
        yield from plan_connects_for_unreachable_node(node, lacking, observation)


class ConnectedNodeGroup(NamedTuple):
    """A group of connected nodes in a mesh.

    ``names``: all nodes of the group, sorted.
    ``lacking``: the nodes that lack a link to another node of the group.
    ``rejoining``: the nodes that must leave and rejoin to restore the missing links.
    ``sound``: the nodes that need not rejoin.
    """

    names: Sequence[str]
    sound: Sequence[str]
    lacking: Sequence[str] = ()
    rejoining: Sequence[str] = ()


def _connect_directly(
    observation: Observation, wanted: frozenset[str], staying: frozenset[str], hub: str | None
) -> Iterator[Action]:
    """Link each node to every member that is not silent, and make no node rejoin.

    Members connect to their peers' peers only when they synchronise, which a silent member or an earlier join can
    delay. Applications can use the direct links until then.
    """
    views = observation.views
    answering = sorted(wanted.intersection(views))
    # A member that has left the source may still have to hand its work over to a new node.
    peers = staying & frozenset().union(*(views[name].established_peers for name in answering))
    members = {*answering, *(name for name in peers.intersection(views) if not views[name].stopping)}
    ranked = sorted(members, key=lambda name: (name in wanted, -len(views[name].connected_peers), name))
    for member, node in combinations(ranked, 2):
        if node in wanted and node not in views[member].connected_peers:
            yield Action(CONNECT, node, Reason.MISSING, member, detail=f"{member} does not list it")
    for node in sorted(wanted.difference(views, observation.silent_members)):
        lacking = [name for name in answering if node not in views[name].connected_peers]
        yield from plan_connects_for_unreachable_node(
            node, [hub] if hub and lacking == answering else lacking, observation
        )


def connect_separate_groups(mesh_islands: Sequence[ConnectedNodeGroup], hub: str | None) -> Iterator[Action]:
    for island in mesh_islands[1:]:
        yield Action(CONNECT, island.sound[0], Reason.ISLAND, hub, detail=f"{hub} is in another island")
