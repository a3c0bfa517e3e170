# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that run the pod from the role ``schedule`` with its own command, user and files, on real nodes.

The API double acts as the API server, and grants only the permissions of the rendered Role.
"""

from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import BASENAME, COOKIE, Beam, beams, is_whole
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.kubernetes.kubelet import on_loopback
from tests.harness.kubernetes.pod import container
from tests.harness.loopback import loopback_addresses
from tests.harness.report.output import read_report
from tests.harness.schedule.kubernetes import NAMESPACE, Schedule
from tests.harness.schedule.project import OPTIONS, project_files, write_project

pytestmark = pytest.mark.double("the pods have loopback addresses, which a real cluster rejects in endpoints")

LOOKUPS = ("endpoint_slices", "endpoints", "pods")


@pytest.fixture
def ansible(tmp_path_factory: pytest.TempPathFactory) -> Ansible:
    # Use a short name, because Ansible creates a socket in it and socket paths are limited in length.
    return Ansible(tmp_path_factory.mktemp("home"))


@contextmanager
def pods(nodes: list[Beam]) -> Generator[KubeDouble]:
    with kube_api() as api:
        for index, node in enumerate(nodes):
            api.add_pod(f"app-{index}", node.address, labels={"app": "app"})
        api.add_endpoints("app", [api.address(node.address) for node in nodes])
        api.add_slice("app", [api.endpoint(node.address) for node in nodes], service="app")
        yield api


def topology(api: KubeDouble, node: Beam, **config: Any) -> dict[str, Any]:
    return {
        "memory": False,  # the double stores no state; tests/guides runs a pod against a real API server
        "strategy": "kubernetes",
        "config": {"namespace": api.namespace, "node_basename": BASENAME, **config},
        "driver_config": {"port": node.port, "cookie_file": "{{ lookup('ansible.builtin.env', 'APP_COOKIE_FILE') }}"},
    }


def output_of_a_job(schedule: Schedule, api: KubeDouble, directory: Path) -> str:
    """Run the CronJob's pod with only its Role's permissions, and return the output of the successful run."""
    manifests = schedule.rendered()
    pod = manifests["CronJob", NAMESPACE]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    api.restrict(manifests["Role", api.namespace]["rules"])
    with container(pod, schedule.mounted(manifests), api, NAMESPACE, directory) as running:
        return running.ends(120)


def ansible_config_in(
    pod: dict[str, Any], mounted: dict[tuple[str, str], Any], api: KubeDouble, directory: Path
) -> str:
    """Return the non-default Ansible settings inside the pod, with their origins."""
    (main,) = pod["containers"]
    config_pod = {**pod, "containers": [{**main, "command": ["ansible-config", "dump", "--only-changed"]}]}
    with container(config_pod, mounted, api, NAMESPACE, directory) as running:
        return running.ends(120)


@pytest.mark.long
def test_cronjob_pod_heals_the_cluster(ansible: Ansible, tmp_path: Path) -> None:
    with beams(3) as nodes, pods(nodes) as api:
        schedule = Schedule(ansible, secrets={"APP_COOKIE": COOKIE})
        # Use every lookup in one run, so that the Role must cover all of them.
        schedule.topologies({lookup: topology(api, nodes[0], lookup=lookup) for lookup in LOOKUPS})
        output = output_of_a_job(schedule, api, tmp_path / "pod")
        assert is_whole(nodes), output
        assert "failed=0" in output
        assert "[WARNING]" not in output
        assert {(request.method, request.path) for request in api.requests} == {
            ("GET", f"/apis/discovery.k8s.io/v1/namespaces/{api.namespace}/endpointslices"),
            ("GET", f"/api/v1/namespaces/{api.namespace}/endpoints"),
            ("GET", f"/api/v1/namespaces/{api.namespace}/pods"),
        }
        assert COOKIE not in output


@pytest.mark.long
def test_deployment_pod_keeps_healing_until_it_is_stopped(ansible: Ansible, tmp_path: Path) -> None:
    with beams(3) as nodes, pods(nodes) as api:
        schedule = Schedule(
            ansible, secrets={"APP_COOKIE": COOKIE}, loop=True, watch=True, interval=30, kubernetes_user=54321
        )
        schedule.topologies({"app": topology(api, nodes[0])})
        manifests = schedule.rendered()
        api.restrict(manifests["Role", api.namespace]["rules"])
        api.set_slice("app", [api.endpoint(node.address) for node in nodes[:2]])
        pod, mounted = manifests["Deployment", NAMESPACE]["spec"]["template"]["spec"], schedule.mounted(manifests)
        assert "/inventories/ansible.cfg) = 0.1" in ansible_config_in(pod, mounted, api, tmp_path / "config")
        with container(pod, mounted, api, NAMESPACE, tmp_path / "pod") as running:
            running.until(lambda: is_whole(nodes[:2]), 120, "a mesh of two")
            api.set_slice("app", [api.endpoint(node.address) for node in nodes])
            running.until(lambda: is_whole(nodes), 120, "a mesh of three")
            output = running.stop(60)
        assert is_whole(nodes), output


@pytest.mark.long
def test_kubernetes_job_heals_the_cluster_through_port_forwarding(ansible: Ansible, tmp_path: Path) -> None:
    with beams(2) as nodes, pods(nodes) as api:
        for index, node in enumerate(nodes):
            api.forward(f"app-{index}", on_loopback(node.address))
        schedule = Schedule(ansible, secrets={"APP_COOKIE": COOKIE})
        wanted = topology(api, nodes[0], lookup="pods")
        wanted["driver_config"]["transport"] = "port_forward"
        schedule.topologies({"app": wanted})
        output = output_of_a_job(schedule, api, tmp_path / "pod")
        assert is_whole(nodes), output
        assert any(request.path.endswith("/portforward") for request in api.requests), output


@pytest.mark.long
def test_pod_sees_the_project_in_its_layout(ansible: Ansible, tmp_path: Path) -> None:
    nodes = [SimpleNamespace(address=one, name=f"app@{one}", port=1) for one in loopback_addresses(3)]  # none runs
    write_project(ansible.home, project_files(nodes))
    schedule = Schedule(ansible, **OPTIONS)
    manifests = schedule.rendered()
    pod = manifests["CronJob", NAMESPACE]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    pod["containers"][0]["command"] += ["-e", "topology_memory=false"]
    with kube_api() as api, container(pod, schedule.mounted(manifests), api, NAMESPACE, tmp_path / "pod") as running:
        assert running.process.wait(300) == 2, running.output  # so the Job fails
    for name in ("chat", "web"):  # so the inventory, its Vault file and the program were read
        assert read_report(running.output, name).verdict == "no node answers"
