# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats all topologies of a run as one terminal table, with their problems listed below it."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

from ...module_utils._io.secrets import mask_tracked_secrets
from ...module_utils._io.text import make_printable, truncate
from ...module_utils._model.member_table import RUNS
from ...module_utils._model.reasons import Operation, Reason, Role, Verdict
from . import findings
from .lines import UNKNOWN, TableLine, align_columns, wrap_text
from .markup import format_time
from .node_lists import node_list_lines
from .places import Place
from .topology_result import ActionRow, TopologyResult, latest_results_by_name, parse_result
from .words import GOOD, describe_quorum, describe_stop_reason, past_tense_verb, topology_status

_HEADINGS = ("TOPOLOGY", "VERDICT", "NODES", "ISLANDS", "UNREACHABLE", "REFUSED", "DONE")
_MAX_REASONS = 3
_MAX_TEXT_LENGTH = 700
"""The maximum length of a failure, cause or reason. A refusal is never truncated, because it may contain a command."""


def format_report_table(
    results: Sequence[TopologyResult],
    would: bool = False,
    width: int = 0,
    is_limited: bool = False,
    locate: Callable[[TopologyResult], Place] = lambda _result: Place(),
) -> list[TableLine]:
    """Return the lists of nodes, the table of topologies, and the details. In a fleet, a whole cluster has no list.

    :param would: whether the run was in check mode, so that its actions were only predicted.
    :param width: the terminal's width, or 0 to turn wrapping off.
    :param is_limited: whether ``--limit`` selected the topologies.
    """
    ordered = latest_results_by_name(results)
    lines: list[TableLine] = []
    listed = set()
    for result in ordered:
        is_wanted = is_limited or len(ordered) == 1 or result.verdict != Verdict.WHOLE
        has_nodes = result.table or (result.has_queried_members and not result.keeps_table)
        if has_nodes and result.plan is not None and is_wanted:  # only an inspection returns a plan
            lines += node_list_lines(result, locate(result), width)
            listed.add(result.topology)
    kinds = {result.keeps_table for result in ordered if result.has_queried_members}
    headings = [heading for heading in _HEADINGS if heading != "ISLANDS" or kinds != {True}]
    rows = align_columns(
        headings, [dict(zip(_HEADINGS, _topology_cells(result, would), strict=False)) for result in ordered]
    )
    lines += map(TableLine, rows, (GOOD, *(topology_status(result).level for result in ordered)), strict=False)
    for result in ordered:
        level = topology_status(result).level
        texts = detail_lines(result, would, with_quorum=result.topology not in listed)
        lines += [TableLine(line, level) for text in texts for line in wrap_text(text, width)]
    return lines


def detail_lines(result: TopologyResult, would: bool = False, with_quorum: bool = False) -> list[str]:
    """Return the messages that are shown below the table for one topology. A refusal may have several lines."""
    texts = _change_and_problem_lines(result, would, with_quorum)
    problems = (*map(findings.Message, texts), *findings.refusal_problems(result), *_shown_reasons(result))
    return [one.format(f"{result.topology}: ") for one in problems]


def diagram_lines(results: Sequence[TopologyResult]) -> Iterator[TableLine]:
    """Yield the text diagram of each cluster, followed by all of its planned and refused actions."""
    for result in latest_results_by_name(results):
        actions = [
            f"{row.verb.infinitive} {result.display_name(row.node)}"
            f"{f' from {result.display_name(row.observer)}' if row.observer else ''}"
            f"{'' if row.operation else f' ({row.reason})'}"
            for row in result.plan or ()
            if row.action != "refuse"
        ]
        for row in result.refusals_to_show:
            when = "once it is confirmed" if row.reason == Reason.UNCONFIRMED else f"is refused ({row.reason})"
            actions.append(f"{row.verb.infinitive} {result.display_name(row.node)} {when}")
        if result.data["picture"]:
            nothing = ["Nothing to do."] if result.data["converged"] and result.plan is not None else []
            stops = (f"may not stop: {text}" for text in _describe_stop_blockers(result))
            lines = (*result.data["picture"], "", *result.data["reasons"], *(actions or nothing), *stops, "")
            yield from (TableLine(make_printable(line)) for line in lines)


def result_text(topology: str, result: Any, check_mode: bool) -> str | list[str]:
    """Return what the role ``converge`` prints: the summary of a run, or the diagram and the plan of an inspection."""
    parsed = parse_result("", result)
    if parsed.plan is None:
        return f"{topology}: {summary_line(parsed, check_mode)}"
    return [line.text for line in diagram_lines([parsed])][:-1]  # the last line is empty


