# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which overrides are offered for a refused step. _reconcile/test_obstacles.py tries them on a simulated cluster."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    SILENT,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import (
    CONNECT,
    KEEP,
    PRUNE,
    REFUSE,
    Action,
    Plan,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.obstacles import explain_obstacles
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules

from .plans import PAIRWISE, lettered

VOTING = VotingRules(reversible=False)


def refuse(reason, node="x", kind=PRUNE, **fields):
    return Action(REFUSE, node, Reason(reason), refused=kind, detail=f"why {reason}", **fields)


def allow(node="x", kind=PRUNE):
    return Action(kind, node, Reason.NOT_DESIRED)


def cluster(*others, **fields):
    """Return five running voters, a to e, and the other members."""
    entries = (*(MemberEntry(one, one, RUNS) for one in "abcde"), *others)
    lists = {"a": frozenset(one.name for one in entries[1:])}
    return Observation({}, {}, MemberTable("test", entries, member_lists=lists, **fields))


def member(name="x", state=DEAD, **fields):
    return MemberEntry(name, f"id-{name}", state, **fields)


def explain(planner, seen=None, listed="abcde", rules=VOTING, given=None, **policy):
    """Return each action's detail and the overrides, for a planner that maps a policy to an action or several."""

    def plan_with(policy, *_inputs):
        actions = planner(policy)
        return Plan((actions,) if isinstance(actions, Action) else tuple(actions))

    inputs = Policy(**policy), seen or cluster(member()), rules
    discovery = Discovery.complete([Node(one) for one in listed])
    explained, overrides = explain_obstacles(plan_with(inputs[0]), discovery, inputs, plan_with, given or {})
    return [one.detail for one in explained.actions], overrides


def needs_switch(policy):
    return allow() if policy.prune_live else refuse("prune_live")


def test_all_obstacles_are_listed_with_the_data_first_and_overridden_together():
    def planner(policy):
        if not policy.silent_is_dead:
            return refuse("no_answer")
        if policy.accept_loss != ("log", "q[*]"):
            return refuse("last_copy", doubted=("log", "q*"))
        return allow() if policy.remove else refuse("not_yet")

    seen = cluster(member(state=SILENT, is_unconfirmed=True))
    (detail,), (override,) = explain(planner, seen, given={"policy_override": {"drain": True}}, accept_loss=("log",))
    assert detail.startswith("there are 3 obstacles. (1) last_copy: why last_copy. (2) no_answer: why no_answer. (3) ")
    options = {"drain": True, "silent_is_dead": True, "accept_loss": ("log", "q[*]")}
    variables = {"converge_remove": ["id-x"], "converge_policy_override": options}
    assert override == ("no_answer", ("x",), variables, ("q*",), PRUNE, ())


def test_member_that_is_declared_dead_is_the_only_one_that_changes_for_the_next_plan():
    states = []

    def plan_with(_policy, seen, _rules):
        states.append({one.name: one.state for one in seen.member_table.entries})
        return Plan((allow(),))

    inputs = Policy(), cluster(member(state=SILENT, is_unconfirmed=True)), VOTING
    explain_obstacles(Plan((refuse("no_answer"),)), Discovery.complete([]), inputs, plan_with, {})
    assert states == [{**dict.fromkeys("abcde", RUNS), "x": DEAD}]


@pytest.mark.parametrize(
    ("refusal", "entry", "count"),
    [
        (refuse("min_nodes"), member(is_unconfirmed=True), 1),
        (refuse("no_answer"), member(), 1),
        (refuse("no_answer"), member("y"), 1),
        (refuse("last_copy"), member(), 1),
        (refuse("no_answer"), member(is_unconfirmed=True), 2),
        (refuse("last_copy", doubted=("q",)), member(), 2),
        (refuse("prune_live"), member(), 2),
        (refuse("not_yet"), member(), 2),
    ],
)
def test_each_option_is_tried_once_and_not_offered_if_the_refusal_stays(refusal, entry, count):
    tried = []
    (detail,), overrides = explain(lambda policy: tried.append(policy) or refusal, cluster(entry))
    assert (detail, len(tried), overrides) == (refusal.detail, count, [])


