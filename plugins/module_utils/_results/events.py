# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The events of a run, computed as the difference between the cluster before and after it.

A run therefore reports at most one event of each type per node, and a change that was undone has no event.
"""

import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import cast

from .._model.harm import Hold
from .._model.observation import Observation
from .._model.outcomes import Done, Failed, Outcome, Pending
from .._model.plan import CONNECT, KEEP, PRUNE, Action, Plan
from .._model.reasons import Reason
from .._model.results import RunEvent, TimedEvent
from .islands import Islands

type Emit = Callable[[TimedEvent], None]
LASTING_EVENTS = ("connect_failed", "connect_refused", "prune_refused")
"""The events that each run has for as long as their cause lasts."""


def repeats_loop_event(event: Mapping[str, object]) -> bool:
    """Return True for a stored event that a loop also reports as ``joined``, ``left`` or ``round_failed``."""
    return bool(event.get("by"))


def build_event(event: str, node: str | None, reason: str, action: Action | None = None) -> RunEvent:
    """Build an event. ``action`` is the action that caused the event, if any."""
    observer, operation = (action.observer, action.operation_name) if action else (None, None)
    return {"event": event, "node": node, "reason": reason, "observer": observer, "operation": operation}


def add_timestamp(event: RunEvent) -> TimedEvent:
    return cast(TimedEvent, {"time": utc_now(), **event})


def utc_now() -> str:
    """Return the time as results and events show it: ISO 8601, in UTC, to the second."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


