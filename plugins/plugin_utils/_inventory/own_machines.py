# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the discovered nodes that are machines of the user's inventory, so that no machine is a host twice."""

from __future__ import annotations

import asyncio
import re
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ansible import constants as C
from ansible.inventory.helpers import get_group_vars
from ansible.inventory.host import Host
from ansible.template import Templar

from ...module_utils._model.machines import Identity, source_names
from ...module_utils._model.nodes import Node
from ...module_utils._reconcile.machines import find_machines
from .cluster_file import load_vars_files, project_directories
from .machines import DISCOVERED_VARIABLE, NAMED_VARIABLE, describe_machine

_NOT_FOR_MACHINES = ("ansible_", "inventory_", DISCOVERED_VARIABLE)
_OFFERED = "__node_variables"
"""The variables that earlier nodes have given a machine."""


def merge_into_machines(
    inventory: Any, loader: Any, path: str, nodes: Sequence[Host], machines: Sequence[Host]
) -> list[Host]:
    """Replace each node's host by the one machine that it matches, as ``rolling`` does. Return the other nodes' hosts.

    The machine joins the node's groups, and gets those of its variables that change nothing for other plays.
    """
    variables = {host.name: _load_variables(host, inventory, loader, path) for host in machines}
    templar = Templar(loader)
    described = {name: describe_machine(name, own, templar) for name, own in variables.items()}
    identities = {host.name: _identify(host.vars) for host in nodes}
    matches = asyncio.run(find_machines(identities, described)).hosts
    by_machine: dict[str, list[Host]] = defaultdict(list)
    others: list[Host] = []
    for host in nodes:
        found = matches[host.name]
        basename = str(host.vars["node_name"]).partition("@")[0]
        found = (basename,) if basename in found else found
        (by_machine[found[0]] if len(found) == 1 else others).append(host)
    of_roles = _find_role_defaults(path) if by_machine else set()
    for name, hosts in by_machine.items():
        for host in hosts:
            _merge(inventory, host, inventory.hosts[name], of_roles.union(variables[name]))
    return others


def _load_variables(host: Host, inventory: Any, loader: Any, path: str) -> dict[str, Any]:
    everyone = inventory.groups["all"]
    groups = [everyone, *sorted(set(host.get_groups()) - {everyone}, key=lambda one: (one.depth, one.name))]
    of_groups = {**get_group_vars(groups), **load_vars_files(loader, path, groups)}
    return {**of_groups, **host.get_vars(), **load_vars_files(loader, path, [host])}


def _identify(variables: dict[str, Any]) -> Identity:
    name, port = str(variables["node_name"]), variables["node_port"]
    address = str(variables["node_address"] or name.rpartition("@")[2])
    node = Node(name, address, attributes=variables["node_attributes"])
    return Identity(address, (*filter(None, source_names(node)), *([f"{address}:{port}"] if port else ())))


def _merge(inventory: Any, node: Host, machine: Host, taken: set[str]) -> None:
    """Move a node's groups and variables to its machine, which keeps only the values that all its nodes share."""
    offered = {key: value for key, value in node.vars.items() if not key.startswith(_NOT_FOR_MACHINES)}
    offered[NAMED_VARIABLE] = {"node": offered["node_name"], "address": offered["node_address"], "is_shared": True}
    if (earlier := getattr(machine, _OFFERED, None)) is None:
        setattr(machine, _OFFERED, earlier := offered.keys() - taken)
        machine.vars.update({key: offered[key] for key in earlier})
    for key in [key for key in earlier if key in machine.vars and machine.vars[key] != offered.get(key)]:
        del machine.vars[key]
    for group in [group for group in node.get_groups() if node in group.hosts and group.name != "ungrouped"]:
        group.add_host(machine)
    inventory.remove_host(node)


def _find_role_defaults(path: str) -> set[str]:
    """Return the names in the defaults of the project's roles, which any variable of a host would override."""
    places = [
        *(Path(one, "roles") for one in project_directories(path)),
        *map(Path, C.config.get_config_value("DEFAULT_ROLES_PATH")),
    ]
    files = {file for place in places for file in place.glob("*/defaults/**/*") if file.is_file()}
    return {name for file in files for name in re.findall(r"^(\w+) *:", file.read_text("utf-8", "replace"), re.M)}
