# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin that runs the module ``membership`` inside the controller process when possible."""

from typing import Any

from ..modules.membership import COMMAND
from ..plugin_utils._actions.module_action import FollowEvents, ModuleAction
lazy from ..plugin_utils._actions.waiting import run_until_connected  # most tasks do not wait


class ActionModule(ModuleAction):
    module = "selfheal.cluster.membership"
    command = COMMAND

    def _run_module(
        self, arguments: dict[str, Any], variables: dict[str, Any], events: FollowEvents, log_file: str
    ) -> dict[str, Any]:
        run = super()._run_module
        if arguments.get("wait_timeout") is None:
            return run(arguments, variables, events, log_file)
        return run_until_connected(
            lambda given: run(given, variables, events, log_file), arguments, self._task, variables, self._templar
        )
