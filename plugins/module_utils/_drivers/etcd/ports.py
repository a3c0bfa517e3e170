# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines the client port and the peer port of a node. No I/O.

A port in ``driver_config`` comes first, then the node's own, then etcd's default.
"""

from __future__ import annotations

from typing import Any, Iterable, Mapping, NamedTuple, Optional, Sequence

from ..._model.addresses import same_text
from ..._model.endpoints import endpoint_in, port_of
from ..._model.nodes import Node
from .replies import Listed

CLIENT_PORT, PEER_PORT = 2379, 2380


class NodePorts(NamedTuple):
    """The ports of a desired node.

    ``client``: None unless the source gives the port on which the node is queried. ``peer``: None if it cannot be
    derived. ``unqueried``: the hosts and ports that the source gives, other than the one that is queried.
    """

    client: Optional[int]
    peer: Optional[int]
    unqueried: frozenset[tuple[str, int]] = frozenset()


def host_of(node: Node) -> str:
    """Return the node's address, or the part of its name after the last ``@``."""
    return node.address or node.name.rpartition("@")[2]


def client_port_of(node: Node, config: Mapping[str, Any]) -> int:
    """Return the port on which a node is queried first."""
    return int(config["client_port"] or node.known_port or CLIENT_PORT)


def ports_of(node: Node, queried: int, config: Mapping[str, Any], members: Sequence[Listed]) -> NodePorts:
    """Return the ports of a node that is queried on port ``queried``."""
    client = None if config["client_port"] else node.known_port
    hosts = {same_text(host) for host in (host_of(node), node.name.rpartition("@")[2])}
    listed = {port for port in (node.port, node.peer_port) if port and port != queried}
    peer = config["peer_port"] or node.peer_port or _derived_peer_port(client, members)
    return NodePorts(client, peer, frozenset((host, port) for host in hosts for port in listed))


def places_in(urls: Iterable[str]) -> frozenset[tuple[str, int]]:
    """Return the normalised host and the port of each URL."""
    return frozenset((same_text(one.host), one.port) for one in map(endpoint_in, urls) if one and one.port)


def ports_in(urls: Iterable[str]) -> frozenset[int]:
    """Return the ports of URLs."""
    return frozenset(port for _host, port in places_in(urls))


def _derived_peer_port(client: Optional[int], members: Sequence[Listed]) -> Optional[int]:
    """Return the peer port that is as far from the client port as it is on all members, such as 22380 for 22379."""
    if client is None or client == CLIENT_PORT:
        return PEER_PORT
    distances = {peer - own for one in members for peer in ports_in(one.peers) for own in ports_in(one.clients)}
    return port_of(client + distances.pop()) if len(distances) == 1 else None
