# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves slots key by key from one primary to another, while clients go on using them.

A batch of slots is measured, opened, emptied and assigned to the target. A slot that has keys on both primaries is
never undone: its keys could return only after the source has closed it, and a client's write would then create a second
copy of a key that is still on the target. Such a slot stays open, so that clients find every key.
"""

import asyncio
from collections.abc import Mapping, Sequence
from itertools import accumulate
from typing import NamedTuple, NoReturn

from ..._model.errors import ClusterError
from ..._rules.doubts import describe_doubts
from ..common.polling import poll_until
from .connection import GOSSIP, Command, CommandRefusedError, ConnectionSettings, NoReplyError
from .divided_slots import describe_stray_keys
from .key_mover import KeyMover
from .key_transfer import Key, KeyTransfer, MigrationEndpoint, count_commands
from .move_audit import MoveAudit
from .proofs import doubt_measured_growth
from .replies import ClusterNodesLine, counted_memory, parse_cluster_nodes, parse_own_node_line
from .shard_servers import Layout
from .shards import as_slot_set, describe_slots, slot_count, slot_list
from .slot_survey import SlotSurvey
from .stray_keys import find_remaining_keys
from .table_builder import BATCH

_CROWDED = 10_000
"""The most keys of a slot that are listed at once. A batch has up to twice as many, unless it has only a few slots."""
_FEWEST_OPEN = 2
"""A single open slot would look like an operator's, and no later run would finish it."""


class MigrationCancelledError(CommandRefusedError):
    """A batch of slots could not move. The slots are closed, and the owner of each has all its keys."""


class _Lines(NamedTuple):
    """The lines of CLUSTER NODES in which the source and the target describe themselves, and each other."""

    source: ClusterNodesLine
    target: ClusterNodesLine
    target_seen_by_source: ClusterNodesLine
    source_seen_by_target: ClusterNodesLine


