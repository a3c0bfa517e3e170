# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Assigns hash slots and replicas to the primaries of a sharded cluster, for both planning and execution."""

from collections import Counter
from collections.abc import Callable, Container, Iterable, Mapping, Sequence, Set
from dataclasses import replace
from typing import NamedTuple

from .shard_servers import Layout
from .shards import SLOT_COUNT, ShardMember, slot_count, take_highest_numbered_slots

_IMBALANCE = 0.02
"""The fraction of its share that a primary may lack before it is given slots."""


class SlotMove(NamedTuple):
    """The next slot migration between two primaries. The source primary always gives up its highest-numbered slots."""

    source: str
    target: str
    slots: int


def choose_initial_primaries(members: Mapping[str, ShardMember], running: Container[str], replicas: int) -> list[str]:
    """Choose the primaries of a new cluster, on as many hosts as possible. Members that already own slots are kept."""
    members = {name: one for name, one in members.items() if name in running}  # a reset node's old id is still listed
    chosen = [name for name in sorted(members) if members[name].slots]
    free = [name for name in sorted(members) if name not in chosen and not members[name].primary]
    while free and len(chosen) < max(1, len(members) // (replicas + 1)):
        used = Counter(members[name].host for name in chosen)
        chosen.append(free.pop(min(range(len(free)), key=lambda index: used[members[free[index]].host])))
    return chosen


def divide_slots(slots: int, receivers: Sequence[str]) -> dict[str, int]:
    """Divide a set of slots evenly among ``receivers``. The first receiver gets the lowest slot numbers."""
    shares = {}
    for left in range(len(receivers), 0, -1):
        shares[receivers[left - 1]] = take_highest_numbered_slots(slots, slot_count(slots) // left)
        slots &= ~shares[receivers[left - 1]]
    return {name: share for name, share in shares.items() if share}


def assign_replicas_to_primaries(
    members: Mapping[str, ShardMember], replicas: Mapping[str, Sequence[str]], free: Sequence[str], limit: float
) -> dict[str, str]:
    """Assign each spare node to the primary with the fewest replicas, preferably on another host and in another zone.

    :param replicas: the current replicas of each primary that may get more.
    :param limit: the number of replicas at which a primary gets no more.
    :returns: a mapping from each assigned node to its primary.
    """
    shards = {primary: [primary, *names] for primary, names in sorted(replicas.items())}
    left, pairs = list(free), {}
    while left and shards:
        fewest = min(map(len, shards.values()))
        if fewest > limit:
            break
        needy = [primary for primary, names in shards.items() if len(names) == fewest]
        # Hosts with the most nodes left to place go first, so that the last pair is not forced onto one host.
        crowd = Counter(members[name].host for name in (*left, *needy))
        _hosts, _zones, _crowd, primary, node = min(
            (
                sum(members[name].host == members[node].host for name in shards[primary]),
                sum(members[name].zone == members[node].zone != "" for name in shards[primary]),
                -crowd[members[node].host] - crowd[members[primary].host],
                primary,
                node,
            )
            for primary in needy
            for node in left
        )
        pairs[node] = primary
        shards[primary].append(node)
        left.remove(node)
    return pairs


def choose_surplus_replicas(
    members: Mapping[str, ShardMember], primary: str, replicas: Sequence[str], limit: int, needy: Sequence[str]
) -> list[str]:
    """Choose the replicas that a primary gives up to have only ``limit``. ``needy``: the primaries that get them."""

    def count_neighbours(name: str, others: Iterable[str]) -> tuple[int, int]:
        own, places = members[name], [members[one] for one in others]
        return sum(one.host == own.host for one in places), sum(one.zone == own.zone != "" for one in places)

    ranked = sorted(sorted(replicas), key=lambda name: count_neighbours(name, needy), reverse=True)
    return sorted(ranked, key=lambda name: (not members[name].is_synced, count_neighbours(name, [primary])))[limit:]


def has_too_few_slots(count: int, primaries: int) -> bool:
    """Return True if a primary that owns ``count`` slots is far enough below its share to need rebalancing."""
    return count < int(SLOT_COUNT // primaries * (1 - _IMBALANCE))


def next_rebalancing_move(shards: Layout, target: str, receivers: Iterable[str]) -> SlotMove | None:
    """Return the next slot migration to the primary ``target``, or None if it already has its share of the slots.

    :param receivers: all primaries that are to own slots, including those that have none yet.
    """
    primaries = len({*shards.slot_counts_by_primary, *receivers, target})
    lacking = SLOT_COUNT // primaries - shards.slot_counts_by_primary.get(target, 0)
    source = max(sorted(shards.slot_counts_by_primary), key=shards.slot_counts_by_primary.__getitem__)
    count = min(lacking, shards.slot_counts_by_primary[source] - SLOT_COUNT // primaries)
    return (
        SlotMove(source, target, take_highest_numbered_slots(shards.members[source].slots, count))
        if count > 0
        else None
    )


def next_draining_move(shards: Layout, source: str, targets: Set[str]) -> SlotMove:
    """Return the next slot migration away from the primary ``source``, keeping the other primaries balanced."""
    counts = sorted((shards.slot_counts_by_primary[name], name) for name in targets)
    left = shards.slot_counts_by_primary[source]
    level = min(-(-(left + sum(count for count, _name in counts[:n])) // n) for n in range(1, len(counts) + 1))
    count, target = counts[0]
    return SlotMove(source, target, take_highest_numbered_slots(shards.members[source].slots, level - count))


def all_draining_moves(shards: Layout, source: str, targets: Set[str]) -> list[SlotMove]:
    return _predict_moves(
        shards, lambda now: next_draining_move(now, source, targets) if now.members[source].slots else None
    )


def all_rebalancing_moves(shards: Layout, target: str, receivers: Sequence[str]) -> list[SlotMove]:
    return _predict_moves(shards, lambda now: next_rebalancing_move(now, target, receivers))


def _predict_moves(shards: Layout, next_move: Callable[[Layout], SlotMove | None]) -> list[SlotMove]:
    moves: list[SlotMove] = []
    while True:
        move = next_move(shards)
        if not move:
            return moves
        moves.append(move)
        source, target = shards.members[move.source], shards.members.get(move.target, ShardMember())
        changed = {
            move.source: source._replace(slots=source.slots & ~move.slots),
            move.target: target._replace(slots=target.slots | move.slots),
        }
        shards = replace(shards, members={**shards.members, **changed})


def plan_successions(
    shards: Layout, leaving: Iterable[str], spares: Sequence[str], replicas: int, min_primaries: int
) -> dict[str, list[str]]:
    """Choose the leaving primaries whose shard stays, because listed nodes can take it over. The others are drained.

    A shard stays if the listed nodes can give it a primary and all its replicas, or if a drain would leave fewer than
    ``min_primaries`` and one listed node is at hand.

    :returns: for each such primary, the spare nodes that are reserved for its shard.
    """
    listed = {name: len(shards.desired.intersection(shards.replicas_of_primary(name))) for name in leaving}
    left, successions = list(spares), {}
    primaries = len(shards.slot_counts_by_primary) - len(listed)
    for name in sorted(listed, key=lambda one: (-listed[one], one)):
        lacking = max(0, replicas + 1 - listed[name])
        if len(left) >= lacking or (primaries < min_primaries and (listed[name] or left)):
            successions[name], left = left[:lacking], left[lacking:]
            primaries += 1
    return successions
