# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a test perform a single action on a driver directly."""

from collections.abc import Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.base import Driver
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Outcome
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import Action


async def problem_of(driver: Driver, action: Action, desired: Sequence[Node]) -> str | None:
    """Perform one action, and return why it did not complete, or None if it did."""
    outcomes: dict[Action, Outcome] = {}
    await driver.perform((action,), desired, outcomes.__setitem__)
    outcome = outcomes[action]
    return None if isinstance(outcome, Done) else outcome.reason
