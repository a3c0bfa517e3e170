# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Port-forwards to members that discovery does not list."""

import re

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node

from tests.harness.clock import within
from tests.harness.kubernetes.double import KubeDouble
from tests.harness.kubernetes.port_forward import UNLISTED_NODE, failure, unreachable_reason
from tests.harness.messages import mentions


def test_node_without_a_pod_name_is_unreachable_and_causes_no_api_request(api: KubeDouble) -> None:
    node = Node("chat@10.1.0.1", "10.1.0.1", attributes={"pod_name": None, "namespace": "prod"})
    assert unreachable_reason(api, node).startswith("discovery did not report the node's pod")
    assert api.requests == []


@pytest.mark.parametrize(
    ("mode", "name"),
    [("ip", "chat@10.1.0.1"), ("dns", "chat@10-1-0-1.prod.pod.cluster.local")],
)
def test_pod_of_an_undiscovered_member_is_looked_up_by_ip_address(api: KubeDouble, mode: str, name: str) -> None:
    reason = unreachable_reason(api, Node(name), mode=mode)
    assert "127.0.0.1:4369 of pod 'prod/chat-0'" in reason
    assert [request.query.get("fieldSelector") for request in api.requests] == ["status.podIP=10.1.0.1", None]


def test_pod_of_an_undiscovered_stateful_set_member_is_derived_from_its_name(api: KubeDouble) -> None:
    name = "chat@chat-0.chat.prod.svc.cluster.local"
    reason = unreachable_reason(api, Node(name), mode="hostname", service_name="chat")
    assert "127.0.0.1:4369 of pod 'prod/chat-0'" in reason
    assert len(api.requests) == 1


def test_unlisted_member_without_a_pod_is_reported_as_down(api: KubeDouble) -> None:
    error = failure(api, Node("chat@10.1.0.9"), namespaces=["prod", "team"])
    assert mentions(error.reason, "no pod", "'prod' or 'team'")
    assert error.is_down


def test_pod_lookup_by_ip_address_ignores_finished_pods(api: KubeDouble) -> None:
    api.add_pod("job-0", "10.1.0.8", phase="Succeeded")
    assert unreachable_reason(api, Node("chat@10.1.0.8")).endswith("no pod in namespace 'prod' has its address")
    api.add_pod("chat-8", "10.1.0.8")
    assert "pod 'prod/chat-8'" in unreachable_reason(api, Node("chat@10.1.0.8"))


@pytest.mark.parametrize(
    ("mode", "name"),
    [
        ("ip", "chat@web1"),
        ("dns", "chat@10-1-0-1.kube-system.pod.cluster.local"),
        ("hostname", "chat@chat-0.chat.kube-system.svc.cluster.local"),
    ],
)
def test_no_pod_is_looked_up_if_the_node_name_has_no_pod_address(api: KubeDouble, mode: str, name: str) -> None:
    assert mentions(unreachable_reason(api, Node(name), mode=mode, service_name="chat"), "its name", "address of a pod")
    assert api.requests == []


def test_failed_pod_lookup_is_reported(api: KubeDouble) -> None:
    api.fail(500)
    reason = unreachable_reason(api, UNLISTED_NODE)
    assert mentions(reason, "pod failed", "list pods")
    api.heal()
    api.hang()
    with within(1, work=2):
        assert re.search(
            "search for its pod timed out|no complete response", unreachable_reason(api, UNLISTED_NODE, timeout=1)
        )
