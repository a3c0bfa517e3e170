# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns the program's replies into member reports, and adds their facts to the member table. No I/O."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Set
from dataclasses import dataclass, field, replace
from statistics import multimode
from typing import NamedTuple

from ..._model.findings import Code, Finding, Refusal, fault_if, findings_with_code
from ..._model.member_table import (
    DEAD,
    RUNS,
    SILENT,
    UNSTARTED,
    MemberDetails,
    MemberEntry,
    MemberTable,
    first_blocker,
    quorum_size,
)
from ..._model.names import abbreviate_names
from ..._model.readiness import ReplicaGroup
from ..._model.reasons import Reason, Role
from ..tables.forks import Fork, find_fork
from ..tables.member_lists import ClusterSnapshot, Member, MemberReport, choose_trusted_report
from .inference import arbiter_ids, with_departed_members, with_reported_states, with_weights
from .protocol import PROMOTE, REMOVE, Json
from .splits import describe_split, find_rivals


@dataclass(frozen=True)
class Report(MemberReport):
    """A node's report, with the ``reply`` that it was parsed from."""

    position: int | None = None
    reply: Json = field(default_factory=dict)


type Snapshot = ClusterSnapshot[Report]

_STARTING = (
    "the cluster reports it as connected, so it may be starting or receiving a copy of the data. Wait, or check its log"
)
_IN_OTHER_PART = "it may be running in a part of the split cluster"
_FOLLOWED = "{} follows it as the leader, so it may still take writes. Wait for a failover, or check its port and log"


class Facts(NamedTuple):
    """The ``driver_data`` of the member table.

    ``current``: the running members that hold all data up to the leader's position.
    ``behind``: the other running members, except those that are not meant to hold current data.
    ``without_data``: the members that are not meant to hold current data.
    ``min_copies``: how many members with current data must run, or None if a quorum of the voters must have the data.
    ``groups``: the program's further rules on which members must run.
    ``blocked``: the message that no member may stop, or an empty string.
    ``warnings``: what it costs to stop a member, by name.
    ``cannot_return``: why each of these members would not rejoin after a restart, by name.
    ``signs_of_life``: why each of these members may be running although it does not respond, by name.
    ``max_failures``: how many members may be down at once, whichever they are, if the program reports that.
    """

    operations: frozenset[str]
    list_version: str | None
    current: frozenset[str]
    behind: frozenset[str]
    without_data: frozenset[str]
    min_copies: int | None
    groups: tuple[ReplicaGroup, ...]
    blocked: str
    warnings: Mapping[str, str]
    cannot_return: Mapping[str, str]
    signs_of_life: Mapping[str, str]
    max_failures: int | None = None


def facts_of(table: MemberTable) -> Facts:
    facts: Facts = table.driver_data
    return facts


def current_voters(table: MemberTable) -> frozenset[str]:
    return facts_of(table).current.intersection(entry.name for entry in table.voters)


def survives_voter_without_data(table: MemberTable) -> bool:
    """Return True if the voters with current data would still be a quorum beside one more voter."""
    return len(current_voters(table)) >= table.quorum_after_change(1)


def count_spare_copies(table: MemberTable, without: Set[str] = frozenset()) -> int:
    """Return how many more members with current data may fail without these members. Negative if too few are left."""
    facts = facts_of(table)
    if facts.min_copies is None:
        return table.count_spare_voters(current_voters(table) - without)
    return len(facts.current - without) - facts.min_copies


def describe_target_position(table: MemberTable) -> str:
    """Name the position that a member must reach to count as caught up."""
    return "the leader's position" if table.needs_leader else "the position of the other members"


