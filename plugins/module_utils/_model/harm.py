# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Data types for the harm that a step would do or did, and for the holds that keep it from being repeated."""

from collections.abc import Mapping
from typing import NamedTuple

from .findings import Finding, Refusal
from .plan import Action

SILENT = "silent"
"""Stands for the incarnation of a silent member in a baseline."""


class BrokenPath(NamedTuple):
    """Two nodes that cannot be linked, because of the network or their cookies.

    ``findings``: the first stage that failed, for each direction that failed.
    """

    one: str
    other: str
    findings: tuple[Finding, ...]


class DataLoss(NamedTuple):
    """Data that a driver found missing after one of its steps, unless an option such as ``accept_loss`` allows that.

    ``description``: what was lost, with counts, such as ``10.0.0.2:6379 evicted 2,999 keys``.
    ``is_certain``: whether only the step can have caused the loss. If clients or expiry can have, the run only warns.
    """

    action: Action
    description: str
    is_certain: bool = True


class StepKey(NamedTuple):
    """What identifies a step across runs: ``connect`` or ``prune``, the node, and the operation on a member table."""

    kind: str
    node: str
    operation: str | None = None


class Baseline(NamedTuple):
    """What a cluster had before ``steps`` were taken at the Unix time ``at``.

    ``meshes``: groups of listed nodes in which every pair was linked, largest first.
    ``running``: the running voters and listed nodes, each with its incarnation (see ``Observation``), if it has one.
    ``voters``: the names of the running voters, by id.
    ``has_quorum``: whether those voters were a majority.
    ``was_steady``: whether no mesh was already losing or lacking links.
    ``is_complete``: whether a run has seen that the steps took full effect and cost nothing.
    """

    at: float
    steps: tuple[StepKey, ...]
    meshes: tuple[tuple[str, ...], ...]
    running: Mapping[str, str]
    voters: Mapping[str, str]
    has_quorum: bool
    was_steady: bool
    is_complete: bool = False

    @property
    def silent_members(self) -> frozenset[str]:
        return frozenset(name for name, incarnation in self.running.items() if incarnation == SILENT)


class Harm(NamedTuple):
    """What a cluster has lost since ``steps`` were taken.

    ``loss``: what was lost, with counts.
    ``doubt``: why something else may be the cause. Empty if the steps are the cause.
    ``mesh``: if links were lost, the largest group of nodes that were linked before. Otherwise empty.
    """

    steps: tuple[StepKey, ...]
    loss: str
    doubt: str = ""
    mesh: tuple[str, ...] = ()


class Hold(NamedTuple):
    """A step that did harm at the Unix time ``since``, and that runs do not take for any of ``nodes``.

    ``until``: the Unix time of the next attempt, or None if only a person can clear the hold.
    ``attempts``: how often in a row the step has done harm.
    ``mesh``: for a connect that cost links, the nodes from which ``nodes`` are kept apart.
    """

    kind: str
    nodes: tuple[str, ...]
    operation: str | None
    loss: str
    since: float
    until: float | None = None
    attempts: int = 1
    mesh: tuple[str, ...] = ()

    def covers(self, step: StepKey) -> bool:
        return (self.kind, self.operation) == (step.kind, step.operation) and step.node in self.nodes

    @property
    def refusal(self) -> Refusal:
        return Refusal.from_template("planner.held", since=self.since, loss=self.loss, until=self.until)


class HoldStatus(NamedTuple):
    """A hold as the planner sees it. ``is_due``: whether its time is over."""

    hold: Hold
    is_due: bool
