# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves slots and their keys from one primary to another, while clients go on using them.

Keys travel directly between the two nodes. The driver holds only the key names, one batch at a time.
"""

from __future__ import annotations

import asyncio
from typing import Iterator, Mapping, NamedTuple, Optional, Sequence

from ..._model.shards import describe_slots, slot_count, slot_list, slot_ranges, take_highest_numbered_slots
from .connection import Command, CommandRefusedError, ConnectionSettings, NodeConnection, NoReplyError
from .replies import MigrationJob, parse_cluster_nodes, parse_keys, parse_migration_jobs, parse_own_node_line
from .table_builder import BATCH

_KEYS_PER_CALL = 100
"""The maximum number of keys in one MIGRATE command, which blocks the source node's clients while it runs."""
_KEYS_PER_PIPELINE = 40
"""The number of keys at which a pipeline of MIGRATE commands is sent. Pipelining speeds up slots with few keys."""
_MIGRATE_TIMEOUT = 60
"""Seconds for which MIGRATE waits for the target, as in redis-cli. A large key takes long to restore."""
_JOB_POLL = 0.05


class MigrationEndpoint(NamedTuple):
    """The source node or the target node of a slot migration."""

    id: str
    connection: NodeConnection


class KeyMigration:
    """Migrates slots key by key, a method that all Redis and Valkey versions support."""

    def __init__(self, source: MigrationEndpoint, target: MigrationEndpoint, access: ConnectionSettings) -> None:
        self._source = source
        self._target = target
        self._access = access

    async def move_slots(self, slots: int, seconds: float) -> int:
        """Move batches of slots, highest first, for about ``seconds``. Return the number of slots moved."""
        now = asyncio.get_running_loop().time
        deadline, moved = now() + seconds, 0
        while slots and now() < deadline:
            # A batch of one slot would look like an operator's if the run were killed.
            batch = take_highest_numbered_slots(slots, BATCH - (slot_count(slots) == BATCH + 1))
            await self.move_batch(batch)
            slots &= ~batch
            moved += slot_count(batch)
        return moved

    async def move_batch(self, slots: int, is_resumed: bool = False) -> None:
        """Migrate a set of slots: mark them as migrating, move their keys, and assign them to the target.

        :param is_resumed: whether an interrupted run began this batch, so that each slot may be at any of these steps.
        """
        source, target = self._source.connection, self._target.connection
        source_view, target_view = await asyncio.gather(
            source.call("CLUSTER", "NODES"), target.call("CLUSTER", "NODES")
        )
        lines = {line.id: line for line in parse_cluster_nodes(source_view)}
        giver, taker, address = (
            parse_own_node_line(source_view),
            parse_own_node_line(target_view),
            lines.get(self._target.id),
        )
        is_open = any((giver.migrating, giver.importing, taker.migrating, taker.importing))
        owned = giver.slots | (taker.slots if is_resumed else 0)
        is_same = (giver.id, taker.id) == (self._source.id, self._target.id) and not (giver.primary or taker.primary)
        if not address or not is_same or slots & ~owned or (is_open and not is_resumed):
            raise CommandRefusedError(
                f"a failover or another tool has changed {source} or {target} during the migration"
            )
        remaining = slot_list(slots & ~taker.slots)[::-1]
        await target.run_status_commands(
            [("CLUSTER", "SETSLOT", slot, "IMPORTING", giver.id) for slot in remaining], self._setslot_timeout
        )
        await source.run_status_commands(
            [("CLUSTER", "SETSLOT", slot, "MIGRATING", taker.id) for slot in remaining], self._setslot_timeout
        )
        await self._move_keys(remaining, address.ip, address.port)
        # The target goes first. Otherwise each node would redirect clients to the other.
        closing = [("CLUSTER", "SETSLOT", slot, "NODE", taker.id) for slot in slot_list(slots)[::-1]]
        await target.run_status_commands(closing, self._setslot_timeout)
        try:
            await self._finish_migration_on_source(closing)
        except NoReplyError as error:
            # Valkey 8 disconnects a waiting client when the node turns into a replica. The next observation checks it.
            if error.silent or giver.slots & ~slots:
                raise

    async def _finish_migration_on_source(self, commands: Sequence[Command]) -> None:
        source = self._source.connection
        try:
            await source.run_status_commands(commands, self._setslot_timeout)
        except CommandRefusedError:
            # A primary turns into a replica when it hears that it has lost its last slot.
            if not parse_own_node_line(await source.call("CLUSTER", "NODES")).primary:
                raise

    @property
    def _setslot_timeout(self) -> float:
        """The timeout for a pipeline of CLUSTER SETSLOT commands.

        It is longer than the normal timeout, because Valkey waits for the node's replicas in each of these commands.
        """
        return 4 * self._access.timeout

    async def _move_keys(self, slots: Sequence[int], ip: str, port: int) -> None:
        """Move keys to the target until the source reports each slot as empty.

        The slots cannot fill up again, because Redis creates the new keys of a migrating slot on the target.
        """
        source = self._source.connection
        login = ("AUTH2", *self._access.credentials) if self._access.credentials else ()
        # REPLACE: a key that is on both nodes after a failed call is current on the source, which still serves it.
        migrate: Command = ("MIGRATE", ip, port, "", 0, _MIGRATE_TIMEOUT * 1000, "REPLACE", *login, "KEYS")
        while slots:
            replies = await source.run_pipeline([("CLUSTER", "GETKEYSINSLOT", slot, _KEYS_PER_CALL) for slot in slots])
            keys = {slot: found for slot, found in zip(slots, map(parse_keys, replies)) if found}
            for calls in _split_into_pipelines(migrate, keys):
                await source.run_status_commands(calls, _MIGRATE_TIMEOUT + self._access.timeout)
            slots = list(keys)


