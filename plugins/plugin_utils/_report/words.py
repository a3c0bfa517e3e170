# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The status labels, the words on a quorum and the reason explanations that all reports share."""

from collections.abc import Mapping, Sized
from typing import NamedTuple

from ...module_utils._model.reasons import STATE_UNKNOWN, Reason, Role, Verdict
from ...module_utils._model.roster import DROPPED, MEMBER_EVENTS, SCHEDULE
from ...module_utils._model.trouble import TROUBLE_EVENTS
from .topology_result import MemberList, TopologyResult

BAD, WARN, NOTICE, GOOD = "bad", "warn", "notice", "good"


class Status(NamedTuple):
    """A status label with its severity. A lower ``rank`` is worse. ``level`` is BAD, WARN, NOTICE or GOOD."""

    rank: int
    level: str
    label: str


HOST_UNREACHABLE = Status(0, BAD, "unreachable for Ansible")
RUN_FAILED = Status(3, BAD, "run failed")
STATUSES: dict[str, Status] = {
    Verdict.DISCOVERY_FAILED: Status(1, BAD, "discovery failed"),
    Verdict.NO_NODE_ANSWERS: Status(2, BAD, "no node answers"),
    Verdict.EMPTY: Status(4, WARN, "empty"),
    Verdict.PARTITIONED: Status(5, BAD, "partitioned"),
    Verdict.NO_QUORUM: Status(6, BAD, "no quorum"),
    Verdict.SPLIT: Status(7, BAD, "split"),
    Verdict.CHANGING: Status(8, NOTICE, "changing"),
    Verdict.NOT_WHOLE: Status(9, WARN, "not whole"),
    Verdict.WHOLE: Status(10, GOOD, "whole"),
}
"""The status of each verdict."""


def topology_status(result: TopologyResult) -> Status:
    """Return the status to display for a topology's verdict.

    The severity is raised to BAD if the run failed for a reason other than the verdict.
    """
    if result.data["unreachable"]:
        return HOST_UNREACHABLE
    status = STATUSES.get(result.verdict, RUN_FAILED)
    if result.failure and result.verdict not in STATE_UNKNOWN and not result.data["failed_on"]:
        return status._replace(rank=RUN_FAILED.rank, level=BAD)
    return status


def describe_quorum(result: TopologyResult, table: MemberList) -> Status:
    """Return a line on the cluster's leader, its quorum and the failures that it tolerates.

    The running voters are counted only if they are not the connected nodes of the summary.
    """
    quorum, votes = _format_quorum(table), (table.running_voter_count, len(table.voters))
    noun = "voter" if quorum and _has_leader(table) else "member"
    running = "" if votes == result.counts else f"{votes[0]} of {format_count(votes[1], noun)} running"
    leader = table.data["leader"] and f"leader {result.display_name(table.data['leader'])}"
    facts = ", ".join(filter(None, (table.display.summary or running, leader, quorum and f"quorum {quorum}")))
    outlook = describe_outlook(table)
    return outlook._replace(label=f"{facts}: {outlook.label}" if facts else outlook.label)


def _format_quorum(table: MemberList) -> str:
    """Return the size of the quorum, with its unit if votes are weighted. It is empty in a system without votes."""
    quorum = table.data["quorum"]
    if not quorum:
        return ""
    return format_count(quorum, "vote") if table.is_weighted else str(quorum)


def describe_outlook(table: MemberList) -> Status:
    """Return how many failures the cluster tolerates, or which outage it has."""
    if table.display.outage:
        return Status(0, BAD, table.display.outage)
    if table.data["tolerance"] < 0 and table.data["quorum"]:
        return Status(0, BAD, "the quorum is lost")
    if _has_leader(table) and not table.data["leader"]:
        return Status(0, BAD, "no leader can commit a write")
    if table.data["tolerance"] == 0:
        return Status(0, WARN, "no further failure is tolerated")
    return Status(0, GOOD, f"{format_count(table.data['tolerance'], 'failure')} tolerated")


def describe_stop_reason(reason: str, table: MemberList | None) -> str:
    """Return why a member may not stop. In a cluster that has its quorum, ``no_quorum`` would read as an outage."""
    if reason != Reason.NO_QUORUM or not table:
        return reason
    if describe_outlook(table).level == BAD:
        return reason if table.data["quorum"] else "no leader"
    if not table.data["quorum"]:
        return "replicas behind"
    return "needed for quorum" if table.data["tolerance"] == 0 else "quorum at risk"


def _has_leader(table: MemberList) -> bool:
    return not table.display.summary and all(member["role"] != Role.MEMBER for member in table.members)


def format_count(items: Sized | int, singular: str) -> str:
    number = items if isinstance(items, int) else len(items)
    return f"{number:,} {singular}{'' if number == 1 else 's'}"


