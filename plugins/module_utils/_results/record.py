# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records a run's observations, actions and findings, from which its verdict follows."""

import logging
from collections import deque
from collections.abc import Callable, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from operator import is_
from typing import NamedTuple, NoReturn

from .._io.run_context import BY_HAND
from .._model.errors import RoundAborted
from .._model.findings import Code, Finding, findings_with_code
from .._model.harm import Hold
from .._model.names import abbreviate_names
from .._model.nodes import FAILED, Discovery
from .._model.observation import Observation, Unreachable, without_other_applications
from .._model.outcomes import Done, Failed, Outcome, Pending, was_performed
from .._model.plan import CONNECT, KEEP, PRUNE, Action, Plan
from .._model.reasons import Operation, Reason, Verdict
from .._model.results import (
    NodeTimes,
    OkToStop,
    PastChange,
    PastEvent,
    StateSummary,
    Step,
    StoredEvent,
)
from .._model.trouble import Outsider
from .._planner.obstacles import Override
from .._rules.base import Rules
from .events import Emit, EventCollector
from .findings import (
    describe_finding,
    discovery_findings,
    format_warnings,
    group_findings,
    offer_removals,
    refusal_findings,
    sort_by_severity,
    step_finding,
    unreachable_findings,
)
from .islands import Islands, find_islands
from .nodes import NodeRecord, Records, attribute_actions, build_records
from .phases import Phases
from .roster import Sighting
from .verdict import find_verdicts

MAX_ENTRIES = 1000
"""A result keeps this many of the newest steps, events, connects and prunes. A loop emits each event at once."""

FLAPPING_REASONS = (Reason.NOT_YET, Reason.SAMPLES)
"""The refusal reasons that can come and go with each answer from the source."""
_OF_NODES = (Code.APART, Code.GUESTS)
"""The codes of the findings that only the records of the nodes have."""


class PreviousRunEndState(NamedTuple):
    """The groups of connected nodes and the verdict at the end of an earlier run. Each is None if unknown."""

    islands: Islands | None = None
    verdict: str | None = None


_NO_EARLIER_RUN = PreviousRunEndState()

log = logging.getLogger(__name__)


@dataclass
class Changes:
    """The steps of a run.

    ``pruned_in``: the last observation that had each pruned member.
    ``is_partial``: whether a step has changed the cluster without reaching its goal.
    ``is_under_way``, ``has_failed``: whether a step of the last round is unfinished, and whether one has failed.
    """

    steps: deque[Step] = field(default_factory=lambda: deque(maxlen=MAX_ENTRIES))
    connected: list[Action] = field(default_factory=list)
    pruned: list[Action] = field(default_factory=list)
    pruned_in: dict[str, Observation] = field(default_factory=dict)
    is_partial: bool = False
    is_under_way: bool = False
    has_failed: bool = False


@dataclass
class ResultExtras:
    """The parts of a result that the reconciler supplies as they are. They do not affect findings or the verdict.

    ``removable``: the refused members that a person may name for removal.
    ``overrides``: the variables that override the other refusals for one run.
    ``unknown_names``: the names in the option ``remove`` that match no member, former member or listed node.
    """

    state_summary: StateSummary | None = None
    removable: list[str] = field(default_factory=list)
    overrides: Sequence[Override] = ()
    unknown_names: list[str] = field(default_factory=list)
    past_changes: Sequence[PastChange] = ()
    history: Sequence[PastEvent] = ()
    node_times: NodeTimes = field(default_factory=NodeTimes)
    waiting_events: int = 0
    ok_to_stop: dict[str, OkToStop] = field(default_factory=dict)


