# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the warnings about refused actions and unreachable nodes.

The module's result holds the same facts. The playbooks print a report from that result, so they suppress the warnings.
"""

from __future__ import annotations

from typing import Any, Iterable, Iterator, Mapping, Optional

from .._model.names import abbreviate_names
from .._model.plan import CONNECT, Plan
from .._model.reasons import Reason
from .._model.results import RefusalCause
from .causes import group_by_cause

REPORTED_VARIABLE = "SELFHEAL_CLUSTER_REPORTED"
"""A playbook sets this environment variable to signal to modules that it will print a report."""
PARTIAL_DISCOVERY = "the discovery is partial: "
IS_UNDER_WAY = " is under way: "


def refusal_causes(plan: Plan) -> list[RefusalCause]:
    """Group the refusals of a plan by their explanation."""
    groups: dict[tuple[Optional[str], str], dict[str, str]] = {}
    for action in plan.refusals:
        groups.setdefault((action.refused, action.reason.value), {})[action.node] = action.detail
    return [
        {"action": refused, "reason": reason, "nodes": list(names), "detail": detail}
        for (refused, reason), details in groups.items()
        for names, detail in group_by_cause(details)
    ]


def node_warnings(refusals: Iterable[RefusalCause], unreachable: Mapping[str, str]) -> Iterator[str]:
    """Yield warnings about refused actions and unreachable nodes, grouping the nodes that have the same cause."""
    for one in refusals:
        yield f"{one['action']} of {abbreviate_names(one['nodes'])} refused ({one['reason']}): {one['detail']}"
    for names, reason in group_by_cause(unreachable):
        yield f"{abbreviate_names(names)} did not respond: {reason}"


def drop_warnings_already_in_result(warnings: Iterable[str], result: Mapping[str, Any]) -> list[str]:
    """Return the warnings whose facts are not already in the module's result.

    :param warnings: messages that each start with ``topology 'name': ``.
    """
    refusals = result.get("refusal_causes", ())
    starts = [one["detail"] for one in refusals if one["reason"] == Reason.AWAITING_START and one["detail"]]
    # A connect that failed because its node is unreachable quotes the cause that the report shows for that node.
    unreachable = result.get("unreachable_nodes", {})
    quoted = tuple(
        f" {step['node']}: {step['reason']}"
        for step in result.get("steps", ())
        if (step["verb"], step["state"]) == (CONNECT, "failed")
        and step["node"] in unreachable
        and step["reason"].endswith(unreachable[step["node"]])
    )
    known = {
        *result.get("reasons", ()),
        *node_warnings(refusals, unreachable),
    }

    def is_warning_in_result(text: str) -> bool:
        if text.startswith(PARTIAL_DISCOVERY):
            return result.get("status") == "partial"
        # A step that waits for a member to start has the same instructions as the refusal that follows it.
        return text in known or text.endswith(quoted) or any(f"{IS_UNDER_WAY}{todo}" in text for todo in starts)

    return [warning for warning in warnings if not is_warning_in_result(warning.partition(": ")[2])]
