# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin that supplies the events of the hook ``on_event``: from the state, from a loop, or for a test.

A loop starts a process for its hook, so this file imports only what the step ``receive`` needs.
"""

from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils._model.roster import JOINED, LEFT
from ..plugin_utils._hooks.located_events import begin_event_hook
from ..plugin_utils._hooks.mailbox import receive
from ..plugin_utils._topology.user_hosts import may_be_new_host
lazy from ..modules.event_queue import COMMAND  # the steps that only read the mailbox need none of these
lazy from ..plugin_utils._actions.queue_action import QueueAction
lazy from ..plugin_utils._hooks.hook import build_test_event

_ARRIVALS = (JOINED, "joined", "added", "connect_failed", "connect_refused")
"""The events that can be a node's first."""


class ActionModule(ActionBase):
    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._plugin_arguments = args, kwargs

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        variables, step = task_vars or {}, self._task.args["step"]
        if step == "receive":
            mailbox = Path(self._templar.template(variables["__event"])["mailbox"])
            return {"changed": False, **self._take_event(mailbox, variables)}
        if step == "test":
            event = build_test_event(variables.get("converge_result", {}))
            return {"changed": False, "event": begin_event_hook(event, variables, self._templar)}
        action = QueueAction(*self._plugin_arguments[0], **self._plugin_arguments[1])
        action.command = COMMAND
        try:
            return action.run(tmp, task_vars)
        finally:
            action.cleanup()

    def _take_event(self, mailbox: Path, variables: dict[str, Any]) -> dict[str, Any]:
        """Return the loop's next event, or the same event again after the playbook has refreshed its inventory.

        ``covered`` has the members at the last refresh, so that nodes which join together need only one.
        """
        last = variables.get("__event_next", {})
        stored = last.get("postponed") or receive(mailbox, is_first=not last)
        if not stored:
            return {"event": None}
        event = begin_event_hook(stored, variables, self._templar)
        node, covered = event["node"], set(last.get("covered", ()))
        if event["event"] == LEFT:
            covered.discard(node)
        is_new = event["event"] in _ARRIVALS and node not in covered
        if is_new and may_be_new_host(event["host"], event["address"], variables, self._templar):
            return {"event": event, "postponed": stored, "covered": [node, *(event.get("members") or ())]}
        return {"event": event, "covered": sorted(covered)}
