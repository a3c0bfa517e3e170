# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives the user's hooks and task files the topology's variables and place, in a play for other hosts.

Ansible has no keyword for that, so the role includes each of them through a generated task file.
"""

import json
import sys
import tempfile
from collections.abc import Iterable
from typing import Any

from ansible import constants as C

from ...module_utils._model.errors import add_topology_prefix
from .._inventory.cluster_file import TOPOLOGIES
from .._inventory.source_options import TopologyError
from .._topology.caller import reference_to
from .._topology.definition import TopologyDefinition, connection_of
from .._topology.layers import SETTINGS, Origin
from .._topology.run_variables import CHANGING_ONE_RUN

_OF_EACH_HOST = ("ansible_", "converge_", "inventory_", "role_", "__")
_SET_BY_ANSIBLE = ("environment", "group_names", "groups", "hostvars", "play_hosts", "vars")


def check_controller(topology: TopologyDefinition) -> None:
    """Raise TopologyError if the user's tasks, which are delegated to ``localhost``, would run on another machine."""
    caller = topology.caller
    host = caller.inventory.get_host("localhost")
    variables = {"ansible_connection": caller.task.get_play().connection, **caller.variable_manager.get_vars(host=host)}
    if not (topology.has_host or host.implicit) and connection_of(variables, caller.templar) != "local":
        problem = (
            f"its hooks and task files run on localhost, which in your inventory is the host {host.name}, with a "
            "remote connection. Nothing was changed. If that host is the controller, give it ansible_connection: "
            "local. Otherwise rename it, and put its address into ansible_host"
        )
        raise TopologyError(add_topology_prefix(topology.name, problem))


def write_wrappers(topology: TopologyDefinition, options: Iterable[str], becomes: bool) -> dict[str, str]:
    """Return the task file to include for each of these options. It holds no value, which might be a secret."""
    of_caller = topology.caller.variables
    of_call = {name for one in topology.layers if one.origin is not Origin.INVENTORY for name in one.values} & SETTINGS
    references = {
        name: reference_to(name)
        for name, value in topology.variables.items()
        if name.isidentifier()
        and not (name.startswith(_OF_EACH_HOST) or name in (*_SET_BY_ANSIBLE, *CHANGING_ONE_RUN, *of_call))
        and (name == "topology_strategy" or name not in of_caller or of_caller[name] is not value)
    }
    variables = {**references, **_shield_connection(topology, becomes), "topology_name": topology.name}
    keywords = {"delegate_to": topology.name if topology.has_host else "localhost", "become": becomes}
    wrappers = {}
    for option in options:
        include = {"file": f"{{{{ __converge.files.{option} }}}}", "apply": keywords}
        task = {
            "name": f"Run {option} for {topology.name}",
            "ansible.builtin.include_tasks": include,
            "vars": variables,
        }
        with tempfile.NamedTemporaryFile("w", suffix=".yml", dir=C.DEFAULT_LOCAL_TMP, delete=False) as file:
            json.dump([task], file)
        wrappers[option] = file.name
    return wrappers


def _shield_connection(topology: TopologyDefinition, becomes: bool) -> dict[str, Any]:
    """Return variables that apply the play's connection settings to its servers, but not to the topology's host."""
    task = topology.caller.task
    of_play = topology.caller.variable_manager.get_vars(play=task.get_play(), task=task)
    is_place = f"'{TOPOLOGIES}' in group_names" if topology.has_host else "inventory_hostname_short == 'localhost'"
    # Ansible evaluates the interpreter with the variables of the play's host, but the others with the delegate's.
    is_place += f" or '{topology.name if topology.has_host else 'localhost'}' in ansible_delegated_vars | default([])"
    of_place = {
        "ansible_become": becomes,
        "ansible_connection": connection_of(topology.variables, topology.templar),
        "ansible_python_interpreter": topology.resolve("ansible_python_interpreter") or sys.executable,
    }
    shields: dict[str, Any] = {}
    for name in of_play.keys() & of_place.keys():
        shields[f"__converge_{name}"] = [of_play[name], of_place[name]]  # unevaluated, as the user wrote it
        shields[name] = f"{{{{ __converge_{name}[({is_place}) | int] }}}}"
    return shields
