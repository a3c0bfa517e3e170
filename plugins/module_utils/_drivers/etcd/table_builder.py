# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds etcd's alarms and advice to a member table. No I/O."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Iterator, Mapping, Optional, Sequence

from ..._model.addresses import canonical
from ..._model.member_table import UNSTARTED, Entry, MemberTable
from ..common.member_lists import ClusterSnapshot, Member, MemberReport, hosts_in, voters_text
from .replies import Alarm

_TRIED = ("3.4.", "3.5.")


@dataclass(frozen=True)
class MemberStatus(MemberReport):
    """What one member reported. A learner reports no ``members``.

    It is ``proven`` if a request passed through the Raft log. That request returns the ``alarms`` of all members.
    """

    alarms: frozenset[Alarm] = frozenset()


Snapshot = ClusterSnapshot[MemberStatus]


def annotated(table: MemberTable, snapshot: Snapshot) -> MemberTable:
    """Return the table with etcd's doubts and notes, and with advice for unstarted members and foreign nodes."""
    members = snapshot.main.members
    return replace(
        table,
        entries=tuple(_with_start(entry, member, snapshot) for entry, member in zip(table.entries, members)),
        doubt=_doubt(table, snapshot),
        strangers={name: _foreign_advice(report, snapshot.main) for name, report in snapshot.strangers.items()},
        note="; ".join(filter(None, [_untried(snapshot), *_not_lost(snapshot), _no_space(snapshot)])),
    )


def _doubt(table: MemberTable, snapshot: Snapshot) -> str:
    if not any(report.proven for report in snapshot.responding.values()):
        return f"no request passes through etcd's log: {voters_text(table.entries)}"
    damaged = _alarmed("CORRUPT", snapshot)
    if damaged:
        return f"the data of {damaged} differs from that of the others (CORRUPT), so nobody joins or leaves"
    return table.doubt


def _untried(snapshot: Snapshot) -> str:
    for report in snapshot.responding.values():
        version = report.details.version
        if version and not version.startswith(_TRIED):
            return f"a member runs etcd {version}, with which this driver was never tried (it was with 3.4 and 3.5)"
    return ""


def _not_lost(snapshot: Snapshot) -> Iterator[str]:
    """Yield a note on each id in ``lost`` that is unknown, or whose member responds and would be removed once down."""
    unknown = sorted(snapshot.lost - snapshot.main.ids)
    if unknown:
        yield f"driver_config.lost: no member has the id {', '.join(unknown)}, so take it out"
    for number in sorted(snapshot.lost & snapshot.responding.keys()):
        name = snapshot.names[number]
        yield f"driver_config.lost: {name} answers, so take {number} out: else it goes once it is down"


def _no_space(snapshot: Snapshot) -> str:
    full = _alarmed("NOSPACE", snapshot)
    way = "compact and defragment it, and then run etcdctl alarm disarm"
    return f"etcd takes no writes, since the database of {full} has reached its quota (NOSPACE): {way}" if full else ""


def _alarmed(kind: str, snapshot: Snapshot) -> str:
    """Name the members that have an alarm of this kind."""
    alarms = snapshot.main.alarms
    return ", ".join(sorted(snapshot.names.get(alarm.member, "a member") for alarm in alarms if alarm.kind == kind))


def _foreign_advice(report: MemberStatus, main: MemberStatus) -> str:
    if report.cluster == main.cluster:
        what = "it was removed from this cluster and still runs"
    else:
        what = f"it is in another cluster (id {report.cluster}, this one is {main.cluster})"
    return f"{what}: if it is to join, stop it and delete its data; the next run adds it, and says how to start it"


def _with_start(entry: Entry, member: Member, snapshot: Snapshot) -> Entry:
    if entry.state != UNSTARTED or not member.peers:
        return entry
    start = start_of(snapshot.main.members, member.peers[0], entry.name, snapshot.ports_of(entry.name).client)
    return entry._replace(todo=start_advice(start), start=tuple(start.items()))


def peer_url_of(members: Sequence[Member], host: str, port: int) -> str:
    """Return the peer URL of a new member. It uses https if any member does: a mix means a migration to https."""
    is_encrypted = any(url.startswith("https:") for member in members if member.name for url in member.peers)
    return f"{'https' if is_encrypted else 'http'}://{f'[{host}]' if ':' in host else host}:{port}"


def start_of(members: Sequence[Member], peer_url: str, name: str, client_port: Optional[int] = None) -> dict[str, str]:
    """Return the environment variables with which etcd has to be started on a newly added member."""
    others = [f"{member.name}={url}" for member in members if member.name for url in member.peers]
    host = next(iter(hosts_in([peer_url])), "")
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
