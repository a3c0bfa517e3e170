# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Actions and the plan that orders them."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import cached_property
from typing import Callable, NamedTuple, Optional, Sequence, Tuple

from .reasons import Operation, Reason

CONNECT = "connect"
PRUNE = "prune"
KEEP = "keep"
REFUSE = "refuse"


class Action(NamedTuple):
    """One line of a plan.

    ``observer`` is the member on which the call is made; a node that leaves by a call on itself is its own observer, a
    refused or kept node has none. ``detail`` explains ``reason`` to people. ``refused`` is the kind of
    action that a REFUSE stands for. ``rejoin``: the node first leaves all that it is linked to. ``operation``:
    what it does, or would do, to a member table; None for links.
    """

    kind: str
    node: str
    reason: Reason
    observer: Optional[str] = None
    refused: Optional[str] = None
    detail: str = ""
    rejoin: bool = False
    operation: Optional[Operation] = None

    @property
    def operation_name(self) -> Optional[str]:
        """The operation as a plain string, for results and events."""
        return self.operation.value if self.operation else None


Stage = Tuple[Action, ...]
"""The actions that may run side by side. The next stage starts once they are done and verified."""


def _in_no_order(_actions: Sequence[Action]) -> tuple[Stage, ...]:
    return ()


@dataclass(frozen=True)
class Plan:
    """``doubts``: why the cluster is not whole even if no action is outstanding, in words. ``order`` makes stages of
    the actions."""

    actions: tuple[Action, ...] = ()
    islands: tuple[tuple[str, ...], ...] = ()
    doubts: tuple[str, ...] = ()
    order: Callable[[Sequence[Action]], tuple[Stage, ...]] = field(default=_in_no_order, repr=False, compare=False)

    @cached_property
    def stages(self) -> tuple[Stage, ...]:
        """The connects and prunes, in the order in which they are carried out. Most plans are only looked at, and some
        have half a million actions, so it is made when it is asked for."""
        return self.order(self.actions)

    def of(self, kind: str) -> tuple[Action, ...]:
        return tuple(action for action in self.actions if action.kind == kind)

    @property
    def connects(self) -> tuple[Action, ...]:
        return self.of(CONNECT)

    @property
    def prunes(self) -> tuple[Action, ...]:
        return self.of(PRUNE)

    @property
    def refusals(self) -> tuple[Action, ...]:
        return self.of(REFUSE)

    @property
    def converged(self) -> bool:
        """Whether no action is outstanding, refused ones included, and there is no doubt."""
        return not self.doubts and all(action.kind == KEEP for action in self.actions)