def _split_into_pipelines(migrate: Command, keys: Mapping[int, Sequence[bytes]]) -> Iterator[list[Command]]:
    calls: list[Command] = []
    count = 0
    for names in keys.values():
        if calls and count + len(names) > _KEYS_PER_PIPELINE:
            yield calls
            calls, count = [], 0
        calls.append((*migrate, *names))
        count += len(names)
    if calls:
        yield calls


class AtomicMigration:
    """One atomic slot migration (CLUSTER MIGRATESLOTS in Valkey 9).

    The source node keeps all keys until the migration succeeds, even if the run is interrupted.
    """

    def __init__(self, source: MigrationEndpoint, target: MigrationEndpoint, slots: int, route: str) -> None:
        self._route = route
        self._source = source.connection
        self._target = target
        self._slots = slots
        self._earlier: Optional[frozenset[str]] = None

    def __str__(self) -> str:
        return f"{slot_count(self._slots)} slots {self._route}"

    async def start_and_wait(self, seconds: float) -> bool:
        """Start the migration if needed, and wait a limited time for it to end. Return False if it is still running."""
        if self._earlier is None:
            self._earlier = frozenset(job.name for job in await self._list_migration_jobs())
            bounds = [bound for pair in slot_ranges(self._slots) for bound in pair]
            await self._source.run_status_commands(
                [("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", *bounds, "NODE", self._target.id)]
            )
        now = asyncio.get_running_loop().time
        deadline = now() + seconds
        while True:
            jobs = [job for job in await self._list_migration_jobs() if job.name not in self._earlier]
            # The list may be gone once the source has lost its last slot and has become a replica.
            if not any(job.is_active for job in jobs):
                break
            if now() > deadline:
                return False
            await asyncio.sleep(_JOB_POLL)
        if not parse_own_node_line(await self._source.call("CLUSTER", "NODES")).slots & self._slots:
            return True
        if not jobs:
            raise NoReplyError(
                f"{self._source} accepted the migration of {describe_slots(self._slots)}, but CLUSTER "
                "GETSLOTMIGRATIONS does not list it"
            )
        raise CommandRefusedError(
            f"{self._source} still owns {describe_slots(self._slots)}, because the migration failed: {jobs[0].message}"
        )

    async def _list_migration_jobs(self) -> tuple[MigrationJob, ...]:
        return parse_migration_jobs(await self._source.call("CLUSTER", "GETSLOTMIGRATIONS"))
