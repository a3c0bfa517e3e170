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
from .migration import check_that_nothing_was_evicted
from .replies import MigrationJob, parse_migration_jobs, parse_own_node_line
from .shards import describe_slots, slot_count, slot_ranges

_JOB_POLL = 0.05


class AtomicMigrationError(CommandRefusedError):
    """The servers refused or gave up an atomic migration. The source still has the slots and their keys."""


class AtomicMigration:
    """One atomic slot migration. The source node keeps all keys until it succeeds, even if the run is interrupted."""

    def __init__(self, source: MigrationEndpoint, target: MigrationEndpoint, slots: int, accept_eviction: bool) -> None:
        self._route = f"from {source.server.name} to {target.server.name}"
        self._source = source.connection
        self._target = target
        self._slots = slots
        self._may_evict = target.server.evicts and not accept_eviction
        self._earlier: Optional[frozenset[str]] = None

    def __str__(self) -> str:
        return f"{slot_count(self._slots)} slots {self._route}"

    async def start_and_wait(self, seconds: float) -> bool:
        """Start the migration if needed, and wait a limited time for it to end. Return False if it is still running."""
        if self._earlier is None:
            self._earlier = frozenset(job.name for job in await self._list_migration_jobs())
            bounds = [bound for pair in slot_ranges(self._slots) for bound in pair]
            try:
                await self._source.run_status_commands(
                    [("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", *bounds, "NODE", self._target.id)]
                )
            except CommandRefusedError as error:
                raise AtomicMigrationError(str(error)) from None
        now = asyncio.get_running_loop().time
        deadline = now() + seconds
        while True:
            jobs = [job for job in await self._list_migration_jobs() if job.name not in self._earlier]
            if self._may_evict:
                await self._cancel_if_target_evicts(jobs)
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
        raise AtomicMigrationError(
            f"{self._source} still owns {describe_slots(self._slots)}, because the migration failed: {jobs[0].message}"
        )

    async def _cancel_if_target_evicts(self, jobs: list[MigrationJob]) -> None:
        info = await self._target.read_info("stats")
        try:
            check_that_nothing_was_evicted(self._target, info)
        except CommandRefusedError:
            # During the hand-over all keys have arrived, and cancelling could lose writes.
            if any(job.is_active and "pause" not in job.state and "failover" not in job.state for job in jobs):
                with suppress(ClusterError):
                    await self._source.call("CLUSTER", "CANCELSLOTMIGRATIONS")
            raise

    async def _list_migration_jobs(self) -> tuple[MigrationJob, ...]:
        return parse_migration_jobs(await self._source.call("CLUSTER", "GETSLOTMIGRATIONS"))
