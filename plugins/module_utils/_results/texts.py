# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What users are told of what was not done."""

from __future__ import annotations

from typing import Iterator, Optional, Union

from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Failed, Pending, Unknown
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import PRUNE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._results.causes import causes, few


def refusals(plan: Plan) -> Iterator[str]:
    """Each refusal, with all nodes that have the same one."""
    by_reason: dict[tuple[Optional[str], str], dict[str, str]] = {}
    for action in plan.refusals:
        by_reason.setdefault((action.refused, action.reason), {})[action.node] = action.detail
    for (refused, reason), details in by_reason.items():
        for names, detail in causes(details):
            yield f"{refused} of {few(names)} refused ({reason}): {detail}"


def unfinished(action: Action, outcome: Union[Failed, Pending, Unknown]) -> str:
    """What users are told of an action that is not done."""
    if isinstance(outcome, Failed):
        if action.kind == PRUNE:
            return f"{action.node} was not pruned: {outcome.reason}"
        return f"{action.observer} could not connect {action.node}: {outcome.reason}"
    what = f"{action.kind} of {action.node}"
    if isinstance(outcome, Pending):
        return f"{what} is under way: {outcome.reason}" + (f" ({outcome.progress})" if outcome.progress else "")
    return f"{what} may have been carried out or not, so nothing more is changed in this run: {outcome.reason}"
