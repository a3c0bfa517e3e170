# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The status of a cluster, in a word and in a sentence."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sized
from typing import NamedTuple

from ...module_utils._model.member_table import RUNS, UNSTARTED
from ...module_utils._model.reasons import STATE_UNKNOWN, Operation, Reason, Role, Verdict
from ...module_utils._results.causes import causes
from .reading import UNDER_WAY, ActionRow, MemberList, TopologyReading

BAD, WARN, NOTICE, GOOD = "bad", "warn", "notice", "good"
_MOST_CAUSES = 3


class Status(NamedTuple):
    """``rank``: the lower, the worse. ``level`` is one of the four above."""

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


def status_of(reading: TopologyReading) -> Status:
    """The verdict's. It is bad where the run failed for another reason than what the verdict says already."""
    if reading.host_unreachable:
        return HOST_UNREACHABLE
    status = STATUSES.get(reading.verdict, RUN_FAILED)
    if reading.failure and reading.verdict not in STATE_UNKNOWN and not reading.failed_on:
        return status._replace(rank=RUN_FAILED.rank, level=BAD)
    return status


def sentence_of(reading: TopologyReading, with_causes: bool = True) -> str:
    """Describe the cluster and name the nodes at fault.

    :param with_causes: whether to add why nodes are unreachable.
    """
    status = status_of(reading)
    if status == HOST_UNREACHABLE:
        return f"Ansible could not reach the host that works on this topology, so nothing is known: {reading.failure}"
    if not reading.was_read and (reading.failure or status in (STATUSES[Verdict.DISCOVERY_FAILED], RUN_FAILED)):
        return f"Nothing is known of the cluster: {reading.failure or '; '.join(reading.reasons)}"
    if status == STATUSES[Verdict.NO_NODE_ANSWERS]:
        return f"No node answers ({len(reading.desired)} desired). {_unreachable(reading, with_causes)}".rstrip()
    if status == STATUSES[Verdict.EMPTY]:
        known = f"{count(reading.members, 'member')} known" if reading.members else "there was no node to ask"
        return f"The source lists no node; {known}."
    shape = quorum_of(reading, reading.table).label if reading.table else _shape(reading)
    faults = (f"{label}: {reading.few(names)}." for label, names in _faults(reading) if names)
    text = " ".join(filter(None, (f"{shape}.", *faults, _unreachable(reading, with_causes))))
    return f"{text} The run failed: {reading.failure}" if reading.failure and not reading.failed_on else text


def quorum_of(reading: TopologyReading, table: MemberList) -> Status:
    """Describe the quorum of a member table. No tolerance for a further failure is a warning."""
    has_leader = all(member.role != Role.MEMBER for member in table.members)
    running = f"{table.running} of {count(table.voters, 'voter' if has_leader else 'member')} running"
    if table.tolerance < 0:
        level, outlook = BAD, "the quorum is lost"
    elif has_leader and not table.leader:
        level, outlook = BAD, "there is no leader"
    elif table.tolerance == 0:
        level, outlook = WARN, "no further failure is tolerated"
    else:
        level, outlook = GOOD, f"{count(table.tolerance, 'failure')} tolerated"
    leader = f", leader {reading.display_name(table.leader)}" if table.leader else ""
    return Status(0, level, f"{running}{leader}, quorum {table.quorum}: {outlook}")


def _faults(reading: TopologyReading) -> Iterator[tuple[str, Iterable[str]]]:
    """Yield each kind of fault with its nodes, apart from unreachable ones."""
    outsiders = set(reading.outsiders) - reading.unreachable.keys()
    if reading.table:
        members = reading.table.members
        stopped = {one.name for one in members if one.state not in (RUNS, UNSTARTED)} - reading.unreachable.keys()
        yield "Not a member", reading.outsiders
        yield "Not started", {one.name for one in members if one.state == UNSTARTED}
        yield "Not yet promoted", {one.name for one in members if one.state == RUNS and not one.votes}
        yield "Cut off", stopped & reading.views.keys()
        yield "Not running", stopped - reading.views.keys()
        yield (
            "Lacks replicas",
            {row.node for row in (*(reading.plan or ()), *reading.refused) if row.operation == Operation.ADD_REPLICA},
        )
    elif not reading.keeps_table:
        answering = set(reading.islands[0] if reading.islands else ()) - reading.unreachable.keys()
        yield "Outside the largest island", outsiders
        yield "Missing links between", {name for link in reading.missing(answering) for name in link}
    yield "Not desired", reading.undesired


def _unreachable(reading: TopologyReading, with_causes: bool) -> str:
    """Name the unreachable nodes by cause."""
    problems = reading.unreachable
    if not problems:
        return ""
    found = sorted(causes(problems), key=lambda cause: -len(cause[0]))
    if not with_causes or len(found) > _MOST_CAUSES:
        return f"Unreachable: {reading.few(problems)}."
    groups = ((reading.few(names), cause) for names, cause in found)
    texts = (cause if cause.startswith(f"{names} ") else f"{names} ({cause})" for names, cause in groups)
    return f"Unreachable: {'; '.join(texts)}."


