# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines what it would cost to stop each member of a Redis Cluster. No I/O."""

from collections.abc import Iterator, Set
from dataclasses import replace
from functools import partial

from ..._model.member_table import MemberTable
from ..._model.readiness import ReplicaGroup, ReplicationState, StopRisk
from ..._model.reasons import Reason
from ..._rules.doubts import Doubt
from ..tables.stop_risks import risk_of_running_copy
from .divided_slots import describe_stray_keys
from .health import describe_link_fault, describe_open_slots
from .misdirected import find_misdirected_replicas, why_reconnect_would_lose_keys
from .proofs import doubt_failover, doubt_min_replicas, doubt_stray_keys, why_failover_must_wait
from .replies import BEHIND
from .server import describe_missing_users
from .shard_servers import Layout, get_layout
from .shards import describe_slots


def build_maintenance_readiness(table: MemberTable) -> ReplicationState:
    layout, running = get_layout(table), table.running_member_names
    groups = tuple(
        ReplicaGroup(
            describe_slots(layout.members[name].slots),
            frozenset([name, *layout.replicas_of_primary(name)]),
            running.intersection([name, *layout.synced_replicas_of_primary(name)]),
            needs_majority=False,
        )
        for name in layout.slot_counts_by_primary
    )
    owners = running.intersection(layout.slot_counts_by_primary)
    # A replica does not inherit the open slots of its primary, and can be elected only if the primaries know it.
    problem = describe_open_slots(layout) or why_reconnect_would_lose_keys(layout) or layout.unsettled
    risks = [
        risk for name in sorted(owners) for find in (_primary_risks, _replica_risks) for risk in find(layout, name)
    ]
    replicas = [name for owner in owners for name in running.intersection(layout.replicas_of_primary(owner))]
    return ReplicationState(
        groups,
        active=owners,
        problem=problem,
        problem_reason=Reason.CHANGING if describe_open_slots(layout) else Reason.NO_ANSWER,
        lag_causes={name: describe_link_fault(layout, name) for name in replicas},
        risks=(*risks, *_misdirection_risks(layout), *_running_copy_risks(layout)),
        start_risks=tuple(risk for name in layout.slot_counts_by_primary for risk in _start_risks(layout, name)),
        joint_risks=partial(_joint_risks, layout, owners),
    )


def _running_copy_risks(layout: Layout) -> Iterator[StopRisk]:
    """Yield a risk for each node that sends a full copy, and for its primary, whose failover would end the copy too."""
    for name in (
        name for name in layout.members if name in layout.servers and layout.servers[name].report.sends_full_copy
    ):
        risk = risk_of_running_copy(name)
        yield from (replace(risk, nodes=(one,)) for one in (name, layout.members[name].primary) if one)


def _start_risks(layout: Layout, primary: str) -> Iterator[StopRisk]:
    """Yield a risk if a primary that has not failed over may return with less data than its replica, which copies it.

    A replica's append-only file shows that the shard keeps one.
    """
    for name in layout.replicas_of_primary(primary) if primary not in layout.servers else ():
        server = layout.servers.get(name)
        if server and server.report.keys and not server.number("aof_enabled"):
            cause = (
                f"{primary} may start with old data or none, and its replica {name} would copy that. Wait for the "
                f"failover. If most primaries are down, run CLUSTER FAILOVER TAKEOVER on {name}"
            )
            yield StopRisk.of(primary, cause, loses=(f"replica:{name}",))


def _misdirection_risks(layout: Layout) -> Iterator[StopRisk]:
    """Yield a risk for each replica that a restart would rob of keys, and for both ends of a chained replication."""
    for name, found in find_misdirected_replicas(layout).items():
        above = str(layout.members[name].primary)
        if layout.members[above].primary:
            yield from (StopRisk.of(one, found.message, Reason.DATA) for one in (name, above))
        elif found.may_have_only_copy:
            yield StopRisk.of(name, found.message, Reason.DATA)


