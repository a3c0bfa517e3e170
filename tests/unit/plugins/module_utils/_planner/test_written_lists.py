# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A written list may be out of date, so it removes a running member only by name or with ``prune_live``."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import SourceListing
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.gates import NO_STORED_STATE
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.named_removals import find_removable_members
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.obstacles import explain_obstacles
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.plan import StoredFacts, plan
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules

from .plans import AT_ONCE, IRREVERSIBLE, PAIRWISE, discovered, listing, mesh, name, names, seen_down, table, without

GONE = name(4)
WRITTEN = discovered(1, 2, 3)
GENERATED = WRITTEN.derive(is_generated=True)
RUNNING = mesh((1, 2, 3, 4))
DEAD = seen_down(RUNNING, 4)
HORDE = replace(RUNNING, views={key: replace(view, fragile="Horde") for key, view in RUNNING.views.items()})
VOTING = VotingRules(reversible=False)
NAMED = {"remove": (GONE,)}
DELAY = {"absent_for": 300.0, "absent_for_live": 300.0, "absent_from_generated": 300.0}


def planner(discovery, **evidence):
    def plan_with(policy, seen, rules):
        absence = AbsenceEvidence(clock=float, once_listed=seen.members, **evidence)
        return plan(discovery, seen, policy, rules, StoredFacts(NO_STORED_STATE, absence))

    return plan_with


def decide(discovery=WRITTEN, seen=RUNNING, rules=PAIRWISE, evidence=frozendict(), member=GONE, **policy):
    actions = planner(discovery, **evidence)(replace(AT_ONCE, **policy), seen, rules).actions
    return next(one for one in actions if one.node == member)


def fate(**inputs):
    action = decide(**inputs)
    return "prune" if action.kind == "prune" else action.reason


def mixed(written_basename="app"):
    """Return a discovery in which a generated source lists the nodes 1 and 2, and a written list has one more."""
    extra = f"{written_basename}@10.0.0.3"
    listings = (
        SourceListing("DNS", names(1, 2), "app", is_generated=True),
        SourceListing("the list", frozenset([extra]), written_basename),
    )
    return listing([*sorted(names(1, 2)), extra]).derive(listings=listings, is_generated=True)


@pytest.mark.parametrize(
    ("inputs", "expected"),
    [
        pytest.param({}, "prune_live", id="running"),
        pytest.param({"seen": without(RUNNING, 4)}, "prune_live", id="unreachable but linked"),
        pytest.param({"seen": DEAD}, "prune", id="dead"),
        pytest.param({"discovery": GENERATED}, "prune", id="generated"),
        pytest.param(NAMED, "prune", id="named"),
        pytest.param({"remove": ()}, "not_named", id="not named"),
        pytest.param({"prune_live": True}, "prune", id="prune_live"),
        pytest.param({"prune_live": False}, "prune_live", id="forbidden"),
        pytest.param({"prune_live": False, **NAMED}, "prune_live", id="forbidden and named"),
        pytest.param({"prune_live": False, "seen": DEAD}, "prune", id="forbidden and dead"),
        pytest.param({"prune_unauthoritative": True}, "prune_live", id="prune_unauthoritative"),
        pytest.param(DELAY, "prune_live", id="during a delay"),
        pytest.param({**DELAY, "evidence": {"missing": {GONE: 9000.0}}}, "prune_live", id="after a delay"),
        pytest.param({**DELAY, "prune_live": True}, "not_yet", id="prune_live keeps the delay"),
        pytest.param({"rules": IRREVERSIBLE}, "prune_live", id="irreversible"),
        pytest.param({"rules": IRREVERSIBLE, **NAMED}, "prune_live", id="irreversible and named"),
        pytest.param({"rules": IRREVERSIBLE, "prune_live": True}, "prune", id="irreversible with prune_live"),
        pytest.param({"seen": HORDE}, "reconnects", id="Horde"),
        pytest.param({"seen": HORDE, **NAMED}, "prune", id="Horde and named"),
        pytest.param({"seen": HORDE, "prune_live": True}, "prune", id="Horde with prune_live"),
    ],
)
def test_written_list_removes_a_running_member_only_by_name_or_with_prune_live(inputs, expected):
    assert fate(**inputs) == expected


@pytest.mark.parametrize(
    ("inputs", "expected"),
    [
        ({}, "empty"),
        ({"allow_empty": True}, "prune_live"),
        ({"allow_empty": True, **NAMED}, "prune"),
        ({"allow_empty": True, "prune_live": True}, "prune"),
        (NAMED, "empty"),
        ({"prune_live": True}, "empty"),
    ],
)
def test_empty_list_needs_allow_empty_as_well(inputs, expected):
    assert fate(discovery=discovered(), **inputs) == expected


