# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds every obstacle to a refused step, and the variables with which a person can override them for one run.

The planner stops at a step's first obstacle. This module overrides that obstacle and plans again, until the step is
allowed or an obstacle has no override, so it repeats none of the planner's checks.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from .._model.member_table import DEAD
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.plan import CONNECT, PRUNE, REFUSE, Action, Plan
from .._model.policy import Policy
from .._model.reasons import Reason
from .._rules.base import Rules, refuse_prune_for
from .candidates import OVERRIDABLE_REFUSALS, may_prune_running_members
from .gates import with_explanation
lazy from .._model.messages.renderer import PLAIN
lazy from .._rules.doubts import escape_data_name, find_unaccepted
lazy from .prune import refuse_if_source_lists_minority

_MOST_MEMBERS = 10
"""Each member costs a few plans, and a person does not decide about more at once."""
_SWITCHES = {Reason.PRUNE_LIVE: "prune_live", Reason.DRAIN: "drain"}
_DELAY = "the delay before a removal (policy.absent_for) is not over"

type Planner = Callable[[Policy, Observation, Rules], Plan]


class Override(NamedTuple):
    """The extra variables of one run that makes refused steps, the data that it gives up, and its other risks."""

    reason: Reason
    nodes: tuple[str, ...]
    variables: Mapping[str, Any]
    gives_up: tuple[str, ...] = ()
    action: str | None = None
    risks: tuple[str, ...] = ()


def explain_obstacles(
    planned: Plan,
    discovery: Discovery,
    inputs: tuple[Policy, Observation, Rules],
    plan_with: Planner,
    given: Mapping[str, Mapping[str, Any]],
) -> tuple[Plan, list[Override]]:
    """Return the plan with all obstacles in each refusal's text, and the overrides that need more than a name.

    :param given: the run's own ``policy_override`` and ``driver_override``, which the next run needs too.
    """
    policy, observation, rules = inputs
    refused = [one for one in planned.refusals if _may_have_override(one, rules)]
    if not may_prune_running_members(policy, rules):  # a guest's name is then not enough
        refused += (one._replace(kind=REFUSE, refused=PRUNE) for one in planned.actions if one.reason == Reason.GUEST)
    del refused[_MOST_MEMBERS:]
    if not refused:
        return planned, []
    removals = [one for one in refused if one.refused == PRUNE]
    doubted = refuse_if_source_lists_minority([one.node for one in removals], discovery, observation.member_table)
    stopped = [one for one in removals if one.node not in observation.responding_or_linked_nodes]
    dependents = {one: rules.find_dependent_members(one.node, observation) for one in removals}
    explained, overrides = {}, []
    for action in refused:
        trial = _Trial(*inputs, plan_with, given)
        found = trial.find_obstacles(action)
        followers = [one for one in removals if one.node in dependents.get(action, ())]
        if action in removals and action.node in doubted:
            if all(one.reason != Reason.TOO_FEW_DESIRED for one in found):
                found.append(refuse_prune_for(action.node, doubted[action.node]))
        elif override := trial.build_override(action, followers):
            overrides.append(override)
        elif action in stopped and len(stopped) > 1 and not doubted:
            # For example, a dead primary can leave only together with its dead replica.
            others = [one for one in stopped if one is not action]
            trial = _Trial(*inputs, plan_with, given)
            trial.name_members(stopped)
            trial.find_obstacles(action)
            overrides += filter(None, [trial.build_override(action, others)])
        explained[action] = _with_obstacles(found)
    actions = (explained.get(one, one) for one in planned.actions)
    # A replica leaves with its primary's command. Its own command would leave the shard without a copy.
    following = {name for names in dependents.values() for name in names}
    return replace(planned, actions=tuple(actions)), [one for one in overrides if not following.issuperset(one.nodes)]


def _may_have_override(action: Action, rules: Rules) -> bool:
    if action.refused == CONNECT:
        return bool(action.doubted)
    return action.reason == Reason.PRUNE_LIVE or not rules.is_mesh


