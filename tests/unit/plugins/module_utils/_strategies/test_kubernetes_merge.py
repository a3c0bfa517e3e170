# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Merging Kubernetes endpoints: several objects that list one pod, and several pods that share one node name."""

import itertools
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.kubernetes.merge import merge_pages
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.kubernetes.parse import (
    NodeNamingRules,
    parse_page,
)
from hypothesis import given
from hypothesis import strategies as st

from tests.harness.kubernetes.objects import address, endpoint, endpoint_slice, endpoints, pod
from tests.harness.messages import mentions

NS = "prod"
READY: dict[str, Any] = {}
NOT_READY = {"ready": False}
TERMINATING = {"ready": False, "serving": True, "terminating": True}


def naming(mode: str = "ip", service: str | None = None, **more: Any) -> NodeNamingRules:
    return NodeNamingRules("app", mode, "cluster.local", service, **more)


def read(lookup: str, *items: Any, mode: str = "ip", **more: Any) -> tuple[list[Node], list[str]]:
    """Parse and merge the items, and check that reversed order with one item per page gives the same result."""
    found = merge_pages([parse_page(lookup, items, naming(mode, **more))])
    assert merge_pages([parse_page(lookup, [item], naming(mode, **more)) for item in reversed(items)]) == found
    return found


def in_each_order(*endpoints_: Any, mode: str = "ip") -> tuple[list[Node], list[str]]:
    """Merge the endpoints of one slice in every order, and check that the result is the same."""
    found = [
        read("endpoint_slices", endpoint_slice("a", order, namespace=NS, service="chat"), mode=mode)
        for order in itertools.permutations(endpoints_)
    ]
    assert all(one == found[0] for one in found)
    return found[0]


def one(ip: str, pod: str | None = None, **more: Any) -> dict[str, Any]:
    return endpoint(ip, pod, namespace=NS, **more)


class TestAddressReusedByNewPod:
    @pytest.mark.parametrize("old", [NOT_READY, TERMINATING])
    def test_ready_new_pod_is_preferred_to_an_old_pod_with_the_same_address(self, old: dict[str, Any]) -> None:
        found, problems = in_each_order(one("10.0.0.1", "old", **old), one("10.0.0.1", "new"))
        assert [(node.name, node.state, node.attributes["pod_name"]) for node in found] == [
            ("app@10.0.0.1", "ready", "new")
        ]
        assert problems == []

    def test_not_ready_new_pod_is_preferred_to_a_terminating_pod_with_the_same_address(self) -> None:
        found, problems = in_each_order(one("10.0.0.1", "old", **TERMINATING), one("10.0.0.1", "new", **NOT_READY))
        assert [(node.state, node.attributes["pod_name"]) for node in found] == [("not_ready", "new")]
        assert problems == []

    def test_two_terminating_pods_with_one_address_are_not_reported_as_a_conflict(self) -> None:
        found, problems = in_each_order(one("10.0.0.1", "a", **TERMINATING), one("10.0.0.1", "b", **TERMINATING))
        assert ([node.state for node in found], problems) == (["terminating"], [])

    @pytest.mark.parametrize("old", [{"ready": False}, {"terminating": True}, {"terminating": True, "ready": False}])
    def test_pods_lookup_prefers_a_ready_pod_to_an_old_pod_with_the_same_address(self, old: dict[str, Any]) -> None:
        pods = [pod("old", "10.0.0.1", namespace=NS, **old), pod("new", "10.0.0.1", namespace=NS)]
        found, problems = read("pods", *pods)
        assert [(node.state, node.attributes["pod_name"]) for node in found] == [("ready", "new")]
        assert problems == []

    def test_new_pod_supplies_the_address_if_a_terminating_pod_has_the_same_hostname(self) -> None:
        old, new = one("10.0.0.1", "old", hostname="a", **TERMINATING), one("10.0.0.2", "new", hostname="a")
        found, problems = in_each_order(old, new, mode="hostname")
        assert [(node.name, node.address) for node in found] == [("app@a.chat.prod.svc.cluster.local", "10.0.0.2")]
        assert problems == []

    def test_new_pod_without_an_address_is_preferred_to_a_terminating_pod_with_the_same_hostname(self) -> None:
        old = pod("old", "10.0.0.1", namespace=NS, hostname="a", terminating=True)
        new = pod("new", None, namespace=NS, hostname="a", ready=False)
        found, problems = read("pods", old, new, mode="hostname", service="chat")
        assert [(node.state, node.attributes["pod_name"]) for node in found] == [("not_ready", "new")]
        assert problems == []


