# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Membership by a table that the cluster itself keeps, as plain frozen data. Nothing in here does I/O."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import cached_property
from typing import Mapping, NamedTuple, Optional

from .reasons import Role

RUNS, SILENT, DEAD, UNSTARTED = "runs", "silent", "dead", "unstarted"


class TableSystem(NamedTuple):
    """A system with a member table that a link driver finds on its nodes, and the advice for it.

    ``allows_connects``: a new link does it no harm. The other fields complete messages: how a member leaves, how a node
    gets in, how to configure the topology, and how to end a partition.
    """

    name: str
    allows_connects: bool
    to_leave: str
    to_connect: str
    to_configure: str
    to_heal: str = ""


class TableReport(NamedTuple):
    """A member table that a member with links reports: links alone do not decide who is a member there.

    ``partitions``: the members from which this one is partitioned, as the system itself reports; None if it did not
    answer in time.
    """

    system: TableSystem
    partitions: Optional[frozenset[str]] = frozenset()


class Entry(NamedTuple):
    """One member of a table.

    ``name``: by which a plan knows it. ``names``: all that it has; ``scope`` and ``protect`` match any of them. ``id``:
    that of the system. ``state``: RUNS if it answered and is not cut off from the others. Otherwise SILENT, or DEAD if
    most voters report that they have lost it too, or UNSTARTED if it has never run. ``voter``: whether its vote counts.
    ``may_be``: the desired node that gives no answer and could be this member. ``why``: why a SILENT one is not known
    to be dead. ``only``: what nobody else has, such as ``queue:shop/orders``. ``todo``: what a person has to do so that
    it starts, and ``start`` the same as variables for its environment. ``ours``: whether an earlier run has added it,
    and nobody else.
    """

    name: str
    id: str
    state: str
    names: tuple[str, ...] = ()
    voter: bool = True
    may_be: Optional[str] = None
    todo: str = ""
    ours: bool = False
    start: tuple[tuple[str, str], ...] = ()
    why: str = "most voters do not report that they have lost it"
    only: tuple[str, ...] = ()


class Details(NamedTuple):
    """What users are shown about a member. No plan depends on it. Each value is None if it is unknown.

    ``display_name``: a name that does not depend on whether the source lists the member. ``endpoint``: where it serves
    clients. ``lag``: by how many log entries it is behind the leader. ``holds``: how many it has of each kind of thing,
    such as ``{"queues": 12}``. ``db_size``: in bytes.
    """

    display_name: Optional[str] = None
    endpoint: Optional[str] = None
    version: Optional[str] = None
    lag: Optional[int] = None
    holds: Optional[Mapping[str, int]] = None
    db_size: Optional[int] = None
    raft_term: Optional[int] = None
    raft_index: Optional[int] = None


@dataclass(frozen=True)
class MemberTable:
    """The table of one cluster.

    ``leader``: its name, None if there is none. ``leads``: whether there has to be one. ``doubt``: why this list may
    not be true or may not be changed now, empty if a request has passed through the log and all members list the same.
    ``parted``: whether that is since members were parted from each other. ``missing``: the desired nodes that are to
    be in it and are not. ``strangers``: those of them that answer and belong elsewhere -> what they are, and what to
    do. ``lacking``: members that are to be given copies of what others have. ``note``: what users are to know of it,
    whatever is planned. ``details``: by member name. They change with each write, so two tables are equal without them.
    """

    system: str
    entries: tuple[Entry, ...]
    leader: Optional[str] = None
    doubt: str = ""
    missing: frozenset[str] = frozenset()
    strangers: Mapping[str, str] = field(default_factory=dict)
    leads: bool = True
    parted: bool = False
    lacking: frozenset[str] = frozenset()
    note: str = ""
    details: Mapping[str, Details] = field(default_factory=dict, compare=False)

    def role_of(self, entry: Entry) -> Role:
        if not self.leads:
            return Role.MEMBER
        if entry.name == self.leader:
            return Role.LEADER
        return Role.VOTER if entry.voter else Role.LEARNER

    @cached_property
    def by_name(self) -> Mapping[str, Entry]:
        return {entry.name: entry for entry in self.entries}

    @cached_property
    def voters(self) -> tuple[Entry, ...]:
        return tuple(entry for entry in self.entries if entry.voter)

    @cached_property
    def running(self) -> tuple[Entry, ...]:
        """The voters that answered."""
        return tuple(entry for entry in self.voters if entry.state == RUNS)

    @cached_property
    def alive(self) -> frozenset[str]:
        """All that answered, also those without a vote."""
        return frozenset(entry.name for entry in self.entries if entry.state == RUNS)

    @property
    def agrees(self) -> bool:
        """Whether the members can decide on a change."""
        return self.leader is not None if self.leads else self.tolerance >= 0

    @property
    def quorum(self) -> int:
        return quorum_of(len(self.voters))

    @property
    def tolerance(self) -> int:
        """How many voters may still fail; below 0 there is no quorum."""
        return len(self.running) - self.quorum


def quorum_of(voters: int) -> int:
    """How many of so many voters have to agree."""
    return voters // 2 + 1
