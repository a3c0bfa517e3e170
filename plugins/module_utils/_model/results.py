# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of the modules' results, which runs write and reports read."""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple, TypedDict


class ModuleResult(NamedTuple):
    """A module's result: its keys in ``values``, and the warnings to print with it."""

    values: Mapping[str, Any]
    warnings: Sequence[str] = ()


class NodePairResult(TypedDict):
    """A connect or prune between two nodes, as listed in the result keys ``connected`` and ``pruned``."""

    observer: str | None
    node: str


class RefusalResult(TypedDict):
    node: str
    action: str | None
    operation: str | None
    reason: str


class OverrideResult(TypedDict):
    """The extra variables, as JSON text, that make one run take steps that were refused."""

    action: str | None
    reason: str
    nodes: list[str]
    gives_up: list[str]
    risks: list[str]
    variables: str


class RefusalCause(TypedDict):
    """A group of nodes whose actions were refused for the same cause, and the explanation of that cause."""

    action: str | None
    reason: str
    nodes: list[str]
    detail: str


class FindingResult(TypedDict):
    """One entry of the result key ``findings``: the fields of a ``Finding``, and its ``message`` for people."""

    code: str
    nodes: list[str]
    observer: str | None
    action: str | None
    operation: str | None
    evidence: list[str]
    cause: str
    remedy: str
    fatal: bool
    message: str
    template: str
    facts: dict[str, object]
    next_step: dict[str, object] | None


class NodeProblem(TypedDict):
    """The finding that explains a node's state."""

    code: str
    message: str


class NodeResult(TypedDict):
    """One entry of the result key ``nodes``.

    ``host``, ``pod``: the user's inventory host and the pod. The controller adds a host that the source does not name.
    ``listed``, ``member``: whether the source lists the node, and whether it is in the cluster. None if not known.
    ``state``: a ``NodeState``. ``since``: when it began, if the stored state knows.
    ``action``: what the run did or would do: connect, prune or None.
    """

    name: str
    address: str | None
    host: str | None
    pod: str | None
    listed: bool | None
    member: bool | None
    state: str
    since: str | None
    action: str | None
    problem: NodeProblem | None


class NodeTimes(NamedTuple):
    """When each node became a working member, or ceased to be one. A node is in one of the two at most."""

    joined: Mapping[str, str] = frozendict()
    lost: Mapping[str, str] = frozendict()


class PlannedAction(TypedDict):
    action: str
    operation: str | None
    node: str
    observer: str | None
    reason: str


class Step(TypedDict):
    """One action that a run performed or planned, as shown in the result.

    ``stage``: the number of the step's stage, counted from 1 across all rounds.
    ``operation``: the name of the operation on the member table, if the cluster has one.
    ``state``: done, failed, pending or unknown, or planned in check mode.
    ``progress``: the progress of a pending step.
    """

    stage: int
    verb: str
    operation: str | None
    node: str
    observer: str | None
    state: str
    reason: str
    progress: str


class RunEvent(TypedDict):
    event: str
    node: str | None
    reason: str
    observer: str | None
    operation: str | None


class VerdictEvent(RunEvent):
    """The event ``verdict_changed``, with the old and the new verdict."""

    before: str
    after: str


class TimedEvent(RunEvent):
    """An event with a timestamp. Its node is None if it concerns the whole topology or the reconcile loop."""

    time: str


class StoredEvent(TimedEvent):
    """An event that the state has recorded. ``by`` is the kind of run that caused it, or None if no run did."""

    id: str
    by: str | None


class PastEvent(TimedEvent):
    """An entry of the history. ``run`` identifies the process and host of the run that recorded it."""

    run: str
    by: str | None


class PastChange(RunEvent):
    """A change made by an earlier run. ``run`` identifies that run's process and host."""

    time: str
    run: str


class HoldResult(TypedDict):
    """A step that did harm. ``until`` is None if only a person can clear the hold."""

    action: str
    operation: str | None
    nodes: list[str]
    since: str
    until: str | None
    detail: str


class StateSummary(TypedDict):
    """The result key ``memory``: a summary of the topology's stored state.

    ``missing``: when each unlisted member went missing. ``changed``: when a run last changed the cluster.
    ``scheduled``: when a scheduled run last used the state. ``lasts``: whether later runs will find the state.
    """

    folder: str | None
    location: str | None
    lasts: bool
    scheduled: str | None
    schedule_version: str | None
    missing: dict[str, str]
    paused: str | None
    holds: list[HoldResult]
    changed: str | None


class MemberResult(TypedDict):
    """One member in the result key ``table``. The remaining keys come from ``MemberDetails`` and its ``extra``.

    ``name``: the name used in steps and events.
    ``state``: runs, silent, dead or unstarted.
    ``voter``: whether the member has a vote yet, or None in a system without votes.
    ``start``: the environment variables that an unstarted member needs in order to join.
    ``role``: the member's role, such as leader or learner.
    """

    name: str
    id: str
    state: str
    voter: bool | None
    start: dict[str, str]
    role: str
    display_name: str
    endpoint: str | None
    version: str | None
    lag: int | None
    holds: dict[str, int] | None
    db_size: int | None
    caught_up: bool | None
    weight: int | None
    pending_restart: str | None
    restart_first: bool | None
    raft_term: int | None
    raft_index: int | None
    memory_used: int | None
    memory_limit: int | None
    link: str | None
    serving: bool | None


