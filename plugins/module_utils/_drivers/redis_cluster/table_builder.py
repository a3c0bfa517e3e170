# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the member table and the shard map of a Redis Cluster from the reports of all nodes. No I/O.

A node's role, slots and slot migrations are taken from its own report. Its address, and whether it has failed, are
taken from the other nodes' reports.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from dataclasses import replace
from functools import cached_property

from ..._model.addresses import canonical_ip
from ..._model.endpoints import Endpoint
from ..._model.findings import Code, Finding, Refusal, fault_if, findings_with_code
from ..._model.member_table import DEAD, RUNS, SILENT, MemberEntry, MemberTable, first_blocker, quorum_size
from ..._model.nodes import TERMINATING, Node
from ..._rules.doubts import merge_doubts
from ..tables.member_lists import ClusterSnapshot
from .clones import choose_report_for_each_id
from .health import (
    count_tolerated_failures,
    describe_faults,
    describe_missing_quorum,
    describe_running_change,
    describe_warnings,
)
from .lost_configuration import describe_lost_configurations
from .misdirected import find_waiting_replicas, why_reconnect_would_lose_keys
from .newcomers import why_node_may_not_join
from .proofs import doubt_failover
from .replies import UP, WRONG_PRIMARY, ClusterNodesLine, NodeReport
from .rules import ShardedRules
from .server import Server, why_replica_cannot_take_over
from .shard_servers import Layout
from .shards import (
    ALL_SLOTS,
    Migration,
    ShardMember,
    as_slot_set,
    describe_slots,
    format_slot_ranges,
    slot_count,
    take_highest_numbered_slots,
    unite_slots,
)

BATCH = 64
"""The maximum number of slots that a run migrates at a time."""
_NOT_FLAGGED = (
    "a majority of the primaries has not flagged the node as failed yet. They do so after cluster-node-timeout"
)


def merge_member_lists(reports: Iterable[NodeReport]) -> NodeReport | None:
    """Return the merged member list of the cluster that has the most responding nodes.

    A node counts as a member while any member lists it, because gossip will add it back to the other lists. If all
    nodes are empty, one of them is chosen as the start of a new cluster.

    :returns: None if no node responded, or if two clusters have equally many nodes.
    """
    by_id = choose_report_for_each_id(reports)
    groups = _group_nodes_by_cluster({number: report for number, report in by_id.items() if not report.blank})
    if not groups:
        return by_id[min(by_id)] if by_id else None

    def rank_cluster(group: Sequence[NodeReport]) -> tuple[int, int]:
        # A forgotten node goes on listing the members, which do not list it.
        return len(group), -len((_listed_node_ids(group) & by_id.keys()).difference(report.id for report in group))

    best, *others = sorted(groups, key=rank_cluster, reverse=True)
    if others and rank_cluster(others[0]) == rank_cluster(best):
        return None
    taken = {_bus_address(one.own_cluster_nodes_line) for one in by_id.values() if one.blank}
    lines = {number: _line_with_current_address(number, best, taken) for number in sorted(_listed_node_ids(best))}
    return replace(best[0], members=tuple(line.as_member_entry for line in lines.values()), lines=lines)


def _group_nodes_by_cluster(reports: Mapping[str, NodeReport]) -> list[list[NodeReport]]:
    """Group the nodes into clusters. Nodes that list each other belong to the same cluster."""
    groups, left = [], dict(sorted(reports.items()))
    while left:
        group = [left.pop(next(iter(left)))]
        for report in group:
            group += [
                left.pop(number)
                for number in list(left)
                if number in report.member_ids and report.id in left[number].member_ids
            ]
        groups.append(group)
    return groups


def _listed_node_ids(reports: Iterable[NodeReport]) -> frozenset[str]:
    return frozenset().union(*(report.member_ids for report in reports))


def _bus_address(line: ClusterNodesLine) -> object:
    return line.ip, line.bus_port


def _line_with_current_address(number: str, reports: Sequence[NodeReport], taken: Set[object]) -> ClusterNodesLine:
    """Return the CLUSTER NODES line that most likely has the current address of the node with id ``number``.

    A line from a peer that reaches the node is best. The node's line about itself may still show an old address.

    :param taken: the bus addresses of empty nodes. A peer that cannot reach such a node still lists its predecessor,
        even as connected until the link times out.
    """
    lines = [report.lines[number] for report in reports if number in report.lines]
    if is_flagged_noaddr_by_majority(number, reports):
        lines = [line for line in lines if "noaddr" in line.flags or _bus_address(line) not in taken]
    linked = [line for line in lines if line.has_bus_link and "myself" not in line.flags]
    return linked[0] if linked else min(lines, key=lambda line: ("myself" in line.flags, "noaddr" in line.flags))


