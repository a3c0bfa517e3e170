# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of five nodes under a schedule, in virtual time, from whose source the fifth node is about to leave.

The runs have the real reconciler, state and report. A mesh has a simulated driver, and a table has the driver ``etcd``.
"""

import asyncio
import json
import math
import re
import shlex
import socket
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.base import Driver
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import SCHEDULE_VARIABLE
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Source, Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    info_result,
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import ClockReading
from ansible_collections.selfheal.cluster.plugins.module_utils._state.events.schedule_health import INTERVAL_VARIABLE
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.findings import refusal_problems
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.footer import removal_lines
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import (
    TopologyResult,
    parse_result,
)

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.config_maps import SimulatedConfigMaps
from tests.harness.simulation.etcd import SimulatedEtcd
from tests.harness.simulation.sources import RESOLVERS, SimulatedSource
from tests.harness.simulation.virtual_time import VirtualTimeLoop

LEAVING = 5
_NUMBERS = (1, 2, 3, 4, 5)
_START = 1_800_000_000.0
_COMMAND = re.compile(r"(?:run converge with|ansible-playbook --limit chat selfheal.cluster.converge) -e (.+)")


class Mesh(Cluster):
    """An Erlang cluster. ``library`` is the name of a fragile library that its nodes have loaded, if any."""

    def __init__(self, library: str = "") -> None:
        super().__init__([self.node(number).name for number in _NUMBERS])
        self.library, self.incarnations = library, dict.fromkeys(self.alive, "1")
        self.options: dict[str, Any] = {}

    @staticmethod
    def node(number: int) -> Node:
        return Node(f"app@192.0.2.{number}")

    def view(self, name: str) -> View:
        return replace(super().view(name), fragile=self.library)

    def driver(self, _topology: Topology) -> Driver:
        return SimulatedDriver(self)

    def restart(self, number: int) -> None:
        """Restart a node, which joins again by itself."""
        self.incarnations[self.node(number).name] += "1"

    def stop(self, number: int) -> None:
        self.alive.remove(self.node(number).name)
        self.isolate(self.node(number).name)

    @property
    def numbers(self) -> set[int]:
        return {int(name[-1]) for name in self.island(self.node(1).name)}


class Table(SimulatedEtcd):
    """An etcd cluster."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        super().__init__(0, Path("/unused"), monkeypatch)
        self.uses_host_names, self.servers, self.members = False, [], {}
        self.listed = [self.new_server() for _number in _NUMBERS]
        for server in self.listed:
            self._add(f"http://{server.host}:2380", is_learner=False)
            self.start_as_new_member(server)
        del self.listed[LEAVING - 1]
        self.options: dict[str, Any] = {"driver": "etcd"}

    @staticmethod
    def node(number: int) -> Node:
        return Node(f"192.0.2.{number}", f"192.0.2.{number}")

    def restart(self, number: int) -> None:
        """Restart a server between two runs, which leaves no trace in the member list."""

    def stop(self, number: int) -> None:
        self.kill(self.servers[number - 1])

    @property
    def numbers(self) -> set[int]:
        return {int(one.peer_url.removesuffix(":2380")[-1]) for one in self.members.values()}


@dataclass(frozen=True)
class Setup:
    """``sources``: ``static``, ``command``, ``pods``, ``service`` or one of ``RESOLVERS``. The last has ``LEAVING``."""

    system: str = "mesh"
    sources: Sequence[str] = ("nameserver",)
    ttl: int = 30
    interval: int = 60
    is_loop: bool = False
    has_config_map: bool = False
    policy: Mapping[str, Any] = field(default_factory=dict)


class Project(NamedTuple):
    """A copy of the cluster file. ``lacks_member``: whether its written list or its query was edited."""

    lacks_member: bool = False
    paused_until: str | None = None


class Promise(NamedTuple):
    """``due``: the end of the promised minute, as Unix time. ``gap``: the least seconds between the ``runs``."""

    due: float
    runs: int
    gap: int


