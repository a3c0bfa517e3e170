# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the driver ``external`` with a shipped program on real servers, and records their replies for the unit tests."""

import json
import os
import re
from collections.abc import Callable, Mapping, Sequence
from importlib import import_module
from pathlib import Path
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external import programs
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest

from tests.harness import etcd_runs
from tests.harness.ansible.command import Ansible, Run
from tests.harness.docs.code_blocks import files, guide
from tests.harness.paths import ROOT
from tests.harness.rolling import maintain_once, service_hosts

RECORDINGS = ROOT / "tests" / "unit" / "plugins" / "module_utils" / "_drivers" / "recorded"


class Shipped:
    """A topology with a shipped program. ``config`` is its ``driver_config``, and ``policy`` its policy."""

    def __init__(self, program: str, servers: Sequence[Any], policy: Mapping[str, Any] | None = None, **config: Any):
        self._program, self._servers = program, servers
        self._config = {"program": program, "timeout": 20, **config}
        self._options = {"driver": "external", "driver_config": self._config, "policy": dict(policy or {})}
        self._topology = {"strategy": "static", "config": {"nodes": [one.node for one in servers]}, **self._options}

    def stops(self) -> dict[str, Any]:
        """Return ``ok_to_stop``."""
        return etcd_runs.may_stop(self._servers, **self._options)

    def may_stop(self, situation: str = "") -> list[str]:
        """Return the members that may stop. With TEST_RECORD=1, store the servers' replies under this name."""
        stops = self.stops()  # first, because it waits for a replica that is about to catch up
        if situation and os.environ.get("TEST_RECORD"):
            self._record(situation)
        return [name for name, one in stops.items() if one["ok"]]

    def check(self) -> dict[str, Any]:
        """Run ``membership`` in check mode."""
        return etcd_runs.heal(self._servers, check=True, **self._options)

    def maintain(self, name: str, is_present: bool = True, **request: Any) -> dict[str, Any]:
        """Run the module ``maintenance``. The result has ``msg`` after a failure."""
        topology = parse_topology({"topology": "kv", **self._topology})
        memory = self._servers[0].directory.parent / "memory"
        return maintain_once(topology, memory, MaintenanceRequest(name, is_present, **request))

    def roll(self, home: Path, restart: Callable[[Any], object], *options: str) -> tuple[Run, list[str]]:
        """Run the playbook ``rolling``, and return the run and the servers in the order of their restarts."""
        content = {"plugin": "selfheal.cluster.nodes", "topologies": {"db": self._topology}}
        (home / "db.cluster.yml").write_text(json.dumps(content))
        (home / "restart.yml").write_text(files(guide("rolling"))["restart.yml"])
        hosts = {f"db.{one.name}": lambda one=one: restart(one) for one in self._servers}
        variables = "rolling_tasks=restart.yml rolling_wait_timeout=90"
        with service_hosts(home, hosts) as restarted:
            arguments = "-i", "db.cluster.yml", "--limit", "db", "-e", variables, *options
            run = Ansible(home).playbook("selfheal.cluster.rolling", *arguments)
        return run, [host.removeprefix("db.") for host in restarted]

    def _record(self, situation: str) -> None:
        """Store two reads of each server, because the driver reads a member again if it seems to be behind."""
        first, second = ([self._query(one) for one in self._servers] for _read in range(2))
        lines = (
            json.dumps({**one.node, "reads": reads}) + "\n"
            for one, *reads in zip(self._servers, first, second, strict=False)
        )
        (RECORDINGS / f"{self._program}-{situation}.jsonl").write_text("".join(lines))

    def _query(self, server: Any) -> list[Any] | None:
        """Return what the program gets from a server, without the status keys that it never names."""
        program = import_module(f"{programs.__name__}.{self._program}")
        words = set(re.findall(r"\w+", Path(program.__file__).read_text()))
        request = {"node": {"host": server.address, "port": None}, "options": {}, "secrets": {}, **self._config}
        try:
            status, *others = program.query(request)
        except Exception as error:
            if "Connection refused" not in str(error):
                raise
            return None
        return [{key: value for key, value in status.items() if key in words}, *others]
