# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules for a mesh in which every pair of nodes must be connected explicitly.

They apply to custom connect commands, and to members that do not connect to their peers' peers.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import repeat

from ..._model.findings import Code, Refusal
from ..._model.graph import find_connected_groups
from ..._model.names import natural_sorted
from ..._model.nodes import Discovery
from ..._model.observation import Observation, View
from ..._model.plan import CONNECT, Action
from ..._model.reasons import Reason
from ..base import Rules, refuse_connect_for

_NODE_FIELD_INDEX = Action._fields.index("node")


class ConnectEveryPairRules(Rules):
    def plan_additions(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> Iterator[Action]:
        if not observation.silent_members:  # links cannot synchronise until such a member returns or is dropped
            yield from self._refuse_connects_while_syncing(wanted, observation)
        answering = sorted(wanted & frozenset(observation.views))
        yield from self._connect_answering(answering, observation)
        for node in sorted(wanted - frozenset(observation.views)):
            if not answering:
                yield refuse_connect_for(node, Refusal.from_template("links.no_member"))
            observers = [name for name in answering if node not in observation.views[name].connected_peers]
            yield from self._connect_unreachable(node, observers, observation)

    def _connect_answering(self, answering: Sequence[str], observation: Observation) -> Iterator[Action]:
        return connect_pairs(answering, observation.views)

    def _connect_unreachable(self, node: str, observers: Sequence[str], observation: Observation) -> Iterator[Action]:
        return plan_connects_for_unreachable_node(node, observers, observation)

    def _predict_automatic_links(self, views: Mapping[str, View], gone: frozenset[str]) -> Mapping[str, View]:
        """Return the members' links unchanged, because in a pairwise mesh members never add links by themselves."""
        return views


class ConnectFromMembersRules(ConnectEveryPairRules):
    """For a user's function ``connect``, which runs on an existing member, and may erase the node that it adds.

    Two new nodes are linked in a later round, when one of them is a member.
    """

    def _connect_unreachable(self, node: str, observers: Sequence[str], observation: Observation) -> Iterator[Action]:
        if observers:
            yield refuse_connect_for(node, Refusal.from_template("links.may_be_member"))

    def _connect_answering(self, answering: Sequence[str], observation: Observation) -> Iterator[Action]:
        views, later, known = observation.views, set(answering), observation.known_members
        island = _select_main_island(frozenset(answering), observation)
        unread = known.intersection(observation.unreachable) - observation.members
        if len(unread) > len(known.intersection(island)):
            refusal = Refusal.from_template("links.may_be_cluster", unread=natural_sorted(unread))
            yield from (refuse_connect_for(name, refusal) for name in sorted(later.difference(island)))
            return
        for name in sorted(later.intersection(island), key=partial(_rank_as_member, observation)):
            later.remove(name)
            yield from _build_connect_actions(sorted(later - views[name].connected_peers), name, views[name])
            for one in sorted(later & views[name].connected_peers):
                if name not in views[one].connected_peers:  # it may have lost its data, and must not make the call
                    yield Action(CONNECT, one, Reason.MISSING, name, detail=f"it does not list {name}")


def _select_main_island(listed: frozenset[str], observation: Observation) -> Sequence[str]:
    """Return the island with the most members of earlier runs, then with the most listed nodes, then the oldest."""

    def rank(island: Sequence[str]) -> tuple[int, int, tuple[bool, float, int, str]]:
        own = listed.intersection(island)
        oldest = min(_rank_as_member(observation, name) for name in own)
        return -len(observation.known_members.intersection(island)), -len(own), oldest

    islands = find_connected_groups(observation.views, observation.members)
    return min((one for one in islands if not listed.isdisjoint(one)), key=rank, default=())


def _rank_as_member(observation: Observation, name: str) -> tuple[bool, float, int, str]:
    links = len(observation.views[name].connected_peers)
    return name not in observation.known_members, -observation.uptimes.get(name, 0.0), -links, name


def connect_pairs(answering: Sequence[str], views: Mapping[str, View]) -> Iterator[Action]:
    """Yield one connect action for each missing link, spreading the calls evenly over the members."""
    all_nodes = frozenset(answering)
    for row, name in enumerate(answering):
        view = views[name]
        lacking = all_nodes - view.connected_peers - {name}
        if lacking:
            # If two nodes lack each other, only one makes the call: the earlier node if they are an even number of
            # places apart, otherwise the later node. Each node thus initiates about half of its links.
            callees = [*answering[(row + 1) % 2 : row : 2], *answering[row + 2 :: 2]]
            others = [peer for peer in lacking.difference(callees) if name in views[peer].connected_peers]
            yield from _build_connect_actions(
                [peer for peer in callees if peer in lacking] + sorted(others), name, view
            )


def plan_connects_for_unreachable_node(
    node: str, observers: Sequence[str], observation: Observation
) -> Iterator[Action]:
    """Yield connect actions for a node that the controller cannot reach, because the members may still reach it.

    If the node seems frozen (it accepted the controller's connection but never responded), yield a refusal instead.
    """
    why = observation.unreachable.get(node)
    if why and why.silent and observers:
        template = "links.not_queried" if why.code == Code.NOT_QUERIED else "links.frozen"
        yield refuse_connect_for(node, Refusal.from_template(template))
        return
    for observer in observers:
        yield _build_connect_action(node, observer, observation.views[observer])


def _build_connect_action(node: str, observer: str, view: View) -> Action:
    detail = f"{observer} reports it unreachable" if node in view.down else f"{observer} does not list it"
    return Action(CONNECT, node, Reason.MISSING, observer, detail=detail)


def _build_connect_actions(nodes: Sequence[str], observer: str, view: View) -> Iterable[Action]:
    """Build the actions that connect the member ``observer`` to each node. Optimised for very large meshes."""
    if view.down:
        return [_build_connect_action(node, observer, view) for node in nodes]
    template = _build_connect_action("", observer, view)
    columns = [repeat(value) if index != _NODE_FIELD_INDEX else nodes for index, value in enumerate(template)]
    return map(partial(tuple.__new__, Action), zip(*columns, strict=False))
