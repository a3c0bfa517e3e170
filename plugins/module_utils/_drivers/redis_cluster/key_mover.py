# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Empties open slots in small rounds, and checks before each round that its keys can move without harm."""

import math
from collections.abc import Iterator, Mapping, Sequence, Set
from contextlib import suppress

from ..._model.errors import ClusterError
from ..common.polling import poll_until
from .connection import CommandRefusedError
from .key_transfer import BYTES_PER_CALL, Key, KeyTransfer, split_into_calls
from .move_audit import MoveAudit
from .replies import counted_memory, info_number, parse_info
from .server import MemoryLimit

_KEYS_PER_ROUND = 2000
_BYTES_PER_ROUND = 4 * BYTES_PER_CALL
_RECOVERY = 30.0
"""Seconds to wait for both nodes to serve again after a CLUSTERDOWN."""
_REPLICATION = 2.0
"""Seconds to wait for the receiver's replicas."""
_ATTEMPTS = 3


class KeyMover:
    """Moves keys in one direction between two primaries.

    ``do_replicas_lag``: whether a replica of the receiver has failed to keep up.

    :param limit: the memory limit of the receiver's shard.
    """

    def __init__(self, transfer: KeyTransfer, audit: MoveAudit, limit: MemoryLimit) -> None:
        self.transfer = transfer
        self.audit = audit
        self.do_replicas_lag = False
        self._limit = limit
        self._sender, self._receiver = transfer.sender, transfer.receiver

    async def check_keys(self, size: int, largest: Key | None) -> None:
        """Read both primaries, and raise ``CommandRefusedError`` unless keys of this total size can move."""
        await self.audit.read_counters()
        self.audit.check_that_nothing_was_lost()
        problem = largest and (self._why_key_is_too_large(largest) or self._why_keys_do_not_fit(size, largest))
        if problem:
            raise CommandRefusedError(f"the migration to {self._receiver.server.name} was stopped: {problem}")

    async def empty_slots(self, slots: Sequence[int], replaceable: Set[int], measured: Sequence[Key] = ()) -> None:
        """Move keys until the sender reports the slots as empty in every database.

        The slots cannot fill up again, because Redis creates the new keys of an open slot on the other primary.

        :param replaceable: the slots in which the sender is known to have the newer copy of a key that both nodes have.
        :param measured: keys of the slots that have just been measured and checked.
        :raises CommandRefusedError: keys remain. If both primaries have a key, all other keys have been moved.
        """
        keys, failures = measured, 0
        on_both: set[tuple[int, bytes]] = set()
        while True:
            try:
                keys = keys if keys is measured else await self.transfer.measure(keys)
                refused = await self._send_in_rounds(keys, replaceable)
            except CommandRefusedError as error:
                failures += 1
                is_stall = error.code == "IOERR" and all(key.size < BYTES_PER_CALL for key in keys)
                may_clear = (is_stall or "CLUSTERDOWN" in str(error)) and failures < _ATTEMPTS
                if not (may_clear and await self.wait_until_both_serve()):
                    raise
                keys, refused = [], []
            on_both.update((key.database, key.name) for key in refused)
            left = {slot: count for slot, count in (await self._sender.count_keys_by_slot(slots)).items() if count}
            if not left:
                return
            sent, keys = keys, await self.transfer.list_keys(list(left), _KEYS_PER_ROUND, on_both)
            if on_both and not keys:
                raise CommandRefusedError(self._describe_keys_on_both(left))
            failures += {key[:3] for key in keys} == {key[:3] for key in sent}
            if failures >= _ATTEMPTS:
                raise CommandRefusedError(
                    f"{self._sender.server.name} still lists keys in slot {max(left)} that MIGRATE does not move. "
                    "Check for expired keys that the server may not delete"
                )

    async def wait_until_both_serve(self) -> bool:
        async def do_both_serve() -> bool:
            states = [await one.connection.call("CLUSTER", "INFO") for one in (self._sender, self._receiver)]
            return all(parse_info(state).get("cluster_state") == "ok" for state in states)

        return await poll_until(do_both_serve, _RECOVERY)

    async def wait_for_replicas(self) -> None:
        """Wait until the receiver's replicas have the data that the receiver had when it was last read."""
        offset = info_number(self.audit.on_receiver.after, "master_repl_offset")

        async def have_all_caught_up() -> bool:
            infos = [parse_info(await one.call("INFO", "replication")) for one in self._receiver.replicas]
            return all(info_number(info, "slave_repl_offset") >= offset for info in infos)

        if not self.do_replicas_lag:
            self.do_replicas_lag = True
            with suppress(ClusterError):
                self.do_replicas_lag = not await poll_until(have_all_caught_up, _REPLICATION, 0.005)

    async def _send_in_rounds(self, keys: Sequence[Key], replaceable: Set[int]) -> list[Key]:
        """Send keys that have just been measured. Return the keys of each call that met a key on both primaries."""
        refused: list[Key] = []
        for number, part in enumerate(_split_into_rounds(keys)):
            memory = counted_memory(self.audit.on_sender.after)
            await self._check_round(part)
            await self.wait_for_replicas()
            # Clients go on writing, so a size holds only for a moment.
            if number or counted_memory(self.audit.on_sender.after) > memory + BYTES_PER_CALL:
                part = await self.transfer.measure(part)  # noqa: PLW2901 - the same keys, with new sizes
                await self._check_round(part)
            for call in split_into_calls(part):
                if not await self._send(call, may_replace=call[0].slot in replaceable):
                    refused += call
        return refused

    async def _check_round(self, keys: Sequence[Key]) -> None:
        await self.check_keys(sum(key.size for key in keys), max(keys, key=lambda key: key.size))

    async def _send(self, keys: Sequence[Key], may_replace: bool) -> bool:
        """Run one MIGRATE. Return False if a key stays behind because the receiver has it too.

        REPLACE is never the first attempt: a call that has timed out can still arrive, after clients have written.
        """
        self.audit.sent_keys += len(keys)
        self.audit.sent_bytes += sum(key.size for key in keys)
        try:
            await self.transfer.send(keys)
        except CommandRefusedError as error:
            if "BUSYKEY" not in str(error):
                raise
            if not may_replace:
                return False
            await self.transfer.send(keys, "REPLACE")
        return True

    def _describe_keys_on_both(self, counts: Mapping[int, int]) -> str:
        sender, receiver, slot = self._sender.server, self._receiver.server, max(counts)
        here, there = sender.report.cli, receiver.report.cli
        return (
            f"{sum(counts.values()):,} keys are on both {sender.name} and {receiver.name}. Each copy may have data "
            f"that the other lacks, so both are kept. Save them with {here.save_command} and {there.save_command}. "
            f"List the keys of slot {slot} with {here.command('CLUSTER', 'GETKEYSINSLOT', slot, counts[slot])}. Then "
            f"choose or merge the copies of each key, and delete the other copy, in the sessions "
            f"{here.admin_command()} and {there.admin_command()}. On the node that imports the slot, send ASKING "
            "before each command"
        )

    def _why_keys_do_not_fit(self, size: int, largest: Key) -> str:
        # The receiver holds a key twice while it loads the key.
        return self._limit.why_data_does_not_fit(size + largest.size, self.audit.on_receiver.after)

    def _why_key_is_too_large(self, key: Key) -> str:
        receiver, transfer = self._receiver.server, self.transfer
        if key.size > transfer.size_limit:
            seconds = math.ceil(key.size * transfer.node_timeout / transfer.size_limit)
            return (
                f"a key in slot {key.slot} takes {key.size:,} bytes, and moving it could block both primaries for "
                f"longer than cluster-node-timeout ({transfer.node_timeout:g} s). Split or delete the key, which "
                f"{self._sender.server.report.cli.admin_command('--memkeys')} finds, or raise cluster-node-timeout to "
                f"{seconds * 1000} on all nodes"
            )
        if receiver.number("connected_slaves") and 0 < receiver.replica_buffer_limit < key.size:
            return (
                f"a key in slot {key.slot} takes {key.size:,} bytes, which could disconnect the replicas of "
                f"{receiver.name} and leave it with the only copy. Raise client-output-buffer-limit for replicas there"
            )
        return ""


def _split_into_rounds(keys: Sequence[Key]) -> Iterator[list[Key]]:
    part: list[Key] = []
    size = 0
    for call in split_into_calls(keys):
        more = sum(key.size for key in call)
        if part and (len(part) + len(call) > _KEYS_PER_ROUND or size + more > _BYTES_PER_ROUND):
            yield part
            part, size = [], 0
        part += call
        size += more
    if part:
        yield part
