# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the member table and the shard map from every node's own view. No I/O.

A node is the authority on its own role, its own slots and its open slots. The other nodes are the authority on its
address and on whether it has failed.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from functools import cached_property, reduce
from operator import or_
from typing import AbstractSet, Iterable, Iterator, Mapping, Optional, Sequence

from ..._model.member_table import DEAD, RUNS, SILENT, Entry, MemberTable, quorum_of
from ..._model.shards import (
    ALL_SLOTS,
    Migration,
    ShardMap,
    ShardMember,
    highest_slots,
    range_names,
    slot_count,
    slot_set,
    slots_text,
)
from ..._rules.tables.sharded import ShardedRules
from ..common.member_lists import ClusterSnapshot
from .replies import Line, NodeReport

BATCH = 64
"""The most slots that a run opens at a time."""
_FIX = "run redis-cli --cluster fix"
_NOT_FLAGGED = "a majority of the primaries has not flagged it as failed, which takes cluster-node-timeout"


def merged_list(reports: Iterable[NodeReport]) -> Optional[NodeReport]:
    """Choose the cluster that has the most responding nodes, and return the union of its members' lists.

    Gossip has no authoritative list: a node that only one member still knows would come back to all. If all nodes are
    empty, one of them stands for the cluster that they could form.

    :returns: None if no node responded, or if two clusters have equally many nodes.
    """
    by_id = {report.id: report for report in reports}
    groups = _groups({number: report for number, report in by_id.items() if not report.blank})
    if not groups:
        return by_id[min(by_id)] if by_id else None

    def rank(group: Sequence[NodeReport]) -> tuple[int, int]:
        # A forgotten node goes on listing the members, which do not list it.
        return len(group), -len((_listed_by(group) & by_id.keys()).difference(report.id for report in group))

    best, *others = sorted(groups, key=rank, reverse=True)
    if others and rank(others[0]) == rank(best):
        return None
    lines = {number: _best_line(number, best) for number in sorted(_listed_by(best))}
    return replace(best[0], members=tuple(line.member for line in lines.values()), lines=lines)


def is_foreign(report: NodeReport, main: NodeReport) -> bool:
    """Return True if the node of ``report`` is not a member of the cluster of ``main``.

    Being listed is not enough: a member that was reset may have joined another cluster since.
    """
    if report.id not in main.ids:
        return True
    return not report.blank and len(report.ids & main.ids) < min(2, len(main.ids))


def _groups(reports: Mapping[str, NodeReport]) -> list[list[NodeReport]]:
    """Group the nodes that list each other."""
    groups, left = [], dict(sorted(reports.items()))
    while left:
        group = [left.pop(next(iter(left)))]
        for report in group:
            group += [
                left.pop(number) for number in list(left) if number in report.ids and report.id in left[number].ids
            ]
        groups.append(group)
    return groups


def _listed_by(reports: Iterable[NodeReport]) -> frozenset[str]:
    return frozenset().union(*(report.ids for report in reports))


def _best_line(number: str, reports: Sequence[NodeReport]) -> Line:
    """Return the CLUSTER NODES line that most likely has the current address of the node with id ``number``.

    A line from a peer that reaches the node is best. The node's line about itself may still show an old address.
    """
    lines = []
    for report in reports:
        line = report.lines.get(number)
        if line and report.id != number and line.is_reached:
            return line
        lines += [line] if line else []
    return min(lines, key=lambda line: ("myself" in line.flags, "noaddr" in line.flags))


def is_lost(number: str, reports: Iterable[NodeReport]) -> bool:
    """Return True if most of the members that list the node with id ``number`` flag it as ``noaddr``.

    The flag means that a node with another id answers at its address, as happens after a restart without the disk.
    """
    flagged = ["noaddr" in report.lines[number].flags for report in reports if number in report.lines]
    return 2 * sum(flagged) > len(flagged)


def unreached_pairs(reports: Mapping[str, NodeReport]) -> list[tuple[str, str]]:
    """Return the pairs of ids of responding members in which the first does not list or reach the second."""
    return [
        (number, other)
        for number, report in reports.items()
        for other in reports
        if other != number and not (other in report.lines and report.lines[other].is_reached)
    ]


