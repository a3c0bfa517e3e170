# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules that decide which members share a machine, and which host of an inventory each member runs on."""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence, Set
from typing import Any, NamedTuple

from .addresses import canonical_ip, normalize_host, usable_addresses
from .endpoints import try_parse_endpoint
from .names import has_port
from .nodes import ADDRESSES, Node
from .observation import Observation
from .results import NodeIdentity

_MACHINE_ATTRIBUTES = ("host", "k8s_node", "host_uuid")


class Identity(NamedTuple):
    """What identifies a member or a machine: the host name or address to connect to, and all its names.

    A machine's names may include ``:PORT``, the port of the one node that its inventory host stands for.

    ``advertised``: the hosts at which the other members reach a member.
    ``machine``: the name of a member's machine, if the source gives it.
    ``has_address``: False for a member of a table that nothing locates. Its ``address`` is then only its name.
    """

    address: str
    names: tuple[str, ...]
    advertised: tuple[str, ...] = ()
    machine: str = ""
    has_address: bool = True

    @property
    def hosts(self) -> tuple[str, ...]:
        """The host names and addresses that lead to the member's machine."""
        return tuple(dict.fromkeys((self.address, *self.advertised)))

    def to_result(self) -> NodeIdentity:
        return {"names": list(self.names), "hosts": list(self.hosts)}

    @classmethod
    def from_result(cls, entry: NodeIdentity, machine: str = "", has_address: bool = True) -> Identity:
        address, *advertised = entry["hosts"]
        return cls(address, tuple(entry["names"]), tuple(advertised), machine, has_address)


type Keys = Callable[[Identity], Set[str]]


def identify_members(names: Iterable[str], nodes: Sequence[Node], observation: Observation) -> dict[str, Identity]:
    """Return the identity of each member, with the names from the source before those from the member table."""
    by_name = {node.name: node for node in nodes}
    advertised = {name: _advertised_hosts(name, observation) for name in names}
    endpoints = _own_endpoints(observation)
    addresses = {
        name: _member_address(name, by_name.get(name), endpoints.get(name), hosts) for name, hosts in advertised.items()
    }
    owners = defaultdict(set)
    for name, address in addresses.items():
        for alias in observation.member_aliases(name):
            owners[alias].add(address)
    identities = {}
    for name, address in addresses.items():
        # Members on different machines may all advertise a proxy or 127.0.0.1.
        aliases = [alias for alias in observation.member_aliases(name) if len(owners[alias]) == 1]
        node = by_name.get(name, Node(name))
        all_names = tuple(dict.fromkeys(filter(None, (*source_names(node), *aliases))))
        has_address = name in by_name or name in endpoints or not _lacks_hosts(name, observation)
        machine = machine_in_source(node.attributes)
        identities[name] = Identity(address, all_names, advertised[name], machine, has_address)
    return identities


def machine_in_source(attributes: Mapping[str, Any]) -> str:
    """Return the name that a node's attributes give its machine, or an empty string."""
    return normalize_host(str(next(filter(None, map(attributes.get, _MACHINE_ATTRIBUTES)), "")))


def group_by_machine(
    members: Mapping[str, Identity],
    resolved: Mapping[str, Set[str]],
    matches: Mapping[str, Sequence[str]] | None = None,
) -> dict[str, str]:
    """Return a name for each member's machine. Members share a machine if they get the same name.

    Members share a machine if they have a host name, an IP address, a machine in the source or an inventory host in
    common, also through a third member. An address that the source places on several machines, such as that of a load
    balancer, does not join those machines.

    :param resolved: the IP addresses of the host names, as far as they are known.
    :param matches: the inventory hosts that match each member.
    """
    # A short name that only the members can resolve stands for the full names that begin with it.
    short = {host for one in members.values() for host in one.hosts if "." not in host and not resolved.get(host)}
    places, machines_at = {}, defaultdict(set)
    for name, one in members.items():
        labels = short.intersection(host.partition(".")[0] for host in one.hosts if not canonical_ip(host))
        places[name] = {*one.hosts, *labels, *(ip for host in one.hosts for ip in resolved.get(host, ()))}
        for place in places[name] if one.machine else ():
            machines_at[place].add(one.machine)
    members_at = defaultdict(list)
    for name, one in members.items():
        if one.machine:
            places[name] = {one.machine, *(place for place in places[name] if len(machines_at[place]) == 1)}
        places[name].update(f"inventory {host}" for host in (matches or {}).get(name, ()))
        for place in places[name]:
            members_at[place].append(name)
    machines: dict[str, str] = {}
    for first in sorted(members, key=lambda name: (not members[name].machine, name)):
        one, waiting = members[first], [first]
        while waiting:
            name = waiting.pop()
            if name not in machines:
                machines[name] = one.machine or (*one.advertised, one.address)[0]
                waiting += [other for place in places[name] for other in members_at.pop(place, ())]
    return machines


