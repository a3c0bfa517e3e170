# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of the modules' results, which runs write and reports read."""

from __future__ import annotations

from typing import Any, Dict, List, Mapping, NamedTuple, Optional, Sequence, TypedDict


class ModuleResult(NamedTuple):
    """A module's result: its keys in ``values``, and the warnings to print with it."""

    values: Mapping[str, Any]
    warnings: Sequence[str] = ()


class NodePairResult(TypedDict):
    """A connect or prune between two nodes, as listed in the result keys ``connected`` and ``pruned``."""

    observer: Optional[str]
    node: str


class RefusalResult(TypedDict):
    node: str
    action: Optional[str]
    operation: Optional[str]
    reason: str


class OverrideResult(TypedDict):
    """The extra variables, as JSON text, that make one run take steps that were refused."""

    action: Optional[str]
    reason: str
    nodes: List[str]
    gives_up: List[str]
    variables: str


class RefusalCause(TypedDict):
    """A group of nodes whose actions were refused for the same cause, and the explanation of that cause."""

    action: Optional[str]
    reason: str
    nodes: List[str]
    detail: str


class FindingResult(TypedDict):
    """One entry of the result key ``findings``: the fields of a ``Finding``, and its ``message`` for people."""

    code: str
    nodes: List[str]
    observer: Optional[str]
    action: Optional[str]
    operation: Optional[str]
    evidence: List[str]
    cause: str
    remedy: str
    fatal: bool
    message: str


class PlannedAction(TypedDict):
    action: str
    operation: Optional[str]
    node: str
    observer: Optional[str]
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
    operation: Optional[str]
    node: str
    observer: Optional[str]
    state: str
    reason: str
    progress: str


class RunEvent(TypedDict):
    event: str
    node: Optional[str]
    reason: str
    observer: Optional[str]
    operation: Optional[str]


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
    by: Optional[str]


class PastEvent(TimedEvent):
    """An entry of the history. ``run`` identifies the process and host of the run that recorded it."""

    run: str
    by: Optional[str]


class PastChange(RunEvent):
    """A change made by an earlier run. ``run`` identifies that run's process and host."""

    time: str
    run: str


class HoldResult(TypedDict):
    """A step that did harm. ``until`` is None if only a person can clear the hold."""

    action: str
    operation: Optional[str]
    nodes: List[str]
    since: str
    until: Optional[str]
    detail: str


class SupersededResult(TypedDict):
    """Why a run's node list is outdated.

    ``by``: the copy of the project that has the newest list. ``is_older``: whether git shows this list to be older.
    ``running``: the running members that this list omits, or None if the cluster could not be read.
    """

    by: str
    is_older: bool
    running: Optional[List[str]]


class StateSummary(TypedDict):
    """The result key ``memory``: a summary of the topology's stored state.

    ``missing``: when each unlisted member went missing. ``changed``: when a run last changed the cluster.
    ``scheduled``: when a scheduled run last used the state. ``lasts``: whether later runs will find the state.
    """

    folder: Optional[str]
    location: Optional[str]
    lasts: bool
    scheduled: Optional[str]
    schedule_version: Optional[str]
    missing: Dict[str, str]
    paused: Optional[str]
    holds: List[HoldResult]
    changed: Optional[str]
    superseded: Optional[SupersededResult]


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
    voter: Optional[bool]
    start: Dict[str, str]
    role: str
    display_name: str
    endpoint: Optional[str]
    version: Optional[str]
    lag: Optional[int]
    holds: Optional[Dict[str, int]]
    db_size: Optional[int]
    caught_up: Optional[bool]
    weight: Optional[int]
    pending_restart: Optional[str]
    restart_first: Optional[bool]
    raft_term: Optional[int]
    raft_index: Optional[int]
    memory_used: Optional[int]
    memory_limit: Optional[int]
    link: Optional[str]
    serving: Optional[bool]


class ShardResult(TypedDict):
    """One shard in the result key ``table``. ``slots`` has the first and the last slot of each range."""

    primary: str
    replicas: List[str]
    synced_replicas: List[str]
    slots: List[List[int]]