class EventCollector:
    """Collects a run's observations and outcomes, from which :meth:`build_events` computes the events at any time.

    ``islands``: the groups of connected nodes as last observed, or as they were before the run.
    ``returned``: a message for each undesired node that left earlier and came back. Pruning such a node gives the event
    ``came_back`` instead of a second ``left``.
    ``holds``: the holds that the run has set. ``rejoins``: the step of each node that had to leave for a repair.
    ``booting``: the nodes whose failed or refused connect has no event yet.

    :param before: the groups of connected nodes at the end of an earlier run, so that nodes which connected between the
        runs are also reported as joined.
    :param waits_for_links: whether a node has joined only when all members are linked to it. That needs a later run
        that knows this run's ``islands``, or the event would be lost.
    """

    def __init__(self, before: Islands | None = None, waits_for_links: bool = False) -> None:
        self._waits_for_links = waits_for_links
        self.islands = self._before = before
        self.first_islands: Islands | None = None
        self._plan = Plan()
        self._has_table = False
        self._desired: frozenset[str] = frozenset()
        self._yet_to_respond: frozenset[str] = frozenset()
        self._connected: dict[str, Action] = {}
        self._failed: dict[str, tuple[Action, str]] = {}
        self._added: dict[str, tuple[Action, str]] = {}
        self._pruned: dict[str, Action] = {}
        self._unconfirmed_observers: dict[str, frozenset[str | None]] = {}
        self._left: frozenset[str] = frozenset()
        self.returned: Mapping[str, str] = {}
        self.holds: list[Hold] = []
        self.rejoins: dict[str, Action] = {}
        self.booting: frozenset[str] = frozenset()

    def record_observation(
        self, desired: frozenset[str], observation: Observation, plan: Plan, islands: Islands
    ) -> None:
        """Record an observation of the cluster, unless no member responded."""
        if not observation.peer_lists:
            return
        is_complete = observation.is_full_mesh and len(observation.views) > 1
        if self._waits_for_links and islands and not (observation.member_table or is_complete):
            islands = self._separate_joining_nodes(desired, observation, plan, islands)
        if self.first_islands is None:
            self.first_islands = islands
        self._desired, self._plan, self.islands = desired, plan, islands
        self._has_table, self._yet_to_respond = observation.member_table is not None, observation.yet_to_respond
        self._left = frozenset(node for node in self._pruned if self._has_node_left(node, observation))

    def _separate_joining_nodes(
        self, desired: frozenset[str], observation: Observation, plan: Plan, islands: Islands
    ) -> Islands:
        """Return the islands, with an island of its own for each new node that still lacks links."""
        kept = (action.node for action in plan.actions_of_kind(KEEP))
        members = desired.intersection(islands[0], observation.views).difference(kept)
        joining = {
            node
            for node in self._find_new_nodes(islands)
            if len(islands[0]) == 1 < len(desired)
            or any(node not in observation.views[name].connected_peers for name in members - {node})
        }
        return [[name for name in islands[0] if name not in joining], *islands[1:], *([name] for name in joining)]

    def _find_new_nodes(self, islands: Islands) -> frozenset[str]:
        baselines = [one for one in (self.first_islands, self._before) if one is not None]
        added = self._connected if self._has_table else ()
        return frozenset().union(*(joined_nodes(one, islands, added) for one in baselines))

    def record_outcomes(self, outcomes: Mapping[Action, Outcome]) -> None:
        """Record the outcomes of a stage's actions. An action causes no event while its effect is uncertain."""
        self._record_prunes({action: outcome for action, outcome in outcomes.items() if action.kind == PRUNE})
        self._record_connects({action: outcome for action, outcome in outcomes.items() if action.kind == CONNECT})

    def _record_prunes(self, outcomes: Mapping[Action, Outcome]) -> None:
        for node, calls in _actions_by_node(outcomes).items():
            succeeded = [action for action, outcome in calls.items() if isinstance(outcome, Done)]
            self._unconfirmed_observers[node] = frozenset(
                action.observer for action in calls if action not in succeeded
            )
            if succeeded:
                self._pruned.setdefault(node, succeeded[0])
            if succeeded and not self._unconfirmed_observers[node]:
                self._left |= {node}

    def _record_connects(self, outcomes: Mapping[Action, Outcome]) -> None:
        for node, calls in _actions_by_node(outcomes).items():
            self._failed.pop(node, None)
            for action, outcome in calls.items():
                if isinstance(outcome, Done):
                    self._connected[node] = action
                elif isinstance(outcome, Failed):
                    self._failed[node] = action, outcome.reason
                elif isinstance(outcome, Pending) and outcome.is_change:
                    self._added[node] = action, outcome.progress

    @property
    def pruned_nodes(self) -> frozenset[str]:
        """The nodes for which a prune has finished."""
        return frozenset(self._pruned)

    @property
    def refusal_codes(self) -> Mapping[str | None, str]:
        """The reason of each node's refusal in the plan that the events describe."""
        return {one.node: one.reason.value for one in self._plan.refusals}

    def _has_node_left(self, node: str, observation: Observation) -> bool:
        """Return True if a pruned node and the remaining members no longer list each other.

        A member that has neither completed the prune nor responded since may still list the node, so the result is then
        False.
        """
        staying = observation.peer_lists.keys() - self._pruned.keys()
        own = observation.peer_lists.get(node)
        return (
            self._unconfirmed_observers[node] <= observation.peer_lists.keys()
            and not any(node in observation.peer_lists[name] for name in staying)
            and (own is None or own.isdisjoint(staying | self._desired))
        )

    def build_events(self) -> list[RunEvent]:
        """Return the events, grouped by type and sorted by node."""
        return [
            *self._build_join_events(),
            *(build_event("rejoined", node, action.detail, action) for node, action in sorted(self.rejoins.items())),
            *self._build_member_added_events(),
            *self._build_leave_events(),
            *self._failure_events(),
            *self._refusal_events(),
            *self._hold_events(),
        ]

    def _build_join_events(self) -> Iterator[RunEvent]:
        new = self._find_new_nodes(self.islands or ())
        reason = "the node is now a full member" if self._has_table else "the node is now in the largest island"
        for node in sorted(new & self._desired):
            yield build_event("joined", node, reason, self._connected.get(node))

    def _build_member_added_events(self) -> Iterator[RunEvent]:
        joins = {event["node"] for event in self._build_join_events()}
        for node, (action, progress) in sorted(self._added.items()):
            if node not in joins and node not in self._pruned:
                yield build_event("added", node, progress, action)

    def _build_leave_events(self) -> Iterator[RunEvent]:
        for node in sorted(self._left):
            event = "came_back" if node in self.returned else "left"
            detail = self.returned.get(node, self._pruned[node].detail)
            yield build_event(event, node, detail, self._pruned[node])

    def _failure_events(self) -> Iterator[RunEvent]:
        for node, (action, problem) in sorted(self._failed.items()):
            if node not in self.booting and any(_repeats_failed_connect(action, other) for other in self._plan.actions):
                yield build_event("connect_failed", node, problem, action)
        for action in self._plan.refusals:
            if action.reason == Reason.NO_PATH:  # the test that precedes a connect has failed
                yield build_event("connect_failed", action.node, action.detail, action)

    def _hold_events(self) -> Iterator[RunEvent]:
        for hold in self.holds:
            for node in hold.nodes:
                yield {**build_event("held", node, hold.loss), "operation": hold.operation}

    def _refusal_events(self) -> Iterator[RunEvent]:
        """Yield an event for each refusal, unless ``connect_failed`` or ``added`` reports it, or it is premature."""
        omitted = self._yet_to_respond.union(self._added, self.booting)
        for action in sorted(self._plan.refusals, key=lambda action: action.node):
            step = action._replace(observer=None)
            if action.is_scale_down:
                continue
            if action.refused == PRUNE:
                yield build_event("prune_refused", action.node, action.reason.value, step)
            elif action.reason != Reason.NO_PATH and action.node not in omitted:
                yield build_event("connect_refused", action.node, f"{action.reason}: {action.detail}", step)


def joined_nodes(before: Islands, after: Islands, added: Iterable[str] = ()) -> frozenset[str]:
    """Return the nodes that joined the largest connected group during the run.

    If several groups merged, the nodes of all but the biggest one count as having joined. Of equal groups, the one to
    which the run has ``added`` the others stays.
    """
    largest = frozenset(after[0]) if after else frozenset()
    parts = [largest & frozenset(island) for island in before]
    return largest - max(parts, key=lambda part: (len(part), part.isdisjoint(added)), default=frozenset())


def _actions_by_node(outcomes: Mapping[Action, Outcome]) -> dict[str, dict[Action, Outcome]]:
    nodes: dict[str, dict[Action, Outcome]] = {}
    for action, outcome in outcomes.items():
        nodes.setdefault(action.node, {})[action] = outcome
    return nodes


def _repeats_failed_connect(failed: Action, other: Action) -> bool:
    """Return True if ``other`` is a planned or refused connect for the same link as the failed connect."""
    if CONNECT not in (other.kind, other.refused):
        return False
    return other.node == failed.node or (other.node, other.observer) == (failed.observer, failed.node)
