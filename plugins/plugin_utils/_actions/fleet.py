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
from ansible import context
from ansible.errors import AnsibleError

from ...module_utils._model.errors import add_topology_prefix
from ...module_utils._module import Command, CommandRequest
from .._hooks.role_options import RoleOptions
from .._inventory.source_options import TopologyError
from .._report.topology_result import parse_result
from .._report.trial import TRIAL_VARIABLE
from .._runner.event_tail import follow_event_files
from .._runner.runner import print_debug_log
from .._topology.arguments import UnsafeMessageError, build_validated_request
from .._topology.caller import Caller
from .._topology.definition import TopologyDefinition
from .._topology.find import resolve
from .._topology.place import Target, find_place, is_plain
from .._topology.run_variables import REMOVE, assign_names, parse_names, parse_survey_answer
from .jobs import DELIVERED, run_in_process
from .node_hosts import add_hosts
from .prepare import prepare
lazy from .._hooks.hook import Hook
lazy from .._hooks.trial import check_task_file, check_vault_password, send_test_event
lazy from .._monitor.health_files import HealthFiles
lazy from .._runner.loop_supervisor import report_failure

type _Hosts = list[tuple[TopologyDefinition, RoleOptions]]
_INVALID_VARIABLE_ERRORS = (AnsibleError, TypeError, ValueError)
RUN, HOOKS, OTHER_HOOKS = "run", "hooks", "other_hooks"
"""What the role has left to do for a topology. ``OTHER_HOOKS`` are all but ``on_event``."""


