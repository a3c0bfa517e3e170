# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds RabbitMQ's member table from one observation. No I/O.

Each node has its own member list. The table blocks all changes unless the members have a quorum and their lists agree.
"""

from collections.abc import Collection, Iterator, Mapping
from itertools import combinations
from typing import NamedTuple

from ..._model.findings import Code, Refusal, findings_with_code
from ..._model.member_table import (
    DEAD,
    RUNS,
    SILENT,
    MemberDetails,
    MemberEntry,
    MemberTable,
    first_blocker,
    quorum_size,
)
from ..._model.names import abbreviate_names
from ..._model.reasons import Reason
from ..beam.table_systems import RABBITMQ
from . import messages, settings
from .clusters import NodesGroupedByCluster, has_quorum, is_cut_off_from_majority, may_hold_queue_data
from .releases import describe_untested
from .replies import MNESIA, RabbitNodeStatus, ReplicaStatus
from .rules import QueueFacts

_IF_SLOW = "If the query keeps timing out, raise driver_config.timeout"


class DepartingMember(NamedTuple):
    """A member that is due for removal because discovery no longer lists it or because it has lost its disk.

    ``alive``: the reason to think that the member may still be running; empty if it is known to be down.
    ``sole_replicas``: the queues and streams that would be lost with the member, or None if the query failed.
    ``is_unconfirmed``: whether nothing shows that the member runs, and only the proof that it is down is missing.
    """

    alive: str
    sole_replicas: tuple[str, ...] | None = ()
    is_unconfirmed: bool = False


def build_member_table(
    layout: NodesGroupedByCluster,
    desired: frozenset[str],
    departing: Mapping[str, DepartingMember],
    replicas: ReplicaStatus = ReplicaStatus(),  # noqa: B008 - it is immutable
    forgotten: Collection[str] = (),
    has_lasting_alarm: bool = False,
) -> MemberTable:
    """Build the member table.

    :param forgotten: the nodes, running or stopped, that the cluster has removed but that still list its members.
    """
    main, inside = layout.reference_node_status, layout.statuses_of_confirmed_members
    divergence = messages.describe_divergence(replicas.problems)
    blocker = first_blocker(divergence) or find_change_blocker(layout)
    if blocker and blocker.code == Reason.PARTITIONED and main.store == MNESIA and layout.wiped_members:
        blocker = first_blocker(f"{blocker.cause}. {messages.stop_emptied_first_advice(layout.wiped_members)}")
    receiving = (replicas.lacking & inside.keys()) | layout.statuses_of_non_members.keys()
    without_room = {
        name: settings.why_node_has_no_room(layout.responding[name], replicas.incoming.get(name, 0))
        for name in receiving
    }
    must_stay = {name: settings.why_member_must_stay(name, inside) for name in main.members - desired}
    unjoinable = {
        **{name: refusal for name, refusal in without_room.items() if refusal},
        **dict.fromkeys(forgotten, Refusal(messages.REJOIN_FORGOTTEN, Reason.OTHER_CLUSTER)),
        **_unjoinable_nodes(layout, departing),
    }
    joinable = frozenset(layout.statuses_of_non_members.keys() - unjoinable.keys())
    with_lost_replica = {one.node for one in replicas.problems if one.problem == "missing"}
    warnings = (
        *_describe_cluster_warnings(inside.values()),
        *settings.describe_setting_warnings(inside),
        *messages.describe_replica_problems(replicas.problems, messages.WARNINGS),
        *(
            f"{name} cannot measure its free disk space, so its new replicas may not fit"
            for name, view in layout.responding.items()
            if replicas.incoming.get(name) and view.settings.free_bytes is None
        ),
    )
    return MemberTable(
        RABBITMQ.name,
        tuple(_build_table_entry(name, layout, departing.get(name)) for name in sorted(main.members)),
        blocker=blocker,
        missing=desired - main.members,
        needs_leader=False,
        data_tolerance=_count_tolerated_failures(layout, replicas),
        driver_data=QueueFacts(
            replicas.lacking & layout.running_member_names,  # a node that rejoins gets its replicas then
            {
                name: _advise_on_copying(departing[name].sole_replicas or (), replicas)
                for name in departing.keys() & inside
            },
            frozenset(with_lost_replica & replicas.lacking & layout.running_member_names).difference(unjoinable),
            {name: messages.describe_blocked_hand_on(found, inside) for name, found in replicas.obstacles.items()},
            {name: layout.passwords_lost_by_joining(layout.responding[name]) for name in joinable & desired},
        ),
        joinable=joinable,
        unjoinable=unjoinable,
        unremovable={name: refusal for name, refusal in must_stay.items() if refusal},
        faults=findings_with_code(
            Code.CLUSTER_FAULT,
            *_describe_queue_faults(replicas, main, joinable & desired),
            *settings.describe_setting_faults(inside),
            *_describe_publishing_faults(inside.values(), has_lasting_alarm),
        ),
        notes=(
            *findings_with_code(Code.UNTESTED_VERSION, describe_untested(inside.values())),
            *findings_with_code(Code.CLUSTER_RISK, *warnings),
        ),
        cluster_id=layout.cluster_id,
        established=bool(main.peers or main.data) and not layout.competing_cluster_node,
        details={
            name: MemberDetails(version=view.version, holds=replicas.held.get(name)) for name, view in inside.items()
        },
    )


def find_change_blocker(layout: NodesGroupedByCluster) -> Refusal | None:
    """Return the first reason why the member list may be wrong or must not be changed."""
    main, inside = layout.reference_node_status, layout.statuses_of_confirmed_members.values()
    for view in inside:
        if view.table and view.table.partitions:
            return first_blocker(f"{view.observer} reports a partition from {abbreviate_names(view.table.partitions)}")
    count, quorum = len(main.members), quorum_size(len(main.members))
    if len(inside) < quorum:
        advice = messages.restore_quorum_advice(main, main.members - layout.running_member_names, layout.wiped_members)
        return first_blocker(doubt=f"only {len(inside)} of {count} members run, and a quorum is {quorum}. {advice}")
    if not any(map(has_quorum, inside)):
        return first_blocker(
            doubt="no member can confirm that it has a quorum: "
            f"{next(_describe_network_faults(layout), 'the member lists differ')}"
        )
    for view in layout.nodes_claiming_membership.values():
        if view.members != main.members:
            return first_blocker(doubt=str(messages.describe_disagreement(view, main)))
        if view.store != main.store:
            return first_blocker(
                doubt=f"{view.observer} keeps its metadata in {view.store}, and {main.observer} in {main.store}"
            )
        if view.table and view.table.partitions is None:
            return first_blocker(doubt=f"{view.observer} did not report in time whether it is partitioned")
    partition = next(iter(_disagreeing_nodes(layout).values()), "") or next(_describe_network_faults(layout), "")
    return first_blocker(partition)


def _count_tolerated_failures(layout: NodesGroupedByCluster, replicas: ReplicaStatus) -> int | None:
    """Return the failures that the replicated queues and the partition handling tolerate, or None for no limit.

    The number is never negative, because a queue without a quorum does not cost the cluster its quorum.
    """
    limits = list(settings.count_spare_preferred_nodes(layout.statuses_of_confirmed_members))
    if replicas.error or replicas.tolerance is not None:
        limits.append(replicas.tolerance or 0)
    of_coordinator = [one for one in replicas.problems if one.queue.startswith("coordinator:")]
    if of_coordinator:  # its Raft group has no leader, or differs from the members
        group = layout.reference_node_status.members.symmetric_difference(one.node for one in of_coordinator)
        has_leader = all(one.problem != "no_leader" for one in of_coordinator)
        limits.append(len(group & layout.running_member_names) - quorum_size(len(group)) if has_leader else 0)
    return max(0, min(limits)) if limits else None


def _describe_network_faults(layout: NodesGroupedByCluster) -> Iterator[str]:
    """Describe the members that respond to the driver but cannot reach each other, most isolated member first."""
    probed = [view for view in layout.statuses_of_confirmed_members.values() if view.reached is not None]
    for view in sorted(probed, key=lambda view: len(view.reached or ())):
        unreachable_peers = (view.peers & layout.running_member_names).difference(view.reached or ())
        if unreachable_peers:
            peer_names = abbreviate_names(unreachable_peers)
            yield f"{view.observer} cannot reach {peer_names}. Repair the network between them"
    for view in probed:
        if not view.has_leader:
            yield (
                f"{view.observer} cannot reach a leader of the metadata store. If no leader is elected soon, see the "
                "node's log"
            )


def _disagreeing_nodes(layout: NodesGroupedByCluster) -> dict[str, str]:
    """Return the members that disagree with another member about which nodes are members or which are running."""
    found: dict[str, str] = {}
    for one, other in combinations(layout.nodes_claiming_membership.values(), 2):
        text = messages.describe_disagreement(one, other)
        if text:
            found.setdefault(one.observer, text)
            found.setdefault(other.observer, text)
    return found


def _unjoinable_nodes(layout: NodesGroupedByCluster, departing: Mapping[str, DepartingMember]) -> dict[str, Refusal]:
    """Return the responding nodes that cannot be added to the cluster, each with the reason."""
    disagreements = _disagreeing_nodes(layout)
    if disagreements:
        waiting = dict.fromkeys(
            layout.statuses_of_non_members, f"no node joins while {next(iter(disagreements.values()))}"
        )
        return {name: Refusal(text, Reason.PARTITIONED) for name, text in {**waiting, **disagreements}.items()}
    if layout.competing_cluster_node:
        return dict.fromkeys(
            layout.statuses_of_responding_nodes,
            Refusal(
                messages.describe_equal_sized_clusters(layout.reference_node_status, layout.competing_cluster_node),
                Reason.SPLIT,
            ),
        )
    refusals = {
        name: _why_node_cannot_join(view, layout, departing.get(name))
        for name, view in layout.statuses_of_non_members.items()
    }
    return {name: refusal for name, refusal in refusals.items() if refusal}


def _why_node_cannot_join(
    view: RabbitNodeStatus, layout: NodesGroupedByCluster, departing: DepartingMember | None
) -> Refusal | None:
    main = layout.reference_node_status
    if view.peers:
        return Refusal(
            messages.describe_other_cluster(
                view, main, is_empty=may_hold_queue_data(main) and not may_hold_queue_data(view)
            ),
            Reason.SPLIT,
        )
    if view.definitions and not view.data and main.definitions is None:
        return Refusal(
            f"{main.observer} did not return the cluster's definitions (users, policies and so on), so the joining "
            f"node's definitions cannot be compared with them. {_IF_SLOW}",
            Reason.NO_ANSWER,
        )
    unshared = layout.definitions_missing_from_cluster(view)
    if view.data or unshared:
        return Refusal(messages.describe_data_lost_by_joining(view, unshared, main.definitions or ()), Reason.DATA)
    if departing and departing.sole_replicas is None:
        return Refusal(f"{departing.alive}. {_IF_SLOW}", Reason.NO_ANSWER)
    if view.observer not in main.members and view.release_series != main.release_series:
        versions = f"the node runs RabbitMQ {view.version}, and the cluster runs {main.version}"
        return Refusal(f"{versions}. Install a {main.release_series} release on the node", Reason.OTHER_VERSION)
    return None


def _advise_on_copying(queues: Collection[str], replicas: ReplicaStatus) -> str:
    behind = [one for one in replicas.problems if one.problem == "unsynchronised" and one.queue in queues]
    few = {one.queue for one in replicas.problems if one.problem == "few_replicas"}.intersection(queues)
    steps = (behind and messages.sync_advice(behind), few and "Run converge with driver_config.grow: true")
    return ". ".join(step for step in steps if step) if few.union(one.queue for one in behind) >= set(queues) else ""


def _build_table_entry(name: str, layout: NodesGroupedByCluster, departing: DepartingMember | None) -> MemberEntry:
    entry = MemberEntry(
        name, name, SILENT, (name, name.partition("@")[2]), sole_replicas=(departing and departing.sole_replicas) or ()
    )
    entry = entry._replace(to_remove=messages.advise_on_removal_by_hand(name))
    if name in layout.statuses_of_confirmed_members:
        if is_cut_off_from_majority(layout.statuses_of_confirmed_members[name]):
            return entry._replace(why="the node is running, and is cut off from the other members")
        return entry._replace(state=RUNS)
    if not departing:
        return entry._replace(why="the source lists it")
    return entry._replace(
        state=SILENT if departing.alive else DEAD, why=departing.alive, is_unconfirmed=departing.is_unconfirmed
    )


def _describe_queue_faults(replicas: ReplicaStatus, main: RabbitNodeStatus, joining: frozenset[str]) -> Iterator[str]:
    """Yield messages about faulty replicas of quorum queues and streams, except faults that the plan will fix."""
    if replicas.error:
        yield f"the state of the quorum queues and streams is unknown: {replicas.error}. {_IF_SLOW}"
    for kind in sorted({one.problem for one in replicas.problems} - {*messages.FAULTS, *messages.WARNINGS, "diverged"}):
        yield f"{main.observer} reports an unknown problem of queue replicas: {kind}"
    if any(one.problem == "not_member" and one.node in main.members for one in replicas.problems):
        # Khepri returns an empty list if its query fails. The advice would be to remove healthy replicas.
        yield f"the state of the quorum queues and streams is unknown: {main.observer} could not list the members"
        return
    # A join replaces the old replicas of a node, and the plan restores those that a listed member lacks.
    problems = (
        one
        for one in replicas.problems
        if one.node not in joining and not (one.problem == "missing" and one.node in replicas.lacking)
    )
    yield from messages.describe_replica_problems(problems, messages.FAULTS, main.version)


def _describe_publishing_faults(views: Collection[RabbitNodeStatus], has_lasting_alarm: bool) -> Iterator[str]:
    """Yield a message for each cause that keeps the whole cluster from taking messages."""
    for resource in sorted({one for view in views for one in view.alarms}) if has_lasting_alarm else ():
        names = abbreviate_names(view.observer for view in views if resource in view.settings.own_alarms) or "a member"
        advice = settings.advise_on_alarms({resource})
        yield f"RabbitMQ blocks publishers, because {names} has raised an alarm for {resource}. {advice}"
    if all(view.drained for view in views):
        yield "no member accepts clients. Run `rabbitmq-upgrade revive` on each member"


def _describe_cluster_warnings(views: Collection[RabbitNodeStatus]) -> Iterator[str]:
    """Yield a message for mixed RabbitMQ versions, and for members in maintenance mode."""
    versions = sorted({view.version for view in views})
    if len(versions) > 1:
        yield f"the members run different releases: {', '.join(versions)}"
    if drained := abbreviate_names(view.observer for view in views if view.drained):
        yield (
            f"members in maintenance mode: {drained}. A node in this mode serves no clients until you run "
            "`rabbitmq-upgrade revive` on it"
        )
