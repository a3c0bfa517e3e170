# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds one record for each node that is listed or is a member. No plan depends on the records.

The verdict, the result keys about nodes, the diff and the reports are all views of these records.
"""

from collections.abc import Mapping, Sequence, Set
from dataclasses import replace
from typing import NamedTuple

from .._model.findings import NO_ANSWER_CODES, Code, Finding
from .._model.graph import find_connected_groups, vertex_cover
from .._model.member_table import DEAD, RUNS, SILENT, UNSTARTED
from .._model.names import abbreviate_names
from .._model.nodes import COMPLETE, FAILED, NOT_READY, READY, TERMINATING, Discovery, Node
from .._model.observation import Observation, Unreachable, View
from .._model.plan import CONNECT, KEEP, PRUNE, REFUSE, Action, Plan
from .._model.reasons import FAULTY_STATES, NodeState, Reason
from .._model.trouble import Outsider
from .islands import links_to_report
from .roster import is_reported_down

_STOPPED = (Code.NOT_RUNNING, Code.PORT_CLOSED)
"""The failures with which the node's own host shows that the node is not running."""
_MAY_RUN = (Code.UNRESPONSIVE, Code.PORT_FORWARD_FAILED)
"""The failures that come from a process which hangs, or from the way to the node."""
_KEPT = (Reason.PROTECTED, Reason.OUT_OF_SCOPE)
_NOT_READ = Finding("the run ended before it had read the cluster", Code.NOT_QUERIED)
_STOPPING = Finding("it is shutting down", Reason.TERMINATING)
_REPORTED_DOWN = Finding("the members report that it is down", Code.UNREACHABLE)

type _Judgement = tuple[NodeState, Finding | None]


class NodeRecord(NamedTuple):
    """What a run knows about one node. ``NodeResult`` describes the public fields.

    ``source``: the node's entry in the source.
    ``step``: the plan's first decision about the node.
    ``failure``: why the node could not be queried.
    ``island``: the number of the node's group of linked nodes, if it is in one.
    ``defect``: why the node is not a working member, whether or not it should be one.
    ``outsider``: for a node that is neither ready nor a working member, how long that has lasted.
    """

    name: str
    state: NodeState
    listed: bool | None
    member: bool | None
    problem: Finding | None = None
    source: Node | None = None
    step: Action | None = None
    failure: Unreachable | None = None
    island: int | None = None
    defect: Finding | None = None
    outsider: Outsider | None = None

    @property
    def is_ready(self) -> bool:
        return self.source is not None and self.source.state == READY

    @property
    def is_faulty(self) -> bool:
        """Whether the node keeps the cluster from being whole, even if no step is planned for it."""
        is_away = self.state in (NodeState.MAINTENANCE, NodeState.UNKNOWN)
        return self.state in FAULTY_STATES or (is_away and self.is_ready)


def build_records(
    discovery: Discovery,
    observation: Observation,
    plan: Plan | None,
    outsiders: Mapping[str, Outsider] = frozendict(),
    in_maintenance: Set[str] = frozenset(),
) -> dict[str, NodeRecord]:
    """Return the records by name, sorted.

    :param plan: the steps that are still outstanding, or None if no plan was made.
    """
    cluster = _Cluster(discovery, observation, plan if plan and discovery.status != FAILED else Plan(), outsiders)
    records = {}
    for name in sorted(cluster.names):
        source = cluster.sources.get(name)
        listed = True if source else False if discovery.status == COMPLETE else None
        as_wanted = cluster.judge_as_wanted(name)
        state, problem = cluster.judge(name, listed, as_wanted)
        if name in in_maintenance and state not in (NodeState.MEMBER, NodeState.KEPT):
            state, problem = NodeState.MAINTENANCE, Finding("the node is in maintenance", Reason.MAINTENANCE)
        member = name in cluster.members if observation.peer_lists else None
        problem, defect = (one and replace(one, nodes=(name,)) for one in (problem, as_wanted[1]))
        step, failure = cluster.steps.get(name), observation.unreachable.get(name)
        if state == NodeState.DOWN and failure and failure.template:
            failure = failure.with_facts(is_down=True)
        details = source, step, failure, cluster.islands.get(name), defect, outsiders.get(name)
        records[name] = NodeRecord(name, state, listed, member, problem, *details)
    return records


