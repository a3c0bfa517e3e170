# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks ``converge`` and ``rolling`` on healthy topologies against a trivial play on as many hosts."""

from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks import cpu_time_of_children
from tests.benchmarks.commands import Commands, static
from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.erlang.beam import beams, join

type Command = tuple[str | Path, ...]

_CONVERGE = "selfheal.cluster.converge"
_DEBUG = "one debug task per topology"
_TENTH = "a tenth of the topologies"
_SERIAL = "debug with serial: 1"
_ONLY_HOSTS = frozendict(discover=False, topology_hosts=True)
_PAIRS = 21
"""Single pairs differ by a tenth or more, so the median needs many."""


def findings(quick: bool) -> Iterator[Finding]:
    with TemporaryDirectory() as directory, beams(5) as nodes:
        join(nodes)
        commands = Commands(Path(directory))
        debug = commands.playbook("debug", {"ansible.builtin.debug": {}}, "topologies")

        def command(count: int, playbook: str | Path = _CONVERGE, options: Mapping[str, bool] = _ONLY_HOSTS) -> Command:
            topologies = {f"chat{number}": static(nodes) for number in range(count)}
            file = {"plugin": "selfheal.cluster.nodes", **options, "topologies": topologies}
            return "ansible-playbook", "-i", commands.write(f"of{count}{''.join(options)}.cluster.yml", file), playbook

        def cpu_time(work: str, size: int, ours: Command, rival: str, theirs: Command, goal: float) -> Finding:
            rivals = {"ours": partial(commands.run, *ours), rival: partial(commands.run, *theirs)}
            values = time_alternately(rivals, 1 if quick else 5, not quick, cpu_time_of_children)
            return Finding(f"{work}: CPU time", size, values, goals={rival: goal})

        count = 2 if quick else 10
        role = commands.playbook("role", {"ansible.builtin.import_role": {"name": _CONVERGE}}, "topologies")
        yield cpu_time("Converge with the role", count, command(count, role), _DEBUG, command(count, debug), 6.3)

        tasks = [{"ansible.builtin.debug": {}}]
        rolling = (*command(1, "selfheal.cluster.rolling"), f"-erolling_tasks={commands.write('tasks.yml', tasks)}")
        serial = commands.write(
            "serial.yml", [{"hosts": "topologies", "gather_facts": False, "serial": 1, "tasks": tasks}]
        )
        yield cpu_time("Roll through a cluster", len(nodes), rolling, _SERIAL, command(len(nodes), serial), 3.4)

        count = 2 if quick else 100
        ways = {"converge": command(count), _DEBUG: command(count, debug)}
        values = time_alternately(
            {name: partial(commands.run, *way) for name, way in ways.items()}, 1 if quick else _PAIRS
        )
        yield Finding("Converge a fleet", count, values, goals={_DEBUG: 2.2})

        ways = {"converge": command(10 * count, options={}), _TENTH: command(count, options={})}
        yield from _large_fleet(commands, 10 * count, ways, command(10 * count, debug, {"topology_hosts": True}))


def _large_fleet(commands: Commands, size: int, ways: dict[str, Command], debug: Command) -> Iterator[Finding]:
    """Give each fleet its own states, because a small one beside the states of a large one would cost more."""
    runs = {
        name: partial(commands.run, *way, SELFHEAL_CLUSTER_MEMORY=str(commands.home / f"states{number}"))
        for number, (name, way) in enumerate(ways.items())
    }
    for run in ("first", "second"):
        values = time_alternately(runs, 1, False, cpu_time_of_children)
        yield Finding(f"Converge a large fleet: CPU time of the {run} run", size, values, goals={_TENTH: 10})
    values = time_alternately({**runs, _DEBUG: partial(commands.run, *debug)}, 1, False)
    yield Finding("Converge a large fleet", size, values, goals={_TENTH: 12.3})
    peaks = {name: [commands.peak(*way)] for name, way in ways.items()}
    yield Finding("Converge a large fleet: peak memory", size, peaks, unit="MB", goals={_TENTH: 10})
