# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a cluster's member table from the lists that its members report. Shared by several drivers. No I/O.

A desired node that responds is matched to a member by the id that the node reports. An unresponsive node is matched by
its address. A match by address can prevent the removal of a member, but never causes a removal.
"""

from collections.abc import Iterable, Mapping, Sequence, Set
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache, partial
from typing import NamedTuple

from ..._model.addresses import canonical_ip, normalize_host
from ..._model.endpoints import try_parse_endpoint
from ..._model.findings import Code, Finding
from ..._model.machines import group_by_machine, identify_members
from ..._model.member_table import DEAD, RUNS, SILENT, UNSTARTED, MemberDetails, MemberEntry, MemberTable, first_blocker
from ..._model.names import abbreviate_names
from ..._model.nodes import Node, node_host
from ..._model.observation import Observation


class Member(NamedTuple):
    """One entry of a member list.

    ``name``: the member's name in the cluster, if it has one.
    ``peers``: the URLs or ``host:port`` addresses at which it serves other members.
    ``clients``: the URLs or ``host:port`` addresses at which it serves clients.
    ``started``: whether it has ever run since it was added.
    ``awaits_vote``: whether it is a non-voter that is to be promoted.
    """

    id: str
    name: str = ""
    peers: tuple[str, ...] = ()
    clients: tuple[str, ...] = ()
    voter: bool = True
    started: bool = True
    awaits_vote: bool = False

    @property
    def hosts(self) -> tuple[str, ...]:
        return hosts_in_urls((*self.peers, *self.clients))

    @property
    def name_or_host(self) -> str:
        return self.name or next(iter(self.hosts), self.id)


@dataclass(frozen=True)
class MemberReport:
    """One node's report about itself and its cluster. A driver may add fields in a subclass.

    ``id``: the node's own id.
    ``members``: the node's member list, empty if the node cannot provide it.
    ``proven``: whether a quorum has just confirmed that the list is current.
    ``cluster``: the id of the node's cluster, if the system has cluster ids.
    ``leader``: the id of the member that the node considers the leader.
    ``connected``: the ids of the members that the node is connected to, or None if unknown.
    ``blank``: whether the node is in no cluster and has no data, so that it may join.
    ``peer_ip``: the IP address at which the driver reached the node, if the driver knows it.
    ``run_id``: a value that differs between server processes, if the driver knows one.
    """

    id: str
    members: tuple[Member, ...]
    proven: bool = False
    cluster: str = ""
    leader: str | None = None
    connected: Set[str] | None = None
    blank: bool = False
    details: MemberDetails = MemberDetails()  # noqa: RUF009 - it is immutable
    peer_ip: str = ""
    run_id: str = ""

    @cached_property
    def member_ids(self) -> frozenset[str]:
        return frozenset(member.id for member in self.members)

    def is_from_same_cluster(self, other: MemberReport) -> bool:
        """Return True if both reports have the same cluster id or, if there are no such ids, list a common member."""
        return self.cluster == other.cluster and bool(self.cluster or self.member_ids & other.member_ids)

    def is_twin_of(self, other: MemberReport) -> bool:
        """Return True if the reports have the same member id, and provably come from different servers."""
        names = [next((one.name for one in report.members if one.id == report.id), "") for report in (self, other)]
        return self.id == other.id and any(
            all(pair) and pair[0] != pair[1] for pair in (names, (self.run_id, other.run_id))
        )

    def is_foreign_to(self, main: MemberReport) -> bool:
        """Return True if the node is outside the cluster of ``main``. Two clusters may use the same member id."""
        return self.blank or self.cluster != main.cluster or self.id not in main.member_ids


class PortsAndHostsForMatching(NamedTuple):
    """The ports and host names that are used to match a desired node to an entry of the member list.

    ``client``: the node's client port according to discovery, or None if unknown or overridden by an option.
    ``peer``: the node's port for traffic between members, or None if unknown.
    ``unqueried``: further ``(host, port)`` pairs that discovery gives for the node, which the driver does not query.
    ``hosts``: further host names or addresses that the node's URLs in the member list may contain.
    """

    client: int | None
    peer: int | None
    unqueried: frozenset[tuple[str, int]] = frozenset()
    hosts: frozenset[str] = frozenset()


_NO_PORTS = PortsAndHostsForMatching(None, None)
_endpoint = lru_cache(maxsize=4096)(try_parse_endpoint)
"""A cached URL parser. Each observation compares the same few URLs many times."""


@dataclass(frozen=True)
class ClusterSnapshot[R: MemberReport]:
    """The data collected in one observation of a cluster, from which the member table is built.

    ``main``: the report that is trusted for the cluster's member list.
    ``reports``: the report of each desired node that is a member, by node name.
    ``others``: the reports of further members, queried at their addresses in the member list, by id.
    ``foreign_nodes``: the reports of desired nodes that are not members.
    ``silent``: the host and addresses of each desired node that did not respond as a member.
    ``addresses``: the IP addresses of each host in the member list, empty if the host name does not resolve.
    ``connected``: for each member id, the ids of its connected peers.
    ``lost``: the ids of members whose data is gone. These members are never matched to a desired node by address.
    ``ports``: the ports of each desired node.
    ``refusing``: the desired nodes whose host refused the connection.
    ``unresponsive``: the desired nodes that accepted the connection and did not reply.
    ``listed_as``: for each member id, the name that discovery gave the member in an earlier run.
    ``known_as``: for each member that has no address, the name of the desired node that is this member, by id.
    ``endpoints``: the address and port at which each member responded, by id.
    ``broken_links``: why members have no link to each other.
    """

    main: R
    reports: Mapping[str, R]
    others: Mapping[str, R] = frozendict()
    foreign_nodes: Mapping[str, R] = frozendict()
    silent: Mapping[str, Set[str]] = frozendict()
    addresses: Mapping[str, Set[str]] = frozendict()
    connected: Mapping[str, Set[str]] = frozendict()
    lost: Set[str] = frozenset()
    ports: Mapping[str, PortsAndHostsForMatching] = frozendict()
    refusing: Mapping[str, Node] = frozendict()
    listed_as: Mapping[str, str] = frozendict()
    endpoints: Mapping[str, Node] = frozendict()
    unresponsive: Mapping[str, Node] = frozendict()
    broken_links: tuple[Finding, ...] = ()
    known_as: Mapping[str, str] = frozendict()

    def with_reports(self, changed: Mapping[str, R]) -> ClusterSnapshot[R]:
        """Return a copy in which these reports, given by member id, replace the earlier reports."""
        reports = {name: changed.get(one.id, one) for name, one in self.reports.items()}
        return replace(self, reports=reports, others={key: changed.get(key, one) for key, one in self.others.items()})

    @property
    def responding(self) -> Mapping[str, tuple[Node, R]]:
        """The endpoint and the report of each member that responded, by id."""
        return {key: (self.endpoints[key], report) for key, report in self.responding_reports.items()}

    @property
    def is_fully_connected(self) -> bool:
        """Whether every member responded, and no member reports another as disconnected."""
        return self.responding_reports.keys() >= self.main.member_ids and all(
            one.connected is None or self.main.member_ids <= {one.id, *one.connected}
            for one in self.responding_reports.values()
        )

    @cached_property
    def responding_reports(self) -> Mapping[str, R]:
        """The report of each member that responded, by id."""
        return {report.id: report for report in (*self.reports.values(), *self.others.values())}

    @cached_property
    def member_names_by_id(self) -> Mapping[str, str]:
        """Each member's name in plans, by member id. A member that matches a desired node takes the node's name."""
        members = self.main.members
        names = {report.id: name for name, report in sorted(self.reports.items(), reverse=True)}
        unnamed = [one for one in members if one.id not in self.responding_reports and one.id not in self.lost]
        names.update((one.id, self.known_as[one.id]) for one in unnamed if one.id in self.known_as)
        for fits in (_has_client_port, _has_peer_port, partial(_is_only_member_on_host, members)):
            for member in (one for one in unnamed if one.id not in names):
                node = next(
                    (
                        name
                        for name in self._unresponsive_nodes_on_hosts(member.hosts)
                        if fits(member, self.ports_and_hosts_for_matching(name))
                    ),
                    None,
                )
                if node and node not in names.values():
                    names[member.id] = node
        taken = {*self.reports, *self.silent, *names.values()}
        for member in members:
            if member.id not in names:
                own = member.name_or_host
                names[member.id] = f"{own} ({member.id})" if own in taken else own
                taken.add(names[member.id])
        return names

    @cached_property
    def member_names_by_alias(self) -> Mapping[str, str]:
        """The desired nodes that are already members under another name, as a map from node name to member name.

        Adding such a node would add the same server twice.
        """
        member_names = {node: self.member_names_by_id[report.id] for node, report in self.reports.items()}
        for member in self.main.members if self.silent else ():
            if member.id not in self.lost or member.id in self.responding_reports:
                # Members may share the URL for clients, such as that of a proxy.
                for node in self._unresponsive_nodes_on_hosts(hosts_in_urls(member.peers)):
                    if node not in self.foreign_nodes and _has_client_port(
                        member, self.ports_and_hosts_for_matching(node)
                    ):
                        member_names[node] = self.member_names_by_id[member.id]
        return {node: name for node, name in member_names.items() if node not in self.member_names_by_id.values()}

    @cached_property
    def twins(self) -> Sequence[str]:
        """The desired nodes that share a member id with another server, unlike one server that is listed twice."""
        if len({one.id for one in self.reports.values()}) == len(self.reports):
            return ()
        return sorted(name for name, one in self.reports.items() if any(map(one.is_twin_of, self.reports.values())))

    def describe_twins(self, cause: str = "") -> str:
        """Return the message about :attr:`twins`, or an empty string. ``cause`` is a sentence from the driver."""
        if not self.twins:
            return ""
        return (
            f"{abbreviate_names(self.twins)} are different servers with the same member id, so their data may differ, "
            f"and nothing is changed. {cause and f'{cause}. '}If they are meant to be separate clusters, list each in "
            f"a topology of its own. Otherwise back up each server, and keep one: stop the others, and move their data "
            "away. The cluster then lacks every write that only they have"
        )

    def describe_running_lost_members(self) -> list[Finding]:
        return [
            Finding(
                f"driver_config.lost: {self.member_names_by_id[key]} is running",
                Code.OPTION_STALE,
                f"Delete {key} from the option, or the member may be removed when it is next down",
            )
            for key in sorted(self.lost & self.responding_reports.keys())
        ]

    @cached_property
    def isolated_member_ids(self) -> frozenset[str]:
        """The ids of the members that respond to the driver, but are cut off from the rest of the cluster.

        These are voters without a quorum, and members that the other voters cannot reach. A member with an outdated
        peer URL is included even though it can still vote, because the leader cannot send it a snapshot to catch up.
        """
        proven = {member_id for member_id, report in self.responding_reports.items() if report.proven}
        member_ids = set()
        for member in self.main.members if proven else ():
            reporters = (proven & self.connected.keys()) - {member.id}
            is_lost = bool(reporters) and all(member.id not in self.connected[one] for one in reporters)
            if member.id in self.responding_reports and (is_lost or (member.voter and member.id not in proven)):
                member_ids.add(member.id)
        return frozenset(member_ids)

    def ports_and_hosts_for_matching(self, node: str) -> PortsAndHostsForMatching:
        return self.ports.get(node, _NO_PORTS)

    def build_member_table(self, system: str, desired: Set[str], needs_leader: bool = True) -> MemberTable:
        """Build the member table.

        :param desired: the nodes that are to be members.
        """
        entries = tuple(self._table_entry(member, desired) for member in self.main.members)
        leader = next((report.leader for report in self.responding_reports.values() if report.proven), None)
        foreign_nodes = {
            name: Finding(
                "the node is not a member, and it already has data or belongs to another cluster", Code.FOREIGN_NODE
            )
            for name, report in self.foreign_nodes.items()
            if not report.blank
        }
        names = self.member_names_by_id
        return MemberTable(
            system,
            entries,
            self.member_names_by_id.get(leader) if leader else None,
            first_blocker(self.describe_twins(), self._why_member_list_may_be_stale(entries)),
            frozenset(desired).difference(self.member_names_by_id.values(), foreign_nodes, self.member_names_by_alias),
            foreign_nodes,
            needs_leader,
            details={names[member.id]: self._member_details(member, leader) for member in self.main.members},
            member_lists={
                names[report.id]: frozenset(names.get(one, one) for one in report.member_ids - {report.id})
                for report in self.responding_reports.values()
                if report.members
            },
        )

    def locate_machines(self, table: MemberTable, desired: Mapping[str, Node]) -> dict[str, str]:
        """Return the machine of each member, and of each desired node that responds and may join.

        No name is looked up for this: the connections have shown the addresses of the nodes that responded.
        """
        joining = {name: one for name, one in self.foreign_nodes.items() if one.blank and name in desired}
        resolved = {normalize_host(host): set(addresses) for host, addresses in self.addresses.items()}
        reached = [(self.endpoints[key], one) for key, one in self.responding_reports.items() if key in self.endpoints]
        for node, report in (*reached, *((desired[name], one) for name, one in joining.items())):
            resolved.setdefault(normalize_host(node_host(node)), set()).update(filter(None, [report.peer_ip]))
        names, observation = {*table.by_name, *joining}, Observation({}, member_table=table)
        return group_by_machine(identify_members(names, list(desired.values()), observation), resolved)

    def _table_entry(self, member: Member, desired: Set[str]) -> MemberEntry:
        endpoints = (url.rpartition("://")[2] for url in (*member.peers, *member.clients))
        return MemberEntry(
            self.member_names_by_id[member.id],
            member.id,
            self._member_state(member),
            (*filter(None, [member.name]), *member.hosts, *endpoints, member.id),
            member.voter,
            self._find_possible_desired_alias(member, desired),
            lost=member.id in self.lost,
            awaits_vote=member.awaits_vote,
            peer_problem="the other members cannot reach it" if member.id in self.isolated_member_ids else "",
            hosts=hosts_in_urls(member.peers or member.clients[:1]),
        )

    def _member_state(self, member: Member) -> str:
        report = self.responding_reports.get(member.id)
        if report:
            # A voter that cannot reach a quorum, while others can, is partitioned: its vote does not count.
            is_cut_off = not report.proven and any(one.proven for one in self.responding_reports.values())
            return SILENT if is_cut_off and member.voter else RUNS
        if not member.started and member.id not in self.lost:
            return UNSTARTED
        voters = {one.id for one in self.main.members if one.voter}
        # A voter without any connection may itself be cut off, unless it has a quorum, as the only voter does.
        proven = {member_id for member_id, one in self.responding_reports.items() if one.proven}
        credible = {
            member_id for member_id, peers in self.connected.items() if peers - {member_id} or member_id in proven
        }
        lost_by = [member_id for member_id in credible & voters if member.id not in self.connected[member_id]]
        return DEAD if 2 * len(lost_by) > len(voters) else SILENT

    def _find_possible_desired_alias(self, member: Member, desired: Set[str]) -> str | None:
        """Return the name of an unresponsive desired node that might be the same server as this undesired member.

        The node might be the member if both have the same address, or if the address of either is unknown.
        """
        if self.member_names_by_id[member.id] in desired or member.id in self.lost:
            return None
        places = hosts_and_ports_in_urls((*member.clients, *member.peers))
        places |= {(address, port) for host, port in places for address in self.addresses.get(host, ())}
        for node, ports in sorted(self.ports.items()):
            if node in desired and places & ports.unqueried:
                return node
        # A node with the client port of a started member is that member. Any other port may be a typing error.
        identified = {
            self.member_names_by_id[one.id]
            for one in self.main.members
            if self.ports_and_hosts_for_matching(self.member_names_by_id[one.id]).client
            in ports_in_urls(one.clients) - ports_in_urls(member.clients)
        }
        on_its_host = set(self._unresponsive_nodes_on_hosts(member.hosts)) - identified
        is_unknown = not member.hosts or not all(self.addresses.get(host) for host in member.hosts)
        for node, addresses in sorted(self.silent.items()):
            if node in on_its_host:
                return node
            is_unmatched = node not in self.member_names_by_id.values() and not (
                node in self.foreign_nodes and self.foreign_nodes[node].blank
            )
            lacks_address = is_unknown or not any(map(canonical_ip, addresses))
            if is_unmatched and lacks_address and not self._is_node_distinct_from_member(node, member):
                return node
        return None

    def _is_node_distinct_from_member(self, node: str, member: Member) -> bool:
        """Return True if an unreachable desired node is certainly a different server than this member.

        Two things must be true: the node's host refused the connection, and the member's name in discovery differs from
        the node's name. The member's name in discovery is stored by an earlier run. If it is not stored, the member's
        name in the cluster is used instead, but only if all responding members have the same name in discovery and in
        the cluster.
        """
        if node not in self.refusing:
            return False
        attributes = self.refusing[node].attributes
        labels = _first_dns_labels([node, *(str(attributes.get(key) or "") for key in ("hostname", "pod_name"))])
        if labels & _first_dns_labels([member.name, *member.hosts]):
            return False
        if member.id in self.listed_as:
            return self.listed_as[member.id] not in self.silent
        members = {one.id: one for one in self.main.members}
        pairs = [(name, members[report.id]) for name, report in self.reports.items()]
        return bool(labels) and all(
            _first_dns_labels([name]) & _first_dns_labels([one.name, *one.hosts]) for name, one in pairs
        )

    def _unresponsive_nodes_on_hosts(self, hosts: Iterable[str]) -> list[str]:
        """Return the desired nodes on the given hosts that are unresponsive, or responded but are not members."""
        places = {normalize_host(place) for host in hosts for place in (host, *self.addresses.get(host, ()))}
        return [
            node for node, addresses in self.silent.items() if not places.isdisjoint(map(normalize_host, addresses))
        ]

    def _member_details(self, member: Member, leader: str | None) -> MemberDetails:
        report = self.responding_reports.get(member.id)
        details = report.details if report else MemberDetails()
        newest = (
            self.responding_reports[leader].details.raft_index if leader and leader in self.responding_reports else None
        )
        if newest is not None and details.raft_index is not None:
            # The members are not read at the same instant, so a follower can seem to be ahead.
            details = details._replace(lag=max(0, newest - details.raft_index))
        name = member.name_or_host
        is_unique = sum(one.name_or_host == name for one in self.main.members) == 1
        return details._replace(
            display_name=name if is_unique else f"{name} ({member.id})", endpoint=next(iter(member.clients), None)
        )

    def _why_member_list_may_be_stale(self, entries: Sequence[MemberEntry]) -> str:
        """Return why the member list may be stale (no quorum confirms it, or members disagree), or an empty string."""
        listing = [report for report in self.responding_reports.values() if report.members]
        if not any(report.proven for report in listing):
            return f"no member can prove a quorum: {describe_responding_voters(entries)}"
        for report in listing:
            if report.member_ids != self.main.member_ids:
                names = self.member_names_by_id
                return f"{names[report.id]} and {names[self.main.id]} list different members"
        return ""


def choose_trusted_report[R: MemberReport](reports: Iterable[R]) -> R | None:
    """Choose which node's report to trust for the cluster's member list.

    If the nodes belong to several clusters, the cluster with the most voters is chosen. Within that cluster, a report
    that a quorum has confirmed is preferred, and then the leader's report.

    :returns: None if two clusters are equally large, or no member returned a list.
    """
    sizes = [(sum(member.voter for member in one.members), one) for one in reports if one.members and not one.blank]
    most = max((size for size, _report in sizes), default=0)
    largest = [one for size, one in sizes if size == most]
    if not most or not all(map(largest[0].is_from_same_cluster, largest)):
        return None
    inside = (one for _size, one in sizes if one.is_from_same_cluster(largest[0]))
    return max(inside, key=lambda one: (one.proven, one.leader == one.id, len(one.id), one.id))


def describe_responding_voters(entries: Sequence[MemberEntry]) -> str:
    """Describe how many voters respond, for a message about a missing quorum."""
    voters = [entry for entry in entries if entry.voter]
    return f"{sum(entry.state == RUNS for entry in voters)} of {len(voters)} voters respond, and a majority is needed"


def hosts_in_urls(urls: Iterable[str]) -> tuple[str, ...]:
    """Return the hosts in the given URLs, without duplicates."""
    return tuple(dict.fromkeys(one.host for one in map(_endpoint, urls) if one))


def hosts_and_ports_in_urls(urls: Iterable[str]) -> frozenset[tuple[str, int]]:
    """Return the normalised host and the port of each URL."""
    return frozenset((normalize_host(one.host), one.port) for one in map(_endpoint, urls) if one and one.port)


def ports_in_urls(urls: Iterable[str]) -> frozenset[int]:
    """Return the port numbers in the given URLs."""
    return frozenset(port for _host, port in hosts_and_ports_in_urls(urls))


def _first_dns_labels(names: Iterable[str]) -> set[str]:
    """Return the first label of each name that is not an IP address, such as ``kv1`` for ``kv1.example.net:2379``."""
    endpoints = (try_parse_endpoint(name.rpartition("@")[2]) for name in names)
    return {one.host.lower().partition(".")[0] for one in endpoints if one and not canonical_ip(one.host)}


def _has_client_port(member: Member, ports: PortsAndHostsForMatching) -> bool:
    """Return True if the desired node's client port is unknown or appears in one of the member's URLs.

    The member's peer URLs are searched too, because users sometimes give a peer port as the client port.
    """
    return not ports.client or ports.client in ports_in_urls((*member.clients, *member.peers))


def _has_peer_port(member: Member, ports: PortsAndHostsForMatching) -> bool:
    return ports.peer in ports_in_urls(member.peers)


def _is_only_member_on_host(members: Sequence[Member], member: Member, _ports: PortsAndHostsForMatching) -> bool:
    """Return True if no other member runs on this member's host.

    A desired node on that host is then assumed to be this member, even if port forwarding makes their ports differ.
    """
    return all(set(member.hosts).isdisjoint(other.hosts) for other in members if other.id != member.id)