@pytest.mark.parametrize(
    ("inputs", "expected"),
    [
        pytest.param({}, "prune_live", id="either may have listed it"),
        pytest.param({"evidence": {"only_generated": names(4)}}, "prune", id="only the generated source has"),
        pytest.param({"evidence": {"only_generated": names(1, 2)}}, "prune_live", id="the written list has"),
        pytest.param({"discovery": mixed("worker")}, "prune", id="the written list has another basename"),
        pytest.param({"seen": DEAD}, "prune", id="dead"),
        pytest.param(NAMED, "prune", id="named"),
    ],
)
def test_rule_holds_for_the_written_part_of_several_sources(inputs, expected):
    assert fate(**{"discovery": mixed(), **inputs}) == expected


@pytest.mark.parametrize("is_generated", [False, True])
@pytest.mark.parametrize(
    ("seen", "policy", "expected"),
    [
        (table("abcx"), {}, "prune_live"),
        (table("abcx"), {"remove": ("x",)}, "prune_live"),
        (table("abcx"), {"prune_live": True}, "drain"),
        (table("abc", dead="x"), {}, "prune"),
    ],
)
def test_table_has_the_same_rules_for_any_source(is_generated, seen, policy, expected):
    discovery = listing("abc").derive(is_generated=is_generated)
    assert fate(discovery=discovery, seen=seen, rules=VOTING, member="x", scope=("*",), **policy) == expected


@pytest.mark.parametrize("is_generated", [False, True])
def test_refusal_in_a_table_says_that_a_written_list_may_be_out_of_date(is_generated):
    discovery = listing("abc").derive(is_generated=is_generated)
    action = decide(discovery, table("abcx"), VOTING, member="x", scope=("*",))
    assert ("may be out of date" in action.detail, "policy.prune_live" in action.detail) == (not is_generated, True)


def test_member_that_is_back_may_come_from_another_checkout():
    action = decide(evidence={"returned": {GONE: "09:00"}})
    assert (action.reason, "checkout" in action.detail) == ("reconnects", True)


def test_member_that_stays_does_not_use_up_the_limit_of_a_dead_member():
    seen = seen_down(mesh((1, 2, 3, 4, 5)), 5)
    assert [fate(seen=seen, member=name(one), max_prune="1") for one in (4, 5)] == ["prune_live", "prune"]


def test_refusal_advises_the_name_and_not_the_option_that_evicts_guests():
    action = decide()
    assert ("converge_remove" in action.detail, "prune_live" in action.detail) == (True, False)
    assert not action.is_draining


def advise(discovery=WRITTEN, seen=RUNNING, rules=PAIRWISE, evidence=frozendict(), **options):
    """Return the members that a name removes, the variables of the other overrides, and whether a refusal has grown."""
    policy, plan_with = replace(AT_ONCE, **options), planner(discovery, **evidence)
    planned = plan_with(policy, seen, rules)
    removable = find_removable_members(planned, seen, policy, lambda named: plan_with(named, seen, rules))
    explained, overrides = explain_obstacles(planned, discovery, (policy, seen, rules), plan_with, {})
    return removable, [one.variables for one in overrides], explained != planned


OTHER_LIST = {"of_other_lists": {GONE: "a laptop has listed it"}}
WITH_SWITCH = {"converge_remove": [GONE], "converge_policy_override": {"prune_live": True}}


@pytest.mark.parametrize(
    ("inputs", "expected"),
    [
        pytest.param({}, ([GONE], [], False), id="the name is enough"),
        pytest.param(DELAY, ([GONE], [], False), id="the name also ends the delay"),
        pytest.param({"evidence": OTHER_LIST}, ([GONE], [], False), id="member of another list"),
        pytest.param({"prune_live": False}, ([], [WITH_SWITCH], False), id="forbidden"),
        pytest.param({"rules": IRREVERSIBLE}, ([], [WITH_SWITCH], False), id="irreversible"),
        pytest.param({"min_nodes": 4}, ([], [], True), id="the name would meet min_nodes"),
    ],
)
def test_switch_is_offered_only_if_the_name_is_not_enough(inputs, expected):
    assert advise(**inputs) == expected


def test_each_of_several_running_members_can_be_named():
    assert advise(seen=mesh((1, 2, 3, 4, 5)), max_prune="1") == ([name(4), name(5)], [], False)


