# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Data types for the observed state of a cluster: each member's peers, and the unreachable nodes."""

from collections.abc import Mapping, Set
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import combinations

from .errors import UnreachableError
from .findings import Code, Fact, Finding
from .member_table import DEAD, UNSTARTED, EmbeddedDatabaseReport, MemberTable
from .nodes import Discovery

DISAGREEMENT_TEXT = "disagree about which members exist and are running"


@dataclass(frozen=True)
class View:
    """The peers that one member (the observer) reports.

    ``synced``: the peers with which the observer has finished synchronising, or None if the system has no such step.
    ``down``: the peers that the observer reports as unreachable. ``linked`` has all other peers.
    ``stopping``: the observer reports that it is stopping.
    ``hidden``: the observer does not connect to its peers' peers automatically, so each link must be made separately.
    ``rejoined``: another run recently made the observer leave and rejoin.
    ``holds``: the names of the observer's data that a connect would delete.
    ``partly_replicated``: ``(member, data name)`` pairs for data that is not replicated to all members.
    ``table``: a report of a system on the observer that keeps its own member table, if there is one.
    ``busy``: the name of an unresponsive membership process on the observer, if any. ``synced`` is then empty.
    ``fragile``: a library on the observer that loses state if a node leaves and comes back. A driver reads it only if
        the observer is unlisted, or if an unlisted member is unreachable.
    """

    observer: str
    peers: frozenset[str]
    synced: frozenset[str] | None = None
    down: frozenset[str] = frozenset()
    stopping: bool = False
    hidden: bool = False
    rejoined: bool = False
    holds: frozenset[str] = frozenset()
    partly_replicated: frozenset[tuple[str, str]] = frozenset()
    table: EmbeddedDatabaseReport | None = None
    busy: str = ""
    fragile: str = ""

    @cached_property
    def connected_peers(self) -> frozenset[str]:
        return self.peers - self.down if self.down else self.peers

    @property
    def established_peers(self) -> frozenset[str]:
        """The connected peers with which the observer has finished synchronising."""
        connected = self.connected_peers
        return connected if self.synced is None or self.synced is connected else connected & self.synced

    @property
    def has_begun_to_join(self) -> bool:
        """Whether the observer has only its first link, and waits for the synchronisation that adds the others."""
        return len(self.connected_peers) == 1 and not (self.established_peers or self.busy)


@dataclass(frozen=True)
class Unreachable(Finding):
    """The finding that a node could not be queried, with the facts that the planner needs.

    ``silent``: the node accepted the connection but never responded, so it would not respond to a member either.
    ``answers_as``: the name of a different node that answered at this address.
    ``is_down``: no member can reach the node either, for example because it is not running.
    ``phase``: the step of connecting to the node that failed. Empty means the driver's last step.
    ``refused``: the node's host refused the connection.
    ``lacks_quorum``: the node is running, and cannot be queried because it has no quorum.
    ``has_other_application``: a node that ``driver_config.other_applications`` matches runs at the address instead.
    ``facts_if_odd``: further facts if other nodes of the same source respond, so that the topology's options are right.
    """

    code: Code = Code.UNREACHABLE
    silent: bool = False
    answers_as: str | None = None
    is_down: bool = False
    phase: str = ""
    refused: bool = False
    lacks_quorum: bool = False
    has_other_application: bool = False
    facts_if_odd: Mapping[str, Fact] = frozendict()

    @classmethod
    def from_error(cls, error: UnreachableError) -> Unreachable:
        facts = ("silent", "answers_as", "is_down", "phase", "refused", "lacks_quorum", "has_other_application")
        return cls.from_finding(error.finding, **{name: getattr(error, name) for name in (*facts, "facts_if_odd")})


