# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that a run loads only the code that it uses. Ansible compiles each imported file again in every run."""

import os
import re
import subprocess
import sys

import pytest

_PLUGINS = "ansible_collections.selfheal.cluster.plugins"
_DISCOVER = f"""
from {_PLUGINS}.module_utils._module import CommandRequest
from {_PLUGINS}.modules.nodes_info import COMMAND
from {_PLUGINS}.plugin_utils._runner.runner import run_in_threads

params, results = dict(strategy="static", config=dict(nodes=["chat@127.0.0.1"]), attempt=0), dict()
run_in_threads(COMMAND, dict(chat=CommandRequest(params, False, set())), results.__setitem__)
assert results["chat"]["status"] == "complete", results
"""
_NOT_FOR_A_DISCOVERY = re.compile(
    r"\._(erldist|loop|maintenance|monitor|planner|reconcile|report|rules)\."
    r"|\._state\."
    r"|\._drivers\.(base|tables|tasks|.+\.driver)$"
)


def _modules_loaded_by(*plugins: str, then: str = "") -> list[str]:
    program = f"import sys, {', '.join(f'{_PLUGINS}.{one}' for one in plugins)}\n{then}\nprint(*sys.modules)"
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    return subprocess.check_output([sys.executable, "-c", program], env=environment, text=True).split()


def test_plugins_load_no_strategy_driver_or_kubernetes_client_until_a_topology_needs_one():
    loaded = _modules_loaded_by("action.membership", "action.playbook_step", "inventory.nodes")
    assert not [
        name for name in loaded if re.search(r"_strategies\.(dns|rancher|static|\w+\.strategy|\w+\.api_source)", name)
    ]
    assert f"{_PLUGINS}.module_utils._drivers.registry" in loaded
    assert not [name for name in loaded if re.search(r"_drivers\.\w+\.driver$|_kubernetes\.(?!names)", name)]


@pytest.mark.parametrize(("action", "expected"), [("maintenance", ["erlang", "etcd"]), ("nodes_info", [])])
def test_action_plugin_loads_the_drivers_of_the_cluster_files_before_any_fork(action: str, expected: list[str]) -> None:
    topologies = {"a": {}, "b": {"driver": "etcd"}, "c": {"driver": "{{ x }}"}, "d": {"driver": []}, "e": None}
    module = "plugin_utils._inventory.vars_from"
    then = f"{_PLUGINS}.{module}.keep_topologies('a.cluster.yml', {topologies})\nimport {_PLUGINS}.action.{action}"
    loaded = " ".join(_modules_loaded_by(module, then=then))
    assert sorted(re.findall(r"_drivers\.(\w+)\.driver\b", loaded)) == expected


def test_module_task_loads_no_report():
    loaded = _modules_loaded_by("action.membership")
    assert [name for name in loaded if "._report." in name] == []


@pytest.mark.parametrize("plugin", ["action.nodes_info", "lookup.nodes", "inventory.nodes"])
def test_discovery_loads_no_driver_state_or_reconciler(plugin: str) -> None:
    loaded = _modules_loaded_by(plugin, then=_DISCOVER)
    assert f"{_PLUGINS}.module_utils._strategies.static" in loaded
    assert list(filter(_NOT_FOR_A_DISCOVERY.search, loaded)) == []


def test_membership_loads_no_loop_or_monitor_until_a_task_loops() -> None:
    loaded = _modules_loaded_by("action.membership")
    assert [name for name in loaded if re.search(r"\._loop\.(?!timing$)|\._monitor\.|\.loop_supervisor$", name)] == []


_STOP_AT_LOCK = f"""
import asyncio, os
from {_PLUGINS}.module_utils._drivers.registry import import_driver
from {_PLUGINS}.module_utils._reconcile.apply.locking import acquire_lock

class Job:
    @property
    def state(self):
        print(*sys.modules, flush=True)
        os._exit(0)

import_driver("erlang")
asyncio.run(acquire_lock(Job()))
"""
_PRELOAD = f"""
from {_PLUGINS}.module_utils._config.topology import parse_topology
from {_PLUGINS}.module_utils._loop.preload import preload_code

source = dict(strategy="dns", config=dict(query="chat.example.test", node_basename="chat"))
preload_code(parse_topology(dict(strategy="static", config=dict(nodes=["chat@127.0.0.1"]), extra_sources=[source])))
"""


