# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes what reduces the fault tolerance of a Redis Cluster, and the remedies. No I/O."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate

from ..._model.member_table import RUNS, MemberEntry, quorum_size
from ..._model.names import abbreviate_names
from .divided_slots import describe_divided_slots
from .misdirected import find_misdirection, find_waiting_replicas, why_reconnect_would_lose_keys
from .replica_swaps import advise_swaps, find_only_place, find_swaps, locate_members
from .replies import BEHIND, COPYING, DOWN, UP, WRONG_PRIMARY
from .server import Server, describe_missing_users, why_data_cannot_be_loaded
from .shard_servers import Layout
from .shards import describe_slots


def count_tolerated_failures(layout: Layout) -> int:
    """Return the number of servers or hosts that can fail before the weakest shard stops accepting writes."""
    owners = layout.slot_counts_by_primary
    hosts = count_spare_places([layout.members[name].host or name for name in owners])
    return min([hosts, *(_count_shard_tolerance(layout, name) for name in owners)])


def count_spare_places(places: Sequence[str]) -> int:
    """Return how many hosts or zones can fail and leave a majority of the primaries, given each primary's place."""
    spare = len(places) - quorum_size(len(places))
    return sum(lost <= spare for lost in accumulate(sorted(Counter(places).values(), reverse=True)))


def _count_shard_tolerance(layout: Layout, primary: str) -> int:
    if primary not in layout.servers:
        return 0
    successors = _automatic_successors(layout, primary)
    needed = max(layout.servers[name].min_replicas for name in (primary, *successors))
    hosts = {layout.members[name].host for name in (primary, *successors)}
    return max(0, min(len(hosts) - 1, len(layout.synced_replicas_of_primary(primary)) - needed))


def _automatic_successors(layout: Layout, primary: str) -> list[str]:
    return [name for name in layout.possible_heirs(primary) if layout.servers[name].fails_over_automatically]


def _running_owners(layout: Layout) -> list[str]:
    return [name for name in sorted(layout.slot_counts_by_primary) if name in layout.servers]


def describe_running_change(layout: Layout) -> str:
    """Describe a slot migration or a replica's first copy that will end by itself or in the next run."""
    if layout.resharding:
        reports = [one.report for one in layout.servers.values()]
        is_failing = any(one.why_jobs_are_unknown or any(job.is_failing for job in one.jobs) for one in reports)
        return "" if is_failing or any(_describe_stuck_imports(layout)) else layout.resharding
    if layout.interrupted:
        is_abandoned = layout.servers[layout.interrupted.source].report.is_locked is False
        return "" if is_abandoned else describe_open_slots(layout)
    for primary in _running_owners(layout):
        for name in layout.replicas_of_primary(primary):
            replica = layout.servers.get(name)
            if (
                replica
                and replica.report.link == COPYING
                and not find_misdirection(layout, name)
                and not why_data_cannot_be_loaded(replica, layout.servers[primary])
            ):
                return (
                    f"replica {name} has not finished copying the data of its primary. If the copy keeps restarting, "
                    "raise repl-timeout and client-output-buffer-limit for replicas"
                )
    return ""


def _describe_stuck_imports(layout: Layout) -> Iterator[str]:
    """Yield a fault for each primary that is down because the owner of a slot that it imports has failed over.

    Gossip does not change the owner of such a slot on Redis 7. The command keeps the imported keys.
    """
    for server in (one for one in layout.servers.values() if not one.report.is_ok):
        known = [line.slots for line in server.report.lines.values()]
        for slot in sorted(server.report.own_cluster_nodes_line.importing):
            owners = [name for name in _running_owners(layout) if layout.members[name].slots >> slot & 1]
            if owners and not any(slots >> slot & 1 for slots in known):
                command = server.report.cli.command(
                    "CLUSTER", "SETSLOT", slot, "NODE", layout.servers[owners[0]].report.id
                )
                yield (
                    f"primary {server.name} answers CLUSTERDOWN, because it imports slot {slot}, and the slot's owner "
                    f"has failed over. To end that, run {command}"
                )
                break