class TableBuilder:
    """Completes the table of one observation.

    :param desired: the nodes that are to be members.
    :param rules: has the options ``replicas`` and ``rebalance``.
    """

    def __init__(self, snapshot: ClusterSnapshot[NodeReport], desired: AbstractSet[str], rules: ShardedRules) -> None:
        self._snapshot = snapshot
        self._reports = snapshot.responding
        self._names = snapshot.names
        self._desired = frozenset(desired)
        self._rules = rules

    def build(self, table: MemberTable) -> MemberTable:
        entries = tuple(self._entry(entry) for entry in table.entries)
        pairs = unreached_pairs(self._reports)
        interrupted, resharding = self._migration()
        blank = {name: report for name, report in self._snapshot.foreign_nodes.items() if report.blank}
        joinable = {report.id: name for name, report in sorted(blank.items(), reverse=True) if name in table.missing}
        # A member that no other member lists was forgotten, and meeting it could bring back its old slots.
        known = {number for number in self._reports if self._reports[number].blank or self._lines(number)}
        shards = ShardMap(
            {entry.name: self._shard_member(entry) for entry in entries},
            self._desired,
            {name: report.own.ip or report.peer_ip for name, report in blank.items()},
            uncovered=ALL_SLOTS & ~_union(report.own.slots for report in self._reports.values()),
            unassigned=ALL_SLOTS & ~_union(self._slots.values()),
            cut_off=tuple(sorted({self._names[one] for _by, one in pairs})) if known == self._reports.keys() else (),
            interrupted=interrupted,
            resharding=resharding,
            unsettled=next(self._disagreements(), ""),
        )
        syncing = [name for name in shards.members if self._is_syncing(name, shards)]
        return replace(
            table,
            entries=entries,
            blocker=self._partition(pairs) or _quorum_problem(entries),
            is_partitioned=bool(pairs),
            missing=table.missing.difference(blank).union(joinable.values()),
            joinable=frozenset(joinable.values()),
            foreign_nodes={name: _why_foreign(self._snapshot.foreign_nodes[name]) for name in table.foreign_nodes},
            faults=tuple(self._faults(shards, entries)) if shards.owners else (),
            in_progress=resharding
            or (f"the migration of {slots_text(interrupted.slots)} has not finished" if interrupted else "")
            or (f"replica {syncing[0]} has not finished copying the data of its primary" if syncing else ""),
            cluster_id="",
            established=bool(shards.owners),
            note=self._spare_note(shards),
            shards=shards,
        )

    def _lines(self, number: str) -> list[Line]:
        """Return what the other responding members know about a member."""
        return [one.lines[number] for one in self._reports.values() if one.id != number and number in one.lines]

    @cached_property
    def _slots(self) -> Mapping[str, int]:
        return {
            number: self._reports[number].own.slots
            if number in self._reports
            else _union(line.slots for line in self._lines(number))
            for number in self._names
        }

    def _entry(self, entry: Entry) -> Entry:
        number, slots = entry.id, self._slots[entry.id]
        earlier_name = self._snapshot.listed_as.get(number)
        names = (*entry.names, *filter(None, [earlier_name]))
        entry = entry._replace(voter=bool(slots), names=names, peer_problem="", why=_NOT_FLAGGED)
        if number in self._reports:
            return entry._replace(state=RUNS)
        lost = is_lost(number, self._reports.values())
        # A primary that has already forgotten the member agrees that it is gone.
        votes = [
            number not in one.lines or not one.lines[number].flags.isdisjoint(("fail", "noaddr"))
            for one in self._reports.values()
            if one.own.slots
        ]
        is_flagged = any("fail" in line.flags for line in self._lines(number))
        has_failed = is_flagged and sum(votes) >= quorum_of(sum(map(bool, self._slots.values())))
        return entry._replace(
            state=DEAD if lost or has_failed else SILENT,
            lost=lost,
            sole_replicas=tuple(f"slots:{name}" for name in range_names(slots)),
        )

    def _shard_member(self, entry: Entry) -> ShardMember:
        report, listed = self._reports.get(entry.id), self._snapshot.main.lines[entry.id]
        primary = report.own.primary if report else listed.primary
        copies = [one for one in self._reports.values() if one.own.primary == entry.id and self._has_copy(one, entry)]
        # A running primary waits for its heir to catch up, so the choice must not change with every write.
        heir = max(
            copies, key=lambda one: (0 if report else one.offset, self._names[one.id] in self._desired), default=None
        )
        return ShardMember(
            host=listed.ip or (report.peer_ip if report else ""),
            slots=self._slots[entry.id],
            primary=self._names.get(primary, primary) if primary else None,
            has_keys=bool(report and report.keys),
            is_synced=bool(report and report.is_synced and primary in self._reports),
            heir=self._names[heir.id] if heir else None,
        )

    def _has_copy(self, replica: NodeReport, primary: Entry) -> bool:
        """Return True if a replica still holds the data of its primary.

        A replica reconnects to its primary's address, whichever node answers there. If that node is empty, the replica
        synchronises with it after a few seconds and so loses its own data.
        """
        if primary.state == RUNS:
            return replica.is_synced
        others = (*self._snapshot.foreign_nodes.values(), *self._reports.values())
        copied = {one.info.get("master_replid") for one in others if not one.own.primary}
        has_never_synced = replica.info.get("master_link_down_since_seconds") == "-1"
        is_emptied = replica.info.get("master_replid") in copied or (primary.lost and replica.is_synced)
        return not (has_never_synced or is_emptied)

    @cached_property
    def _running(self) -> frozenset[str]:
        return frozenset(self._names[number] for number in self._reports)

    def _is_syncing(self, name: str, shards: ShardMap) -> bool:
        member = shards.members[name]
        return member.primary in shards.owners and not member.is_synced and self._running >= {name, member.primary}

    def _spare_note(self, shards: ShardMap) -> str:
        """Return a note that names the empty nodes which get neither slots nor a primary under the current options."""
        spares = [name for name in sorted(self._running & self._desired) if shards.members[name].is_empty_primary]
        if not spares or self._rules.rebalance or shards.uncovered:
            return ""
        if any(len(shards.replicas_of(name)) < self._rules.replica_limit(shards) for name in shards.owners):
            return ""
        return (
            f"no slots and no primary for {', '.join(spares)}, because every primary has enough replicas. To use "
            "spare nodes, raise driver_config.replicas or set driver_config.rebalance: true"
        )

    def _partition(self, pairs: Sequence[tuple[str, str]]) -> str:
        if not pairs:
            return ""
        one, other = min((self._names[one], self._names[other]) for one, other in pairs)
        return (
            f"{one} does not list or reach {other}, although both run. If that lasts, check that they can connect to "
            "each other's cluster bus port"
        )

    def _disagreements(self) -> Iterator[str]:
        """Yield a message for each fact on which the members do not agree yet, such as the owner of a slot.

        Gossip normally resolves these. Moving slots before then could leave a slot with the wrong owner.
        """
        owners = [report for report in self._reports.values() if report.own.slots]
        wait = "This normally clears within cluster-node-timeout"
        for report in self._reports.values():
            name = self._names[report.id]
            for number in report.ids - self._names.keys():
                yield f"only {name} knows the node {number}. {wait}"
            for owner in owners:
                line = report.lines.get(owner.id)
                if line and (owner.own.slots & ~line.slots or "fail" in line.flags):
                    yield f"{name} does not yet agree with {self._names[owner.id]} on its slots or its health. {wait}"
        for epoch, count in Counter(owner.own.epoch for owner in owners).items():
            if count > 1:
                yield f"{count} primaries have the same configuration epoch, {epoch}. {wait}"
        if _union(owner.own.slots for owner in owners) == ALL_SLOTS:
            for report in self._reports.values():
                if not report.is_ok:
                    yield f"{self._names[report.id]} does not yet report cluster_state:ok. {wait}"

    def _migration(self) -> tuple[Optional[Migration], str]:
        """Return the slot migration that an interrupted run left open, or a message about any other migration.

        A run migrates the highest slots of the source, several at a time, whereas redis-cli migrates the lowest, one at
        a time. Any controller can therefore recognise an interrupted run from the open slots, without stored state.
        """
        primaries = {number: report.own for number, report in self._reports.items() if not report.own.primary}
        for number in primaries:
            if any(job.is_active for job in self._reports[number].jobs):
                return None, f"{self._names[number]} is migrating slots. Nothing is changed until that has finished"
        slots = slot_set((slot, slot) for own in primaries.values() for slot in (*own.migrating, *own.importing))
        if not slots:
            return None, ""
        imported = slot_set((slot, slot) for own in primaries.values() for slot in own.importing)
        sources = {number for number, own in primaries.items() if own.migrating or own.slots & imported}
        targets = {number for number, own in primaries.items() if own.importing}
        targets.update(number for own in primaries.values() for number in own.migrating.values())
        running = targets & primaries.keys()
        if len(sources) == 1 and len(running) <= 1 and running != sources and slot_count(slots) <= BATCH:
            (source,), target = sources, min(running or targets)
            owned = primaries[source].slots
            are_highest = highest_slots(owned | slots, slot_count(slots)) == slots
            if are_highest and (slot_count(slots) > 1 or self._names[source] not in self._desired):
                return Migration(self._names[source], self._names.get(target, target), slots), ""
        where = " and ".join(sorted(self._names[number] for number in sources | running))
        return None, (
            f"another tool is migrating {slots_text(slots)} on {where}. Nothing is changed until that has finished. If "
            f"the tool has stopped, {_FIX}"
        )

    def _faults(self, shards: ShardMap, entries: Sequence[Entry]) -> Iterator[str]:
        if shards.unassigned:
            yield f"no primary claims {slots_text(shards.unassigned)}. To assign them, {_FIX}"
        for entry in entries:
            member = shards.members[entry.name]
            if entry.state != RUNS and member.slots:
                replicas = [name for name in shards.replicas_of(entry.name) if shards.members[name].has_keys]
                heir = member.heir or next(iter(replicas), "")
                advice = f". If no failover follows, start it, or run CLUSTER FAILOVER FORCE on {heir}" if heir else ""
                yield f"primary {entry.name} does not respond, so {slots_text(member.slots)} may not be served{advice}"
            elif entry.state != RUNS and entry.name not in self._desired:
                yield f"member {entry.name} is unreachable"
            elif member.slots and len(shards.replicas_of(entry.name)) < (self._rules.replicas or 0):
                yield (
                    f"primary {entry.name} has {len(shards.replicas_of(entry.name))} replicas, and "
                    f"driver_config.replicas is {self._rules.replicas}. List another empty node"
                )
        yield from list(self._disagreements())[:1]


