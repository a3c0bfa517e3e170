# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on a simulated cluster whose topology has the hook ``on_event``."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import RunContext
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.events.event_queue import EventQueue
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import ProjectCopy

from tests.harness.simulation.runs import Runs


class HookedRuns(Runs):
    has_hook, copy = True, "schedule"

    def open_state(self):
        context, copy = RunContext("", "schedule" in self.copy), ProjectCopy(owner=self.copy)
        state = TopologyState(self.topology, StateFiles(str(self.folder), self.clock), 0, context, copy=copy)
        state.events.has_hook = self.has_hook
        return state

    def queue(self, holder="1@elsewhere"):
        return EventQueue(self.open_state().store, holder, 60)

    def waiting(self, prefixes=("member_", "run_")):
        events = self.open_state().store.state.backlog.events
        return [(one["event"], one["node"], one["by"]) for one in events if one["event"].startswith(prefixes)]

    def stop(self, *names):
        for name in names:
            self.cluster.isolate(name)
            self.cluster.alive.remove(name)
        return self.converge(self.cluster.alive)

    def fail(self):
        with pytest.raises(RoundAborted):
            self.converge(Discovery.failed(["SERVFAIL"]))
