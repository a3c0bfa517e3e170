# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the module ``event_queue`` where the topology's state is, and completes its event."""

import os

from ...module_utils._state.events.backlog import name_holder
from .._hooks.hook import find_queue_arguments, has_time_for_event
from .._hooks.located_events import begin_event_hook, end_hooks
from .._topology.caller import Caller, Kind
from .._topology.find import resolve
from .._topology.place import find_place
from .jobs import build_job
from .module_action import ModuleAction, Result


class QueueAction(ModuleAction):
    """It accepts any mistake that still lets the module find the state. The run has reported that mistake."""

    module = "selfheal.cluster.event_queue"
    kind = Kind.ROLE
    is_interruptible = False

    def _run_task(self, caller: Caller) -> Result:
        topology, spec = resolve(caller, self._task.args.get("topology")), self.command.spec
        end_hooks(topology.variables)
        place = find_place(topology, self._find_target(caller))
        if place.refusal or not (found := find_queue_arguments(topology, self._task.args)):
            return {"changed": False}
        arguments = {option: value for option, value in self._task.args.items() if option in spec}
        arguments |= {**found, "holder": name_holder(os.getppid(), caller.host if topology.is_in_other_play else "")}
        if arguments["step"] == "next" and not has_time_for_event(caller.context):
            arguments["step"] = "finish"
        result = self._run_job(build_job(caller, topology, spec, {}, place, arguments))
        if "event" in result:
            result["event"] = begin_event_hook(result["event"], topology.variables, topology.templar)
        return result
