# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one way in which the modules, the lookup, the role and the playbooks find a topology and its settings."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any

from ansible.errors import AnsibleError, AnsibleValueOmittedError
from ansible.inventory.group import Group
from ansible.inventory.host import Host
from ansible.utils.display import Display
from ansible.vars.plugins import get_vars_from_inventory_sources

from ...module_utils._model.names import abbreviate_names
from ...module_utils._private_api import hide_messages
from .._inventory.cluster_file import (
    DEFINITION,
    DEFINITION_GROUP_PREFIX,
    MERGED_VARIABLES,
    TOPOLOGIES,
    definition_group_name,
    is_topology_host,
)
from .._inventory.source_options import TopologyError
from .._inventory.variables import OWN_VARIABLES_OPTION
from .caller import Caller, Kind, is_reference
from .definition import TopologyDefinition
from .layers import (
    SETTINGS,
    Layer,
    Origin,
    combine_layers,
    find_machines_with_settings,
    list_facts,
    list_inventory_layers,
    list_layers_of_caller,
)
from .run_variables import CHANGING_ONE_RUN

_ALWAYS_OF_PLAY = ("ansible_play_", OWN_VARIABLES_OPTION)
_NEVER_OF_PLAY = ("topology_name", "ansible_become", "ansible_connection", "ansible_python_interpreter")


def resolve(caller: Caller, name: Any = None) -> TopologyDefinition:
    """Return the topology of this name, or else the play host's own, or else the one in ``topology_name``.

    A machine with the variable ``topology_strategy`` has a topology of its own, for which a name that is not in the
    inventory only selects the stored state.

    :raises TopologyError: there is no such topology.
    """
    strategy = caller.variables.get("topology_strategy")
    is_in_hook = is_reference("topology_strategy", strategy)
    has_own = not is_in_hook and (caller.is_on_topology_host or "topology_strategy" in caller.variables)
    usual = caller.evaluate("topology_name")
    if caller.kind is Kind.ROLE:  # a name from module_defaults is only a default
        name, has_strategy = _find_name_in_call(caller, is_in_hook) or (None if has_own or usual else name, False)
        usual = name if has_strategy else usual
    elif caller.task and "topology_strategy" in caller.task.vars:
        usual = name or usual
    is_of_file = caller.is_on_topology_host and "topology_file" in caller.variables
    if has_own and name in (None, caller.host, None if is_of_file else usual):
        found = find_in_inventory(caller, caller.host) if caller.is_on_topology_host else None
        return found or _define_by_variables(caller, usual)
    if (name := name or usual) and (found := find_in_inventory(caller, str(name))):
        return found
    if has_own and not caller.is_on_topology_host:
        return _define_by_variables(caller, name)
    raise TopologyError(_describe_missing(caller, name))


def list_topologies(caller: Caller) -> list[str]:
    groups = caller.inventory.groups
    stored = (one.vars.get(DEFINITION) for name, one in groups.items() if name.startswith(DEFINITION_GROUP_PREFIX))
    hosts = groups[TOPOLOGIES].get_hosts() if TOPOLOGIES in groups else ()
    return list(dict.fromkeys([*(host.name for host in hosts), *(str(one["name"]) for one in stored if one)]))


def _find_name_in_call(caller: Caller, is_in_hook: bool) -> tuple[str, bool] | None:
    """Return the role's option ``topology``, and whether the call has its own strategy too.

    Elsewhere a variable of that name is the user's own.

    :raises TopologyError: the call names two topologies.
    """
    if "topology" not in caller.variables or caller.is_in_our_playbook:
        return None
    call = combine_layers(one for one in list_layers_of_caller(caller, ()) if one.origin is Origin.CALL)
    name = caller.evaluate("topology") if "topology" in call else None
    if not (name and isinstance(name, str)):
        return None
    if "topology_name" in call and (other := caller.evaluate("topology_name")) != name:
        if name not in list_topologies(caller):
            return None
        if not (is_in_hook and other == caller.variables["__converge"]["name"]):
            raise TopologyError(f"topology is {name!r}, but topology_name is {other!r}. Give the role only one of them")
    return name, "topology_strategy" in call


