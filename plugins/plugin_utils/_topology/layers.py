# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads each place that sets a ``topology_`` variable on its own, because Ansible keeps only the last place's value."""

import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from enum import Enum, auto
from functools import lru_cache
from pathlib import Path
from typing import Any, NamedTuple

from ansible import constants as C
from ansible import context
from ansible.errors import AnsibleError, AnsibleValueOmittedError
from ansible.inventory.helpers import sort_groups
from ansible.inventory.host import Host
from ansible.module_utils.common.validation import check_type_dict, check_type_list
from ansible.parsing.splitter import parse_kv
from ansible.vars.manager import preprocess_vars
from ansible.vars.plugins import get_vars_from_path

from ...module_utils._private_api import task_and_parents, variables_set_by_tasks
from .._inventory.cluster_file import HIDDEN_LAYERS, MERGED_VARIABLES, is_topology_host
from .._inventory.other_inventories import has_any_text, list_directories, read_variable_files
from .._inventory.variables import OWN_VARIABLES_OPTION, TOPOLOGY
from .caller import Caller, is_reference, is_same

SETTINGS = TOPOLOGY - {"topology_name", OWN_VARIABLES_OPTION}
"""The variables that configure a topology. The other two may be set anywhere."""


class Origin(Enum):
    INVENTORY = auto()
    """The cluster file, and the inventory's variables for the topology."""
    CALL = auto()
    """The parameters and ``vars`` of the task, and of the roles, includes and blocks around it."""
    EXTRA = auto()
    """One ``--extra-vars``."""
    ROLE = auto()
    """The defaults and the ``vars`` directory of a role."""
    PLAY = auto()
    HOST = auto()
    """The variables of the play's host, from the inventory or from earlier tasks."""


class Layer(NamedTuple):
    """The variables that one place sets. ``place`` says where, as in "for the group web".

    ``owner``: the variables that say which topology the place is about, if it has more than these.
    """

    origin: Origin
    place: str
    values: Mapping[str, Any]
    owner: Mapping[str, Any] | None = None


OF_ALL = "for the group all"


def combine_layers(layers: Iterable[Layer]) -> dict[str, Any]:
    return {name: value for layer in layers for name, value in layer.values.items()}


def list_inventory_layers(caller: Caller, host: Host, origin: Origin = Origin.INVENTORY) -> list[Layer]:
    """Return the inventory's variables for a host, from the lowest precedence to the highest."""
    groups = [caller.inventory.groups["all"], *sort_groups([one for one in host.get_groups() if one.name != "all"])]
    directories = list_directories([*caller.sources, caller.loader.get_basedir()])
    hidden = host.vars.get(HIDDEN_LAYERS, {})

    def read_files(entity: Any) -> Iterator[Mapping[str, Any]]:
        for directory in directories:
            combined = get_vars_from_path(caller.loader, directory, [entity], "task")
            if any(name in combined or name in entity.vars for name in MERGED_VARIABLES):
                yield from read_variable_files(caller.loader, [directory], entity)
            yield combined

    of_groups = [*((one, one.vars) for one in groups), *((one, each) for one in groups for each in read_files(one))]
    of_host = (*hidden.get("of_host", ()), host.vars, *read_files(host))
    return [
        *(Layer(origin, OF_ALL, values) for values in hidden.get("of_groups", ())),
        *(Layer(origin, f"for the group {group.name}", values) for group, values in of_groups if values),
        *(Layer(origin, f"for the host {host.name}", values) for values in of_host if values),
    ]


@lru_cache(maxsize=1)
def find_machines_with_settings(inventory: Any, *sources: str) -> list[Host]:
    """Return a host for each of the user's groups and hosts whose variables may have a setting of a topology.

    This searches the text of the variable files, because parsing and decrypting all of them would be slow.
    """
    found, directories = [], set(list_directories(sources))
    for kind, entities in (("group_vars", inventory.groups), ("host_vars", inventory.hosts)):
        names = {name for name, one in entities.items() if not SETTINGS.isdisjoint(one.vars)}
        for entry in (entry for directory in directories for entry in Path(directory, kind).glob("*")):
            if any(has_any_text(str(file), ["topology_"]) for file in (entry, *entry.rglob("*"))):
                names.update({entry.name, entry.stem} & entities.keys())
        for entity in map(entities.get, sorted(names - {"all"})):
            hosts = [entity] if isinstance(entity, Host) else entity.get_hosts()
            found += [host for host in hosts if not is_topology_host(host)][:1]
    return found


