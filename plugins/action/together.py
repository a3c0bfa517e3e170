# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import tempfile
from collections.abc import Mapping
from contextlib import chdir
from pathlib import Path
from typing import Any

from ansible import constants as C
from ansible import context
from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display
from ansible.vars.hostvars import HostVars, HostVarsVars
from ansible_collections.selfheal.cluster.plugins.module_utils._module import Command, Request
from ansible_collections.selfheal.cluster.plugins.modules import membership, membership_info
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.ahead import load_runs
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.events_shown import EventTailer, show
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.in_process import (
    isolated,
    request_of,
    short_secrets,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.interruption import run_under_way
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.loop_among_others import (
    loop_seconds,
    tell_failure,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.parent import ending_with_parent
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.process_of_runs import HandOver, ProcessOfRuns
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.together import (
    arguments_of,
    diffs_of,
    has_to_tell,
    loops,
    lost_by,
    needs_role,
    refusal_of,
    run_together,
    warnings_of,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.outcomes import TOGETHER

_COMMANDS = {"membership": membership.COMMAND, "membership_info": membership_info.COMMAND}

load_runs()  # else the threads of all topologies would import it at once


class ActionModule(ActionBase):
    _requires_connection = False
    _supports_check_mode = True
    _supports_async = False
    TRANSFERS_FILES = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        spec = {
            "module": {"type": "str", "required": True, "choices": list(_COMMANDS)},
            "topologies": {"type": "list", "elements": "str", "required": True},
            "each": {"type": "bool", "default": False},
            "node": {"type": "str"},
        }
        arguments = self.validate_argument_spec(spec)[1]
        try:
            return self._work_on(arguments, task_vars or {})
        except Exception as error:
            # Ansible would take it for a failure of the first topology, and nobody would work on the others. What it
            # says may be a secret.
            Display().warning(f"unexpected {type(error).__name__}: each topology has a task of its own instead")
            return {"changed": False, TOGETHER: {}, "unfinished": arguments["topologies"]}

    def _work_on(self, arguments: Mapping[str, Any], given: Mapping[str, Any]) -> dict[str, Any]:
        command = _COMMANDS[arguments["module"]]
        changes = command is membership.COMMAND
        of_the_play = {name: given[name] for name in given if name.startswith("ansible_play_")}
        of_all = {host: self._variables_of(host, given["hostvars"], of_the_play) for host in arguments["topologies"]}
        variables = {host: own for host, own in of_all.items() if self._is_meant(own)}
        hosts = list(variables)
        others, refused = (hosts, {}) if arguments["each"] else self._left_out(variables, changes, given)
        chosen = {host: variables[host] for host in hosts if host not in others and host not in refused}
        found = self._results(command, chosen, refused, arguments["node"])
        results = {host: found[host] for host in hosts if host in found}
        without = [host for host in chosen if host not in results]
        if without:
            again = f"{len(without)} topologies have a task each, without the events of a first try"
            Display().warning(f"one process could not run all: {again}")
        telling = [host for host in results if changes and has_to_tell(results[host], variables[host])]
        changed = any(result.get("changed") for result in results.values())
        warnings = warnings_of(list(results.values()))
        diffs = diffs_of(results) if self._task.diff else []
        returned = {"changed": changed, TOGETHER: results, "unfinished": [*others, *without, *telling]}
        return {**returned, **({"warnings": warnings} if warnings else {}), **({"diff": diffs} if diffs else {})}

    def _is_meant(self, variables: HostVarsVars) -> bool:
        """Whether the conditions hold that ``import_playbook`` has. Ansible asks them of the first host only."""
        conditions = self._task.when
        return not conditions or bool(self._task._resolve_conditional(conditions, variables._vars))

    def _left_out(
        self, variables: Mapping[str, Mapping[str, Any]], changes: bool, given: Mapping[str, Any]
    ) -> tuple[list[str], dict[str, dict[str, Any]]]:
        """
        :param changes: whether the clusters may be changed.
        :param given: the variables of the task.
        :returns: those that need a task of their own, and the results of those that the role would refuse.
        """
        becomes = bool(context.CLIARGS.get("become"))
        others = [host for host in variables if needs_role(variables[host], becomes, changes)]
        looping = [host for host in variables if changes and loops(variables[host])]
        of_the_role = {name: given[name] for name in given if name.startswith(("ansible_play_", "__converge_"))}
        refusals = {
            host: refusal_of(host, self._variables_of(host, given["hostvars"], of_the_role))
            for host in others
            if host in looping
        }
        refused = {host: refusal for host, refusal in refusals.items() if refusal}
        others = [host for host in others if host not in refused]
        # The turn of the others would come once the loops are over. With -v the role shows a picture of each.
        leaves_all = others if looping else changes and Display().verbosity
        return (list(variables), {}) if leaves_all else (others, refused)

    def _results(
        self,
        command: Command,
        variables: Mapping[str, Mapping[str, Any]],
        refused: Mapping[str, dict[str, Any]],
        node: str | None,
    ) -> dict[str, dict[str, Any]]:
        """
        :param refused: the results of those that are not run.
        :returns: the result of each, but for those that need a process of their own.
        """
        with tempfile.TemporaryDirectory(dir=C.DEFAULT_LOCAL_TMP) as directory:
            events = Path(directory, "events")
            added = {"events_file": str(events)} if command is membership.COMMAND else {"node": node}
            requests, wrong = self._requests(command, variables, added)
            results = {**refused, **wrong}
            if not requests:
                return results
            base = self._loader.get_basedir()

            def work(hand_over: HandOver) -> None:
                with isolated(), chdir(base):
                    run_together(command, requests, hand_over)

            with run_under_way(), ProcessOfRuns(work) as runs, EventTailer(events, show), ending_with_parent(True):
                if any(loop_seconds(request.params.get("duration")) for request in requests.values()):
                    for host, result in results.items():
                        tell_failure(str(events), host, result["msg"], is_final=True)
                results.update(runs.results())
            if runs.killed_by:
                results = {**{host: lost_by(runs.killed_by, requests[host]) for host in requests}, **results}
            return results

    def _variables_of(self, host: str, hostvars: HostVars, of_the_play: Mapping[str, Any]) -> HostVarsVars:
        """What ``hostvars[host]`` is, put together once, and with all that templates of a task on that host have."""
        play = self._task.get_play()
        # Those of import_playbook replace what the inventory has. To put them in place doubles the time of a large run.
        own: Any
        if any(not name.startswith("__playbook") for name in play.get_vars()):
            manager, own_host = hostvars._variable_manager, hostvars._inventory.get_host(host)
            own = manager.get_vars(play=play, host=own_host, include_hostvars=False)
        else:
            own = hostvars.raw_get(host)
        return HostVarsVars({**of_the_play, **own, "hostvars": hostvars}, loader=self._loader, host=host)

    def _requests(
        self, command: Command, variables: Mapping[str, Mapping[str, Any]], added: Mapping[str, Any]
    ) -> tuple[dict[str, Request], dict[str, dict[str, Any]]]:
        """
        :param added: arguments on top of those that the variables give.
        :returns: the request of each host, and the result of each whose options are wrong.
        """
        requests, results = {}, {}
        for host, own in variables.items():
            try:
                arguments = {**arguments_of(host, own, command.spec), **added}
                requests[host] = request_of(arguments, command.spec, self._task.check_mode)
                for warning in short_secrets(command.spec, arguments):
                    Display().warning(warning)
            except (ValueError, TypeError, AnsibleError) as error:
                named = str(error) if repr(host) in str(error) else f"topology {host!r}: {error}"
                results[host] = {"failed": True, "msg": named}
        return requests, results