def _union(sets: Iterable[int]) -> int:
    return reduce(or_, sets, 0)


def _quorum_problem(entries: Sequence[Entry]) -> str:
    """Return a message if a majority of the primaries is not running, and otherwise an empty string.

    There is no message if every member that is not running has lost its data. The quorum guards against a partition,
    and such members cannot be running as a second cluster on the other side of one.
    """
    voters = [entry for entry in entries if entry.voter]
    running = sum(entry.state == RUNS for entry in voters)
    if running >= quorum_of(len(voters)) or all(entry.state == RUNS or entry.lost for entry in entries) or not voters:
        return ""
    return (
        f"{running} of {len(voters)} primaries respond, and a majority is needed. Start the others. If they are gone "
        "for good, run CLUSTER FAILOVER TAKEOVER on a replica of each"
    )


def _why_foreign(report: NodeReport) -> str:
    facts = {
        f"knows {len(report.lines) - 1 or 'some'} other nodes": len(report.lines) > 1
        or not (report.keys or report.own.slots),
        f"owns {slots_text(report.own.slots)}": report.own.slots,
        f"has {report.keys} keys": report.keys,
    }
    return (
        f"it is not a member, and it {' and '.join(fact for fact, holds in facts.items() if holds)}. Joining it could "
        "merge two clusters and lose data. Remove it from the source, or, if its data is not needed, run FLUSHALL and "
        "CLUSTER RESET HARD on it"
    )
