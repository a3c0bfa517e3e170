# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults of the Kubernetes API as a source."""

from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.faults.scene import (
    RUNS_PER_FAULT,
    FaultSetup,
    Row,
    five_node_mesh,
    options,
    refusal_reasons,
    run_after_healthy_poll,
)
from tests.harness.erlang.beam import BASENAME, Beam, beams
from tests.harness.kubernetes import objects
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.loopback import free_port

LABELS = {"app": "chat"}


class KubeScene:
    """A mesh with an API double that lists each node as a pod, in one EndpointSlice and in one Endpoints object."""

    def __init__(self, scene_: FaultSetup, api: KubeDouble) -> None:
        self.scene = scene_
        self.api = api
        numbers = range(len(self.nodes))
        where: dict[str, Any] = {"namespace": api.namespace, "labels": LABELS}
        pods = [objects.pod(f"chat-{number}", self.nodes[number].address, **where) for number in numbers]
        slice_ = objects.endpoint_slice("chat", map(self.endpoint, numbers), service="chat", **where)
        endpoints = objects.endpoints("chat", map(self.address, numbers), **where)
        service = objects.service("chat", selector=LABELS, **where)
        api.load([*pods, slice_, endpoints, service])
        self.use_lookup("pods")

    @property
    def nodes(self) -> list[Beam]:
        return self.scene.nodes

    def endpoint(self, number: int, **more: Any) -> dict[str, Any]:
        return self.api.endpoint(self.nodes[number].address, f"chat-{number}", **more)

    def address(self, number: int) -> dict[str, Any]:
        return self.api.address(self.nodes[number].address, f"chat-{number}")

    def use_lookup(self, lookup: str, **config: Any) -> None:
        self.scene.topology["config"] = {
            "node_basename": BASENAME,
            "lookup": lookup,
            "selector": "app=chat",
            "namespace": self.api.namespace,
            "timeout": 3,
            **self.api.auth,
            **config,
        }

    @contextmanager
    def fault(self, name: str, **more: Any) -> Generator[None]:
        """Like :meth:`FaultSetup.fault`, and also assert that each run requested the configured resource."""
        before = len(self.api.requests)
        with self.scene.fault(name, **more):
            yield
        lookup = self.scene.topology["config"]["lookup"].replace("_", "")
        requested = [request.path.rpartition("/")[2] for request in self.api.requests[before:]]
        assert requested.count(lookup) >= RUNS_PER_FAULT, requested

    def states(self) -> dict[str, str]:
        """Return each node's state as the source reports it now."""
        return {node.name: node.state for node in discover(parse_source(self.scene.topology)).nodes}

    def addresses(self) -> list[dict[str, Any]]:
        """Return the addresses in the Endpoints object."""
        (endpoints,) = self.api.write("GET", "endpoints", None)["items"]
        return [address for subset in endpoints["subsets"] for address in subset["addresses"]]

    def phases(self) -> dict[str, str]:
        return {pod["metadata"]["name"]: pod["status"]["phase"] for pod in self.api.write("GET", "pods", None)["items"]}


@pytest.fixture(scope="module")
def mesh(rows: list[Row]) -> Iterator[FaultSetup]:
    with five_node_mesh(rows, "Kubernetes", "kubernetes") as scene_:
        yield scene_


@pytest.fixture
def five(mesh: FaultSetup) -> Iterator[KubeScene]:
    with kube_api() as api:
        yield KubeScene(mesh, api)
    with kube_api() as api:
        KubeScene(mesh, api).scene.assert_heals()


def use_small_pages(five: KubeScene) -> None:
    five.use_lookup("pods", page_size=2)


def fail_second_page(five: KubeScene, code: int) -> None:
    """Make the second page of the pod list fail with this HTTP status."""
    use_small_pages(five)
    five.api.fail(code, page=2)


NULL_ITEMS = b'{"kind": "PodList", "metadata": {}, "items": null}'
WRONG_KIND = b'{"kind": "NodeList", "metadata": {}, "items": []}'
API_FAULTS: dict[str, tuple[Callable[[KubeScene], None], str]] = {
    "401": (lambda five: five.api.fail(401), "answered 401"),
    "403": (lambda five: five.api.fail(403), "answered 403"),
    "403 with an HTML page": (
        lambda five: five.api.answer(b"<html>no</html>", code=403, content_type="text/html"),
        "answered 403: .*text/html",
    ),
    "429": (lambda five: five.api.fail(429, headers={"Retry-After": "30"}), "asks to wait 30 s"),
    "500": (lambda five: five.api.fail(500), "answered 500"),
    "503": (lambda five: five.api.fail(503), "answered 503"),
    "hang": (lambda five: five.api.hang(), "no complete response within 3 s"),
    "connection closed in the body": (lambda five: five.api.hang_up(), "connection lost"),
    "malformed JSON": (lambda five: five.api.answer(b'{"kind": "PodList", "items": ['), "JSON"),
    "empty body": (lambda five: five.api.answer(b""), "JSON"),
    "a proxy's page": (lambda five: five.api.answer(b"<html>sign in</html>", content_type="text/html"), "text/html"),
    "null items": (lambda five: five.api.answer(NULL_ITEMS), "items"),
    "wrong kind": (lambda five: five.api.answer(WRONG_KIND), "NodeList"),
    "second page failing": (lambda five: fail_second_page(five, 500), "answered 500"),
    "continue token always expired (410)": (
        lambda five: fail_second_page(five, 410),
        "410",
    ),
}