def describe_open_slots(layout: Layout) -> str:
    """Describe the slot migration that blocks other changes and stops, if there is one."""
    if not layout.interrupted:
        return layout.resharding
    migration = layout.interrupted
    fact = f"the migration of {describe_slots(migration.slots)} has not finished"
    source = layout.servers[migration.source].report.own_cluster_nodes_line
    if not source.migrating and not migration.slots & ~source.slots:
        return (
            f"{fact}, and only {migration.target} has it open. Clients cannot read moved keys until a run returns them"
        )
    return f"{fact}. A run continues it"


def describe_faults(layout: Layout, entries: Sequence[MemberEntry], replicas: int | None) -> Iterator[str]:
    """Yield the problems that keep the cluster from being whole. ``replicas``: the option of that name."""
    if not layout.slot_counts_by_primary:
        return
    if layout.unassigned:
        yield (
            f"no primary claims {describe_slots(layout.unassigned)}. If their last owner may still have their keys, "
            "run CLUSTER ADDSLOTSRANGE there, because the next command can lose those keys. Otherwise, once no slot "
            f"is migrating, run {layout.fix_command}"
        )
    waiting = find_waiting_replicas(layout)
    if waiting:
        yield why_reconnect_would_lose_keys(layout)
    for entry in (one for one in entries if one.name not in waiting):
        name, member = entry.name, layout.members[entry.name]
        if entry.state == RUNS and layout.find_peer_with_newer_address(name):
            yield (
                f"{name} sends clients to {layout.servers[name].report.own_cluster_nodes_line.ip}, which is not its "
                "address. Run converge. If this persists, set cluster-announce-ip on the node"
            )
        if entry.state != RUNS and member.slots:
            fact = f"primary {name} does not respond, so {describe_slots(member.slots)} may not be served"
            # FORCE needs the votes of a majority.
            advice = "" if describe_missing_quorum(entries, layout) else advise_promotion(layout, [name], "FORCE")
            yield f"{fact}. If no automatic failover happens, act by hand. {advice}" if advice else fact
        elif entry.state != RUNS and name not in layout.desired:
            yield f"member {name} does not respond"
        elif entry.state != RUNS and name in layout.newcomers:
            yield (
                f"replica {name} has restarted empty, with a new node id. A run adds it again once most members have "
                "reached it. If this persists, check that they can connect to its cluster bus port"
            )
        elif member.slots:
            yield from _describe_shard_faults(layout, name, replicas or 0)
        elif entry.state == RUNS and (
            member.primary in layout.slot_counts_by_primary or find_misdirection(layout, name)
        ):
            yield from filter(None, [describe_link_fault(layout, name)])
    yield from describe_divided_slots(layout)
    if describe_open_slots(layout) and not describe_running_change(layout):
        yield describe_open_slots(layout)
    stuck = list(_describe_stuck_imports(layout)) if layout.resharding else []
    yield from stuck
    if layout.unsettled and not stuck and (waiting or not why_reconnect_would_lose_keys(layout)):
        yield layout.unsettled


def _describe_shard_faults(layout: Layout, name: str, replicas: int) -> Iterator[str]:
    server, count = layout.servers[name], len(layout.replicas_of_primary(name))
    if count < replicas:
        advice = "" if layout.newcomers else ". Add another empty node to the discovery source"
        yield f"primary {name} has {count} replicas, and driver_config.replicas is {replicas}{advice}"
    if server.write_problem:
        yield f"primary {name} refuses writes: {server.write_problem}"
    if server.report.is_key_check_denied:
        yield f"primary {name} could not be checked for keys in foreign slots: {server.report.why_keys_are_unchecked}"
    if server.report.why_writes_are_unchecked:
        yield f"primary {name} could not be checked for a CLIENT PAUSE: {server.report.why_writes_are_unchecked}"
    if server.is_out_of_memory:
        yield (
            f"primary {name} refuses writes, because it has reached maxmemory and may evict no key. Raise that limit, "
            "delete keys, or add a shard"
        )
    if server.number("min_slaves_good_slaves") < server.min_replicas:
        yield (
            f"primary {name} refuses writes, because it has fewer working replicas than its min-replicas-to-write. "
            "Start or add a replica, or lower that setting"
        )
    for replica in layout.synced_replicas_of_primary(name):
        if layout.servers[replica].fails_over_automatically:  # Redis may elect it, even beside a better replica
            problem = layout.why_replica_cannot_take_over(replica)
            yield from filter(None, (problem, describe_missing_users(layout.servers[replica], server)))
        elif not _automatic_successors(layout, name):
            yield (
                f"replica {replica} would not take over if primary {name} failed, because it has "
                "cluster-replica-no-failover yes. Turn that setting off, or add another replica"
            )


