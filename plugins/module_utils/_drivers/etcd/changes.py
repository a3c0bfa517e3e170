# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes etcd's member list, and classifies the errors of those changes."""

import asyncio
from collections.abc import Sequence

from ..._model.errors import UnreachableError
from ..._model.findings import Code
from ..._model.member_table import MemberEntry
from ..._model.outcomes import Done, Failed, Outcome, Pending, Unknown
from ..common.polling import poll_until
from ..tables.member_lists import Member
from ..tables.table_driver import MembershipChange, RetryableRefusal
from .connection import NotConnectedError
from .gateway import FOR_LEARNER, NOT_FOUND, UNAVAILABLE, EtcdRefusedError, Gateway, NoQuorumError
from .member_urls import MemberUrlGuesser
from .members import EtcdMembers
from .replies import Status, id_to_decimal, parse_member_list

_FIRST_POLL, _LAST_POLL = 0.01, 0.5
_STALLED = 8.0
"""Seconds without a new log entry after which a learner counts as cut off. etcd 3.5 can take minutes to notice."""
_NOTHING_DONE_CODES = (3, 5, 7, 9, 12, 16)
"""The gRPC status codes that prove that a change was not made. After any other code it may still be committed."""
_NOTHING_DONE_TEXTS = ("unhealthy cluster", "no leader", FOR_LEARNER, "not enough started members")
"""Parts of etcd's error messages that prove that a change was not made, whatever the status code."""
_LEARNER_BEHIND_TEXT = "in sync with leader"
_IS_VOTER_TEXT = "can only promote a learner member"
_NOT_LEADER_TEXT = "not leader"


async def add_learner(members: EtcdMembers, step: MembershipChange, layout: MemberUrlGuesser) -> Outcome:
    """Add a node as a learner, so that the quorum does not depend on whether it ever starts."""
    try:
        urls = layout.peer_urls(step.node)
    except ValueError as error:
        return Failed(str(error))
    reply = await members.gateway_for_node(step.via).call(
        "cluster/member/add", members.seconds, peerURLs=urls, isLearner=True
    )
    listed = parse_member_list(reply)
    added = next((member for member in listed if set(member.peers) == set(urls)), None)
    if not added:
        return Unknown("etcd accepted the request, but its reply does not list the new member")
    advice = layout.format_start_advice(added, layout.startup_environment(added, listed, step.action.node, step.node))
    return Pending(advice, "the node is registered as a learner and has not started", is_change=True)


async def promote_learner(members: EtcdMembers, step: MembershipChange, learner: Member, seconds: float) -> Outcome:
    """Wait up to ``seconds`` for a learner to catch up, and promote it to a voter.

    The learner must first have applied all entries that are committed now. etcd's own check is weaker: it accepts a
    learner that has received 90 % of the log, even if the learner has just been cut off from the cluster.
    """
    via, own = members.gateway_for_node(step.via), members.gateway_for_node(step.node)
    now = asyncio.get_running_loop().time
    start = advanced_at = now()
    poll, index = _FIRST_POLL, 0
    committed = await _read_status(via, members.seconds)
    while True:
        if isinstance(committed, Failed):
            return committed
        status = await _read_status(own, members.seconds)
        if isinstance(status, Failed):
            return status
        if status.applied_index > index:
            index, advanced_at = status.applied_index, now()
        has_caught_up = index >= (committed.details.raft_index or 0)
        if has_caught_up and await _try_promote(via, learner, members.seconds):
            break
        has_received = (status.details.raft_index or 0) >= (committed.details.raft_index or 0)
        is_stalled = not has_received and now() - advanced_at > _STALLED
        if is_stalled or (poll == _LAST_POLL and await _is_peer_connected(members, via, learner) is False):
            return Failed(
                f"the learner receives no log entries. Either its peers cannot reach it at {','.join(learner.peers)}, "
                "or it is still loading a snapshot. Check the network and the firewall, and run again"
            )
        if now() - start >= seconds:
            return Pending("the learner is still behind the leader. A later run promotes it once it has caught up")
        await asyncio.sleep(poll)
        poll = min(2 * poll, _LAST_POLL)

    async def is_voter() -> bool:
        status = await _read_status(own, members.seconds)
        return isinstance(status, Failed) or not status.learner

    # Until the member has applied its promotion, it would count as a voter without a quorum and block the next step.
    await poll_until(is_voter, members.seconds, _FIRST_POLL)
    return Done()


