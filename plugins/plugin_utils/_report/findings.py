# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the messages on refused actions, unreachable nodes and discovery problems that all report formats use."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from ...module_utils._io.text import make_printable
from ...module_utils._model.findings import NO_ANSWER_CODES, OUTSIDE_CODES, Code, Finding
from ...module_utils._model.reasons import NodeState, Reason
from ...module_utils._results.findings import (
    describe_finding,
    is_about_unready_nodes,
    is_repeated_by_refusal,
    needs_subject,
)
from ...module_utils._results.operations import verb_for_action
from .topology_result import ActionRow, TopologyResult
lazy from ...module_utils._planner.candidates import OVERRIDABLE_REFUSALS

_SILENT_HOST_CODES = (Code.CONNECT_TIMEOUT, Code.NO_ROUTE, Code.NAME_NOT_RESOLVED)
_NETWORK_CODES = (*_SILENT_HOST_CODES, Code.PORT_CLOSED)


class Message(NamedTuple):
    """The message on one problem, and the nodes that have the problem.

    ``further``: the lines that follow the message, such as a list of obstacles or a command.
    ``removal``: the command that removes the nodes. The terminal prints one such command for all, in its footer.
    """

    text: str
    nodes: Collection[str] = ()
    further: Sequence[str] = ()
    removal: str = ""

    def format(self, prefix: str) -> str:
        """Return all lines as printable text."""
        return "\n".join(map(make_printable, (f"{prefix}{self.text}", *self.further)))


def unreachable_problems(result: TopologyResult, with_fatal: bool = True) -> Iterator[Message]:
    """Yield a message for each cause for which nodes could not be queried.

    :param with_fatal: whether to include the causes that the run's error message has.
    """
    failed = {one["node"] for one in result.data["steps"] if (one["verb"], one["state"]) == ("connect", "failed")}
    refused = {row.node for row in result.refusals_to_show if row.reason == Reason.OTHER_CLUSTER}
    for one in result.unreachable_findings:
        if (with_fatal or not one.is_fatal) and not is_repeated_by_refusal(one, refused):
            # Only a fault of the network could be between the controller and the node alone.
            is_tried = one.code in _NETWORK_CODES and not failed.isdisjoint(one.nodes)
            is_down = all(name in result.nodes and result.nodes[name]["state"] == NodeState.DOWN for name in one.nodes)
            notes = [
                *["A member also failed to connect"] * is_tried,
                *(_advise_on_down(one, result) if is_down else ()),
            ]
            if one.template:
                advised = replace(one, remedy=". ".join(filter(None, (one.remedy, *notes))))
                yield describe(advised, result)
                continue
            subject = "no answer from" if one.code in NO_ANSWER_CODES else "cannot query"
            subject = "cannot use" if one.code in OUTSIDE_CODES else subject
            text = f"{subject} {result.abbreviate_display_names(one.nodes)}: {one.reason}"
            yield Message(". ".join((text, *notes)), one.nodes)


def _advise_on_down(finding: Finding, result: TopologyResult) -> Iterator[str]:
    """Yield the next step for nodes of a mesh that are down. If no node responds, the options may be at fault."""
    if finding.advice or result.keeps_table or not result.views:
        return
    if any(result.nodes[name]["pod"] for name in finding.nodes):  # Kubernetes drops a lost pod by itself
        yield from ["Check the pod's log"] if finding.code == Code.PORT_CLOSED else ()
    elif finding.code == Code.PORT_CLOSED:
        yield "Start the node, or delete it from the source"
    elif finding.code in _SILENT_HOST_CODES and not finding.facts.get("is_host_up"):
        yield "If its host is gone, delete it from the source"


def refusal_problems(result: TopologyResult) -> Iterator[Message]:
    """Yield one message for each reason why actions were refused.

    Refused connects to unreachable nodes are skipped, because those nodes are reported separately.
    """
    changed = {(row.action, row.operation, row.node) for row in result.done}
    findings = {(one.action, one.code.value, name): one for one in result.findings for name in one.nodes}
    groups: dict[tuple[ActionRow, bool], set[str]] = {}
    waiting = (row for row in result.refusals_to_show if row.reason == Reason.AWAITING_START)
    for row in (*result.refused_changes, *waiting):
        is_again = (row.action, row.operation, row.node) in changed
        groups.setdefault((row._replace(node=""), is_again), set()).add(row.node)
    for (row, is_again), names in sorted(groups.items(), key=lambda group: group[0]):
        finding, shown = findings.get((row.action, row.reason, min(names))), result.abbreviate_display_names(names)
        if result.only_awaits_converge(row):
            condition = " and the removal is safe" if result.keeps_table else ""  # a driver's rules come later
            due = f"converge will {row.verb.infinitive} {shown}"
            yield Message(f"{due} (not listed), if another query of the source agrees{condition}", names)
        elif finding and not needs_subject(finding):
            yield describe(finding, result)
        else:
            subject = _name_refusal(row, is_again, shown, result)
            if why := _explain_refusal(row, finding, result):
                subject = _name_fault(row, names, result) or subject
                yield why._replace(text=f"{subject} ({row.reason}): {why.text}", nodes=names)
            else:
                yield Message(f"{subject}: {row.reason}", names)


