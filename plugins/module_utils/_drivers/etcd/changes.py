# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operations on etcd's member list, and the classes of their errors."""

from __future__ import annotations

import asyncio
import contextlib
from typing import Union

from ..._model.errors import UnreachableError
from ..._model.outcomes import Done, Failed, Outcome, Pending, Unknown
from ..common.member_lists import Member
from ..common.polling import until
from ..table_driver import Retry, Step
from .gateway import NOT_FOUND, UNAVAILABLE, Gateway, NotConnected, Refused
from .members import EtcdMembers
from .replies import decimal, list_in, status_in
from .table_builder import start_advice, start_of

_CATCHES_UP = 30.0
"""Seconds for a newcomer to catch up before it is left to a later run; one with little data takes 0.2 s."""
_POLL = 0.25
_REFUSED = (3, 5, 7, 9, 12, 16)
"""Codes of gRPC that say that nothing was done. The others may come while a change is still on its way."""
_NOT_BEGUN = ("unhealthy cluster", "no leader", "not supported for learner", "not enough started members")
"""What etcd says where it has not begun, although the code may mean anything."""
_BEHIND = "in sync with leader"


async def add(members: EtcdMembers, step: Step) -> Outcome:
    """Add a node that does not run as a learner, so that it costs no quorum if it never starts."""
    try:
        url = members.peer_url(step.node, step.members)
    except ValueError as error:
        return Failed(str(error))
    answer = await members.gateway(step.via).call("cluster/member/add", members.seconds, peerURLs=[url], isLearner=True)
    start = start_of(list_in(answer), url, step.action.node, members.ports(step.node, step.members).client)
    return Pending(start_advice(start), "it is on the list and has not started", is_change=True)


async def promote(members: EtcdMembers, step: Step, learner: Member) -> Outcome:
    """Give a vote to a learner once it has caught up."""
    deadline = asyncio.get_running_loop().time() + _CATCHES_UP
    while True:
        try:
            await members.gateway(step.via).call("cluster/member/promote", members.seconds, ID=decimal(learner.id))
            break
        except Refused as refused:
            if _BEHIND not in str(refused):
                raise
        if asyncio.get_running_loop().time() > deadline:
            return Pending("it is still behind the leader, and gets its vote once it has caught up")
        await asyncio.sleep(_POLL)
    # Until the member has heard of its vote, it would count as a silent voter and hold up the next newcomer.
    with contextlib.suppress(UnreachableError, Refused, ValueError, KeyError):
        await until(lambda: _votes(members.gateway(step.node), members.seconds), members.seconds)
    return Done()


async def remove(members: EtcdMembers, step: Step, member: Member) -> Outcome:
    """Remove a member. If it runs, it ends by itself."""
    try:
        await members.gateway(step.via).call("cluster/member/remove", members.seconds, ID=decimal(member.id))
    except Refused as refused:
        if refused.code != NOT_FOUND:
            raise
    return Done()


async def transfer_leadership(members: EtcdMembers, step: Step, successor: str) -> None:
    """Make the member with this id the leader, if possible. An election would take a second longer."""
    with contextlib.suppress(UnreachableError, Refused):
        gateway = members.gateway(step.node)
        await gateway.call("maintenance/transfer-leadership", members.seconds, targetID=decimal(successor))


def classify(error: Exception) -> Union[Failed, Retry, Unknown]:
    """Classify the error of a change. A request that got no answer may be carried out later."""
    if isinstance(error, NotConnected):
        return Failed(error.reason)
    if not isinstance(error, Refused):
        return Unknown(str(error))
    if error.code not in _REFUSED and not any(text in str(error) for text in _NOT_BEGUN):
        return Unknown(f"etcd does not say what became of it: {error}")
    # etcd calls its cluster unhealthy until the members have been connected for 5 s.
    reason = f"etcd refuses it: {error}"
    return Retry(reason) if error.code == UNAVAILABLE else Failed(reason)


async def _votes(gateway: Gateway, seconds: float) -> bool:
    return not status_in(await gateway.call("maintenance/status", seconds)).learner