@dataclass(frozen=True)
class Observation:
    """A snapshot of a cluster: the peers that each responding node reports, and why the other nodes did not respond.

    ``views``: the links that each node reports. Empty if the nodes report only a member table.
    ``member_table``: the cluster's member table, for systems that keep one.
    ``incarnations``: for each node that reports one, a value that changes when the node restarts.
    ``silent_members``: the nodes to which members are still linked, and which do not respond to those members.
        A driver reports them only while the other nodes lack a working link.
    ``is_synchronising``: whether the round has decided not to wait for links that have yet to synchronise.
    ``uptimes``: the seconds for which each node has run. A driver reads them only if a node may have to join.
    ``known_members``: the nodes that earlier runs have seen in the cluster, if the driver needs them like ``uptimes``.
    ``skipped``: the unreachable nodes that were not waited for, because a loop retries them beside its rounds.
    ``other_applications``: the listed nodes that do not exist, because their addresses belong to other applications.
    """

    views: Mapping[str, View]
    unreachable: Mapping[str, Unreachable] = frozendict()
    member_table: MemberTable | None = None
    incarnations: Mapping[str, str] = field(default=frozendict(), compare=False)
    silent_members: frozenset[str] = frozenset()
    uptimes: Mapping[str, float] = field(default=frozendict(), compare=False)
    skipped: frozenset[str] = field(default=frozenset(), compare=False)
    is_synchronising: bool = False
    other_applications: frozenset[str] = frozenset()
    known_members: frozenset[str] = field(default=frozenset(), compare=False)

    def member_aliases(self, member: str) -> tuple[str, ...]:
        """Return all names of a member. The policy's patterns may match any of them."""
        entry = self.member_table.by_name.get(member) if self.member_table else None
        return (member, *(entry.names if entry else ()))

    def member_key(self, member: str) -> str:
        """Return the member's ID, or its name if it has no ID. Unlike a name, an ID is not given to a replacement."""
        entry = self.member_table.by_name.get(member) if self.member_table else None
        return (entry and entry.id) or member

    def name_in_source(self, member: str, known: Mapping[str, str]) -> str:
        """Return a member's current or last known name in the discovery source.

        :param known: maps member IDs to their names in the source.
        """
        entry = self.member_table.by_name.get(member) if self.member_table else None
        return known.get(entry.id, member) if entry else member

    @cached_property
    def peer_lists(self) -> Mapping[str, frozenset[str]]:
        """Each node that responded, with the other nodes that it lists as peers or as members of its table."""
        if self.member_table and not self.views:
            return self.member_table.member_lists
        return {name: view.peers for name, view in self.views.items()}

    @cached_property
    def members(self) -> frozenset[str]:
        """All nodes that responded, and all peers that they list."""
        responding = frozenset(self.peer_lists)
        # Most peers have responded, and subtracting them is faster than merging them again from every list.
        return responding.union(*(peers - responding for peers in self.peer_lists.values()))

    def lists_all_others(self, name: str) -> bool:
        """Return True if a node that responded lists exactly the other members."""
        peers = self.peer_lists[name]
        return len(peers) == len(self.members) - 1 and name not in peers

    @cached_property
    def is_full_mesh(self) -> bool:
        """Whether each node that responded has a working link to every other member."""
        return all(
            self.lists_all_others(name) and len(view.established_peers) == len(view.peers)
            for name, view in self.views.items()
        )

    @cached_property
    def down(self) -> frozenset[str]:
        """The nodes that a member reports as unreachable, or the members of a table that are dead or still joining."""
        if self.member_table and not self.views:
            entries = self.member_table.entries
            return frozenset(one.name for one in entries if one.state in (DEAD, UNSTARTED) or one.awaits_vote)
        return frozenset().union(*(view.down for view in self.views.values()))

    @cached_property
    def responding_or_linked_nodes(self) -> frozenset[str]:
        """All nodes that responded or are linked to such a node, and the members of a table that are not down."""
        running = self.member_table.running_member_names if self.member_table else ()
        linked = (view.connected_peers & self.down for view in self.views.values())
        return (self.members - self.down).union(self.peer_lists, running, *linked)

    @property
    def yet_to_respond(self) -> frozenset[str]:
        """The skipped nodes whose first query has not ended, so that nothing is known about them."""
        return frozenset(
            name for name in self.skipped & self.unreachable.keys() if self.unreachable[name].code == Code.NOT_QUERIED
        )

    @cached_property
    def processes(self) -> frozenset[tuple[str, str]]:
        """The name and incarnation of each node of a mesh that responded and is not stopping."""
        running = (name for name, view in self.views.items() if not view.stopping)
        return frozenset((name, self.incarnations.get(name, "")) for name in running)

    @cached_property
    def nodes_with_unsynchronised_links(self) -> Mapping[str, str]:
        """The nodes with a link that is still synchronising, each mapped to the first member that reports this."""
        reported_by: dict[str, str] = {}
        for name, view in sorted(self.views.items()):
            if view.established_peers is not view.connected_peers:
                for node in view.connected_peers - view.established_peers:
                    reported_by.setdefault(node, name)
        return reported_by

    @cached_property
    def disagreeing_members(self) -> Mapping[str, str]:
        """The members whose member lists conflict, each mapped to the first member (by name) that it conflicts with.

        This is for systems in which each member lists all others. Members with an empty list are ignored, because they
        are new or have lost the list. Two members that do not list each other have never met, so they are not compared.
        """
        disagreements: dict[str, str] = {}
        listing = sorted(name for name, view in self.views.items() if view.peers and not view.stopping)
        for one, other in combinations(listing, 2):
            if self._do_member_lists_disagree(self.views[one], self.views[other]):
                disagreements.setdefault(one, other)
                disagreements.setdefault(other, one)
        return disagreements

    @cached_property
    def disagreement_message(self) -> str | None:
        """A message naming the first two members whose member lists differ, or None if all agree."""
        return (
            " and ".join(min(self.disagreeing_members.items())) + f" {DISAGREEMENT_TEXT}"
            if self.disagreeing_members
            else None
        )

    @staticmethod
    def _do_member_lists_disagree(one: View, other: View) -> bool:
        if other.observer not in one.peers and one.observer not in other.peers:
            return False
        both_run = other.observer in one.connected_peers and one.observer in other.connected_peers
        return not both_run or one.peers | {one.observer} != other.peers | {other.observer}

    def with_added_members(self, ids: Set[str]) -> Observation:
        """Return a copy in which the members with these IDs are marked as added by an earlier run."""
        if not self.member_table or not ids:
            return self
        entries = tuple(entry._replace(added_by_run=entry.id in ids) for entry in self.member_table.entries)
        return replace(self, member_table=replace(self.member_table, entries=entries))

    @cached_property
    def embedded_database_reports(self) -> Mapping[str, EmbeddedDatabaseReport]:
        """Each node's status report on software that tracks its own membership, such as a database, sorted by node."""
        reports = sorted((name, view.table) for name, view in self.views.items() if view.table)
        return {name: report for name, report in reports if not report.is_ignored}

    @cached_property
    def partitioned_database_nodes(self) -> Mapping[str, EmbeddedDatabaseReport]:
        """The reports of the nodes whose database runs apart from another node's, although they share a member list."""
        reports = {name: view.table for name, view in self.views.items() if view.table}
        return {
            name: report
            for name, report in reports.items()
            if any(name in reports[other].apart for other in report.apart & reports.keys())
        }


def without_other_applications(discovery: Discovery, observation: Observation) -> tuple[Discovery, Observation]:
    """Return both without the nodes whose addresses belong to other applications. Never plan a removal from them."""
    others = observation.other_applications
    if not others:
        return discovery, observation
    unreachable = {name: why for name, why in observation.unreachable.items() if name not in others}
    nodes = [node for node in discovery.nodes if node.name not in others]
    return discovery.derive(nodes), replace(observation, unreachable=unreachable)
