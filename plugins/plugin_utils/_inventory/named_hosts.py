# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds the hosts that the option ``hostnames`` names. Any of them may be a host of the user's own inventory too."""

import os
import re
from collections.abc import Collection, Mapping
from contextlib import suppress
from functools import cached_property
from typing import Any

from ansible import context
from ansible.errors import AnsibleError
from ansible.inventory.manager import InventoryManager
from ansible.utils.display import Display

from ...module_utils._private_api import hide_messages
from .cluster_file import RESERVED_NAMES, load_vars_files
from .group_variables import IS_READING_GROUPS
from .machines import NAMED_VARIABLE

_HOST_NAME = re.compile(r"[A-Za-z0-9_:][A-Za-z0-9_.@:%-]*")
_OF_FIRST_SOURCE = ("ansible_port", "inventory_dir", "inventory_file")
"""Ansible sets these from ``HOST:PORT`` and the file's path only in the first inventory that has the host."""


class NamedHosts:
    """The named hosts of the cluster file at ``path``. They come out the same in either order of the inventories."""

    def __init__(self, inventory: Any, loader: Any, path: str) -> None:
        self._inventory, self._loader, self._path = inventory, loader, path

    @cached_property
    def _later(self) -> InventoryManager:
        """The inventories that Ansible has not read yet, without the cluster files."""
        sources = [str(one) for one in context.CLIARGS.get("inventory") or ()]
        path = os.path.abspath(self._path)
        first = next((n for n, one in enumerate(sources) if f"{path}/".startswith(f"{os.path.abspath(one)}/")), None)
        manager = InventoryManager(self._loader, [], parse=False)
        token = IS_READING_GROUPS.set(True)
        try:
            for source in () if first is None else sources[first:]:
                with hide_messages(Display()), suppress(AnsibleError):  # Ansible reports these when it gets there
                    manager.parse_source(source, cache=True)
        finally:
            IS_READING_GROUPS.reset(token)
        return manager

    def check_name(self, name: str, node: str, group: str, topologies: Collection[str]) -> None:
        """Raise AnsibleError if the name is invalid, or belongs to something other than one of the user's machines."""
        known = self._inventory.hosts[name].vars if name in self._inventory.hosts else {}
        other = known.get(NAMED_VARIABLE, {}).get("node")
        if other and not (other == node and name in self._inventory.groups[group].host_names):  # a file read twice
            raise AnsibleError(f"hostnames: the nodes {other} and {node} both get the name {name!r}")
        is_taken = name in (*RESERVED_NAMES, *self._inventory.groups, *self._later.groups, *topologies)
        if is_taken or not _HOST_NAME.fullmatch(name):
            cause = "is reserved, or is the name of a group or a topology" if is_taken else "is not a host name"
            raise AnsibleError(f"hostnames: the node {node} gets the name {name!r}, which {cause}")

    def add(self, name: str, group: str, variables: Mapping[str, Any]) -> None:
        """Add a node's host to the group, with those of its variables that the user has not set."""
        earlier, later = self._inventory.hosts.get(name), self._later.hosts.get(name)
        if earlier and NAMED_VARIABLE in earlier.vars:
            return
        own = [entity for one in (earlier, later) if one for entity in (one, *one.get_groups())]
        taken = {key for entity in own for key in entity.vars}
        with suppress(AnsibleError):  # Ansible reports a broken file when it loads the variables itself
            taken.update(load_vars_files(self._loader, self._path, own))
        host = self._inventory.hosts[self._inventory.add_host(name, group)]
        kept = {key: later.vars[key] for key in _OF_FIRST_SOURCE if key in later.vars} if later and not earlier else {}
        mark = {"node": variables["node_name"], "address": variables["node_address"], "is_shared": bool(own)}
        for key, value in {**variables, NAMED_VARIABLE: mark, **kept}.items():
            if key in kept or key not in taken:
                host.set_variable(key, value)
