# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the links between etcd members, so that the ones that are down can be explained. No I/O."""

from collections.abc import Mapping, Sequence
from itertools import permutations
from typing import Any

from ..._model.addresses import canonical_ip
from ..._model.endpoints import HTTPS, Endpoint, try_parse_endpoint
from ..._model.nodes import Node, node_host
from ..tables.peer_links import Addresses, DownLink, PeerLinks, PeerPort, PeerTls
from .ports import CLIENT_PORT, PEER_PORT, node_client_port
from .replies import Snapshot

_TLS = PeerTls(
    checks_host=True,
    use_on_both="give the member's --listen-peer-urls the scheme of its peer URL",
    trust_each_other="issue both from one CA, or put both CAs in each member's --peer-trusted-ca-file",
)


def read_member_links(snapshot: Snapshot) -> PeerLinks | None:
    """Return the links as the members' metrics show them, or None if no running member lacks a link.

    A member that starts without reaching its peers accepts connections from clients, and does not reply.
    """
    names, isolated = snapshot.member_names_by_id, snapshot.isolated_member_ids
    waiting = {one.id for one in snapshot.main.members if one.started and names[one.id] in snapshot.unresponsive}
    waiting -= snapshot.responding_reports.keys()
    if not (isolated or waiting):
        return None
    ports, down = {}, []
    for member in snapshot.main.members:
        name, url = names[member.id], next(filter(None, map(try_parse_endpoint, member.peers)), None)
        if not url:
            continue
        report = snapshot.responding_reports.get(member.id)
        address = _only_address(snapshot.unresponsive[name], snapshot.addresses) if member.id in waiting else ""
        ports[name] = PeerPort(url, report.peer_ip if report else address)
        down += [
            DownLink(names[reporter], name, url, url.scheme == HTTPS, needs_cause=member.id in waiting)
            for reporter, peers in snapshot.connected.items()
            if member.id in isolated | waiting and reporter not in isolated and member.id not in peers
        ]
    up = {
        (names[one], names[peer]) for one, peers in snapshot.connected.items() for peer in peers & names.keys() - {one}
    }
    return PeerLinks(down, up, ports, _TLS) if down else None


def assume_links(nodes: Sequence[Node], config: Mapping[str, Any], addresses: Addresses) -> PeerLinks:
    """Return the links that nodes without a member list would have, if their peer URLs follow from the source."""
    ports = {}
    for node in nodes:
        port = config["peer_port"] or node.peer_port or (node_client_port(node, config) == CLIENT_PORT and PEER_PORT)
        if port:
            ports[node.name] = PeerPort(Endpoint(node_host(node), port), _only_address(node, addresses))
    down = [
        DownLink(one, other, ports[other].endpoint, None, is_tried=False, needs_cause=True)
        for one, other in permutations(ports, 2)
    ]
    return PeerLinks(down, frozenset(), ports, _TLS)


def _only_address(node: Node, addresses: Addresses) -> str:
    """Return a node's IP address, unless it has several, of which the run may have reached another."""
    found = addresses.get(node_host(node), ())
    return canonical_ip(node_host(node)) or (min(found) if len(found) == 1 else "")
