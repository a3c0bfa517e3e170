# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs ``membership`` in a separate process, which can be killed in the middle of a change.

run = begin(params, tmp_path)
end(run)["verdict"]
kill_after("etcd.driver.remove_member", params, tmp_path)     # after the change, before its outcome is stored
"""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

from tests.harness.paths import COLLECTIONS

_RUN = """
import functools, importlib, json, os, signal, sys
HOME = "ansible_collections.selfheal.cluster.plugins.module_utils."
parse_topology = importlib.import_module(HOME + "_config.topology").parse_topology
open_state = importlib.import_module(HOME + "_state.topology_state").open_state
converge = importlib.import_module(HOME + "_reconcile.runs").converge

params, memory, killed_in = map(json.loads, sys.argv[1:])
if killed_in:
    package, module, *place, name = killed_in.split(".")
    owner = functools.reduce(getattr, place, importlib.import_module(f"{HOME}_drivers.{package}.{module}"))
    change = getattr(owner, name)
    async def change_and_die(*arguments, **options):
        await change(*arguments, **options)
        os.kill(os.getpid(), signal.SIGKILL)
    setattr(owner, name, change_and_die)
topology = parse_topology(params)
returned = converge(topology, False, 5, state=open_state(topology, memory))
json.dump({**returned.values, "warnings": list(returned.warnings)}, sys.stdout)
"""
_TIMEOUT = 180


def start_run(params: dict[str, Any], memory: Path, killed_in: str | None = None) -> subprocess.Popen[str]:
    """Start a run in a new process.

    :param params: the module's options.
    :param memory: the state directory.
    :param killed_in: a driver function. The process kills itself when that function returns.
    """
    arguments = map(json.dumps, (params, str(memory), killed_in))
    environment = {**os.environ, "PYTHONPATH": str(COLLECTIONS)}
    return subprocess.Popen(
        [sys.executable, "-c", _RUN, *arguments], stdout=subprocess.PIPE, text=True, env=environment
    )


def wait_for_result(run: subprocess.Popen[str]) -> dict[str, Any]:
    """Wait for a run to succeed, and return its result with its warnings."""
    output = run.communicate(timeout=_TIMEOUT)[0]
    assert run.returncode == 0
    result: dict[str, Any] = json.loads(output)
    return result


def kill_after(change: str, params: dict[str, Any], memory: Path) -> None:
    run = start_run(params, memory, change)
    run.communicate(timeout=_TIMEOUT)
    assert run.returncode == -signal.SIGKILL, change
