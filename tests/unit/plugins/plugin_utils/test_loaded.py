# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a discovery in an inventory or a lookup loads: its time is that of loading, where the source is quick."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.plugin_utils import _options

_COLLECTIONS = Path(_options.__file__).parents[5]
_SCRIPT = """
import sys
import ansible_collections.selfheal.cluster.plugins.inventory.nodes

print(*sys.modules)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory_file import check_keys, host_vars
from ansible_collections.selfheal.cluster.plugins.plugin_utils._options import discovery_from, source_from

topology = {"strategy": "static", "config": {"nodes": ["app@10.0.0.1"]}}
check_keys("chat", topology)
host_vars("app.cluster.yml", "chat", topology, bool)
assert discovery_from(source_from("chat", topology)).names == {"app@10.0.0.1"}
print(*sys.modules)
"""
_OURS = "ansible_collections.selfheal.cluster.plugins."


def _ours(modules: str) -> set[str]:
    """Our files among them, without what only names a folder."""
    names = {name[len(_OURS) :] for name in modules.split() if name.startswith(_OURS)}
    place = _COLLECTIONS.joinpath(*_OURS.split("."))
    return {name for name in names if place.joinpath(*name.split(".")).with_suffix(".py").is_file()}


def _run(script: str, *arguments: str) -> list[str]:
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join([str(_COLLECTIONS), *sys.path])}
    command = [sys.executable, "-c", script, *arguments]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=120, check=True)
    return done.stdout.splitlines()


def test_a_static_topology_loads_what_it_needs_and_nothing_else() -> None:
    imported, discovered = _run(_SCRIPT)
    core = {
        "_config.section",
        "_config.topology",
        "_config.values",
        "_errors",
        "_model",
        "_names",
        "_options",
        "_strategies.registry",
    }
    plugin = {
        "inventory.nodes",
        *(f"plugin_utils.{name}" for name in ("_ahead", "_garbage", "_options")),
        *(f"plugin_utils._inventory_{part}" for part in ("file", "problems", "text")),
    }
    assert _ours(imported) == plugin | {f"module_utils.{name}" for name in core}
    assert _ours(discovered) - _ours(imported) == {"module_utils._strategies.static"}
    assert "asyncio" not in discovered.split()


def test_a_discovery_in_kubernetes_loads_no_asyncio() -> None:
    (loaded,) = _run(f"""
import sys
import {_OURS}action.nodes_info
import {_OURS}module_utils._strategies.kubernetes.fetch

print(*sys.modules)
""")
    assert "asyncio" not in loaded.split()


def test_a_single_run_loads_nothing_of_kubernetes_or_of_loops() -> None:
    (loaded,) = _run(f"""
import sys
import {_OURS}action.membership
from {_OURS}module_utils._drivers.registry import NAMES, class_of
from {_OURS}plugin_utils._ahead import load_runs

load_runs()
for name in NAMES:
    class_of(name)
print(*sys.modules)
""")
    assert "module_utils._drivers.erlang.driver" in _ours(loaded)
    assert not [
        name for name in _ours(loaded) if name.startswith(("module_utils._kubernetes", "module_utils._run.loop"))
    ]


def test_a_fork_has_nothing_left_to_load_for_a_run(tmp_path: Path) -> None:
    script = f"""
import sys
from {_OURS}action.membership import COMMAND as converge
from {_OURS}action.membership_info import COMMAND as inspect
from {_OURS}plugin_utils import _ahead, _in_process

_ahead.expect(dict(topology_strategy="static"))
_ahead.load()
before = set(sys.modules)
options = dict(strategy="static", config=dict(nodes=[]), driver_config=dict(cookie="never sent"), memory=sys.argv[1])
for command in (converge, inspect):
    print(command.run(_in_process.request_of(options, command.spec, False)).values["verdict"])
print(*sys.modules.keys() - before)
"""
    *verdicts, loaded = _run(script, str(tmp_path))
    assert (verdicts, _ours(loaded)) == (["empty", "empty"], set())


_AHEAD = """
import sys
from pathlib import Path
from ansible.parsing.dataloader import DataLoader
from ansible_collections.selfheal.cluster.plugins.inventory.nodes import InventoryModule
from ansible_collections.selfheal.cluster.plugins.plugin_utils import _ahead
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory_text import content_of

inventory = InventoryModule()
inventory.loader = DataLoader()
inventory._check_file(sys.argv[1])
for strategy in ("static", "{{ a_template }}"):
    _ahead.expect({"topology_strategy": strategy, "topology_driver": "exec"})
_ahead.load()
print(*sys.modules)
content_of(Path(sys.argv[1]).read_text().rstrip())
print(content_of.cache_info().hits)
"""


def test_what_each_topology_needs_is_loaded_before_the_first(tmp_path: Path) -> None:
    file = tmp_path / "app.cluster.yml"
    file.write_text("topologies:\n  chat: {}\n")
    loaded, hits = _run(_AHEAD, str(file))
    assert {"module_utils._strategies.static", "module_utils._drivers.exec.driver"} <= _ours(loaded)
    assert "module_utils._drivers.erlang.driver" not in _ours(loaded)
    assert hits == "1"