def _shape(reading: TopologyReading) -> str:
    if reading.keeps_table:
        return "The member list is unknown"
    members = count(reading.members, "member")
    missing = f", {count(reading.missing_links, 'missing link')}" if reading.missing_links else ""
    if len(reading.islands) > 1:
        sizes = ", ".join(str(len(island)) for island in reading.islands[:8])
        more = ", …" if len(reading.islands) > 8 else ""
        return f"{members} in {len(reading.islands)} islands ({sizes}{more}){missing}"
    linked = ", each linked with all others" if reading.converged and not reading.unreachable else ""
    return f"{members} in one island{missing or linked}" if reading.members else "no member"


def done_verb(row: ActionRow, would: bool = False) -> str:
    """Return the verb for a change that was made, or would be made."""
    if would:
        return f"would {row.verb.infinitive}"
    return f"began to {row.verb.infinitive}" if row.detail == UNDER_WAY else row.verb.past


def count(things: Sized | int, singular: str) -> str:
    number = things if isinstance(things, int) else len(things)
    return f"{number:,} {singular}{'' if number == 1 else 's'}"


REASONS: dict[str, str] = {
    Reason.PROTECTED: "policy.protect names it",
    Reason.PAUSED: "nothing is changed for a time",
    Reason.AWAITING_START: "it is on the list of the members, and has to be started",
    Reason.CHANGING: "one change is made after the other, and another one comes first",
    Reason.CLAIMED: "another topology lists it",
    Reason.DATA: "it has data of its own, which joining would delete",
    Reason.DRAIN: "it runs, and policy.drain does not let it hand over",
    Reason.EMPTY: "the source lists no node, which may be an error of the source",
    Reason.ISLAND: "it is joined to the largest part of the cluster",
    Reason.LAST_COPY: "nobody else has some of its data, which would be lost",
    Reason.MAX_PRUNE: "too many nodes would go at once, so none goes",
    Reason.MIN_NODES: "too few members would be left, so none goes",
    Reason.MIN_TOLERANCE: "too few more members could fail without it",
    Reason.MISSING: "the link is missing",
    Reason.NEW_CLUSTER: "this is not the cluster that earlier runs saw",
    Reason.NO_ANSWER: "it accepts no call, or no member answers that could do it",
    Reason.NO_MEMORY: "members of such a cluster are removed only by runs that have a memory",
    Reason.NO_QUORUM: "most voters do not agree, or would not without it",
    Reason.NO_SCOPE: "policy.scope does not say which nodes may be pruned",
    Reason.NOT_DESIRED: "discovery does not list it",
    Reason.NOT_READY: "discovery lists it as not ready",
    Reason.OTHER_CLUSTER: "it is a member of another cluster",
    Reason.OTHER_MEMBERSHIP: "the members keep a member table, so a link does not decide who is a member",
    Reason.OTHER_VERSION: "it has another series of the software than the cluster",
    Reason.OTHER_NAME: "discovery lists this node by another name",
    Reason.OUT_OF_SCOPE: "it is outside the scope of this topology",
    Reason.PARTIAL: "the discovery is partial, so its absence proves nothing",
    Reason.PARTITIONED: "members of one cluster disagree on who is in it and runs, so no node joins or goes",
    Reason.PRUNE_LIVE: "it runs, so the source may lack it; policy.prune_live allows to prune it all the same",
    Reason.PRUNE_OFF: "policy.prune is false",
    Reason.REJOIN: "it leaves and rejoins, since no link can be added alone",
    Reason.SPLIT: "it is in another cluster, and joining would delete its data",
    Reason.TERMINATING: "it is stopping",
    Reason.TOO_FEW_DESIRED: "the source lists less than most of the voters",
    Reason.UNAUTHORITATIVE: "the strategy cannot list every node",
    Reason.SAMPLES: "the source answers with samples of its list, which do not prove that a node is gone",
    Reason.NOT_YET: "it has not been missing for long enough (policy.absent_for)",
    Reason.STILL_RUNNING: "the source does not list it, but its pod runs or waits to start",
    Reason.UNIDENTIFIED: "it may be a desired node that gives no answer",
    Reason.UNKNOWN: "an earlier change may still be carried out",
    Reason.UNSEEN: "another node that the source lists gives no answer, and may be the cluster to join",
    Reason.UNSTARTED: "it was added and has never started",
    Reason.UNCONFIRMED: "further discoveries have to confirm it; a converging run makes them",
    Reason.UNSTEADY: "links keep missing, or a member is neither in nor out: look for members that refuse each other",
}
"""Explanations of the reasons in plans and refusals."""


def because(reason: str) -> str:
    return f"{reason}: {REASONS[reason]}" if reason in REASONS else reason