def _define_by_variables(caller: Caller, name: Any) -> TopologyDefinition:
    """Return the topology that the variables of one of the user's machines define."""
    host = caller.inventory.get_host(caller.host) or Host(caller.host or "localhost")
    layers = list_layers_of_caller(caller, list_inventory_layers(caller, host))
    own = [one for one in layers if one.origin is not Origin.ROLE or not _names_other(caller, one, name or host.name)]
    return TopologyDefinition.of(caller, caller.host, {**caller.variables, "topology_name": name}, own)


def find_in_inventory(caller: Caller, name: str) -> TopologyDefinition | None:
    """Return the inventory's topology of this name, if it has one."""
    listed = caller.inventory.hosts.get(name)
    if not (host := _find_host(caller, name, listed)):
        return None
    is_own = name == caller.host
    of_topology = list_inventory_layers(caller, host)
    layers = list_layers_of_caller(caller, [*of_topology, *_list_layers_of_machines(caller, name, of_topology)])
    layers = [*_without_other_topologies(caller, layers, name), *(() if is_own else list_facts(caller, name))]
    if is_own and host is listed:
        variables = dict(caller.variables)
    else:
        variables = _collect_variables(caller, host)
        layers = layers if is_own else _evaluate_call(caller, layers)
    # A topology that the user has written as a host takes its variables as any host does.
    is_of_file = "topology_file" in host.vars
    refused = (Origin.ROLE, Origin.PLAY, Origin.HOST) if is_of_file else () if is_own else (Origin.HOST,)
    used, misplaced = ([one for one in layers if (one.origin in refused) == wanted] for wanted in (False, True))
    return replace(TopologyDefinition.of(caller, name, variables, used), host=host, misplaced=misplaced)


def _find_host(caller: Caller, name: str, listed: Host | None) -> Host | None:
    """Return the topology's host. If the topology is only data, it is a host in no inventory."""
    groups, is_topology = caller.inventory.groups, is_topology_host(listed)
    group = groups.get(definition_group_name(name))
    stored = (group and group.vars.get(DEFINITION)) or {}
    if stored.get("name") != name:
        return listed if is_topology else None
    if listed and not is_topology:
        raise TopologyError(f"topology {name!r}: the inventory has a host with the same name. Rename one of them")
    host = Host(name)
    host.vars = {**stored["variables"], **(listed.vars if listed else {})}
    topologies = groups.get(TOPOLOGIES) or Group(TOPOLOGIES)
    for one in (groups["all"], topologies, *(listed.groups if listed else ())):
        host.add_group(one)
    for entity in (host,) if TOPOLOGIES in groups else (topologies, host):  # for vars plugins that run at the start
        entity.vars |= get_vars_from_inventory_sources(caller.loader, caller.sources, [entity], "inventory")
    return host


def _list_layers_of_machines(caller: Caller, name: str, of_topology: Sequence[Layer]) -> Iterator[Layer]:
    """Yield the inventory's variables that the topology lacks, for each host that may have a setting."""
    shared, group = {one.place for one in of_topology}, caller.inventory.groups.get(name)
    hosts = group.get_hosts()[:1] if group else []
    if caller.task:
        hosts += find_machines_with_settings(caller.inventory, *caller.sources, caller.loader.get_basedir())
    if caller.host != name and not SETTINGS.isdisjoint(caller.variables):
        hosts.append(caller.inventory.get_host(caller.host))
    for host in filter(None, dict.fromkeys(hosts)):
        layers = [one for one in list_inventory_layers(caller, host, Origin.HOST) if one.place not in shared]
        owner = combine_layers(layers)
        yield from layers if host.name == caller.host else (one._replace(owner=owner) for one in layers)