class _Cluster:
    """The facts that the records of all nodes share.

    ``members``: the names in the member table or, in a mesh, the island with the most nodes that runs connect.
    """

    def __init__(
        self, discovery: Discovery, observation: Observation, plan: Plan, outsiders: Mapping[str, Outsider]
    ) -> None:
        self._observation, self._table, self._outsiders = observation, observation.member_table, outsiders
        self.sources = {node.name: node for node in discovery.nodes}
        self.steps = {one.node: one for one in reversed(plan.actions)}
        self.names = discovery.names.union(self.steps, self._table.by_name if self._table else ())
        if discovery.status == FAILED:
            self.names = self.names.union(observation.members, observation.unreachable)
        views = observation.views
        left_alone = (name for name, step in self.steps.items() if step.kind == KEEP)
        self._peers = (discovery.names or self.names).intersection(views).difference(left_alone)
        self._lacking: Mapping[str, Set[str]] = {}
        groups = find_connected_groups(links_to_report(observation), plan.managed or self.names)
        self.islands = {name: number for number, group in enumerate(groups) for name in group}
        if self._table:
            self.members = frozenset(self._table.by_name)
        elif observation.is_full_mesh and views:
            self.members = observation.members
        else:
            island = frozenset(max(groups, key=lambda one: len(self._peers.intersection(one)), default=()))
            unmanaged = self.names - plan.managed if plan.managed else frozenset()
            self.members = island.union(*(views[name].connected_peers & unmanaged for name in island & views.keys()))
            self._lacking = _blame_missing_links(self._peers & island, observation)
        silent = sum(one.code in NO_ANSWER_CODES and not _has_stopped(one) for one in observation.unreachable.values())
        self._may_be_cut_off = silent > len(observation.peer_lists)  # on the small side of a partition

    def judge(self, name: str, listed: bool | None, as_wanted: _Judgement) -> _Judgement:
        """Return a node's state and problem, given what the source and the plan say about it."""
        source, step = self.sources.get(name), self.steps.get(name)
        entry = self._table.by_name.get(name) if self._table else None
        if (source and source.state == TERMINATING) or as_wanted[0] == NodeState.LEAVING:
            return NodeState.LEAVING, _STOPPING
        if step and step.reason == Reason.GUEST:
            return NodeState.GUEST, replace(step.finding, code=Code.GUESTS) if step.finding else None
        if (step and step.reason in _KEPT) or (listed is False and not step):
            if entry and entry.voter and entry.state != RUNS:
                return NodeState.UNREACHABLE, self._observation.unreachable.get(name, _REPORTED_DOWN)
            return NodeState.KEPT, None
        if listed is False and step:
            return NodeState.LEAVING, _explain_step(step)
        state, problem = as_wanted
        if state == NodeState.DOWN and not listed:
            return NodeState.UNREACHABLE, problem
        if state == NodeState.MEMBER or not (source and source.state == NOT_READY):
            return state, problem
        if (outsider := self._outsiders.get(name)) and outsider.is_fault:
            is_left_out = bool(step and step.reason == Reason.NOT_READY and not outsider.is_lost)
            apart = Finding.from_template("members.not_ready", since=outsider.since, is_left_out=is_left_out)
            return (NodeState.APART, apart) if state in (NodeState.APART, NodeState.JOINING) else (state, problem)
        # A node that is not ready may be starting, unless it has a vote, or has gone silent with its links still up.
        why = self._observation.unreachable.get(name)
        is_lost = state == NodeState.UNREACHABLE and name in self.members and not (entry or (why and _has_stopped(why)))
        is_voter = entry is not None and entry.voter and entry.state != UNSTARTED
        if is_lost or is_voter or state == NodeState.UNKNOWN:
            return state, problem
        return NodeState.JOINING, why or (_explain_step(step) if step else problem)

    def judge_as_wanted(self, name: str) -> _Judgement:
        """Return the state and the problem that a node would have if the source listed it as ready."""
        observation, step = self._observation, self.steps.get(name)
        why = observation.unreachable.get(name)
        entry = self._table.by_name.get(name) if self._table else None
        if name in observation.views and observation.views[name].stopping:
            return NodeState.LEAVING, _STOPPING
        if (why and why.code == Code.NOT_QUERIED) or not (why or observation.peer_lists):
            return NodeState.UNKNOWN, why or _NOT_READ
        if why and why.code not in NO_ANSWER_CODES:
            return NodeState.UNUSABLE, why
        if self._table and name in self._table.foreign_nodes:
            return NodeState.UNUSABLE, self._table.foreign_nodes[name]
        is_missed = entry.state != RUNS if entry else name in observation.down and name not in self.members
        if why or (is_missed and name not in observation.peer_lists):
            state = NodeState.DOWN if self._is_down(name, why) else NodeState.UNREACHABLE
            awaits_start = step and step.reason == Reason.AWAITING_START
            return state, _explain_step(step) if step and awaits_start else why or _REPORTED_DOWN
        if fault := self._describe_fault(name):
            is_refused = step and step.kind == REFUSE and step.refused == CONNECT
            return NodeState.APART, _explain_step(step) if step and is_refused else Finding(fault, Code.APART)
        if entry and step and CONNECT in (step.kind, step.refused):
            return NodeState.JOINING, _explain_step(step)
        if entry and entry.awaits_vote:
            return NodeState.JOINING, Finding("it has not been promoted yet", Code.STEP_PENDING)
        return NodeState.MEMBER, None

    def _is_down(self, name: str, why: Unreachable | None) -> bool:
        """Return True if nothing shows that a node which gave no answer is running, or may be."""
        table = self._table
        entry = table.by_name.get(name) if table else None
        if why and (why.silent or (why.code in _MAY_RUN and not why.is_down)):
            return False
        if table and entry:
            if entry.state in (DEAD, UNSTARTED) or is_reported_down(entry, table, self._observation):
                return True
            could_confirm = entry.state == SILENT and table.can_commit_changes and not entry.is_unconfirmed
            if entry.state == RUNS or could_confirm:
                return False
        elif not table and name in self._observation.responding_or_linked_nodes:
            return False
        # The source's own probe of an outsider fails too.
        return not why or _has_stopped(why) or name in self._outsiders or not self._may_be_cut_off

    def _describe_fault(self, name: str) -> str:
        """Return what separates a running node from the cluster, if anything does."""
        if name not in self.members:
            return (
                "it runs, but is not in the member list" if self._table else "it runs, but has no link to the cluster"
            )
        if self._table:
            entry = self._table.by_name[name]
            return entry.peer_problem or ("" if entry.state == RUNS else "it runs, but is cut off from the members")
        if name in self._lacking:
            return f"it has no link to {abbreviate_names(self._lacking[name])}"
        if name in self._peers or self._observation.is_full_mesh:
            return ""
        return describe_missing_links(name, self._peers & self.members - self._lacking.keys(), self._observation.views)


