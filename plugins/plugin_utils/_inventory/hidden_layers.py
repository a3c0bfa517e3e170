# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the values of ``policy`` and ``driver_config`` that Ansible replaces while it reads or exports inventories.

A task could not see those values, so their limits would vanish.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cached_property
from typing import Any

from ansible import context
from ansible.errors import AnsibleError
from ansible.inventory.host import Host
from ansible.inventory.manager import InventoryManager
from ansible.utils.display import Display

from ...module_utils._private_api import hide_messages, observe_variable_layers
from .cluster_file import HIDDEN_LAYERS, MERGED_VARIABLES, TOPOLOGIES, load_vars_files
from .group_variables import IS_READING_GROUPS
from .raw_text import is_cluster_file

type Layer = Mapping[str, Any]


class HiddenLayers:
    """Finds the replaced values for the topologies of the cluster file at ``path``."""

    def __init__(self, inventory: Any, loader: Any, path: str) -> None:
        self._inventory, self._loader, self._path = inventory, loader, path

    def describe(self, host: Host, of_file: Layer) -> dict[str, Any]:
        """Return the variable that keeps the replaced values of a topology's groups and host, if there are any."""
        of_host = _without_last([of_file, *self._find(host)])
        layers = {"of_groups": self._of_groups, "of_host": of_host}
        return {HIDDEN_LAYERS: layers} if of_host or self._of_groups else {}

    @cached_property
    def _of_groups(self) -> list[Layer]:
        groups = (self._inventory.groups[name] for name in ("all", TOPOLOGIES))
        return [layer for group in groups for layer in _without_last(list(self._find(group)))]

    def _find(self, entity: Any) -> Iterator[Layer]:
        """Yield a host's or a group's variables in each inventory, and in each file that an export would combine."""
        if not entity.vars.keys().isdisjoint(MERGED_VARIABLES):
            for one in self._inventories:
                if same := (one.hosts if isinstance(entity, Host) else one.groups).get(entity.name):
                    yield same.vars
            yield entity.vars
        files: list[Layer] = []
        if "export" in context.CLIARGS:
            with observe_variable_layers(files.append):
                load_vars_files(self._loader, self._path, [entity])
        yield from files

    @cached_property
    def _inventories(self) -> list[InventoryManager]:
        """The user's inventories, each read alone. A single one has replaced nothing."""
        sources = [one for one in self._inventory.processed_sources if one and not is_cluster_file(one)]
        managers = [InventoryManager(self._loader, [], parse=False) for _source in sources] if sources[1:] else []
        token = IS_READING_GROUPS.set(True)
        try:
            for manager, source in zip(managers, sources, strict=False):
                with hide_messages(Display()), suppress(AnsibleError):  # Ansible has reported these
                    manager.parse_source(source, cache=True)
        finally:
            IS_READING_GROUPS.reset(token)
        return managers


def _without_last(layers: Sequence[Layer]) -> list[Layer]:
    """Return each value of a merged variable but the last, which Ansible keeps itself."""
    found: list[Layer] = []
    for name in MERGED_VARIABLES:
        values = list({id(layer[name]): layer[name] for layer in layers if name in layer}.values())
        found += [{name: value} for value in values[:-1]]
    return found
