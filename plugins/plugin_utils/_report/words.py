# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The status labels and the words on a quorum that all reports share."""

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


def describe_origin(event: Mapping[str, object]) -> str:
    """Return who caused an event of the history."""
    host = str(event["run"]).partition("@")[2]
    if event.get("by"):
        origin = f"by {'the schedule' if event['by'] == SCHEDULE else 'a person'} on {host}"
        return origin if event["node"] else f"started {origin}"
    is_observed = event["event"] in (*MEMBER_EVENTS, *TROUBLE_EVENTS, DROPPED, "verdict_changed")
    return "observed" if is_observed else f"by a run on {host}"
