# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the member table of etcd from what its members report. No I/O.

A member is identified by its id, which a desired node reports when it responds. An unresponsive node is matched by its
address. Such a match can keep a member, but never causes a removal.
"""

from __future__ import annotations

from collections import Counter
from functools import partial
from typing import AbstractSet, Iterable, Iterator, Mapping, NamedTuple, Optional, Sequence

from ..._model.addresses import canonical
from ..._model.member_table import DEAD, RUNS, SILENT, UNSTARTED, Details, Entry, MemberTable
from .ports import NodePorts, places_in, ports_in
from .replies import Alarm, Listed, Status, host_of

_TRIED = ("3.4.", "3.5.")
_NO_PORTS = NodePorts(None, None)


class MemberStatus(NamedTuple):
    """What one member reported. A learner reports no ``members``.

    ``proven``: a request to this member passed through the Raft log, and returned the ``alarms`` of all members.
    """

    status: Status
    members: tuple[Listed, ...]
    proven: bool
    alarms: frozenset[Alarm] = frozenset()


class ClusterSnapshot(NamedTuple):
    """Everything that one observation found.

    ``reports``: the status of each desired node that is a member and responded. ``others``: the status of undesired
    members, by id. ``strangers``: the status of desired nodes that are not members. ``silent``: the host and addresses
    of each desired node that is not in ``reports``. ``addresses``: the addresses of each host in the member list, empty
    if its name does not resolve. ``connected``: for each member id, the ids of its connected peers. ``lost``: the
    hexadecimal ids of members whose data is gone. Unless it responds, such a member matches no desired node, whatever
    its address. ``ports``: the ports of each desired node.
    """

    reports: Mapping[str, MemberStatus]
    others: Mapping[int, MemberStatus] = {}
    strangers: Mapping[str, MemberStatus] = {}
    silent: Mapping[str, AbstractSet[str]] = {}
    addresses: Mapping[str, AbstractSet[str]] = {}
    connected: Mapping[int, AbstractSet[int]] = {}
    lost: AbstractSet[str] = frozenset()
    ports: Mapping[str, NodePorts] = {}


def main_list(reports: Sequence[MemberStatus]) -> Optional[MemberStatus]:
    """Choose the authoritative report: within the cluster with the most voters, prefer a proven one, then the leader's.

    :returns: None if two clusters are equally large, or no member returned a list.
    """
    sizes: Counter[int] = Counter()
    for one in reports:
        voters = sum(1 for member in one.members if not member.learner)
        sizes[one.status.cluster] = max(sizes[one.status.cluster], voters)
    largest = sizes.most_common(2)
    if not largest or not largest[0][1] or (len(largest) == 2 and largest[0][1] == largest[1][1]):
        return None
    inside = [one for one in reports if one.status.cluster == largest[0][0] and one.members]
    return max(inside, key=lambda one: (one.proven, one.status.leader == one.status.member, one.status.member))


def names_of(snapshot: ClusterSnapshot, members: Sequence[Listed]) -> dict[int, str]:
    """Map each member id to the member's name in a plan, which is the name of its desired node if it has one."""
    names = {report.status.member: name for name, report in sorted(snapshot.reports.items(), reverse=True)}
    unnamed = [one for one in members if one.id not in {*names, *snapshot.others} and one.hex not in snapshot.lost]
    for fits in (_has_client_port, _has_peer_port, partial(_is_alone_on_host, members)):
        for member in (one for one in unnamed if one.id not in names):
            hosts = _found_at(member.hosts, snapshot)
            on_host = (name for name, own in snapshot.silent.items() if hosts & own)
            node = next((name for name in on_host if fits(member, snapshot.ports.get(name, _NO_PORTS))), None)
            if node and node not in names.values():
                names[member.id] = node
    taken = {*snapshot.reports, *snapshot.silent, *names.values()}
    for member in members:
        if member.id not in names:
            own = _own_name(member)
            names[member.id] = f"{own} ({member.hex})" if own in taken else own
            taken.add(names[member.id])
    return names


