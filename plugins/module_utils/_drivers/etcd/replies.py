# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses and validates the replies of etcd's JSON gateway, in which 64-bit numbers are strings. No I/O.

Ids are returned in hexadecimal, as ``etcdctl`` shows and takes them.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

from ..._model.member_table import MemberDetails
from ..tables.member_lists import ClusterSnapshot, Member, MemberReport
from .settings import MemberSettings, parse_quota

_ACTIVE_PEER_METRIC = re.compile(r'\netcd_network_active_peers\{[^}]*Remote="([0-9a-f]{1,16})"[^}]*\} [1-9]')
"""The gauge can exceed 1: when a member applies a snapshot, a peer that it is stopping can be counted as active too."""
_MAX_MEMBERS = 1000
_VERSION = re.compile(r"[0-9.]{1,16}")


class Status(NamedTuple):
    """The reply to ``maintenance/status``.

    ``leader``: None if the member knows no leader.
    ``applied_index``: the last log entry that the member has applied to its database.
    ``revision``: the revision of that database.
    """

    member: str
    cluster: str
    leader: str | None
    learner: bool
    details: MemberDetails
    applied_index: int
    settings: MemberSettings
    revision: int


class Alarm(NamedTuple):
    """An alarm, such as NOSPACE or CORRUPT. ``member``: the affected member's id, or 0 if it is unknown."""

    kind: str
    member: str


@dataclass(frozen=True)
class MemberStatus(MemberReport):
    """The status that one etcd member reported.

    ``members``: the member list; empty for a learner.
    ``proven``: whether the member has just committed a request through Raft, which proves that it has a quorum.
    ``alarms``: the alarms of all members, as returned by that request.
    ``applied_index``, ``revision``: as in :class:`Status`.
    ``has_diverged``: whether its revision was lower than the revision that another member had reported before.
    """

    alarms: frozenset[Alarm] = frozenset()
    settings: MemberSettings = MemberSettings()  # noqa: RUF009 - it is immutable
    applied_index: int = 0
    revision: int = 0
    has_diverged: bool = False


type Snapshot = ClusterSnapshot[MemberStatus]


def parse_status(reply: Mapping[str, Any]) -> Status:
    """Parse the reply to ``maintenance/status``.

    :raises ValueError: the reply is malformed.
    """
    header = reply.get("header")
    if not isinstance(header, Mapping):
        raise ValueError("the status has no header")
    leader = _parse_id(reply.get("leader", 0))
    figures = {key: _parse_number(reply[key]) for key in ("dbSize", "raftTerm", "raftIndex") if key in reply}
    details = MemberDetails(
        version=str(reply.get("version", "")) or None,
        raft_index=figures.get("raftIndex"),
        extra={"db_size": figures.get("dbSize"), "raft_term": figures.get("raftTerm")},
    )
    member, cluster = _parse_id(header["member_id"]), _parse_id(header["cluster_id"])
    applied = _parse_number(reply.get("raftAppliedIndex", 0))
    downgrade = reply.get("downgradeInfo")
    target = str(downgrade.get("targetVersion")) if isinstance(downgrade, Mapping) and downgrade.get("enabled") else ""
    settings = MemberSettings(parse_quota(reply.get("dbSizeQuota")), None, target if _VERSION.fullmatch(target) else "")
    is_learner = bool(reply.get("isLearner"))
    revision = _parse_number(header.get("revision", 0))
    return Status(member, cluster, None if leader == "0" else leader, is_learner, details, applied, settings, revision)


def parse_member_list(reply: Mapping[str, Any]) -> tuple[Member, ...]:
    """Parse the reply to ``cluster/member/list`` into members sorted by id.

    :raises ValueError: the reply is malformed.
    """
    members = reply.get("members")
    if not isinstance(members, list) or not 0 < len(members) <= _MAX_MEMBERS:
        raise ValueError("the member list is empty or too long")
    return tuple(sorted(map(_parse_member, members), key=lambda member: int(member.id, 16)))


def parse_alarms(reply: Mapping[str, Any]) -> frozenset[Alarm]:
    """Parse the reply to ``maintenance/alarm``.

    :raises ValueError: the reply is malformed.
    """
    alarms = reply.get("alarms", [])
    if not isinstance(alarms, list) or not all(isinstance(alarm, Mapping) for alarm in alarms):
        raise ValueError("the alarms are not a list")
    return frozenset(Alarm(str(alarm.get("alarm", "")), _parse_id(alarm.get("memberID", 0))) for alarm in alarms)


def parse_connected_peers(metrics: str) -> frozenset[str]:
    """Return the ids of the peers that a member is connected to, according to its metrics.

    The metrics omit a peer as soon as it is killed. They also omit a peer that does not listen at its registered peer
    URL. A frozen peer is omitted after 5 s on etcd 3.4.23, but on 3.5.30 only when its TCP connections fail.
    """
    return frozenset(f"{int(remote, 16):x}" for remote in _ACTIVE_PEER_METRIC.findall(metrics))


def _parse_member(member: Any) -> Member:
    if not isinstance(member, dict):
        raise ValueError("an entry of the member list is not a JSON object")
    return Member(
        _parse_id(member.get("ID")),
        str(member.get("name", "")),
        _parse_urls(member.get("peerURLs", [])),
        _parse_urls(member.get("clientURLs", [])),
        voter=not member.get("isLearner"),
        started=bool(member.get("name")),
        awaits_vote=bool(member.get("isLearner")),
    )


def _parse_urls(value: Any) -> tuple[str, ...]:
    if not isinstance(value, list) or not all(isinstance(item, str) for item in value):
        raise ValueError("a member's URLs are not a list of strings")
    return tuple(value)


def id_to_decimal(member_id: str) -> str:
    """Convert a hexadecimal member id to decimal, the form that etcd's JSON gateway expects."""
    return str(int(member_id, 16))


def _parse_id(value: Any) -> str:
    return f"{_parse_number(value):x}"


def _parse_number(value: Any) -> int:
    number = int(value) if isinstance(value, (int, str)) and not isinstance(value, bool) else -1
    if not 0 <= number < 1 << 64:
        raise ValueError(f"{value!r} is not an unsigned 64-bit number")
    return number
