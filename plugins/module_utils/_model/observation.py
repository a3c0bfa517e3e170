# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the members of a cluster report about themselves and each other."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import combinations
from typing import AbstractSet, Mapping, Optional

from .member_table import MemberTable, TableReport

DISAGREE = "do not agree on who is in the cluster and runs"


@dataclass(frozen=True)
class View:
    """The peers that one observer lists.

    ``synced`` are the peers with which the observer has finished its own bookkeeping, None where
    the system has no such notion. ``down`` are the peers that it lists and reports unreachable, ``linked`` all others.
    ``stopping``: the observer reports that it is stopping. ``hidden``: it takes no part in a transitive mesh, so each
    of its links is made alone. ``rejoined``: another run made it leave and rejoin lately. ``holds`` names the data that
    it has stored, if a connect would delete it. ``rare`` has the data of which not all members have a copy: each
    member that has one, with a name for the data. ``table`` is None where the links are the membership. ``busy``: the
    name of its bookkeeping process if that does not answer, so that ``synced`` is empty.
    """

    observer: str
    peers: frozenset[str]
    synced: Optional[frozenset[str]] = None
    down: frozenset[str] = frozenset()
    stopping: bool = False
    hidden: bool = False
    rejoined: bool = False
    holds: frozenset[str] = frozenset()
    rare: frozenset[tuple[str, str]] = frozenset()
    table: Optional[TableReport] = None
    busy: str = ""

    @cached_property
    def linked(self) -> frozenset[str]:
        return self.peers - self.down if self.down else self.peers


@dataclass(frozen=True)
class Unreachable:
    """Why a node gave no view. ``silent``: it accepted our connection and never answered, so that it would not answer a
    member either; otherwise one may still reach it. ``answers_as``: the name under which another node answered there.
    ``hopeless``: no member will reach it, such as one that does not run. ``phase``: the driver's that failed, if one
    did; empty is the last one."""

    reason: str
    silent: bool = False
    answers_as: Optional[str] = None
    hopeless: bool = False
    phase: str = ""


@dataclass(frozen=True)
class Observation:
    """The views of all nodes that answered, and why the others did not. ``member_table``: that of a cluster in which
    links decide nothing."""

    views: Mapping[str, View]
    unreachable: Mapping[str, Unreachable] = field(default_factory=dict)
    member_table: Optional[MemberTable] = None

    def names_of(self, member: str) -> tuple[str, ...]:
        """All of its names, any of which the policy's patterns may match."""
        entry = self.member_table.by_name.get(member) if self.member_table else None
        return (member, *(entry.names if entry else ()))

    def listed_as(self, member: str, known: Mapping[str, str]) -> str:
        """The name by which the source lists a member, or did.

        :param known: see :class:`Absence`.
        """
        entry = self.member_table.by_name.get(member) if self.member_table else None
        return known.get(entry.id, member) if entry else member

    @cached_property
    def members(self) -> frozenset[str]:
        """All nodes that answered or are listed by one that did."""
        listed = frozenset().union(*(view.peers for view in self.views.values()))
        return listed | frozenset(self.views)

    @cached_property
    def down(self) -> frozenset[str]:
        """All nodes that a member reports unreachable."""
        return frozenset().union(*(view.down for view in self.views.values()))

    @cached_property
    def alive(self) -> frozenset[str]:
        """All nodes that answered or are linked to one that did."""
        running = self.member_table.alive if self.member_table else ()
        return frozenset(self.views).union(running, *(view.linked for view in self.views.values()))

    @cached_property
    def unsettled(self) -> Mapping[str, str]:
        """All nodes that a member lists and has not finished with, each with the first such member by name."""
        reported_by: dict[str, str] = {}
        for name, view in sorted(self.views.items()):
            if view.synced is not None:
                for node in view.linked - view.synced:
                    reported_by.setdefault(node, name)
        return reported_by

    @cached_property
    def parted(self) -> Mapping[str, str]:
        """For systems in which each member lists all the others: the members that disagree with another one on who is a
        member, or that it runs, each with the first such other one by name.

        A member with an empty list has none yet, or has lost it, and does not count. Nor do two that never met: neither
        lists the other.
        """
        parted: dict[str, str] = {}
        listing = sorted(name for name, view in self.views.items() if view.peers and not view.stopping)
        for one, other in combinations(listing, 2):
            if self._disagree(self.views[one], self.views[other]):
                parted.setdefault(one, other)
                parted.setdefault(other, one)
        return parted

    @cached_property
    def disagreement(self) -> Optional[str]:
        """The first two members that disagree, in words."""
        return " and ".join(min(self.parted.items())) + f" {DISAGREE}" if self.parted else None

    @staticmethod
    def _disagree(one: View, other: View) -> bool:
        if other.observer not in one.peers and one.observer not in other.peers:
            return False
        both_run = other.observer in one.linked and one.observer in other.linked
        return not both_run or one.peers | {one.observer} != other.peers | {other.observer}

    def with_ours(self, ids: AbstractSet[str]) -> Observation:
        """The same, where the members with these ids are marked as added by an earlier run."""
        if not self.member_table or not ids:
            return self
        entries = tuple(entry._replace(ours=entry.id in ids) for entry in self.member_table.entries)
        return replace(self, member_table=replace(self.member_table, entries=entries))

    @cached_property
    def tables(self) -> Mapping[str, TableReport]:
        """The table of every observer that has one, in the order of their names."""
        return {name: view.table for name, view in sorted(self.views.items()) if view.table}
