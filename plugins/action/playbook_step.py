# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin of the playbooks ``converge``, ``status`` and ``check``. It runs all topologies, and reports."""

import json
from collections.abc import Mapping
from typing import Any

from ansible.plugins.action import ActionBase, VariableLayer

from ..module_utils._model.reasons import Verdict
from ..module_utils._private_api import hide_task_source
from ..module_utils._results.findings import warnings_beside_report
from ..modules import membership, membership_info
from ..plugin_utils._actions.fleet import PlayRunner
from ..plugin_utils._report.check import Criteria
from ..plugin_utils._report.host_outcomes import custom_stats, failed_task_result, host_result, host_results
from ..plugin_utils._report.private_keys import store_private_keys, without_private_keys
from ..plugin_utils._report.proposals import removals_for_approval
from ..plugin_utils._report.terminal import show_check, show_pause, show_table
from ..plugin_utils._report.topology_result import parse_result
from ..plugin_utils._report.trial import wants_artifact
from ..plugin_utils._report.writing import FILES_SPEC
from ..plugin_utils._topology.caller import Caller, Kind

_COMMANDS = {"converge": membership.COMMAND, "read": membership_info.COMMAND}
_SPEC = {
    "step": {"required": True, "choices": [*_COMMANDS, "record", "pause", "removals", "table", "check"]},
    "together": {"type": "bool", "default": True},
    "node": {"type": "str"},
    "allow": {"type": "list", "elements": "str", "default": [], "choices": [verdict.value for verdict in Verdict]},
    "check_schedule": {"type": "bool", "default": True},
    "output": {"type": "path"},
    **FILES_SPEC,
}


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        hide_task_source(self._task)  # our playbook's source lines would not help the user
        if self._task.args.get("step") == "record":  # it runs for each host, and has no options to validate
            return self._record_result(variables)
        options = self.validate_argument_spec(_SPEC)[1]
        if options["step"] == "pause":
            show_pause(variables["pause_result"], variables, self._task.check_mode)
            return {"changed": False}
        if options["step"] == "removals":
            results = host_results(variables["ansible_play_hosts"], variables["hostvars"])
            return removals_for_approval(results, variables)
        step = self._run_all_topologies if options["step"] in _COMMANDS else self._report_topologies
        return {"changed": False, **step(options, variables)}

    def _record_result(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        """Return the current host's change, and set ``converge_result``. After the role, return its statistics."""
        host = variables["inventory_hostname"]
        if self._task.args.get("after_role"):
            return {"changed": False, "ansible_stats": custom_stats(list(filter(None, [host_result(host, variables)])))}
        result = json.loads(variables["__playbook_run"].get("topologies", {}).get(host, "{}"))
        private, result = store_private_keys(result, variables), without_private_keys(result)
        self.register_host_variables({"converge_result": result, **private}, VariableLayer.EPHEMERAL_FACT)
        self.register_host_variables({}, VariableLayer.CACHEABLE_FACT)  # keeps the result out of the fact cache
        diff = {"diff": result["diff"]} if self._task.diff and "diff" in result else {}
        return {"changed": bool(result.get("changed")), **diff, "ansible_facts": {"converge_result": result}}

    def _run_all_topologies(self, options: Mapping[str, Any], variables: Mapping[str, Any]) -> Mapping[str, Any]:
        fleet = PlayRunner(Caller.of(self._task, variables, self._templar, Kind.ROLE), _COMMANDS[options["step"]])
        fleet.run(options["together"], options["node"])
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
