# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses a module's result into typed, validated data that the rest of the report package can rely on."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, NamedTuple

from ...module_utils._drivers.redis_cluster.shards import SLOT_COUNT, slot_set
from ...module_utils._model.member_table import RUNS, UNSTARTED
from ...module_utils._model.names import abbreviate_names, natural_sorted
from ...module_utils._model.reasons import Operation, Role
from ...module_utils._results.operations import VerbForms, verb_for_action

BOTH, ONE_END, NONE, UNKNOWN = "both", "one", "none", "unknown"
UNDER_WAY = "under way"
"""The ``detail`` of a change that has begun and is not finished."""


class ActionRow(NamedTuple):
    """One action in a result: planned, done or refused."""

    action: str
    node: str
    observer: str = ""
    reason: str = ""
    operation: str = ""
    detail: str = ""

    @property
    def verb(self) -> VerbForms:
        return verb_for_action(self.action, self.operation)


@dataclass(frozen=True)
class EventRow:
    """One event in a result.

    ``time``: when the event happened; empty unless the run is a loop.
    ``run``: for an event read from the state directory, the run that recorded it.
    """

    event: str
    node: str
    reason: str
    time: str = ""
    run: str = ""
    operation: str = ""


@dataclass(frozen=True)
class ExplanationRow:
    """One line of the report on a single node. ``good`` is True if healthy, False for a problem, None if neutral."""

    part: str
    text: str
    good: bool | None = None


@dataclass(frozen=True)
class Member:
    """One entry of ``table.members`` in a result. An unknown value is empty or None."""

    name: str
    display_name: str
    id: str
    role: str
    state: str
    votes: bool
    version: str
    endpoint: str
    db_size: int | None
    raft_term: int | None
    raft_index: int | None
    lag: int | None
    holds: Mapping[str, int] | None
    memory_used: int | None
    memory_limit: int | None
    link: str
    refuses_clients: bool


class OkToStopEntry(NamedTuple):
    """Whether one member is safe to stop (``ok_to_stop``). If not, ``reason`` and ``detail`` give the first cause."""

    ok: bool
    reason: str
    detail: str
    maintenance_until: str


@dataclass(frozen=True)
class Shard:
    """One shard from ``table.shards`` in a result. ``slots`` is a bit mask of the shard's hash slots."""

    primary: str
    replicas: tuple[str, ...]
    synced_replicas: tuple[str, ...]
    slots: int


@dataclass(frozen=True)
class MemberList:
    """The cluster's member list (``table`` in a result).

    ``tolerance``: how many more voting members can fail; negative if quorum is lost.
    """

    system: str
    leader: str
    quorum: int
    tolerance: int
    members: tuple[Member, ...]
    shards: tuple[Shard, ...] = ()

    @property
    def is_sharded(self) -> bool:
        return any(member.role in (Role.PRIMARY, Role.REPLICA) for member in self.members)

    def shard_index(self, member: Member) -> int | None:
        """Return the index in ``shards`` of the member's shard, or None if no listed shard contains the member."""
        return next((n for n, one in enumerate(self.shards) if member.name in (one.primary, *one.replicas)), None)

    @property
    def voters(self) -> list[Member]:
        return [member for member in self.members if member.votes]

    @property
    def running_voter_count(self) -> int:
        """The number of running voters."""
        return sum(member.state == RUNS for member in self.voters)


