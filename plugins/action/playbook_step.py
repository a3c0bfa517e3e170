# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin that runs and reports on all topologies of a play, for the collection's playbooks and roles."""

import json
import os
from collections.abc import Mapping
from typing import Any

from ansible.plugins.action import ActionBase, VariableLayer

from ..module_utils._io.awx_job import export_awx_launch
from ..module_utils._model.errors import OptionError
from ..module_utils._model.reasons import Verdict
from ..module_utils._private_api import hide_task_source
from ..module_utils._results.findings import warnings_beside_report
from ..modules import membership, membership_info
from ..plugin_utils._actions.fleet import PlayRunner
from ..plugin_utils._actions.named_task import NamedTask
from ..plugin_utils._actions.role_in_other_play import place_role
from ..plugin_utils._hooks.located_events import begin_hooks, end_hooks
from ..plugin_utils._hooks.role_options import RoleOptions
from ..plugin_utils._inventory.source_options import TopologyError
from ..plugin_utils._report.check import Criteria
from ..plugin_utils._report.host_outcomes import (
    custom_stats,
    failed_task_result,
    host_result,
    host_results,
    removals_for_approval,
)
from ..plugin_utils._report.terminal import show_check, show_table
from ..plugin_utils._report.topology_result import parse_result
from ..plugin_utils._report.trial import wants_artifact
from ..plugin_utils._report.writing import FILES_SPEC
from ..plugin_utils._task_files.options import next_step_from_options
from ..plugin_utils._topology.find import find_topology_of_role

