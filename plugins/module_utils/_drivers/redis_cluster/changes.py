# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes the members, replicas and slots of a Redis Cluster.

The driver locks the cluster and reads its state again before each change.
"""

import asyncio
import contextlib
import math
from collections.abc import Callable, Iterable, Mapping, Sequence

from ..._io.net import resolve_host
from ..._model.addresses import canonical_ip
from ..._model.errors import UnreachableError
from ..._model.member_table import MemberTable, quorum_size
from ..._model.nodes import Node
from ..._model.outcomes import Done, Failed, Outcome, Unknown
from ..._rules.doubts import is_data_loss_accepted
from ..common.polling import poll_until
from .connection import BUS_OFFSET, GOSSIP, Command, CommandRefusedError, NodeConnection
from .functions import copy_function_libraries
from .key_transfer import MigrationEndpoint
from .misdirected import find_members_to_reconnect
from .newcomers import describe_half_join
from .nodes import RedisNodes
from .placement import (
    SlotMove,
    assign_replicas_to_primaries,
    choose_initial_primaries,
    divide_slots,
    next_draining_move,
    next_rebalancing_move,
)
from .replies import NodeReport
from .rules import ShardedRules
from .shard_servers import eligible_slot_receivers, empty_primaries, get_layout
from .shards import Migration, describe_slots, format_slot_ranges, slot_count, slot_list, slot_ranges
from .slot_mover import SlotMover, unfinished_step
from .table_builder import find_unlinked_member_pairs

_HANDSHAKE = 3.0
"""Seconds to wait for two nodes that have been introduced directly to connect."""
_FAILOVER = 6.0
"""Seconds to wait for one attempt at a failover. A replica gives up after 5 s."""

type Reports = Mapping[str, NodeReport]


class ClusterChanger:
    """Changes a Redis Cluster, based on one observation of its state.

    :param responding: the members and the empty nodes that responded, by node name.
    """

    def __init__(
        self,
        nodes: RedisNodes,
        rules: ShardedRules,
        table: MemberTable,
        responding: Mapping[str, tuple[Node, NodeReport]],
        mover: SlotMover,
    ) -> None:
        self._nodes = nodes
        self._rules = rules
        self._table = table
        self._shards = get_layout(table)
        self._places = {name: node for name, (node, _report) in responding.items()}
        self._reports = {name: report for name, (_node, report) in responding.items()}
        self._running = sorted(table.running_member_names)
        self._mover = mover

    async def join_empty_node(self, name: str) -> Outcome:
        """Introduce an empty node to every member with CLUSTER MEET, which is much faster than waiting for gossip.

        A half-joined node is reset first, or it would spread the ids of members that were removed since. Redis refuses
        the reset if the node has keys.
        """
        if self._shards.is_half_joined(name):
            await self._run_with_retry(name, ("CLUSTER", "RESET", "HARD"))
            self._reports[name] = await self._nodes.read_node_report(self._places[name])
            if not self._reports[name].blank:
                return Failed("the node is not empty after CLUSTER RESET HARD")
        await self._connection_to_member(name).run_status_commands(
            await asyncio.gather(*map(self._build_meet_command, self._running))
        )
        outcome = await self._wait_for_bus_links([*self._running, name])
        return outcome if isinstance(outcome, Done) else await self._explain_one_way_join(name) or outcome

    async def reconnect_members(self) -> Outcome:
        """Reconnect members that cannot reach each other, by sending CLUSTER MEET with their current addresses.

        Replicas meet their primaries first. A Redis replica that learns its primary's address from a third node goes on
        replicating from the old address.
        """
        members = find_members_to_reconnect(self._shards)
        names = {self._reports[name].id: name for name in members}
        pairs = find_unlinked_member_pairs({number: self._reports[name] for number, name in names.items()})
        others = sorted({other for _one, other in pairs})
        commands = dict(
            zip(others, await asyncio.gather(*(self._build_meet_command(names[one]) for one in others)), strict=True)
        )
        first = [(one, other) for one, other in pairs if self._shards.members[names[one]].primary == names[other]]
        for one, other in first:
            await self._connection_to_member(names[one]).run_status_commands([commands[other]])
        if first:
            await self._poll_nodes_until(members, lambda new: _find_unlinked_pairs(new).isdisjoint(first), _HANDSHAKE)
        for number, name in names.items():
            await self._connection_to_member(name).run_status_commands(
                [commands[other] for one, other in pairs if one == number]
            )
        return await self._wait_for_bus_links(members)

    async def correct_own_address(self, name: str, peer: str) -> Outcome:
        """Have a peer meet a member, which takes its own address from that connection."""
        line = self._reports[peer].lines[self._reports[name].id]
        await self._connection_to_member(peer).call("CLUSTER", "MEET", line.ip, line.port, line.bus_port)
        if await self._poll_nodes_until([name], lambda new: new[name].own_cluster_nodes_line.ip == line.ip, _FAILOVER):
            return Done()
        return Failed(f"the node did not learn its address. Set cluster-announce-ip {line.ip} on it")

    async def add_slots(self) -> Outcome:
        """Divide the slots of a new cluster among its first primaries."""
        primaries = choose_initial_primaries(self._shards.members, self._running, self._rules.replicas or 0)
        receivers = sorted(name for name in primaries if name not in self._shards.slot_counts_by_primary) or primaries
        for name, slots in divide_slots(self._shards.unassigned, receivers).items():
            await self._connection_to_member(name).run_status_commands(
                [("CLUSTER", "ADDSLOTSRANGE", *_slot_range_bounds(slots))]
            )
        return Done()

    async def make_replica(self, name: str, primary: str) -> Outcome:
        await self._run_with_retry(
            name, ("CLUSTER", "REPLICATE", self._reports[primary].id), "I can only replicate a master"
        )
        return Done()

    async def fail_over(self, replica: str, *mode: str) -> Outcome:
        """Promote a replica, and wait until every running member lists it as an owner of slots.

        :param mode: the option of CLUSTER FAILOVER: none if the primary is running, FORCE if the primary is down,
            TAKEOVER if no majority can vote.
        """
        number = self._reports[replica].id
        if not mode:
            await self._wait_until_role_is_known(replica)
        # Each attempt blocks the writes of a running primary, so the caller must check the replica before the next.
        for _attempt in range(int(GOSSIP // _FAILOVER) if mode else 1):
            await self._run_with_retry(
                replica, ("CLUSTER", "FAILOVER", *mode), tolerated="send CLUSTER FAILOVER to a replica"
            )
            if await self._poll_nodes_until(
                [replica], lambda reports: bool(reports[replica].own_cluster_nodes_line.slots), _FAILOVER
            ):
                break
        else:
            return Failed(f"replica {replica} was not elected as primary. See the replica's log for the reason")

        def is_promotion_visible(reports: Reports) -> bool:
            return all(number in one.lines and one.lines[number].slots for one in reports.values())

        return (
            Done()
            if await self._poll_nodes_until(self._running, is_promotion_visible, GOSSIP if mode else _FAILOVER)
            else Unknown(f"some members do not yet report that {replica} took over as primary")
        )

    async def rebalance_slots(self, name: str) -> Outcome:
        move = next_rebalancing_move(self._shards, name, empty_primaries(self._table))
        return await self._migrate_slots(move) if move else Done()

    async def finish_migration(self, migration: Migration) -> Outcome:
        """Finish a slot migration that an interrupted run left unfinished.

        If the original target is no longer a running primary, the slots go to the primary that now holds the keys that
        were already moved.
        """
        source, target, slots = migration
        primaries = [name for name in self._running if name != source and not self._shards.members[name].primary]
        if target not in primaries:
            holders = [name for name in primaries if await self._has_keys_or_slots_of_migration(name, migration)]
            if len(holders) > 1:
                return Failed(
                    f"{' and '.join(holders)} each hold keys in {describe_slots(slots)}, so the migration cannot "
                    f"be resumed. To finish it by hand, {self._reports[source].cli.open_slots_advice}"
                )
            if not primaries or not (holders or self._may_change_migration_target(migration)):
                return Failed(
                    f"{describe_slots(slots)} were being moved to {target}, which is down and may have the only copy "
                    "of some keys. Start that node, or accept the loss by listing "
                    f"slots:{' and slots:'.join(format_slot_ranges(slots))} in policy.accept_loss"
                )
            target = min(holders or primaries, key=lambda name: name not in eligible_slot_receivers(self._table))
        endpoints = self._build_migration_endpoint(source), self._build_migration_endpoint(target)
        await self._mover.resume(*endpoints, slots, self._shards)
        return Done()

    async def remove_member(self, name: str) -> Outcome:
        """Perform the next part of a member's removal.

        First the member's slots are moved to other primaries. Once it owns no slots, its replicas are moved to other
        primaries, the member is reset if it is running, and all other members forget it.
        """
        if name in self._shards.slot_counts_by_primary:
            if name not in self._running:
                return await self._reassign_dead_primary_slots(name)
            return await self._migrate_slots(
                next_draining_move(self._shards, name, eligible_slot_receivers(self._table))
            )
        orphans = [one for one in self._shards.replicas_of_primary(name) if one in self._running]
        owners = (
            eligible_slot_receivers(self._table)
            or self._shards.slot_counts_by_primary.keys() & self._table.running_member_names
        )
        replicas = {owner: self._shards.replicas_of_primary(owner) for owner in owners}
        for orphan, primary in assign_replicas_to_primaries(self._shards.members, replicas, orphans, math.inf).items():
            await self.make_replica(orphan, primary)
        # The reset comes first. A node that is only forgotten keeps its peers, and on Valkey it returns after the ban.
        # Redis refuses the reset if the node has meanwhile become a primary with keys.
        if name in self._running:
            await self._run_with_retry(name, ("CLUSTER", "RESET", "HARD"))
        return await self._forget_member(name)

    async def _explain_one_way_join(self, name: str) -> Outcome | None:
        """Return the outcome of a join after which the node knows members, but no member knows the node."""
        own, *members = await asyncio.gather(*map(self._reread_member, [name, *self._running]))
        if not own or len(own.lines) == 1 or any(one and own.id in one.lines for one in members):
            return None
        return Unknown(describe_half_join(own))

    def _connection_to_member(self, name: str) -> NodeConnection:
        return self._nodes.connection_to_node(self._places[name])

    def _build_migration_endpoint(self, name: str) -> MigrationEndpoint:
        replicas = tuple(map(self._connection_to_member, self._shards.synced_replicas_of_primary(name)))
        return MigrationEndpoint(self._shards.servers[name], self._connection_to_member(name), replicas)

    async def _has_keys_or_slots_of_migration(self, name: str, migration: Migration) -> bool:
        """Return True if a primary owns one of the migration's slots, or has keys in one of them.

        Redis 8.4 and newer hide the keys of a slot that the node neither owns nor imports, so the slots are set to
        IMPORTING before their keys are counted. They are closed again if they have none.
        """
        if self._shards.members[name].slots & migration.slots:
            return True
        slots, source = slot_list(migration.slots), self._reports[migration.source].id
        endpoint = self._build_migration_endpoint(name)
        await endpoint.connection.run_pipeline(
            [("CLUSTER", "SETSLOT", slot, "IMPORTING", source) for slot in slots], GOSSIP
        )
        if await endpoint.count_keys(slots):
            return True
        await endpoint.connection.run_pipeline([("CLUSTER", "SETSLOT", slot, "STABLE") for slot in slots], GOSSIP)
        return False

    def _may_change_migration_target(self, migration: Migration) -> bool:
        """Return True if the slots of an interrupted migration may be sent to a new target primary.

        A new target is needed when the original target is no longer a running primary. Some keys may exist only on the
        original target, so one of these conditions must hold:

        - The original target is running again.
        - The migration was draining a primary. A drain only targets primaries that own slots, so the original
          target has failed over to a replica that has its keys.
        - ``policy.accept_loss`` covers the slots.
        """
        was_drain = migration.source not in self._shards.desired and not self._rules.rebalance
        names = [f"slots:{name}" for name in format_slot_ranges(migration.slots)]
        is_back = migration.target in self._running
        return was_drain or is_back or all(is_data_loss_accepted(name, self._rules.accept_loss) for name in names)

    async def _migrate_slots(self, move: SlotMove) -> Outcome:
        source, target = self._build_migration_endpoint(move.source), self._build_migration_endpoint(move.target)
        outcome = await self._mover.move(source, target, move.slots, self._shards)
        if not source.connection.is_open:
            await self._reread_member(move.source)
        return outcome

    async def _reassign_dead_primary_slots(self, name: str) -> Outcome:
        """Assign the slots of a dead primary to other primaries. The keys in those slots are lost.

        Each receiving primary raises its configuration epoch, which makes the other members accept it as the new owner.
        """
        slots, number = self._shards.members[name].slots, self._table.by_name[name].id
        receivers = empty_primaries(self._table)[:1] or sorted(eligible_slot_receivers(self._table))
        if not receivers:
            return Failed(
                "no discovered primary is running to take over the dead primary's slots. Add an empty node to the "
                "discovery source"
            )
        donor = min(eligible_slot_receivers(self._table), default=None)
        if donor and receivers[0] not in self._shards.slot_counts_by_primary:
            source, target = map(self._build_migration_endpoint, (donor, receivers[0]))
            await copy_function_libraries(source, target)
        for receiver, share in divide_slots(slots, receivers).items():
            line = self._reports[receiver].lines.get(number)
            known = share & line.slots if line else 0
            release: list[Command] = [("CLUSTER", "DELSLOTSRANGE", *_slot_range_bounds(known))] if known else []
            claim: list[Command] = [("CLUSTER", "ADDSLOTSRANGE", *_slot_range_bounds(share)), ("CLUSTER", "BUMPEPOCH")]
            await self._connection_to_member(receiver).run_status_commands([*release, *claim])

        def has_dead_primary_lost_slots(reports: Reports) -> bool:
            return not any(number in one.lines and one.lines[number].slots for one in reports.values())

        if not await self._poll_nodes_until(self._running, has_dead_primary_lost_slots):
            return Unknown(f"some members still list the dead primary as the owner of {describe_slots(slots)}")
        return unfinished_step(
            f"{slot_count(slots)} slots assigned to {', '.join(receivers)}. The keys in these slots were lost with the "
            "dead primary"
        )

    async def _forget_member(self, name: str) -> Outcome:
        """Send CLUSTER FORGET for a member to all other running members concurrently.

        A member ignores gossip about a forgotten node for only 60 s. Any member that has not forgotten the node by then
        would add it back.
        """
        command = ("CLUSTER", "FORGET", self._table.by_name[name].id)

        async def send_cluster_forget(member: str) -> str:
            try:
                await self._run_with_retry(member, command, "Can't forget my master", tolerated="Unknown node")
            except (UnreachableError, CommandRefusedError) as error:
                return str(error)
            return ""

        problems = await asyncio.gather(*(send_cluster_forget(member) for member in self._running if member != name))
        if any(problems):
            return Unknown(
                f"{next(filter(None, problems))}. A later run repeats CLUSTER FORGET if any node still lists the "
                "removed member"
            )
        return Done()

    async def _run_with_retry(self, name: str, command: Command, *temporary: str, tolerated: str = "") -> None:
        """Run a command, and repeat it while the node loads its data or answers with a ``temporary`` error."""
        now = asyncio.get_running_loop().time
        deadline = now() + GOSSIP
        while True:
            try:
                return await self._connection_to_member(name).run_status_commands([command])
            except CommandRefusedError as error:
                if tolerated and tolerated in str(error):
                    return None
                if now() > deadline or not (error.code == "LOADING" or any(text in str(error) for text in temporary)):
                    raise
            await asyncio.sleep(0.25)

    async def _build_meet_command(self, name: str) -> Command:
        """Return the CLUSTER MEET command that introduces another node to the member ``name``.

        Only an address that is confirmed to be the member's is used, because a stale address could now belong to a node
        of another cluster.
        """
        report, connection = self._reports[name], self._connection_to_member(name)
        for other in self._running:
            line = self._reports[other].lines.get(report.id)
            if other != name and line and line.has_bus_link and not line.awaits_pong:
                return ("CLUSTER", "MEET", await self._resolve(line.ip, name), line.port, line.bus_port)
        own = report.own_cluster_nodes_line
        # The node's own line has either an announced address or one that it had before a restart.
        if own.ip and (own.ip, own.port) != (connection.peer_ip, connection.port):
            with contextlib.suppress(UnreachableError):
                announced = Node(self._places[name].name, own.ip, port=own.port)
                if (await self._nodes.read_node_report(announced)).id == report.id:
                    return ("CLUSTER", "MEET", await self._resolve(own.ip, name), own.port, own.bus_port)
        bus_port = own.bus_port if own.port == connection.port else connection.port + BUS_OFFSET
        return ("CLUSTER", "MEET", connection.peer_ip, connection.port, bus_port)

    async def _resolve(self, host: str, name: str) -> str:
        """Return an IP address for the host that member ``name`` announces. CLUSTER MEET takes no host name."""
        if canonical_ip(host):
            return host
        deadline = asyncio.get_running_loop().time() + self._nodes.access.timeout
        reached_at = self._connection_to_member(name).peer_ip
        with contextlib.suppress(UnreachableError):
            addresses = [one.ip for one in await resolve_host(host, deadline, UnreachableError)]
            return addresses[0] if addresses and reached_at not in addresses else reached_at
        return reached_at

    async def _wait_until_role_is_known(self, replica: str) -> None:
        """Wait until a replica's primary, and a majority of the primaries, list it as that primary's replica.

        A new replica can have its data before gossip has spread its role. Until then, its primary ignores a request for
        a failover, and the other primaries refuse to vote.
        """
        own, owners = self._reports[replica].own_cluster_nodes_line, self._shards.slot_counts_by_primary

        async def is_role_known() -> bool:
            reports = await asyncio.gather(*(self._reread_member(name) for name in self._running if name in owners))
            lines = {one.id: one.lines.get(own.id) for one in reports if one}
            voters = {number for number, line in lines.items() if line and line.primary == own.primary}
            return own.primary in voters and len(voters) >= quorum_size(len(owners))

        await poll_until(is_role_known, max(GOSSIP, self._shards.servers[replica].node_timeout))

    async def _wait_for_bus_links(self, names: Sequence[str]) -> Outcome:
        if await self._poll_nodes_until(names, lambda reports: not _find_unlinked_pairs(reports), GOSSIP):
            return Done()
        return Unknown(
            f"the nodes have not all reached each other after {GOSSIP:g} s. Unless another message names the "
            "cause, check the firewall for their cluster bus ports, each cluster-announce-ip, and any TLS settings"
        )

    async def _poll_nodes_until(
        self, names: Sequence[str], holds: Callable[[Reports], bool], seconds: float = GOSSIP
    ) -> bool:
        """Poll the named nodes until all respond and the condition ``holds`` is true. Return False on timeout."""

        async def read_nodes_and_check_condition() -> bool:
            reports = await asyncio.gather(*map(self._reread_member, names))
            return all(reports) and holds({name: report for name, report in zip(names, reports, strict=True) if report})

        return await poll_until(read_nodes_and_check_condition, seconds)

    async def _reread_member(self, name: str) -> NodeReport | None:
        try:
            report = await self._nodes.read_node_report(self._places[name])
        except UnreachableError:
            return None
        return report if report.id == self._reports[name].id else None


def _find_unlinked_pairs(reports: Reports) -> set[tuple[str, str]]:
    return set(find_unlinked_member_pairs({one.id: one for one in reports.values()}))


def _slot_range_bounds(slots: int) -> Iterable[int]:
    return [bound for pair in slot_ranges(slots) for bound in pair]
