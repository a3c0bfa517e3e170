# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules for a mesh in which a member that lacks a link must leave and rejoin to get it back.

The members of such a mesh connect to their peers' peers automatically. They also disconnect any node that loses one of
its links, so a missing link cannot be added on its own.
"""

from collections.abc import Iterator, Mapping, Sequence, Set

from ..._model.findings import Refusal
from ..._model.graph import missing_links, missing_links_within_connected_groups, vertex_cover
from ..._model.names import abbreviate_names
from ..._model.observation import Observation, View
from ..._model.plan import CONNECT, Action
from ..._model.policy import REJOIN_WINDOW, format_minutes
from ..._model.reasons import Reason
from ..base import refuse_connect_for, refuse_for_busy_member
from .transitive import AutoConnectMeshRules, ConnectedNodeGroup, connect_separate_groups


class LeaveAndRejoinMeshRules(AutoConnectMeshRules):
    def why_member_may_not_be_removed(self, name: str, observation: Observation) -> Refusal | None:
        """Allow a removal even if a link is still synchronising, unless a silent member keeps it from finishing.

        These rules treat such a link as missing, and repair it by making the member leave and rejoin.
        """
        if not observation.silent_members or name not in observation.views:
            return None
        return Refusal.from_template("links.silent_members", silent=tuple(sorted(observation.silent_members)))

    def lacks_only_synchronisation(self, names: Set[str], observation: Observation) -> bool:
        views = observation.views
        missing = missing_links_within_connected_groups(
            views, [name for name in views.keys() & names if not views[name].stopping]
        )
        joining = {name for name in missing if views[name].has_begun_to_join}
        return bool(missing) and all(
            name in joining or peers - joining <= views[name].connected_peers for name, peers in missing.items()
        )

    def _build_connected_group(self, part: tuple[str, ...], observation: Observation) -> ConnectedNodeGroup:
        missing = missing_links(observation.views, part)
        rejoining = vertex_cover(missing, observation.uptimes)
        sound = tuple(name for name in part if name not in rejoining)
        return ConnectedNodeGroup(part, sound, sorted(missing), rejoining)

    def _connect_within_and_across_groups(
        self, mesh_islands: Sequence[ConnectedNodeGroup], hub: str | None, views: Mapping[str, View]
    ) -> Iterator[Action]:
        yield from connect_separate_groups(mesh_islands, hub)
        for island in mesh_islands:
            obstacle = _why_rejoin_is_unsafe(island, views)
            for node in island.rejoining:
                if obstacle:
                    yield refuse_connect_for(node, obstacle)
                else:
                    detail = _describe_rejoin(node, island.names, views)
                    yield Action(CONNECT, node, Reason.REJOIN, hub, detail=detail, rejoin=True)

    def _connect_partly_linked_node(
        self, node: str, lacking: Sequence[str], observation: Observation
    ) -> Iterator[Action]:
        if lacking:
            yield refuse_connect_for(node, Refusal.from_template("links.partly_linked", lacking=tuple(lacking)))


def _describe_rejoin(node: str, island: Sequence[str], views: Mapping[str, View]) -> str:
    peers = [name for name in island if name != node]
    unlinked = [one for one in peers if one not in views[node].peers or node not in views[one].peers]
    stuck = [
        one for one in peers if one not in views[node].established_peers or node not in views[one].established_peers
    ]
    cause = (
        f"it has no link to {abbreviate_names(unlinked)}"
        if unlinked
        else f"its global names and locks do not synchronise with {abbreviate_names(stuck)}"
    )
    return f"the node has to leave and rejoin, because {cause}. The application sees a short partition"


def _why_rejoin_is_unsafe(island: ConnectedNodeGroup, views: Mapping[str, View]) -> Refusal | None:
    """Return why it is unsafe to make members of this connected group leave and rejoin now, or None if it is safe."""
    busy_members = [name for name in island.names if views[name].busy]
    if busy_members:
        return refuse_for_busy_member(views[busy_members[0]])
    if len(island.rejoining) * 2 > len(island.names):
        return Refusal.from_template("links.too_many_rejoins", count=len(island.rejoining), total=len(island.names))
    recently_rejoined = [name for name in island.lacking if views[name].rejoined]
    if recently_rejoined:
        window = format_minutes(REJOIN_WINDOW)
        return Refusal.from_template("links.rejoined_recently", member=min(recently_rejoined), window=window)
    return None
