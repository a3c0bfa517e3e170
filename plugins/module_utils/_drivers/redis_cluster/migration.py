# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves slots key by key from one primary to another, while clients go on using them.

A batch of slots is checked, opened, emptied and assigned to the target. If that fails, the keys of the unfinished
slots return to the source, and all slots are closed.
"""

from __future__ import annotations

import asyncio
from typing import Callable, Mapping, NoReturn, Optional, Sequence

from ..._model.errors import ClusterError
from ..common.polling import poll_until
from .connection import Command, CommandRefusedError, ConnectionSettings, NoReplyError, raise_first_refusal
from .key_transfer import BYTES_PER_CALL, Key, KeyTransfer, MigrationEndpoint
from .replies import ClusterNodesLine, info_number, parse_cluster_nodes, parse_info, parse_own_node_line
from .server import DEFAULT_NODE_TIMEOUT, MemoryLimit, why_data_cannot_be_loaded
from .shards import describe_slots, slot_count, slot_list, slot_set, take_highest_numbered_slots
from .table_builder import BATCH

_BYTES_PER_SECOND = 20_000_000
"""The memory of one key that may move for each second of cluster-node-timeout. A sorted set moves 4 times faster."""
_DEFAULT_REPLICA_BUFFER = 256 * 2**20
_RECOVERY = 30.0
"""Seconds to wait for both nodes to serve again after a CLUSTERDOWN."""
_ATTEMPTS = 3


class MigrationUndoneError(CommandRefusedError):
    """A batch of slots could not move. The slots are closed, and the owner of each has all its keys."""


class KeyMigration:
    """Migrates slots key by key, a method that all Redis and Valkey versions support.

    :param limit: the memory limit of the target's shard.
    :param accept_eviction: the user's option of the same name.
    """

    def __init__(
        self,
        source: MigrationEndpoint,
        target: MigrationEndpoint,
        access: ConnectionSettings,
        limit: MemoryLimit,
        accept_eviction: bool,
        warn: Callable[[str], None],
    ) -> None:
        self._source = source
        self._target = target
        self._access = access
        self._limit = limit
        self._accept_eviction = accept_eviction
        self._warn = warn
        self._forward: Optional[KeyTransfer] = None
        self._do_replicas_lag = False
        self.moved = 0

    async def move_slots(self, slots: int, seconds: float) -> None:
        """Move batches of slots, highest first, for about ``seconds`` or until the target's replicas fall behind.

        ``moved`` counts the slots that have moved.
        """
        now = asyncio.get_running_loop().time
        deadline = now() + seconds
        while slots and now() < deadline and not self._do_replicas_lag:
            # A batch of one slot would look like an operator's if the run were killed.
            batch = take_highest_numbered_slots(slots, BATCH - (slot_count(slots) == BATCH + 1))
            await self.move_batch(batch)
            slots &= ~batch

    async def move_batch(self, slots: int, is_resumed: bool = False) -> None:
        """Migrate a set of slots: mark them as migrating, move their keys, and assign them to the target.

        :param is_resumed: whether an interrupted run began this batch, so that each slot may be at any of these steps.
        :raises CommandRefusedError: the slots did not move. The message says whether they are closed.
        """
        giver, taker, target_line, _source_line = await self._read_lines(slots, is_resumed)
        self._forward = transfer = self._forward or KeyTransfer(
            self._source, self._target, target_line, self._access, self._warn
        )
        owned = slot_list(slots & giver.slots)[::-1]
        keys = [] if is_resumed else await self._list_and_check_keys(transfer, owned)
        if keys:
            await transfer.probe(max(keys, key=lambda key: key.size))
        try:
            await self._set_slots(self._target, slot_list(slots & ~taker.slots)[::-1], "IMPORTING", giver.id)
            await self._set_slots(self._source, owned, "MIGRATING", taker.id)
            await self._empty_slots(transfer, owned, keys)
        except CommandRefusedError as error:
            await self.go_back_after(error, slots)
        await self._assign_to_target(slots, is_last=not giver.slots & ~slots)

    async def _assign_to_target(self, slots: int, is_last: bool) -> None:
        """Make the target the owner of slots. ``is_last``: whether the source has no other slots."""
        # The target goes first. Otherwise each node would redirect clients to the other.
        await self._set_slots(self._target, slot_list(slots)[::-1], "NODE", self._target.id)
        self.moved += slot_count(slots)
        try:
            await self._set_slots(self._source, slot_list(slots)[::-1], "NODE", self._target.id)
        except CommandRefusedError:
            # A primary turns into a replica when it hears that it has lost its last slot.
            if not parse_own_node_line(await self._source.connection.call("CLUSTER", "NODES")).primary:
                raise
        except NoReplyError as error:
            # Valkey 8 disconnects a waiting client when the node turns into a replica. The next observation checks it.
            if error.silent or not is_last:
                raise

    async def go_back_after(self, failure: CommandRefusedError, slots: int) -> NoReturn:
        """Undo a batch that has failed, and raise an error that gives the cause and the state of the slots."""
        name = self._source.server.name
        try:
            await self._wait_until_both_serve()
            kept = await self._go_back(slots)
        except (ClusterError, ValueError) as error:
            raise CommandRefusedError(
                f"{failure}. The keys could not return to {name} either ({error}), so the migration of "
                f"{describe_slots(slots)} stays open. The next run tries both directions again"
            ) from None
        outcome = f"{name} keeps {describe_slots(kept)}, with all keys" if kept else "No slot is left open"
        raise MigrationUndoneError(f"{failure}. {outcome}") from None

    async def _go_back(self, slots: int) -> int:
        """Return the keys of unfinished slots to the source, and close all slots. Return those that the source keeps.

        A migrating source redirects the keys that it does not have, so a slot must be closed there before its keys can
        return. Until they are back, clients do not see them. That is why the slots return one at a time, and why a
        slot whose keys have all arrived goes to the target instead.
        """
        giver, taker, target_line, source_line = await self._read_lines(slots, is_resumed=True)
        forward = KeyTransfer(self._source, self._target, target_line, self._access, self._warn)
        back = KeyTransfer(self._target, self._source, source_line, self._access, self._warn)
        numbers = slot_list(slots & giver.slots & ~taker.slots)
        await self._set_slots(self._target, numbers, "IMPORTING", giver.id)
        unfinished, arrived = {key.slot for key in await forward.list_keys(numbers)}, await back.list_keys(numbers)
        complete = {key.slot for key in arrived if key.slot in giver.migrating} - unfinished
        returning = [key for key in arrived if key.slot not in complete]
        if returning:
            obstacle = why_data_cannot_be_loaded(self._source.server, self._target.server)
            if obstacle:
                raise CommandRefusedError(obstacle.detail)
            await back.probe(max(returning, key=lambda key: key.size))
        if complete:
            given = slot_set((slot, slot) for slot in complete)
            await self._assign_to_target(given, is_last=not giver.slots & ~given)
        left = kept = [slot for slot in numbers if slot not in complete]
        while left:
            await self._set_slots(self._target, left, "IMPORTING", giver.id)
            for slot in left:
                await self._return_slot(back, slot)
            left = await self._close_on_target(back, left)
        return slot_set((slot, slot) for slot in kept)

    async def _close_on_target(self, transfer: KeyTransfer, slots: Sequence[int]) -> list[int]:
        """Close slots on the target, and return those into which a redirected client has written at the last moment.

        Redis 8.4 hides the keys of a closed slot, so they are also counted just before.
        """
        commands: list[Command] = []
        for slot in slots:
            commands += [("CLUSTER", "COUNTKEYSINSLOT", slot), ("CLUSTER", "SETSLOT", slot, "STABLE")]
        replies = await self._target.connection.run_pipeline(commands, 4 * self._access.timeout)
        late = {slot for slot, count in zip(slots, replies[::2]) if count}
        return sorted(late.union(key.slot for key in await transfer.list_keys(slots)))

    async def _read_lines(
        self, slots: int, is_resumed: bool
    ) -> tuple[ClusterNodesLine, ClusterNodesLine, ClusterNodesLine, ClusterNodesLine]:
        """Return the lines of the source and the target about themselves, and then about each other."""
        source, target = self._source.connection, self._target.connection
        views = await asyncio.gather(source.call("CLUSTER", "NODES"), target.call("CLUSTER", "NODES"))
        giver, taker = map(parse_own_node_line, views)
        seen_by_source, seen_by_target = ({line.id: line for line in parse_cluster_nodes(view)} for view in views)
        is_open = any((giver.migrating, giver.importing, taker.migrating, taker.importing))
        owned = giver.slots | (taker.slots if is_resumed else 0)
        is_same = (giver.id, taker.id) == (self._source.id, self._target.id) and not (giver.primary or taker.primary)
        are_known = taker.id in seen_by_source and giver.id in seen_by_target
        if not (are_known and is_same) or slots & ~owned or (is_open and not is_resumed):
            raise CommandRefusedError(
                f"a failover or another tool has changed {source} or {target} during the migration"
            )
        return giver, taker, seen_by_source[taker.id], seen_by_target[giver.id]

    async def _set_slots(self, node: MigrationEndpoint, slots: Sequence[int], *state: str) -> None:
        commands: list[Command] = [("CLUSTER", "SETSLOT", slot, *state) for slot in slots]
        # Valkey waits for the node's replicas in each of these commands.
        await node.connection.run_status_commands(commands, 4 * self._access.timeout)

    async def _list_and_check_keys(self, transfer: KeyTransfer, slots: Sequence[int]) -> list[Key]:
        """Return the next keys to move, if the target has evicted nothing and has room for the rest of the batch."""
        keys = await transfer.list_keys(slots)
        info, target = await self._target.read_info("memory", "stats", "replication"), self._target.server
        self._do_replicas_lag = (
            info_number(info, "connected_slaves") < target.number("connected_slaves")
            or info_number(info, "sync_full") > target.number("sync_full")
            or info_number(info, "mem_clients_slaves") > (target.replica_buffer_limit or _DEFAULT_REPLICA_BUFFER) / 4
        )
        if not self._accept_eviction:
            check_that_nothing_was_evicted(self._target, info)
        if not keys:
            return keys
        problem = self._limit.size and self._limit.why_data_does_not_fit(
            await transfer.estimate_bytes(slots, keys), info
        )
        largest = max(keys, key=lambda key: key.size)
        timeout = min(one.server.node_timeout or DEFAULT_NODE_TIMEOUT for one in (self._source, self._target))
        if not problem and largest.size > timeout * _BYTES_PER_SECOND:
            problem = (
                f"a key in slot {largest.slot} takes {largest.size:,} bytes, and moving it could block both primaries "
                f"for longer than cluster-node-timeout ({timeout:g} s). Split or delete the key (redis-cli --memkeys "
                f"finds it), or raise cluster-node-timeout to {-(-largest.size // _BYTES_PER_SECOND) * 1000} on all "
                "nodes and allow the driver's user +config|get"
            )
        if not problem and target.number("connected_slaves") and 0 < target.replica_buffer_limit < largest.size:
            problem = (
                f"a key in slot {largest.slot} takes {largest.size:,} bytes, which could disconnect the replicas of "
                f"{target.name} and leave it with the only copy. Raise client-output-buffer-limit for replicas there"
            )
        if problem:
            raise CommandRefusedError(f"the migration to {self._target.server.name} was stopped: {problem}")
        return keys

    async def _empty_slots(self, transfer: KeyTransfer, slots: Sequence[int], keys: Sequence[Key]) -> None:
        """Move keys until the source reports the slots as empty in every database.

        The slots cannot fill up again, because Redis creates the new keys of a migrating slot on the target.
        """
        failures = 0
        while failures < _ATTEMPTS:
            try:
                # REPLACE: a key that is on both nodes after a failed call is current on the source, which serves it.
                await transfer.send(keys, "REPLACE")
                sent, keys = keys, await self._list_and_check_keys(transfer, slots)
            except CommandRefusedError as error:
                failures += 1
                is_stall = error.code == "IOERR" and all(key.size < BYTES_PER_CALL for key in keys)
                may_clear = (is_stall or "CLUSTERDOWN" in str(error)) and failures < _ATTEMPTS
                if not (may_clear and await self._wait_until_both_serve()):
                    raise
                continue
            if not keys:
                return
            failures += keys == sent
        raise CommandRefusedError(
            f"{self._source.server.name} still lists keys in slot {keys[0].slot} that MIGRATE does not move. Check "
            "for expired keys that the server may not delete"
        )

    async def _wait_until_both_serve(self) -> bool:
        async def do_both_serve() -> bool:
            states = await asyncio.gather(
                *(one.connection.call("CLUSTER", "INFO") for one in (self._source, self._target))
            )
            return all(parse_info(state).get("cluster_state") == "ok" for state in states)

        return await poll_until(do_both_serve, _RECOVERY)

    async def _return_slot(self, transfer: KeyTransfer, slot: int) -> None:
        keys = await transfer.list_keys([slot])
        await self._set_slots(self._source, [slot], "STABLE")
        try:
            while keys:
                await self._return_keys(transfer, keys)
                keys = await transfer.list_keys([slot])
        except (ClusterError, ValueError):
            # Otherwise clients would not be redirected to the keys that are still on the target.
            await self._set_slots(self._source, [slot], "MIGRATING", self._target.id)
            raise

    async def _return_keys(self, transfer: KeyTransfer, keys: Sequence[Key]) -> None:
        """Send keys back to the source. Of a key that both nodes have, clients see the source's copy, so that stays."""
        try:
            await transfer.send(keys)
        except CommandRefusedError as error:
            if "BUSYKEY" not in str(error):
                raise
            if len(keys) > 1:  # the error does not name the key
                await self._return_keys(transfer, keys[: len(keys) // 2])
                await self._return_keys(transfer, keys[len(keys) // 2 :])
                return
            (key,) = keys
            replies = await self._target.try_in_database(key.database, [("ASKING",), ("DEL", key.name)])
            if any(isinstance(reply, CommandRefusedError) and reply.code == "NOPERM" for reply in replies):
                raise CommandRefusedError(
                    f"a key in slot {key.slot} is on both primaries. To delete the outdated copy, the driver's user "
                    "needs +asking +del"
                ) from None
            raise_first_refusal(replies)
            self._warn(
                f"a key in slot {key.slot} was on both primaries when the migration was undone. The copy on "
                f"{self._source.server.name}, which clients saw, was kept"
            )


def check_that_nothing_was_evicted(target: MigrationEndpoint, info: Mapping[str, str]) -> None:
    """Raise ``CommandRefusedError`` if the target's INFO shows more evictions than when the cluster was observed."""
    evicted = info_number(info, "evicted_keys") - target.server.number("evicted_keys")
    if evicted > 0:
        raise CommandRefusedError(
            f"the migration was stopped, because {target.server.name} has evicted {evicted:,} keys. Raise its "
            "maxmemory. For a cache, you can set driver_config.accept_eviction: true"
        )
