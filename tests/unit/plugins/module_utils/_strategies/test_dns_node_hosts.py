# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``node_host`` of the DNS strategies: its names, its validation, and the advice for a real name."""

from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.host_templates import (
    ADDRESS_FIELDS,
    SERVICE_SRV_FIELDS,
    SRV_FIELDS,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, PARTIAL, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Source
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common.dns_node_hosts import apply_node_host
from hypothesis import given
from hypothesis import strategies as st

IP, IPV6, TARGET = "10.1.0.7", "fd00::7", "mq-0.mq.prod.svc.cluster.local"
STRATEGIES = {
    "dns": (ADDRESS_FIELDS, {"query": "q"}),
    "kubernetes_dns": (ADDRESS_FIELDS, {"service": "mq"}),
    "dns_srv": (SRV_FIELDS, {"query": "q"}),
    "kubernetes_dns_srv": (SERVICE_SRV_FIELDS, {"service": "mq", "namespace": "prod"}),
}


def source(strategy: str, node_host: str | None = None, **config: Any) -> Source:
    config = {**STRATEGIES[strategy][1], "node_basename": "app", "node_host": node_host, **config}
    return parse_source({"strategy": strategy, "config": config})


def rename(strategy: str, node_host: str | None, *nodes: Node, **config: Any) -> Discovery:
    fields = STRATEGIES[strategy][0]
    return apply_node_host(fields, source(strategy, node_host, **config).config, Discovery.complete(nodes))


def listed(strategy: str, node_host: str | None, address: str) -> Node:
    (node,) = rename(strategy, node_host, Node(f"app@{TARGET if 'srv' in strategy else address}", address)).nodes
    return node


def advice(strategy: str, node_host: str | None, address: str, host: str) -> str:
    return source(strategy, node_host).advise_on_name(listed(strategy, node_host, address), f"app@{host}")


def advised_template(text: str) -> str | None:
    return None if text == "remove config.node_host" else text.removeprefix("set config.node_host: ")


@pytest.mark.parametrize("strategy", STRATEGIES)
@pytest.mark.parametrize(
    ("address", "host"),
    [
        (IP, "10-1-0-7.prod.pod.cluster.local"),
        (IP, "10-1-0-7"),
        (IP, "ip-10-1-0-7.ec2.internal"),
        (IP, "ec2-10-1-0-7.example"),
        (IP, "10.1.0.7.nip.example"),
        (IP, IP),
        (IPV6, "fd00--7.prod.pod.cluster.local"),
        (IPV6, "ip-fd00--7.example"),
        (IPV6, IPV6),
    ],
)
def test_advised_setting_gives_the_real_name_and_keeps_the_address(strategy: str, address: str, host: str) -> None:
    node = listed(strategy, advised_template(advice(strategy, "<dashed_ip>.wrong", address, host)), address)
    assert (node.name, node.address) == (f"app@{host}", address)


@given(
    st.sampled_from(list(STRATEGIES)),
    st.sampled_from([IP, IPV6]),
    st.lists(st.sampled_from([IP, IPV6, "10-1-0-7", "fd00--7", "mq-0", "mq", "cluster.local", *".-.0a%:<>, "])),
)
def test_advised_template_is_valid_and_exact_for_any_name(strategy: str, address: str, parts: list[str]) -> None:
    host = "".join(parts)
    text = advice(strategy, None, address, host)
    if text.startswith("set config.node_host"):
        assert listed(strategy, advised_template(text), address).name == f"app@{host}"


@pytest.mark.parametrize("strategy", STRATEGIES)
@pytest.mark.parametrize(
    "host", ["10-1-0-70.prod.pod", "110-1-0-7.x", "ip-10-1-0-8", "10.1.0.70", "10-1-0-7.a%b", "10-1-0-7.", "<ip>.x"]
)
def test_nothing_is_advised_for_another_address_or_a_name_that_no_template_gives(strategy: str, host: str) -> None:
    assert advice(strategy, None, IP, host) == ""


@pytest.mark.parametrize(
    ("strategy", "node_host", "address", "host", "expected"),
    [
        ("dns_srv", "<ip>", IP, TARGET, "remove config.node_host"),
        ("dns_srv", "<ip>", IP, "mq-0.mq", "set config.node_host: <hostname>.mq"),
        ("dns_srv", None, TARGET, "10-1-0-7.prod.pod", ""),
        ("kubernetes_dns_srv", None, TARGET, IP, ""),
        (
            "dns",
            "<dashed_ip>",
            IP,
            IPV6,
            f"set config.types: [AAAA] and remove config.node_host (DNS must list {IPV6})",
        ),
        ("dns", "<dashed_ip>", IPV6, "10-1-0-7", f"set config.types: [A] (DNS must list {IP})"),
    ],
)
def test_advice_fits_the_record(strategy: str, node_host: str | None, address: str, host: str, expected: str) -> None:
    assert advice(strategy, node_host, address, host) == expected


def test_no_template_is_advised_for_a_target_outside_the_service() -> None:
    assert source("kubernetes_dns_srv").advise_on_name(Node("app@a.example", IP), "app@10-1-0-7.x") == ""


@pytest.mark.parametrize("strategy", ["dns_srv", "kubernetes_dns_srv"])
def test_target_without_an_address_is_a_problem_only_if_the_template_needs_one(strategy: str) -> None:
    nodes = Node(f"app@{TARGET}", TARGET), Node(f"app@x{TARGET}", IP)
    found = rename(strategy, "<dashed_ip>", *nodes)
    assert (found.status, found.names) == (PARTIAL, {"app@10-1-0-7"})
    assert f"no address for the target '{TARGET}'" in found.reasons[0]
    found = rename(strategy, "<hostname>", *nodes)
    assert (found.status, [node.address for node in found.nodes]) == (COMPLETE, [TARGET, IP])


def test_invalid_name_makes_the_discovery_partial() -> None:
    assert rename("dns", f"<ip>.{'a' * 250}", Node(f"app@{IP}", IP)).status == PARTIAL


def test_etcd_members_on_one_target_keep_their_ports() -> None:
    nodes = [Node(f"kv.example:{port}", IP, attributes={"port": port}, port=port) for port in (1, 2)]
    assert rename("dns_srv", "<hostname>", *nodes, node_basename=None).names == {"kv:1", "kv:2"}


@pytest.mark.parametrize(
    ("strategy", "template", "text"),
    [
        ("dns", "<hostname>.x", "Use <ip>, <dashed_ip>"),
        ("kubernetes_dns", "<dashed_ip>.<namespace>", "not a placeholder"),
        ("dns_srv", "<hostname>.<service>", "not a placeholder"),
        ("dns", "ip", "the same name"),
        ("dns_srv", "<hostname>, <ip>", "one template"),
    ],
)
def test_invalid_template_is_refused(strategy: str, template: str, text: str) -> None:
    with pytest.raises(OptionError, match=text):
        source(strategy, template)
