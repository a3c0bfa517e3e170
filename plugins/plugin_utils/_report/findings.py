# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the messages on refused actions, unreachable nodes and discovery problems that all report formats use."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from ...module_utils._io.text import make_printable
from ...module_utils._model.findings import NO_ANSWER_CODES
from ...module_utils._model.reasons import Reason
from ...module_utils._results.operations import verb_for_action
from .markup import format_time
from .topology_result import ActionRow, TopologyResult
from .words import describe_reason


class Finding(NamedTuple):
    """One problem to report.

    ``text``: the full message.
    ``fact``: the key part of the message. If an output already contains this part, the problem counts as reported.
    """

    text: str
    fact: str


def unreachable_findings(result: TopologyResult) -> Iterator[Finding]:
    failed = {one["node"] for one in result.data["steps"] if (one["verb"], one["state"]) == ("connect", "failed")}
    for one in result.unreachable_findings:
        tried = "" if failed.isdisjoint(one.nodes) else " (a member also failed to connect)"
        subject = "no answer from" if one.code in NO_ANSWER_CODES else "cannot query"
        yield Finding(f"{subject} {result.abbreviate_display_names(one.nodes)}: {one.reason}{tried}", one.reason)


def refusal_findings(result: TopologyResult) -> Iterator[Finding]:
    """Yield one message for each reason why actions were refused.

    Refused connects to unreachable nodes are skipped, because those nodes are reported separately.
    """
    changed = {(row.action, row.operation, row.node) for row in result.done}
    groups: dict[tuple[ActionRow, bool], set[str]] = {}
    for row in result.refused:
        if not (row.reason == Reason.NO_ANSWER and row.action == "connect" and row.node in result.unreachable):
            is_again = (row.action, row.operation, row.node) in changed
            groups.setdefault((row._replace(node=""), is_again), set()).add(row.node)
    for (row, is_again), names in sorted(groups.items(), key=lambda group: group[0]):
        why = explain_action(row, result)
        if row.reason == Reason.AWAITING_START:
            yield Finding(f"waiting for {result.abbreviate_display_names(names)} to start: {why}", why)
            continue
        since = min((time for name, time in result.memory["missing"].items() if name in names), default="")
        missing = f" (missing since {format_time(since)})" if since and row.action == "prune" else ""
        missing = "" if "missing since" in why else missing
        subject = f"further changes to {result.abbreviate_display_names(names)} are held back"
        if not is_again:
            subject = f"refused to {row.verb.infinitive} {result.abbreviate_display_names(names)}"
        yield Finding(f"{subject}: {why}{missing}", why)


def describe_holds(result: TopologyResult) -> Iterator[str]:
    for hold in result.memory["holds"]:
        verb = verb_for_action(hold["action"], hold["operation"]).infinitive
        yield f"{verb} {result.abbreviate_display_names(hold['nodes'])}: {hold['detail']}"


def explain_action(row: ActionRow, result: TopologyResult) -> str:
    """Return an action's reason code and its explanation.

    If the action's own detail is missing or is shown elsewhere in the report, the code's standard description is used.
    """
    elsewhere = (result.memory["paused"], *(hold["detail"] for hold in result.memory["holds"]), *result.data["reasons"])
    if not row.detail or row.detail in elsewhere:
        return describe_reason(row.reason)
    return f"{row.reason}: {row.detail}"


def discovery_problem_findings(result: TopologyResult) -> Iterator[Finding]:
    """Yield a message for each discovery problem, unless the run's error message already contains it."""
    for number, reason in enumerate(one for one in result.data["reasons"] if one not in result.failure):
        yield Finding(
            f"the discovery is partial: {reason}" if result.data["status"] == "partial" and not number else reason,
            reason,
        )


def omitted_findings(result: TopologyResult, shown: str) -> Iterator[str]:
    """Yield a warning for each problem that the printed output omits or truncates."""
    words = " ".join(shown.split())

    def findings_missing_from_output(findings: Iterator[Finding]) -> list[str]:
        return [one.text for one in findings if " ".join(make_printable(one.fact).split()) not in words]

    for text in (
        "; ".join(findings_missing_from_output(discovery_problem_findings(result))),
        *findings_missing_from_output(refusal_findings(result)),
        *findings_missing_from_output(unreachable_findings(result)),
    ):
        if text:
            yield make_printable(f"topology {result.topology!r}: {text}")