def _has_client_port(member: Listed, ports: NodePorts) -> bool:
    """Return True unless the node's client port rules the member out. Users also list a peer port by mistake."""
    return not ports.client or ports.client in ports_in((*member.clients, *member.peers))


def _has_peer_port(member: Listed, ports: NodePorts) -> bool:
    return ports.peer in ports_in(member.peers)


def _is_alone_on_host(members: Sequence[Listed], member: Listed, _ports: NodePorts) -> bool:
    """Return True if no other member shares the host. The listed port may be forwarded to the member's own."""
    return all(set(member.hosts).isdisjoint(other.hosts) for other in members if other.id != member.id)


def other_names(snapshot: ClusterSnapshot, members: Sequence[Listed], names: Mapping[int, str]) -> dict[str, str]:
    """Map each desired node that is already a member under another name to that name.

    Adding such a node would add the same server twice.

    :param names: see :func:`names_of`.
    """
    found = {node: names[report.status.member] for node, report in snapshot.reports.items()}
    answered = {report.status.member for report in _all_reports(snapshot)}
    for member in members:
        if member.hex not in snapshot.lost or member.id in answered:
            # Members may share the URL for clients, such as that of a proxy.
            own = _found_at(filter(None, map(host_of, member.peers)), snapshot)
            on_host = (node for node, addresses in snapshot.silent.items() if own & addresses)
            at_its_place = (node for node in on_host if _has_client_port(member, snapshot.ports.get(node, _NO_PORTS)))
            found.update((node, names[member.id]) for node in at_its_place if node not in snapshot.strangers)
    return {node: name for node, name in found.items() if node not in names.values()}


def table_of(snapshot: ClusterSnapshot, main: MemberStatus, desired: AbstractSet[str]) -> MemberTable:
    """Build the member table.

    :param main: see :func:`main_list`.
    :param desired: the nodes that are to be members.
    """
    names = names_of(snapshot, main.members)
    entries = tuple(
        _entry(member, names, snapshot, main.members)._replace(may_be=_may_be(member, names, snapshot, desired, main))
        for member in main.members
    )
    leader = next((report.status.leader for report in _all_reports(snapshot) if report.proven), None)
    strangers = {name: _foreign_advice(report, main) for name, report in snapshot.strangers.items()}
    return MemberTable(
        "etcd",
        entries,
        names.get(leader) if leader else None,
        _doubt(snapshot, main, names, entries),
        frozenset(desired).difference(names.values(), strangers, other_names(snapshot, main.members, names)),
        strangers,
        note="; ".join(filter(None, [_untried(snapshot), *_not_lost(snapshot, main, names), _no_space(main, names)])),
        details={names[member.id]: _details(member, main.members, snapshot, leader) for member in main.members},
    )


def _details(member: Listed, members: Sequence[Listed], snapshot: ClusterSnapshot, leader: Optional[int]) -> Details:
    statuses = {report.status.member: report.status for report in _all_reports(snapshot)}
    name = _own_name(member)
    is_unique = sum(_own_name(one) == name for one in members) == 1
    details = Details(name if is_unique else f"{name} ({member.hex})", next(iter(member.clients), None))
    status = statuses.get(member.id)
    if not status:
        return details
    newest = statuses[leader].raft_index if leader and leader in statuses else None
    return details._replace(
        version=status.version or None,
        # The members are not read at the same instant, so a follower can seem to be ahead.
        lag=None if newest is None or status.raft_index is None else max(0, newest - status.raft_index),
        db_size=status.db_size,
        raft_term=status.raft_term,
        raft_index=status.raft_index,
    )


def _own_name(member: Listed) -> str:
    return member.name or next(iter(member.hosts), member.hex)


def _untried(snapshot: ClusterSnapshot) -> str:
    for report in _all_reports(snapshot):
        version = report.status.version
        if version and not version.startswith(_TRIED):
            return f"a member runs etcd {version}, with which this driver was never tried (it was with 3.4 and 3.5)"
    return ""