@dataclass(frozen=True)
class TopologyResult:
    """The parsed result of one run for one topology. Most fields mirror the result keys.

    ``failure``: the run's error message, or empty.
    ``failed_on``: the values of the option ``fail_on`` that made the run fail.
    ``status``: the status of the discovery; empty if there is no result.
    ``verdict``: the cluster's health; empty if the run did not read the cluster.
    ``plan``, ``connected``, ``pruned``: the result keys of these names; None if absent.
    ``done``: the changes that the run made, or would make in check mode.
    ``keeps_table``: whether the cluster has a member list, as etcd does, instead of links between nodes.
    ``table``: the member list; None if it was not read.

    These fields come from the stored state:
    ``state_location``: where the state is; empty if it does not last. ``scheduled``: when a schedule last used it.
    ``missing_since``: when each member disappeared from the source.
    ``paused``: the current pause; None if unknown.
    ``changed``: the time of the last change.
    ``changes``: the recent changes of all runs.
    ``changing``: the run that is changing the cluster now.
    """

    topology: str
    time: str = ""
    failure: str = ""
    failed_on: tuple[str, ...] = ()
    host_unreachable: bool = False
    status: str = ""
    verdict: str = ""
    reasons: tuple[str, ...] = ()
    converged: bool = False
    desired: frozenset[str] = frozenset()
    not_ready: frozenset[str] = frozenset()
    members: frozenset[str] = frozenset()
    views: Mapping[str, frozenset[str]] = field(default_factory=dict)
    islands: tuple[tuple[str, ...], ...] = ()
    unreachable: Mapping[str, str] = field(default_factory=dict)
    refused: tuple[ActionRow, ...] = ()
    plan: tuple[ActionRow, ...] | None = None
    connected: tuple[ActionRow, ...] | None = None
    pruned: tuple[ActionRow, ...] | None = None
    events: tuple[EventRow, ...] = ()
    missing_since: Mapping[str, str] = field(default_factory=dict)
    removable: tuple[str, ...] = ()
    state_location: str = ""
    scheduled: str = ""
    paused: str | None = None
    changed: str = ""
    changes: tuple[EventRow, ...] = ()
    changing: str = ""
    story: tuple[ExplanationRow, ...] = ()
    knows_node: bool = False
    diagram: tuple[str, ...] = ()
    keeps_table: bool = False
    table: MemberList | None = None
    done: tuple[ActionRow, ...] = ()
    failed_connects: frozenset[str] = frozenset()
    ok_to_stop: Mapping[str, OkToStopEntry] = field(default_factory=dict)

    @cached_property
    def _display_names(self) -> Mapping[str, str]:
        return {member.name: member.display_name for member in self.table.members} if self.table else {}

    def display_name(self, name: str) -> str:
        return self._display_names.get(name, name)

    def abbreviate_display_names(self, names: Iterable[str]) -> str:
        """List the first display names, and count the others."""
        return abbreviate_names(map(self.display_name, names))

    @cached_property
    def desired_nodes_outside_cluster(self) -> tuple[str, ...]:
        """The nodes that the source lists but that are not in the member list or the largest connected group."""
        inside = self._display_names if self.table else self.islands[0] if self.islands else ()
        return natural_sorted(self.desired.difference(inside))

    @cached_property
    def unresponsive_nodes_without_links(self) -> tuple[str, ...]:
        """The nodes that did not respond and that no responding member lists as a peer."""
        placed = frozenset(name for island in self.islands for name in island)
        return natural_sorted((self.desired | self.members) - placed)

    @cached_property
    def ordered_nodes(self) -> tuple[str, ...]:
        """All nodes, ordered so that connected nodes are adjacent. The status page numbers them in this order."""
        return (*(name for island in self.islands for name in island), *self.unresponsive_nodes_without_links)

    @cached_property
    def missing_peers(self) -> Mapping[str, frozenset[str]]:
        """Map each desired node that responded to the other desired nodes that it is not connected to, if any."""
        pairs = ((name, self.desired - self.views[name] - {name}) for name in self.desired if name in self.views)
        return {name: lacks for name, lacks in pairs if lacks}

    def link_state(self, one: str, other: str) -> str:
        """Return the state of the link between two nodes, judging only by the nodes that responded.

        The state is BOTH if each of them reports the link, ONE_END if they disagree, and NONE if the link is not
        reported. It is UNKNOWN if neither node responded.
        """
        listed = [b in self.views[a] for a, b in ((one, other), (other, one)) if a in self.views]
        if not listed:
            return UNKNOWN
        if all(listed):
            return BOTH
        return ONE_END if any(listed) else NONE

    def iter_missing_links(self, among: Collection[str] | None = None) -> Iterator[tuple[str, str]]:
        """Yield each pair of desired nodes in which a responding node reports no link to the other.

        :param among: the nodes to consider; by default, all desired nodes.
        """
        counted = self.desired if among is None else self.desired.intersection(among)
        for one in counted & self.missing_peers.keys():
            for other in self.missing_peers[one] & counted:
                if one < other or one not in self.missing_peers.get(other, ()):
                    yield one, other

    @cached_property
    def missing_links(self) -> int | None:
        """The number of missing links; None if it is unknown which nodes are desired, or no member answered."""
        return sum(1 for _link in self.iter_missing_links()) if self.views and self.has_desired_nodes else None

    @cached_property
    def undesired_members(self) -> frozenset[str]:
        """The members that the source does not list. Empty if the discovery failed."""
        return self.members - self.desired if self.has_desired_nodes else frozenset()

    @property
    def has_desired_nodes(self) -> bool:
        return self.status in ("complete", "partial")

    @property
    def has_queried_members(self) -> bool:
        """Whether the run got as far as querying the cluster, and found a member or an unreachable node."""
        return bool(self.members or self.unreachable)