class RunRecord:
    """The observations and actions of one run, from which its result is built even if the run is aborted.

    ``discovery``, ``observation``: the latest results from the source and from the cluster.
    ``phases``, ``changes``: how long each phase took, and what the run has done to the cluster.
    ``sightings``: the first observation, and the latest, which may be from while the cluster settles.
    ``stored_events``: the events that follow from a comparison with the stored state.
    ``nodes_before``: the records of the nodes in the first observation.
    ``predicted``: in check mode, what a real run would do.
    ``lock_holder``: the other run that is changing the cluster.
    ``harm``: a message for each step that made the cluster worse. The run fails with them.
    ``refused_by_name``: the members that ``remove`` names, if the run fails only because their removals are refused.
    ``confirmation_notes``: the notes of the discoveries that confirmed a prune. Only those make the cross-check.
    ``find_outsiders``: returns the listed nodes that are neither ready nor working members.

    :param earlier: the baseline for this run's events. The default is the run's own first observation.
    :param emit: receives an event when the run has been waiting for a long time.
    :param on_observation: called whenever the cluster was observed, so that a loop can emit events at once.
    :param report_wait: receives why a loop does not get the lock.
    :param find_booting: returns the nodes of which a loop does not yet report that they are down.
    """

    def __init__(
        self,
        topology: str,
        full: bool,
        check_mode: bool = False,
        earlier: PreviousRunEndState = _NO_EARLIER_RUN,
        emit: Emit | None = None,
        on_observation: Callable[[], None] | None = None,
        report_wait: Callable[[str], object] = str,
        find_booting: Callable[[Discovery, Observation], frozenset[str]] = lambda *_seen: frozenset(),
    ) -> None:
        self.rounds = 0
        self.context = BY_HAND
        self.report_wait, self._find_booting = report_wait, find_booting
        self._on_observation = on_observation
        self.phases = Phases(emit)
        self.changes = Changes()
        self.extras = ResultExtras()
        self.check_mode = check_mode
        self.topology = topology
        self.full = full
        self.discovery: Discovery | None = None
        self.observation = Observation({})
        self.plan: Plan | None = None
        self.rules: Rules | None = None
        self.predicted: Plan | None = None
        self.harm: list[str] = []
        self.refused_by_name: Set[str] = frozenset()
        self.lock_holder: str | None = None
        self.confirmation_notes: set[str] = set()
        self.events = EventCollector(earlier.islands, waits_for_links=on_observation is not None)
        self.sightings: list[Sighting] = []
        self.stored_events: list[StoredEvent] = []
        self.find_outsiders: Callable[[Discovery, Observation], Mapping[str, Outsider]] = lambda *_seen: {}
        self._outsiders: Mapping[str, Outsider] = {}
        self.find_in_maintenance: Callable[[Discovery, Observation], Set[str]] = lambda *_seen: frozenset()
        self.nodes_before: Mapping[str, NodeRecord] | None = None
        self._nodes: tuple[Sequence[object], Records] = (None, None, None), Records()
        self.verdict_before = earlier.verdict
        self._findings: dict[Finding, None] = {}
        self._is_unreachable_node_fatal = False
        self._whole_list: Discovery | None = None

    @property
    def whole_list(self) -> Discovery | None:
        """The discovery as the state has it, with the addresses of other applications."""
        return self._whole_list or self.discovery

    @property
    def nodes(self) -> Records:
        """The record of each node, from the latest discovery, observation and plan."""
        readings = self.discovery, self.observation, self.plan
        if self.discovery and not all(map(is_, readings, self._nodes[0], strict=True)):
            away = self.find_in_maintenance(self.discovery, self.observation)
            self._nodes = readings, build_records(self.discovery, self.observation, self.plan, self._outsiders, away)
        return self._nodes[1]

    @property
    def failures(self) -> Mapping[str, Unreachable]:
        """Why each node could not be queried, with the word for the node's state."""
        return {**self.observation.unreachable, **{one.name: one.failure for one in self.nodes.values() if one.failure}}

    def attribute_actions(self, steps: Plan | None = None) -> dict[str, str]:
        """Return ``connect`` or ``prune`` for each node that the steps change. The default is the run's own steps."""
        if steps:
            return attribute_actions(steps.actions, self.nodes)
        made = (*self.changes.connected, *self.events.rejoins.values(), *self.changes.pruned)
        return attribute_actions(made, self.nodes_before or {})

    @property
    def step_findings(self) -> list[Finding]:
        """The findings about the steps that failed or did not finish, oldest first."""
        return [one for one in self._findings if one.action]

    def record_plan(self, discovery: Discovery, observation: Observation, plan: Plan, rules: Rules) -> None:
        self._whole_list = discovery if observation.other_applications else None
        discovery, observation = without_other_applications(discovery, observation)
        self.discovery, self.observation, self.plan, self.rules = discovery, observation, plan, rules
        self._outsiders = self.find_outsiders(discovery, observation)
        self.events.booting = self._find_booting(discovery, observation)
        self.events.record_observation(discovery.names, observation, plan, self.nodes.islands)
        self.sightings[1:] = [Sighting(discovery, observation, plan)]
        if self.nodes_before is None:
            self.nodes_before = self.nodes
        if self.verdict_before is None:
            self.verdict_before = self.verdict
        if self._on_observation:
            self._on_observation()

    def record_links_while_settling(self, discovery: Discovery, observation: Observation, plan: Plan) -> None:
        """Let a loop report a node as joined while the run still waits for the members to synchronise."""
        if self._on_observation and not observation.member_table:
            discovery, observation = without_other_applications(discovery, observation)
            self.events.record_observation(discovery.names, observation, plan, find_islands(observation, plan))
            self.sightings[1:] = [Sighting(discovery, observation, plan)]
            self._on_observation()

    def add_finding(self, finding: Finding) -> None:
        if finding not in self._findings:
            log.debug("warning: %s", describe_finding(finding))
            self._findings[finding] = None

    def record_harm(self, message: str, holds: Sequence[Hold]) -> None:
        log.debug("harm: %s", message)
        self.harm.append(message)
        self.events.holds += holds

    def record_returned_members(self, names: Mapping[str, str]) -> None:
        """Warn about members that left the cluster earlier and have rejoined, although the source does not list them.

        :param names: maps each such member to the time at which it left.
        """
        self.events.returned = {
            name: (
                f"the node left at {when} and is back, so something is reconnecting it, possibly the application on "
                "the node, or a schedule or checkout that still lists it"
            )
            for name, when in names.items()
        }
        for name, why in self.events.returned.items():
            self.add_finding(Finding(why, Code.NODE_RETURNS, nodes=(name,)))

    def record_check_mode_prediction(self, plan: Plan, preparation: str = "") -> None:
        """Record what a real run would do. ``preparation`` is what the driver does before its first change."""
        self.predicted = without_impossible_connects(plan, self.observation)
        for action in plan.prunes:
            self._report_accepted_loss(action.node, "would give")
        if preparation and plan.stages:
            self.add_finding(Finding(f"before its first change, a real run would {preparation}", Code.PREPARATION))

    def start_round(self, number: int) -> None:
        self.rounds = number
        self.changes.is_under_way = self.changes.has_failed = False  # the new round plans it again

    def record_progress(self, progress: str) -> None:
        """Record that part of a long action is done, so the run reports ``changed`` even if the rest never finishes."""
        self.phases.progress, self.changes.is_partial = progress, True

    def record_outcomes(self, outcomes: Mapping[Action, Outcome]) -> None:
        """Record the outcome of each action that was started, and warn about those that did not complete."""
        self.events.record_outcomes(outcomes)
        stage = self.changes.steps[-1]["stage"] + 1 if self.changes.steps else 1
        for action, outcome in outcomes.items():
            self.changes.steps.append(step_to_result(stage, action, outcome))
            if isinstance(outcome, Done) or (isinstance(outcome, Pending) and outcome.is_change):
                self._record_change(action)
            if not isinstance(outcome, Done):
                self.add_finding(step_finding(action, outcome))
                self.changes.is_partial |= was_performed(outcome)
            elif action.operation in (Operation.PROMOTE, Operation.FORGET):  # the step that prepared it is over too
                over = (Code.STEP_PENDING, (action.node,))
                self._findings = {one: None for one in self._findings if (one.code, one.nodes) != over}
        self.changes.is_under_way |= any(not isinstance(outcome, (Done, Failed)) for outcome in outcomes.values())
        self.changes.has_failed |= any(isinstance(outcome, Failed) for outcome in outcomes.values())

    def record_rejoins(self, actions: Sequence[Action]) -> None:
        """Report the nodes that had to drop their links, whether or not they are back."""
        for action in actions:
            self.events.rejoins[action.node] = action
            self.changes.is_partial = True
            self.add_finding(Finding(action.detail, Code.NODE_REJOINED, nodes=(action.node,)))

    def _record_change(self, action: Action) -> None:
        if action.kind != PRUNE:
            self.changes.connected.append(action)
            return
        self.changes.pruned.append(action)
        self.changes.pruned_in.setdefault(action.node, self.observation)
        self._report_accepted_loss(action.node, "gave")
        if self.rules and self.rules.comes_back:
            self.add_finding(Finding(f"{action.node} was pruned: {action.detail}", Code.NODE_RETURNS))

    def _report_accepted_loss(self, member: str, verb: str) -> None:
        table = self.observation.member_table
        entry = table.by_name.get(member) if table else None
        if entry and entry.sole_replicas:
            lost = abbreviate_names(entry.sole_replicas)
            text = f"the removal of {member} {verb} up {lost}, as policy.accept_loss allows"
            self.add_finding(Finding(text, Code.LOSS_ACCEPTED, nodes=(member,)))

    @property
    def baseline_for_next_run(self) -> PreviousRunEndState:
        """The final connected groups and health verdict, which the next run uses as its baseline to detect changes.

        If this run did not determine one of them, the value from the previous run is used.
        """
        return PreviousRunEndState(self.events.islands, self.verdict_unless_transient or self.verdict_before)

    @property
    def nodes_with_pending_actions(self) -> frozenset[str]:
        """The nodes for which the last plan has a connect, a prune or a refusal."""
        actions = self.plan.actions if self.plan else ()
        return frozenset(action.node for action in actions if action.kind != KEEP)

    @property
    def unfinished_connects(self) -> frozenset[tuple[str, bool]]:
        """Each node whose connect is still planned or may be allowed soon, and whether the node responds."""
        actions = self.plan.actions if self.plan else ()
        return frozenset(
            (action.node, action.node in self.observation.peer_lists)
            for action in actions
            if CONNECT in (action.kind, action.refused) and action.reason not in (Reason.PAUSED, Reason.HELD)
        )

    @property
    def nodes_connected_by_run(self) -> set[str]:
        """The nodes that the run has connected, with the rest of each island that it has linked to the largest."""
        connects, islands = self.changes.connected, self.events.first_islands or ()
        ends = {name for action in connects for name in (action.node, action.observer)}
        return {one.node for one in connects}.union(*(island for island in islands[1:] if not ends.isdisjoint(island)))

    @property
    def changed(self) -> bool:
        return bool(self.changes.connected or self.changes.pruned or self.changes.is_partial)

    @property
    def may_failure_clear(self) -> bool:
        """Whether the run lacks only an answer from the source or from nodes, and has done no harm."""
        lacks_answer = self._is_unreachable_node_fatal or not self.observation.peer_lists
        return bool(self.discovery and (self.discovery.status == FAILED or lacks_answer) and not self.harm)

    @property
    def abort_message_suffix(self) -> str:
        """The closing words of an aborted run's error message, stating whether the run had already changed anything."""
        return "so nothing more was changed" if self.changed else "so nothing was changed"

    @property
    def plan_without_impossible_connects(self) -> Plan | None:
        return without_impossible_connects(self.plan, self.observation) if self.plan else None

    def abort_for_unreachable_nodes(self, summary: str) -> NoReturn:
        """End the run with an error that says why each node could not be queried."""
        self._is_unreachable_node_fatal = True
        found = unreachable_findings(self.failures)
        causes = (one.reason if one.template else f"{abbreviate_names(one.nodes)}: {one.reason}" for one in found)
        raise RoundAborted(f"{summary}: {'; '.join(causes)}")

    @property
    def findings(self) -> list[Finding]:
        """All problems of the run and of the cluster's last observed state, grouped by cause, the worst first."""
        plan = self.plan or Plan()
        discovery = self.discovery or Discovery.complete(())  # a run that ended early has found no fault in the source
        table = self.observation.member_table
        harm = findings_with_code(Code.STEP_DID_HARM, *self.harm)
        found = [
            *self._findings,
            *(replace(one, is_fatal=True) for one in harm if one not in self._findings),
            *discovery_findings(replace(discovery, notes=tuple(self.confirmation_notes.union(discovery.notes)))),
            *plan.blockers,
            *findings_with_code(Code.BUSY, self.lock_held_message),
            *(table.notes if table else ()),
        ]
        # If no node could be queried, the refusals follow from that and say nothing about the cluster.
        is_observed = self.observation.peer_lists or not self.observation.unreachable
        keys, problems = self.removable_keys, (one.problem for one in self.nodes.values())
        refusals = refusal_findings(plan, keys) if is_observed else []
        unreachable = unreachable_findings(self.failures)
        grouped = [
            *group_findings(found),
            *(replace(one, is_fatal=not self.refused_by_name.isdisjoint(one.nodes)) for one in refusals),
            *offer_removals(group_findings(one for one in problems if one and one.code in _OF_NODES), keys),
            *group_findings(plan.broken_links),
            *(replace(one, is_fatal=self._is_unreachable_node_fatal) for one in unreachable),
        ]
        return sort_by_severity(grouped, {name for name, one in self.nodes.items() if one.is_faulty})

    @property
    def removable_keys(self) -> dict[str, str]:
        """Map each member that a run would remove by name to its value for the option ``remove``."""
        keys = frozenset(self.extras.removable)
        names = self.observation.members if keys else ()
        return {name: key for name in names if (key := self.observation.member_key(name)) in keys}

    @property
    def warnings(self) -> list[str]:
        """The warnings for the result of ``membership`` or ``membership_info``."""
        return format_warnings(self.topology, self.findings, self.context)

    @property
    def members(self) -> Sequence[str]:
        """All nodes that responded in the last observation, and the peers that they list."""
        return sorted(self.observation.members)

    @property
    def applicable_verdicts(self) -> Sequence[str]:
        """All verdicts that apply, the main verdict first; empty if the run ended before its source answered."""
        verdicts = find_verdicts(
            self.nodes.values(),
            self.discovery,
            self.observation,
            self.plan,
            self.changes.is_under_way,
            self.changes.has_failed,
        )
        return [one.value for one in verdicts]

    @property
    def verdict(self) -> str | None:
        return next(iter(self.applicable_verdicts), None)

    @property
    def verdict_unless_transient(self) -> str | None:
        """The health verdict, or None if it is caused only by refusals that flap with the discovery source's answers.

        This avoids a ``verdict_changed`` event on every flap, and while a new node has yet to respond.
        """
        if self.observation.yet_to_respond:
            return None
        outstanding = [action for action in self.plan.actions if action.kind != KEEP] if self.plan else []
        flaps = outstanding and all(
            one.reason in FLAPPING_REASONS or one.node in self.events.booting for one in outstanding
        )
        return None if flaps and self.verdict in (Verdict.NOT_WHOLE, Verdict.CHANGING) else self.verdict

    @property
    def lock_held_message(self) -> str | None:
        """The message that another run held the lock, so this run changed nothing. None for a read-only run."""
        if not (self.rounds and self.lock_holder):
            return None
        outcome = self.abort_message_suffix
        return f"busy: {self.lock_holder} is changing this cluster, {outcome}. The next run will try again"

    @property
    def has_member_table(self) -> bool:
        return bool(self.rules and self.rules.keeps_table)


def without_impossible_connects(plan: Plan, observation: Observation) -> Plan:
    """Return the plan without the actions that would connect nodes which are down.

    A real run still tries to connect those nodes, because they may have started since.
    """
    down = frozenset(name for name, why in observation.unreachable.items() if why.is_down)
    if not down:
        return plan
    return replace(plan, actions=tuple(one for one in plan.actions if one.kind != CONNECT or one.node not in down))


def step_to_result(stage: int, action: Action, outcome: Outcome | None = None) -> Step:
    return {
        "stage": stage,
        "verb": action.kind,
        "operation": action.operation_name,
        "node": action.node,
        "observer": action.observer,
        "state": type(outcome).__name__.lower() if outcome else "planned",
        "reason": action.detail if not outcome or isinstance(outcome, Done) else outcome.reason,
        "progress": outcome.progress if isinstance(outcome, Pending) else "",
    }
