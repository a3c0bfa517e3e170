# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From what the members of etcd say to the table of the cluster (pure).

A member is known by its id. A desired node that answers has told its own. One that is silent is found by its address,
which may keep a member and never condemns one.
"""

from __future__ import annotations

from collections import Counter
from typing import AbstractSet, Iterable, Iterator, Mapping, NamedTuple, Optional, Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.answers import (
    Alarm,
    Listed,
    Status,
    host_of,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    ETCD,
    RUNS,
    SILENT,
    UNSTARTED,
    Entry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.names import canonical

_TRIED = ("3.4.", "3.5.")


class Said(NamedTuple):
    """What one member said. A learner gives no list. ``proven``: a request of it has passed through the log, and gave
    the ``alarms`` of all members."""

    status: Status
    members: tuple[Listed, ...]
    proven: bool
    alarms: frozenset[Alarm] = frozenset()


class World(NamedTuple):
    """All that was found out.

    ``said``: a desired node that is a member and answered -> what it said. ``others``: the same of undesired members,
    by id. ``strangers``: the same of desired nodes that are none. ``silent``: every other desired node, strangers
    included -> its host and all addresses of it.
    ``addresses``: a host in the list -> its addresses; none where its name does not resolve.
    ``connected``: a member's id -> the ids of those to which it is connected. ``lost``: the ids, in hexadecimal, of
    members whose data is gone: such a one is no desired node, whatever its address is, unless it answers.
    """

    said: Mapping[str, Said]
    others: Mapping[int, Said] = {}
    strangers: Mapping[str, Said] = {}
    silent: Mapping[str, AbstractSet[str]] = {}
    addresses: Mapping[str, AbstractSet[str]] = {}
    connected: Mapping[int, AbstractSet[int]] = {}
    lost: AbstractSet[str] = frozenset()


def main_list(said: Sequence[Said]) -> Optional[Said]:
    """The answer whose list counts: the proven one of the leader if there is one, of the cluster that has more voters
    than any other one.

    :returns: None if two clusters are equally large, or nobody gives a list.
    """
    sizes: Counter[int] = Counter()
    for one in said:
        voters = sum(1 for member in one.members if not member.learner)
        sizes[one.status.cluster] = max(sizes[one.status.cluster], voters)
    largest = sizes.most_common(2)
    if not largest or not largest[0][1] or (len(largest) == 2 and largest[0][1] == largest[1][1]):
        return None
    inside = [one for one in said if one.status.cluster == largest[0][0] and one.members]
    return max(inside, key=lambda one: (one.proven, one.status.leader == one.status.member, one.status.member))


def names_of(world: World, members: Sequence[Listed]) -> dict[int, str]:
    """From the id of each member to the name by which a plan knows it, its desired node's if it has one."""
    names = {said.status.member: name for name, said in sorted(world.said.items(), reverse=True)}
    for member in members:
        if member.id not in names and member.id not in world.others and member.hex not in world.lost:
            node = next((name for name, own in world.silent.items() if _addresses(member, world) & own), None)
            if node and node not in names.values():
                names[member.id] = node
    taken = {*world.said, *world.silent, *names.values()}
    for member in members:
        if member.id not in names:
            own = member.name or next(iter(member.hosts), member.hex)
            names[member.id] = f"{own} ({member.hex})" if own in taken else own
            taken.add(names[member.id])
    return names


def other_names(world: World, members: Sequence[Listed], names: Mapping[int, str]) -> dict[str, str]:
    """The desired nodes that are a member which a plan knows by another name -> that name. To add such a node would be
    to add the same server once more.

    :param names: see :func:`names_of`.
    """
    found = {node: names[said.status.member] for node, said in world.said.items()}
    answered = {said.status.member for said in _everyone(world)}
    for member in members:
        if member.hex not in world.lost or member.id in answered:
            # Members may share the URL for clients, such as that of a proxy.
            own = _found_at(filter(None, map(host_of, member.peers)), world)
            at_its_place = (node for node, addresses in world.silent.items() if own & addresses)
            found.update((node, names[member.id]) for node in at_its_place if node not in world.strangers)
    return {node: name for node, name in found.items() if node not in names.values()}


