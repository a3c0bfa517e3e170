# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run began, step by step, and what became of it."""

from __future__ import annotations

from typing import Mapping, Optional

from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Outcome, Pending
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import Step

MOST_KEPT = 1000
"""Steps, events, connects and prunes that a result keeps, the newest; a loop emits each event when it happens."""


def steps_taken(stage: int, outcomes: Mapping[Action, Outcome]) -> list[Step]:
    """
    :param stage: counted from 1.
    """
    return [_step(stage, action, outcome) for action, outcome in outcomes.items()]


def steps_planned(plan: Plan) -> list[Step]:
    """All that the plan would do, in order."""
    return [_step(number, action) for number, stage in enumerate(plan.stages, start=1) for action in stage][:MOST_KEPT]


def _step(stage: int, action: Action, outcome: Optional[Outcome] = None) -> Step:
    return {
        "stage": stage,
        "verb": action.kind,
        "node": action.node,
        "observer": action.observer,
        "state": type(outcome).__name__.lower() if outcome else "planned",
        "reason": action.detail if not outcome or isinstance(outcome, Done) else outcome.reason,
        "progress": outcome.progress if isinstance(outcome, Pending) else "",
    }
