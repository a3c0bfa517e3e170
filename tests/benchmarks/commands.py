# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs Ansible commands as subprocesses, for benchmarks of the time that a user waits."""

import os
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

from tests.harness.erlang.beam import Beam, static_mesh
from tests.harness.paths import COLLECTIONS, ROOT
from tests.harness.processes import output_of

_BIN = Path(sys.executable).parent
_COLLECTIONS = (COLLECTIONS, ROOT / ".venv" / "bundle" / "collections")
_PEAK = """import resource, subprocess, sys
subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)"""
OWN_PYTHON = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}


class Commands:
    """Runs Ansible commands with a private home directory and the default configuration."""

    def __init__(self, home: Path) -> None:
        self.home = home

    def run(self, command: str, *arguments: str | Path, **environment: str) -> str:
        """Run a command, assert that it succeeds, and return its stdout."""
        own = {
            **os.environ,
            "HOME": str(self.home),
            "ANSIBLE_HOME": str(self.home / "ansible"),
            "ANSIBLE_COLLECTIONS_PATH": os.pathsep.join(map(str, _COLLECTIONS)),
            "ANSIBLE_LOCALHOST_WARNING": "false",
            **environment,
        }
        return output_of([_BIN / command, *arguments], env=own)

    def peak(self, command: str, *arguments: str | Path) -> float:
        """Return a command's peak memory in MB. A small wrapper starts it, or getrusage(2) would count this process."""
        return int(self.run("python", "-c", _PEAK, _BIN / command, *arguments)) / 1024

    def write(self, name: str, content: Any) -> Path:
        path = self.home / name
        path.write_text(content if isinstance(content, str) else yaml.safe_dump(content))
        return path

    def playbook(self, name: str, task: Mapping[str, Any], hosts: str = "all") -> Path:
        """Write a playbook with one task, and return its path."""
        return self.write(f"{name}.yml", [{"hosts": hosts, "gather_facts": False, "tasks": [dict(task)]}])

    def inventory(self, name: str, hosts: Mapping[str, Mapping[str, Any]] | None = None) -> Path:
        """Write an inventory whose hosts all run locally (by default only localhost), and return its path."""
        data = {"all": {"hosts": dict(hosts or {"localhost": {}}), "vars": OWN_PYTHON}}
        return self.write(f"{name}.yml", data)


def static(nodes: Sequence[Beam], **driver_config: Any) -> dict[str, Any]:
    """Return the options of a static topology with these nodes."""
    topology = static_mesh(nodes, policy={"scope": ["app@*"]})
    topology["driver_config"].update(driver_config)
    return topology
