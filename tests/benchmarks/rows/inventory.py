# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks an inventory of discovered nodes against a static YAML file with the same hosts and variables."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks.api import NAMESPACE, Api, api
from tests.benchmarks.commands import Commands
from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.kubernetes.kubeconfig import write_kubeconfig

_STATIC = "the same hosts in static YAML"


def findings(quick: bool) -> Iterator[Finding]:
    for count in [100] if quick else [500, 1000, 5000]:
        with api(count) as server, TemporaryDirectory() as home:
            commands = Commands(Path(home))
            file = {
                "plugin": "selfheal.cluster.nodes",
                "topologies": {
                    "chat": {
                        "strategy": "kubernetes",
                        "config": {"namespace": NAMESPACE, "node_basename": "chat", **server.auth},
                    }
                },
            }
            cache = {
                "cache": True,
                "cache_plugin": "ansible.builtin.jsonfile",
                "cache_connection": str(Path(home) / "cache"),
            }
            ours = commands.write("ours.cluster.yml", file)
            cached = commands.write("cached.cluster.yml", {**file, **cache})
            static = commands.write("static.yml", commands.run("ansible-inventory", "-i", ours, "--list", "--yaml"))
            commands.run("ansible-inventory", "-i", cached, "--list")
            before = server.requests()
            commands.run("ansible-inventory", "-i", cached, "--list")
            requests = server.requests() - before
            sources = {"selfheal.cluster.nodes": ours, "the same, from a warm cache": cached, _STATIC: static}
            ways = {
                name: partial(commands.run, "ansible-inventory", "-i", path, "--list") for name, path in sources.items()
            }
            goals = {_STATIC: 1.5} if count == 5000 else {}
            yield Finding("Inventory", count, time_alternately(ways, 1 if quick else 5), goals=goals)
            yield Finding("Inventory with pod_hosts", count, _time_pod_hosts(commands, server, quick), goals=goals)
            yield Finding(
                "Inventory: requests with a warm cache",
                count,
                {"selfheal.cluster.nodes": [float(requests)]},
                unit="requests",
                at_most=0,
            )


def _time_pod_hosts(commands: Commands, server: Api, quick: bool) -> dict[str, list[float]]:
    kubeconfig, auth = commands.home / "kubeconfig", server.auth
    write_kubeconfig(kubeconfig, auth["host"], auth["ca_cert"], {"token": auth["api_key"]}, NAMESPACE)
    topologies = {"chat": {"strategy": "kubernetes", "config": {"kubeconfig": str(kubeconfig)}}}
    file = {"plugin": "selfheal.cluster.nodes", "pod_hosts": True, "topologies": topologies}
    ours = commands.write("pods.cluster.yml", file)
    listed = commands.run("ansible-inventory", "-i", ours, "--list", "--yaml")
    assert "ansible_kubectl_pod" in listed
    sources = {"selfheal.cluster.nodes": ours, _STATIC: commands.write("pods.yml", listed)}
    ways = {name: partial(commands.run, "ansible-inventory", "-i", path, "--list") for name, path in sources.items()}
    # With 5,000 pods, the static file takes over a minute.
    return time_alternately(ways, 1 if quick else 3, warm_up=False)
