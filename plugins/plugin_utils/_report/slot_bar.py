# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Divides a cluster's hash slots into ranges by shard, to draw them as a bar in the terminal and status page."""

from __future__ import annotations

from string import ascii_lowercase, ascii_uppercase
from typing import NamedTuple

from ...module_utils._drivers.redis_cluster.shards import (
    ALL_SLOTS,
    SLOT_COUNT,
    describe_slots,
    slot_count,
    slot_ranges,
    slot_set,
)
from ...module_utils._model.member_table import RUNS
from ...module_utils._model.results import ShardResult
from .topology_result import MemberList

_LETTERS = ascii_uppercase + ascii_lowercase
_UNSERVED = "!"


class SlotRange(NamedTuple):
    """A range of hash slots. ``shard`` is the index of the shard that serves them, or None if no shard does."""

    first: int
    size: int
    shard: int | None


def shard_slots(shard: ShardResult) -> int:
    """Return the shard's hash slots as a bit mask."""
    return slot_set((one[0], one[1]) for one in shard["slots"] if len(one) == 2 and 0 <= one[0] <= one[1] < SLOT_COUNT)


def describe_shard_slots(shard: ShardResult) -> str:
    return describe_slots(shard_slots(shard)).partition(" ")[2]


def unserved_slots(table: MemberList) -> int:
    """Return the set of slots whose primary is not running, or answers CLUSTERDOWN."""
    running = {member["name"] for member in table.members if member["state"] == RUNS and member["serving"] is not False}
    unserved = ALL_SLOTS
    for shard in table.shards:
        unserved &= ~shard_slots(shard) if shard["primary"] in running else ALL_SLOTS
    return unserved


def slot_ranges_by_shard(table: MemberList) -> list[SlotRange]:
    unserved = unserved_slots(table)
    sets = [(unserved, None), *((shard_slots(shard) & ~unserved, number) for number, shard in enumerate(table.shards))]
    runs = [SlotRange(first, last - first + 1, shard) for slots, shard in sets for first, last in slot_ranges(slots)]
    return sorted(runs, key=lambda run: run.first)


def shard_letter(number: int) -> str:
    return _LETTERS[number % len(_LETTERS)]


def draw_text_bar(table: MemberList, width: int = 64) -> str:
    """Draw the hash slots as a text bar, in which each character is the letter of the shard that owns those slots.

    A character is marked as unserved if any one of its slots is unserved.
    """
    unserved, size = unserved_slots(table), SLOT_COUNT // width
    slots = [shard_slots(shard) for shard in table.shards]

    def letter_for_slots(part: int) -> str:
        if unserved & part:
            return _UNSERVED
        return shard_letter(max(range(len(table.shards)), key=lambda one: slot_count(slots[one] & part)))

    return "".join(letter_for_slots((1 << size) - 1 << first) for first in range(0, SLOT_COUNT, size))


def describe_slot_coverage(table: MemberList) -> str:
    return f"{SLOT_COUNT - slot_count(unserved_slots(table))} of {SLOT_COUNT} slots served"