def _without_other_topologies(caller: Caller, layers: Sequence[Layer], name: str) -> list[Layer]:
    """Leave out the variables of a role, a call, a play or a host that is about another topology."""

    def is_about_other(layer: Layer) -> bool:
        if layer.origin in (Origin.INVENTORY, Origin.EXTRA) or SETTINGS.isdisjoint(layer.values):
            return False
        if name == caller.host and layer.origin in (Origin.PLAY, Origin.CALL):
            return False
        if layer.origin in (Origin.PLAY, Origin.HOST) and not layer.owner:
            if layer.origin is Origin.HOST and name != caller.host and caller.is_on_topology_host:
                return True
            same = [one for one in layers if one.origin is layer.origin and not one.owner]
            layer = layer._replace(owner=combine_layers(same))
        return "topology_strategy" in (layer.owner or layer.values) or _names_other(caller, layer, name)

    return [one for one in layers if not is_about_other(one)]


def _names_other(caller: Caller, layer: Layer, name: Any) -> bool:
    extra = caller.variable_manager.extra_vars
    owner = {key: extra.get(key, value) for key, value in (layer.owner or layer.values).items()}
    with suppress(AnsibleError):
        named = owner.get("topology_name") or (owner.get("topology") if layer.origin is Origin.CALL else None)
        other = caller.templar.template(named)
        return bool(other and other != name and ("topology_name" in owner or other in list_topologies(caller)))
    return False


def _collect_variables(caller: Caller, host: Host) -> dict[str, Any]:
    """Return the variables that a task delegated to the topology would get, so none of the play's host."""
    own, task = caller.variable_manager.get_vars(host=host), caller.task
    if task:
        with hide_messages(Display()):  # the name of a file in vars_files may need a server's facts
            in_play = caller.variable_manager.get_vars(play=task.get_play(), host=host, task=task)
    else:  # a role's default must not override the topology's variable, and only such a variable can be one
        of_host = caller.variable_manager.get_vars(host=caller.inventory.get_host(caller.host or "localhost"))
        in_play = {key: one for key, one in caller.variables_of_play.items() if key in of_host or key not in own}
        in_play.pop(caller.variables.get("ansible_loop_var"), None)
    of_run = () if caller.is_on_topology_host and caller.host != host.name else CHANGING_ONE_RUN
    facts = caller.variables.get("ansible_facts", ())  # a server must not name a member to remove
    return {
        "ansible_connection": task.get_play().connection if task else "local",
        **own,
        **{key: one for key, one in in_play.items() if not (key.startswith(_NEVER_OF_PLAY) or is_reference(key, one))},
        **_evaluate(caller, caller.variables, (key for key in of_run if key not in facts)),
        **{key: one for key, one in caller.variables.items() if key.startswith(_ALWAYS_OF_PLAY)},
    }


def _evaluate_call(caller: Caller, layers: Sequence[Layer]) -> list[Layer]:
    """Evaluate the call's settings with the caller's variables. A value that a later layer replaces is dropped."""
    evaluated, seen = [], set[str]()
    for layer in reversed(layers):
        is_call = layer.origin in (Origin.CALL, Origin.EXTRA)
        names = SETTINGS.intersection(layer.values) - seen if is_call else ()
        evaluated.append(layer._replace(values=_evaluate(caller, layer.values, names)) if is_call else layer)
        seen.update(name for name in names if name not in MERGED_VARIABLES)
    return evaluated[::-1]


def _evaluate(caller: Caller, values: Mapping[str, Any], names: Iterable[str]) -> dict[str, Any]:
    evaluated = {}
    for name in filter(values.__contains__, names):
        with suppress(AnsibleValueOmittedError):
            evaluated[name] = caller.templar.template(values[name])
    return evaluated


def _describe_missing(caller: Caller, name: Any) -> str:
    own = "topology_strategy" if caller.kind is Kind.ROLE else "strategy"
    needed = "the role's parameter topology, topology_name" if caller.kind is Kind.ROLE else "topology"
    problem = (
        f"topology {str(name)!r}: the inventory has no such topology" if name else f"{needed} or {own} is required"
    )
    known = list_topologies(caller)
    advice = (
        f"The inventory has {abbreviate_names(known)}"
        if known
        else "Add a .cluster.yml file with -i, or see the errors above"
    )
    return f"{problem}. {advice}. Alternatively, define the topology here, starting with {own}"