async def update_peer_urls(
    members: EtcdMembers, step: MembershipChange, member: Member, urls: Sequence[str]
) -> Outcome:
    """Register new peer URLs for a voter, and wait for the other members to connect to it.

    Never call this for a learner: etcd's update also clears the learner flag in the member list.
    """
    via = members.gateway_for_node(step.via)
    await via.call("cluster/member/update", members.seconds, ID=id_to_decimal(member.id), peerURLs=urls)

    async def is_peer_connected_or_unknown() -> bool:
        return await _is_peer_connected(members, via, member) is not False

    await poll_until(is_peer_connected_or_unknown, members.seconds)
    return Done()


async def remove_member(members: EtcdMembers, step: MembershipChange, member: Member) -> Outcome:
    """Remove a member. If it is running, its process exits."""
    try:
        await members.gateway_for_node(step.via).call(
            "cluster/member/remove", members.seconds, ID=id_to_decimal(member.id)
        )
    except EtcdRefusedError as refused:
        if refused.code != NOT_FOUND:
            raise
    return Done()


async def transfer_leadership(members: EtcdMembers, step: MembershipChange, successor: MemberEntry) -> Failed | None:
    """Make ``successor`` the leader. Return None once the old leader no longer leads.

    If the leader were removed instead, writes would stall for ``--election-timeout``, which can be 50 seconds.
    """
    try:
        await members.transfer_leadership(step.node, successor.id)
    except (UnreachableError, EtcdRefusedError) as error:
        if _NOT_LEADER_TEXT not in str(error):
            return Failed(
                f"the member stays, because it could not transfer its leadership to {successor.name}: {error}. "
                "Run again, or restart the member, so that another voter is elected"
            )
    return None


def classify_error(error: Exception) -> Failed | RetryableRefusal | Unknown:
    """Decide from an error whether a change has failed, can be retried, or has an unknown outcome."""
    if isinstance(error, (NotConnectedError, NoQuorumError)):
        return Failed(error.reason, Code(error.finding.code))
    if not isinstance(error, EtcdRefusedError):
        return Unknown(str(error))
    if error.code not in _NOTHING_DONE_CODES and not any(text in str(error) for text in _NOTHING_DONE_TEXTS):
        return Unknown(f"it is unknown whether etcd made the change: {error}")
    # etcd reports an unhealthy cluster until all members have been connected for 5 s.
    reason = f"etcd refused the change: {error}"
    return RetryableRefusal(reason) if error.code == UNAVAILABLE else Failed(reason)


async def _read_status(gateway: Gateway, seconds: float) -> Status | Failed:
    try:
        return await gateway.read_status(seconds)
    except UnreachableError as error:
        return Failed(error.reason, Code(error.finding.code))
    except EtcdRefusedError as refused:
        return Failed(f"{gateway} refused the status request: {refused}", Code.REQUEST_REFUSED)
    except ValueError, KeyError:
        return Failed(f"the status of {gateway} is not a valid etcd reply", Code.BAD_REPLY)


async def _try_promote(via: Gateway, learner: Member, seconds: float) -> bool:
    """Request the promotion. Return False if etcd refuses because the learner is behind."""
    try:
        await via.call("cluster/member/promote", seconds, ID=id_to_decimal(learner.id))
    except EtcdRefusedError as refused:
        if _LEARNER_BEHIND_TEXT in str(refused):
            return False
        if _IS_VOTER_TEXT not in str(refused):  # a person or another tool may have promoted the learner meanwhile
            raise
    return True


async def _is_peer_connected(members: EtcdMembers, via: Gateway, member: Member) -> bool | None:
    """Return whether the member at ``via`` is connected to ``member``, or None if its metrics cannot be read."""
    peers = await members.read_connected_peer_ids(via)
    return None if peers is None else member.id in peers
