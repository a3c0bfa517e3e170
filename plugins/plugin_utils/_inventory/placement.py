# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts a cluster file's topologies and nodes into the inventory, once Ansible has read all other inventories.

The outcome is therefore the same in every order of the inventories.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from typing import Any

from ansible import context
from ansible.errors import AnsibleError
from ansible.inventory.host import Host
from ansible.utils.display import Display
from ansible.vars.plugins import get_vars_from_inventory_sources

from ...module_utils._model.names import abbreviate_names
from .cluster_file import DEFINITION, FILE_LAYER, MERGED_VARIABLES, TOPOLOGIES, definition_group_name, load_vars_files
from .machines import DISCOVERED_VARIABLE, NAMED_VARIABLE
from .problems import InventoryProblems
from .unlisted_hosts import unlist

DISCOVER_VARIABLE = "SELFHEAL_CLUSTER_DISCOVER"


class Placement:
    """What one cluster file adds to the inventory.

    ``topologies``: the variables of each topology. ``nodes``: the hosts that have a node's default name.

    :param has_hosts: the option ``topology_hosts``.
    :param is_inventory: whether the user has asked for the nodes as an inventory, so that ``all`` includes them.
    """

    def __init__(self, inventory: Any, loader: Any, path: str, has_hosts: bool, is_inventory: bool) -> None:
        self._inventory, self._loader, self._path = inventory, loader, os.path.abspath(path)
        self._has_hosts, self._is_inventory = has_hosts, is_inventory
        self.topologies: dict[str, Mapping[str, Any]] = {}
        self.nodes: list[Host] = []
        _after_all_sources(inventory, self._place)

    def _place(self) -> None:
        # AWX imports with --export, and puts every host that it gets into the group all. A source with this variable
        # is only for the collection's playbooks, which need the hosts.
        is_for_schedule = os.environ.get(DISCOVER_VARIABLE, "").lower() in ("false", "no", "off", "0")
        is_import = bool(context.CLIARGS.get("export")) and not is_for_schedule
        are_shown = "export" in context.CLIARGS and not is_import
        problems = InventoryProblems(self._path)
        hosts = []
        for name, variables in self.topologies.items():
            known = self._inventory.hosts.get(name)
            if is_import or not self._has_hosts:
                self._add_definition(name, variables, is_import)
            elif known and all(group.name != TOPOLOGIES for group in known.get_groups()):
                problems.add_error(
                    f"topology {name!r}: another inventory has a host with the same name. Rename the host or the "
                    f"topology. If the host is meant to represent this topology, add it to the group {TOPOLOGIES!r}."
                )
            else:
                hosts.append(self._add_host(known or Host(name), variables))
        unlist(self._inventory, hosts, are_shown)
        unlist(self._inventory, self._find_extra_nodes(is_import), are_shown)
        problems.print_errors()

    def _add_host(self, host: Host, variables: Mapping[str, Any]) -> Host:
        origin = {"inventory_file": self._path, "inventory_dir": os.path.dirname(self._path)}
        # Ansible calls the vars plugins that run at the start only for the hosts that it lists.
        early = get_vars_from_inventory_sources(self._loader, _sources(), [host], "inventory")
        # An export puts the host_vars in place of the host's own variables.
        exported = load_vars_files(self._loader, self._path, [host]) if "export" in context.CLIARGS else {}
        host.vars = _overlay({**origin, **variables}, {**host.vars, **early}, exported)
        self._inventory.groups[TOPOLOGIES].add_host(host)
        return host

    def _add_definition(self, name: str, variables: Mapping[str, Any], is_import: bool) -> None:
        """Store the topology in a variable of an empty group, which AWX imports, and deletes with the topology."""
        known = self._inventory.hosts.get(name)
        if known and any(group.name == TOPOLOGIES for group in known.get_groups()):
            variables = _overlay(variables, known.vars)
            self._inventory.remove_host(known)
        if is_import:  # a job may have another project, which lacks these files
            variables = _overlay(variables, load_vars_files(self._loader, self._path, [Host(name)]))
        group = self._inventory.groups[self._inventory.add_group(definition_group_name(name))]
        group.set_variable(DEFINITION, {"name": name, "variables": dict(variables)})

    def _find_extra_nodes(self, is_import: bool) -> list[Host]:
        """Make each node that is one of the user's machines that host. Return the others, unless ``all`` gets them."""
        nodes = [host for host in dict.fromkeys(self.nodes) if self._inventory.hosts.get(host.name) is host]
        machines = [host for host in self._inventory.hosts.values() if _is_machine(host)] if nodes else []
        if machines:
            from .own_machines import merge_into_machines  # needs the network code, which most runs do without

            with suppress(AnsibleError):  # Ansible reports a broken file when it loads the variables itself
                nodes = merge_into_machines(self._inventory, self._loader, self._path, nodes, machines)
        if self._is_inventory or not (machines or is_import):
            return []
        if is_import and nodes:
            Display().warning(
                f"{abbreviate_names([host.name for host in nodes])} are left out of this export, because plays for all "
                f"hosts would run on them. To export the nodes, set hostnames or topology_hosts: false in {self._path}"
            )
        return nodes


def _overlay(variables: Mapping[str, Any], upper: Mapping[str, Any], later: Collection[str] = ()) -> dict[str, Any]:
    """Return the variables with others on top. Keep each merged dictionary that these or later ones replace."""
    kept = {name: variables[name] for name in MERGED_VARIABLES if name in variables and name in (*upper, *later)}
    return {**({FILE_LAYER: kept} if kept else {}), **variables, **upper}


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
