# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows the shards and hash slots of a result's member table: columns, a bar and metrics."""

from collections.abc import Iterator, Mapping, Sequence
from string import ascii_lowercase, ascii_uppercase
from typing import NamedTuple

from ..._model.display import Bar, BarSegment, Column, Sample, TableDisplay, format_bytes
from ..._model.member_table import RUNS
from ..._model.results import MemberResult, MemberTableResult, ShardResult
from .shards import ALL_SLOTS, SLOT_COUNT, abbreviate_slot_ranges, slot_count, slot_ranges, slot_set

_LETTERS = ascii_uppercase + ascii_lowercase
_UNSERVED = "!"
_ID_DIGITS = 8
_SLOTS_PER_CHARACTER = 256


def _describe_memory(member: MemberResult) -> str:
    used = format_bytes(member["memory_used"])
    return f"{used} of {format_bytes(member['memory_limit'])}" if used and member["memory_limit"] else used


COLUMNS = (
    Column("Shard", before="Role"),
    Column("Slots", before="State"),
    Column("Memory", _describe_memory),
    Column("Link", lambda member: (member["link"] or "").replace("_", " ")),
)
METRICS = {
    "unserved_slots": "Hash slots that no primary serves.",
    "shard_slots": "Hash slots that a primary owns.",
    "shard_replicas": "Number of running, in-sync replicas of each primary.",
}


class _Shard(NamedTuple):
    number: int
    letter: str
    slots: int
    primary: str
    replicas: Sequence[str]
    synced: Sequence[str]


def build_display(table: MemberTableResult, display_names: Mapping[str, str]) -> TableDisplay | None:
    """Return what reports show of the shards, or None for the table of another system."""
    if table["shards"] is None:
        return None
    shards, members = [_parse_shard(number, one) for number, one in enumerate(table["shards"])], table["members"]
    running = {one["name"] for one in members if one["state"] == RUNS}
    serving = running - {one["name"] for one in members if one["serving"] is False}
    cells = {one["name"]: {} if one["id"] == one["name"] else {"ID": one["id"][:_ID_DIGITS]} for one in members}
    ranks, unserved = dict.fromkeys(cells, 2 * len(shards)), ALL_SLOTS
    for shard in shards:
        for name in (shard.primary, *shard.replicas):
            cells.setdefault(name, {})["Shard"] = shard.letter
            ranks[name] = 2 * shard.number + (name != shard.primary)  # each primary is followed by its replicas
        cells[shard.primary]["Slots"] = abbreviate_slot_ranges(shard.slots)
        if shard.primary in serving:
            unserved &= ~shard.slots
    primaries = {one["name"] for one in members if one["voter"]}
    loss = "no keys are served" if unserved == ALL_SLOTS else "some slots are not served"
    outage = loss if unserved and table["tolerance"] >= 0 else ""
    return TableDisplay(
        ranks,
        cells,
        {name: "not in sync" for one in shards for name in running.intersection(one.replicas).difference(one.synced)},
        f"{SLOT_COUNT - slot_count(unserved)} of {SLOT_COUNT} slots served, "
        f"{len(primaries & running)} of {len(primaries)} primaries running",
        outage if shards else "there is no cluster yet",
        _build_bar(shards, unserved, display_names) if shards else None,
        list(_build_samples(shards, unserved)),
    )


def _parse_shard(number: int, shard: ShardResult) -> _Shard:
    slots = slot_set((one[0], one[1]) for one in shard["slots"] if len(one) == 2 and 0 <= one[0] <= one[1] < SLOT_COUNT)
    letter = _LETTERS[number % len(_LETTERS)]
    return _Shard(number, letter, slots, shard["primary"], shard["replicas"], shard["synced_replicas"])


def _build_bar(shards: Sequence[_Shard], unserved: int, display_names: Mapping[str, str]) -> Bar:
    def letter_at(first: int) -> str:
        part = slot_set([(first, first + _SLOTS_PER_CHARACTER - 1)])
        return _UNSERVED if unserved & part else max(shards, key=lambda one: slot_count(one.slots & part)).letter

    def build_segments(slots: int, group: int | None, letter: str, owner: str) -> Iterator[BarSegment]:
        for first, last in slot_ranges(slots):
            start, width = 100 * first / SLOT_COUNT, 100 * (last - first + 1) / SLOT_COUNT
            yield BarSegment(start, width, group, letter, f"slots {first}-{last}: {owner}")

    segments = list(build_segments(unserved, None, _UNSERVED, "not served"))
    for one in shards:
        owner = display_names.get(one.primary, one.primary)
        segments += build_segments(one.slots & ~unserved, one.number, one.letter, owner)
    text = "".join(map(letter_at, range(0, SLOT_COUNT, _SLOTS_PER_CHARACTER)))
    return Bar(f"The {SLOT_COUNT} slots by shard", f"slots [{text}]", sorted(segments, key=lambda one: one.start))


def _build_samples(shards: Sequence[_Shard], unserved: int) -> Iterator[Sample]:
    yield Sample("unserved_slots", (), slot_count(unserved))
    for shard in shards:
        yield Sample("shard_slots", (("primary", shard.primary),), slot_count(shard.slots))
        yield Sample("shard_replicas", (("primary", shard.primary),), len(shard.synced))
