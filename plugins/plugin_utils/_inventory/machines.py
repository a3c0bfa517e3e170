# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the names and addresses that an inventory has for its machines."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from itertools import islice
from typing import Any

from ansible.errors import AnsibleError
from ansible.template import Templar

from ...module_utils._model.addresses import normalize_host, shorten_host
from .cluster_file import TOPOLOGIES, group_name

ADDRESS_VARIABLES = (
    "ip",
    "ip6",
    "access_ip",
    "access_ip6",
    "node_ip",
    "private_ip",
    "private_ip_address",
    "private_ipv4",
    "private_dns_name",
    "public_ip_address",
    "public_ipv4",
    "api_interface_address",
    "bind_address",
    "etcd_member_name",
)
"""The variables in which common inventories and roles keep a host's own address or name.

Other variables are not searched, because they may name another host, as ``primary_ip`` would.
"""
DISCOVERED_VARIABLE = "__node_is_discovered"
"""Marks a host that only stands for a discovered node. It may have the address of a machine."""
NAMED_VARIABLE = "__node_is_named"
"""Marks a node's host that may be one of the user's machines too, because it matches or ``hostnames`` has named it.

The value has the keys ``node``, ``address`` and ``is_shared``, which says whether another inventory has the host. A
machine with several nodes has no ``node``.
"""
MAX_LOOKUPS = 100
"""How many names are looked up in DNS to match nodes with machines."""
_PORT_VARIABLES = ("port", "redis_port", "valkey_port")
_FACTS = ("fqdn", "nodename", "all_ipv4_addresses", "all_ipv6_addresses")


def describe_machines(
    hosts: Iterable[str], variables: Mapping[str, Any], templar: Templar, is_strict: bool = False
) -> dict[str, list[str]]:
    """Return the address to which Ansible connects for each host, and then its other names and addresses.

    Topologies and discovered nodes are left out, because they are not the user's machines.

    :param is_strict: whether to omit the fact ``hostname``, which is a first label, and the address of a node that the
        inventory plugin has placed on the host, which it may have done by a first label.
    """
    topologies, machines = variables["groups"].get(TOPOLOGIES, ()), {}
    for host in hosts:
        own = variables["hostvars"].raw_get(host)
        if not (host in topologies or discovered_node_name(own)):
            machines[str(host)] = describe_machine(host, {**own, "hostvars": variables["hostvars"]}, templar, is_strict)
    return machines


def find_named_machines(names: Iterable[str], machines: Mapping[str, list[str]]) -> dict[str, list[str]]:
    """Return the entries of ``describe_machines`` that have one of these names, with or without a domain."""
    keys = set(map(normalize_host, names))
    return {
        host: own
        for host, own in machines.items()
        if any(not keys.isdisjoint((one, shorten_host(one))) for one in map(normalize_host, (host, *own)))
    }


def describe_named_hosts(names: Collection[str], variables: Mapping[str, Any], templar: Templar) -> dict[str, Any]:
    """Return the ``NamedHosts``: the hosts with these names, and the others at their addresses."""
    machines = describe_machines(variables["groups"]["all"], variables, templar)
    named = find_named_machines(names, machines)
    addresses, others = {own[0] for own in named.values()}, {one for own in named.values() for one in own}
    found: dict[str, Any] = {
        host: own for host, own in machines.items() if own[0] in others or not addresses.isdisjoint(own)
    }
    # Hosts in two networks may have the same private address. Two of them show that, however many share it.
    for shared in (one for one in others if not one.startswith(":")):
        found.update(islice(((host, own) for host, own in machines.items() if shared in own), 2))
    for host in set(names).intersection(variables["groups"]["all"]):
        own = variables["hostvars"].raw_get(host)
        if node := own.get(NAMED_VARIABLE, {}).get("node") or discovered_node_name(own):
            found[host] = str(node)
    return found


def describe_machine(host: str, variables: Mapping[str, Any], templar: Templar, is_strict: bool = False) -> list[str]:
    """Return one entry of ``describe_machines``, given the host's own variables."""
    resolver = templar.copy_with_new_env(available_variables=dict(variables))
    address = next(_texts(variables, ("ansible_ssh_host", "ansible_host"), resolver), host)
    facts, placed = variables.get("ansible_facts", {}), variables.get(NAMED_VARIABLE, {})
    names = (*_texts(variables, ADDRESS_VARIABLES, resolver), *_texts(facts, _FACTS, resolver))
    if not is_strict:
        names += (*_texts(facts, ["hostname"], resolver), *filter(None, [placed.get("address")]))
    ports = (f":{port}" for port in _texts(variables, _PORT_VARIABLES, resolver))
    return list(dict.fromkeys((str(address), *names, *ports)))


def discovered_node_name(variables: Mapping[str, Any]) -> str | None:
    """Return the name of the node for which the inventory plugin created a host, or None for any other host."""
    if named := variables.get(NAMED_VARIABLE):
        return None if named["is_shared"] else str(named["node"])
    return str(variables["node_name"]) if DISCOVERED_VARIABLE in variables else None


def find_discovered_hosts(topology: str, variables: Mapping[str, Any], is_strict: bool = False) -> dict[str, str]:
    """Return the hosts that the option ``hostnames`` has given to a topology's nodes, by node name.

    :param is_strict: whether to omit the hosts of other inventories, which may only have matched by a first label.
    """
    hosts = variables["groups"].get(group_name(topology), ())
    marks = ((host, variables["hostvars"].raw_get(host).get(NAMED_VARIABLE)) for host in hosts)
    named = ((host, mark) for host, mark in marks if mark and mark["node"])
    return {str(mark["node"]): str(host) for host, mark in named if not (is_strict and mark["is_shared"])}


def _texts(values: Mapping[str, Any], keys: Iterable[str], templar: Templar) -> Iterator[str]:
    for key in keys:
        with suppress(AnsibleError):  # a template may need facts that have not been gathered
            value = templar.template(values[key]) if key in values else None
            values_of_key = value if isinstance(value, list) else [value]
            yield from (str(one) for one in values_of_key if one and isinstance(one, (str, int)))
