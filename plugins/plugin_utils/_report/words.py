# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The status of a cluster, in a word and in a sentence."""

from __future__ import annotations

from collections.abc import Sized
from typing import NamedTuple

from ...module_utils._model.reasons import STATE_UNKNOWN, Reason, Verdict
from ...module_utils._results.causes import causes
from .reading import TopologyReading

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


def sentence_of(reading: TopologyReading) -> str:
    """The most important facts behind the status, as a sentence."""
    status = status_of(reading)
    if status == HOST_UNREACHABLE:
        return f"Ansible could not reach the host that works on this topology, so nothing is known: {reading.failure}"
    if not reading.was_read and (reading.failure or status in (STATUSES[Verdict.DISCOVERY_FAILED], RUN_FAILED)):
        return f"Nothing is known of the cluster: {reading.failure or '; '.join(reading.reasons)}"
    if status == STATUSES[Verdict.NO_NODE_ANSWERS]:
        return f"{count(reading.desired, 'desired node')}, and none of them gave an answer{_causes(reading)}."
    if status == STATUSES[Verdict.EMPTY]:
        known = f"{count(reading.members, 'member')} known" if reading.members else "there was no node to ask"
        return f"The source lists no node; {known}."
    parts = [_shape(reading)]
    if reading.missing_links:
        parts.append(count(reading.missing_links, "missing link"))
    if reading.unreachable:
        parts.append(f"{len(reading.unreachable)} unreachable")
    if reading.undesired:
        parts.append(f"{len(reading.undesired)} not desired")
    text = f"{', '.join(parts)}."
    return f"{text} The run failed: {reading.failure}" if reading.failure and not reading.failed_on else text


def _causes(reading: TopologyReading) -> str:
    """Why nodes gave no answer; how many have the same cause is said where there are several."""
    found = sorted(causes(reading.unreachable), key=lambda cause: -len(cause[0]))
    told = [f"{cause} ({count(names, 'node')})" if len(found) > 1 else cause for names, cause in found[:_MOST_CAUSES]]
    more = f"; and {count(len(found) - len(told), 'other cause')}" if len(found) > len(told) else ""
    return f": {'; '.join(told)}{more}" if told else ""


def _shape(reading: TopologyReading) -> str:
    members = count(reading.members, "member")
    if len(reading.islands) > 1:
        sizes = ", ".join(str(len(island)) for island in reading.islands[:8])
        more = ", …" if len(reading.islands) > 8 else ""
        return f"{members} in {len(reading.islands)} islands ({sizes}{more})"
    linked = ", each linked with all others" if reading.converged and not reading.missing_links else ""
    return f"{members} in one island{linked}" if reading.members else "no member"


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
    Reason.ISLAND: "its island is joined to the largest one",
    Reason.LAST_COPY: "nobody else has some of its data, which would be lost",
    Reason.MAX_PRUNE: "too many nodes would go at once, so none goes",
    Reason.MIN_NODES: "too few members would be left, so none goes",
    Reason.MIN_TOLERANCE: "too few more members could fail without it",
    Reason.MISSING: "the link is missing",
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
