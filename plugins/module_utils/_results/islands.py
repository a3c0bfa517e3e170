# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives the links and islands that results show. No plan depends on them."""

from collections.abc import Mapping, Sequence, Set

from .._model.graph import find_connected_groups
from .._model.observation import Observation, View
from .._model.plan import Plan

type Islands = Sequence[Sequence[str]]
BOTH, ONE_END, NONE, UNKNOWN = "both", "one", "none", "unknown"


def links_to_report(observation: Observation) -> Mapping[str, View]:
    """Return each node's links. In a member table, full members that list each other are linked."""
    down = observation.down
    return observation.views or {
        name: View(name, peers, down=peers & down) for name, peers in observation.peer_lists.items() if name not in down
    }


def find_islands(observation: Observation, plan: Plan) -> Islands:
    """Return the groups of connected nodes among the nodes that the plan manages, the largest first."""
    return find_connected_groups(links_to_report(observation), plan.managed)


def find_link_state(one: str, other: str, peers: Mapping[str, Set[str]]) -> str:
    """Return the state of the link between two nodes, given the peers of each node that responded.

    The state is BOTH if each of them reports the link, ONE_END if they disagree, and NONE if the link is not
    reported. It is UNKNOWN if neither node responded.
    """
    listed = [b in peers[a] for a, b in ((one, other), (other, one)) if a in peers]
    if not listed:
        return UNKNOWN
    if all(listed):
        return BOTH
    return ONE_END if any(listed) else NONE
