# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin that validates the variables, orders the members and prints the report for ``rolling.yml``."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from typing import Any

from ansible import constants as C
from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils._config.values import parse_duration
from ..module_utils._io.awx_job import export_awx_launch
from ..module_utils._io.text import make_printable
from ..module_utils._model.errors import OptionError
from ..module_utils._model.names import abbreviate_names
from ..module_utils._model.options import check_known_choice
from ..module_utils._private_api import hide_task_source
from ..plugin_utils._execution.exit_report import set_exit_report
from ..plugin_utils._execution.rolling import RollingPlanner
from ..plugin_utils._execution.rolling_report import RollingProgress
from ..plugin_utils._execution.user_hosts import describe_missing_hosts, describe_user_hosts, resolve_list
from ..plugin_utils._inventory.escaping import escape_templates
from ..plugin_utils._report.table import TableLine
from ..plugin_utils._report.terminal import print_lines

Result = Mapping[str, Any]


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        export_awx_launch(task_vars or {})
        hide_task_source(self._task)  # our playbook's source lines would not help the user
        self._variables = task_vars or {}
        steps: dict[str, Callable[..., Any]] = {
            "check": self._validate_variables,
            "plan": self._plan_steps,
            "record": self._record_progress,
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
            if name in self._variables and self._resolve_variable(name) != "":  # a survey's field was left empty
                parse_duration(name, self._resolve_variable(name))
        check_known_choice("rolling_unit", self._resolve_variable("rolling_unit") or "member", ("member", "machine"))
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
        _check_roles_are_found(entries, os.path.dirname(path))
        return {"path": path}

    def _plan_steps(self, info: Result, nodes: list[Result]) -> Result:
        groups, skip = self._variables["groups"], resolve_list("rolling_skip", self._variables, self._templar)
        machines = describe_user_hosts(self._variables, self._templar)
        planner = RollingPlanner(self._topology_name, info, nodes, machines, set(groups["all"]))
        by_machine, leader_first = self._resolve_variable("rolling_unit") == "machine", self._is_leader_first()
        will_return = resolve_list("rolling_will_return", self._variables, self._templar)
        plan = {**planner.plan(skip, by_machine, leader_first, will_return), "skip": skip}
        if leader_first and not plan["leader_first"]:
            Display().warning(
                f"topology {self._topology_name!r}: rolling_leader_first has no effect, because the cluster does not "
                "report that its leader can and must restart first. The leader hands over its role and restarts last"
            )
        for name, why in sorted(plan["left_out"].items()):
            if "rolling_skip" not in why:
                Display().warning(f"topology {self._topology_name!r}: {name} is {why}")
        if unmatched := set(planner.members_without_host()).difference(plan["left_out"]):
            Display().warning(
                f"topology {self._topology_name!r}: no inventory host matches {abbreviate_names(unmatched)}, so tasks "
                "on rolling_node.host run without your hosts' settings. Give each member's host the variable ip with "
                "the member's address"
            )
        if without_host := [step["name"] for step in plan["steps"] if step["host"] not in machines]:
            plan["without_host"] = without_host
            plan["host_advice"] = make_printable(describe_missing_hosts(without_host, self._variables, self._templar))
        return {"plan": plan, **self._record_progress(plan, [])}

    def _is_leader_first(self) -> bool:
        try:
            return bool(boolean(self._resolve_variable("rolling_leader_first") or False))
        except TypeError:
            raise OptionError("rolling_leader_first", "must be true or false") from None

    def _record_progress(self, plan: Result, visits: list[Result]) -> Result:
        """Return the run's new state, and keep its report ready in case that no further task runs."""
        progress = RollingProgress(plan, visits, self._task.check_mode)
        index = len(visits) - (bool(visits) and not visits[-1].get("end"))
        step = plan["steps"][index] if index < len(plan["steps"]) else None
        lacks_host = index < len(visits) and step and step["name"] in plan.get("without_host", ())
        notes = filter(None, (progress.describe_stop(), lacks_host and plan["host_advice"]))
        set_exit_report(self._topology_name, [*self._format_table(progress), *(f"  {note}" for note in notes)])
        rows = [
            {key: escape_templates(value) if isinstance(value, str) else value for key, value in row.items()}
            for row in progress.rows()
        ]
        stats = {"selfheal_cluster_rolling": {escape_templates(self._topology_name): rows}}
        return {
            "visits": visits,
            "step": step,
            "node": step and progress.current_name(step["name"]),
            "resume": progress.resume_option(),
            "ansible_stats": {"data": stats, "per_host": False, "aggregate": True},
        }

    def _print_report(self, plan: Result, visits: list[Result]) -> Result:
        progress = RollingProgress(plan, visits, self._task.check_mode)
        print_lines([TableLine(line) for line in self._format_table(progress)])
        set_exit_report(self._topology_name, [])
        if wait := progress.describe_first_wait():
            print_lines([TableLine(f"{self._topology_name}: {wait}")])
        if missed := progress.missed_restarts():
            Display().warning(
                f"topology {self._topology_name!r}: the tasks did not restart {abbreviate_names(missed)}. If a restart "
                "is due, run again with a task that always restarts: Ansible forgets the handlers of a failed run"
            )
        for message in progress.describe_pending_restarts():
            Display().warning(f"topology {self._topology_name!r}: {message}")
        stop = progress.describe_stop()
        return {"failed": True, "msg": f"topology {self._topology_name!r}: {stop}"} if stop else {}

    def _format_table(self, progress: RollingProgress) -> list[str]:
        return [f"{self._topology_name}: rolling run", *(f"  {line}" for line in progress.table())]


def _check_roles_are_found(tasks: Any, directory: str) -> None:
    """Check for a role that is only in ``roles`` beside the task file, where Ansible does not search.

    :raises OptionError: the tasks name such a role.
    """
    for task in tasks if isinstance(tasks, list) else ():
        for key, value in task.items() if isinstance(task, Mapping) else ():
            if key in ("block", "rescue", "always"):
                _check_roles_are_found(value, directory)
            elif str(key).endswith(("include_role", "import_role")) and isinstance(value, Mapping):
                name = str(value.get("name"))
                searched = (os.getcwd(), *C.config.get_config_value("DEFAULT_ROLES_PATH"))
                is_found = any(os.path.isdir(os.path.join(one, name)) for one in searched)
                if not is_found and os.path.isdir(os.path.join(directory, "roles", name)):
                    raise OptionError(
                        "rolling_tasks",
                        f"Ansible does not find the role {name}, because it searches beside the playbook, not beside "
                        f"the task file. Add {directory}/roles to roles_path in ansible.cfg, or to ANSIBLE_ROLES_PATH",
                    )
