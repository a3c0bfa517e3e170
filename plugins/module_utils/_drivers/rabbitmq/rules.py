# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of RabbitMQ, where a member may hold the only replica of a queue. No I/O.

A node loses its contents when it joins, so the driver reports which nodes may join. A member is removed only if the
cluster keeps its quorum and loses no data.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import NamedTuple

from ..._model.findings import Refusal
from ..._model.member_table import MemberEntry, MemberTable
from ..._model.names import abbreviate_names
from ..._model.nodes import COMPLETE, Discovery
from ..._model.observation import Observation
from ..._model.plan import CONNECT, Action
from ..._model.reasons import Operation, Reason
from ..._rules.base import refuse_connect, refuse_connect_for
from ..._rules.doubts import Doubt, is_data_loss_accepted, refuse_doubts, why_removal_would_lose_data
from ..._rules.tables.voting import VotingRules, choose_request_target


class QueueFacts(NamedTuple):
    """The ``driver_data`` of RabbitMQ's member table.

    ``needs_replicas``: the members that still need replicas.
    ``to_copy``: for a member, a sentence on how the user can copy its ``sole_replicas`` to other members.
    ``restorable``: the members that have lost a replica and can get it back now.
    ``must_wait``: for a running member, why the members that could take its replicas cannot do so now.
    ``passwords``: for a node that may join, the passwords that the cluster's would replace.
    """

    needs_replicas: frozenset[str]
    to_copy: Mapping[str, str]
    restorable: frozenset[str] = frozenset()
    must_wait: Mapping[str, str] = frozendict()
    passwords: Mapping[str, tuple[str, ...]] = frozendict()


