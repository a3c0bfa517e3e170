# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What of a plan can come true (pure)."""

from __future__ import annotations

from dataclasses import replace

from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, Plan


def foreseen(plan: Plan, observation: Observation) -> Plan:
    """The plan without the connects that no member can make, such as those of a node that does not run. A run tries
    them all the same: the node may have started since."""
    lost = frozenset(name for name, why in observation.unreachable.items() if why.hopeless)
    if not lost:
        return plan
    return replace(plan, actions=tuple(one for one in plan.actions if one.kind != CONNECT or one.node not in lost))
