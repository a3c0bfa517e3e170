# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shards of a Redis Cluster together with the servers that hold them, and queries on both. No I/O."""

from collections.abc import Mapping, Set
from dataclasses import dataclass, field
from functools import cached_property

from ..._model.member_table import MemberTable
from ..._model.results import ShardResult
from ..._rules.doubts import describe_doubts
from .proofs import doubt_failover
from .replies import COPYING
from .server import MemoryLimit, Server, describe_missing_users, shard_memory_limit, why_replica_cannot_take_over
from .shards import Migration, ShardMember, slot_count, slot_ranges


@dataclass(frozen=True)
class Layout:
    """The shards of one cluster.

    ``desired``: the nodes that the source lists, in any state.
    ``terminating``: the listed nodes that are about to stop, according to the source.
    ``newcomers``: the empty nodes that may join.
    ``uncovered``: the slots that no running primary claims.
    ``unassigned``: the slots that have no owner at all.
    ``cut_off``: the running members that another running member cannot reach, and that may need to be introduced again.
    ``resharding``: a description of a slot migration that another tool is performing.
    ``unsettled``: a description of any disagreement between members that gossip has not resolved yet.
    ``servers``: the responding members and empty nodes. They change with every write, so comparisons ignore them.
    ``accept_eviction``, ``accept_loss``: the user's options of the same names.
    ``older_copies``: for a primary that is down and has no heir, a replica that has an older copy of the shard.
    ``may_return``: the members that do not respond, and are not known to have lost their data.
    """

    members: Mapping[str, ShardMember]
    desired: frozenset[str] = frozenset()
    newcomers: Mapping[str, ShardMember] = frozendict()
    uncovered: int = 0
    unassigned: int = 0
    cut_off: tuple[str, ...] = ()
    interrupted: Migration | None = None
    resharding: str = ""
    unsettled: str = ""
    servers: Mapping[str, Server] = field(default=frozendict(), compare=False)
    accept_eviction: bool = False
    older_copies: Mapping[str, str] = frozendict()
    accept_loss: tuple[str, ...] = ()
    terminating: frozenset[str] = frozenset()
    may_return: frozenset[str] = frozenset()

    @cached_property
    def slot_counts_by_primary(self) -> Mapping[str, int]:
        """The number of slots that each primary owns. Primaries without slots are omitted."""
        return {name: slot_count(member.slots) for name, member in self.members.items() if member.slots}

    @property
    def is_cluster_being_created(self) -> bool:
        """Whether the cluster is still being created: it has slots without an owner, and no keys."""
        return bool(self.unassigned) and not any(member.has_keys for member in self.members.values())

    @property
    def fix_command(self) -> str:
        """The command with which redis-cli assigns and closes slots."""
        return self.servers[min(self.members.keys() & self.servers.keys())].report.cli.fix_command

    def is_half_joined(self, newcomer: str) -> bool:
        """Return True if a node that may join already lists members, after a join that did not finish."""
        return len(self.servers[newcomer].report.lines) > 1

    def replicas_of_primary(self, primary: str) -> list[str]:
        return [name for name, member in self.members.items() if member.primary == primary]

    def synced_replicas_of_primary(self, primary: str) -> list[str]:
        return [name for name in self.replicas_of_primary(primary) if self.members[name].is_synced]

    def is_copying(self, replica: str) -> bool:
        return replica in self.servers and self.servers[replica].report.link == COPYING

    def as_result(self) -> list[ShardResult]:
        """Return the shards that have slots, in the order of their lowest slots."""
        found: list[ShardResult] = [
            {
                "primary": name,
                "replicas": sorted(self.replicas_of_primary(name)),
                "synced_replicas": sorted(self.synced_replicas_of_primary(name)),
                "slots": [list(bounds) for bounds in slot_ranges(self.members[name].slots)],
            }
            for name in self.slot_counts_by_primary
        ]
        return sorted(found, key=lambda shard: shard["slots"])

    def listed_replicas(self, primary: str) -> list[str]:
        return [name for name in self.replicas_of_primary(primary) if name in self.desired]

    def why_replica_cannot_take_over(self, name: str) -> str:
        """Return why a replica that is in sync would lose keys or refuse writes as the primary, or an empty string."""
        primary = self.servers[str(self.members[name].primary)]
        return why_replica_cannot_take_over(self.servers[name], primary, self.accept_eviction)

    def possible_heirs(self, primary: str) -> list[str]:
        """Return the replicas that could take over from a running primary without a loss."""
        return [one for one in self.synced_replicas_of_primary(primary) if not self.why_replica_cannot_take_over(one)]

    def heir_outside(self, primary: str, stopping: Set[str]) -> str | None:
        """Return the replica that takes over from a running primary while these members stop."""
        heirs = (self.members[primary].heir, *sorted(self.possible_heirs(primary)))
        return next((one for one in heirs if one and one not in stopping), None)

    def why_heir_is_unfit(self, name: str) -> str:
        """Return why a failover from a running primary to this replica could lock out clients or lose data."""
        pair = self.servers[name], self.servers[str(self.members[name].primary)]
        return describe_missing_users(*pair) or describe_doubts(doubt_failover(*pair), self.accept_loss)

    def find_peer_with_newer_address(self, name: str) -> str | None:
        """Return a peer of a running member that gives clients an address at which no peer knows the member.

        Without cluster-announce-ip, a node learns its own address only from CLUSTER MEET, and keeps it in nodes.conf.
        """
        report = self.servers[name].report
        lines = {one: self.servers[one].report.lines.get(report.id) for one in self.servers.keys() & self.members}
        known = {one: line.ip for one, line in lines.items() if one != name and line and line.has_bus_link}
        if report.own_cluster_nodes_line.ip in ("", report.peer_ip, *known.values()):
            return None
        return min((one for one in known if known[one] == report.peer_ip), default=None)

    @property
    def responding_primaries(self) -> list[Server]:
        return [self.servers[name] for name in self.slot_counts_by_primary if name in self.servers]

    def memory_limit(self, primary: str) -> MemoryLimit:
        shard = [self.servers[one] for one in (primary, *self.listed_replicas(primary)) if one in self.servers]
        return shard_memory_limit(shard, self.accept_eviction)


def get_layout(table: MemberTable) -> Layout:
    return table.driver_data if isinstance(table.driver_data, Layout) else Layout({})


def eligible_slot_receivers(table: MemberTable) -> frozenset[str]:
    """Return the primaries that may receive the slots and the replicas of a member that leaves."""
    shards = get_layout(table)
    return shards.desired.intersection(shards.slot_counts_by_primary, table.running_member_names)


def empty_primaries(table: MemberTable) -> list[str]:
    """Return the desired, running primaries that have neither slots nor keys."""
    shards = get_layout(table)
    return [
        name for name in sorted(shards.desired & table.running_member_names) if shards.members[name].is_empty_primary
    ]


def spare_nodes(table: MemberTable) -> list[str]:
    """Return the empty primaries that have no replicas either, and so have no role yet."""
    return [name for name in empty_primaries(table) if not get_layout(table).replicas_of_primary(name)]
