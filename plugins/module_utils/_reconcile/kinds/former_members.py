# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides about former members that still run apart from the cluster, such as the old side of a blue/green deploy."""

from collections.abc import Iterator, Sequence, Set
from dataclasses import replace

from ..._model.findings import Code, Finding
from ..._model.nodes import COMPLETE, Discovery, Node
from ..._model.observation import Observation
from ..._model.policy import Policy
from ..._planner.candidates import undesired_members
from ..._state.topology_state import TopologyState

_RUN_APART = (
    "these former members still run, but are neither listed nor linked to the listed nodes, so each side has its own "
    "cluster-wide names and locks"
)
_NONE_LISTED = "these members still run, although the source lists no nodes"
_STOP_THEM = "Check the source. If it is right, stop them when they have drained"
_SET_HANDOVER = "To link both sides until then, set policy.handover_for"
_OTHER_COPY = (
    "lists the node and none of this run's nodes, so it may manage another cluster. If it is the same cluster, run "
    "that copy with the new list, or list both sides for one run"
)
_NO_HANDOVER = "They are not linked, because policy.handover_for is over, or they have other peers"


class FormerMembers:
    """The running former members. ``nodes``: those that neither another topology nor another copy lists.

    :param answering: the former members' names under which a node runs. It may have restarted since the last run.
    """

    def __init__(
        self,
        running: Sequence[Node],
        answering: Set[str],
        discovery: Discovery,
        state: TopologyState,
        policy: Policy,
    ) -> None:
        state.claims.check_other_topologies(answering if running else frozenset(), None, exact=True)
        owners = state.processes.find_foreign_nodes(discovery).owners
        self._claims = {name: f"{owner} {_OTHER_COPY}" for name, owner in owners.items()}
        self._claims |= {name: replace(one, nodes=(name,)).reason for name, one in state.claims.found.items()}
        self._own_names = answering - self._claims.keys()
        self._policy = policy
        self._knows_claims = not state.store.is_out_of_reach
        self._in_time = {
            one.name for one in running if state.processes.seconds_unlisted(one.name) < policy.handover_for
        }
        self.nodes = [node for node in running if node.name not in self._claims]

    @property
    def may_hand_over(self) -> bool:
        return self._knows_claims and any(node.name in self._in_time for node in self.nodes)

    def have_foreign_peers(self, observation: Observation, members: Set[str]) -> bool:
        """Return True if linking the former members would also bring in nodes that were never members."""
        names = {node.name for node in self.nodes}
        return any(
            observation.views[name].peers - self._own_names - members for name in names & observation.views.keys()
        )

    def describe(self, are_linked: bool, is_source_empty: bool) -> Iterator[Finding]:
        """Yield why former members stay apart. Another topology's nodes matter only if a handover is expected."""
        for name in self._in_time.intersection(self._claims):
            yield Finding(f"not linked for a handover: {self._claims[name]}", Code.FORMER_MEMBERS, nodes=(name,))
        names = tuple(node.name for node in self.nodes)
        if names and is_source_empty:
            yield Finding(_NONE_LISTED, Code.FORMER_MEMBERS, _STOP_THEM, nodes=names)
        elif names and not are_linked:
            remedy = f"{_STOP_THEM}. {_NO_HANDOVER if self._policy.handover_for else _SET_HANDOVER}"
            yield Finding(_RUN_APART, Code.FORMER_MEMBERS, remedy, nodes=names)


def describe_unrelated_list(discovery: Discovery, state: TopologyState, policy: Policy) -> Iterator[Finding]:
    """Yield why no handover follows a list that is new to the state. It may be a new side, or another cluster."""
    is_new = discovery.nodes and discovery.names.isdisjoint(state.store.state.known_nodes.processes)
    if not (policy.handover_for and is_new and discovery.status == COMPLETE):
        return
    foreign = state.processes.find_foreign_nodes(discovery)
    for owner in sorted({owner for name, owner in foreign.owners.items() if name not in foreign.shared}):
        yield Finding(
            f"policy.handover_for links no node of {owner}, whose list has none of this run's nodes",
            Code.OPTION_IGNORED,
            "If it manages another cluster, give the two topologies different names. If this is a blue/green deploy, "
            "list both sides for one run",
        )


def describe_handover(old_side: Sequence[Node], discovery: Discovery, after: Observation) -> Iterator[Finding]:
    """Yield the finding that names the linked former members. A connect's step names only one node of an island."""
    linked = undesired_members(discovery, after).intersection(node.name for node in old_side)
    if linked:
        cause = "not in the source, and linked to the listed nodes for a handover (policy.handover_for)"
        yield Finding(cause, Code.OLD_SIDE_LINKED, nodes=tuple(sorted(linked)))
