# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Immutable data types for a cluster that keeps its own member table."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from itertools import accumulate
from typing import Any, NamedTuple

from .findings import TABLE_BLOCKER, Finding, Refusal
from .reasons import Reason, Role

RUNS, SILENT, DEAD, UNSTARTED = "runs", "silent", "dead", "unstarted"


class EmbeddedDatabase(NamedTuple):
    """Software, such as a database, that runs on the nodes of a mesh and tracks its own cluster membership.

    ``allows_connects``: whether linking two nodes is harmless to the system.
    The ``to_*`` fields hold advice for messages: how to remove a member, link a node, configure a topology whose links
    do not show the system's health, end a partition, and add a node to the system's member list.
    ``to_stop``: advice on stopping a member, if a stop can lose data although the member returns.
    ``to_forget``: the command that removes the stopped members ``{nodes}``, a list of quoted names.
    ``to_copy``: how to keep the records that only one member has in its memory.
    """

    name: str
    allows_connects: bool
    to_leave: str
    to_connect: str
    to_configure: str
    to_heal: str = ""
    to_add: str = ""
    to_stop: str = ""
    to_forget: str = ""
    to_copy: str = ""


class EmbeddedDatabaseReport(NamedTuple):
    """The status, on one mesh node, of software that tracks its own cluster membership, such as a database.

    ``partitions``: the members from which that system reports the node to be partitioned. None if the query timed out.
    ``side``, ``apart``: for a running system that does not report partitions, the members with which the node works,
    and the other members, which may just be stopped.
    ``is_ignored``: the system does not restrict the whole mesh, as with the option ``mesh_only``.
    ``members``: the system's member list, if it is to be compared with the source. These nodes are never pruned.
    ``is_local``: the system shares nothing with other nodes. That is a fault only if other nodes do share it.
    ``sole_copies``: ``(member, table)`` for each table of which a member in ``apart`` may have the only copy. None if
    that is not known.
    ``without_majority``: likewise for each table that takes no change until more of those members run.
    ``only_in_memory``: the tables whose records would be lost if the reporting node stopped.
    """

    system: EmbeddedDatabase
    partitions: frozenset[str] | None = frozenset()
    side: frozenset[str] = frozenset()
    apart: frozenset[str] = frozenset()
    is_ignored: bool = False
    members: frozenset[str] | None = None
    is_local: bool = False
    sole_copies: frozenset[tuple[str, str]] | None = None
    without_majority: frozenset[tuple[str, str]] = frozenset()
    only_in_memory: frozenset[str] = frozenset()


class MemberEntry(NamedTuple):
    """One member in a member table.

    ``name``: the name used in plans.
    ``id``: the system's own member ID.
    ``state``: the member's health. RUNS: responding and not cut off. UNSTARTED: has never run. DEAD: unreachable, as a
    majority of voters confirms. SILENT: any other case.
    ``names``: all of the member's names. ``scope`` and ``protect`` match any of them.
    ``voter``: whether the member has a vote.
    ``may_be``: an unreachable discovered node that could be this member under another name.
    ``start_instructions``: how to start an UNSTARTED or DEAD member.
    ``start``: the environment variables with which to start the member.
    ``added_by_run``: whether an earlier run added the member.
    ``why``: why an unresponsive (SILENT) member is not considered dead.
    ``is_unconfirmed``: whether ``policy.silent_is_dead`` would make this SILENT member DEAD.
    ``sole_replicas``: the data that no other member holds, such as ``queue:shop/orders``.
    ``lost``: whether the user has declared that the member's data is gone.
    ``to_remove``: a sentence on how the user can remove the member.
    ``peer_problem``: a message with advice, for a member that responds but that the other members cannot reach.
    ``awaits_vote``: whether the member is a non-voter that is to be promoted. Other non-voters block no change.
    ``role``: the system's own word for the member's role. By default, the role follows from the vote.
    ``hosts``: the hosts at which the other members reach the member, unless its name contains the host.
    ``weight``: the number of votes that the member has if it is a voter.
    """

    name: str
    id: str
    state: str
    names: tuple[str, ...] = ()
    voter: bool = True
    may_be: str | None = None
    start_instructions: str = ""
    added_by_run: bool = False
    start: tuple[tuple[str, str], ...] = ()
    why: str = "a majority of voters has not reported it as down"
    sole_replicas: tuple[str, ...] = ()
    lost: bool = False
    to_remove: str = ""
    peer_problem: str = ""
    awaits_vote: bool = False
    role: str = ""
    hosts: tuple[str, ...] = ()
    weight: int = 1
    is_unconfirmed: bool = False