class TestInstancesSharingOneName:
    def test_two_pods_with_the_same_hostname_are_reported(self) -> None:
        both = [one(f"10.0.0.{n}", f"chat-{n}", hostname="chat") for n in (1, 2)]
        found, problems = in_each_order(*both, mode="hostname")
        assert [node.name for node in found] == ["app@chat.chat.prod.svc.cluster.local"]
        (message,) = problems
        assert mentions(message, "2 pods or endpoints", "one node name", "app@chat.chat.prod.svc.cluster.local")

    def test_host_network_pods_with_one_address_are_reported_as_a_name_collision(self) -> None:
        found, problems = read("pods", *(pod(name, "10.0.0.1", namespace=NS) for name in "abc"))
        assert len(found) == 1
        assert problems[0].startswith("3 pods or endpoints share one node name")

    def test_pods_in_two_namespaces_with_one_address_are_reported_as_a_name_collision(self) -> None:
        pods = [pod("a", "10.0.0.1", namespace=namespace) for namespace in ("x", "y")]
        assert read("pods", *pods)[1][0].startswith("2 pods or endpoints share one node name")

    def test_two_endpoints_with_one_hostname_and_no_target_ref_are_reported_as_a_conflict(self) -> None:
        both = [one(f"10.0.0.{n}", hostname="chat") for n in (1, 2)]
        assert in_each_order(*both, mode="hostname")[1][0].startswith("2 pods or endpoints share one node name")

    def test_hostnames_that_differ_only_in_case_are_reported_as_a_name_collision(self) -> None:
        """DNS names are case-insensitive (RFC 4343)."""
        both = [one("10.0.0.1", "a", hostname="chat"), one("10.0.0.2", "b", hostname="CHAT")]
        assert in_each_order(*both, mode="hostname")[1][0].startswith("2 pods or endpoints share one node name")

    def test_endpoint_address_listed_with_and_without_target_ref_gives_one_node(self) -> None:
        found, problems = in_each_order(one("10.0.0.1"), one("10.0.0.1", "a"))
        assert (len(found), problems) == (1, [])

    def test_dual_stack_endpoint_without_target_ref_gives_one_node(self) -> None:
        found, problems = in_each_order(one("10.0.0.1", hostname="a"), one("fd00::1", hostname="a"), mode="hostname")
        assert ([node.address for node in found], problems) == (["10.0.0.1"], [])


def test_pod_with_two_ipv4_addresses_keeps_both_and_is_reported() -> None:
    """The pod's address has just changed and some slices lag behind, so either address may be the live one."""
    found, problems = in_each_order(one("10.0.0.1", "a"), one("10.0.0.2", "a", **NOT_READY))
    assert [node.name for node in found] == ["app@10.0.0.1", "app@10.0.0.2"]
    (message,) = problems
    assert mentions(message, "several addresses", "prod/a")


class TestEndpointWithoutHostname:
    """Most charts have a headless Service and a ClusterIP Service with the same labels."""

    def test_pod_hostname_missing_from_one_endpoint_slice_is_taken_from_another(self) -> None:
        headless = endpoint_slice("a", [one("10.0.0.1", "chat-0", hostname="chat-0")], namespace=NS, service="chat")
        other = endpoint_slice("b", [one("10.0.0.1", "chat-0")], namespace=NS, service="chat-http")
        found, problems = read("endpoint_slices", headless, other, mode="hostname")
        assert [node.name for node in found] == ["app@chat-0.chat.prod.svc.cluster.local"]
        assert problems == []

    def test_pod_hostname_missing_from_one_endpoints_object_is_taken_from_another(self) -> None:
        headless = endpoints("chat", [address("10.0.0.1", "chat-0", namespace=NS, hostname="chat-0")], namespace=NS)
        other = endpoints("chat-http", [address("10.0.0.1", "chat-0", namespace=NS)], namespace=NS)
        assert read("endpoints", headless, other, mode="hostname")[1] == []

    def test_endpoints_without_a_pod_reference_are_merged_by_address(self) -> None:
        assert in_each_order(one("10.0.0.1", hostname="a"), one("10.0.0.1"), mode="hostname")[1] == []

    def test_pod_without_a_hostname_is_reported_if_node_names_need_hostnames(self) -> None:
        found, problems = in_each_order(
            one("10.0.0.1", "chat-0", hostname="chat-0"), one("10.0.0.2", "chat-1"), mode="hostname"
        )
        assert len(found) == 1
        (message,) = problems
        assert mentions(message, "needs a hostname", "prod/chat-1")