def table_of(world: World, main: Said, desired: AbstractSet[str]) -> MemberTable:
    """
    :param main: see :func:`main_list`.
    :param desired: the nodes that are to be members.
    """
    names = names_of(world, main.members)
    entries = tuple(
        _entry(member, names, world, main.members)._replace(may_be=_may_be(member, names, world, desired))
        for member in main.members
    )
    leader = next((said.status.leader for said in _everyone(world) if said.proven), None)
    strangers = {name: _stranger(said, main) for name, said in world.strangers.items()}
    return MemberTable(
        ETCD,
        entries,
        names.get(leader) if leader else None,
        _doubt(world, main, names, entries),
        frozenset(desired).difference(names.values(), strangers, other_names(world, main.members, names)),
        strangers,
        note="; ".join(filter(None, [_untried(world), *_not_lost(world, main, names), _no_space(main, names)])),
    )


def _untried(world: World) -> str:
    for said in _everyone(world):
        version = said.status.version
        if version and not version.startswith(_TRIED):
            return f"a member runs etcd {version}, with which this driver was never tried (it was with 3.4 and 3.5)"
    return ""


def _not_lost(world: World, main: Said, names: Mapping[int, str]) -> Iterator[str]:
    """Ids that were named as lost and are not. A member that has one would be removed as soon as it is down."""
    unknown = sorted(world.lost - {member.hex for member in main.members})
    if unknown:
        yield f"driver_config.lost: no member has the id {', '.join(unknown)}, so take it out"
    for number in sorted({said.status.member for said in _everyone(world)}):
        if f"{number:x}" in world.lost:
            yield f"driver_config.lost: {names[number]} answers, so take {number:x} out: else it goes once it is down"


def _no_space(main: Said, names: Mapping[int, str]) -> str:
    full = _alarmed("NOSPACE", main, names)
    way = "compact and defragment it, and then run etcdctl alarm disarm"
    return f"etcd takes no writes, since the database of {full} has reached its quota (NOSPACE): {way}" if full else ""


def _alarmed(kind: str, main: Said, names: Mapping[int, str]) -> str:
    """The members that have this alarm, in words."""
    return ", ".join(sorted(names.get(alarm.member, "a member") for alarm in main.alarms if alarm.kind == kind))


def _may_be(member: Listed, names: Mapping[int, str], world: World, desired: AbstractSet[str]) -> Optional[str]:
    """The desired node that gives no answer and that this undesired member could be. An address cannot tell two members
    apart, and a host without an address may be any of them."""
    if names[member.id] in desired or member.hex in world.lost:
        return None
    own = _addresses(member, world)
    is_unknown = not all(world.addresses.get(host) for host in member.hosts)
    for node, addresses in sorted(world.silent.items()):
        if own & addresses:
            return node
        if node not in names.values() and (is_unknown or not any(map(canonical, addresses))):
            return node
    return None


def peer_url_of(members: Sequence[Listed], host: str, port: int) -> str:
    """Where the others reach a new member: by https if they do so among themselves. If only some do, they are about to
    change to it."""
    is_encrypted = any(url.startswith("https:") for member in members if member.name for url in member.peers)
    return f"{'https' if is_encrypted else 'http'}://{f'[{host}]' if ':' in host else host}:{port}"


