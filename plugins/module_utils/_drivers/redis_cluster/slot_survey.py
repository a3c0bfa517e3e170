# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the keys of slots that have too many keys to list, in one SCAN pass and with constant memory."""

from binascii import crc_hqx
from collections import Counter
from collections.abc import Iterable, Mapping

from .connection import raise_first_refusal
from .key_transfer import Key, KeyTransfer
from .replies import parse_keys
from .shards import SLOT_COUNT

_KEYS_PER_SCAN = 2000


class SlotSurvey:
    """The memory that the keys of some slots take on one primary. A survey can span several parts of a step.

    ``sizes``, ``largest``: the bytes of all keys, and the largest key, by slot.

    :param counts: the number of keys in each slot to measure.
    """

    def __init__(self, owner: str, counts: Mapping[int, int]) -> None:
        self.sizes: Counter[int] = Counter()
        self.largest: dict[int, Key] = {}
        self._owner = owner
        self._counts = counts
        self._databases: list[int] | None = None if counts else []
        self._cursor = b"0"

    def covers(self, owner: str, slots: Iterable[int]) -> bool:
        return owner == self._owner and all(slot in self._counts for slot in slots)

    @property
    def is_finished(self) -> bool:
        return self._databases == []

    async def measure_more_keys(self, transfer: KeyTransfer) -> None:
        if self._databases is None:
            self._databases = await transfer.sender.databases()
        for key in await transfer.measure(await self._scan(transfer, self._databases)):
            self.sizes[key.slot] += key.size
            if key.size >= self.largest.get(key.slot, key).size:
                self.largest[key.slot] = key

    async def _scan(self, transfer: KeyTransfer, databases: list[int]) -> list[Key]:
        database = databases[-1]
        command = ("SCAN", self._cursor, "COUNT", _KEYS_PER_SCAN)
        (reply,) = raise_first_refusal(await transfer.sender.try_in_database(database, [command]))
        if not (isinstance(reply, list) and reply[1:] and isinstance(reply[0], bytes)):
            raise ValueError("the reply to SCAN is malformed")
        self._cursor = reply[0]
        if self._cursor == b"0":
            databases.pop()
        keys = (Key(database, slot_of_key(name), name, 0) for name in parse_keys(reply[1]))
        return [key for key in keys if key.slot in self._counts]


def slot_of_key(name: bytes) -> int:
    tag, end, _rest = name.partition(b"{")[2].partition(b"}")
    return crc_hqx(tag if tag and end else name, 0) % SLOT_COUNT
