# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The entry point to all the state that is kept between the runs of one topology."""

from __future__ import annotations

import logging
from typing import Callable, NamedTuple, Optional, Sequence

from .._model.observation import Observation
from .._model.options import Topology
from .._model.results import StateSummary
from .absence_tracker import AbsenceTracker
from .claims import OtherTopologyNodeFinder, ReadClaims, read_nodes_listed_by_other_topologies
from .clock import ClockReading, format_utc, now
from .directory import StateError, topology_directory
from .intents import MembershipChangeState
from .known_cluster import ClusterIdentity
from .lock import ClusterLock
from .maintenance import MaintenanceRecords
from .pause import PauseSwitch
from .prune_budget import PruneBudget
from .run_log import RunLog
from .store import StateFile, StateStore

_NO_STATE = "This run shares no state with earlier or later runs, so policy.max_prune counts only its own prunes"

log = logging.getLogger(__name__)


class StateBackend(NamedTuple):
    """The clock, file and lock functions that the state uses. Tests and task-file drivers supply their own."""

    clock: Callable[[], ClockReading] = now
    file: Callable[[str, str, Callable[[str], None]], StateFile] = StateFile
    lock: Callable[[Optional[str], str], ClusterLock] = ClusterLock
    claims: ReadClaims = read_nodes_listed_by_other_topologies


_DISK = StateBackend()


class TopologyState:
    """All state that is kept between the runs of a topology. ``problems`` collects warnings about it for users.

    :param folder: the topology's own directory. Without one, the state ends with the process.
    :param lock_timeout: seconds to wait for another run that is changing the cluster.
    """

    def __init__(
        self, topology: Topology, folder: Optional[str] = None, lock_timeout: float = 0.0, backend: StateBackend = _DISK
    ) -> None:
        self.problems: list[str] = []
        self.lock_timeout = lock_timeout
        file = backend.file(folder, topology.name, self.warn) if folder else None
        self.store = StateStore(topology.name, file, backend.clock, self.warn)
        self.lock = backend.lock(folder, format_utc(backend.clock().wall))
        self.absence = AbsenceTracker(self.store, topology)
        self.claims = OtherTopologyNodeFinder(folder, backend.claims, backend.clock, self.warn)
        self.pause = PauseSwitch(self.store, topology.paused_until)
        self.maintenance = MaintenanceRecords(self.store)
        self.prune_budget = PruneBudget(self.store)
        self.run_log = RunLog(self.store)
        self.table = MembershipChangeState(self.store)
        self.cluster = ClusterIdentity(self.store, topology.policy.allow_new_cluster)
        self._retries_file = file is not None

    @property
    def folder(self) -> Optional[str]:
        """The topology's state directory, or None if the state is kept only in memory."""
        return self.store.file.folder if self.store.file else None

    def build_state_summary(self, observation: Observation) -> StateSummary:
        """Summarize the stored state for the module result's key ``memory``."""
        return {
            "folder": self.folder,
            "missing": self.absence.missing_since(observation),
            "paused": self.pause.pause_message(),
            "changed": self.run_log.last_change_time(),
        }

    def warn(self, text: str) -> None:
        if text not in self.problems:
            self.problems.append(text)

    def pop_warnings(self) -> Sequence[str]:
        """Return and clear the warnings about the state. The next run retries the state file and may warn again."""
        problems = list(self.problems)
        if self._retries_file:
            self.problems.clear()
        return problems


def open_state(
    topology: Topology, directory: Optional[str], lock_timeout: float = 0.0, backend: StateBackend = _DISK
) -> TopologyState:
    """Open a topology's state in the state directory (option ``memory``). If it is unusable, warn and continue."""
    try:
        state = TopologyState(topology, topology_directory(directory, topology), lock_timeout, backend)
    except StateError as error:
        state = TopologyState(topology, backend=backend)
        state.warn(f"{error}. {_NO_STATE}")
    log.debug("state directory is %s", state.folder or "not used")
    return state
