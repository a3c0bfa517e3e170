# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the machines of a cluster's members, and looks up the host names that this needs."""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from .._io.net import resolve_hosts
from .._model.given_names import KnownNames, NamedHosts
from .._model.machines import Identity, group_by_machine, identify_members, match_machines
from .._model.nodes import Discovery
from .._model.observation import Observation

_LOOKUP_TIMEOUT = 5.0


class Placement(NamedTuple):
    """Where the members run.

    ``hosts``: the inventory hosts that match each member.
    ``machines``: a name for each member's machine.
    ``unresolved``: the members whose machine is known only by host names that have no address here.
    """

    hosts: Mapping[str, tuple[str, ...]]
    machines: Mapping[str, str]
    unresolved: frozenset[str]


async def find_machines(
    members: Mapping[str, Identity],
    machines: Mapping[str, Sequence[str]],
    by_first_label: bool = True,
    resolves_machines: bool = True,
) -> Placement:
    """Match the members to inventory hosts, and find out which members share a machine.

    :param machines: for each inventory host, the address to which Ansible connects, and then its other names.
    :param by_first_label: whether a short host name matches the full names that begin with it.
    :param resolves_machines: whether to look up every inventory host if a member matches none by name.
    """
    identities = {host: Identity(names[0], (host, *names)) for host, names in machines.items()}
    hosts = {host for one in members.values() if one.has_address for host in one.hosts}
    if resolves_machines and not all(match_machines(members, identities).values()):
        hosts.update(one.address for one in identities.values())
    resolved = await resolve_hosts(hosts, _LOOKUP_TIMEOUT)
    matches = match_machines(members, identities, resolved, by_first_label)
    unresolved = (name for name, one in members.items() if not (one.machine or any(map(resolved.get, one.hosts))))
    return Placement(matches, group_by_machine(members, resolved, matches), frozenset(unresolved))


async def read_known_names(
    nodes: Iterable[str], named: NamedHosts, discovery: Discovery, observation: Observation, by_first_label: bool = True
) -> KnownNames:
    """Return the names of these nodes, including the names of the inventory hosts that the user has named."""
    machines = {host: names for host, names in named.items() if isinstance(names, list)}
    identities = identify_members(nodes, discovery.nodes, observation)
    hosts = (await find_machines(identities, machines, by_first_label)).hosts if machines else {}
    for host, node in named.items():
        if isinstance(node, str) and node in identities:
            identities[node] = identities[node]._replace(names=(*identities[node].names, host))
    return KnownNames(identities, machines, hosts, list_labels(observation))


def list_labels(observation: Observation) -> dict[str, str | None]:
    details = observation.member_table.details if observation.member_table else {}
    return {name: one.display_name for name, one in details.items()}
