# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin of the modules that work on one topology.

If the module would run on the controller with the same user, Python and environment, the plugin runs the module's code
directly. This saves about a second of packing and starting the module. Otherwise Ansible runs the ordinary module.
"""

import os
import tempfile
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import Any

from ansible import constants as C
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ...module_utils._config.argument_errors import describe_argument_errors
from ...module_utils._config.argument_spec import DEFAULT_DRIVER
from ...module_utils._config.values import total_loop_duration_seconds
from ...module_utils._drivers import registry as drivers
from ...module_utils._io.awx_job import export_awx_launch
from ...module_utils._model.errors import add_topology_prefix
from ...module_utils._model.names import abbreviate_names
from ...module_utils._module import Command
from ...module_utils._private_api import inventory_host
from ...module_utils._results.findings import REPORTED_VARIABLE, warnings_beside_report
from .._inventory.controller_paths import with_controller_paths
from .._inventory.source_options import TopologyError
from .._inventory.vars_from import list_kept_topologies
from .._runner.event_tail import follow_event_files, with_absolute_events_file
from .._runner.interruption import is_interrupted, stop_module_on_interrupt
from .._runner.runner import print_debug_log, run_topologies
from .._topology.arguments import build_validated_request, short_secret_warnings
from .._topology.batch import run_once_for_batch
from .._topology.definition import TopologyDefinition
from .._topology.environment import (
    environment_for_controller,
    keeping_state_directory,
    refuse_other_cluster,
    using_environment,
)
from .._topology.find import NAMED_IN_ROLE, OWN_TASK, ROLE, find_topology
from .._topology.in_process import becomes_on_controller, can_run_in_process
from .._topology.module_defaults import with_module_defaults
from .named_task import NamedTask
lazy from .._hooks.located_events import HOOKS  # most tasks change nothing
lazy from .._hooks.loops import prepare_hooks_of_loop  # most tasks are not loops
lazy from .._monitor.health_files import HealthFiles  # a discovery needs no monitor
lazy from .._monitor.task_reporter import TaskReporter

type FollowEvents = Callable[[], AbstractContextManager[Any]]
_COMMAND_NOT_FOUND = 127
"""Returns a context manager that prints the events of one run."""


class ModuleAction(ActionBase):
    """The base class of the action plugins. A subclass sets ``module`` (the module's full name) and ``command``."""

    _supports_async = True
    module: str
    command: Command
    is_interruptible = True
    needs_driver = True
    is_shared_by_batch = True
    """Whether one run serves all hosts of the play that give the same arguments."""
    _topology: TopologyDefinition | None = None
    _reporter: TaskReporter | None = None
    _named: NamedTask | None = None

    def __init_subclass__(cls) -> None:
        """Import the cluster files' drivers as Ansible loads the plugin, or each task's fork would compile its own."""
        for options in list_kept_topologies() if cls.needs_driver else ():
            if isinstance(driver := options.get("driver", DEFAULT_DRIVER), str) and driver in drivers.NAMES:
                drivers.import_driver(driver)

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
        if not (files := HealthFiles.from_environment()):
            return None
        arguments = self._task.args
        duration = arguments.get("duration") or self._templar.template(variables.get("topology_duration"))
        name = arguments.get("topology") or self._templar.template(variables.get("topology_name"))
        seconds = total_loop_duration_seconds(duration) if duration else 0.0
        return TaskReporter(files, str(name or variables["inventory_hostname"]), seconds) if seconds else None

    def _run_topology(self, variables: dict[str, Any]) -> dict[str, Any]:
        self._drop_become_meant_for_servers(variables)
        self._task.args = with_module_defaults(self._task, self._templar, self.module, self.command.spec)
        try:
            arguments = self._prepare_arguments(variables)
        except TopologyError as error:
            return {
                "failed": True,
                "msg": describe_argument_errors(self.command.spec, self._task.args, ()) or str(error),
            }
        run = partial(self._run_and_report, arguments, variables)
        if not (self._named and self._named.is_in_other_play and self.is_shared_by_batch):
            return run()
        return run_once_for_batch(self._task, variables, self._templar, [arguments, self._task.environment], run)

    def _prepare_arguments(self, variables: dict[str, Any]) -> dict[str, Any]:
        """Find the topology, decide where and how the task runs, and return the module's arguments.

        :raises TopologyError: the topology is missing or invalid, or the task cannot run as the topology's runs do.
        """
        topology = self._topology = find_topology(self._task.args, variables, self._templar, self._loader)
        named = self._named = (
            NamedTask(self._task, variables, topology) if topology and topology.is_of_inventory else None
        )
        if topology and (problem := self._find_problem(topology)):
            if self._reporter:  # not so for the error of a template, which may quote a secret
                self._reporter.record_invalid_option(problem)
            raise TopologyError(problem)
        arguments = self._complete_arguments(variables)
        directory = topology.directory if topology else self._loader.get_basedir()
        if named and named.is_in_other_play:
            self._drop_settings_of_servers(named, arguments)
            if named.topology.is_local and not named.topology_becomes and isinstance(arguments.get("memory"), str):
                arguments["memory"] = os.path.expanduser(arguments["memory"])  # before HOME changes
        if self._connection.transport == "local" or (named and named.is_elsewhere):
            of_events = self._loader.get_basedir() if named and "events_file" in self._task.args else directory
            arguments = with_absolute_events_file(with_controller_paths(arguments, directory), of_events)
        return arguments

    def _find_problem(self, topology: TopologyDefinition) -> str | None:
        if named := self._named:
            problem = named.describe_other_state() if "memory" in self.command.spec else None
            if problem := problem or named.describe_obstacle(self.needs_driver, self._connection.transport == "local"):
                return add_topology_prefix(topology.name, problem)
        # Outside the role, a machine's other variables may resemble ours.
        return topology.find_problem() if named or OWN_TASK in topology.variables else None

    def _complete_arguments(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        given = self._given_arguments(variables)
        if not self._topology:
            return given
        return self._topology.complete_arguments(given, self.command.spec, are_defaults=OWN_TASK in variables)

    def _given_arguments(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        return dict(self._task.args)

    def _drop_settings_of_servers(self, named: NamedTask, arguments: Mapping[str, Any]) -> None:
        """Keep the ``become`` and the ``environment`` of the servers' play away from the topology."""
        if self._connection.become and not named.topology_becomes:
            self._connection.become = None  # another user has another state
        if in_role := named.variables.get(NAMED_IN_ROLE):
            is_on_controller = in_role["is_on_controller"]
        else:
            is_on_controller = self._connection.transport == "local" or self._task.delegate_to == named.topology.name
        used, unused = environment_for_controller(self._task, named.variables, self._templar, is_on_controller)
        refuse_other_cluster(named.topology.name, unused, arguments, named.topology.directory)
        used = keeping_state_directory(used, named.topology.is_local)
        self._task.environment = [used] if used else []

    def _drop_become_meant_for_servers(self, variables: Mapping[str, Any]) -> None:
        host = str(self._task.delegate_to or variables.get("inventory_hostname"))
        is_topology = host in variables.get("groups", {}).get("topologies", ())
        if not (is_topology and self._connection.become and self._connection.transport == "local"):
            return
        if self._task.delegate_to:
            variables = {**variables["ansible_delegated_vars"][host], "hostvars": variables["hostvars"]}
        found = inventory_host(variables["hostvars"], host)
        if not becomes_on_controller(found, variables, self._templar, self._task, bool(self._task.become)):
            self._connection.become = None

    def _run_and_report(self, arguments: dict[str, Any], variables: dict[str, Any]) -> dict[str, Any]:
        for warning in short_secret_warnings(self.command.spec, arguments):
            Display().warning(warning)
        if self.is_interruptible and is_interrupted():
            topology = arguments.get("topology") or "default"
            return {"failed": True, "msg": f"topology {topology!r}: interrupted before the run started"}
        with tempfile.TemporaryDirectory(dir=C.DEFAULT_LOCAL_TMP) as directory:
            events: FollowEvents = nullcontext
            log_file = f"{directory}/events"
            if "events_file" in self.command.spec and self._runs_on_controller and not self._task.no_log:
                path = arguments["events_file"] = arguments.get("events_file") or log_file
                observe = self._reporter.record_event if self._reporter else None
                events = partial(follow_event_files, [path, log_file], observe)
            result = self._run_module(arguments, variables, events, log_file)
        if result.get("failed_on") and "__playbook_step" not in variables:  # the playbooks' table has the findings
            result["msg"] = ". ".join([result["msg"], *map(_describe_finding, result.get("findings", ())[:1])])
        if self._named and "duration" in self.command.spec and result.get("changed") and OWN_TASK not in variables:
            _warn_of_skipped_hooks(self._named.topology)
        if not self._task.no_log:
            print_debug_log(result)
        return result

    def _run_module(
        self, arguments: dict[str, Any], variables: dict[str, Any], events: FollowEvents, log_file: str
    ) -> dict[str, Any]:
        heals_once = "duration" in self.command.spec and not total_loop_duration_seconds(arguments.get("duration"))
        if not (heals_once and self._named and self._named.is_in_other_play):
            return self._call_module(arguments, variables, events, log_file)
        with self._named.waiting_for_other_hosts():
            return self._call_module(arguments, variables, events, log_file)

    def _call_module(
        self, arguments: dict[str, Any], variables: dict[str, Any], events: FollowEvents, log_file: str
    ) -> dict[str, Any]:
        is_elsewhere = bool(self._named and self._named.is_elsewhere)
        is_reported = "__playbook_step" in variables and OWN_TASK in variables
        target = self._task.delegate_to
        target_variables = variables["ansible_delegated_vars"][target] if target else variables
        is_in_process = is_elsewhere or can_run_in_process(
            self._task, target_variables, self._templar, self._runs_on_controller
        )
        hook = None
        if self._topology and OWN_TASK in variables and total_loop_duration_seconds(arguments.get("duration") or 0):
            hook = prepare_hooks_of_loop(self._task, self._topology, log_file, is_in_process)
        if is_in_process:
            try:
                request = build_validated_request(arguments, self.command.spec, self._task.check_mode)
            except (TypeError, ValueError, TopologyError) as error:
                if is_elsewhere:  # otherwise the module reports invalid arguments in Ansible's usual words
                    return {"failed": True, "msg": str(error)}
            else:
                directory, hooks = self._loader.get_basedir(), {"": hook} if hook else {}
                with using_environment(environment_for_controller(self._task, variables, self._templar, True)[0]):
                    result = run_topologies(self.command, {"": request}, directory, events(), dispatchers=hooks)[""]
                result.update({"on_event_ran": True} if hook else {})
                topology = request.mask_secrets(request.topology)
                if is_reported and (warnings := warnings_beside_report(topology, result, result.pop("warnings", ()))):
                    result["warnings"] = warnings
                return result
        if is_reported:  # Ansible takes the warnings of a module before they could be filtered here
            self._task.environment = [*(self._task.environment or ()), {REPORTED_VARIABLE: "1"}]
        health = self._reporter.running_module() if self._reporter else nullcontext()
        with health, events(), stop_module_on_interrupt():
            result = self._execute_module(
                self.module, arguments, task_vars=variables, wrap_async=bool(self._task.async_val)
            )
        if result.get("rc") == _COMMAND_NOT_FOUND:  # a topology's host has the controller's interpreter by default
            remedy = "Install Python 3.15 on that host, and set ansible_python_interpreter to its path"
            result["msg"] = f"{result.get('msg', '')} {remedy}"
        return result

    @property
    def _runs_on_controller(self) -> bool:
        """Whether the module's work is done on the controller, as the current user."""
        is_local = self._connection.transport == "local" and self._connection.become is None
        return bool(self._named and self._named.is_elsewhere) or (is_local and not self._task.async_val)


def _warn_of_skipped_hooks(topology: TopologyDefinition) -> None:
    if hooks := " and ".join(hook for hook in HOOKS.values() if f"topology_{hook}" in topology.variables):
        Display().warning(
            f"topology {topology.name!r}: a module does not run {hooks}. To run hooks, use the role {ROLE} with "
            f"topology_name: {topology.name}"
        )


def _describe_finding(finding: Mapping[str, Any]) -> str:
    parts = (abbreviate_names(finding["nodes"]), finding["cause"], *finding["evidence"][:1], finding["remedy"])
    return ": ".join(filter(None, parts))