class TestAddressSpellings:
    def test_two_spellings_of_an_address_are_one_node(self) -> None:
        found, problems = in_each_order(one("FD00:0:0:0:0:0:0:7"), one("fd00::7"))
        assert [(node.name, node.address) for node in found] == [("app@fd00::7", "fd00::7")]
        assert problems == []

    @pytest.mark.parametrize("mapped", ["::ffff:10.0.0.1", "::ffff:a00:1", "0:0:0:0:0:FFFF:0A00:0001"])
    def test_ipv4_mapped_address_has_the_same_name_on_every_python(self, mapped: str) -> None:
        assert [node.name for node in in_each_order(one(mapped))[0]] == ["app@::ffff:10.0.0.1"]
        name = "app@--ffff-10-0-0-1.prod.pod.cluster.local"
        assert [node.name for node in in_each_order(one(mapped), mode="dns")[0]] == [name]


class TestMalformedObjects:
    @pytest.mark.parametrize(
        "bad", [{"addresses": []}, {}, None, "junk", {"addresses": None}, {"addresses": ["x"], "conditions": 5}]
    )
    def test_malformed_endpoint_does_not_hide_other_endpoints(self, bad: Any) -> None:
        found, problems = in_each_order(bad, one("10.0.0.1", "a"), one("10.0.0.2", "b"))
        assert [node.name for node in found] == ["app@10.0.0.1", "app@10.0.0.2"]
        assert problems == ["an endpoint is malformed: prod/a"]

    def test_slice_with_malformed_endpoints_field_is_reported(self) -> None:
        bad = {**endpoint_slice("b", [], namespace=NS), "endpoints": {"a": 1}}
        good = endpoint_slice("a", [one("10.0.0.1")], namespace=NS)
        assert read("endpoint_slices", bad, good)[1] == ["an object is malformed: prod/b"]

    @pytest.mark.parametrize("bad", [{}, None, 5, {"ip": None}, {"ip": "10.0.0.9", "targetRef": 1}])
    def test_malformed_address_does_not_hide_other_addresses(self, bad: Any) -> None:
        good = address("10.0.0.1", "a", namespace=NS)
        subsets = [{"addresses": [bad, good]}, {"addresses": 5}, 7]
        found, problems = read("endpoints", {**endpoints("chat", namespace=NS), "subsets": subsets})
        assert [node.name for node in found] == ["app@10.0.0.1"]
        assert problems


class TestOnePodBehindTwoServices:
    def test_ipv4_and_ipv6_endpoints_objects_give_one_node(self) -> None:
        v4 = endpoints("v4", [address("10.0.0.1", "a", namespace=NS)], namespace=NS)
        v6 = endpoints("v6", [address("fd00::1", "a", namespace=NS)], namespace=NS)
        found, problems = read("endpoints", v4, v6)
        assert ([node.name for node in found], problems) == (["app@10.0.0.1"], [])

    @pytest.mark.parametrize("name", ["a", "z"])
    def test_publish_not_ready_addresses_does_not_make_the_pod_ready(self, name: str) -> None:
        """Both slices agree that the pod is not serving."""
        published = endpoint_slice(
            name, [one("10.0.0.1", "a", ready=True, serving=False)], namespace=NS, service="headless"
        )
        other = endpoint_slice("m", [one("10.0.0.1", "a", ready=False, serving=False)], namespace=NS, service="chat")
        found, problems = read("endpoint_slices", published, other)
        assert ([node.state for node in found], problems) == (["not_ready"], [])

    @pytest.mark.parametrize("names", ["ab", "ba"])
    def test_pod_is_ready_if_any_endpoints_object_lists_it_as_ready(self, names: str) -> None:
        """Endpoints objects cannot show that a published address is not ready."""
        pod_address = address("10.0.0.1", "a", namespace=NS)
        found, problems = read(
            "endpoints",
            endpoints(names[0], [pod_address], namespace=NS),
            endpoints(names[1], [], [pod_address], namespace=NS),
        )
        assert ([node.state for node in found], problems) == (["ready"], [])

    def test_node_name_does_not_change_with_readiness(self) -> None:
        for first, second in ((READY, NOT_READY), (NOT_READY, READY), (READY, READY)):
            slices = [
                endpoint_slice(service, [one("10.0.0.1", "a", hostname="a", **state)], namespace=NS, service=service)
                for service, state in (("x", first), ("y", second))
            ]
            found, _problems = read("endpoint_slices", *slices, mode="hostname")
            assert [node.name for node in found] == ["app@a.x.prod.svc.cluster.local"]


