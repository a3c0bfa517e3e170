# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives from a module's result what the reports show: its links, its actions and the order of its members."""

import time
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any, NamedTuple

from ...module_utils._drivers.registry import DISPLAYS
from ...module_utils._model.display import TableDisplay
from ...module_utils._model.errors import add_topology_prefix
from ...module_utils._model.findings import SCHEDULE_CODES, Code, Finding
from ...module_utils._model.member_table import RUNS, UNSTARTED
from ...module_utils._model.names import abbreviate_names, natural_sorted
from ...module_utils._model.reasons import Operation, Reason, Verdict
from ...module_utils._model.results import MemberResult, MemberTableResult, TaskResult
from ...module_utils._results.counts import NodeCounts, count_nodes
from ...module_utils._results.findings import findings_in_result, group_findings, is_about_unreachable_nodes
from ...module_utils._results.operations import VerbForms, verb_for_action
from .coercion import coercer
lazy from ...module_utils._model.messages.renderer import Renderer

_LIMITS = (Reason.MAX_PRUNE, Reason.MIN_NODES, Reason.PRUNE_OFF)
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


class MemberList:
    """The result key ``table``, which is in ``data``, with its members in the order in which reports show them."""

    def __init__(self, data: MemberTableResult) -> None:
        self.data = data
        # A member has no name of its own before its first start.
        self.display_names = {
            one["name"]: one["name"] if one["state"] == UNSTARTED else one["display_name"] or one["name"]
            for one in data["members"]
        }
        self.voters = [one for one in data["members"] if one["voter"] is not False]  # without votes, all count
        self.running_voter_count = sum(one["state"] == RUNS for one in self.voters)
        self.is_weighted = any(one["weight"] is not None for one in self.voters)

    @cached_property
    def display(self) -> TableDisplay:
        """What the table's driver adds to the reports."""
        return next(filter(None, (build(self.data, self.display_names) for build in DISPLAYS)), TableDisplay())

    @cached_property
    def members(self) -> list[MemberResult]:
        names, ranks = self.display_names, self.display.ranks
        place = {name: number for number, name in enumerate(natural_sorted(names.values()))}
        return sorted(self.data["members"], key=lambda one: (ranks.get(one["name"], 0), place[names[one["name"]]]))


