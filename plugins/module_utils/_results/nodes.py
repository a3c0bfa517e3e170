# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds one record for each node that is listed or is a member. No plan depends on the records.

The verdict, the result keys about nodes, the diff and the reports are all views of these records.

A node's state follows from two questions. ``_Cluster.find_health`` answers the first: does the node work as a member?
``_judge`` answers the second: should it? A node that is leaving or starting is no fault if it does not work.
"""

from collections.abc import Mapping, Sequence, Set
from dataclasses import replace
from typing import NamedTuple

from .._model.findings import NO_ANSWER_CODES, Code, Finding
from .._model.graph import find_connected_groups, vertex_cover
from .._model.member_table import DEAD, RUNS, SILENT, UNSTARTED, MemberEntry
from .._model.nodes import COMPLETE, FAILED, NOT_READY, READY, TERMINATING, Discovery, Node
from .._model.observation import Observation, Unreachable, View
from .._model.plan import CONNECT, KEEP, PRUNE, REFUSE, Action, Plan
from .._model.reasons import FAULTY_STATES, NodeState, Reason
from .._model.trouble import Outsider
from .islands import Islands, links_to_report
from .roster import is_reported_down

_STOPPED = (Code.NOT_RUNNING, Code.PORT_CLOSED)
"""The failures with which the node's own host shows that the node is not running."""
_MAY_RUN = (Code.UNRESPONSIVE, Code.PORT_FORWARD_FAILED)
"""The failures that come from a process which hangs, or from the way to the node."""
_KEPT = (Reason.PROTECTED, Reason.OUT_OF_SCOPE)
_REPORTED_DOWN = Finding("the members report that it is down", Code.UNREACHABLE)


class _Status(NamedTuple):
    state: NodeState
    problem: Finding | None = None


_STOPPING = _Status(NodeState.LEAVING, Finding("it is shutting down", Reason.TERMINATING))
_IN_MAINTENANCE = _Status(NodeState.MAINTENANCE, Finding("the node is in maintenance", Reason.MAINTENANCE))
_NOT_READ = _Status(NodeState.UNKNOWN, Finding("the run ended before it had read the cluster", Code.NOT_QUERIED))


class NodeRecord(NamedTuple):
    """What a run knows about one node. ``NodeResult`` describes the public fields.

    ``source``, ``entry``: the node's entries in the source and in the member table.
    ``step``: the plan's first decision about the node.
    ``failure``: why the node could not be queried.
    ``island``: the number of the node's group of linked nodes, if it is in one.
    ``defect``: why the node is not a working member, whether or not it should be one.
    ``outsider``: for a node that is neither ready nor a working member, how long that has lasted.
    ``is_down``: whether the state is ``down``, or would be without the node's maintenance.
    """

    name: str
    state: NodeState
    listed: bool | None
    member: bool | None
    problem: Finding | None = None
    source: Node | None = None
    entry: MemberEntry | None = None
    step: Action | None = None
    failure: Unreachable | None = None
    island: int | None = None
    defect: Finding | None = None
    outsider: Outsider | None = None
    is_down: bool = False

    @property
    def is_ready(self) -> bool:
        return self.source is not None and self.source.state == READY

    @property
    def is_faulty(self) -> bool:
        """Whether the node keeps the cluster from being whole, even if no step is planned for it."""
        is_away = self.state in (NodeState.MAINTENANCE, NodeState.UNKNOWN)
        return self.state in FAULTY_STATES or (is_away and self.is_ready)


class Records(dict[str, NodeRecord]):
    """The records by name, sorted. ``islands``: the groups of linked nodes, the largest first."""

    islands: Islands = ()


def build_records(
    discovery: Discovery,
    observation: Observation,
    plan: Plan | None,
    outsiders: Mapping[str, Outsider] = frozendict(),
    in_maintenance: Set[str] = frozenset(),
) -> Records:
    """Return the record of each node.

    :param plan: the steps that are still outstanding, or None if no plan was made.
    """
    cluster = _Cluster(discovery, observation, plan if plan and discovery.status != FAILED else Plan(), outsiders)
    records = Records()
    records.islands = cluster.islands
    for name in sorted(cluster.names):
        node = cluster.gather_facts(name)
        health = cluster.find_health(node)
        status = _judge(node, health)
        is_down = status.state == NodeState.DOWN
        if name in in_maintenance and status.state not in (NodeState.MEMBER, NodeState.KEPT):
            status = _IN_MAINTENANCE
        if is_down and node.failure and node.failure.template:
            node = node._replace(failure=node.failure.with_facts(is_down=True))
        problem, defect = (one.problem and replace(one.problem, nodes=(name,)) for one in (status, health))
        records[name] = node._replace(state=status.state, problem=problem, defect=defect, is_down=is_down)
    return records


