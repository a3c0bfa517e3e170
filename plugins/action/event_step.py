# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin that supplies a loop's next event, or a test event, to the hook ``on_event``.

It is separate from ``playbook_step``, whose imports would delay the hook.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

from ..plugin_utils._execution.hooks import begin_event_hook
from ..plugin_utils._execution.on_event.mailbox import receive


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        if mailbox := self._task.args.get("mailbox"):
            event = receive(Path(mailbox), is_first="__event_next" not in variables)
        else:
            from ..plugin_utils._execution.on_event.hook import build_test_event

            event = build_test_event(variables.get("converge_result", {}))
        return {"changed": False, "event": event and begin_event_hook(event, variables, self._templar)}
