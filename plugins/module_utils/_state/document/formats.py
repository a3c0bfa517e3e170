# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stored form of each record in the state."""

from collections.abc import Mapping
from typing import Any

from ..._model.harm import Baseline, Hold, StepKey
from ..._model.member_table import DataRevision
from ..._model.nodes import DnsAnswerMetadata, Node
from ..._model.roster import KnownMember
from ..._model.trouble import OpenTrouble, Series, Timer, Troubles
from ..._planner.absence import MissingMember, NodeListSnapshot, OmissionOfRunningMember, PollHistory
from .codecs import (
    COUNT,
    FLAG,
    NODE_LIST,
    NUMBER,
    TEXT,
    TEXTS,
    TIME,
    Codec,
    Document,
    check_number,
    list_of,
    map_of,
    optional,
    plain,
    record,
)
from .records import (
    AbsenceCount,
    Backlog,
    Definition,
    Eviction,
    HookAttempts,
    KnownCluster,
    LastMembers,
    LastVerdict,
    ListOwner,
    MaintenanceRecord,
    MemberProcess,
    NodeList,
    OutsideSince,
    Pause,
    PausedCluster,
    PendingChange,
    Removal,
    Replica,
    Report,
    ScheduleFailure,
    StateUser,
)

_DEPARTURE_RETENTION = 7 * 86400.0
"""Seconds for which the departure of a node stays in the state file."""


def _check_port(stored: Any) -> int | None:
    port = int(check_number(stored or 0))
    return port if 0 < port < 2**16 else None


_DNS_ANSWERS = list_of(record(DnsAnswerMetadata, TEXT, TEXT, TIME, NUMBER))
_POLL_KEYS = {
    "counted": ("counted", NUMBER),
    "last": ("last", optional(TIME)),
    "answers": ("answers", _DNS_ANSWERS),
    "missing": ("missing", map_of(record(MissingMember, NUMBER, TIME, optional(FLAG)))),
    "lists": ("without", list_of(record(NodeListSnapshot, TIME, NODE_LIST))),
    "returns": ("returns", list_of(record(OmissionOfRunningMember, TEXT, TIME, TIME))),
    "sampled_until": ("sampled_until", optional(TIME)),
    "proof": ("proof", TEXT),
}


def _encode_polls(polls: PollHistory, document: Document) -> dict[str, Any]:
    looks = {key: codec.encode(getattr(polls, name), document) for name, (key, codec) in _POLL_KEYS.items()}
    omissions = {name: one.omissions for name, one in polls.missing.items()}
    return {"looks": {**looks, "nodes": list(document.numbers)}, "stops": polls.stops, "omissions": omissions}


def _decode_polls(stored: Mapping[str, Any], document: Document) -> PollHistory:
    polls = PollHistory(
        **{name: codec.decode(stored["looks"][key], document) for name, (key, codec) in _POLL_KEYS.items()},
        stops=map_of(optional(NUMBER)).decode(stored["stops"], document),
    )
    omissions = map_of(COUNT).decode(stored.get("omissions", {}), document)
    polls.missing = {name: one._replace(omissions=omissions.get(name, 1)) for name, one in polls.missing.items()}
    return polls


def _encode_maintenance(records: Mapping[str, MaintenanceRecord], _document: Document) -> dict[str, Any]:
    return {
        "maintenance": {name: one[:4] for name, one in records.items()},
        "maintenance_voters": [name for name, one in records.items() if one.voter],
        "maintenance_ready": {name: one.ready_before for name, one in records.items() if one.ready_before},
        "maintenance_not_members": {name: one.not_members for name, one in records.items()},
        "maintenance_source": {name: [one.pod, one.listed] for name, one in records.items()},
        "maintenance_rolling": {name: one.rolling for name, one in records.items() if one.rolling},
        "maintenance_process": {name: [one.run_id, one.is_restart_due] for name, one in records.items()},
    }


def _decode_maintenance(stored: Mapping[str, Any], document: Document) -> dict[str, MaintenanceRecord]:
    codec = record(
        MaintenanceRecord,
        NUMBER,
        TEXT,
        TEXT,
        TEXT,
        TEXT,
        TEXT,
        optional(TEXTS),
        FLAG,
        TEXT,
        optional(TEXT),
        FLAG,
        COUNT,
        optional(TEXTS),
    )
    sources, voters = stored.get("maintenance_source", {}), stored.get("maintenance_voters", ())
    rolling, processes = stored.get("maintenance_rolling", {}), stored.get("maintenance_process", {})
    return {
        name: codec.decode(
            [
                *one[:4],
                name,
                *sources.get(name, ("", None)),
                name in voters,
                rolling.get(name, ""),
                *processes.get(name, (None, False)),
                stored.get("maintenance_ready", {}).get(name, 0),
                stored.get("maintenance_not_members", {}).get(name),
            ],
            document,
        )
        for name, one in stored.get("maintenance", {}).items()
    }


