# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses and checks the ports and peer addresses that are configured for etcd nodes. No I/O.

A value in ``driver_config`` takes precedence over the node's own value, and etcd's default applies if neither is set.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ..._model.addresses import canonical_ip, normalize_host, usable_addresses
from ..._model.endpoints import HTTP, Endpoint, parse_endpoint
from ..._model.errors import OptionError
from ..._model.names import why_host_is_invalid
from ..._model.nodes import Node, node_host
from ..._model.options import refuse_overridden_ports

CLIENT_PORT, PEER_PORT = 2379, 2380
_PEER_FORMS = "write a peer address as 10.0.1.4, [fd00::4]:2380 or https://kv4.example.net:2380, or as a list of these"


def node_client_port(node: Node, config: Mapping[str, Any]) -> int:
    """Return the first client port to try when querying a node."""
    return int(config["client_port"] or node.known_port or CLIENT_PORT)


def node_peer_addresses(node: Node, config: Mapping[str, Any]) -> list[Endpoint]:
    """Return the peer addresses that are configured for a node, if any."""
    by_name = {str(name): value for name, value in (config["peer_addresses"] or {}).items()}
    given = by_name.get(node.name) or node.peer_address
    return _parse_peer_endpoints("peer_address", given) if given else []


def check_peer_addresses(option: str, value: Mapping[Any, Any]) -> None:
    """Validate the option ``peer_addresses``, because etcd's member update stores a peer URL without validating it."""
    for name, given in value.items():
        _parse_peer_endpoints(f"{option}[{str(name)!r}]", given)


def check_nodes(config: Mapping[str, Any], nodes: Sequence[Node]) -> None:
    """Check the nodes of a static list against ``driver_config``.

    :raises OptionError: a node has an ``http://`` URL although ``tls`` is set, two nodes have the same host and port,
        a peer address is malformed, or ``driver_config`` overrides a node's port.
    """
    seen: dict[tuple[str, int], Node] = {}
    for index, node in enumerate(nodes):
        option = f"config.nodes[{index}]"
        if node.scheme == HTTP and config["tls"] is not None:
            raise OptionError(
                option, "the node has an http URL, but driver_config.tls is set: write https, or remove tls"
            )
        if node.peer_address:
            ports = {one.port for one in _parse_peer_endpoints(f"{option}.peer_address", node.peer_address)}
            if node.peer_port and not ports & {None, node.peer_port}:
                raise OptionError(option, "peer_address and peer_port give different ports: keep one")
        port = node_client_port(node, config)
        first = seen.setdefault((normalize_host(node_host(node)), port), node)
        if first is not node and (first.known_port or node.known_port):
            overrides = config["client_port"] and first.port != node.port
            remedy = "remove driver_config.client_port" if overrides else "list each member once"
            raise OptionError(option, f"{node.name!r} and {first.name!r} are both queried on port {port}: {remedy}")
    refuse_overridden_ports("client_port", config["client_port"], {node.name: node.known_port for node in nodes})
    refuse_overridden_ports("peer_port", config["peer_port"], {node.name: node.peer_port for node in nodes})


def _parse_peer_endpoints(option: str, given: Any) -> list[Endpoint]:
    """Parse one or more peer addresses, given as a list or separated by commas.

    :raises OptionError: there is no address, or one is malformed.
    """
    texts = given if isinstance(given, (list, tuple)) else [given]
    if not all(isinstance(text, str) for text in texts):
        raise OptionError(option, f"is not an address: {_PEER_FORMS}")
    try:
        endpoints = [parse_endpoint(part) for text in texts for part in re.findall(r"[^,\s]+", text)]
    except ValueError as error:
        raise OptionError(option, f"{error}: {_PEER_FORMS}") from None
    if not endpoints:
        raise OptionError(option, f"is empty: {_PEER_FORMS}")
    for host, _port, _scheme in endpoints:
        if "%" in host or why_host_is_invalid(host) or (canonical_ip(host) and not usable_addresses([host])):
            raise OptionError(option, f"the address has no host that other members can connect to: {_PEER_FORMS}")
    return endpoints


def is_loopback_host(host: str) -> bool:
    """Return True if a host leads to the machine that connects to it."""
    return host in ("localhost", "::1") or bool(
        canonical_ip(host) and (host.startswith("127.") or not usable_addresses([host]))
    )


def is_beyond_reach_of(host: str, peers: Iterable[str]) -> bool:
    """Return True if a node at ``host`` cannot reach a member whose peer URLs have these local hosts."""

    def distance(one: str) -> int:
        return 0 if one in ("localhost", "127.0.0.1", "::1") else 1 if is_loopback_host(one) else 2

    return distance(host) > max(map(distance, peers), default=2)