REASONS: dict[str, str] = {
    Reason.PROTECTED: "the node matches policy.protect",
    Reason.PAUSED: "this waits until the pause ends",
    Reason.AWAITING_START: "the node was added to the member list and must now be started",
    Reason.BLOCKED: "the program of the driver external reports that no member may stop now",
    Reason.CANNOT_RETURN: "with its present settings, the member would not rejoin after a restart",
    Reason.CHANGING: "membership changes are made one at a time, and another change must finish first",
    Reason.CLAIMED: "another topology lists the node",
    Reason.DATA: "the change would lose data, or leave it on a node that cannot serve it",
    Reason.DRAIN: "the member is running, and policy.drain is false",
    Reason.EMPTY: "the source lists no nodes, which may mean that the source is faulty",
    Reason.GUEST: "the node runs, and this state has never seen it listed",
    Reason.HANDOVER: "the member has left the source, and stays linked for policy.handover_for",
    Reason.HELD: "this step did harm in an earlier run",
    Reason.ISLAND: "the node is not connected to the largest group of members",
    Reason.LAST_COPY: "removing the member could lose data that has too few replicas on other members",
    Reason.MAINTENANCE: "a member is in maintenance",
    Reason.MAX_PRUNE: "more members would be removed than policy.max_prune allows, so none is removed",
    Reason.MIN_NODES: "fewer members or primaries would remain than the options require",
    Reason.MIN_TOLERANCE: "the cluster would tolerate fewer failures than the policy or the servers' settings require",
    Reason.MISSING: "the link is missing",
    Reason.NEVER_LISTED: "the schedule's node list may be older than this member",
    Reason.NEW_CLUSTER: "the listed nodes belong to a different cluster than in earlier runs",
    Reason.NO_ANSWER: "the node is unreachable, or the members needed for the change are unreachable",
    Reason.NO_MEMORY: "the change needs stored state that is usable and lasts (option memory)",
    Reason.NO_CLUSTER: "none of the listed nodes belongs to a cluster; set driver_config.create to form one",
    Reason.NO_PATH: "the node and a member cannot reach each other, so connecting could split the cluster",
    Reason.NO_QUORUM: "the cluster has no quorum, or would lose it with this change",
    Reason.NO_SCOPE: "policy.scope is not set, so no node may be pruned",
    Reason.NOT_DESIRED: "the source does not list the node",
    Reason.NOT_READY: "the source lists the node as not ready, or the node is short of memory or disk space",
    Reason.OTHER_CLUSTER: "the node is a member of another cluster",
    Reason.OTHER_MEMBERSHIP: "the cluster stores its own member list, which changing links does not update",
    Reason.OTHER_VERSION: "the node's release series or modules differ from the cluster's",
    Reason.OTHER_NAME: "the source lists this node under another name",
    Reason.OUT_OF_SCOPE: "the node is outside policy.scope",
    Reason.OWNS_SLOTS: "the dead primary still owns slots, because its replica has not taken over yet",
    Reason.PARTIAL: "the discovery is partial, so an unlisted node may still belong to the cluster",
    Reason.PARTITIONED: "the members disagree about the membership, so no node is added or removed",
    Reason.PEER_URL: "the node's peer URL is unknown, already in use, or unreachable from the other members",
    Reason.PRUNE_LIVE: "the node is running, so the source may be wrong (policy.prune_live)",
    Reason.PRUNE_OFF: "policy.prune is false",
    Reason.RECONNECTS: "the node reconnects by itself, so it is not disconnected",
    Reason.REJOIN: "the node must leave and rejoin the cluster, because missing links cannot be added individually",
    Reason.REPAIR: "a fault or an interrupted change needs a repair that the cluster does not make by itself",
    Reason.SPLIT: "the node is in another cluster, and joining would delete its data",
    Reason.SUPERSEDED: "another copy of the project has a different node list",
    Reason.TERMINATING: "the node is stopping",
    Reason.TOO_FEW_DESIRED: "the source lists at most half of the voting members, so it may describe another cluster",
    Reason.UNAUTHORITATIVE: "this discovery strategy can miss running nodes, so an unlisted node may still exist",
    Reason.SAMPLES: "the source returns only a subset of the nodes per query, so an unlisted node may still exist",
    Reason.NOT_NAMED: "the run removes only the members that converge_remove names",
    Reason.NOT_YET: "the node has not been missing for long enough (policy.absent_for)",
    Reason.STILL_RUNNING: "the source does not list the node, but its pod is running or pending",
    Reason.UNIDENTIFIED: "a listed node is unreachable and cannot be identified, so it may be this same member",
    Reason.UNKNOWN: "an earlier change has an unknown outcome and may still take effect",
    Reason.UNPLACED: "a name in policy.protect matches no known node, and may mean this member",
    Reason.UNSEEN: "another listed node is unreachable and may already belong to an existing cluster",
    Reason.UNSUPPORTED: "the driver or its program cannot make this change",
    Reason.UNSTARTED: "the member was added but has never started",
    Reason.UNCONFIRMED: "the source must be polled again to confirm that the node is gone; a converge run does this",
    Reason.UNSTEADY: "links keep breaking (members may be rejecting each other), or a membership change is unfinished",
}
"""Explanations of the reasons in plans and refusals."""


def describe_reason(reason: str) -> str:
    return f"{reason}: {REASONS[reason]}" if reason in REASONS else reason


def describe_origin(event: Mapping[str, object]) -> str:
    """Return who caused an event of the history."""
    host = str(event["run"]).partition("@")[2]
    if event.get("by"):
        origin = f"by {'the schedule' if event['by'] == SCHEDULE else 'a person'} on {host}"
        return origin if event["node"] else f"started {origin}"
    is_observed = event["event"] in (*MEMBER_EVENTS, *TROUBLE_EVENTS, DROPPED, "verdict_changed")
    return "observed" if is_observed else f"by a run on {host}"
