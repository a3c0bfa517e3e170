# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves slots with CLUSTER MIGRATESLOTS of Valkey 9, which the servers perform and undo by themselves."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from typing import Optional

from ..._model.errors import ClusterError
from .connection import CommandRefusedError, NoReplyError
from .key_transfer import MigrationEndpoint
from .move_audit import MoveAudit
from .replies import MigrationJob, parse_migration_jobs, parse_own_node_line
from .server import MemoryLimit
from .shards import describe_slots, slot_count, slot_list, slot_ranges

_JOB_POLL = 0.05


class AtomicMigrationError(CommandRefusedError):
    """The servers refused or gave up an atomic migration. The source still has the slots and their keys."""


class AtomicMigration:
    """One atomic slot migration. The source node keeps all keys until it succeeds, even if the run is interrupted.

    :param limit: the memory limit of the target's shard.
    """

    def __init__(
        self, source: MigrationEndpoint, target: MigrationEndpoint, slots: int, limit: MemoryLimit, audit: MoveAudit
    ) -> None:
        self.audit = audit
        self._route = f"from {source.server.name} to {target.server.name}"
        self._sender = source
        self._source = source.connection
        self._target = target
        self._slots = slots
        self._limit = limit
        self._earlier: Optional[frozenset[str]] = None

    def __str__(self) -> str:
        return f"{slot_count(self._slots)} slots {self._route}"

    async def start_and_wait(self, seconds: float) -> bool:
        """Start the migration if needed, and wait a limited time for it to end. Return False if it is still running."""
        if self._earlier is None:
            self._earlier = frozenset(job.name for job in await self._list_migration_jobs())
            await self.audit.read_counters()
            keys = await self._sender.count_keys(slot_list(self._slots))
            bounds = [bound for pair in slot_ranges(self._slots) for bound in pair]
            try:
                self.audit.sent_keys = keys
                await self._source.run_status_commands(
                    [("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", *bounds, "NODE", self._target.id)]
                )
            except CommandRefusedError as error:
                self.audit.sent_keys = 0
                raise AtomicMigrationError(str(error)) from None
        now = asyncio.get_running_loop().time
        deadline = now() + seconds
        while True:
            jobs = [job for job in await self._list_migration_jobs() if job.name not in self._earlier]
            # The list may be gone once the source has lost its last slot and has become a replica.
            if not any(job.is_active for job in jobs):
                break
            await self._cancel_if_target_is_full(jobs)
            if now() > deadline:
                return False
            await asyncio.sleep(_JOB_POLL)
        if not parse_own_node_line(await self._source.call("CLUSTER", "NODES")).slots & self._slots:
            self.audit.shortfall = max(0, self.audit.sent_keys - await self._target.count_keys(slot_list(self._slots)))
            await self.audit.read_last_counters()
            return True
        if not jobs:
            raise NoReplyError(
                f"{self._source} accepted the migration of {describe_slots(self._slots)}, but CLUSTER "
                "GETSLOTMIGRATIONS does not list it"
            )
        raise AtomicMigrationError(
            f"{self._source} still owns {describe_slots(self._slots)}, because the migration failed: {jobs[0].message}"
        )

    async def _cancel_if_target_is_full(self, jobs: list[MigrationJob]) -> None:
        """Cancel the migration if clients have used up the room that the target had for it."""
        await self.audit.read_last_counters()
        # During the hand-over all keys have arrived, and cancelling could lose writes.
        if not any(job.is_active and "pause" not in job.state and "failover" not in job.state for job in jobs):
            return
        try:
            self.audit.check_that_nothing_was_lost()
            if self.audit.sent_keys and not self._limit.free_bytes(self.audit.on_receiver.after):
                raise CommandRefusedError(
                    f"the migration was stopped, because {self._limit.server} is close to its memory limit "
                    f"({self._limit.size:,} bytes). Raise maxmemory, add a shard, or delete keys"
                )
        except CommandRefusedError:
            with suppress(ClusterError):
                await self._source.call("CLUSTER", "CANCELSLOTMIGRATIONS")
            raise

    async def _list_migration_jobs(self) -> tuple[MigrationJob, ...]:
        return parse_migration_jobs(await self._source.call("CLUSTER", "GETSLOTMIGRATIONS"))