class _Cluster:
    """The facts that the records of all nodes share, and the rules for a node's health."""

    def __init__(
        self, discovery: Discovery, observation: Observation, plan: Plan, outsiders: Mapping[str, Outsider]
    ) -> None:
        self._observation, self._table, self._outsiders = observation, observation.member_table, outsiders
        self._sources = {node.name: node for node in discovery.nodes}
        self._is_list_complete = discovery.status == COMPLETE
        self._steps = {one.node: one for one in reversed(plan.actions)}
        self.names = discovery.names.union(self._steps, self._table.by_name if self._table else ())
        if discovery.status == FAILED:
            self.names = self.names.union(observation.members, observation.unreachable)
        self.islands = find_connected_groups(links_to_report(observation), plan.managed or self.names)
        self._island_of = {name: number for number, island in enumerate(self.islands) for name in island}
        left_alone = (name for name, step in self._steps.items() if step.kind == KEEP)
        # The responding nodes that runs link to each other.
        self._peers = (discovery.names or self.names).intersection(observation.views).difference(left_alone)
        self._members, self._lacking_links = self._find_members(plan.managed or self.names)
        silent = sum(one.code in NO_ANSWER_CODES and not _has_stopped(one) for one in observation.unreachable.values())
        self._may_be_cut_off = silent > len(observation.peer_lists)  # on the small side of a partition

    def _find_members(self, managed: frozenset[str]) -> tuple[frozenset[str], Mapping[str, Set[str]]]:
        """Return the members, and the missing links of those that lack any.

        In a mesh, the members are the island with the most peers, and the unmanaged nodes that are linked to it.
        """
        views = self._observation.views
        if self._table:
            return frozenset(self._table.by_name), {}
        if self._observation.is_full_mesh and views:
            return self._observation.members, {}
        island = frozenset(max(self.islands, key=lambda one: len(self._peers.intersection(one)), default=()))
        unmanaged = self.names - managed
        members = island.union(*(views[name].connected_peers & unmanaged for name in island & views.keys()))
        return members, _blame_missing_links(self._peers & island, self._observation)

    def gather_facts(self, name: str) -> NodeRecord:
        """Return a node's record, still without its state and its problem."""
        return NodeRecord(
            name,
            NodeState.UNKNOWN,
            listed=True if name in self._sources else False if self._is_list_complete else None,
            member=name in self._members if self._observation.peer_lists else None,
            source=self._sources.get(name),
            entry=self._table.by_name.get(name) if self._table else None,
            step=self._steps.get(name),
            failure=self._observation.unreachable.get(name),
            island=self._island_of.get(name),
            outsider=self._outsiders.get(name),
        )

    def find_health(self, node: NodeRecord) -> _Status:
        """Return the status that a node would have if the source listed it as ready."""
        name, failure, observation = node.name, node.failure, self._observation
        if name in observation.views and observation.views[name].stopping:
            return _STOPPING
        if failure and failure.code == Code.NOT_QUERIED:
            return _Status(NodeState.UNKNOWN, failure)
        if not (failure or observation.peer_lists):
            return _NOT_READ
        if failure and failure.code not in NO_ANSWER_CODES:
            return _Status(NodeState.UNUSABLE, failure)
        if self._table and name in self._table.foreign_nodes:
            return _Status(NodeState.UNUSABLE, self._table.foreign_nodes[name])
        is_missed = node.entry.state != RUNS if node.entry else name in observation.down and not node.member
        if failure or (is_missed and name not in observation.peer_lists):
            state = NodeState.DOWN if self._is_down(node) else NodeState.UNREACHABLE
            if node.step and node.step.reason == Reason.AWAITING_START:
                return _Status(state, _explain_step(node.step))
            return _Status(state, failure or _REPORTED_DOWN)
        return self._find_health_of_running(node)

    def _is_down(self, node: NodeRecord) -> bool:
        """Return True if nothing shows that a node which gave no answer is running, or may be."""
        table, entry, failure = self._table, node.entry, node.failure
        if failure and (failure.silent or (failure.code in _MAY_RUN and not failure.is_down)):
            return False
        if table and entry:
            if entry.state in (DEAD, UNSTARTED) or is_reported_down(entry, table, self._observation):
                return True
            could_confirm = entry.state == SILENT and table.can_commit_changes and not entry.is_unconfirmed
            if entry.state == RUNS or could_confirm:
                return False
        elif not table and node.name in self._observation.responding_or_linked_nodes:
            return False
        # The source's own probe of an outsider fails too.
        return not failure or _has_stopped(failure) or node.outsider is not None or not self._may_be_cut_off

    def _find_health_of_running(self, node: NodeRecord) -> _Status:
        step, entry = node.step, node.entry
        if separation := self._find_separation(node):
            is_refused = step and step.kind == REFUSE and step.refused == CONNECT
            problem = _explain_step(step) if step and is_refused else separation
            return _Status(NodeState.APART, problem)
        if entry and step and CONNECT in (step.kind, step.refused):
            return _Status(NodeState.JOINING, _explain_step(step))
        if entry and entry.awaits_vote:
            return _Status(NodeState.JOINING, Finding("it has not been promoted yet", Code.STEP_PENDING))
        return _Status(NodeState.MEMBER)

    def _find_separation(self, node: NodeRecord) -> Finding | None:
        """Return what separates a running node from the cluster, if anything does."""
        name, entry = node.name, node.entry
        if entry and entry.peer_problem:
            return Finding(entry.peer_problem, Code.APART)
        if entry:
            return None if entry.state == RUNS else Finding.from_template("members.cut_off")
        if self._table or not node.member:
            return Finding.from_template("members.not_in_table" if self._table else "members.no_link")
        if name in self._lacking_links:
            return Finding.from_template("members.lacks_links", peers=tuple(sorted(self._lacking_links[name])))
        if name in self._peers or self._observation.is_full_mesh:
            return None
        fully_linked = (self._peers & self._members) - self._lacking_links.keys()
        return find_missing_links(name, fully_linked, self._observation.views)


