# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines whether a Redis Cluster is fit for changes, and plans the repair that must come first if it is not."""

from collections.abc import Iterator

from ..._model.findings import Refusal
from ..._model.member_table import DEAD, RUNS, SILENT, MemberTable
from ..._model.plan import CONNECT, Action
from ..._model.reasons import Reason
from .misdirected import find_cut_off_members, find_misdirected_replicas, why_reconnect_would_lose_keys
from .operations import RedisOperation
from .shard_servers import get_layout
from .shards import describe_slots


def plan_repairs(table: MemberTable) -> list[Action]:
    """Return the repairs that are safe now. A repair never adds or removes a member.

    Members are reconnected before anything else is planned. The other repairs do not wait for each other, because one
    may be held. A migration comes last, because it may fail in every run until its cause is fixed.
    """
    shards = get_layout(table)
    cut_off = [name for name in find_cut_off_members(shards) if name in shards.desired]
    if cut_off:
        detail = f"some members cannot reach {', '.join(cut_off)}"
        return [delegated_action(RedisOperation.MEET, cut_off[0], table, detail, Reason.REPAIR)]
    return [] if table.blocker else list(_plan_repairs_of_linked_members(table))


def _plan_repairs_of_linked_members(table: MemberTable) -> Iterator[Action]:
    shards = get_layout(table)
    for one in table.voters:
        # Members do not fail over a primary at whose address another node answers.
        if one.lost and not one.may_be and (heir := shards.members[one.name].heir):
            detail = f"its primary {one.name} lost its data"
            yield delegated_action(RedisOperation.FAILOVER, heir, table, detail, Reason.REPAIR)
    for name, found in find_misdirected_replicas(shards).items():
        if found.primary and not shards.unsettled:  # a primary may be about to learn that it has been replaced
            yield connect_action(RedisOperation.REPLICATE, name, found.primary, found.cause, Reason.REPAIR)
    for name in sorted(table.running_member_names):
        if peer := shards.find_peer_with_newer_address(name):
            detail = "the node sends clients to its former address"
            yield connect_action(RedisOperation.MEET, name, peer, detail, Reason.REPAIR)
    if shards.interrupted and not (shards.uncovered or _refusal_if_member_is_unresponsive(table)):
        detail = f"an interrupted run left {describe_slots(shards.interrupted.slots)} open"
        yield delegated_action(RedisOperation.FINISH_MIGRATION, shards.interrupted.source, table, detail, Reason.REPAIR)


def why_only_repairs_are_allowed(table: MemberTable) -> Refusal | None:
    """Return the reason, if any, why only repairs are allowed now."""
    shards = get_layout(table)
    if table.blocker:
        return table.blocker
    if shards.resharding:
        return Refusal(shards.resharding, Reason.CHANGING)
    if shards.interrupted:
        return Refusal(
            f"the migration of {describe_slots(shards.interrupted.slots)} must be finished first", Reason.CHANGING
        )
    return Refusal(shards.unsettled, Reason.UNSTEADY) if shards.unsettled else None


def _refusal_if_member_is_unresponsive(table: MemberTable) -> Refusal | None:
    for entry in table.entries:
        if entry.state == SILENT:
            return Refusal(
                f"member {entry.name} does not respond, but is not considered dead: {entry.why}", Reason.NO_ANSWER
            )
    return None


def refusal_if_replicas_wait(table: MemberTable, leaving: str = "") -> Refusal | None:
    """Refuse a change while a replica is left out, because a new node would tell that replica its primary's address.

    :param leaving: the member to remove. A dead member without slots and running replicas is only forgotten, which is
        safe. Handing out its slots would raise the receivers' epochs, and undo a takeover by a replica that waits.
    """
    shards, entry = get_layout(table), table.by_name.get(leaving)
    has_replicas = table.running_member_names.intersection(shards.replicas_of_primary(leaving))
    if entry and entry.state == DEAD and not (shards.members[leaving].slots or has_replicas):
        return None
    waiting = why_reconnect_would_lose_keys(shards)
    return Refusal(waiting, Reason.DATA) if waiting else None


def why_changes_are_blocked(table: MemberTable, leaving: str = "") -> Refusal | None:
    return (
        why_only_repairs_are_allowed(table)
        or refusal_if_replicas_wait(table, leaving)
        or _refusal_if_member_is_unresponsive(table)
    )


def refusal_if_slots_are_unserved(table: MemberTable) -> Refusal | None:
    uncovered = get_layout(table).uncovered
    detail = f"no running primary serves {describe_slots(uncovered)}, and that has to be fixed first"
    return Refusal(detail, Reason.CHANGING) if uncovered else None


def refusal_because_shard_changed(name: str) -> Refusal:
    return Refusal(f"{name} or its shard has changed since the step was planned", Reason.CHANGING)


def choose_member_to_call(table: MemberTable, node: str) -> str:
    """Choose the running member that receives the commands about ``node``, preferably another primary."""
    running = [entry for entry in table.entries if entry.state == RUNS]
    return min(running, key=lambda entry: (entry.name == node, not entry.voter, entry.name)).name


def connect_action(
    operation: RedisOperation, node: str, observer: str, detail: str, reason: Reason = Reason.MISSING
) -> Action:
    return Action(CONNECT, node, reason, observer, detail=detail, operation=operation)


def delegated_action(
    operation: RedisOperation, node: str, table: MemberTable, detail: str, reason: Reason = Reason.MISSING
) -> Action:
    """Return an action whose observer can be any running member."""
    return connect_action(operation, node, choose_member_to_call(table, node), detail, reason)
