# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that can block a planned change: a pause, a hold, a pending change, a new cluster and others."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from .._model.harm import BrokenPath, HoldStatus, StepKey
from .._model.plan import CONNECT, PRUNE, REFUSE, Action
from .._model.reasons import Reason

_LINKS_LOST_AGAIN = (
    "the node was connected recently and has lost links again, so some members probably reject it. Check that "
    "cookies or keys match on all members. A later run will retry"
)
_NOT_THE_KNOWN_CLUSTER = "this is not the cluster that earlier runs saw, and policy.allow_new_cluster is not set"


@dataclass(frozen=True)
class ChangeBlockers:
    """The conditions that block an otherwise valid change. No field has a default, which would allow the change.

    ``paused``: why the topology is paused.
    ``pending_change``: the description of an earlier change that may still take effect.
    ``recent_connects``: how often each node was connected recently (within REJOIN_WINDOW).
    ``new_cluster``: why the observed cluster must not replace the cluster that earlier runs saw.
    ``maintenance``: a message for each member in maintenance. Such a member is never pruned.
    ``table_maintenance``: a message about a member whose maintenance blocks all changes to the member table.
    ``out_of_reach``: why this run cannot read the state that other runs share.
    ``is_mesh``: whether a connect only adds a link, which is safe without the stored state.
    ``holds``: the steps that did harm.
    ``broken_paths``: the pairs of nodes that cannot reach each other, and so must not be linked.
    ``dispute``: set while the lists of a schedule's pods differ. No member is pruned then.
    ``withheld``: a message for each listed node that another list has dropped, and that is not added again.
    """

    paused: str | None
    pending_change: str | None
    recent_connects: Mapping[str, int]
    new_cluster: str | None
    maintenance: Mapping[str, str]
    table_maintenance: str | None
    out_of_reach: str | None
    is_mesh: bool
    holds: Sequence[HoldStatus]
    broken_paths: Sequence[BrokenPath]
    dispute: str
    withheld: Mapping[str, str]

    @property
    def may_settle_pending_change(self) -> bool:
        """Whether a run may end an earlier change. That adds and removes no member, so the other gates do not apply."""
        return not (self.paused or self.out_of_reach or self.new_cluster)

    def refuse_to_add_back(self, name: str) -> Action:
        return Action(REFUSE, name, Reason.SUPERSEDED, refused=CONNECT, detail=self.withheld[name])

    def refuse_action_if_held(self, action: Action) -> Action:
        """Return a refusal if a hold covers the action, which must have its operation. Otherwise return the action."""
        for hold, is_due, detail in self.holds:
            if not (is_due or hold.mesh) and hold.covers(StepKey(action.kind, action.node, action.operation_name)):
                return Action(REFUSE, action.node, Reason.HELD, None, action.kind, detail, operation=action.operation)
        return action

    def refuse_action_if_blocked(self, action: Action) -> Action:
        """Return the action unchanged, or a refusal if one of the blocking conditions applies to it."""
        if self.paused and self.is_mesh and action.reason == Reason.NOT_YET:  # a table's refusal lists all obstacles
            return action._replace(detail=f"the member stays for its delay, and until the pause ends: {self.paused}")
        if action.kind not in (CONNECT, PRUNE):
            return action
        if action.kind == CONNECT and action.node in self.withheld and action.reason != Reason.REPAIR:
            return self.refuse_to_add_back(action.node)
        if self.paused:
            return Action(REFUSE, action.node, Reason.PAUSED, refused=action.kind, detail=self.paused)
        if self.out_of_reach and (action.kind == PRUNE or not self.is_mesh):
            return Action(REFUSE, action.node, Reason.NO_MEMORY, refused=action.kind, detail=self.out_of_reach)
        if self.table_maintenance:
            return Action(REFUSE, action.node, Reason.MAINTENANCE, refused=action.kind, detail=self.table_maintenance)
        if self.new_cluster:
            return Action(REFUSE, action.node, Reason.NEW_CLUSTER, refused=action.kind, detail=_NOT_THE_KNOWN_CLUSTER)
        if self.pending_change:
            return Action(REFUSE, action.node, Reason.UNKNOWN, refused=action.kind, detail=self.pending_change)
        # A disconnected node may just have restarted, so it gets a second attempt, unless that requires a rejoin. After
        # that, some peer is rejecting the node, and each attempt would break the other members' links to it.
        if action.kind == CONNECT and self.recent_connects.get(action.node, 0) >= (1 if action.rejoin else 2):
            return Action(REFUSE, action.node, Reason.UNSTEADY, refused=CONNECT, detail=_LINKS_LOST_AGAIN)
        return action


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