@dataclass(frozen=True)
class RabbitRules(VotingRules):
    """The membership rules of RabbitMQ. ``accept_loss`` comes from ``policy``."""

    accept_loss: tuple[str, ...] = ()

    def plan_additions(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> Iterator[Action]:
        """Yield the actions that add eligible nodes to the cluster, and then add replicas to members that lack them."""
        table = observation.member_table
        if not table:
            yield from (refuse_connect(node, Reason.NO_ANSWER, "it does not respond") for node in sorted(wanted))
            return
        seed = next((entry.name for entry in table.running_voters if entry.name in wanted), None)
        for node in sorted(wanted):
            if node in table.unjoinable:
                yield refuse_connect_for(node, table.unjoinable[node])
            elif node in table.joinable:
                obstacle = self._why_node_may_not_join(node, seed, discovery, observation)
                join = Action(CONNECT, node, Reason.MISSING, seed, detail=f"{seed} does not list the node as running")
                yield refuse_connect_for(node, obstacle) if obstacle else join
            elif node not in table.by_name:
                yield refuse_connect(
                    node, Reason.NO_ANSWER, "the node is not a member, and cannot join until it responds"
                )
        for node in sorted((table.driver_data.needs_replicas & wanted).difference(table.unjoinable)):
            obstacle = self.why_all_removals_are_blocked(observation)
            detail = "some queues have no replica on this member"
            add_replicas = Action(CONNECT, node, Reason.MISSING, choose_request_target(table, node), detail=detail)
            yield refuse_connect_for(node, obstacle) if obstacle else add_replicas

    def next_operation_for_node(self, verb: str, node: str, table: MemberTable | None) -> Operation:
        if verb != CONNECT:
            return Operation.FORGET
        return Operation.ADD_REPLICA if table and node in table.driver_data.needs_replicas else Operation.JOIN

    def why_member_may_not_be_removed(self, name: str, observation: Observation) -> Refusal | None:
        table = observation.member_table
        if table and name in table.unremovable:
            return table.unremovable[name]
        return self._why_data_would_be_lost(name, observation) or super().why_member_may_not_be_removed(
            name, observation
        )

    def accepts_data_loss(self, name: str) -> bool:
        """Return True if the policy accepts the loss of this data, such as ``queue:shop/orders``."""
        return is_data_loss_accepted(name, self.accept_loss)

    def _why_running_member_must_stay(
        self, entry: MemberEntry, leaving: frozenset[str], table: MemberTable
    ) -> Refusal | None:
        """Apply ``min_tolerance`` to the members alone, so that a queue with few replicas does not lower it."""
        obstacle = super()._why_running_member_must_stay(entry, leaving, replace(table, data_tolerance=None))
        if obstacle:
            return obstacle
        if table.driver_data.restorable:
            # The removal would wait for the lost replica to catch up, and keep the step that restores it from starting.
            name = min(table.driver_data.restorable)
            return Refusal(f"this member will be removed once {name} has its lost replicas again", Reason.CHANGING)
        cause = table.driver_data.must_wait.get(entry.name)
        return Refusal(cause, Reason.MIN_TOLERANCE) if cause else None

    def _why_node_may_not_join(
        self, node: str, seed: str | None, discovery: Discovery, observation: Observation
    ) -> Refusal | None:
        """Return the reason, if any, why an empty node may not join the cluster through the member ``seed`` now."""
        obstacle = self.why_all_removals_are_blocked(observation) or self._why_data_would_be_lost(node, observation)
        if not obstacle and not seed:
            return Refusal(
                "the source lists no ready member that responds, so the node has no cluster to join", Reason.NO_ANSWER
            )
        return obstacle or _why_join_may_create_second_cluster(discovery, observation)

    def _why_data_would_be_lost(self, name: str, observation: Observation) -> Refusal | None:
        """Return an obstacle if removing this member, or resetting this node for its join, would lose data."""
        table = observation.member_table
        passwords = table.driver_data.passwords.get(name, ()) if table else ()
        cause = f"joining would replace {abbreviate_names(passwords)}, which was changed only on this node"
        if refusal := refuse_doubts([Doubt(cause, passwords)], self.accept_loss, Reason.LAST_COPY):
            return refusal
        if not table or name not in table.by_name:
            return None
        advice = table.driver_data.to_copy.get(name, "")
        advice = advice and f"The member can also leave without a loss. {advice}"
        return why_removal_would_lose_data(table.by_name[name].sole_replicas, self.accept_loss, advice)

    def _why_action_must_be_cancelled(self, action: Action, observation: Observation) -> Refusal | None:
        table = observation.member_table
        if not table or action.observer not in table.running_member_names:
            return Refusal(
                f"{action.observer}, the member chosen to make the change, no longer responds", Reason.CHANGING
            )
        if action.kind != CONNECT:
            return super()._why_action_must_be_cancelled(action, observation)
        if action.node in table.driver_data.needs_replicas and action.node in table.unjoinable:
            return table.unjoinable[action.node]
        if action.node not in table.joinable | table.driver_data.needs_replicas:
            return Refusal(
                "since the plan was made, the node has stopped responding, received data or joined a cluster",
                Reason.CHANGING,
            )
        return self.why_all_removals_are_blocked(observation) or self._why_data_would_be_lost(action.node, observation)


def _why_join_may_create_second_cluster(discovery: Discovery, observation: Observation) -> Refusal | None:
    """Return an obstacle if a join would create a new cluster although one may already exist.

    An unresponsive node may belong to an existing cluster. So may a node that an incomplete discovery left out.
    """
    if observation.member_table and len(observation.member_table.entries) > 1:
        return None
    unseen = discovery.names.difference(observation.views)
    if unseen:
        return Refusal(
            f"{min(unseen)} does not respond, and may belong to the cluster. No cluster is created until it responds "
            "or the source drops it",
            Reason.UNSEEN,
        )
    if discovery.status != COMPLETE:
        return Refusal(
            "the source did not list all nodes. No cluster is created until the list is complete, because a missing "
            "node may already be in a cluster",
            Reason.PARTIAL,
        )
    return None