def _has_stopped(why: Unreachable) -> bool:
    return why.code in _STOPPED or why.refused


def _explain_step(step: Action) -> Finding:
    finding = step.finding or Finding(step.detail or step.reason.value, step.reason)
    return replace(finding, action=step.refused)


def _blame_missing_links(names: frozenset[str], observation: Observation) -> Mapping[str, Set[str]]:
    """Return the missing links of a few nodes, without which the others are all linked to each other."""
    missing: dict[str, set[str]] = {}
    for name in names:
        for peer in names - observation.views[name].connected_peers - {name}:
            missing.setdefault(name, set()).add(peer)
            missing.setdefault(peer, set()).add(name)
    return {name: missing[name] for name in vertex_cover(missing, observation.uptimes)}


def describe_missing_links(name: str, peers: Set[str], views: Mapping[str, View]) -> str:
    """Return a message about the responding peers to which a node has no link, or an empty string."""
    unlinked = [
        peer
        for peer in peers - {name}
        if name not in views[peer].connected_peers or (name in views and peer not in views[name].connected_peers)
    ]
    return f"it has no link to {abbreviate_names(unlinked)}" if unlinked else ""


def attribute_actions(actions: Sequence[Action], before: Mapping[str, NodeRecord]) -> dict[str, str]:
    """Return ``connect`` or ``prune`` for each node that these steps change.

    A link changes the end that was apart, and with it the rest of that node's island.

    :param before: the records before the steps.
    """
    links = [one for one in actions if one.kind == CONNECT]
    apart = {name for name, one in before.items() if one.state == NodeState.APART}
    members = {name for name, one in before.items() if one.member} - apart
    joined = apart.intersection(one.observer for one in links)
    joined.update(one.node for one in links if not (one.node in members and one.observer in apart))
    islands = {before[name].island for name in joined & apart} - {None, *(before[name].island for name in members)}
    joined.update(name for name in apart if before[name].island in islands)
    return {**{one.node: PRUNE for one in actions if one.kind == PRUNE}, **dict.fromkeys(joined, CONNECT)}
