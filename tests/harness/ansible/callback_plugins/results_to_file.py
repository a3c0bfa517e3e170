# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A callback that writes each task's result as a line of JSON, so that tests need not parse the output."""

import json
import os
import time
from typing import Any

from ansible.plugins.callback import CallbackBase

DOCUMENTATION = """
name: results_to_file
type: notification
short_description: Each task's result as a line of JSON
description:
  - Appends to the file that E(RESULTS_FILE) names.
"""


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "results_to_file"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self) -> None:
        super().__init__()
        self._began: dict[tuple[str, str], float] = {}

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        self._began[host.name, task._uuid] = time.time()

    def _write(self, result: Any, *args: Any, **kwargs: Any) -> None:
        own = {key: value for key, value in result.result.items() if not key.startswith("_ansible")}
        line = {
            "task": result.task.get_name(),
            "action": result.task.action,
            "span": [self._began.get((result.host.name, result.task._uuid)), time.time()],
        }
        # A task that runs many topologies gets one line per topology.
        results = {result.host.name: own}
        if "pending" in own:
            results, line["action"] = {host: json.loads(one) for host, one in own["topologies"].items()}, "runner"
        lines = [{"host": host, **line, "result": one} for host, one in results.items()]
        with open(os.environ["RESULTS_FILE"], "a") as file:
            file.writelines(json.dumps(one, default=str) + "\n" for one in (*lines, *self._of_role(result, line)))

    def _of_role(self, result: Any, line: dict[str, Any]) -> list[dict[str, Any]]:
        """Return a line for the module that a step of the role has run. Its result is only in a variable."""
        host, options = result.host.name, result.task.args
        if result.task.action != "selfheal.cluster.role_step" or "module" not in options or result.is_failed():
            return []
        variables = self._variables._nonpersistent_fact_cache[host]
        role = variables["__converge"]
        if options["step"] == "start" and (role["host"] != host or role["has_task_files"]):
            return []
        own = variables[options.get("into", "converge_result")]
        return [{"host": host, **line, "action": f"selfheal.cluster.{options['module']}", "result": own}]

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._variables = play.get_variable_manager()

    v2_runner_on_ok = _write
    v2_runner_on_failed = _write
    v2_runner_on_unreachable = _write
