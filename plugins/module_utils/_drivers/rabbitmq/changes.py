# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes the membership of RabbitMQ."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import AbstractSet, Callable, Collection, Optional, Union, cast

from ..._model.nodes import Node
from ..._model.outcomes import Done, Failed, Outcome, Pending, Unknown
from ..._model.plan import PRUNE, Action
from ..common.beam.members import BeamMembers
from ..common.polling import poll_until
from .cluster_queries import at_risk_call, at_risk_in, replica_status_call, replica_status_in
from .joining import forget_emptied_call, join_call, join_problem
from .leaving import forget_call, forget_problem, lost_problem
from .replicas import add_replicas_call, clear_pending_replicas_call, remove_replicas_call, remove_replicas_problem
from .replies import KHEPRI, RabbitView
from .script_parts import is_undecided
from .table_builder import Views, emptied

_Problem = Union[Failed, Unknown]
_CHANGE = 300.0
"""Seconds for a call that changes something; a node without data takes 3 to 9 to join."""
_WAIT = 120.0
"""Seconds for what such a call waits for on another node, such as its stop."""
_REPLICAS = 10.0
"""Seconds for new replicas to show."""


class Changes:
    """Joins and removes members.

    :param grow: whether members get replicas of all quorum queues and streams.
    :param may_lose: whether the policy accepts the loss of a queue or a stream.
    """

    def __init__(self, members: BeamMembers, grow: bool, may_lose: Callable[[str], bool]) -> None:
        self._members = members
        self._grow = grow
        self._may_lose = may_lose

    async def make(self, action: Action, views: Views) -> Outcome:
        """Perform one action. The driver verifies it on all members.

        :param views: the views from which the action was planned.
        :raises BadRpc: a call failed on a member.
        :raises UnreachableError: a call got no answer.
        """
        member = views.get(str(action.observer))
        if not member or not all(map(self._members.answers, {member.observer, action.node} & views.keys())):
            return Failed(f"{action.observer} or {action.node} gives no answer any more")
        return await (self._prune if action.kind == PRUNE else self._join)(action.node, member, views)

    async def _join(self, node: str, member: RabbitView, views: Views) -> Outcome:
        joins = member.observer not in views[node].peers
        members = _running(member, views)
        problem = await self._forget_others(node, member, views) if joins and member.store != KHEPRI else None
        problem = problem or (await self._join_cluster(node, member, members) if joins else None)
        if problem:
            return problem
        await self._members.call(member.observer, add_replicas_call(node, members, self._grow), _CHANGE)
        if await poll_until(partial(self._has_replicas, node, member.observer), _REPLICAS):
            return Done()
        return Pending("some queues or streams have no copy on it yet", "copies are made", is_change=joins)

    async def _join_cluster(self, node: str, member: RabbitView, members: Collection[str]) -> Optional[_Problem]:
        # A node resets itself even if the member that it should join does not run.
        await self._members.view(Node(member.observer))
        # Even if the node is not listed: an interrupted run may have left its replicas behind.
        problem = await self._remove_replicas(node, member, members)
        if problem:
            return problem
        is_still_listed = node in member.peers and member.store != KHEPRI
        answer = await self._members.call(node, join_call(member.observer, members, is_still_listed, _WAIT), _CHANGE)
        return _not_done(join_problem(answer), answer)

    async def _remove_replicas(self, node: str, member: RabbitView, members: Collection[str]) -> Optional[_Problem]:
        """Remove from their queues the replicas that a node has lost."""
        answer = await self._members.call(member.observer, remove_replicas_call(node, members, member.store), _CHANGE)
        return _not_done(remove_replicas_problem(answer), answer)

    async def _has_replicas(self, node: str, member: str) -> bool:
        return not replica_status_in(
            await self._members.call(member, replica_status_call(frozenset({node}), self._grow))
        ).lacking

    async def _prune(self, node: str, member: RabbitView, views: Views) -> Outcome:
        lost = at_risk_in(await self._members.call(member.observer, at_risk_call(node)))
        refused = self._refused(lost)
        if refused:
            return refused
        members = _running(member, views)
        call = forget_call(node, members, member.store, node in views, lost, _WAIT)
        answer = await self._members.call(member.observer, call, _CHANGE)
        problem = _not_done(forget_problem(answer), answer)
        if problem:
            return problem
        await self._members.call(member.observer, clear_pending_replicas_call(node, members), _CHANGE)
        return Done()

    def _refused(self, lost: Collection[str]) -> Optional[Failed]:
        refused = [one for one in lost if not self._may_lose(one)]
        return Failed(lost_problem(refused)) if refused else None

    async def _forget_others(self, node: str, member: RabbitView, views: Views) -> Optional[_Problem]:
        """Forget all other members that lost their disks, because Mnesia would confuse the node with them."""
        lost = emptied(views, member)
        for one in sorted(lost - {node}):
            problem = await self._forget_emptied(one, member, _running(member, views), lost)
            if problem:
                return replace(problem, reason=f"{one} lost its disk too, and cannot be forgotten: {problem.reason}")
        return None

    async def _forget_emptied(
        self, node: str, member: RabbitView, members: Collection[str], lost: frozenset[str]
    ) -> Optional[_Problem]:
        view = cast(RabbitView, await self._members.view(Node(node)))
        if view.peers or view.data:
            return Failed("by now it lists other members, or has data")
        refused = self._refused(at_risk_in(await self._members.call(member.observer, at_risk_call(node, lost))))
        problem = refused or await self._remove_replicas(node, member, members)
        if problem:
            return problem
        answer = await self._members.call(member.observer, forget_emptied_call(node, members), _CHANGE)
        return _not_done(join_problem(answer), answer)


def _running(member: RabbitView, views: Views) -> AbstractSet[str]:
    """Return the members of this member's cluster that responded, including itself."""
    return (member.peers | {member.observer}) & views.keys()


def _not_done(problem: Optional[str], answer: object) -> Optional[_Problem]:
    if not problem:
        return None
    return Unknown(problem) if is_undecided(answer) else Failed(problem)
