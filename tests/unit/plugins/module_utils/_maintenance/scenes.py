# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulated clusters whose state a test can change while a maintenance call waits."""

import asyncio
from dataclasses import replace

from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import ClusterError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.readiness import ServerProcess

from tests.harness.simulation import virtual_time
from tests.harness.simulation.cluster import Cluster, SimulatedDriver

from .test_maintenance import NAMES, Brokers, Scene


class Servers(Brokers):
    """A member table that records its hand-overs.

    ``table``, ``entries`` (by member) and ``readiness`` replace fields of what the driver reports.
    ``errors``: what the hand-over of each member raises.
    """

    def __init__(self, rules=None):
        super().__init__()
        self._rules = rules or self._rules
        self.table, self.entries, self.readiness, self.run_ids, self.errors = {}, {}, {}, {}, {}
        self.hand_overs, self.undo_problem = [], ""

    async def observe(self, desired, in_scope):
        seen = await super().observe(desired, in_scope)
        entries = tuple(one._replace(**self.entries.get(one.name, {})) for one in seen.member_table.entries)
        return replace(seen, member_table=replace(seen.member_table, entries=entries, **self.table))

    async def read_readiness(self, observation):
        return replace(await super().read_readiness(observation), **self.readiness)

    async def read_process(self, member):
        return ServerProcess(self.run_ids.get(member))

    async def hand_over(self, member, stopping):
        self.hand_overs.append(member)
        if member in self.errors:
            raise self.errors[member]
        await super().hand_over(member, stopping)

    async def undo_hand_over(self, member):
        if self.undo_problem:
            raise ClusterError(self.undo_problem)
        await super().undo_hand_over(member)


class TimedScene(Scene):
    """A scene whose calls wait for 3 s by default."""

    def __init__(self, place, driver=None, cluster=None, **policy):
        super().__init__(place, driver or Servers(), cluster, **policy)
        self.cluster = cluster
        self._changes = []

    def after(self, seconds, change, *arguments):
        """Make a change so many seconds into the next call."""
        self._changes.append((seconds, change, *arguments))

    async def call(self, node, is_present, **options):
        await asyncio.sleep(1000)  # a real clock does not start at zero
        while self._changes:
            asyncio.get_running_loop().call_later(*self._changes.pop())
        result = await super().call(node, is_present, **{"wait_timeout": 3, **options})
        assert "msg" in result or not result["reasons"], "a call that reports an obstacle must fail"
        return result

    def share_machine(self, *members):
        self.addresses = dict.fromkeys(members, "10.0.0.1")

    def lock(self):
        """Take the lock, as another run does."""
        lock = self.runs.open_state().lock
        assert virtual_time.run(lock.acquire(0)) is None
        return lock


def mesh_scene(place, cluster=None, driver=SimulatedDriver, **policy):
    cluster = cluster or Cluster(NAMES)
    return TimedScene(place, driver(cluster), cluster, **policy)


def findings(result):
    return [one["code"] for one in result["findings"]]