def parse_report(reply: Json) -> Report:
    """Build a report from a valid reply to ``read``."""
    if "cluster" not in reply or "id" not in reply:
        cluster, is_empty = reply.get("cluster", ""), reply.get("empty", False)
        return Report("", (), cluster=cluster, blank=is_empty, position=reply.get("position"), reply=reply)
    members = tuple(
        Member(
            one["id"],
            one.get("name", one.get("address", "")),
            peers=(one["address"],) if "address" in one else (),
            clients=(one["address"],) if "address" in one else (),
            voter=one.get("voter", True),
            started=one.get("started", True),
            awaits_vote=one.get("learner", False),
        )
        for one in reply["members"]
    )
    knows_peers = members and "unreachable" in reply
    return Report(
        reply["id"],
        members,
        reply["confirmed"],
        reply["cluster"],
        reply.get("leader"),
        {one.id for one in members}.difference(reply["unreachable"]) if knows_peers else None,
        details=MemberDetails(version=reply.get("version")),
        run_id=reply.get("run_id", ""),
        position=reply.get("position"),
        reply=reply,
    )


def group_by_cluster_name(reports: Collection[Report]) -> Callable[[Report], Report]:
    """Return a function that identifies a report's cluster by ``cluster_name``, if several clusters are confirmed.

    The ids mislead there: a node that was bootstrapped again has a new id, and a standby cluster has its source's id.
    """

    def identify(report: Report) -> tuple[str, str]:
        return report.cluster, report.reply.get("cluster_name", "")

    named = {identify(one) for one in reports if one.proven and one.reply.get("cluster_name")}
    return lambda one: (
        replace(one, cluster=one.reply["cluster_name"]) if len(named) > 1 and identify(one) in named else one
    )


def choose_report(reports: Iterable[Report]) -> Report | None:
    """Return the trusted report of the cluster that most listed nodes are in, however large the other clusters are.

    If that cluster is split, the report is from its largest part.
    """
    members = [one for one in reports if one.id in one.member_ids or (one.id and not one.members)]
    largest = multimode(cluster for cluster, _id in {(one.cluster, one.id) for one in members})
    chosen = choose_trusted_report(one for one in members if [one.cluster] == largest)
    # Only these nodes count as outsiders, and so block every change, when another part is chosen.
    leaving = [one for one in members if one.reply.get("members_leave") and not one.reply.get("may_join")]
    if not chosen or chosen not in leaving:
        return chosen
    return max((chosen, *find_rivals(chosen, leaving)), key=lambda one: len(one.members))


def leading_report(snapshot: Snapshot) -> Report:
    """Return the report that speaks for the cluster: a confirmed one, and the leader's if possible."""
    reports = snapshot.responding_reports.values()
    return max(
        reports, key=lambda one: (one.reply["confirmed"], one.id == one.leader, bool(one.members), bool(one.leader))
    )


def find_outsiders(snapshot: Snapshot) -> dict[str, Report]:
    """Return the responding nodes that have dropped out of the member list, if the system's members do that."""
    if not _do_members_leave(snapshot):
        return {}
    cluster = leading_report(snapshot).cluster
    return {name: one for name, one in snapshot.foreign_nodes.items() if one.cluster == cluster and not one.blank}


def find_other_parts(snapshot: Snapshot) -> list[Report]:
    """Return a confirmed report from each further part of a split cluster."""
    return find_rivals(snapshot.main, find_outsiders(snapshot).values())


def _find_fork_or_split(snapshot: Snapshot) -> Fork:
    """Return the sign that some listed node has writes that the members lack, or may take such writes."""
    fork = find_fork(snapshot, lambda report: report.position, "position")
    main, rivals = snapshot.main, find_other_parts(snapshot)
    if not rivals:
        return fork
    names = {**{one.id: name for name, one in find_outsiders(snapshot).items()}, **snapshot.member_names_by_id}
    # Later runs must not take a part that is behind for the cluster, just because the part ahead does not respond.
    is_ahead = any((one.position or 0) < (main.position or 0) for one in rivals)
    return Fork(fork.peer or (names[main.id] if is_ahead else ""), describe_split((main, *rivals), names))


def quote_problems(report: Report) -> str:
    """Return the program's ``problems`` as a sentence to append to a message, or an empty string."""
    problems = "; ".join(one.rstrip(".") for one in report.reply.get("problems", ()))
    return problems and f". The program reports: {problems}"


