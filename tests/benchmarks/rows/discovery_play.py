# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks the CPU time of a play that discovers a topology by name against a ``debug`` play.

That play gets no cluster file, so the cost of reading the file counts too.
"""

from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests.benchmarks import cpu_time_of_children
from tests.benchmarks.commands import Commands
from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.dns.nameserver import nameserver

_NAME = "chat.example.test"
_ADDRESSES = [f"127.0.8.{number}" for number in range(1, 6)]
_DEBUG = "debug"
_GOAL = 1.5
_MODULE = {
    "selfheal.cluster.nodes_info": {"topology": "chat"},
    "failed_when": f"result.nodes | length != {len(_ADDRESSES)}",
}
_LOOKUP = {
    "ansible.builtin.debug": {"msg": "{{ query('selfheal.cluster.nodes', 'chat') }}"},
    "failed_when": f"result.msg | length != {len(_ADDRESSES)}",
}
_BASELINE = {"ansible.builtin.debug": {"msg": "chat"}, "failed_when": "result.msg | length != 4"}
_CASES = (("nodes_info", _MODULE, 1, 15), ("the lookup", _LOOKUP, 1, 15), ("nodes_info on each host", _MODULE, 200, 5))
"""The name of each case, its task, the number of hosts, and the number of pairs of runs."""


def findings(quick: bool) -> Iterator[Finding]:
    with TemporaryDirectory() as directory, nameserver({_NAME: _ADDRESSES}) as server:
        commands = Commands(Path(directory))
        configs = {
            "dns": {"query": _NAME, "node_basename": "chat", **server.config},
            "static": {"nodes": [f"chat@{address}" for address in _ADDRESSES]},
        }
        for name, task, hosts, pairs in _CASES:
            count = min(hosts, 3) if quick else hosts
            servers = commands.inventory(
                "hosts", {f"web{number}": {"ansible_host": f"127.0.8.{number + 1}"} for number in range(count)}
            )
            ours, debug = _playbook(commands, "ours", task), _playbook(commands, _DEBUG, _BASELINE)
            for strategy, config in configs.items():
                topologies = {"chat": {"strategy": strategy, "config": config}}
                file = commands.write("app.cluster.yml", {"plugin": "selfheal.cluster.nodes", "topologies": topologies})
                run = partial(commands.run, "ansible-playbook", "-i", servers)
                rivals = {name: partial(run, "-i", file, ours), _DEBUG: partial(run, debug)}
                seconds = time_alternately(rivals, 1 if quick else pairs, not quick, cpu_time_of_children)
                yield Finding(f"Discover with {name}, {strategy}: CPU time", count, seconds, goals={_DEBUG: _GOAL})


def _playbook(commands: Commands, name: str, task: Mapping[str, Any]) -> Path:
    play = {"hosts": "web*", "gather_facts": False, "tasks": [{**task, "register": "result"}]}
    return commands.write(f"{name}.yml", [play])
