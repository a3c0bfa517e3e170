# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether a topology runs in a process of the controller, or as an ordinary module."""

import os
import shutil
import sys
from collections.abc import Mapping
from functools import cache
from typing import Any

from ansible import constants as C
from ansible import context
from ansible.inventory.host import Host
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.template import Templar
from ansible.vars.plugins import get_vars_from_inventory_sources, get_vars_from_path

from ...module_utils._private_api import inventory_host
from .._inventory.cluster_file import OWN_INTERPRETER

_VARIABLE = "ansible_become"


def can_run_in_process(task: Any, variables: Mapping[str, Any], templar: Templar, is_local: bool) -> bool:
    """Return True if calling a module's code directly has the same effect as running the module.

    :param variables: the variables of the host on which the module would run.
    :param is_local: whether the module would run on the controller, as the current user.
    """
    # Ansible enforces ``timeout`` with an exception, which could end a run in the middle of a change.
    if not is_local or task.async_val or task.timeout or any(task.environment or ()):
        return False
    interpreter = C.config.get_config_value("INTERPRETER_PYTHON", variables=variables)
    # Ansible would compile the inventory's default again for each topology.
    path = sys.executable if interpreter == OWN_INTERPRETER else str(templar.template(interpreter))
    return is_equivalent_interpreter(path)


@cache
def is_equivalent_interpreter(interpreter: str) -> bool:
    """Whether the given Python interpreter is equivalent to the one that runs this process.

    Their directories must match too, because two virtual environments can link to the same executable.
    """
    resolved, own = shutil.which(interpreter) or "", sys.executable
    try:
        return (
            sys.platform != "darwin"  # macOS kills a forked process that looks up the system's proxy
            and os.path.isabs(resolved)  # Ansible resolves a relative path from another directory
            and os.path.samefile(resolved, own)
            and os.path.samefile(os.path.dirname(resolved), os.path.dirname(own))
        )
    except OSError:
        return False


def connection_of(variables: Mapping[str, Any], templar: Templar) -> str:
    """Return the short name of a host's connection plugin."""
    value = variables.get("ansible_connection", C.config.get_config_value("DEFAULT_TRANSPORT"))
    return str(templar.template(value)).removeprefix("ansible.builtin.")


def can_share_process(host: str, variables: Mapping[str, Any], templar: Templar, task: Any) -> bool:
    """Return True if the task that runs once for the whole play can run this host's topology."""
    connection = connection_of(variables, templar)
    keyword = bool(context.CLIARGS.get("become")) and not C.config.get_config_value("DEFAULT_BECOME")
    found = inventory_host(variables["hostvars"], host)
    is_local = connection == "local" and not becomes_on_controller(found, variables, templar, task, keyword)
    return can_run_in_process(task, variables, templar, is_local)


def becomes_on_controller(
    host: Host | None, variables: Mapping[str, Any], templar: Templar, task: Any, keyword: bool
) -> bool:
    """Return True if a module for a topology with a local connection is to run with ``become``.

    Inventories often turn on ``become`` for all hosts, which includes the topologies. The controller's user may have no
    sudo, and root would have another state directory.

    :param variables: the variables of the topology's host.
    :param keyword: whether the play, the task, the command line or ansible.cfg turns on ``become``.
    """
    value = variables.get(_VARIABLE)
    if value is not None and not boolean(templar.template(value), strict=False):
        return False
    if value is None and not keyword:
        return False
    if not host:
        return True
    groups = host.get_groups()
    if value is not None and _is_set_for([host, *(one for one in groups if one.name != "all")], variables, task):
        return True
    # In a rolling restart, the command line is meant for the user's tasks too.
    if "__rolling_step" in variables:
        return False
    if value is not None and not _is_set_for([one for one in groups if one.name == "all"], variables, task):
        return True
    return keyword and not (C.config.get_config_value("DEFAULT_BECOME") and "__playbook_step" in variables)


def _is_set_for(entities: list[Any], variables: Mapping[str, Any], task: Any) -> bool:
    """Return True if the inventory, ``host_vars`` or ``group_vars`` set the variable for these hosts or groups."""
    loader, sources = task.get_loader(), variables.get("ansible_inventory_sources", ())
    return (
        any(_VARIABLE in entity.vars for entity in entities)
        or _VARIABLE in get_vars_from_inventory_sources(loader, sources, entities, "task")
        or _VARIABLE in get_vars_from_path(loader, loader.get_basedir(), entities, "task")
    )