def summary_line(result: TopologyResult, would: bool) -> str:
    """Return one line with the changes that a run made, or would make, and the state of the cluster."""
    data, islands = result.data, len(result.islands)
    if result.keeps_table:
        # A step that several rounds repeat is shown once, with its last state.
        steps = {f"{str(one['operation']).replace('_', ' ')} {one['node']}": one["state"] for one in data["steps"]}
        done = ", ".join(f"would {step}" if would else f"{step} ({steps[step]})" for step in steps) or "no changes"
    else:
        connects, prunes = (len({one["node"] for one in pairs}) for pairs in (data["connected"], data["pruned"]))
        done = f"would connect {connects}, prune {prunes}" if would else f"connected {connects}, pruned {prunes}"
    done += f", refused {len(result.refused)}" if result.refused else ""
    # If there are reasons, the nodes may be fully linked without forming a cluster.
    joined = "one mesh" if data["reasons"] and not result.keeps_table else "one cluster"
    largest = f"the largest of {islands} {'clusters' if result.keeps_table else 'islands'}"
    inside, desired = node_counts(result) or (0, 0)
    state = f"{inside} of {desired} nodes in {largest if islands > 1 else joined if islands else 'no cluster'}"
    state += f", {len(result.unreachable)} unreachable" if result.unreachable else ""
    return f"{state}; {done}" if would else f"{done}; now {state}"


def node_counts(result: TopologyResult) -> tuple[int, int] | None:
    """Return ``(desired nodes in the largest connected group, all desired nodes)``; None if the discovery failed."""
    if not result.has_desired_nodes:
        return None
    largest = result.islands[0] if result.islands else ()
    return len(result.desired.intersection(largest)), len(result.desired)


def omitted_from_table(result: TopologyResult) -> list[str]:
    """Return a warning for each problem that the lines below the table omit or truncate."""
    shown = _shown_reasons(result)
    failure = _shown_failure(result)
    is_failure_cut = len(failure) > _MAX_TEXT_LENGTH
    listed = list(findings.unreachable_problems(result, not failure))
    return findings.format_omitted(
        result,
        *(one for one in findings.reason_problems(result) if one not in shown),
        *(
            one
            for one in findings.unreachable_problems(result)
            if (len(one.text) > _MAX_TEXT_LENGTH if one in listed else is_failure_cut)
        ),
    )


def _shown_failure(result: TopologyResult) -> str:
    """Return the run's error message, unless the lines on the unreachable nodes replace it."""
    return "" if result.verdict == Verdict.NO_NODE_ANSWERS and result.unreachable else result.failure_beside_refusals


def _change_and_problem_lines(result: TopologyResult, would: bool, with_quorum: bool) -> Iterator[str]:
    """Yield one line for each kind of change, and for each problem that is neither a refusal nor in ``reasons``."""
    failure = _shown_failure(result)
    if failure:
        yield truncate("; ".join(mask_tracked_secrets(failure).splitlines()), _MAX_TEXT_LENGTH)
    for verb, rows in _group_by_verb(result.done, would).items():
        # A joining node loses its own data, so name the cluster that it joins.
        hosts = {row.observer for row in rows if row.operation == Operation.JOIN}
        to = f" to {result.abbreviate_display_names(hosts)}" if len(hosts) == 1 else ""
        yield f"{verb} {result.abbreviate_display_names({row.node for row in rows})}{to}"
    planned = (row for row in result.plan or () if row.action in ("connect", "prune"))
    for verb, rows in _group_by_verb(planned, would=True).items():
        names = {row.node for row in rows}
        doubtful = names.intersection(result.unreachable) if rows[0].action == "connect" and not result.table else set()
        yield from [f"{verb} {result.abbreviate_display_names(names - doubtful)}"] if names - doubtful else ()
        yield from [f"would try to connect {result.abbreviate_display_names(doubtful)}"] if doubtful else ()
    yield from (truncate(one.text, _MAX_TEXT_LENGTH) for one in findings.unreachable_problems(result, not failure))
    if result.data["not_ready"]:
        yield (
            f"{len(result.data['not_ready'])} of {len(result.desired)} nodes left out as not ready (see "
            f"config.include_not_ready): {result.abbreviate_display_names(result.data['not_ready'])}"
        )
    if with_quorum and result.table and result.table.data["tolerance"] < 1 and len(result.table.voters) > 2:
        yield describe_quorum(result, result.table).label
    yield from (one.text for one in findings.schedule_problems(result))
    if result.memory["paused"]:
        yield f"paused: {truncate(result.memory['paused'], _MAX_TEXT_LENGTH)}"
    if not any(event["event"] == "held" for event in result.data["events"]):  # otherwise the failure has the same facts
        yield from (f"held: {text}" for text in findings.describe_holds(result))
    for name, answer in result.data["ok_to_stop"].items():
        if answer["maintenance_until"]:
            yield f"{result.display_name(name)} is in maintenance until {format_time(answer['maintenance_until'])}"
    # If the cluster is not whole, the other lines already show the cause.
    if not result.table and result.verdict == Verdict.WHOLE and len(result.data["ok_to_stop"]) > 1:
        yield from (f"may not stop: {text}" for text in _describe_stop_blockers(result))
    if result.table and result.verdict == Verdict.WHOLE and len(result.data["ok_to_stop"]) > 1:
        yield from _explain_stop_blockers(result)
    if result.data["changing"]:
        yield f"being changed by {truncate(result.data['changing'], _MAX_TEXT_LENGTH)}"


