# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A member is not pruned while an unreachable listed node may be that member under another address."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules

from tests.harness.planner import plan

from .plans import AT_ONCE, TRANSITIVE

OTHERS = ("app@10.0.0.1", "app@10.0.0.2")
POLICY = replace(AT_ONCE, scope=("*",), prune_live=True)
PUBLIC = "app@203.0.113.3"


def decision(member, node, linked=(), table=None):
    everyone = frozenset({member, *OTHERS, *linked})
    views = {name: View(name, everyone - {name}) for name in everyone - {node.name}}
    observation = Observation(views, {node.name: Unreachable("refused")}, table)
    discovery = Discovery.complete([*map(Node, OTHERS), node])
    actions = plan(
        discovery, observation, POLICY, VotingRules(reversible=False, drain=True) if table else TRANSITIVE
    ).actions
    return next(action for action in actions if action.node == member)


def with_attribute(value):
    return Node(PUBLIC, "203.0.113.3", attributes={"zone": "a", "port": 4371, "some": value})


@pytest.mark.parametrize(
    ("member", "node"),
    [
        *(
            ("app@10.0.0.3", with_attribute(value))
            for value in ("10.0.0.3", "app@10.0.0.3", "10.0.0.3/32", "https://10.0.0.3:2379/v3", "fd00::3, 10.0.0.3")
        ),
        ("app@10.0.0.3", with_attribute({"interfaces": [{"ip": "10.0.0.3"}]})),
        ("app@10.0.0.3", Node("app@c", "10.0.0.3", port=4371)),
        ("app@10.0.0.3", Node("web@10.0.0.3", attributes={"node": "app@10.0.0.3"})),
        ("app@fd00::3", with_attribute(["[FD00:0::3]:4371"])),
        ("app@c.example.net", with_attribute("C")),
        ("app@c", with_attribute("c.example.net.")),
        ("app@c.example.net", Node("app@c", "c")),
        ("app@10-0-0-3.prod.pod.cluster.local", Node("app@10.0.0.3", "10.0.0.3")),
        ("app@fd00--3.prod.pod.cluster.local", Node("app@fd00::3", "fd00::3")),
        ("app@mq-2.mq.prod", Node("app@10.0.0.3", "10.0.0.3", attributes={"pod_name": "mq-2"})),
        ("app@mq-2.mq.prod", Node("app@mq-2.mq.prod.svc.cluster.local")),
        ("app@mq-2.mq.prod", Node("app@mq-2.prod", attributes={"hostname": "mq-2"})),
        ("app@mq-2", Node("web@mq-2", "10.0.0.3", attributes={"pod_name": "mq-2"})),
        ("10.0.0.3:7946", Node("c", "10.0.0.3", port=7946)),
        ("10.0.0.3:7946", Node("c", "203.0.113.3", peer_address="10.0.0.3")),
    ],
)
def test_member_stays_if_the_source_names_it_in_an_unreachable_node(member, node):
    action = decision(member, node)
    assert (action.kind, action.reason) == ("refuse", "unidentified")
    assert node.name in action.detail


@pytest.mark.parametrize(
    ("member", "node"),
    [
        *(("app@10.0.0.3", with_attribute(value)) for value in ("10.0.0.30", "10", "10.0.0", "app", "", "/", None)),
        ("app@c.example.net", with_attribute("c.example.org")),
        ("app@10.0.0.3", Node("web@10.0.0.3", "10.0.0.3", attributes={"host_ip": "10.0.0.3"})),
        ("10.0.0.3:7946", Node("10.0.0.3:7947", "10.0.0.3", port=7947)),
        ("10.0.0.3:7946", Node("c", "10.0.0.3", port=7947)),
    ],
)
def test_unreachable_node_that_is_another_server_does_not_keep_a_member(member, node):
    assert decision(member, node).kind == "prune"


def test_refusal_names_the_attribute_and_how_to_clear_it():
    detail = decision("app@10.0.0.3", with_attribute("10.0.0.3")).detail
    assert "attribute some" in detail
    assert "remove the node from the source" in detail


def test_node_that_is_linked_under_its_own_name_does_not_keep_a_member():
    assert decision("app@10.0.0.3", with_attribute("10.0.0.3"), linked=[PUBLIC]).kind == "prune"


@pytest.mark.parametrize(
    ("state", "lost", "value", "stays"),
    [
        (RUNS, False, "kv3", True),
        (RUNS, False, "10.0.0.3", True),
        (DEAD, False, "10.0.0.3", True),
        (DEAD, False, "kv3", False),
        (DEAD, True, "10.0.0.3", False),
    ],
)
def test_table_member_stays_unless_it_is_dead_and_replaced_or_lost(state, lost, value, stays):
    entry = MemberEntry("kv3", "3", state, ("kv3", "10.0.0.3", "10.0.0.3:2380"), lost=lost)
    table = MemberTable("etcd", (*(MemberEntry(name, name, RUNS) for name in OTHERS), entry), OTHERS[0])
    # Without a state directory, a removal that passes the other checks is refused as no_memory.
    assert decision("kv3", with_attribute(value), table=table).reason == ("unidentified" if stays else "no_memory")
