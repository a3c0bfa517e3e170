# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The outcomes of a plan's steps, and the nodes that they concern."""

from collections.abc import Mapping

from ..._model.outcomes import Done, Failed, Outcome, Pending, Unknown
from ..._model.plan import PRUNE, Action

type Outcomes = Mapping[Action, Outcome]


def has_unknown_outcome(outcomes: Outcomes) -> bool:
    return any(isinstance(outcome, Unknown) for outcome in outcomes.values())


def pruned_nodes(outcomes: Outcomes) -> frozenset[str]:
    return frozenset(
        action.node for action, outcome in outcomes.items() if action.kind == PRUNE and isinstance(outcome, Done)
    )


def failed_nodes(outcomes: Outcomes) -> frozenset[str]:
    """Return the nodes whose action failed and will not be retried in this run.

    A node whose rejoin (a disconnect followed by a connect) failed is not included. It may now be outside the cluster,
    so the run tries again.
    """
    return frozenset(
        action.node for action, outcome in outcomes.items() if isinstance(outcome, Failed) and not action.rejoin
    )


def pending_nodes(outcomes: Outcomes) -> frozenset[str]:
    """Return the nodes whose action is still in progress or has an unknown outcome."""
    return frozenset(action.node for action, outcome in outcomes.items() if isinstance(outcome, (Pending, Unknown)))
