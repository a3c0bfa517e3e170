# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs of the reconciler in virtual time, on simulated clusters that a test can change during a run."""

import asyncio
from dataclasses import replace

from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import RunContext
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    UNSTARTED,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Pending
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import PRUNE
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    info_result,
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import ProjectCopy

from tests.harness.simulation import virtual_time
from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.paths import blocked_path
from tests.harness.simulation.runs import Runs

A, B, C, D, X, Y = (f"app@10.0.0.{number}" for number in range(1, 7))
THREE, FOUR = (A, B, C), (A, B, C, D)
SETTLE_SECONDS = 3


class Mesh(SimulatedDriver):
    """An Erlang mesh. ``fields`` replace those of each observation, and ``firewalled`` nodes fail the path test."""

    tests_paths = undoes_connects = True

    def __init__(self, *islands, **options):
        super().__init__(Cluster(*islands, **options))
        self.fields, self.restarted, self.firewalled, self.undone = {}, set(), set(), []

    async def observe(self, desired, in_scope):
        seen = await super().observe(desired, in_scope)
        return replace(seen, **{"incarnations": self._incarnations(seen.views), **self.fields})

    async def settle(self, desired, in_scope, done):
        for _second in range(SETTLE_SECONDS):
            if done(seen := await self.observe(desired, in_scope)):
                break
            await asyncio.sleep(1)
        return seen

    async def read_incarnations(self, nodes):
        await asyncio.sleep(5)
        return self._incarnations(self.cluster.alive.intersection(node.name for node in nodes))

    async def find_broken_paths(self, pairs):
        return [blocked_path(*pair) for pair in pairs if self.firewalled.intersection(pair)]

    async def undo_connects(self, nodes, mesh):
        self.undone += nodes
        for node in nodes:
            self.cluster.isolate(node)
        return nodes

    def stop(self, node):
        self.cluster.isolate(node)
        self.cluster.alive.remove(node)

    def _incarnations(self, names):
        return {name: "second" if name in self.restarted else "first" for name in names}


class Database(Mesh):
    """Linked nodes that store their membership, so that a connect is more than a link."""

    @property
    def rules(self):
        return replace(super().rules, comes_back=True)


class Table(Mesh):
    """A member table that A leads. ``states`` has each member's state, and ``fields`` replace those of the table."""

    tests_paths = undoes_connects = False
    rules = VotingRules(reversible=False)

    def __init__(self, running, dead=()):
        super().__init__()
        self.ids = {}
        self.states = {**dict.fromkeys(running, RUNS), **dict.fromkeys(dead, DEAD)}

    async def observe(self, desired, in_scope):
        await asyncio.sleep(0.1)
        entries = tuple(
            MemberEntry(
                name, self.ids.get(name, f"id-{name}"), state, voter=state != UNSTARTED, awaits_vote=state == UNSTARTED
            )
            for name, state in self.states.items()
        )
        lists = {name: frozenset(self.states) - {name} for name, state in self.states.items() if state == RUNS}
        listed = frozenset(node.name for node in desired)
        table = MemberTable("test", entries, A, missing=listed.difference(self.states), member_lists=lists)
        unreachable = dict.fromkeys(listed.difference(lists), Unreachable("timed out"))
        return Observation({}, unreachable, replace(table, **self.fields))

    def _change(self, action, fails):
        if action.kind == PRUNE:
            del self.states[action.node]
            return Done()
        self.states[action.node] = UNSTARTED
        return Pending("it has not started", is_change=True)


class Scene(Runs):
    """Runs with one driver. A run takes the source's answers in order, and then repeats the last.

    Of the last run, ``polls`` has the time of each query of the source, ``seconds`` the duration, and ``left`` the work
    that it has left.
    """

    def __init__(self, place, driver, options=(), **policy):
        prunes_live = {} if driver.rules.keeps_table else {"prune_live": True}
        super().__init__(place, driver.cluster, policy={"absent_for": 0, **prunes_live, **policy}, **dict(options))
        self.driver, self.is_remote, self._changes = driver, False, []
        self.copy = ProjectCopy()

    def open_state(self):
        backend = StateFiles(str(self.folder), self.clock)
        backend.is_remote = self.is_remote
        return TopologyState(
            self.topology,
            backend,
            lock_timeout=1,
            context=RunContext(is_scheduled=self.copy.is_schedule),
            copy=self.copy,
        )

    def converge(self, *answers, check=False, max_rounds=5, changed=None):
        self.record = RunRecord("chat", False, check)
        virtual_time.run(self.run(answers, lambda reconciler: reconciler.converge(check, max_rounds, changed)))
        return membership_result(self.record)

    def inspect(self, *answers):
        self.record = RunRecord("chat", False)
        virtual_time.run(self.run(answers, Reconciler.inspect))
        return info_result(self.record)

    async def run(self, answers, work):
        async def poll(_attempt, delay):
            await asyncio.sleep(delay)
            self.polls.append(loop.time())
            answer = answers[min(len(self.polls), len(answers)) - 1]
            answer = answer(loop.time()) if callable(answer) else answer
            return answer if isinstance(answer, Discovery) else listing(answer)

        loop, self.polls = asyncio.get_running_loop(), []
        while self._changes:
            loop.call_later(*self._changes.pop())
        self.left = await work(Reconciler(self.topology, self.driver, self.record, poll, self.open_state()))
        self.seconds = loop.time()

    def after(self, seconds, change, *arguments):
        """Make a change so many seconds into the next run."""
        self._changes.append((seconds, change, *arguments))

    def lock(self):
        """Take the lock, as another run does."""
        lock = self.open_state().lock
        assert virtual_time.run(lock.acquire(0)) is None
        return lock

    @property
    def steps(self):
        """The kind and the node of each step that any run has started."""
        return [(action.kind, action.node) for action in self.driver.started_actions]


def listing(names, **fields):
    return replace(Discovery.complete([Node(name) for name in names]), **fields)


def findings(result):
    return [one["code"] for one in result["findings"]]
