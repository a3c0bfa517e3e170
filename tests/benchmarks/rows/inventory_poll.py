# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks one poll of the strategy ``inventory`` against ``ansible-inventory --list`` on the same source."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.benchmarks.commands import Commands
from tests.benchmarks.findings import Finding, time_alternately

_LIST = "ansible-inventory --list"


def poll(path: Path, count: int) -> None:
    config = {"sources": [str(path)], "hosts": "chat", "node_basename": "chat"}
    discovery = discover(parse_source({"strategy": "inventory", "config": config}))
    assert (discovery.status, len(discovery.nodes)) == ("complete", count), discovery.reasons


def findings(quick: bool) -> Iterator[Finding]:
    count = 10 if quick else 1000
    hosts = {f"chat{n}": {"ansible_host": f"10.1.{n >> 8}.{n & 255}", "zone": "abc"[n % 3]} for n in range(count)}
    with TemporaryDirectory() as home:
        commands = Commands(Path(home))
        path = commands.write("hosts.yml", {"chat": {"hosts": hosts}})
        ways = {
            "strategy inventory": partial(poll, path, count),
            _LIST: partial(commands.run, "ansible-inventory", "-i", path, "--list"),
        }
        yield Finding("Poll an inventory", count, time_alternately(ways, 1 if quick else 7), goals={_LIST: 1.45})
