# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one rule by which the modules, the lookup and the role find their topology."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any, cast

from ansible.inventory.host import Host
from ansible.template import Templar
from ansible.utils.display import Display

from ...module_utils._model.names import abbreviate_names
from ...module_utils._private_api import current_task, hide_messages, inventory_groups, inventory_host
from .._inventory.cluster_file import DEFINITION, DEFINITION_GROUP_PREFIX, TOPOLOGIES, definition_group_name
from .._inventory.source_options import TopologyError
from .definition import TopologyDefinition
from .layers import recording_layers, without_other_roles

ROLE = "selfheal.cluster.converge"
OWN_TASK = "__converge_own_task"
"""Marks the role's own calls of a module. Their arguments are only the user's ``module_defaults``."""
NAMED_IN_ROLE = "__converge_named"
"""Set while the role works for a topology in a play for other hosts, with the topology's ``name``."""
_REFERENCE = "{{ lookup('selfheal.cluster.topology_value', variable='%s') }}"
_NEVER_OF_PLAY = ("topology_name", "ansible_become", "ansible_connection", "ansible_python_interpreter")
_OF_TASK = ("ansible_play_", "__converge")


def find_topology(
    given: Mapping[str, Any], variables: Mapping[str, Any], templar: Templar, loader: Any
) -> TopologyDefinition | None:
    """Return the topology of a task or a lookup, or None if its own options define one, starting with ``strategy``.

    The option ``topology`` selects from the inventory. Without it, the topology is the current host's own, or else the
    one in the variable ``topology_name``. A machine with the variable ``topology_strategy`` has a topology of its own,
    for which a name that is not in the inventory only selects the stored state.

    :raises TopologyError: there is no such topology.
    """
    if "strategy" in given and OWN_TASK not in variables:
        return None
    host, known = variables.get("inventory_hostname"), variables.get("groups", {}).get(TOPOLOGIES, ())
    named = variables.get(NAMED_IN_ROLE)
    has_own = not named and (host in known or "topology_strategy" in variables)
    usual = templar.template(named["name"] if named else variables.get("topology_name"))
    name = None if OWN_TASK in variables and (has_own or usual) else given.get("topology")
    if not (has_own and name in (None, host, usual)):
        name = name or usual
        if name and (found := _find_in_inventory(str(name), variables, templar, loader)):
            return found
        if host in known or not has_own:
            raise TopologyError(_describe_missing(name, variables))
    task = current_task()
    with recording_layers(task) as layers:
        _collect_variables(task, inventory_host(_hostvars(variables), str(host)))
    kept, variables = without_other_roles(layers, variables, task, usual or host, templar)
    return TopologyDefinition(str(host), variables, templar, loader, kept, host in known)


def find_topology_of_role(variables: Mapping[str, Any], templar: Templar, loader: Any) -> TopologyDefinition:
    """Return the topology for which the role ``converge`` runs. See :func:`find_topology`."""
    return cast(TopologyDefinition, find_topology({}, {**variables, OWN_TASK: True}, templar, loader))


def reference_to(variable: str) -> str:
    """Return the template with which the role reads one of its topology's variables on another host."""
    return _REFERENCE % variable


def is_reference(variable: str, value: Any) -> bool:
    return isinstance(value, str) and value == reference_to(variable)


def _find_in_inventory(
    name: str, variables: Mapping[str, Any], templar: Templar, loader: Any
) -> TopologyDefinition | None:
    """Return a topology with the variables that a task delegated to it would get, so none of the play's host."""
    has_host = name in variables.get("groups", {}).get(TOPOLOGIES, ())
    if not (has_host or definition_group_name(name) in variables.get("groups", {})):
        return None
    hostvars, task = _hostvars(variables), current_task()
    host = inventory_host(hostvars, name) if has_host else _create_host(name, hostvars)
    if not (has_host or host):
        return None
    with recording_layers(task) as layers:
        own = hostvars.raw_get(name) if has_host else task.get_variable_manager().get_vars(host=host)
        in_play = _collect_variables(task, host)
    layers[:] = [{key: value for key, value in one.items() if not is_reference(key, value)} for one in layers]
    found = {
        **({"ansible_connection": task.get_play().connection} if task else {}),
        **own,
        **{key: one for key, one in in_play.items() if not (key.startswith(_NEVER_OF_PLAY) or is_reference(key, one))},
        **{key: variables[key] for key in variables if key.startswith(_OF_TASK)},
        "hostvars": hostvars,
        # These are the topologies among which the names in converge_remove are looked up.
        "ansible_play_hosts_all": [name] if NAMED_IN_ROLE in variables else _list_topologies(variables),
    }
    kept, values = without_other_roles(layers, found, task, name, templar)
    templar = templar.copy_with_new_env(available_variables=dict(values))
    topology = TopologyDefinition(name, values, templar, loader, kept, stand_in=None if has_host else host)
    if NAMED_IN_ROLE not in variables and (problem := replace(topology, layers=layers).describe_misplaced(variables)):
        raise TopologyError(problem)
    return topology


def _create_host(name: str, hostvars: Any) -> Host | None:
    """Return a host that is in no inventory, for a topology that the inventory holds only as data."""
    groups = inventory_groups(hostvars)
    definition = groups[definition_group_name(name)].vars.get(DEFINITION, {}) if groups else {}
    if definition.get("name") != name:
        return None
    if name in hostvars:
        raise TopologyError(f"topology {name!r}: the inventory has a host with the same name. Rename one of them")
    host = Host(name)
    host.vars = dict(definition["variables"])
    host.add_group(groups.get(TOPOLOGIES) or groups["all"])
    return host


def _collect_variables(task: Any, host: Host | None) -> dict[str, Any]:
    if not (task and host):
        return {}
    with hide_messages(Display()):  # the name of a file in vars_files may need a server's facts
        return dict(task.get_variable_manager().get_vars(play=task.get_play(), host=host, task=task))


def _hostvars(variables: Mapping[str, Any]) -> Any:
    """Return ``hostvars``, which a template lacks if it is itself evaluated through ``hostvars``."""
    task = None if "hostvars" in variables else current_task()
    return (task.get_variable_manager().get_vars() if task else variables).get("hostvars")


def _list_topologies(variables: Mapping[str, Any]) -> list[str]:
    groups = variables.get("groups", {})
    names = [name for name in groups if name.startswith(DEFINITION_GROUP_PREFIX)]
    stored = inventory_groups(_hostvars(variables)) if names else {}
    definitions = (stored[name].vars.get(DEFINITION) for name in names if stored)
    return [*groups.get(TOPOLOGIES, ()), *(str(one["name"]) for one in definitions if one)]


def _describe_missing(name: Any, variables: Mapping[str, Any]) -> str:
    option, own = ("topology_name", "topology_strategy") if OWN_TASK in variables else ("topology", "strategy")
    problem = (
        f"topology {str(name)!r}: the inventory has no such topology" if name else f"{option} or {own} is required"
    )
    known = _list_topologies(variables)
    advice = (
        f"The inventory has {abbreviate_names(known)}"
        if known
        else "Add a .cluster.yml file with -i, or see the errors above"
    )
    return f"{problem}. {advice}. Alternatively, define the topology here, starting with {own}"
