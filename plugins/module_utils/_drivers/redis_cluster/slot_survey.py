# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the keys of slots that have too many keys to list, in one SCAN pass and with constant memory."""

from __future__ import annotations

from binascii import crc_hqx
from collections import Counter
from typing import Callable, Iterable, Mapping, Optional

from .connection import CommandRefusedError
from .key_transfer import Key, KeyTransfer
from .replies import counted_memory, parse_keys
from .shards import SLOT_COUNT

_KEYS_PER_SCAN = 2000
_REPLY_BYTES_PER_KEY = 16


class SlotSurvey:
    """The memory that the keys of some slots take on one primary. A survey can span several parts of a step.

    ``sizes``, ``largest``: the bytes of all keys, and the largest key, by slot.

    :param counts: the number of keys in each slot to measure.
    """

    def __init__(self, owner: str, counts: Mapping[int, int], warn: Callable[[str], None]) -> None:
        self.sizes: Counter[int] = Counter()
        self.largest: dict[int, Key] = {}
        self._owner = owner
        self._counts = counts
        self._warn = warn
        self._databases: Optional[list[int]] = None if counts else []
        self._cursor = b"0"
        self._slots_to_list: list[int] = []

    def covers(self, owner: str, slots: Iterable[int]) -> bool:
        return owner == self._owner and all(slot in self._counts for slot in slots)

    @property
    def is_finished(self) -> bool:
        return self._databases == [] and not self._slots_to_list

    async def measure_more_keys(self, transfer: KeyTransfer) -> None:
        if self._databases is None:
            self._databases = await transfer.sender.databases()
        keys = await (self._scan(transfer, self._databases) if self._databases else self._list_next_slot(transfer))
        for key in await transfer.measure(keys):
            self.sizes[key.slot] += key.size
            if key.size >= self.largest.get(key.slot, key).size:
                self.largest[key.slot] = key

    async def _scan(self, transfer: KeyTransfer, databases: list[int]) -> list[Key]:
        database = databases[-1]
        (reply,) = await transfer.sender.try_in_database(database, [("SCAN", self._cursor, "COUNT", _KEYS_PER_SCAN)])
        if isinstance(reply, CommandRefusedError):
            if reply.code not in ("NOPERM", "ERR"):
                raise reply
            self._warn(
                "the keys of crowded slots were listed all at once, which blocks the primary and takes memory. The "
                "driver's user needs +scan"
            )
            self._databases, self._slots_to_list = [], list(self._counts)
            return []
        if not (isinstance(reply, list) and reply[1:] and isinstance(reply[0], bytes)):
            raise ValueError("the reply to SCAN is malformed")
        self._cursor = reply[0]
        if self._cursor == b"0":
            databases.pop()
        keys = (Key(database, slot_of_key(name), name, 0) for name in parse_keys(reply[1]))
        return [key for key in keys if key.slot in self._counts]

    async def _list_next_slot(self, transfer: KeyTransfer) -> list[Key]:
        """List a whole slot, unless the reply would make the primary evict keys."""
        slot, server = self._slots_to_list.pop(), transfer.sender.server
        count = self._counts[slot]
        if server.evicts:
            longest = max((len(key.name) for key in await transfer.list_keys([slot], _KEYS_PER_SCAN)), default=0)
            free = server.number("maxmemory") - counted_memory(await transfer.sender.read_info("memory"))
            if count * (longest + _REPLY_BYTES_PER_KEY) > free:
                raise CommandRefusedError(
                    f"slot {slot} has {count:,} keys, and listing them all at once could make {server.name} evict "
                    "keys. Allow the driver's user +scan"
                )
        return await transfer.list_keys([slot], 2 * count)


def slot_of_key(name: bytes) -> int:
    tag, end, _rest = name.partition(b"{")[2].partition(b"}")
    return crc_hqx(tag if tag and end else name, 0) % SLOT_COUNT