def _describe_outsider(report: Report, rivals: Iterable[Report]) -> str:
    if any(report.id in one.member_ids for one in rivals):
        return f"the node is in another part of the split cluster{quote_problems(report)}"
    return f"the other members have no link to the node{quote_problems(report)}. Check its log and its network"


def _has_votes(snapshot: Snapshot) -> bool:
    return any("voter" in one for one in snapshot.main.reply["members"])


def _do_members_leave(snapshot: Snapshot) -> bool:
    return any(one.reply.get("members_leave") for one in snapshot.responding_reports.values())


def describe_contradiction(snapshot: Snapshot) -> str:
    """Return why the reports cannot all describe one cluster at one moment, or an empty string."""
    lead, names = leading_report(snapshot), snapshot.member_names_by_id
    votes = {member.id: member.voter for member in lead.members}
    named = [*snapshot.reports.items(), *((names[key], one) for key, one in snapshot.others.items())]
    for name, report in named:
        if report.members and {member.id: member.voter for member in report.members} != votes:
            return f"{name} and {names[lead.id]} list different members or votes. This clears when they agree"
        if report.reply["confirmed"] and report.reply.get("leader") not in (None, lead.leader):
            return f"{name} and {names[lead.id]} report different leaders. This clears when they agree"
    for name, report in sorted(find_outsiders(snapshot).items()):
        if report.proven:
            return (
                f"{name} confirms a member list of its own, and the list of {names[lead.id]} lacks {name}. If this "
                "lasts, two parts of the cluster take writes"
            )
    return ""


def with_shared_facts(snapshot: Snapshot) -> Snapshot:
    """Count each follower of the confirmed leader as part of the quorum, and honour ``may_join``."""
    lead = leading_report(snapshot)

    def follow(report: Report) -> Report:
        if report.proven or (lead.proven and lead.leader and report.leader == lead.leader):
            return replace(report, proven=True, leader=lead.leader)
        # A member that is cut off cannot learn of a change, so its old list must not block the quorum.
        return replace(report, members=()) if lead.proven else report

    return replace(
        snapshot,
        reports={name: follow(one) for name, one in snapshot.reports.items()},
        others={key: follow(one) for key, one in snapshot.others.items()},
        foreign_nodes={
            name: replace(one, blank=True) if one.reply.get("may_join") and one.cluster == lead.cluster else one
            for name, one in snapshot.foreign_nodes.items()
        },
    )


def position_to_reach(snapshot: Snapshot) -> int | None:
    """Return the leader's position or, in a system without a leader, the highest position that was first read."""
    lead = leading_report(snapshot)
    reports = [one for one in snapshot.responding_reports.values() if one.proven and lead.leader in (None, one.id)]
    return max((one.reply["position"] for one in reports if "position" in one.reply), default=None)


def find_lagging_reports(snapshot: Snapshot) -> list[Report]:
    """Return the reports that do not prove that a member which should hold current data does."""
    target, without_data = position_to_reach(snapshot), _ids_without_data(snapshot)
    return [
        one
        for one in snapshot.responding_reports.values()
        if one.id not in without_data and (target is None or one.position is None or one.position < target)
    ]


def _cut_off_ids(snapshot: Snapshot) -> set[str]:
    """Return the members that will not get the next write, whatever data they have now."""
    astray = (key for key, one in snapshot.responding_reports.items() if not one.proven)
    return {*astray, *snapshot.isolated_member_ids, *leading_report(snapshot).reply.get("unreachable", ())}


def _ids_without_data(snapshot: Snapshot) -> set[str]:
    return {one["id"] for one in _entries_of_all_replies(snapshot) if not one.get("holds_data", True)}


def _entries_of_all_replies(snapshot: Snapshot) -> list[Json]:
    return [one for report in snapshot.responding_reports.values() for one in report.reply["members"]]


