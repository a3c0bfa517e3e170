# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubernetes strategy against an API server: the double, or the real cluster that TEST_KUBECONFIG names."""

from collections.abc import Iterator

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.harness.kubernetes.api import KubeApi
from tests.harness.kubernetes.double import any_kube_api
from tests.harness.kubernetes.watching import params_of, run_discovery, watching


@pytest.fixture
def api() -> Iterator[KubeApi]:
    with any_kube_api() as api:
        yield api


def states(discovery: Discovery) -> dict[str, str]:
    return {node.name: node.state for node in discovery.nodes}


def test_endpoint_slices_list_ready_not_ready_and_terminating_pods(api: KubeApi) -> None:
    api.add_slice(
        "chat-1",
        [
            api.endpoint("10.1.0.1", "chat-0"),
            api.endpoint("10.1.0.2", "chat-1", ready=False),
            api.endpoint("10.1.0.3", "chat-2", ready=False, serving=True, terminating=True),
        ],
        service="chat",
    )
    api.add_slice("chat-2", [api.endpoint("10.1.0.4", "chat-3", ready=None)], service="chat")
    api.add_slice("web-1", [api.endpoint("10.1.0.9", "web-0")], service="web")
    found = run_discovery(api, service_name="chat")
    assert (found.status, found.reasons) == ("complete", ())
    assert states(found) == {
        "chat@10.1.0.1": "ready",
        "chat@10.1.0.2": "not_ready",
        "chat@10.1.0.3": "terminating",
        "chat@10.1.0.4": "ready",
    }


def test_dual_stack_service_gives_one_node_per_pod(api: KubeApi) -> None:
    api.add_slice("a-v6", [api.endpoint("fd00:10::1", "chat-0")], service="chat", family="IPv6")
    api.add_slice("b-v4", [api.endpoint("10.1.0.1", "chat-0")], service="chat")
    found = run_discovery(api, service_name="chat", page_size=1)
    assert [(node.name, node.address) for node in found.nodes] == [("chat@10.1.0.1", "10.1.0.1")]


def test_ipv6_only_service_is_discovered(api: KubeApi) -> None:
    api.add_slice("chat-v6", [api.endpoint("fd00:10:244::5", "chat-0")], service="chat", family="IPv6")
    assert run_discovery(api).names == {"chat@fd00:10:244::5"}
    assert run_discovery(api, mode="dns").names == {f"chat@fd00-10-244--5.{api.namespace}.pod.cluster.local"}


@pytest.mark.parametrize("lookup", ["endpoint_slices", "endpoints", "pods"])
def test_node_names_follow_the_configured_naming_mode(api: KubeApi, lookup: str) -> None:
    api.add_pod("chat-0", "10.1.0.1", hostname="chat-0", labels={"app": "chat"})
    api.add_slice("chat-1", [api.endpoint("10.1.0.1", "chat-0", hostname="chat-0")], service="chat")
    api.add_endpoints("chat", [api.address("10.1.0.1", "chat-0", hostname="chat-0")])
    api.add_service("chat", selector={"app": "chat"})
    names = {
        mode: run_discovery(api, lookup=lookup, mode=mode, service_name="chat", cluster_domain=domain).names
        for mode, domain in (("ip", None), ("dns", "example.net"), ("hostname", "example.net"))
    }
    assert names == {
        "ip": {"chat@10.1.0.1"},
        "dns": {f"chat@10-1-0-1.{api.namespace}.pod.example.net"},
        "hostname": {f"chat@chat-0.chat.{api.namespace}.svc.example.net"},
    }


def test_endpoints_lookup_reports_nodes_as_ready_or_not_ready(api: KubeApi) -> None:
    api.add_endpoints("chat", [api.address("10.1.0.1", "chat-0")], [api.address("10.1.0.2", "chat-1")])
    api.add_endpoints("web", [api.address("10.1.0.9")])
    found = run_discovery(api, lookup="endpoints", service_name="chat")
    assert found.status == "complete"
    assert states(found) == {"chat@10.1.0.1": "ready", "chat@10.1.0.2": "not_ready"}


