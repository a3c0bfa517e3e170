# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin of the modules that work on one topology.

If the module would run on the controller with the same user, Python and environment, the plugin runs the module's code
directly. This saves about a second of packing and starting the module. Otherwise Ansible runs the ordinary module.
"""

from __future__ import annotations

import tempfile
from collections.abc import Mapping
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import TYPE_CHECKING, Any

from ansible import constants as C
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ...module_utils._config.argument_errors import describe_argument_errors
from ...module_utils._config.topology import discovery_options_with_defaults
from ...module_utils._config.values import total_loop_duration_seconds
from ...module_utils._io.awx_job import export_awx_launch
from ...module_utils._model.errors import add_topology_prefix
from ...module_utils._model.names import abbreviate_names
from ...module_utils._module import Command
from ...module_utils._results.findings import REPORTED_VARIABLE, warnings_beside_report
from .._inventory.controller_paths import with_controller_paths
from .._inventory.source_options import TopologyError
from .._inventory.variables import OWN_VARIABLES_OPTION, check_variables
from .._runner.event_tail import follow_event_files, with_absolute_events_file
from .._runner.interruption import is_interrupted, stop_module_on_interrupt
from .._runner.runner import print_debug_log, run_topologies
from .._topology.arguments import arguments_from_host_variables, build_validated_request, short_secret_warnings
from .._topology.in_process import becomes_on_controller, can_run_in_process
from .._topology.topology_host import ROLE, TopologyHost, describe_missing_strategy, find_topology
from .named_task import NamedTask, warn_of_replaced_options

if TYPE_CHECKING:
    from .._monitor.task_reporter import TaskReporter


class ModuleAction(ActionBase):
    """The base class of the action plugins. A subclass sets ``module`` (the module's full name) and ``command``."""

    _supports_async = True
    module: str
    command: Command
    is_interruptible = True
    needs_driver = True
    is_strict = True
    """Whether a task that names a topology must use the topology's state, machine and user, or be refused."""
    _reporter: TaskReporter | None = None
    _named: NamedTask | None = None

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        export_awx_launch(task_vars or {})
        self._reporter = self._create_loop_reporter(task_vars or {})
        result: dict[str, Any] = {"failed": True}
        try:
            result = self._run_topology(task_vars or {})
        finally:
            if self._reporter and result.get("failed"):
                self._reporter.record_failed_task()
        return result

    def _create_loop_reporter(self, variables: Mapping[str, Any]) -> TaskReporter | None:
        """Return a reporter if this task is a loop in a pod that has probes. An async loop outlives its task."""
        if "duration" not in self.command.spec or self._task.check_mode or self._task.async_val:
            return None
        from .._monitor.health_files import HealthFiles  # a discovery needs no monitor
        from .._monitor.task_reporter import TaskReporter

        if not (files := HealthFiles.from_environment()):
            return None
        arguments = self._task.args
        duration = arguments.get("duration") or self._templar.template(variables.get("topology_duration"))
        name = arguments.get("topology") or self._templar.template(variables.get("topology_name"))
        seconds = total_loop_duration_seconds(duration) if duration else 0.0
        return TaskReporter(files, str(name or variables["inventory_hostname"]), seconds) if seconds else None

    def _run_topology(self, variables: dict[str, Any]) -> dict[str, Any]:
        self._drop_become_meant_for_servers(variables)
        named: NamedTask | None = None
        problem: str | None
        try:
            host = self._find_named_topology(variables)
        except TopologyError as error:
            problem = describe_argument_errors(self.command.spec, self._task.args, ()) or str(error)
        else:
            target = self._task.delegate_to or variables.get("inventory_hostname")
            named = self._named = NamedTask(self._task, self._templar, host, host.name != target) if host else None
            problem = self._find_error_of_named(named) if named else self._find_configuration_error(variables)
        if problem:
            if self._reporter:
                self._reporter.record_invalid_option(problem)
            return {"failed": True, "msg": problem}
        if named and self.is_strict and self._connection.become and not named.topology_becomes:
            self._connection.become = None  # another user has another state
        arguments = self._arguments_of_named(named.host, variables) if named else self._module_arguments(variables)
        if self._connection.transport == "local":
            directory = self._templar.template(variables.get("topology_directory")) or self._loader.get_basedir()
            arguments = with_absolute_events_file(with_controller_paths(arguments, directory), directory)
        for warning in short_secret_warnings(self.command.spec, arguments):
            Display().warning(warning)
        if self.is_interruptible and is_interrupted():
            topology = arguments.get("topology") or "default"
            return {"failed": True, "msg": f"topology {topology!r}: interrupted before the run started"}
        with tempfile.TemporaryDirectory(dir=C.DEFAULT_LOCAL_TMP) as directory:
            events: AbstractContextManager[Any] = nullcontext()
            log_file = f"{directory}/events"
            if "events_file" in self.command.spec and self._runs_on_controller and not self._task.no_log:
                path = arguments["events_file"] = arguments.get("events_file") or log_file
                events = follow_event_files([path, log_file], self._reporter.record_event if self._reporter else None)
            heals = "duration" in self.command.spec
            is_one_run = heals and not total_loop_duration_seconds(arguments.get("duration"))
            with named.waiting_for_other_hosts() if named and is_one_run else nullcontext():
                result = self._run_module(arguments, variables, events, log_file)
        if result.get("failed_on") and "__playbook_step" not in variables:  # the playbooks' table has the findings
            result["msg"] = ". ".join([result["msg"], *map(_describe_finding, result.get("findings", ())[:1])])
        if named and heals and result.get("changed"):
            named.warn_of_skipped_hooks()
        if not self._task.no_log:
            print_debug_log(result)
        return result

    def _find_named_topology(self, variables: Mapping[str, Any]) -> TopologyHost | None:
        """Return the topology that the task names, unless the task's options or its host's variables define it."""
        given = self._task.args
        in_role = variables.get("ansible_role_name") == ROLE
        if in_role and ("__converge_own_task" in variables or "topology_strategy" not in variables):
            return None
        host = find_topology(given, variables, self._templar, self._loader)
        if host and host.name != variables["inventory_hostname"]:
            return host
        if host and not in_role:
            warn_of_replaced_options(host, given)
        return None

    def _find_error_of_named(self, named: NamedTask) -> str | None:
        problem = named.describe_obstacle(self.needs_driver)
        if self.is_strict:
            is_local = self._connection.transport == "local"
            problem = named.describe_refused_keywords("memory" in self.command.spec, is_local) or problem
        return add_topology_prefix(named.host.name, problem) if problem else named.host.find_problem()

    def _arguments_of_named(self, host: TopologyHost, variables: Mapping[str, Any]) -> dict[str, Any]:
        arguments = host.complete_arguments(self._task.args, self.command.spec)
        is_of_topology = host.is_local and "events_file" not in self._task.args
        return with_absolute_events_file(arguments, host.directory) if is_of_topology else arguments

    def _drop_become_meant_for_servers(self, variables: Mapping[str, Any]) -> None:
        host = str(self._task.delegate_to or variables.get("inventory_hostname"))
        is_topology = host in variables.get("groups", {}).get("topologies", ())
        if not (is_topology and self._connection.become and self._connection.transport == "local"):
            return
        if self._task.delegate_to:
            variables = {**variables["ansible_delegated_vars"][host], "hostvars": variables["hostvars"]}
        if not becomes_on_controller(host, variables, self._templar, self._task, bool(self._task.become)):
            self._connection.become = None

    def _run_module(
        self, arguments: dict[str, Any], variables: dict[str, Any], events: AbstractContextManager[Any], log_file: str
    ) -> dict[str, Any]:
        if self._named and self._named.is_elsewhere:
            try:
                request = build_validated_request(arguments, self.command.spec, self._task.check_mode)
            except (TypeError, ValueError, TopologyError) as error:
                return {"failed": True, "msg": str(error)}
            return run_topologies(self.command, {"": request}, self._loader.get_basedir(), events)[""]
        is_reported = "__playbook_step" in variables and "__converge_own_task" in variables
        target = self._task.delegate_to
        target_variables = variables["ansible_delegated_vars"][target] if target else variables
        is_in_process = can_run_in_process(self._task, target_variables, self._templar, self._runs_on_controller)
        hook = None
        if "__converge_own_task" in variables and total_loop_duration_seconds(arguments.get("duration") or 0):
            from .._hooks.loops import prepare_hooks_of_loop  # most tasks are not loops

            hook = prepare_hooks_of_loop(self._task, variables, self._templar, log_file, is_in_process)
        if is_in_process:
            try:
                request = build_validated_request(arguments, self.command.spec, self._task.check_mode)
            except (TypeError, ValueError, TopologyError):
                pass  # the module reports invalid arguments in Ansible's usual words
            else:
                directory, hooks = self._loader.get_basedir(), {"": hook} if hook else {}
                result = run_topologies(self.command, {"": request}, directory, events, dispatchers=hooks)[""]
                result.update({"on_event_ran": True} if hook else {})
                topology = request.mask_secrets(request.topology)
                if is_reported and (warnings := warnings_beside_report(topology, result, result.pop("warnings", ()))):
                    result["warnings"] = warnings
                return result
        if is_reported:  # ansible-core 2.21 takes the warnings of a module before they could be filtered here
            self._task.environment = [*(self._task.environment or ()), {REPORTED_VARIABLE: "1"}]
        health = self._reporter.running_module() if self._reporter else nullcontext()
        with health, events, stop_module_on_interrupt():
            return self._execute_module(
                self.module, arguments, task_vars=variables, wrap_async=bool(self._task.async_val)
            )

    def _find_configuration_error(self, variables: Mapping[str, Any]) -> str | None:
        """Return the error message if the host's topology is invalid or has a misspelt variable, or else None.

        The action plugin checks this itself, because a separate Ansible task would slow down every topology.
        """
        in_role = variables.get("ansible_role_name") == ROLE
        if variables.get("topology_problem") and (in_role or not self._task.args.get("strategy")):
            return str(variables["topology_problem"])
        if in_role and not self._task.args.get("strategy") and "topology_strategy" not in variables:
            return describe_missing_strategy(variables, self._templar)
        if not in_role and "topologies" not in variables.get("group_names", ()):
            return None
        subject = f"topology {self._task.args.get('topology') or variables['inventory_hostname']!r}"
        return check_variables(subject, variables, partial(self._templar.template, variables.get(OWN_VARIABLES_OPTION)))

    def _module_arguments(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        """Merge the task's arguments with the host's ``topology_*`` variables.

        A task argument normally overrides the matching variable. In the role ``converge`` the variable wins, because
        task arguments there are only the user's ``module_defaults``.
        """
        task_args = dict(self._task.args)

        def options_from_host_variables(options: list[str]) -> dict[str, Any]:
            host = variables.get("inventory_hostname", "")
            return arguments_from_host_variables(
                host, variables, options, lambda name: self._templar.template(variables[name])
            )

        if variables.get("ansible_role_name") == ROLE:
            merged = {**task_args, **options_from_host_variables(list(self.command.spec))}
            return {
                **merged,
                **discovery_options_with_defaults({**merged, **options_from_host_variables(["list_nodes_tasks"])}),
            }
        is_topology = "topology_strategy" in variables or "topologies" in variables.get("group_names", ())
        if "strategy" in task_args or not is_topology:
            return task_args
        return {
            **options_from_host_variables([option for option in self.command.spec if option not in task_args]),
            **task_args,
        }

    @property
    def _runs_on_controller(self) -> bool:
        """Whether the module's work is done on the controller, as the current user."""
        is_local = self._connection.transport == "local" and self._connection.become is None
        return bool(self._named and self._named.is_elsewhere) or (is_local and not self._task.async_val)


def _describe_finding(finding: Mapping[str, Any]) -> str:
    parts = (abbreviate_names(finding["nodes"]), finding["cause"], *finding["evidence"][:1], finding["remedy"])
    return ": ".join(filter(None, parts))