def _joint_risks(layout: Layout, owners: Set[str], names: Set[str]) -> Iterator[StopRisk]:
    """Yield the risks for the shards of which several members stop."""
    for owner in sorted(owners):
        shard = {owner, *layout.replicas_of_primary(owner)}
        if len(shard & names) < 2:
            continue
        primary = layout.heir_outside(owner, names) if owner in names else owner
        if not primary:
            for replica in set(layout.synced_replicas_of_primary(owner)) - names:
                yield StopRisk.of(owner, layout.why_replica_cannot_take_over(replica), Reason.DATA, is_lasting=True)
            continue
        if primary != owner:
            yield from (replace(risk, is_lasting=True) for risk in _failover_risks(layout, owner, primary))
            yield from _rewrite_risks(layout, owner, primary)
        staying = {owner, *layout.synced_replicas_of_primary(owner)} - names - {primary}
        for risk in _min_replicas_risks(layout, " and ".join(sorted(shard & names)), primary, len(staying)):
            yield replace(risk, is_lasting=len(shard - names) <= layout.servers[primary].min_replicas)


def _primary_risks(layout: Layout, name: str) -> Iterator[StopRisk]:
    server, heir, synced = layout.servers[name], layout.members[name].heir, layout.synced_replicas_of_primary(name)
    if heir:
        yield from _failover_risks(layout, name, heir)
        yield from _rewrite_risks(layout, name, heir)
        yield from _min_replicas_risks(layout, name, heir, len(synced) - 1)
        return
    for replica in layout.replicas_of_primary(name):
        if replica in synced:
            yield StopRisk.of(name, layout.why_replica_cannot_take_over(replica), Reason.DATA)
        elif replica in layout.servers and describe_link_fault(layout, replica):
            yield StopRisk.of(name, describe_link_fault(layout, replica), Reason.NO_QUORUM)
    if not synced and server.report.keys and server.is_known_not_to_persist:
        detail = f"{name} has neither appendonly nor save points, so its keys are lost if it stops without a SAVE"
        yield StopRisk.of(name, detail, Reason.LAST_COPY)
    if not synced and server.report.stray_keys and server.deletes_stray_keys:
        yield StopRisk.of(name, describe_stray_keys(layout, server, server.report.stray_keys), Reason.DATA)
    if not synced and server.deletes_stray_keys:
        yield from _unproven_risks(name, doubt_stray_keys(server))


def _replica_risks(layout: Layout, primary: str) -> Iterator[StopRisk]:
    synced = layout.synced_replicas_of_primary(primary)
    for name in layout.replicas_of_primary(primary):
        # A replica that is behind still counts for min-replicas-to-write.
        if name in synced or (name in layout.servers and layout.servers[name].report.link == BEHIND):
            yield from _min_replicas_risks(layout, name, primary, len(set(synced) - {name}))


def _min_replicas_risks(layout: Layout, name: str, primary: str, replicas: int) -> Iterator[StopRisk]:
    """Yield the risk that ``primary``, which has ``replicas`` while the member ``name`` is down, refuses writes."""
    server = layout.servers[primary]
    if replicas < server.min_replicas:
        yield StopRisk.of(
            name,
            f"without {name}, primary {primary} would refuse writes (NOREPLICAS), because min-replicas-to-write is "
            f"{server.min_replicas} and it would have {replicas}. Add a replica to the shard, or lower that setting",
            Reason.MIN_TOLERANCE,
        )
    else:
        yield from _unproven_risks(name, doubt_min_replicas(server))


def _failover_risks(layout: Layout, name: str, heir: str) -> Iterator[StopRisk]:
    if missing_users := describe_missing_users(layout.servers[heir], layout.servers[name]):
        yield StopRisk.of(name, missing_users, Reason.DATA)
    yield from _unproven_risks(name, doubt_failover(layout.servers[heir], layout.servers[name]))


def _rewrite_risks(layout: Layout, name: str, heir: str) -> Iterator[StopRisk]:
    if why := why_failover_must_wait(layout.servers[heir], layout.servers[name]):
        yield StopRisk.of(name, why, Reason.CHANGING)


def _unproven_risks(name: str, doubts: Iterator[Doubt]) -> Iterator[StopRisk]:
    return (StopRisk.of(name, one.cause, loses=one.names) for one in doubts)
