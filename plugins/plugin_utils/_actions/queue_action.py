# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the module ``event_queue`` where the topology's state is, and completes its event."""

import os
from collections.abc import Mapping
from typing import Any

from ...module_utils._state.events.backlog import name_holder
from .._hooks.hook import find_queue_arguments, has_time_for_event
from .._hooks.located_events import begin_event_hook, end_hooks
from .._topology.definition import TopologyDefinition
from .._topology.find import OWN_TASK, find_topology_of_role
from .module_action import ModuleAction


class QueueAction(ModuleAction):
    module = "selfheal.cluster.event_queue"
    is_interruptible = is_shared_by_batch = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        topology = find_topology_of_role(task_vars or {}, self._templar, self._loader)
        end_hooks(topology.variables)
        self._arguments = find_queue_arguments(topology, self._task.args)
        result: dict[str, Any] = (
            super().run(tmp, {**(task_vars or {}), OWN_TASK: True}) if self._arguments else {"changed": False}
        )
        if "event" in result:
            result["event"] = begin_event_hook(result["event"], topology.variables, topology.templar)
        return result

    def _find_problem(self, topology: TopologyDefinition) -> None:
        """Accept any mistake that still lets the module find the state. The run has reported that mistake."""

    def _complete_arguments(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        arguments = {**self._task.args, **self._arguments, "holder": name_holder(os.getppid())}
        return (
            {**arguments, "step": "finish"} if arguments["step"] == "next" and not has_time_for_event() else arguments
        )