def list_layers_of_caller(caller: Caller, of_inventory: Sequence[Layer]) -> list[Layer]:
    """Return the layers of a caller's variables in Ansible's order of precedence, with these for the inventory."""
    if TOPOLOGY.isdisjoint(caller.variables) and not caller.task:
        return list(of_inventory)
    facts = list_facts(caller, caller.host)
    layers = [*(_list_layers_of_task(caller, of_inventory, facts) if caller.task else (*of_inventory, *facts))]
    layers += _list_extra_layers(caller.variable_manager, caller.loader)
    combines = C.config.get_config_value("DEFAULT_HASH_BEHAVIOUR") == "merge"
    rest = {  # such as the variable of a loop
        name: value
        for name, value in ((name, caller.variables[name]) for name in SETTINGS.intersection(caller.variables))
        if not any(name in one.values and (combines or is_same(one.values[name], value)) for one in layers[::-1])
    }
    return [
        one._replace(values={name: value for name, value in one.values.items() if not is_reference(name, value)})
        if one.origin in (Origin.CALL, Origin.HOST)
        else one
        for one in (*layers, Layer(Origin.HOST, f"for the host {caller.host}", rest))
    ]


def list_facts(caller: Caller, host: str) -> list[Layer]:
    place = f"for the host {host} by set_fact or include_vars"
    return [Layer(Origin.HOST, place, one) for one in variables_set_by_tasks(caller.variable_manager, host)]


def _list_layers_of_task(caller: Caller, of_inventory: Sequence[Layer], facts: Sequence[Layer]) -> Iterator[Layer]:
    """Yield the layers from the defaults of roles up to the parameters of includes."""
    task, play = caller.task, caller.task.get_play()
    around, chain = list(task_and_parents(task))[::-1], task.get_dep_chain() or []
    roles = [
        (role, f"in the role {role.get_name()}", {**role.get_default_vars(), **role.get_vars()})
        for role in (*(one for one in play.get_roles() if one.public), *chain)
    ]
    yield from (Layer(Origin.ROLE, place, role.get_default_vars(), owner) for role, place, owner in roles)
    yield from of_inventory
    yield Layer(Origin.PLAY, "in the vars of the play or of import_playbook", play.get_vars())
    yield from (Layer(Origin.PLAY, "in the play's vars_files", one) for one in _read_vars_files(caller, play))
    yield from (Layer(Origin.ROLE, place, role.get_vars(only_exports=True), owner) for role, place, owner in roles)
    yield from (Layer(Origin.CALL, "", role.vars, role.get_vars()) for role in chain)
    yield from (Layer(Origin.CALL, "", one.vars) for one in around)
    yield from facts
    yield from (Layer(Origin.CALL, "", role.get_role_params(), role.get_vars()) for role in chain)
    yield from (Layer(Origin.CALL, "", one.vars) for one in around if not getattr(one, "statically_loaded", True))


def _read_vars_files(caller: Caller, play: Any) -> Iterator[Mapping[str, Any]]:
    for entry in () if SETTINGS.isdisjoint(caller.variables) else play.get_vars_files():
        for name in entry if isinstance(entry, list) else [entry]:  # the first file of a list that exists
            with suppress(AnsibleError):
                path = caller.loader.path_dwim_relative_stack(
                    play.get_search_path(), "vars", caller.templar.template(name)
                )
                data = caller.loader.load_from_file(path, cache="vaulted", unsafe=True, trusted_as_template=True)
                yield from preprocess_vars(data) or ()
                break


@lru_cache(maxsize=1)
def _list_extra_layers(manager: Any, loader: Any) -> list[Layer]:
    """Return the variables of each ``--extra-vars``, if one may have replaced another's dictionary."""
    given, layers = context.CLIARGS.get("extra_vars") or (), []
    if len(given) > 1 and not manager.extra_vars.keys().isdisjoint(MERGED_VARIABLES):
        for text in filter(None, given):
            if not text.startswith("@"):
                layers.append(loader.load(text) if text.startswith("{") else parse_kv(text))
            elif os.path.isfile(path := os.path.expanduser(text[1:])):  # a pipe cannot be read again
                layers.append(loader.load_from_file(os.path.abspath(path), trusted_as_template=True))
    return [Layer(Origin.EXTRA, "with -e", one) for one in (*layers, manager.extra_vars)]


def merge_by_key(values: Sequence[Any], is_policy: bool, evaluate: Callable[[Any], Any]) -> Any:
    """Return one dictionary, in which each key has its last value. A replaced value is not evaluated.

    In a policy, ``protect`` adds up, and null sets nothing, so that no layer drops another's limit by accident.

    :returns: the first value that is not a dictionary, if there is one. Validation then reports it.
    """
    merged: dict[str, Any] = {}
    for value in reversed(values):
        with suppress(AnsibleValueOmittedError):
            layer = value if isinstance(value, Mapping) else evaluate(value)
            try:
                layer = check_type_dict(layer or {})
            except TypeError:
                return layer
            for key, written in layer.items():
                adds_up = is_policy and key == "protect"
                with suppress(AnsibleValueOmittedError):
                    if (adds_up or key not in merged) and ((one := evaluate(written)) is not None or not is_policy):
                        merged[key] = _add_up(one, merged[key]) if key in merged else one
    return merged


def _add_up(lower: Any, upper: Any) -> Any:
    for one in (lower, upper):
        if not isinstance(one, (list, str, int, float)):
            return one  # validation reports it
    first, second = check_type_list(lower), check_type_list(upper)
    return [*first, *(one for one in second if one not in first)]
