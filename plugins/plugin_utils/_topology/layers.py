# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Merges ``policy`` and ``driver_config`` by key from every place that sets them. Ansible would keep only one place."""

import os
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from typing import Any

from ansible import context
from ansible.errors import AnsibleError, AnsibleValueOmittedError
from ansible.module_utils.common.validation import check_type_dict, check_type_list
from ansible.parsing.splitter import parse_kv
from ansible.template import Templar

from ...module_utils._private_api import observe_variable_layers, task_and_parents
from .._inventory.cluster_file import HIDDEN_LAYERS, MERGED_VARIABLES
from .._inventory.variables import TOPOLOGY

type Layers = Sequence[Mapping[str, Any]]
"""The dictionaries of variables that set a ``topology_`` variable, from the lowest precedence to the highest."""


@contextmanager
def recording_layers(task: Any) -> Generator[list[Mapping[str, Any]]]:
    """Yield a list that gets the layers of the variables which Ansible collects for a task during the block."""
    layers: list[Mapping[str, Any]] = []

    def record(variables: Mapping[str, Any]) -> None:
        hidden = variables.get(HIDDEN_LAYERS, {})
        layers[:0] = hidden.get("of_groups", ())
        layers.extend(one for one in (*hidden.get("of_host", ()), variables) if not TOPOLOGY.isdisjoint(one))

    with observe_variable_layers(record):
        yield layers
    if task:  # Ansible has combined these earlier, or in another way
        for one in reversed(list(task_and_parents(task))):
            record(one.vars)
        for variables in _extra_variables(task):
            record(variables)


def without_other_roles(
    layers: Layers, variables: Mapping[str, Any], task: Any, name: Any, templar: Templar
) -> tuple[Layers, Mapping[str, Any]]:
    """Leave out what the play's roles set for other topologies. Ansible shows a role's variables to the whole play."""
    foreign = set()
    for role in task.get_play().roles if task else ():
        own = {**role.get_default_vars(), **role.get_vars()}
        with suppress(AnsibleError):
            if templar.template(own.get("topology_name")) not in (None, name):
                foreign |= {
                    id(one[key]) for one in (role.get_default_vars(), own) for key in MERGED_VARIABLES if key in one
                }
    if not foreign:
        return layers, variables
    *kept, final = (
        {key: value for key, value in one.items() if key not in MERGED_VARIABLES or id(value) not in foreign}
        for one in (*layers, variables)
    )
    return kept, {**{key: one[key] for one in kept for key in MERGED_VARIABLES if key in one}, **final}


def _extra_variables(task: Any) -> Iterator[Mapping[str, Any]]:
    """Yield the variables of each ``--extra-vars``, if one may have replaced another's dictionary."""
    given, loader = context.CLIARGS.get("extra_vars") or (), task.get_loader()
    if len(given) > 1 and not task.get_variable_manager().extra_vars.keys().isdisjoint(MERGED_VARIABLES):
        for text in filter(None, given):
            if not text.startswith("@"):
                yield loader.load(text) if text.startswith("{") else parse_kv(text)
            elif os.path.isfile(path := os.path.expanduser(text[1:])):  # a pipe cannot be read again
                yield loader.load_from_file(os.path.abspath(path), trusted_as_template=True)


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
