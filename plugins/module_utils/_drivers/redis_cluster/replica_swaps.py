# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the shards that lie on one host or in one zone, and the swaps of replicas that would spread them. No I/O.

The driver only prints these swaps.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ..._model.findings import Refusal
from ..._model.reasons import Reason
from .server import Server, why_data_cannot_be_loaded, why_replica_cannot_take_over
from .shard_servers import Layout

type Replicas = Mapping[str, Sequence[str]]
"""The replicas of each primary."""


class Swap(NamedTuple):
    """``replica`` leaves ``primary`` for ``donor``. Then ``substitute`` leaves ``donor`` for ``primary``."""

    primary: str
    replica: str
    donor: str
    substitute: str


def locate_members(layout: Layout) -> dict[str, dict[str, str]]:
    """Return the host of each member and new node, and its zone if the cluster has several. A zone may be empty."""
    members = {**layout.members, **layout.newcomers}
    places = {"host": {name: one.host for name, one in members.items()}}
    if len({one.zone for one in members.values()} - {""}) > 1:
        places["zone"] = {name: one.zone for name, one in members.items()}
    return places


def find_only_place(places: Mapping[str, str], primary: str, replicas: Sequence[str]) -> str:
    """Return the host or zone that has all nodes of a shard, or an empty string."""
    return places[primary] if all(places[one] == places[primary] for one in replicas) else ""


def why_new_shard_must_wait(layout: Layout, primary: str, planned: Replicas) -> Refusal | None:
    """Return a refusal if a primary's first slots would add a risk that a swap of replicas avoids."""
    if primary in layout.slot_counts_by_primary or not planned[primary]:
        return None
    # A shard whose members are being replaced still has the old ones.
    owners = {one: [*planned.get(one, ()), *layout.replicas_of_primary(one)] for one in layout.slot_counts_by_primary}
    for kind, places in locate_members(layout).items():
        place = find_only_place(places, primary, planned[primary])
        if not place or any(find_only_place(places, *shard) for shard in owners.items()):
            continue
        swaps = find_swaps(layout, places, planned)
        if any(swap.primary == primary for swap in swaps):
            return Refusal(
                f"this primary gets no slots while all its replicas share its {kind} ({place}), because the failure "
                f"of that {kind} would then take a whole shard. {advise_swaps(layout, swaps)}",
                Reason.MIN_TOLERANCE,
            )
    return None


def find_swaps(layout: Layout, places: Mapping[str, str], replicas: Replicas) -> list[Swap]:
    """Return swaps that spread the shards which lie in one of these places."""
    shards = {primary: list(names) for primary, names in sorted(replicas.items()) if primary in layout.servers}
    swaps: list[Swap] = []
    for primary in shards:
        if not find_only_place(places, primary, shards[primary]):
            continue
        listed = _list_swaps(layout, primary, shards)
        possible = (swap for swap in listed if _spreads_both_shards(layout, places, swap, shards))
        # A donor that lies in one place itself is spread by the same swap.
        swap = min(possible, key=lambda one: not find_only_place(places, one.donor, shards[one.donor]), default=None)
        if swap:
            swaps.append(swap)
            shards.update(_apply(swap, shards))
    return swaps


def advise_swaps(layout: Layout, swaps: Sequence[Swap]) -> str:
    """Return the commands. Only the shard that is already at risk lacks a replica between its two."""
    servers, steps, movers = layout.servers, [], []
    for primary, replica, donor, substitute in swaps:
        for one, target in ((replica, donor), (substitute, primary)):
            command = servers[one].report.cli.command("CLUSTER", "REPLICATE", servers[target].report.id)
            steps.append(f"{one} to {target} with {command}")
        # Redis gives a shard that has slots, and has lost its last replica, one of another shard within 5 s.
        if primary in layout.slot_counts_by_primary and len(layout.replicas_of_primary(primary)) == 1:
            movers += [one for one in (replica, *layout.replicas_of_primary(donor)) if _may_migrate(servers.get(one))]
    advice = (
        f"To swap replicas, pause the topology, and attach {'; then '.join(steps)}. After each command, wait until "
        "status shows that replica's link as up. Then end the pause"
    )
    if not movers:
        return advice
    command = servers[movers[0]].report.cli.admin_command("CONFIG", "SET", "cluster-allow-replica-migration", "no")
    return (
        "A swap leaves such a shard without a replica for a while. Until it is done, turn off "
        f"cluster-allow-replica-migration on {', '.join(dict.fromkeys(movers))}, or Redis moves them by itself (for "
        f"the first: {command}). {advice}"
    )


def _may_migrate(replica: Server | None) -> bool:
    return replica is not None and replica.setting("cluster-allow-replica-migration") != "no"


def _list_swaps(layout: Layout, primary: str, shards: Replicas) -> Iterator[Swap]:
    """Yield the swaps with a shard that has slots, after which both replicas could take over."""
    staying = layout.desired.intersection(layout.servers) - layout.terminating
    synced = {name for name, member in layout.members.items() if member.is_synced}
    leaving = staying.intersection(shards[primary])
    if primary in layout.slot_counts_by_primary:
        # A replica that is not in sync may have the only copy of some writes, and min-replicas-to-write must hold.
        has_enough = len(synced.intersection(shards[primary])) > layout.servers[primary].min_replicas
        leaving = leaving.intersection(synced if has_enough else ())
    for donor in sorted(staying.intersection(layout.slot_counts_by_primary, shards) - {primary}):
        for substitute in sorted(staying.intersection(shards[donor], synced)):
            for replica in sorted(leaving):
                if _can_replicate(layout, replica, donor) and _can_replicate(layout, substitute, primary):
                    yield Swap(primary, replica, donor, substitute)


def _can_replicate(layout: Layout, replica: str, primary: str) -> bool:
    pair = layout.servers[replica], layout.servers[primary]
    return not (why_data_cannot_be_loaded(*pair) or why_replica_cannot_take_over(*pair, layout.accept_eviction))


def _spreads_both_shards(layout: Layout, places: Mapping[str, str], swap: Swap, shards: Replicas) -> bool:
    """Return True if both shards end up in several of ``places``, and neither newly on one host or in one zone."""
    return all(
        not find_only_place(kind, primary, replicas)
        or (kind != places and find_only_place(kind, primary, shards[primary]))
        for kind in locate_members(layout).values()
        for primary, replicas in _apply(swap, shards).items()
    )


def _apply(swap: Swap, shards: Replicas) -> dict[str, list[str]]:
    other = {swap.replica: swap.substitute, swap.substitute: swap.replica}
    return {primary: [other.get(one, one) for one in shards[primary]] for primary in (swap.primary, swap.donor)}
