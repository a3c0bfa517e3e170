# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One change of the list of members, by a call on one of them."""

from __future__ import annotations

import asyncio
import contextlib
from typing import Awaitable, Callable

from ..._model.errors import UnreachableError
from ..._model.nodes import Node
from ..._model.outcomes import Done, Failed, Outcome, Pending, Unknown
from ..._model.plan import Action
from ..common.polling import until
from .gateway import NOT_FOUND, UNAVAILABLE, Gateway, NotConnected, Refused
from .members import EtcdMembers
from .replies import Listed, list_in, status_in
from .table_builder import start_advice, start_of

_UNHEALTHY_TIMEOUT = 8.0
"""Seconds in which etcd may call its cluster unhealthy: members have to be connected for 5 s before a change."""
_CATCHES_UP = 30.0
"""Seconds for a newcomer to catch up before it is left to a later run; one with little data takes 0.2 s."""
_POLL = 0.25
_REFUSED = (3, 5, 7, 9, 12, 16)
"""Codes of gRPC that say that nothing was done. The others may come while a change is still on its way."""
_NOT_BEGUN = ("unhealthy cluster", "no leader", "not supported for learner", "not enough started members")
"""What etcd says where it has not begun, although the code may mean anything."""
_BEHIND = "in sync with leader"


async def add(members: EtcdMembers, action: Action, node: Node) -> Outcome:
    """Put a node that does not run on the list, without a vote: one that never starts then costs nobody a quorum."""
    try:
        url = members.peer_url(node)
    except ValueError as error:
        return Failed(str(error))

    async def call(gateway: Gateway) -> Outcome:
        answer = await gateway.call("cluster/member/add", members.seconds, peerURLs=[url], isLearner=True)
        todo = start_advice(start_of(list_in(answer), url, action.node, members.ports(node).client))
        return Pending(todo, "it is on the list and has not started", is_change=True)

    return await _changed(members, action, call)


async def promote(members: EtcdMembers, action: Action, member: Listed) -> Outcome:
    """Give a vote to a member that has caught up."""
    deadline = asyncio.get_running_loop().time() + _CATCHES_UP

    async def call(gateway: Gateway) -> Outcome:
        while True:
            try:
                await gateway.call("cluster/member/promote", members.seconds, ID=str(member.id))
                return Done()
            except Refused as refused:
                if _BEHIND not in str(refused):
                    raise
                if asyncio.get_running_loop().time() > deadline:
                    return Pending("it is still behind the leader, and gets its vote once it has caught up")
            await asyncio.sleep(_POLL)

    outcome = await _changed(members, action, call)
    if isinstance(outcome, Done):
        # Until the member has heard of its vote, it would count as a silent voter and hold up the next newcomer.
        with contextlib.suppress(UnreachableError, Refused, ValueError, KeyError):
            await until(lambda: _votes(members.gateway(action.node), members.seconds), members.seconds)
    return outcome


async def remove(members: EtcdMembers, action: Action, member: Listed) -> Outcome:
    """Take a member off the list, on all that stay. If it runs, it ends by itself."""

    async def call(gateway: Gateway) -> Outcome:
        try:
            await gateway.call("cluster/member/remove", members.seconds, ID=str(member.id))
        except Refused as refused:
            if refused.code != NOT_FOUND:
                raise
        try:
            if await until(lambda: _is_off(gateway, member, members.seconds), members.seconds):
                return Done()
        except (UnreachableError, Refused) as error:
            return Unknown(str(error))
        return Unknown(f"{action.observer} still lists it")

    return await _changed(members, action, call)


async def transfer_leadership(members: EtcdMembers, leader: str, to: Listed) -> None:
    """Have another member lead before the leader goes, so that nobody has to wait for an election.

    :raises Refused: it is no longer the leader, or the other one is not ready.
    """
    await members.gateway(leader).call("maintenance/transfer-leadership", members.seconds, targetID=str(to.id))


async def _votes(gateway: Gateway, seconds: float) -> bool:
    return not status_in(await gateway.call("maintenance/status", seconds)).learner


async def _is_off(gateway: Gateway, member: Listed, seconds: float) -> bool:
    return member.id not in {one.id for one in list_in(await gateway.call("cluster/member/list", seconds))}


async def _changed(members: EtcdMembers, action: Action, call: Callable[[Gateway], Awaitable[Outcome]]) -> Outcome:
    """The outcome of a change. A request that got no answer may be carried out later."""
    deadline = asyncio.get_running_loop().time() + _UNHEALTHY_TIMEOUT
    while True:
        try:
            return await call(members.gateway(str(action.observer)))
        except Refused as refused:
            is_refused = refused.code in _REFUSED or any(text in str(refused) for text in _NOT_BEGUN)
            if not is_refused:
                return Unknown(f"etcd does not say what became of it: {refused}")
            if refused.code != UNAVAILABLE or asyncio.get_running_loop().time() > deadline:
                return Failed(f"etcd refuses it: {refused}")
        except NotConnected as error:
            return Failed(error.reason)
        except (UnreachableError, ValueError) as error:
            return Unknown(str(error))
        await asyncio.sleep(_POLL)
