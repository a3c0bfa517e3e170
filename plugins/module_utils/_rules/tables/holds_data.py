# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The members keep one table of all of them, and hold data of which others may have no copy.

A node joins by itself, and loses what it had: so only one that has nothing does, as :class:`JoinsAloneRules` has it. A
member leaves as :class:`VotingRules` has it, and only if nothing is lost with it that nobody else has.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Iterator, Optional

from ..._model.member_table import MemberTable
from ..._model.nodes import COMPLETE, Discovery
from ..._model.observation import Observation
from ..._model.plan import CONNECT, Action
from ..._model.reasons import Operation, Reason
from ..base import Obstacle, is_loss_accepted, last_replica_obstacle, refuse_connect
from ..links.joins_alone import JoinsAloneRules
from .voting import VotingRules, member_to_call

_JOINS = JoinsAloneRules(reversible=False)


@dataclass(frozen=True)
class DataTableRules(VotingRules):
    """
    accept_loss: the option of the policy.
    replicated: what members hold replicas of, for messages.
    """

    accept_loss: tuple[str, ...] = ()
    replicated: str = "data"

    def additions(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> Iterator[Action]:
        for action in _JOINS.additions(discovery, observation, wanted, staying):
            obstacle = None
            if action.kind == CONNECT:
                obstacle = (
                    self.removal_blocker(observation)
                    or self._is_last(action.node, observation)
                    or _obstacle(action.node, discovery, observation)
                )
            yield refuse_connect(action.node, *obstacle) if obstacle else action
        yield from self._copies(observation, wanted)

    def _copies(self, observation: Observation, wanted: frozenset[str]) -> Iterator[Action]:
        """Members that lack copies of what others have are joined once more, which gives them these."""
        table = observation.member_table
        detail = f"it has no copy of some {self.replicated}"
        for name in sorted(table.needs_replicas & wanted) if table else ():
            obstacle = self.removal_blocker(observation)
            if obstacle:
                yield refuse_connect(name, *obstacle)
            else:
                yield Action(CONNECT, name, Reason.MISSING, member_to_call(table, name), detail=detail)

    def operation(self, verb: str, node: str, table: Optional[MemberTable]) -> Operation:
        if verb != CONNECT:
            return Operation.FORGET
        return Operation.ADD_REPLICA if table and node in table.needs_replicas else Operation.JOIN

    def member_obstacle(self, name: str, observation: Observation) -> Optional[Obstacle]:
        return self._is_last(name, observation) or super().member_obstacle(name, observation)

    def _is_last(self, name: str, observation: Observation) -> Optional[Obstacle]:
        """Why the cluster would lose something with this member."""
        entry = observation.member_table.by_name.get(name) if observation.member_table else None
        return last_replica_obstacle(entry.sole_replicas, self.accept_loss) if entry else None

    def accepts_loss_of(self, copy: str) -> bool:
        """Whether the policy accepts the loss of something that only one member has."""
        return is_loss_accepted(copy, self.accept_loss)

    def _held_back(self, action: Action, observation: Observation) -> Optional[Obstacle]:
        if action.observer not in observation.views:
            return Obstacle(Reason.CHANGING, f"{action.observer}, which was to do it, gives no answer any more")
        if action.kind != CONNECT:
            return super()._held_back(action, observation)
        view, table = observation.views.get(action.node), observation.member_table
        lacks_copies = table and action.node in table.needs_replicas
        if not view or view.holds or (view.peers and not lacks_copies):
            return Obstacle(Reason.CHANGING, "by now it gives no answer, has data, or is in a cluster")
        return self.removal_blocker(observation)


def _obstacle(node: str, discovery: Discovery, observation: Observation) -> Optional[Obstacle]:
    """Why a node that has nothing does not join now."""
    table = observation.member_table
    if not table:
        return None
    if node in table.foreign_nodes:
        return Obstacle(Reason.OTHER_VERSION, table.foreign_nodes[node])
    if len(table.entries) > 1:
        return None
    unseen = [one.name for one in discovery.nodes if one.name not in observation.views]
    if unseen:
        return Obstacle(Reason.UNSEEN, f"{min(unseen)} does not answer, and may be the cluster to join")
    if discovery.status != COMPLETE:
        return Obstacle(Reason.PARTIAL, "the source did not list all nodes, and another one may be the cluster to join")
    return None
