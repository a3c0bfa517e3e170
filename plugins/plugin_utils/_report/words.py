# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The status of a cluster, in a word and in a sentence."""

from __future__ import annotations

from collections.abc import Sized
from typing import NamedTuple

from ansible_collections.selfheal.cluster.plugins.module_utils._planner import verdict
from ansible_collections.selfheal.cluster.plugins.module_utils._results.causes import causes
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.reading import TopologyReading

BAD, WARN, NOTICE, GOOD = "bad", "warn", "notice", "good"
_MOST_CAUSES = 3


class Status(NamedTuple):
    """``rank``: the lower, the worse. ``level`` is one of the four above."""

    rank: int
    level: str
    label: str


HOST_UNREACHABLE = Status(0, BAD, "unreachable for Ansible")
RUN_FAILED = Status(3, BAD, "run failed")
STATUSES = {
    verdict.DISCOVERY_FAILED: Status(1, BAD, "discovery failed"),
    verdict.NO_NODE_ANSWERS: Status(2, BAD, "no node answers"),
    verdict.EMPTY: Status(4, WARN, "empty"),
    verdict.PARTITIONED: Status(5, BAD, "partitioned"),
    verdict.NO_QUORUM: Status(6, BAD, "no quorum"),
    verdict.SPLIT: Status(7, BAD, "split"),
    verdict.CHANGING: Status(8, NOTICE, "changing"),
    verdict.NOT_WHOLE: Status(9, WARN, "not whole"),
    verdict.WHOLE: Status(10, GOOD, "whole"),
}
"""The status of each verdict."""


def status_of(reading: TopologyReading) -> Status:
    """The verdict's. It is bad where the run failed for another reason than what the verdict says already."""
    if reading.host_unreachable:
        return HOST_UNREACHABLE
    status = STATUSES.get(reading.verdict, RUN_FAILED)
    if reading.failure and reading.verdict not in verdict.UNTOLD and not reading.failed_on:
        return status._replace(rank=RUN_FAILED.rank, level=BAD)
    return status


def sentence_of(reading: TopologyReading) -> str:
    """The most important facts behind the status, as a sentence."""
    status = status_of(reading)
    if status == HOST_UNREACHABLE:
        return f"Ansible could not reach the host that works on this topology, so nothing is known: {reading.failure}"
    if not reading.was_read and (reading.failure or status in (STATUSES[verdict.DISCOVERY_FAILED], RUN_FAILED)):
        return f"Nothing is known of the cluster: {reading.failure or '; '.join(reading.reasons)}"
    if status == STATUSES[verdict.NO_NODE_ANSWERS]:
        return f"{count(reading.desired, 'desired node')}, and none of them gave an answer{_causes(reading)}."
    if status == STATUSES[verdict.EMPTY]:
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


REASONS = {
    "protected": "policy.protect names it",
    "paused": "nothing is changed for a time",
    "awaiting_start": "it is on the list of the members, and has to be started",
    "changing": "one change is made after the other, and another one comes first",
    "claimed": "another topology lists it",
    "data": "it has data of its own, which joining would delete",
    "drain": "it runs, and policy.drain does not let it hand over",
    "empty": "the source lists no node, which may be an error of the source",
    "island": "its island is joined to the largest one",
    "last_copy": "nobody else has some of its data, which would be lost",
    "max_prune": "too many nodes would go at once, so none goes",
    "min_nodes": "too few members would be left, so none goes",
    "min_tolerance": "too few more members could fail without it",
    "missing": "the link is missing",
    "no_answer": "it accepts no call, or no member answers that could do it",
    "no_memory": "members of such a cluster are removed only by runs that have a memory",
    "no_quorum": "most voters do not agree, or would not without it",
    "no_scope": "policy.scope does not say which nodes may be pruned",
    "not_desired": "discovery does not list it",
    "not_ready": "discovery lists it as not ready",
    "other_cluster": "it is a member of another cluster",
    "other_membership": "the members keep a member table, so a link does not decide who is a member",
    "other_version": "it has another series of the software than the cluster",
    "other_name": "discovery lists this node by another name",
    "out_of_scope": "it is outside the scope of this topology",
    "partial": "the discovery is partial, so its absence proves nothing",
    "partitioned": "members of one cluster disagree on who is in it and runs, so no node joins or goes",
    "prune_live": "it runs, so the source may lack it; policy.prune_live allows to prune it all the same",
    "prune_off": "policy.prune is false",
    "rejoin": "it leaves and rejoins, since no link can be added alone",
    "split": "it is in another cluster, and joining would delete its data",
    "terminating": "it is stopping",
    "too_few_desired": "the source lists less than most of the voters",
    "unauthoritative": "the strategy cannot list every node",
    "samples": "the source answers with samples of its list, which do not prove that a node is gone",
    "not_yet": "it has not been missing for long enough (policy.absent_for)",
    "still_running": "the source does not list it, but its pod runs or waits to start",
    "unidentified": "it may be a desired node that gives no answer",
    "unknown": "an earlier change may still be carried out",
    "unseen": "another node that the source lists gives no answer, and may be the cluster to join",
    "unstarted": "it was added and has never started",
    "unconfirmed": "further discoveries have to confirm it; a converging run makes them",
    "unsteady": "links keep missing, or a member is neither in nor out: look for members that refuse each other",
}
"""Explanations of the reasons in plans and refusals."""


def because(reason: str) -> str:
    return f"{reason}: {REASONS[reason]}" if reason in REASONS else reason
