# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shards of a cluster that divides its keys into hash slots: primaries, replicas and slot migrations.

A set of slots is an integer in which bit N stands for slot N, so union, intersection and comparison are cheap.
"""

from collections.abc import Iterable
from functools import reduce
from operator import or_
from typing import NamedTuple

FEWEST_PRIMARIES = 3
"""With fewer primaries, the others have no majority to elect a replica when one fails."""
SLOT_COUNT = 16384
ALL_SLOTS = (1 << SLOT_COUNT) - 1
_MAX_RANGES = 4


def slot_set(ranges: Iterable[tuple[int, int]]) -> int:
    """Return the set of the slots in these inclusive ranges."""
    slots = 0
    for first, last in ranges:
        slots |= (1 << last + 1) - (1 << first)
    return slots


def as_slot_set(numbers: Iterable[int]) -> int:
    return unite_slots(1 << number for number in numbers)


def unite_slots(sets: Iterable[int]) -> int:
    return reduce(or_, sets, 0)


def slot_ranges(slots: int) -> list[tuple[int, int]]:
    """Return a set of slots as ascending, inclusive ranges."""
    ranges = []
    while slots:
        end = slots.bit_length()
        start = (slots ^ ((1 << end) - 1)).bit_length()
        ranges.append((start, end - 1))
        slots &= (1 << start) - 1
    return ranges[::-1]


def slot_list(slots: int) -> list[int]:
    return [slot for first, last in slot_ranges(slots) for slot in range(first, last + 1)]


def slot_count(slots: int) -> int:
    return slots.bit_count()


def take_highest_numbered_slots(slots: int, count: int) -> int:
    """Return the ``count`` slots with the highest numbers, or all slots if there are fewer."""
    numbers = slot_list(slots)
    if count >= len(numbers):
        return slots
    return slots >> numbers[-count] << numbers[-count] if count > 0 else 0


def format_slot_ranges(slots: int) -> list[str]:
    """Return the ranges as text, such as ``0-5460`` and ``7000``."""
    return [str(first) if first == last else f"{first}-{last}" for first, last in slot_ranges(slots)]


def describe_slots(slots: int) -> str:
    """Describe a set of slots for a message."""
    return f"{'slot' if slot_count(slots) == 1 else 'slots'} {abbreviate_slot_ranges(slots)}"


def abbreviate_slot_ranges(slots: int) -> str:
    """List the first ranges of a set of slots, and count the others."""
    names = format_slot_ranges(slots)
    more = f" and {len(names) - _MAX_RANGES} more ranges" if len(names) > _MAX_RANGES else ""
    return f"{', '.join(names[:_MAX_RANGES])}{more}"


class ShardMember(NamedTuple):
    """One member's role in a sharded cluster.

    ``host``, ``zone``: its machine and availability zone, so that a primary and its replicas can be kept apart.
    ``slots``: the hash slots that it owns, according to the member itself or, if it does not respond, any other member.
    ``primary``: the member that it replicates, or None for a primary.
    ``is_synced``: it is a replica that has reached an offset read from its primary.
    ``heir``: for a primary, the running replica that has its data and is best placed to take over.
    """

    host: str = ""
    slots: int = 0
    primary: str | None = None
    has_keys: bool = False
    is_synced: bool = False
    heir: str | None = None
    zone: str = ""

    @property
    def is_empty_primary(self) -> bool:
        return not (self.primary or self.slots or self.has_keys)


class Migration(NamedTuple):
    """A slot migration that an interrupted run left unfinished. The ``target`` node may have failed since."""

    source: str
    target: str
    slots: int