def start_of(members: Sequence[Listed], peer_url: str, name: str) -> dict[str, str]:
    """How etcd has to be started on the host of a member that was added, as the variables of its environment."""
    others = [f"{member.name}={url}" for member in members if member.name for url in member.peers]
    host = host_of(peer_url) or ""
    shown = f"[{host}]" if ":" in host else host
    # etcd listens on addresses, not on names.
    listens = shown if canonical(host) else "0.0.0.0"  # noqa: S104 - as the host's own name has it
    client = next((url for member in members for url in member.clients), "http://:2379")
    scheme, port = client.partition("://")[0], client.rpartition(":")[2].strip("/")
    return {
        "ETCD_NAME": name,
        "ETCD_LISTEN_PEER_URLS": peer_url.replace(shown, listens),
        "ETCD_LISTEN_CLIENT_URLS": f"{scheme}://{listens}:{port}",
        "ETCD_ADVERTISE_CLIENT_URLS": f"{scheme}://{shown}:{port}",
        "ETCD_INITIAL_ADVERTISE_PEER_URLS": peer_url,
        "ETCD_INITIAL_CLUSTER": ",".join([*others, f"{name}={peer_url}"]),
        "ETCD_INITIAL_CLUSTER_STATE": "existing",
    }


def in_words(start: Mapping[str, str]) -> str:
    """
    :param start: see :func:`start_of`.
    """
    options = (f"--{key[len('ETCD_') :].lower().replace('_', '-')} {value}" for key, value in start.items())
    return f"start etcd there with an empty data directory and {' '.join(options)}"


def _addresses(member: Listed, world: World) -> frozenset[str]:
    return _found_at(member.hosts, world)


def _found_at(hosts: Iterable[str], world: World) -> frozenset[str]:
    """The hosts, and the addresses of each."""
    return frozenset(place for host in hosts for place in (host, *world.addresses.get(host, ())))


def _entry(member: Listed, names: Mapping[int, str], world: World, members: Sequence[Listed]) -> Entry:
    everyone = {said.status.member: said for said in _everyone(world)}
    if member.id in everyone:
        # Who has no leader while others have one is cut off from them, and its vote does not count.
        is_cut_off = any(said.proven for said in everyone.values()) and not everyone[member.id].proven
        state = SILENT if is_cut_off and not member.learner else RUNS
    elif not member.name:
        state = UNSTARTED
    else:
        voters = {one.id for one in members if not one.learner}
        lost_by = [one for one, connected in world.connected.items() if one in voters and member.id not in connected]
        state = DEAD if 2 * len(lost_by) > len(voters) else SILENT
    hosts = tuple(member.hosts)
    start = start_of(members, member.peers[0], names[member.id]) if state == UNSTARTED and member.peers else {}
    return Entry(
        names[member.id],
        member.hex,
        state,
        (*filter(None, [member.name]), *hosts, *(url.partition("://")[2] for url in member.peers), member.hex),
        not member.learner,
        todo=in_words(start) if start else "",
        start=tuple(start.items()),
    )


def is_stranger(said: Said, main: Said) -> bool:
    """Whether it is no member of the cluster that counts. Ids are made of URLs, so that one may be in two clusters."""
    return said.status.cluster != main.status.cluster or said.status.member not in {one.id for one in main.members}


def _everyone(world: World) -> list[Said]:
    return [*world.said.values(), *world.others.values()]


def _stranger(said: Said, main: Said) -> str:
    if said.status.cluster == main.status.cluster:
        what = "it was removed from this cluster and still runs"
    else:
        what = f"it is in another cluster (id {said.status.cluster:x}, this one is {main.status.cluster:x})"
    return f"{what}: if it is to join, stop it and delete its data; the next run adds it, and says how to start it"


def _doubt(world: World, main: Said, names: Mapping[int, str], entries: Sequence[Entry]) -> str:
    """See :class:`MemberTable`."""
    inside = [said for said in _everyone(world) if said.members]
    voters = [entry for entry in entries if entry.voter]
    if not any(said.proven for said in inside):
        running = sum(1 for entry in voters if entry.state == RUNS)
        return f"no request passes through etcd's log: {running} of {len(voters)} voters answer, and most have to agree"
    damaged = _alarmed("CORRUPT", main, names)
    if damaged:
        return f"the data of {damaged} differs from that of the others (CORRUPT), so nobody joins or leaves"
    for said in inside:
        if [one.id for one in said.members] != [one.id for one in main.members]:
            return f"{names[said.status.member]} and {names[main.status.member]} list different members"
    return ""
