# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selects the messages that explain a topology's verdict, for the terminal, the health check and the page."""

from collections.abc import Iterator
from itertools import islice

from ...module_utils._io.secrets import mask_tracked_secrets
from ...module_utils._model.findings import Code
from ...module_utils._model.reasons import Reason, Verdict
from . import findings
from .findings import Message
from .markup import format_time
from .topology_result import TopologyResult
from .words import describe_quorum, describe_stop_reason, format_count

_MAX_REASONS = 3


def problem_messages(result: TopologyResult, with_quorum: bool = True) -> Iterator[Message]:
    """Yield why the run failed, and why the cluster is not whole.

    :param with_quorum: whether to report a cluster that tolerates no further failure.
    """
    # If no node answers, the messages about the nodes replace the run's error.
    failure = "" if result.verdict == Verdict.NO_NODE_ANSWERS and result.unreachable else result.brief_failure
    if failure:
        first, *further = mask_tracked_secrets(failure).splitlines()
        has_command = any(one.code == Code.STEP_DID_HARM for one in result.findings)
        yield Message(first, further=further) if has_command else Message("; ".join((first, *further)))
    if with_quorum and result.table and result.table.data["tolerance"] < 1 and len(result.table.voters) > 2:
        yield Message(describe_quorum(result, result.table).label)
    yield from _first_reasons(result)
    yield from findings.unreachable_problems(result, not failure)
    yield from islice(findings.apart_problems(result), _MAX_REASONS)
    if unready := result.data["not_ready"]:
        names = result.abbreviate_display_names(unready)
        yield Message(f"left out as not ready (see config.include_not_ready): {names}", unready)
    yield from findings.refusal_problems(result)
    yield from findings.schedule_problems(result)


def notice_messages(result: TopologyResult) -> Iterator[Message]:
    """Yield what holds back changes or restarts without being a fault: a pause, holds, a maintenance or the lock."""
    if result.memory["paused"]:
        yield Message(f"paused: {result.memory['paused']}")
    if not any(event["event"] == "held" for event in result.data["events"]):  # otherwise the failure has the same facts
        yield from findings.describe_holds(result)
    for name, answer in result.data["ok_to_stop"].items():
        if until := answer["maintenance_until"]:
            yield Message(f"{result.display_name(name)} is in maintenance until {format_time(until)}")
    # If the cluster is not whole, the problems already show the cause.
    if result.verdict == Verdict.WHOLE and len(result.data["ok_to_stop"]) > 1:
        yield from map(Message, _explain_stop_blockers(result) if result.table else describe_stop_blockers(result))
    if result.data["changing"]:
        yield Message(f"being changed by {result.data['changing']}")


def _first_reasons(result: TopologyResult) -> Iterator[Message]:
    """Yield the first problems of the source or the cluster, and any that causes a refusal. Count the others."""
    pairs, omitted = zip(findings.find_cluster_problems(result), findings.reason_problems(result), strict=True), 0
    for number, (finding, message) in enumerate(pairs):
        if number < _MAX_REASONS or finding.is_table_blocker or finding.template:
            yield message
        else:
            omitted += 1
    if omitted:
        yield Message(f"and {format_count(omitted, 'more reason')}, which status shows with -v")


def describe_stop_blockers(result: TopologyResult) -> Iterator[str]:
    """Yield the members that are not safe to stop, grouped by reason code."""
    blocked = {name: why["reason"] for name, one in result.data["ok_to_stop"].items() for why in one["reasons"][:1]}
    for reason in sorted(set(blocked.values())):
        names = result.abbreviate_display_names(name for name in blocked if blocked[name] == reason)
        yield f"may not stop: {names} ({describe_stop_reason(reason, result.table)})"


def _explain_stop_blockers(result: TopologyResult) -> Iterator[str]:
    """Yield one member's cause and remedy for each reason code. A maintenance has a line of its own."""
    lines: dict[str, str] = {}
    for name, answer in result.data["ok_to_stop"].items():
        for why in answer["reasons"][:1]:
            if why["reason"] != Reason.MAINTENANCE and why["detail"]:
                lines.setdefault(why["reason"], f"{result.display_name(name)} may not stop: {why['detail']}")
    return iter(lines.values())
