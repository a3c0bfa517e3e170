# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Data types for a plan of membership changes and for its actions."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from .findings import Finding
from .reasons import BaseOperation, Reason

CONNECT = "connect"
PRUNE = "prune"
KEEP = "keep"
REFUSE = "refuse"


class Action(NamedTuple):
    """One decision in a plan: connect, prune, keep or refuse a node.

    ``observer``: the member that performs the connect or prune, possibly the node itself. None for other actions.
    ``refused``: for a refusal, the kind of action that was refused.
    ``detail``: the explanation of ``reason`` for users.
    ``rejoin``: the node must drop all its links before it is connected.
    ``operation``: the operation on the member table, if the cluster has one.
    ``is_replaced``: the prune removes a dead member whose node is a member again, so ``max_prune`` does not count it.
    ``is_draining``: the refused prune concerns a running member whose delay is not over, so nothing is wrong yet.
    ``is_scale_down``: a limit refuses that prune, and a generated list has dropped the member. No person has to act.
    ``finding``: a refusal's ``detail`` as data, if it has a template or facts.
    ``doubted``: the entries of ``policy.accept_loss`` that would lift a refusal.
    """

    kind: str
    node: str
    reason: Reason
    observer: str | None = None
    refused: str | None = None
    detail: str = ""
    rejoin: bool = False
    operation: BaseOperation | None = None
    is_replaced: bool = False
    finding: Finding | None = None
    is_draining: bool = False
    is_scale_down: bool = False
    doubted: tuple[str, ...] = ()

    @property
    def operation_name(self) -> str | None:
        """The name of the action's member table operation, such as ``promote``, for results and events."""
        return self.operation.value if self.operation else None


type Stage = tuple[Action, ...]
"""Actions that may run concurrently. The next stage starts after they are done and verified."""


def _no_stages(_actions: Sequence[Action]) -> tuple[Stage, ...]:
    return ()


@dataclass(frozen=True)
class Plan:
    """The planner's decisions for one topology.

    ``managed``: the listed nodes, and the other members in scope.
    ``blockers``: the faults that leave the cluster unhealthy even if no action remains.
    ``order``: the function that groups the actions into stages.
    ``broken_links``: the failed connections between nodes that are the cause of a refusal or a blocker.
    """

    actions: tuple[Action, ...] = ()
    managed: frozenset[str] = frozenset()
    blockers: tuple[Finding, ...] = ()
    order: Callable[[Sequence[Action]], tuple[Stage, ...]] = field(default=_no_stages, repr=False, compare=False)
    broken_links: tuple[Finding, ...] = ()

    @cached_property
    def stages(self) -> tuple[Stage, ...]:
        """The connects and prunes, grouped into stages in execution order.

        They are computed on demand, because most plans are never applied and some have half a million actions.
        """
        return self.order(self.actions)

    def actions_of_kind(self, kind: str) -> tuple[Action, ...]:
        return tuple(action for action in self.actions if action.kind == kind)

    @property
    def connects(self) -> tuple[Action, ...]:
        return self.actions_of_kind(CONNECT)

    @property
    def prunes(self) -> tuple[Action, ...]:
        return self.actions_of_kind(PRUNE)

    @property
    def refusals(self) -> tuple[Action, ...]:
        return self.actions_of_kind(REFUSE)

    @property
    def converged(self) -> bool:
        """Whether nothing is left to do: the plan has no connect, prune, refusal or blocker."""
        return not self.blockers and all(action.kind == KEEP for action in self.actions)
