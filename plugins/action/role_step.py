# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin of the role ``converge``. It runs the modules, and decides which of the user's tasks follow."""

import time
import uuid
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.utils.display import Display

from ..module_utils._model.errors import OptionError, add_topology_prefix
from ..module_utils._private_api import hide_task_source, shown_result
from ..modules import membership, membership_info, nodes_info
from ..plugin_utils._actions.jobs import DELIVERED, Job
from ..plugin_utils._actions.module_action import ModuleAction, Result
from ..plugin_utils._actions.node_hosts import add_hosts
from ..plugin_utils._hooks.role_options import RoleOptions
from ..plugin_utils._inventory.source_options import TopologyError
from ..plugin_utils._report.private_keys import store_private_keys, without_private_keys
from ..plugin_utils._report.table import result_text
from ..plugin_utils._topology.arguments import build_arguments
from ..plugin_utils._topology.batch import run_once_for_batch
from ..plugin_utils._topology.caller import Caller, Kind
from ..plugin_utils._topology.definition import TopologyDefinition
from ..plugin_utils._topology.find import resolve
from ..plugin_utils._topology.module_defaults import read_module_defaults, with_module_defaults
lazy from ..plugin_utils._actions.unchanged_diff import print_unchanged_diff
lazy from ..plugin_utils._actions.user_tasks import check_controller, write_wrappers  # most runs have no hook
lazy from ..plugin_utils._hooks.located_events import begin_hooks, end_hooks
lazy from ..plugin_utils._task_files.options import OPTIONS_OF_CHANGES, OPTIONS_OF_TOPOLOGY, next_step_from_options

_MODULES = {"membership": membership, "membership_info": membership_info, "nodes_info": nodes_info}
_FOR_THE_TASK = ("changed", "diff", "warnings")