class KeyMigration:
    """Migrates slots key by key, a method that all Redis and Valkey versions support.

    ``moved``: the number of slots that have moved.
    ``audits``: one for each direction in which keys may have moved.
    ``survey``: the measurement of crowded slots, which the next part of the step can take over.
    """

    def __init__(
        self, source: MigrationEndpoint, target: MigrationEndpoint, access: ConnectionSettings, layout: Layout
    ) -> None:
        self.moved = 0
        self.audits: list[MoveAudit] = []
        self.survey: SlotSurvey | None = None
        self._source = source
        self._target = target
        self._access = access
        self._layout = layout

    async def move_slots(self, slots: int, seconds: float) -> None:
        """Move batches of slots, highest first, for about ``seconds`` or until the target's replicas fall behind.

        :raises CommandRefusedError: a batch did not move. If it was opened, the message says whether it is closed.
        """
        now = asyncio.get_running_loop().time
        deadline, left = now() + seconds, slot_list(slots)[::-1]
        mover = await self._create_mover(await self._read_lines(slots, is_resumed=False))
        while left and not mover.do_replicas_lag:
            counts = _choose_batch(await self._source.count_keys_by_slot(left[:BATCH]), len(left))
            survey = await self._survey_crowded_slots(counts, left)
            if survey.is_finished:
                await self._move_batch(mover, counts, survey)
                left = left[len(counts) :]
            while not survey.is_finished:
                await survey.measure_more_keys(mover.transfer)
                if now() > deadline:
                    break
            if now() > deadline:
                break

    async def finish_batch(self, slots: int) -> None:
        """Finish a batch that an earlier run began, so that each slot may be at any step.

        :raises CommandRefusedError: the slots did not move. The message says whether they are closed.
        """
        lines = await self._read_lines(slots, is_resumed=True)
        if not (lines.source.migrating or slots & lines.target.slots):
            await self._cancel_import(lines, slots)
            return
        mover = await self._create_mover(lines)
        owned = slot_list(slots & lines.source.slots)[::-1]
        await self._empty_and_assign(mover, lines, slots, await self._source.count_keys_by_slot(owned))

    async def give_up(self, failure: CommandRefusedError, slots: int, expected: int = 0) -> NoReturn:
        """Close the slots of a failed batch as far as that is safe, and raise an error that describes their state.

        :param expected: the number of keys that the slots had.
        """
        name = self._source.server.name
        try:
            kept, still_open = await self._close_undivided_slots(slots, expected)
        except (ClusterError, ValueError) as error:
            raise CommandRefusedError(
                f"{failure}. The migration of {describe_slots(slots)} could not be closed ({error}). The next run "
                "continues it"
            ) from None
        if still_open:
            raise CommandRefusedError(
                f"{failure}. The migration of {describe_slots(still_open)} stays open, because "
                f"{self._target.server.name} already has keys of it. Keep both primaries running, and fix the cause. "
                "The next run then finishes the migration"
            ) from None
        outcome = f"{name} keeps {describe_slots(kept)}, with all keys" if kept else "No slot is left open"
        raise MigrationCancelledError(f"{failure}. {outcome}") from None

    async def _cancel_import(self, lines: _Lines, slots: int) -> None:
        """Close slots that only the target has open, and return their keys to the owner, as redis-cli's fix does.

        A person may have undone the move, or given the slots to another primary. If the move is still wanted, as after
        a failover of the source, the next plan begins it again.
        """
        numbers = slot_list(slots)
        try:
            # Gossip does not change the owner of a slot that a node imports. After a failover of the source, the target
            # therefore finds the slots unserved, and answers CLUSTERDOWN. It keeps its keys and goes on importing.
            outdated = slot_list(slots & lines.source.slots & ~lines.source_seen_by_target.slots)
            await self._set_slots(self._target, outdated, "NODE", self._source.id)
            await self._return_hidden_keys(lines, numbers)
        except CommandRefusedError as error:
            await self.give_up(error, slots)
        await self._set_slots(self._target, numbers, "STABLE")

    async def _create_mover(self, lines: _Lines, is_backward: bool = False) -> KeyMover:
        sender, receiver = (self._target, self._source) if is_backward else (self._source, self._target)
        address = lines.source_seen_by_target if is_backward else lines.target_seen_by_source
        audit = MoveAudit(sender, receiver, self._layout.accept_eviction)
        await audit.read_counters()
        self.audits.append(audit)
        transfer = KeyTransfer(sender, receiver, address, self._access, is_importing=is_backward)
        return KeyMover(transfer, audit, self._layout.memory_limit(receiver.server.name))

    async def _survey_crowded_slots(self, batch: Mapping[int, int], left: Sequence[int]) -> SlotSurvey:
        """Return a survey that covers the crowded slots of a batch. A new survey also covers later batches."""
        crowded = _crowded_slots(batch)
        if self.survey and self.survey.covers(self._source.id, crowded):
            return self.survey
        later = _crowded_slots(await self._source.count_keys_by_slot(left)) if crowded else {}
        self.survey = SlotSurvey(self._source.id, {**crowded, **later})
        return self.survey

    async def _move_batch(self, mover: KeyMover, counts: Mapping[int, int], survey: SlotSurvey) -> None:
        """Measure and check every key of a batch, and then move it. ``counts``: the number of keys in each slot."""
        slots, transfer, crowded = as_slot_set(counts), mover.transfer, _crowded_slots(counts)
        lines = await self._read_lines(slots, is_resumed=False)
        listed = [slot for slot in counts if slot not in crowded]
        keys = await transfer.measure(await transfer.list_keys(listed, BATCH * _CROWDED))
        candidates = [*keys, *(survey.largest[slot] for slot in crowded if slot in survey.largest)]
        largest = max(candidates, key=lambda key: key.size, default=None)
        size = sum(key.size for key in keys) + sum(survey.sizes[slot] for slot in crowded)
        await mover.check_keys(size, largest)
        self._check_growth(size, mover.audit)
        if largest:
            await transfer.probe(largest)
        await self._empty_and_assign(mover, lines, slots, counts, [] if crowded else keys)

    def _check_growth(self, size: int, audit: MoveAudit) -> None:
        """Stop before a batch that the plan has underestimated, because it took the keys to be spread evenly."""
        layout, target = self._layout, self._target.server
        growth = counted_memory(audit.on_receiver.after) - counted_memory(target.report.info) + size
        doubts = doubt_measured_growth(target, growth, layout.responding_primaries, self._source.server)
        if problem := size and describe_doubts(doubts, layout.accept_loss):
            raise CommandRefusedError(f"the migration was stopped: {problem}")

    async def _empty_and_assign(
        self, mover: KeyMover, lines: _Lines, slots: int, counts: Mapping[int, int], keys: Sequence[Key] = ()
    ) -> None:
        """Open the slots, move their keys, and assign them. ``counts``: the keys of each slot that the source owns."""
        owned, expected = list(counts), 0
        closed = [slot for slot in owned if slot not in lines.source.migrating]
        try:
            await self._set_slots(
                self._target, slot_list(slots & ~lines.target.slots)[::-1], "IMPORTING", self._source.id
            )
            arrived = await self._target.count_keys_by_slot(owned)
            expected = sum(max(counts[slot], arrived[slot]) for slot in owned)
            # Clients do not see the target's keys in a slot that the source serves alone, as it does after a failover
            # of Redis 7. Those keys return first, so the target is always empty when the source opens a slot.
            hidden = [slot for slot in closed if arrived[slot] and not lines.target.slots >> slot & 1]
            if hidden:
                await self._return_hidden_keys(lines, hidden)
            await self._set_slots(self._source, owned, "MIGRATING", self._target.id)
            # In a slot that the target has had no key of, only this run's own MIGRATE can leave a key on both nodes.
            # In any other slot, the source may have loaded an old copy of a key that had moved.
            replaceable = {slot for slot in owned if slot in hidden or not arrived[slot]}
            await mover.empty_slots(owned, replaceable.difference(slot_list(slots & lines.target.slots)), keys)
            mover.audit.shortfall += max(0, expected - await self._target.count_keys(owned))
        except CommandRefusedError as error:
            await self.give_up(error, slots, expected)
        await mover.audit.read_counters()
        await mover.wait_for_replicas()
        await self._assign_to_target(slots, is_last=not lines.source.slots & ~slots)
        mover.audit.check_that_nothing_was_lost()

    async def _return_hidden_keys(self, lines: _Lines, slots: Sequence[int]) -> None:
        back = await self._create_mover(lines, is_backward=True)
        await back.empty_slots(slots, replaceable=frozenset())
        await back.check_keys(0, None)

    async def _assign_to_target(self, slots: int, is_last: bool) -> None:
        """Make the target the owner of slots. ``is_last``: whether the source has no other slots."""
        if is_last and (stray := await find_remaining_keys(self._source)):
            fault = describe_stray_keys(self._layout, self._source.server, stray)
            raise CommandRefusedError(
                f"the migration of {describe_slots(slots)} stays open, because a primary discards its keys when it "
                f"gives up its last slots. {fault[0].upper()}{fault[1:]}. The next run then finishes the migration"
            )
        # A longer wait could outlast a stopping pod's grace period, and the next run can finish the open slots.
        if not await poll_until(self._can_target_outrank_source, GOSSIP):
            raise CommandRefusedError(
                f"the configuration epoch of {self._source.server.name} has not settled within {GOSSIP:g} s, so the "
                f"migration of {describe_slots(slots)} stays open. The next run continues it"
            )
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

    async def _can_target_outrank_source(self) -> bool:
        """Return True if the target knows the source's configuration epoch, and that epoch is not about to rise.

        The target claims a slot with the highest epoch that it knows of. If the source has a higher one, the target
        gives the slot back and deletes its keys. A primary raises its epoch when it finds another with the same.
        """
        views = await asyncio.gather(*(one.connection.call("CLUSTER", "NODES") for one in (self._source, self._target)))
        source = parse_own_node_line(views[0])
        if source.primary:  # it claims no slots
            return True
        return all(
            line.epoch >= source.epoch if line.id == source.id else line.epoch != source.epoch
            for view in views
            for line in parse_cluster_nodes(view)
            if "master" in line.flags and (line.has_bus_link or line.id == source.id)
        )

    async def _close_undivided_slots(self, slots: int, expected: int) -> tuple[int, int]:
        """Give each slot to the primary that has all its keys. Return the source's closed slots, and the open slots.

        The slots that stay open must be the source's highest, or no later run would recognise them as its own.
        """
        source, target, *_others = await self._read_lines(slots, is_resumed=True)
        numbers = slot_list(slots & source.slots & ~target.slots)
        await self._set_slots(self._target, numbers, "IMPORTING", source.id)
        here, there = await self._source.count_keys_by_slot(numbers), await self._target.count_keys_by_slot(numbers)
        if expected and self.audits:
            self.audits[0].shortfall += max(0, expected - sum(here.values()) - sum(there.values()))
        complete = [slot for slot in numbers[::-1] if there[slot] and not here[slot] and slot in source.migrating]
        if sum(map(bool, there.values())) > len(complete):
            del complete[max(0, len(numbers) - _FEWEST_OPEN) :]
        if complete:
            given = as_slot_set(complete)
            await self._assign_to_target(given, is_last=not source.slots & ~target.slots & ~given)
        left = unassigned = [slot for slot in numbers if slot not in complete]
        while left:
            lowest = left[:1] if len(left) > _FEWEST_OPEN else left
            if any(there[slot] for slot in lowest) or not await self._close_if_target_has_no_keys(lowest):
                break
            left = left[len(lowest) :]
        return as_slot_set(unassigned) & ~as_slot_set(left), as_slot_set(left)

    async def _close_if_target_has_no_keys(self, slots: Sequence[int]) -> bool:
        """Close slots, unless a redirected client has just written into them. Return True if they are closed.

        The target closes first. Until the source has closed too, a client can then create a key on neither of them.
        Redis 8.4 hides the keys of a closed slot, so they are also counted just before, in the same pipeline.
        """
        commands = count_commands(slots)
        commands += [("CLUSTER", "SETSLOT", slot, "STABLE") for slot in slots]
        replies = await self._target.connection.run_pipeline(commands, 4 * self._access.timeout)
        if any(replies[: len(slots)]) or await self._target.count_keys(slots):
            await self._set_slots(self._target, slots, "IMPORTING", self._source.id)
            return False
        await self._set_slots(self._source, slots, "STABLE")
        return True

    async def _read_lines(self, slots: int, is_resumed: bool) -> _Lines:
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
        return _Lines(giver, taker, seen_by_source[taker.id], seen_by_target[giver.id])

    async def _set_slots(self, node: MigrationEndpoint, slots: Sequence[int], *state: str) -> None:
        commands: list[Command] = [("CLUSTER", "SETSLOT", slot, *state) for slot in slots]
        # Valkey waits for the node's replicas in each of these commands.
        await node.connection.run_status_commands(commands, 4 * self._access.timeout)


def _choose_batch(counts: Mapping[int, int], slots_left: int) -> dict[int, int]:
    """Return the first of these slots, with their numbers of keys, as many as are to be open at a time."""
    size = max(_FEWEST_OPEN, sum(total <= 2 * _CROWDED for total in accumulate(counts.values())))
    if slots_left == size + 1:
        size += 1 if size < BATCH else -1
    return dict(list(counts.items())[:size])


def _crowded_slots(counts: Mapping[int, int]) -> dict[int, int]:
    return {slot: count for slot, count in counts.items() if count > _CROWDED}
