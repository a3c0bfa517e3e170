# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parsing Kubernetes payloads, including unusual ones, into nodes. tests/system covers a real API server."""

from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.kubernetes.merge import merge_pages
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.kubernetes.parse import (
    NamingError,
    NodeNamingRules,
    parse_page,
)
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.harness.kubernetes.objects import address, endpoint, endpoint_slice, endpoints, pod
from tests.harness.messages import mentions

NS = "prod"


def naming(mode: str = "ip", service_name: str | None = None) -> NodeNamingRules:
    return NodeNamingRules("app", mode, "cluster.local", service_name)


def nodes(lookup: str, *items: Any, mode: str = "ip", service_name: str | None = None) -> tuple[list[Node], list[str]]:
    return merge_pages([parse_page(lookup, items, naming(mode, service_name))])


@pytest.mark.parametrize(
    ("conditions", "state"),
    [
        ({"ready": True}, "ready"),
        ({"ready": None}, "ready"),
        ({}, "ready"),
        (None, "ready"),
        ({"ready": False}, "not_ready"),
        ({"ready": False, "serving": True, "terminating": True}, "terminating"),
        ({"ready": True, "serving": True, "terminating": True}, "terminating"),
        ({"ready": True, "terminating": None}, "ready"),
        # What a Service with publishNotReadyAddresses reports for a not-ready pod and for a terminating pod.
        ({"ready": True, "serving": False, "terminating": False}, "not_ready"),
        ({"ready": True, "serving": False, "terminating": True}, "terminating"),
        ({"serving": True}, "ready"),
    ],
)
def test_endpoint_conditions_determine_the_node_state(conditions: Any, state: str) -> None:
    one = {**endpoint("10.0.0.1", namespace=NS), "conditions": conditions}
    found, _reasons = nodes("endpoint_slices", endpoint_slice("a", [one], namespace=NS))
    assert [node.state for node in found] == [state]


@pytest.mark.parametrize(
    ("conditions", "state"),
    [
        ([{"type": "Ready", "status": "True"}], "ready"),
        ([{"type": "Ready", "status": "Unknown"}], "not_ready"),
        ([{"type": "ContainersReady", "status": "True"}], "not_ready"),
        ([], "not_ready"),
        (None, "not_ready"),
    ],
)
def test_pod_conditions_determine_the_node_state(conditions: Any, state: str) -> None:
    one = pod("a", "10.0.0.1", namespace=NS)
    one["status"]["conditions"] = conditions
    found, _reasons = nodes("pods", one)
    assert [node.state for node in found] == [state]


def test_finished_pods_and_pods_without_address_are_skipped() -> None:
    items = [pod(phase, "10.0.0.1", namespace=NS, phase=phase) for phase in ("Failed", "Succeeded")]
    items += [pod("pending", namespace=NS), pod("gone", "10.0.0.2", namespace=NS, phase="Failed", terminating=True)]
    assert nodes("pods", *items) == ([], [])


class TestPodWithoutAddress:
    """A StatefulSet pod that waits for a Node, volume or image keeps its name and its data."""

    @pytest.mark.parametrize(("terminating", "state"), [(False, "not_ready"), (True, "terminating")])
    def test_pending_pod_without_an_address_is_a_node_in_hostname_mode(self, terminating: bool, state: str) -> None:
        one = pod("a-0", hostname="a-0", namespace=NS, phase="Pending", ready=False, terminating=terminating)
        found, problems = nodes("pods", one, mode="hostname", service_name="a")
        assert [node[:3] for node in found] == [("app@a-0.a.prod.svc.cluster.local", None, state)]
        assert problems == []

    @pytest.mark.parametrize("mode", ["ip", "dns"])
    def test_pending_pod_is_skipped_if_its_node_name_needs_an_address(self, mode: str) -> None:
        one = pod("a-0", hostname="a-0", namespace=NS, phase="Pending", ready=False)
        assert nodes("pods", one, mode=mode, service_name="a") == ([], [])

    def test_failed_pod_is_skipped_in_hostname_mode(self) -> None:
        one = pod("a-0", hostname="a-0", namespace=NS, phase="Failed")
        assert nodes("pods", one, mode="hostname", service_name="a") == ([], [])


@pytest.mark.parametrize("nothing", [None, []])
def test_empty_endpoints_and_endpoint_slices_give_no_nodes_and_no_errors(nothing: Any) -> None:
    assert nodes("endpoints", {**endpoints("a", namespace=NS), "subsets": nothing}) == ([], [])
    assert nodes("endpoints", {**endpoints("a", namespace=NS), "subsets": [{"addresses": nothing}]}) == ([], [])
    assert nodes("endpoint_slices", endpoint_slice("a", nothing, namespace=NS)) == ([], [])


def test_endpoint_address_counts_as_ready_if_it_is_ready_on_any_port() -> None:
    one = address("10.0.0.1", "a", namespace=NS)
    subsets = [{"notReadyAddresses": [one], "ports": [{"port": 1}]}, {"addresses": [one], "ports": [{"port": 2}]}]
    found, _reasons = nodes("endpoints", {**endpoints("a", namespace=NS), "subsets": subsets})
    assert [node.state for node in found] == ["ready"]


def test_a_pod_that_two_services_select_is_one_node() -> None:
    one = endpoint("10.0.0.1", "a", hostname="a", namespace=NS)
    slices = [endpoint_slice(name, [one], namespace=NS, service=name) for name in ("x", "y")]
    found, _reasons = nodes("endpoint_slices", *slices, mode="hostname")
    assert [node.name for node in found] == ["app@a.x.prod.svc.cluster.local"]


