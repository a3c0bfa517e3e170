# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base classes of drivers for clusters that keep a member table, such as etcd.

A driver passes its rules to :class:`TableDriver` and implements three methods: ``read_member``, ``apply_change`` and
``classify_change_error``. The base class guarantees the following:

- All members are read concurrently. A member that times out is not read again in the same run.
- ``common/member_lists.py`` decides which member list is correct, matches nodes to members, and determines which
  members are running.
- Changes are made one at a time. If the run is interrupted, the current change finishes first.
- A long change can be split into parts: ``apply_change`` is called again for as long as it returns ``Pending`` with
  ``is_partial`` set. If the run is interrupted, only the current part finishes.
- A change is reported as ``Done`` only after the remaining members confirm it.
"""

import asyncio
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence, Set
from dataclasses import dataclass, replace
from functools import partial
from typing import NamedTuple

from ..._io.net import resolve_hosts
from ..._model.endpoints import try_parse_endpoint
from ..._model.errors import ClusterError, UnreachableError
from ..._model.findings import Code, Finding
from ..._model.member_table import DEAD, SILENT, MemberTable
from ..._model.nodes import TERMINATING, Node, node_host
from ..._model.observation import Observation, Unreachable
from ..._model.outcomes import Done, Failed, Outcome, Pending, Unknown
from ..._model.plan import PRUNE, Action, Stage
from ..._rules.tables.voting import VotingRules
from ..base import Driver, OutcomeCallback
from ..common.atomic import perform_action_and_report_outcome
from ..common.polling import observe_until_settled, poll_until
from .member_lists import ClusterSnapshot, Member, MemberReport, PortsAndHostsForMatching, choose_trusted_report
from .peer_links import PeerLinks, PeerLinkTester

_POLL_SECONDS = 0.5
_RETRY_POLL = 0.25
_FALLBACK_DELAY = 0.25
"""Seconds to wait for a member before also querying it at its address in the member list.

The timeouts of the two queries then run in parallel.
"""
_ELECTION_TIMEOUT = 8.0
"""Seconds for the election of a leader."""
_RETRY_TIMEOUT = 8.0
"""Seconds for which a change is retried while the cluster refuses it temporarily."""
_PROPAGATION_TIMEOUT = 10.0
"""Seconds to wait for a change to appear in the lists of all members."""
_LISTED_TWICE = (
    "the node has the same member id or address as {}: list each server once (with strategy dns, set config.types to "
    "A or AAAA)"
)
_MOVED = (
    "the node does not respond, and member {} is registered under the same address but responds at another. If the "
    "member has moved, put its new address into the source. Otherwise list each server once"
)


class MembershipChange(NamedTuple):
    """One membership change for :meth:`TableDriver.apply_change` to make.

    ``action``: the planned action, which names the operation.
    ``via``: the member to which the request is sent.
    ``node``: the node to add, change or remove.
    ``members``: the cluster's current member list.
    ``member``: the node's entry in the member list, or None if the node is not a member yet.
    """

    action: Action
    via: Node
    node: Node
    member: Member | None
    members: Sequence[Member]


class RetryableRefusal(NamedTuple):
    """A temporary refusal: nothing was done, and the same call may soon succeed."""

    reason: str


@dataclass(frozen=True)
class ClusterReading[R: MemberReport]:
    """An observation, with the member list that changes start from and each responding node's endpoint and report."""

    observation: Observation
    members: Sequence[Member] = ()
    responding: Mapping[str, tuple[Node, R]] = frozendict()


