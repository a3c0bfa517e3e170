# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``node_host`` must not make a member look unlisted."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.host_templates import ADDRESS_FIELDS
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import PARTIAL, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common.dns_node_hosts import apply_node_host

from .test_dns_node_hosts import IP, IPV6, rename, source


@pytest.mark.parametrize(
    "found", [Discovery.partial([Node(f"app@{IP}", IP)], ["SERVFAIL"]), Discovery.failed(["SERVFAIL"])]
)
def test_doubtful_answer_keeps_its_status(found):
    renamed = apply_node_host(ADDRESS_FIELDS, source("dns", "<dashed_ip>").config, found)
    assert (renamed.status, renamed.reasons) == (found.status, found.reasons)


def test_records_that_would_get_the_same_name_make_the_discovery_partial():
    assert (
        rename("dns_srv", "<hostname>", Node("app@mq.a.example", IP), Node("app@mq.b.example", IPV6)).status == PARTIAL
    )


def test_ipv6_address_with_a_port_is_in_brackets():
    node = Node("kv.example:1", IPV6, attributes={"port": 1}, port=1)
    assert rename("dns_srv", "<ip>", node, node_basename=None).names == {f"[{IPV6}]:1"}
