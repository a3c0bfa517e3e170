# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves slots between two primaries, and keeps the state of a migration for the length of a run.

The servers' atomic migrations are not used. They do not measure keys, and can crash a replica of Valkey 9.1.
"""

from collections import Counter
from collections.abc import AsyncGenerator, Sequence
from contextlib import asynccontextmanager

from ..._model.errors import ClusterError
from ..._model.harm import DataLoss
from ..._model.outcomes import Pending
from ..._model.plan import Action
from .connection import CommandRefusedError, ConnectionSettings
from .functions import copy_function_libraries
from .key_transfer import MigrationEndpoint
from .migration import KeyMigration, MigrationCancelledError
from .move_audit import MoveAudit
from .shard_servers import Layout
from .slot_survey import SlotSurvey

_PART = 2.0
"""Seconds after which a migration pauses, so that the cluster is observed again and the run can be interrupted."""


class SlotMover:
    """Moves slots in parts of about two seconds.

    ``failure``: why the current step cannot go on. The step reports the slots that have moved before it fails.
    ``warnings``: the interrupted migrations that this run has closed instead of finishing them.
    """

    def __init__(self, access: ConnectionSettings) -> None:
        self.failure = ""
        self.warnings: list[str] = []
        self._access = access
        self._survey: SlotSurvey | None = None
        self._lost_keys: Counter[tuple[str, bool]] = Counter()

    def end_step(self, action: Action) -> list[DataLoss]:
        """Forget the state of the step that has ended, and return the keys that it has lost."""
        lost, self._lost_keys = self._lost_keys, Counter()
        self.failure, self._survey = "", None
        return [DataLoss(action, text.format(keys), is_certain) for (text, is_certain), keys in lost.items()]

    async def move(self, source: MigrationEndpoint, target: MigrationEndpoint, slots: int, layout: Layout) -> Pending:
        """Move the next part of a set of slots, and report the progress."""
        await copy_function_libraries(source, target)
        migration = KeyMigration(source, target, self._access, layout)
        migration.survey = self._survey
        try:
            async with self._auditing(migration.audits):
                await migration.move_slots(slots, _PART)
        except CommandRefusedError as error:
            if not migration.moved:
                raise
            self.failure = str(error)
        self._survey, name = migration.survey, source.server.name
        if not migration.moved:
            return unfinished_step("")  # crowded slots are still being measured, and nothing has changed
        left = layout.slot_counts_by_primary[name] - migration.moved
        return unfinished_step(
            f"{migration.moved} slots moved from {name} to {target.server.name}, {left} left on {name}"
        )

    async def resume(self, source: MigrationEndpoint, target: MigrationEndpoint, slots: int, layout: Layout) -> None:
        """Finish the slots that an earlier run left open. If that fails, close those whose keys have not begun to move.

        Slots that their owner is migrating go to the target even if the drain is cancelled, because clients then see
        every key at all times.
        """
        migration = KeyMigration(source, target, self._access, layout)
        try:
            async with self._auditing(migration.audits):
                try:
                    await copy_function_libraries(source, target)
                except CommandRefusedError as error:
                    await migration.give_up(error, slots)
                await migration.finish_batch(slots)
        except MigrationCancelledError as error:
            self.warnings.append(f"an interrupted migration could not be finished: {error}")

    @asynccontextmanager
    async def _auditing(self, audits: Sequence[MoveAudit]) -> AsyncGenerator[None]:
        """Record the losses of one part of a migration, however the part ends."""
        try:
            yield
        except ClusterError, ValueError:
            for audit in audits:
                await audit.read_last_counters()
            raise
        finally:
            for loss in (one for audit in audits for one in audit.find_losses()):
                self._lost_keys[loss.text, loss.is_certain] += loss.keys


def unfinished_step(progress: str) -> Pending:
    return Pending("the step is not finished, and the next run resumes it", progress, is_partial=True)