def _not_lost(snapshot: ClusterSnapshot, main: MemberStatus, names: Mapping[int, str]) -> Iterator[str]:
    """Yield a note on each id in ``lost`` that is unknown, or whose member responds and would be removed once down."""
    unknown = sorted(snapshot.lost - {member.hex for member in main.members})
    if unknown:
        yield f"driver_config.lost: no member has the id {', '.join(unknown)}, so take it out"
    for number in sorted({report.status.member for report in _all_reports(snapshot)}):
        if f"{number:x}" in snapshot.lost:
            yield f"driver_config.lost: {names[number]} answers, so take {number:x} out: else it goes once it is down"


def _no_space(main: MemberStatus, names: Mapping[int, str]) -> str:
    full = _alarmed("NOSPACE", main, names)
    way = "compact and defragment it, and then run etcdctl alarm disarm"
    return f"etcd takes no writes, since the database of {full} has reached its quota (NOSPACE): {way}" if full else ""


def _alarmed(kind: str, main: MemberStatus, names: Mapping[int, str]) -> str:
    """Name the members that have an alarm of this kind."""
    return ", ".join(sorted(names.get(alarm.member, "a member") for alarm in main.alarms if alarm.kind == kind))


def _may_be(
    member: Listed, names: Mapping[int, str], snapshot: ClusterSnapshot, desired: AbstractSet[str], main: MemberStatus
) -> Optional[str]:
    """Return the unresponsive desired node that this undesired member could be.

    An address cannot distinguish two members, and a host without an address could be any member.
    """
    if names[member.id] in desired or member.hex in snapshot.lost:
        return None
    own = _found_at(member.hosts, snapshot)
    is_unknown = not all(snapshot.addresses.get(host) for host in member.hosts)
    places = places_in((*member.clients, *member.peers))
    places |= {(address, port) for host, port in places for address in snapshot.addresses.get(host, ())}
    for node, ports in sorted(snapshot.ports.items()):
        if node in desired and places & ports.unqueried:
            return node
    # A node with the client port of a started member is that member. Any other port may be a typing error.
    identified = {
        names[one.id]
        for one in main.members
        if snapshot.ports.get(names[one.id], _NO_PORTS).client in ports_in(one.clients) - ports_in(member.clients)
    }
    for node, addresses in sorted(snapshot.silent.items()):
        if own & addresses and node not in identified:
            return node
        if node not in names.values() and (is_unknown or not any(map(canonical, addresses))):
            return node
    return None


def peer_url_of(members: Sequence[Listed], host: str, port: int) -> str:
    """Return the peer URL of a new member. It uses https if any member does: a mix means a migration to https."""
    is_encrypted = any(url.startswith("https:") for member in members if member.name for url in member.peers)
    return f"{'https' if is_encrypted else 'http'}://{f'[{host}]' if ':' in host else host}:{port}"


def start_of(members: Sequence[Listed], peer_url: str, name: str, client_port: Optional[int] = None) -> dict[str, str]:
    """Return the environment variables with which etcd has to be started on a newly added member."""
    others = [f"{member.name}={url}" for member in members if member.name for url in member.peers]
    host = host_of(peer_url) or ""
    shown = f"[{host}]" if ":" in host else host
    # etcd listens on addresses, not on names.
    listens = shown if canonical(host) else "0.0.0.0"  # noqa: S104 - as the host's own name has it
    client = next((url for member in members for url in member.clients), "http://:2379")
    scheme, port = client.partition("://")[0], client_port or client.rpartition(":")[2].strip("/")
    return {
        "ETCD_NAME": name,
        "ETCD_LISTEN_PEER_URLS": peer_url.replace(shown, listens),
        "ETCD_LISTEN_CLIENT_URLS": f"{scheme}://{listens}:{port}",
        "ETCD_ADVERTISE_CLIENT_URLS": f"{scheme}://{shown}:{port}",
        "ETCD_INITIAL_ADVERTISE_PEER_URLS": peer_url,
        "ETCD_INITIAL_CLUSTER": ",".join([*others, f"{name}={peer_url}"]),
        "ETCD_INITIAL_CLUSTER_STATE": "existing",
    }