class TopologyResult:
    """The result of one run for one topology, and the facts that follow from it.

    ``data``: the result itself. A key that is not among the ``returned`` keys has an empty value.
    ``failure``: the run's error message, or empty.
    ``nodes``: the record of each node, by name.
    ``plan``: the planned actions; None unless the run was an inspection.
    ``done``: the changes that the run made, or would make in check mode.
    """

    def __init__(self, topology: str, data: TaskResult, returned: Collection[str], failure: str) -> None:
        self.topology, self.data, self.returned, self.failure = topology, data, returned, failure
        self.verdict = data["verdict"] or ""
        self.memory, self.unreachable = data["memory"], data["unreachable_nodes"]
        self.desired, self.members = frozenset(data["desired"]), frozenset(data["members"])
        self.table = MemberList(data["table"]) if data["table"] and data["table"]["members"] else None
        self.keeps_table = data["keeps_table"] or self.table is not None
        self.plan = [_action_row(one, one["action"]) for one in data["plan"]] if "plan" in returned else None
        self.refused, self.done = list(_refusals(data)), list(_finished_actions(data))
        self.nodes = {one["name"]: one for one in data["nodes"]}

    @cached_property
    def counts(self) -> NodeCounts | None:
        """The connected and the expected nodes, or None if the run did not get as far as the members."""
        is_read = self.has_queried_members or (self.has_desired_nodes and not self.desired)
        return count_nodes(self.nodes.values()) if is_read else None

    @cached_property
    def views(self) -> Mapping[str, frozenset[str]]:
        """The peers of each member that responded, including the complete views that a large result omits."""
        views = {name: frozenset(peers) for name, peers in self.data["views"].items()}
        omitted = self.desired & self.members - views.keys() - self.unreachable.keys()
        return views | {name: self.members - {name} for name in omitted}

    @cached_property
    def refusals_to_show(self) -> Sequence[ActionRow]:
        """The refusals, unless they only follow from the fact that no node could be queried."""
        return [] if self.unreachable and not self.data["views"] and not self.members else self.refused

    @cached_property
    def refused_changes(self) -> Sequence[ActionRow]:
        """The refusals that the reports count. A node that is unreachable or awaits its start has its own line."""
        return [
            row
            for row in self.refusals_to_show
            if row.reason != Reason.AWAITING_START
            and not (row.reason == Reason.NO_ANSWER and row.action == "connect" and row.node in self.unreachable)
        ]

    def only_awaits_time(self, row: ActionRow) -> bool:
        """Return True for a removal that waits for its delay, or for a node that may still stop by itself."""
        is_draining = self.verdict == Verdict.CHANGING and not self.keeps_table and row.reason in _LIMITS
        return row.action == "prune" and (row.reason == Reason.NOT_YET or is_draining)

    def only_awaits_converge(self, row: ActionRow) -> bool:
        """Return True for a removal that is refused only because an inspection does not query the source again."""
        is_blocked = self.memory["paused"] or self.memory["holds"]
        return row.reason == Reason.UNCONFIRMED and self.plan is not None and not is_blocked

    @cached_property
    def brief_failure(self) -> str:
        """The run's error message. If refusals have failed the run, only their nodes and codes are named."""
        refusals = [one for one in self.findings if one.is_fatal and isinstance(one.code, Reason)]
        kept = (
            f"{self.abbreviate_display_names(one.nodes)} {'stays' if len(one.nodes) == 1 else 'stay'} ({one.code})"
            for one in refusals
        )
        return f"remove: {'; '.join(kept)}" if refusals and self.failure else self.failure

    @cached_property
    def renderer(self) -> Renderer:
        """Prints the findings with the display names. Only the run knows its command line: see ``describe_step``."""
        return Renderer(self.display_name, now=time.time())

    def describe_step(self, finding: Finding) -> str:
        """Return the sentence with a finding's command, as the run has printed it."""
        own = (
            one
            for one in self.data["findings"]
            if (one["template"], tuple(one["nodes"])) == (finding.template, finding.nodes)
        )
        return next((str(one["next_step"].get("text", "")) for one in own if one["next_step"]), "")

    @cached_property
    def findings(self) -> Sequence[Finding]:
        return list(findings_in_result(self.data["findings"]))

    @cached_property
    def guests(self) -> frozenset[str]:
        return frozenset(name for one in self.findings if one.code == Code.GUESTS for name in one.nodes)

    @property
    def awaiting_approval(self) -> list[str]:
        """The IDs or names of the removable members, except guests, which an approval must not take along."""
        return [key for key in self.data["removable"] if key not in self.guests]

    @cached_property
    def unreachable_findings(self) -> Sequence[Finding]:
        """Why the nodes in ``unreachable_nodes`` could not be queried, even if the result lacks their findings."""
        found = [one for one in self.findings if is_about_unreachable_nodes(one)]
        others = natural_sorted(set(self.unreachable).difference(*(one.nodes for one in found)))
        return [
            *found,
            *group_findings(Finding(self.unreachable[one], Code.UNREACHABLE, nodes=(one,)) for one in others),
        ]

    @cached_property
    def islands(self) -> Sequence[tuple[str, ...]]:
        """The groups of connected nodes, the largest first."""
        return sorted((natural_sorted(island) for island in self.data["islands"] if island), key=len, reverse=True)

    @cached_property
    def island_numbers(self) -> Mapping[str, int]:
        """The number of each node's island, counted from 1. A node that is in no island is omitted."""
        return {name: number for number, island in enumerate(self.islands, start=1) for name in island}

    def member_name(self, name: str) -> str:
        """Return the name that a node has in its cluster."""
        return self.table.display_names.get(name, name) if self.table else name

    def display_name(self, name: str) -> str:
        """Return the name for messages. A node of a mesh goes by its pod or host, unless another node shares that."""
        return self._places.get(name) or self.member_name(name)

    @cached_property
    def _places(self) -> Mapping[str, str | None]:
        places = {} if self.keeps_table else {name: one["pod"] or one["host"] for name, one in self.nodes.items()}
        users = Counter((*places.values(), *places))
        return {name: place for name, place in places.items() if users[place] == 1}

    def abbreviate_display_names(self, names: Iterable[str]) -> str:
        """List the first display names, and count the others."""
        return abbreviate_names(map(self.display_name, names))

    @cached_property
    def unresponsive_nodes_without_links(self) -> tuple[str, ...]:
        """The nodes that did not respond and that no responding member lists as a peer."""
        return natural_sorted((self.desired | self.members).difference(self.island_numbers))

    @cached_property
    def ordered_nodes(self) -> tuple[str, ...]:
        """All nodes, ordered so that connected nodes are adjacent. The status page numbers them in this order."""
        return (*self.island_numbers, *self.unresponsive_nodes_without_links)

    @property
    def missing_links(self) -> int | None:
        """The number of pairs of desired nodes in which a responding node reports no link to the other, if known."""
        if not (self.views and self.has_desired_nodes):
            return None
        lacking = {name: self.desired - self.views[name] - {name} for name in self.desired & self.views.keys()}
        return sum(one < other or one not in lacking.get(other, ()) for one in lacking for other in lacking[one])

    @cached_property
    def undesired_members(self) -> frozenset[str]:
        """The members that the source does not list. Empty unless the discovery is complete."""
        return frozenset(name for name in self.members & self.nodes.keys() if self.nodes[name]["listed"] is False)

    @property
    def schedule_findings(self) -> list[Finding]:
        """The findings that show that the schedule does not heal the cluster."""
        return [one for one in self.findings if one.code in SCHEDULE_CODES]

    @property
    def has_desired_nodes(self) -> bool:
        return self.data["status"] in ("complete", "partial")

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
    data: TaskResult = coercer(TaskResult)(raw)
    # ``failed_when`` can hide a failure from Ansible. A module that ended without a result may have no message.
    is_hidden = raw.get("failed_when_result") is False and (data["msg"] or raw.get("failed_when_suppressed_exception"))
    if data["unreachable"] or data["failed"] or is_hidden:
        failure = data["msg"] or failure or "the run failed without a reason"
    elif not raw:
        failure = failure or "there is no result"
    # ``msg`` is all that Ansible keeps of a failed task, and any task may have failed. The reports name the topology.
    return TopologyResult(topology, data, frozenset(raw), failure.removeprefix(add_topology_prefix(topology, "")))