@pytest.mark.parametrize(
    "refusal", [refuse("no_answer"), refuse("last_copy", doubted=("q",)), refuse("drain"), refuse("not_yet")]
)
def test_option_is_not_tried_again_if_the_refusal_only_changes_its_text(refusal):
    texts = iter("abcdef")
    seen = cluster(member(is_unconfirmed=True))
    (detail,), overrides = explain(lambda _policy: refusal._replace(detail=next(texts)), seen)
    assert (detail.startswith("there are 2 "), overrides) == (True, [])


@pytest.mark.parametrize(
    ("later", "is_offered"),
    [
        ([allow()], True),
        ([allow(), refuse("min_nodes", "y"), refuse("held", kind=CONNECT)], True),
        ([refuse("changing"), allow("y")], True),
        ([refuse("changing"), allow("y", CONNECT)], True),
        ([refuse("changing")], False),
        ([refuse("min_nodes"), allow("y")], False),
        ([allow(kind=KEEP)], False),
    ],
)
def test_override_is_offered_if_the_step_is_then_planned_or_waits_for_a_planned_step(later, is_offered):
    _details, overrides = explain(lambda policy: later if policy.prune_live else refuse("prune_live"))
    assert bool(overrides) is is_offered


def test_override_is_not_offered_if_it_fails_once_the_member_is_named():
    assert not explain(lambda policy: refuse("min_nodes") if policy.remove else needs_switch(policy))[1]


def test_override_is_not_offered_for_an_id_that_ansible_would_take_for_a_template():
    assert not explain(needs_switch, cluster(MemberEntry("x", "{{ 1 }}", DEAD)))[1]


def test_removal_that_needs_only_a_name_has_no_override():
    assert not explain(lambda policy: allow() if policy.remove else refuse("not_yet"), cluster(member()))[1]


@pytest.mark.parametrize("listed", ["abcde", "a"])
def test_connect_that_would_lose_data_names_no_member_for_removal(listed):
    def planner(policy):
        return allow(kind=CONNECT) if policy.accept_loss else refuse("last_copy", kind=CONNECT, doubted=("q",))

    _details, (override,) = explain(planner, cluster(member()), listed)
    assert override.variables == {"converge_remove": [], "converge_policy_override": {"accept_loss": ("q",)}}


def test_missing_proof_is_offered_as_a_risk_and_not_as_a_loss():
    def planner(policy):
        return allow() if policy.accept_loss else refuse("data", doubted=("maxmemory:a",))

    _details, (override,) = explain(planner)
    assert (override.gives_up, override.risks) == ((), ("maxmemory:a",))


def test_override_of_a_primary_also_names_its_refused_replicas():
    class Shards(VotingRules):
        def find_dependent_members(self, name, observation):
            return ("y", "a") if name == "x" and observation else ()

    def planner(policy):
        return [*(allow(one) if policy.drain else refuse("drain", one) for one in "xy"), refuse("changing", "z")]

    _details, (override,) = explain(planner, cluster(*map(member, "xyz")), rules=Shards(reversible=False))
    assert override.variables["converge_remove"] == ["id-x", "id-y"]


def test_naming_a_member_is_not_tried_for_a_connect():
    def planner(policy):
        assert not policy.remove
        return refuse("no_memory" if policy.accept_loss else "last_copy", kind=CONNECT, doubted=("q",))

    assert explain(planner, cluster(member()))[0][0].startswith("there are 2 obstacles")


def test_stale_answer_behind_another_obstacle_is_overridden_by_the_name():
    def planner(policy):
        return refuse("drain") if not policy.drain else allow() if policy.remove else refuse("unconfirmed")

    _details, (override,) = explain(planner)
    assert override.variables == {"converge_remove": ["id-x"], "converge_policy_override": {"drain": True}}


def test_removal_that_only_awaits_its_second_answer_is_not_tried_by_name():
    assert explain(lambda policy: refuse("min_nodes" if policy.remove else "unconfirmed")) == (["why unconfirmed"], [])