class Report(NamedTuple):
    """What a run has reported about the leaving member. ``commands``: the module options of each printed command."""

    kind: str
    project: Project
    began: float
    ended: float
    is_listed: bool
    reason: str
    detail: str
    commands: Sequence[Mapping[str, Any]]
    facts: Mapping[str, Any]

    @property
    def promise(self) -> Promise | None:
        if "due" not in self.facts:
            return None
        due, gap = math.ceil(self.facts["due"] / 60) * 60, self.facts["minutes"] * 60  # as printed
        return Promise(due, self.facts["runs"], gap)


def parse_minute(text: str) -> float:
    """Return the end of a minute in a message, which omits the seconds."""
    return datetime.fromisoformat(text).replace(tzinfo=UTC).timestamp() + 60


class Scene:
    """``checkout`` and ``installed`` are the projects of the runs by hand and of the schedule. Close it after use."""

    def __init__(self, setup: Setup, place: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.setup, self.checkout, self.installed = setup, Project(), Project()
        self.reports: list[Report] = []
        self._monkeypatch, self._runner = monkeypatch, asyncio.Runner(loop_factory=VirtualTimeLoop)
        self._time, self._booted = self._runner.get_loop().time, -1000.0
        self._loop: Reconciler | None = None
        self._memory = "kubernetes://ops" if setup.has_config_map else str(place / "memory")
        self.cluster = Table(monkeypatch) if setup.system == "etcd" else Mesh("Horde" * (setup.system == "horde"))
        self._sources = {
            query: SimulatedSource(kind, setup.ttl, self.clock, self.cluster.node, listed, f"{query}.example.test")
            for kind, numbers, name in self._parts()
            for query, listed in ((name, numbers), (f"{name}-edited", numbers[:-1]))
        }
        SimulatedConfigMaps(self.clock, monkeypatch)
        monkeypatch.setattr(registry, "_poll_one_source", self._poll)
        for method in ("connect", "sendto"):
            monkeypatch.setattr(socket.socket, method, lambda *_arguments: pytest.fail("a real socket was used"))
        monkeypatch.setenv("ANSIBLE_HOME", str(place))

    def close(self) -> None:
        self._runner.close()

    def clock(self) -> ClockReading:
        return ClockReading(f"boot at {self._booted}", self._time() - self._booted, _START + self._time())

    def log(self, text: str) -> None:
        print(f"{datetime.fromtimestamp(self.clock().wall, UTC):%H:%M:%S} {text}")

    def wait_until(self, wall: float) -> None:
        self._runner.run(asyncio.sleep(wall - self.clock().wall))

    @property
    def is_gone(self) -> bool:
        assert self.cluster.numbers >= set(_NUMBERS) - {LEAVING}, "a listed member was removed"
        return LEAVING not in self.cluster.numbers

    def drop_from_source(self) -> None:
        """Let the generated source stop listing the member."""
        self.log("the source drops the member")
        self._sources["last"].listed = self._sources["last-edited"].listed

    def edit(self, **changes: Any) -> None:
        self.log(f"edit {changes}")
        self.checkout = self.checkout._replace(**changes)

    def install(self) -> None:
        self.log("install the schedule")
        self.installed, self._loop = self.checkout, None

    def reboot_controller(self) -> None:
        self.log("reboot the controller")
        self._booted, self._loop = self._time() - 20, None

    def run_schedule(self) -> Report:
        with self._monkeypatch.context() as patch:
            patch.setenv(SCHEDULE_VARIABLE, "selfheal")
            patch.setenv(INTERVAL_VARIABLE, str(self.setup.interval))
            reconciler = self._loop or self._start(self.installed, True, self.setup.is_loop)
            self._loop = reconciler if self.setup.is_loop else None
            return self._run("schedule", self.installed, reconciler)

    def run_by_hand(self, kind: str = "converge", **options: Any) -> Report:
        """Run the playbook ``converge`` or ``status`` in the checkout."""
        if options:
            self.log(f"with {options}:")
        return self._run(kind, self.checkout, self._start(self.checkout, kind == "converge", False, **options))

    def _start(self, project: Project, converges: bool, loops: bool, **options: Any) -> Reconciler:
        first, *extra = (self._define_source(*part, project) for part in self._parts())
        policy = {"scope": ["*" if self.cluster.options else "app@*"], **self.setup.policy}
        given = {"topology": "chat", **first, "extra_sources": extra, "policy": policy, **self.cluster.options}
        topology = parse_topology(
            {**given, "paused_until": project.paused_until, **options}, uses_driver=bool(self.cluster.options)
        )

        async def poll(attempt: int, delay: float) -> Discovery:
            await asyncio.sleep(delay)
            return registry.discover(topology.source, attempt)

        state = open_state(topology, self._memory, converges=converges, loops=loops, clock=self.clock)
        return Reconciler(topology, self.cluster.driver(topology), RunRecord("chat", False), poll, state)

    def _run(self, kind: str, project: Project, reconciler: Reconciler) -> Report:
        began, reconciler.record = self.clock().wall, RunRecord("chat", False)
        loop = (asyncio.Event(), self.setup.interval) if reconciler is self._loop else ()
        with suppress(RoundAborted):
            self._runner.run(reconciler.inspect() if kind == "status" else reconciler.converge(False, 5, *loop))
        result = parse_result("chat", (info_result if kind == "status" else membership_result)(reconciler.record))
        name = self.cluster.node(LEAVING).name
        rows = [(row.reason, row.detail) for row in result.refused if row.action == "prune"]
        reason, detail = rows[0] if rows else ("guest" * (name in result.guests), "")
        commands = _find_commands(result)
        facts = next((one.facts for one in result.findings if one.action == "prune"), {})
        report = Report(
            kind, project, began, self.clock().wall, name in result.desired, reason, detail, commands, facts
        )
        self.log(f"{kind}: {result.verdict}, {'gone' if self.is_gone else reason or 'kept'} {detail} {commands or ''}")
        self.reports.append(report)
        return report

    def _parts(self) -> list[tuple[str, Sequence[int], str]]:
        """Return the kind, the nodes and the name of each source."""
        *others, last = self.setup.sources
        return [*((one, _NUMBERS[:2], "first") for one in others), (last, _NUMBERS[2 * len(others) :], "last")]

    def _define_source(self, kind: str, numbers: Sequence[int], name: str, project: Project) -> dict[str, Any]:
        if project.lacks_member and LEAVING in numbers:
            numbers, name = numbers[:-1], f"{name}-edited"
        basename = {} if self.cluster.options else {"node_basename": "app"}
        if kind in RESOLVERS:
            return {"strategy": "dns", "config": {"query": f"{name}.example.test", **basename}}
        if kind == "static":
            return {"strategy": kind, "config": {"nodes": [self.cluster.node(one).name for one in numbers]}}
        if kind == "command":
            return {"strategy": kind, "config": {"argv": [name]}}
        server = {"host": "https://127.0.0.1:6443", "api_key": "unused", "namespace": "chat"}
        query = {"service_name": name} if kind == "service" else {"selector": f"app={name}", "lookup": "pods"}
        return {"strategy": "kubernetes", "config": {**server, **query, **basename}}

    def _poll(self, source: Source, _attempt: int) -> Discovery:
        if source.strategy == "static":
            return Discovery.complete([self.cluster.node(int(one[-1])) for one in source.config["nodes"]])
        name = re.search(r"(first|last)(-edited)?", str(dict(source.config)))
        assert name, source.config
        found = self._sources[name[0]].answer()
        return found.derive(is_generated=True) if source.strategy == "command" else found


def _find_commands(result: TopologyResult) -> list[dict[str, Any]]:
    """Return the module options of each command that the report prints, in a refusal or below the table."""
    lines = [
        *(line for one in refusal_problems(result) for line in one.further),
        *(one.text for one in removal_lines([result], {})),
    ]
    return [_parse_variables(shlex.split(found[1])[0]) for line in lines if (found := _COMMAND.search(line))]


def _parse_variables(extra: str) -> dict[str, Any]:
    name, _mark, value = extra.partition("=")
    variables = json.loads(extra) if extra.startswith("{") else {name: value.split(",")}
    return {name.removeprefix("converge_"): value for name, value in variables.items()}
