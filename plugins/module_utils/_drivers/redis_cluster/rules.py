# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of a cluster whose primaries own hash slots, and whose replicas take over when a primary fails.

Repairs come first: disconnected members are reconnected, a replica replaces a primary that lost its disk,
misdirected replicas are attached to their primaries, and an interrupted migration is finished. Then dead members are
removed, empty nodes join and get a role, and last a running primary fails over to a listed replica or is drained. A
member that owns slots is never removed.
"""

import math
from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, replace
from typing import ClassVar

from ..._model.findings import Code, Refusal
from ..._model.member_table import DEAD, SILENT, MemberEntry, MemberTable, quorum_size
from ..._model.nodes import COMPLETE, Discovery
from ..._model.observation import Observation
from ..._model.plan import CONNECT, PRUNE, Action
from ..._model.reasons import BaseOperation, Operation, Reason
from ..._rules.base import refuse_connect, refuse_connect_for, refuse_prune_for
from ..._rules.doubts import refuse_doubts, why_removal_would_lose_data
from ..._rules.tables.replaceable import ReplaceableMemberRules
from .health import advise_promotion, describe_link_fault
from .misdirected import find_misdirected_replicas, find_misdirection, may_have_only_copy
from .move_checks import why_slots_may_not_move
from .newcomers import describe_half_join
from .operations import RedisOperation
from .placement import (
    all_draining_moves,
    all_rebalancing_moves,
    assign_replicas_to_primaries,
    choose_initial_primaries,
    choose_surplus_replicas,
    has_too_few_slots,
    plan_successions,
)
from .proofs import doubt_failover, doubt_libraries, doubt_min_replicas, why_failover_must_wait
from .repairs import (
    choose_member_to_call,
    connect_action,
    delegated_action,
    plan_repairs,
    refusal_because_shard_changed,
    refusal_if_replicas_wait,
    refusal_if_slots_are_unserved,
    why_changes_are_blocked,
    why_only_repairs_are_allowed,
)
from .replica_swaps import Replicas, why_new_shard_must_wait
from .server import describe_missing_users, why_data_cannot_be_loaded
from .shard_servers import Layout, eligible_slot_receivers, empty_primaries, get_layout, spare_nodes
from .shards import FEWEST_PRIMARIES, ShardMember, describe_slots

_NO_LIST = Refusal("no member returned a member list", Reason.NO_QUORUM)


@dataclass(frozen=True)
class ShardedRules(ReplaceableMemberRules):
    """The rules for changing the members, replicas and hash slots of a sharded cluster.

    The fields hold the user's options of the same names.
    """

    guarded: ClassVar[bool] = False  # the driver calls why_step_is_unsafe itself, under its lock in the cluster

    accept_loss: tuple[str, ...] = ()
    replicas: int | None = None
    rebalance: bool = False
    create: bool = False
    accept_eviction: bool = False
    min_primaries: int = FEWEST_PRIMARIES

    def is_timed_out_change_over(self, called_member: str, observation: Observation) -> bool:
        """Return True if an unanswered command to ``called_member`` can no longer take effect.

        Nodes run commands as soon as they read them. Only a frozen node could still have the command waiting.
        """
        table = observation.member_table
        return table is not None and not any(
            called_member in (one.id, one.name) and one.state == SILENT for one in table.entries
        )

    def plan_return_of_empty_node(
        self, name: str, planned: Sequence[Action], table: MemberTable, why: str
    ) -> tuple[list[Action], str]:
        """Return the actions that make an empty node a replica, and why it is not one yet.

        While a shard has no running primary, the node stays out, and only a repair such as a failover is returned.
        """
        if table.outage:
            return [action for action in planned if action.reason == Reason.REPAIR], table.outage.cause
        joins = (RedisOperation.MEET, RedisOperation.REPLICATE)
        actions = [
            action
            for action in planned
            if action.reason == Reason.REPAIR
            or (action.node == name and (action.kind != CONNECT or action.operation in joins))
        ]
        is_empty = name in table.joinable or (actions and not why)
        return actions, "the node is empty, and is not a replica yet" if is_empty else why

    def next_operation_for_node(self, verb: str, node: str, table: MemberTable | None) -> BaseOperation:
        if verb == CONNECT:
            return RedisOperation.MEET
        has_slots = table and node in table.running_member_names and node in get_layout(table).slot_counts_by_primary
        return RedisOperation.DRAIN if has_slots else Operation.FORGET

    def is_action_outdated(self, action: Action, table: MemberTable | None) -> bool:
        return False  # a node has several steps in one plan, and why_step_is_unsafe checks each

    def why_step_is_unsafe(self, action: Action, observation: Observation) -> Refusal | None:
        """Return why a planned or partly completed action is unsafe in the cluster's current state."""
        table, name, operation = observation.member_table, action.node, action.operation
        if not table:
            return _NO_LIST
        if action.kind == PRUNE:
            return (
                why_changes_are_blocked(table, name)
                or self._why_removal_is_unsafe(name, table)
                or (self._why_drain_is_unsafe(name, table) if _is_running_owner(name, table) else None)
            )
        if action.reason == Reason.REPAIR:
            is_planned = any(
                (one.node, one.operation) == (name, operation)
                and (operation != RedisOperation.REPLICATE or one.observer == action.observer)
                for one in plan_repairs(table)
            )
            return None if is_planned else refusal_because_shard_changed(name)
        if operation == RedisOperation.MEET:
            return why_changes_are_blocked(table) if name in table.joinable else refusal_because_shard_changed(name)
        shards = get_layout(table)
        if operation == RedisOperation.ADD_SLOTS:
            return (
                why_changes_are_blocked(table)
                if shards.is_cluster_being_created and table.running_member_names == shards.desired
                else refusal_because_shard_changed(name)
            )
        obstacle = why_changes_are_blocked(table) or refusal_if_slots_are_unserved(table)
        if obstacle:
            return obstacle
        if operation == RedisOperation.FAILOVER:
            leaving = str(action.observer)
            is_heir = _is_running_owner(leaving, table) and shards.members[leaving].heir == name
            return (
                self._why_primary_cannot_hand_over(leaving, shards) if is_heir else refusal_because_shard_changed(name)
            )
        primary = str(action.observer) if operation == RedisOperation.REPLICATE else name
        if not table.running_member_names >= {name, primary} or shards.members[primary].primary:
            return refusal_because_shard_changed(name)
        has_role = name in shards.slot_counts_by_primary or shards.replicas_of_primary(name)
        if operation == RedisOperation.REPLICATE and (
            has_role or not (primary in shards.slot_counts_by_primary or self.rebalance)
        ):
            return refusal_because_shard_changed(name)
        if operation == RedisOperation.MIGRATE_SLOTS:
            primaries = (name, *shards.slot_counts_by_primary, *empty_primaries(table))
            replicas = {one: shards.listed_replicas(one) for one in primaries}
            moves = all_rebalancing_moves(shards, name, empty_primaries(table))
            return why_new_shard_must_wait(shards, name, replicas) or why_slots_may_not_move(
                shards, moves, self.accept_loss
            )
        return None

    # Additions.

    def plan_additions(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> Iterator[Action]:
        table = observation.member_table
        if not table:
            return
        repairs = plan_repairs(table)
        yield from repairs
        for node in sorted(wanted.intersection(table.foreign_nodes)):
            yield refuse_connect_for(node, table.unjoinable[node])
        for node in sorted(wanted & table.missing - table.joinable):
            yield refuse_connect(node, Reason.NO_ANSWER, "the node is not a member, and can join only when it responds")
        shards, joining = get_layout(table), sorted(wanted & table.joinable)
        is_new = not shards.slot_counts_by_primary or (self.create and shards.is_cluster_being_created)
        obstacle = (
            self._why_cluster_may_not_be_created(discovery, table, wanted) if is_new else None
        ) or why_changes_are_blocked(table)
        if obstacle:
            waiting = sorted(wanted & table.running_member_names) if is_new else []
            yield from (refuse_connect_for(node, obstacle) for node in (*waiting, *joining))
            return
        # A join that has failed before may fail again and end the run, so it must not come before other steps.
        retried = [] if is_new else [node for node in joining if shards.is_half_joined(node)]
        others = [node for node in joining if node not in retried]
        actions = list(self._plan_joins(discovery, table, wanted, others, is_new))
        if retried and not any(action.kind == CONNECT for action in actions):
            yield from self._plan_joins(discovery, table, wanted, joining, is_new)
        else:
            yield from (*actions, *(_meet_action(node, table) for node in retried))

    def _plan_joins(
        self, discovery: Discovery, table: MemberTable, wanted: frozenset[str], joining: Sequence[str], is_new: bool
    ) -> Iterator[Action]:
        """Yield the actions that add these nodes, and that give a role to them and to the members without one."""
        shards = get_layout(table)
        yield from (_meet_action(node, table) for node in joining)
        members = {**shards.members, **{node: shards.newcomers[node] for node in joining}}
        available = wanted & table.running_member_names.union(joining)
        if is_new:
            primaries = choose_initial_primaries(members, table.running_member_names.union(joining), self.replicas or 0)
            detail = f"the slots are divided among {len(primaries)} primaries"
            yield delegated_action(RedisOperation.ADD_SLOTS, primaries[0], table, detail)
            free = [name for name in sorted(available) if name not in primaries and not members[name].primary]
            pairs = assign_replicas_to_primaries(
                members, {name: shards.replicas_of_primary(name) for name in primaries}, free, math.inf
            )
            yield from (self._replicate_or_refuse(node, primary, shards) for node, primary in pairs.items())
        elif not shards.uncovered:
            yield from self._plan_replicas_and_slots(table, members, available, discovery.status == COMPLETE)

    def _why_cluster_may_not_be_created(
        self, discovery: Discovery, table: MemberTable, wanted: frozenset[str]
    ) -> Refusal | None:
        """Return why the empty nodes may not form a new cluster now."""
        absent = sorted(discovery.names - wanted.intersection(table.running_member_names | table.joinable))
        if absent:
            return Refusal(
                f"no cluster is formed until {absent[0]} is ready and responds as an empty node", Reason.UNSEEN
            )
        if not self.create:
            detail = (
                "no listed node is in a cluster that has slots. To form a new cluster, set driver_config.create: true"
            )
            return Refusal(detail, Reason.NO_CLUSTER)
        if discovery.status != COMPLETE:
            return Refusal(
                "the source did not list all nodes, so no cluster is formed: a missing node may already be in a "
                "cluster",
                Reason.PARTIAL,
            )
        if not get_layout(table).is_cluster_being_created:
            return Refusal(
                "the members have keys but no slots, so no cluster is formed. To discard their keys, first save "
                "them with redis-cli --rdb, and run FLUSHALL on each primary, because a primary that has keys cannot "
                "be reset. Then run CLUSTER RESET HARD on every member",
                Reason.DATA,
            )
        unlisted = sorted(set(table.by_name) - wanted)
        if unlisted:
            return Refusal(
                f"no cluster is formed, because the nodes have peers that the source does not list, such as "
                f"{unlisted[0]}. Add those peers to the source. To form a cluster without them, run CLUSTER RESET "
                "HARD on each node that the source lists, but only if its keys are not needed",
                Reason.DATA,
            )
        needed = FEWEST_PRIMARIES * ((self.replicas or 0) + 1)
        if len(wanted) < needed:
            return Refusal(
                f"a new cluster needs {FEWEST_PRIMARIES} primaries, which takes {needed} nodes with "
                f"driver_config.replicas: {self.replicas or 0}, and the source lists {len(wanted)}. Add nodes",
                Reason.MIN_NODES,
            )
        return None

    def replica_limit(self, shards: Layout) -> int:
        """Return the target number of replicas per primary.

        This is the option ``replicas`` if set, and otherwise the highest number of replicas that a primary has now.
        """
        if self.replicas is not None:
            return self.replicas
        # Of the listed replicas of an unlisted primary, one is its successor.
        counts = (
            len(shards.replicas_of_primary(name))
            - (name not in shards.desired and name in shards.servers and bool(shards.listed_replicas(name)))
            for name in shards.slot_counts_by_primary
        )
        return max(counts, default=0)

    def _plan_successions(self, table: MemberTable, spares: Sequence[str]) -> dict[str, list[str]]:
        """Return the unlisted primaries that hand their shard over to listed nodes, each with its spare nodes."""
        if not self.drain:
            return {}
        shards = get_layout(table)
        leaving = table.running_member_names.intersection(shards.slot_counts_by_primary) - shards.desired
        # The smallest shard counts, because a shard that has just been taken over still has its former primary.
        staying = shards.desired.intersection(shards.slot_counts_by_primary)
        fewest = min((len(shards.replicas_of_primary(name)) for name in staying), default=0)
        replicas = fewest if self.replicas is None else self.replicas
        return plan_successions(shards, leaving, spares, replicas, self.min_primaries)

    def _plan_replicas_and_slots(
        self, table: MemberTable, members: Mapping[str, ShardMember], available: Set[str], is_complete: bool
    ) -> Iterator[Action]:
        """Yield the actions that attach missing replicas to primaries, and then migrate slots to new primaries.

        :param members: the cluster's members, including the nodes that join in this plan.
        :param available: the desired nodes that are running members or that join in this plan.
        """
        shards = get_layout(table)
        limit = self.replica_limit(shards)
        empty = [name for name in sorted(available) if members[name].is_empty_primary]
        primaries = [name for name in shards.slot_counts_by_primary if name in available]
        primaries += [name for name in empty if self.rebalance and shards.replicas_of_primary(name)]
        # A desired replica counts while it is down, so that a restart does not move other replicas.
        replicas = {name: shards.listed_replicas(name) for name in primaries}
        for name, found in find_misdirected_replicas(shards).items():
            if found.primary in replicas and found.primary != members[name].primary:
                replicas[str(found.primary)].append(name)
        free = [name for name in empty if not shards.replicas_of_primary(name)]
        for primary, reserved in self._plan_successions(table, free).items() if is_complete else ():
            free = [name for name in free if name not in reserved]
            if not shards.listed_replicas(primary):  # the other reserved nodes are attached after the failover
                yield self._replicate_or_refuse(reserved[0], primary, shards)
        may_move = (
            self.replicas is not None
            and is_complete
            and table.running_member_names >= shards.desired.intersection(table.by_name)
        )
        crowded = [name for name in replicas if may_move and len(replicas[name]) > limit]
        # An operator may be in the middle of a swap. Until the new replica is in sync, the shard needs its old one.
        copying = {name: one for name in crowded for one in replicas[name] if shards.is_copying(one)}
        needy = [*free, *(name for name in replicas if len(replicas[name]) < limit)]
        movable = [
            one
            for name in crowded
            for one in choose_surplus_replicas(members, name, replicas[name], limit, needy)
            if name not in copying and one in available and not may_have_only_copy(shards, one)
        ]
        while True:
            for candidates in (free, movable):
                for node, primary in assign_replicas_to_primaries(members, replicas, candidates, limit).items():
                    action = self._replicate_or_refuse(node, primary, shards)
                    yield action
                    if action.kind == CONNECT:
                        replicas = {name: [one for one in names if one != node] for name, names in replicas.items()}
                        replicas[primary].append(node)
                    candidates.remove(node)
            # A primary that a partial discovery omits may need the node as a replica.
            if not (free and self.rebalance and is_complete):
                break
            hosts = [members[name].host for name in replicas]
            replicas[free.pop(min(range(len(free)), key=lambda index: hosts.count(members[free[index]].host)))] = []
        if self.rebalance:
            yield from self._plan_rebalance(table, replicas, min(copying.values(), default=None))

    def _replicate_or_refuse(self, node: str, primary: str, shards: Layout) -> Action:
        pair = shards.servers[node], shards.servers[primary]
        obstacle = why_data_cannot_be_loaded(*pair) or refuse_doubts(doubt_libraries(*pair), self.accept_loss)
        if obstacle:
            return refuse_connect_for(node, obstacle)._replace(operation=RedisOperation.REPLICATE)
        return connect_action(RedisOperation.REPLICATE, node, primary, f"the node becomes a replica of {primary}")

    def _plan_rebalance(self, table: MemberTable, replicas: Replicas, copying: str | None) -> Iterator[Action]:
        """Yield a move for each primary that has too few slots.

        :param replicas: the replicas that each primary has after the plan's earlier steps.
        :param copying: a replica that will free another for a new shard once it is in sync.
        """
        shards = get_layout(table)
        total = len({*shards.slot_counts_by_primary, *replicas})
        for name in sorted(replicas):
            count = shards.slot_counts_by_primary.get(name, 0)
            if not has_too_few_slots(count, total):
                continue
            new_replicas = len(replicas[name]) - len(shards.listed_replicas(name))
            moves = all_rebalancing_moves(shards, name, list(replicas))
            obstacle = why_new_shard_must_wait(shards, name, replicas) or why_slots_may_not_move(
                shards, moves, self.accept_loss, new_replicas
            )
            if copying and not (count or replicas[name]):
                detail = f"the primary gets a replica, and then slots, once replica {copying} is in sync"
                obstacle = Refusal(detail, Reason.UNSTEADY)
            detail = f"the primary has {count} slots, which is less than its share"
            yield (
                refuse_connect_for(name, obstacle)._replace(operation=RedisOperation.MIGRATE_SLOTS)
                if obstacle
                else delegated_action(RedisOperation.MIGRATE_SLOTS, name, table, detail)
            )

    # Removals.

    def why_all_removals_are_blocked(self, observation: Observation) -> Refusal | None:
        table = observation.member_table
        return why_only_repairs_are_allowed(table) if table else _NO_LIST

    def is_member_in_sync(self, name: str, observation: Observation) -> bool:
        if not observation.member_table:
            return False
        shards = get_layout(observation.member_table)
        member = shards.members[name]
        return bool(member.slots) or (member.is_synced and not find_misdirection(shards, name))

    def why_member_may_not_be_removed(self, name: str, observation: Observation) -> Refusal | None:
        table = observation.member_table
        if not table or name not in table.by_name:
            return None
        return (
            refusal_if_replicas_wait(table, name)
            or super().why_member_may_not_be_removed(name, observation)
            or self._why_dead_primary_must_stay(table.by_name[name], table)
        )

    def _why_dead_primary_must_stay(self, entry: MemberEntry, table: MemberTable) -> Refusal | None:
        """Return why a dead primary that still owns slots may not be removed, or None if it may.

        A replica must take over first, because failover is impossible once the primary is removed.
        """
        member = get_layout(table).members[entry.name]
        if entry.state != DEAD or not member.slots:
            return None
        if member.heir:
            return Refusal(
                f"the dead primary still owns {describe_slots(member.slots)}, and stays until its replica "
                f"{member.heir} has taken over. If that does not happen within a minute, act by hand. "
                f"{advise_promotion(get_layout(table), [entry.name], 'FORCE')}",
                Reason.OWNS_SLOTS,
            )
        advice = _advise_on_other_copies(entry.name, table)
        refusal = why_removal_would_lose_data(entry.sole_replicas, self.accept_loss, advice)
        may_be_elsewhere = entry.name in get_layout(table).older_copies or _find_nodes_without_configuration(table)
        return replace(refusal, doubted=()) if refusal and may_be_elsewhere else refusal

    def find_dependent_members(self, name: str, observation: Observation) -> Sequence[str]:
        return get_layout(observation.member_table).replicas_of_primary(name) if observation.member_table else ()

    def plan_removals(
        self, name: str, leaving: frozenset[str], observation: Observation, detail: str
    ) -> Iterator[Action]:
        table = observation.member_table
        if not table or name not in table.by_name:
            return
        obstacle = self._why_removal_is_unsafe(name, table, leaving) or self._why_removal_must_wait(
            name, leaving, table
        )
        if not obstacle and _is_running_owner(name, table):
            if name not in self._plan_successions(table, spare_nodes(table)):
                obstacle = self._why_drain_is_unsafe(name, table)
            else:
                obstacle = self._why_primary_cannot_hand_over(name, get_layout(table))
                if not obstacle:
                    heir = str(get_layout(table).members[name].heir)
                    why = f"the source does not list its primary {name}"
                    yield connect_action(RedisOperation.FAILOVER, heir, name, why, Reason.NOT_DESIRED)
                    obstacle = Refusal(f"this primary is removed after {heir} has taken over", Reason.CHANGING)
        if obstacle:
            yield refuse_prune_for(name, obstacle)
        else:
            yield Action(PRUNE, name, Reason.NOT_DESIRED, choose_member_to_call(table, name), detail=detail)

    def _why_removal_is_unsafe(self, name: str, table: MemberTable, leaving: Set[str] | None = None) -> Refusal | None:
        """Return why removing a member is unsafe.

        :param leaving: the members that the plan removes. With None, every member that the source does not list is
            assumed to leave.
        """
        shards, entry = get_layout(table), table.by_name.get(name)
        if not entry or entry.may_be or name in shards.desired:
            return refusal_because_shard_changed(name)
        for other in table.entries:
            is_leaving = other.name not in shards.desired if leaving is None else other.name in leaving
            if other.state == SILENT or (other.state == DEAD and not other.lost and not is_leaving):
                return Refusal(
                    f"{other.name} does not respond, so it cannot be made to forget this member, and would bring the "
                    f"member back later. Start {other.name}, or remove both",
                    Reason.NO_ANSWER,
                )
        primary = shards.members[name].primary
        if primary in shards.slot_counts_by_primary and primary not in table.running_member_names:
            return Refusal(
                f"this replica's primary {primary} is down, so the replica may have the only copy of the shard",
                Reason.LAST_COPY,
            )
        for one in (name, *shards.replicas_of_primary(name)):  # a removal resets the member, and moves its replicas
            if may_have_only_copy(shards, one):
                return Refusal(describe_link_fault(shards, one), Reason.LAST_COPY)
        if entry.state == DEAD:
            return self._why_dead_primary_must_stay(entry, table)
        if name in shards.slot_counts_by_primary and not self.drain:
            detail = f"the primary owns {describe_slots(shards.members[name].slots)}. Only policy.drain moves them"
            return Refusal(detail, Reason.DRAIN)
        if (
            name not in shards.slot_counts_by_primary
            and not shards.members[name].primary
            and shards.members[name].has_keys
        ):
            detail = (
                "the member has keys but no slots, so clients do not find those keys. Save them with "
                f"{shards.servers[name].report.cli.save_command}, and copy those that you need into the cluster. Then "
                "run FLUSHALL on this member"
            )
            return Refusal(detail, Reason.DATA)
        return refusal_if_slots_are_unserved(table)

    def _why_removal_must_wait(self, name: str, leaving: frozenset[str], table: MemberTable) -> Refusal | None:
        """Return why a member cannot be removed yet: other changes must come first, or the cluster still needs it."""
        shards = get_layout(table)
        if table.by_name[name].state == DEAD:
            if name in shards.slot_counts_by_primary and table.joinable:
                return Refusal(
                    f"this dead primary will be removed after {min(table.joinable)} has joined to take its slots"
                    + _explain_stalled_join(min(table.joinable), table),
                    Reason.CHANGING,
                )
            return None
        if table.missing:
            new = min(table.missing)
            detail = f"this member will be removed only after the new node {new} has joined"
            return Refusal(detail + _explain_stalled_join(new, table), Reason.CHANGING)
        # Primaries go before replicas, so that a shard keeps its replicas for as long as it has data.
        first = min(
            leaving, key=lambda one: (one in table.running_member_names, one not in shards.slot_counts_by_primary, one)
        )
        if first != name:
            return Refusal(f"members are removed one at a time, and {first} is removed first", Reason.CHANGING)
        primary = shards.members[name].primary
        if primary in shards.slot_counts_by_primary:
            return self._why_replica_must_stay(name, str(primary), table)
        return None

    def _why_primary_cannot_hand_over(self, name: str, shards: Layout) -> Refusal | None:
        heir = shards.members[name].heir
        if heir and heir in shards.desired:
            pair = shards.servers[heir], shards.servers[name]
            if problem := describe_missing_users(*pair):
                return Refusal(problem, Reason.DATA)
            wait = why_failover_must_wait(*pair)
            refusal = refuse_doubts(doubt_failover(*pair), self.accept_loss)
            return refusal or (Refusal(wait, Reason.CHANGING) if wait else None)
        for replica in shards.listed_replicas(name):
            if shards.members[replica].is_synced:
                return Refusal(shards.why_replica_cannot_take_over(replica), Reason.DATA)
        return Refusal("this primary is removed after a listed replica has copied its data", Reason.CHANGING)

    def _why_drain_is_unsafe(self, name: str, table: MemberTable) -> Refusal | None:
        shards, receivers = get_layout(table), eligible_slot_receivers(table)
        if not receivers:
            detail = (
                "no listed primary has slots, so none can take over this member's slots. Either list a primary in "
                "the source again, or add a node and set driver_config.rebalance: true"
            )
            return Refusal(detail, Reason.LAST_COPY)
        left = len(shards.slot_counts_by_primary) - 1
        tolerance = left - quorum_size(left)
        replicas = [len(shards.synced_replicas_of_primary(one)) for one in shards.slot_counts_by_primary]
        if tolerance < min(self.min_tolerance, len(table.running_voters) - table.quorum, *replicas):
            detail = (
                f"without this primary, the cluster would tolerate {tolerance} failures, but policy.min_tolerance "
                f"requires {self.min_tolerance}"
            )
            return Refusal(f"{detail}: add a primary first, or lower policy.min_tolerance", Reason.MIN_TOLERANCE)
        if left < self.min_primaries:
            cost = ", too few to elect a replica when one fails" if left < FEWEST_PRIMARIES else ""
            return Refusal(
                f"a drain would leave {left} of {left + 1} primaries{cost}. List an empty node that takes this "
                f"primary's place, or set driver_config.min_primaries: {left}",
                Reason.MIN_NODES,
            )
        return why_slots_may_not_move(shards, all_draining_moves(shards, name, receivers), self.accept_loss)

    def _why_replica_must_stay(self, name: str, primary: str, table: MemberTable) -> Refusal | None:
        shards = get_layout(table)
        listed, heirs = shards.listed_replicas(primary), shards.possible_heirs(primary)
        for one in listed:
            if not shards.members[one].is_synced:
                return Refusal(
                    f"this replica will be removed after replica {one} has copied the data of {primary}",
                    Reason.CHANGING,
                )
            if name in heirs and set(listed).isdisjoint(heirs):
                return Refusal(shards.why_replica_cannot_take_over(one), Reason.DATA)
        spares = spare_nodes(table)
        reserved = sum(map(len, self._plan_successions(table, spares).values()))
        if len(spares) > reserved and primary in shards.desired and len(listed) < self.replica_limit(shards):
            return Refusal(
                f"this replica will be removed after {spares[reserved]} has become a replica", Reason.CHANGING
            )
        limits = {
            "driver_config.replicas": self.replicas or 0,
            "policy.min_tolerance": self.min_tolerance,
            "min-replicas-to-write": shards.servers[primary].min_replicas,
        }
        option = max(limits, key=limits.__getitem__)
        if shards.members[name].is_synced and len(shards.synced_replicas_of_primary(primary)) <= limits[option]:
            detail = (
                f"without this replica, {primary} would have too few replicas, because {option} is {limits[option]}"
            )
            return Refusal(f"{detail}: add a node first, or lower {option}", Reason.MIN_TOLERANCE)
        return refuse_doubts(doubt_min_replicas(shards.servers[primary]), self.accept_loss)


def _is_running_owner(name: str, table: MemberTable) -> bool:
    return name in table.running_member_names and name in get_layout(table).slot_counts_by_primary


def _find_nodes_without_configuration(table: MemberTable) -> list[str]:
    return sorted(name for name, why in table.foreign_nodes.items() if why.code == Code.CONFIGURATION_LOST)


def _advise_on_other_copies(primary: str, table: MemberTable) -> str:
    """Return advice on the replicas that may still have the data of a dead primary that has no heir."""
    shards = get_layout(table)
    if lost := _find_nodes_without_configuration(table):
        return f"Do not accept the loss yet: {lost[0]} has lost its cluster configuration, and may have these keys"
    if primary in shards.older_copies:
        return advise_promotion(shards, [primary], "FORCE")
    stopped = [name for name in shards.replicas_of_primary(primary) if name not in table.running_member_names]
    return f"Replica {stopped[0]} may have a copy of the data: start it first" if stopped else ""


def _meet_action(node: str, table: MemberTable) -> Action:
    is_retry = get_layout(table).is_half_joined(node)
    detail = "the node is empty, and its join has not finished" if is_retry else "the node is empty and is not a member"
    detail += _explain_stalled_join(node, table)
    return delegated_action(RedisOperation.MEET, node, table, detail)


def _explain_stalled_join(node: str, table: MemberTable) -> str:
    """Return a sentence to append to a message if the node is half joined, and otherwise an empty string."""
    shards = get_layout(table)
    if node not in table.joinable or not shards.is_half_joined(node):
        return ""
    return f". In the last attempt, {describe_half_join(shards.servers[node].report)}"
