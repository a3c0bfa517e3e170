# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cluster files of simulated clusters, on a host that may have a schedule."""

import json
import time
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import (
    Pause,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity import schedules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.pause_change import PauseChange
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs

from ..._planner.plans import names

NODES, OTHERS = names(1, 2, 3, 4), names(5, 6, 7, 8)


@pytest.fixture
def host(tmp_path, monkeypatch):
    monkeypatch.setattr(schedules, "SCHEDULES", str(tmp_path / "etc"))
    monkeypatch.setattr(schedules, "SCHEDULE_DIRECTORIES", (f"{tmp_path}/var/{{}}",))
    monkeypatch.setattr(schedules, "JOB_FILES", (f"{tmp_path}/{{}}.service", f"{tmp_path}/{{}}.cron"))
    monkeypatch.setenv("ANSIBLE_HOME", str(tmp_path / "home"))
    monkeypatch.delenv("SELFHEAL_CLUSTER_MEMORY", raising=False)


class File(Runs):
    """The runs of a cluster file that lists a simulated cluster."""

    def __init__(self, path: Path, nodes=NODES, name="chat", memory=None, **options):
        super().__init__(Path("/unused"), Cluster(nodes))
        self.path, self.nodes, self.memory = path, nodes, memory
        written = {"strategy": "static", "config": {"nodes": sorted(nodes)}, "policy": {"scope": ["app@*"]}, **options}
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(json.dumps({"topologies": {name: written}}))
        self.topology = parse_topology({"topology": name, **written})

    def open_state(self):
        return open_state(self.topology, self.memory, converges=True, cluster_file=str(self.path))

    def pause(self, seconds=3600):
        state = self.open_state()
        pause = Pause(time.time() + seconds, "upgrade") if seconds else None
        change = PauseChange(state.pause, state.store, state.store.backend, pause)
        change.apply()
        return change

    @property
    def is_paused(self):
        self.cluster.isolate(max(self.nodes))
        return not self.converge(self.nodes)["connected"]


def install(tmp_path, topologies=("chat",), files=()):
    (tmp_path / "etc/nightly").mkdir(parents=True)
    (tmp_path / "nightly.cron").write_text("# Made by the role selfheal.cluster.schedule, which overwrites it.\n")
    (tmp_path / "etc-nightly.pauses").mkdir()
    clusters = {name: {} for name in topologies}
    record = schedules.ScheduleRecord("nightly", "host localhost", topologies, [*map(str, files)], clusters)
    (tmp_path / "etc-nightly.json").write_text(json.dumps(record._asdict()))


def is_schedule_paused(tmp_path, monkeypatch, **options):
    with monkeypatch.context() as patched:
        patched.setenv("SELFHEAL_CLUSTER_SCHEDULE", "nightly")
        patched.setenv("ANSIBLE_HOME", str(tmp_path / "elsewhere"))
        return File(tmp_path / "etc/nightly/app.cluster.yml", memory=str(tmp_path / "var/nightly"), **options).is_paused


def command(nodes):
    return {"strategy": "command", "config": {"argv": ["printf", "\\n".join(sorted(nodes))], "format": "lines"}}
