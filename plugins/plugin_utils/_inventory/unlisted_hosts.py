# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps what a cluster file adds to the inventory out of the user's other plays.

An unlisted host is like Ansible's implicit localhost: ``all``, wildcards and loops over ``hostvars`` leave it out, but
a play, ``delegate_to`` and ``hostvars[NAME]`` can ask for it. Likewise, one of the user's machines has a node's groups
and variables only in a play that asks for such a group.

An inventory plugin has no API for that. So this file replaces the inventory's dictionary of hosts, and takes part in
the evaluation of host patterns. Neither changes anything for an inventory without a cluster file.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from fnmatch import fnmatchcase
from functools import cache
from itertools import product
from typing import Any
from weakref import WeakSet

from ansible import context
from ansible.errors import AnsibleError
from ansible.inventory.group import Group
from ansible.inventory.host import Host
from ansible.inventory.manager import PATTERN_WITH_SUBSCRIPT, InventoryManager, order_patterns
from ansible.utils.display import Display

from ...module_utils._private_api import intercept_host_patterns
from .cluster_file import ADD_HOST, DEFINITION_GROUP_PREFIX, NODE_GROUP_PREFIX, TOPOLOGIES, definition_group_name

type _Evaluate = Callable[[list[str]], list[Host]]
_WILDCARD = re.compile(r"^~|[*?[]")
_EVERY_HOST = "selfheal_every_host"
"""A pattern for the listed and the unlisted hosts."""
_managers: WeakSet[InventoryManager] = WeakSet()
"""The inventories that have a cluster file."""


class ClusterHosts(dict[str, Host]):
    """An inventory's hosts. It finds an unlisted host by its name, but does not iterate over it.

    ``are_shown``: whether all patterns match the unlisted hosts after all, so that ``ansible-inventory`` shows them.
    ``in_batch``: whether Ansible has restricted the inventory to the hosts that it is running.
    ``missing_groups``: the topologies whose name the project also uses for a group that this inventory lacks.
    ``unknown_groups``: the groups of the topologies whose nodes could not be listed.
    """

    def __init__(self, listed: Mapping[str, Host]) -> None:
        super().__init__(listed)
        self.unlisted: dict[str, Host] = {}
        self.are_shown = self.in_batch = False
        self.missing_groups: set[str] = set()
        self.unknown_groups: set[str] = set()
        self._nodes: dict[Group, dict[Host, dict[str, Any]]] = defaultdict(dict)
        self._originals: dict[Host, tuple[dict[str, Any], list[Group]]] = {}

    @classmethod
    def install(cls, inventory: Any) -> ClusterHosts:
        """Return the inventory's instance. Call this only once no further inventory is read."""
        if not isinstance(inventory.hosts, cls):
            inventory.hosts = cls(inventory.hosts)
        hosts: ClusterHosts = inventory.hosts
        return hosts

    def __missing__(self, name: str) -> Host:
        return self.unlisted[name]

    def get(self, name: str, default: Any = None) -> Any:
        return super().get(name) or self.unlisted.get(name, default)

    def unlist(self, hosts: Iterable[Host]) -> None:
        for host in hosts:
            host.implicit = True  # Ansible leaves such a host out of the group all
            for group in host.get_groups():
                group.clear_hosts_cache()
            self.pop(host.name, None)
            (self.unlisted if take_part_in_patterns() else self)[host.name] = host

    def mark_as_unknown(self, groups: Iterable[str]) -> None:
        """Fail the plays that ask for these groups, which would otherwise succeed without running anywhere."""
        for group in groups:
            take_part_in_patterns()
            self.unknown_groups.add(group)

    def add_node(self, machine: Host, group: Group, variables: dict[str, Any]) -> None:
        """List a machine in a node's group. With several nodes there, it keeps only the values that they share."""
        take_part_in_patterns()
        own = list(machine.groups)
        if group.add_host(machine):
            machine.groups = own
        earlier = self._nodes[group].get(machine, variables)
        self._nodes[group][machine] = {key: value for key, value in earlier.items() if value == variables.get(key)}

    def lend_nodes(self, pattern: str) -> None:
        """Give the machines in the groups that a play's pattern asks for their nodes' variables, and these groups."""
        for group, machines in self._nodes.items():
            if any(_asks_for_group(pattern, one.name) for one in (group, *group.get_ancestors())):
                for machine, variables in machines.items():
                    self._originals.setdefault(machine, (dict(machine.vars), list(machine.groups)))
                    machine.vars = {**variables, **machine.vars}
                    machine.add_group(group)

    def take_nodes_back(self) -> bool:
        """Undo :meth:`lend_nodes`, but not what tasks have added since. Return whether there was anything to undo."""
        had_any = bool(self._originals)
        for group, machines in self._nodes.items():
            lent = {group, *group.get_ancestors()}
            for machine in machines.keys() & self._originals.keys():
                variables, groups = self._originals[machine]
                gone = machines[machine].keys() - variables.keys()
                machine.vars = {key: value for key, value in machine.vars.items() if key not in gone}
                machine.groups = [
                    one for one in machine.groups if one in groups or one not in lent or one.name == "all"
                ]
        self._originals.clear()
        return had_any


