# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated mesh whose node list is in a real git repository."""

from dataclasses import replace
from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import BY_HAND, RunContext
from ansible_collections.selfheal.cluster.plugins.module_utils._state.copies.identity import identify_copy
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import ProjectCopy

from tests.harness.git import Checkout, Origin
from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs

from ..._planner.plans import names

FILE = "app.cluster.yml"
THREE, FOUR, FIVE = names(1, 2, 3), names(1, 2, 3, 4), names(1, 2, 3, 5)


def listing(nodes) -> dict[str, str]:
    return {FILE: " ".join(sorted(nodes))}


class Site(Runs):
    """A mesh, a repository whose first commit lists three nodes, and a schedule that was installed from that commit."""

    def __init__(self, place: Path, step: int = 60) -> None:
        super().__init__(place, Cluster(THREE, *(names(one) for one in range(4, 9))), policy={"max_prune": "100%"})
        self.origin = Origin(place, step)
        self.laptop = self.origin.clone().commit(listing(THREE)).push()
        self.first = self.laptop.head
        self.install(self.origin.clone())

    def open_state(self) -> TopologyState:
        context = RunContext(is_scheduled=self._copy.is_schedule)
        return TopologyState(self.topology, StateFiles(str(self.folder), self.clock), context=context, copy=self._copy)

    def by_hand(self, checkout: Checkout, remove: list[str] | None = None):
        file = checkout.path / FILE
        return self._converge(identify_copy(str(file), BY_HAND), checkout, remove and tuple(remove))

    def install(self, checkout: Checkout):
        """Install the schedule, and return the result of its first run."""
        return self._converge(ProjectCopy("schedule", "the schedule", True), checkout)

    def _converge(self, copy: ProjectCopy, checkout: Checkout, remove: tuple[str, ...] | None = None):
        self._copy, self.topology = copy, replace(self.topology, policy=replace(self.topology.policy, remove=remove))
        self.clock.advance(600)
        return self.converge((checkout.path / FILE).read_text().split())
