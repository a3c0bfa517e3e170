# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts a cluster file's topologies and nodes into the inventory, once Ansible has read all other inventories.

The outcome is therefore the same in every order of the inventories.
"""

import os
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from ansible import context
from ansible.inventory.host import Host
from ansible.utils.display import Display
from ansible.vars.plugins import get_vars_from_inventory_sources

from ...module_utils._model.names import abbreviate_names
from .cluster_file import (
    DEFINITION,
    TOPOLOGIES,
    definition_group_name,
    invalid_topology_vars,
    load_vars_files,
    project_directories,
)
from .hidden_layers import HiddenLayers
from .machines import DISCOVERED_VARIABLE, NAMED_VARIABLE
from .problems import InventoryProblems
from .unlisted_hosts import ClusterHosts
lazy from .own_machines import merge_into_machines  # needs the network code, which most runs do without

DISCOVER_VARIABLE = "SELFHEAL_CLUSTER_DISCOVER"


class Placement:
    """What one cluster file adds to the inventory.

    ``topologies``: the variables of each topology. ``nodes``: the hosts that have a node's default name.
    ``unknown_groups``: the groups whose nodes could not be listed. ``used_groups``: those that the topologies read.

    :param has_hosts: the option ``topology_hosts``.
    :param is_inventory: whether the user has asked for the nodes as an inventory, so that ``all`` includes them.
    """

    def __init__(self, inventory: Any, loader: Any, path: str, has_hosts: bool, is_inventory: bool) -> None:
        self._inventory, self._loader, self._path = inventory, loader, os.path.abspath(path)
        self._has_hosts, self._is_inventory = has_hosts, is_inventory
        self.topologies: dict[str, Mapping[str, Any]] = {}
        self.nodes: list[Host] = []
        self.unknown_groups: set[str] = set()
        self.used_groups: set[str] = set()
        _after_all_sources(inventory, self._place)

    def _place(self) -> None:
        # AWX imports with --export, and puts every host that it gets into the group all. A source with this variable
        # is only for the collection's playbooks, which need the hosts.
        is_for_schedule = os.environ.get(DISCOVER_VARIABLE, "").lower() in ("false", "no", "off", "0")
        is_import = bool(context.CLIARGS.get("export")) and not is_for_schedule
        layers, problems = HiddenLayers(self._inventory, self._loader, self._path), InventoryProblems(self._path)
        hosts = ClusterHosts.install(self._inventory)
        hosts.are_shown = "export" in context.CLIARGS and not is_import
        for name, variables in self.topologies.items():
            host = hosts.get(name) or Host(name)
            if name in hosts and all(group.name != TOPOLOGIES for group in host.get_groups()):
                problem = (
                    f"topology {name!r}: another inventory has a host with the same name. Rename the host or the "
                    f"topology. If the host is meant to represent this topology, add it to the group {TOPOLOGIES!r}."
                )
                if self._has_hosts:  # the playbooks must fail for it
                    problems.add_error(problem, reported_on_use=True)
                    name, variables = f"{TOPOLOGIES}.{name}", invalid_topology_vars(problem)
                host = Host(name)
            variables = {**variables, **layers.describe(host, variables), **host.vars}
            if is_import or not self._has_hosts:
                self._add_definition(host, variables, is_import)
            else:
                hosts.unlist([self._add_host(host, variables)])
        hosts.missing_groups |= (self._find_group_variables() | self.used_groups).intersection(self.topologies)
        hosts.mark_as_unknown(self.unknown_groups)
        hosts.unlist(self._find_extra_nodes(is_import))
        problems.print_errors()

    def _add_host(self, host: Host, variables: Mapping[str, Any]) -> Host:
        origin = {"inventory_file": self._path, "inventory_dir": os.path.dirname(self._path)}
        # Ansible calls the vars plugins that run at the start only for the hosts that it lists.
        early = get_vars_from_inventory_sources(self._loader, _sources(), [host], "inventory")
        host.vars = {**origin, **variables, **early}
        self._inventory.groups[TOPOLOGIES].add_host(host)
        return host

    def _add_definition(self, host: Host, variables: Mapping[str, Any], is_import: bool) -> None:
        """Store the topology in a variable of an empty group, which AWX imports, and deletes with the topology."""
        if self._inventory.hosts.get(host.name) is host:
            self._inventory.remove_host(host)
        if is_import:  # a job may have another project, which lacks these files
            variables = {**variables, **load_vars_files(self._loader, self._path, [host])}
        group = self._inventory.groups[self._inventory.add_group(definition_group_name(host.name))]
        group.set_variable(DEFINITION, {"name": host.name, "variables": dict(variables)})

    def _find_group_variables(self) -> set[str]:
        """Return the names that have ``group_vars``."""
        files = (file for one in project_directories(self._path) for file in Path(one, "group_vars").glob("*"))
        return {name for file in files for name in (file.name, file.stem)}

    def _find_extra_nodes(self, is_import: bool) -> list[Host]:
        """Make each node that is one of the user's machines that host. Return the others, unless ``all`` gets them."""
        nodes = [host for host in dict.fromkeys(self.nodes) if self._inventory.hosts.get(host.name) is host]
        machines = [host for host in self._inventory.hosts.values() if _is_machine(host)] if nodes else []
        if machines:
            nodes = merge_into_machines(self._inventory, self._loader, self._path, nodes, machines)
        if self._is_inventory or not (machines or is_import):
            return []
        if is_import and nodes:
            Display().warning(
                f"{abbreviate_names([host.name for host in nodes])} are left out of this export, because plays for all "
                f"hosts would run on them. To export the nodes, set hostnames or topology_hosts: false in {self._path}"
            )
        return nodes


def _is_machine(host: Host) -> bool:
    is_node = DISCOVERED_VARIABLE in host.vars or not host.vars.get(NAMED_VARIABLE, {}).get("is_shared", True)
    return not is_node and all(group.name != TOPOLOGIES for group in host.get_groups())


def _sources() -> list[str]:
    return list(context.CLIARGS.get("inventory") or ())


def _after_all_sources(inventory: Any, function: Callable[[], None]) -> None:
    """Call a function once, when Ansible has read its last inventory and reconciles the hosts and groups."""
    waiting = vars(inventory).setdefault("selfheal_placements", [])
    if not waiting:
        reconcile = inventory.reconcile_inventory

        def place_and_reconcile() -> None:
            while waiting:
                waiting.pop(0)()
            reconcile()

        inventory.reconcile_inventory = place_and_reconcile
    waiting.append(function)
