# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds etcd's alarms, the risks of its settings, and advice for the operator, to a member table. No I/O."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import permutations
from typing import Any

from ..._model.findings import Code, Finding, Refusal, findings_with_code
from ..._model.member_table import DEAD, SILENT, UNSTARTED, MemberEntry, MemberTable, first_blocker
from ..._model.nodes import Node, node_host
from ..._model.reasons import Reason
from ..tables.forks import find_fork
from ..tables.member_lists import Member, describe_responding_voters, hosts_in_urls
from .divergence import block_after_data_loss
from .etcdctl import format_etcdctl
from .foreign_nodes import advise_on_lost_data, describe_foreign_node
from .member_urls import GuessedPeerUrls, MemberUrlGuesser
from .ports import is_beyond_reach_of, is_loopback_host, node_peer_addresses
from .replies import Snapshot
from .risks import FREE_SPACE, SettingsRisks

_SUPPORTED_VERSIONS = ("3.4.", "3.5.", "3.6.", "3.7.")


def annotate_table(
    table: MemberTable, snapshot: Snapshot, layout: MemberUrlGuesser, nodes: Mapping[str, Node]
) -> MemberTable:
    """Add etcd-specific facts to the member table: reasons to block changes, warnings, and operator advice.

    :param nodes: the desired nodes, by name.
    """
    members = snapshot.main.members
    risks = SettingsRisks(table, snapshot, layout.config)
    disarm = format_etcdctl(snapshot, layout.config, "alarm", "disarm")
    fork = find_fork(snapshot, lambda report: report.revision, "revision")
    split = _describe_split_brain(snapshot) or (
        fork.message and f"{fork.message}. In both cases, remove any --force-new-cluster or ETCD_FORCE_NEW_CLUSTER"
    )
    partition = split or _describe_twins(snapshot)
    table = replace(table, fork_peer=fork.peer, revision=None if partition else table.revision)
    blocker = first_blocker(partition, _why_changes_are_blocked(table, snapshot, disarm))
    data_loss = block_after_data_loss(table)
    moves = {
        entry.name: layout.guess_new_peer_urls(nodes[entry.name], member)
        for entry, member in zip(table.entries, members, strict=False)
        if entry.peer_problem and entry.name in nodes and snapshot.responding_reports[member.id].proven
    }
    notes = (
        *findings_with_code(Code.UNTESTED_VERSION, _unsupported_version_message(snapshot)),
        *snapshot.describe_running_lost_members(),
        *findings_with_code(Code.OPTION_STALE, *_warn_about_stale_options(snapshot, layout, nodes)),
        *findings_with_code(Code.CLUSTER_RISK, *risks.warnings(nodes)),
    )
    return replace(
        table,
        entries=tuple(
            entry._replace(state=DEAD if entry.name in snapshot.refusing else SILENT)  # it may hang, with the data
            if data_loss and entry.state == DEAD
            else _add_member_advice(entry, member, snapshot, layout, nodes.get(entry.name))
            for entry, member in zip(table.entries, members, strict=False)
        ),
        blocker=blocker or data_loss or table.blocker,
        foreign_nodes={
            name: Finding(split, Code.FOREIGN_NODE)
            if split
            else describe_foreign_node(report, snapshot.main, table.by_name.get(name))
            for name, report in snapshot.foreign_nodes.items()
        },
        unjoinable={
            **dict(_nodes_without_peer_url([nodes[name] for name in sorted(table.missing)], snapshot, layout)),
            **dict(risks.refused_joins()),
        },
        faults=findings_with_code(Code.CLUSTER_FAULT, _describe_full_database(snapshot, disarm), *risks.faults()),
        notes=notes,
        driver_data={
            name: one.urls for name, one in moves.items() if one.is_certain and layout.config["update_peer_urls"]
        },
    )


