# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin that validates the variables, orders the members and prints the report for ``rolling.yml``."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils._config.values import parse_duration, split_list_items
from ..module_utils._model.errors import OptionError
from ..module_utils._private_api import hide_task_source
from ..plugin_utils._execution.rolling import (
    failure_message,
    find_delegate_host,
    format_resume_option,
    plan_member_order,
    report_lines,
)
from ..plugin_utils._report.table import TableLine
from ..plugin_utils._report.terminal import print_lines


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        hide_task_source(self._task)  # our playbook's source lines would not help the user
        self._variables = task_vars or {}
        steps: dict[str, Callable[..., Any]] = {
            "check": self._validate_variables,
            "plan": self._plan_member_order,
            "report": self._print_report,
        }
        try:
            return {"changed": False, **steps[self._task.args["step"]](**self._task.args.get("data", {}))}
        except OptionError as error:
            return {"failed": True, "msg": f"topology {self._topology_name!r}: {error}"}

    @property
    def _topology_name(self) -> str:
        return str(self._variables["inventory_hostname"])

    def _resolve_variable(self, name: str) -> Any:
        return self._templar.template(self._variables.get(name))

    def _validate_variables(self, tasks: Any) -> Mapping[str, Any]:
        """Validate the playbook's variables before any member is touched, and return the path of the task file."""
        if "rolling_node" in self._variables:
            raise OptionError(
                "rolling_node", "must not be set, because the playbook sets it. To exclude members, use rolling_skip"
            )
        if "topology_list_nodes_tasks" in self._variables:
            raise OptionError("list_nodes_tasks", "is not supported by selfheal.cluster.rolling, which needs a driver")
        for name in ("rolling_wait_timeout", "rolling_expires_after"):
            if name in self._variables:
                parse_duration(name, self._resolve_variable(name))
        if not tasks or not isinstance(tasks, str):
            raise OptionError("rolling_tasks", "must name one task file, as in -e rolling_tasks=restart.yml")
        directories = filter(None, (os.getcwd(), self._resolve_variable("topology_directory")))
        paths = list(dict.fromkeys(os.path.join(one, os.path.expanduser(tasks)) for one in directories))
        path = next(filter(os.path.isfile, paths), None)
        if not path:
            raise OptionError("rolling_tasks", f"there is no file {' or '.join(paths)}")
        try:
            content = self._loader.load_from_file(path, cache="none")
        except AnsibleError as error:
            raise OptionError("rolling_tasks", f"{path} cannot be read: {error}") from None
        entries = content if isinstance(content, list) else []
        if not entries or not all(isinstance(one, dict) and "hosts" not in one for one in entries):
            raise OptionError("rolling_tasks", f"{path} must be a list of tasks, not a playbook or an empty file")
        return {"path": path}

    def _plan_member_order(self, info: Mapping[str, Any], nodes: list[Mapping[str, Any]]) -> Mapping[str, Any]:
        given = self._resolve_variable("rolling_skip") or []
        skipped = split_list_items(map(str, given if isinstance(given, list) else [given]))
        ordered, left_out = plan_member_order(info, nodes, skipped)
        for name in sorted(left_out.keys() - set(skipped)):
            Display().warning(f"topology {self._topology_name!r}: {name} is {left_out[name]}")
        groups = self._variables["groups"]
        hosts = [host for host in groups["all"] if host not in groups["topologies"]]
        members = [{**node, "host": find_delegate_host(node, self._topology_name, hosts)} for node in ordered]
        plan = {"members": members, "left_out": left_out, "skip": skipped}
        return {**plan, "resume": [format_resume_option(plan, done) for done in range(len(members))]}

    def _print_report(self, plan: Mapping[str, Any], visits: list[Mapping[str, Any]]) -> Mapping[str, Any]:
        lines = (f"  {line}" for line in report_lines(plan, visits, self._task.check_mode))
        print_lines([TableLine(line) for line in (f"{self._topology_name}: rolling run", *lines)])
        if visits and visits[-1].get("failure"):
            return {"failed": True, "msg": f"topology {self._topology_name!r}: {failure_message(plan, visits)}"}
        return {}