def unlisted_topologies_within_limit() -> list[str]:
    """Return the topologies that ``--limit`` leaves. Ansible's variables lack them while it evaluates ``hosts``."""
    managers = [one for one in _managers if one.groups[TOPOLOGIES].get_hosts()]
    return [host.name for manager in managers for host in manager.get_hosts(TOPOLOGIES, ignore_restrictions=True)]


@cache
def take_part_in_patterns() -> bool:
    """Install the handling of host patterns in this process, and return whether that was possible."""
    manager_class: Any = InventoryManager
    get_hosts, list_hosts = manager_class.get_hosts, manager_class.list_hosts
    restrict_to_hosts, remove_restriction = manager_class.restrict_to_hosts, manager_class.remove_restriction

    def get_with_unlisted(manager: InventoryManager, *arguments: Any, **options: Any) -> Any:
        """Without arguments, this gives a delegated task its ``ansible_play_batch``."""
        is_batch = not (arguments or options) and isinstance(manager.hosts, ClusterHosts) and manager.hosts.in_batch
        return get_hosts(manager, _EVERY_HOST) if is_batch else get_hosts(manager, *arguments, **options)

    def list_with_unlisted(manager: InventoryManager, pattern: str = "") -> Any:
        """Ansible counts these hosts before it starts, and would refuse a ``--limit`` that has only unlisted ones."""
        counts = not pattern or (pattern == "all" and "start_at_task" in context.CLIARGS)  # ansible-playbook
        return list_hosts(
            manager, _EVERY_HOST if counts and isinstance(manager.hosts, ClusterHosts) else pattern or "all"
        )

    def begin_batch(manager: InventoryManager, batch: Any) -> None:
        restrict_to_hosts(manager, batch)
        if isinstance(manager.hosts, ClusterHosts):
            manager.hosts.in_batch = True

    def begin_play(manager: InventoryManager) -> None:
        remove_restriction(manager)
        if isinstance(manager.hosts, ClusterHosts):
            manager.hosts.in_batch = False
            if manager.hosts.take_nodes_back():
                manager.clear_caches()

    if not intercept_host_patterns(InventoryManager, _select_hosts):
        return False
    manager_class.get_hosts, manager_class.list_hosts = get_with_unlisted, list_with_unlisted
    manager_class.restrict_to_hosts, manager_class.remove_restriction = begin_batch, begin_play
    return True


def _select_hosts(manager: InventoryManager, patterns: list[str], is_limit: bool, evaluate: _Evaluate) -> list[Host]:
    """Return the listed hosts that Ansible selects, with the unlisted hosts that the patterns ask for."""
    hosts = manager.hosts
    for pattern in () if is_limit else patterns:
        _refuse_unclear_pattern(manager, pattern)
    if isinstance(hosts, ClusterHosts):
        _refuse_unknown_groups(() if is_limit else hosts.unknown_groups, patterns)
        _managers.add(manager)
        if patterns == [_EVERY_HOST]:
            return [*evaluate(["all"]), *hosts.unlisted.values()]
        unlisted, is_narrowed = hosts.unlisted, is_limit or hosts.are_shown
    else:  # the lookup inventory_hostnames builds a second inventory from the variable groups
        names = {name for one in _managers for name in one.hosts.unlisted}
        unlisted, is_narrowed = {name: hosts[name] for name in names & hosts.keys()}, is_limit
        if not unlisted:
            return evaluate(patterns)
    is_narrowed = is_narrowed or f"&{TOPOLOGIES}" in patterns
    chosen: dict[Host, None] = {}
    for pattern in order_patterns(patterns):
        operator = pattern[0] if pattern[0] in "!&" else ""
        text = pattern.removeprefix(operator)
        found = _match_pattern(manager, text, unlisted, bool(operator) or is_narrowed, evaluate)
        if operator:
            chosen = {one: None for one in chosen if (one in found) == (operator == "&")}
        else:
            chosen |= found
            if isinstance(hosts, ClusterHosts) and not is_narrowed:
                hosts.lend_nodes(text)
    return list(chosen)