def is_flagged_noaddr_by_majority(number: str, reports: Iterable[NodeReport]) -> bool:
    """Return True if most of the members that list the node with id ``number`` flag it as ``noaddr``.

    The flag means that a different node id now answers at that address, for example after a restart with an empty disk.
    """
    flagged = ["noaddr" in report.lines[number].flags for report in reports if number in report.lines]
    return 2 * sum(flagged) > len(flagged)


def find_unlinked_member_pairs(reports: Mapping[str, NodeReport]) -> list[tuple[str, str]]:
    """Return the id pairs ``(a, b)`` of responding members where ``a`` has no working cluster bus link to ``b``."""
    return [
        (number, other)
        for number, report in reports.items()
        for other in reports
        if other != number and not (other in report.lines and report.lines[other].has_bus_link)
    ]


class TableBuilder:
    """Adds the Redis-specific facts, such as shards and problems, to the member table of one observation.

    :param desired: the nodes that are to be members.
    :param rules: the driver's rules, which hold the options ``replicas`` and ``rebalance``.
    """

    def __init__(self, snapshot: ClusterSnapshot[NodeReport], desired: Mapping[str, Node], rules: ShardedRules) -> None:
        self._snapshot = snapshot
        self._reports = snapshot.responding_reports
        self._names = snapshot.member_names_by_id
        self._desired = frozenset(desired)
        self._nodes = desired
        self._rules = rules

    def build_table(self, table: MemberTable) -> MemberTable:
        entries = tuple(self._build_table_entry(entry) for entry in table.entries)
        pairs = find_unlinked_member_pairs(self._reports)
        interrupted, resharding = self._find_unfinished_migration()
        blank = {name: report for name, report in self._snapshot.foreign_nodes.items() if report.blank}
        joinable = {report.id: name for name, report in sorted(blank.items(), reverse=True) if name in table.missing}
        refused = {name: why_node_may_not_join(self._snapshot.foreign_nodes[name]) for name in table.foreign_nodes}
        everyone = {
            **{self._names[number]: one for number, one in self._reports.items()},
            **self._snapshot.foreign_nodes,
        }
        clones = {name: one.clone for name, one in everyone.items() if one.clone}
        originals = {name: one for name, one in everyone.items() if name not in clones}
        causes = {**describe_lost_configurations(originals, sorted(self._desired - everyone.keys())), **clones}
        # A clone that knows the members poses as one of them, so no command may be sent to either server.
        impostors = [name for name in clones if everyone[name].id in self._reports and len(everyone[name].lines) > 1]
        rivalry = f"{impostors[0]} has the node id of a member, so nothing is changed" if impostors else ""
        foreign = {name: causes.get(name) or Finding(why.cause, Code.FOREIGN_NODE) for name, why in refused.items()}
        # A member that no other member lists may have been forgotten, and meeting it could bring back its old slots.
        known = {
            number
            for number, report in self._reports.items()
            if self._peer_lines_about_member(number)
            or not (report.keys or any(line.slots for line in report.lines.values()))
        }
        may_reconnect = known == self._reports.keys() and not rivalry
        machines = self._snapshot.locate_machines(table, self._nodes)
        shards = Layout(
            members={entry.name: self._build_shard_member(entry, machines[entry.name]) for entry in entries},
            desired=self._desired,
            terminating=frozenset(name for name, node in self._nodes.items() if node.state == TERMINATING),
            newcomers={name: self._locate(name, machines.get(name, name), one) for name, one in blank.items()},
            uncovered=ALL_SLOTS
            & ~unite_slots(report.own_cluster_nodes_line.slots for report in self._reports.values()),
            unassigned=ALL_SLOTS & ~unite_slots(self._slots_by_member_id.values()),
            cut_off=tuple(sorted({self._names[one] for _by, one in pairs})) if may_reconnect else (),
            interrupted=interrupted,
            resharding=resharding,
            servers={
                **{name: Server(name, report) for name, report in blank.items()},
                **{self._names[number]: self._server(report) for number, report in self._reports.items()},
            },
            accept_eviction=self._rules.accept_eviction,
            accept_loss=self._rules.accept_loss,
            older_copies=dict(self._find_older_copies()),
            may_return=frozenset(one.name for one in entries if one.state != RUNS and (one.may_be or not one.lost)),
        )
        waiting = find_waiting_replicas(shards)
        shards = replace(shards, unsettled=next(self._describe_disagreements(waiting), ""))
        pairs = [pair for pair in pairs if waiting.isdisjoint(map(self._names.get, pair))]
        broken = (*table.broken_links, *self._find_broken_replication_links())
        roles = {name: "replica" if member.primary else "primary" for name, member in shards.members.items()}
        links = {self._names[number]: report.link for number, report in self._reports.items() if report.link}
        return replace(
            table,
            entries=tuple(entry._replace(role=roles[entry.name]) for entry in entries),
            blocker=first_blocker(
                rivalry
                or ("" if waiting else why_reconnect_would_lose_keys(shards))
                or self._describe_partition(pairs),
                describe_missing_quorum(entries, shards),
            ),
            missing=table.missing.difference(blank).union(joinable.values()),
            joinable=frozenset(joinable.values()),
            foreign_nodes=foreign,
            unjoinable={name: Refusal(foreign[name].reason, why.code) for name, why in refused.items()},
            faults=findings_with_code(
                Code.CLUSTER_FAULT,
                *describe_faults(shards, entries, self._rules.replicas),
                *self._describe_obstacles_to_joins(),
            ),
            broken_links=tuple(one for one in broken if waiting.isdisjoint((one.observer, *one.nodes))),
            in_progress=fault_if(describe_running_change(shards)),
            cluster_id="",
            established=bool(shards.slot_counts_by_primary),
            notes=findings_with_code(
                Code.CLUSTER_RISK, self._describe_unused_empty_nodes(shards), *describe_warnings(shards)
            ),
            details={
                name: one._replace(extra={**one.extra, "link": links.get(name)}) for name, one in table.details.items()
            },
            fails_over=True,
            data_tolerance=count_tolerated_failures(shards),
            outage=fault_if(
                f"no running primary serves {describe_slots(shards.uncovered)}" if shards.uncovered else ""
            ),
            extra={"shards": shards.as_result()},
            driver_data=shards,
        )

    def _peer_lines_about_member(self, number: str) -> list[ClusterNodesLine]:
        """Return the CLUSTER NODES lines in which the other responding members describe this member."""
        return [one.lines[number] for one in self._reports.values() if one.id != number and number in one.lines]

    @cached_property
    def _slots_by_member_id(self) -> Mapping[str, int]:
        """The slots of each member. A peer that is cut off still lists the slots that a failover has taken away."""
        own = {number: report.own_cluster_nodes_line for number, report in self._reports.items()}

        def subtract_newer_claims(line: ClusterNodesLine) -> int:
            return line.slots & ~unite_slots(one.slots for one in own.values() if one.epoch > line.epoch)

        return {
            number: own[number].slots
            if number in own
            else unite_slots(map(subtract_newer_claims, self._peer_lines_about_member(number)))
            for number in self._names
        }

    def _build_table_entry(self, entry: MemberEntry) -> MemberEntry:
        number, slots = entry.id, self._slots_by_member_id[entry.id]
        earlier_name = self._snapshot.listed_as.get(number)
        names = (*entry.names, *filter(None, [earlier_name]))
        entry = entry._replace(voter=bool(slots), names=names, peer_problem="", why=_NOT_FLAGGED)
        if number in self._reports:
            return entry._replace(state=RUNS)
        lost = is_flagged_noaddr_by_majority(number, self._reports.values())
        # A primary that has already forgotten the member agrees that it is gone.
        votes = [
            number not in one.lines or not one.lines[number].flags.isdisjoint(("fail", "noaddr"))
            for one in self._reports.values()
            if one.own_cluster_nodes_line.slots
        ]
        is_flagged = any("fail" in line.flags for line in self._peer_lines_about_member(number))
        has_failed = is_flagged and sum(votes) >= quorum_size(sum(map(bool, self._slots_by_member_id.values())))
        return entry._replace(
            state=DEAD if lost or has_failed else SILENT,
            lost=lost,
            sole_replicas=tuple(f"slots:{name}" for name in format_slot_ranges(slots)),
        )

    def _server(self, report: NodeReport) -> Server:
        return Server(self._names[report.id], report)

    def _locate(self, name: str, machine: str, report: NodeReport | None) -> ShardMember:
        """Return a member with only its machine and zone. A zone in the source comes before the server's own."""
        attributes = self._nodes[name].attributes if name in self._nodes else {}
        zone = attributes.get("zone") or (report.info.get("availability_zone", "") if report else "")
        return ShardMember(host=machine, zone=str(zone))

    def _build_shard_member(self, entry: MemberEntry, machine: str) -> ShardMember:
        report, listed = self._reports.get(entry.id), self._snapshot.main.lines[entry.id]
        primary = report.own_cluster_nodes_line.primary if report else listed.primary
        candidates = [
            self._server(one)
            for one in self._reports.values()
            if one.own_cluster_nodes_line.primary == entry.id and self._may_be_promoted(one, entry)
        ]
        # A running primary waits for its heir to catch up, so the choice must not change with every write.
        heir = max(
            candidates,
            key=lambda one: (
                0 if report else one.report.replication_offset,
                one.name in self._desired,
                not (report and merge_doubts(doubt_failover(one, self._server(report)), self._rules.accept_loss)),
                one.fails_over_automatically,
                one.name,
            ),
            default=None,
        )
        return self._locate(entry.name, machine, report)._replace(
            slots=self._slots_by_member_id[entry.id],
            primary=primary and self._names.get(primary, primary),
            has_keys=bool(report and report.keys),
            is_synced=bool(report and report.link == UP and primary in self._reports),
            heir=heir.name if heir else None,
        )

    def _may_be_promoted(self, replica: NodeReport, primary: MemberEntry) -> bool:
        """Return True if a replica holds the data of its primary, and can keep it if the primary is running.

        If another node starts at the primary's address, the replica synchronises with that node within seconds and
        loses the data.
        """
        if primary.state == RUNS:
            return replica.link == UP and not why_replica_cannot_take_over(
                self._server(replica), self._server(self._reports[primary.id]), self._rules.accept_eviction
            )
        has_never_synced = replica.info.get("master_link_down_since_seconds") == "-1"
        return not (has_never_synced or replica.link == WRONG_PRIMARY or (primary.lost and replica.link == UP))

    def _find_older_copies(self) -> Iterator[tuple[str, str]]:
        """Yield each unresponsive primary together with a replica that is known to hold keys of its slots."""
        for number, report in self._reports.items():
            primary = report.own_cluster_nodes_line.primary
            if primary in self._names and report.has_keys_of_shard and report.link != WRONG_PRIMARY:
                yield self._names[str(primary)], self._names[number]

    def _describe_unused_empty_nodes(self, shards: Layout) -> str:
        """Return a note that names the spare nodes: empty members that are needed neither as primary nor as replica."""
        running = self._desired.intersection(shards.members, shards.servers)
        spares = [name for name in sorted(running) if shards.members[name].is_empty_primary]
        if not spares or self._rules.rebalance or shards.uncovered or shards.slot_counts_by_primary.keys() - running:
            return ""
        if any(
            len(shards.replicas_of_primary(name)) < self._rules.replica_limit(shards)
            for name in shards.slot_counts_by_primary
        ):
            return ""
        return (
            f"unused spare nodes: {', '.join(spares)}. Every primary already has enough replicas. To use spare nodes, "
            "raise driver_config.replicas or set driver_config.rebalance: true"
        )

    def _describe_partition(self, pairs: Sequence[tuple[str, str]]) -> str:
        if not pairs:
            return ""
        links = {(str(found.observer), found.nodes[0]): found for found in self._snapshot.broken_links}
        explained = {ends for ends, found in links.items() if found.code != Code.PEER_UNREACHABLE}
        named = {(self._names[one], self._names[other]): (one, other) for one, other in pairs}
        counts = Counter(target for _observer, target in named)
        ends = min(named, key=lambda pair: (pair not in explained, -counts[pair[1]], pair))
        (one, other), link = named[ends], links.get(ends)
        line = self._reports[one].lines.get(other)
        where = f" ({Endpoint(line.ip, line.bus_port).host_and_port})" if line and line.ip and line.bus_port else ""
        check = "If this persists, check that they can connect to each other's cluster bus port"
        if link and link.cause:
            check = f"{link.cause[0].upper()}{link.cause[1:]}. If this persists, {link.remedy}"
        reached, own = self._snapshot.endpoints.get(other), self._reports[other].own_cluster_nodes_line
        listed = canonical_ip(reached.address or "") if reached else None
        if line and listed and line.ip == own.ip and canonical_ip(own.ip) not in (None, listed):
            return (
                f"{self._names[other]} seems to have moved: it responds at {listed}, but announces {own.ip}, so "
                f"{ends[0]} has no cluster bus link to it{where}. Run converge. If its cluster-announce-ip is set, "
                "correct that first, or check that the members can reach that address"
            )
        return f"{ends[0]} has no cluster bus link to {self._names[other]}{where}, although both are running. {check}"

    def _describe_obstacles_to_joins(self) -> Iterator[str]:
        """Yield each fault that was found on the links between a new node and the members."""
        causes: dict[str, Finding] = {}
        for link in self._snapshot.broken_links:
            ends = {link.observer, *link.nodes}
            if not ends.isdisjoint(self._snapshot.foreign_nodes):
                causes.setdefault(link.remedy if link.code == Code.TLS_FAILED else link.nodes[0], link)
        return (f"a join needs the cluster bus, and {link.reason}" for link in causes.values())

    def _find_broken_replication_links(self) -> Iterator[Finding]:
        for number, report in sorted(self._reports.items()):
            if report.link_problem:
                replica, primary = self._names[number], self._names[str(report.own_cluster_nodes_line.primary)]
                evidence = (f"replica {replica} has no replication link to {primary}",)
                yield replace(report.link_problem, evidence=evidence, nodes=(primary,), observer=replica)

    def _describe_disagreements(self, left_out: Set[str]) -> Iterator[str]:
        """Yield a message for each fact on which the members do not agree yet, such as the owner of a slot.

        Gossip normally resolves such disagreements. Moving slots before it does could leave a slot with the wrong
        owner.
        """
        owners = [report for report in self._reports.values() if report.own_cluster_nodes_line.slots]
        wait = "This normally clears within cluster-node-timeout, once all members are linked"
        reports = [report for report in self._reports.values() if self._names[report.id] not in left_out]
        for report in reports:
            name = self._names[report.id]
            for number in report.member_ids - self._names.keys():
                yield f"{name} lists the node {number}, which the other members do not list. {wait}"
            for owner in owners:
                line = report.lines.get(owner.id)
                slots = owner.own_cluster_nodes_line.slots
                if line and ((slots != line.slots and slots & ~line.slots) or "fail" in line.flags):
                    yield f"{name} has an outdated view of the slots or the health of {self._names[owner.id]}. {wait}"
        for epoch, count in Counter(owner.own_cluster_nodes_line.epoch for owner in owners).items():
            if count > 1:
                yield f"{count} primaries have the same configuration epoch, {epoch}. {wait}"
        if unite_slots(owner.own_cluster_nodes_line.slots for owner in owners) == ALL_SLOTS:
            for report in reports:
                if not report.is_ok:
                    yield f"{self._names[report.id]} does not yet report cluster_state:ok. {wait}"

    def _find_unfinished_migration(self) -> tuple[Migration | None, str]:
        """Find an unfinished slot migration.

        Return the migration if an interrupted run of this driver started it, or else a message that explains why
        changes must wait.

        The slot numbers show which tool started a migration. This driver moves a node's highest slots, several at a
        time. redis-cli moves the lowest slots, one at a time.
        """
        primaries = {
            number: report.own_cluster_nodes_line
            for number, report in self._reports.items()
            if not report.own_cluster_nodes_line.primary
        }
        for number in primaries:
            if refusal := self._reports[number].why_jobs_are_unknown:
                return None, f"nothing is changed, because the primaries' slot migrations cannot be read: {refusal}"
            for job in self._reports[number].jobs:
                if job.is_failing:
                    cancel = self._reports[number].cli.command("CLUSTER", "MIGRATION", "CANCEL", "ID", job.name)
                    return None, (
                        f"{self._names[number]} keeps retrying an import of slots that fails: {job.message}. Fix the "
                        f"cause, or run {cancel}"
                    )
        for number in primaries:
            if any(job.is_active for job in self._reports[number].jobs):
                return None, f"{self._names[number]} is migrating slots. Nothing is changed until the migration ends"
        slots = as_slot_set(slot for own in primaries.values() for slot in (*own.migrating, *own.importing))
        if not slots:
            return None, ""
        imported = as_slot_set(slot for own in primaries.values() for slot in own.importing)
        sources = {number for number, own in primaries.items() if own.migrating or own.slots & imported}
        targets = {number for number, own in primaries.items() if own.importing}
        targets.update(number for own in primaries.values() for number in own.migrating.values())
        running = targets & primaries.keys()
        if len(sources) == 1 and len(running) <= 1 and running != sources and slot_count(slots) <= BATCH:
            (source,), target = sources, min(running or targets)
            owned = primaries[source].slots
            are_highest = take_highest_numbered_slots(owned | slots, slot_count(slots)) == slots
            if are_highest and (slot_count(slots) > 1 or self._names[source] not in self._desired):
                return Migration(self._names[source], self._names.get(target, target), slots), ""
        where = " and ".join(sorted(self._names[number] for number in sources | running))
        advice = self._reports[min(sources | running)].cli.open_slots_advice
        return None, (
            f"another tool is migrating {describe_slots(slots)} on {where}. Nothing is changed until the migration "
            f"ends. If the tool has stopped, {advice}"
        )
