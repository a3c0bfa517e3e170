# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the nodes that a person means by a name. Every input that names a node uses these rules."""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from .addresses import normalize_host, shorten_host
from .endpoints import try_parse_endpoint
from .errors import OptionError
from .names import abbreviate_names, natural_sorted
lazy from .machines import Identity

type Machines = Mapping[str, Sequence[str]]
"""For each inventory host, the address to which Ansible connects, and then its other names."""
type NamedHosts = Mapping[str, list[str] | str]
"""The inventory hosts that a task may name: the names of each machine, or the node for which a host stands."""


class KnownNames(NamedTuple):
    """The names of some nodes.

    ``hosts``: the inventory hosts that match each node. ``labels``: the name under which reports show a node.
    """

    nodes: Mapping[str, Identity]
    machines: Machines = frozendict()
    hosts: Mapping[str, Sequence[str]] = frozendict()
    labels: Mapping[str, str | None] = frozendict()

    def find(self, given: str) -> tuple[str, ...]:
        """Return the nodes with this name. The caller decides whether there may be several.

        These are tried in order until one matches: a node's own name; its other names, and the names of its inventory
        hosts; the other names and addresses of those hosts; a host name without its domain.
        """
        if given in self.nodes:
            return (given,)
        endpoint = try_parse_endpoint(given) if "://" in given else None
        key = normalize_host(endpoint.host_and_port if endpoint else given)

        def own_names(node: str) -> list[str]:
            return [*self.nodes[node].names, *self.hosts.get(node, ()), self.labels.get(node) or node]

        def host_names(node: str) -> list[str]:
            of_hosts = (name for host in self.hosts.get(node, ()) for name in (host, *self.machines[host]))
            return [*self.nodes[node].hosts, *of_hosts]

        def short_names(node: str) -> list[str]:
            return [shorten_host(name) for name in host_names(node) if ":" not in name]

        for rule in (own_names, host_names, short_names):
            if found := [node for node in self.nodes if key in map(normalize_host, rule(node))]:
                # The inventory's web1 may be web1.staging, so it must not be taken for a node on web1.production.
                return natural_sorted(found) if rule is own_names or not self._names_other_host(key, found) else ()
        return ()

    def _names_other_host(self, key: str, nodes: Iterable[str]) -> bool:
        """Return True if an inventory host without any of these nodes has this name, with or without a domain."""
        others = self.machines.keys() - {host for node in nodes for host in self.hosts.get(node, ())}
        names = (normalize_host(name) for host in others for name in (host, *self.machines[host]))
        return any(key in (name, shorten_host(name)) for name in names)


def check_one_machine(option: str, given: str, found: Sequence[str], machines: Mapping[str, str]) -> None:
    """Raise :class:`OptionError` if a name has matched members on several machines (see ``group_by_machine``)."""
    if len({machines[name] for name in found if name in machines}) > 1:
        raise OptionError(option, f"{given!r} matches {abbreviate_names(found)}. Use one of these names")
