# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin that runs the module ``membership_info`` inside the controller process when possible."""

from collections.abc import Mapping
from typing import Any

from ..modules.membership_info import COMMAND
from ..plugin_utils._actions.module_action import ModuleAction
from ..plugin_utils._inventory.machines import NAMED_VARIABLE
from ..plugin_utils._topology.caller import Caller
from ..plugin_utils._topology.definition import TopologyDefinition


class ActionModule(ModuleAction):
    module = "selfheal.cluster.membership_info"
    command = COMMAND
    is_read_only = True

    def _complete_options(
        self, caller: Caller, topology: TopologyDefinition | None, given: Mapping[str, Any]
    ) -> Mapping[str, Any]:
        host = caller.inventory.hosts.get(str(given.get("node")))
        node = host and host.vars.get(NAMED_VARIABLE, {}).get("node")
        return {**given, "node": node} if node else given