@pytest.mark.parametrize("discovery", [WRITTEN, GENERATED], ids=["written", "generated"])
@pytest.mark.parametrize("seen", [RUNNING, DEAD], ids=["running", "dead"])
@pytest.mark.parametrize(
    ("policy", "expected"),
    [({}, "superseded"), ({"prune_live": True, "prune_unauthoritative": True}, "superseded"), (NAMED, "prune")],
)
def test_member_that_only_another_list_has_had_needs_its_name(discovery, seen, policy, expected):
    assert fate(discovery=discovery, seen=seen, evidence=OTHER_LIST, **policy) == expected


@pytest.mark.parametrize(
    ("missing", "restarted", "policy", "expected"),
    [
        (299.0, GONE, {}, ("not_yet", "the schedule lists it")),
        (299.0, name(5), {}, ("not_yet", "can be")),
        (300.0, GONE, {}, ("not_desired", "does not list")),
        (0.0, GONE, NAMED, ("not_desired", "does not list")),
    ],
)
def test_no_time_is_promised_while_a_schedule_restarts_the_delay(missing, restarted, policy, expected):
    evidence = {"missing": {GONE: missing}, "restarted": {restarted: Refusal("the schedule lists it", Reason.NOT_YET)}}
    action = decide(seen=DEAD, evidence=evidence, **DELAY, **policy)
    texts = ("the schedule lists it", "can be", "does not list")
    assert (action.reason, *(text for text in texts if text in action.detail)) == expected


@pytest.mark.parametrize(("key", "reason"), [("restarted", "not_yet"), ("of_other_lists", "superseded")])
def test_facts_of_other_lists_are_found_under_the_name_in_the_source(key, reason):
    evidence = {"known": {"x": "host"}, key: {"host": Refusal("why", Reason.NOT_YET) if key == "restarted" else "why"}}
    action = decide(listing("abc"), table("abc", dead="x"), VOTING, evidence, "x", scope=("*",), **DELAY)
    assert (action.reason, action.detail[:3]) == (reason, "why")


def test_delay_promises_no_time_if_the_member_would_stay_after_it():
    assert "due" in decide(discovery=GENERATED, **DELAY).finding.facts
    waiting = decide(discovery=GENERATED, seen=HORDE, **DELAY)
    assert waiting.reason == "not_yet"
    assert "also stay after the delay: the node or its peers have loaded Horde" in waiting.detail


def test_delay_that_cannot_be_counted_reports_that_cause_before_a_later_obstacle():
    refusal = decide(discovery=GENERATED, seen=HORDE, evidence={"no_timers": "the state is temporary"}, **DELAY)
    assert refusal.reason == "no_memory"
    assert refusal.detail.endswith("the state is temporary")


@pytest.mark.parametrize(
    ("facts", "expected"),
    [(["restarted"], "handover"), (["of_other_lists"], "handover"), (["restarted", "of_other_lists"], "superseded")],
)
def test_handover_keeps_a_member_unless_the_schedule_itself_restarts_its_timer(facts, expected):
    assert fate(evidence={fact: {GONE: "why"} for fact in facts}, handover_for=60.0, prune_live=True) == expected


@pytest.mark.parametrize(
    ("before_edit", "policy", "expected"),
    [(names(4), NAMED, "prune"), (names(4), {"prune_live": True}, "claimed"), (names(5), NAMED, "claimed")],
)
def test_name_overrides_only_the_claim_of_the_topology_before_an_edit(before_edit, policy, expected):
    claimed = {GONE: Refusal("why", Reason.CLAIMED)}
    assert fate(evidence={"claimed": claimed, "claimed_before_edit": before_edit}, **policy) == expected


@pytest.mark.parametrize(("lost", "cause"), [(True, "driver_config.lost has"), (False, "the source does not list")])
def test_removal_names_the_option_that_declares_the_member_lost(lost, cause):
    seen = table("abc", dead="x", x={"lost": lost})
    action = decide(listing("abc"), seen, VOTING, member="x", scope=("*",))
    assert action.kind == "prune"
    assert cause in action.detail


@pytest.mark.parametrize(("member", "pattern"), [("app@host", "app@*"), ("web4", "web*")])
def test_suggested_scope_matches_the_member(member, pattern):
    inputs = listing("a"), Observation({"a": View("a", frozenset([member]))}), PAIRWISE
    assert decide(*inputs, member=member, scope=()).detail.endswith(f"such as {[pattern]}")
    assert decide(*inputs, member=member, scope=(pattern,)).reason not in ("no_scope", "out_of_scope")
