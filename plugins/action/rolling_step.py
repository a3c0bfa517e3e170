# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin of ``rolling.yml``, which plans the run, begins and ends each maintenance, and reports."""

import json
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from ansible import constants as C
from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase
from ansible.template import trust_as_template
from ansible.utils.display import Display

from ..module_utils._config.values import parse_duration
from ..module_utils._io.run_context import read_run_context
from ..module_utils._io.text import make_printable, truncate_to_one_line
from ..module_utils._model.errors import OptionError, add_topology_prefix
from ..module_utils._model.names import abbreviate_names
from ..module_utils._model.options import check_known_choice
from ..module_utils._private_api import hide_task_source
from ..module_utils._state.safeguards.maintenance import RUNNING, STOPPED
from ..plugin_utils._actions.module_action import ModuleAction
from ..plugin_utils._inventory.escaping import escape_templates
from ..plugin_utils._inventory.machines import find_discovered_hosts
from ..plugin_utils._report.lines import TableLine, wrap_text
from ..plugin_utils._report.terminal import print_lines
from ..plugin_utils._rolling.changes import count_changes, has_changed_since
from ..plugin_utils._rolling.limit import check_limit
from ..plugin_utils._rolling.planner import SKIPPED_BY_USER, RollingPlanner
from ..plugin_utils._rolling.report import RollingProgress
from ..plugin_utils._rolling.tasks import TaskFile
from ..plugin_utils._runner.exit_report import set_exit_report
from ..plugin_utils._topology.caller import Kind
from ..plugin_utils._topology.user_hosts import describe_missing_hosts, describe_user_hosts, resolve_list
from . import maintenance, membership_info, nodes_info

type Result = Mapping[str, Any]

_KEPT_KEYS = ("failed", "members", "msg", "operations", "reasons", "until", "waited")
_UNDO_TIMEOUT = "1m"
"""How long a member whose tasks never started may take to undo its hand-over."""


