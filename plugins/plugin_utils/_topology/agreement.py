# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that a play's host agrees with a topology on the variables which the topology's templates name.

Otherwise a play that sets ``stage: staging`` for its hosts would change the cluster of production.
"""

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from functools import reduce
from operator import getitem
from typing import Any, NamedTuple

from ansible.parsing.vault import EncryptedString
from ansible.template import is_trusted_as_template, trust_as_template
from jinja2 import Environment, TemplateSyntaxError, nodes

from ...module_utils._config.argument_spec import CONFIG_SPEC
from ...module_utils._config.secret_options import may_hold_secret
from ...module_utils._model.errors import add_topology_prefix
from ...module_utils._model.options import CALLS
from .._inventory.cluster_file import MERGED_VARIABLES, TOPOLOGY_KEYS, VARS_FROM
from .._inventory.variables import TOPOLOGY, exclude_user_variables
from .._inventory.vars_from import TopologyTemplates, is_deferred, read_topology
from .caller import is_reference, is_same
from .definition import TopologyDefinition
from .layers import OF_ALL, Origin, combine_layers, list_facts

_MAGIC = (
    *("environment", "group_names", "groups", "hostvars", "play_hosts", "playbook_dir", "vars"),
    *("inventory_dir", "inventory_file", "inventory_hostname", "inventory_hostname_short"),
    *("role_name", "role_names", "role_path", "role_uuid"),
)
_UNDEFINED = object()
_MAX_SHOWN_LENGTH = 60


type _Keys = tuple[str, ...]


class _Difference(NamedTuple):
    keys: _Keys
    variable: str
    of_topology: Any
    of_host: Any
    is_secret: bool


def describe_disagreement(topology: TopologyDefinition, settings: Collection[str]) -> str | None:
    """Return the error message if a template of these settings would have another value for the play's host."""
    found = [one for keys, value in _list_values(topology, settings) for one in _compare(topology, keys, value)]
    refused = exclude_user_variables({one.variable: "differs" for one in found}, topology.list_own_variables)
    if not (first := next((one for one in found if one.variable in refused), None)):
        return None
    name, is_secret = first.variable, any(one.is_secret for one in found if one.variable == first.variable)
    own, theirs = _show(first.of_topology, is_secret) or "one value", _show(first.of_host, is_secret) or "another value"
    problem = (
        f"{'.'.join(first.keys)} uses the variable {name}, which is {own} for the topology, but {theirs} for the host "
        f"{topology.caller.host}. Nothing was changed. To give both the same value, set it in group_vars/all or with "
        f"-e, or name the host's group in {VARS_FROM}. If they are meant to differ, add {name} to the topology's "
        "own_variables"
    )
    return add_topology_prefix(topology.name, problem)


def _list_values(topology: TopologyDefinition, settings: Collection[str]) -> Iterator[tuple[_Keys, Any]]:
    """Yield each value that the inventory gives to an option or to a key in it, unless a later layer replaces it."""
    replaced: set[_Keys] = set()
    for layer in reversed(topology.layers):
        for name in filter(layer.values.__contains__, settings):
            option, value = name.removeprefix("topology_"), layer.values[name]
            is_split = isinstance(value, Mapping) and "options" in TOPOLOGY_KEYS.get(option, ())
            parts = {(option, str(key)): one for key, one in value.items()} if is_split else {(option,): value}
            if layer.origin is Origin.INVENTORY and (option,) not in replaced:
                yield from ((keys, one) for keys, one in parts.items() if keys not in replaced)
            if name not in MERGED_VARIABLES:
                replaced.add((option,))
            elif is_split:
                replaced.update(keys for keys, one in parts.items() if one is not None and keys[-1] != "protect")