def describe_link_fault(layout: Layout, name: str) -> str:
    """Return why a running replica does not have its primary's data, or nothing if it has or is copying the data."""
    replica, primary = layout.servers[name], str(layout.members[name].primary)
    link, misdirection = replica.report.link, find_misdirection(layout, name)
    if misdirection and link == WRONG_PRIMARY and not misdirection.may_have_only_copy:
        return f"{misdirection.cause}. Do not promote it, because it has copied another server. {misdirection.remedy}"
    if misdirection:
        return misdirection.message
    if link == WRONG_PRIMARY:
        return (
            f"replica {name} has copied another server than its primary {primary}. Do not promote this replica, or "
            f"the keys of the shard are lost. It copies the right data once it reaches {primary}"
        )
    if primary not in layout.servers:
        return ""
    if link == BEHIND:
        return (
            f"replica {name} is connected to {primary}, but has not applied its writes. Check the replica for a "
            "CLIENT PAUSE, a slow command or a slow network"
        )
    obstacle = why_data_cannot_be_loaded(replica, layout.servers[primary]) if link in (DOWN, COPYING) else None
    cause = replica.report.link_problem.reason if replica.report.link_problem else "See the replica's log"
    if obstacle or link == DOWN:
        return f"the link of replica {name} to its primary {primary} is down. {obstacle.cause if obstacle else cause}"
    return ""


def describe_missing_quorum(entries: Sequence[MemberEntry], layout: Layout) -> str:
    """Return a message if too few primaries are running to form a majority, and otherwise an empty string.

    Without a majority, the running nodes may be one side of a network partition. That is ruled out, and the check
    skipped, if every missing member is known to have lost its data.
    """
    voters = [entry for entry in entries if entry.voter]
    down = [entry.name for entry in voters if entry.state != RUNS]
    running = len(voters) - len(down)
    if running >= quorum_size(len(voters)) or all(entry.state == RUNS or entry.lost for entry in entries) or not voters:
        return ""
    fact = f"{running} of {len(voters)} primaries respond, and a majority is needed"
    return f"{fact}. {advise_promotion(layout, down, 'TAKEOVER') or 'Make sure that the others run and can be read'}"


def advise_promotion(layout: Layout, primaries: Sequence[str], mode: str) -> str:
    """Advise promoting the replicas that are known to hold the data of these unresponsive primaries, if any do."""
    names = list(filter(None, (layout.members[one].heir or layout.older_copies.get(one) for one in primaries)))
    names = [name for name in names if not _is_primary_running(layout.servers[name])]
    mode = mode if find_waiting_replicas(layout).isdisjoint(names) else "TAKEOVER"  # a cut-off replica gets no votes
    ages = [_describe_age_of_copy(layout.servers[name]) for name in names]
    commands = " and ".join(layout.servers[name].report.cli.command("CLUSTER", "FAILOVER", mode) for name in names)
    advice = (
        "Start a primary only if it still has its data, as with appendonly yes, because its replica copies it. "
        f"Otherwise make sure that it has stopped, and first run CLUSTER FAILOVER {mode} on {' and '.join(names)} "
        f"({commands}). If you start the old primary after that, it discards its data, so first copy its directory"
    )
    return ". ".join(filter(None, (advice, *ages))) if names else ""


def _is_primary_running(replica: Server) -> bool:
    """Return True if a replica still has both links to its primary, which may only refuse or not reach the driver."""
    line = replica.report.lines.get(str(replica.report.own_cluster_nodes_line.primary))
    return replica.report.link == UP and bool(line and line.has_bus_link)


def _describe_age_of_copy(replica: Server) -> str:
    minutes = replica.number("master_link_down_since_seconds") // 60
    if replica.report.info.get("master_link_down_since_seconds") == "-1":
        since = "before its last start"
    elif minutes:
        since = f"{minutes} minutes ago"
    else:
        return ""
    return (
        f"Replica {replica.name} has an older copy, with {replica.report.keys:,} keys from {since}. Any later writes "
        "are then lost"
    )


