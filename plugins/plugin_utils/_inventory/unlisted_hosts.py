# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the hosts that a cluster file adds out of the user's other plays.

An unlisted host is like Ansible's implicit localhost: ``all``, wildcards and loops over ``hostvars`` leave it out, but
a play, ``delegate_to`` and ``hostvars[NAME]`` can ask for it. An inventory plugin has no API for that. So this file
replaces the inventory's dictionary of hosts, and takes part in the evaluation of host patterns. Neither changes
anything for an inventory that has no unlisted host.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from fnmatch import fnmatchcase
from functools import cache
from typing import Any
from weakref import WeakSet

from ansible import context
from ansible.errors import AnsibleError
from ansible.inventory.host import Host
from ansible.inventory.manager import InventoryManager, order_patterns

from ...module_utils._private_api import intercept_host_patterns
from .cluster_file import ADD_HOST, DEFINITION_GROUP_PREFIX, NODE_GROUP_PREFIX, TOPOLOGIES, definition_group_name

_Evaluate = Callable[[list[str]], list[Host]]
_WILDCARD = re.compile(r"^~|[*?]")
_managers: WeakSet[InventoryManager] = WeakSet()
"""The inventories that have unlisted hosts."""


class _Hosts(dict[str, Host]):
    """An inventory's hosts. It finds an unlisted host by its name, but does not iterate over it."""

    def __init__(self, inventory: Any) -> None:
        super().__init__(inventory.hosts)
        self.unlisted: dict[str, Host] = {}
        self.are_shown = False
        self._groups = inventory.groups

    def __missing__(self, name: str) -> Host:
        return self.unlisted[name]

    def __contains__(self, name: object) -> bool:
        # Ansible prefers a host to a group of the same name.
        return super().__contains__(name) or (name in self.unlisted and name not in self._groups)

    def get(self, name: str, default: Any = None) -> Any:
        return super().get(name) or self.unlisted.get(name, default)


def unlist(inventory: Any, hosts: Iterable[Host], are_shown: bool) -> None:
    """Take hosts out of ``all``, once no further inventory is read.

    :param are_shown: whether all patterns match the unlisted hosts after all, so that ``ansible-inventory`` shows them.
    """
    for host in hosts:
        host.implicit = True  # Ansible leaves such a host out of the group all
        for group in host.get_groups():
            group.clear_hosts_cache()
        if not take_part_in_patterns():
            inventory.hosts[host.name] = host
            continue
        if not isinstance(inventory.hosts, _Hosts):
            inventory.hosts = _Hosts(inventory)
        inventory.hosts.pop(host.name, None)
        inventory.hosts.unlisted[host.name] = host
        inventory.hosts.are_shown = are_shown


def unlisted_topologies_within_limit() -> list[str]:
    """Return the topologies that ``--limit`` leaves. Ansible's variables lack them while it evaluates ``hosts``."""
    return [host.name for manager in _managers for host in manager.get_hosts(TOPOLOGIES, ignore_restrictions=True)]


@cache
def take_part_in_patterns() -> bool:
    """Install the handling of host patterns in this process, and return whether that was possible."""
    list_hosts: Any = InventoryManager.list_hosts

    def list_with_unlisted(manager: InventoryManager, pattern: str = "") -> Any:
        """Ansible counts these hosts before it starts, and would refuse a ``--limit`` that has only unlisted ones."""
        counts = not pattern or (pattern == "all" and "start_at_task" in context.CLIARGS)  # ansible-playbook
        if counts and isinstance(manager.hosts, _Hosts):
            groups = {group.name for host in manager.hosts.unlisted.values() for group in host.get_groups()}
            return list_hosts(manager, sorted(groups))
        return list_hosts(manager, pattern or "all")

    InventoryManager.list_hosts = list_with_unlisted  # type: ignore[method-assign]
    return intercept_host_patterns(InventoryManager, _select_hosts)


def _select_hosts(manager: InventoryManager, patterns: list[str], is_limit: bool, evaluate: _Evaluate) -> list[Host]:
    """Return the listed hosts that Ansible selects, with the unlisted hosts that the patterns ask for."""
    hosts = manager.hosts
    for pattern in () if is_limit else patterns:
        _refuse_topology_without_host(manager, pattern)
    if not isinstance(hosts, _Hosts):
        return evaluate(patterns)
    _managers.add(manager)
    chosen: dict[Host, None] = {}
    for pattern in order_patterns(patterns):
        operator = pattern[0] if pattern[0] in "!&" else ""
        text = pattern.removeprefix(operator)
        named = [host for name, host in hosts.unlisted.items() if _matches(text, name)]
        # Ansible would warn of a pattern that matches only unlisted hosts.
        is_listed = not named or any(_matches(text, name) for name in (*hosts, *manager.groups))
        selected = evaluate([text]) if is_listed else []
        found = [host for host in selected if host.name not in hosts.unlisted]
        in_groups = [host for host in selected if host.name in hosts.unlisted]
        if operator or is_limit or hosts.are_shown:  # these only narrow a selection, so every match counts
            found += [*hosts.unlisted.values()] if text == "all" else [*named, *in_groups]
        elif _WILDCARD.search(text):
            found += in_groups if text.startswith(NODE_GROUP_PREFIX) else []
        else:
            found += in_groups if text in manager.groups else [*named, *in_groups]
        matches = dict.fromkeys(found)
        chosen = (
            {one: None for one in chosen if (one in matches) == (operator == "&")} if operator else chosen | matches
        )
    return list(chosen)


def _refuse_topology_without_host(manager: InventoryManager, pattern: str) -> None:
    """Raise AnsibleError for a play that would succeed without healing, because its topology is only data."""
    groups = manager.groups
    if pattern == TOPOLOGIES and pattern in groups and not groups[pattern].get_hosts():
        is_data = any(name.startswith(DEFINITION_GROUP_PREFIX) for name in groups)
    else:
        is_data = pattern not in groups and pattern not in manager.hosts and definition_group_name(pattern) in groups
    if is_data:
        raise AnsibleError(
            f"hosts: {pattern}: the inventory has its topologies only as data, without hosts. Write the play for "
            f"localhost, and give the role topology_name. Or add the hosts: {ADD_HOST}"
        )


def _matches(pattern: str, name: str) -> bool:
    try:
        return bool(re.match(pattern[1:], name)) if pattern.startswith("~") else fnmatchcase(name, pattern)
    except re.error:
        return False  # Ansible reports it
