# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns the records of the nodes into the result key ``nodes``, and into the text that ``--diff`` compares."""

import time
from collections.abc import Mapping
from dataclasses import replace

from .._model.findings import Code, Finding
from .._model.nodes import node_host
from .._model.plan import CONNECT, PRUNE, REFUSE
from .._model.reasons import GOOD_STATES, NodeState
from .._model.results import NodeProblem, NodeResult
from .findings import finding_to_result, findings_to_result, offer_removals
from .nodes import NodeRecord
from .record import RunRecord
lazy from .._model.machines import identify_members

_AWAIT_STEP = (NodeState.APART, NodeState.JOINING, NodeState.LEAVING)
"""The states that a failed or unfinished step explains best."""


def nodes_to_result(record: RunRecord, actions: Mapping[str, str]) -> list[NodeResult]:
    """Return an entry for each record, and for each node that the run has removed."""
    removed = (NodeRecord(name, NodeState.REMOVED, False, False) for name in record.changes.pruned_in)
    records = {**{one.name: one for one in removed}, **record.nodes}
    unlisted = [name for name, one in record.nodes.items() if not one.source]
    identities = identify_members(unlisted, (), record.observation) if unlisted else {}
    for name in records.keys() - record.nodes.keys():
        identities.update(identify_members([name], (), record.changes.pruned_in[name]))
    addresses = {name: one.address for name, one in identities.items() if one.has_address}
    steps = {name: one for one in record.step_findings for name in one.nodes}
    removable, results = record.removable_keys, list[NodeResult]()
    for name, one in sorted(records.items()):
        attributes = one.source.attributes if one.source else {}
        is_refused = one.step is not None and one.step.kind == REFUSE
        has_failed_step = name in steps and one.state in _AWAIT_STEP and one.step and not is_refused
        problem = steps[name] if has_failed_step else one.problem
        if problem and problem.template and one.state == NodeState.DOWN:
            problem = problem.with_facts(is_down=True)
        problem = problem and next(offer_removals([problem], removable))
        results.append(
            {
                "name": name,
                "address": node_host(one.source) if one.source else addresses.get(name),
                "host": str(attributes.get("inventory_hostname") or "") or None,
                "pod": str(attributes.get("pod_name") or "") or None,
                "listed": one.listed,
                "member": one.member,
                "state": one.state.value,
                "since": _find_start_of_state(one, record),
                "action": actions.get(name),
                "problem": _problem_to_result(problem, record) if problem else None,
            }
        )
    return results


def _problem_to_result(problem: Finding, record: RunRecord) -> NodeProblem:
    if problem.code == Code.CLUSTER_FAULT:  # its text names the node
        problem = replace(problem, nodes=())
    (found,) = findings_to_result(record.topology, [problem], record.context)
    return {"code": found["code"], "message": found["message"]}


def _find_start_of_state(node: NodeRecord, record: RunRecord) -> str | None:
    times, summary = record.extras.node_times, record.extras.state_summary
    if node.listed is False:
        return summary["missing"].get(node.name) if summary else None
    if outsider := node.outsider:  # the history may be about another pod with this name
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(outsider.since)) if outsider.is_exact else None
    if node.state in GOOD_STATES:
        return times.joined.get(node.name)
    return None if node.state in (NodeState.LEAVING, NodeState.UNKNOWN) else times.lost.get(node.name)


def format_states(records: Mapping[str, NodeRecord], predicted: Mapping[str, str] | None = None) -> str:
    """Return one line for each node, with its state.

    :param predicted: in check mode, the action for each node. The lines then show the outcome, and why a
        removal has to wait.
    """
    lines = []
    for name, one in records.items():
        action, text = (predicted or {}).get(name), one.state.value
        if action == PRUNE:
            continue
        if action == CONNECT:
            text = NodeState.MEMBER if one.state in _AWAIT_STEP and not one.failure else f"{text}, would be connected"
        elif predicted is not None and one.state == NodeState.LEAVING and one.problem and not one.listed:
            text += f": {finding_to_result(one.problem)['cause']}"
        lines.append(f"{name}: {text}\n")
    return "".join(lines)
