# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns findings into a module's result and its warnings, and reads them back from a result for the reports."""

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from contextlib import suppress
from dataclasses import replace
from typing import Any

from .._io.run_context import BY_HAND, RunContext
from .._model.findings import NO_ANSWER_CODES, NODE_CODES, OUTSIDE_CODES, SCHEDULE_CODES, Code, Finding
from .._model.names import abbreviate_names, natural_sorted
from .._model.nodes import FAILED, Discovery
from .._model.outcomes import Failed, Pending, Unknown
from .._model.plan import CONNECT, PRUNE, Action, Plan
from .._model.reasons import Reason
from .._model.results import FindingResult, OverrideResult, RefusalCause
from .operations import verb_for_action
lazy from .._io.commands import renderer_for
lazy from .._model.messages.catalogue import find_template
lazy from .._model.messages.renderer import PLAIN, Renderer
lazy from .._planner.candidates import OVERRIDABLE_REFUSALS
lazy from .._planner.obstacles import Override

_CODES: Mapping[str, Code | Reason] = {**{one.value: one for one in Reason}, **{one.value: one for one in Code}}
_IN_EVERY_REPORT = (Code.DISCOVERY_PARTIAL, Code.CLUSTER_FAULT, Code.APART, *SCHEDULE_CODES)


def group_findings(findings: Iterable[Finding]) -> list[Finding]:
    """Merge the findings that differ only in their nodes and evidence, in the order of their first occurrence."""
    groups: dict[Finding, list[Finding]] = {}
    for one in findings:
        cause = "" if one.template else one.cause  # a template's cause may show the nodes and the evidence
        groups.setdefault(Finding.from_finding(one, cause=cause, nodes=(), evidence=()), []).append(one)
    return [
        replace(
            shared,
            cause=group[0].cause,
            nodes=natural_sorted({node for one in group for node in one.nodes}),
            evidence=tuple(dict.fromkeys(text for one in group for text in one.evidence)),
        )
        for shared, group in groups.items()
    ]


def sort_by_severity(findings: Iterable[Finding], faulty_nodes: Set[str]) -> list[Finding]:
    """Put the cause of a failure or of the verdict first, and the notes and the removals that only wait last."""

    def rank(one: Finding) -> int:
        if one.is_fatal:
            return 0
        if one.code in (Code.DISCOVERY_PARTIAL, Code.CLUSTER_FAULT):
            return 1
        if not faulty_nodes.isdisjoint(one.nodes):
            return 2 if is_about_unreachable_nodes(one) else 3
        return 4 if one.action and one.code not in (Reason.NOT_YET, Reason.UNCONFIRMED) else 5

    return sorted(findings, key=rank)


def discovery_findings(discovery: Discovery) -> Iterator[Finding]:
    """Yield why a discovery failed or is partial, and what the strategy could not check."""
    is_failed = discovery.status == FAILED
    code = Code.DISCOVERY_FAILED if is_failed else Code.DISCOVERY_PARTIAL
    yield from (replace(one, code=code, is_fatal=is_failed) for one in discovery.problems)
    yield from (Finding(note, Code.DISCOVERY_LIMITED) for note in sorted(discovery.notes))


def unreachable_findings(why: Mapping[str, Finding]) -> list[Finding]:
    """Return one finding for each cause for which nodes could not be queried."""
    return group_findings(Finding.from_finding(why[name], nodes=(name,)) for name in natural_sorted(why))


def refusal_findings(plan: Plan, removable: Mapping[str, str] = frozendict()) -> list[Finding]:
    """Return one finding for each cause for which steps were refused. For ``removable``, see ``offer_removals``."""
    found = (
        replace(one.finding or Finding(one.detail, one.reason), nodes=(one.node,), action=one.refused)
        for one in plan.refusals
    )
    return list(offer_removals(group_findings(found), removable))


def offer_removals(findings: Iterable[Finding], removable: Mapping[str, str]) -> Iterator[Finding]:
    """Yield the findings so that each offers the removal by name only if the planner would allow it.

    :param removable: maps each member that a run would remove by name to its value for the option ``remove``.
    """
    for one in findings:
        keys = tuple(removable[name] for name in one.nodes if name in removable)
        is_overridable = one.code == Code.GUESTS or (one.action == PRUNE and one.code in OVERRIDABLE_REFUSALS)
        if one.template and is_overridable and keys != one.nodes:
            yield one.with_facts(keys=keys, is_stuck=len(keys) < len(one.nodes))
        else:
            yield one


def refusal_causes(
    plan: Plan, topology: str = "", context: RunContext = BY_HAND, removable: Mapping[str, str] = frozendict()
) -> list[RefusalCause]:
    def explain(one: Finding) -> str:
        return renderer_for(context, topology).message(one) if one.template else one.reason

    return [
        {"action": one.action, "reason": one.code.value, "nodes": list(one.nodes), "detail": explain(one)}
        for one in refusal_findings(plan, removable)
    ]