def parse_result(topology: str, result: Any, failure: str = "") -> TopologyResult:
    """Parse one topology's result.

    :param result: the result of ``membership`` or ``membership_info``, or of an earlier task that failed.
    :param failure: why the run failed, if the result does not say.
    """
    raw = result if isinstance(result, Mapping) and not result.get("skipped") else {}
    unreachable = _as_string_dict(raw.get("unreachable_nodes"))
    desired, members = frozenset(_as_string_list(raw.get("desired"))), frozenset(_as_string_list(raw.get("members")))
    views = {name: frozenset(_as_string_list(peers)) for name, peers in _as_dict(raw.get("views")).items()}
    # A large cluster's result omits complete views. Restore them for each desired member that is not unreachable.
    for name in desired & members - views.keys() - unreachable.keys():
        views[name] = members - {name}
    table, memory = _parse_member_list(_as_dict(raw.get("table"))), _as_dict(raw.get("memory"))
    return TopologyResult(
        topology=topology,
        time=_as_string(raw.get("time")),
        failure=_failure_message(raw, failure).removeprefix(f"topology {topology!r}: "),
        failed_on=tuple(_as_string_list(raw.get("failed_on"))),
        host_unreachable=raw.get("unreachable") is True,
        status=_as_string(raw.get("status")),
        verdict=_as_string(raw.get("verdict")),
        reasons=tuple(_as_string_list(raw.get("reasons"))),
        converged=raw.get("converged") is True,
        desired=desired,
        not_ready=frozenset(_as_string_list(raw.get("not_ready"))),
        members=members,
        views=views,
        islands=tuple(
            sorted(
                (natural_sorted(_as_string_list(island)) for island in _as_list(raw.get("islands")) if island),
                key=_largest_group_first_sort_key,
            )
        ),
        unreachable=unreachable,
        refused=tuple(_parse_refusals(raw)),
        plan=tuple(_action_rows(raw["plan"])) if "plan" in raw else None,
        connected=tuple(_action_rows(raw["connected"], "connect")) if "connected" in raw else None,
        pruned=tuple(_action_rows(raw["pruned"], "prune")) if "pruned" in raw else None,
        events=tuple(_parse_events(raw.get("events"))),
        missing_since=_as_string_dict(memory.get("missing")),
        paused=_as_string(memory.get("paused")) if "memory" in raw else None,
        changed=_as_string(memory.get("changed")),
        removable=tuple(_as_string_list(raw.get("removable"))),
        state_location=_as_string(memory.get("location")) if memory.get("lasts") else "",
        scheduled=_as_string(memory.get("scheduled")),
        changes=tuple(_parse_events(raw.get("changes"))),
        changing=_as_string(raw.get("changing")),
        story=tuple(_explanation_rows(_as_dict(raw.get("story")).get("lines"))),
        keeps_table=raw.get("keeps_table") is True or table is not None,
        table=table,
        done=tuple(_parse_finished_actions(raw)),
        failed_connects=frozenset(
            _as_string(step.get("node"))
            for step in map(_as_dict, _as_list(raw.get("steps")))
            if (step.get("verb"), step.get("state")) == ("connect", "failed")
        ),
        diagram=tuple(map(_as_string, _as_list(raw.get("picture")))),
        knows_node=bool(_as_dict(raw.get("story")).get("nodes")),
        ok_to_stop={
            name: _parse_ok_to_stop_entry(_as_dict(one)) for name, one in _as_dict(raw.get("ok_to_stop")).items()
        },
    )


