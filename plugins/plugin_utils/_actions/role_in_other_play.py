# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets the role ``converge`` work for a topology in a play for other hosts, such as the cluster's servers.

One host of the play includes the role's tasks through a generated task file. That file delegates them, and with them
the hooks, to the topology's place. It also gives them the topology's variables, which Ansible has no keyword for.
"""

import json
import sys
import tempfile
from collections.abc import Mapping
from typing import Any

from ansible import constants as C
from ansible.template import Templar

from .._inventory.cluster_file import TOPOLOGIES
from .._topology.batch import run_once_for_batch
from .._topology.find import NAMED_IN_ROLE, reference_to
from .._topology.in_process import connection_of
from .named_task import NamedTask

_OF_EACH_HOST = ("ansible_", "converge_", "inventory_", "role_", "__")
_SET_BY_ANSIBLE = ("environment", "group_names", "groups", "hostvars", "play_hosts", "topology_name", "vars")


def place_role(named: NamedTask, templar: Templar, entry: str, is_on_controller: bool) -> Mapping[str, Any]:
    """Return the ``host`` that runs the role for the current batch, and the task ``file`` that it includes.

    :param entry: the role's task file for a topology's own host.
    :param is_on_controller: whether the play's host is the controller.
    """
    topology, variables = named.topology, named.variables

    def write_file() -> dict[str, Any]:
        # The file holds no value of a variable, because that may be a secret.
        references = {
            name: reference_to(name)
            for name, value in topology.variables.items()
            if name.isidentifier()
            and not (name.startswith(_OF_EACH_HOST) or name in _SET_BY_ANSIBLE)
            and not (name in variables and variables[name] is value)
        }
        keywords = {
            "delegate_to": topology.name if topology.has_host else "localhost",
            "become": named.topology_becomes,
        }
        task = {
            "name": f"Work on the topology {topology.name}",
            "ansible.builtin.include_tasks": {"file": entry, "apply": keywords},
            "vars": {
                **references,
                **_shield_connection(named),
                NAMED_IN_ROLE: {"name": topology.name, "is_on_controller": is_on_controller},
            },
        }
        with tempfile.NamedTemporaryFile("w", suffix=".yml", dir=C.DEFAULT_LOCAL_TMP, delete=False) as file:
            json.dump([task], file)
        return {"host": variables["inventory_hostname"], "file": file.name}

    return run_once_for_batch(named.task, variables, templar, topology.name, write_file)


def _shield_connection(named: NamedTask) -> dict[str, Any]:
    """Return variables that keep the play's connection settings for its servers, and away from the topology's place."""
    topology, task = named.topology, named.task
    of_play = task.get_variable_manager().get_vars(play=task.get_play(), task=task)
    is_place = f"'{TOPOLOGIES}' in group_names" if topology.has_host else "inventory_hostname_short == 'localhost'"
    # Ansible evaluates the interpreter with the variables of the play's host, and the rest with those of the delegate.
    is_place += f" or '{topology.name if topology.has_host else 'localhost'}' in ansible_delegated_vars | default([])"
    of_place = {
        "ansible_become": named.topology_becomes,
        "ansible_connection": connection_of(topology.variables, topology.templar),
        "ansible_python_interpreter": topology.resolve("ansible_python_interpreter") or sys.executable,
    }
    shields: dict[str, Any] = {}
    for name in of_play.keys() & of_place.keys():
        shields[f"__converge_{name}"] = [of_play[name], of_place[name]]  # unevaluated, as the user wrote it
        shields[name] = f"{{{{ __converge_{name}[({is_place}) | int] }}}}"
    return shields