def _collect_own_field(snapshot: Snapshot, field_name: str) -> dict[str, str]:
    """Return the text that each member's reply has about the member itself in this field, by name."""
    names, reports = snapshot.member_names_by_id, snapshot.responding_reports
    return {names[key]: one.reply[field_name] for key, one in reports.items() if one.reply.get(field_name)}


def _describe_notes(snapshot: Snapshot) -> Iterator[Finding]:
    yield from snapshot.describe_running_lost_members()
    pending = _collect_own_field(snapshot, "pending_restart")
    for text in dict.fromkeys(pending.values()):
        names = abbreviate_names(name for name in pending if pending[name] == text)
        yield Finding(f"a restart of {names} is pending: {text}", Code.PENDING_RESTART)


def annotate_table(table: MemberTable, snapshot: Snapshot) -> MemberTable:
    """Add who has caught up, what the program can do, and what stands in the way of each change."""
    lead, names = leading_report(snapshot), snapshot.member_names_by_id
    table = _complete_entries(table, snapshot)
    facts = _collect_facts(table, snapshot)
    pending = _collect_own_field(snapshot, "pending_restart")
    is_first = lead.proven and lead.id == lead.leader and lead.reply.get("restart_first", False)

    def add_details(name: str, details: MemberDetails) -> MemberDetails:
        extra = {
            "caught_up": name in facts.current if name in facts.current | facts.behind else None,
            "pending_restart": pending.get(name),
            "restart_first": is_first and name == table.leader,
        }
        return details._replace(extra={**details.extra, **extra})

    fork_peer, fork = _find_fork_or_split(snapshot)
    twins = [snapshot.reports[name] for name in snapshot.twins]
    cluster_ids = {one.reply["cluster"] for one in (lead, *find_other_parts(snapshot), *twins)}
    if lead.proven:
        blocker = table.blocker or first_blocker(doubt=describe_contradiction(snapshot))
    else:
        blocker = first_blocker(doubt=_describe_no_quorum(table))
    table = replace(
        table,
        system=lead.reply.get("system") or table.system,
        needs_leader=bool(lead.leader or not lead.proven),
        blocker=first_blocker(fork) or blocker,
        fork_peer=fork_peer,
        cluster_id=lead.reply["cluster"] if len(cluster_ids) == 1 else None,
        notes=tuple(_describe_notes(snapshot)),
        established=lead.proven and not table.foreign_nodes,
        foreign_nodes={
            name: Finding(fork or _describe_foreign_node(snapshot.foreign_nodes[name], lead), Code.FOREIGN_NODE)
            for name in table.foreign_nodes
        },
        unremovable={
            names[one["id"]]: Refusal(f"the cluster needs {names[one['id']]}: {one['needed']}", Reason.LAST_COPY)
            for one in _entries_of_all_replies(snapshot)
            if one.get("needed") and one["id"] in names
        },
        details={name: add_details(name, one) for name, one in table.details.items()},
        is_self_managed=REMOVE not in facts.operations and bool(facts.min_copies or _do_members_leave(snapshot)),
        driver_data=facts,
    )
    unjoinable = _find_unjoinable_nodes(table, snapshot)
    waiting = (f"{name}: {why.cause}" for name, why in unjoinable.items() if why.code == Reason.CHANGING)
    spare = min((count_spare_copies(table), *(len(one.current) - one.required for one in facts.groups)))
    spare = min(spare, lead.reply.get("max_failures", spare))
    return replace(
        table,
        unjoinable=unjoinable,
        in_progress=fault_if(next(waiting, "")),
        faults=findings_with_code(Code.CLUSTER_FAULT, *_describe_faults(table, snapshot)),
        data_tolerance=max(0, spare) if lead.proven else None if table.has_votes else -1,
    )