def _add_member_advice(
    entry: MemberEntry, member: Member, snapshot: Snapshot, layout: MemberUrlGuesser, node: Node | None
) -> MemberEntry:
    command = "run: " + format_etcdctl(snapshot, layout.config, "member", "remove", member.id, about=member.id)
    if member.id in snapshot.responding_reports:
        entry = entry._replace(to_remove=f"To remove the member by hand, {command}")
    else:
        entry = entry._replace(
            to_remove=f"If the member is gone for good, add {member.id} to driver_config.lost, or {command}"
        )
    if entry.state == DEAD:
        todo = f"The other members cannot reach member {member.id} either: start it again"
        return entry._replace(start_instructions=f"{todo}. {advise_on_lost_data(member.id)}")
    is_reported = any(member.id in peers for peers in snapshot.connected.values())
    if entry.state == SILENT and is_reported and member.id not in snapshot.responding_reports:
        # After applying a snapshot, a voter can count a peer twice, and then reports it even when it has stopped.
        by_hand = f"If the member is gone for good or has lost its data, {command}"
        todo = f"Some voters still report a connection to it. If it has stopped, start it again. {by_hand}"
        return entry._replace(start_instructions=todo, why=f"{entry.why}. {by_hand}")
    if entry.state == UNSTARTED and member.peers:
        unreachable = _describe_local_peer_url(hosts_in_urls(member.peers), snapshot, layout)
        if unreachable:
            return entry._replace(start_instructions=unreachable)
        options = layout.startup_environment(member, snapshot.main.members, entry.name, node)
        todo = layout.format_start_advice(member, options)
        given = {one.host for one in node_peer_addresses(node, layout.config)} if node else set()
        if _listeners(options["ETCD_LISTEN_CLIENT_URLS"]) & _listeners(options["ETCD_LISTEN_PEER_URLS"]):
            todo = (
                f"member {member.id} cannot start, because its peer URL, {','.join(member.peers)}, has the same port "
                "as its client URL. If the source gives the peer port, give the client port instead. If the peer URL "
                f"is wrong, add {member.id} to driver_config.lost, so that the member is removed and added again"
            )
        elif given - set(member.hosts):
            todo += f". To add the member again with its configured peer address, add {member.id} to driver_config.lost"
        return entry._replace(start_instructions=todo, start=tuple(options.items()))
    if entry.peer_problem:
        move = layout.guess_new_peer_urls(node, member) if node else GuessedPeerUrls()
        link = next((one for one in snapshot.broken_links if one.nodes == (entry.name,)), None)
        return entry._replace(peer_problem=_describe_peer_problem(member, snapshot, layout.config, move, link))
    return entry


def _listeners(urls: str) -> set[str]:
    return {url.partition("://")[2] for url in urls.split(",")}


def _describe_peer_problem(
    member: Member, snapshot: Snapshot, config: Mapping[str, Any], move: GuessedPeerUrls, link: Finding | None
) -> str:
    """Explain why the other members cannot reach a member that responds, and how to fix it."""
    role = "member" if member.voter else "learner"
    problem = f"{role} {member.id} is running, but its peers cannot reach it at {','.join(member.peers)}"
    check = replace(link, evidence=()).reason if link else "check the network between the members, and their logs"
    if link and link.code == Code.TLS_FAILED:  # the member was found at its peer URL, so its address has not changed
        return f"{problem}: {check}"
    if not member.voter:
        # An update would turn the learner into a voter in the member list, but not in Raft.
        return (
            f"{problem}, so the learner is not promoted: {check}. If its address has changed, stop it and add "
            f"{member.id} to driver_config.lost"
        )
    urls = f"--peer-urls={','.join(move.urls) or 'URL'}"
    command = format_etcdctl(snapshot, config, "member", "update", member.id, urls, about=member.id)
    if move.is_certain:
        return (
            f"{problem}. The member's address has changed: set driver_config.update_peer_urls: true, or run: {command}"
        )
    return f"{problem}: {check}. If the member's address has changed, run: {command}"


def _nodes_without_peer_url(
    missing: list[Node], snapshot: Snapshot, layout: MemberUrlGuesser
) -> Iterator[tuple[str, Refusal]]:
    """Yield ``(name, reason)`` for each desired node that cannot be added because it has no usable peer URL."""
    for node in missing:
        hosts = [one.host for one in node_peer_addresses(node, layout.config)] or [node_host(node)]
        problem = _describe_local_peer_url(hosts, snapshot, layout)
        try:
            layout.peer_urls(node)
        except ValueError as error:
            problem = problem or str(error)
        if problem:
            yield node.name, Refusal(problem, Reason.PEER_URL)


def _is_local(member: Member) -> bool:
    return bool(member.peers) and all(map(is_loopback_host, hosts_in_urls(member.peers)))


def _describe_local_peer_url(hosts: Sequence[str], snapshot: Snapshot, layout: MemberUrlGuesser) -> str:
    """Return a message if a new member on these hosts cannot reach a member, because its peer URL is on loopback."""
    for node, member in layout.examples:
        if all(is_beyond_reach_of(host, hosts_in_urls(member.peers)) for host in hosts):
            url = layout.guess_external_peer_url(node, member)
            if url:
                command = format_etcdctl(snapshot, layout.config, "member", "update", member.id, f"--peer-urls={url}")
                return (
                    f"no other host can join, because the peer URL of {node.name} is {','.join(member.peers)}, on "
                    f"loopback. Make sure that {node.name} listens for peers at {url} (listen-peer-urls), and then "
                    f"run: {command}"
                )
    return ""