def test_truncated_endpoints_make_the_discovery_partial(api: KubeApi) -> None:
    api.add_endpoints("chat", [api.address("10.1.0.1", "chat-0")], over_capacity=True)
    found = run_discovery(api, lookup="endpoints", service_name="chat")
    assert (found.status, found.names) == ("partial", {"chat@10.1.0.1"})
    assert "truncated" in found.reasons[0]
    assert f"{api.namespace}/chat" in found.reasons[0]


def test_pod_status_determines_the_node_state(api: KubeApi) -> None:
    api.add_pod("ready", "10.1.0.1")
    api.add_pod("starting", "10.1.0.2", ready=False)
    api.add_pod("leaving", "10.1.0.3", terminating=True)
    api.add_pod("pending", phase="Pending")
    api.add_pod("failed", "10.1.0.5", phase="Failed")
    api.add_pod("done", "10.1.0.6", phase="Succeeded")
    found = run_discovery(api, lookup="pods")
    assert found.status == "complete"
    assert states(found) == {
        "chat@10.1.0.1": "ready",
        "chat@10.1.0.2": "not_ready",
        "chat@10.1.0.3": "terminating",
    }


def test_dual_stack_pod_is_named_after_its_primary_address(api: KubeApi) -> None:
    api.add_pod("chat-0", "10.1.0.1", ips=["10.1.0.1", "fd00:10::1"])
    assert run_discovery(api, lookup="pods").names == {"chat@10.1.0.1"}


def test_pod_in_the_network_of_its_host_is_marked(api: KubeApi) -> None:
    api.add_pod("chat-0", "10.1.0.1", labels={"app": "chat"}, host_network=True)
    (node,) = run_discovery(api, lookup="pods").nodes
    assert node.attributes["host_network"] is True


def test_discovered_node_has_the_metadata_of_its_pod_as_attributes(api: KubeApi) -> None:
    labels = {"app": "chat", "topology.kubernetes.io/zone": "z1"}
    api.add_pod("chat-0", "10.1.0.1", labels=labels, annotations={"note": "{{ 1 + 1 }}"})
    (node,) = run_discovery(api, lookup="pods").nodes
    assert len(node.attributes["pod_uid"]) == 36
    assert {key: value for key, value in node.attributes.items() if key != "pod_uid"} == {
        "pod_name": "chat-0",
        "namespace": api.namespace,
        "k8s_node": None,
        "zone": "z1",
        "hostname": None,
        "service_name": None,
        "ready": True,
        "serving": True,
        "terminating": False,
        "phase": "Running",
        "labels": labels,
        "annotations": {"note": "{{ 1 + 1 }}"},
    }


def test_label_and_field_selectors_filter_pods(api: KubeApi) -> None:
    api.add_pod("chat-0", "10.1.0.1", labels={"app": "chat", "tier": "a"})
    api.add_pod("chat-1", "10.1.0.2", labels={"app": "chat", "tier": "b"})
    api.add_pod("web-0", "10.1.0.3", labels={"app": "web"})
    assert run_discovery(api, lookup="pods", selector="app=chat").names == {"chat@10.1.0.1", "chat@10.1.0.2"}
    assert run_discovery(api, lookup="pods", selector="app in (chat, web),!tier").names == {"chat@10.1.0.3"}
    assert run_discovery(api, lookup="pods", field_selector="metadata.name=chat-1").names == {"chat@10.1.0.2"}
    none = run_discovery(api, lookup="pods", selector="app=nothing")
    assert (none.status, none.nodes) == ("complete", ())


@pytest.mark.parametrize(("option", "value"), [("selector", "app=chat=web"), ("field_selector", "spec.colour=red")])
def test_invalid_selector_is_rejected_with_its_option_and_value(api: KubeApi, option: str, value: str) -> None:
    with pytest.raises(OptionError) as raised:
        run_discovery(api, lookup="pods", **{option: value})
    assert f"config.{option}: {value!r} is refused" in str(raised.value)


def test_paginated_list_is_read_to_its_last_page(api: KubeApi) -> None:
    for number in range(1, 8):
        api.add_pod(f"chat-{number}", f"10.1.0.{number}")
    found = run_discovery(api, lookup="pods", page_size=3)
    assert (found.status, len(found.nodes)) == ("complete", 7)