def _complete_entries(table: MemberTable, snapshot: Snapshot) -> MemberTable:
    lead = leading_report(snapshot).reply
    replies = {key: one.reply for key, one in snapshot.responding_reports.items()}
    table = replace(
        table,
        entries=tuple(_annotate_entry(entry, snapshot) for entry in table.entries),
        has_votes=_has_votes(snapshot),
    )
    table = with_weights(with_reported_states(table, lead, replies), lead, replies)
    if not _do_members_leave(snapshot):
        return table
    outsiders, rivals = find_outsiders(snapshot), find_other_parts(snapshot)
    problems = {name: _describe_outsider(one, rivals) for name, one in outsiders.items()}
    table = with_departed_members(table, snapshot, lead, problems)
    leaders = {one.leader for one in rivals}
    entries = [one._replace(role=Role.LEADER.value) if one.id in leaders else one for one in table.entries]
    if _has_unseen_members(snapshot):
        entries = [one._replace(state=SILENT) if one.state == DEAD else one for one in entries]
    return replace(table, entries=tuple(entries))


def _has_unseen_members(snapshot: Snapshot) -> bool:
    """Return True if another part of a split cluster lists a member that did not respond, which may be any node."""
    seen = {one.id for one in find_outsiders(snapshot).values()}
    return any(one.member_ids - seen for one in find_other_parts(snapshot))


def _collect_facts(table: MemberTable, snapshot: Snapshot) -> Facts:
    lead, names = leading_report(snapshot), {entry.id: entry.name for entry in table.entries}
    replies = [one.reply for one in snapshot.responding_reports.values()]
    stale = {*(one.id for one in find_lagging_reports(snapshot)), *_cut_off_ids(snapshot)}
    behind = table.running_member_names.intersection(map(names.get, stale))
    without_data = frozenset(names[key] for key in _ids_without_data(snapshot) & names.keys())
    groups = (group for reply in replies for group in reply.get("groups", ()))
    blocks = (one.get("blocked") for one in (*replies, *(one.reply for one in find_outsiders(snapshot).values())))
    signs = dict(_find_signs_of_life(table, snapshot))
    healthy, entries = table.running_member_names - behind, _entries_of_all_replies(snapshot)
    return Facts(
        operations=frozenset(lead.reply.get("operations", ())),
        list_version=lead.reply.get("list_version"),
        current=table.running_member_names - behind - without_data,
        behind=behind,
        without_data=without_data,
        min_copies=max((one["min_copies"] for one in replies if "min_copies" in one), default=None),
        groups=tuple(dict.fromkeys(_parse_group(one, names, healthy, entries) for one in groups)),
        blocked=next((f"no member may stop: {one}" for one in blocks if one), ""),
        warnings=_collect_warnings(snapshot, names),
        cannot_return=_collect_own_field(snapshot, "cannot_return"),
        max_failures=lead.reply.get("max_failures"),
        signs_of_life={
            one.name: signs[one.id]
            for one in table.entries
            if one.id in signs and one.state == SILENT and one.id not in snapshot.responding_reports
        },
    )


def _collect_warnings(snapshot: Snapshot, names: Mapping[str, str]) -> dict[str, str]:
    """Return the warnings about each member, from the entries of all replies and from the member's own reply."""
    found: dict[str, dict[str, None]] = {}
    for one in (*_entries_of_all_replies(snapshot), *(one.reply for one in snapshot.responding_reports.values())):
        if one.get("warning") and one["id"] in names:
            found.setdefault(names[one["id"]], {})[one["warning"]] = None
    return {name: "; ".join(texts) for name, texts in found.items()}


def _find_signs_of_life(table: MemberTable, snapshot: Snapshot) -> Iterator[tuple[str, str]]:
    """Yield the id of each member that the replies of other members show to be running, and the evidence."""
    lead, do_members_leave = leading_report(snapshot), _do_members_leave(snapshot)
    if lead.proven and "unreachable" in lead.reply and do_members_leave:
        for key in set(lead.member_ids).difference(lead.reply["unreachable"], arbiter_ids(lead.reply)):
            yield key, _STARTING
    if _has_unseen_members(snapshot):
        seen = {one.id for one in find_outsiders(snapshot).values()}
        yield from ((one.id, _IN_OTHER_PART) for one in table.entries if one.id not in seen)
    if not (lead.proven or table.has_votes):  # only the primary confirms, so no confirmation proves no outage
        for key, one in snapshot.responding_reports.items():
            if one.leader and (do_members_leave or one.position is not None):
                yield one.leader, _FOLLOWED.format(snapshot.member_names_by_id[key])


