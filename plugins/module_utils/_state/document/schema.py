# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Defines the state that is stored for a topology, and converts it to and from the state file's JSON. Does no I/O.

The key ``saved`` is the time at which the file was written. A file with a newer ``version`` is rejected. A new field
needs no new version: a file without the key gives the field's default.
"""

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, fields, replace
from typing import Any, NamedTuple

from ..._model.harm import Baseline, Hold
from ..._model.member_table import DataRevision
from ..._model.nodes import DnsAnswerMetadata
from ..._model.roster import KnownMember
from ..._model.trouble import Troubles
from ..._planner.absence import PollHistory
from . import formats
from .clock import ClockReading
from .codecs import FLAG, TEXT, TEXT_SET, TIME, Codec, Document, check_number, list_of, map_of, optional
from .known_nodes import KNOWN_NODES, KnownNodes
from .records import (
    AbsenceCount,
    Backlog,
    Definition,
    HookAttempts,
    KnownCluster,
    LastMembers,
    LastVerdict,
    ListOwner,
    MaintenanceRecord,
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
from .upgrade import upgrade

VERSION = 1
_SEVERAL_KEYS = "*"
"""The key of a field whose codec writes several keys, and reads the whole document."""


class DamagedStateError(ValueError):
    """The state file is corrupt."""


class NewerVersionError(ValueError):
    """The file was written by a newer version of the collection."""


class _Declaration(NamedTuple):
    codec: Codec
    key: str
    merge: Callable[[Any, Any], Any] | None


def _stored(
    codec: Codec,
    default: Callable[[], Any],
    key: str = "",
    merge: Callable[[Any, Any], Any] | None = None,
    compare: bool = True,
) -> Any:
    """Declare a field of the state.

    :param key: the key in the document, if it is not the field's name.
    :param merge: combines the stored value with the value that this run failed to save. By default, the stored stays.
    :param compare: whether two states differ if this field does.
    """
    # pylint: disable-next=invalid-field-call
    return field(default_factory=default, compare=compare, metadata={_Declaration: _Declaration(codec, key, merge)})


def _optional(codec: Codec, merge: Callable[[Any, Any], Any] | None = None) -> Any:
    return _stored(optional(codec), lambda: None, merge=merge)


def _keep_both(stored: Mapping[str, Any], own: Mapping[str, Any]) -> dict[str, Any]:
    return {**stored, **own}


def _keep_latest(stored: Mapping[str, float], own: Mapping[str, float]) -> dict[str, float]:
    return {name: max(at, stored.get(name, at)) for name, at in {**stored, **own}.items()}


def _prefer_own(stored: Any, own: Any) -> Any:
    return own or stored


def _prefer_stored(stored: Any, own: Any) -> Any:
    return stored or own


@dataclass
class State:
    """Everything that is stored about a topology between runs. Times are monotonic seconds, unless noted."""

    topology: str = _stored(TEXT, str)
    polls: PollHistory = _stored(formats.POLLS, PollHistory, key=_SEVERAL_KEYS)
    source: str = _stored(TEXT, str)
    """A digest of the source, driver and scope that the polls belong to."""
    longest: dict[str, DnsAnswerMetadata] = _stored(formats.ANSWERS_BY_QUERY, dict)
    """The answer with the longest TTL for each DNS query, used to detect cached answers."""
    nodes: dict[str, str | None] = _stored(map_of(optional(TEXT)), dict, merge=_keep_both)
    """The nodes that the topology claims (other topologies must not prune them), with their addresses."""
    never_read: bool = _stored(FLAG, bool)
    """Whether no run has got an answer from the cluster yet. The topology then claims nothing."""
    unlisted: dict[str, AbsenceCount] = _stored(map_of(formats.ABSENCE_COUNT), dict)
    """The claimed nodes that recent polls have omitted."""
    node_lists: list[NodeList] = _stored(list_of(formats.LIST_OF_COPY), list, merge=_prefer_stored)
    """The last list of each copy of the project."""
    removed: dict[str, Removal] = _stored(map_of(formats.REMOVAL), dict, merge=_keep_both)
    """The members that runs have removed, by their names in the source, until a list asks for them again."""

    replicas: dict[str, Replica] = _stored(map_of(formats.REPLICA), dict)
    """The pods in which loops run, by name."""
    reports: dict[str, Report] = _stored(map_of(formats.REPORT), dict)
    """The recent Kubernetes Events of a schedule with several pods."""
    members: list[str] = _stored(list_of(TEXT), list)
    """The members that the last run observed."""
    roster: dict[str, KnownMember] | None = _optional(map_of(formats.KNOWN_MEMBER))
    """The members according to the events so far."""
    roster_owner: str = _stored(TEXT, str)
    """The copy of the project that last changed the roster."""
    announced: dict[str, str] = _stored(map_of(TEXT), dict)
    """The lasting conditions, such as a failure, whose start has had its event."""
    backlog: Backlog | None = _optional(formats.BACKLOG)
    """The events for the hook ``on_event``, or None if the topology has no such hook."""
    hook_attempts: dict[str, HookAttempts] = _stored(map_of(formats.HOOK_ATTEMPTS), dict)
    """The waiting events for which the hook was started, by their IDs. The event of the latest attempt comes last."""
    schedule_hook: str = _stored(TEXT, str)
    """A digest of that hook in the last scheduled run that had one."""
    troubles: Troubles = _stored(formats.TROUBLES, Troubles)
    """The symptoms that are being timed, and the trouble that has had its event."""
    member_pods: frozenset[str] = _stored(TEXT_SET, frozenset)
    """The UIDs of the listed pods that have been members."""
    outside: dict[str, OutsideSince] = _stored(map_of(formats.OUTSIDE_SINCE), dict)
    """The listed nodes that are neither ready nor members, by their pods' UIDs or else by name."""
    last_members: LastMembers | None = _optional(formats.LAST_MEMBERS)
    """Where a read-only run finds the members while the source is down."""
    maintained: frozenset[str] = _stored(TEXT_SET, frozenset)
    """The members whose maintenance has ended since a run last compared the cluster with the roster."""
    known_nodes: KnownNodes = _stored(KNOWN_NODES, KnownNodes, key=_SEVERAL_KEYS, merge=KnownNodes.merge)
    aliases: dict[str, frozenset[str]] = _stored(map_of(TEXT_SET), dict, merge=_keep_both)
    """Maps inventory hosts, and the names that ``policy.protect`` has matched, to the names or hosts of their nodes."""
    list_owners: dict[str, ListOwner] = _stored(map_of(formats.LIST_OWNER), dict)
    """The copies of the project that have listed the members of a mesh."""
    lag_began: float | None = _optional(TIME)
    """Since when only unlisted members of a mesh respond."""
    cluster: KnownCluster | None = _optional(formats.KNOWN_CLUSTER, merge=_prefer_stored)
    """The cluster that the topology manages, if its driver can create one."""
    fork_peer: str = _stored(TEXT, str, merge=_prefer_own)
    """The listed node that has shown the members to be a fork, until it has stopped or agrees with them."""
    data_revision: DataRevision | None = _stored(optional(formats.DATA_REVISION), lambda: None)
    """The highest revision that a run has seen. It grows all the time, so a ConfigMap gets it with the next write."""
    verdict: LastVerdict | None = _optional(formats.VERDICT)

    pruned: dict[str, float] = _stored(map_of(TIME), dict, merge=_keep_latest)
    """When each node was last pruned."""
    left: dict[str, float] = _stored(formats.DEPARTURES, dict, merge=_keep_both)
    """When each node left the cluster, if no discovery has listed it since."""
    changed: float | None = _optional(TIME)
    """When a run last changed the cluster."""
    intent: PendingChange | None = _optional(formats.PENDING_CHANGE, merge=_prefer_own)
    """The last change to a member table, if it may still take effect."""
    added_members: frozenset[str] = _stored(TEXT_SET, frozenset, key="ours", merge=frozenset.union)
    """The IDs of the members that a run added and that have not started yet."""

    pause: Pause | None = _optional(formats.PAUSE)
    paused_cluster: PausedCluster | None = _optional(formats.PAUSED_CLUSTER)
    """Whose pause that is. Release 1 stores none."""
    maintenance: dict[str, MaintenanceRecord] = _stored(formats.MAINTENANCE, dict, key=_SEVERAL_KEYS)
    """The records of the members in maintenance, by name, with Unix times."""
    holds: list[Hold] = _stored(
        list_of(formats.HOLD), list, merge=lambda stored, own: list(dict.fromkeys(stored + own))
    )
    """The steps that did harm, with Unix times."""
    baseline: Baseline | None = _optional(formats.BASELINE, merge=_prefer_own)
    """What the cluster had before the last steps, with a Unix time."""

    began: float | None = _optional(TIME)
    """The time of the first run, or None if an older version of the collection created the file."""
    ran: float | None = _optional(TIME)
    """The time of the last run, whatever its outcome."""
    scheduled: float | None = _optional(TIME)
    """The time of the last scheduled run."""
    schedule_gaps: list[float] | None = _optional(list_of(formats.GAP))
    """The installed interval, or the seconds between the last scheduled runs."""
    schedule_version: str | None = _optional(TEXT)
    """The collection's version in the last scheduled run."""
    schedule_failure: ScheduleFailure | None = _optional(formats.SCHEDULE_FAILURE)
    gaps: list[float] = _stored(list_of(formats.GAP), list)
    """The seconds between the last few runs."""
    job: str = _stored(TEXT, str)
    """The ID of the one-off job that created the state, if a job did."""
    copied: str = _stored(TEXT, str)
    """A digest of the state file that was last copied into this state."""
    files: list[str] = _stored(list_of(TEXT), list)
    """The labels of the cluster files and schedules that the state belongs to. A live source stores only schedules."""
    users: list[StateUser] = _stored(list_of(formats.STATE_USER), list)
    """The cluster files and schedules that a ConfigMap belongs to (see ``ownership.py``)."""
    only_read: Definition | None = _optional(formats.DEFINITION, merge=lambda stored, own: own and stored)
    """The topology's definition, as long as all runs came from that file and only read the cluster."""
    container: dict[str, str] = _stored(map_of(TEXT), dict, compare=False)
    """The identity of the file or object to which the state was written. Earlier versions stored none."""
    saved: ClockReading | None = field(default=None, compare=False)
    """When the document was written that this state was read from."""

    @property
    def has_running_timers(self) -> bool:
        """Whether the absence of a member or of a claimed node is being counted."""
        return bool(self.polls.missing or self.unlisted)

    def reset_polls(self) -> None:
        """Discard the poll history, which restarts the absence timer of every missing member.

        Evidence that the source returns only a subset of its nodes in each answer is kept.
        """
        self.polls = PollHistory(sampled_until=self.polls.sampled_until, proof=self.polls.proof)
        self.unlisted = {}

    def without_timers(self) -> State:
        """Return a copy after :meth:`reset_polls`."""
        state = replace(self)
        state.reset_polls()
        return state

    def names_in_maintenance(self, now: float) -> frozenset[str]:
        """Return the source's names for the members that are in maintenance at the given Unix time."""
        names = self.known_nodes.source_names
        return frozenset(names.get(one.id, name) for name, one in self.maintenance.items() if one.until > now)

    def merge_unsaved_state(self, own: State) -> None:
        """Add the state that this run failed to save earlier (``own``), and restart all absence timers."""
        self.reset_polls()
        for name, declared in _DECLARATIONS.items():
            if declared.merge:
                setattr(self, name, declared.merge(getattr(self, name), getattr(own, name)))