def _describe_twins(snapshot: Snapshot) -> str:
    revisions = ", ".join(f"{name} has revision {snapshot.reports[name].revision}" for name in snapshot.twins)
    cause = f"{revisions} (1 means no writes)"
    if any(map(_is_local, snapshot.main.members)) and len(snapshot.main.members) == 1:
        cause += (
            ". Each was first started as a cluster of its own, as Debian's package does when it is installed, and "
            "etcd has ignored initial-cluster since"
        )
    return snapshot.describe_twins(cause)


def _describe_split_brain(snapshot: Snapshot) -> str:
    """Return a message if two parts of the cluster commit requests, and one does not list the other's leader."""
    names = {**snapshot.member_names_by_id, **{one.id: name for name, one in snapshot.foreign_nodes.items()}}
    proven = [
        report
        for report in (*snapshot.responding_reports.values(), *snapshot.foreign_nodes.values())
        if report.proven and report.cluster == snapshot.main.cluster and report.leader in report.member_ids
    ]
    for one, other in permutations(proven, 2):
        if one.leader not in other.member_ids:
            return (
                f"{names[one.id]} and {names[other.id]} have different leaders and both accept writes, as after a "
                f"start of {names[other.id]} with --force-new-cluster. Save a snapshot of each, and stop the members "
                "whose data you do not want to keep. The cluster then lacks every write that only they have"
            )
    return ""


def _why_changes_are_blocked(table: MemberTable, snapshot: Snapshot, disarm: str) -> str:
    if not any(report.proven for report in snapshot.responding_reports.values()):
        return f"etcd cannot commit requests: {describe_responding_voters(table.entries)}. Bring back enough voters"
    damaged = _members_with_alarm("CORRUPT", snapshot)
    if damaged:
        return (
            f"the data of {damaged} differs from the other members' data (CORRUPT). That does not prove which "
            "data is right, so save a snapshot of each member before you replace any. No member is added or removed "
            f"until the data is repaired and you have run: {disarm}"
        )
    reports = {snapshot.member_names_by_id[key]: one for key, one in snapshot.responding_reports.items() if one.proven}
    if any(one.has_diverged for one in snapshot.responding_reports.values()):
        revisions = ", ".join(f"{name} has revision {reports[name].revision}" for name in sorted(reports))
        return (
            f"the members hold different data: the revision went backwards between linearizable reads ({revisions}). "
            "No member is added, removed or stopped. Save a snapshot of each member, and restore the right one"
        )
    return ""


def _unsupported_version_message(snapshot: Snapshot) -> str:
    for report in snapshot.responding_reports.values():
        version = report.details.version
        if version and not version.startswith(_SUPPORTED_VERSIONS):
            return f"a member runs etcd {version}, and this driver is written for etcd 3.4 to 3.7"
    return ""


def _warn_about_stale_options(snapshot: Snapshot, layout: MemberUrlGuesser, nodes: Mapping[str, Node]) -> Iterator[str]:
    """Yield a note for each entry of the options ``lost`` and ``peer_addresses`` that is unused."""
    if unknown := sorted(snapshot.lost - snapshot.main.member_ids):
        yield (
            f"driver_config.lost: no member has the id {', '.join(unknown)}, as is normal once that member has been "
            "removed. Delete the id from the option"
        )
    unlisted = sorted(set(map(str, layout.config["peer_addresses"] or ())) - nodes.keys())
    if unlisted:
        yield f"driver_config.peer_addresses: discovery found no node named {', '.join(unlisted)}"


def _describe_full_database(snapshot: Snapshot, disarm: str) -> str:
    full = _members_with_alarm("NOSPACE", snapshot)
    remedy = f"{FREE_SPACE}, and then run: {disarm}"
    problem = f"etcd refuses all writes, because the database of {full} has reached its quota (NOSPACE)"
    return f"{problem}: {remedy}" if full else ""


def _members_with_alarm(kind: str, snapshot: Snapshot) -> str:
    alarms = snapshot.main.alarms
    return ", ".join(
        sorted(snapshot.member_names_by_id.get(alarm.member, "a member") for alarm in alarms if alarm.kind == kind)
    )