class ActionModule(ActionBase):
    """Runs one step.

    The steps keep the plan and the visits (see ``RollingProgress``) in a temporary file. A registered result would not
    do, because Ansible prints the whole result of a failed task.
    """

    _requires_connection = False

    def __init__(self, task: Any, *args: Any, **kwargs: Any) -> None:
        super().__init__(task, *args, **kwargs)
        self._plugin_arguments = args, kwargs  # the action plugins that this one calls need the same

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        hide_task_source(self._task)  # our playbook's source lines would not help the user
        self._variables = task_vars or {}
        self._topology_name = str(self._variables["inventory_hostname"])
        self._file = Path(C.DEFAULT_LOCAL_TMP, f"{self._topology_name.encode().hex()[:200]}.rolling")
        self._operations: list[str] = []
        steps: dict[str, Callable[[], Result]] = {
            "plan": self._plan_run,
            "advance": self._advance,
            "start": self._start_tasks,
            "finish": self._finish,
            "recover": self._recover,
            "stop": self._stop,
        }
        step = self._task.args["step"]
        self._plan: dict[str, Any]
        self._visits: list[dict[str, Any]]
        self._plan, self._visits = ({}, []) if step == "plan" else json.loads(self._file.read_text())
        try:
            result = steps[step]()
        except OptionError as error:
            result = {"failed": True, "msg": add_topology_prefix(self._topology_name, str(error))}
        operations = {"operations": self._operations} if self._operations else {}
        return {"changed": bool(operations), **operations, **result}

    def _plan_run(self) -> Result:
        self._validate_variables()
        name, directory = self._resolve("rolling_tasks"), self._resolve("topology_directory")
        tasks = TaskFile(name, directory, self._loader, lambda text: self._templar.template(trust_as_template(text)))
        check_limit(self._variables)
        read = []
        for action in (membership_info, nodes_info):
            read.append(self._call(action.ActionModule, {}))
            if read[-1].get("failed"):
                return {"failed": True, "msg": read[-1].get("msg")}
        selects_tags = self._variables["ansible_skip_tags"] or "all" not in self._variables["ansible_run_tags"]
        tests_connection = not (self._task.check_mode or selects_tags) and tasks.begins_on_member_host()
        self._plan = {**self._plan_steps(read[0], read[1]["nodes"]), "tests_connection": tests_connection}
        self._plan["always_restarts"] = tasks.has_unreported_restart and not selects_tags
        self._plan["reboot_task"] = tasks.reboot_task
        self._plan["members_before"] = [one["name"] for one in read[0]["nodes"] if one["member"]]
        table = read[0]["table"]
        self._plan["before"] = table and {
            "tolerance": table["tolerance"],
            "voters": [one["name"] for one in table["members"] if one["voter"]],
        }
        shared = {
            "path": tasks.path,
            "may_have_handlers": tasks.may_have_handlers,
            "tests_connection": tests_connection,
        }
        labels = (" and ".join(one["name"] for one in step["members"]) for step in self._plan["steps"])
        return {"turns": [{"label": make_printable(label), **shared} for label in labels], **self._record_progress()}

    def _advance(self) -> Result:
        """Wait for the return of the previous member, and then until the next member may stop."""
        if not self._end_visit():
            return self._describe_failure()
        step, *later = self._plan["steps"][len(self._visits) :]
        begin = self._maintain(
            step,
            state="present",
            expires_after=self._resolve("rolling_expires_after"),
            force=self._resolve("rolling_force"),
            will_return=self._plan["will_return"],
            rolling=RUNNING,
            progress={"reboot_task": self._plan["reboot_task"], "later": [one["name"] for one in later]},
        )
        self._visits.append({"begin": begin})
        stats = self._record_progress()
        if begin.get("failed"):
            return self._describe_failure()
        return {"step": step, "resume": self._progress.resume_option(), **stats}

    def _start_tasks(self) -> Result:
        """Test the connection that the first task needs. After this step, a task may have run.

        Ansible runs no further task after an unreachable host, so the user's own first task would be too late.
        """
        visit = self._visits[-1]
        try:
            if self._plan["tests_connection"]:
                self._connection.exec_command("exit 0", sudoable=False)
        except AnsibleConnectionFailure as error:
            visit["unreachable"] = truncate_to_one_line(str(error))
        else:
            visit.update(started=True, changes=count_changes())
        self._record_progress()
        return {} if visit.get("started") else self._describe_failure()

    def _finish(self) -> Result:
        before = self._plan["before"]
        if before:
            before = {**before, "voters": list(map(self._progress.current_name, before["voters"]))}
        if not self._end_visit(before=before):
            return self._describe_failure()
        stats = self._record_progress()
        self._print_report()
        return stats

    def _recover(self) -> Result:
        """Record a failure, and end a maintenance in which no task can have run. Any other excuses no more trouble."""
        if self._visits and not self._visits[-1].get("end"):
            visit = self._visits[-1]
            visit["failure"] = True
            if self._progress.is_maintenance_unused():
                # Without a hand-over there is nothing to undo, and a member that was down would never be back.
                force = "hand_over" not in visit["begin"]["operations"]
                step = self._plan["steps"][len(self._visits) - 1]
                visit["undo"] = self._maintain(step, not force, state="absent", force=force, wait_timeout=_UNDO_TIMEOUT)
        if self._visits:
            step = self._plan["steps"][len(self._visits) - 1]
            self._maintain(step, False, rolling=STOPPED, progress=self._describe_tasks())
        return self._record_progress()

    def _stop(self) -> Result:
        self._print_report()
        is_unreachable = any(visit.get("unreachable") for visit in self._visits)
        return self._describe_failure("unreachable" if is_unreachable else "failed")

    def _end_visit(self, **options: Any) -> bool:
        """End the current maintenance, if there is one. Return False if its members are not back."""
        if not self._visits:
            return True
        step = self._plan["steps"][len(self._visits) - 1]
        end = self._visits[-1]["end"] = self._maintain(step, state="absent", progress=self._describe_tasks(), **options)
        self._record_progress()
        return not end.get("failed")

    def _describe_tasks(self) -> Result:
        """Return the option ``progress`` for the current maintenance."""
        visit = self._visits[-1]
        # This step's own change would count in the next step, so the answer is kept.
        is_started = bool(visit.get("started"))
        visit.setdefault(
            "changed", is_started and (self._plan["always_restarts"] or has_changed_since(visit["changes"]))
        )
        run_ids = {one["name"]: one["run_id"] for one in visit["begin"].get("members", ())}
        return {"changed": visit["changed"], "run_ids": run_ids, "members_before": self._plan["members_before"]}

    def _maintain(self, step: Result, shows_warnings: bool = True, **options: Any) -> Result:
        arguments = {
            "node": self._progress.current_name(step["name"]),
            "unit": self._resolve("rolling_unit"),
            "machines": self._plan["machines"],
            "leader_first": self._plan["leader_first"],
            "expect_restart": self._resolve_flag("rolling_expect_restart", True),
            "wait_timeout": self._resolve("rolling_wait_timeout"),
            "take_over": self._resolve("rolling_take_over"),
            "progress": {},  # the module's action plugin would count the changes of the whole run
            **options,
        }
        given = {name: value for name, value in arguments.items() if value not in (None, "")}  # as in an empty survey
        result = self._call(maintenance.ActionModule, given, shows_warnings)
        if self._task.check_mode and result.get("reasons"):
            # Check mode restarts no member that is down, so the others would wait for it. The table shows that.
            result["failed"] = False
        self._operations += result.get("operations", ())
        return {key: result[key] for key in _KEPT_KEYS if key in result}

    def _call(self, plugin: type[ModuleAction], arguments: Result, shows_warnings: bool = True) -> dict[str, Any]:
        """Run the action plugin of one of the collection's modules on the topology's host."""
        task = self._task.copy()
        task.args = dict(arguments)
        action = plugin(task, *self._plugin_arguments[0], **self._plugin_arguments[1])
        action.kind = Kind.ROLLING
        try:
            result = dict(action.run(task_vars=self._variables))
        except AnsibleConnectionFailure:
            raise
        except AnsibleError as error:
            return {"failed": True, "msg": str(error)}
        finally:
            action.cleanup()
        for warning in result.get("warnings", ()) if shows_warnings else ():
            if isinstance(warning, str):  # Ansible has already taken the warnings of a module that it ran
                Display().warning(warning)
        return result

    def _resolve(self, name: str) -> Any:
        return self._templar.template(self._variables.get(name))

    def _warn(self, message: str) -> None:
        Display().warning(add_topology_prefix(self._topology_name, message))

    def _validate_variables(self) -> None:
        if "rolling_node" in self._variables:
            raise OptionError(
                "rolling_node", "must not be set, because the playbook sets it. To exclude members, use rolling_skip"
            )
        if "topology_list_nodes_tasks" in self._variables:
            raise OptionError("list_nodes_tasks", "is not supported by selfheal.cluster.rolling, which needs a driver")
        for name in ("rolling_wait_timeout", "rolling_expires_after"):
            if name in self._variables and self._resolve(name) != "":  # a survey's field was left empty
                parse_duration(name, self._resolve(name))
        self._resolve_flag("rolling_expect_restart", True)
        check_known_choice("rolling_unit", self._resolve("rolling_unit") or "member", ("member", "machine"))

    def _plan_steps(self, info: Result, nodes: list[Result]) -> Result:
        skip = resolve_list("rolling_skip", self._variables, self._templar)
        machines = describe_user_hosts(self._variables, self._templar)
        named = find_discovered_hosts(self._topology_name, self._variables)
        planner = RollingPlanner(
            self._topology_name, info, nodes, machines, set(self._variables["groups"]["all"]), named
        )
        by_machine = self._resolve("rolling_unit") == "machine"
        leader_first = self._resolve_flag("rolling_leader_first", False)
        will_return = resolve_list("rolling_will_return", self._variables, self._templar)
        plan = {**planner.plan(skip, by_machine, leader_first, will_return), "skip": skip}
        if leader_first and not plan["leader_first"]:
            self._warn(
                "rolling_leader_first has no effect, because the cluster does not report that its leader can and must "
                "restart first. The leader hands over its role and restarts last"
            )
        for name, why in sorted(plan["left_out"].items()):
            if why != SKIPPED_BY_USER:
                self._warn(f"{name} is {why}")
        if unmatched := set(planner.members_without_host()).difference(plan["left_out"]):
            self._warn(
                f"no inventory host matches {abbreviate_names(unmatched)}, so tasks on rolling_node.host run without "
                "your hosts' settings. Give each member's host the variable ip with the member's address"
            )
        if without_host := [step["name"] for step in plan["steps"] if step["host"] not in machines]:
            plan["without_host"] = without_host
            plan["host_advice"] = make_printable(describe_missing_hosts(without_host, self._variables, self._templar))
        return plan

    def _resolve_flag(self, name: str, default: bool) -> bool:
        value = self._resolve(name)
        try:
            return default if value in (None, "") else bool(boolean(value))
        except TypeError:
            raise OptionError(name, "must be true or false") from None

    @property
    def _progress(self) -> RollingProgress:
        return RollingProgress(self._plan, self._visits, self._task.check_mode, read_run_context(self._variables).awx)

    def _record_progress(self) -> Result:
        """Store the run's state, keep its report ready in case that no further task runs, and return its statistics."""
        self._file.write_text(json.dumps([self._plan, self._visits]))
        set_exit_report(self._topology_name, self._format_report())
        rows = [
            {key: escape_templates(value) if isinstance(value, str) else value for key, value in row.items()}
            for row in self._progress.rows()
        ]
        stats = {"selfheal_cluster_rolling": {escape_templates(self._topology_name): rows}}
        return {"ansible_stats": {"data": stats, "per_host": False, "aggregate": True}}

    def _describe_failure(self, key: str = "failed") -> Result:
        """Return the result of a failed step. Ansible prints its message twice, so the cause is only in the report."""
        message = add_topology_prefix(self._topology_name, self._progress.summarize_stop())
        return {key: True, "msg": message, "cause": "see the report above"}

    def _print_report(self) -> None:
        print_lines([TableLine(line) for line in self._format_report()])
        set_exit_report(self._topology_name, [])
        for message in self._progress.describe_pending_restarts():
            self._warn(message)

    def _format_report(self) -> list[str]:
        name, progress = self._topology_name, self._progress
        notes = (note.removeprefix(add_topology_prefix(name, "")) for note in progress.notes())
        return [
            f"{name}: rolling run",
            *(f"  {line}" for line in progress.table()),
            *(line for note in notes for line in wrap_text(f"{name}: {note}", 0, first="")),
        ]
