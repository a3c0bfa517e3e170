# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts the topologies of a cluster file into the inventory, as data or as hosts."""

import os
from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Any

from ansible import context
from ansible.inventory.host import Host
from ansible.inventory.manager import InventoryManager

from .after_parsing import call_after_parsing
from .cluster_file import (
    DEFINITION,
    HIDDEN_LAYERS,
    MERGED_VARIABLES,
    TOPOLOGIES,
    definition_group_name,
    invalid_topology_vars,
    is_topology_host,
)
from .other_inventories import OtherInventories, has_any_text
from .playbooks import needs_topology_hosts
from .problems import InventoryProblems

type _Variables = Mapping[str, Any]


class Placement:
    """Adds the topologies of the cluster file at ``path``."""

    def __init__(self, inventory: Any, others: OtherInventories, path: str) -> None:
        self._inventory, self._others, self._path = inventory, others, os.path.abspath(path)
        self._is_export = bool(context.CLIARGS.get("export"))
        self._origin = {"inventory_file": self._path, "inventory_dir": os.path.dirname(self._path)}
        # AWX imports the group_vars only of the groups that exist, and an INI file may refer only to those.
        if self._is_export or any(has_any_text(one, [TOPOLOGIES]) for one in others.later_files):
            inventory.add_group(TOPOLOGIES)

    def add_data(self, name: str, variables: _Variables, may_have_host: bool = False) -> None:
        """Store a topology in a variable of an empty group, which AWX imports, and deletes with the topology.

        :param may_have_host: whether the topology has a host in the collection's playbooks.
        """
        variables = {
            **({} if self._is_export else self._origin),
            **variables,
            **self._keep_replaced_values(name, variables),
        }
        for layer in self._others.read_variable_files(Host(name)) if self._is_export else ():
            variables = {**variables, **layer}  # a job may have another project, which lacks these files
        definition = {"name": name, "variables": variables, "may_have_host": may_have_host and not self._is_export}
        self._inventory.groups[self._inventory.add_group(definition_group_name(name))].set_variable(
            DEFINITION, definition
        )

    def add_hosts(self, topologies: Mapping[str, _Variables]) -> None:
        """Add a host for each topology, once the user's inventories are parsed.

        A later source, such as ``constructed``, could otherwise fail at these hosts, or build other groups from them.
        """

        def add() -> None:
            problems = InventoryProblems(self._path)
            for name, variables in topologies.items():
                if problem := self._describe_name_clash(name):  # the playbooks must fail for this topology
                    problems.add_error(problem)
                    self._add_host(f"{TOPOLOGIES}.{name}", invalid_topology_vars(problem))
                    self.add_data(name, variables)
                    self._inventory.add_child("all", definition_group_name(name))
                else:
                    self._add_host(name, variables)
            problems.print_errors()

        if topologies:
            self._inventory.add_group(TOPOLOGIES)
        if self._others.files:
            call_after_parsing(self._inventory, add)
        else:
            add()

    def _describe_name_clash(self, name: str) -> str:
        """Return why a host of this name would get mixed up with the user's machines, or nothing."""
        host, group = self._inventory.hosts.get(name), self._inventory.groups.get(name)
        if host and not is_topology_host(host):
            return (
                f"topology {name!r}: another inventory has a host with the same name. Rename the host or the "
                f"topology. If the host is meant to represent this topology, add it to the group {TOPOLOGIES!r}."
            )
        if not needs_topology_hosts() and group and group.get_hosts():
            return (
                f"topology {name!r}: gets no host, because a play for your group of this name would then run on the "
                "controller. Remove topology_hosts: true, or rename the group or the topology."
            )
        return ""

    def _add_host(self, name: str, variables: _Variables) -> None:
        """Add a topology's host. Ansible's own functions would set its variables on a group of the same name."""
        host = self._inventory.hosts.setdefault(name, Host(name))
        host.vars = {**self._origin, **variables, **self._keep_replaced_values(name, variables), **host.vars}
        self._inventory.add_host(name, TOPOLOGIES)

    def _keep_replaced_values(self, name: str, of_file: _Variables) -> _Variables:
        """Return a variable with each ``policy`` and ``driver_config`` that a task could not see, if there is any.

        Ansible keeps only the last inventory's value. An export also combines the variable files.
        """
        of_host = [of_file, *(one.hosts[name].vars for one in self._separate if name in one.hosts)]
        of_host += self._others.read_variable_files(Host(name)) if self._is_export else ()
        layers = {"of_groups": self._of_groups, "of_host": _select_merged(of_host)}
        is_needed = self._of_groups or _select_merged(of_host[1:]) or _runs_tasks()
        return {HIDDEN_LAYERS: layers} if is_needed else {}

    @cached_property
    def _of_groups(self) -> list[_Variables]:
        layers: list[_Variables] = []
        for name in ("all", TOPOLOGIES):
            layers += (one.groups[name].vars for one in self._separate if name in one.groups)
            layers += self._others.read_variable_files(self._inventory.groups[name]) if self._is_export else ()
        return _select_merged(layers)

    @cached_property
    def _separate(self) -> list[InventoryManager]:
        """Each inventory that may set a merged variable, read alone."""
        files = self._others.files if self._is_export or self._others.files[1:] else []
        return [self._others.read([one]) for one in files if has_any_text(one, (*MERGED_VARIABLES, "$ANSIBLE_VAULT"))]


def _runs_tasks() -> bool:
    return "export" not in context.CLIARGS  # only ansible-inventory has that option


def _select_merged(layers: Sequence[_Variables]) -> list[_Variables]:
    return [{name: layer[name]} for layer in layers for name in MERGED_VARIABLES if name in layer]
