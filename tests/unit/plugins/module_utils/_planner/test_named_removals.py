# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which member a person has named for removal, and why it is still there."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    RUNS,
    MemberDetails,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, REFUSE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.named_removals import (
    describe_bad_name,
    explain_kept_members,
    find_members,
    find_members_of_pod,
    find_removable_members,
)

from .plans import lettered

ENTRIES = (
    MemberEntry("a", "id-a", RUNS, ("b", "shared")),
    MemberEntry("b", "c", RUNS, ("shared",)),
    MemberEntry("c", "id-c", RUNS),
)
DETAILS = {"c": MemberDetails("shown")}
TABLE = Observation({}, {}, MemberTable("test", ENTRIES, member_lists={"a": frozenset("bc")}, details=DETAILS))


def pruned(node):
    return Action(PRUNE, node, Reason.NOT_DESIRED)


def refused(node, reason, kind=PRUNE):
    return Action(REFUSE, node, reason, refused=kind, detail="why")


@pytest.mark.parametrize(
    ("given", "members"),
    [("id-a", "a"), ("c", "b"), ("b", "b"), ("shared", "ab"), ("shown", "c"), ("listed", "a"), ("typo", "")],
)
def test_id_comes_before_a_name_and_a_name_before_an_alias(given, members):
    assert find_members(given, TABLE, {"id-a": "listed"}) == list(members)


def test_member_of_a_mesh_is_found_by_its_name():
    assert find_members("b", lettered("abc"), {}) == ["b"]


@pytest.mark.parametrize(("members", "error"), [("", "is not a member"), ("a", None), ("ab", "Name one of: id-a, c")])
def test_name_must_match_exactly_one_member(members, error):
    message = describe_bad_name("given", list(members), TABLE)
    assert error in message if error else message is None


@pytest.mark.parametrize(
    ("action", "in_real_run", "in_prediction"),
    [
        (pruned("x"), None, None),
        (pruned("b"), "the removal of b has not finished. Run again", None),
        (refused("b", Reason.CHANGING), "b stays (changing): why. Repeat this run once that change has ended", None),
        (refused("b", Reason.MIN_NODES), "b stays (min_nodes): why", "b stays (min_nodes): why"),
    ],
)
def test_named_member_that_stays_is_explained_unless_check_mode_predicts_its_removal(
    action, in_real_run, in_prediction
):
    inputs = {"b", "c"}, Discovery.complete([Node("a"), Node("c")]), lettered("abcx"), Plan((action,))
    for is_prediction, expected in ((False, in_real_run), (True, in_prediction)):
        explained = list(explain_kept_members(*inputs, is_prediction))
        assert explained[:-1] == [*filter(None, [expected])]
        assert explained[-1].startswith("c stays, because the source lists it. Take it out of the source first")


@pytest.mark.parametrize(
    ("now", "if_named", "remove", "is_removable"),
    [
        (refused("a", Reason.NOT_YET), pruned("a"), None, True),
        (refused("a", Reason.NOT_YET), refused("a", Reason.CHANGING), None, False),
        (refused("a", Reason.NOT_YET), refused("a", Reason.MIN_NODES), None, False),
        (refused("a", Reason.NOT_YET), pruned("a"), (), False),
        (refused("a", Reason.UNCONFIRMED), pruned("a"), None, False),
        (refused("a", Reason.NO_MEMORY, CONNECT), pruned("a"), None, False),
    ],
)
def test_member_is_removable_if_naming_it_would_end_its_refusal(now, if_named, remove, is_removable):
    found = find_removable_members(Plan((now,)), TABLE, Policy(remove=remove), lambda _policy: Plan((if_named,)))
    assert found == (["id-a"] if is_removable else [])


@pytest.mark.parametrize("step", [pruned("b"), pruned("b")._replace(kind=CONNECT)])
def test_member_is_removable_if_it_only_waits_for_a_planned_step(step):
    now, if_named = Plan((refused("a", Reason.NOT_YET),)), Plan((refused("a", Reason.CHANGING), step))
    assert find_removable_members(now, TABLE, Policy(), lambda _policy: if_named) == ["id-a"]


def test_no_second_plan_is_made_if_no_removal_is_refused():
    assert find_removable_members(Plan((pruned("a"),)), TABLE, Policy(), pytest.fail) == []


@pytest.mark.parametrize(
    ("given", "listed", "members"),
    [("kv-0", "bc", ["a"]), ("prod/kv-0", "abc", ["a", "b"]), ("test/kv-0", "", []), ("", "", [])],
)
def test_name_of_a_pod_means_its_former_member_before_its_present_one(given, listed, members):
    discovery, pods = Discovery.complete(list(map(Node, listed))), {"id-a": "prod/kv-0", "c": "prod/kv-0"}
    assert find_members_of_pod(given, discovery, TABLE, pods) == members