class TestFqdnSlices:
    NAMES = [one("db.example.net")]

    def test_fqdn_endpoint_slice_without_a_service_is_ignored(self) -> None:
        slices = endpoint_slice("db", self.NAMES, namespace=NS, family="FQDN")
        assert read("endpoint_slices", slices) == ([], [])
        assert read("endpoint_slices", slices, selects=True) == ([], [])

    def test_fqdn_endpoint_slice_of_an_unselected_service_is_ignored(self) -> None:
        ours = endpoint_slice("a", [one("10.0.0.1")], namespace=NS, service="chat")
        other = endpoint_slice("db", self.NAMES, namespace=NS, service="db", family="FQDN")
        assert len(read("endpoint_slices", ours, other)[0]) == 1
        assert read("endpoint_slices", ours, other)[1] == []

    def test_fqdn_endpoint_slice_of_a_selected_service_is_reported_as_a_problem(self) -> None:
        other = endpoint_slice("db", self.NAMES, namespace=NS, service="db", family="FQDN")
        assert read("endpoint_slices", other, selects=True)[1][0].endswith("IP addresses: prod/db")

    def test_fqdn_endpoint_slice_of_a_service_that_also_has_ip_slices_is_reported_as_a_problem(self) -> None:
        both = [
            endpoint_slice("a", [one("10.0.0.1")], namespace=NS, service="chat"),
            endpoint_slice("b", self.NAMES, namespace=NS, service="chat", family="FQDN"),
        ]
        assert read("endpoint_slices", *both)[1][0].endswith("IP addresses: prod/b")


class TestBasenameFromLabel:
    LABEL = {"label": "example.com/role"}

    def test_node_basename_can_be_read_from_a_pod_label(self) -> None:
        pods = [
            pod(role, f"10.0.0.{n}", namespace=NS, labels={"example.com/role": role})
            for n, role in enumerate(("api", "worker"))
        ]
        found, problems = read("pods", *pods, **self.LABEL)
        assert ([node.name for node in found], problems) == (["api@10.0.0.0", "worker@10.0.0.1"], [])

    @pytest.mark.parametrize("mode", ["ip", "dns", "hostname"])
    def test_node_basename_can_be_read_from_an_endpoint_slice_label(self, mode: str) -> None:
        slices = [self._slice(role, role, n) for n, role in enumerate(("api", "worker"))]
        found, problems = read("endpoint_slices", *slices, mode=mode, **self.LABEL)
        assert ([node.name.partition("@")[0] for node in found], problems) == (["api", "worker"], [])

    def test_node_basename_can_be_read_from_a_label_of_an_endpoints_object(self) -> None:
        api_endpoints = endpoints(
            "api", [address("10.0.0.1", "a", namespace=NS)], namespace=NS, labels={"example.com/role": "api"}
        )
        assert [node.name for node in read("endpoints", api_endpoints, **self.LABEL)[0]] == ["api@10.0.0.1"]

    @pytest.mark.parametrize(
        ("value", "why"), [(None, "is missing"), ("a.b", "is 'a.b', which is not valid before the @ of a node name")]
    )
    def test_missing_or_invalid_node_basename_label_is_reported(self, value: str | None, why: str) -> None:
        labels = {"example.com/role": value} if value else {}
        found, problems = read("pods", pod("a", "10.0.0.1", namespace=NS, labels=labels), **self.LABEL)
        assert (found, problems) == (
            [],
            [f"label 'example.com/role' (config.node_basename_label) {why}: prod/a"],
        )

    def test_pod_in_two_services_needs_the_basename_label_on_only_one_of_them(self) -> None:
        slices = [self._slice("api", "api", 1), self._slice("http", None, 1)]
        found, problems = read("endpoint_slices", *slices, **self.LABEL)
        assert ([node.name for node in found], problems) == (["api@10.0.0.1"], [])

    def test_pod_with_two_different_basename_labels_is_reported(self) -> None:
        slices = [self._slice("x", "worker", 1), self._slice("y", "api", 1)]
        found, problems = read("endpoint_slices", *slices, **self.LABEL)
        assert [node.name for node in found] == ["api@10.0.0.1"]
        (message,) = problems
        assert mentions(message, "different values of the label", "config.node_basename_label", "prod/p1")

    def _slice(self, service: str, role: str | None, n: int) -> dict[str, Any]:
        labels = {"example.com/role": role} if role else {}
        listed = [one(f"10.0.0.{n}", f"p{n}", hostname=f"p{n}")]
        return endpoint_slice(service, listed, namespace=NS, service=service, labels=labels)


