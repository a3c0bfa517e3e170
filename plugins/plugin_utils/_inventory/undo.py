# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes the nodes of a topology out of the inventory again, if only some of them could be added."""

from typing import Any


class Undo:
    """It copies only the hosts that the topology touches, because a fleet has thousands."""

    def __init__(self, inventory: Any) -> None:
        self._inventory, self._group_count = inventory, len(inventory.groups)
        self._hosts: dict[str, tuple[dict[str, Any], list[Any]] | None] = {}

    def remember_host(self, name: str) -> None:
        """Call this before a host is added or changed."""
        host = self._inventory.hosts.get(name)
        self._hosts.setdefault(name, (dict(host.vars), list(host.groups)) if host else None)

    def restore(self) -> None:
        """Take back the changes to those hosts, and the groups that are new."""
        inventory = self._inventory
        for name, before in self._hosts.items():
            if host := inventory.hosts.get(name):
                host.vars, earlier = before or ({}, [])
                for group in set(host.groups).difference(earlier):
                    group.remove_host(host)
                if not before:
                    inventory.remove_host(host)
        for group in list(inventory.groups.values())[self._group_count :]:
            inventory.remove_group(group)