def test_nodes_are_listed_from_several_namespaces(api: KubeApi) -> None:
    api.add_pod("chat-0", "10.1.0.1")
    with api.another_namespace() as other:
        api.add_pod("chat-0", "10.2.0.1", namespace=other)
        found = run_discovery(api, lookup="pods", namespaces=[api.namespace, other, api.namespace])
        assert (found.status, found.names) == ("complete", {"chat@10.1.0.1", "chat@10.2.0.1"})
        assert {node.attributes["namespace"] for node in found.nodes} == {api.namespace, other}


@pytest.mark.parametrize("lookup", ["endpoint_slices", "endpoints"])
def test_discovery_is_empty_for_a_service_without_pods_and_fails_for_a_missing_service(
    api: KubeApi, lookup: str
) -> None:
    api.add_slice("empty-1", [], service="empty")
    api.add_endpoints("empty")
    empty = run_discovery(api, lookup=lookup, service_name="empty")
    assert (empty.status, empty.nodes) == ("complete", ())
    gone = run_discovery(api, lookup=lookup, service_name="gone")
    assert gone.status == "failed"
    assert "'gone' (config.service_name)" in gone.reasons[0]


def test_endpoint_without_a_pod_needs_a_hostname_only_in_hostname_mode(api: KubeApi) -> None:
    api.add_slice("chat-1", [api.endpoint("10.1.0.1"), api.endpoint("10.1.0.2", hostname="b")], service="chat")
    assert run_discovery(api).names == {"chat@10.1.0.1", "chat@10.1.0.2"}
    assert len(run_discovery(api, mode="dns").nodes) == 2
    found = run_discovery(api, mode="hostname")
    assert (found.status, found.names) == ("partial", {f"chat@b.chat.{api.namespace}.svc.cluster.local"})
    assert "needs a hostname" in found.reasons[0]
    assert "10.1.0.1" in found.reasons[0]


def test_discovery_follows_pod_changes(api: KubeApi) -> None:
    api.add_pod("chat-0", "10.1.0.1")
    assert len(run_discovery(api, lookup="pods").nodes) == 1
    api.set_ready("chat-0", False)
    assert states(run_discovery(api, lookup="pods")) == {"chat@10.1.0.1": "not_ready"}
    api.add_pod("chat-1", "10.1.0.2")
    assert len(run_discovery(api, lookup="pods").nodes) == 2
    api.terminate_pod("chat-1")
    assert states(run_discovery(api, lookup="pods"))["chat@10.1.0.2"] == "terminating"
    api.remove_pod("chat-0")
    assert states(run_discovery(api, lookup="pods")) == {"chat@10.1.0.2": "terminating"}


def test_discovery_follows_slice_and_endpoints_changes(api: KubeApi) -> None:
    api.add_slice("chat-1", [api.endpoint("10.1.0.1", "chat-0")], service="chat")
    api.add_endpoints("chat", [api.address("10.1.0.1", "chat-0")])
    api.set_slice("chat-1", [api.endpoint("10.1.0.2", "chat-1")])
    api.set_endpoints("chat", [], [api.address("10.1.0.2", "chat-1")])
    assert states(run_discovery(api, service_name="chat")) == {"chat@10.1.0.2": "ready"}
    assert states(run_discovery(api, service_name="chat", lookup="endpoints")) == {"chat@10.1.0.2": "not_ready"}
    api.remove_slice("chat-1")
    api.remove_endpoints("chat")
    for lookup in ("endpoint_slices", "endpoints"):
        assert run_discovery(api, service_name="chat", lookup=lookup).status == "failed"


