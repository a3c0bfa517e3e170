# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the listed nodes that stay outside a cluster with a member list, although no step is planned for them.

A node that is not ready may be starting, so it affects the verdict only after a while. No plan depends on this.
"""

from .._model.nodes import INCLUDE_NOT_READY, NOT_READY, READY
from .._model.plan import KEEP
from .._model.reasons import Reason
from .islands import find_islands
from .roster import Sighting


def find_outsiders(seen: Sighting) -> frozenset[str]:
    """Return the nodes that are neither ready nor working members. A voter that is down is a fault at once."""
    discovery, observation, plan = seen
    unready = frozenset(node.name for node in discovery.nodes if node.state == NOT_READY)
    if not (unready and observation.peer_lists):
        return frozenset()
    if table := observation.member_table:
        never_promoted = _find_left_out(seen).intersection(one.name for one in table.entries if one.awaits_vote)
        return unready.difference(table.running_member_names - never_promoted, (one.name for one in table.voters))
    ready = frozenset(node.name for node in discovery.nodes if node.state == READY)
    islands = find_islands(observation, plan)
    members = max(islands, key=lambda one: (len(one), not ready.isdisjoint(one)), default=())
    return unready.difference(members, (name for name, view in observation.views.items() if view.stopping))


def _find_left_out(seen: Sighting) -> set[str]:
    """Return the nodes that get no step until they are ready."""
    return {one.node for one in seen.plan.actions_of_kind(KEEP) if one.reason == Reason.NOT_READY}


def describe_outsider(name: str, since: str, seen: Sighting) -> str:
    text = (
        f"{name} is listed, but is not ready and has not been a working member since {since}. Look for the cause in "
        "its log, or remove it from the source"
    )
    if name in _find_left_out(seen):
        return f"{text}. If it has to be added before it can become ready, {INCLUDE_NOT_READY}"
    return text


def identify_pods(seen: Sighting) -> dict[str, str]:
    """Return the UID of each listed node that is a pod. Unlike the pod's name, the UID is never reused."""
    return {node.name: str(uid) for node in seen.discovery.nodes if (uid := node.attributes.get("pod_uid"))}
