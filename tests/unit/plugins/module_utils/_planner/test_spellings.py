# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No spelling of a name, in the source or in ``protect``, causes a member to be pruned."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View

from tests.harness.planner import plan

from .plans import AT_ONCE, TRANSITIVE

OTHERS = ("app@10.0.0.1", "app@10.0.0.2")


def reason_for(member, listed=(), protect=()):
    everyone = frozenset({member, *OTHERS})
    observation = Observation({name: View(name, everyone - {name}) for name in everyone})
    discovery = Discovery.complete([Node(name) for name in (*OTHERS, *listed)])
    actions = plan(discovery, observation, replace(AT_ONCE, scope=("*",), protect=protect), TRANSITIVE).actions
    return next("pruned" if action.kind == "prune" else action.reason for action in actions if action.node == member)


@pytest.mark.parametrize(
    ("member", "listed"),
    [
        *(("app@10.0.0.3", f"app@{host}") for host in ("10.0.0.3:4371", "10.0.0.3.", "010.000.000.003", "10.0.0.3 ")),
        ("app@db.example.net", "APP@DB.example.net."),
        ("app@fd00::3", "app@[FD00:0::3]:4371"),
        ("10.0.0.3", "10.0.0.3:7946"),
        ("10.0.0.3:7946", "10.0.0.3"),
    ],
)
def test_member_that_is_listed_in_another_spelling_is_not_pruned(member, listed):
    assert reason_for(member, [listed]) == "other_name"


@pytest.mark.parametrize(
    ("member", "listed"),
    [("app@10.0.0.3", "app@10.0.0.30"), ("app@10.0.0.3", "web@10.0.0.3"), ("10.0.0.3:7946", "10.0.0.3:7947")],
)
def test_similar_name_of_another_node_does_not_keep_a_member(member, listed):
    assert reason_for(member, [listed]) == "pruned"


@pytest.mark.parametrize(
    ("member", "pattern"),
    [
        *(("app@db.example.net", one) for one in ("app@DB.Example.net", "app@db.example.net.", "DB.example.net.")),
        *(("app@DB.example.net", one) for one in ("app@db.*", "*.example.net")),
        *(("app@10.0.0.3", one) for one in ("10.0.0.3", "10.0.0.*", "app@10.0.0.[2,3]", "app@10.0.0.3.")),
        *(("app@fd00::3", one) for one in ("FD00:0:0::3", "app@[fd00::3]")),
        ("my member", "member"),
    ],
)
def test_protect_option_matches_equivalent_spellings_of_a_node_name_or_host(member, pattern):
    assert reason_for(member, protect=(pattern,)) == "protected"


@pytest.mark.parametrize("pattern", ["10.0.0.30", "web@10.0.0.3", "10.0.1.*"])
def test_protect_pattern_does_not_match_other_nodes(pattern):
    assert reason_for("app@10.0.0.3", protect=(pattern,)) == "pruned"