class PlayRunner:
    """Runs the topologies of a play concurrently in one process, and collects their results.

    After :meth:`run`, ``results`` holds the result of each finished host. ``pending`` says for each host that
    still needs Ansible tasks whether they are for its whole run, or only for its hooks.

    :param caller: the task that runs once for the whole play.
    """

    def __init__(self, caller: Caller, command: Command) -> None:
        self._caller, self._task = caller, caller.task
        self._command = command
        self._converges = "duration" in command.spec
        self._has_loops = False
        self._hooks_to_test: list[tuple[TopologyDefinition, Hook]] = []
        self._public_causes: dict[str, str] = {}
        self.results: dict[str, dict[str, Any]] = {}
        self.pending: dict[str, str] = {}

    def run(self, together: bool, node: str | None) -> None:
        """Run all eligible topologies concurrently in one controller process.

        :param together: if False, no topology runs here, and each is left to an ordinary Ansible task.
        :param node: the node to explain, passed to ``membership_info`` as its option ``node``.
        """
        hosts = self._select_hosts_for_shared_process(together)
        if self._converges and len(hosts) > 1 and not self.pending:
            hosts = self._assign_names_to_remove(hosts)
        health = HealthFiles.from_environment() if self._has_loops and not self._task.check_mode else None
        with tempfile.TemporaryDirectory(dir=C.DEFAULT_LOCAL_TMP) as scratch:
            path = os.path.join(scratch, "events")
            added = {} if self._converges else {"node": node}
            with health.starting_up() if health and hosts else nullcontext():
                requests = self._build_requests([host for host, _options in hosts], added, path)
            if health:
                for name, result in self.results.items():
                    health.mark_loop_failed(name, self._public_causes.get(name) or parse_result(name, result).failure)
            if requests:
                self._run_requests(hosts, requests, path)
        for host, options in hosts:
            result = self.results[host.name]
            print_debug_log(result)
            is_delivered = result.pop(DELIVERED, False)
            if self._converges and options.has_hook_for_events(result, is_delivered):
                self.pending[host.name] = OTHER_HOOKS if is_delivered else HOOKS
            if TRIAL_VARIABLE in host.variables and host.name in requests:
                self._check_vault_password(host, requests[host.name])
        self._send_test_events()

    def _run_requests(self, hosts: _Hosts, requests: Mapping[str, CommandRequest], events_file: str) -> None:
        if self._has_loops:
            with follow_event_files([events_file]):
                for name, result in self.results.items():  # the final table may be hours away
                    report_failure(events_file, name, parse_result(name, result).failure, is_final=True)
        loops = {host.name: host for host, options in hosts if self._has_loops and options.has_hooks}
        results = run_in_process(self._caller, self._command, requests, events_file, loops, restart_loops=True)
        add_hosts(self._caller, [(request.params, results[name]) for name, request in requests.items()])
        self.results |= {name: {**self.results.get(name, {}), **one} for name, one in results.items()}

    def _build_requests(
        self, hosts: list[TopologyDefinition], added: Mapping[str, Any], events_file: str
    ) -> dict[str, CommandRequest]:
        """Return the request of each host, and mark the hosts with invalid variables as failed."""
        requests = {}
        for host in hosts:
            try:
                request = self._build_request(host, added, self._task.check_mode)
                if self._converges and not request.params["events_file"]:
                    request = request._replace(params={**request.params, "events_file": events_file})
                requests[host.name] = request
            except _INVALID_VARIABLE_ERRORS as error:
                self._mark_host_failed(host.name, error)
        return requests

    def _build_request(self, host: TopologyDefinition, added: Mapping[str, Any], check_mode: bool) -> CommandRequest:
        target = Target(host.name, is_local=True, becomes=False, is_plain=True)  # see _can_share_process
        job = prepare(host.caller, host, self._command.spec, added, target)
        return build_validated_request(job.arguments, self._command.spec, check_mode, job.context)

    def _send_test_events(self) -> None:
        for host, hook in self._hooks_to_test:
            try:
                send_test_event(host, hook, self.results.get(host.name, {}))
            except ValueError as error:
                self.pending.pop(host.name, None)
                self._mark_host_failed(host.name, error)

    def _check_vault_password(self, host: TopologyDefinition, request: CommandRequest) -> None:
        encrypted, loader = host.resolve(TRIAL_VARIABLE)["encrypted"], self._task.get_loader()
        try:
            check_vault_password(self.results[host.name], request.params, encrypted, loader)
        except ValueError as error:
            self._mark_host_failed(host.name, error)

    def _assign_names_to_remove(self, hosts: _Hosts) -> _Hosts:
        """If ``converge_remove`` is one list for several topologies, find the topology of each name by a check run."""

        def with_names(host: TopologyDefinition, names: Mapping[str, list[str]]) -> TopologyDefinition:
            return replace(host, variables={**host.variables, REMOVE: names})

        try:
            given = [parse_survey_answer(host.resolve(REMOVE)) for host, _options in hosts if REMOVE in host.variables]
            if not given or not given[0] or isinstance(given[0], Mapping) or given.count(given[0]) < len(hosts):
                return hosts
            names = parse_names(given[0])
            requests = {
                host.name: self._build_request(with_names(host, {host.name: names}), {}, True)
                for host, _options in hosts
            }
            by_host = assign_names(names, run_in_process(self._caller, self._command, requests, None))
        except _INVALID_VARIABLE_ERRORS as error:
            for host, _options in hosts:
                self._mark_host_failed(host.name, error)
            return []
        return [(with_names(host, by_host), options) for host, options in hosts]

    def _select_hosts_for_shared_process(self, together: bool) -> _Hosts:
        """Return the hosts whose topologies can run in one shared process. Mark the others as failed or pending."""
        for_runner: _Hosts = []
        for_role: _Hosts = []
        for caller in self._list_callers():
            try:
                # Ansible checks the ``when`` of an import_playbook only for the first host of a run_once task.
                if all(map(caller.templar.evaluate_conditional, self._task.when)):
                    host = resolve(caller)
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
                    (for_runner if suits and self._can_share_process(host) else for_role).append((host, options))
            except _INVALID_VARIABLE_ERRORS as error:
                self._mark_host_failed(caller.host, error)
        self._has_loops = self._converges and any(options.loops for _host, options in (*for_runner, *for_role))
        if for_role and self._has_loops:
            # The role's tasks would not start until the runner's loops are over.
            for_runner, for_role = [], [*for_runner, *for_role]
        for host, options in for_role:
            if self._converges and (problem := options.describe_invalid_options(needs_fork=True)):
                self.results[host.name] = {"failed": True, "msg": problem}
            else:
                self.pending[host.name] = RUN
        return for_runner

    def _can_share_process(self, host: TopologyDefinition) -> bool:
        has_keyword = bool(context.CLIARGS.get("become")) and not C.config.get_config_value("DEFAULT_BECOME")
        plain = host.is_local and is_plain(self._task, host.variables, host.templar)
        target = Target(host.name, host.is_local, becomes=True, is_plain=plain, has_become_keyword=has_keyword)
        return find_place(host, target).is_in_process

    def _list_callers(self) -> Iterator[Caller]:
        """Yield the task as each host of the play would run it."""
        caller, play = self._caller, self._task.get_play()
        shared = {key: one for key, one in caller.variables.items() if key.startswith(("ansible_play_", "__playbook"))}
        # Only the ``vars`` of an import_playbook are worth the cost of the play's variables.
        has_vars = any(not name.startswith("__playbook") for name in play.get_vars())
        for name in caller.variables["ansible_play_hosts"]:
            host = caller.inventory.get_host(name)
            variables = {**shared, **caller.variable_manager.get_vars(play=play if has_vars else None, host=host)}
            templar = caller.templar.copy_with_new_env(available_variables=variables)
            yield replace(caller, variables=variables, templar=templar)

    def _mark_host_failed(self, host: str, error: Exception) -> None:
        message = str(error) if isinstance(error, TopologyError) else add_topology_prefix(host, str(error))
        self.results[host] = {"failed": True, "msg": message}
        # Ansible's own errors may quote a secret, and more users can read Events than the log.
        if not isinstance(error, TopologyError) or isinstance(error, UnsafeMessageError):
            self._public_causes[host] = "one of its variables is invalid. The pod's log has the cause"
