# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The limits that a topology sets for its plans."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from typing import Callable, Mapping, Optional

from .nodes import Discovery

PRUNED_LATELY = 5 * 60
"""Seconds for which a prune counts towards ``max_prune``."""
REJOINED_LATELY = 10 * 60
"""Seconds in which no node is made to leave and rejoin again, and a connect that did not last counts. Without that,
members that permanently refuse each other would rejoin in every run, and each time cost the others their links."""


def minutes(seconds: int) -> str:
    """The same time in words, for messages."""
    return f"{seconds // 60} minutes"


@dataclass(frozen=True)
class Absence:
    """What the looks at the source so far prove about missing nodes.

    ``missing``: the members that the last look lacked -> seconds that count of those for which each has been missing.
    ``samples``: why the source proves no absence, empty if it does. ``off``: the same members -> seconds since the
    first look that lacked each. ``claimed``: the nodes that another topology of the same cluster lists -> its name,
    empty where any may. ``known``: the ids of members of a table -> the names by which the source listed them.
    ``clock``: makes a time in words of the seconds since then; None if later runs will know nothing of these looks.
    ``state_problem``: why they will not, if the state directory cannot be used.
    """

    missing: Mapping[str, float] = field(default_factory=dict)
    samples: str = ""
    off: Mapping[str, float] = field(default_factory=dict)
    claimed: Mapping[str, str] = field(default_factory=dict)
    known: Mapping[str, str] = field(default_factory=dict)
    clock: Optional[Callable[[float], str]] = field(default=None, repr=False, compare=False)
    state_problem: str = ""

    def seconds(self, name: str) -> float:
        """For how long the node has been missing; 0 if it is not."""
        return self.missing.get(name, 0.0)


@dataclass(frozen=True)
class Policy:
    """What a plan may do: the options of the same names. ``prune_live`` of None means what the rules allow.

    ``absent_for`` counts for members that are dead, ``absent_for_live`` for those that run: the option gives both, and
    without it they differ for sources that may answer with samples. ``include_not_ready`` comes from the strategy's
    config: not-ready nodes are newly connected too. ``scope_of_nodes``: the basenames of the nodes are known once they
    are discovered, and so is the scope, see :meth:`over`. ``written_scope``: the scope before its entries were split
    and stripped, which is part of the name of the topology's state directory.
    """

    prune: bool = True
    prune_live: Optional[bool] = None
    confirmations: int = 2
    confirmation_interval: float = 2.0
    max_prune: str = "34%"
    min_nodes: int = 1
    allow_empty: bool = False
    prune_unauthoritative: bool = False
    protect: tuple[str, ...] = ()
    scope: tuple[str, ...] = ()
    on_unreachable: str = "warn"
    fence: bool = False
    min_tolerance: int = 0
    drain: bool = False
    accept_loss: tuple[str, ...] = ()
    silent_is_dead: bool = False
    absent_for: float = 0.0
    absent_for_live: float = 0.0
    include_not_ready: bool = False
    scope_of_nodes: bool = False
    written_scope: tuple[str, ...] = field(default=(), compare=False)

    def over(self, discovery: Discovery) -> Policy:
        """The policy for these nodes. If the scope follows them, it has all basenames before their ``@``; a member
        whose basename no node has any more is out of scope and stays."""
        if not self.scope_of_nodes:
            return self
        basenames = {name.partition("@")[0] for name in discovery.names if "@" in name}
        return replace(self, scope=tuple(f"{basename}@*" for basename in sorted(basenames)))

    def in_scope(self, *names: str) -> bool:
        """
        :param names: all that one member has.
        """
        return any(fnmatchcase(name, pattern) for name in names for pattern in self.scope)

    def prune_limit(self, members: int) -> int:
        """How many of ``members`` may go: a count as it is, a percentage rounded down but at least 1 unless it is 0."""
        if not self.max_prune.endswith("%"):
            return int(self.max_prune)
        percentage = int(self.max_prune[:-1])
        return max(1, members * percentage // 100) if percentage else 0