def _parse_group(group: Json, names: Mapping[str, str], healthy: frozenset[str], entries: list[Json]) -> ReplicaGroup:
    """Build a replica group. An id that is not in the member list counts as a replica that is down."""
    name, is_role = group["name"], "min" in group
    excluded = {one["id"]: one["excluded"][name] for one in entries if is_role and name in one.get("excluded", ())}
    ids = set(group["members"]).difference(excluded)
    return ReplicaGroup(
        name,
        replicas=frozenset(names.get(key, key) for key in ids),
        current=healthy.intersection(map(names.get, ids.difference(group.get("behind", ())))),
        needs_majority=not is_role,
        minimum=group.get("min", 1),
        is_role=is_role,
        excluded=tuple(sorted((names.get(key, key), why) for key, why in excluded.items())),
        advice=group.get("advice", ""),
    )


def _describe_no_quorum(table: MemberTable) -> str:
    down = [entry.name for entry in table.voters if entry.state != RUNS]
    if not table.has_votes:
        advice = f"Bring back {abbreviate_names(down)}" if down else "All members respond, so check their logs"
        return f"no member confirms that the cluster takes writes. {advice}"
    advice = f"Bring back {abbreviate_names(down)}" if down else "All voters respond, so check the links between them"
    return f"no member confirms that a quorum takes writes. {advice}"


def _annotate_entry(entry: MemberEntry, snapshot: Snapshot) -> MemberEntry:
    witnesses = "for a majority of the voters" if _has_votes(snapshot) else "in the confirmed reply"
    report = snapshot.responding_reports.get(entry.id)
    advice = f'If its data is gone for good, add "{entry.id}" to driver_config.lost'
    if report and entry.peer_problem:
        lacks = "report the confirmed leader" if leading_report(snapshot).leader else "confirm the member list"
        fact = entry.peer_problem if report.proven else f"the member does not {lacks}"
        entry = entry._replace(peer_problem=f"{fact}{quote_problems(report) or '. Check its log and its network'}")
    return entry._replace(
        to_remove="" if report or entry.lost else advice,
        start_instructions="start the server, and run again" if entry.state == UNSTARTED else "",
        why=f"the program does not list it as unreachable {witnesses}. Bring it back, or remove it with the "
        "system's own tools",
    )


def _describe_foreign_node(report: Report, lead: Report) -> str:
    if report.cluster == lead.cluster:
        fact = "has data of this cluster without being a member, and the program does not report may_join"
    else:
        fact = f"belongs to another cluster ({report.cluster})" if report.cluster else "is not known to be empty"
    advice = (
        "If the node is listed by mistake, or has the data to keep, list it in a topology of its own. To add it here "
        "without its data, back it up, and then start it empty"
    )
    if report.cluster == lead.cluster:
        advice = f"Check first that no other server has taken its id. {advice}"
    return ". ".join((f"the node {fact}, so it is not added", *report.reply.get("problems", ()), advice))


def _find_unjoinable_nodes(table: MemberTable, snapshot: Snapshot) -> dict[str, Refusal]:
    learners = [one for one in table.entries if one.awaits_vote and one.state == RUNS and not table.blocker]
    refusals = {name: _why_node_is_not_added(name, snapshot) for name in sorted(table.missing)}
    refusals.update((one.name, _why_learner_gets_no_vote(one, table, snapshot)) for one in learners)
    return {name: why for name, why in refusals.items() if why}


