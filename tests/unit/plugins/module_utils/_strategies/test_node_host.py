# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``node_host``: the names that it gives, its validation, and the advice for a node with another name."""

from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.pods import (
    PodNameHints,
    pod_hints_from_node_name,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Source
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.kubernetes.merge import merge_pages
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.kubernetes.parse import (
    NodeNamingRules,
    parse_page,
)

from tests.harness.kubernetes import objects

IP = "10.1.0.7"
SLICES = [
    objects.endpoint_slice(
        name, [objects.endpoint(IP, "mq-0", namespace="prod", hostname=hostname)], namespace="prod", service=name
    )
    for name, hostname in (("mq", None), ("mq-nodes", "mq-0"))
]
"""The pod ``mq-0`` in a ClusterIP Service and in its headless Service."""


def source(strategy: str = "kubernetes", **config: Any) -> Source:
    return parse_source({"strategy": strategy, "config": {"node_basename": "app", **config}})


def listed(items: list[Any], **options: Any) -> tuple[list[Node], list[str]]:
    config = source(**options).config
    naming = NodeNamingRules("app", config["mode"], config["cluster_domain"], config["service_name"])
    return merge_pages([parse_page(config["lookup"], items, naming)])


@pytest.mark.parametrize("selection", [{}, {"service_name": "mq-nodes"}])
@pytest.mark.parametrize("wrong", [{}, {"mode": "hostname"}, {"node_host": "x-<pod>"}])
@pytest.mark.parametrize(
    "host",
    [
        "mq-0.mq-nodes.prod",
        "mq-0.mq-nodes",
        "mq-0",
        "mq-0.prod.svc.cluster.local",
        "mq-0.mq-nodes.prod.svc.example.org",
        "10-1-0-7.prod.pod.cluster.local",
        "10-1-0-7.prod.pod",
    ],
)
def test_advised_setting_lists_the_node_under_its_real_name_and_finds_its_pod(
    host: str, wrong: dict[str, str], selection: dict[str, str]
) -> None:
    slices = SLICES[1:] if selection else SLICES
    (node,), _problems = listed(slices, **selection, **wrong)
    _set, option, value, *_instead = source(**selection, **wrong).advise_on_name(node, f"app@{host}").split()
    assert ("RELEASE_DISTRIBUTION=name" in _instead) == (host == "mq-0")
    (node,), problems = listed(slices, **selection, **{option.removeprefix("config.").rstrip(":"): value})
    assert (node.name, node.address, problems) == (f"app@{host}", IP, [])
    hints = pod_hints_from_node_name(host, value, "cluster.local")
    assert hints
    assert hints.pod_name == "mq-0" or hints.ip == IP


@pytest.mark.parametrize(
    "real", ["app@mq-1.mq-nodes.prod", "app@10.1.0.8", "app@mq-0.{{ x }}", "app@mq-0.%", "mq-0", ""]
)
def test_no_setting_is_advised_for_another_pod_or_an_invalid_name(real: str) -> None:
    (node,), _problems = listed(SLICES)
    assert source().advise_on_name(node, real) == ""


@pytest.mark.parametrize(
    ("options", "name", "real", "advice"),
    [
        ({}, f"app@{IP}", f"rabbit@{IP}", "set config.node_basename: rabbit"),
        ({"node_host": "<pod>"}, "app@mq-0", f"app@{IP}", "set config.mode: ip instead of config.node_host"),
        ({"strategy": "static", "nodes": []}, f"app@{IP}", "app@web1", f"that name and address: {IP}"),
        ({"strategy": "dns", "query": "q"}, f"app@{IP}", "app@fd00::7", "set config.types: [AAAA]"),
        ({"strategy": "kubernetes_dns", "service": "q"}, f"app@{IP}", "app@mq-0.mq", "lists the host name mq-0.mq"),
        (
            {"strategy": "kubernetes_dns_srv", "service": "mq", "namespace": "prod"},
            "app@mq-0.mq.prod.svc.cluster.local",
            "rabbit@mq-0.mq.prod",
            "set config.node_basename: rabbit and set config.node_host: <hostname>.<service>.<namespace>",
        ),
    ],
)
def test_each_strategy_advises_its_own_setting(options: dict[str, Any], name: str, real: str, advice: str) -> None:
    assert advice in source(**options).advise_on_name(Node(name, IP), real)


def test_second_template_names_the_pods_without_a_host_name_and_a_pending_pod_keeps_its_stable_name() -> None:
    pods = [
        objects.pod("core-0", IP, namespace="prod", hostname="core-0"),
        objects.pod("core-1", namespace="prod", hostname="core-1", phase="Pending", ready=False),
        objects.pod("replicant-a", "10.1.0.8", namespace="prod"),
        objects.pod("replicant-b", namespace="prod", phase="Pending", ready=False),
    ]
    form = "<hostname>.<service>, <ip>"
    nodes, problems = listed(pods, lookup="pods", service_name="mq", node_host=form)
    assert ([node.name for node in nodes], problems) == (["app@10.1.0.8", "app@core-0.mq", "app@core-1.mq"], [])
    assert pod_hints_from_node_name("core-0.mq", form, "local") == PodNameHints(pod_name="core-0")
    assert pod_hints_from_node_name("10.1.0.8", form, "local") == PodNameHints("10.1.0.8")


@pytest.mark.parametrize(("template", "missing"), [("<pod>", "a pod's name"), ("<hostname>", "a hostname")])
def test_endpoint_without_a_value_for_a_placeholder_is_a_problem(template: str, missing: str) -> None:
    items = [objects.endpoint_slice("mq", [objects.endpoint(IP, namespace="prod")], namespace="prod")]
    nodes, (problem,) = listed(items, node_host=template)
    assert not nodes
    assert f"config.node_host needs {missing}" in problem


@pytest.mark.parametrize(
    ("options", "text"),
    [
        ({"node_host": "<hostname>", "mode": "ip"}, "not both"),
        ({"node_host": "<pod_name>.mq"}, "Write <pod>"),
        ({"node_host": "<x>"}, "Use <hostname>, <pod>"),
        ({"node_host": "{pod}.{service}"}, "angle brackets"),
        ({"node_host": "hostname"}, "the same name"),
        ({"node_host": "<service>.<namespace>"}, "the same name"),
        ({"node_host": "rabbit@<pod>"}, "node_basename"),
        *(
            ({"node_host": text}, "not a valid template")
            for text in ("<pod>-<ip>", "<pod>.<pod>", "<pod>..a", "<pod>/")
        ),
        ({"node_host": "<pod>.<service>"}, "config.service_name: is required"),
        ({"node_host": "<hostname>.<service>", "lookup": "pods"}, "config.service_name: is required"),
        ({"node_host": "<pod>", "namespaces": ["a", "b"]}, "must include <namespace>"),
        ({"node_host": "<hostname>, <ip>"}, "lookup 'pods'"),
        ({"node_host": "<ip>, <hostname>", "lookup": "pods"}, "two templates"),
        ({"node_host": "<pod>", "strategy": "kubernetes_dns_srv", "service": "a", "namespace": "b"}, "Use <hostname>"),
    ],
)
def test_template_that_cannot_identify_each_pod_is_refused(options: dict[str, Any], text: str) -> None:
    with pytest.raises(OptionError, match=text):
        source(**options)