@pytest.mark.parametrize(
    ("refusal", "rules", "is_explained"),
    [
        (refuse("not_yet"), VOTING, True),
        (refuse("not_yet"), PAIRWISE, False),
        (refuse("prune_live"), PAIRWISE, True),
        (refuse("drain", kind=CONNECT), VOTING, False),
        (refuse("no_path", kind=CONNECT, finding=Refusal("why", Reason.NO_PATH)), VOTING, False),
    ],
)
def test_only_refusals_that_an_option_may_override_are_explained(refusal, rules, is_explained):
    answers = iter([refusal, refuse("min_nodes", kind=refusal.refused)])
    details, _overrides = explain(lambda _policy: next(answers), cluster(member()), rules=rules)
    assert (details != [refusal.detail]) is is_explained


def test_running_member_of_a_mesh_needs_its_name_and_the_switch_if_prune_live_is_false():
    _details, (override,) = explain(needs_switch, lettered("ax"), "a", PAIRWISE, prune_live=False)
    assert override.variables == {"converge_remove": ["x"], "converge_policy_override": {"prune_live": True}}


@pytest.mark.parametrize("is_reversible", [False, True])
def test_guest_has_an_override_only_if_its_name_is_not_enough(is_reversible):
    def planner(policy):
        kept = Action(KEEP, "y", Reason.PROTECTED)
        return [needs_switch(policy), kept] if policy.remove else [Action(KEEP, "x", Reason.GUEST), kept]

    tried, rules = [], replace(PAIRWISE, reversible=is_reversible)
    _details, overrides = explain(lambda policy: tried.append(policy) or planner(policy), lettered("axy"), "a", rules)
    assert ([one.nodes for one in overrides], len(tried) > 1) == (([], False) if is_reversible else ([("x",)], True))


def test_unreachable_member_of_a_mesh_cannot_be_declared_dead():
    def planner(policy):
        return allow() if policy.silent_is_dead else refuse("no_answer" if policy.prune_live else "prune_live")

    assert not explain(planner, lettered("ax"), "a", PAIRWISE, prune_live=False)[1]


@pytest.mark.parametrize("later", [allow(), refuse("too_few_desired")])
def test_source_that_lists_a_minority_is_named_once_and_has_no_override(later):
    def planner(policy):
        return allow() if policy.remove else later if policy.prune_live else refuse("prune_live")

    (detail,), overrides = explain(planner, listed="ab")
    assert (detail.count("too_few_desired:"), detail.startswith("there are 2 "), overrides) == (1, True, [])


@pytest.mark.parametrize(
    ("x", "y", "listed", "groups"),
    [
        (member(), member("y"), "abcde", [("x", "y"), ("y", "x")]),
        (member(), member("y", RUNS), "abcde", []),
        (member(lost=True), member("y"), "ab", []),
    ],
)
def test_stopped_members_that_can_leave_only_together_share_an_override(x, y, listed, groups):
    def planner(policy):
        if not policy.drain:
            return [refuse("drain", node) for node in "xy"]
        return [allow(node) if len(policy.remove or ()) == 2 else refuse("min_nodes", node) for node in "xy"]

    assert [one.nodes for one in explain(planner, cluster(x, y), listed)[1]] == groups


def test_running_member_is_not_offered_together_with_stopped_members():
    def planner(policy):
        reason = "min_nodes" if policy.drain else "drain"
        return [
            allow(node) if policy.drain and len(policy.remove or ()) > 1 else refuse(reason, node) for node in "xyz"
        ]

    _details, overrides = explain(planner, cluster(member(), member("y"), member("z", RUNS)))
    assert [one.nodes for one in overrides] == [("x", "y"), ("y", "x")]


def test_minority_in_the_source_is_an_obstacle_to_the_removal_and_not_to_other_steps():
    actions = refuse("min_nodes"), refuse("last_copy", kind=CONNECT, doubted=("q",)), refuse("held", "y", CONNECT)
    details, _overrides = explain(lambda _policy: actions, listed="ab")
    assert ["too_few_desired" in one for one in details] == [True, False, False]


def test_single_stopped_member_is_not_tried_again_as_a_group():
    tried = []
    explain(lambda policy: tried.append(policy) or refuse("min_nodes" if policy.drain else "drain"))
    assert [(policy.drain, policy.remove) for policy in tried] == [(False, None), (True, None)]
