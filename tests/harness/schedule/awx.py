# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the role ``schedule`` against the AWX double, with the real awx.awx."""

import json
import shutil
from pathlib import Path
from typing import Any

from tests.harness.ansible.bundle import with_bundle
from tests.harness.ansible.command import Ansible, Run
from tests.harness.awx.api import Awx
from tests.harness.paths import ROOT

URL = "https://git.test/clusters.git"
MARK = "Made by the role selfheal.cluster.schedule for selfheal, organization "
SECRET, ANOTHER = "hush-nobody-may-see-this", "nor-may-anybody-see-this"
OURS = [
    "organizations",
    "credential_types",
    "execution_environments",
    "credentials",
    "projects",
    "inventories",
    "inventory_sources",
    "job_templates",
    "schedules",
]


def copy_example(repository: Path) -> None:
    """Create a repository from docs/examples/awx, with playbooks such as the role writes."""
    shutil.copytree(ROOT / "docs" / "examples" / "awx", repository)
    for name in ("converge", "status", "pause", "rolling", "preview_removals", "alert"):
        (repository / f"{name}.yml").write_text(f"- ansible.builtin.import_playbook: selfheal.cluster.{name}\n")


class Scheduler:
    """Runs the role with working default options and a copy of docs/examples/awx as the repository."""

    def __init__(self, directory: Path, controller: Awx) -> None:
        self.controller = controller
        self.repository = directory / "repository"
        copy_example(self.repository)
        controller.repositories[URL] = self.repository
        self.ansible = Ansible(directory, ANSIBLE_PIPELINING="1", **with_bundle())
        self.volume = directory / "volume"
        self._options = directory / "options.json"
        self.options: dict[str, Any] = {
            "schedule_backend": "awx",
            "schedule_awx_host": controller.url,
            "schedule_awx_token": controller.token,
            "schedule_awx_image": "registry.test/selfheal-ee:1",
            "schedule_awx_project_url": URL,
            "schedule_awx_inventories": ["chat.cluster.yml"],
            "schedule_secrets": {"CHAT_COOKIE": SECRET},
            "schedule_trial": False,
        }

    def run(self, *arguments: str, **options: Any) -> Run:
        """Run the role. ``options`` are its variables without the prefix ``schedule_``."""
        given = {**self.options, **{f"schedule_{key}": value for key, value in options.items()}}
        if not given.keys() & {"schedule_awx_state_namespace", "schedule_awx_joins_only"}:
            given.setdefault("schedule_memory_path", str(self.volume / "state"))
        self._options.write_text(json.dumps(given))
        return self.ansible.playbook("selfheal.cluster.schedule", "-e", f"@{self._options}", *arguments)

    def runs(self, *arguments: str, **options: Any) -> list[str]:
        """Run the role, assert that it succeeds, and return the module name of each changed task."""
        return _changes(self.run(*arguments, **options).ok())

    def assert_settled(self, **options: Any) -> None:
        """Assert that another run of the role reports no change, and creates nothing but the project's update."""
        self.controller.made.clear()
        assert self.runs(**options) == []
        assert set(self.controller.made) <= {"project_updates"}

    def fails(self, *reasons: str, **options: Any) -> None:
        run = self.run(**options)
        assert run.code != 0, run.output
        last = next(line["result"] for line in reversed(run.results) if "msg" in line["result"])
        message = " ".join(str(last["msg"]).split())
        for reason in ("schedule 'selfheal': ", *reasons):
            assert reason in message, message

    def ours(self) -> dict[str, Any]:
        """Return this schedule's objects in the double, keyed by kind."""
        return {kind: found for kind in OURS if (found := [i for i in self.controller.all(kind) if _is_ours(i)])}


def _changes(run: Run) -> list[str]:
    return [line["action"] for line in run.results if line["result"].get("changed")]


def _is_ours(item: dict[str, Any]) -> bool:
    return str(item.get("description")).startswith(MARK)
