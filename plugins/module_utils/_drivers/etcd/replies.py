# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses and validates the replies of etcd's JSON gateway, in which 64-bit numbers are strings. No I/O."""

from __future__ import annotations

import re
from typing import Any, Mapping, NamedTuple, Optional, Sequence

_ACTIVE = re.compile(r'^etcd_network_active_peers\{[^}]*Remote="([0-9a-f]{1,16})"[^}]*\} 1$', re.MULTILINE)
_URL = re.compile(r"https?://(?:\[(?P<v6>[0-9A-Fa-f:.]+)\]|(?P<host>[^/:\[\]]+)):[0-9]+/?")
_MOST_MEMBERS = 1000


class Status(NamedTuple):
    """The reply to ``maintenance/status``. ``leader`` is None if the member knows no leader. ``raft_index`` is the last
    entry of the Raft log that it knows to be committed."""

    member: int
    cluster: int
    leader: Optional[int]
    learner: bool
    version: str = ""
    db_size: Optional[int] = None
    raft_term: Optional[int] = None
    raft_index: Optional[int] = None


class Alarm(NamedTuple):
    """An alarm, such as NOSPACE or CORRUPT. ``member``: the id of the affected member, 0 if etcd does not know it."""

    kind: str
    member: int


class Listed(NamedTuple):
    """One member in a list. One that has never started has no ``name`` and no ``clients``. ``peers`` and ``clients``
    are URLs."""

    id: int
    name: str
    peers: tuple[str, ...]
    clients: tuple[str, ...]
    learner: bool

    @property
    def hex(self) -> str:
        """Its id as ``etcdctl`` shows and takes it."""
        return f"{self.id:x}"

    @property
    def hosts(self) -> tuple[str, ...]:
        """The hosts of all its URLs, each once."""
        return tuple(dict.fromkeys(host for url in (*self.peers, *self.clients) if (host := host_of(url))))


def status_in(answer: Mapping[str, Any]) -> Status:
    """Parse the reply to ``maintenance/status``.

    :raises ValueError: the reply is malformed.
    """
    header = answer.get("header")
    if not isinstance(header, Mapping):
        raise ValueError("it has no header")
    leader, learner = _number(answer.get("leader", 0)), bool(answer.get("isLearner"))
    version = str(answer.get("version", ""))
    figures = (_number(answer[key]) if key in answer else None for key in ("dbSize", "raftTerm", "raftIndex"))
    member, cluster = _number(header["member_id"]), _number(header["cluster_id"])
    return Status(member, cluster, leader or None, learner, version, *figures)


def list_in(answer: Mapping[str, Any]) -> tuple[Listed, ...]:
    """Parse the reply to ``cluster/member/list`` into members sorted by id.

    :raises ValueError: the reply is malformed.
    """
    members = answer.get("members")
    if not isinstance(members, list) or not 0 < len(members) <= _MOST_MEMBERS:
        raise ValueError("it lists no members")
    return tuple(sorted(map(_listed, members)))


def alarms_in(answer: Mapping[str, Any]) -> frozenset[Alarm]:
    """Parse the reply to ``maintenance/alarm``.

    :raises ValueError: the reply is malformed.
    """
    alarms = answer.get("alarms", [])
    if not isinstance(alarms, list) or not all(isinstance(alarm, Mapping) for alarm in alarms):
        raise ValueError("its alarms are no list")
    return frozenset(Alarm(str(alarm.get("alarm", "")), _number(alarm.get("memberID", 0))) for alarm in alarms)


def connected_in(metrics: str) -> frozenset[int]:
    """The ids of the other members to which this one has a connection, by its metrics.

    A killed member is missing at once and a frozen one after 5 s. One that had died before this one started was never
    in it (measured on 3.4.23).
    """
    return frozenset(int(remote, 16) for remote in _ACTIVE.findall(metrics))


def host_of(url: str) -> Optional[str]:
    """Return the host of a URL, without the brackets of an IPv6 address."""
    found = _URL.fullmatch(url)
    return (found["v6"] or found["host"]) if found else None


def _listed(member: Any) -> Listed:
    if not isinstance(member, Mapping):
        raise ValueError("a member is no object")
    return Listed(
        _number(member.get("ID")),
        str(member.get("name", "")),
        _texts(member.get("peerURLs", [])),
        _texts(member.get("clientURLs", [])),
        bool(member.get("isLearner")),
    )


def _texts(value: Any) -> tuple[str, ...]:
    if not isinstance(value, Sequence) or isinstance(value, str) or not all(isinstance(item, str) for item in value):
        raise ValueError("a list of URLs is none")
    return tuple(value)


def _number(value: Any) -> int:
    number = int(value) if isinstance(value, (int, str)) and not isinstance(value, bool) else -1
    if not 0 <= number < 1 << 64:
        raise ValueError(f"{value!r} is no id")
    return number
