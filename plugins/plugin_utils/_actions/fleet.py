# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the topologies of a play concurrently in one process.

The role ``converge`` then uses ordinary Ansible tasks to call hooks, and to run the topologies that cannot share the
process.
"""

import os
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import nullcontext
from dataclasses import replace
from typing import Any

from ansible import constants as C
from ansible.errors import AnsibleError, AnsibleValueOmittedError
from ansible.template import Templar
from ansible.utils.display import Display

from ...module_utils._model.errors import add_topology_prefix
from ...module_utils._module import Command, CommandRequest
from ...module_utils._private_api import inventory_host
from .._hooks.hook import Hook
from .._hooks.loops import prepare_hooks_of_loop
from .._hooks.role_options import RoleOptions
from .._hooks.trial import check_task_file, check_vault_password, send_test_event
from .._inventory.controller_paths import with_controller_paths
from .._inventory.source_options import TopologyError
from .._monitor.health_files import HealthFiles
from .._report.topology_result import parse_result
from .._report.trial import TRIAL_VARIABLE
from .._runner.event_tail import follow_event_files, with_absolute_events_file
from .._runner.loop_supervisor import report_failure
from .._runner.runner import print_debug_log, run_topologies
from .._topology.arguments import (
    MistypedValueError,
    arguments_from_host_variables,
    build_validated_request,
    short_secret_warnings,
)
from .._topology.definition import TopologyDefinition
from .._topology.in_process import can_share_process
from .._topology.layers import recording_layers
from .._topology.run_variables import REMOVE, assign_names, parse_names, parse_survey_answer

_INVALID_VARIABLE_ERRORS = (AnsibleError, TypeError, ValueError)


def _build_request(
    host: TopologyDefinition, command: Command, added: Mapping[str, Any], check_mode: bool, directory: str
) -> CommandRequest:
    """Build the module's request from the host's variables and any extra arguments.

    :param directory: where relative paths start if the topology is not from a cluster file.
    :raises TopologyError: a variable is misspelt or invalid.
    :raises ValueError: a template failed.
    """
    if problem := host.find_problem():
        raise TopologyError(problem)

    def resolve(variable: str) -> Any:
        try:
            return host.resolve(variable)
        except AnsibleValueOmittedError:
            raise
        except AnsibleError as error:
            raise ValueError(f"{variable.removeprefix('topology_')}: {error}") from error

    arguments = {**arguments_from_host_variables(host.name, host.variables, command.spec, resolve), **added}
    arguments = host.drop_unused_shared_keys(arguments, {})
    directory = host.resolve("topology_directory") or directory
    arguments = with_absolute_events_file(with_controller_paths(arguments, directory), directory)
    request = build_validated_request(arguments, command.spec, check_mode)
    for warning in short_secret_warnings(command.spec, arguments):
        Display().warning(warning)
    return request


class PlayRunner:
    """Runs the topologies of a play concurrently in one process, and collects their results.

    After :meth:`run`, ``results`` holds the result of each finished host. ``pending`` maps each host that still needs
    Ansible tasks (for its whole run, or only for hooks) to the task file that the role must include.

    :param task: the task that runs once for the whole play. ``task_vars`` and ``templar`` belong to it.
    """

    def __init__(self, task: Any, task_vars: Mapping[str, Any], templar: Templar, command: Command) -> None:
        self._task = task
        self._task_vars = task_vars
        self._templar = templar
        self._command = command
        self._converges = "duration" in command.spec
        self._has_loops = False
        self._hooks_to_test: list[tuple[TopologyDefinition, Hook]] = []
        self._public_causes: dict[str, str] = {}
        self.results: dict[str, dict[str, Any]] = {}
        self.pending: dict[str, str] = {}

    def run(self, directory: str, together: bool, node: str | None) -> None:
        """Run all eligible topologies concurrently in one controller process.

        :param together: if False, no topology runs here, and each is left to an ordinary Ansible task.
        :param node: the node to explain, passed to ``membership_info`` as its option ``node``.
        """
        hosts = self._select_hosts_for_shared_process(together)
        if self._converges and len(hosts) > 1 and not self.pending:
            hosts = self._assign_names_to_remove(hosts, directory)
        health = HealthFiles.from_environment() if self._has_loops and not self._task.check_mode else None
        with tempfile.TemporaryDirectory(dir=C.DEFAULT_LOCAL_TMP) as scratch:
            path = os.path.join(scratch, "events")
            added = {} if self._converges else {"node": node}
            with health.starting_up() if health and hosts else nullcontext():
                requests = self._build_requests([host for host, _options in hosts], added, directory, path)
            if health:
                for name, result in self.results.items():
                    health.mark_loop_failed(name, self._public_causes.get(name) or parse_result(name, result).failure)
            if requests:
                self._run_requests(hosts, requests, directory, path)
        for host, options in hosts:
            result = self.results[host.name]
            print_debug_log(result)
            if self._converges and options.has_hook_for_events(result):
                self.pending[host.name] = "hooks/run"
            if TRIAL_VARIABLE in host.variables and host.name in requests:
                self._check_vault_password(host, requests[host.name])
        self._send_test_events()

    def _run_requests(
        self,
        hosts: list[tuple[TopologyDefinition, RoleOptions]],
        requests: Mapping[str, CommandRequest],
        directory: str,
        events_file: str,
    ) -> None:
        dispatchers = {}
        if self._has_loops:
            with follow_event_files([events_file]):
                for name, result in self.results.items():  # the final table may be hours away
                    report_failure(events_file, name, parse_result(name, result).failure, is_final=True)
            for host in (host for host, options in hosts if options.has_hooks):
                if dispatcher := prepare_hooks_of_loop(self._task, host, events_file):
                    dispatchers[host.name], dispatcher.has_failed_early = dispatcher, host.name not in requests
        files = [events_file, *(one.params["events_file"] for one in requests.values() if self._converges)]
        events = follow_event_files(files)
        self.results.update(run_topologies(self._command, requests, directory, events, True, dispatchers))
        for name in dispatchers:
            self.results[name]["on_event_ran"] = True

    def _build_requests(
        self, hosts: list[TopologyDefinition], added: Mapping[str, Any], directory: str, events_file: str
    ) -> dict[str, CommandRequest]:
        """Return the request of each host, and mark the hosts with invalid variables as failed."""
        requests = {}
        for host in hosts:
            try:
                request = _build_request(host, self._command, added, self._task.check_mode, directory)
                if self._converges and not request.params["events_file"]:
                    request = request._replace(params={**request.params, "events_file": events_file})
                requests[host.name] = request
            except _INVALID_VARIABLE_ERRORS as error:
                self._mark_host_failed(host, error)
        return requests

    def _send_test_events(self) -> None:
        for host, hook in self._hooks_to_test:
            try:
                send_test_event(self._task, host.variables, hook, self.results.get(host.name, {}))
            except ValueError as error:
                self.pending.pop(host.name, None)
                self._mark_host_failed(host, error)

    def _check_vault_password(self, host: TopologyDefinition, request: CommandRequest) -> None:
        encrypted, loader = host.resolve(TRIAL_VARIABLE)["encrypted"], self._task.get_loader()
        try:
            check_vault_password(self.results[host.name], request.params, encrypted, loader)
        except ValueError as error:
            self._mark_host_failed(host, error)

    def _assign_names_to_remove(
        self, hosts: list[tuple[TopologyDefinition, RoleOptions]], directory: str
    ) -> list[tuple[TopologyDefinition, RoleOptions]]:
        """If ``converge_remove`` is one list for several topologies, find the topology of each name by a check run."""

        def with_names(host: TopologyDefinition, names: Mapping[str, list[str]]) -> TopologyDefinition:
            return replace(host, variables={**host.variables, REMOVE: names})

        try:
            given = [parse_survey_answer(host.resolve(REMOVE)) for host, _options in hosts if REMOVE in host.variables]
            if not given or not given[0] or isinstance(given[0], Mapping) or given.count(given[0]) < len(hosts):
                return hosts
            names = parse_names(given[0])
            requests = {
                host.name: _build_request(with_names(host, {host.name: names}), self._command, {}, True, directory)
                for host, _options in hosts
            }
            by_host = assign_names(names, run_topologies(self._command, requests, directory, nullcontext()))
        except _INVALID_VARIABLE_ERRORS as error:
            for host, _options in hosts:
                self._mark_host_failed(host, error)
            return []
        return [(with_names(host, by_host), options) for host, options in hosts]

    def _select_hosts_for_shared_process(self, together: bool) -> list[tuple[TopologyDefinition, RoleOptions]]:
        """Return the hosts whose topologies can run in one shared process. Mark the others as failed or pending."""
        for_runner: list[tuple[TopologyDefinition, RoleOptions]] = []
        for_role: list[tuple[TopologyDefinition, RoleOptions]] = []
        for host in self._topology_hosts():
            try:
                # Ansible checks the ``when`` of an import_playbook only for the first host of a run_once task.
                if all(map(host.templar.evaluate_conditional, self._task.when)):
                    options = RoleOptions(host.variables, host.resolve)
                    is_trial = TRIAL_VARIABLE in host.variables
                    is_checked = self._converges or is_trial or "topology_facts" in host.variables
                    if is_checked and (problem := options.describe_invalid_options(needs_fork=False)):
                        raise TopologyError(problem)
                    for option, path in options.task_files() if is_trial else ():
                        check_task_file(option, path, host.variables, self._task.get_loader())
                    if is_trial and host.resolve(TRIAL_VARIABLE).get("test_event") and (hook := options.event_hook()):
                        self._hooks_to_test.append((host, hook))
                    suits = together and not (options.has_task_files or (self._converges and options.waits))
                    suits = suits and can_share_process(host.name, host.variables, host.templar, self._task)
                    (for_runner if suits else for_role).append((host, options))
            except _INVALID_VARIABLE_ERRORS as error:
                self._mark_host_failed(host, error)
        self._has_loops = self._converges and any(options.loops for _host, options in (*for_runner, *for_role))
        if for_role and self._has_loops:
            # The role's tasks would not start until the runner's loops are over.
            for_runner, for_role = [], [*for_runner, *for_role]
        for host, options in for_role:
            if self._converges and (problem := options.describe_invalid_options(needs_fork=True)):
                self.results[host.name] = {"failed": True, "msg": problem}
            elif options.has_task_files:
                self.pending[host.name] = "main" if self._converges else "read"
            else:
                self.pending[host.name] = f"for_playbooks/{'converge_with_hooks' if self._converges else 'inspect'}"
        return for_runner

    def _topology_hosts(self) -> Iterator[TopologyDefinition]:
        hostvars, play = self._task_vars["hostvars"], self._task.get_play()
        play_variables = {name: value for name, value in self._task_vars.items() if name.startswith("ansible_play_")}
        # hostvars lacks the ``vars`` of an import_playbook.
        has_play_vars = any(not name.startswith("__playbook") for name in play.get_vars())
        for name in self._task_vars["ansible_play_hosts"]:
            with recording_layers(self._task) as layers:
                if not has_play_vars:
                    own = hostvars.raw_get(name)
                elif host := inventory_host(hostvars, name):
                    own = self._task.get_variable_manager().get_vars(play=play, host=host, include_hostvars=False)
                else:
                    self.pending[name] = "main" if self._converges else "read"
                    continue
            variables = {**play_variables, **own, "hostvars": hostvars}
            templar = self._templar.copy_with_new_env(available_variables=variables)
            yield TopologyDefinition(name, variables, templar, self._task.get_loader(), layers)

    def _mark_host_failed(self, host: TopologyDefinition, error: Exception) -> None:
        message = str(error) if isinstance(error, TopologyError) else add_topology_prefix(host.name, str(error))
        self.results[host.name] = {"failed": True, "msg": message}
        # Ansible's own errors may quote a secret, and more users can read Events than the log.
        if not isinstance(error, TopologyError) or isinstance(error, MistypedValueError):
            self._public_causes[host.name] = "one of its variables is invalid. The pod's log has the cause"
