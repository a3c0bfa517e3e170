# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin that writes the status page and the metrics.

It runs in Ansible's own process, because module arguments are logged and a large cluster's results are too big for
that.
"""

from collections.abc import Mapping
from functools import partial
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ..plugin_utils._inventory.variables import OWN_VARIABLES_OPTION, warn_of_typos
from ..plugin_utils._report.private_keys import with_private_keys
from ..plugin_utils._report.topology_result import parse_result
from ..plugin_utils._report.words import topology_status
from ..plugin_utils._report.writing import FILES_SPEC, write_files

_SPEC = {
    "results": {"type": "dict"},
    "failures": {"type": "dict"},
    **FILES_SPEC,
}


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        warn_of_typos(variables, partial(self._templar.template, variables.get(OWN_VARIABLES_OPTION)))
        options = self.validate_argument_spec(_SPEC, required_one_of=[["page", "metrics"]])[1]
        results, failures = _find_outcomes(options, variables)
        parsed = [parse_result(str(name), one, str(failures.get(name) or "")) for name, one in results.items()]
        return {
            "statuses": {one.topology: topology_status(one).label for one in parsed},
            **write_files(parsed, options, variables, self._task.check_mode),
        }


def _find_outcomes(options: Mapping[str, Any], variables: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    """Return the results and the failures by topology. The default is what the role converge has left on the hosts."""
    results, failures, topologies = dict[str, Any](), dict[str, Any](), variables["groups"].get("topologies", ())
    for host in variables["ansible_play_hosts_all"] if None in (options["results"], options["failures"]) else ():
        own = variables["hostvars"].raw_get(host)
        results |= own.get("__converge_results", {})
        if "__converge_results" in own and own["__converge"]["name"]:  # hooks and task files complete the last one
            results[own["__converge"]["name"]] = with_private_keys(own["converge_result"], own)
        elif host in topologies or "converge_result" in own:
            results[host] = with_private_keys(own.get("converge_result", {}), own)
            failures[host] = own.get("converge_failure")
    if options["results"] is None and not results:
        raise AnsibleActionFail(
            "no host of this play has a result. Run the role selfheal.cluster.converge first, or set report_results"
        )
    return [
        found if options[key] is None else options[key] for key, found in (("results", results), ("failures", failures))
    ]
