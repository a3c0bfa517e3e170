# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shared action plugin of the modules that work on one topology.

If the module would run on the controller with the same user, Python and environment, the plugin runs the module's code
directly. This saves about a second of packing and starting the module. Otherwise Ansible runs the ordinary module.
"""

import tempfile
from collections.abc import Generator, Mapping
from contextlib import contextmanager, nullcontext
from functools import partial
from typing import Any, cast

from ansible import constants as C
from ansible import context as cli
from ansible.playbook.block import Block
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ...module_utils._config.argument_errors import describe_argument_errors
from ...module_utils._config.argument_spec import DEFAULT_DRIVER
from ...module_utils._config.values import total_loop_duration_seconds
from ...module_utils._drivers import registry as drivers
from ...module_utils._io.run_context import read_run_context
from ...module_utils._module import Command
from ...module_utils._private_api import task_and_parents
from ...module_utils._results.findings import warnings_beside_report
from .._inventory.source_options import TopologyError
from .._inventory.vars_from import list_kept_topologies
from .._runner.event_tail import follow_event_files
from .._runner.interruption import is_interrupted, stop_module_on_interrupt
from .._runner.runner import print_debug_log
from .._topology.arguments import build_validated_request
from .._topology.batch import open_shared_file, run_once_for_batch
from .._topology.caller import ROLE, Caller, Kind
from .._topology.definition import TopologyDefinition
from .._topology.environment import using_environment
from .._topology.find import resolve
from .._topology.module_defaults import with_module_defaults
from .._topology.place import Target, is_plain
from .jobs import Job, run_in_process
from .prepare import InvalidCallError, prepare
lazy from .._hooks.located_events import HOOKS  # most tasks change nothing
lazy from .._hooks.loops import prepare_hooks_of_loop  # most tasks are not loops
lazy from .._monitor.health_files import HealthFiles  # a discovery needs no monitor
lazy from .._monitor.task_reporter import TaskReporter
lazy from .._report.private_keys import without_private_keys  # most runs have no finding
lazy from .node_hosts import add_hosts  # a discovery has no records
lazy from .unchanged_diff import print_unchanged_diff
lazy from .waiting import run_until_connected  # most tasks do not wait

type Result = dict[str, Any]
_COMMAND_NOT_FOUND = 127
_KEYS_OF_FAILURE = ("changed", "deprecations", "exception", "failed", "failed_on", "msg", "verdict", "warnings")


class ModuleAction(ActionBase):
    """The base class of the action plugins. A subclass sets ``module`` (the module's full name) and ``command``."""

    _supports_async = True
    module: str
    command: Command
    kind = Kind.TASK
    is_interruptible = True
    needs_driver = True
    is_read_only = False
    is_shared_by_batch = True
    """Whether one run serves all hosts of the play that give the same arguments."""
    _reporter: TaskReporter | None = None

    def __init_subclass__(cls) -> None:
        """Import the cluster files' drivers as Ansible loads the plugin, or each task's fork would compile its own."""
        for options in list_kept_topologies() if cls.needs_driver else ():
            if isinstance(driver := options.get("driver", DEFAULT_DRIVER), str) and driver in drivers.NAMES:
                drivers.import_driver(driver)

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Result:
        super().run(tmp, task_vars)
        result = self._run_task(Caller.of(self._task, task_vars or {}, self._templar, self.kind))
        if result.get("failed") and "verdict" in result and not _is_failure_read(self._task):
            changes = {key: result[key] for key in ("connected", "pruned") if result.get(key)}
            return {key: value for key, value in result.items() if key in _KEYS_OF_FAILURE} | changes
        return without_private_keys(result) if self.kind is Kind.TASK and result.get("findings") else result

    def _run_task(self, caller: Caller) -> Result:
        given = with_module_defaults(self._task.args, self._task, self._templar, self.module, self.command.spec)
        try:
            topology = None if "strategy" in given else resolve(caller, given.get("topology"))
            with self._reporting_failure(caller, topology, given):
                job = self._prepare(caller, topology, given)
        except TopologyError as error:
            return {"failed": True, "msg": describe_argument_errors(self.command.spec, given, ()) or str(error)}
        if not (topology and topology.is_in_other_play and self.is_shared_by_batch):
            return self._run_job(job)
        work = [job.arguments, job.environment]
        return run_once_for_batch(self._task, caller.variables, self._templar, work, partial(self._run_job, job))

    def _prepare(self, caller: Caller, topology: TopologyDefinition | None, given: Mapping[str, Any]) -> Job:
        given, target = self._complete_options(caller, topology, given), self._find_target(caller)
        needs = {"needs_driver": self.needs_driver, "is_read_only": self.is_read_only}
        return prepare(caller, topology, self.command.spec, given, target, **needs)

    def _find_target(self, caller: Caller) -> Target:
        task, connection = self._task, self._connection
        variables = (
            caller.variables["ansible_delegated_vars"][task.delegate_to] if task.delegate_to else caller.variables
        )
        is_local = connection.transport == "local"
        return Target(
            host=str(task.delegate_to or caller.host),
            is_local=is_local,
            becomes=bool(connection.become),
            is_plain=is_local and is_plain(task, variables, self._templar),
            is_delegated=bool(task.delegate_to),
            is_async=bool(task.async_val),
            has_extra_connection="ansible_connection" in caller.variable_manager.extra_vars,
            has_become_keyword=bool(task.become),
        )

    def _complete_options(
        self, caller: Caller, topology: TopologyDefinition | None, given: Mapping[str, Any]
    ) -> Mapping[str, Any]:
        """Return the task's options, with those that a subclass takes from the play."""
        return given

    @contextmanager
    def _reporting_failure(
        self, caller: Caller, topology: TopologyDefinition | None, given: Mapping[str, Any]
    ) -> Generator[None]:
        """Create the reporter if this task is a loop in a pod that has probes, and report an error of the block."""
        is_watched = "duration" in self.command.spec and not (self._task.check_mode or self._task.async_val)
        may_loop = "duration" in given or (topology and "topology_duration" in topology.variables)
        if is_watched and may_loop and (files := HealthFiles.from_environment()):
            duration = given.get("duration") or (topology and topology.resolve("topology_duration"))
            name = topology.state_name if topology else given.get("topology") or caller.host
            seconds = total_loop_duration_seconds(duration) if duration else 0.0
            self._reporter = TaskReporter(files, str(name), seconds) if seconds else None
        try:
            yield
        except Exception as error:
            if self._reporter:
                if isinstance(error, InvalidCallError):  # the error of a template may quote a secret
                    self._reporter.record_invalid_option(str(error))
                self._reporter.record_failed_task()
            raise

    def _run_job(self, job: Job) -> Result:
        if self.is_interruptible and is_interrupted():
            topology = job.arguments.get("topology") or "default"
            return {"failed": True, "msg": f"topology {topology!r}: interrupted before the run started"}
        heals, result = "duration" in self.command.spec, dict[str, Any](failed=True)
        try:
            with tempfile.TemporaryDirectory(dir=C.DEFAULT_LOCAL_TMP) as directory:
                is_visible = job.place.is_local and not (job.place.becomes or self._task.async_val or self._task.no_log)
                log_file = f"{directory}/events" if "events_file" in self.command.spec and is_visible else None
                events_file = job.arguments.get("events_file") or log_file
                arguments = {**job.arguments, "events_file": events_file} if events_file else job.arguments
                call = partial(self._call, job, log_file)
                if heals and arguments.get("wait_timeout") is not None:
                    result = run_until_connected(
                        call, arguments, self._task, job.caller.variables, self._templar, job.context.is_reported
                    )
                else:
                    result = call(arguments)
        finally:
            if self._reporter and result.get("failed"):
                self._reporter.record_failed_task()
        # Reading the variables of 1,000 hosts takes a third of a second.
        is_needed = self.kind is not Kind.TASK or self._task.register or result.get("changed") or result.get("failed")
        if "verdict" in result and (is_needed or _is_shown_or_tested(self._task)):
            add_hosts(job.caller, [(job.arguments, result)])
        if result.get("failed_on") and not job.caller.is_in_our_playbook:  # the playbooks' table has the findings
            result["msg"] = ". ".join([result["msg"], *(one["message"] for one in result.get("findings", ())[:1])])
        if heals and result.get("changed") and job.topology and job.topology.host and self.kind is not Kind.ROLE:
            _warn_of_skipped_hooks(job.topology)
        if not self._task.no_log:
            print_debug_log(result)
        if self._task.diff and not job.context.is_reported:  # the report has the same message
            print_unchanged_diff(self._task, result)
        return result

    def _call(self, job: Job, log_file: str | None, arguments: dict[str, Any]) -> Result:
        """Run the module once, in the job's place."""
        caller, topology = job.caller, job.topology
        is_loop = total_loop_duration_seconds(arguments.get("duration") or 0)
        loops = {"": topology} if topology and is_loop and self.kind is Kind.ROLE else {}
        observe = self._reporter.record_event if self._reporter else None
        takes_turns = topology and topology.is_in_other_play and "duration" in self.command.spec and not is_loop
        # Heal for one host of the play at a time, also if they share no run and the topology stores no state.
        with open_shared_file(["turn", topology.name]) if topology and takes_turns else nullcontext():
            if job.place.is_in_process:
                context = read_run_context(added={**(job.environment or {}), **job.context.to_environment()})
                try:
                    request = build_validated_request(arguments, self.command.spec, self._task.check_mode, context)
                except (TypeError, ValueError, TopologyError) as error:
                    if not job.place.is_on_target:  # otherwise the module reports it in Ansible's usual words
                        return {"failed": True, "msg": str(error)}
                else:
                    with using_environment(job.environment or {}):
                        result = run_in_process(caller, self.command, {"": request}, log_file, loops, observe)[""]
                    if context.is_reported and "warnings" in result:
                        name = request.mask_secrets(request.topology)
                        result["warnings"] = warnings_beside_report(name, result, result["warnings"])
                    return result
            for one in loops.values():
                prepare_hooks_of_loop(one, job.context, None)
            with follow_event_files([arguments["events_file"]], observe) if log_file else nullcontext():
                return self._execute_as_module(job, arguments)

    def _execute_as_module(self, job: Job, arguments: dict[str, Any]) -> Result:
        """Let Ansible run the module. It takes the user and the environment only from the task and its connection."""
        if not job.place.becomes:
            self._connection.become = None
        environment = list(self._task.environment or ()) if job.environment is None else [job.environment]
        # Ansible takes the warnings of a module before they could be filtered here.
        context = job.context if job.place.is_local else job.context._replace(inventories=())  # the controller's paths
        self._task.environment = [*environment, *filter(None, [context.to_environment()])]
        variables = cast(Result, job.caller.variables)
        with self._reporter.running_module() if self._reporter else nullcontext(), stop_module_on_interrupt():
            result: Result = self._execute_module(
                self.module,
                arguments,
                task_vars=variables,
                wrap_async=bool(self._task.async_val),
            )
        if result.get("rc") == _COMMAND_NOT_FOUND:  # a topology's host has the controller's interpreter by default
            remedy = "Install Python 3.15 on that host, and set ansible_python_interpreter to its path"
            result["msg"] = f"{result.get('msg', '')} {remedy}"
        return result


def _is_shown_or_tested(task: Any) -> bool:
    """Return True if the user has asked for the result, as with an ad hoc command, or the task's conditions get it."""
    conditions = task.failed_when or task.changed_when or task.until or task.loop_control.break_when
    return bool(conditions or Display().verbosity or "module_name" in cli.CLIARGS)


def _is_failure_read(task: Any) -> bool:
    """Return True if the play or the user may read a failed task's result. Ansible prints all that it registers."""
    blocks = [one for one in task_and_parents(task) if isinstance(one, Block)]
    goes_on = task.ignore_errors or task.get_play().force_handlers or any(block.always for block in blocks)
    return bool(_is_shown_or_tested(task) or any(block.rescue for block in blocks) or (task.register and goes_on))


def _warn_of_skipped_hooks(topology: TopologyDefinition) -> None:
    if hooks := " and ".join(hook for hook in HOOKS.values() if f"topology_{hook}" in topology.variables):
        Display().warning(
            f"topology {topology.name!r}: a module does not run {hooks}. To run hooks, use the role {ROLE} with "
            f"topology: {topology.name}"
        )
