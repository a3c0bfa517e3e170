# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deriving a pod's name or IP address from a node name."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.pods import (
    PodNameHints,
    is_pod_name,
    pod_hints_from_node_name,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.kubernetes.parse import NodeNamingRules
from hypothesis import given
from hypothesis import strategies as st

DOMAIN = "cluster.local"


@pytest.mark.parametrize("ip", ["10.1.0.7", "fd00:10::7", "::1", "fe80::", "2001:db8:1:2:3:4:5:6"])
@pytest.mark.parametrize(("mode", "namespace"), [("ip", None), ("dns", "prod")])
def test_ip_address_is_recovered_from_a_generated_node_name(ip: str, mode: str, namespace: str | None) -> None:
    name = NodeNamingRules("app", mode, DOMAIN, None).name(ip, "prod", None, None)
    assert pod_hints_from_node_name(name.partition("@")[2], mode, DOMAIN) == PodNameHints(ip, namespace=namespace)


@pytest.mark.parametrize(
    ("label", "hints"), [("10-1-0-7", PodNameHints("10.1.0.7")), ("db-0", PodNameHints(pod_name="db-0"))]
)
def test_dashed_address_is_not_taken_for_a_pod_name(label: str, hints: PodNameHints) -> None:
    assert pod_hints_from_node_name(f"{label}.chat", "<hostname>.<service>, <dashed_ip>.<service>", DOMAIN) == hints


def test_pod_name_is_recovered_from_a_generated_node_name() -> None:
    name = NodeNamingRules("app", "hostname", DOMAIN, "chat").name("10.1.0.7", "prod", "chat-7", None)
    assert pod_hints_from_node_name(name.partition("@")[2], "hostname", DOMAIN) == PodNameHints(
        pod_name="chat-7", namespace="prod"
    )


@pytest.mark.parametrize(
    ("mode", "host"),
    [
        ("ip", "web1"),
        ("ip", "10.1.0"),
        ("ip", "10-1-0-7.prod.pod.cluster.local"),
        ("dns", "10.1.0.7"),
        ("dns", "10-1-0-7.prod.pod.other.local"),
        ("dns", "10-1-0.prod.pod.cluster.local"),
        ("dns", "chat-0.prod.pod.cluster.local"),
        ("dns", "10-1-0-7.../../x.pod.cluster.local"),
        ("hostname", "chat-0"),
        ("hostname", "chat-0.chat.prod.svc.clusterxlocal"),
        ("hostname", "../secrets.chat.prod.svc.cluster.local"),
        ("hostname", "chat%2f0.chat.prod.svc.cluster.local"),
        ("hostname", "a.chat-0.chat.prod.svc.cluster.local"),
    ],
)
def test_no_pod_is_derived_from_a_node_name_that_does_not_fit_the_naming_mode(mode: str, host: str) -> None:
    assert pod_hints_from_node_name(host, mode, DOMAIN) is None


@given(
    host=st.text(max_size=60) | st.from_regex(r"[a-z0-9./%:-]{1,60}"),
    mode=st.sampled_from(["ip", "dns", "hostname"]),
)
def test_recovered_pod_name_and_namespace_are_safe_in_a_url_path(host: str, mode: str) -> None:
    trace = pod_hints_from_node_name(host, mode, DOMAIN)
    for part in (trace.pod_name, trace.namespace) if trace else ():
        assert part is None or is_pod_name(part)


def test_pod_is_searched_only_in_the_namespaces_of_the_topology() -> None:
    assert PodNameHints("10.1.0.7").candidate_namespaces(["a", "b"]) == ["a", "b"]
    assert PodNameHints("10.1.0.7", namespace="b").candidate_namespaces(["a", "b"]) == ["b"]
    assert PodNameHints("10.1.0.7", namespace="c").candidate_namespaces(["a", "b"]) == []