def latest_results_by_name(results: Sequence[TopologyResult]) -> list[TopologyResult]:
    """Return the last result of each topology, sorted naturally by name."""
    latest = {topology_result.topology: topology_result for topology_result in results}
    return [latest[name] for name in natural_sorted(latest)]


def _action_row(entry: Mapping[str, Any], action: str | None) -> ActionRow:
    return ActionRow(action or "", *(str(entry.get(key) or "") for key in ("node", "observer", "reason", "operation")))


def _refusals(data: TaskResult) -> Iterator[ActionRow]:
    causes = data["refusal_causes"]
    details = {(one["action"], one["reason"], node): one["detail"] for one in causes for node in one["nodes"]}
    for one in data["refused"]:
        detail = details.get((one["action"], one["reason"], one["node"]), "")
        yield _action_row(one, one["action"])._replace(detail=detail)


def _finished_actions(data: TaskResult) -> Iterator[ActionRow]:
    """Yield a row for each change that the run made.

    Finished membership operations, such as adding a learner, come first. Connects and prunes that have no finished
    operation follow.
    """
    changes = [_action_row(one, "connect") for one in data["connected"]]
    changes += [_action_row(one, "prune") for one in data["pruned"]]
    changed = {(row.action, row.node) for row in changes}
    finished: dict[ActionRow, None] = {}
    begun = {}
    for step in data["steps"]:
        row = _action_row(step, step["verb"])._replace(reason="")
        if row.operation and (row.action, row.node) in changed:
            # A learner is in the table at once, although its step stays pending until it has a vote.
            is_added = step["state"] == "pending" and row.operation == Operation.ADD_LEARNER
            if is_added or step["state"] in ("done", "planned"):
                finished[row] = None
            elif step["state"] == "pending":
                begun[row.action, row.node] = row._replace(detail=UNDER_WAY)
    yield from finished
    changed -= {(row.action, row.node) for row in finished}
    yield from (begun.get((row.action, row.node), row) for row in changes if (row.action, row.node) in changed)