class ShardResult(TypedDict):
    """One shard in the result key ``table``. ``slots`` has the first and the last slot of each range."""

    primary: str
    replicas: list[str]
    synced_replicas: list[str]
    slots: list[list[int]]


class MemberTableResult(TypedDict):
    """The result key ``table``. ``tolerance`` is the number of further voter failures that the cluster tolerates."""

    system: str
    leader: str | None
    quorum: int | None
    tolerance: int
    shards: list[ShardResult] | None
    members: list[MemberResult]


class Diff(TypedDict):
    before_header: str
    after_header: str
    before: str
    after: str


class CommonModuleResultKeys(TypedDict):
    """The result keys that ``membership`` and ``membership_info`` have in common."""

    nodes: list[NodeResult]
    time: str
    verdict: str | None
    verdict_reasons: list[str]
    converged: bool
    status: str
    reasons: list[str]
    desired: list[str]
    not_ready: list[str]
    members: list[str]
    missing: list[str]
    extra: list[str]
    views: dict[str, list[str]]
    islands: list[list[str]]
    refused: list[RefusalResult]
    refusal_causes: list[RefusalCause]
    removable: list[str]
    overrides: list[OverrideResult]
    unreachable_nodes: dict[str, str]
    findings: list[FindingResult]
    timings: dict[str, float]
    picture: list[str]
    keeps_table: bool
    table: MemberTableResult | None
    memory: StateSummary


class ExplanationLine(TypedDict):
    """One line of the report that explains a node's state.

    ``part``: the line's heading. ``good``: True for a healthy finding, False for a problem, None if neutral.
    """

    part: str
    text: str
    good: bool | None


class NodeExplanation(TypedDict):
    """The result key ``story``: an explanation of one node's state.

    ``nodes``: the node names that match the user's query. An explanation is given only if exactly one matches.
    """

    nodes: list[str]
    lines: list[ExplanationLine]


class StopReason(TypedDict):
    reason: str
    detail: str


class NodeIdentity(TypedDict):
    """What identifies a node's machine.

    ``names``: all names and addresses of the node.
    ``hosts``: the host at which the node is queried, and then the other hosts at which its peers reach it.
    """

    names: list[str]
    hosts: list[str]


class OkToStop(NodeIdentity):
    """Whether one member may be stopped: an entry of the result key ``ok_to_stop``.

    ``maintenance_until``: when the member's maintenance expires, if it is in maintenance.
    """

    ok: bool
    reasons: list[StopReason]
    warnings: list[str]
    maintenance_until: str | None


class SourceResult(TypedDict):
    """The result key ``source``. ``hosts`` and ``pods`` have the inventory host and the pod of each node, if known."""

    description: str
    hosts: dict[str, str]
    pods: dict[str, str]


class InfoResult(CommonModuleResultKeys):
    """The result of ``membership_info``."""

    changed: bool
    plan: list[PlannedAction]
    changes: Sequence[PastChange]
    history: Sequence[PastEvent]
    changing: str | None
    ok_to_stop: Mapping[str, OkToStop]


class Identities(TypedDict):
    """The result key ``identities``. A node that replaces a member under the same name is in both parts."""

    added: dict[str, NodeIdentity]
    removed: dict[str, NodeIdentity]


class AwaitedNode(NodeIdentity):
    """A node for which a task may wait.

    ``cause``: why the node is not a connected member. It is empty if the node is one.
    ``is_listed``: whether the source lists the node, and not as terminating.
    ``is_retired``: whether the node is not expected back, because a written list omits it or a person has removed it.
    ``is_named``: whether the run's option ``remove`` names the node.
    ``is_held_by_pause``: whether the node responds, and a pause refuses the connect that it needs.
    """

    has_address: bool
    cause: str
    is_listed: bool
    is_retired: bool
    is_named: bool
    is_held_by_pause: bool


class WaitStatus(TypedDict):
    """What a run with ``wait_timeout`` returns to the action plugin.

    ``may_lag``: whether the source may list a node later without an edit.
    ``may_clear``: whether a failure of the run is due to the source or to unresponsive nodes.
    ``pause``, ``pause_seconds``: the message about a pause, which says how to end it, and the time that it has left.
    """

    nodes: dict[str, AwaitedNode]
    may_lag: bool
    may_clear: bool
    pause: str
    pause_seconds: float


class MembershipResult(CommonModuleResultKeys):
    """The result of ``membership``."""

    changed: bool
    connected: list[NodePairResult]
    pruned: list[NodePairResult]
    steps: list[Step]
    events: Sequence[RunEvent]
    identities: Identities
    busy: str | None
    rounds: int
    unknown_names: list[str]
    waiting_events: int
    diff: Diff


class TaskResult(InfoResult, MembershipResult):
    """All keys of a registered result of either module, including the optional keys and those that Ansible adds."""

    source: SourceResult
    story: NodeExplanation
    failed_on: list[str]
    failed: bool
    unreachable: bool
    msg: str