@pytest.mark.parametrize("name", API_FAULTS)
def test_api_fault_fails_the_discovery(five: KubeScene, name: str) -> None:
    inject, pattern = API_FAULTS[name]
    with five.fault(name):
        inject(five)
    five.scene.assert_failed(pattern)
    assert len(five.api.faulted) >= RUNS_PER_FAULT


def test_deleted_service_fails_the_discovery(five: KubeScene) -> None:
    with five.fault("Service and its slices deleted"):
        five.use_lookup("endpoint_slices", service_name="gone")
    five.scene.assert_failed("gone")


def test_refused_connection_fails_the_discovery(five: KubeScene) -> None:
    with five.scene.fault("connection refused"):
        five.use_lookup("pods", host=f"https://127.0.0.1:{free_port('127.0.0.1')}")
    five.scene.assert_failed("Connection refused")


def test_list_request_starts_over_if_its_continue_token_expires_once(five: KubeScene) -> None:
    with five.fault("continue token expired once (410)"):
        use_small_pages(five)
        five.api.fail(410, page=2, times=1)
    assert len(five.api.faulted) == 1
    assert all(result["converged"] for result in five.scene.results)


def test_empty_pod_list_disconnects_no_node(five: KubeScene) -> None:
    def remove_pods() -> None:
        for number in range(5):
            five.api.remove_pod(f"chat-{number}")

    with five.fault("200 with no items", rounds=0):
        five.scene.results += run_after_healthy_poll(five.scene.topology, "false", remove_pods)
    assert refusal_reasons(five.scene.results[-1]) == {"empty"}
    assert [result["desired"] for result in five.scene.results] == [[]] * RUNS_PER_FAULT


def test_endpoints_over_capacity_make_the_discovery_partial(five: KubeScene) -> None:
    with five.fault("Endpoints over capacity: truncated, 2 of 5 addresses missing"):
        five.api.remove_endpoints("chat")
        five.api.add_endpoints("big", map(five.address, range(3)), over_capacity=True, labels=LABELS)
        five.use_lookup("endpoints")
    assert {(result["status"], len(result["desired"])) for result in five.scene.results} == {("partial", 3)}


@pytest.mark.parametrize("gone", [2, 3])
def test_max_prune_refuses_the_prunes_when_many_endpoints_disappear(five: KubeScene, gone: int) -> None:
    with five.fault(f"{gone} of 5 addresses gone (above max_prune)"):
        five.api.set_slice("chat", [five.endpoint(number) for number in range(5 - gone)])
        five.use_lookup("endpoint_slices")
    assert {refused["reason"] for refused in five.scene.results[-1]["refused"]} == {"max_prune"}
    assert all(len(result["desired"]) == 5 - gone for result in five.scene.results)


def test_node_of_a_deleted_pod_is_pruned(five: KubeScene) -> None:
    gone = five.nodes[4]
    with five.fault("1 of 5 pods gone (correctly pruned)", broken=[gone]):
        five.api.remove_pod("chat-4")
    assert not gone.peers()


def test_endpoint_address_without_a_target_ref_is_discovered(five: KubeScene) -> None:
    with five.fault("an address without targetRef"):
        five.api.set_endpoints("chat", [five.api.address(node.address) for node in five.nodes])
        five.use_lookup("endpoints")
    assert all(result["converged"] for result in five.scene.results)
    assert all("targetRef" not in address for address in five.addresses())
    assert len(five.states()) == 5


def test_not_ready_address_keeps_its_links(five: KubeScene) -> None:
    with five.fault("one address moved to notReadyAddresses"):
        five.api.set_endpoints("chat", map(five.address, range(4)), [five.address(4)])
        five.use_lookup("endpoints")
    assert five.states()[five.nodes[4].name] == "not_ready"