_DECLARATIONS: Mapping[str, _Declaration] = {
    one.name: one.metadata[_Declaration] for one in fields(State) if one.metadata
}


def encode_state(state: State, now: ClockReading) -> bytes:
    """Serialise the state for the state file."""
    names = frozenset().union(*(one.names for one in state.polls.lists), *(one.names for one in state.node_lists))
    names = names.union(*(one.entries | one.names for one in state.list_owners.values()))
    names = names.union(*(one.entries for one in state.replicas.values()))
    document = Document(now.seconds, {name: number for number, name in enumerate(sorted(names))})
    content = {"version": VERSION, "saved": {"boot": now.boot, "monotonic": now.seconds, "time": now.wall}}
    for name, (codec, key, _merge) in _DECLARATIONS.items():
        value = codec.encode(getattr(state, name), document)
        content.update(value if key == _SEVERAL_KEYS else {key or name: value})
    return json.dumps(content, separators=(",", ":")).encode()


def decode_state(content: bytes, now: ClockReading) -> State:
    """Parse the content of a state file.

    :raises DamagedStateError: the content is corrupt.
    :raises NewerVersionError: a newer version of the collection wrote the file.
    """
    try:
        stored = json.loads(content)
        version = check_number(stored["version"])
    except (ValueError, TypeError, KeyError, RecursionError) as error:
        raise DamagedStateError(str(error)) from error
    if version > VERSION:
        raise NewerVersionError(f"version {version:g}")
    try:
        return _decode_state(upgrade(stored), now)
    except (ValueError, TypeError, KeyError, IndexError, AttributeError, OverflowError) as error:
        raise DamagedStateError(str(error)) from error


def _decode_state(stored: Mapping[str, Any], now: ClockReading) -> State:
    clocks = stored["saved"]
    saved = ClockReading(str(clocks["boot"]), check_number(clocks["monotonic"]), check_number(clocks["time"]))
    numbers = {str(name): number for number, name in enumerate(stored["looks"]["nodes"])}
    document, state = Document(now.seconds - now.seconds_since(saved), numbers), State(saved=saved)
    for name, (codec, key, _merge) in _DECLARATIONS.items():
        if key == _SEVERAL_KEYS:
            setattr(state, name, codec.decode(stored, document))
        elif (key or name) in stored:
            setattr(state, name, codec.decode(stored[key or name], document))
    return state
