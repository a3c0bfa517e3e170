# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats results for monitoring systems: one line and one exit code per topology, as text or JSON."""

import json
from collections.abc import Collection, Sequence
from typing import Any, NamedTuple

from ...module_utils._io.text import make_printable, truncate
from ...module_utils._model.findings import Code
from ...module_utils._model.reasons import GOOD_STATES, STATE_UNKNOWN, Verdict
from .details import problem_messages
from .findings import Message, format_omitted
from .lines import TableLine
from .summary import summarize_cluster
from .topology_result import TopologyResult, latest_results_by_name
from .words import BAD, GOOD, WARN, topology_status

OK, NOT_WHOLE, UNDETERMINED = 0, 2, 4
"""The exit codes. Ansible exits with 2 if a host failed and with 4 if a host is unreachable, which takes precedence."""
_LEVELS = {OK: GOOD, NOT_WHOLE: WARN, UNDETERMINED: BAD}
_MAX_LINE_LENGTH = 450
_MAX_PAUSE_LENGTH = 150


class Criteria(NamedTuple):
    """What passes a check.

    ``allow``: the verdicts that count as success, besides the healthy verdict ``whole``.
    ``needs_schedule``: whether a schedule that fails or has stopped fails the check.
    """

    allow: Collection[str] = ()
    needs_schedule: bool = False


_DEFAULTS = Criteria()


def topology_exit_code(result: TopologyResult, criteria: Criteria = _DEFAULTS) -> int:
    """Return the exit code for one topology."""
    passed = NOT_WHOLE if criteria.needs_schedule and result.schedule_findings else OK
    if result.data["unreachable"] or not result.verdict:
        return UNDETERMINED
    if result.verdict in criteria.allow:
        return passed
    if result.verdict in STATE_UNKNOWN or (result.failure and not result.data["failed_on"]):
        return UNDETERMINED
    return passed if result.verdict == Verdict.WHOLE else NOT_WHOLE


def format_check_line(result: TopologyResult) -> str:
    """Return one line with the topology, its verdict, the affected nodes, the causes if they fit, and any pause."""
    schedule = "".join(f", but {Code(one.code).summary}" for one in result.schedule_findings[:1])
    pause = result.memory["paused"] and f" Paused: {truncate(result.memory['paused'], _MAX_PAUSE_LENGTH)}."
    return make_printable(
        f"{result.topology}: {topology_status(result).label}{schedule}: {_fit(result)[0]}{pause or ''}"
    )


def omitted_from_check_line(result: TopologyResult) -> list[str]:
    """Return a warning for each problem that the topology's line omits."""
    return format_omitted(result, *_fit(result)[1])


def _fit(result: TopologyResult) -> tuple[str, list[Message]]:
    """Return the summary with as many problems as fit on one line, and the other problems."""
    summary, problems = summarize_cluster(result), list(problem_messages(result))
    shown: list[Message] = []
    omitted, length = [], len(summary)
    for one in problems:
        if one.further or length + len(f". {one.text}") > _MAX_LINE_LENGTH:
            omitted.append(one)
        else:
            shown.append(one)
            length += len(f". {one.text}")
    # The message of a finding with a template begins with the nodes' state.
    headed = {one.nodes for one in result.unreachable_findings if one.template}
    described = {name for one in shown if tuple(one.nodes) in headed for name in one.nodes}
    # Otherwise the line would begin with the nodes that have the smaller problems.
    if all(one["state"] in GOOD_STATES for name, one in result.nodes.items() if name not in described):
        summary = summarize_cluster(result, omit=described)
    texts = [text.removesuffix(".") for text in (summary, *(one.text for one in shown)) if text]
    return truncate(". ".join(texts or [one.text for one in omitted[:1]]), _MAX_LINE_LENGTH), omitted


def format_check_lines(results: Sequence[TopologyResult], criteria: Criteria = _DEFAULTS) -> list[TableLine]:
    """Return one line per topology, sorted naturally by name."""
    return [
        TableLine(format_check_line(result), _LEVELS[topology_exit_code(result, criteria)])
        for result in latest_results_by_name(results)
    ]


def format_check_json(results: Sequence[TopologyResult], criteria: Criteria, time: str) -> str:
    """Return the check's outcome as JSON, with the overall exit ``code`` and the details of each topology."""
    ordered = latest_results_by_name(results)
    codes = [topology_exit_code(result, criteria) for result in ordered]
    content = {
        "time": time,
        "code": max(codes, default=OK),
        "topologies": {
            result.topology: _topology_entry(result, code) for result, code in zip(ordered, codes, strict=False)
        },
    }
    return f"{json.dumps(content, indent=2)}\n"


def _topology_entry(result: TopologyResult, code: int) -> dict[str, Any]:
    counts = result.counts if result.has_desired_nodes else None
    return {
        "code": code,
        "verdict": result.verdict or None,
        "text": _fit(result)[0],
        "failure": result.failure or None,
        "desired": counts.expected if counts else None,
        "joined": counts.connected if counts else None,
        "islands": len(result.islands) if result.has_queried_members else None,
        "unreachable": dict(result.unreachable),
        "refused": len(result.refused) if result.has_queried_members else None,
        "schedule": "; ".join(one.cause for one in result.schedule_findings) or None,
        "read": result.data["time"] or None,
    }
