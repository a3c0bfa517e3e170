# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``dns``: each A and AAAA record of a name is a node ``<basename>@<address>``."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from ipaddress import IPv6Network
from typing import Any

from .._model.addresses import (
    IpAddress,
    embedded_ipv4,
    nat64_prefixes,
    parse_ip,
    possible_embedded_ipv4,
    why_address_is_unusable,
)
from .._model.host_templates import ADDRESS_FIELDS
from .._model.names import build_node_name
from .._model.nodes import CLUSTER_IP_OF, Discovery, Node
from .common.dns_node_hosts import apply_node_host
from .common.resolver import QueryResult, query_records
from .common.service_names import service_cluster_ip, service_from_dns_name

type Prefixes = Callable[[], Sequence[IPv6Network]]

# RFC 7050: this name has only A records, so any AAAA record for it was synthesized by DNS64.
_IPV4_ONLY = "ipv4only.arpa."


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """Look up the A and AAAA records of the configured DNS name, and return them as nodes.

    :raises OptionError: ``query`` is not a domain name, or a nameserver is not an address.
    :raises MissingLibraryError: dnspython is missing.
    """
    result = query_records(config, attempt, "config.query", config["query"], config["types"])
    found, service = discovery_from_records(config, result), service_from_dns_name(result.name)
    if service and service_cluster_ip(result, service, config["tcp"]):
        # A node may have a Service of its own, so this is a cause only if the node cannot be used.
        marked = (node._replace(attributes={**node.attributes, CLUSTER_IP_OF: service}) for node in found.nodes)
        return found.derive(nodes=list(marked))
    return found


def discovery_from_records(config: Mapping[str, Any], result: QueryResult) -> Discovery:
    """Turn the A and AAAA records of a query into a discovery. A Kubernetes Service gives one node per pod."""
    families, doubts = {rdtype: one.records for rdtype, one in result.answers.items() if one.records}, []
    if len(families) > 1 and service_from_dns_name(result.name):
        # A dual-stack Service lists each pod in both families, and DNS does not show which addresses belong together.
        used, other = families
        if len(families.pop(other)) > len(families[used]):
            doubts.append(
                f"DNS query {result.name}: some pods have an {other} record but no {used} record, and are left out. If "
                f"that lasts, replace those pods, or set config.types to [{other}]"
            )
    addresses = [address for records in families.values() for address in records]
    nodes, left_out = nodes_from_addresses(config["node_basename"], addresses, partial(_nat64_prefixes, config, result))
    return apply_node_host(ADDRESS_FIELDS, config, result.build_discovery(nodes, [*doubts, *left_out]))


def nodes_from_addresses(
    basename: str | None, addresses: Iterable[str], prefixes: Prefixes = tuple
) -> tuple[list[Node], list[str]]:
    """Build one node for each usable IP address in a DNS answer.

    :param prefixes: a function that looks up the network's NAT64 prefixes. It is called only when needed.
    :returns: the nodes, and the reasons why addresses were skipped. Nodes are sorted by address, IPv4 first. A host
        that is also listed under a NAT64 or IPv4-mapped address gets one node, with its IPv4 address.
    """
    ips = sorted(set(map(parse_ip, addresses)), key=lambda ip: (ip.version, int(ip)))
    problems = {ip: problem for ip in ips if (problem := why_address_is_unusable(ip))}
    if problems:
        ips = [ip for ip in ips if ip not in problems]
    nodes = []
    for ip in _drop_nat64_duplicates(ips, prefixes):
        text = str(ip)
        nodes.append(Node(build_node_name("DNS", basename, text), text))
    return nodes, [f"DNS record {ip}: {problem}" for ip, problem in problems.items()]


def _drop_nat64_duplicates(ips: Sequence[IpAddress], prefixes: Prefixes) -> Sequence[IpAddress]:
    ipv4 = {ip for ip in ips if ip.version == 4}
    if not 0 < len(ipv4) < len(ips):
        return ips
    kept = [ip for ip in ips if ipv4.isdisjoint(embedded_ipv4(ip))]
    if any(ip.version == 6 and not ipv4.isdisjoint(possible_embedded_ipv4(ip)) for ip in kept):
        known = prefixes()
        return [ip for ip in kept if ipv4.isdisjoint(embedded_ipv4(ip, known))]
    return kept


def _nat64_prefixes(config: Mapping[str, Any], result: QueryResult) -> Sequence[IPv6Network]:
    return nat64_prefixes(result.send_follow_up_query("AAAA", _IPV4_ONLY, "AAAA", config["tcp"]))
