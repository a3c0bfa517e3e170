# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks the CPU time of the module, the role and the playbooks on five healthy nodes from DNS against ``debug``.

The ``debug`` plays get no cluster file, so the cost of reading that file counts too.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests.benchmarks import cpu_time_of_children
from tests.benchmarks.commands import Commands, static
from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.dns.nameserver import nameserver
from tests.harness.erlang.beam import BASENAME, beams, join

_NAME = "chat.example.test"
_DEBUG, _AS_MANY = "debug", "as many debug tasks"
_DEBUG_TASK: Mapping[str, Any] = {"ansible.builtin.debug": {}}
_MODULE = {"selfheal.cluster.membership": {"topology": "chat"}}
_ROLE = {"ansible.builtin.import_role": {"name": "selfheal.cluster.converge"}, "vars": {"topology": "chat"}}
_TASKS_OF_ROLE = 3
"""Ansible's check of the role's arguments, the run, and a task for hooks, for which it forks although it skips it."""


def findings(quick: bool) -> Iterator[Finding]:
    with (
        TemporaryDirectory() as directory,
        beams(5) as nodes,
        nameserver({_NAME: [node.address for node in nodes]}) as server,
    ):
        join(nodes)
        commands = Commands(Path(directory))
        topology = {
            "strategy": "dns",
            "config": {"query": _NAME, "node_basename": BASENAME, **server.config},
            "driver_config": static(nodes)["driver_config"],
        }
        file = commands.write("app.cluster.yml", {"plugin": "selfheal.cluster.nodes", "topologies": {"chat": topology}})
        assert "whole" in commands.run("ansible-playbook", "-i", file, "selfheal.cluster.converge")
        yield from _on_one_host(commands, file, len(nodes), 1 if quick else 9)
        yield from _on_many_hosts(commands, file, 3 if quick else 200, 1 if quick else 3)


def _on_one_host(commands: Commands, file: Path, size: int, runs: int) -> Iterator[Finding]:
    run = partial(commands.run, "ansible-playbook", "-i")
    play = partial(run, commands.inventory("one"))
    seconds = _cpu_times(
        runs,
        {
            "The module membership": partial(play, "-i", file, commands.playbook("module", _MODULE)),
            "The role converge": partial(play, "-i", file, commands.playbook("role", _ROLE)),
            _DEBUG: partial(play, commands.playbook("debug", _DEBUG_TASK)),
            **{
                f"The playbook {name}": partial(run, file, f"selfheal.cluster.{name}")
                for name in ("converge", "status", "check")
            },
        },
    )
    debug = seconds.pop(_DEBUG)
    for name, ours in seconds.items():
        goal = 2.2 if "module" in name else 2.5
        yield Finding(f"{name}: CPU time", size, {"ours": ours, _DEBUG: debug}, goals={_DEBUG: goal})


def _on_many_hosts(commands: Commands, file: Path, count: int, runs: int) -> Iterator[Finding]:
    hosts = commands.inventory("many", {f"web{number}": {} for number in range(count)})
    play = partial(commands.run, "ansible-playbook", "-i", hosts)
    for name, task, tasks in (("The module", _MODULE, 1), ("The role", _ROLE, _TASKS_OF_ROLE)):
        debug = [{"hosts": "all", "gather_facts": False, "tasks": [_DEBUG_TASK] * tasks}]
        rivals = {
            "ours": partial(play, "-i", file, commands.playbook("ours", task)),
            _AS_MANY: partial(play, commands.write("debug.yml", debug)),
        }
        yield Finding(
            f"{name} in a play of many hosts: CPU time", count, _cpu_times(runs, rivals), goals={_AS_MANY: 1.8}
        )


def _cpu_times(runs: int, rivals: Mapping[str, Callable[[], object]]) -> dict[str, list[float]]:
    return time_alternately(rivals, runs, warm_up=False, clock=cpu_time_of_children)
