# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds the nodes whose host may be in the user's inventory too: by the option ``hostnames``, or by their address."""

import asyncio
import re
from collections.abc import Collection, Mapping, Sequence
from functools import cached_property
from typing import Any

from ansible.errors import AnsibleError
from ansible.inventory.helpers import sort_groups
from ansible.template import Templar
from ansible.utils.display import Display

from ...module_utils._model.addresses import canonical_ip
from ...module_utils._model.names import abbreviate_names
from ...module_utils._model.nodes import Node
from .cluster_file import RESERVED_NAMES, is_topology_host
from .machines import MAX_LOOKUPS, NAMED_VARIABLE, describe_machine, discovered_node_name
from .other_inventories import OtherInventories
lazy from ...module_utils._model.machines import Identity, source_names  # most cluster files have no machines
lazy from ...module_utils._reconcile.machines import find_machines

type _Variables = Mapping[str, Any]
_HOST_NAME = re.compile(r"[A-Za-z0-9_:][A-Za-z0-9_.@:%-]*")
_LOOKUP = re.compile(r"\b(lookup|query|q)\s*\(")
_OF_FIRST_SOURCE = ("ansible_port", "inventory_dir", "inventory_file")
"""Ansible sets these from ``HOST:PORT`` and the file's path only in the first inventory that has the host."""


class NamedHosts:
    """The named hosts of one cluster file. They come out the same in either order of the inventories."""

    def __init__(self, inventory: Any, others: OtherInventories, templar: Templar) -> None:
        self._inventory, self._others, self._templar = inventory, others, templar

    def check_name(self, name: str, node: str, topologies: Collection[str]) -> None:
        """Raise AnsibleError if the name is invalid, or belongs to something other than one of the user's machines."""
        known = self._inventory.hosts[name].vars if name in self._inventory.hosts else {}
        if other := known.get(NAMED_VARIABLE, {}).get("node"):
            raise AnsibleError(f"hostnames: the nodes {other} and {node} both get the name {name!r}")
        is_taken = name in (*RESERVED_NAMES, *topologies) or self._others.find_groups(name)
        if is_taken or not _HOST_NAME.fullmatch(name):
            cause = "is reserved, or is the name of a group or a topology" if is_taken else "is not a host name"
            raise AnsibleError(f"hostnames: the node {node} gets the name {name!r}, which {cause}")

    def match_machines(self, nodes: Sequence[_Variables]) -> dict[str, str]:
        """Return the user's host of each node that matches exactly one, as in ``rolling``."""
        if not (nodes and self._machines):
            return {}
        identities = {node["node_name"]: _identify(node) for node in nodes}
        count = sum(not canonical_ip(names[0]) for names in self._machines.values())
        found = asyncio.run(find_machines(identities, self._machines, resolves_machines=count <= MAX_LOOKUPS)).hosts
        if count > MAX_LOOKUPS and (unmatched := [node for node, hosts in found.items() if not hosts]):
            Display().warning(
                f"{abbreviate_names(unmatched)}: no inventory host has this name or address, and the inventory has too "
                f"many names ({count}) to look them up. If such a node runs on one of your hosts, give that host the "
                "variable ip with the node's address"
            )
        return {node: hosts[0] for node, hosts in found.items() if len(hosts) == 1}

    def add(self, name: str, group: str, variables: _Variables) -> None:
        """Add a node's host to the group. A variable that the user has set for the host keeps its value.

        A machine with several nodes keeps only the values that they share.
        """
        own, taken = self._others.find_hosts(name), self.list_own_variables(name)
        is_new = name not in self._inventory.hosts
        host = self._inventory.hosts[self._inventory.add_host(name, self._inventory.add_group(group))]
        if mark := host.vars.get(NAMED_VARIABLE):
            differing = {key for key in mark["variables"] if host.vars.get(key) != variables.get(key)}
            host.vars = {key: value for key, value in host.vars.items() if key not in differing}
            host.vars[NAMED_VARIABLE] = {**mark, "node": mark["node"] == variables["node_name"] and mark["node"]}
            return
        added = {key: value for key, value in variables.items() if key not in taken}
        kept = {key: one.vars[key] for one in own for key in _OF_FIRST_SOURCE if is_new and key in one.vars}
        mark = {"node": variables["node_name"], "address": variables["node_address"], "is_shared": bool(own)}
        host.vars = {**host.vars, **added, **kept, NAMED_VARIABLE: {**mark, "variables": list(added)}}

    def list_own_variables(self, name: str) -> dict[str, Any]:
        """Return the variables that the user's inventories have for a host."""
        hosts, variables = self._others.find_hosts(name), dict[str, Any]()
        names = {"all", *(group.name for host in hosts for group in host.get_groups())}
        groups = sort_groups([group for one in names for group in self._others.find_groups(one)])
        for entity in (*sorted(groups, key=lambda one: one.name != "all"), *hosts) if hosts else ():
            for layer in (entity.vars, *self._others.read_variable_files(entity)):
                variables.update(layer)
        return variables

    @cached_property
    def _machines(self) -> dict[str, list[str]]:
        """The names and addresses of the user's hosts. A lookup in a variable could be slow or have effects."""
        machines = {}
        for name in self._others.list_host_names() if self._others.files else ():
            own = {key: one for key, one in self.list_own_variables(name).items() if not _calls_lookup(one)}
            hosts = self._others.find_hosts(name)
            if not (discovered_node_name(own) or any(map(is_topology_host, hosts))):
                machines[name] = describe_machine(name, {**own, **hosts[0].get_magic_vars()}, self._templar)
        return machines


def _calls_lookup(value: Any) -> bool:
    return isinstance(value, str) and bool(_LOOKUP.search(value))


def _identify(variables: _Variables) -> Identity:
    name, port = str(variables["node_name"]), variables["node_port"]
    address = str(variables["node_address"] or name.rpartition("@")[2])
    node = Node(name, address, attributes=variables["node_attributes"])
    return Identity(address, (*filter(None, source_names(node)), *([f"{address}:{port}"] if port else ())))
