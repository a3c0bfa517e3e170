# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests a plan's connects from where they happen: between the nodes that they would link."""

from ..._drivers.base import Driver
from ..._io.debug_log import log_duration
from ..._model.harm import BrokenPath
from ..._model.observation import Observation
from ..._model.plan import Plan
from ..._state.topology_state import TopologyState
lazy from ..._planner.separation import find_pairs_to_be_linked


async def find_broken_paths(
    driver: Driver, state: TopologyState, plan: Plan, observation: Observation
) -> tuple[BrokenPath, ...]:
    """Return the pairs of nodes that the plan would link, and that cannot reach each other."""
    if not (driver.tests_paths and plan.connects):
        return ()
    # A mesh without links has nothing to lose. Its pairs are tested only after an attempt has left it incomplete.
    last = state.holds.baseline
    has_links = any(view.connected_peers for view in observation.views.values())
    if driver.rules.is_mesh and not has_links and (not last or last.is_complete):
        return ()
    with log_duration("test the paths between the nodes"):
        return tuple(await driver.find_broken_paths(find_pairs_to_be_linked(plan.connects, observation)))
