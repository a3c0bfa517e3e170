# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The contract between a run and a driver.

A driver reads the members and carries out what was planned. It decides nothing: the planner says who leaves, the rules
that the driver holds say how and in what order. A run does this with it, over and over::

    driver = driver_for(topology)
    try:
        seen = await driver.observe(nodes, in_scope)
        for stage in plan(discovery, seen, policy, driver.rules).stages:
            await driver.perform(stage, nodes, outcomes.__setitem__)
        seen = await driver.settle(nodes, in_scope, done)
    finally:
        await driver.close()

**Order.** One method is called at a time, and one stage after the other. Within a stage the driver may carry out the
actions side by side, or one after the other.

**Concurrency.** Members are asked side by side, so that one that never answers costs one time-out, whatever their
number. Each wait has an end.

**Cancellation.** A run is interrupted by cancelling ``perform``, wherever it waits. What must not be left half done,
such as a call with the look that verifies it, is a part of its own, see ``common/atomic.py``: it is finished, and no
other one is begun. A second cancellation ends it at once. A part is as small as the system allows, and reports itself.

**Partial success.** One action that fails does not stop the others. Each is reported when it has ended: ``Done`` if the
members show it, ``Failed`` if nothing of it goes on, ``Pending`` if the members are still at it, and ``Unknown`` if it
may have been carried out or may be later. If the driver tries one again, its last outcome counts. After an ``Unknown``
the driver begins nothing more. No outcome is raised.
"""

from __future__ import annotations

from typing import Callable, Mapping, NamedTuple, Optional, Sequence

from .._model.nodes import Node
from .._model.observation import Observation, Unreachable
from .._model.outcomes import Done, Failed, Outcome
from .._model.plan import Action, Stage
from .._rules.base import Rules

Report = Callable[[Action, Outcome], None]
"""The callback that takes the outcome of an action."""
Problems = Mapping[Action, Optional[str]]
"""For each action the reason why it failed, or None if it is done."""
_ALWAYS_QUERIED = 64
NOT_ASKED = Unreachable("it was not asked: there are too many nodes that discovery does not list", phase="none")


class Phase(NamedTuple):
    """One step in reading a member, with advice and a documentation link (``guide``) for when the step fails."""

    name: str
    advice: str
    guide: str


class Driver:
    """The base of all drivers. A driver keeps its connections open until it is closed, over any number of rounds.

    ``phases``: the steps that must succeed, in order, before a member returns its view. An ``Unreachable`` names the
    phase that failed, and means the last phase if it names none.
    """

    preparation: str = ""
    """What the driver does before the first change of a run, as check mode reports it."""
    phases: Sequence[Phase] = (Phase("view", "look at what reads the members", "architecture"),)

    _rules: Rules

    @property
    def rules(self) -> Rules:
        """The rules for joining and leaving. A driver sets ``_rules``, or derives them from its last observation."""
        return self._rules

    def start_run(self) -> None:
        """Forget what holds for one run only. A loop calls this before each of its runs."""

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        """Read the views of the desired nodes, and of the in-scope peers that they list. A view that could not be read
        is never an empty one: its node is in ``unreachable``, with the reason."""
        raise NotImplementedError

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        """Observe repeatedly until ``done`` holds or the driver's own limit is reached; return the last observation."""
        raise NotImplementedError

    async def perform(self, stage: Stage, desired: Sequence[Node], report: Report) -> None:
        """Carry out the actions of a stage, and report the outcome of each that was begun. A prune is verified on the
        members that stay.

        :param stage: of links, it has either prunes or connects.
        """
        raise NotImplementedError

    async def close(self) -> None:
        """Close every connection. Safe to call twice."""
        raise NotImplementedError


def report_problems(problems: Problems, report: Report) -> None:
    """Report each action as ``Failed`` if it has a problem, and otherwise as ``Done``."""
    for action, problem in problems.items():
        report(action, Done() if problem is None else Failed(problem))


def most_undesired(desired: int) -> int:
    """Return how many undesired members are queried at most. A longer list of peers is not credible.

    :param desired: the number of nodes that discovery lists.
    """
    return max(_ALWAYS_QUERIED, 4 * desired)
