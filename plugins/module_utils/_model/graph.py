# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Graph algorithms on the links between cluster members. Results are sorted, so the input order does not matter."""

from collections.abc import Collection, Mapping

from .observation import View

_SAME_AGE = 10.0
"""Seconds by which the uptimes of nodes that were started together may differ."""


def find_connected_groups(views: Mapping[str, View], among: Collection[str]) -> tuple[tuple[str, ...], ...]:
    """Return the islands (groups of connected nodes), largest first and then by name.

    A link counts even if only one end reports it.

    :param among: the nodes to group. Only those that responded, or are linked to a node that responded, are included.
    """
    counted = frozenset(among)
    island_of: dict[str, set[str]] = {}
    for start in views:
        if start in counted and start not in island_of:
            island = _nodes_reachable_from(start, views, counted)
            # Links count in both directions, but a node visited earlier may not list the nodes that list it.
            known = {id(island_of[name]): island_of[name] for name in island if name in island_of}
            island.update(*known.values())
            island_of.update(dict.fromkeys(island, island))
    distinct = {id(island): island for island in island_of.values()}
    return tuple(sorted((tuple(sorted(island)) for island in distinct.values()), key=lambda one: (-len(one), one)))


def _nodes_reachable_from(start: str, views: Mapping[str, View], counted: frozenset[str]) -> set[str]:
    """Return the nodes that can be reached from ``start`` by following the reported links."""
    reached = {start}
    frontier = {start}
    while frontier and len(reached) < len(counted):
        frontier = set().union(*(views[name].connected_peers for name in frontier if name in views)) & counted
        frontier -= reached
        reached |= frontier
    return reached


def missing_links(views: Mapping[str, View], among: Collection[str]) -> dict[str, set[str]]:
    """Return the missing links, as a mapping from each node to its unlinked peers. Only responding nodes count.

    A link works if both nodes report it, and neither is still exchanging its initial state over it. A missing link is
    listed under both of its nodes. Fully connected nodes are omitted.
    """
    answering = frozenset(among) & frozenset(views)
    missing: dict[str, set[str]] = {}
    for name in answering:
        for peer in answering - views[name].established_peers - {name}:
            missing.setdefault(name, set()).add(peer)
            missing.setdefault(peer, set()).add(name)
    return missing


def missing_links_within_connected_groups(views: Mapping[str, View], among: Collection[str]) -> dict[str, set[str]]:
    """Return the missing links between nodes of the same island (group of connected nodes)."""
    missing: dict[str, set[str]] = {}
    for island in find_connected_groups(views, among):
        missing.update(missing_links(views, island))
    return missing


def select_youngest(names: Collection[str], uptimes: Mapping[str, float]) -> list[str]:
    """Return the nodes that were started together with the youngest one, or whose uptime is unknown."""
    youngest = min((uptimes[name] for name in names if name in uptimes), default=0.0)
    return [name for name in names if uptimes.get(name, youngest) <= youngest + _SAME_AGE]


def vertex_cover(missing: Mapping[str, Collection[str]], uptimes: Mapping[str, float]) -> tuple[str, ...]:
    """Return a small set of nodes that includes one end of every missing link (a greedy vertex cover).

    :param uptimes: among nodes that lack as many links, a young one is chosen, because it has less state to lose.
    """
    young = select_youngest(missing, uptimes)
    left = {name: set(peers) for name, peers in missing.items()}
    chosen = []
    while left:
        worst = max(left, key=lambda name: (len(left[name]), name in young, name))
        chosen.append(worst)
        for peer in left.pop(worst):
            left[peer].discard(worst)
            if not left[peer]:
                del left[peer]
    return tuple(chosen)
