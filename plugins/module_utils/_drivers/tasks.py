# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The driver that reads and changes members through the user's task files.

The registry does not list this driver. Only a playbook can run tasks, so the caller creates the driver and passes it a
:class:`TaskFileRunner`.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from .._model.nodes import Node
from .._model.observation import Observation, Unreachable, View
from .._model.options import DriverOptions
from .._model.plan import PRUNE, Action, Stage
from .._rules.base import Rules
from .base import Driver, FailureCause, FailureCauses, OutcomeCallback, report_action_outcomes

CONNECT, DISCONNECT = "connect", "disconnect"
MAX_POLLS = 5
"""The maximum number of times that the member lists are read while waiting for an action to take effect."""
POLL_INTERVAL = 1.0
"""Seconds between two reads of the member lists."""
OPTIONS = DriverOptions()


class TaskFileRunner:
    """The interface through which the driver runs the task files."""

    def list_nodes(self, desired: Sequence[Node], pause: float) -> Observation:
        """Wait ``pause`` seconds, then run the tasks that list the members."""
        raise NotImplementedError

    def run_change_tasks(self, step: str, actions: Sequence[Action]) -> FailureCauses:
        """Run the user's connect tasks or disconnect tasks, once for each action."""
        raise NotImplementedError


class TaskDriver(Driver):
    """A driver that runs the user's Ansible tasks and verifies their effect in the members' lists.

    :param rules: the rules for joining and leaving that the user has configured.
    """

    def __init__(self, tasks: TaskFileRunner, rules: Rules) -> None:
        self._tasks = tasks
        self._rules = rules
        self._last: Observation | None = None

    def discard_cached_member_lists(self) -> None:
        """Discard the cached member lists, so that :meth:`settle` reads them again."""
        self._last = None

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        return self._read_views(desired, 0)

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        seen = self._last or self._read_views(desired, 0)
        for _attempt in range(1, MAX_POLLS):
            if done(seen):
                break
            seen = self._read_views(desired, POLL_INTERVAL)
        return seen

    async def perform(self, stage: Stage, desired: Sequence[Node], report: OutcomeCallback) -> None:
        """Run the user's tasks once for a whole stage, and then report the outcomes of all its actions."""
        self.discard_cached_member_lists()
        if stage[0].kind == PRUNE:
            report_action_outcomes(await self._prune(stage, desired), report)
        else:
            report_action_outcomes(self._tasks.run_change_tasks(CONNECT, stage), report)

    async def _prune(self, actions: Stage, desired: Sequence[Node]) -> FailureCauses:
        """Run the user's disconnect tasks, and judge their success only by the members' peer lists."""
        problems = self._tasks.run_change_tasks(DISCONNECT, actions)
        gone = frozenset(action.node for action in actions)
        seen = await self.settle(
            desired, lambda _name: True, lambda seen: not _members_still_listing_nodes(seen, gone, gone)
        )
        return {action: _why_prune_failed(action, problems[action], seen, gone) for action in actions}

    async def close(self) -> None:
        """Do nothing: this driver holds no connections."""

    def _read_views(self, desired: Sequence[Node], pause: float) -> Observation:
        self._last = self._tasks.list_nodes(desired, pause)
        return self._last


def _members_still_listing_nodes(seen: Observation, nodes: frozenset[str], gone: frozenset[str]) -> list[str]:
    """Return the remaining members that list any of ``nodes``."""
    return sorted(name for name, view in seen.views.items() if name not in gone and view.peers & nodes)


def _why_prune_failed(action: Action, problem: FailureCause, seen: Observation, gone: frozenset[str]) -> FailureCause:
    listing = _members_still_listing_nodes(seen, frozenset({action.node}), gone)
    if listing:
        return problem or f"{listing[0]} still lists the node"
    if action.observer not in seen.views:
        return problem or f"{action.observer} stopped responding, so the removal could not be verified"
    return None


def parse_observation(views: Any, unreachable: Any, down: Any, desired: Sequence[Node]) -> Observation:
    """Build an observation of the cluster from the variables that the user's tasks set.

    A desired node that appears in none of the variables counts as unreachable.

    :param views: the peers that each queried member lists.
    :param unreachable: for each node that could not be read, the reason.
    :param down: the peers that each queried member reports as unreachable.
    :raises ValueError: a variable has the wrong form. The message names the variable.
    """
    if views is None:
        raise ValueError("converge_views is not set")
    found = {
        observer: View(observer, frozenset(peers) - {observer})
        for observer, peers in _validate_name_lists("converge_views", views)
    }
    for observer, peers in _validate_name_lists("converge_down", down or {}):
        if observer not in found:
            raise ValueError(f"converge_down[{observer!r}] is set, but converge_views has no entry for that member")
        reported = frozenset(peers) - {observer}
        found[observer] = View(observer, found[observer].peers | reported, down=reported)
    problems = {node.name: "the list_nodes tasks reported nothing for this node" for node in desired}
    if not isinstance(unreachable or {}, Mapping):
        raise ValueError("converge_unreachable is not a dictionary that maps each node name to a reason")
    problems.update((str(name), str(reason) or "no reason was given") for name, reason in (unreachable or {}).items())
    both = sorted(found.keys() & (unreachable or {}).keys())
    if both:
        raise ValueError(f"{both[0]!r} is in both converge_views and converge_unreachable")
    return Observation(found, {name: Unreachable(why) for name, why in problems.items() if name not in found})


def _validate_name_lists(variable: str, value: Any) -> list[tuple[str, Sequence[str]]]:
    if not isinstance(value, Mapping):
        raise ValueError(f"{variable} is not a dictionary that maps each queried member to a list of node names")
    for observer, peers in value.items():
        if not isinstance(peers, list) or not all(isinstance(peer, str) and peer for peer in peers):
            raise ValueError(f"{variable}[{observer!r}] is not a list of names")
    return list(value.items())
