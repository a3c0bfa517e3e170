# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the nodes that a task with ``wait_timeout`` waits for, by matching the known nodes to the play's hosts."""

import asyncio
from collections.abc import Mapping
from functools import cached_property, partial
from typing import Any, NamedTuple

from ansible import constants as C
from ansible.template import Templar, trust_as_template

from ...module_utils._model.machines import Identity
from ...module_utils._model.results import AwaitedNode
from ...module_utils._reconcile.machines import find_machines
from .._inventory.cluster_file import group_name
from .._inventory.machines import describe_machines, discovered_node_name
from .._topology.batch import waits_for_all_hosts

_NOT_LISTED = "the source does not list it"
_NEVER_LISTED = f"{_NOT_LISTED}. If a host runs no node, such as a proxy, leave it out of the play's hosts"
_HOSTS_OF_PATTERN = trust_as_template("query('ansible.builtin.inventory_hostnames', *([pattern] | flatten))")


class Outstanding(NamedTuple):
    """What a task still waits for.

    ``causes``: why each awaited node is not a connected member, by the names of the node and its host.
    ``unknown_hosts``: the current machines that nothing shows to be nodes.
    ``has_nodes``: whether any host of the play is a node.
    ``later_nodes``: the nodes of the hosts whose turn has not come yet.
    ``nodes``: the known nodes in ``causes``.
    """

    causes: dict[str, str]
    unknown_hosts: list[str]
    has_nodes: bool
    later_nodes: frozenset[str]
    nodes: set[str]


class AwaitedHosts:
    """The hosts of a play, and their nodes. ``has_later_batch``: whether other hosts run the task after these."""

    def __init__(self, topology: str, task: Any, variables: Mapping[str, Any], templar: Templar) -> None:
        groups, own = variables["groups"], variables["inventory_hostname"]
        is_in_step = waits_for_all_hosts(task, templar)
        self._current: list[str] = list(variables["ansible_play_batch"]) if is_in_step else [own]
        everyone = list(variables["ansible_play_hosts_all"])
        self._later = set(everyone[everyone.index(own) :]).difference(self._current) if is_in_step else set()
        self.has_later_batch = bool(self._later)
        self._pattern, self._is_limited = task.get_play().hosts, bool(variables.get("ansible_limit"))
        self._templar = templar
        self._outside: dict[str, tuple[str, ...]] = {}
        self._describe_others = partial(describe_machines, set(groups["all"]).difference(everyone), variables, templar)
        self._group = set(groups.get(group_name(topology), ())).intersection(everyone)
        machines = describe_machines(set(groups["all"]).intersection(everyone), variables, templar)
        self._machines = {host: names for host, names in machines.items() if not _is_controller(host, names)}
        self._discovered = {}
        for host in self._group - self._machines.keys():
            self._discovered[host] = discovered_node_name(variables["hostvars"].raw_get(host)) or host
        self._matches: dict[tuple[str, Identity], tuple[str, ...]] = {}

    def find_outstanding(self, nodes: Mapping[str, AwaitedNode], may_lag: bool) -> Outstanding:
        """Return what is left to wait for. ``may_lag``: whether the source may list a node only once it runs."""
        by_host = self._match(nodes)
        unknown = [host for host in self._current if host in self._machines and host not in by_host]
        listed = {name for name, node in nodes.items() if node["is_listed"]}
        causes: dict[str, str] = {}
        if unknown and may_lag and (by_host or self._has_nodes_beyond_limit(nodes)):
            causes, unknown = {f"the node of {host}": _NEVER_LISTED for host in unknown}, []
        if not (by_host or causes):
            causes = {name: nodes[name]["cause"] for name in listed if nodes[name]["cause"]}
            return Outstanding(causes, unknown, False, frozenset(), set(causes))
        names = set()
        for host in filter(by_host.__contains__, self._current):
            if not by_host[host]:
                causes[f"the node of {host}"] = _NOT_LISTED
            awaited = by_host[host] & listed or self._select_unlisted(host, by_host[host], nodes)
            for name in awaited:
                if nodes[name]["cause"]:
                    names.add(name)
                    causes[name if host in (name, *self._discovered) else f"{name} on {host}"] = nodes[name]["cause"]
        if unknown and not any(host in self._machines and host not in by_host for host in self._later):
            # Such a host may have a node under another address. On a later host, that node may not be deployed yet.
            unplaced = {name for name in listed.difference(*by_host.values()) if nodes[name]["cause"]}
            causes |= {name: nodes[name]["cause"] for name in unplaced if not self._match_outside(nodes)[name]}
        later = frozenset(name for host in self._later for name in by_host.get(host, ()))
        return Outstanding(causes, unknown, True, later, names | (causes.keys() & nodes.keys()))

    def _has_nodes_beyond_limit(self, nodes: Mapping[str, AwaitedNode]) -> bool:
        """Return True if the play would have a host that is a node, were it not for ``--limit``."""
        return self._is_limited and any(
            map(self._hosts_without_limit.intersection, self._match_outside(nodes).values())
        )

    @cached_property
    def _hosts_without_limit(self) -> set[str]:
        variables = {"pattern": self._pattern}
        return set(self._templar.evaluate_expression(_HOSTS_OF_PATTERN, local_variables=variables))

    def _match_outside(self, nodes: Mapping[str, AwaitedNode]) -> Mapping[str, tuple[str, ...]]:
        """Return the inventory's machines outside the play that match each node."""
        if new := {name: _identify(node) for name, node in nodes.items() if name not in self._outside}:
            self._outside |= asyncio.run(find_machines(new, self._describe_others())).hosts
        return self._outside

    def _select_unlisted(self, host: str, names: set[str], nodes: Mapping[str, AwaitedNode]) -> set[str]:
        """Return the nodes to await on a host without a listed node. One connected node may have replaced the rest."""
        if any(nodes[name]["is_named"] or not nodes[name]["cause"] for name in names):
            return set()
        return {name for name in names if host in self._group or not nodes[name]["is_retired"]}

    def _match(self, nodes: Mapping[str, AwaitedNode]) -> dict[str, set[str]]:
        """Return the known nodes of each host that is a node. Each node's host names are looked up only once."""
        identities = {name: _identify(one) for name, one in nodes.items()}
        new = {name: one for name, one in identities.items() if (name, one) not in self._matches}
        if new and self._machines:
            found = asyncio.run(find_machines(new, self._machines)).hosts
            self._matches.update({(name, one): found[name] for name, one in new.items()})
        by_host: dict[str, set[str]] = {host: set() for host in self._group}
        for name, one in identities.items():
            discovered = (host for host, node in self._discovered.items() if node == name or host in one.names)
            for host in (*self._matches.get((name, one), ()), *discovered):
                by_host.setdefault(host, set()).add(name)
        return by_host


def _identify(node: AwaitedNode) -> Identity:
    return Identity.from_result(node, has_address=node["has_address"])


def _is_controller(host: str, names: list[str]) -> bool:
    """Return True for the inventory's ``localhost``, which stands for the controller even if a node runs there."""
    return host == "localhost" and names[0] in C.LOCALHOST
