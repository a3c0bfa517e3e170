# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stored intent of a member table change survives concurrent and killed runs."""

import asyncio
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Pending
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import Stage
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import MembershipResult
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.lock import FileLock

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.runs import Runs, refusals

from ..._planner.test_member_table import Cluster as Voters

THREE = ["kv1", "kv2", "kv3"]


class Stopped(BaseException):
    """Simulates the end of the process."""


class TableDriver(SimulatedDriver):
    """A simulated table driver. With ``stops``, the run ends right after its first change."""

    def __init__(self, voters: Voters) -> None:
        super().__init__(Cluster())
        self.voters = voters
        self.stops = False

    @property
    def rules(self) -> VotingRules:
        return VotingRules(reversible=False)

    async def observe(self, desired: Sequence[Node], in_scope: Any) -> Observation:
        return self.voters.observe([node.name for node in desired])

    async def settle(self, desired: Sequence[Node], in_scope: Any, done: Any) -> Observation:
        if self.stops and self.started_actions:
            raise Stopped
        return await self.observe(desired, in_scope)

    async def perform(self, stage: Stage, desired: Sequence[Node], report: Any) -> None:
        for action in stage:
            self.started_actions.append(action)
            self.voters.apply(action, [node.name for node in desired])
            report(action, Pending("start it", is_change=True))


class Kv(Runs):
    """Runs against a simulated etcd cluster of three members."""

    def __init__(self, place: Path) -> None:
        super().__init__(place, Cluster(), driver="etcd", policy={"scope": ["kv*"]})
        self.driver = TableDriver(Voters())
        for member in THREE:
            self.driver.voters.add(member)

    def heal(self, *listed: str) -> MembershipResult:
        record = RunRecord("kv", False)

        async def poll(_attempt: int, _pause: float) -> Discovery:
            return Discovery.complete([Node(name) for name in listed])

        asyncio.run(Reconciler(self.topology, self.driver, record, poll, self.open_state()).converge(False, 5))
        return membership_result(record)


@pytest.fixture
def kv(tmp_path: Path) -> Kv:
    return Kv(tmp_path)


def test_only_the_lock_holder_clears_the_record_of_a_pending_change(kv: Kv) -> None:
    kv.heal(*THREE)
    changing = FileLock(str(kv.folder), "2027-01-15 08:00 UTC")
    assert asyncio.run(changing.acquire(0)) is None
    kv.open_state().table.store_pending_change("connect", "kv4", "kv1")
    assert kv.heal(*THREE)["busy"]
    assert kv.heal(*THREE, "kv4")["busy"]
    assert kv.open_state().table.has_pending_change
    changing.release()
    assert kv.heal(*THREE)["verdict"] == "whole"
    assert not kv.open_state().table.has_pending_change


def test_intent_of_a_killed_run_does_not_prove_who_added_a_member(kv: Kv) -> None:
    kv.driver.stops = True
    with pytest.raises(Stopped):
        kv.heal(*THREE, "kv4")
    kv.driver.stops = False
    assert refusals(kv.heal(*THREE, "kv4")) == {"kv4": "awaiting_start"}
    assert refusals(kv.heal(*THREE)) == {"kv4": "unstarted"}
    assert not kv.open_state().table.has_pending_change
