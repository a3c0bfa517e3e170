# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A user's function ``connect`` runs on an existing member, because it may erase the node that it adds."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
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
        pytest.param("bx a", "ab", {"a": 9}, "ab", id="a console on the new node"),
        pytest.param("xyz a b", "ab", {"b": 9}, "ba", id="an island without a listed node"),
        pytest.param("bc a", "abcd", {}, "ba ca", id="a node that does not respond"),
        pytest.param("abc", "abc", {}, "", id="whole"),
    ],
)
def test_only_a_member_makes_the_call(links, listed, uptimes, expected):
    seen = replace(lettered(links), uptimes=uptimes)
    planned = plan(listing(listed), seen, AT_ONCE, ConnectFromMembersRules(reversible=False))
    assert sorted(one.observer + one.node for one in planned.connects) == expected.split()


@pytest.mark.parametrize(
    ("links", "known", "expected", "refused"),
    [
        pytest.param("a b c", "b", "ba bc", "", id="the only member has restarted"),
        pytest.param("ac b", "b", "ba bc", "", id="new nodes have linked each other"),
        pytest.param("bx ac", "bx", "ba bc", "", id="an unlisted member counts"),
        pytest.param("a bc", "abc", "ba ca", "", id="a member has lost its links"),
        pytest.param("ab bc", "bc", "ca", "", id="a new node with one link"),
        pytest.param("a b", "c", "", "bc", id="the member does not respond"),
        pytest.param("a b", "bc", "ba", "c", id="one of two members responds"),
        pytest.param("a>c b>c", "c", "ab", "", id="the member is linked to both"),
    ],
)
def test_members_of_earlier_runs_count_before_size_and_age(links, known, expected, refused):
    views = {name: view for name, view in lettered(links).views.items() if name != "c" or ">" not in links}
    unreachable = dict.fromkeys({"c"} - views.keys(), Unreachable("timed out"))
    seen = Observation(views, unreachable, uptimes={"a": 9}, known_members=frozenset(known))
    planned = plan(listing("abc"), seen, AT_ONCE, ConnectFromMembersRules(reversible=False))
    assert sorted(one.observer + one.node for one in planned.connects) == expected.split()
    assert sorted(one.node for one in planned.refusals if one.refused == "connect") == list(refused)