class _Trial:
    """The inputs of the planner, with the overrides that have been tried so far."""

    def __init__(
        self,
        policy: Policy,
        observation: Observation,
        rules: Rules,
        plan_with: Planner,
        given: Mapping[str, Mapping[str, Any]],
    ) -> None:
        self._given = given
        self._is_allowed = False
        self._policy = replace(policy, confirmations=1)
        self._observation = observation
        self._rules = rules
        self._plan_with = plan_with
        self._options: dict[str, Any] = {}
        self._gives_up: list[str] = []
        self._risks: list[str] = []

    def find_obstacles(self, first: Action) -> list[Action]:
        """Return the refusals that a step gets, one after the other, as each is overridden."""
        found, refusal = [], first
        while True:
            found.append(refusal)
            self._is_allowed = False
            if not self._override(refusal):
                return found
            later = self._find_refusal(first, self._plan())
            if not later:
                self._is_allowed = True
                return found
            if later == refusal:
                return found
            refusal = later

    def name_members(self, steps: Sequence[Action]) -> tuple[str, ...]:
        """Approve these removals and no others, and return the members' names or IDs."""
        keys = tuple(self._observation.member_key(one.node) for one in steps if one.refused == PRUNE)
        self._policy = replace(self._policy, remove=keys)
        return keys

    def build_override(self, step: Action, others: Sequence[Action]) -> Override | None:
        """Return the variables for the step, or None if they change no option or are not enough.

        :param others: the removals that must be approved with it.
        """
        keys = self.name_members([step, *others])
        if not (self._is_allowed and self._options) or any("{" in key for key in keys):
            return None  # Ansible would take a name with a brace for a template
        if self._find_refusal(step, self._plan()):
            return None
        options = {
            "converge_policy_override": {**self._given.get("policy_override", {}), **self._options},
            "converge_driver_override": dict(self._given.get("driver_override", {})),
        }
        variables = {"converge_remove": list(keys), **{name: one for name, one in options.items() if one}}
        nodes = (step.node, *(one.node for one in others))
        return Override(step.reason, nodes, variables, tuple(self._gives_up), step.refused, tuple(self._risks))

    def _plan(self) -> Plan:
        policy = replace(self._policy, **self._options)
        return self._plan_with(policy, self._observation, self._rules.with_policy(policy))

    def _find_refusal(self, step: Action, planned: Plan) -> Action | None:
        """Return the step's refusal in another plan, or None if the step is allowed or waits for a planned step."""
        same = [one for one in planned.actions if one.node == step.node and step.refused in (one.kind, one.refused)]
        if not same:
            return step
        waits = (Reason.CHANGING,) if planned.connects or planned.prunes else ()
        return next((one for one in same if one.kind == REFUSE and one.reason not in waits), None)

    def _override(self, refusal: Action) -> bool:
        """Override the obstacle. Return False if no option does that, or if that option has been tried."""
        name, table = refusal.node, self._observation.member_table
        entry = table.by_name.get(name) if table else None
        needs_switch = refusal.reason == Reason.PRUNE_LIVE and not may_prune_running_members(self._policy, self._rules)
        is_stale = refusal.reason == Reason.UNCONFIRMED and bool(self._options)  # these plans need no second answer
        if (refusal.reason in OVERRIDABLE_REFUSALS or is_stale) and refusal.refused == PRUNE and not needs_switch:
            named, key = self._policy.remove or (), self._observation.member_key(name)
            self._policy = replace(self._policy, remove=(*named, key))
            return key not in named
        if refusal.reason in _SWITCHES and _SWITCHES[refusal.reason] not in self._options:
            self._options[_SWITCHES[refusal.reason]] = True
            return True
        if refusal.reason == Reason.NO_ANSWER and table and entry and entry.is_unconfirmed:
            dead = entry._replace(state=DEAD, is_unconfirmed=False)
            entries = tuple(dead if one is entry else one for one in table.entries)
            self._observation = replace(self._observation, member_table=replace(table, entries=entries))
            self._options["silent_is_dead"] = True
            return True
        accepted = self._options.get("accept_loss", self._policy.accept_loss)
        if doubted := find_unaccepted(refusal.doubted, accepted):
            self._options["accept_loss"] = (*accepted, *map(escape_data_name, doubted))
            (self._gives_up if refusal.reason == Reason.LAST_COPY else self._risks).extend(doubted)
            return True
        return False


def _with_obstacles(found: Sequence[Action]) -> Action:
    """Return the first refusal, with all these obstacles in its message. How to keep the data comes first."""
    if len(found) == 1:
        return found[0]
    ordered = sorted(found, key=lambda one: one.reason != Reason.LAST_COPY)
    text = ". ".join(f"({number}) {one.reason}: {_describe_obstacle(one)}" for number, one in enumerate(ordered, 1))
    is_stuck = any(one.reason not in OVERRIDABLE_REFUSALS for one in found)
    return with_explanation(found[0], "planner.obstacles", count=len(found), obstacles=text, is_stuck=is_stuck)


def _describe_obstacle(refusal: Action) -> str:
    if refusal.reason == Reason.NOT_YET:
        return _DELAY
    one = refusal.finding
    return ". ".join(filter(None, (one.cause, PLAIN.advice(one)))) if one and one.template else refusal.detail
