# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the failovers that spread the primaries again after a rolling restart. No I/O.

A shard returns only to its former primary. Another replica may have won an election during the restart, and Redis 7
cannot elect a node again within four node timeouts. A former primary that was not restarted may have won one too.
"""

from collections import Counter
from collections.abc import Collection, Mapping

from ..._model.readiness import HandBack
from .health import count_spare_places, why_failover_is_unsafe
from .shard_servers import Layout

type Moves = Mapping[str, str]
"""The replica that takes over from each primary."""


def plan_hand_back(layout: Layout, former_primaries: Collection[str]) -> HandBack:
    """Return the next failover, if the former primaries would survive the failure of more hosts or zones."""
    moves = {
        primary: replica
        for primary in sorted(layout.slot_counts_by_primary)
        for replica in layout.replicas_of_primary(primary)
        if replica in former_primaries and primary not in former_primaries
    }
    former = _rate_placement(layout, moves)
    needed = _choose_moves(layout, moves, former)
    if not needed:
        return HandBack()
    obstacles = {primary: why_failover_is_unsafe(layout, primary, replica) for primary, replica in moves.items()}
    possible = _choose_moves(layout, {primary: moves[primary] for primary in moves if not obstacles[primary]}, former)
    advised = possible or needed
    commands = " and then ".join(
        layout.servers[one].format_command("CLUSTER", "FAILOVER")
        if one in layout.servers
        else f"CLUSTER FAILOVER on {one}"
        for one in advised.values()
    )
    kind = "host" if former[0] > _rate_placement(layout, {})[0] else "zone"
    causes = "".join(f"No failover was made, because {obstacles[one]}. " for one in advised if obstacles[one])
    candidates = [layout.servers[one] for one in possible.values() if layout.servers[one].report.was_candidate]
    return HandBack(
        f"too many primaries now share a {kind}. {causes}To spread the primaries, {'then ' if causes else ''}run "
        f"{commands}",
        next(iter(possible.items()), None),
        max((4 * one.node_timeout for one in candidates), default=0.0),
    )


def _choose_moves(layout: Layout, moves: Moves, former: tuple[int, int]) -> Moves:
    """Return the moves that are needed for a better placement, starting with those to the emptiest hosts.

    :param former: the rating of the former placement. A gain beyond it in hosts does not make up for a loss in zones.
    """

    def is_as_good(own: Moves, others: Moves) -> bool:
        ratings = zip(_rate_placement(layout, own), _rate_placement(layout, others), former, strict=False)
        return all(rating >= min(other, enough) for rating, other, enough in ratings)

    chosen = dict(moves)
    for primary in [*moves, *moves]:  # a move can become needless once another is dropped
        fewer = {one: chosen[one] for one in chosen if one != primary}
        if is_as_good(fewer, chosen):
            chosen = fewer
    if is_as_good({}, chosen) or not is_as_good(chosen, {}):
        return {}
    hosts = [layout.members[name].host for name in layout.slot_counts_by_primary]
    return dict(sorted(chosen.items(), key=lambda move: hosts.count(layout.members[move[1]].host)))


def _rate_placement(layout: Layout, moves: Moves) -> tuple[int, int]:
    """Return how many hosts, and how many zones, can fail after these moves. The smallest shard limits both."""
    names = [moves.get(name, name) for name in layout.slot_counts_by_primary]
    followers = Counter(member.primary for member in layout.members.values())
    replicas = min((followers[name] for name in layout.slot_counts_by_primary), default=0)
    return (
        min(replicas, count_spare_places([layout.members[name].host or name for name in names])),
        min(replicas, count_spare_places([layout.members[name].zone or name for name in names])),
    )