def _match_pattern(
    manager: InventoryManager, text: str, unlisted: Mapping[str, Host], takes_all: bool, evaluate: _Evaluate
) -> dict[Host, None]:
    """Return the hosts of one pattern.

    :param takes_all: whether the pattern only narrows a selection, so that every unlisted host that matches counts.
    """
    hidden = set(unlisted.values())
    listed = [name for name, host in manager.hosts.items() if host not in hidden]
    has_subscript = not text.startswith("~") and PATTERN_WITH_SUBSCRIPT.match(text)
    named = [] if has_subscript else [host for name, host in unlisted.items() if _matches(text, name)]
    # Ansible would warn of a pattern that matches only unlisted hosts, and prefers a host to a group of its name.
    is_listed = not named or any(_matches(text, name) for name in (*listed, *manager.groups))
    selected = evaluate([f"{text}[0:]" if text in unlisted and text in manager.groups else text]) if is_listed else []
    if takes_all:
        return dict.fromkeys([*selected, *(unlisted.values() if text == "all" else named)])
    if not is_listed and _WILDCARD.search(text):
        Display().warning(
            f"The pattern {text} matches only hosts of a cluster file, which wildcards leave out. To select such "
            f"topologies, write {TOPOLOGIES}:&{text}"
        )
    elif not is_listed:
        return dict.fromkeys(named)
    groups = [one for name, one in manager.groups.items() if _asks_for_group(text, name)]
    asked = {host for group in groups for host in group.get_hosts()}
    return {host: None for host in selected if host not in hidden or host in asked}


def _asks_for_group(pattern: str, group: str) -> bool:
    subscript = PATTERN_WITH_SUBSCRIPT.match(pattern)
    text = subscript[1] if subscript else pattern
    return group != "all" and (text == group or (text.startswith(NODE_GROUP_PREFIX) and fnmatchcase(group, text)))


def _refuse_unclear_pattern(manager: InventoryManager, pattern: str) -> None:
    """Raise AnsibleError for a play that would succeed without its hosts, or run their tasks on the controller."""
    groups, hosts = manager.groups, manager.hosts
    if pattern == TOPOLOGIES and pattern in groups and not groups[pattern].get_hosts():
        is_data = any(name.startswith(DEFINITION_GROUP_PREFIX) for name in groups)
    else:
        is_data = pattern not in groups and not hosts.get(pattern) and definition_group_name(pattern) in groups
    if is_data:
        raise AnsibleError(
            f"hosts: {pattern}: the inventory has its topologies only as data, without hosts. Write the play for "
            f"localhost, and give the role topology_name. {ADD_HOST}"
        )
    if isinstance(hosts, ClusterHosts) and pattern in hosts.missing_groups and pattern not in groups:
        raise AnsibleError(
            f"hosts: {pattern}: your project uses a group of this name, but the inventory has only the topology, "
            f"whose tasks run on the controller. Add the group to the inventory, or write {TOPOLOGIES}:&{pattern}"
        )


def _refuse_unknown_groups(groups: Iterable[str], patterns: list[str]) -> None:
    """Raise AnsibleError if the hosts of a play that will run depend on nodes that could not be listed."""
    has_only_topologies = [one for one in patterns if one[:1] not in "!&"] == [TOPOLOGIES]
    if has_only_topologies or any(map(context.CLIARGS.get, ("syntax", "listtasks", "listtags"))):
        return
    for group, pattern in product(sorted(groups), patterns):
        if _asks_for_group(pattern.lstrip("!&"), group):
            raise AnsibleError(f"hosts: {pattern}: the nodes of {group} could not be listed. Fix the error above")


def _matches(pattern: str, name: str) -> bool:
    try:
        return bool(re.match(pattern[1:], name)) if pattern.startswith("~") else fnmatchcase(name, pattern)
    except re.error:
        return False  # Ansible reports it