def _why_node_is_not_added(name: str, snapshot: Snapshot) -> Refusal | None:
    report = snapshot.foreign_nodes.get(name)
    if not report:
        if leading_report(snapshot).reply.get("add_before_start") and name in snapshot.refusing:
            return None
        return Refusal("the node is not added until it responds and reports that it is empty", Reason.NO_ANSWER)
    if twin := snapshot.member_names_by_id.get(report.reply.get("id", "")):
        return Refusal(f"the node has the id of the member {twin}. Give the node another id", Reason.OTHER_NAME)
    return Refusal("; ".join(report.reply["problems"]), Reason.UNSUPPORTED) if report.reply.get("problems") else None


def _why_learner_gets_no_vote(entry: MemberEntry, table: MemberTable, snapshot: Snapshot) -> Refusal | None:
    facts = facts_of(table)
    if entry.name in facts.behind:
        return Refusal("the learner gets its vote once it has caught up", Reason.CHANGING)
    if cut_off := _voters_without_link_to(entry, table, snapshot):
        detail = (
            f"{abbreviate_names(cut_off)} cannot reach the learner at {next(iter(entry.hosts), entry.name)}. "
            "It gets its vote once every voter can. Check DNS and the network there"
        )
        return Refusal(detail, Reason.NO_ANSWER)
    if entry.name not in facts.current and not survives_voter_without_data(table):
        detail = "the learner holds no current data, so its vote would stall writes. Remove it from the source"
        return Refusal(detail, Reason.NO_QUORUM)
    if PROMOTE not in facts.operations:
        return Refusal("the program cannot promote the learner, so the cluster or you must", Reason.CHANGING)
    return None


def _voters_without_link_to(entry: MemberEntry, table: MemberTable, snapshot: Snapshot) -> list[str]:
    """Return the listed voters that cannot reach a learner. An unlisted one leaves only after the promotion."""
    lost = {one.id for one in snapshot.reports.values() if entry.id in one.reply.get("unreachable", ())}
    return [one.name for one in table.running_voters if one.id in lost]


def _describe_weak_layout(table: MemberTable) -> Iterator[str]:
    """Yield why the cluster would tolerate fewer failures than its size suggests, even if all its members ran."""
    for group in facts_of(table).groups:
        if group.excluded and len(group.replicas) <= group.required:
            fact = f"no member can replace {abbreviate_names(group.replicas)} for {group.name}"
            causes = (f"{name} does not count, because {why}" for name, why in group.excluded)
            yield ". ".join(filter(None, (fact, *causes, group.advice)))
    voters = [entry.name for entry in table.voters if entry.weight]
    spare, suggested = table.count_spare_voters(voters), len(voters) - quorum_size(len(voters))
    if table.has_votes and not table.unassigned_votes and 0 <= spare < suggested:
        yield (
            f"with their unequal votes, the {len(voters)} voters tolerate {spare} failures, not {suggested}. Give "
            "them equal weights"
        )


def _describe_faults(table: MemberTable, snapshot: Snapshot) -> Iterator[str]:
    facts = facts_of(table)
    if facts.blocked:
        yield facts.blocked
    if not table.blocker:
        yield from _describe_weak_layout(table)
    for entry in table.entries:
        report = snapshot.responding_reports.get(entry.id)
        yield from (f"{entry.name}: {problem}" for problem in (report.reply.get("problems", ()) if report else ()))
        if entry.name in snapshot.foreign_nodes and snapshot.foreign_nodes[entry.name].blank:
            yield f"{entry.name} is in the member list, but its server has not joined. Read its log. {entry.to_remove}"
        elif table.blocker or entry.state != RUNS or entry.awaits_vote:
            continue
        elif entry.name in facts.behind:
            why = "it reports no position" if report and report.position is None else "see driver_config.max_lag"
            why = "it is not connected to the cluster" if entry.id in _cut_off_ids(snapshot) else why
            yield f"{entry.name} has not caught up ({why}), so it does not count as a copy of the data"
        elif entry.voter and entry.name not in facts.current and not facts.min_copies:
            yield f"{entry.name} votes but holds no current data, so the cluster is weaker than its size suggests"
