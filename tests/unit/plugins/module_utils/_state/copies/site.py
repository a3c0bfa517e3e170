# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated mesh whose node list is in a real git repository."""

from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.module_utils._io.git import read_revision
from ansible_collections.selfheal.cluster.plugins.module_utils._model.revision import Revision
from ansible_collections.selfheal.cluster.plugins.module_utils._state.copies.identity import identify_copy
from ansible_collections.selfheal.cluster.plugins.module_utils._state.rules.readings import ProjectCopy
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.jobs import RunContext
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState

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
        state = TopologyState(self.topology, StateFiles(str(self.folder), self.clock), context=context, copy=self._copy)
        state.copies.makes_current = self._makes_current
        return state

    def by_hand(self, checkout: Checkout, make_current: bool = False):
        file = checkout.path / FILE
        return self._converge(identify_copy(str(file), False), file.read_text(), make_current)

    def install(self, checkout: Checkout, key: str = ""):
        """Install the schedule without a trial, and return the result of its first run."""
        found = read_revision([str(checkout.path / FILE)])
        copy = ProjectCopy(key or f"from {checkout.path}", "the schedule", True)
        self._installed = copy._replace(revision=found and Revision.from_text(found.to_text()))
        self._installed_list = (checkout.path / FILE).read_text()
        return self.scheduled()

    def scheduled(self):
        return self._converge(self._installed, self._installed_list)

    def _converge(self, copy: ProjectCopy, text: str, make_current: bool = False):
        self._copy, self._makes_current = copy, make_current
        self.clock.advance(600)
        return self.converge(text.split())


def is_behind(result) -> bool:
    assert not (result["memory"]["superseded"] and result["pruned"])
    return bool(result["memory"]["superseded"])