_COMMANDS = {"converge": membership.COMMAND, "read": membership_info.COMMAND}
_SPEC = {
    "step": {
        "required": True,
        "choices": [
            *_COMMANDS,
            *("record", "stats", "removals", "table", "check"),
            *("check_options", "next", "begin_hooks", "end_hooks"),
        ],
    },
    "together": {"type": "bool", "default": True},
    "node": {"type": "str"},
    "data": {"type": "raw"},
    "allow": {"type": "list", "elements": "str", "default": [], "choices": [verdict.value for verdict in Verdict]},
    "check_schedule": {"type": "bool", "default": True},
    "output": {"type": "path"},
    **FILES_SPEC,
}


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        export_awx_launch(task_vars or {})
        hide_task_source(self._task)  # our playbook's source lines would not help the user
        if self._task.args.get("step") == "record":
            return self._record_result(task_vars or {})
        if self._task.args.get("step") == "next":  # validation would copy the whole log of steps
            return {"changed": False, **self._compute_next_step(self._task.args["data"], task_vars or {})}
        return {"changed": False, **self._run_step(self.validate_argument_spec(_SPEC)[1], task_vars or {})}

    def _record_result(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        """Return the current host's change, and set ``converge_result``."""
        encoded = variables["__playbook_run"].get("topologies", {}).get(variables["inventory_hostname"], "{}")
        facts = {"converge_result": json.loads(encoded)}
        self.register_host_variables(facts, VariableLayer.EPHEMERAL_FACT)
        self.register_host_variables({}, VariableLayer.CACHEABLE_FACT)  # keeps the result out of the fact cache
        return {**self._describe_change(facts["converge_result"]), "ansible_facts": facts}

    def _describe_change(self, result: Mapping[str, Any]) -> dict[str, Any]:
        has_diff = self._task.diff and "diff" in result
        return {"changed": bool(result.get("changed")), **({"diff": result["diff"]} if has_diff else {})}

    def _compute_next_step(self, data: Mapping[str, Any], variables: Mapping[str, Any]) -> Mapping[str, Any]:
        options = ["cluster_file", "driver_override", "extra_sources", "fail_on", "memory", "policy", "policy_override"]
        options += [] if data.get("inspect") else ["remove", "clear_holds", "make_current", "queue_events", "hook_id"]
        arguments = find_topology_of_role(variables, self._templar, self._loader).complete_arguments({}, options)
        given = {option: arguments[option] for option in options if arguments.get(option) not in (None, "", {})}
        if "memory" in arguments:
            given["memory"] = arguments["memory"]
        step = next_step_from_options(**data, **given, is_reported="__playbook_step" in variables)
        return {**step, **self._describe_change(step.get("result", {}))}

    def _run_step(self, options: Mapping[str, Any], variables: Mapping[str, Any]) -> Mapping[str, Any]:
        step = options["step"]
        if step in _COMMANDS:
            return self._run_all_topologies(options, variables)
        if step in ("table", "check"):
            return self._report_topologies(options, variables)
        if step == "stats":
            own = host_result(variables["inventory_hostname"], variables)
            return {"ansible_stats": custom_stats([own] if own else [])}
        if step == "removals":
            return removals_for_approval(host_results(variables["ansible_play_hosts"], variables["hostvars"]))
        try:
            topology = find_topology_of_role(variables, self._templar, self._loader)
        except TopologyError as error:
            return {"failed": True, "msg": str(error)}
        if step == "check_options":
            return self._check_options(NamedTask(self._task, variables, topology), options["data"])
        if step == "end_hooks":
            end_hooks(topology.variables)
            return {}
        identities = variables["converge_result"].get("identities")
        try:
            return {"events": begin_hooks(options["data"], identities, topology.variables, topology.templar)}
        except OptionError as error:
            return {"failed": True, "msg": f"topology {topology.name!r}: {error}"}

    def _check_options(self, named: NamedTask, entry: str | None) -> Mapping[str, Any]:
        """Validate the role's options. In a play for other hosts, also return the ``place`` in which it continues."""
        topology = named.topology
        problem = topology.find_problem() if named.is_in_other_play else None
        needs_fork = os.path.basename(entry or "") == "on_own_host.yml" and not named.is_in_other_play
        if problem := problem or RoleOptions(topology.variables, topology.resolve).describe_invalid_options(needs_fork):
            return {"failed": True, "msg": problem}
        if not (entry and named.is_in_other_play):
            return {}
        return {"place": place_role(named, self._templar, entry, self._connection.transport == "local")}

    def _run_all_topologies(self, options: Mapping[str, Any], variables: Mapping[str, Any]) -> Mapping[str, Any]:
        fleet = PlayRunner(self._task, variables, self._templar, _COMMANDS[options["step"]])
        fleet.run(self._loader.get_basedir(), options["together"], options["node"])
        warnings = [
            warning
            for host, result in fleet.results.items()
            for warning in warnings_beside_report(host, result, result.pop("warnings", ()))
        ]
        return {
            "topologies": {host: _encode_result(one) for host, one in fleet.results.items()},
            "pending": fleet.pending,
            # Return the statistics here too: the report task fails if all topologies failed, and Ansible takes no
            # statistics from a failed task.
            "ansible_stats": custom_stats([parse_result(host, result) for host, result in fleet.results.items()]),
            **({"warnings": warnings} if warnings else {}),
        }

    def _report_topologies(self, options: Mapping[str, Any], variables: Mapping[str, Any]) -> Mapping[str, Any]:
        """Print the report on all topologies once per play, and fail the current host if its topology failed.

        The play's first host prints the report. ``run_once`` is not used, because the task would fail all hosts or
        none.
        """
        host, is_check = variables["inventory_hostname"], options["step"] == "check"
        own = host_result(host, variables)
        criteria = Criteria(options["allow"], options["check_schedule"])
        failure = failed_task_result(own, criteria if is_check else None) if own else {}
        failure = {} if wants_artifact(variables) else failure
        if host != variables["ansible_play_hosts_all"][0]:
            return failure
        results = host_results(variables["groups"].get("topologies", ()), variables["hostvars"])
        if is_check:
            show_check(results, criteria, options["output"])
            return failure
        written = show_table(results, options, variables, self._task.check_mode)
        if failure:  # Ansible prints the whole result of a failed task
            return {**{key: value for key, value in written.items() if value}, **failure}
        return {"ansible_stats": custom_stats(results), **written}


def _encode_result(result: Mapping[str, Any]) -> str:
    """Return a result as JSON, because Ansible copies and scans every value of a task's result several times."""
    text = json.dumps({"changed": False, "failed": False, **result}, ensure_ascii=False)
    return text.encode(errors="replace").decode()  # from_json rejects text that is not UTF-8
