# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the role ``schedule`` with the backend ``kubernetes``, through the collection's playbook.

schedule = Schedule(ansible, loop=True, secrets={"CHAT_COOKIE": COOKIE})
schedule.topologies({"chat": {"strategy": "kubernetes", …}})
schedule.run("--check", **connection(api))            # through the API
schedule.rendered()["Deployment", "ops"]              # as files
"""

import base64
import json
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from tests.harness.ansible.bundle import with_bundle
from tests.harness.ansible.command import Ansible, Run
from tests.harness.kubernetes.api import KubeApi

NAMESPACE = "ops"
NAME = "selfheal"
IMAGE = "registry.example.com/selfheal-ee:1.0.0"
SECRET = "a-cookie-that-nobody-sees"
BASE64 = "YS1jb29raWUtdGhhdC1ub2JvZHktc2Vlcw=="
CHAT = {
    "strategy": "kubernetes",
    "config": {"namespace": "prod", "node_basename": "chat"},
    "driver_config": {"cookie_file": "{{ lookup('ansible.builtin.env', 'CHAT_COOKIE_FILE') }}"},
}


class Schedule:
    """Runs the role. ``options`` are its variables without the prefix ``schedule_``."""

    def __init__(self, ansible: Ansible, **options: Any) -> None:
        self.directory = ansible.home / "manifests"
        self.inventory = ansible.home / "app.cluster.yml"
        self.options: dict[str, Any] = {
            "backend": "kubernetes",
            "inventories": [str(self.inventory)],
            "kubernetes_namespace": NAMESPACE,
            "kubernetes_image": IMAGE,
            "trial": False,
            **options,
        }
        self._ansible = ansible

    def topologies(self, topologies: Mapping[str, Any]) -> None:
        self.inventory.write_text(yaml.safe_dump({"plugin": "selfheal.cluster.nodes", "topologies": dict(topologies)}))

    def run(self, *arguments: str, **options: Any) -> Run:
        file = self._ansible.home / "variables.json"
        file.write_text(json.dumps(self._variables(options)))
        return self._play("-e", f"@{file}", *arguments)

    def run_each(self, cases: Mapping[str, Mapping[str, Any]]) -> Run:
        """Run the role once, with one host for each case of options."""
        hosts = {name: self._variables(options) for name, options in cases.items()}
        here = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
        file = self._ansible.home / "hosts.yml"
        file.write_text(json.dumps({"all": {"hosts": hosts, "vars": here}}))
        return self._play("-i", str(file), "-e", "schedule_hosts=all")

    def _variables(self, options: Mapping[str, Any]) -> dict[str, Any]:
        return {f"schedule_{key}": value for key, value in {**self.options, **options}.items()}

    def _play(self, *arguments: str) -> Run:
        # The Kubernetes client caches API discovery in the temporary directory.
        environment = {**with_bundle(), "TMPDIR": str(self._ansible.home)}
        return self._ansible.playbook("selfheal.cluster.schedule", *arguments, **environment)

    def rendered(self, **options: Any) -> dict[tuple[str, str], dict[str, Any]]:
        """Render the manifests, and return them keyed by kind and namespace."""
        self.run(**{"kubernetes_output": str(self.directory), **options}).ok()
        return manifests_in(self.directory)

    def mounted(self, manifests: Mapping[tuple[str, str], dict[str, Any]]) -> dict[tuple[str, str], dict[str, Any]]:
        """Return the ConfigMap and the user-created Secret that the pod mounts, keyed by kind and name."""
        data = {key: base64.b64encode(value.encode()).decode() for key, value in self.options["secrets"].items()}
        return {("ConfigMap", NAME): manifests["ConfigMap", NAMESPACE], ("Secret", NAME): {"data": data}}


def manifests_in(directory: Path) -> dict[tuple[str, str], dict[str, Any]]:
    found = [yaml.safe_load(file.read_text()) for file in directory.glob("*.yml")]
    return {(body["kind"], body["metadata"]["namespace"]): body for body in found}


def connection(api: KubeApi) -> dict[str, Any]:
    """Return the role options that connect to this API."""
    return {f"kubernetes_{key}": value for key, value in api.auth.items()}


def reported(schedule: str, problem: str, host: str, run: Run) -> bool:
    """Assert that the role reported the problem on this host, and return True."""
    results = [line["result"] for line in run.results if line["host"] == host]
    texts = [one.get("msg") for result in results for one in (result, *result.get("results", ()))]
    messages = [" ".join(str(message).split()) for message in texts]
    assert any(f"schedule '{schedule}': {problem}" in message for message in messages), json.dumps(messages, indent=1)
    return True