def match_machines(
    members: Mapping[str, Identity],
    machines: Mapping[str, Identity],
    resolved: Mapping[str, Set[str]] | None = None,
    by_first_label: bool = True,
) -> dict[str, tuple[str, ...]]:
    """Return the machines that match each member. More than one means that the match is ambiguous.

    These are tried in order until one matches: the machine's name in the inventory; any name or address; the IP
    addresses of both sides; a short host name and the first label of a full one.

    :param resolved: the IP addresses of the host names. Without them, only the first two rules are tried.
    :param by_first_label: whether to try the last rule, which is a guess.
    """

    def all_names(one: Identity) -> set[str]:
        return {normalize_host(name) for name in (one.address, *one.names)}

    def ip_addresses(one: Identity) -> set[str]:
        return {*filter(canonical_ip, all_names(one)), *(resolved or {}).get(one.address, ())}

    def host_names(one: Identity) -> set[str]:
        return {name for name in all_names(one) if not (canonical_ip(name) or ":" in name or "@" in name)}

    def first_labels(one: Identity) -> set[str]:
        return {name.partition(".")[0] for name in host_names(one)}

    def short_names(one: Identity) -> set[str]:
        """Return the host names, unless one of them has a domain, which could differ from the other side's."""
        return set() if any("." in name for name in host_names(one)) else host_names(one)

    # A member's other names are chosen freely, so a host of another cluster may have the same first label.
    def of_address(keys: Keys) -> Keys:
        return lambda one: keys(Identity(one.address, ()))

    rules: list[tuple[Keys, Keys]] = [(all_names, all_names)]
    if resolved is not None:
        rules.append((ip_addresses, ip_addresses))
    if resolved is not None and by_first_label:
        rules += [(of_address(short_names), first_labels), (of_address(first_labels), short_names)]
    found: dict[str, tuple[str, ...]] = {
        member: tuple(name for name in identity.names if name in machines)[:1] for member, identity in members.items()
    }
    for member_keys, machine_keys in rules:
        index = defaultdict(set)
        for machine, identity in machines.items():
            for key in machine_keys(identity):
                index[key].add(machine)
        for member, identity in members.items():
            found[member] = found[member] or tuple(sorted({one for key in member_keys(identity) for one in index[key]}))
    return {member: _own_hosts(member, members[member], hosts, machines) for member, hosts in found.items()}


def members_on_same_machine(names: Iterable[str], machines: Mapping[str, str]) -> set[str]:
    """Return these members and all others on their machines. ``machines`` is the result of ``group_by_machine``."""
    found = set(names)
    shared = {machines[name] for name in found & machines.keys()}
    return found.union(name for name, machine in machines.items() if machine in shared)


def _own_hosts(
    member: str, identity: Identity, hosts: tuple[str, ...], machines: Mapping[str, Identity]
) -> tuple[str, ...]:
    """Choose among the hosts of an inventory that has one for each node of a machine, by the node's name or port."""
    basename = member.partition("@")[0]
    if basename in hosts:
        return (basename,)
    ports = {f":{name.rpartition(':')[2]}" for name in identity.names if has_port(name)}
    return tuple(host for host in hosts if ports.intersection(machines[host].names)) or hosts


def _advertised_hosts(name: str, observation: Observation) -> tuple[str, ...]:
    """Return the hosts in a member's entry of the member table, or else the host in its Erlang node name."""
    entry = observation.member_table.by_name.get(name) if observation.member_table else None
    hosts = (entry and entry.hosts) or filter(None, [name.partition("@")[2]])
    return tuple(host for host in map(normalize_host, hosts) if not canonical_ip(host) or usable_addresses([host]))


def _lacks_hosts(name: str, observation: Observation) -> bool:
    entry = observation.member_table.by_name.get(name) if observation.member_table else None
    return entry is not None and not entry.hosts and "@" not in name


def _own_endpoints(observation: Observation) -> dict[str, str]:
    """Return each member's client endpoint, unless several members advertise it, as they do a proxy."""
    details = observation.member_table.details if observation.member_table else {}
    counts = Counter(one.endpoint for one in details.values())
    return {name: one.endpoint for name, one in details.items() if one.endpoint and counts[one.endpoint] == 1}


def _member_address(name: str, node: Node | None, client: str | None, advertised: Sequence[str]) -> str:
    text = (node.address if node else client or next(iter(advertised), None)) or name.rpartition("@")[2]
    endpoint = try_parse_endpoint(text)
    return normalize_host(endpoint.host if endpoint else text)


def source_names(node: Node) -> Iterator[str]:
    """Yield each name and address that the source gives a node. Some may be empty."""

    def attribute(key: str) -> str:
        return str(node.attributes.get(key) or "")

    yield from (attribute("inventory_hostname"), node.name, node.name.rpartition("@")[2], node.address or "")
    addresses = node.attributes.get(ADDRESSES)
    yield from map(str, addresses if isinstance(addresses, (list, tuple)) else ())
    yield from (node.peer_address or "").split(",")
    yield from (attribute("pod_name"), attribute("hostname"))