class ActionModule(ModuleAction):
    kind = Kind.ROLE
    _supports_async = False

    def _run_task(self, caller: Caller) -> Result:
        hide_task_source(self._task)  # the role's source lines would not help the user
        steps = {
            "start": self._start,
            "call": self._call_module,
            "next": self._compute_next_step,
            "hooks": self._locate_events,
            "fail": self._fail,
        }
        return steps[self._task.args["step"]](caller)

    def _start(self, caller: Caller) -> Result:
        """Run the module once for the batch, and set the role's variables. A later step fails, after any hooks."""
        given, topology, options, job, result = self._select_module(self._task.args["module"]), None, None, None, {}
        try:
            topology = resolve(caller, given.get("topology"))
            options = self._read_options(topology)
            if self._task.args.get("has_run"):
                result = dict(caller.variables.get("converge_result", {}))
            else:
                with self._reporting_failure(caller, topology, given):
                    job = self._prepare(caller, topology, {**given, **self._task.args.get("data", {})})
        except AnsibleError as error:
            result = {"failed": True, "msg": str(error)}
            options = None if topology and topology.is_in_other_play else options

        def run() -> Result:
            done = self._run_catching_errors(job) if job and options and not options.has_task_files else result
            role = self._describe_role(caller, topology, options, done, job)
            for_task = {key: done[key] for key in (*_FOR_THE_TASK, "nodes") if key in done and job}
            return {**for_task, "result": {"changed": False, "failed": False, **done}, "role": role}

        work = [job.arguments, job.environment] if job else result
        is_shared = not topology or topology.is_in_other_play
        outcome = run_once_for_batch(self._task, caller.variables, self._templar, work, run) if is_shared else run()
        result, role = outcome["result"], outcome["role"]
        public = without_private_keys(result)
        variables = {"converge_result": public, "__converge": role, **store_private_keys(result, caller.variables)}
        if topology and (is_shared or not topology.host):  # for the role report, which has no host for the topology
            variables["__converge_results"] = {**caller.variables.get("__converge_results", {}), role["name"]: result}
        self.register_host_variables(variables)
        own = {"changed": False, **{key: outcome[key] for key in _FOR_THE_TASK if key in outcome}}
        if role["host"] != caller.host or not job or role["has_task_files"]:
            return own
        is_shown = role["is_shown"] and not _has_failed(result)
        shown = shown_result(result_text(role["name"], result, self._task.check_mode)) if is_shown else {}
        details = {"result": public} if Display().verbosity else {}
        return {**own, **shown, **details}

    def _select_module(self, name: str) -> dict[str, Any]:
        """Choose the module of this step, and return its defaults."""
        self.module, self.command = f"selfheal.cluster.{name}", _MODULES[name].COMMAND
        self.is_read_only, self.needs_driver = name != "membership", False
        defaults = read_module_defaults(self._task, self._templar, self.module)
        return with_module_defaults(defaults, self._task, self._templar, self.module, self.command.spec)

    def _read_options(self, topology: TopologyDefinition) -> RoleOptions:
        options = RoleOptions(topology.variables, topology.resolve)
        needs_fork = not (self.is_read_only or topology.is_in_other_play or self._task.args.get("has_run"))
        if problem := topology.variables.get("topology_problem") or options.describe_invalid_options(needs_fork):
            raise TopologyError(problem)
        if topology.is_in_other_play and (options.has_task_files or (options.has_hooks and not self.is_read_only)):
            check_controller(topology)
        return options

    def _run_catching_errors(self, job: Job) -> Result:
        try:
            result = self._run_job(job)
        except AnsibleConnectionFailure as error:
            return {"unreachable": True, "msg": str(error)}
        except AnsibleError as error:
            return {"failed": True, "msg": str(error)}
        return {key: value for key, value in result.items() if key != "exception"}

    def _describe_role(
        self,
        caller: Caller,
        topology: TopologyDefinition | None,
        options: RoleOptions | None,
        result: Result,
        job: Job | None,
    ) -> dict[str, Any]:
        """Return the role's variable ``__converge``. Its ``host`` runs the user's tasks for the whole batch."""
        has_task_files = bool(job and options and options.has_task_files)
        is_delivered = bool(result.pop(DELIVERED, False) or self._task.args.get("is_delivered"))
        has_hooks = bool(options and not self.is_read_only and options.has_hook_for_events(result, is_delivered))
        needs_files = has_task_files or has_hooks or self._task.args.get("needs_files")
        files = dict(options.task_files()) if options and needs_files else {}
        is_wrapped = files and topology and topology.is_in_other_play
        return {
            "id": uuid.uuid4().hex,
            "host": caller.host,
            "name": topology.state_name if topology else "",
            "has_tasks": has_task_files or has_hooks or (_has_failed(result) and not caller.is_in_our_playbook),
            "has_task_files": has_task_files,
            "is_delivered": is_delivered,
            "is_read_only": self.is_read_only,
            "is_shown": not caller.is_in_our_playbook and self._task.args.get("is_shown", True),
            "is_in_playbook": caller.is_in_our_playbook,
            "files": files,
            "includes": write_wrappers(topology, files, bool(job and job.place.becomes))
            if topology and is_wrapped
            else files,
            **(options.describe_limits() if options else {}),
        }

    def _call_module(self, caller: Caller) -> Result:
        """Run a module again, for a hook or a task file. It does not fail, but sets the variable named in ``into``."""
        given, options = self._select_module(self._task.args["module"]), self._task.args
        try:
            job = self._prepare(caller, resolve(caller, given.get("topology")), given)
            result = self._run_catching_errors(job._replace(arguments={**job.arguments, **options.get("data", {})}))
        except TopologyError as error:
            result = {"failed": True, "msg": str(error)}
        public = {"changed": False, "failed": False, **without_private_keys(result)}
        self.register_host_variables({options["into"]: public, **store_private_keys(result, caller.variables)})
        return {"changed": False, **{key: result[key] for key in _FOR_THE_TASK if key in result}}

    def _compute_next_step(self, caller: Caller) -> Result:
        """Return the next step of a topology with task files, once its pause is over."""
        data = self._task.args["data"]
        options = (*OPTIONS_OF_TOPOLOGY, *(() if data["inspect"] else OPTIONS_OF_CHANGES))
        topology = self._resolve(caller)
        must_last = topology.host and not caller.is_in_our_playbook
        context = caller.context.requiring_lasting_state() if must_last else caller.context
        arguments = build_arguments(topology, options)
        given = {key: one for key, one in arguments.items() if one not in (None, "", {}) or key == "memory"}
        step = next_step_from_options(context, **data, **given, check_mode=self._task.check_mode)
        time.sleep(step.get("pause", 0))
        result = step.get("result", {})
        add_hosts(caller, [(arguments, result)])
        if self._task.diff and not caller.context.is_reported:  # the report has the same message
            print_unchanged_diff(self._task, result)
        self.register_host_variables(store_private_keys(result, caller.variables))
        ended = {"result": without_private_keys(result), "reported": result} if result else {}
        return {**step, **ended, "changed": False, **{key: result[key] for key in ("changed", "diff") if key in result}}

    def _locate_events(self, caller: Caller) -> Result:
        """Add the address and the host to each event in ``data``. Without any, record that the hooks have run."""
        topology = self._resolve(caller)
        if not (events := self._task.args.get("data")):
            end_hooks(topology.variables)
            return {"changed": False}
        identities = caller.variables["converge_result"].get("identities")
        try:
            return {"changed": False, "events": begin_hooks(events, identities, topology.variables, topology.templar)}
        except OptionError as error:
            return {"failed": True, "msg": add_topology_prefix(topology.name, str(error))}

    def _resolve(self, caller: Caller) -> TopologyDefinition:
        return resolve(caller, self._select_module("membership").get("topology"))

    def _fail(self, caller: Caller) -> Result:
        """Fail with the result's message alone, because Ansible prints the whole result of a failed task."""
        result = caller.variables["converge_result"]
        output = {key: result[key] for key in ("module_stdout", "module_stderr") if result.get(key)}
        return {"unreachable" if result.get("unreachable") else "failed": True, "msg": result.get("msg", ""), **output}


def _has_failed(result: Mapping[str, Any]) -> bool:
    return bool(result.get("failed") or result.get("unreachable"))
