# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How strategy ``kubernetes`` uses Services: hints for a wrong selector, and the cross-check for running pods.

Uses the double only: a real cluster keeps slices in step with pods, and has no faults on demand.
"""

import json
from collections.abc import Callable
from typing import Any

import pytest

from tests.harness.kubernetes.double import KubeDouble
from tests.harness.kubernetes.watching import run_discovery

pytestmark = pytest.mark.double("a real cluster keeps no slices that differ from its pods")

LABELS = {"app": "chat"}
LOOKUPS = ("endpoint_slices", "endpoints")
LISTS = [{"apiGroups": ["discovery.k8s.io", ""], "resources": ["endpointslices", "endpoints"], "verbs": ["list"]}]


def allow(api: KubeDouble, *resources: str) -> None:
    api.restrict([*LISTS, {"apiGroups": [""], "resources": list(resources), "verbs": ["list"]}])


@pytest.fixture
def two_of_three(api: KubeDouble) -> KubeDouble:
    """A Service with three pods, whose slices and Endpoints omit one pod because its Node object is gone."""
    api.add_service("chat", selector=LABELS, labels=LABELS)
    for n in range(3):
        api.add_pod(f"chat-{n}", f"10.1.0.{n}", labels=LABELS, hostname=f"chat-{n}")
    listed = range(2)
    endpoints = [api.endpoint(f"10.1.0.{n}", f"chat-{n}", hostname=f"chat-{n}") for n in listed]
    api.add_slice("chat-1", endpoints, service="chat", labels=LABELS)
    api.add_endpoints(
        "chat", [api.address(f"10.1.0.{n}", f"chat-{n}", hostname=f"chat-{n}") for n in listed], labels=LABELS
    )
    return api


class TestNothingIsSelected:
    @pytest.mark.parametrize("lookup", LOOKUPS)
    def test_selector_matching_pods_but_no_endpoints_fails_and_suggests_service_names(
        self, api: KubeDouble, lookup: str
    ) -> None:
        for name in ("chat", "chat-http"):
            api.add_service(name, selector=LABELS)
            api.add_slice(name, [api.endpoint("10.1.0.1", "chat-0")], service=name)
            api.add_endpoints(name, [api.address("10.1.0.1", "chat-0")])
        api.add_service("web", selector={"app": "web"})
        api.add_service("by-hand")
        api.add_pod("chat-0", "10.1.0.1", labels={**LABELS, "tier": "a"})
        found = run_discovery(api, lookup=lookup, selector="app=chat")
        (reason,) = found.reasons
        assert (found.status, found.nodes) == ("failed", ())
        assert "config.selector 'app=chat'" in reason
        assert "labels of the Service" in reason
        assert "Service 'chat' or 'chat-http', which you can set as config.service_name" in reason
        assert run_discovery(api, lookup=lookup, service_name="chat").names == {"chat@10.1.0.1"}

    def test_no_service_is_suggested_if_listing_services_or_pods_fails(self, api: KubeDouble) -> None:
        api.add_service("chat", selector=LABELS)
        api.add_pod("chat-0", "10.1.0.1", labels=LABELS)
        faults: tuple[Callable[[], object], ...] = (
            lambda: allow(api, "pods"),
            lambda: allow(api, "services"),
            lambda: api.fail(500, on="/services"),
            lambda: api.hang_up(on="/pods"),
            lambda: api.answer(b'{"kind": "ServiceList", "metadata": {}, "items": [1]}', on="/services"),
            lambda: api.answer(b'{"kind": "PodList", "metadata": {}, "items": [1]}', on="/pods"),
        )
        for fault in faults:
            fault()
            (reason,) = run_discovery(api, selector="app=chat").reasons
            assert reason.endswith("config.lookup to 'pods'")
            api.heal()
            api.restrict(None)

    def test_service_suggestion_reads_only_the_first_page_of_each_list(self, api: KubeDouble) -> None:
        for n in range(5):
            api.add_service(f"chat-{n}", selector=LABELS)
            api.add_pod(f"chat-{n}", f"10.1.0.{n}", labels=LABELS)
        (reason,) = run_discovery(api, selector="app=chat", page_size=4).reasons
        assert "'chat-0' or 'chat-1' or 'chat-2' or 1 more" in reason
        assert len(api.requests) == 3

    @pytest.mark.parametrize("lookup", LOOKUPS)
    def test_service_without_endpoints_is_discovered_successfully_with_no_nodes(
        self, api: KubeDouble, lookup: str
    ) -> None:
        api.add_slice("chat-1", [], service="chat", labels=LABELS)
        api.add_endpoints("chat", labels=LABELS)
        found = run_discovery(api, lookup=lookup, selector="app=chat")
        assert (found.status, found.nodes) == ("complete", ())

    @pytest.mark.parametrize("lookup", LOOKUPS)
    def test_namespace_without_matching_objects_fails_the_discovery(self, api: KubeDouble, lookup: str) -> None:
        cases: tuple[tuple[dict[str, Any], str], ...] = (
            ({}, "namespace 'prod' has no {}; check the namespace's name"),
            ({"field_selector": "metadata.name=x"}, "{} that config.field_selector 'metadata.name=x' selects"),
            ({"service_name": "x", "selector": "a=b"}, "{} of a Service 'x' (config.service_name)"),
        )
        for config, text in cases:
            found = run_discovery(api, lookup=lookup, **config)
            assert found.status == "failed"
            assert text.format(lookup.replace("_", "")) in found.reasons[0]

    def test_one_empty_namespace_of_several_makes_the_discovery_partial(self, two_of_three: KubeDouble) -> None:
        found = run_discovery(two_of_three, selector="app=chat", namespaces=["prod", "other"])
        assert (found.status, len(found.nodes), len(found.reasons)) == ("partial", 2, 1)
        assert found.reasons[0].startswith("namespace 'other' has no ")

    def test_pod_discovery_succeeds_with_no_nodes_if_no_pod_matches(self, api: KubeDouble) -> None:
        found = run_discovery(api, lookup="pods", selector="app=chat")
        assert (found.status, found.nodes) == ("complete", ())


class TestRunningPodCrossCheck:
    """The cross-check runs only in the polls that confirm a prune."""

    @pytest.mark.parametrize("lookup", LOOKUPS)
    def test_running_pod_missing_from_the_endpoints_is_reported_as_still_running(
        self, two_of_three: KubeDouble, lookup: str
    ) -> None:
        names = {
            "ip": "chat@10.1.0.2",
            "dns": "chat@10-1-0-2.prod.pod.cluster.local",
            "hostname": "chat@chat-2.chat.prod.svc.cluster.local",
        }
        ways: tuple[dict[str, Any], ...] = ({}, {"service_name": "chat"}, {"selector": "app=chat"})
        for mode, name in names.items():
            for config in ways:
                assert run_discovery(two_of_three, lookup=lookup, mode=mode, **config).still_running == frozenset()
                found = run_discovery(two_of_three, 1, lookup=lookup, mode=mode, **config)
                assert (found.status, len(found.nodes), found.still_running) == ("complete", 2, {name})

    @pytest.mark.parametrize(
        "change",
        [
            lambda api: api.set_ready("chat-2", False),
            lambda api: api.terminate_pod("chat-2"),
            lambda api: api.remove_pod("chat-2"),
            lambda api: api.write("PATCH", "pods", None, "chat-2/status", {"status": {"phase": "Failed"}}),
            lambda api: api.write("PATCH", "pods", None, "chat-2/status", {"status": {"podIP": None, "podIPs": []}}),
            # quarantined: the Service no longer selects the pod
            lambda api: api.write("PATCH", "pods", None, "chat-2", {"metadata": {"labels": {"app": "none"}}}),
        ],
    )
    def test_pod_missing_from_the_endpoints_is_ignored_unless_it_is_running_ready_and_selected(
        self, two_of_three: KubeDouble, change: Any
    ) -> None:
        change(two_of_three)
        found = run_discovery(two_of_three, 1)
        assert (found.status, found.still_running) == ("complete", frozenset())

    def test_pending_pod_missing_from_the_endpoints_is_reported_in_hostname_mode(
        self, two_of_three: KubeDouble
    ) -> None:
        """A StatefulSet pod that cannot be scheduled keeps its name and its data."""
        waiting: dict[str, Any] = {"phase": "Pending", "podIP": None, "podIPs": [], "conditions": []}
        two_of_three.write("PATCH", "pods", None, "chat-2/status", {"status": waiting})
        name = "chat@chat-2.chat.prod.svc.cluster.local"
        assert run_discovery(two_of_three, 1, mode="hostname").still_running == {name}
        assert run_discovery(two_of_three, 1, mode="ip").still_running == frozenset()
        two_of_three.terminate_pod("chat-2")
        assert run_discovery(two_of_three, 1, mode="hostname").still_running == frozenset()

    def test_check_for_pods_missing_from_the_endpoints_is_skipped_without_rbac_permission(
        self, two_of_three: KubeDouble
    ) -> None:
        for rights in (("services",), ("pods",), ()):
            allow(two_of_three, *rights)
            found = run_discovery(two_of_three, 1)
            assert (found.status, found.reasons, found.still_running) == ("complete", (), frozenset())
            (note,) = found.notes
            assert f"services or pods in namespace {two_of_three.namespace}" in note
        allow(two_of_three, "services", "pods")
        assert run_discovery(two_of_three, 1).notes == ()
        assert run_discovery(two_of_three, 1).still_running == {"chat@10.1.0.2"}

    @pytest.mark.parametrize("on", ["/services", "/pods"])
    def test_failed_check_for_pods_missing_from_the_endpoints_makes_the_discovery_partial(
        self, two_of_three: KubeDouble, on: str
    ) -> None:
        kind = {"/services": "ServiceList", "/pods": "PodList"}[on]
        faults: tuple[Callable[[], object], ...] = (
            lambda: two_of_three.fail(503, on=on),
            lambda: two_of_three.hang(on=on),
            lambda: two_of_three.hang_up(on=on),
            lambda: two_of_three.answer(b"<html>", on=on),
            lambda: two_of_three.answer(json.dumps({"kind": kind, "metadata": {}, "items": [7]}).encode(), on=on),
        )
        for fault in faults:
            fault()
            found = run_discovery(two_of_three, 1, timeout=2)
            assert (found.status, len(found.nodes), found.still_running) == ("partial", 2, frozenset())
            assert "to prune are gone: " in found.reasons[0]
            assert run_discovery(two_of_three).status == "complete"
            two_of_three.heal()

    def test_service_without_a_selector_is_not_checked_for_missing_pods(self, api: KubeDouble) -> None:
        api.add_service("chat", labels=LABELS)
        api.add_pod("chat-2", "10.1.0.2", labels=LABELS)
        api.add_slice("chat-1", [api.endpoint("10.1.0.1")], service="chat")
        assert run_discovery(api, 1).still_running == frozenset()
        assert not any(request.path.endswith("/pods") for request in api.requests)

    def test_still_running_pod_is_named_from_the_basename_label_of_its_service(self, two_of_three: KubeDouble) -> None:
        config = {"node_basename": None, "node_basename_label": "app"}
        found = run_discovery(two_of_three, 1, **config)
        assert (found.names, found.still_running) == ({"chat@10.1.0.0", "chat@10.1.0.1"}, {"chat@10.1.0.2"})

    @pytest.mark.parametrize(("family", "ip"), [("IPv4", "10.1.0.1"), ("IPv6", "fd00:10::1")])
    def test_dual_stack_pod_is_named_by_the_ip_family_of_its_service(
        self, api: KubeDouble, family: str, ip: str
    ) -> None:
        api.add_service("chat", selector=LABELS, families=[family])
        api.add_pod("chat-0", "10.1.0.1", ips=["10.1.0.1", "FD00:10:0::1"], labels=LABELS)
        api.add_slice("chat-1", [], service="chat", family=family)
        assert run_discovery(api, 1).still_running == {f"chat@{ip}"}
        api.set_slice("chat-1", [api.endpoint(ip, "chat-0")])
        assert run_discovery(api, 1).still_running == frozenset()

    def test_dual_stack_pod_missing_from_the_ipv4_slice_is_reported_as_still_running(self, api: KubeDouble) -> None:
        api.add_service("chat", selector=LABELS, families=["IPv4", "IPv6"])
        api.add_pod("chat-0", "10.1.0.1", ips=["10.1.0.1", "fd00:10::1"], labels=LABELS)
        api.add_slice("chat-4", [api.endpoint("10.1.0.1", "chat-0")], service="chat", family="IPv4")
        api.add_slice("chat-6", [api.endpoint("fd00:10::1", "chat-0")], service="chat", family="IPv6")
        found = run_discovery(api, 1)
        assert (found.names, found.still_running) == ({"chat@10.1.0.1"}, frozenset())
        api.set_slice("chat-4", [])
        found = run_discovery(api, 1)
        assert (found.names, found.still_running) == ({"chat@fd00:10::1"}, {"chat@10.1.0.1"})

    def test_check_for_missing_pods_is_skipped_when_pods_are_listed_directly(self, two_of_three: KubeDouble) -> None:
        found = run_discovery(two_of_three, 1, lookup="pods")
        assert (len(found.nodes), found.still_running) == (3, frozenset())
        assert {request.path.rsplit("/", 1)[-1] for request in two_of_three.requests} == {"pods"}


def test_pod_lookup_by_service_needs_the_right_to_list_services(two_of_three: KubeDouble) -> None:
    allow(two_of_three, "pods")
    found = run_discovery(two_of_three, lookup="pods", service_name="chat")
    assert (found.status, "Grant the account the verb list on services" in found.reasons[0]) == ("failed", True)
    only_named = run_discovery(two_of_three, lookup="pods", service_name="chat", selector="app=chat", mode="hostname")
    assert (only_named.status, len(only_named.nodes)) == ("complete", 3)
    allow(two_of_three, "pods", "services")
    assert len(run_discovery(two_of_three, lookup="pods", service_name="chat").nodes) == 3