class MemberTableResult(TypedDict):
    """The result key ``table``. ``tolerance`` is the number of further voter failures that the cluster tolerates."""

    system: str
    leader: Optional[str]
    quorum: Optional[int]
    tolerance: int
    shards: Optional[List[ShardResult]]
    members: List[MemberResult]


class Diff(TypedDict):
    before_header: str
    after_header: str
    before: str
    after: str


class CommonModuleResultKeys(TypedDict):
    """The result keys that ``membership`` and ``membership_info`` have in common."""

    time: str
    verdict: Optional[str]
    verdict_reasons: List[str]
    converged: bool
    status: str
    reasons: List[str]
    desired: List[str]
    not_ready: List[str]
    members: List[str]
    missing: List[str]
    extra: List[str]
    views: Dict[str, List[str]]
    islands: List[List[str]]
    refused: List[RefusalResult]
    refusal_causes: List[RefusalCause]
    removable: List[str]
    overrides: List[OverrideResult]
    unreachable_nodes: Dict[str, str]
    findings: List[FindingResult]
    timings: Dict[str, float]
    picture: List[str]
    keeps_table: bool
    table: Optional[MemberTableResult]
    memory: StateSummary


class ExplanationLine(TypedDict):
    """One line of the report that explains a node's state.

    ``part``: the line's heading. ``good``: True for a healthy finding, False for a problem, None if neutral.
    """

    part: str
    text: str
    good: Optional[bool]


class NodeExplanation(TypedDict):
    """The result key ``story``: an explanation of one node's state.

    ``nodes``: the node names that match the user's query. An explanation is given only if exactly one matches.
    """

    nodes: List[str]
    lines: List[ExplanationLine]


class StopReason(TypedDict):
    reason: str
    detail: str


class OkToStop(TypedDict):
    """Whether one member may be stopped: an entry of the result key ``ok_to_stop``.

    ``maintenance_until``: when the member's maintenance expires, if it is in maintenance.
    ``names``: all names and addresses of the member.
    ``hosts``: the host at which the member is queried, and then the other hosts at which its peers reach it.
    """

    ok: bool
    reasons: List[StopReason]
    warnings: List[str]
    maintenance_until: Optional[str]
    names: List[str]
    hosts: List[str]


class InfoResult(CommonModuleResultKeys):
    """The result of ``membership_info``."""

    changed: bool
    plan: List[PlannedAction]
    changes: Sequence[PastChange]
    history: Sequence[PastEvent]
    changing: Optional[str]
    ok_to_stop: Mapping[str, OkToStop]


class NodeIdentity(TypedDict):
    """The names and hosts of a node, as in ``OkToStop``."""

    names: List[str]
    hosts: List[str]


class Identities(TypedDict):
    """The result key ``identities``. A node that replaces a member under the same name is in both parts."""

    added: Dict[str, NodeIdentity]
    removed: Dict[str, NodeIdentity]


class AwaitedNode(NodeIdentity):
    """A node for which a task may wait.

    ``cause``: why the node is not a connected member. It is empty if the node is one.
    ``is_listed``: whether the source lists the node, and not as terminating.
    ``is_retired``: whether the node is not expected back, because a written list omits it or a person has removed it.
    ``is_named``: whether the run's option ``remove`` names the node.
    """

    has_address: bool
    cause: str
    is_listed: bool
    is_retired: bool
    is_named: bool


class WaitStatus(TypedDict):
    """What a run with ``wait_timeout`` returns to the action plugin.

    ``may_lag``: whether the source may list a node later without an edit.
    ``may_clear``: whether a failure of the run is due to the source or to unresponsive nodes.
    """

    nodes: Dict[str, AwaitedNode]
    may_lag: bool
    may_clear: bool


class MembershipResult(CommonModuleResultKeys):
    """The result of ``membership``."""

    changed: bool
    connected: List[NodePairResult]
    pruned: List[NodePairResult]
    steps: List[Step]
    events: Sequence[RunEvent]
    identities: Identities
    busy: Optional[str]
    rounds: int
    unknown_names: List[str]
    waiting_events: int
    diff: Diff


class TaskResult(InfoResult, MembershipResult):
    """All keys of a registered result of either module, including the optional keys and those that Ansible adds."""

    story: NodeExplanation
    failed_on: List[str]
    failed: bool
    unreachable: bool
    msg: str
