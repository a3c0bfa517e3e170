# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the cluster bus links between Redis nodes, so that the ones that are down can be explained. No I/O."""

from collections.abc import Iterator, Mapping

from ..._model.endpoints import Endpoint
from ..tables.member_lists import ClusterSnapshot
from ..tables.peer_links import DownLink, PeerLinks, PeerPort, PeerTls
from .newcomers import is_empty_primary
from .replies import NodeReport
from .table_builder import find_unlinked_member_pairs

_TLS = PeerTls(
    checks_host=False,
    use_on_both="give all nodes the same tls-cluster setting",
    trust_each_other="issue both from one CA, or put both CAs in each node's tls-ca-cert-file",
)


def read_bus_links(snapshot: ClusterSnapshot[NodeReport], has_driver_tls: bool) -> PeerLinks | None:
    """Return the links, or None if all members have theirs and no node is about to join."""
    names, reports = snapshot.member_names_by_id, snapshot.responding_reports
    members = {names[number]: report for number, report in reports.items()}
    newcomers = {
        name: one
        for name, one in snapshot.foreign_nodes.items()
        if name not in members and (one.blank or (is_empty_primary(one) and len(one.lines) == 1))
    }
    down = [_describe_link(reports[one], reports[other], names) for one, other in find_unlinked_member_pairs(reports)]
    down += _find_links_for_joins(members, newcomers)
    if not down:
        return None
    ports = {
        name: PeerPort(_bus_endpoint(one), one.peer_ip, is_tls, has_driver_tls if is_tls is None else is_tls)
        for name, one in {**members, **newcomers}.items()
        for is_tls in [_uses_tls(one)]
    }
    # A link also shows as connected while Redis dials, and a link to an old address proves nothing about the new one.
    up = {
        (name, names[number])
        for name, report in members.items()
        for number, line in report.lines.items()
        if number in reports and number != report.id and line.has_bus_link and not line.awaits_pong
        if Endpoint(line.ip, line.bus_port) == ports[names[number]].endpoint
    }
    return PeerLinks(down, up, ports, _TLS)


def _describe_link(observer: NodeReport, target: NodeReport, names: Mapping[str, str]) -> DownLink:
    line, ends = observer.lines.get(target.id), (names[observer.id], names[target.id])
    if line and line.ip and line.bus_port:
        return DownLink(*ends, Endpoint(line.ip, line.bus_port), _uses_tls(observer))
    return DownLink(*ends, _bus_endpoint(target), _uses_tls(observer), is_tried=False, needs_cause=True)


def _find_links_for_joins(members: Mapping[str, NodeReport], newcomers: Mapping[str, NodeReport]) -> Iterator[DownLink]:
    """Yield the links that each new node needs with one of the members. A half-joined node has one of the two."""
    for name, report in newcomers.items() if members else ():
        member = min(members)
        is_half_joined = len(report.lines) > 1
        yield DownLink(
            member, name, _bus_endpoint(report), _uses_tls(members[member]), is_half_joined, not is_half_joined
        )
        if not is_half_joined:
            yield DownLink(name, member, _bus_endpoint(members[member]), _uses_tls(report), False, True)


def _bus_endpoint(report: NodeReport) -> Endpoint:
    host = (report.settings or {}).get("cluster-announce-ip") or report.peer_ip
    return Endpoint(host, report.own_cluster_nodes_line.bus_port)


def _uses_tls(report: NodeReport) -> bool | None:
    """Return a node's tls-cluster, or None if it shows no settings. A build without TLS has no such setting."""
    return None if report.settings is None else report.settings.get("tls-cluster") == "yes"