def _select(loaded: list[str], pattern: str) -> set[str]:
    return {found[1] for name in loaded if name.startswith(_PLUGINS) and (found := re.search(pattern, name))}


def test_single_run_loads_the_code_for_changes_before_it_takes_the_lock() -> None:
    loaded = _modules_loaded_by("action.membership", then=_STOP_AT_LOCK)
    assert _select(loaded, r"\.(connector|pruner|joins|mesh|prune)$") == {
        "connector",
        "pruner",
        "joins",
        "mesh",
        "prune",
    }
    assert _select(loaded, r"_drivers\.(\w+)\.driver$") == {"erlang"}
    assert _select(loaded, r"\._kubernetes\.(?!names)(\w+)") == set()


def test_loop_loads_its_own_driver_and_strategies_and_no_library() -> None:
    loaded = _modules_loaded_by("action.membership", then=_PRELOAD)
    assert _select(loaded, r"_drivers\.(\w+)\.(driver|connector)$") == {"erlang"}
    assert _select(loaded, r"_strategies\.(dns|dns_srv|static|rancher|command)$") == {"dns", "static"}
    assert _select(loaded, r"\.(loop|basename_patterns|pod_events)$") == {"loop", "basename_patterns", "pod_events"}
    assert not {"kubernetes", "urllib3", "websockets", "pymongo"}.intersection(loaded)


_NOT_FOR_A_HEALTHY_MESH = (
    r"\.(_drivers\.(?:tables|(?!erlang)\w+\.driver|erlang\.(?:connector|pruner|joins|fence|table_probe|retries))"
    r"|_drivers\.beam\.(?:paths|probe)|_kubernetes\.(?!names)\w+|_loop\.(?!timing)\w+|_maintenance|_schedule"
    r"|_planner\.(?:prune|harm|delay|separation)|_reconcile\.(?:apply\.locking|kinds\.table|wait_status)"
    r"|_rules\.(?:stopping|doubts|tables)|_results\.node_explanation|_io\.(?:process|tls\w*)"
    r"|_state\.\w+\.(?:claim_search|event_queue|config_map|lease)|_monitor\.\w+)$"
)
_HEALTHY_RUN = f"""
import tempfile
from {_PLUGINS}.module_utils._config.topology import parse_topology
from {_PLUGINS}.module_utils._drivers.erlang.driver import ErlangDriver
from {_PLUGINS}.module_utils._model.observation import Observation, View
from {_PLUGINS}.module_utils._reconcile.runs import converge
from {_PLUGINS}.module_utils._state.topology_state import open_state

names = frozenset(f"chat@127.0.0.{{number}}" for number in range(1, 6))

async def observe(*arguments, **options):
    return Observation({{name: View(name, names - {{name}}, names - {{name}}) for name in names}})

ErlangDriver.observe = observe
options = dict(topology="chat", strategy="static", config=dict(nodes=sorted(names)), driver_config=dict(cookie="c"))
topology = parse_topology(options)
with tempfile.TemporaryDirectory() as memory:
    for _run in range(2):
        result = converge(topology, False, 5, False, open_state(topology, memory, converges=True)).values
        assert (result["verdict"], result["changed"]) == ("whole", False), result
"""


def test_healthy_mesh_loads_no_code_for_repairs_tables_or_other_back_ends() -> None:
    assert _select(_modules_loaded_by("action.membership", then=_HEALTHY_RUN), _NOT_FOR_A_HEALTHY_MESH) == set()


def test_playbooks_and_filters_load_no_code_for_schedules_loops_or_hooks() -> None:
    loaded = _modules_loaded_by("action.playbook_step", "filter.role_value", "filter.membership_plan")
    assert _select(loaded, r"\.(_schedule|_monitor|hook_process|loop_supervisor|joins_alone)\b") == set()
    assert _select(loaded, r"\.(node_explanation)$") == set()
