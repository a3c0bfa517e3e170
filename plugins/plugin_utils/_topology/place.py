# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses where a topology's work runs: in a process of the controller, or as an ordinary module."""

import os
import shutil
import sys
from collections.abc import Mapping
from functools import cache
from typing import Any, NamedTuple

from ansible import constants as C
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.template import Templar

from .._inventory.cluster_file import OWN_INTERPRETER
from .caller import Kind
from .definition import TopologyDefinition
from .layers import OF_ALL, Origin

_BECOME = "ansible_become"


class Target(NamedTuple):
    """Where and how Ansible would run a task.

    ``is_plain``: whether a module there would have Ansible's own Python and environment, and no time limit.
    """

    host: str
    is_local: bool
    becomes: bool
    is_plain: bool
    is_delegated: bool = False
    is_async: bool = False
    has_extra_connection: bool = False
    has_become_keyword: bool = False


class Home(NamedTuple):
    """Where and how the runs of one of the inventory's topologies take place. Their state is there."""

    name: str
    has_host: bool
    is_local: bool
    becomes: bool


class Place(NamedTuple):
    """``is_on_target``: False if the work is done on the controller in place of the task's target.

    ``has_play_environment``: False if the play's ``environment`` is meant for another machine.
    """

    is_in_process: bool
    is_local: bool
    becomes: bool = False
    is_on_target: bool = True
    has_play_environment: bool = True
    refusal: str = ""


def find_place(topology: TopologyDefinition | None, target: Target) -> Place:
    """Return the place of a task's work. Only a topology of the inventory has a home."""
    return choose_place(target, _find_home(topology, target) if topology and topology.host else None)


def choose_place(target: Target, home: Home | None) -> Place:
    """Return the place in which a task has the topology's own state, and sends its secrets to no other host."""
    if not home or (target.host == home.name and home.has_host and (target.is_local or not home.is_local)):
        becomes = target.becomes and (not home or home.becomes)
        return Place(target.is_local and target.is_plain and not (becomes or target.is_async), target.is_local, becomes)
    remedy = f"Add delegate_to: {home.name} to this task"
    if not home.has_host:
        remedy = f"Set topology_hosts: true in the cluster file, and add delegate_to: {home.name} to this task"
    refusal = ""
    if target.is_delegated and target.host != home.name and not target.is_local:
        refusal = (
            f"the task cannot be delegated to {target.host}, where it would have another state. Remove delegate_to. "
            f"To manage the topology from there, set its connection in host_vars/{home.name}"
        )
    elif not home.is_local and target.has_extra_connection:
        refusal = "the extra variable ansible_connection applies to the topology too. For your servers, use -c instead"
    elif not home.is_local or home.becomes:
        refusal = f"this topology is managed with become or over a remote connection, and has its state there. {remedy}"
    elif target.is_async:
        refusal = f"this task runs on the controller, where async needs the topology's host. {remedy}"
    return Place(True, True, False, False, target.is_local or target.host == home.name, refusal)


def _find_home(topology: TopologyDefinition, target: Target) -> Home:
    is_own_play = not topology.is_in_other_play
    if topology.is_local or (is_own_play and target.is_local):
        becomes = _becomes_on_controller(topology, target.has_become_keyword and is_own_play)
        return Home(topology.name, topology.has_host, True, becomes)
    value = topology.resolve(_BECOME)
    becomes = is_own_play or boolean(C.config.get_config_value("DEFAULT_BECOME") if value is None else value, False)
    return Home(topology.name, topology.has_host, False, becomes)


def is_plain(task: Any, variables: Mapping[str, Any], templar: Templar) -> bool:
    """Return True if calling a module's code has the same effect as running it on a local host with these variables."""
    # Ansible enforces ``timeout`` with an exception, which could end a run in the middle of a change.
    if task.timeout or any(task.environment or ()):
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


def _becomes_on_controller(topology: TopologyDefinition, has_keyword: bool) -> bool:
    """Return True if a topology with a local connection is to run with ``become``.

    Inventories often turn on ``become`` for all hosts, which includes the topologies. The controller's user may have no
    sudo, and root would have another state directory.
    """
    caller, value = topology.caller, topology.resolve(_BECOME)
    if not (has_keyword if value is None else boolean(value, strict=False)):
        return False
    places = {one.place for one in topology.layers if one.origin is Origin.INVENTORY and _BECOME in one.values}
    if places - {OF_ALL}:
        return True
    if caller.kind is Kind.ROLLING:  # the command line is meant for the user's tasks
        return False
    if value is not None and not places:
        return True
    return has_keyword and not (C.config.get_config_value("DEFAULT_BECOME") and caller.is_in_our_playbook)
