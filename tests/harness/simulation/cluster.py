# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated mesh and its driver, for faults that real nodes cannot produce on demand.

cluster = Cluster(["app@10.0.0.1", "app@10.0.0.2"], ["app@10.0.0.3"])      # two islands
driver = SimulatedDriver(cluster)
cluster.isolate("app@10.0.0.1")                                           # a test may change it during a run
"""

import asyncio
from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.base import Driver, OutcomeCallback
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.atomic import run_uninterrupted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Failed, Outcome, Unknown
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import PRUNE, Action, Stage
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.base import Rules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.exclusive import LeaveAndRejoinMeshRules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.pairwise import ConnectEveryPairRules


class Cluster:
    """The running nodes (``alive``), their ``links``, and the nodes that the controller cannot reach (``unreachable``).

    :param islands: groups of running nodes, each a full mesh.
    :param transitive: a connect links all nodes of both islands, as Erlang's ``global`` does.

    ``incarnations`` identifies the processes of the nodes, and is empty unless a test sets it.
    ``failures`` may say how the query of a stopped or unreachable node fails.
    """

    def __init__(self, *islands: Collection[str], transitive: bool = True) -> None:
        self.transitive = transitive
        self.alive = {name for island in islands for name in island}
        self.links: set[frozenset[str]] = set()
        self.unsynced: set[frozenset[str]] = set()
        self.unreachable: set[str] = set()
        self.incarnations: dict[str, str] = {}
        self.failures: dict[str, Unreachable] = {}
        for island in islands:
            self.complete(island)

    def complete(self, island: Collection[str]) -> None:
        self.links |= {frozenset((one, other)) for one in island for other in island if one != other}

    def peers(self, name: str) -> frozenset[str]:
        return frozenset(other for link in self.links if name in link for other in link - {name})

    def view(self, name: str) -> View:
        peers = self.peers(name)
        unsynced = {other for pair in self.unsynced if name in pair for other in pair - {name}}
        return View(name, peers, peers - unsynced if self.transitive else None)

    def cut(self, one: str, other: str) -> None:
        self.links.discard(frozenset((one, other)))

    def isolate(self, name: str) -> None:
        self.links = {link for link in self.links if name not in link}
        self.unsynced = {pair for pair in self.unsynced if name not in pair}

    def unsync(self, one: str, other: str) -> None:
        """Keep two nodes linked, but mark ``global``'s synchronisation between them as unfinished."""
        self.unsynced.add(frozenset((one, other)))

    def connect(self, one: str, other: str) -> bool:
        if one == other or not {one, other} <= self.alive:
            return False
        self.links.add(frozenset((one, other)))
        if self.transitive:
            self.complete(self.island(one))
        return True

    def island(self, name: str) -> set[str]:
        found, todo = {name}, [name]
        while todo:
            for peer in self.peers(todo.pop()) - found:
                found.add(peer)
                todo.append(peer)
        return found


class SimulatedDriver(Driver):
    """A driver that performs actions on a :class:`Cluster`, one at a time. It records them in ``started_actions``.

    :param failing_connects: how many connect stages fail before one succeeds.
    :param seconds: how long each action takes.
    :param outcomes: the outcome to report for the next action on a node. That action changes nothing.
    """

    def __init__(
        self,
        cluster: Cluster,
        failing_connects: int = 0,
        seconds: float = 0.0,
        outcomes: Mapping[str, Outcome] = frozendict(),
    ) -> None:
        self.cluster = cluster
        self.failing_connects = failing_connects
        self.seconds = seconds
        self.outcomes = dict(outcomes)
        self.started_actions: list[Action] = []
        self._has_unknown_outcome = False

    @property
    def rules(self) -> Rules:
        if self.cluster.transitive:
            return LeaveAndRejoinMeshRules(reversible=True, leaves_itself=True)
        return ConnectEveryPairRules(reversible=True)

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        names = {node.name for node in desired}
        answers = {name: self._read_view(name) for name in sorted(names)}
        listed = frozenset(peer for answer in answers.values() if isinstance(answer, View) for peer in answer.peers)
        answers |= {name: self._read_view(name) for name in sorted(listed - names) if in_scope(name)}
        views = {name: answer for name, answer in answers.items() if isinstance(answer, View)}
        unreachable = {name: answer for name, answer in answers.items() if isinstance(answer, Unreachable)}
        incarnations = {name: one for name, one in self.cluster.incarnations.items() if name in views}
        return Observation(views, unreachable, incarnations=incarnations)

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        return await self.observe(desired, in_scope)

    async def perform(self, stage: Stage, desired: Sequence[Node], report: OutcomeCallback) -> None:
        fails = stage[0].kind != PRUNE and self.failing_connects > 0
        self.failing_connects -= fails
        for action in stage:
            if not self._has_unknown_outcome:
                await run_uninterrupted(partial(self._perform_action, action, fails, report))

    async def _perform_action(self, action: Action, fails: bool, report: OutcomeCallback) -> None:
        self.started_actions.append(action)
        await asyncio.sleep(self.seconds)
        outcome = self.outcomes.pop(action.node, None) or self._change(action, fails)
        self._has_unknown_outcome = isinstance(outcome, Unknown)
        report(action, outcome)

    def _change(self, action: Action, fails: bool) -> Outcome:
        observer = str(action.observer)
        if action.kind == PRUNE and self.cluster.transitive:
            assert observer == action.node, "disconnecting it from another node would drop healthy links"
            self.cluster.isolate(action.node)
            return Done()
        if action.kind == PRUNE:
            self.cluster.cut(observer, action.node)
            return Done()
        if action.rejoin:
            self.cluster.isolate(action.node)
        if fails:
            return Failed("the hub froze")
        return Done() if self.cluster.connect(observer, action.node) else Failed("it is not there")

    async def close(self) -> None:
        pass

    def _read_view(self, name: str) -> View | Unreachable:
        if name in self.cluster.alive - self.cluster.unreachable:
            return self.cluster.view(name)
        return self.cluster.failures.get(name) or Unreachable("it does not answer")