def _name_fault(row: ActionRow, names: Collection[str], result: TopologyResult) -> str:
    """Return the state of nodes that a member table cannot take. It means more to the reader than the refused step."""
    if row.action != "connect" or not result.keeps_table or row.reason == Reason.AWAITING_START:
        return ""
    states = {result.nodes[name]["state"] if name in result.nodes else "" for name in names}
    shown = result.abbreviate_display_names(names)
    if states == {NodeState.APART}:
        return f"{shown} {'stays' if len(names) == 1 else 'stay'} apart"
    return f"{shown} cannot be used" if states == {NodeState.UNUSABLE} else ""


def _name_refusal(row: ActionRow, is_again: bool, shown: str, result: TopologyResult) -> str:
    if row.reason == Reason.AWAITING_START:
        return f"waiting for {shown} to start"
    if row.reason != Reason.NOT_YET and result.only_awaits_time(row):
        return f"waiting for {shown} to stop"
    if is_again:
        return f"further changes to {shown} are held back"
    return f"{'waiting' if result.only_awaits_time(row) else 'refused'} to {row.verb.infinitive} {shown}"


def _explain_refusal(row: ActionRow, finding: Finding | None, result: TopologyResult) -> Message | None:
    """Return a refusal's explanation. A pause, a hold and a cluster's fault have none, but their own messages."""
    has_notice = result.memory["paused"] if row.reason == Reason.PAUSED else row.reason == Reason.HELD
    if finding and finding.template and not has_notice:
        return describe(finding, result)
    if has_notice or not row.detail or (finding and finding.is_table_blocker):
        return None
    first, *further = row.detail.split("\n")
    return Message(first, further=further)


def describe(finding: Finding, result: TopologyResult) -> Message:
    """Return the message of a finding that has a template. Its command has a line of its own, which is not wrapped."""
    text, step = result.renderer.message(finding, with_step=False), result.describe_step(finding)
    if finding.action == "prune" and finding.code in OVERRIDABLE_REFUSALS:
        return Message(text, finding.nodes, removal=step)
    return Message(text, finding.nodes, [step] if step else ())


def schedule_problems(result: TopologyResult) -> Iterator[Message]:
    return (describe(one, result) if one.template else Message(one.reason) for one in result.schedule_findings)


def describe_holds(result: TopologyResult) -> Iterator[Message]:
    for hold in result.memory["holds"]:
        verb, (text, *further) = (
            verb_for_action(hold["action"], hold["operation"]).infinitive,
            hold["detail"].split("\n"),
        )
        yield Message(f"held: {verb} {result.abbreviate_display_names(hold['nodes'])}: {text}", further=further)


def find_cluster_problems(result: TopologyResult) -> list[Finding]:
    """Return the problems of the source and of the whole cluster, unless the run failed with them."""
    codes = {Code.DISCOVERY_PARTIAL, Code.CLUSTER_FAULT}
    codes.update(() if result.failure else [Code.DISCOVERY_FAILED])
    codes.update(() if "busy" in result.data["failed_on"] else [Code.BUSY])
    return [one for one in result.findings if one.code in codes]


def reason_problems(result: TopologyResult) -> Iterator[Message]:
    """Yield a message for each finding of ``find_cluster_problems``."""
    has_override = any(one["reason"] == Reason.NEW_CLUSTER for one in result.data["overrides"])
    for number, one in enumerate(find_cluster_problems(result)):
        is_first_of_partial = one.code == Code.DISCOVERY_PARTIAL and not number
        text = f"the discovery is partial: {one.reason}" if is_first_of_partial else one.reason
        message = describe(one, result) if one.template else Message(text)
        yield message._replace(further=()) if has_override else message  # the footer has the command


def apart_problems(result: TopologyResult) -> Iterator[Message]:
    """Yield the messages about unready nodes and about members that lack links, which no other finding names."""
    for one in result.findings:
        members = tuple(name for name in one.nodes if name in result.nodes and result.nodes[name]["member"])
        names = one.nodes if is_about_unready_nodes(one) else members
        if one.code == Code.APART and names:
            yield Message(describe_finding(replace(one, nodes=names), result.renderer), names)


def format_omitted(result: TopologyResult, *problems: Message) -> list[str]:
    """Return the warnings on the problems that an output omits or truncates. Problems without nodes share one."""
    shared = Message("; ".join(one.text for one in problems if not one.nodes))
    kept = (shared, *(one for one in problems if one.nodes))
    return [one.format(f"topology {result.topology!r}: ") for one in kept if one.text]
