# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of simulated clusters with a member table, and the liveness property that is checked on them.

The property: from any state that random faults and runs can reach, if a quorum is left and the faults stop, further
runs reach ``whole``. The only help allowed is a remedy that a run states in its messages.
"""

import asyncio
import itertools
import random
import socket
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.base import Driver
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import ProjectCopy

from tests.harness.simulation import virtual_time
from tests.harness.simulation.runs import Clock

type Result = dict[str, Any]
"""The result of ``membership``, with its ``warnings``."""

_MOST_FAULTS = 6
_MOST_RUNS = 60
_RUN_INTERVAL = 60
_POLICY_REMEDIES = {"drain": True, "max_prune": "100%", "min_tolerance": 0, "prune_live": True, "silent_is_dead": True}
"""The value that an operator gives to a policy option when a message names it."""


class SimulatedTable[ServerT](ABC):
    """A cluster, its source and its operator. ``history`` has a line for each fault, run and remedy.

    ``policy`` starts with the defaults, so that the runs meet the refusals that users meet.
    """

    driver_name: str
    listed: list[ServerT]

    def __init__(self, seed: int, state_directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setattr(socket.socket, "connect", lambda *_arguments: pytest.fail("a real connection was opened"))
        self.rng = random.Random(seed)
        self.history: list[str] = []
        self.policy: dict[str, Any] = {"absent_for": self.rng.choice((0, 0, 180))}
        self.driver_config: dict[str, Any] = {}
        self._state_directory = state_directory / "table"
        self._clock = Clock()
        self._loses_next_reply = False

    @abstractmethod
    def listed_nodes(self) -> list[Node]:
        """Return what the source lists."""

    @abstractmethod
    def driver(self, topology: Topology) -> Driver: ...

    @abstractmethod
    def faults(self) -> Sequence[Callable[[], str]]:
        """Return functions that each inject a random fault, and return its description or ``""`` if there is none."""

    @abstractmethod
    def new_server(self) -> ServerT: ...

    @abstractmethod
    def replace(self, server: ServerT) -> str: ...

    @abstractmethod
    def end_faults(self) -> None:
        """Heal the network, and start the listed servers that can start by themselves."""

    @abstractmethod
    def has_quorum(self) -> bool: ...

    @abstractmethod
    def lists_a_member(self) -> bool:
        """Return True if the source lists a running, voting member. Otherwise no run can find the cluster."""

    @abstractmethod
    def is_whole(self) -> bool:
        """Return True if exactly the listed servers are running, voting members."""

    @abstractmethod
    def start_added(self, result: Result) -> Iterator[str]:
        """Start the servers for which a run has returned start options. Yield each action."""

    @abstractmethod
    def apply_remedies(self, message: str) -> Iterator[str]:
        """Do what one message advises, except for the policy options in ``_POLICY_REMEDIES``. Yield each action."""

    def run(self, copy: str = "", is_schedule: bool = False, **overrides: Any) -> Result:
        """Run the real reconciler once, a minute after the run before, from this copy of the project."""
        options = {"driver": self.driver_name, "driver_config": self.driver_config, "policy": self.policy}
        options.update(overrides)
        topology = parse_topology({"topology": "table", "strategy": "static", "config": {"nodes": []}, **options})
        files = StateFiles(str(self._state_directory), self._clock)
        state = TopologyState(topology, files, copy=ProjectCopy(copy, is_schedule=is_schedule))
        record = RunRecord(topology.name, False)
        self._clock.advance(_RUN_INTERVAL)

        async def poll(_attempt: int, delay: float) -> Discovery:
            await asyncio.sleep(delay)
            return Discovery.complete(self.listed_nodes())

        with suppress(RoundAborted):
            virtual_time.run(Reconciler(topology, self.driver(topology), record, poll, state).converge(False, 5))
        result: Result = {**membership_result(record), "warnings": record.warnings}
        steps = [f"{step['operation']} {step['node']} {step['state']}" for step in result["steps"]]
        refusals = [f"{refusal['node']} refused: {refusal['reason']}" for refusal in result["refused"]]
        self.history.append(f"  run: {'; '.join([str(result['verdict']), *steps, *refusals])}")
        return result

    def kill(self, server: ServerT) -> str:
        server.is_running = False
        return f"kill {server.name}"

    def cut_off(self, server: ServerT) -> str:
        server.is_cut_off = True
        return f"cut off {server.name}"

    def list_new_server(self) -> str:
        self.listed.append(self.new_server())
        return f"list {self.listed[-1].name}"

    def delete_host(self, server: ServerT) -> str:
        replaced = self.replace(server)
        server.is_gone = bool(replaced)
        return replaced and f"{replaced}, delete the host of {server.name}"

    def lose_next_reply(self) -> str:
        self._loses_next_reply = True
        return "lose the reply to the next change"

    def inject_random_faults(self) -> None:
        """Inject faults, with runs between some of them."""
        for _number in range(self.rng.randint(1, _MOST_FAULTS)):
            self.history += filter(None, [self.rng.choice(self.faults())()])
            for _run in range(self.rng.choice((0, 0, 1, 2))):
                result = self.run()
                if self.rng.random() < 0.7:
                    self.history += self.start_added(result)

    def run_until_whole(self) -> None:
        """Run, and follow the advice of runs that make no progress. Assert that this ends in a true ``whole``."""
        refused_before = None
        for _run in range(_MOST_RUNS):
            result = self.run()
            if result["verdict"] == "whole":
                assert self.is_whole(), "the verdict whole is untrue"
                return
            self.history += self.start_added(result)
            if not result["changed"] and result["refused"] == refused_before:
                for message in result["warnings"]:
                    self.history += (f"remedy: {remedy}" for remedy in self.follow_advice(message))
                if named := [one["node"] for one in result["refused"] if one["reason"] == "too_few_desired"]:
                    self.history.append(f"remedy: approve the removal of {named}")
                    approved = self.run(remove=named)
                    for message in approved["warnings"]:
                        self.history += (f"remedy: {remedy}" for remedy in self.follow_advice(message))
            refused_before = result["refused"]
        raise AssertionError("\n".join([f"not whole after {_MOST_RUNS} runs", *result["warnings"]]))

    def follow_advice(self, message: str) -> Iterator[str]:
        for option, value in _POLICY_REMEDIES.items():
            if f"policy.{option}" in message and self.policy.get(option) != value:
                self.policy[option] = value
                yield f"set policy.{option} to {value}"
        yield from self.apply_remedies(message)

    def history_text(self) -> str:
        """Return the history without repeated lines."""
        return "\n".join(line for line, _repeats in itertools.groupby(self.history))