def _encode_node(node: Node, _document: Document) -> list[Any]:
    return [node.name, node.address, node.port, node.port_is_hint, node.scheme]


def _decode_node(stored: Any, _document: Document) -> Node:
    name, address, port, is_hint, scheme = stored
    address, scheme = (str(one) if one else None for one in (address, scheme))
    return Node(str(name), address, port=_check_port(port), port_is_hint=bool(is_hint), scheme=scheme)


def _encode_departures(left: Mapping[str, float], document: Document) -> dict[str, float]:
    return {name: TIME.encode(at, document) for name, at in left.items() if document.saved - at < _DEPARTURE_RETENTION}


POLLS = Codec(_encode_polls, _decode_polls)
MAINTENANCE = Codec(_encode_maintenance, _decode_maintenance)
DEPARTURES = Codec(_encode_departures, map_of(TIME).decode)
ANSWERS_BY_QUERY = Codec(
    lambda answers, document: _DNS_ANSWERS.encode(answers.values(), document),
    lambda stored, document: {one.question: one for one in _DNS_ANSWERS.decode(stored, document)},
)
GAP = Codec(lambda seconds, _document: round(seconds, 1), NUMBER.decode)
ABSENCE_COUNT = record(AbsenceCount, COUNT, NUMBER)
BASELINE = record(
    Baseline,
    NUMBER,
    list_of(record(StepKey, TEXT, TEXT, optional(TEXT)), tuple),
    list_of(TEXTS, tuple),
    map_of(TEXT),
    map_of(TEXT),
    FLAG,
    FLAG,
    FLAG,
)
DEFINITION = record(Definition, TEXT, TEXT, TEXT)
EVICTION = record(Eviction, TEXT, NUMBER, FLAG)
HOLD = record(Hold, TEXT, TEXTS, optional(TEXT), TEXT, NUMBER, optional(NUMBER), COUNT, TEXTS)
DATA_REVISION = record(DataRevision, TEXT, COUNT, FLAG)
KNOWN_CLUSTER = record(KnownCluster, TEXT, map_of(TEXT))
LAST_MEMBERS = record(LastMembers, TEXT, list_of(Codec(_encode_node, _decode_node), tuple), NUMBER)
LIST_OF_COPY = record(NodeList, NODE_LIST, TEXT, NUMBER, TEXTS, FLAG)
LIST_OWNER = record(ListOwner, TEXT, TEXT, TEXT, NODE_LIST, NODE_LIST)
OUTSIDE_SINCE = record(OutsideSince, NUMBER, FLAG)
PAUSE = record(Pause, NUMBER, TEXT, TEXT)
PAUSED_CLUSTER = record(PausedCluster, TEXT, TEXT, TEXT, TEXT, TEXT, map_of(optional(TEXT)))
PENDING_CHANGE = record(PendingChange, TEXT, TEXT, TEXT, TIME, TEXT, TEXT)
PROCESS = record(
    MemberProcess, TEXT, plain(lambda address: str(address) if address else None), plain(_check_port), optional(NUMBER)
)
REMOVAL = record(Removal, NUMBER, TEXT, TEXT)
REPLICA = record(Replica, TEXT, TEXT, NODE_LIST, NUMBER)
REPORT = record(Report, TEXTS, NUMBER)
SCHEDULE_FAILURE = record(ScheduleFailure, TIME, TEXT)
STATE_USER = record(StateUser, TEXT, TEXT, TEXT, TEXTS, FLAG, FLAG, FLAG)
VERDICT = record(LastVerdict, TEXT, TIME)
KNOWN_MEMBER = record(KnownMember, TEXT, TEXT, FLAG)
_EVENT = plain(lambda stored: {**stored, **{key: str(stored[key]) for key in ("id", "time", "event")}})
BACKLOG = record(Backlog, TEXT, list_of(_EVENT, tuple), COUNT, TEXT, NUMBER, COUNT)
HOOK_ATTEMPTS = record(HookAttempts, COUNT, NUMBER)
_SERIES = map_of(record(Series, COUNT, NUMBER, NUMBER))
TROUBLES = record(
    Troubles,
    map_of(record(Timer, NUMBER, NUMBER, TEXT)),
    _SERIES,
    map_of(record(OpenTrouble, NUMBER, TEXTS)),
    _SERIES,
)
