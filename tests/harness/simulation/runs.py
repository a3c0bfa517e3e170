# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Consecutive runs of one topology on a simulated cluster. They share only the state directory.

runs = Runs(tmp_path, Cluster(names))
runs.converge(listed)                   # the result of membership
runs.clock.passes(60)
"""

import asyncio
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import BY_HAND
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import InfoResult, MembershipResult
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    info_result,
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.directory import topology_directory
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import ClockReading
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState, open_state
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.nodes import with_records

from tests.harness.simulation.cluster import Cluster, SimulatedDriver


class Clock:
    """A machine's monotonic and wall clocks, which a test can advance, set and reboot."""

    def __init__(self) -> None:
        self.now = ClockReading("a boot", 1000.0, 1_800_000_000.0)

    def __call__(self) -> ClockReading:
        return self.now

    def advance(self, seconds: float) -> None:
        self.now = self.now._replace(seconds=self.now.seconds + seconds, wall=self.now.wall + seconds)

    def shift_wall_clock(self, seconds: float) -> None:
        """Move the wall clock without the monotonic clock."""
        self.now = self.now._replace(wall=self.now.wall + seconds)

    def reboot(self) -> None:
        self.now = self.now._replace(boot="the next boot", seconds=5.0)


class Runs:
    """Runs the reconciler on a cluster. ``warnings`` are those of the last run.

    :param options: the topology's options, other than its source.
    """

    context = BY_HAND

    def __init__(self, place: Path, cluster: Cluster, clock: Clock | None = None, **options: Any) -> None:
        self.cluster = cluster
        self.clock = clock or Clock()
        self.warnings: list[str] = []
        policy = {"scope": ["app@*"], "confirmation_interval": 0, **options.pop("policy", {})}
        self.topology = parse_topology(
            {"topology": "chat", "strategy": "static", "config": {"nodes": []}, **options, "policy": policy},
            uses_driver=False,  # a simulated driver takes its place
        )
        self.folder = Path(topology_directory(str(place / "memory"), self.topology) or "")

    def open_state(self) -> TopologyState:
        return TopologyState(self.topology, StateFiles(str(self.folder), self.clock), context=self.context)

    def forget_evictions(self) -> None:
        store = self.open_state().store
        records = {name: one._replace(eviction=None) for name, one in store.state.known_nodes.records.items()}
        store.replace_state(lambda state: with_records(state, records))

    def converge(self, listed: Iterable[str] | Discovery, check: bool = False) -> MembershipResult:
        record = RunRecord("chat", False, check)
        self._run(record, listed, lambda reconciler: reconciler.converge(check, 5))
        return membership_result(record)

    def inspect(self, listed: Iterable[str] | Discovery) -> InfoResult:
        record = RunRecord("chat", False)
        self._run(record, listed, Reconciler.inspect)
        return info_result(record)

    def _run(self, record: RunRecord, listed: Iterable[str] | Discovery, work: Any) -> None:
        found = listed if isinstance(listed, Discovery) else Discovery.complete([Node(name) for name in listed])

        async def poll(attempt: int, pause: float) -> Discovery:
            self._wait(pause)
            return await self._discover(found, attempt)

        reconciler = Reconciler(self.topology, SimulatedDriver(self.cluster), record, poll, self.open_state())
        try:
            asyncio.run(work(reconciler))
        finally:
            self.warnings = record.warnings

    def _wait(self, seconds: float) -> None:
        """Skip the pause before a poll. A subclass may advance the clock instead."""

    async def _discover(self, found: Discovery, attempt: int) -> Discovery:
        """Return the discovery for one poll. A subclass may override it."""
        return found


class RunsWithoutGuests(Runs):
    """Runs that may also prune a running node that they have never seen listed."""

    def __init__(self, place: Path, cluster: Cluster, clock: Clock | None = None, **options: Any) -> None:
        policy = {"prune_live": True, **options.pop("policy", {})}
        super().__init__(place, cluster, clock, policy=policy, **options)


class RunsWithMemory(Runs):
    """Runs whose state is where the option ``memory`` says."""

    def __init__(self, memory: str, cluster: Cluster, clock: Clock | None = None, **options: Any) -> None:
        super().__init__(Path("/unused"), cluster, clock, **options)
        self.memory = memory

    def open_state(self) -> TopologyState:
        return open_state(self.topology, self.memory, converges=True, clock=self.clock)


def pruned(result: Mapping[str, Any]) -> list[str]:
    return [entry["node"] for entry in result["pruned"]]


def refusals(result: Mapping[str, Any]) -> dict[str, str]:
    """Return the reason code of each refusal, by node."""
    return {entry["node"]: entry["reason"] for entry in result["refused"]}
