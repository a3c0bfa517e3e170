# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selects the hosts of each play of the collection's playbooks."""

from pathlib import Path
from typing import Any

from ansible import constants as C
from ansible import context
from ansible.errors import AnsibleFilterError
from ansible.module_utils.parsing.convert_bool import boolean
from jinja2 import pass_context

from ..module_utils._io.run_context import read_run_context
from ..module_utils._model.names import abbreviate_names
from ..plugin_utils._inventory.cluster_file import ADD_HOST, DEFINITION_GROUP_PREFIX
from ..plugin_utils._inventory.extra_vars import describe_faulty_extra_vars
from ..plugin_utils._inventory.playbooks import is_own_playbook
from ..plugin_utils._report.check import Criteria
from ..plugin_utils._report.host_outcomes import failed_task_result, host_results

_YAML_SUFFIXES = (".yml", ".yaml")
_CLUSTER_FILE_READERS = {"auto", "ansible.builtin.auto", "ansible.legacy.auto", "selfheal.cluster.nodes"}
_INVENTORY_HINT = (
    "Pass a file that ends in .cluster.yml with -i, for example 'ansible-playbook -i app.cluster.yml "
    "selfheal.cluster.converge'. If you already passed one, see the errors above. "
    "The playbooks need the topologies as hosts, so the file must not set topology_hosts: false. In AWX they need an "
    "inventory of their own, whose source has the variable SELFHEAL_CLUSTER_DISCOVER: false."
)


@pass_context
def play_hosts(variables: Any, play: str, allow: list[str] | None = None, needs_schedule: object = False) -> list[str]:
    """Return the host patterns for one play of the collection's playbooks. See play_hosts.yml."""
    topologies = list(variables.get("groups", {}).get("topologies", ()))
    within_limit = set(variables.get("ansible_play_hosts_all", ()))
    if play == "run":
        sources, limit = variables.get("ansible_inventory_sources", ()), variables.get("ansible_limit")
        is_data = not topologies and any(one.startswith(DEFINITION_GROUP_PREFIX) for one in variables.get("groups", ()))
        problem = describe_faulty_extra_vars(variables)
        if is_data and is_own_playbook() and not (read_run_context().awx or context.CLIARGS.get("syntax")):
            problem = f"The inventory has its topologies only as data. {ADD_HOST}."
        if problem := problem or why_play_has_no_topologies(topologies, sources, limit, within_limit):
            raise AnsibleFilterError(problem)
    elif "hostvars" in variables:  # hostvars is missing before the first play, and in a syntax check
        results = host_results([name for name in topologies if name in within_limit], variables["hostvars"])
        criteria = None if allow is None else Criteria(allow, boolean(needs_schedule, strict=False))
        failing = [one.topology for one in results if failed_task_result(one, criteria)]
        # A new status page counts as a change of the host that writes it, so prefer a host that has changed.
        changed_first = sorted(results, key=lambda one: not one.done)
        others = [one.topology for one in changed_first if not failed_task_result(one, criteria)]
        # Ansible ends the playbook when all hosts of a play fail, so a host that does not fail prints the report.
        # A group may have the name of a topology, so each is selected by its position.
        return [f"topologies[{topologies.index(name)}]" for name in (*others[:1], *failing)] or ["topologies"]
    return ["topologies"]


def why_play_has_no_topologies(
    topologies: list[str], sources: list[str], limit: str | None = None, inside: Any = ()
) -> str:
    """Return a message that explains why a playbook has no topology to work on; empty if it has one."""
    if context.CLIARGS.get("syntax"):
        return ""
    missing = [source for source in map(str, sources) if "," not in source and not Path(source).exists()]
    absent = f"{', '.join(missing)} {'does' if len(missing) == 1 else 'do'} not exist"
    if not topologies and _CLUSTER_FILE_READERS.isdisjoint(C.config.get_config_value("INVENTORY_ENABLED")):
        return (
            "The inventory has no topologies, because no enabled inventory plugin reads cluster files. Add "
            "selfheal.cluster.nodes at the start of enable_plugins in the section [inventory] of ansible.cfg, or of "
            "ANSIBLE_INVENTORY_ENABLED."
        )
    if not topologies:
        where = f"; {absent}" if missing else ""
        if any(
            str(source).lower().endswith(_YAML_SUFFIXES) and not str(source).endswith(_YAML_SUFFIXES)
            for source in sources
        ):
            where += "; Ansible reads a YAML inventory only if the file extension is lower case, as in .yml"
        return f"The inventory has no topologies, so there is nothing to do{where}. {_INVENTORY_HINT}"
    if missing:
        return f"The inventory {absent}."
    if limit and not set(topologies).intersection(inside):
        return f"The inventory has no topologies inside --limit {limit}. It has {abbreviate_names(topologies)}."
    return ""


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"play_hosts": play_hosts}