@pytest.mark.parametrize("lookup", ["endpoint_slices", "endpoints", "pods"])
def test_watch_reports_changes_only_in_its_namespace(api: KubeApi, lookup: str) -> None:
    api.add_pod("chat-0", "10.1.0.1")
    api.add_slice("chat-1", [api.endpoint("10.1.0.1", "chat-0")], service="chat")
    api.add_endpoints("chat", [api.address("10.1.0.1", "chat-0")])
    with watching(params_of(api, lookup=lookup)) as record:
        record.await_change()
        with api.another_namespace() as other:
            api.add_pod("chat-0", "10.2.0.1", namespace=other)
            assert record.changes == 1
        api.set_ready("chat-0", False)
        api.set_slice("chat-1", [api.endpoint("10.1.0.1", "chat-0", ready=False)])
        api.set_endpoints("chat", [], [api.address("10.1.0.1", "chat-0")])
        record.await_change()
        assert record.lines == []
    assert states(run_discovery(api, lookup=lookup)) == {"chat@10.1.0.1": "not_ready"}


def test_node_without_the_named_port_makes_the_discovery_partial(api: KubeApi) -> None:
    api.add_slice("chat-1", [api.endpoint("10.1.0.1", "chat-0")], service="chat")
    found = run_discovery(api, service_name="chat", port_name="dist")
    assert (found.status, found.names) == ("partial", {"chat@10.1.0.1"})
    assert found.reasons == ("config.port_name: expected exactly one TCP port named 'dist' on chat@10.1.0.1",)


def test_annotations_that_hold_a_pods_manifest_are_left_out(api: KubeApi) -> None:
    manifest = '{"spec": {"containers": [{"env": [{"name": "RELEASE_COOKIE", "value": "the-cookie"}]}]}}'
    kept = {"example.net/original-owner": "ann", "prometheus.io/port": "9100"}
    hidden = {
        "kubectl.kubernetes.io/last-applied-configuration": manifest,
        "objectset.rio.cattle.io/applied": "H4sIcompressed",
        "example.net/spec": manifest,
    }
    api.add_pod("chat-0", "10.1.0.1", annotations=kept | hidden)
    (node,) = run_discovery(api, lookup="pods").nodes
    assert node.attributes["annotations"] == kept


def test_pod_lookup_lists_only_the_pods_of_the_service(api: KubeApi) -> None:
    live = {"app": "chat", "track": "live"}
    api.add_pod("chat-0", "10.1.0.1", labels=live, hostname="chat-0")
    api.add_pod("chat-1", "10.1.0.2", labels={**live, "leaving": "true"}, hostname="chat-1")
    api.add_pod("preview", "10.1.0.3", labels={"app": "chat"})
    config = {"lookup": "pods", "service_name": "chat"}
    assert run_discovery(api, **config).reasons == (
        f"namespace {api.namespace!r} has no Service 'chat' (config.service_name)",
    )
    api.add_service("chat", selector=live)
    assert run_discovery(api, **config).names == {"chat@10.1.0.1", "chat@10.1.0.2"}
    assert run_discovery(api, **config, selector="!leaving").names == {"chat@10.1.0.1"}
    assert len(run_discovery(api, **config, node_host="<hostname>.<service>, <ip>").names) == 2
    named = run_discovery(api, **config, selector="!leaving", node_host="<hostname>.<service>, <ip>")
    assert named.names == {"chat@chat-0.chat", "chat@10.1.0.3"}, "as for EMQX, whose replicants are in no such Service"

    api.add_service("by-hand")
    found = run_discovery(api, lookup="pods", service_name="by-hand")
    assert (found.status, "has no selector" in found.reasons[0]) == ("failed", True)


def test_unready_pods_of_a_service_that_publishes_them_are_connected_by_the_erlang_driver(api: KubeApi) -> None:
    for service, is_published in (("chat", False), ("nodes", True)):  # as the controller writes the conditions
        endpoint = api.endpoint("10.1.0.1", "chat-0", ready=is_published, serving=False)
        api.add_slice(service, [endpoint], service=service)

    def is_connected(driver: str = "erlang", **config: object) -> bool:
        wanted = parse_topology({**params_of(api, lookup="endpoint_slices", **config), "driver": driver})
        found = discover(wanted.source)
        assert states(found) == {"chat@10.1.0.1": "not_ready"}
        return wanted.policy.connects_if_not_ready("chat@10.1.0.1", found)

    assert (is_connected(service_name="nodes"), is_connected()) == (True, True)
    assert not is_connected(service_name="chat")
    assert not is_connected(include_not_ready=False)
    assert not is_connected("rabbitmq")
