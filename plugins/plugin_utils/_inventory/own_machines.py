# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the discovered nodes that are machines of the user's inventory, so that no machine is a host twice."""

import asyncio
import re
from collections.abc import Collection, Sequence
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleError
from ansible.inventory.helpers import sort_groups
from ansible.inventory.host import Host
from ansible.template import Templar

from ...module_utils._model.machines import Identity, source_names
from ...module_utils._model.nodes import Node
from ...module_utils._reconcile.machines import find_machines
from .cluster_file import load_vars_files
from .machines import DISCOVERED_VARIABLE, NAMED_VARIABLE, describe_machine
from .unlisted_hosts import ClusterHosts

_NOT_FOR_MACHINES = ("ansible_", "inventory_", DISCOVERED_VARIABLE)
_LOOKUP = re.compile(r"\b(lookup|query|q)\s*\(")


def merge_into_machines(
    inventory: Any, loader: Any, path: str, nodes: Sequence[Host], machines: Sequence[Host]
) -> list[Host]:
    """Replace each node's host by the one machine that it matches, as in ``rolling``. Return the other nodes' hosts."""
    variables = {host.name: _load_variables(host, inventory, loader, path) for host in machines}
    templar = Templar(loader)
    # A lookup could be slow or have effects, and this runs in every command of Ansible.
    described = {
        name: describe_machine(name, {key: one for key, one in own.items() if not _calls_lookup(one)}, templar)
        for name, own in variables.items()
    }
    matches = asyncio.run(find_machines({host.name: _identify(host.vars) for host in nodes}, described)).hosts
    others = []
    for host in nodes:
        found, basename = matches[host.name], str(host.vars["node_name"]).partition("@")[0]
        found = (basename,) if basename in found else found
        if len(found) == 1:
            _merge(inventory, host, inventory.hosts[found[0]], variables[found[0]])
        else:
            others.append(host)
    return others


def _load_variables(host: Host, inventory: Any, loader: Any, path: str) -> dict[str, Any]:
    everyone = inventory.groups["all"]
    variables: dict[str, Any] = {}
    for entity in (everyone, *sort_groups(set(host.get_groups()) - {everyone}), host):
        variables.update(entity.get_vars())
        with suppress(AnsibleError):  # Ansible reports a file that it cannot read, if a play needs it
            variables.update(load_vars_files(loader, path, [entity]))
    return variables


def _calls_lookup(value: Any) -> bool:
    return isinstance(value, str) and bool(_LOOKUP.search(value))


def _identify(variables: dict[str, Any]) -> Identity:
    name, port = str(variables["node_name"]), variables["node_port"]
    address = str(variables["node_address"] or name.rpartition("@")[2])
    node = Node(name, address, attributes=variables["node_attributes"])
    return Identity(address, (*filter(None, source_names(node)), *([f"{address}:{port}"] if port else ())))


def _merge(inventory: Any, node: Host, machine: Host, taken: Collection[str]) -> None:
    mark = {"node": node.vars["node_name"], "address": node.vars["node_address"], "is_shared": True}
    variables = {**node.vars, NAMED_VARIABLE: mark}
    offered = {key: one for key, one in variables.items() if not (key.startswith(_NOT_FOR_MACHINES) or key in taken)}
    for group in [group for group in node.get_groups() if node in group.hosts and group.name != "ungrouped"]:
        ClusterHosts.install(inventory).add_node(machine, group, offered)
    inventory.remove_host(node)
