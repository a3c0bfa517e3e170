# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks the playbook ``converge`` with its state in a real Kubernetes API server against a state directory."""

import os
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks.commands import Commands, static
from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.erlang.beam import beams, join
from tests.harness.kubernetes.double import any_kube_api

_DIRECTORY = "a state directory"
_TENTH = "a tenth of the topologies"


def findings(quick: bool) -> Iterator[Finding]:
    assert "TEST_KUBECONFIG" in os.environ, "run this benchmark with scripts/with-kubernetes"
    with TemporaryDirectory() as directory, beams(5) as nodes, any_kube_api() as api, api.another_namespace() as other:
        join(nodes)
        commands = Commands(Path(directory))

        def converge(count: int, memory: str) -> Callable[[], str]:
            topologies = {f"chat{number}": static(nodes) for number in range(count)}
            content = {"plugin": "selfheal.cluster.nodes", "discover": False, "topologies": topologies}
            arguments = "-i", commands.write(f"of{count}.cluster.yml", content), "selfheal.cluster.converge"
            environment = {"SELFHEAL_CLUSTER_MEMORY": memory, "KUBECONFIG": os.environ["TEST_KUBECONFIG"]}
            return partial(commands.run, "ansible-playbook", *arguments, **environment)

        count = 2 if quick else 100
        in_api = converge(count, f"kubernetes://{api.namespace}")
        values = time_alternately({"converge": in_api, _DIRECTORY: converge(count, directory)}, 1 if quick else 5)
        assert len(api.write("GET", "configmaps", api.namespace)["items"]) >= count
        yield Finding("Converge a fleet, state in Kubernetes", count, values, goals={_DIRECTORY: 1.25})

        ways = {"converge": converge(10 * count, f"kubernetes://{other}"), _TENTH: in_api}
        values = time_alternately(ways, 1, warm_up=False)
        yield Finding("Converge a large fleet, state in Kubernetes", 10 * count, values, goals={_TENTH: 12.3})
