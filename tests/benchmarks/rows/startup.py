# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks the startup cost of an inventory of many topologies without discovery."""

from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks.commands import Commands, static
from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.erlang.beam import beams

_SAME = "the same hosts in static YAML"
_PLAIN = "as many hosts without a variable"
_BY_NAME = "selfheal.cluster.nodes alone"
"""The variant with only our inventory plugin enabled. Otherwise ``auto`` parses the file to find the plugin name."""
_FLOOR = "a plugin that reads nothing"
_READS_NOTHING = """from ansible.plugins.inventory import BaseInventoryPlugin

class InventoryModule(BaseInventoryPlugin):
    def parse(self, inventory, loader, path, cache=True):
        for number in range({count}):
            inventory.add_host(f"chat{{number}}")
"""


def findings(quick: bool) -> Iterator[Finding]:
    runs = 1 if quick else 9
    with TemporaryDirectory() as directory, beams(5) as nodes:
        commands = Commands(Path(directory))

        def topologies(count: int) -> Path:
            each = {f"chat{number}": static(nodes) for number in range(count)}
            file = {"plugin": "selfheal.cluster.nodes", "discover": False, "topologies": each}
            return commands.write(f"of{count}.cluster.yml", file)

        count = 100 if quick else 1000
        ours = topologies(count)
        sources = {
            "selfheal.cluster.nodes": ours,
            _PLAIN: commands.inventory("plain", {f"chat{number}": {} for number in range(count)}),
            _SAME: commands.write("same.yml", commands.run("ansible-inventory", "-i", ours, "--list", "--yaml")),
        }
        lists: dict[str, Callable[..., str]] = {
            name: partial(commands.run, "ansible-inventory", "-i", path, "--list") for name, path in sources.items()
        }
        lists[_BY_NAME] = partial(lists["selfheal.cluster.nodes"], ANSIBLE_INVENTORY_ENABLED="selfheal.cluster.nodes")
        lists[_FLOOR] = _floor(commands, ours, count)
        seconds = time_alternately(lists, runs)
        by_name = {_BY_NAME: seconds.pop(_BY_NAME), _PLAIN: seconds[_PLAIN]}
        yield Finding("Inventory without discovery", count, seconds)
        yield Finding("Inventory without discovery, enabled by name", count, by_name)


def _floor(commands: Commands, ours: Path, count: int) -> Callable[[], str]:
    """Return a baseline that loads the same file with an inventory plugin that does no work."""
    commands.write("nothing.py", _READS_NOTHING.format(count=count))
    file = commands.write("nothing.yml", ours.read_text().replace("selfheal.cluster.nodes", "nothing"))
    settings = {"ANSIBLE_INVENTORY_PLUGINS": str(commands.home), "ANSIBLE_INVENTORY_UNPARSED_FAILED": "true"}
    return partial(commands.run, "ansible-inventory", "-i", file, "--list", **settings)
