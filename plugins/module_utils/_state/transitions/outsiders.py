# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rule for the listed nodes that are not ready and stay outside their cluster. No plan depends on it.

A pod that was a member is a fault at once. It is known by its UID, because a new pod may get its name and its address.
Any other node may be starting, so it gets some time.
"""

from collections.abc import Set
from dataclasses import replace

from ..._model.graph import find_connected_groups
from ..._model.nodes import COMPLETE, NOT_READY, READY, Discovery, Node
from ..._model.observation import Observation
from ..._model.policy import Policy
from ..._model.trouble import START_LIMIT, Outsider
from ..document.records import OutsideSince
from ..document.schema import State
from .readings import ClusterReading


def record_outsiders(state: State, reading: ClusterReading) -> State:
    """Record which listed pods have been members, and since when each node that is not ready has been outside."""
    discovery, observation = reading.discovery, reading.observation
    if not observation.peer_lists:
        return state
    members = _find_members(discovery, observation, reading.run.policy)
    outside = {
        _identify(node): _find_start(state, node, reading.now.wall)
        for node in discovery.nodes
        if node.state == NOT_READY and node.name not in members
    }
    pods = {uid: node for node in discovery.nodes if (uid := _get_uid(node))}
    # A pod that is alone and not ready may only be the first to start.
    joined = {uid for uid, node in pods.items() if node.name in members and (len(members) > 1 or node.state == READY)}
    if discovery.status == COMPLETE:
        return replace(state, member_pods=state.member_pods.intersection(pods) | joined, outside=outside)
    listed = set(map(_identify, discovery.nodes))
    omitted = {key: one for key, one in state.outside.items() if key not in listed}
    return replace(state, member_pods=state.member_pods | joined, outside=omitted | outside)


def find_outsiders(
    state: State, discovery: Discovery, observation: Observation, policy: Policy, now: float
) -> dict[str, Outsider]:
    """Return the listed nodes that are neither ready nor working members, by name. ``now`` is a Unix time."""
    unready = [node for node in discovery.nodes if node.state == NOT_READY]
    if not (unready and observation.peer_lists):
        return {}
    table, found = observation.member_table, {}
    # A voter that is down is a fault at once, whatever its pod.
    members = {*_find_members(discovery, observation, policy), *(one.name for one in (table.voters if table else ()))}
    for node in (one for one in unready if one.name not in members):
        since, is_exact = _find_start(state, node, now)
        # The old side of a deploy may drain with only its own links.
        has_links = node.name in observation.views and bool(observation.views[node.name].connected_peers)
        is_lost = _get_uid(node) in state.member_pods and (bool(table) or not has_links)
        found[node.name] = Outsider(since, is_exact, is_lost, now - since >= START_LIMIT)
    return found


def _find_members(discovery: Discovery, observation: Observation, policy: Policy) -> Set[str]:
    """Return the running members of a table, or the island of a mesh that has the most ready nodes."""
    if table := observation.member_table:
        unready = {node.name for node in discovery.nodes if node.state == NOT_READY}
        learners = unready.intersection(one.name for one in table.entries if one.awaits_vote)
        never_promoted = {name for name in learners if not policy.connects_if_not_ready(name, discovery)}
        return table.running_member_names - never_promoted
    if observation.is_full_mesh and not observation.down:
        return observation.members
    ready = {node.name for node in discovery.nodes if node.state == READY}
    islands = find_connected_groups(observation.views, observation.members)
    return frozenset(max(islands, key=lambda one: len(ready.intersection(one)), default=()))


def _find_start(state: State, node: Node, now: float) -> OutsideSince:
    """Return since when a node is outside. A first sighting is its start only if runs have been watching the pods."""
    usual_gap = max(state.schedule_gaps or (), default=0.0)
    is_watched = bool(state.member_pods and state.gaps) and state.gaps[-1] <= usual_gap + START_LIMIT
    return state.outside.get(_identify(node), OutsideSince(now, is_watched))


def _identify(node: Node) -> str:
    return _get_uid(node) or node.name


def _get_uid(node: Node) -> str:
    return str(node.attributes.get("pod_uid") or "")
