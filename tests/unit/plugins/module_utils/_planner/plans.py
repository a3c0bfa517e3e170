# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builders and constants that the planner's tests share."""

import dataclasses
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    SILENT,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.exclusive import LeaveAndRejoinMeshRules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.joins_alone import SingleNodeJoinRules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.pairwise import ConnectEveryPairRules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.transitive import AutoConnectMeshRules

EXCLUSIVE = LeaveAndRejoinMeshRules(reversible=True, leaves_itself=True)
TRANSITIVE = AutoConnectMeshRules(reversible=True)
PAIRWISE = ConnectEveryPairRules(reversible=True)
IRREVERSIBLE = ConnectEveryPairRules(reversible=False)
JOINS_ALONE = SingleNodeJoinRules(reversible=False, leaves_itself=True, spreads=True)
AT_ONCE = Policy(scope=("app@*",), confirmations=1, max_prune="100%", min_nodes=0)


def name(number: int) -> str:
    return f"app@10.0.0.{number}"


def names(*numbers: int) -> frozenset[str]:
    return frozenset(name(number) for number in numbers)


def discovered(*numbers: int) -> Discovery:
    return Discovery.complete([Node(name(number)) for number in numbers])


def mesh(*islands: tuple[int, ...], synced: bool = False) -> Observation:
    """Build an observation of fully linked islands in which every node responds."""
    views = {}
    for island in islands:
        for number in island:
            peers = names(*island) - {name(number)}
            views[name(number)] = View(name(number), peers, peers if synced else None)
    return Observation(views)


def without(observation: Observation, *numbers: int) -> Observation:
    views = {key: view for key, view in observation.views.items() if key not in names(*numbers)}
    return Observation(views, {key: Unreachable("connection refused") for key in names(*numbers)})


def seen_down(observation: Observation, *numbers: int) -> Observation:
    """Make these nodes unreachable, and have the responding members report them as down."""
    left = without(observation, *numbers)
    views = {
        key: dataclasses.replace(view, down=view.peers & names(*numbers)) if view.peers else view
        for key, view in left.views.items()
    }
    return Observation(views, left.unreachable)


def lettered(links: str, **changes: dict) -> Observation:
    """Build an observation of nodes that are named by letters. ``abc`` is a full mesh, and in ``a>b`` only a lists b.

    :param changes: further fields of a node's view.
    """
    peers: dict[str, set[str]] = {node: set() for node in links if node.isalpha()}
    for group in links.split():
        for node in group[0] if ">" in group else group:
            peers[node] |= set(group) - {node, ">"}
    return Observation({node: View(node, frozenset(peers[node]), **changes.get(node, {})) for node in peers})


def table(running: str, silent: str = "", dead: str = "", replicas: str = "", **fields: Any) -> Observation:
    """Build an observation of a member table whose members have a letter as their name and ID.

    :param fields: further fields of the table or, under a member's letter, of that member.
    """
    groups = ((running, RUNS, True), (silent, SILENT, True), (dead, DEAD, True), (replicas, RUNS, False))
    entries = tuple(
        MemberEntry(one, one, state, voter=votes)._replace(**fields.pop(one, {}))
        for group, state, votes in groups
        for one in group
    )
    lists = {one: frozenset(running + silent + dead + replicas) - {one} for one in running + silent + replicas}
    return Observation({}, {}, MemberTable("test", entries, member_lists=lists, **fields))


def listing(nodes: str) -> Discovery:
    return Discovery.complete([Node(letter) for letter in nodes])