class MemberDetails(NamedTuple):
    """Information about a member that is only displayed and never affects a plan. Unknown values are None.

    ``display_name``: a name that stays the same whether or not the source lists the member.
    ``endpoint``: the client endpoint.
    ``lag``: the number of log entries by which the member is behind the leader.
    ``holds``: a count for each kind of data, such as ``{"queues": 12}``.
    ``raft_index``: the member's position in the replicated log, from which ``lag`` is computed.
    ``extra``: the driver's own keys for the member's entry in the result.
    """

    display_name: str | None = None
    endpoint: str | None = None
    version: str | None = None
    lag: int | None = None
    holds: Mapping[str, int] | None = None
    raft_index: int | None = None
    extra: Mapping[str, Any] = frozendict()


class DataRevision(NamedTuple):
    """A counter of the writes of the cluster with the ID ``cluster``, which goes backwards only if data is lost.

    ``number``: 0 if this only repeats a stored loss. Storing that again could undo another run's approval.
    ``is_lost``: whether it has gone backwards. That lasts when new writes take the counter past its old value.
    """

    cluster: str
    number: int
    is_lost: bool = False


@dataclass(frozen=True)
class MemberTable:
    """The member table of one cluster.

    ``leader``: the leader's name, or None if there is no leader.
    ``blocker``: why the table may be wrong or must not be changed now. None once the cluster has committed a request
    and all members report the same table.
    ``missing``: the desired nodes that are not members yet.
    ``foreign_nodes``: the missing nodes that respond but may not join, each with the finding that says why.
    ``needs_leader``: whether the system needs a leader.
    ``fork_peer``: a listed node whose reply shows that the members are a fork of its cluster.
    ``revision``: the highest revision that a member with a quorum has, if the system counts its writes.
    ``broken_links``: why responding members report no link to each other.
    ``joinable``: the responding nodes that would lose nothing by joining.
    ``unjoinable``: the nodes that cannot be brought into the cluster, each with a reason and an explanation.
    ``unremovable``: the members that the servers' settings make indispensable, likewise.
    ``faults``: problems that reduce the cluster's fault tolerance but do not block changes.
    ``in_progress``: an unfinished membership change, even one started by hand.
    ``fails_over``: whether each voter has its own data, and replicas that take over both the data and the vote.
    ``data_tolerance``: the number of failures that the least replicated data survives, if that limits the tolerance.
    ``outage``: the finding that no running member serves some of the data.
    ``cluster_id``: the cluster's ID, used to detect that a new cluster has replaced the known one (see
    ``policy.allow_new_cluster``). Only drivers that can create a cluster set it. If it is empty, member IDs are
    compared instead.
    ``established``: whether this is clearly an existing cluster, unlike a lone node without data.
    ``notes``: warnings for users, independent of the plan.
    ``details``: display information by member name. It changes with every write, so comparisons ignore it.
    ``member_lists``: the other members in each responding node's own copy of the table.
    ``extra``: the driver's own keys for the table in the result.
    ``driver_data``: the facts that only the driver and its rules read.
    ``has_votes``: whether the system decides by a majority. If not, all members count as voters, and the quorum is 1.
    ``unassigned_votes``: the votes that count towards the quorum's size, but whose members are not known.
    ``is_self_managed``: whether the system alone decides which members it drops, so that none is pruned.
    """

    system: str
    entries: tuple[MemberEntry, ...]
    leader: str | None = None
    blocker: Refusal | None = None
    missing: frozenset[str] = frozenset()
    foreign_nodes: Mapping[str, Finding] = frozendict()
    needs_leader: bool = True
    joinable: frozenset[str] = frozenset()
    unjoinable: Mapping[str, Refusal] = frozendict()
    unremovable: Mapping[str, Refusal] = frozendict()
    faults: tuple[Finding, ...] = ()
    in_progress: Finding | None = None
    fails_over: bool = False
    data_tolerance: int | None = None
    outage: Finding | None = None
    cluster_id: str | None = None
    established: bool = True
    notes: tuple[Finding, ...] = ()
    details: Mapping[str, MemberDetails] = field(default=frozendict(), compare=False)
    member_lists: Mapping[str, frozenset[str]] = frozendict()
    extra: Mapping[str, Any] = frozendict()
    driver_data: Any = None
    fork_peer: str = ""
    revision: DataRevision | None = field(default=None, compare=False)
    broken_links: tuple[Finding, ...] = field(default=(), compare=False)
    has_votes: bool = True
    unassigned_votes: int = 0
    is_self_managed: bool = False

    def member_role(self, entry: MemberEntry) -> str:
        if entry.role or not self.needs_leader:
            return entry.role or Role.MEMBER.value
        if entry.name == self.leader:
            return Role.LEADER.value
        if not self.has_votes:
            return Role.REPLICA.value
        return str(Role.VOTER if entry.voter else Role.LEARNER if entry.awaits_vote else Role.NON_VOTER)

    @property
    def is_partitioned(self) -> bool:
        return self.blocker is not None and self.blocker.code == Reason.PARTITIONED

    @cached_property
    def by_name(self) -> Mapping[str, MemberEntry]:
        return {entry.name: entry for entry in self.entries}

    @cached_property
    def voters(self) -> tuple[MemberEntry, ...]:
        return tuple(entry for entry in self.entries if entry.voter)

    @cached_property
    def running_voters(self) -> tuple[MemberEntry, ...]:
        """The voters that are running."""
        return tuple(entry for entry in self.voters if entry.state == RUNS)

    @cached_property
    def running_member_names(self) -> frozenset[str]:
        """The names of all running members, including non-voters."""
        return frozenset(entry.name for entry in self.entries if entry.state == RUNS)

    @property
    def can_commit_changes(self) -> bool:
        """Whether the cluster can commit a change: it has a leader, or a quorum if the system has no leader."""
        return self.leader is not None if self.needs_leader else self.failure_tolerance >= 0

    @cached_property
    def total_votes(self) -> int:
        return sum(entry.weight for entry in self.voters) + self.unassigned_votes

    @property
    def quorum(self) -> int:
        return self.quorum_after_change(0)

    def quorum_after_change(self, added_votes: int) -> int:
        """Return the quorum if the cluster had so many more votes, or fewer if the number is negative."""
        return quorum_size(self.total_votes + added_votes) if self.has_votes else 1

    def count_votes(self, names: Iterable[str]) -> int:
        """Return the votes of these voters."""
        return sum(self.by_name[name].weight for name in names)

    def count_spare_voters(self, names: Iterable[str]) -> int:
        """Return how many of these voters may fail, the heaviest first. It is negative if they are no quorum."""
        weights = sorted((self.by_name[name].weight for name in names), reverse=True)
        spare_votes = sum(weights) - self.quorum
        return spare_votes if spare_votes < 0 else sum(lost <= spare_votes for lost in accumulate(weights))

    @property
    def failure_tolerance(self) -> int:
        """The number of further voter failures that the cluster tolerates. Negative if the quorum is lost."""
        voters = self.count_spare_voters(entry.name for entry in self.running_voters)
        return voters if self.data_tolerance is None else min(voters, self.data_tolerance)


def first_blocker(partition: str = "", doubt: str = "") -> Refusal | None:
    """Return the blocker for a partition, or else for another reason not to trust the table. Both may be empty."""
    if partition:
        return Refusal(partition, Reason.PARTITIONED, facts=TABLE_BLOCKER)
    return Refusal(doubt, Reason.NO_QUORUM, facts=TABLE_BLOCKER) if doubt else None


def quorum_size(voters: int) -> int:
    """Return the size of a majority of ``voters``."""
    return voters // 2 + 1
