# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines the client port and the peer port of a node. No I/O.

A port in ``driver_config`` comes first, then the node's own, then etcd's default.
"""

from __future__ import annotations

from typing import Any, Mapping, Optional, Sequence

from ..._model.addresses import same_text
from ..._model.endpoints import HTTP, port_of
from ..._model.errors import OptionError
from ..._model.nodes import Node
from ..._model.options import overridden_ports
from ..common.member_lists import Member, NodePorts, host_of, ports_in

CLIENT_PORT, PEER_PORT = 2379, 2380


def client_port_of(node: Node, config: Mapping[str, Any]) -> int:
    """Return the port on which a node is queried first."""
    return int(config["client_port"] or node.known_port or CLIENT_PORT)


def ports_of(node: Node, queried: int, config: Mapping[str, Any], members: Sequence[Member]) -> NodePorts:
    """Return the ports of a node that is queried on port ``queried``."""
    client = None if config["client_port"] else node.known_port
    hosts = {same_text(host) for host in (host_of(node), node.name.rpartition("@")[2])}
    listed = {port for port in (node.port, node.peer_port) if port and port != queried}
    peer = config["peer_port"] or node.peer_port or _derived_peer_port(client, members)
    return NodePorts(client, peer, frozenset((host, port) for host in hosts for port in listed))


def check_nodes(config: Mapping[str, Any], nodes: Sequence[Node]) -> list[str]:
    """Check the nodes of a static list against ``driver_config``, and return warnings.

    :raises OptionError: an HTTP URL contradicts ``tls``, or two entries with ports lead to the same endpoint.
    """
    seen: dict[tuple[str, int], Node] = {}
    for index, node in enumerate(nodes):
        option = f"config.nodes[{index}]"
        if node.scheme == HTTP and config["tls"] is not None:
            raise OptionError(option, "is an http URL, but driver_config.tls is set: write https, or remove tls")
        port = client_port_of(node, config)
        first = seen.setdefault((same_text(host_of(node)), port), node)
        if first is not node and (first.known_port or node.known_port):
            overrides = config["client_port"] and first.port != node.port
            way = "remove driver_config.client_port" if overrides else "list each member once"
            raise OptionError(option, f"{node.name!r} and {first.name!r} are both queried on port {port}: {way}")
    return [
        *overridden_ports("client_port", config["client_port"], {node.name: node.known_port for node in nodes}),
        *overridden_ports("peer_port", config["peer_port"], {node.name: node.peer_port for node in nodes}),
    ]


def _derived_peer_port(client: Optional[int], members: Sequence[Member]) -> Optional[int]:
    """Return the peer port that is as far from the client port as it is on all members, such as 22380 for 22379."""
    if client is None or client == CLIENT_PORT:
        return PEER_PORT
    distances = {peer - own for one in members for peer in ports_in(one.peers) for own in ports_in(one.clients)}
    return port_of(client + distances.pop()) if len(distances) == 1 else None