def test_pods_that_are_ready_only_with_peers_are_not_whole_until_they_are_included(rows: list[Row]) -> None:
    with beams(3) as nodes, kube_api() as api:
        three = KubeScene(FaultSetup(nodes, options(nodes, "kubernetes"), rows, "Kubernetes"), api)
        with three.fault("no pod is ready until it has peers"):
            api.set_slice("chat", [three.endpoint(number, ready=False) for number in range(3)])
            three.use_lookup("endpoint_slices")
        result = three.scene.results[-1]
        assert (result["verdict"], len(result["islands"]), result["not_ready"]) == ("not_whole", 3, result["desired"])
        assert "config.include_not_ready: true" in rows[-1].message
        three.use_lookup("endpoint_slices", include_not_ready=True)
        three.scene.assert_heals()
        assert (three.scene.results[-1]["verdict"], three.scene.results[-1]["not_ready"]) == ("whole", [])


def test_terminating_endpoint_keeps_its_links(five: KubeScene) -> None:
    with five.fault("one endpoint terminating"):
        endpoints = [five.endpoint(n) for n in range(4)]
        five.api.set_slice("chat", [*endpoints, five.endpoint(4, ready=False, serving=True, terminating=True)])
        five.use_lookup("endpoint_slices")
    assert five.states()[five.nodes[4].name] == "terminating"


def test_node_is_ready_if_a_new_pod_reuses_the_address_of_a_terminating_pod(five: KubeScene) -> None:
    with five.fault("an address taken over by a new pod"):
        new = five.api.endpoint(five.nodes[4].address, "chat-4-new")
        old = five.endpoint(4, ready=False, serving=True, terminating=True)
        five.api.set_slice("chat", [old, *(five.endpoint(n) for n in range(4)), new])
        five.use_lookup("endpoint_slices")
    assert all(result["converged"] for result in five.scene.results)
    assert five.states() == {node.name: "ready" for node in five.nodes}
    (slice_,) = five.api.write("GET", "endpointslices", None)["items"]
    assert [endpoint["addresses"] for endpoint in slice_["endpoints"]].count([five.nodes[4].address]) == 2


def test_running_pod_is_not_pruned_when_its_kubernetes_node_is_deleted(five: KubeScene) -> None:
    """Kubernetes removes the pod from the EndpointSlices, although the member still runs."""
    with five.fault("a Node object deleted while its pods run"):
        five.api.set_slice("chat", [five.endpoint(number) for number in range(4)])
        five.use_lookup("endpoint_slices")
    assert {refused["reason"] for refused in five.scene.results[-1]["refused"]} == {"still_running"}


def test_removal_without_permission_for_the_cross_check_warns_once(five: KubeScene) -> None:
    gone = five.nodes[4]
    with five.fault("1 of 5 pods gone, and no permission to list pods", broken=[gone]):
        five.api.remove_pod("chat-4")
        five.api.set_slice("chat", [five.endpoint(number) for number in range(4)])
        five.api.fail(403, on="/pods")
        five.use_lookup("endpoint_slices")
    warned = [sum("list on services and pods" in text for text in one["warnings"]) for one in five.scene.results]
    assert warned == [1, 0, 0]


@pytest.mark.parametrize("phase", ["Failed", "Succeeded"])
def test_finished_pod_is_ignored(five: KubeScene, phase: str) -> None:
    with five.fault(f"an extra pod that is {phase}"):
        five.api.add_pod("old", five.nodes[0].address, labels=LABELS, phase=phase)
    assert all(result["converged"] for result in five.scene.results)
    assert five.phases()["old"] == phase
    assert len(five.states()) == 5


def test_pod_without_an_address_is_ignored(five: KubeScene) -> None:
    with five.fault("an extra pod without an IP (Pending)"):
        five.api.add_pod("new", labels=LABELS, phase="Pending", ready=False)
    assert all(result["converged"] for result in five.scene.results)
    assert five.phases()["new"] == "Pending"
    assert len(five.states()) == 5


def test_not_ready_pod_keeps_its_links(five: KubeScene) -> None:
    with five.fault("one pod not ready"):
        five.api.set_ready("chat-4", False)
    assert five.states()[five.nodes[4].name] == "not_ready"


def test_terminating_pod_keeps_its_links(five: KubeScene) -> None:
    with five.fault("one pod terminating"):
        five.api.terminate_pod("chat-4")
    assert five.states()[five.nodes[4].name] == "terminating"


def test_unreachable_ipv6_pod_is_reported(five: KubeScene) -> None:
    with five.fault("an extra pod with an unreachable IPv6 address"):
        five.api.add_pod("six", "fe80::6", labels=LABELS)
    assert all(f"{BASENAME}@fe80::6" in result["unreachable_nodes"] for result in five.scene.results)
