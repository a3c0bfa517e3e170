# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds nodes to a RabbitMQ cluster, adds queue replicas on them, and removes (forgets) members.

Each step is one Erlang script in ``scripts/``. The broker finishes a script even if the run that sent it is killed.
"""

import asyncio
from collections.abc import Callable, Sequence, Set
from typing import Any, cast

from ..._erldist.terms import Atom
from ..._model.findings import Code
from ..._model.names import abbreviate_names
from ..._model.nodes import Node
from ..._model.outcomes import Done, Failed, Outcome, Pending
from ..._model.plan import PRUNE, Action
from ..beam.members import BeamMembers
from ..beam.paths import explain_failed_link
from ..common.polling import poll_until
from .change_results import FailedOrUnknown, data_loss_failure, is_already_forgotten, parse_change_failure
from .cluster_queries import ClusterQueries
from .clusters import NodesGroupedByCluster
from .generated_scripts import ADD_REPLICAS, FORGET, FORGET_EMPTIED, HAND_ON, JOIN, REMOVE_REPLICAS
from .messages import describe_blocked_hand_on, describe_definitions_left_out
from .options import CHANGE_TIMEOUT
from .releases import find_untested
from .replies import KHEPRI, RUNNING, RabbitNodeStatus, parse_hand_on_obstacles, parse_queue_names
from .script_parts import build_script_call, seconds_to_milliseconds
from .settings import measure_room

_WAIT = seconds_to_milliseconds(120.0)
"""Milliseconds to wait for each remote call made by a script that changes the cluster."""
_REPLICAS = 10.0
"""Seconds for new replicas to start voting."""


class MembershipChanger:
    """Performs the planned changes to a RabbitMQ cluster's membership.

    ``warnings``: what the finished steps have left undone.

    :param grow: whether members get replicas of all quorum queues and streams.
    :param may_lose: returns True if the policy accepts the loss of a given queue or stream.
    """

    def __init__(
        self, members: BeamMembers, queries: ClusterQueries, grow: bool, may_lose: Callable[[str], bool]
    ) -> None:
        self._members = members
        self._queries = queries
        self._grow = grow
        self._may_lose = may_lose
        self._layout_before_hand_on: NodesGroupedByCluster | None = None
        self.warnings: list[str] = []

    async def perform_action(self, action: Action, layout: NodesGroupedByCluster, staying: Set[str]) -> Outcome:
        """Perform one planned action. The caller then verifies the result on all members.

        :param layout: the nodes of the last observation, grouped into clusters.
        :param staying: the nodes that may take the replicas of a member that leaves.
        :raises BadRpc: a script failed on a member.
        :raises UnreachableError: a member did not respond to a call.
        """
        member = layout.statuses_of_confirmed_members.get(str(action.observer))
        involved = {str(action.observer), action.node} & layout.statuses_of_responding_nodes.keys()
        if not member or not all(map(self._members.is_responding, involved)):
            return Failed(f"{action.observer} or {action.node} no longer responds")
        if action.kind == PRUNE:
            outcome = await self._hand_on_and_remove(action.node, member, layout, staying)
        else:
            outcome = await self._add_node_to_cluster(action.node, member, layout, staying)
        is_cut_off = isinstance(outcome, Failed) and outcome.code == Code.PEER_UNREACHABLE
        if is_cut_off and self._members.is_responding(action.node):
            others = sorted(layout.running_member_names - {member.observer, action.node})
            tests = (explain_failed_link(self._members, one, action.node) for one in (member.observer, *others))
            return next(filter(None, await asyncio.gather(*tests)), outcome)
        return outcome

    async def _add_node_to_cluster(
        self, node: str, member: RabbitNodeStatus, layout: NodesGroupedByCluster, staying: Set[str]
    ) -> Outcome:
        joins = node not in layout.statuses_of_confirmed_members
        if joins:
            problem = await self._forget_other_wiped_members(node, member, layout, staying)
            problem = problem or await self._join_cluster(node, member, layout)
            if problem:
                return problem
            lone = layout.responding[node]
            self.warnings += describe_definitions_left_out(
                node, layout.imports_that_differ(lone), layout.users_with_own_password(lone)
            )
        running = layout.running_member_names | {node}
        grows = self._grow and node not in layout.drained_members
        inputs = {"listed": member.members | {node}, "store": Atom(member.store), "grow": grows}
        repairs = not find_untested(layout.responding[name] for name in running)
        result = await self._run_change_script(member.observer, ADD_REPLICAS, node, running, repairs=repairs, **inputs)
        failure = parse_change_failure(result, member.observer)

        async def has_replicas() -> bool:
            status = await self._queries.read_replica_status(member, running, {node}, unfit=layout.drained_members)
            # Waiting does not restore a replica that a queue without a quorum has lost.
            return not status.lacking and all(
                one.node != node or one.problem in ("lost", "left_over") for one in status.problems
            )

        if await poll_until(has_replicas, _REPLICAS):
            if failure and result != "aborted":
                self.warnings.append(f"{node} has its replicas, but the step did not finish: {failure.reason}")
            return Done()
        if failure and not joins:  # after a join, the next round repeats the script
            return failure
        return Pending("some queues or streams have no working replica on the node yet", "replicating", is_change=joins)

    async def _join_cluster(
        self, node: str, member: RabbitNodeStatus, layout: NodesGroupedByCluster
    ) -> FailedOrUnknown | None:
        # RabbitMQ resets the node even if the member that it should join does not run.
        if (await self._read_node_status(member.observer)).state != RUNNING:
            return Failed(f"RabbitMQ no longer runs on {member.observer}")
        # Also for a node that the members do not list: an interrupted run may have left its replicas behind.
        problem = await self._remove_replicas(node, member, layout)
        if problem:
            return problem
        result = await self._run_change_script(
            node,
            JOIN,
            node,
            layout.running_member_names,
            seed=Atom(member.observer),
            is_listed=node in member.peers and member.store != KHEPRI,
            compared=list(layout.statuses_of_responding_nodes[node].fingerprints),
            timeout=_WAIT,
        )
        return parse_change_failure(result, node)

    async def _remove_replicas(
        self, node: str, member: RabbitNodeStatus, layout: NodesGroupedByCluster, leaves: bool = False
    ) -> FailedOrUnknown | None:
        """Remove a node from the replica lists of the queues whose data the node has lost."""
        inputs = {"leaves": leaves, "store": Atom(member.store), "timeout": _WAIT}
        running = layout.running_member_names
        result = await self._run_change_script(member.observer, REMOVE_REPLICAS, node, running, **inputs)
        return parse_change_failure(result, member.observer)

    async def _forget_other_wiped_members(
        self, node: str, member: RabbitNodeStatus, layout: NodesGroupedByCluster, staying: Set[str]
    ) -> FailedOrUnknown | None:
        """Remove all other members that lost their disks, because Mnesia would confuse the joining node with them."""
        for other in sorted(layout.wiped_members - {node}) if member.store != KHEPRI else ():
            problem = await self._forget_wiped_member(other, member, layout, other not in staying)
            if problem:
                first = f"{other} lost its disk and must be removed from the cluster first, which did not succeed"
                return type(problem)(f"{first}: {problem.reason}")
        return None

    async def _forget_wiped_member(
        self, node: str, member: RabbitNodeStatus, layout: NodesGroupedByCluster, leaves: bool
    ) -> FailedOrUnknown | None:
        view = await self._read_node_status(node)
        if view.state != RUNNING or view.peers:
            return Failed("the node has stopped or joined a cluster since it was checked")
        if view.data:
            return Failed(
                "the node has received messages since the step was planned. Consume them or move them to the cluster"
            )
        problem = self._check_for_data_loss(
            await self._queries.find_queues_at_risk(member, layout.running_member_names, node, is_emptied=True)
        )
        problem = problem or await self._remove_replicas(node, member, layout, leaves)
        if problem:
            return problem
        result = await self._run_change_script(member.observer, FORGET_EMPTIED, node, layout.running_member_names)
        return None if is_already_forgotten(result) else parse_change_failure(result, member.observer)

    async def _hand_on_and_remove(
        self, node: str, member: RabbitNodeStatus, layout: NodesGroupedByCluster, staying: Set[str]
    ) -> Outcome:
        """Give a running member's replicas to other members, or remove the member if that is done."""
        running = layout.running_member_names
        if node not in running:
            return await self._remove_member(node, member, layout)
        room = [(Atom(name), size) for name, size in measure_room(layout.statuses_of_confirmed_members)]
        inputs = {"listed": member.members & staying, "heirs": (running & staying) - layout.drained_members}
        result = await self._run_change_script(
            member.observer, HAND_ON, node, running, room=room, grow=self._grow, **inputs
        )
        match result:
            case tuple(("blocked", rows)):
                obstacles = parse_hand_on_obstacles(rows)
                return Failed(describe_blocked_hand_on(obstacles, layout.statuses_of_confirmed_members))
            case tuple((_, added, behind_rows, unplaced_rows)):
                behind, unplaced = parse_queue_names(behind_rows), parse_queue_names(unplaced_rows)
            case _:
                return parse_change_failure(result, member.observer) or Failed("the member's reply is malformed")
        if added:
            self._layout_before_hand_on = layout
            return Pending("the member hands on its replicas", f"handed on {added} replicas", is_partial=True)
        if behind:
            reason = f"the member stays until the other replicas of {abbreviate_names(behind)} run and have caught up"
            return Pending(reason, "replicating")
        if layout is self._layout_before_hand_on:  # that took time, so the removal needs a new discovery and plan
            return Pending("the member has handed on its replicas, and the next round removes it", "replicating")
        outcome = await self._remove_member(node, member, layout)
        if unplaced and isinstance(outcome, Done):
            self.warnings.append(
                f"no member could take the replicas of {node}, so {abbreviate_names(unplaced)} can tolerate one "
                "failure less. They get a new replica once a member joins"
            )
        return outcome

    async def _remove_member(self, node: str, member: RabbitNodeStatus, layout: NodesGroupedByCluster) -> Outcome:
        lost = await self._queries.find_queues_at_risk(member, layout.running_member_names, node)
        problem = self._check_for_data_loss(lost)
        if problem:
            return problem
        result = await self._run_change_script(
            member.observer,
            FORGET,
            node,
            layout.running_member_names,
            store=Atom(member.store),
            is_running=node in layout.statuses_of_responding_nodes,
            restores=not self._grow,
            accepted_loss=[queue.encode() for queue in lost],
            timeout=_WAIT,
        )
        problem = None if is_already_forgotten(result) else parse_change_failure(result, member.observer)
        return problem or Done()

    def _check_for_data_loss(self, lost: Sequence[str]) -> FailedOrUnknown | None:
        unaccepted = [queue for queue in lost if not self._may_lose(queue)]
        return data_loss_failure(unaccepted) if unaccepted else None

    async def _read_node_status(self, node: str) -> RabbitNodeStatus:
        return cast(RabbitNodeStatus, await self._members.try_read_peer_list(Node(node)))

    async def _run_change_script(self, on: str, script: str, node: str, members: frozenset[str], **inputs: Any) -> Any:
        """Run a script on the broker ``on`` to change ``node``, while holding a lock on all ``members``."""
        call = build_script_call(script, "the change", node=Atom(node), members=members, **inputs)
        return await self._members.call_member(on, call, CHANGE_TIMEOUT)
