# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin that runs the module ``membership_info`` inside the controller process when possible."""

from ..modules.membership_info import COMMAND
from ..plugin_utils._actions.module_action import ModuleAction


class ActionModule(ModuleAction):
    module = "selfheal.cluster.membership_info"
    command = COMMAND
    is_read_only = True