def override_to_result(override: Override) -> OverrideResult:
    return {
        "action": override.action,
        "reason": override.reason.value,
        "nodes": list(override.nodes),
        "gives_up": list(override.gives_up),
        "risks": list(override.risks),
        "variables": json.dumps(override.variables),
    }


def step_finding(action: Action, outcome: Failed | Pending | Unknown) -> Finding:
    """Return the finding for an action that failed, is still pending, or has an unknown outcome."""
    if isinstance(outcome, Failed):
        found: Finding = outcome
    elif isinstance(outcome, Pending):
        found = Finding(outcome.reason + (f" ({outcome.progress})" if outcome.progress else ""), Code.STEP_PENDING)
    else:
        found = Finding(outcome.reason, Code.STEP_UNKNOWN)
    return Finding.from_finding(
        found,
        nodes=(action.node,),
        observer=found.observer or action.observer,
        action=action.kind,
        operation=action.operation_name,
    )


def is_about_unreachable_nodes(finding: Finding) -> bool:
    """Return True if the finding says why the run could not query its nodes."""
    return finding.code in NODE_CODES and not (finding.action or finding.observer)


def is_about_broken_link(finding: Finding) -> bool:
    """Return True if the finding says why a member cannot reach a node. A refusal or a fault has the same facts."""
    return finding.code in (Code.PEER_UNREACHABLE, *NODE_CODES) and bool(finding.observer) and not finding.action


def is_about_unready_nodes(finding: Finding) -> bool:
    """Return True if the finding says that running nodes stay outside and unready, which no step will change."""
    return finding.template == "members.not_ready"


def is_repeated_by_refusal(finding: Finding, refused_as_foreign: set[str]) -> bool:
    """Return True if the finding is about nodes outside the cluster, whose refusals have the same cause and remedy."""
    return finding.code in OUTSIDE_CODES and not finding.action and refused_as_foreign.issuperset(finding.nodes)


def describe_finding(finding: Finding, renderer: Renderer | None = None) -> str:
    """Return the message of a finding. Without a template, that is its subject, evidence, cause and remedy."""
    if not needs_subject(finding):
        return (renderer or PLAIN).message(finding)
    subject = _describe_step(finding, finding.action) if finding.action else _describe_subject(finding)
    text = (renderer or PLAIN).message(finding) if finding.template else finding.reason
    return f"{subject}: {text}" if subject else text


def needs_subject(finding: Finding) -> bool:
    """Return True unless the finding's own text names its nodes."""
    return not finding.template or find_template(finding.template).needs_subject


def _describe_subject(finding: Finding) -> str:
    names = abbreviate_names(finding.nodes)
    if is_about_unreachable_nodes(finding):
        if finding.code in OUTSIDE_CODES:
            return f"{names} cannot be used"
        return f"{names} did not respond" if finding.code in NO_ANSWER_CODES else f"{names} could not be queried"
    if is_about_broken_link(finding):
        return f"from {finding.observer} to {names}" if len(finding.evidence) > 1 else ""
    return "the discovery is partial" if finding.code == Code.DISCOVERY_PARTIAL else names


def _describe_step(finding: Finding, action: str) -> str:
    names, verb = abbreviate_names(finding.nodes), verb_for_action(action, finding.operation).infinitive
    what = f"the step to {verb} {names}" if finding.operation else f"{action} of {names}"
    if isinstance(finding.code, Reason):
        return f"{what} refused ({finding.code})"
    if finding.code == Code.STEP_PENDING:
        return f"{what} is under way"
    if finding.code == Code.STEP_CANCELLED:
        return f"{what} was cancelled"
    if finding.code == Code.STEP_UNKNOWN:
        return f"the outcome of {what} is unknown, so nothing more is changed in this run"
    if action == PRUNE:
        return f"{names} {'was' if len(finding.nodes) == 1 else 'were'} not pruned"
    return f"{finding.observer} could not {verb} {names}"


def findings_to_result(topology: str, findings: Iterable[Finding], context: RunContext) -> list[FindingResult]:
    return [finding_to_result(one, renderer_for(context, topology) if one.template else None) for one in findings]


def finding_to_result(finding: Finding, renderer: Renderer | None = None) -> FindingResult:
    cause, remedy, facts, step = finding.cause, finding.remedy, dict(finding.facts), {}
    if finding.template:
        renderer = renderer or PLAIN
        cause, remedy = renderer.cause(finding), renderer.remedy(finding)
        facts |= {"advice": finding.remedy} if finding.remedy else {}
        if value := renderer.next_step(finding):
            step = {"kind": type(value).__name__.lower(), **value._asdict(), "text": renderer.step(finding)}
    return {
        "code": finding.code.value,
        "nodes": list(finding.nodes),
        "observer": finding.observer,
        "action": finding.action,
        "operation": finding.operation,
        "evidence": list(finding.evidence),
        "cause": cause,
        "remedy": remedy,
        "fatal": finding.is_fatal,
        "message": describe_finding(finding, renderer),
        "template": finding.template,
        "facts": _to_plain(facts),
        "next_step": _to_plain(step) or None,
    }