def describe_warnings(layout: Layout) -> Iterator[str]:
    """Yield the weaknesses that follow from the user's own placement and settings."""
    yield from _describe_terminating_shards(layout)
    for kind, places in locate_members(layout).items():
        yield from _describe_shared_places(layout, kind, places)
    servers = [layout.servers[name] for name in _running_owners(layout)]
    tight = [one.name for one in servers if 0 < one.min_replicas == len(layout.synced_replicas_of_primary(one.name))]
    if tight:
        yield (
            f"the shards of {abbreviate_names(tight)} refuse writes as soon as one of their nodes stops, because of "
            "min-replicas-to-write. Add a replica to each, or lower that setting"
        )


def _describe_terminating_shards(layout: Layout) -> Iterator[str]:
    for name in _running_owners(layout):
        if layout.terminating.issuperset([name, *layout.synced_replicas_of_primary(name)]):
            fate = (
                "are lost when it stops, because it has neither appendonly nor save points"
                if layout.servers[name].is_known_not_to_persist
                else "are lost unless it returns with its volume, so keep that volume"
            )
            yield (
                f"primary {name} is terminating, and no node that stays has a current copy of "
                f"{describe_slots(layout.members[name].slots)}. The primary's keys {fate}. To drain the primary, take "
                "it out of the source while it runs, and run the converge command that status then prints"
            )


def _describe_shared_places(layout: Layout, kind: str, places: Mapping[str, str]) -> Iterator[str]:
    """Yield a warning if the failure of one host or zone would take a whole shard, or the quorum of primaries."""
    replicas = {name: layout.replicas_of_primary(name) for name in _running_owners(layout)}
    only = {name: find_only_place(places, name, names) for name, names in replicas.items() if names}
    shared = {name: place for name, place in only.items() if place}
    if shared:
        swaps = find_swaps(layout, places, replicas)
        advice = advise_swaps(layout, swaps) if swaps else f"Move a replica of each to another {kind}"
        yield (
            f"the failure of one {kind} would take a whole shard, because these primaries share their {kind} with "
            f"all their replicas: {abbreviate_names(f'{name} ({place})' for name, place in shared.items())}. {advice}"
        )
    for place in sorted(set(_places_with_half_of_primaries(layout, places)) - set(shared.values())):
        moves = [(name, one) for name in replicas if places[name] == place for one in replicas[name]]
        heirs = [one for name, one in moves if not why_failover_is_unsafe(layout, name, one)]
        free = [heir for heir in heirs if places[heir] not in ("", *map(places.get, replicas))]
        example = f", such as {free[0]}" if free and not describe_open_slots(layout) else ""
        yield (
            f"{kind} {place} has at least half of the primaries, so no replica could be elected if it failed. Spread "
            f"the primaries over three {kind}s, with CLUSTER FAILOVER on a replica{example}"
        )


def _places_with_half_of_primaries(layout: Layout, places: Mapping[str, str]) -> list[str]:
    """Return the places with several primaries, without which the rest could not elect a replica."""
    owners = layout.slot_counts_by_primary
    if not any(map(layout.replicas_of_primary, owners)):
        return []
    counts = Counter(places[name] for name in owners)
    return [place for place, count in counts.items() if place and count > 1 and 2 * count >= len(owners)]


def why_failover_is_unsafe(layout: Layout, primary: str, replica: str) -> str:
    """Return why a running primary should not hand its shard to this replica now, or an empty string."""
    if replica not in layout.desired - layout.terminating:
        return f"{replica} is terminating or not in the source. Wait until it is back"
    if not layout.members[replica].is_synced:
        return f"{replica} is not in sync with {primary}. Wait until it is"
    server = layout.servers[replica]
    for other in filter(None, map(layout.servers.get, (primary, *layout.replicas_of_primary(primary)))):
        if _release(server) > _release(other):
            return f"{replica} runs a newer release than {other.name}. Upgrade {other.name}"
        if obstacle := why_data_cannot_be_loaded(other, server):
            return obstacle.cause
    return layout.why_replica_cannot_take_over(replica) or layout.why_heir_is_unfit(replica)


def _release(server: Server) -> list[int]:
    return [int(part) for part in re.findall("[0-9]{1,9}", server.report.details.version or "")]