def _judge(node: NodeRecord, health: _Status) -> _Status:
    """Return a node's status, given its health and what the source and the plan intend for it."""
    step, readiness = node.step, node.source and node.source.state
    if readiness == TERMINATING or health.state == NodeState.LEAVING:
        return _STOPPING
    if step and step.reason == Reason.GUEST:
        return _Status(NodeState.GUEST, step.finding and replace(step.finding, code=Code.GUESTS))
    if (step and step.reason in _KEPT) or (node.listed is False and not step):
        if node.entry and node.entry.voter and node.entry.state != RUNS:  # the quorum lacks its vote
            return _Status(NodeState.UNREACHABLE, node.failure or _REPORTED_DOWN)
        return _Status(NodeState.KEPT)
    if node.listed is False and step:
        return _Status(NodeState.LEAVING, _explain_step(step))
    if health.state == NodeState.DOWN and not node.listed:  # users start a node that is down, and it may be retired
        return _Status(NodeState.UNREACHABLE, health.problem)
    if readiness == NOT_READY and health.state not in (NodeState.MEMBER, NodeState.UNKNOWN):
        return _judge_not_ready(node, health)
    return health


def _judge_not_ready(node: NodeRecord, health: _Status) -> _Status:
    """Return the status of a node that is neither ready nor working. It is joining unless something shows a fault."""
    step, entry, failure, outsider = node.step, node.entry, node.failure, node.outsider
    if outsider and outsider.is_fault:
        if health.state not in (NodeState.APART, NodeState.JOINING):
            return health
        is_left_out = bool(step and step.reason == Reason.NOT_READY and not outsider.is_lost)
        problem = Finding.from_template("members.not_ready", since=outsider.since, is_left_out=is_left_out)
        return _Status(NodeState.APART, problem)
    has_vote = entry and entry.voter and entry.state != UNSTARTED
    is_silent_but_linked = health.state == NodeState.UNREACHABLE and node.member and not entry
    if has_vote or (is_silent_but_linked and not (failure and _has_stopped(failure))):
        return health
    return _Status(NodeState.JOINING, failure or (_explain_step(step) if step else health.problem))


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


def find_missing_links(name: str, peers: Set[str], views: Mapping[str, View]) -> Finding | None:
    """Return the finding that a node lacks links to responding peers, if it does."""
    unlinked = [
        peer
        for peer in peers - {name}
        if name not in views[peer].connected_peers or (name in views and peer not in views[name].connected_peers)
    ]
    return Finding.from_template("members.lacks_links", peers=tuple(sorted(unlinked))) if unlinked else None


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
