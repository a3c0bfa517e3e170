# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin that runs the module ``membership_info`` inside the controller process when possible."""

from typing import Any

from ..modules.membership_info import COMMAND
from ..plugin_utils._actions.module_action import ModuleAction
from ..plugin_utils._inventory.machines import NAMED_VARIABLE


class ActionModule(ModuleAction):
    module = "selfheal.cluster.membership_info"
    command = COMMAND

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        variables, host = task_vars or {}, str(self._task.args.get("node"))
        if host in variables["hostvars"] and (named := variables["hostvars"].raw_get(host).get(NAMED_VARIABLE)):
            self._task.args = {**self._task.args, "node": named["node"]}
        return super().run(tmp, task_vars)
