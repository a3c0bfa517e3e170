# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses and validates the replies of etcd's JSON gateway, in which 64-bit numbers are strings. No I/O.

Ids are returned in hexadecimal, as ``etcdctl`` shows and takes them.
"""

from __future__ import annotations

import re
from typing import Any, Mapping, NamedTuple, Optional, Sequence

from ..._model.member_table import Details
from ..common.member_lists import Member

_ACTIVE = re.compile(r'^etcd_network_active_peers\{[^}]*Remote="([0-9a-f]{1,16})"[^}]*\} 1$', re.MULTILINE)
_MOST_MEMBERS = 1000


class Status(NamedTuple):
    """The reply to ``maintenance/status``. ``leader`` is None if the member knows no leader."""

    member: str
    cluster: str
    leader: Optional[str]
    learner: bool
    details: Details


class Alarm(NamedTuple):
    """An alarm, such as NOSPACE or CORRUPT. ``member``: the id of the affected member, 0 if etcd does not know it."""

    kind: str
    member: str


def status_in(answer: Mapping[str, Any]) -> Status:
    """Parse the reply to ``maintenance/status``.

    :raises ValueError: the reply is malformed.
    """
    header = answer.get("header")
    if not isinstance(header, Mapping):
        raise ValueError("it has no header")
    leader = _id(answer.get("leader", 0))
    figures = {key: _number(answer[key]) for key in ("dbSize", "raftTerm", "raftIndex") if key in answer}
    details = Details(
        version=str(answer.get("version", "")) or None,
        db_size=figures.get("dbSize"),
        raft_term=figures.get("raftTerm"),
        raft_index=figures.get("raftIndex"),
    )
    member, cluster = _id(header["member_id"]), _id(header["cluster_id"])
    return Status(member, cluster, None if leader == "0" else leader, bool(answer.get("isLearner")), details)


def list_in(answer: Mapping[str, Any]) -> tuple[Member, ...]:
    """Parse the reply to ``cluster/member/list`` into members sorted by id.

    :raises ValueError: the reply is malformed.
    """
    members = answer.get("members")
    if not isinstance(members, list) or not 0 < len(members) <= _MOST_MEMBERS:
        raise ValueError("it lists no members")
    return tuple(sorted(map(_listed, members), key=lambda member: int(member.id, 16)))


def alarms_in(answer: Mapping[str, Any]) -> frozenset[Alarm]:
    """Parse the reply to ``maintenance/alarm``.

    :raises ValueError: the reply is malformed.
    """
    alarms = answer.get("alarms", [])
    if not isinstance(alarms, list) or not all(isinstance(alarm, Mapping) for alarm in alarms):
        raise ValueError("its alarms are no list")
    return frozenset(Alarm(str(alarm.get("alarm", "")), _id(alarm.get("memberID", 0))) for alarm in alarms)


def connected_in(metrics: str) -> frozenset[str]:
    """The ids of the other members to which this one has a connection, by its metrics.

    A killed member is missing at once and a frozen one after 5 s. One that had died before this one started was never
    in it (measured on 3.4.23).
    """
    return frozenset(f"{int(remote, 16):x}" for remote in _ACTIVE.findall(metrics))


def _listed(member: Any) -> Member:
    if not isinstance(member, Mapping):
        raise ValueError("a member is no object")
    return Member(
        _id(member.get("ID")),
        str(member.get("name", "")),
        _texts(member.get("peerURLs", [])),
        _texts(member.get("clientURLs", [])),
        voter=not member.get("isLearner"),
        started=bool(member.get("name")),
    )


def _texts(value: Any) -> tuple[str, ...]:
    if not isinstance(value, Sequence) or isinstance(value, str) or not all(isinstance(item, str) for item in value):
        raise ValueError("a list of URLs is none")
    return tuple(value)


def decimal(member_id: str) -> str:
    """Return an id as requests take it."""
    return str(int(member_id, 16))


def _id(value: Any) -> str:
    return f"{_number(value):x}"


def _number(value: Any) -> int:
    number = int(value) if isinstance(value, (int, str)) and not isinstance(value, bool) else -1
    if not 0 <= number < 1 << 64:
        raise ValueError(f"{value!r} is no id")
    return number
