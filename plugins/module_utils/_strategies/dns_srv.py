# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``dns_srv``: each SRV record (RFC 2782) of a name is a node ``<basename>@<target>``."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from .._model.addresses import normalize_host, usable_addresses
from .._model.errors import OptionError
from .._model.host_templates import SRV_FIELDS
from .._model.names import build_node_name
from .._model.nodes import ADDRESSES, Discovery, Node
from .common.dns_node_hosts import apply_node_host
from .common.resolver import QueryResult, RecordsAnswer, SrvRecord, query_records
from .common.service_names import no_ports_message, not_headless_message, service_from_dns_name

_ROOT = "."
# The SRV services of etcd's DNS discovery. The suffixes -ssl and a cluster name may follow.
_ETCD_CLIENT = re.compile(r"_etcd-client[-.]", re.IGNORECASE)
_ETCD_SERVER = re.compile(r"_etcd-server[-.]", re.IGNORECASE)


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """Look up the SRV records of the configured DNS name, and return their targets as nodes.

    :raises OptionError: ``query`` is not a domain name, or a nameserver is not an address.
    :raises MissingLibraryError: dnspython is missing.
    """
    result = query_records(config, attempt, "config.query", config["query"], ["SRV"])
    found = discovery_from_srv_result(config, result, "config.query", config["query"])
    return apply_node_host(SRV_FIELDS, config, found)


def discovery_from_srv_result(config: Mapping[str, Any], result: QueryResult, option: str, query: str) -> Discovery:
    """Return a discovery with one node per target host in the result of an SRV query.

    :param option: the option that ``query`` came from, for error messages.
    """
    if "SRV" not in result.answers:
        return result.build_discovery([])
    service, answer = service_from_dns_name(query), result.answers["SRV"]
    if service and any(normalize_host(record.target) == service for record in answer.records):
        return Discovery.failed([f"{option}: {not_headless_message(service)}"])
    if service and not answer.records and _has_addresses(config, result, service):
        return Discovery.failed([f"{option}: {no_ports_message(service)}"])
    nodes, left_out = nodes_from_srv_records(
        config["node_basename"], answer, several_ports=service is not None, query=query
    )
    return result.build_discovery(nodes, left_out)


def _has_addresses(config: Mapping[str, Any], result: QueryResult, service: str) -> bool:
    return any(result.send_follow_up_query("SRV", service, rdtype, config["tcp"]) for rdtype in ("A", "AAAA"))


def nodes_from_srv_records(
    basename: str | None, answer: RecordsAnswer, several_ports: bool = False, query: str = ""
) -> tuple[list[Node], list[str]]:
    """Turn SRV records into nodes.

    :param several_ports: True if records that differ only in their port describe one node, False if they describe
        separate instances.
    :param query: the queried DNS name. Its prefix, such as ``_etcd-client``, identifies the kind of port.
    :returns: the nodes, and a reason for each record that was skipped or that may describe several servers. There is
        one node per target, sorted by name, with the attributes of the target's preferred record.
    """
    if [record.target for record in answer.records] == [_ROOT]:
        # A single record with target "." means that the service is not available (RFC 2782, "Target").
        return [], []
    by_target: dict[str, list[SrvRecord]] = {}
    for record in answer.records:
        by_target.setdefault(record.target.lower(), []).append(record)
    nodes, left_out = [], []
    for target in sorted(by_target):
        records = by_target[target]
        if target == _ROOT:
            left_out.append(
                "DNS record SRV '.': the target '.' means that the service is not available, but other SRV records "
                "list nodes. Remove the record with the target '.'"
            )
            continue
        host = _preferred_target_spelling(records)
        try:
            name = build_node_name("SRV", basename, host)
        except OptionError as error:
            left_out.append(f"DNS record SRV: {error.problem}")
            continue
        addresses = answer.addresses.get(target, ())
        if addresses:
            addresses = usable_addresses(addresses)
        ports = sorted({record.port for record in records})
        if len(ports) > 1 and not basename and _ETCD_CLIENT.match(query):
            for port in ports:
                port_records = [record for record in records if record.port == port]
                nodes.append(_node_from_srv_target(f"{name}:{port}", host, port_records, addresses, query))
            records = records[:1]
        else:
            nodes.append(_node_from_srv_target(name, host, records, addresses, query))
        if len(records) > 1 or len(addresses) > 1:
            left_out += _report_shared_srv_target(host, records, addresses, several_ports)
    return nodes, left_out


def _preferred_target_spelling(records: Sequence[SrvRecord]) -> str:
    """Return the host name that these SRV records point to, preferring lower case if their spellings differ.

    DNS names are case-insensitive (RFC 4343).
    """
    if len(records) == 1:
        return records[0].target[:-1]
    return min((record.target for record in records), key=str.swapcase)[:-1]


def _node_from_srv_target(
    name: str, host: str, records: Sequence[SrvRecord], addresses: Sequence[str], query: str
) -> Node:
    record = records[0]
    if len(records) > 1:
        record = min(records, key=lambda one: (one.priority, -one.weight, one.port))
    attributes: dict[str, Any] = {"port": record.port, "priority": record.priority, "weight": record.weight}
    if len(addresses) > 1:
        attributes[ADDRESSES] = list(addresses)
    address = addresses[0] if addresses else host
    port = record.port if record.port and all(one.port == record.port for one in records) else None
    if _ETCD_SERVER.match(query):
        return Node(name, address, attributes=attributes, peer_port=port)
    is_hint = port is not None and not _ETCD_CLIENT.match(query)
    return Node(name, address, attributes=attributes, port=port, port_is_hint=is_hint)


def _report_shared_srv_target(
    host: str, records: Sequence[SrvRecord], addresses: Sequence[str], several_ports: bool
) -> list[str]:
    """Report an SRV target with several ports or addresses, since several servers would then count as one node.

    A target may have one IPv4 and one IPv6 address.
    """
    ipv6_count = sum(":" in address for address in addresses)
    counts = {
        "ports": 0 if several_ports else len({record.port for record in records}),
        "IPv4 addresses": len(addresses) - ipv6_count,
        "IPv6 addresses": ipv6_count,
    }
    what = max(counts, key=lambda one: counts[one])
    if counts[what] < 2:
        return []
    return [
        f"DNS record SRV: {counts[what]} {what} share the target {host!r}, so several instances would count as one"
        " node; give each instance its own target"
    ]