def _shown_reasons(result: TopologyResult) -> list[findings.Message]:
    """Return the first problems of the source or the cluster, and count the others. A refusal's cause stays whole."""
    causes = {row.detail for row in result.refusals_to_show}
    shown, omitted = [], 0
    for number, (reason, one) in enumerate(
        zip(result.reasons_beside_failure, findings.reason_problems(result), strict=False)
    ):
        if reason in causes:
            shown.append(one)
        elif number < _MAX_REASONS:
            shown.append(one._replace(text=truncate(one.text, _MAX_TEXT_LENGTH)))
        else:
            omitted += 1
    more = findings.Message(f"and {omitted} more {'reason' if omitted == 1 else 'reasons'}")
    return [*shown, more] if omitted else shown


def _describe_stop_blockers(result: TopologyResult) -> Iterator[str]:
    """Yield the members that are not safe to stop, grouped by reason code."""
    blocked = {name: why["reason"] for name, one in result.data["ok_to_stop"].items() for why in one["reasons"][:1]}
    for reason in sorted(set(blocked.values())):
        why = describe_stop_reason(reason, result.table)
        yield f"{result.abbreviate_display_names(name for name in blocked if blocked[name] == reason)} ({why})"


def _explain_stop_blockers(result: TopologyResult) -> Iterator[str]:
    """Yield one member's cause and remedy for each reason code. A maintenance has a line of its own."""
    lines: dict[str, str] = {}
    for name, answer in result.data["ok_to_stop"].items():
        for why in answer["reasons"][:1]:
            if why["reason"] != Reason.MAINTENANCE and why["detail"]:
                lines.setdefault(why["reason"], f"{result.display_name(name)} may not stop: {why['detail']}")
    return iter(lines.values())


def _group_by_verb(rows: Iterable[ActionRow], would: bool) -> dict[str, list[ActionRow]]:
    groups: dict[str, list[ActionRow]] = {}
    for row in rows:
        groups.setdefault(past_tense_verb(row, would), []).append(row)
    return groups


def _topology_cells(result: TopologyResult, would: bool) -> tuple[str, ...]:
    nodes = node_counts(result)
    if nodes and result.table:
        # A member that the source no longer lists still counts for the quorum.
        counted = [one for one in result.table.members if one["role"] != Role.LEARNER]
        unlisted = sum(result.desired.isdisjoint((one["name"], result.display_name(one["name"]))) for one in counted)
        nodes = sum(one["state"] == RUNS for one in counted), nodes[1] + unlisted
    known = result.has_queried_members
    counts = (f"{verb} {len({row.node for row in rows})}" for verb, rows in _group_by_verb(result.done, would).items())
    return (
        make_printable(result.topology),
        topology_status(result).label,
        f"{nodes[0]}/{nodes[1]}" if nodes else UNKNOWN,
        str(len(result.islands)) if known and not result.keeps_table else UNKNOWN,
        str(len(result.unreachable)) if known else UNKNOWN,
        str(
            sum(
                not (result.only_awaits_converge(row) or result.only_awaits_time(row)) for row in result.refused_changes
            )
        )
        if known
        else UNKNOWN,
        make_printable(", ".join(counts)) or UNKNOWN,
    )