def start_advice(start: Mapping[str, str]) -> str:
    """Turn the variables from :func:`start_of` into advice with command line options."""
    options = (f"--{key[len('ETCD_') :].lower().replace('_', '-')} {value}" for key, value in start.items())
    return f"start etcd there with an empty data directory and {' '.join(options)}"


def _found_at(hosts: Iterable[str], snapshot: ClusterSnapshot) -> frozenset[str]:
    """Return the hosts together with their addresses."""
    return frozenset(place for host in hosts for place in (host, *snapshot.addresses.get(host, ())))


def _entry(member: Listed, names: Mapping[int, str], snapshot: ClusterSnapshot, members: Sequence[Listed]) -> Entry:
    everyone = {report.status.member: report for report in _all_reports(snapshot)}
    if member.id in everyone:
        # A member without a leader, while others have one, is partitioned: its vote does not count.
        is_cut_off = any(report.proven for report in everyone.values()) and not everyone[member.id].proven
        state = SILENT if is_cut_off and not member.learner else RUNS
    elif not member.name:
        state = UNSTARTED
    else:
        voters = {one.id for one in members if not one.learner}
        lost_by = [one for one, connected in snapshot.connected.items() if one in voters and member.id not in connected]
        state = DEAD if 2 * len(lost_by) > len(voters) else SILENT
    hosts = tuple(member.hosts)
    port = snapshot.ports.get(names[member.id], _NO_PORTS).client
    start = start_of(members, member.peers[0], names[member.id], port) if state == UNSTARTED and member.peers else {}
    return Entry(
        names[member.id],
        member.hex,
        state,
        (
            *filter(None, [member.name]),
            *hosts,
            *(url.partition("://")[2] for url in (*member.peers, *member.clients)),
            member.hex,
        ),
        not member.learner,
        todo=start_advice(start) if start else "",
        start=tuple(start.items()),
    )


def is_foreign(report: MemberStatus, main: MemberStatus) -> bool:
    """Return True if a node is not a member of the main cluster. Ids derive from URLs, so two clusters can share
    one."""
    return report.status.cluster != main.status.cluster or report.status.member not in {one.id for one in main.members}


def _all_reports(snapshot: ClusterSnapshot) -> list[MemberStatus]:
    return [*snapshot.reports.values(), *snapshot.others.values()]


def _foreign_advice(report: MemberStatus, main: MemberStatus) -> str:
    if report.status.cluster == main.status.cluster:
        what = "it was removed from this cluster and still runs"
    else:
        what = f"it is in another cluster (id {report.status.cluster:x}, this one is {main.status.cluster:x})"
    return f"{what}: if it is to join, stop it and delete its data; the next run adds it, and says how to start it"


def _doubt(snapshot: ClusterSnapshot, main: MemberStatus, names: Mapping[int, str], entries: Sequence[Entry]) -> str:
    """Return the ``doubt`` of :class:`MemberTable`."""
    inside = [report for report in _all_reports(snapshot) if report.members]
    voters = [entry for entry in entries if entry.voter]
    if not any(report.proven for report in inside):
        running = sum(1 for entry in voters if entry.state == RUNS)
        return f"no request passes through etcd's log: {running} of {len(voters)} voters answer, and most have to agree"
    damaged = _alarmed("CORRUPT", main, names)
    if damaged:
        return f"the data of {damaged} differs from that of the others (CORRUPT), so nobody joins or leaves"
    for report in inside:
        if [one.id for one in report.members] != [one.id for one in main.members]:
            return f"{names[report.status.member]} and {names[main.status.member]} list different members"
    return ""