def _parse_ok_to_stop_entry(raw: Mapping[str, Any]) -> OkToStopEntry:
    first = _as_dict(next(iter(_as_list(raw.get("reasons"))), None))
    texts = (first.get("reason"), first.get("detail"), raw.get("maintenance_until"))
    return OkToStopEntry(raw.get("ok") is True, *map(_as_string, texts))


def latest_results_by_name(results: Sequence[TopologyResult]) -> list[TopologyResult]:
    """Return the last result of each topology, sorted naturally by name."""
    latest = {topology_result.topology: topology_result for topology_result in results}
    return [latest[name] for name in natural_sorted(latest)]


def _largest_group_first_sort_key(island: Sequence[str]) -> int:
    return -len(island)


def _failure_message(raw: Mapping[str, Any], failure: str) -> str:
    if raw.get("unreachable") is True or raw.get("failed") is True or _failure_was_suppressed(raw):
        return _as_string(raw.get("msg")) or failure or "the run failed without a reason"
    if not raw:
        return failure or "there is no result"
    return failure


def _failure_was_suppressed(raw: Mapping[str, Any]) -> bool:
    """Whether the run failed but ``failed_when`` hid the failure from Ansible, leaving only the report to show it."""
    # A module that ended without a result may have no message.
    return raw.get("failed_when_result") is False and bool(
        raw.get("msg") or raw.get("failed_when_suppressed_exception")
    )


def _action_rows(value: Any, action: str = "") -> Iterator[ActionRow]:
    return (_parse_action_row(line, action) for line in _as_list(value) if isinstance(line, Mapping))


def _parse_action_row(line: Mapping[str, Any], action: str) -> ActionRow:
    kind = action or _as_string(line.get("action"))
    return ActionRow(kind, *(_as_string(line.get(key)) for key in ("node", "observer", "reason", "operation")))


def _parse_refusals(raw: Mapping[str, Any]) -> Iterator[ActionRow]:
    details = {
        (_as_string(cause.get("action")), _as_string(cause.get("reason")), node): _as_string(cause.get("detail"))
        for cause in map(_as_dict, _as_list(raw.get("refusal_causes")))
        for node in _as_string_list(cause.get("nodes"))
    }
    for row in _action_rows(raw.get("refused")):
        yield row._replace(detail=details.get((row.action, row.reason, row.node), ""))


def _parse_finished_actions(raw: Mapping[str, Any]) -> Iterator[ActionRow]:
    """Yield a row for each change that the run made.

    Finished membership operations, such as adding a learner, come first. Connects and prunes that have no finished
    operation follow.
    """
    changes = [*_action_rows(raw.get("connected"), "connect"), *_action_rows(raw.get("pruned"), "prune")]
    changed = {(row.action, row.node) for row in changes}
    finished: dict[ActionRow, None] = {}
    begun = {}
    for step in map(_as_dict, _as_list(raw.get("steps"))):
        row = _parse_action_row(step, _as_string(step.get("verb")))._replace(reason="")
        if row.operation and (row.action, row.node) in changed:
            # A learner is in the table at once, although its step stays pending until it has a vote.
            is_added = step.get("state") == "pending" and row.operation == Operation.ADD_LEARNER
            if is_added or step.get("state") in ("done", "planned"):
                finished[row] = None
            elif step.get("state") == "pending":
                begun[row.action, row.node] = row._replace(detail=UNDER_WAY)
    yield from finished
    changed -= {(row.action, row.node) for row in finished}
    yield from (begun.get((row.action, row.node), row) for row in changes if (row.action, row.node) in changed)