def _compare(topology: TopologyDefinition, keys: _Keys, value: Any) -> Iterator[_Difference]:
    """Yield each variable of a value that differs. If both are written alike, a lookup in them is not run."""
    caller, of_group = topology.caller, dict[str, Any]()
    evaluate: Callable[[Any], Any] = topology.templar.template
    if is_deferred(value):
        path = topology.variables["topology_file"]
        options = read_topology(caller.loader, path, topology.name)
        templates = TopologyTemplates(options, path, caller.loader, topology.templar)
        value, of_group, evaluate = reduce(getitem, keys, options), templates.list_group_variables(), templates.evaluate
    names = list(dict.fromkeys(_find_names(value)))
    for name in (one for one in names if not (_is_magic(one) or one in TOPOLOGY)):
        own = of_group.get(name, topology.variables.get(name, _UNDEFINED))
        theirs = caller.variables.get(name, own)
        is_alike = is_same(own, theirs) and not (name in caller.variables and any(map(_is_magic, _find_names(own))))
        if is_alike or is_reference(name, theirs) or (own is not theirs and _is_overridden(topology, name, of_group)):
            names += [one for one in dict.fromkeys(_find_names(own)) if one not in names]  # these are checked too
            continue
        expression = trust_as_template(f"{{{{ {name} }}}}")
        of_topology, of_host = _try(evaluate, expression), _try(caller.templar.template, expression)
        if of_host is not _UNDEFINED and str(of_topology) != str(of_host):
            is_secret = _may_be_secret(keys) or any(isinstance(one, EncryptedString) for one in (own, theirs))
            yield _Difference(keys, name, of_topology, of_host, is_secret)


def _is_magic(name: str) -> bool:
    return name.startswith("ansible_") or name in _MAGIC


def _is_overridden(topology: TopologyDefinition, name: str, of_group: Mapping[str, Any]) -> bool:
    """Return True if the topology has a value of its own, which is meant to replace the one that the host has."""
    caller = topology.caller
    of_inventory = [one for one in topology.layers if one.origin is Origin.INVENTORY and name in one.values]
    if name in of_group:
        return any(one.place == OF_ALL and is_same(one.values[name], caller.variables[name]) for one in of_inventory)
    of_tasks = combine_layers(list_facts(caller, caller.host))
    of_play = [caller.variables.get("ansible_loop_var")] if caller.task else caller.variables_of_play
    return any(one.place != OF_ALL for one in of_inventory) and name not in of_tasks and name not in of_play


def _find_names(value: Any) -> Iterator[str]:
    """Yield the variables that the templates in a value name, also through ``vars``."""
    if isinstance(value, (Mapping, list)):
        for one in value.values() if isinstance(value, Mapping) else value:
            yield from _find_names(one)
    elif isinstance(value, str) and "{" in value and is_trusted_as_template(value):
        with suppress(TemplateSyntaxError):  # the run reports it
            tree = Environment(autoescape=True).parse(str(value))
            found = list(tree.find_all(nodes.Name))
            local = {one.name for one in found if one.ctx != "load"}
            yield from (one.name for one in found if one.name not in local)
            texts = [str(one.value) for one in tree.find_all(nodes.Const)]
            if any(text.rpartition(".")[2] == "vars" for text in (*texts, *(one.name for one in found))):
                yield from filter(str.isidentifier, texts)


def _try(evaluate: Callable[[Any], Any], expression: str) -> Any:
    with suppress(Exception):  # such as a variable that needs facts
        return evaluate(expression)
    return _UNDEFINED


def _may_be_secret(keys: _Keys) -> bool:
    if keys[0] == "config" and keys[1:]:
        return keys[1] == "argv" or may_hold_secret(CONFIG_SPEC.get(keys[1], {}))
    return keys[0] in ("config", "driver_config", "extra_sources", *CALLS)


def _show(value: Any, is_secret: bool) -> str:
    """Return a value for a message, or nothing if it is long or may be a secret."""
    if value is _UNDEFINED:
        return "undefined"
    is_short = isinstance(value, (str, int, float)) and len(str(value)) <= _MAX_SHOWN_LENGTH
    return repr(str(value)) if is_short and not is_secret else ""