SPELLINGS = ("10.0.0.1", "10.0.0.2", "fd00::1", "FD00:0::1", "fd00::2", "::ffff:10.0.0.1")
STATES: tuple[dict[str, Any], ...] = (READY, NOT_READY, TERMINATING, {"ready": True, "serving": False}, {"ready": None})


@st.composite
def any_endpoint(draw: st.DrawFn) -> dict[str, Any]:
    """Generate an endpoint from a few pods, addresses and states, or a malformed endpoint."""
    name = draw(st.sampled_from(["a", "b", "c", None, "junk"]))
    if name == "junk":
        return {"addresses": []}
    hostname = draw(st.sampled_from([None, "a", "A", "b"]))
    more = draw(st.sampled_from(STATES))
    return one(draw(st.sampled_from(SPELLINGS)), name, hostname=hostname, zone=draw(st.sampled_from("xy")), **more)


@pytest.mark.parametrize("mode", ["ip", "dns", "hostname"])
@pytest.mark.parametrize("lookup", ["endpoint_slices", "endpoints", "pods"])
@given(data=st.data())
def test_order_of_kubernetes_objects_does_not_affect_discovery(lookup: str, mode: str, data: st.DataObject) -> None:
    """The order of objects, of the endpoints in them, and of pages must not matter."""
    most = 1 if lookup == "pods" else 4
    groups = data.draw(st.lists(st.lists(any_endpoint(), max_size=most), min_size=1, max_size=6))
    items = [_object(lookup, f"s{number}", group) for number, group in enumerate(groups)]
    shuffled = [_object(lookup, f"s{number}", data.draw(st.permutations(group))) for number, group in enumerate(groups)]
    shuffled = data.draw(st.permutations(shuffled))
    cut = data.draw(st.integers(0, len(shuffled)))
    pages = [shuffled[:cut], shuffled[cut:]]
    assert merge_pages([parse_page(lookup, page, naming(mode)) for page in pages]) == merge_pages(
        [parse_page(lookup, items, naming(mode))]
    )


def _object(lookup: str, name: str, group: list[dict[str, Any]]) -> dict[str, Any]:
    if lookup == "endpoint_slices":
        return endpoint_slice(name, group, namespace=NS, service=f"x{name[-1]}")
    if lookup == "endpoints":
        listed = [{"ip": (one["addresses"] or [None])[0], **one} for one in group]
        ready = [one for one in listed if (one.get("conditions") or {}).get("ready") is not False]
        return endpoints(name, ready, [one for one in listed if one not in ready], namespace=NS)
    first = group[0] if group else {"addresses": []}
    ip = (first["addresses"] or ["junk"])[0]
    conditions = first.get("conditions") or {}
    return pod(
        name,
        ip,
        namespace=NS,
        ready=conditions.get("ready") is not False,
        terminating=bool(conditions.get("terminating")),
        hostname=first.get("hostname"),
    )