class BaseTableDriver[R: MemberReport](Driver):
    """Reads members concurrently, and applies and verifies changes. ``R`` is the type of a member's report.

    A driver extends this class directly only if a node's name is its member id, so that no matching is needed.

    ``desired``, ``table``: the desired nodes by name, and the member table, of the last observation.

    :param timeout: seconds after which ``read_member`` gives up.
    """

    _rules: VotingRules

    def __init__(self, rules: VotingRules, timeout: float) -> None:
        self._rules = rules
        self.timeout = timeout
        self.table: MemberTable | None = None
        self.desired: Mapping[str, Node] = {}
        self._members: Sequence[Member] = ()
        self._responding: Mapping[str, tuple[Node, R]] = {}
        self._timed_out: dict[Hashable, Unreachable] = {}
        self._peer_problems_seen: set[str] = set()

    async def read_member(self, node: Node) -> R:
        """Query one node for its own id and its member list, without changing anything.

        :raises UnreachableError: the node gave no valid reply within ``timeout``.
        """
        raise NotImplementedError

    async def apply_change(self, step: MembershipChange) -> Outcome:
        """Send one membership change to the cluster.

        If this method raises ``ClusterError``, ``OSError`` or ``ValueError``, :meth:`classify_change_error` decides
        the outcome.
        """
        raise NotImplementedError

    def classify_change_error(self, error: Exception) -> Failed | RetryableRefusal | Unknown:
        """Classify an error that :meth:`apply_change` raised.

        Return ``Unknown`` unless the error proves that the change has not taken effect and never will.
        """
        raise NotImplementedError

    async def read_cluster(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> ClusterReading[R]:
        """Build the member table from the replies that :meth:`read_nodes` returns."""
        raise NotImplementedError

    def node_connection_id(self, node: Node) -> Hashable:
        """Return the value that identifies a node's connection, by default its host and port.

        Nodes with the same value are one server, which is queried only once.
        """
        return node_host(node), node.port

    async def close(self) -> None:
        """Close every connection. The base class has no connections to close."""

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        return await self._observe(desired, in_scope)

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        return await observe_until_settled(lambda: self._observe(desired, in_scope), done, _POLL_SECONDS)

    async def perform(self, stage: Stage, desired: Sequence[Node], report: OutcomeCallback) -> None:
        latest: dict[Action, Outcome] = {}

        def store_and_report_outcome(action: Action, outcome: Outcome) -> None:
            latest[action] = outcome
            report(action, outcome)

        for action in stage:
            while action not in latest or _is_change_partly_done(latest[action]):
                await perform_action_and_report_outcome(
                    action, partial(self._apply_and_verify, action, desired), store_and_report_outcome
                )

    def start_run(self) -> None:
        self._timed_out.clear()
        self._peer_problems_seen.clear()

    def has_timed_out(self, node: Node) -> bool:
        """Return True if a query of the node has timed out in this run. Such a node is not queried again."""
        return self.node_connection_id(node) in self._timed_out

    def last_responding_endpoint(self, name: str) -> Node | None:
        """Return the address and port at which a member responded in the last observation, or None if it did not."""
        return self._responding[name][0] if name in self._responding else None

    async def _observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        """Observe the members, and wait for an election if they have a quorum but no leader.

        If a member's peers cannot reach it, the observation is repeated once, because they may be about to reconnect.
        """
        now = asyncio.get_running_loop().time
        deadline = now() + _ELECTION_TIMEOUT
        self.desired = {node.name: node for node in desired}
        while True:
            reading = await self.read_cluster(desired, in_scope)
            observation, self._members, self._responding = reading.observation, reading.members, reading.responding
            self.table = table = observation.member_table
            if not table or now() > deadline:
                return observation
            problems = {entry.id for entry in table.entries if entry.peer_problem}
            if (table.can_commit_changes or table.failure_tolerance < 0) and problems <= self._peer_problems_seen:
                return observation
            self._peer_problems_seen |= problems
            await asyncio.sleep(_POLL_SECONDS)

    async def _read_node(self, node: Node) -> R | Unreachable:
        place = self.node_connection_id(node)
        if place in self._timed_out:
            return self._timed_out[place]
        now = asyncio.get_running_loop().time
        start = now()
        try:
            return await self.read_member(node)
        except UnreachableError as error:
            why = Unreachable.from_error(error)
        # Skipping the member is safe: only the other members' current reports can make it count as dead.
        if now() - start >= 0.9 * self.timeout:
            self._timed_out[place] = why
        return why

    async def read_nodes(
        self, desired: Sequence[Node], find_others: Callable[[Mapping[str, R]], Iterable[tuple[str, Node]]]
    ) -> tuple[dict[str, R], dict[str, Unreachable], list[tuple[str, Node, R | Unreachable]]]:
        """Read the desired nodes and the other members concurrently, so that their timeouts overlap.

        :param find_others: takes the desired nodes' reports so far, and yields a member id and an endpoint to query.
        :returns: the desired nodes' reports and failures by name, and each further id and endpoint with its reply.
        """
        reads: dict[Hashable, asyncio.Future[R | Unreachable]] = {}

        def read_endpoint_once(node: Node) -> asyncio.Future[R | Unreachable]:
            place = self.node_connection_id(node)
            if place not in reads:
                reads[place] = asyncio.ensure_future(self._read_node(node))
            return reads[place]

        try:
            listed = [(node, read_endpoint_once(node)) for node in desired]
            pending = set(reads.values())
            while True:
                if pending:
                    _done, pending = await asyncio.wait(pending, timeout=_FALLBACK_DELAY)
                answers = {node.name: task.result() for node, task in listed if task.done()}
                reports = {name: one for name, one in answers.items() if not isinstance(one, Unreachable)}
                others = [(member_id, node, read_endpoint_once(node)) for member_id, node in find_others(reports)]
                if not pending:
                    failures = {name: one for name, one in answers.items() if isinstance(one, Unreachable)}
                    return reports, failures, [(member_id, node, await task) for member_id, node, task in others]
        finally:
            unfinished = [task for task in reads.values() if task.cancel()]
            if unfinished:
                await asyncio.wait(unfinished)

    async def _apply_and_verify(self, action: Action, desired: Sequence[Node]) -> Outcome:
        """Apply and verify one action, unless a change in the member list has made the action invalid."""
        via = self.last_responding_endpoint(str(action.observer))
        if not via:
            return Failed(f"{action.observer} no longer responds")
        entry = self.table.by_name.get(action.node) if self.table else None
        member = next((one for one in self._members if entry and one.id == entry.id), None)
        if action.kind == PRUNE and not member:
            return Pending("the node is no longer in the member list")
        if self._rules.is_action_outdated(action, self.table):
            return Pending("the member list has changed since the step was planned")
        listed = next((node for node in desired if node.name == action.node), Node(action.node))
        step = MembershipChange(
            action, via, self.last_responding_endpoint(action.node) or listed, member, self._members
        )
        outcome = await self._apply_with_retry(step)
        if isinstance(outcome, Done) or (isinstance(outcome, Pending) and outcome.is_change and action.kind != PRUNE):
            return await self.verify_change(step) or outcome
        return outcome

    async def _apply_with_retry(self, step: MembershipChange) -> Outcome:
        now = asyncio.get_running_loop().time
        deadline = now() + _RETRY_TIMEOUT
        while True:
            try:
                return await self.apply_change(step)
            except (ClusterError, OSError, ValueError) as error:
                problem = self.classify_change_error(error)
            if not isinstance(problem, RetryableRefusal):
                return problem
            if now() > deadline:
                return Failed(problem.reason)
            await asyncio.sleep(_RETRY_POLL)

    async def verify_change(self, step: MembershipChange) -> Outcome | None:
        """Wait until all remaining members that respond show the change. Return ``Unknown`` if they do not."""
        name, is_removal = step.action.node, step.action.kind == PRUNE
        if step.member:
            member_id = step.member.id
        elif name in self._responding:
            member_id = self._responding[name][1].id
        else:
            return None  # the cluster has only just given it an id, and the next observation finds it
        _via, requested_on = self._responding[str(step.action.observer)]
        staying = [
            node
            for other, (node, report) in self._responding.items()
            # A member that is cut off from the quorum cannot show the change.
            if other != name
            and report.id in requested_on.member_ids
            and requested_on.id in report.member_ids
            and report.proven >= requested_on.proven
        ]

        async def is_change_visible_everywhere() -> bool:
            answers = await asyncio.gather(*map(self._read_node, staying))
            listing = [
                member_id in one.member_ids for one in answers if not isinstance(one, Unreachable) and one.members
            ]
            return bool(listing) and is_removal not in listing

        if await poll_until(is_change_visible_everywhere, _PROPAGATION_TIMEOUT):
            return None
        return Unknown(
            "some members still list the removed node" if is_removal else "some members do not list the node yet"
        )


class TableDriver[R: MemberReport](BaseTableDriver[R]):
    """Builds the member table of a cluster whose members have ids, by matching the desired nodes to the members.

    ``system``: the name of the clustered software in messages, such as etcd.
    ``needs_leader``: whether the cluster needs a leader.

    :param lost: the ids of members whose data is gone, according to the user.
    :param choose_report: returns the report whose member list is taken as correct, or None if no report qualifies.
    """

    system: str
    needs_leader = True

    def __init__(
        self,
        rules: VotingRules,
        timeout: float,
        lost: Set[str] = frozenset(),
        choose_report: Callable[[Iterable[R]], R | None] = choose_trusted_report,
    ) -> None:
        super().__init__(rules, timeout)
        self._lost, self._choose_report = lost, choose_report
        self._link_tester = PeerLinkTester()

    def start_run(self) -> None:
        super().start_run()
        self._link_tester.clear()

    def read_peer_links(self, snapshot: ClusterSnapshot[R]) -> PeerLinks | None:
        """Return the links between the members, or None if no link is down. No I/O."""
        return None

    def endpoints_from_member_list(self, member: Member, desired: Sequence[Node]) -> Sequence[Node]:
        """Return the addresses at which to query a started member, taken from its entry in the member list."""
        return [
            Node(member.name_or_host, one.host, port=one.port) for one in map(try_parse_endpoint, member.clients) if one
        ]

    async def complete_snapshot(self, snapshot: ClusterSnapshot[R]) -> ClusterSnapshot[R]:
        """Add the facts that depend on several members' reports. The field ``silent`` is not filled in yet."""
        return snapshot

    def annotate_member_table(self, table: MemberTable, snapshot: ClusterSnapshot[R]) -> MemberTable:
        """Add driver-specific facts to the member table, such as advice, or alarms that block changes."""
        return table

    async def explain_failed_query(self, node: Node, why: Unreachable, reports: Mapping[str, R]) -> Unreachable:
        """Return a more exact finding for a node that returned no report. Only its code and its texts may change.

        :param reports: the reports of the other desired nodes, by name.
        """
        return why

    def explain_unusable_reports(self, reports: Mapping[str, R]) -> Mapping[str, Finding]:
        """Return the system's own findings about responding nodes, when none of their member lists can be trusted."""
        return {}

    async def read_cluster(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> ClusterReading[R]:
        reports, unreachable, further = await self.read_nodes(desired, partial(self._find_unread_members, desired))
        main, nodes = self._choose_report(reports.values()), self.desired
        explained = (self.explain_failed_query(nodes[name], why, reports) for name, why in unreachable.items())
        unreachable = dict(zip(unreachable, await asyncio.gather(*explained), strict=True)) if unreachable else {}
        if not main:
            found = self.explain_unusable_reports(reports)
            for name, one in reports.items():
                unreachable[name] = Unreachable.from_finding(found.get(name) or explain_unusable_report(one, reports))
            return ClusterReading(Observation({}, unreachable))
        foreign = {name: report for name, report in reports.items() if report.is_foreign_to(main)}
        inside = {name: report for name, report in reports.items() if name not in foreign}
        others, endpoints = {}, {report.id: nodes[name] for name, report in inside.items()}
        for member_id, node, answer in further:
            if not isinstance(answer, Unreachable) and answer.id == member_id and not answer.is_foreign_to(main):
                others[member_id], endpoints[member_id] = answer, node
        snapshot = ClusterSnapshot(
            main,
            inside,
            others,
            foreign,
            lost=self._lost,
            ports={node.name: PortsAndHostsForMatching(node.known_port, node.peer_port) for node in desired},
            refusing={name: nodes[name] for name, failure in unreachable.items() if failure.refused},
            unresponsive={name: nodes[name] for name, why in unreachable.items() if why.code == Code.UNRESPONSIVE},
            listed_as=self.listed_as,
            endpoints=endpoints,
        )
        snapshot = await self._add_connections_and_addresses(snapshot, desired)
        links = self.read_peer_links(snapshot)
        if links:
            snapshot = replace(snapshot, broken_links=await self._link_tester.explain(links, snapshot.addresses))
        wanted = {node.name for node in desired if node.state != TERMINATING}
        table = snapshot.build_member_table(self.system, wanted, self.needs_leader)
        table = self.annotate_member_table(replace(table, broken_links=snapshot.broken_links), snapshot)
        blank = {name: (nodes[name], report) for name, report in snapshot.foreign_nodes.items() if report.blank}
        members = {snapshot.member_names_by_id[member_id]: one for member_id, one in snapshot.responding.items()}
        for entry in table.entries:
            why = unreachable.get(entry.name)
            if why and entry.start_instructions and (entry.state == DEAD or (entry.state == SILENT and why.refused)):
                unreachable[entry.name] = replace(
                    why, remedy=". ".join(filter(None, (why.remedy, entry.start_instructions)))
                )
        unreachable.update((name, Unreachable.from_finding(why)) for name, why in table.foreign_nodes.items())
        for name, other in snapshot.member_names_by_alias.items():
            why = unreachable.get(name)
            if name in snapshot.twins and table.blocker:
                why = Unreachable(table.blocker.cause, Code.FOREIGN_NODE)
            elif not why or why.code != Code.WRONG_PORT:
                has_moved = why and other in members and other not in reports
                why = Unreachable((_MOVED if has_moved else _LISTED_TWICE).format(other), Code.WRONG_IDENTITY)
            unreachable[name] = Unreachable.from_finding(why, answers_as=other)
        return ClusterReading(Observation({}, unreachable, table), main.members, {**blank, **members})

    def _find_unread_members(self, desired: Sequence[Node], reports: Mapping[str, R]) -> list[tuple[str, Node]]:
        main = self._choose_report(reports.values())
        answered = {report.id for report in reports.values() if main and not report.is_foreign_to(main)}
        absent = [one for one in (main.members if main else ()) if one.started and one.id not in answered]
        return [(one.id, node) for one in absent for node in self.endpoints_from_member_list(one, desired)]

    async def _add_connections_and_addresses(
        self, snapshot: ClusterSnapshot[R], desired: Sequence[Node]
    ) -> ClusterSnapshot[R]:
        """Add the driver's facts and, unless the cluster is healthy, those that identify and assess silent members."""
        silent = {node.name: node_host(node) for node in desired if node.name not in snapshot.reports}
        if not snapshot.is_fully_connected:
            peers = {
                key: one.connected for key, one in snapshot.responding_reports.items() if one.connected is not None
            }
            snapshot = replace(snapshot, connected=peers)
        if silent or not snapshot.is_fully_connected:
            hosts = {*map(node_host, desired), *(host for one in snapshot.main.members for host in one.hosts)}
            snapshot = replace(snapshot, addresses=await resolve_hosts(hosts, self.timeout))
        snapshot = await self.complete_snapshot(snapshot)
        places = {name: {host, *snapshot.addresses[host], *snapshot.ports[name].hosts} for name, host in silent.items()}
        return replace(snapshot, silent=places)


def _is_change_partly_done(outcome: Outcome) -> bool:
    return isinstance(outcome, Pending) and outcome.is_partial


def explain_unusable_report[R: MemberReport](own: R, reports: Mapping[str, R]) -> Unreachable:
    """Explain a node's state when none of the reported member lists can be taken as correct."""
    others = [report for report in reports.values() if not report.blank]
    if own.blank:
        lack = "no usable member list was returned" if others else "no node that belongs to a cluster responds"
        return Unreachable(f"the node is empty, and {lack}", Code.NO_MEMBER_LIST)
    if not (own.id or own.cluster):
        return Unreachable("the node is not a member of a cluster, and no member responds", Code.NO_MEMBER_LIST)
    if own.members and own.id not in own.member_ids:
        return Unreachable("the node's own id is not in its list of members", Code.NO_MEMBER_LIST)
    if len({one.cluster for one in others if one.id}) > 1 or any(one.members for one in others):
        return Unreachable(
            "the discovered nodes are in different clusters of the same size",
            Code.FOREIGN_NODE,
            "list the members of one cluster only",
        )
    return Unreachable(
        "the node has a cluster's data but no member list: it has no quorum, is a learner, or was removed",
        Code.NO_MEMBER_LIST,
        "Keep its data, and bring back the voting members",
    )