def _parse_events(value: Any) -> Iterator[EventRow]:
    for event in _as_list(value):
        if isinstance(event, Mapping):
            yield EventRow(
                *(_as_string(event.get(key)) for key in ("event", "node", "reason", "time", "run", "operation"))
            )


def _parse_member_list(raw: Mapping[str, Any]) -> MemberList | None:
    quorum, tolerance = _as_int_or_none(raw.get("quorum")), _as_int_or_none(raw.get("tolerance"))
    if quorum is None or tolerance is None:
        return None
    members = [_parse_member(_as_dict(member)) for member in _as_list(raw.get("members"))]
    place = {name: number for number, name in enumerate(natural_sorted(member.display_name for member in members))}
    members.sort(key=lambda member: place[member.display_name])
    shards = tuple(_parse_shard(_as_dict(shard)) for shard in _as_list(raw.get("shards")))
    # Each primary is followed by its replicas.
    order = {name: (n, name != one.primary) for n, one in enumerate(shards) for name in (one.primary, *one.replicas)}
    members.sort(key=lambda member: order.get(member.name, (len(shards), False)))
    system, leader = _as_string(raw.get("system")), _as_string(raw.get("leader"))
    return MemberList(system, leader, quorum, tolerance, tuple(members), shards)


def _parse_shard(raw: Mapping[str, Any]) -> Shard:
    bounds = [[_as_int_or_none(bound) or 0 for bound in _as_list(pair)] for pair in _as_list(raw.get("slots"))]
    ranges = [(pair[0], pair[1]) for pair in bounds if len(pair) == 2 and 0 <= pair[0] <= pair[1] < SLOT_COUNT]
    replicas, synced = (tuple(map(_as_string, _as_list(raw.get(key)))) for key in ("replicas", "synced_replicas"))
    return Shard(_as_string(raw.get("primary")), replicas, synced, slot_set(ranges))


def _parse_member(raw: Mapping[str, Any]) -> Member:
    name, holds = _as_string(raw.get("name")), raw.get("holds")
    return Member(
        name=name,
        # A member has no name of its own before its first start.
        display_name=name if raw.get("state") == UNSTARTED else _as_string(raw.get("display_name")) or name,
        id=_as_string(raw.get("id")),
        role=_as_string(raw.get("role")),
        state=_as_string(raw.get("state")),
        votes=raw.get("voter") is True,
        version=_as_string(raw.get("version")),
        endpoint=_as_string(raw.get("endpoint")),
        db_size=_as_int_or_none(raw.get("db_size")),
        raft_term=_as_int_or_none(raw.get("raft_term")),
        raft_index=_as_int_or_none(raw.get("raft_index")),
        memory_used=_as_int_or_none(raw.get("memory_used")),
        memory_limit=_as_int_or_none(raw.get("memory_limit")),
        link=_as_string(raw.get("link")),
        refuses_clients=raw.get("serving") is False,
        lag=_as_int_or_none(raw.get("lag")),
        holds=None
        if holds is None
        else {kind: _as_int_or_none(number) or 0 for kind, number in _as_dict(holds).items()},
    )


def _explanation_rows(value: Any) -> Iterator[ExplanationRow]:
    for line in _as_list(value):
        if isinstance(line, Mapping):
            good = line.get("good")
            yield ExplanationRow(
                _as_string(line.get("part")), _as_string(line.get("text")), good if isinstance(good, bool) else None
            )


def _as_list(value: Any) -> Sequence[Any]:
    return value if isinstance(value, (list, tuple)) else ()


def _as_dict(value: Any) -> dict[str, Any]:
    return {str(key): item for key, item in value.items()} if isinstance(value, Mapping) else {}


def _as_string_list(value: Any) -> list[str]:
    return [str(item) for item in _as_list(value)]


def _as_string_dict(value: Any) -> dict[str, str]:
    return {key: _as_string(item) for key, item in _as_dict(value).items()}


def _as_int_or_none(value: Any) -> int | None:
    return value if isinstance(value, int) and not isinstance(value, bool) else None


def _as_string(value: Any) -> str:
    return "" if value is None else str(value)