def test_ipv6_only_pod_is_kept_beside_a_dual_stack_pod() -> None:
    slices = [
        endpoint_slice(
            "v6", [endpoint(f"fd00::{n}", f"a-{n}", namespace=NS) for n in (1, 2)], namespace=NS, family="IPv6"
        ),
        endpoint_slice("v4", [endpoint("10.0.0.1", "a-1", namespace=NS)], namespace=NS),
    ]
    found, _reasons = nodes("endpoint_slices", *slices)
    assert [node.name for node in found] == ["app@10.0.0.1", "app@fd00::2"]


def test_second_address_of_a_dual_stack_pod_is_an_attribute() -> None:
    slices = [
        endpoint_slice(ip, [endpoint(ip, "a-1", namespace=NS)], namespace=NS, family=family)
        for ip, family in (("fd00::1", "IPv6"), ("10.0.0.1", "IPv4"))
    ]
    one = pod("a-1", "10.0.0.1", namespace=NS, ips=["10.0.0.1", "fd00::1"])
    for (node,), _reasons in (nodes("endpoint_slices", *slices), nodes("pods", one)):
        assert node.attributes["other_addresses"] == ["fd00::1"]


def test_dual_stack_endpoint_whose_target_is_not_a_pod_gives_one_node() -> None:
    target = {"kind": "Node", "name": "worker-1", "uid": "1"}
    slices = [
        endpoint_slice(ip, [{**endpoint(ip, namespace=NS), "targetRef": target}], namespace=NS, family=family)
        for ip, family in (("fd00::1", "IPv6"), ("10.0.0.1", "IPv4"))
    ]
    found, _reasons = nodes("endpoint_slices", *slices)
    assert [(node.name, node.attributes["pod_name"]) for node in found] == [("app@10.0.0.1", None)]


def test_over_capacity_annotation_makes_the_discovery_partial_only_if_endpoints_were_truncated() -> None:
    for value, count in (("warning", 0), ("truncated", 1)):
        one = endpoints("a", namespace=NS, annotations={"endpoints.kubernetes.io/over-capacity": value})
        assert len(nodes("endpoints", one)[1]) == count
    mirrored = endpoint_slice("a", [], namespace=NS)
    mirrored["metadata"]["annotations"] = {"endpoints.kubernetes.io/over-capacity": "truncated"}
    assert len(nodes("endpoint_slices", mirrored)[1]) == 1


def test_problem_shared_by_many_pods_is_reported_once_with_a_count() -> None:
    one = endpoint_slice("a", [endpoint(f"10.0.0.{n}", f"a-{n}", namespace=NS) for n in range(50)], namespace=NS)
    found, problems = nodes("endpoint_slices", one, mode="hostname", service_name="chat")
    assert found == []
    (message,) = problems
    assert mentions(message, "needs a hostname", "prod/a-0 and 49 more")


def test_hostname_mode_needs_a_service_name() -> None:
    one = endpoint_slice("a", [endpoint("10.0.0.1", hostname="a", namespace=NS)], namespace=NS)
    assert "neither config.service_name nor label" in nodes("endpoint_slices", one, mode="hostname")[1][0]
    found, _reasons = nodes("endpoint_slices", one, mode="hostname", service_name="chat")
    assert [node.name for node in found] == ["app@a.chat.prod.svc.cluster.local"]


@pytest.mark.parametrize("ip", ["", "example.net", "10.0.0.1\n", "{{ 1 }}", None, 5])
def test_invalid_address_is_reported_and_the_next_endpoint_is_kept(ip: Any) -> None:
    one = endpoint_slice("a", [endpoint(ip, namespace=NS), endpoint("10.0.0.2", namespace=NS)], namespace=NS)
    found, problems = nodes("endpoint_slices", one)
    assert [node.name for node in found] == ["app@10.0.0.2"]
    assert problems[0].startswith(("an endpoint's address is not an IP address: prod/", "an endpoint is malformed"))


@pytest.mark.parametrize("hostname", ["a b", "{{ 1 }}", "a@b", {"a": 1}, "x" * 250])
def test_invalid_hostname_is_rejected(hostname: Any) -> None:
    with pytest.raises(NamingError, match="is not a node name"):
        naming("hostname", "chat").name("10.0.0.1", NS, hostname, None)


ANYTHING = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=5),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=5), inner, max_size=3),
    max_leaves=5,
)
VALID_OBJECTS = {
    "pods": pod("a", "10.0.0.1", namespace=NS, labels={"a": "b"}, hostname="a"),
    "endpoints": endpoints("a", [address("10.0.0.1", "a", namespace=NS, hostname="a")], namespace=NS),
    "endpoint_slices": endpoint_slice("a", [endpoint("10.0.0.1", "a", namespace=NS)], namespace=NS, service="a"),
}


@st.composite
def damaged(draw: st.DrawFn, value: Any) -> Any:
    """Replace one part of the value, at any depth, with arbitrary JSON."""
    if isinstance(value, dict) and value and draw(st.booleans()):
        key = draw(st.sampled_from(sorted(value)))
        return {**value, key: draw(damaged(value[key]))}
    if isinstance(value, list) and value and draw(st.booleans()):
        return [draw(damaged(value[0])), *value[1:]]
    return draw(ANYTHING)


@pytest.mark.parametrize("lookup", sorted(VALID_OBJECTS))
@pytest.mark.parametrize("mode", ["ip", "dns", "hostname"])
@settings(max_examples=2 * settings().max_examples)
@given(data=st.data())
def test_damaged_kubernetes_object_never_crashes_the_parser(lookup: str, mode: str, data: st.DataObject) -> None:
    item = data.draw(damaged(VALID_OBJECTS[lookup]))
    for node in nodes(lookup, item, mode=mode, service_name="chat")[0]:
        assert node.name.startswith("app@")
        assert node.address == "10.0.0.1" or (node.address is None and (lookup, mode) == ("pods", "hostname"))
