# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A user's function ``connect`` runs on an existing member, because it may erase the node that it adds."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.pairwise import ConnectFromMembersRules

from tests.harness.planner import plan

from .._planner.plans import AT_ONCE, lettered, listing


@pytest.mark.parametrize(
    ("links", "listed", "uptimes", "expected"),
    [
        pytest.param("bd a c", "abcd", {"a": 99}, "ba bc da dc", id="new nodes, one of them old"),
        pytest.param("a b c", "abc", {"b": 99, "a": 1, "c": 1}, "ba bc", id="the oldest of single nodes"),
        pytest.param("ab cd", "abcd", {"d": 9, "a": 5, "b": 5, "c": 1}, "ca cb da db", id="the older of equal islands"),
        pytest.param("ab bc", "abc", {"c": 9, "a": 1}, "ca", id="a lost link"),
        pytest.param("ab bc bd cd", "abcd", {}, "ca da", id="without uptimes, the node with fewer links is new"),
        pytest.param("bc b>a c>a", "abc", {}, "ba ca", id="a wiped node that the members still list"),
        pytest.param("bx a", "ab", {"a": 9}, "ba", id="an unlisted member shows the cluster"),
        pytest.param("xyz a b", "ab", {"b": 9}, "ba", id="an island without a listed node"),
        pytest.param("bc a", "abcd", {}, "ba bd ca cd", id="a node that only the members may reach"),
        pytest.param("abc", "abc", {}, "", id="whole"),
    ],
)
def test_only_a_member_makes_the_call(links, listed, uptimes, expected):
    seen = replace(lettered(links), uptimes=uptimes)
    planned = plan(listing(listed), seen, AT_ONCE, ConnectFromMembersRules(reversible=False))
    assert sorted(one.observer + one.node for one in planned.connects) == expected.split()