def _to_plain(values: Mapping[str, object]) -> dict[str, object]:
    return dict(json.loads(json.dumps(values, default=dict)))


def findings_in_result(entries: Iterable[FindingResult]) -> Iterator[Finding]:
    """Read the result key ``findings``. An entry whose code is unknown, for example after masking, is skipped."""
    for one in entries:
        if one["code"] in _CODES:
            found = Finding(
                one["cause"],
                _CODES[one["code"]],
                one["remedy"],
                tuple(one["evidence"]),
                tuple(one["nodes"]),
                one["observer"],
                one["action"],
                one["operation"],
                one["fatal"],
            )
            yield _with_facts(found, one.get("template", ""), one.get("facts", {}))


def _with_facts(finding: Finding, template: str, values: Mapping[str, Any]) -> Finding:
    """Restore a finding's template and facts. If masking has changed the template's key, the sentences are used."""
    facts = {key: tuple(one) if isinstance(one, list) else one for key, one in values.items() if key != "advice"}
    finding = replace(finding, facts=frozendict(facts))
    with suppress(KeyError):
        if template and find_template(template):
            return replace(finding, remedy=values.get("advice", ""), template=template)
    return finding


def format_warnings(topology: str, findings: Sequence[Finding], context: RunContext = BY_HAND) -> list[str]:
    """Return a module's warnings. They omit what the task's error, the key ``busy`` or another warning says."""
    entries = findings_to_result(topology, findings_to_warn_of(findings), context)
    return _with_topology(topology, (one["message"] for one in entries))


def findings_to_warn_of(findings: Sequence[Finding]) -> Iterator[Finding]:
    unreachable = {node: one for one in findings if is_about_unreachable_nodes(one) for node in one.nodes}
    findings = [one for one in findings if not _follows_from_unreachable_nodes(one, unreachable)]
    foreign = {node for one in findings if one.code == Reason.OTHER_CLUSTER for node in one.nodes}
    unstarted = {node for one in findings if one.code == Reason.AWAITING_START for node in one.nodes}
    has_blocked_step = any(one.action and one.is_table_blocker for one in findings)

    def is_repeated(one: Finding) -> bool:
        if one.code == Code.STEP_PENDING:  # the refusal that follows the step has the same instructions
            return unstarted.issuperset(one.nodes)
        if one.code == Code.CLUSTER_FAULT:
            return has_blocked_step and one.is_table_blocker
        if one.code == Code.APART:  # a step or its refusal names the node
            return not is_about_unready_nodes(one)
        return is_about_broken_link(one) or is_repeated_by_refusal(one, foreign)

    return (one for one in findings if not (one.is_fatal or one.code == Code.BUSY or is_repeated(one)))


def _follows_from_unreachable_nodes(finding: Finding, unreachable: Mapping[str, Finding]) -> bool:
    """Return True for a connect that was refused, or that failed, only because its nodes cannot be queried."""
    if finding.action != CONNECT or not all(node in unreachable for node in finding.nodes):
        return False
    return finding.template == "links.unreachable_from_both" or finding.code == Reason.NO_ANSWER


def _with_topology(topology: str, messages: Iterable[str]) -> list[str]:
    return [f"topology {topology!r}: {text}" for text in dict.fromkeys(messages)]


def warnings_beside_report(topology: str, result: Mapping[str, Any], warnings: Sequence[str]) -> Sequence[str]:
    """Return the warnings to print if a playbook also prints a report of the result."""
    return select_warnings(topology, result, warnings, is_reported=True)


def select_warnings(
    topology: str,
    result: Mapping[str, Any],
    warnings: Sequence[str],
    is_reported: bool,
    omit: frozenset[str] = frozenset(),
) -> Sequence[str]:
    """Return the warnings for a result's findings.

    :param warnings: the module's own warnings, which are returned if its result has no usable findings.
    :param is_reported: whether to leave out what a report shows.
    :param omit: the nodes whose problems are expected.
    """
    findings = list(findings_in_result(result.get("findings", ())))
    if "findings" not in result or len(findings) < len(result["findings"]):
        return warnings
    unreachable = {node for one in findings if is_about_unreachable_nodes(one) for node in one.nodes}

    def is_in_report(one: Finding) -> bool:
        if one.action == CONNECT and one.code in (Code.PEER_UNREACHABLE, *NODE_CODES):
            return unreachable.issuperset(one.nodes)
        return isinstance(one.code, Reason) or one.code in _IN_EVERY_REPORT or is_about_unreachable_nodes(one)

    messages = {one: entry["message"] for one, entry in zip(findings, result["findings"], strict=True)}
    shown = [one for one in findings_to_warn_of(findings) if not (one.nodes and omit.issuperset(one.nodes))]
    if is_reported:
        shown = [one for one in shown if not is_in_report(one)]
        guests = (one for one in shown if one.template and one.code == Code.GUESTS)
        messages |= {one: PLAIN.message(one, with_step=False) for one in guests}  # the report ends with the command
    return _with_topology(topology, (messages[one] for one in shown))
