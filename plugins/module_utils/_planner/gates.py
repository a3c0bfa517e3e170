# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that can block a planned change: a pause, a hold, a pending change, a new cluster and others."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from .._model.findings import Fact, Finding, Refusal
from .._model.harm import BrokenPath, HoldStatus, StepKey
from .._model.plan import CONNECT, PRUNE, Action
from .._model.policy import REJOIN_WINDOW, format_minutes
from .._model.reasons import Reason
from .._rules.base import refuse_connect_for


@dataclass(frozen=True)
class ChangeBlockers:
    """The conditions that block an otherwise valid change. No field has a default, which would allow the change.

    ``paused``: why the topology is paused.
    ``pending_change``: the refusal while an earlier change may still take effect.
    ``recent_connects``: how often each node was connected recently (within REJOIN_WINDOW).
    ``new_cluster``: why the observed cluster must not replace the cluster that earlier runs saw.
    ``maintenance``: a refusal for each member in maintenance. Such a member is never pruned.
    ``table_maintenance``: the refusal for a member whose maintenance blocks all changes to the member table.
    ``out_of_reach``: why this run cannot read the state that other runs share.
    ``is_mesh``: whether a connect only adds a link, which is safe without the stored state.
    ``holds``: the steps that did harm.
    ``broken_paths``: the pairs of nodes that cannot reach each other, and so must not be linked.
    ``dispute``: set while the lists of a schedule's pods differ. No member is pruned then.
    ``withheld``: a refusal for each listed node that another list has dropped, and that is not added again.
    """

    paused: str | None
    pending_change: Refusal | None
    recent_connects: Mapping[str, int]
    new_cluster: Finding | None
    maintenance: Mapping[str, Refusal]
    table_maintenance: Refusal | None
    out_of_reach: str | None
    is_mesh: bool
    holds: Sequence[HoldStatus]
    broken_paths: Sequence[BrokenPath]
    dispute: str
    withheld: Mapping[str, Refusal]

    @property
    def may_settle_pending_change(self) -> bool:
        """Whether a run may end an earlier change. That adds and removes no member, so the other gates do not apply."""
        return not (self.paused or self.out_of_reach or self.new_cluster)

    def refuse_to_add_back(self, name: str) -> Action:
        return refuse_connect_for(name, self.withheld[name])

    def find_hold(self, action: Action) -> Refusal | None:
        """Return the refusal of the hold that covers the action, which must have its operation."""
        step = StepKey(action.kind, action.node, action.operation_name)
        return next(
            (hold.refusal for hold, is_due in self.holds if not (is_due or hold.mesh) and hold.covers(step)), None
        )

    def refuse_action_if_held(self, action: Action) -> Action:
        refusal = self.find_hold(action)
        return _refuse(action, refusal)._replace(operation=action.operation) if refusal else action

    def refuse_action_if_blocked(self, action: Action) -> Action:
        """Return the action unchanged, or a refusal if one of the blocking conditions applies to it."""
        if self.paused and self.is_mesh and action.reason == Reason.NOT_YET:  # a table's refusal lists all obstacles
            return with_explanation(action, "planner.not_yet.paused", pause=self.paused)
        if action.kind not in (CONNECT, PRUNE):
            return action
        if action.kind == CONNECT and action.node in self.withheld and action.reason != Reason.REPAIR:
            return self.refuse_to_add_back(action.node)
        if self.paused:
            return _refuse(action, Refusal.from_template("planner.paused", pause=self.paused))
        if self.out_of_reach and (action.kind == PRUNE or not self.is_mesh):
            return _refuse(action, Refusal(self.out_of_reach, Reason.NO_MEMORY))
        if self.table_maintenance:
            return _refuse(action, self.table_maintenance)
        if self.new_cluster:
            return _refuse(action, Refusal.from_template("planner.new_cluster"))
        if self.pending_change:
            return _refuse(action, self.pending_change)
        # A disconnected node may just have restarted, so it gets a second attempt, unless that requires a rejoin. After
        # that, some peer is rejecting the node, and each attempt would break the other members' links to it.
        if action.kind == CONNECT and self.recent_connects.get(action.node, 0) >= (1 if action.rejoin else 2):
            return _refuse(action, Refusal.from_template("planner.unsteady", window=format_minutes(REJOIN_WINDOW)))
        return action


def _refuse(action: Action, refusal: Refusal) -> Action:
    return refuse_connect_for(action.node, refusal)._replace(refused=action.kind)


def with_explanation(action: Action, template: str, **facts: Fact) -> Action:
    """Return the refused action with another message, and the same reason."""
    explained = refuse_connect_for(action.node, Refusal.from_template(template, code=action.reason, **facts))
    return action._replace(detail=explained.detail, finding=explained.finding)


NO_STORED_STATE = ChangeBlockers(
    paused=None,
    pending_change=None,
    recent_connects={},
    new_cluster=None,
    maintenance={},
    table_maintenance=None,
    out_of_reach=None,
    is_mesh=True,
    holds=(),
    broken_paths=(),
    dispute="",
    withheld={},
)
"""The gates for a plan that is only shown, and for which no state was read."""
